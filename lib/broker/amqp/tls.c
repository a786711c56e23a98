#include "broker/amqp/amqp.h"
#include "broker/amqp/link.h"
#include "core/base/clock.h"
#include "core/base/stream.h"
#include "core/base/text.h"

#include <arpa/inet.h>
#include <openssl/err.h>
#include <openssl/pem.h>
#include <openssl/ssl.h>
#include <openssl/x509.h>
#include <openssl/x509_vfy.h>
#include <openssl/x509v3.h>
#include <poll.h>
#include <string.h>
#include <sys/socket.h>

#define SLICE_MILLIS 250 /* between two looks at the other connections */
#define OTHER_KEY "it is the key of another certificate"

/* OpenSSL would ask for a key's passphrase on the terminal. */
static int refuse_passphrase(char *buffer, int size, int writing, void *data)
{
    struct lq_link *const link = data;

    (void)writing;
    link->needs_passphrase = true;
    if (size > 0) {
        buffer[0] = '\0';
    }
    return -1;
}

/* Reports that a file cannot be loaded; `wanted` is what it should hold. */
static enum lq_status not_loaded(struct lq_link *link, const char *what,
                                 const char *file, const char *wanted)
{
    const unsigned long code = ERR_peek_error(); /* the first cause */
    struct lq_arena *const arena = link->diags->arena;
    const char *reason = NULL;
    enum lq_status status = LQ_INVALID;

    if (link->needs_passphrase) {
        reason = "it has a passphrase: give it without one";
    } else if (ERR_GET_LIB(code) == ERR_LIB_X509 &&
               ERR_GET_REASON(code) == X509_R_KEY_VALUES_MISMATCH) {
        reason = OTHER_KEY;
    } else if (ERR_SYSTEM_ERROR(code)) {
        reason = lq_strdup(arena, strerror(ERR_GET_REASON(code)));
        status = LQ_IO;
    } else {
        reason = lq_format(arena, "there is no %s in it", wanted);
    }
    return lq_amqp_fail(link, status, "cannot load %s '%s': %s", what, file,
                        reason);
}

/* Takes the certificates of a stream: as authorities, or as the own chain. */
static bool use_certificates(SSL_CTX *context, const struct lq_kept_input *pem,
                             bool are_authorities)
{
    BIO *const in = BIO_new_mem_buf(pem->bytes, (int)pem->length);
    X509 *next = NULL;
    size_t count = 0;
    bool good = in != NULL;

    for (; good && (next = PEM_read_bio_X509_AUX(in, NULL, NULL, (char[]){""}));
         ++count) {
        if (are_authorities) {
            good = X509_STORE_add_cert(SSL_CTX_get_cert_store(context), next);
        } else {
            good = count == 0 ? SSL_CTX_use_certificate(context, next)
                              : SSL_CTX_add1_chain_cert(context, next);
        }
        X509_free(next);
    }
    BIO_free(in);
    /* OpenSSL reports the end of the text as this error */
    good &= ERR_GET_REASON(ERR_peek_last_error()) == PEM_R_NO_START_LINE;
    ERR_clear_error();
    return good && count > 0;
}

static bool use_key(struct lq_link *link, SSL_CTX *context,
                    const struct lq_kept_input *pem)
{
    BIO *const in = BIO_new_mem_buf(pem->bytes, (int)pem->length);
    EVP_PKEY *const key =
        in ? PEM_read_bio_PrivateKey(in, NULL, refuse_passphrase, link) : NULL;
    const bool good = key && SSL_CTX_use_PrivateKey(context, key) == 1;

    EVP_PKEY_free(key);
    BIO_free(in);
    return good;
}

static enum lq_status load_own(struct lq_link *link, SSL_CTX *context)
{
    const char *const cert = link->connection.tls_cert_file;
    const char *const key =
        link->connection.tls_key_file ? link->connection.tls_key_file : cert;
    const struct lq_kept_input *const kept_cert = link->connection.tls_cert;
    const struct lq_kept_input *const kept_key =
        key == cert ? kept_cert : link->connection.tls_key;

    if (!key) {
        return LQ_OK;
    }
    if (!cert) {
        return lq_amqp_fail(link, LQ_INVALID,
                            "a client key '%s' needs a client certificate",
                            key);
    }
    ERR_clear_error();
    if (kept_cert ? !use_certificates(context, kept_cert, false)
                  : SSL_CTX_use_certificate_chain_file(context, cert) != 1) {
        return not_loaded(link, "the client certificate", cert, "certificate");
    }
    if (kept_key ? !use_key(link, context, kept_key)
                 : SSL_CTX_use_PrivateKey_file(context, key,
                                               SSL_FILETYPE_PEM) != 1) {
        return not_loaded(link, "the client key", key, "key");
    }
    /* OpenSSL takes a key of another type, such as RSA or EC, and then presents
       no certificate. A login with a password may still work. */
    if (!link->connection.username && SSL_CTX_check_private_key(context) != 1) {
        return lq_amqp_fail(link, LQ_INVALID,
                            "cannot load the client key '%s': " OTHER_KEY, key);
    }
    return LQ_OK;
}

