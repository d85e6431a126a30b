/* The HTTP API: routes a request, validates it, and translates between JSON and RPCs. */
#pragma once

#include "net/http/base/exchange.h"

/* Handle any request, including those with an unknown path or without a token. */
void api_handle(struct exchange *x);
