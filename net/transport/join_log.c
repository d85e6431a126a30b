/* Warnings of a node that cannot join. */
#include "net/transport/join_log.h"

/* Machines that start together refuse each other for a moment. */
#define GRACE_US 2000000u

static struct join_log_peer *find_or_add_peer(struct join_log *log, uint64_t now_us,
					      struct addr addr)
{
	for (uint32_t i = 0; i < log->peer_count; i++)
		if (addr_equal(log->peers[i].addr, addr))
			return &log->peers[i];
	if (log->peer_count == JOIN_LOG_PEERS_MAX)
		return NULL;
	log->peers[log->peer_count] =
		(struct join_log_peer){.addr = addr, .first_failure_us = now_us};
	return &log->peers[log->peer_count++];
}

void join_log_failure(struct join_log *log, uint64_t now_us, struct addr addr,
		      enum connect_result result, struct outbox *outbox)
{
	if (!log->config.enabled || log->has_peer)
		return;
	struct join_log_peer *peer = find_or_add_peer(log, now_us, addr);

	if (!peer || (peer->logged_results & 1u << result))
		return;
	if (now_us - peer->first_failure_us < GRACE_US && result != CONNECT_HANDSHAKE_TIMEOUT)
		return;
	peer->logged_results |= 1u << result;
	outbox_log(outbox, LOG_LEVEL_WARN, "cannot join, trying on: %s",
		   hint_describe_failure(result, addr).s);
}

void join_log_source(struct join_log *log, struct addr peer, struct addr source,
		     struct outbox *outbox)
{
	const struct addr own = log->config.expected_source;

	if (!log->config.enabled || log->has_peer || log->nat_logged ||
	    !hint_is_translated(own, source))
		return;
	log->nat_logged = true;
	outbox_log(outbox, LOG_LEVEL_WARN, "%s", hint_describe_nat(peer, own, source).s);
}
