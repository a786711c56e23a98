/* The status codes of HTTP that lilyq refers to by name. */
#ifndef LQ_BROKER_HTTP_CODES_H
#define LQ_BROKER_HTTP_CODES_H

enum {
    HTTP_OK = 200,
    HTTP_REDIRECTION = 300,
    HTTP_BAD_REQUEST = 400,
    HTTP_NOT_FOUND = 404,
    HTTP_NOT_ACCEPTABLE = 406,
    HTTP_SERVER_ERROR = 500,
    HTTP_UNAVAILABLE = 503
};

#endif
