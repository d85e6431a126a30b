/* The member log: prints the member list when it changes.
 *
 *    all: 172.17.0.5 joined (worker c)
 *    Members {size:3, ver:3} [
 *        Member [172.17.0.3]:10081 - 5515cf45-9244-44df-b086-bc8eca4c83ae this
 *        Member [172.17.0.4]:10081 - bafe827d-b4d9-46ff-bac5-0528de71964e
 *        Member [172.17.0.5]:10081 - 8ce4c57c-e860-4257-b98b-0a8330ad7606
 *    ]
 *
 * Changes are batched for 100 ms. The version rises by one for each join and each departure, and is
 * saved before it is printed (invariant 5 in swim.h).
 *
 *          joined, left, failed             100 ms, begin_flush           saved, flush
 *    IDLE ----------------------> BATCHING ---------------------> SAVING --------------> IDLE
 *      |   adopt_version                    1 s without change     ^  |
 *      +------------------------> ADOPTED -------------------------+  +--> SAVING again if the
 *                                                                          version has moved on
 *
 * While changes continue, larger views print less often, so that a hundred nodes starting within
 * ten seconds do not produce a hundred long blocks.
 *
 * Above log_members_max members, a block lists only the changes, and the members that this node
 * finds in its first sync are only counted.
 *
 * Each change in the view `all` also gets an entry of its own, with the member in journal fields.
 * These are rate-limited, and the next block is preceded by the number that was dropped. */
#pragma once

#include <stdint.h>

#include "core/machine/log_event.h"
#include "core/proto/view.h"
#include "gossip/member.h"

#define MEMBER_LOG_CAUSE_MAX 256u

/* A line of a block. */
struct member_line {
	struct id id;
	struct addr addr; /* with the view's port */
	bool gone;
};

struct member_log {
	enum view view;
	uint32_t members_max; /* the log_members_max setting */
	uint64_t version;
	uint64_t printed_version;        /* highest version printed */
	uint64_t printed_us, changed_us; /* times of the last block and the last change */
	uint64_t spacing_us;             /* time between blocks while changes continue */

	/* Changes since the last block. */
	uint32_t joined_count, gone_count, change_count;
	char cause[MEMBER_LOG_CAUSE_MAX]; /* printed if the batch has only one change */
	struct member_line *listed;
	uint32_t listed_count, listed_capacity; /* at most members_max changes are listed */

	uint64_t flush_us; /* when BATCHING ends; UINT64_MAX: no pending change */
	uint64_t batch_started_us;
	uint64_t version_due_us; /* when ADOPTED ends */
	bool saving;
	uint32_t save_attempts; /* repeated saves for this block */
	uint64_t saved_version; /* on disk or being written */

	bool has_found_cluster;
	uint32_t first_sync_left; /* joins still expected from the first sync with a large view */

	/* Failures within one suspicion timeout, for detecting isolation. */
	uint64_t loss_started_us;
	uint32_t lost_count, size_before_loss;
	bool isolated;

	/* The rate limit of entries about single members. */
	uint64_t window_end_us;
	uint32_t window_cost;
	uint32_t dropped_count;  /* since the last block */
	uint64_t dropped_due_us; /* when they are reported if no block comes */
};

struct member_failure {
	uint32_t suspected_ms, accuser_count;
	bool port_closed;
	bool heard_nobody;      /* this node is marking all others dead for that reason */
	uint32_t size_before;   /* of the view */
	uint32_t suspect_count; /* members that are still suspect */
	uint64_t window_us;     /* failures within this time count as simultaneous */
};

/* `saved_version` comes from the previous boot, or is 0. This node's start counts as a join. */
void member_log_init(struct member_log *log, enum view view, uint32_t members_max,
		     uint64_t saved_version, uint64_t now_us);
void member_log_fini(struct member_log *log);
/* Keep the current batch open for the changes that the next sync will bring. */
void member_log_expect_more(struct member_log *log, uint64_t now_us);

/* Convert a node's base address (port P) to its gossip address for `view`. */
struct addr view_addr(enum view view, struct addr node);

/* Log an entry about one member at once, unless the rate limit drops it. */
void member_log_event(struct member_log *log, enum log_event event, const struct node_info *info,
		      uint64_t now_us, struct outbox *outbox);
/* Likewise for a member that had failed or left `absent_us` ago. */
void member_log_returned(struct member_log *log, const struct node_info *info, bool restarted,
			 uint64_t absent_us, uint64_t now_us, struct outbox *outbox);
/* A live member has taken another role. The member list stays as it is. */
void member_log_role(struct member_log *log, const struct node_info *info, uint64_t now_us,
		     struct outbox *outbox);
/* Likewise for a new name, zone or labels, if there are any. */
void member_log_info_changed(struct member_log *log, const struct node_info *previous,
			     const struct node_info *info, uint64_t now_us, struct outbox *outbox);

void member_log_joined(struct member_log *log, const struct node_info *info, uint64_t now_us);
void member_log_restarted(struct member_log *log, const struct node_info *info, uint64_t now_us);
void member_log_left(struct member_log *log, const struct node_info *info, uint64_t now_us);
/* Record and log a failure. A node that loses most of its peers at once logs `isolated`. If it loses
 * all, it calls the silent ones unreachable, and failed too if they are fewer than three. */
void member_log_failure(struct member_log *log, const struct node_info *info,
			const struct member_failure *failure, uint64_t now_us,
			struct outbox *outbox);
/* A peer's view has `size` members. The first that is not alone tells the size of the first sync. */
void member_log_peer_size(struct member_log *log, uint32_t size);
/* A peer has the same digest. That ends the first sync, and its version is adopted if higher. */
void member_log_adopt_version(struct member_log *log, uint64_t version, uint64_t now_us);

/* A peer's digest differs. During a burst this means that more changes are coming, so the batch is
 * extended. */
void member_log_digest_mismatch(struct member_log *log, uint64_t now_us);

uint64_t member_log_deadline_us(const struct member_log *log);
/* True if a block is due. The caller then saves member_log_version_to_save() and calls
 * member_log_flush() when the write completes. */
bool member_log_begin_flush(struct member_log *log, uint64_t now_us);
uint64_t member_log_version_to_save(const struct member_log *log);
/* Print the block. Returns false if the version has changed and must be saved again first. */
bool member_log_flush(struct member_log *log, const struct member_table *table, struct id self,
		      uint64_t now_us, struct outbox *outbox);
/* Print the full member list immediately. */
void member_log_print_all(struct member_log *log, const char *cause,
			  const struct member_table *table, struct id self, struct outbox *outbox);
