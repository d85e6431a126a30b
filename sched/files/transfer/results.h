/* The part of the transfer core that moves result archives: from workers to schedulers, and from
 * there to clients and dependents. See README.md. */
#pragma once

#include "sched/files/transfer/transfer.h"
#include "sched/shared/api/inputs.h"

/* On the director: work on `task`. Call before every turn until the outcome has a state. */
struct copy_outcome transfer_want_copy(struct transfer *t, const struct copy_task *task,
				       uint64_t now_us, struct outbox *outbox);

struct bundle_status {
	bool ready;
	bool permanent;    /* the error will not pass */
	bool lacks_room;   /* the error is this node's disk or files_max */
	const char *error; /* NULL unless the last try failed; valid until the next turn */
};

/* On a worker: like transfer_want_input(), for the bundle of `job`. */
struct bundle_status transfer_want_bundle(struct transfer *t, struct id job,
					  const struct blob_id *bundle, uint64_t now_us,
					  struct outbox *outbox);

/* Look at an authorized request before it is routed. Returns true if it asks this scheduler for a
 * result archive that has a copy, or an absent worker for output that has one, and the core responds to it. */
bool transfer_take_download(struct transfer *t, const struct event *event,
			    const struct rpc_request *request, struct outbox *outbox);
/* The bytes that new spare copies may take. They fit in half of the quota, beside all that is in use. */
uint64_t transfer_spare_room(const struct transfer *t);
