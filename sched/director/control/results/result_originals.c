/* Compares a worker's archive with the record of its copy, and tells the worker what to do. */
#include "sched/director/control/results/result_originals.h"

#include "sched/director/control/context.h"
#include "sched/director/control/results/checkpoints.h"
#include "sched/director/control/results/file_need.h"
#include "sched/director/control/txn.h"

static const struct worker_entry *attached_worker(const struct director *d, struct id id)
{
	const struct worker_entry *worker = worker_table_find(&d->workers, id);

	return worker && worker_entry_is_attached(worker) ? worker : NULL;
}

/* Whether the worker need not protect its archive any more. With `replicate` and only one
 * scheduler, the worker has the second copy. */
static bool replaces_original(const struct director *d, const struct result_copy *copy,
			      bool replicate)
{
	return copy->state == COPY_REPLICATED ||
	       (copy->state == COPY_SINGLE &&
		(!replicate || id_equal(copy->worker, d->config.self)));
}

bool original_has_copy(const struct director *d, struct attempt attempt)
{
	struct result_copy copy;

	return result_copy_find(d->map, attempt, &copy) && copy.needed &&
	       copy_state_is_stored(copy.state);
}

bool original_is_replaced(const struct director *d, const struct job_entry *entry,
			  struct attempt attempt)
{
	struct result_copy copy;

	if (!entry->has_copy || !file_need(d, entry, FILE_RESULTS).is_pinned ||
	    !result_copy_find(d->map, attempt, &copy) || !copy.needed ||
	    checkpoints_is_held_for(d, entry, attempt))
		return false;
	/* A copy on the node that is drained moves nothing. */
	if (entry->has_moved_results && copy.state == COPY_SINGLE &&
	    id_equal(copy.worker, d->config.self))
		return false;
	return replaces_original(d, &copy, entry->replicate);
}

bool original_will_be_replaced(const struct director *d, const struct job_entry *entry,
			       struct attempt attempt)
{
	struct result_copy copy;

	return file_need(d, entry, FILE_RESULTS).is_pinned &&
	       (!result_copy_find(d->map, attempt, &copy) || !copy.needed ||
		replaces_original(d, &copy, entry->replicate));
}

void original_tell_worker(const struct director *d, const struct result_copy *copy,
			  enum results_use use)
{
	const struct worker_entry *worker = attached_worker(d, copy->worker);
	const struct results_chunk last = {copy->worker, copy->attempt, copy->blob.size - 1, use};

	if (worker && copy->blob.size > 0)
		results_request_chunk(&worker->peer, PURPOSE_RPC, 0, last, d->outbox);
}

void original_choose_source(const struct director *d, const struct job *job, bool will_confirm,
			    struct result_source *source)
{
	const struct worker_entry *worker = attached_worker(d, source->worker);
	struct result_copy copy = {.state = COPY_PENDING};

	(void)result_copy_find(d->map, source->attempt, &copy);
	source->keeps_promise = will_confirm;
	if (!copy_state_is_stored(copy.state))
		return;
	source->copy_node = d->config.self;
	if (!worker || (!copy.is_spare && replaces_original(d, &copy, job->spec.replicate)))
		source->worker = d->config.self;
}

void original_keep(struct director *d, const struct result_source *source)
{
	const struct worker_entry *worker = worker_table_find(&d->workers, source->worker);

	if (worker && worker_entry_is_accepted(worker) && !source->was_lost)
		results_request_chunk(
			&worker->peer, PURPOSE_RPC, 0,
			(struct results_chunk){worker->id, source->attempt, 0, RESULTS_KEEP},
			d->outbox);
}

/* A drain may have released them without a copy, during a later attempt that has saved nothing. */
void original_keep_interim(struct director *d, const struct job_entry *entry)
{
	struct result_source sources[STEPS_MAX];
	struct job job;

	if (!entry->has_checkpoint || txn_read_job(d, entry, &job) != OK ||
	    !result_sources_await_attempt(&job) || result_sources_list(&job, sources) == 0)
		return;
	if (sources[0].attempt.number < job.attempt && !original_has_copy(d, sources[0].attempt))
		original_keep(d, &sources[0]);
}
