/* A store message from anywhere: what is taken can be put again, and says the same. */
#include <stddef.h>
#include <stdint.h>

#include "core/base/must.h"
#include "sched/store/raft/raft_message.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	struct raft_message m, again;
	struct buffer out, encoded;
	struct bytes entries;
	enum err err;

	if (raft_message_decode(bytes_of(data, size), &m) != OK)
		return 0;
	buffer_init(&out, 4 * FRAME_MAX);
	buffer_init(&encoded, 4 * FRAME_MAX);
	if (m.kind == RAFT_APPEND_ENTRIES) {
		entries = m.append.entries;
		for (uint32_t i = 0; i < m.append.count; i++) {
			struct raft_entry e =
				raft_message_next_entry(&entries, m.append.prev_index + 1 + i);

			err = raft_message_encode_entry(&e, &encoded);
			must(err == OK);
		}
		m.append.entries = buffer_bytes(&encoded);
	}
	err = raft_message_encode(&m, &out);
	must(err == OK);
	err = raft_message_decode(buffer_bytes(&out), &again);
	must(err == OK);
	must(again.kind == m.kind);
	must(again.term == m.term);
	must(again.timing.unhealthy_count == m.timing.unhealthy_count);
	buffer_fini(&encoded);
	buffer_fini(&out);
	return 0;
}
