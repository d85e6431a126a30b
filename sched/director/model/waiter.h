/* Pending RPC_JOB_WAIT long polls. Each is kept until its job changes, it times out, or this node
 * stops being director. */
#pragma once

#include "core/base/request_table.h"
#include "sched/director/model/pending_batch.h"

/* A job's waiters are answered in batches. A status can hold 8 KiB of output, so thousands at once
 * would overflow the link to the node that forwards them. */
#define WAITER_BATCH    64u
#define WAITER_BATCH_US UINT64_C(20000)

struct waiter {
	struct id job;
	struct reply_target reply;
	uint64_t cursor; /* see job_cursor */
	uint64_t deadline_us;
	bool awaits_copy; /* see struct job_wait_request */
	uint32_t slot;    /* set by waiters_add */
};

struct waiters {
	struct request_table table;
	uint64_t next_deadline_us; /* UINT64_MAX without waiters */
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
struct waiter *waiters_take_link(struct waiters *w, uint64_t link);
struct waiter *waiters_take_any(struct waiters *w);
/* Make the waiters that waiters_take_changed would return expire soon, one batch at a time. */
void waiters_expire_changed(struct waiters *w, struct id job, uint64_t cursor, uint64_t now_us);
/* Free the waiters of a closed connection. */
void waiters_remove_link(struct waiters *w, uint64_t link);
