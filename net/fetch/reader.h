/* Reads an answer: from the bytes of a document, what the question wants of it. Pure: no file, no socket, no clock.
 *
 * A document is read whole or not at all. Bounded are its depth (FETCH_DEPTH_MAX), a value, and all values together. XML
 * with a document type is refused, and with it every entity of its own. */
#ifndef NET_FETCH_READER_H
#define NET_FETCH_READER_H

#include "core/proto/fetch.h"

/* Puts the whole message (fetch_response_encode) into `out`, which is cleared and may hold FRAME_MAX. `headers` are lines "Name:
 * value". A document that can not be read makes the answer a failure with its sentence; but a status that is an error
 * itself (400 and above) says more than its document, which is then passed over. */
void reader_build_response(const struct fetch_request *request, uint32_t status,
			   struct bytes headers, struct bytes document, struct buffer *out);

/* The message where there was no answer. */
void reader_build_error(enum err err, const char *error, struct buffer *out);

#endif
