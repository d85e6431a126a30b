/* Lists the job time series and the cluster's capacity. */
#include "sched/director/rpc/job_stats.h"

#include "core/base/text.h"

#define CAPACITY_COLUMN_COUNT 4u

static const char *const columns[] = {
	"time",        "interval_ms", "waiting", "queued",  "running",           "ended",
	"submitted",   "succeeded",   "failed",  "workers", "workers_connected", "slots_used",
	"slots_total", NULL};

static void add_sample(struct listing_builder *listing, uint64_t wall_us,
		       const struct job_sample *sample)
{
	listing_text(listing, text_time(wall_us).s);
	listing_u64(listing, JOB_STATS_INTERVAL_US / 1000);
	listing_u64(listing, sample->gauges.waiting);
	listing_u64(listing, sample->gauges.queued);
	listing_u64(listing, sample->gauges.running);
	listing_u64(listing, sample->gauges.ended);
	listing_u64(listing, sample->submitted);
	listing_u64(listing, sample->succeeded);
	listing_u64(listing, sample->failed);
}

/* Free slots count only on workers that accept jobs. */
static void add_capacity(struct listing_builder *listing, const struct worker_table *workers)
{
	uint64_t listed = 0, connected = 0, slots_used = 0, slots_total = 0;

	for (uint32_t i = 0; i < workers->count; i++) {
		const struct worker_entry *worker = workers->entries[i];
		uint32_t used = worker->used_slots - worker->preassigned;

		if (!worker_entry_is_listed(worker))
			continue;
		listed++;
		connected += worker_entry_status(workers, worker) != WORKER_STATUS_DISCONNECTED;
		slots_used += used;
		slots_total += worker_entry_is_schedulable(workers, worker) ? worker->slots : used;
	}
	listing_u64(listing, listed);
	listing_u64(listing, connected);
	listing_u64(listing, slots_used);
	listing_u64(listing, slots_total);
}

void job_stats_listing(const struct job_stats *stats, const struct job_index *jobs,
		       struct listing_builder *listing)
{
	struct job_sample current = *job_stats_sample(stats, 0);

	listing_init(listing, columns, FRAME_MAX / 2);
	for (uint32_t age = stats->count - 1; age > 0; age--) {
		add_sample(listing, stats->start_wall_us - age * JOB_STATS_INTERVAL_US,
			   job_stats_sample(stats, age));
		for (uint32_t i = 0; i < CAPACITY_COLUMN_COUNT; i++)
			listing_nil(listing);
	}
	current.gauges = job_stats_gauges(jobs);
	add_sample(listing, stats->start_wall_us, &current);
	add_capacity(listing, jobs->workers);
}
