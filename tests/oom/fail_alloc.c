/*
 * Preloaded into a program, fails its allocations on demand, counted from the
 * entry to main():
 *
 *     FAIL_ALLOC_AT=N      the N-th allocation fails
 *     FAIL_ALLOC_REST=1    and so does every later one
 *     FAIL_ALLOC_HTTP=1    libcurl is initialised before the counting begins
 *     FAIL_ALLOC_REPORT=F  a line is written to F when the N-th was reached
 *     FAIL_ALLOC_ALL=1     all of jansson's allocations count
 *
 * jansson allocates for each value, so by default only a sample of its
 * allocations counts. tests/unit/json fails each of them, in one process.
 *
 * SIGALRM ends a program that then hangs.
 */
#define _GNU_SOURCE

#include <dlfcn.h>
#include <errno.h>
#include <fcntl.h>
#include <link.h>
#include <stdbool.h>
#include <stdint.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

typedef int main_function(int, char **, char **);
typedef int start_function(main_function *, int, char **, void (*)(void),
                           void (*)(void), void (*)(void), void *);

/* glibc's own entry points, which it exports for this purpose. */
void *__libc_malloc(size_t size);
void *__libc_calloc(size_t count, size_t size);
void *__libc_realloc(void *memory, size_t size);

int __libc_start_main(main_function *main, int argc, char **argv,
                      void (*init)(void), void (*fini)(void),
                      void (*rtld_fini)(void), void *stack_end);

static main_function *real_main;
static unsigned long fail_at; /* 0: not counting */
static unsigned long seen;
static bool fail_rest;
static const char *report;

static void note_reached(void)
{
    const int file = report ? open(report, O_WRONLY) : -1;

    if (file < 0) {
        return;
    }
    if (write(file, "\n", 1) != 1) {
        abort();
    }
    close(file);
}

static bool fails(void)
{
    if (fail_at == 0) {
        return false;
    }
    ++seen;
    if (seen == fail_at) {
        note_reached();
    }
    return seen == fail_at || (fail_rest && seen > fail_at);
}

/* Where jansson's code is loaded. */
static uintptr_t jansson_start;
static uintptr_t jansson_size;

static int find_jansson(struct dl_phdr_info *object, size_t size, void *data)
{
    (void)size;
    (void)data;
    for (int i = 0; i < object->dlpi_phnum; ++i) {
        if (strstr(object->dlpi_name, "libjansson") &&
            object->dlpi_phdr[i].p_type == PT_LOAD &&
            (object->dlpi_phdr[i].p_flags & PF_X)) {
            jansson_start = object->dlpi_addr + object->dlpi_phdr[i].p_vaddr;
            jansson_size = object->dlpi_phdr[i].p_memsz;
        }
    }
    return 0;
}

/* Of jansson's allocations the 5th counts, the 20th, the 80th and so on. */
static bool counts(const void *caller)
{
    static unsigned long calls;
    static unsigned long next = 5;

    if ((uintptr_t)caller - jansson_start >= jansson_size ||
        (fail_rest && seen >= fail_at)) {
        return true;
    }
    if (++calls < next) {
        return false;
    }
    next *= 4;
    return true;
}

static void *refuse(void)
{
    errno = ENOMEM;
    return NULL;
}

void *malloc(size_t size)
{
    return counts(__builtin_return_address(0)) && fails() ? refuse()
                                                          : __libc_malloc(size);
}

void *calloc(size_t count, size_t size)
{
    return fails() ? refuse() : __libc_calloc(count, size);
}

void *realloc(void *memory, size_t size)
{
    return fails() ? refuse() : __libc_realloc(memory, size);
}

/* OpenSSL 3.0 crashes if one of the allocations of its start-up fails. */
static void initialise_libcurl(void)
{
    int (*initialise)(long);

    *(void **)&initialise = dlsym(RTLD_DEFAULT, "curl_global_init");
    if (!initialise || initialise(3 /* CURL_GLOBAL_DEFAULT */) != 0) {
        abort();
    }
}

static int counted_main(int argc, char **argv, char **envp)
{
    const char *const at = getenv("FAIL_ALLOC_AT");
    const char *const rest = getenv("FAIL_ALLOC_REST");

    if (!getenv("FAIL_ALLOC_ALL")) {
        (void)dl_iterate_phdr(find_jansson, NULL);
    }
    if (getenv("FAIL_ALLOC_HTTP")) {
        initialise_libcurl();
    }
    report = getenv("FAIL_ALLOC_REPORT");
    fail_rest = rest && *rest;
    alarm(20);
    fail_at = at ? strtoul(at, NULL, 10) : 0;
    return real_main(argc, argv, envp);
}

int __libc_start_main(main_function *main, int argc, char **argv,
                      void (*init)(void), void (*fini)(void),
                      void (*rtld_fini)(void), void *stack_end)
{
    start_function *start;

    real_main = main;
    *(void **)&start = dlsym(RTLD_NEXT, "__libc_start_main");
    return start(counted_main, argc, argv, init, fini, rtld_fini, stack_end);
}
