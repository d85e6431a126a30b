/* Runs a fetch request over HTTP or HTTPS with libcurl.
 *
 * Certificates are always verified. To keep tokens from leaking, redirects are followed only within
 * the same origin, or from HTTP to HTTPS on the same host. Metadata and link-local requests bypass
 * proxies. */
#pragma once

#include <curl/curl.h>

#include "net/fetch/request.h"

/* Add the transfer to `multi`, or fail the task. Call fetch_http_close in either case. */
void fetch_http_start(struct fetch_task *task, CURLM *multi);
/* Call when libcurl has finished the transfer. Ends the task, or restarts it to follow a
 * redirect. */
void fetch_http_done(struct fetch_task *task, CURLM *multi, CURLcode code);
void fetch_http_close(struct fetch_task *task, CURLM *multi);
