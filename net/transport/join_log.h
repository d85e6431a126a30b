/* Tells the user of a node that has no peer yet why its connections fail, and whether it is behind
 * NAT. The first gossip frame from another node ends it, so a member logs nothing about dead seeds. */
#pragma once

#include "core/machine/outbox.h"
#include "net/transport/connect_hint.h"

#define JOIN_LOG_FAILURES_MAX 16u /* pairs of an address and a cause; further ones are not logged */

struct join_log_config {
	bool enabled;
	struct addr expected_source; /* what peers should see; none if the user has set up NAT */
};

struct join_log {
	struct join_log_config config;
	bool has_peer;
	bool nat_logged;
	uint32_t failure_count;
	struct join_log_failure {
		struct addr addr;
		enum connect_result result;
		uint64_t first_us, last_us;
		bool is_logged;
	} failures[JOIN_LOG_FAILURES_MAX];
};

/* A gossip connection to `addr` has failed. Logs each lasting cause once for each address. */
void join_log_failure(struct join_log *log, uint64_t now_us, struct addr addr,
		      enum connect_result result, struct outbox *outbox);
/* Why the latest connection to `addr` failed. CONNECT_OK if none has, or the node has a peer. */
enum connect_result join_log_last_failure(const struct join_log *log, struct addr addr);
/* `peer` has reported that our connection came from `source`. */
void join_log_source(struct join_log *log, struct addr peer, struct addr source,
		     struct outbox *outbox);
