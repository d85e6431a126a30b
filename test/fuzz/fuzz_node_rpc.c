/* Any node RPC body that decodes must encode again, and that encoding must be stable. */
#include "core/proto/membership_status.h"
#include "core/proto/node_rpc.h"
#include "test/fuzz/round_trip.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	const struct bytes body = bytes_of(data, size);
	const size_t max_len = size + NODE_RPC_SMALL_MAX;

	ROUND_TRIP_CODEC(members_request, members_request, body, max_len);
	ROUND_TRIP_CODEC(events_request, events_request, body, max_len);
	ROUND_TRIP_CODEC(stop_request, stop_request, body, max_len);
	ROUND_TRIP_CODEC(stop_response, stop_response, body, max_len);
	ROUND_TRIP_CODEC(udp_check_request, udp_check_request, body, max_len);
	ROUND_TRIP_CODEC(udp_check_response, udp_check_response, body, max_len);
	ROUND_TRIP_CODEC(membership_status, membership_status, body, max_len);
	ROUND_TRIP_CODEC(user_event_request, user_event_request, body, max_len);
	ROUND_TRIP_CODEC(event_outcome, event_outcome, body, max_len);
	ROUND_TRIP_CODEC(query_progress, query_progress, body, max_len);
	ROUND_TRIP_CODEC(recovery_request, recovery_request, body, max_len);
	ROUND_TRIP_CODEC(recovery_response, recovery_response, body, max_len);
	return 0;
}
