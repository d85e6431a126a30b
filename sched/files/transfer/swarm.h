/* The workers that fetch or have one upload, and the choice of each one's next part and source. Parts are
 * positions in the root that the schedulers store.
 *
 * Each source sends only a few parts at a time, so that those arrive soon and can be passed on. The schedulers
 * send what no worker has first, and workers the rarest of what they have. */
#pragma once

#include "sched/files/transfer/part_list.h"
#include "sched/files/transfer/part_set.h"
#include "sched/shared/api/part_sources.h"

#define SOURCE_SCHEDULERS UINT32_MAX

/* A part that a member gets from a source with few places. */
struct swarm_transfer {
	uint32_t part;
	uint32_t source; /* a member, or SOURCE_SCHEDULERS */
	uint64_t started_us, limit_us;
	bool has_begun; /* otherwise the member may have got the part in another way */
};

/* A worker, with one root. Array elements with their own files have different ones. */
struct swarm_member {
	struct id worker;
	struct blob_id root;
	uint8_t key[TICKET_KEY_SIZE];
	struct part_set selected; /* its root has these */
	struct part_set wanted, fetching, held;
	struct part_set exclusive; /* it wants these, and no other worker can help */
	bool is_finished;
	struct swarm_transfer transfers[PART_FETCHES_MAX];
	uint32_t transfer_count;
	double best_rate;  /* of its transfers, as for the swarm */
	uint32_t failures; /* in a row, as a source */
	uint32_t sending;  /* as of swarm_survey() */
	uint64_t reported_us;
	bool is_waiting; /* for an answer to `caller` */
	struct caller caller;
};

struct swarm {
	struct blob_id root;
	struct swarm_member *members;
	uint32_t count, capacity;
	double best_rate; /* of a transfer, in bytes per microsecond; 0 if there was none */
	uint64_t reported_us, due_us;
	bool has_news; /* for the waiting members */
	uint32_t next_served;

	/* As of swarm_survey(). */
	uint32_t scheduler_transfers;
	struct part_set spread;  /* some worker has or is getting these */
	struct part_set offered; /* a worker with a free place has these */
};

/* `states` has an item for each selected part. Returns whether another worker may be of help. */
bool swarm_take_report(struct swarm *swarm, const struct part_list *list,
		       struct swarm_member *member, struct bytes states, uint64_t now_us);
/* It has died, or its job is gone. */
void swarm_end_fetches(struct swarm *swarm, struct swarm_member *member);
/* Call before swarm_assign(), and again after each success. */
void swarm_survey(struct swarm *swarm, uint64_t now_us);
/* Returns false if the member has to wait. */
bool swarm_assign(struct swarm *swarm, const struct part_list *list, struct swarm_member *member,
		  uint64_t now_us, struct part_source *out);
