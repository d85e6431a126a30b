/* Each request is a read of one chunk. */
#include "sched/director/control/results/keep_requests.h"

#include "sched/director/control/context.h"
#include "sched/director/control/txn.h"
#include "sched/shared/api/results_reader.h"

/* `end` is 0, or tells a worker that has forgotten it where the archive ends. */
static void send_request(const struct director *d, struct id worker_id, struct attempt attempt,
			 uint64_t end)
{
	const struct worker_entry *worker = worker_table_find(&d->workers, worker_id);
	const struct results_chunk chunk = {worker_id, attempt, end, RESULTS_KEEP};

	if (worker && worker_entry_is_accepted(worker))
		results_request_chunk(&worker->peer, PURPOSE_RPC, 0, chunk, d->outbox);
}

void keep_requests_send(const struct director *d, const struct result_source *source)
{
	if (!source->was_lost)
		send_request(d, source->worker, source->attempt, 0);
}

void keep_requests_send_for_copy(const struct director *d, const struct result_copy *copy)
{
	if (copy->blob.size > 0)
		send_request(d, copy->worker, copy->attempt, copy->blob.size - 1);
}

/* A drain needs no copy of them during a later attempt, but that may then save nothing. */
void keep_requests_send_interim(const struct director *d, const struct job_entry *entry)
{
	struct result_source sources[STEPS_MAX];
	struct job job;

	if (!entry->has_checkpoint || txn_read_job(d, entry, &job) != OK ||
	    !result_sources_await_attempt(&job) || result_sources_list(&job, sources) == 0)
		return;
	if (sources[0].attempt.number < job.attempt &&
	    !result_copy_is_kept(d->map, sources[0].attempt))
		keep_requests_send(d, &sources[0]);
}
