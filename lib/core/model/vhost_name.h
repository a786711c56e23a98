/* What may be the name of a virtual host. */
#ifndef LQ_MODEL_VHOST_NAME_H
#define LQ_MODEL_VHOST_NAME_H

#include "core/base/diag.h"

#include <stdbool.h>

/* Whether a name can be a virtual host's: at most 255 bytes of UTF-8. */
bool lq_is_vhost(const char *name);

/* The same with an error in `diags`: LQ_OK or LQ_INVALID. */
enum lq_status lq_vhost_check(const char *name,
                              struct lq_diags *diags) LQ_CHECK;

#endif
