/* Applies the limits of sched/worker/keeper/output_limit.h to the running children. While none has large
 * or cut output, it has no work. */
#include "core/base/grow.h"
#include "core/base/minmax.h"
#include "sched/worker/keeper/os/children_internal.h"

/* To notice a hold that has lapsed, and the growth of small streams. */
#define IDLE_CHECK_US SECOND_US
/* A job that has waited this long is reported to the agent. */
#define BLOCKED_US (5 * SECOND_US)
/* A writer without a window waits while more than this of its gap is still on the disk. */
#define UNPUNCHED_MAX OUTPUT_WINDOW_MIN

static bool is_limited(const struct children *c, const struct child *child)
{
	return child->output.puncher != NULL ||
	       output_limit_is_large(&child->output.limit, c->output_sharing.spool_max);
}

void child_schedule_output_limit(struct children *c, const struct child *child)
{
	struct output_sharing *sharing = &c->output_sharing;

	if (is_limited(c, child))
		sharing->due_us =
			min_u64(sharing->due_us, sharing->checked_us + OUTPUT_INDEX_INTERVAL_US);
}

void children_hold_output(struct children *c, int32_t pid, const struct output_hold *hold,
			  uint64_t now_us)
{
	struct child *child = children_find(c, pid);

	if (child == NULL)
		return;
	output_limit_hold(&child->output.limit, hold, now_us);
	child_schedule_output_limit(c, child);
}

/* What can still be written before the disk is low. */
static uint64_t spare_bytes(struct disk_level level)
{
	if (level.total == 0)
		return UINT64_MAX;
	return level.free -
	       min_u64(level.free, disk_threshold(RESOURCE_BYTES, level.total, DISK_IS_LOW));
}

static void share_spool(struct children *c, uint64_t now_us)
{
	struct output_sharing *sharing = &c->output_sharing;
	const struct disk_level level = c->disks.sample.levels[DISK_OF_DATA][RESOURCE_BYTES];
	struct child *child;
	uint32_t count = 0;

	LIST_FOREACH (child, &c->running, link) {
		GROW(sharing->limits, sharing->capacity, count + 1, 16);
		sharing->limits[count++] = &child->output.limit;
	}
	if (!sharing->has_large_output)
		sharing->room = spare_bytes(level); /* the sample may be older than the output */
	else if (level.free != sharing->measured_free)
		sharing->room = output_limits_room(sharing->limits, count, sharing->spool_max,
						   sharing->room, spare_bytes(level));
	sharing->measured_free = level.free;
	output_limits_share(sharing->limits, count, sharing->spool_max, sharing->room, now_us);
}

/* The part of a gap that is still on the disk counts towards a window. */
static uint64_t allowed_size(const struct output_limit *limit, uint32_t stream, uint64_t unpunched)
{
	const uint64_t allowed = output_limit_allowed_size(limit, stream);

	if (allowed == UINT64_MAX)
		return unpunched > UNPUNCHED_MAX ? 0 : UINT64_MAX;
	return allowed - min_u64(allowed, unpunched);
}

static void apply_limit(struct children *c, struct child *child, uint64_t now_us)
{
	if (output_watch_drop(&child->output, false, now_us))
		child_schedule_output_limit(c, child); /* there may be more to drop */
	/* A packer prints little, and must not wait for a reader. */
	for (uint32_t i = 0; i < STREAM_COUNT && !child->is_packer; i++) {
		const uint64_t unpunched = hole_puncher_pending_bytes(child->output.puncher, i);

		output_pump_allow(&child->pump, i,
				  allowed_size(&child->output.limit, i, unpunched));
		if (unpunched > 0)
			child_schedule_output_limit(c, child);
	}
}

static void note_if_blocked(struct children *c, struct child *child, uint64_t now_us)
{
	const struct output_limit *limit = &child->output.limit;
	bool is_blocked = false;

	for (uint32_t i = 0; i < STREAM_COUNT; i++)
		is_blocked |= output_pump_is_waiting(&child->pump, i) &&
			      limit->streams[i].size >= output_limit_allowed_size(limit, i);
	if (!is_blocked || child->flowing_us == 0)
		child->flowing_us = now_us;
	else if (now_us >= child->flowing_us + BLOCKED_US)
		c->output_sharing.blocked_job = child->attempt.job;
}

void children_limit_output(struct children *c, uint64_t now_us)
{
	struct output_sharing *sharing = &c->output_sharing;
	struct child *child;

	if (now_us < sharing->due_us)
		return;
	sharing->checked_us = now_us;
	sharing->due_us = UINT64_MAX;
	share_spool(c, now_us);
	sharing->has_large_output = false;
	sharing->blocked_job = id_none;
	LIST_FOREACH (child, &c->running, link) {
		if (!is_limited(c, child))
			continue;
		sharing->due_us = min_u64(sharing->due_us, now_us + IDLE_CHECK_US);
		sharing->has_large_output |=
			output_limit_is_large(&child->output.limit, sharing->spool_max);
		apply_limit(c, child, now_us);
		note_if_blocked(c, child, now_us);
	}
}
