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

bool resolve_dependencies(struct director *d, struct job_spec *spec, struct buffer *encoded,
			  const struct reply_target *reply, struct outbox *outbox)
{
	uint32_t count = dependencies_count(spec->dependencies);
	struct job_dependency dependencies[DEPENDENCIES_MAX];
	enum err err;

	for (uint32_t i = 0; i < count; i++) {
		const struct job_entry *entry;

		dependencies[i] = dependencies_at(spec->dependencies, i);
		entry = job_lookup(d, dependencies[i].job, reply, outbox);
		if (!entry)
			return false;
		id_format(entry->id, dependencies[i].job);
	}
	err = dependencies_encode(dependencies, count, encoded);
	must(err == OK); /* 64 ids */
	spec->dependencies = buffer_bytes(encoded);
	return true;
}

/* --- how it is --- */

enum prerequisite_status { PREREQUISITE_PENDING, PREREQUISITE_MET, PREREQUISITE_FAILED };

/* `why`: a sentence when it fails. */
static enum prerequisite_status check_prerequisite(const struct director *d,
						   const struct job_dependency *dependency,
						   char reason[JOB_REASON_MAX])
{
	struct job_entry *entry;
	struct job job;
	struct id id;
	enum err err = id_parse(dependency->job, &id);

	must(err == OK);
	entry = job_index_find(&d->jobs, id);
	if (entry && (!entry->ended || !job_entry_is_committed(entry)))
		return PREREQUISITE_PENDING; /* or its end is not committed yet */
	if (!dependency->must_succeed)
		return PREREQUISITE_MET;
	if (!entry || txn_read_job(d, entry, &job) != OK) {
		snprintf(reason, JOB_REASON_MAX, "nobody knows any more how job %.8s ended",
			 dependency->job);
		return PREREQUISITE_FAILED;
	}
	if (job_succeeded(&job))
		return PREREQUISITE_MET;
	snprintf(reason, JOB_REASON_MAX, "job %.8s, which had to go well before it, %s",
		 dependency->job,
		 job.state == JOB_FAILED      ? "failed"
		 : job.state == JOB_ABORTED   ? "was aborted"
		 : job.state == JOB_CANCELLED ? "was cancelled"
					      : "did not");
	return PREREQUISITE_FAILED;
}

static void evaluate_dependent(struct director *d, struct job_entry *entry)
{
	struct job_dependency remaining[DEPENDENCIES_MAX];
	uint32_t count, kept = 0;
	char reason[JOB_REASON_MAX] = "";
	struct buffer encoded;
	struct job job;
	enum err err = txn_read_job(d, entry, &job);

	must(err == OK); /* who waits was read from the map */
	count = dependencies_count(job.spec.dependencies);
	for (uint32_t i = 0; i < count && !reason[0]; i++) {
		remaining[kept] = dependencies_at(job.spec.dependencies, i);
		kept += check_prerequisite(d, &remaining[kept], reason) == PREREQUISITE_PENDING;
	}
	if (!reason[0] && kept == count)
		return;
	buffer_init(&encoded, JOB_TEXT_MAX);
	if (reason[0]) {
		job_cancel(&job, reason, txn_stamp(d));
	} else {
		err = dependencies_encode(remaining, kept, &encoded);
		must(err == OK);
		job.spec.dependencies = buffer_bytes(&encoded);
		if (kept == 0 && job.state == JOB_PENDING)
			job_release(&job);
	}
	(void)txn_stage_job(d, entry, &job);
	buffer_fini(&encoded);
}

void dependencies_turn(struct director *d)
{
	struct id id;

	for (uint32_t left = SWEEP_PER_TURN;
	     left > 0 && d->batches.unsent_bytes < PENDING_BATCHES_MAX * BATCH_FLUSH_BYTES &&
	     dependency_index_pop_dirty(&d->jobs.dependencies, &id);
	     left--) {
		struct job_entry *entry = job_index_find(&d->jobs, id);

		must(entry);
		if (job_entry_is_committed(entry)) /* else it is due again when it is */
			evaluate_dependent(d, entry);
	}
}

const char *wait_reason_pending(const struct director *d, const struct job *job,
				char out[REASON_TEXT_MAX])
{
	uint32_t count = dependencies_count(job->spec.dependencies);
	const struct job_entry *entry;
	struct job_dependency first;
	struct id id;
	size_t len;

	out[0] = '\0';
	if (count == 0)
		return out;
	first = dependencies_at(job->spec.dependencies, 0);
	entry = id_parse(first.job, &id) == OK ? job_index_find(&d->jobs, id) : NULL;
	len = (size_t)snprintf(out, REASON_TEXT_MAX, "waits for job %.8s (%s)", first.job,
			       entry ? job_state_name(entry->state) : "gone");
	if (count > 1)
		snprintf(out + len, REASON_TEXT_MAX - len, " and %u more", count - 1);
	return out;
}
