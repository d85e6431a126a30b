/* Announcements, which ask a worker to attach to this director.
 *
 * A new director announces itself to every worker. Later announcements make a worker attach
 * again, which is how the director obtains a current inventory. */
#pragma once

#include <stdint.h>

#include "sched/director/control/module.h"
#include "sched/director/model/worker_table.h"

struct director;

extern const struct director_module announce_module;

/* Whether the node is a live worker that has not attached. */
bool announce_is_needed(const struct worker_entry *worker);

/* Whether this director has only just started, and the worker may still be about to attach. A
 * request that would fail without the worker then gets ERROR_WORKERS_AWAITED, and is repeated. */
bool announce_awaits_worker(const struct director *d, const struct worker_entry *worker);
bool announce_awaits_any_worker(const struct director *d);
bool announce_wait_has_ended(const struct director *d);
#define ERROR_WORKERS_AWAITED "workers are still connecting to the new director; try again"

/* Send one announcement, dialling the worker if there is no link. */
void announce_to_worker(struct director *d, struct worker_entry *worker);

/* Start a broadcast to all workers that need an announcement. The next turns continue it. */
void announce_to_all(struct director *d);

/* Repeat the announcement within a second, unless the worker has attached or failed by then. */
void announce_retry_later(struct director *d, struct worker_entry *worker);

/* Detach the worker and ask it to attach again. */
void announce_reattach(struct director *d, struct worker_entry *worker);

/* Flag the worker to attach again after the next batch completes. Until then it gets neither
 * assignments nor a lease, because it may hold attempts that were given up. */
void announce_require_reattach(struct director *d, struct worker_entry *worker);

/* Make the flagged workers attach again. Call after a batch has committed or failed. */
void announce_reattach_flagged(struct director *d);
