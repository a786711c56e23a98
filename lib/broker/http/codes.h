/* The status codes of HTTP that lilyq refers to by name. */
#ifndef LQ_BROKER_HTTP_CODES_H
#define LQ_BROKER_HTTP_CODES_H

#define HTTP_OK 200
#define HTTP_REDIRECTION 300
#define HTTP_BAD_REQUEST 400
#define HTTP_NOT_FOUND 404
#define HTTP_NOT_ACCEPTABLE 406
#define HTTP_SERVER_ERROR 500
#define HTTP_UNAVAILABLE 503

#endif
