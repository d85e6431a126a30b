/* Parses the Authorization and Cookie headers. */
#include "net/http/base/credentials.h"

#include <strings.h>

#include "core/base/bytes_ops.h"

static struct bytes find_cookie(const char *header, const char *name)
{
	struct bytes rest = bytes_str(header ? header : ""), value;

	while (rest.len > 0) {
		struct bytes pair = bytes_trim(bytes_split(rest, ';', &rest), " ");

		if (bytes_equal(bytes_split(pair, '=', &value), bytes_str(name)))
			return value;
	}
	return BYTES("");
}

bool credentials_extract(struct exchange *x, const char *cookie_name)
{
	static const char scheme[] = "Bearer ";
	const char *authorization = exchange_header(x, "Authorization");

	/* Another scheme may be meant for a proxy in front of us. */
	if (authorization && strncasecmp(authorization, scheme, strlen(scheme)) == 0) {
		x->token = bytes_trim(bytes_str(authorization + strlen(scheme)), " ");
		return true;
	}
	struct bytes cookie = find_cookie(exchange_header(x, "Cookie"), cookie_name);

	if (cookie.len > 0 && strcmp(x->method, "GET") != 0 && !exchange_header(x, CSRF_HEADER)) {
		exchange_fail(x, 403, "forbidden",
			      "a request that uses the session cookie needs the header " CSRF_HEADER
			      ": 1");
		return false;
	}
	x->token = cookie;
	return true;
}
