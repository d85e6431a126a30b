/* What an earlier life left of a view: refused whole, or written again to the same. */
#include <stddef.h>
#include <stdint.h>

#include "core/base/limits.h"
#include "core/base/must.h"
#include "gossip/persist_codec.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	struct saved_view first, again;
	struct buffer b;

	if (saved_view_decode(bytes_of(data, size), &first) != OK) {
		must(first.peers == NULL && first.peer_count == 0);
		return 0;
	}
	must(first.peer_count <= SAVED_PEERS_MAX);
	buffer_init(&b, 64 + SAVED_PEERS_MAX * 32);
	must(saved_view_encode(&first, &b) == OK);
	must(saved_view_decode(buffer_bytes(&b), &again) == OK);
	must(again.incarnation_limit == first.incarnation_limit && again.version == first.version);
	must(again.peer_count == first.peer_count);
	for (uint32_t i = 0; i < again.peer_count; i++)
		must(addr_equal(again.peers[i], first.peers[i]));
	buffer_fini(&b);
	saved_view_fini(&first);
	saved_view_fini(&again);
	return 0;
}
