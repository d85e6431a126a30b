/* The limits of the HTTPS listener. conf/guide/https.md lists them for users. */
#ifndef NET_HTTP_BASE_LIMITS_H
#define NET_HTTP_BASE_LIMITS_H

/* The deepest valid request, a job with steps, has fewer than half as many levels. */
#define HTTP_JSON_DEPTH_MAX 16u
/* A parsed value takes up to 250 bytes, however short its text. */
#define HTTP_JSON_VALUES_MAX 20000u

#endif
