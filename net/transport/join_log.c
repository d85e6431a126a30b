/* Warnings of a node that cannot join. */
#include "net/transport/join_log.h"

/* Machines that start together refuse each other for a moment. A busy or stopping seed may drop or
 * delay a handshake, which looks like a wrong key or a hung node. */
#define GRACE_US 2000000u

static struct join_log_failure *find_or_add_failure(struct join_log *log, uint64_t now_us,
						    struct addr addr, enum connect_result result)
{
	for (uint32_t i = 0; i < log->failure_count; i++)
		if (addr_equal(log->failures[i].addr, addr) && log->failures[i].result == result)
			return &log->failures[i];
	if (log->failure_count == JOIN_LOG_FAILURES_MAX)
		return NULL;
	log->failures[log->failure_count] =
		(struct join_log_failure){.addr = addr, .result = result, .first_us = now_us};
	return &log->failures[log->failure_count++];
}

void join_log_failure(struct join_log *log, uint64_t now_us, struct addr addr,
		      enum connect_result result, struct outbox *outbox)
{
	if (!log->config.enabled || log->has_peer)
		return;
	struct join_log_failure *failure = find_or_add_failure(log, now_us, addr, result);

	if (!failure)
		return;
	failure->last_us = now_us;
	if (failure->is_logged || now_us - failure->first_us < GRACE_US)
		return;
	failure->is_logged = true;
	outbox_log(outbox, LOG_LEVEL_WARN, "cannot join, trying on: %s",
		   hint_describe_failure(result, addr).s);
}

enum connect_result join_log_last_failure(const struct join_log *log, struct addr addr)
{
	const struct join_log_failure *last = NULL;

	for (uint32_t i = 0; i < log->failure_count; i++) {
		const struct join_log_failure *failure = &log->failures[i];

		if (addr_equal(failure->addr, addr) && (!last || failure->last_us >= last->last_us))
			last = failure;
	}
	return last && !log->has_peer ? last->result : CONNECT_OK;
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
