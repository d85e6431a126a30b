/* Warnings about rejected datagrams and connections.
 *
 * A sender that addresses this node under our cluster's name means to be a member, so its rejection is
 * always a warning. Other traffic, and any beacon, may come from a neighbour on the LAN. That matters
 * only to a node that is alone, because it may be the reason.
 *
 * Each source IP and reason is logged once, and again only after an hour without it. Source addresses
 * can be forged, so the table size also caps the total at REJECT_LOG_MAX entries an hour. */
#pragma once

#include <stdint.h>

#include "core/base/addr.h"
#include "core/base/err.h"
#include "core/base/limits.h"
#include "core/machine/log_event.h"
#include "core/machine/outbox.h"
#include "core/proto/trust.h"

struct reject_log_entry {
	struct addr from; /* the port is ignored; none marks a free slot */
	enum err err;
	uint64_t seen_us;
};

struct reject_log {
	struct reject_log_entry entries[REJECT_LOG_MAX];
	bool has_peers;
};

struct channel_self;
struct hello;

void reject_log_init(struct reject_log *r);
/* Set whether this node's view has other members. A change forgets what has been logged. */
void reject_log_set_has_peers(struct reject_log *r, bool has_peers);
/* Warn about ERR_WRONG_CLUSTER, ERR_WRONG_KEY or ERR_VERSION, unless rate-limited. Other errors
 * reveal nothing about the sender and are ignored. Returns true if it logged. */
bool reject_log_report(struct reject_log *r, uint64_t now_us, struct addr from, enum err err,
		       struct outbox *outbox);
/* Like reject_log_report(), for a multicast beacon. */
bool reject_log_beacon(struct reject_log *r, uint64_t now_us, struct addr from, enum err err,
		       struct outbox *outbox);
/* Like reject_log_report(), for a member without a common protocol version. Logs both ranges. */
bool reject_log_version_mismatch(struct reject_log *r, uint64_t now_us, struct addr from,
				 const struct hello *peer_hello, const struct channel_self *self,
				 struct outbox *outbox);
/* Like reject_log_report(), for a node that has a cluster key but no acceptable certificate. */
void reject_log_untrusted(struct reject_log *r, uint64_t now_us, struct addr from,
			  struct log_subject node, enum trust_verdict verdict,
			  struct outbox *outbox);
