/* The director and jobs that wait for the end of others.
 *
 * What counts is how the awaited job is when its end is looked at, at once after its commit: it has ended, or it has gone
 * well. That is taken out of the record of who waits, so that a later retry, archive or deletion changes nothing any more.
 * History keeps a job while it is awaited. */
#include <stdio.h>
#include <string.h>

#include "core/base/must.h"
#include "sched/director/control/internal.h"
#include "sched/job/dependency.h"

/* --- who is meant --- */

bool after_resolve(struct director *d, struct task *task, struct buffer *after,
		   const struct reply *to, struct outbox *o)
{
	uint32_t count = after_count(task->after);
	struct after all[AFTER_MAX];
	enum err err;

	for (uint32_t i = 0; i < count; i++) {
		const struct entry *e;

		all[i] = after_at(task->after, i);
		e = call_find(d, all[i].job, to, o);
		if (!e)
			return false;
		id_print(e->id, all[i].job);
	}
	err = after_put(all, count, after);
	must(err == OK); /* 64 ids */
	task->after = buffer_bytes(after);
	return true;
}

/* --- how it is --- */

enum awaited_is { AWAITED_LIVES, AWAITED_FULFILS, AWAITED_FAILS };

/* `why`: a sentence when it fails. */
static enum awaited_is look_at(const struct director *d, const struct after *after,
			       char why[JOB_WHY_MAX])
{
	struct entry *e;
	struct job job;
	struct id id;
	enum err err = id_parse(after->job, &id);

	must(err == OK);
	e = ledger_find(&d->ledger, id);
	if (e && (!e->ended || !entry_is_settled(e)))
		return AWAITED_LIVES; /* or its end is not committed yet */
	if (!after->ok)
		return AWAITED_FULFILS;
	if (!e || director_read(d, e, &job) != OK) {
		snprintf(why, JOB_WHY_MAX, "nobody knows any more how job %.8s ended", after->job);
		return AWAITED_FAILS;
	}
	if (job_went_well(&job))
		return AWAITED_FULFILS;
	snprintf(why, JOB_WHY_MAX, "job %.8s, which had to go well before it, %s", after->job,
		 job.state == JOB_FAILED      ? "failed"
		 : job.state == JOB_ABORTED   ? "was aborted"
		 : job.state == JOB_CANCELLED ? "was cancelled"
					      : "did not");
	return AWAITED_FAILS;
}

static void decide(struct director *d, struct entry *e)
{
	struct after left[AFTER_MAX];
	uint32_t count, kept = 0;
	char why[JOB_WHY_MAX] = "";
	struct buffer after;
	struct job job;
	enum err err = director_read(d, e, &job);

	must(err == OK); /* who waits was read from the map */
	count = after_count(job.task.after);
	for (uint32_t i = 0; i < count && !why[0]; i++) {
		left[kept] = after_at(job.task.after, i);
		kept += look_at(d, &left[kept], why) == AWAITED_LIVES;
	}
	if (!why[0] && kept == count)
		return;
	buffer_init(&after, JOB_TEXT_MAX);
	if (why[0]) {
		job_cancel(&job, why, director_stamp(d));
	} else {
		err = after_put(left, kept, &after);
		must(err == OK);
		job.task.after = buffer_bytes(&after);
		if (kept == 0 && job.state == JOB_PENDING)
			job_release(&job);
	}
	(void)director_stage(d, e, &job);
	buffer_fini(&after);
}

void after_turn(struct director *d)
{
	struct id id;

	for (uint32_t left = SWEEP_MAX; left > 0 && d->flights.bytes < FLIGHTS_MAX * FLIGHT_BYTES &&
					sequels_next(&d->ledger.sequels, &id);
	     left--) {
		struct entry *e = ledger_find(&d->ledger, id);

		must(e);
		if (entry_is_settled(e)) /* else it is due again when it is */
			decide(d, e);
	}
}

const char *after_why(const struct director *d, const struct job *job, char out[WHY_MAX])
{
	uint32_t count = after_count(job->task.after);
	const struct entry *e;
	struct after first;
	struct id id;
	size_t at;

	out[0] = '\0';
	if (count == 0)
		return out;
	first = after_at(job->task.after, 0);
	e = id_parse(first.job, &id) == OK ? ledger_find(&d->ledger, id) : NULL;
	at = (size_t)snprintf(out, WHY_MAX, "waits for job %.8s (%s)", first.job,
			      e ? job_state_name(e->state) : "gone");
	if (count > 1)
		snprintf(out + at, WHY_MAX - at, " and %u more", count - 1);
	return out;
}
