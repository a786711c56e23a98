#ifndef CLI_TOML_H
#define CLI_TOML_H

#include "lilyq.h"

/* Lets a run read TOML. Does nothing in a build with TOML=no. */
void toml_enable(struct lilyq *run);

#endif
