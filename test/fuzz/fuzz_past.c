/* What an earlier life left of a view: refused whole, or written again to the same. */
#include <stddef.h>
#include <stdint.h>

#include "core/base/limits.h"
#include "core/base/must.h"
#include "gossip/persist_codec.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	struct past first, again;
	struct buffer b;

	if (past_get(bytes_of(data, size), &first) != OK) {
		must(first.known == NULL && first.count == 0);
		return 0;
	}
	must(first.count <= KNOWN_MAX);
	buffer_init(&b, 64 + KNOWN_MAX * 32);
	must(past_put(&first, &b) == OK);
	must(past_get(buffer_bytes(&b), &again) == OK);
	must(again.reserved == first.reserved && again.version == first.version);
	must(again.count == first.count);
	for (uint32_t i = 0; i < again.count; i++)
		must(addr_same(again.known[i], first.known[i]));
	buffer_fini(&b);
	past_fini(&first);
	past_fini(&again);
	return 0;
}
