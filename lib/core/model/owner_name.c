#include "core/model/owner_name.h"

#include <string.h>

bool lq_owner_name_valid(const char *text, size_t length)
{
    static const char allowed[] = LQ_OWNER_CHARACTERS;

    for (size_t i = 0; i < length; ++i) {
        if (!memchr(allowed, text[i], sizeof(allowed) - 1)) {
            return false;
        }
    }
    return length > 0 && length <= LQ_OWNER_MAX_BYTES;
}