/* Sets what the peer's certificate must be for, and sends a name as SNI. */
static bool expect_peer(const char *host, SSL *tls)
{
    X509_VERIFY_PARAM *const param = SSL_get0_param(tls);
    const char *const dot = strrchr(host, '.');
    /* certificates and SNI have a name without its final dot */
    const size_t length = strlen(host) - (dot && !dot[1]);
    unsigned char address[16];

    if (inet_pton(AF_INET, host, address) == 1) {
        return X509_VERIFY_PARAM_set1_ip(param, address, 4) == 1;
    }
    if (inet_pton(AF_INET6, host, address) == 1) {
        return X509_VERIFY_PARAM_set1_ip(param, address, 16) == 1;
    }
    X509_VERIFY_PARAM_set_hostflags(param,
                                    X509_CHECK_FLAG_NO_PARTIAL_WILDCARDS);
    return X509_VERIFY_PARAM_set1_host(param, host, length) == 1 &&
           SSL_set_tlsext_host_name(tls, X509_VERIFY_PARAM_get0_host(param, 0));
}

bool lq_tls_is_ours(const char *library)
{
    return library && strncmp(library, "OpenSSL/" OPENSSL_VERSION_STR,
                              strlen("OpenSSL/3")) == 0;
}

bool lq_tls_trust_system(void *context)
{
    return SSL_CTX_set_default_verify_paths(context) == 1;
}

/* As with libcurl, an intermediate authority is trusted without its root. */
static enum lq_status load_authorities(struct lq_link *link, SSL_CTX *context)
{
    const char *const file = link->connection.tls_ca_file;
    const struct lq_kept_input *const kept = link->connection.tls_ca;

    SSL_CTX_set_verify(context, SSL_VERIFY_PEER, NULL);
    (void)X509_VERIFY_PARAM_set_flags(SSL_CTX_get0_param(context),
                                      X509_V_FLAG_PARTIAL_CHAIN);
    ERR_clear_error();
    if ((!file || link->connection.tls_ca_adds) &&
        !lq_tls_trust_system(context)) {
        return LQ_NOMEM;
    }
    if (!file) {
        return LQ_OK;
    }
    return (kept ? use_certificates(context, kept, true)
                 : SSL_CTX_load_verify_locations(context, file, NULL))
               ? LQ_OK
               : not_loaded(link, "the CA certificates", file, "certificate");
}

enum lq_status lq_amqp_tls_open(struct lq_link *link)
{
    SSL_CTX *const context = SSL_CTX_new(TLS_client_method());
    enum lq_status status = LQ_NOMEM;

    if (context && SSL_CTX_set_min_proto_version(context, TLS1_2_VERSION)) {
        /* otherwise an endless stream of empty records would keep a read going
         */
        (void)SSL_CTX_clear_mode(context, SSL_MODE_AUTO_RETRY);
        /* what is to be written moves as more is added */
        (void)SSL_CTX_set_mode(context,
                               SSL_MODE_ENABLE_PARTIAL_WRITE |
                                   SSL_MODE_ACCEPT_MOVING_WRITE_BUFFER);
        SSL_CTX_set_default_passwd_cb(context, refuse_passphrase);
        SSL_CTX_set_default_passwd_cb_userdata(context, link);
        status =
            link->connection.insecure ? LQ_OK : load_authorities(link, context);
    }
    if (status == LQ_OK) {
        status = load_own(link, context);
    }
    if (status == LQ_OK) {
        link->tls = SSL_new(context);
        status = link->tls ? LQ_OK : LQ_NOMEM;
    }
    SSL_CTX_free(context);
    return status;
}

/* What a read or write came to that moved nothing. */
static int not_moved(const struct lq_link *link, short *events)
{
    switch (SSL_get_error(link->tls, 0)) {
    case SSL_ERROR_WANT_WRITE:
        *events = POLLOUT;
        return AMQP_STATUS_TIMEOUT;
    case SSL_ERROR_WANT_READ:
        *events = POLLIN;
        return AMQP_STATUS_TIMEOUT;
    case SSL_ERROR_ZERO_RETURN:
        return AMQP_STATUS_CONNECTION_CLOSED;
    default:
        return AMQP_STATUS_SSL_ERROR;
    }
}

