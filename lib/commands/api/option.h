/* Reads what lilyq_set_option_text() and lilyq_set_option_number() stored. */
#ifndef LQ_API_OPTION_H
#define LQ_API_OPTION_H

#include "lilyq.h"

#include <stdint.h>

struct lq_option_value;

/* The value of a text option, owned by the run; NULL if it is not set. */
const char *lq_option_text(const struct lilyq *run, enum lilyq_option option);

/* The value of a number option; 0 if it is not set. */
int64_t lq_option_number(const struct lilyq *run, enum lilyq_option option);

#endif
