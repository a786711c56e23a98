#include "toml.h"

#ifdef WITH_TOML

#include "toml_shim.h"

extern char **environ;

static bool parse(const char *text, size_t length,
                  const struct lilyq_toml_handler *handler)
{
    const struct toml_callbacks callbacks = {handler->json, handler->place,
                                             handler->comment, handler->error,
                                             handler->data};

    return toml_shim_parse(text, length, &callbacks);
}

void toml_enable(struct lilyq *run)
{
    lilyq_set_toml_parser(run, parse);
    lilyq_set_variables(run, environ);
}

#else

void toml_enable(struct lilyq *run)
{
    (void)run;
}

#endif
