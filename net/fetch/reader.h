/* Builds a fetch response from the headers and document that a request produced. Does no I/O.
 *
 * A document is accepted or rejected as a whole. Its depth, each value and the total of all values
 * are bounded. XML with a DOCTYPE is rejected, which rules out custom entities. */
#pragma once

#include "core/proto/fetch.h"

/* Replace the contents of `out`, which must allow FRAME_MAX bytes, with the encoded response.
 * `headers` consists of "Name: value" lines. An unparsable document gives an error response, unless
 * `status` is 400 or above: then the status is more useful, and the document is ignored. */
void reader_build_response(const struct fetch_request *request, uint32_t status,
			   struct bytes headers, struct bytes document, struct buffer *out);

/* Replace the contents of `out` with an error response. */
void reader_build_error(enum err err, const char *error, struct buffer *out);
