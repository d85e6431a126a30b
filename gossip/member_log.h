/* The member log: what operators read.
 *
 *     all: 172.17.0.5 joined (worker c)
 *     Members {size:3, ver:3} [
 *             Member [172.17.0.3]:10081 - 5515cf45-9244-44df-b086-bc8eca4c83ae this
 *             Member [172.17.0.4]:10081 - bafe827d-b4d9-46ff-bac5-0528de71964e
 *             Member [172.17.0.5]:10081 - 8ce4c57c-e860-4257-b98b-0a8330ad7606
 *     ]
 *
 * A change waits for 100 ms, so that those which come together are shown together, and then for the disk: `version`
 * rises by one for each join and each leave, and none is shown that a crash could take back (invariant 5).
 *
 *              member_log_joined, view_log_gone          100 ms, member_log_begin_flush            disk, member_log_flush
 *     QUIET ------------------------------> GATHER ----------------------> SAVING ---------------------> QUIET
 *       |  member_log_adopt_version: a larger version            1 s without change    ^  |
 *       +--------------------------------> AGREE ----------------------------+  +--> SAVING again, when more changed
 *
 * While many come one after the other, blocks are further apart the longer they are: a hundred nodes that start within ten
 * seconds are no hundred blocks of a hundred lines.
 *
 * Above log_members_max members a block shows only what changed; the whole list follows after 10 s without change. */
#ifndef GOSSIP_MEMBER_LOG_H
#define GOSSIP_MEMBER_LOG_H

#include <stdbool.h>
#include <stdint.h>

#include "core/machine/outbox.h"
#include "core/proto/view.h"
#include "gossip/member.h"

#define MEMBER_LOG_CAUSE_MAX 256u

struct member_change {
	struct id id;
	struct addr addr; /* of the view */
	bool gone;
};

struct member_log {
	enum view view;
	uint32_t members_max; /* log_members_max */
	uint64_t version;
	uint64_t printed_version;        /* the largest shown */
	uint64_t printed_us, changed_us; /* when the last block was, and the last change */
	uint64_t spacing_us; /* how far the next block is from that one while changes go on */

	/* since the last block */
	uint32_t joined_count, gone_count, change_count;
	char cause[MEMBER_LOG_CAUSE_MAX]; /* of the last change; shown when it is the only one */
	struct member_change *listed;
	uint32_t listed_count, listed_capacity; /* of `change`: at most members_max */

	uint64_t flush_us;         /* when GATHER ends; UINT64_MAX: no change waits */
	uint64_t batch_started_us; /* when it began */
	uint64_t version_due_us;   /* when AGREE ends */
	uint64_t full_list_due_us; /* when the whole list is due */
	bool saving;
	uint32_t save_attempts; /* times the disk was asked for this block */
	uint64_t saved_version; /* version that the disk holds, or is asked to hold */

	/* those who vanished within one suspicion time */
	uint64_t loss_started_us;
	uint32_t lost_count, size_before_loss;
	bool isolated;
};

/* `saved`: the version of an earlier life, 0 for none. Our own start is a join. */
void member_log_init(struct member_log *log, enum view view, uint32_t members_max,
		     uint64_t saved_version, uint64_t now_us);
void member_log_fini(struct member_log *log);

struct addr view_addr(enum view view,
		      struct addr node); /* where a member gossips: node is at port P */

void member_log_joined(struct member_log *log, const struct node_info *info, uint64_t now_us);
/* One life ended and the next began: a leave and a join. */
void member_log_restarted(struct member_log *log, const struct node_info *info, uint64_t now_us);
void member_log_left(struct member_log *log, const struct node_info *info, uint64_t now_us);
/* `doubted`: suspects that are left. Logs `member failed`, or `isolated` once for all of them. */
void member_log_failed(struct member_log *log, const struct node_info *info, uint32_t suspected_ms,
		       uint32_t accuser_count, uint32_t size_before, uint32_t suspect_count,
		       uint64_t window_us, uint64_t now_us, struct outbox *outbox);
/* Somebody whose view is equal counts `version`: the larger is taken. */
void member_log_adopt_version(struct member_log *log, uint64_t version, uint64_t now_us);

/* Somebody's view is another: when many have changed, one of us has not heard of all of them. */
void member_log_digest_mismatch(struct member_log *log, uint64_t now_us);

uint64_t member_log_deadline_us(const struct member_log *log);
/* True when a block is due: save member_log_version_to_save() and call member_log_flush() when the disk has it. */
bool member_log_begin_flush(struct member_log *log, uint64_t now_us);
uint64_t member_log_version_to_save(const struct member_log *log);
/* The disk holds it. False: more has changed meanwhile; save again. */
bool member_log_flush(struct member_log *log, const struct member_table *table, struct id self,
		      uint64_t now_us, struct outbox *outbox);
/* The whole block, now, on request. */
void member_log_print_all(struct member_log *log, const char *cause,
			  const struct member_table *table, struct id self, struct outbox *outbox);

#endif
