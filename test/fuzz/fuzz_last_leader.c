/* The file store/last-leader: an accepted record has valid addresses, and no prefix of it is accepted. */
#include <stddef.h>
#include <stdint.h>

#include "core/base/must.h"
#include "sched/store/embedded/last_leader.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	struct last_leader record;

	if (last_leader_decode(bytes_of(data, size), &record) != OK)
		return 0;
	must(record.peer_count <= STORE_REPLICAS_MAX);
	for (uint32_t i = 0; i < record.peer_count; i++)
		must(addr_text(record.peers[i]).s[0] != '\0');
	must(last_leader_decode(bytes_of(data, size - 1), &record) != OK);
	return 0;
}
