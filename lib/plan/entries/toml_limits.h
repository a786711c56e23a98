/* Bounds on the stack, memory and time that a TOML parser can be made to use.
 */
#ifndef LQ_CONFIG_TOML_LIMITS_H
#define LQ_CONFIG_TOML_LIMITS_H

#include "core/base/diag.h"

/* Reports the first limit that a text exceeds, and returns false then. */
bool lq_toml_fits(const char *file, const char *text, size_t length,
                  struct lq_diags *diags);

#endif
