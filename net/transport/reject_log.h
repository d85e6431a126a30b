/* Rate-limited warnings about rejected datagrams and connections: one per minute for each source IP
 * and reason.
 *
 * Source addresses can be forged, so the table size also caps the total at REJECT_LOG_MAX warnings
 * per minute. Further ones are only counted. A member without a common protocol version is logged
 * once an hour, because that condition lasts until an operator upgrades it. */
#pragma once

#include <stdbool.h>
#include <stdint.h>

#include "core/base/addr.h"
#include "core/base/err.h"
#include "core/base/limits.h"
#include "core/machine/outbox.h"
#include "core/proto/trust.h"

struct reject_log_entry {
	struct addr from; /* the port is ignored; none marks a free slot */
	enum err err;
	uint64_t logged_us;
	bool version_mismatch; /* use the one-hour interval */
};

struct reject_log {
	struct reject_log_entry entries[REJECT_LOG_MAX];
};

struct channel_self;
struct hello;

void reject_log_init(struct reject_log *r);
/* Warn about ERR_WRONG_CLUSTER, ERR_WRONG_KEY or ERR_VERSION, unless rate-limited. Other errors
 * reveal nothing about the sender and are ignored. Returns true if it logged. */
bool reject_log_report(struct reject_log *r, uint64_t now_us, struct addr from, enum err err,
		       struct outbox *outbox);
/* Like reject_log_report(), for a member without a common protocol version. Logs both ranges. */
bool reject_log_version_mismatch(struct reject_log *r, uint64_t now_us, struct addr from,
				 const struct hello *peer_hello, const struct channel_self *self,
				 struct outbox *outbox);
/* Like reject_log_report(), for a node that has a cluster key but no acceptable certificate. */
void reject_log_untrusted(struct reject_log *r, uint64_t now_us, struct addr from, struct id node,
			  enum trust_verdict verdict, struct outbox *outbox);
