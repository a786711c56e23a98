/*
 * Linked into the static program only, which runs on other systems than the one
 * whose C library and OpenSSL it contains.
 */

#include <nss.h>
#include <stdlib.h>
#include <unistd.h>

/* Where systems keep their trusted authorities; the first that exists counts.
 */
static const char *const authorities[] = {
    "/etc/ssl/certs/ca-certificates.crt",                /* Debian, Alpine */
    "/etc/pki/ca-trust/extracted/pem/tls-ca-bundle.pem", /* Red Hat */
    "/etc/pki/tls/certs/ca-bundle.crt",                  /* Red Hat */
    "/etc/ssl/ca-bundle.pem",                            /* SUSE */
    "/etc/ssl/cert.pem",                                 /* Alpine */
};

/* Debian's OpenSSL looks only in /usr/lib/ssl, unless SSL_CERT_FILE is set. */
__attribute__((constructor)) static void find_authorities(void)
{
    const char *const named = getenv("SSL_CERT_FILE");

    if (named && *named) {
        return;
    }
    for (size_t i = 0; i < sizeof(authorities) / sizeof(*authorities); ++i) {
        if (access(authorities[i], R_OK) == 0) {
            (void)setenv("SSL_CERT_FILE", authorities[i], 1);
            return;
        }
    }
}

/*
 * Other services of /etc/nsswitch.conf are modules for the system's C library,
 * and can crash a program that contains another version.
 */
__attribute__((constructor)) static void use_built_in_name_services(void)
{
    (void)__nss_configure_lookup("hosts", "files dns");
    (void)__nss_configure_lookup("passwd", "files");
    (void)__nss_configure_lookup("services", "files");
}

/* NOLINTBEGIN(bugprone-reserved-identifier,cert-dcl37-c,cert-dcl51-cpp) */
/* The same holds for the providers and engines that an openssl.cnf names. */
void *__wrap_dlopen(const char *file, int mode);

void *__wrap_dlopen(const char *file, int mode)
{
    (void)file;
    (void)mode;
    return NULL;
}
/* NOLINTEND(bugprone-reserved-identifier,cert-dcl37-c,cert-dcl51-cpp) */
