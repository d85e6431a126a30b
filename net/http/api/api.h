/* The HTTP API: routes a request, validates it, and translates between JSON and RPCs. */
#ifndef NET_HTTP_API_API_H
#define NET_HTTP_API_API_H

#include "net/http/base/exchange.h"

/* Handle any request, including those with an unknown path or without a token. */
void api_handle(struct exchange *x);

#endif
