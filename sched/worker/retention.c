/* Output retention: evicts the output of finished attempts when it exceeds the age or size limit,
 * or the disk runs low. Needed results, and held or needed output, are not evicted. */
#include "core/base/minmax.h"
#include "core/base/must.h"
#include "sched/shared/proto/files/disk_reserve.h"
#include "sched/worker/internal.h"
#include "sched/worker/needed_results.h"

/* The longest time between checks, in case the wall clock steps. */
#define RETENTION_INTERVAL_US UINT64_C(600000000)
#define EVICT_DIVISOR         8u  /* on a full disk, evict at least an eighth */
#define EVICTIONS_MAX         64u /* per turn */
/* The time that a client has to read the output of an owner who is over their share. */
#define OUTPUT_FRESH_US (60 * SECOND_US)
/* Of spool_max. However many results are needed, the rest is left for output. */
#define RESULTS_PERCENT 90u

static uint32_t evict_outputs(struct worker *w, uint64_t cutoff_wall_us, uint64_t bytes_max,
			      uint64_t fresh_wall_us, struct outbox *outbox)
{
	struct attempt attempt;
	uint32_t count = 0;

	while (count < EVICTIONS_MAX &&
	       spool_evict_next(&w->spool, cutoff_wall_us, bytes_max, fresh_wall_us, &attempt)) {
		outbox_remove_lazy(outbox, spool_path(attempt, "").s);
		count++;
	}
	return count;
}

static bool free_space(struct worker *w, uint64_t wanted, const char *disk_state,
		       struct outbox *outbox)
{
	uint64_t bytes = spool_retained_bytes(&w->spool);

	wanted = wanted > bytes / EVICT_DIVISOR ? wanted : bytes / EVICT_DIVISOR;
	const uint64_t bytes_max = bytes > wanted ? bytes - wanted : 1;
	const uint32_t count = bytes == 0 ? 0 : evict_outputs(w, 0, bytes_max, UINT64_MAX, outbox);

	if (count > 0)
		outbox_log(outbox, LOG_LEVEL_WARN,
			   "disk is %s: removed the oldest output of ended jobs count=%u",
			   disk_state, count);
	return count > 0;
}

static bool blocks_its_status(const struct spool_entry *entry)
{
	return entry->state == SPOOL_ACKED &&
	       (entry->write_token != 0 || entry->status_due_us != UINT64_MAX) &&
	       !stored_result_is_needed(&entry->results) && !entry->is_output_needed;
}

/* Of the acknowledged attempts whose status file does not fit on the disk, delete the output of the
 * largest. Its entry stays in the table. */
static void drop_output_blocking_status(struct worker *w, struct outbox *outbox)
{
	struct spool_entry *largest = NULL;

	for (uint32_t i = w->spool.idle_count; i < w->spool.count; i++) {
		struct spool_entry *entry = w->spool.entries[i];

		if (blocks_its_status(entry) &&
		    !output_holds_cover(&w->spool.evictable.holds, entry->attempt) &&
		    entry->disk_bytes > (largest ? largest->disk_bytes : 0))
			largest = entry;
	}
	/* Until the next tries, it is unknown whether the last removal has freed enough. */
	if (!largest || w->now_us < w->next_output_drop_us)
		return;
	w->next_output_drop_us = w->now_us + DISK_RETRY_US;
	outbox_remove_lazy(outbox, spool_path(largest->attempt, "").s);
	largest->disk_bytes = 0;
	outbox_log(outbox, LOG_LEVEL_WARN,
		   "disk is full: removed the output of a job that filled it job=%s",
		   id_text(largest->attempt.job).s);
}

void output_retention_handle_disk_full(struct worker *w, struct outbox *outbox)
{
	if (!free_space(w, 0, "full", outbox))
		drop_output_blocking_status(w, outbox);
}

void output_retention_handle_free_space(struct worker *w, uint64_t free_bytes,
					struct outbox *outbox)
{
	/* On a small disk, do not demand more headroom than spool_max. */
	uint64_t min =
		w->spool_max > 0 && w->spool_max < DISK_LOW_BYTES ? w->spool_max : DISK_LOW_BYTES;
	if (free_bytes < min)
		(void)free_space(w, min - free_bytes, "nearly full", outbox);
}

uint64_t output_retention_cutoff_us(const struct worker *w)
{
	const uint64_t wall_us = clock_step_expiry_us(&w->clock_step);

	return wall_us - min_u64(wall_us, w->output_keep_us);
}

/* Needed results must not displace the output that clients are about to read. */
static uint64_t size_limit(const struct worker *w)
{
	const uint64_t share = w->spool_max / 100 * RESULTS_PERCENT;

	if (w->spool_max == 0 || spool_retained_bytes(&w->spool) <= w->spool_max)
		return w->spool_max;
	return w->spool_max + max_u64(needed_sum(&w->spool).bytes, share) - share;
}

static uint64_t time_to_next_check_us(const struct worker *w)
{
	const uint64_t oldest_us = spool_oldest_end_us(&w->spool);
	const uint64_t cutoff_us = output_retention_cutoff_us(w);
	const bool is_over_limit =
		w->spool_max > 0 && spool_retained_bytes(&w->spool) > w->spool_max;
	const uint64_t interval_us = is_over_limit ? OUTPUT_FRESH_US : RETENTION_INTERVAL_US;
	/* This covers the attempts that the spool does not list as finished yet. */
	const uint64_t longest_us = min_u64(interval_us, w->output_keep_us);

	if (cutoff_us == 0 || oldest_us < cutoff_us)
		return longest_us;
	return min_u64(longest_us, oldest_us - cutoff_us + 1);
}

void output_retention_turn(struct worker *w, struct outbox *outbox)
{
	if (w->now_us < w->next_retention_us)
		return;
	const uint64_t fresh_wall_us = w->wall_us - min_u64(w->wall_us, OUTPUT_FRESH_US);
	const uint32_t count = evict_outputs(w, output_retention_cutoff_us(w), size_limit(w),
					     fresh_wall_us, outbox);

	w->next_retention_us = w->now_us + (count == EVICTIONS_MAX ? 0 : time_to_next_check_us(w));
}

static bool will_save_results(const struct spool_entry *entry)
{
	struct assignment assignment;

	return entry->state <= SPOOL_CLOSING &&
	       assignment_decode(buffer_bytes(&entry->assignment), &assignment) == OK &&
	       assignment.options.files.download.len > 0;
}

bool worker_will_save_results(const struct worker *w)
{
	for (uint32_t i = w->spool.idle_count; i < w->spool.count; i++)
		if (will_save_results(w->spool.entries[i]))
			return true;
	return false;
}

static void encode_files(const struct worker *w, bool with_output, struct buffer *out)
{
	struct held_results results = {.worker = w->self, .runs_hooks = hooks_are_running(w)};
	AUTO_BUFFER states = BUFFER_INIT(HELD_RESULTS_MAX);
	AUTO_BUFFER jobs = BUFFER_INIT(HELD_RESULTS_MAX * sizeof(struct id));

	memcpy(results.name, w->name, sizeof(results.name));
	moves_list_files(w, with_output, &results, &jobs, &states);
	for (uint32_t i = w->spool.idle_count; i < w->spool.count; i++)
		results.running += will_save_results(w->spool.entries[i]);
	must_ok(held_results_encode(&results, out));
}

void worker_encode_results(const struct worker *w, struct buffer *out)
{
	encode_files(w, true, out);
}

void worker_encode_archives(const struct worker *w, struct buffer *out)
{
	encode_files(w, false, out);
}
