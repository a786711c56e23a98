#include "core/model/vhost_name.h"

#include "core/base/text.h"

#include <string.h>

#define VHOST_MAX_BYTES 255

bool lq_is_vhost(const char *name)
{
    const size_t length = strlen(name);

    return length <= VHOST_MAX_BYTES && lq_utf8_valid(name, length);
}

enum lq_status lq_vhost_check(const char *name, struct lq_diags *diags)
{
    return lq_is_vhost(name)
               ? LQ_OK
               : lq_error(diags, NULL,
                          "vhost must be at most %d bytes of UTF-8, not '%s'",
                          VHOST_MAX_BYTES, name);
}
