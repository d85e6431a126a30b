/* Any node RPC body that decodes must encode again, and that encoding must be stable. */
#include "core/base/must.h"
#include "core/proto/membership_status.h"
#include "core/proto/node_rpc.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

#define ROUND_TRIP(type)                                                                           \
	do {                                                                                       \
		struct type decoded;                                                               \
		if (type##_decode(bytes_of(data, size), &decoded) == OK) {                         \
			buffer_clear(&first);                                                      \
			buffer_clear(&second);                                                     \
			must(type##_encode(&decoded, &first) == OK);                               \
			must(type##_decode(buffer_bytes(&first), &decoded) == OK);                 \
			must(type##_encode(&decoded, &second) == OK);                              \
			must(bytes_equal(buffer_bytes(&first), buffer_bytes(&second)));            \
		}                                                                                  \
	} while (0)

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	struct buffer first, second;

	buffer_init(&first, size + NODE_RPC_SMALL_MAX);
	buffer_init(&second, size + NODE_RPC_SMALL_MAX);
	ROUND_TRIP(members_request);
	ROUND_TRIP(events_request);
	ROUND_TRIP(stop_request);
	ROUND_TRIP(stop_response);
	ROUND_TRIP(udp_check_request);
	ROUND_TRIP(udp_check_response);
	ROUND_TRIP(membership_status);
	ROUND_TRIP(user_event_request);
	ROUND_TRIP(event_outcome);
	ROUND_TRIP(query_progress);
	ROUND_TRIP(recovery_request);
	ROUND_TRIP(recovery_response);
	buffer_fini(&first);
	buffer_fini(&second);
	return 0;
}
