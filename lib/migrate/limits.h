/* The limits that arguments and policies together put on a queue. */
#ifndef LQ_MIGRATE_LIMITS_H
#define LQ_MIGRATE_LIMITS_H

#include "policy/settings.h"

#endif
