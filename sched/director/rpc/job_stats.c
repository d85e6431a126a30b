/* Lists the job time series and the cluster's capacity. */
#include "sched/director/control/context.h"
#include "sched/director/rpc/handlers.h"
#include "sched/shared/api/worker_columns.h"

struct stats_row {
	uint64_t start_us;
	struct job_sample sample;
	bool is_current; /* only then are the fields below set */
	uint64_t workers, connected, slots_used, slots_total;
};

/* Free slots count only on workers that accept jobs. */
static void count_capacity(struct stats_row *row, const struct worker_table *workers)
{
	for (uint32_t i = 0; i < workers->count; i++) {
		const struct worker_entry *worker = workers->entries[i];
		uint32_t used = worker->used_slots - worker->preassigned;

		if (!worker_entry_is_listed(worker))
			continue;
		row->workers++;
		row->connected +=
			worker_entry_status(workers, worker) != WORKER_STATUS_DISCONNECTED;
		row->slots_used += used;
		row->slots_total +=
			worker_entry_is_schedulable(workers, worker) ? worker->slots : used;
	}
}

static struct listing_cell stats_cell(struct buffer *scratch, const void *data, uint32_t column)
{
	const struct stats_row *row = data;

	(void)scratch;
	switch ((enum stats_column)column) {
	case STATS_TIME:
		return cell_time(row->start_us);
	case STATS_WAITING:
		return cell_number(row->sample.gauges.waiting);
	case STATS_QUEUED:
		return cell_number(row->sample.gauges.queued);
	case STATS_RUNNING:
		return cell_number(row->sample.gauges.running);
	case STATS_ENDED:
		return cell_number(row->sample.gauges.ended);
	case STATS_SUBMITTED:
		return cell_number(row->sample.submitted);
	case STATS_SUCCEEDED:
		return cell_number(row->sample.succeeded);
	case STATS_FAILED:
		return cell_number(row->sample.failed);
	case STATS_WORKERS:
		return cell_if(row->is_current, cell_number(row->workers));
	case STATS_CONNECTED:
		return cell_if(row->is_current, cell_number(row->connected));
	case STATS_SLOTS_USED:
		return cell_if(row->is_current, cell_number(row->slots_used));
	case STATS_SLOTS_TOTAL:
		return cell_if(row->is_current, cell_number(row->slots_total));
	case STATS_INTERVAL_MS:
		return cell_number(JOB_STATS_INTERVAL_US / 1000);
	}
	return cell_nil();
}

void rpc_handle_job_stats(struct director *d, const struct rpc_request *request,
			  const struct reply_target *reply)
{
	const struct job_stats *stats = &d->job_stats;
	struct listing_builder listing;

	listing_init_view(&listing, &stats_view, request, FRAME_MAX / 2);
	for (uint32_t age = stats->count; age-- > 0;) {
		struct stats_row row = {.start_us =
						stats->start_wall_us - age * JOB_STATS_INTERVAL_US,
					.sample = *job_stats_sample(stats, age),
					.is_current = age == 0};

		if (row.is_current) {
			row.sample.gauges = job_stats_gauges(&d->jobs);
			count_capacity(&row, &d->workers);
		}
		listing_add_row(&listing, stats_cell, &row);
	}
	reply_listing(d, reply, &listing);
}
