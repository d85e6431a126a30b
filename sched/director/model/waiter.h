/* Pending RPC_JOB_WAIT long polls. Each is kept until its job changes, it times out, or this node
 * stops being director. */
#ifndef SCHED_DIRECTOR_MODEL_WAITER_H
#define SCHED_DIRECTOR_MODEL_WAITER_H

#include <sys/queue.h>

#include "core/base/limits.h"
#include "sched/director/model/pending_batch.h"

#define WAITER_BUCKETS 1024u

struct waiter {
	struct id job;
	struct reply_target reply;
	uint64_t cursor; /* see job_cursor */
	uint64_t deadline_us;
	LIST_ENTRY(waiter) link;
};

struct waiters {
	LIST_HEAD(waiter_list, waiter) buckets[WAITER_BUCKETS];
	uint32_t count;
	uint64_t next_deadline_us; /* lower bound of all deadlines; may be UINT64_MAX */
};

void waiters_init(struct waiters *w);
void waiters_fini(struct waiters *w);
/* Add a copy of `waiter`. Fails with ERR_FULL at WAITERS_MAX or WAITERS_PER_JOB_MAX. */
MUST_USE enum err waiters_add(struct waiters *w, const struct waiter *waiter);
bool waiters_has(const struct waiters *w, struct id job);
/* Each of these removes one matching waiter, which the caller frees, or returns NULL. `cursor` is
 * the job's current cursor. */
struct waiter *waiters_take_changed(struct waiters *w, struct id job, uint64_t cursor);
struct waiter *waiters_take_expired(struct waiters *w, uint64_t now_us);
struct waiter *waiters_take_any(struct waiters *w);
/* Free the waiters of a closed connection. */
void waiters_remove_link(struct waiters *w, uint64_t link);

#endif
