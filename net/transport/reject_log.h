/* One line per stranger and minute: who speaks to us without being one of us, and why it is not heard.
 *
 * The source of a datagram can be forged, so the whole table is the bound: REJECT_LOG_MAX lines a minute, whatever
 * comes; more is counted in silence. One of us with whom we share no version of the protocol has a line an hour: it will
 * be there for longer, and whoever upgrades the cluster reads it once. */
#ifndef NET_TRANSPORT_REJECT_LOG_H
#define NET_TRANSPORT_REJECT_LOG_H

#include <stdbool.h>
#include <stdint.h>

#include "core/base/addr.h"
#include "core/base/err.h"
#include "core/base/limits.h"
#include "core/machine/outbox.h"

struct reject_log_entry {
	struct addr from; /* port 0; none: a free slot */
	enum err err;
	uint64_t logged_us;
	bool version_mismatch; /* a member of another version */
};

struct reject_log {
	struct reject_log_entry entries[REJECT_LOG_MAX];
	uint64_t suppressed; /* lines that were not written */
};

struct channel_self;
struct hello;

void reject_log_init(struct reject_log *r);
/* Logs a warning for ERR_WRONG_CLUSTER, ERR_WRONG_KEY and ERR_VERSION when it is due; every other error says nothing of the
 * sender and is ignored. True when a line was written. */
bool reject_log_report(struct reject_log *r, uint64_t now_us, struct addr from, enum err err,
		       struct outbox *outbox);
/* The same for a member that speaks no version that we speak: names both ranges. */
bool reject_log_version_mismatch(struct reject_log *r, uint64_t now_us, struct addr from,
				 const struct hello *peer_hello, const struct channel_self *self,
				 struct outbox *outbox);

#endif
