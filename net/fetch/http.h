/* A question put over HTTP, by libcurl.
 *
 * Only http and https; certificates are always verified. A redirection is followed on the same server alone, or from its
 * http to its https: whoever is asked may not send our token elsewhere. Nothing of the machine's own is asked through a
 * proxy. */
#ifndef NET_FETCH_HTTP_H
#define NET_FETCH_HTTP_H

#include <curl/curl.h>

#include "net/fetch/request.h"

/* Into `all`; or the question has failed. */
void fetch_http_start(struct fetch_task *task, CURLM *multi);
/* libcurl is done with it: the question has ended then, or was put anew to where it was sent. */
void fetch_http_done(struct fetch_task *task, CURLM *multi, CURLcode code);
void fetch_http_close(struct fetch_task *task, CURLM *multi);

#endif
