/* Both messages between the node and witan-fetch: what is read is written again as the same bytes mean. */
#include <string.h>

#include "core/base/must.h"
#include "core/proto/fetch.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

static void question(struct bytes from)
{
	struct buffer texts, again, packed;
	struct fetch_request f, g;

	buffer_init(&texts, 2 * FETCH_REQUEST_MAX);
	buffer_init(&again, 2 * FETCH_REQUEST_MAX);
	buffer_init(&packed, 2 * FETCH_REQUEST_MAX);
	if (fetch_request_decode(from, &texts, &f) == OK) {
		must(fetch_request_encode(&f, &packed) == OK);
		must(fetch_request_decode(buffer_bytes(&packed), &again, &g) == OK);
		must(strcmp(f.url, g.url) == 0);
		must(bytes_equal(f.body, g.body));
		must(f.path_count == g.path_count);
	}
	buffer_fini(&texts);
	buffer_fini(&again);
	buffer_fini(&packed);
}

static void answer(struct bytes from)
{
	struct fetch_value v;
	struct fetch_response f;

	if (fetch_response_decode(from, &f) != OK)
		return;
	must(f.error.len <= FETCH_ERROR_MAX);
	while (fetch_response_next(&f, &v)) {
		must(v.path_index < FETCH_PATHS_MAX);
		must(v.text.len <= FETCH_VALUE_MAX);
	}
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	question(bytes_of(data, size));
	answer(bytes_of(data, size));
	return 0;
}
