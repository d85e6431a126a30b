/* Finds a request's token, and protects the session cookie against cross-site request forgery.
 *
 * A page on another origin cannot add a header without a CORS preflight, which we never grant. So
 * the presence of CSRF_HEADER is proof enough. SameSite alone would trust other ports and sibling
 * domains. */
#pragma once

#include "net/http/base/exchange.h"

#define CSRF_HEADER "X-Witan-CSRF"

/* Set `x->token`. Responds with an error and returns false if the request may be forged. */
MUST_USE bool credentials_extract(struct exchange *x, const char *cookie_name);
