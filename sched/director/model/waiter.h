/* Clients that wait for a job to change: JOB_WAIT calls held until there is news, their time is over, or we direct no
 * more. Bounded in all and for each job. */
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
	uint64_t next_deadline_us; /* no waiter's time is over before; UINT64_MAX: none waits */
};

void waiters_init(struct waiters *w);
void waiters_fini(struct waiters *w);
/* ERR_FULL beyond either bound. */
MUST_USE enum err waiters_add(struct waiters *w, const struct waiter *waiter);
bool waiters_has(const struct waiters *w, struct id job);
/* Each takes one out, to be freed by the caller; NULL when there is none (left). */
struct waiter *waiters_take_changed(struct waiters *w, struct id job,
				    uint64_t cursor); /* saw other than that */
struct waiter *waiters_take_expired(struct waiters *w, uint64_t now_us);
struct waiter *waiters_take_any(struct waiters *w);
/* Forgets those on a stream that is gone. */
void waiters_remove_link(struct waiters *w, uint64_t link);

#endif
