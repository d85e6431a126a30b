/* Watches the free space of the spool's disk. Job output bypasses the agent, and jobs fail on a full
 * disk, so it is measured before a job starts, while any runs, and rarely otherwise. */
#include "core/base/minmax.h"
#include "sched/shared/proto/files/disk_reserve.h"
#include "sched/worker/internal.h"
#include "sched/worker/needed_results.h"

#define INTERVAL_US      UINT64_C(2000000)
#define IDLE_INTERVAL_US UINT64_C(30000000)
/* A job starts only on a measurement that is this recent. While jobs keep arriving it is renewed at
 * half that age, so that they do not wait. */
#define SAMPLE_AGE_MAX_US UINT64_C(200000)
#define SAMPLE_WAIT_US    UINT64_C(1000000) /* a slow disk delays a job no longer */
/* For the directories of ended jobs to be deleted, or to go on shrinking. */
#define DELETION_WAIT_US (5 * SECOND_US)

static void measure(struct worker *w, struct outbox *outbox)
{
	w->space.requested_us = w->now_us;
	w->space.token = ++w->last_token;
	outbox_read(outbox, "spool", 0, 0, w->space.token);
}

bool disk_space_is_known(struct worker *w, struct outbox *outbox)
{
	const uint64_t age_us = w->space.sampled_us ? w->now_us - w->space.sampled_us : UINT64_MAX;

	if (w->space.disk_size == 0)
		return true;
	if (w->space.token == 0 && age_us >= SAMPLE_AGE_MAX_US / 2)
		measure(w, outbox);
	if (age_us < SAMPLE_AGE_MAX_US || w->now_us >= w->space.requested_us + SAMPLE_WAIT_US)
		return true;
	w->space.has_waiter = true;
	return false;
}

static bool any_job_active(const struct worker *w)
{
	uint32_t i = w->spool.idle_count;

	while (i < w->spool.count && !spool_entry_uses_slot(w->spool.entries[i]))
		i++;
	return i < w->spool.count;
}

static uint64_t next_measurement_us(const struct worker *w)
{
	const bool is_idle =
		!w->space.is_full && w->space.expected_bytes == 0 && !any_job_active(w);

	if (w->space.token != 0 || (is_idle && w->space.disk_size == 0))
		return UINT64_MAX;
	if (w->space.requested_us == 0)
		return 0;
	return w->space.requested_us + (is_idle ? IDLE_INTERVAL_US : INTERVAL_US);
}

void disk_space_turn(struct worker *w, struct outbox *outbox)
{
	if (w->now_us >= w->space.requested_us + SAMPLE_WAIT_US)
		w->space.has_waiter = false;
	if (w->now_us >= next_measurement_us(w))
		measure(w, outbox);
}

uint64_t disk_space_deadline_us(const struct worker *w)
{
	return w->space.has_waiter ? w->space.requested_us + SAMPLE_WAIT_US
				   : next_measurement_us(w);
}

/* They go before any output. Those of accounts are in launcher_dir, which may be on another disk. */
static bool evict_directories(struct worker *w, uint64_t free_bytes, struct outbox *outbox)
{
	const uint64_t launcher_size = w->keeper_status.launcher_disk.total_bytes;
	const uint64_t low_bytes = disk_low_bytes(w->space.disk_size);

	if (free_bytes < low_bytes)
		return cached_directories_free(&w->spool.directories, low_bytes - free_bytes,
					       outbox);
	if (launcher_size > 0 &&
	    w->keeper_status.launcher_disk.free_bytes < disk_low_bytes(launcher_size))
		return cached_directories_free(&w->spool.directories, 0, outbox);
	return false;
}

static void evict_output(struct worker *w, uint64_t free_bytes, struct outbox *outbox)
{
	if (w->now_us < w->space.next_eviction_us)
		return;
	w->space.next_eviction_us = w->now_us + INTERVAL_US / 2;
	if (!evict_directories(w, free_bytes, outbox))
		output_retention_handle_free_space(w, free_bytes, outbox);
}

/* Owners' caches go first, and all else waits for their deletion. It waits only once, because each job on
 * a low disk leaves another cache. */
static void evict_caches(struct worker *w, const struct keeper_status *status, uint64_t free_bytes,
			 struct outbox *outbox)
{
	const bool is_low = free_bytes < disk_low_bytes(w->space.disk_size);

