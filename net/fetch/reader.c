/* Extracts header and document values and encodes the fetch response. */
#include "net/fetch/reader.h"

#include <string.h>
#include <strings.h>

#include "core/base/bytes_ops.h"
#include "core/base/must.h"
#include "net/fetch/extract.h"

/* Match a "Name: value" line against the "@name" paths, ignoring case. */
static void extract_header(struct extractor *extractor, const struct fetch_request *request,
			   struct bytes line)
{
	const uint8_t *colon = line.len > 0 ? memchr(line.data, ':', line.len) : NULL;
	size_t len = colon ? (size_t)(colon - line.data) : 0;

	if (colon == NULL)
		return;
	for (uint32_t i = 0; i < request->path_count; i++) {
		const char *name = request->paths[i];

		if (name[0] == '@' && strlen(name + 1) == len &&
		    strncasecmp(name + 1, (const char *)line.data, len) == 0)
			extract_emit(extractor, i,
				     bytes_trim(bytes_of(colon + 1, line.len - len - 1), " \t\r"));
	}
}

static void encode_response(const struct fetch_response *response, uint32_t count,
			    struct bytes values, struct buffer *out)
{
	buffer_clear(out);
	/* FETCH_RESPONSE_MAX guarantees that the response fits. */
	must(fetch_response_encode(response, count, values, out) == OK);
}

void reader_build_error(enum err err, const char *error, struct buffer *out)
{
	must(err != OK);
	must(strlen(error) < FETCH_ERROR_MAX);
	encode_response(&(struct fetch_response){.err = err, .error = bytes_str(error)}, 0,
			BYTES(""), out);
}

void reader_build_response(const struct fetch_request *request, uint32_t status,
			   struct bytes headers, struct bytes document, struct buffer *out)
{
	static void (*const parsers[])(struct extractor *, struct bytes) = {
		[FETCH_TEXT] = extract_text,
		[FETCH_JSON] = extract_json,
		[FETCH_XML] = extract_xml,
	};
	struct fetch_response response = {.status = status};
	struct extractor extractor;

	extract_init(&extractor, request);
	while (headers.len > 0)
		extract_header(&extractor, request, bytes_split(headers, '\n', &headers));
	if (extractor.err == OK) {
		const uint32_t count = extractor.count;
		const size_t len = extractor.values.len;

		if (document.len == 0 && request->format != FETCH_TEXT)
			extract_fail(&extractor, ERR_TRUNCATED, "the response is empty");
		else
			parsers[request->format](&extractor, document);
		if (extractor.err != OK && status >= 400) {
			extractor.err = OK;
			extractor.count = count;
			extractor.values.len = len;
		}
	}
	response.err = extractor.err;
	if (extractor.err == OK) {
		encode_response(&response, extractor.count, buffer_bytes(&extractor.values), out);
	} else {
		response.error = bytes_str(extractor.error);
		encode_response(&response, 0, BYTES(""), out);
	}
	extract_fini(&extractor);
}
