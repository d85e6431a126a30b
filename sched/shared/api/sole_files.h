/* What the director asks of the schedulers' ledger (sched/files/transfer/ledger.h): which pinned files would
 * be lost with a scheduler. */
#pragma once

#include "sched/shared/job/records/state_key.h"

/* The first record that pins a file. */
struct file_user {
	enum state_kind kind;        /* a job, a copy of results, a service or a calendar entry */
	struct id job;               /* for the first two */
	char name[NAME_MAX_LEN + 1]; /* for the others */
};

struct sole_file_search {
	struct id node;
	bool is_new_leave; /* the node has just withdrawn, so no earlier answer counts */
	/* `is_pending` while a copy is under way, or a scheduler has yet to answer. */
	void (*visit)(void *context, const struct file_user *user, bool is_pending);
	void *context;
};
