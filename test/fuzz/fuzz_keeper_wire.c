/* What an agent or a keeper may be sent: read whole or refused; what was read can be written and read again. */
#include <stdint.h>
#include <string.h>

#include "core/base/must.h"
#include "sched/shared/proto/messages/credential_guard.h"
#include "sched/shared/proto/messages/keeper_protocol.h"
#include "sched/shared/proto/messages/keeper_rlimits.h"
#include "sched/shared/proto/messages/keeper_status.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	struct bytes body;
	size_t used;
	struct keeper_message said, again;
	struct keeper_rlimits rlimits;
	struct keeper_status status;
	struct credential_guard guard;
	struct buffer out;

	if (keeper_frame_decode(bytes_of(data, size), &body, &used) == OK) {
		must(used <= size);
		must(body.len == used - 4);
	}
	if (keeper_rlimits_decode(bytes_of(data, size), &rlimits) == OK)
		must(keeper_message_decode(bytes_of(data, size), &said) != OK);
	if (credential_guard_decode(bytes_of(data, size), &guard) == OK) {
		must(guard.endpoint_count <= GUARD_ENDPOINTS_MAX);
		must(keeper_message_decode(bytes_of(data, size), &said) != OK);
	}
	if (keeper_status_decode(bytes_of(data, size), &status) == OK)
		must(keeper_message_decode(bytes_of(data, size), &said) != OK);
	if (keeper_message_decode(bytes_of(data, size), &said) != OK)
		return 0;
	buffer_init(&out, KEEPER_FRAME_MAX);
	if (keeper_message_encode(&said, &out) == OK) {
		must(keeper_message_decode(buffer_bytes(&out), &again) == OK);
		must(again.type == said.type);
	}
	buffer_fini(&out);
	return 0;
}
