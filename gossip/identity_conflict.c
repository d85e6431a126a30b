/* Handles reports of a newer boot of this node, which mean that its data directory was restored or
 * cloned.
 *
 * Restored: the newer boot has ended, or had this node's address and so cannot still be running.
 * The node restarts with a higher boot number.
 *
 * Cloned: the newer boot is alive at another address. Peers ignore this node until the operator
 * stops one of the two. */
#include <inttypes.h>

#include "core/base/must.h"
#include "gossip/internal.h"

#define REQUEST_INTERVAL_US 1000000u
/* Peers report a running clone every few seconds. Without reports it is forgotten. */
#define CONFLICT_TTL_US 60000000u
/* The error repeats until the operator resolves the conflict. */
#define LOG_INTERVAL_US (600u * UINT64_C(1000000))

/* Ask the node to restart with a boot number above `boot`. */
static void notify_superseded(struct swim *s, uint64_t boot)
{
	struct notification notification = {.kind = NOTIFY_STALE_BOOT, .stale_boot.boot = boot};

	outbox_notify(s->outbox, &notification);
}

void conflict_handle_newer_boot(struct swim *s, uint64_t boot, bool has_ended)
{
	const struct member *self = swim_self(s);

	must(boot >= self->boot);
	if (boot - self->boot > BOOT_STEP_MAX)
		return;
	if (has_ended && authenticate_boot_report(s, boot)) {
		notify_superseded(s, boot);
	} else if (s->conflict_requested_us == 0 ||
		   s->now_us - s->conflict_requested_us >= REQUEST_INTERVAL_US) {
		/* The sender's node info has the other address. */
		s->conflict_requested_us = s->now_us;
		reply_info_request(s, self->info->id);
	}
}

void conflict_handle_node_info(struct swim *s, struct bytes encoded)
{
	const struct cached_node_info *self = swim_self(s)->info;
	struct node_info info;

	if (node_info_decode(encoded, &info) != OK || !id_equal(info.id, self->id) ||
	    info.boot <= self->boot || info.boot - self->boot > BOOT_STEP_MAX ||
	    !authenticate_own_info(s, &info))
		return;
	if (addr_equal(info.addr, self->addr)) {
		notify_superseded(s, info.boot);
		return;
	}
	s->conflict.addr = info.addr;
	s->conflict.last_received_us = s->now_us;
	if (s->conflict.logged_us != 0 && s->now_us - s->conflict.logged_us < LOG_INTERVAL_US)
		return;
	s->conflict.logged_us = s->now_us;
	outbox_log(s->outbox, LOG_LEVEL_ERROR,
		   "another node runs with this identity: id=%s addr=%s boot=%" PRIu64
		   " ours=%" PRIu64 "; stop the one that is the copy, empty its data directory "
		   "and join it again",
		   id_text(self->id).s, addr_text(info.addr).s, info.boot, self->boot);
}

struct addr swim_conflict_addr(const struct swim *s)
{
	if (s->conflict.last_received_us == 0 ||
	    s->now_us - s->conflict.last_received_us >= CONFLICT_TTL_US)
		return (struct addr){0};
	return s->conflict.addr;
}
