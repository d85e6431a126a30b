/* A document from an API, its form by the first byte: read, and every value is one of a wanted path; or refused with a
 * sentence. */
#include "core/base/must.h"
#include "net/fetch/reader.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	struct fetch question = {
		.wants = 6,
		.want = {"a", "a/b", "{}/{}", "{}", "[]/a", "@a"},
	};
	struct fetched_value v;
	struct buffer body;
	struct fetched f;

	if (size == 0)
		return 0;
	question.form = data[0] % (FETCH_XML + 1);
	buffer_init(&body, FRAME_MAX);
	reader_answer(&question, 200, BYTES("a: 1\n"), bytes_of(data + 1, size - 1), &body);
	must(fetched_get(buffer_bytes(&body), &f) == OK);
	must((f.err == OK) == (f.why.len == 0));
	while (fetched_next(&f, &v))
		must(v.want < question.wants);
	buffer_fini(&body);
	return 0;
}