int lq_amqp_tls_read(struct lq_link *link, uint8_t *at, size_t room,
                     size_t *count, short *events)
{
    ERR_clear_error();
    return SSL_read_ex(link->tls, at, room, count) == 1
               ? AMQP_STATUS_OK
               : not_moved(link, events);
}

int lq_amqp_tls_write(struct lq_link *link, struct lq_bytes bytes,
                      size_t *count, short *events)
{
    ERR_clear_error();
    return SSL_write_ex(link->tls, bytes.at, bytes.length, count) == 1
               ? AMQP_STATUS_OK
               : not_moved(link, events);
}

static enum lq_status handshake_failed(struct lq_link *link)
{
    const long verdict = SSL_get_verify_result(link->tls);
    const unsigned long code = ERR_peek_last_error();
    const int cause =
        ERR_GET_LIB(code) == ERR_LIB_SSL ? ERR_GET_REASON(code) : 0;
    const char *reason = NULL;

    if (verdict != X509_V_OK && !link->connection.insecure) {
        reason = lq_tls_untrusted((int)verdict, &link->connection,
                                  link->diags->arena);
        return lq_amqp_fail(link, LQ_REFUSED, "%s", reason);
    }
    if (cause == SSL_R_WRONG_VERSION_NUMBER) {
        return lq_amqp_fail(link, LQ_REFUSED,
                            "the peer does not speak TLS (a plain port wants "
                            "amqp://)");
    }
    if (cause == SSL_R_UNSUPPORTED_PROTOCOL ||
        cause == SSL_R_TLSV1_ALERT_PROTOCOL_VERSION) {
        return lq_amqp_fail(link, LQ_REFUSED,
                            "the peer speaks no TLS 1.2 or later, and nothing "
                            "older is safe");
    }
    if (!code || cause == SSL_R_UNEXPECTED_EOF_WHILE_READING) {
        return lq_amqp_fail(link, LQ_LOST,
                            "the peer hung up during the TLS handshake");
    }
    reason = ERR_reason_error_string(code);
    return lq_amqp_fail(link, LQ_REFUSED, "the TLS handshake failed: %s",
                        reason ? reason : "for no known reason");
}

/* OpenSSL's own socket BIO would raise SIGPIPE in the caller's process. */
static int write_socket(BIO *bio, const char *bytes, int length)
{
    const struct lq_link *const link = BIO_get_data(bio);
    const int sent = (int)send(link->fd, bytes, (size_t)length, MSG_NOSIGNAL);

    BIO_clear_retry_flags(bio);
    if (BIO_sock_should_retry(sent)) {
        BIO_set_retry_write(bio);
    }
    return sent;
}

static long control_socket(BIO *bio, int command, long number, void *pointer)
{
    (void)bio;
    (void)number;
    (void)pointer;
    return command == BIO_CTRL_FLUSH;
}

enum lq_status lq_amqp_tls_connect(struct lq_link *link)
{
    BIO_METHOD *const method = BIO_meth_new(BIO_TYPE_SOURCE_SINK, "lilyq");
    BIO *const writer = method && BIO_meth_set_write(method, write_socket) &&
                                BIO_meth_set_ctrl(method, control_socket)
                            ? BIO_new(method)
                            : NULL;
    short events = 0;

    link->tls_writer = method;
    SSL_set0_wbio(link->tls, writer);
    if (!writer || !SSL_set_rfd(link->tls, link->fd) ||
        !expect_peer(link->connection.host, link->tls)) {
        return LQ_NOMEM;
    }
    BIO_set_data(writer, link);
    ERR_clear_error();
    while (SSL_connect(link->tls) != 1) {
        const uint64_t left = lq_millis_until(link->connect_deadline);

        if (not_moved(link, &events) != AMQP_STATUS_TIMEOUT) {
            return handshake_failed(link);
        }
        if (left == 0) {
            return lq_amqp_late(link, "no connection", link->connect_millis,
                                "");
        }
        lq_amqp_keep_alive(link->connection.links);
        (void)lq_amqp_await(link, events,
                            left < SLICE_MILLIS ? left : SLICE_MILLIS);
        ERR_clear_error();
    }
    /* a cipher suite without authentication passes the handshake */
    return SSL_get0_peer_certificate(link->tls) ? LQ_OK
                                                : handshake_failed(link);
}

void lq_amqp_tls_close(struct lq_link *link)
{
    if (link->tls && SSL_is_init_finished(link->tls)) {
        (void)SSL_shutdown(link->tls);
    }
    SSL_free(link->tls);
    BIO_meth_free(link->tls_writer);
    link->tls = NULL;
    link->tls_writer = NULL;
}
