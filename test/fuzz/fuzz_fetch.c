/* Both messages between the node and witan-fetch: what is read is written again as the same bytes mean. */
#include <string.h>

#include "core/base/must.h"
#include "core/proto/fetch.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

static void question(struct bytes from)
{
	struct buffer texts, again, packed;
	struct fetch f, g;

	buffer_init(&texts, 2 * FETCH_ASK_MAX);
	buffer_init(&again, 2 * FETCH_ASK_MAX);
	buffer_init(&packed, 2 * FETCH_ASK_MAX);
	if (fetch_get(from, &texts, &f) == OK) {
		must(fetch_put(&f, &packed) == OK);
		must(fetch_get(buffer_bytes(&packed), &again, &g) == OK);
		must(strcmp(f.url, g.url) == 0);
		must(bytes_same(f.body, g.body));
		must(f.wants == g.wants);
	}
	buffer_fini(&texts);
	buffer_fini(&again);
	buffer_fini(&packed);
}

static void answer(struct bytes from)
{
	struct fetched_value v;
	struct fetched f;

	if (fetched_get(from, &f) != OK)
		return;
	must(f.why.len <= FETCH_WHY_MAX);
	while (fetched_next(&f, &v)) {
		must(v.want < FETCH_WANTS_MAX);
		must(v.text.len <= FETCH_VALUE_MAX);
	}
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	question(bytes_of(data, size));
	answer(bytes_of(data, size));
	return 0;
}
