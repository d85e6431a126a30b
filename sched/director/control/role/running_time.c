/* Advances and stores the running time. */
#include "sched/director/control/role/running_time.h"

#include <stdlib.h>

#include "core/base/clock_step.h"
#include "core/base/minmax.h"
#include "sched/director/control/context.h"
#include "sched/director/control/role/schema_upgrade.h"
#include "sched/director/control/stamps.h"
#include "sched/shared/job/records/running_time_record.h"

/* The monotonic clock includes a suspension of the machine, which shows as a gap between turns. */
#define GAP_MAX_US (2 * RUNNING_TIME_INTERVAL_US)

struct running_time_state {
	uint64_t time_us; /* at `turn_us` */
	uint64_t turn_us; /* on the monotonic clock */
	int64_t lag_us; /* behind the wall clock; it ignores small changes, which users would see */
	uint64_t stored_us;     /* what this director last read or staged */
	uint64_t next_store_us; /* on the monotonic clock */
};

static bool read_record(const struct director *d, struct running_time_record *out)
{
	struct bytes value;

	return kv_get(d->map, state_key_prefix(STATE_RUNNING_TIME), &value) == OK &&
	       running_time_record_decode(value, out) == OK;
}

uint64_t running_time_us(const struct director *d)
{
	const struct running_time_state *state = d->running_time;

	if (!d->serving)
		return state->time_us;
	return state->time_us + min_u64(d->now_us - state->turn_us, GAP_MAX_US);
}

uint64_t running_time_to_wall_us(const struct director *d, uint64_t time_us)
{
	return time_us + (uint64_t)d->running_time->lag_us;
}

static void update_lag(struct director *d)
{
	const int64_t lag_us = (int64_t)(d->wall_us - running_time_us(d));

	if (d->wall_us != 0 &&
	    llabs(lag_us - d->running_time->lag_us) >= (int64_t)CLOCK_STEP_MIN_US)
		d->running_time->lag_us = lag_us;
}

/* Runs before this director issues a timestamp of its own. */
static void running_time_start(struct director *d)
{
	const uint64_t recorded_us = txn_highest_stamp(d);
	struct running_time_state *state = d->running_time;
	struct running_time_record record;

	*state = (struct running_time_state){.turn_us = d->now_us, .next_store_us = d->now_us};
	if (read_record(d, &record)) {
		state->time_us = state->stored_us = record.time_us;
		state->next_store_us += RUNNING_TIME_INTERVAL_US;
	} else if (d->jobs.count == 0) {
		state->time_us = d->wall_us;
	} else {
		state->time_us = min_u64(recorded_us, d->wall_us);
	}
	update_lag(d);
}

static void stage_record(struct director *d)
{
	const struct running_time_record record = {.time_us = running_time_us(d)};

	pending_batch_put(&d->batches, pending_batches_current(&d->batches),
			  state_key_prefix(STATE_RUNNING_TIME),
			  ENCODE_RECORD(d, running_time_record_encode, &record));
	d->running_time->stored_us = record.time_us;
	d->running_time->next_store_us = d->now_us + RUNNING_TIME_INTERVAL_US;
}

uint64_t running_time_stamp(struct director *d)
{
	struct running_time_record record;

	must(schema_upgrade_committed(d) >= SCHEMA_TERMS);
	if (!read_record(d, &record) || running_time_us(d) > d->running_time->stored_us + SECOND_US)
		stage_record(d);
	return running_time_us(d);
}

static bool has_terms(const struct director *d)
{
	return d->running_time->stored_us < d->jobs.last_term_us;
}

static void running_time_turn(struct director *d)
{
	d->running_time->time_us = running_time_us(d);
	d->running_time->turn_us = d->now_us;
	update_lag(d);
}

static uint64_t running_time_deadline_us(const struct director *d)
{
	return has_terms(d) ? d->running_time->turn_us + RUNNING_TIME_INTERVAL_US : UINT64_MAX;
}

static uint64_t store_deadline_us(const struct director *d)
{
	if (!has_terms(d) || schema_upgrade_committed(d) < SCHEMA_TERMS)
		return UINT64_MAX;
	return d->running_time->next_store_us;
}

static void store_turn(struct director *d)
{
	if (d->now_us >= store_deadline_us(d))
		stage_record(d);
}

const struct director_module running_time_module = {
	.state = MODULE_STATE(running_time),
	.start = running_time_start,
	.turn = running_time_turn,
	.deadline_us = running_time_deadline_us,
};

const struct director_module stored_running_time_module = {
	.turn = store_turn,
	.deadline_us = store_deadline_us,
};