	if (owner_caches_trim(w, status, free_bytes, outbox) && !w->space.has_awaited_caches) {
		w->space.next_eviction_us = w->now_us + DELETION_WAIT_US;
		w->space.has_awaited_caches = true;
	}
	if (!is_low)
		w->space.has_awaited_caches = false;
}

/* A lower figure may only lack the directory of a job that has ended, and is about to be deleted. */
static void expect_room(struct worker *w, const struct keeper_status *status)
{
	const uint64_t bytes = status->free_bytes + status->job_bytes;

	if (bytes < w->space.expected_bytes && w->now_us < w->space.expected_until_us)
		return;
	w->space.expected_bytes = bytes;
	w->space.expected_until_us = w->now_us + DELETION_WAIT_US;
	w->space.highest_free_bytes = status->free_bytes;
}

/* What running jobs take comes back, and the keeper stops one that takes too much. So old output is
 * evicted only as far as the disk would be low without them. */
void disk_space_handle_status(struct worker *w, const struct keeper_status *status,
			      struct outbox *outbox)
{
	if (status->measurement == w->keeper_status.measurement || status->measurement == 0)
		return;
	expect_room(w, status);
	evict_caches(w, status, status->free_bytes, outbox);
	evict_output(w, w->space.expected_bytes, outbox);
	if (w->space.token == 0)
		measure(w, outbox); /* for the cache of uploads */
}

static void handle_free_space(struct worker *w, uint64_t free_bytes, struct outbox *outbox)
{
	const bool keeper_measures = w->keeper_sends_status && spool_has_running(&w->spool);

	evict_caches(w, &w->keeper_status, free_bytes, outbox);
	if (free_bytes > w->space.highest_free_bytes) {
		w->space.highest_free_bytes = free_bytes;
		w->space.expected_until_us = w->now_us + DELETION_WAIT_US;
	}
	if (w->now_us >= w->space.expected_until_us)
		w->space.expected_bytes = 0;
	if (keeper_measures && w->keeper_status.measurement == 0)
		return;
	if (keeper_measures)
		expect_room(w, &w->keeper_status);
	evict_output(w, max_u64(free_bytes, w->space.expected_bytes), outbox);
}

/* What a job has left on a nearly full disk would make the next job fail too. */
static bool is_disk_full(const struct worker *w, uint64_t free_bytes)
{
	if (free_bytes == 0 || free_bytes >= disk_reserve_bytes(w->space.disk_size))
		return false;
	return free_bytes < disk_full_bytes(w->space.disk_size) || w->space.was_filled ||
	       !id_is_none(needed_find_unpacked(&w->spool));
}

bool disk_space_handle_read(struct worker *w, const struct event *event, struct outbox *outbox)
{
	const uint64_t free_bytes = event->read.free_bytes; /* 0 if unknown */

	if (w->space.token == 0 || event->read.token != w->space.token)
		return false;
	w->space.token = 0;
	cached_directories_expire(&w->spool.directories, output_retention_cutoff_us(w), outbox);
	w->space.sampled_us = w->now_us;
	w->space.has_waiter = false;
	if (free_bytes > 0)
		handle_free_space(w, free_bytes, outbox);
	if (free_bytes >= disk_reserve_bytes(w->space.disk_size))
		w->space.was_filled = false;
	const bool was_full = w->space.is_full;

	w->space.is_full = is_disk_full(w, free_bytes);
	if (w->space.is_full && !was_full)
		outbox_log(outbox, LOG_LEVEL_WARN, "worker is unhealthy: why=\"%s\"",
			   full_disk_reason(w));
	else if (!w->space.is_full && was_full)
		outbox_log(outbox, LOG_LEVEL_INFO, "disk has free space again");
	w->space.new_free_bytes = free_bytes;
	result_checks_set_free_space(w, free_bytes);
	return true;
}

bool worker_take_input_room(struct worker *w, uint64_t *bytes)
{
	const uint64_t free_bytes = w->space.new_free_bytes;
	const uint64_t reserve = disk_reserve_bytes(w->space.disk_size);

	w->space.new_free_bytes = 0;
	*bytes = free_bytes - min_u64(free_bytes, reserve);
	return free_bytes > 0 && w->space.disk_size > 0;
}
