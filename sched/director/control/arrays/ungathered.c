/* Marks, lists and gives up the sweeps that await gathering. */
#include "sched/director/control/arrays/ungathered.h"

#include "sched/director/control/context.h"
#include "sched/director/control/role/failover.h"
#include "sched/director/control/txn.h"

static bool has_room(const struct director *d)
{
	return kv_size(d->map) <= d->config.state_max / 2 && d->jobs.order.count <= JOBS_MAX / 2;
}

void ungathered_mark(struct job *job)
{
	job->progress.is_ungathered =
		job->spec.lines.count > 0 ||
		(job_is_array(job) && job_array_count(&job->spec.array) > HISTORY_MAX);
}

static bool is_ungathered(const struct array_state *array)
{
	return array && array->entry && array_state_is_ungathered(array);
}

bool ungathered_keeps_record(const struct director *d, const struct array_state *array)
{
	return is_ungathered(array) && d->jobs.history.counts[HISTORY_KEPT] < d->config.history_max;
}

static const struct array_state *find_largest(const struct director *d)
{
	const struct array_state *largest = NULL;
	uint32_t most = 0;

	for (uint32_t i = 1; i < d->jobs.arrays.capacity; i++) {
		const struct array_state *array = d->jobs.arrays.slots[i];

		if (is_ungathered(array) &&
		    (!largest || array->ended[ELEMENT_SUCCEEDED].count > most)) {
			largest = array;
			most = array->ended[ELEMENT_SUCCEEDED].count;
		}
	}
	return largest;
}

void ungathered_make_room(struct director *d)
{
	const struct array_state *array = has_room(d) ? NULL : find_largest(d);
	struct job job;

	if (!array || !job_entry_is_committed(array->entry) || !txn_has_capacity(d) ||
	    !failover_may_commit(d) || txn_read_job(d, array->entry, &job) != OK)
		return;
	outbox_log(d->outbox, LOG_LEVEL_WARN,
		   "the state is half full, so the history no longer keeps an ungathered sweep: "
		   "job=%s",
		   id_text(job.id).s);
	job.progress.is_ungathered = false;
	(void)txn_stage_job(d, array->entry, &job);
}

/* A record has the end of each stream. */
static bool has_output_on(const struct director *d, const struct array_state *array,
			  struct id worker)
{
	struct job job;

	for (enum element_outcome outcome = 0; outcome < ELEMENT_OUTCOME_COUNT; outcome++)
		for (const struct job_entry *entry = job_list_first(&array->ended[outcome]); entry;
		     entry = job_list_next(entry))
			if (id_equal(entry->worker_id, worker) &&
			    txn_read_job(d, entry, &job) == OK &&
			    (job.out_size > job.out_tail.len || job.err_size > job.err_tail.len))
				return true;
	return false;
}

uint32_t ungathered_list(const struct director *d, struct id worker,
			 struct id out[UNGATHERED_LISTED_MAX])
{
	uint32_t count = 0;

	for (uint32_t i = 1; i < d->jobs.arrays.capacity && count < UNGATHERED_LISTED_MAX; i++) {
		const struct array_state *array = d->jobs.arrays.slots[i];

		if (is_ungathered(array) && has_output_on(d, array, worker))
			out[count++] = array->job;
	}
	return count;
}
