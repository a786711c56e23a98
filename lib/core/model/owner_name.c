#include "core/model/owner_name.h"

#include <string.h>

#define MOST_BYTES 100

bool lq_owner_name_valid(const char *text, size_t length)
{
    static const char allowed[] = "abcdefghijklmnopqrstuvwxyz"
                                  "ABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789._-";

    for (size_t i = 0; i < length; ++i) {
        if (!memchr(allowed, text[i], sizeof(allowed) - 1)) {
            return false;
        }
    }
    return length > 0 && length <= MOST_BYTES;
}
