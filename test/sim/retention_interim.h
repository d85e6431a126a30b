/* The third scenario of --retention: jobs with a checkpoint, and the results they have saved so far. */
#pragma once

#include "test/sim/retention_checks.h"

/* A process ends without SIGKILL. If its job has a checkpoint, save that and the results. */
void interim_save(struct sim *s, struct host *h, struct attempt attempt);
/* Tell the model what has become of a job with a checkpoint, and check that its files exist. */
void interim_watch_job(struct sim *s, int number);

/* Actions of users. Those that find no suitable job do nothing. */
void interim_submit(struct sim *s);
void interim_resume(struct sim *s);
void interim_requeue(struct sim *s);
void interim_cancel(struct sim *s);
/* Upload until the schedulers are full, and check that running jobs' copies make way. */
void interim_fill_store(struct sim *s);

/* Stop the worker's attempts, as the deadline of a drain does. */
void interim_requeue_on(struct sim *s, const struct host *worker);
/* The worker's machine is about to be deleted. A later fetch of what it held counts as `event`. */
void interim_note_departure(struct sim *s, const struct host *worker, enum seen_event event);
void interim_cancel_all(struct sim *s);
