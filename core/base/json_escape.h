/* Escapes text for a JSON string (RFC 8259). A byte that is not valid UTF-8 becomes U+FFFD. */
#pragma once

#include "core/base/bytes.h"

struct json_escaper {
	struct bytes rest;  /* the text that has not been escaped yet */
	bool short_newline; /* \n instead of \u000a */
	char sequence[8];
};

/* Consume the next piece of the non-empty `rest`. The result is valid until the next call. */
struct bytes json_escape_next(struct json_escaper *escaper);
/* Append `text` in quotes, with short newlines. After an error, `out` may hold a part of it. */
MUST_USE enum err json_append_string(struct buffer *out, struct bytes text);
