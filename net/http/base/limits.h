/* The limits of the HTTPS listener. conf/guide/limits.md lists them for users. */
#pragma once

/* The deepest valid request, a job with steps, has fewer than half as many levels. */
#define HTTP_JSON_DEPTH_MAX 16u
/* Fits a command of JOB_ARGUMENTS_MAX words. A parsed value takes up to 250 bytes, however short its
 * text. */
#define HTTP_JSON_VALUES_MAX 70000u

/* The request target, and all headers. Common proxies allow no more. */
#define HTTP_URL_MAX     (8u << 10)
#define HTTP_HEADERS_MAX (16u << 10)
/* Headers and query parameters together. They are searched linearly. */
#define HTTP_FIELDS_MAX 100u
/* libmicrohttpd's buffer for one connection, which holds the above and the response headers. */
#define HTTP_CONNECTION_MEMORY (32u << 10)
/* Fits a job of JOB_SIZE_MAX as JSON. */
#define HTTP_BODY_MAX (2u << 20)
#define ERROR_BODY_TOO_LARGE                                                                       \
	"the body is larger than 2 MiB; /v1/uploads takes larger content in parts"
/* With a table of LINES_SIZE_MAX, whose quotes, tabs and line breaks each take two bytes in JSON. */
#define HTTP_LARGE_BODY_MAX (130u << 20)

/* Open connections, at about 50 KiB each. A new one replaces the longest inactive. */
#define HTTP_CONNECTIONS_MAX 2048u
/* Streamed responses. The remaining connections are left for ordinary requests. */
#define HTTP_STREAMS_MAX 1536u
/* All buffered request bodies, and all buffered responses. They are separate because sending a body
 * needs no token. */
#define HTTP_UPLOAD_BUDGET   (16u << 20)
#define HTTP_RESPONSE_BUDGET (32u << 20)
/* Streams stop at this part of it, so that stalled ones cannot block listings. */
#define HTTP_STREAM_BUDGET (24u << 20)
/* Bodies up to this size pass even when a budget is used up, so that a few large transfers cannot
 * block submits, logins and errors. */
#define HTTP_SMALL_BODY 4096u
/* All bodies above HTTP_BODY_MAX, by their Content-Length and by number. A client on a slow link holds its
 * part for minutes, so one user gets half of each. That leaves room for the largest body of another. */
#define HTTP_LARGE_BUDGET     (2 * HTTP_LARGE_BODY_MAX)
#define HTTP_LARGE_BODIES_MAX 8u

/* For the TLS handshake and the headers, and then again for each HTTP_BODY_MAX of the body. */
#define HTTP_RECEIVE_TIMEOUT_MS 10000u
/* Between requests. Longer than a load balancer's usual 60 s, so that the balancer closes first. */
#define HTTP_IDLE_TIMEOUT_MS 75000u
/* For the client to take a response, or the next part of a stream. */
#define HTTP_SEND_TIMEOUT_MS 60000u
/* Between comments on a quiet event stream. Below the idle timeouts of proxies. */
#define HTTP_HEARTBEAT_MS 15000u

/* What a relay holds for each direction of a connection. */
#define HTTP_RELAY_CHUNK (32u << 10)

/* Password hashes that wait for the one hashing thread: about three seconds of work. */
#define HTTP_OFFLOADS_MAX 64u
