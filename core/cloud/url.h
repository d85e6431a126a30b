/* Builds a URL, request body or header block. Add untrusted URL parts, such as names and page
 * tokens, with url_add_escaped so that they cannot alter the request. */
#pragma once

#include <jansson.h>

#include "core/base/bytes.h"

struct url_builder {
	struct buffer text;
	bool overflowed; /* an append exceeded the limit of `text` */
};

/* The limit is FETCH_REQUEST_MAX. */
void url_init(struct url_builder *url);
void url_fini(struct url_builder *url);
/* Reset the contents to `text`. */
void url_begin(struct url_builder *url, const char *text);
/* Append `text` without escaping. */
void url_add(struct url_builder *url, const char *text);
/* Append `prefix` as it is, and then `text` percent-encoded. */
void url_add_escaped(struct url_builder *url, const char *prefix, struct bytes text);
/* Append `value`, and take its reference. */
void url_add_json(struct url_builder *url, json_t *value);
/* Terminate and return the string, valid until the next url_begin. Returns NULL after an
 * overflow. */
const char *url_end(struct url_builder *url);
