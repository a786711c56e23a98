/*
 * The C interface to toml++. The shim is slow to compile, so it includes no
 * other header of the project.
 */
#ifndef CLI_TOML_SHIM_H
#define CLI_TOML_SHIM_H

#include <stdbool.h>
#include <stddef.h>

#ifdef __cplusplus
extern "C" {
#endif

/* The members of struct lilyq_toml_handler, which documents them. */
struct toml_callbacks {
    int (*json)(void *data, const char *bytes, size_t length);
    void (*place)(void *data, unsigned line, const char *path);
    void (*comment)(void *data, unsigned line, const char *text);
    void (*error)(void *data, unsigned line, const char *text);
    void *data;
};

/* Parses UTF-8 text and reports it to the callbacks. False: out of memory. */
bool toml_shim_parse(const char *text, size_t length,
                     const struct toml_callbacks *callbacks);

#ifdef __cplusplus
}
#endif

#endif
