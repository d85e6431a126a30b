/* A document from an API, its form by the first byte: read, and every value is one of a wanted path; or refused with a
 * sentence. */
#include "core/base/must.h"
#include "net/fetch/reader.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	struct fetch_request question = {
		.path_count = 6,
		.paths = {"a", "a/b", "{}/{}", "{}", "[]/a", "@a"},
	};
	struct fetch_value v;
	struct buffer body;
	struct fetch_response f;

	if (size == 0)
		return 0;
	question.format = data[0] % (FETCH_XML + 1);
	buffer_init(&body, FETCH_MESSAGE_MAX);
	reader_build_response(&question, 200, BYTES("a: 1\n"), bytes_of(data + 1, size - 1), &body);
	must(fetch_response_decode(buffer_bytes(&body), &f) == OK);
	must((f.err == OK) == (f.error.len == 0));
	while (fetch_response_next(&f, &v))
		must(v.path_index < question.path_count);
	buffer_fini(&body);
	return 0;
}
