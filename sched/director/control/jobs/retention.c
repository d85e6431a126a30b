/* Garbage collection of ended jobs and expired idempotency keys. */
#include "sched/director/control/jobs/retention.h"

#include <stddef.h>
#include <stdio.h>
#include <string.h>

#include "core/base/clock_step.h"
#include "core/base/minmax.h"
#include "core/base/must.h"
#include "sched/director/control/arrays/arrays.h"
#include "sched/director/control/arrays/line_records.h"
#include "sched/director/control/context.h"
#include "sched/director/control/jobs/job_lookup.h"
#include "sched/director/control/results/inputs.h"
#include "sched/director/control/results/result_quota.h"
#include "sched/director/control/results/result_retention.h"
#include "sched/director/control/results/unread_output.h"
#include "sched/director/control/role/failover.h"
#include "sched/director/control/role/wall_clock.h"
#include "sched/director/control/txn.h"
#include "sched/shared/auth/records.h"
#include "sched/shared/job/spec/idempotency.h"

#define KEY_SCAN_INTERVAL_US 60000000u /* between scans */
#define KEY_SCAN_PAUSE_US    100000u   /* between the chunks of one scan */
#define KEY_PERIOD_US        (GENERATED_KEY_TTL_S * SECOND_US)
/* Long enough for a waiting client to read the result. */
#define NEARLY_FULL_KEEP_S 60u
/* Few, because they are checked again and again. */
#define AWAITED_PER_TURN 16u
/* Between two searches for expired results. It grows with the number of their jobs. */
#define NEEDED_PAUSE_US         UINT64_C(10000000)
#define NEEDED_PAUSE_PER_JOB_US UINT64_C(100)

#define KEY_PERIODS             (USER_KEY_TTL_S / GENERATED_KEY_TTL_S)

struct retention_state {
	/* Pending batches with deletions; 0 if none. Each sweep waits for its previous batch. */
	uint64_t history_token;
	uint64_t keys_token;
	uint64_t evicted_us; /* the latest end of a job that this director has evicted */

	uint64_t needed_scan_us; /* when the search for expired results continues */
	uint32_t needed_left;    /* jobs; 0 between searches */

	uint64_t key_scan_us;        /* when the key scan continues */
	struct state_key key_cursor; /* last key visited; empty between scans */
	/* Users' keys so far in this scan, by the periods that they have left. */
	uint32_t keys_by_expiry[KEY_PERIODS];
	uint64_t key_cutoff_us; /* users' keys that expire before this go now; 0 if none */
};

/* --- Jobs --- */

static struct job_entry *entry_of(struct history_node *node)
{
	return (struct job_entry *)((char *)node - offsetof(struct job_entry, history));
}

/* An array goes only after its elements, and a prerequisite only after its dependents are done
 * with it. Result files are found through the record, so it stays while they do. */
static void evict(struct director *d, struct job_entry *entry)
{
	if (!job_entry_is_committed(entry))
		return;
	if (dependency_index_has_dependents(&d->jobs.dependencies, entry->id) ||
	    inputs_retain_job(d, entry)) {
		job_history_move(&d->jobs.history, &entry->history, HISTORY_AWAITED);
		return;
	}
	if (result_retention_needs_record(d, entry)) {
		job_history_move(&d->jobs.history, &entry->history, HISTORY_NEEDED);
		return;
	}
	if (!arrays_purge_elements(d, entry, &d->retention->history_token)) {
		job_history_move(&d->jobs.history, &entry->history, HISTORY_PURGING);
		return;
	}
	struct pending_batch *batch = pending_batches_current(&d->batches);
	stage_delete(d, batch, state_key_job(entry->id));
	pending_batch_add_job(batch, entry->id);
	job_index_set_pending(&d->jobs, entry, batch->token);
	d->retention->history_token = batch->token;
	d->retention->evicted_us = max_u64(d->retention->evicted_us, entry->ended_us + 1);
}

/* Returns the number of jobs that it has tried to evict. */
static uint32_t evict_excess(struct director *d, enum history_class history_class,
			     uint32_t max_count)
{
	const uint64_t excess =
		owner_shares_excess(&d->jobs.history.shares[history_class], max_count);
	const uint32_t count = (uint32_t)min_u64(excess, SWEEP_PER_TURN);
	struct history_node *nodes[SWEEP_PER_TURN];

	job_history_list_excess(&d->jobs.history, history_class, count, nodes);
	for (uint32_t i = 0; i < count; i++) {
		const struct array_state *array = job_index_as_array(&d->jobs, entry_of(nodes[i]));

		if (array && (array->progress.has_reader || unread_output_keeps_record(d, array)))
			job_history_move(&d->jobs.history, nodes[i], HISTORY_KEPT);
		else
			evict(d, entry_of(nodes[i]));
	}
	return count;
}

static void sweep_class(struct director *d, enum history_class history_class,
			struct retention_rule rule)
{
	uint32_t budget = SWEEP_PER_TURN - evict_excess(d, history_class, rule.max_count);
	struct history_node *node = TAILQ_FIRST(&d->jobs.history.nodes[history_class]);
	const uint64_t now_us = wall_clock_expiry_us(d);

	for (; node && budget > 0; budget--) {
		struct job_entry *entry = entry_of(node);

		node = TAILQ_NEXT(node, link);
		if (entry->ended_us + rule.keep_us < now_us)
			evict(d, entry);
		else if (entry->ended_us <= d->wall_us + CLOCK_STEP_MIN_US)
			return; /* only a job that ended in the future has older ones behind it */
	}
}

/* For the classes whose jobs are all due. Those that still have to stay move to the end. */
static void retry_evictions(struct director *d, enum history_class history_class, uint32_t budget)
{
	struct history_node *node = TAILQ_FIRST(&d->jobs.history.nodes[history_class]);
	uint64_t left = min_u64(d->jobs.history.counts[history_class], budget);

	for (; node && left > 0; left--) {
		struct job_entry *entry = entry_of(node);

		node = TAILQ_NEXT(node, link);
		evict(d, entry);
	}
}

static bool is_nearly_full(const struct director *d)
{
	return retention_is_nearly_full(kv_size(d->map), d->config.state_max);
}

/* The records of large jobs could fill the state long before their number reaches its limit. */
static struct retention_rule success_rule(const struct director *d, uint32_t max_count)
{
	return (struct retention_rule){
		max_count,
		SECOND_US * (is_nearly_full(d) ? NEARLY_FULL_KEEP_S : d->config.history_keep_s)};
}

static struct retention_rule failure_rule(const struct director *d, uint32_t default_count)
{
	return (struct retention_rule){d->config.failed_max ? d->config.failed_max : default_count,
				       SECOND_US * d->config.history_keep_s};
}

/* The successes of arrays with --keep, result files or a reader. Only a lack of space limits them. */
static struct retention_rule kept_elements_rule(const struct director *d)
{
	return (struct retention_rule){is_nearly_full(d) ? d->config.elements_max : JOBS_MAX,
				       SECOND_US * d->config.history_keep_s};
}

/* A confirmation changes the record, which returns it to its class. This finds those that expire. */
static void sweep_needed(struct director *d)
{
	struct retention_state *state = d->retention;
	const uint32_t count = d->jobs.history.counts[HISTORY_NEEDED];

	if (count == 0 || d->now_us < state->needed_scan_us)
		return;
	if (state->needed_left == 0)
		state->needed_left = count;
	const uint32_t budget = (uint32_t)min_u64(state->needed_left, SWEEP_PER_TURN);

	retry_evictions(d, HISTORY_NEEDED, budget);
	state->needed_left -= budget;
	if (state->needed_left == 0)
		state->needed_scan_us =
			d->now_us + NEEDED_PAUSE_US + count * NEEDED_PAUSE_PER_JOB_US;
}

static void sweep_history(struct director *d)
{
	const struct retention_rule by_age = {UINT32_MAX, SECOND_US * d->config.history_keep_s};
	const struct retention_rule for_elements[ELEMENT_OUTCOME_COUNT] = {
		[ELEMENT_SUCCEEDED] = success_rule(d, d->config.elements_max),
		[ELEMENT_FAILED] = failure_rule(d, d->config.elements_max),
		[ELEMENT_UNSTARTED] = failure_rule(d, d->config.elements_max)};

	unread_output_make_room(d);
	retry_evictions(d, HISTORY_PURGING, SWEEP_PER_TURN);
	sweep_class(d, HISTORY_ARCHIVED, success_rule(d, d->config.history_max));
	sweep_class(d, HISTORY_FAILED, failure_rule(d, d->config.history_max));
	sweep_class(d, HISTORY_KEPT, by_age);
	retry_evictions(d, HISTORY_AWAITED, AWAITED_PER_TURN);
	sweep_needed(d);
	if (!d->retention->history_token)
		d->retention->history_token = arrays_sweep(d, for_elements, kept_elements_rule(d));
}

/* If the class is at its limit, the end of the job that goes next. */
static uint64_t next_eviction_us(const struct director *d, enum history_class history_class,
				 struct retention_rule rule)
{
	struct history_node *node;

	if (d->jobs.history.counts[history_class] < max_u64(rule.max_count, 1))
		return 0;
	job_history_list_excess(&d->jobs.history, history_class, 1, &node);
	return entry_of(node)->ended_us;
}

/* Evictions are not recorded, so those of an earlier director are inferred from the rules. */
uint64_t retention_history_start_us(const struct director *d)
{
	const struct retention_rule successes = success_rule(d, d->config.history_max);
	const uint64_t by_count_us = max_u64(
		next_eviction_us(d, HISTORY_ARCHIVED, successes),
		next_eviction_us(d, HISTORY_FAILED, failure_rule(d, d->config.history_max)));
	const uint64_t by_age_us = job_lookup_first_job_is_gone(d)
					   ? d->wall_us - min_u64(d->wall_us, successes.keep_us)
					   : 0;

	return max_u64(d->retention->evicted_us, max_u64(by_count_us, by_age_us));
}

/* --- Idempotency keys --- */

/* Whether the key is a user's, and so subject to keys_max. */
static bool is_user_key(struct bytes name)
{
	char key[JOB_KEY_MAX + 1];
	uint64_t created_us;

	snprintf(key, sizeof(key), "%.*s", BYTES_ARG(name));
	return !idempotency_key_time(key, &created_us);
}

/* Decide whether a key stays, and if so count it. */
static bool keep_key(struct director *d, struct bytes name, struct bytes value)
{
	const uint64_t now_us = wall_clock_expiry_us(d);
	struct idempotency_record record;

	if (idempotency_record_decode(value, &record) != OK || record.expires_us < now_us)
		return false;
	if (!is_user_key(name))
		return true;
	const struct job_entry *job = job_index_find(&d->jobs, record.job);
	const uint64_t period = (record.expires_us - now_us) / KEY_PERIOD_US;

	if (record.expires_us < d->retention->key_cutoff_us && (!job || job->ended))
		return false;
	d->retention->keys_by_expiry[period < KEY_PERIODS ? period : KEY_PERIODS - 1]++;
	return true;
}

/* If there are too many keys, let the next scan delete the oldest. Those of the latest period always
 * stay, because their clients may still be retrying. */
static void finish_key_scan(struct director *d)
{
	struct retention_state *state = d->retention;
	uint32_t period = KEY_PERIODS - 1, count = state->keys_by_expiry[period];

	while (period > 0 && count + state->keys_by_expiry[period - 1] <= d->config.keys_max)
		count += state->keys_by_expiry[--period];
	if (period > 0 && state->key_cutoff_us == 0)
		outbox_log(d->outbox, LOG_LEVEL_WARN,
			   "too many idempotency keys, the oldest expire early: limit=%u kept_s=%u",
			   d->config.keys_max, (KEY_PERIODS - period) * GENERATED_KEY_TTL_S);
	state->key_cutoff_us = period > 0 ? wall_clock_expiry_us(d) + period * KEY_PERIOD_US : 0;
	state->key_scan_us = d->now_us + KEY_SCAN_INTERVAL_US;
	memset(state->keys_by_expiry, 0, sizeof(state->keys_by_expiry));
	state->key_cursor.len = 0;
}

/* Scan the next chunk of idempotency keys. */
static void sweep_keys(struct director *d)
{
	struct state_key *cursor = &d->retention->key_cursor;
	struct bytes value, name;

	if (d->retention->keys_token || d->now_us < d->retention->key_scan_us)
		return;
	d->retention->key_scan_us = d->now_us + KEY_SCAN_PAUSE_US;
	for (uint32_t left = SWEEP_PER_TURN; left > 0; left--) {
		if (!records_next(d->map, STATE_IDEMPOTENCY, cursor, &name, &value)) {
			finish_key_scan(d);
			return;
		}
		if (!keep_key(d, name, value)) {
			struct pending_batch *batch = pending_batches_current(&d->batches);

			/* Advance the batch timestamp, so that a later director with a slower
			 * clock also considers the key expired. */
			(void)txn_stamp(d);
			stage_delete(d, batch, *cursor);
			d->retention->keys_token = batch->token;
		}
	}
}

static bool may_sweep_history(const struct director *d)
{
	return !d->retention->history_token && !failover_holds_without_policy(d);
}

static void retention_turn(struct director *d)
{
	must(d->serving);
	if (may_sweep_history(d))
		sweep_history(d);
	result_retention_turn(d);
	result_quota_turn(d, is_nearly_full(d));
	sweep_keys(d);
	line_records_sweep(d);
}

static uint64_t retention_deadline_us(const struct director *d)
{
	const bool may_scan = d->jobs.history.counts[HISTORY_NEEDED] > 0 && may_sweep_history(d);

	return min_u64(may_scan ? d->retention->needed_scan_us : UINT64_MAX,
		       result_quota_deadline_us(d));
}

static void retention_batch_done(struct director *d, uint64_t token)
{
	must(token != 0);
	if (d->retention->history_token == token)
		d->retention->history_token = 0;
	if (d->retention->keys_token == token)
		d->retention->keys_token = 0;
}

const struct director_module retention_module = {
	.state = MODULE_STATE(retention),
	.turn = retention_turn,
	.deadline_us = retention_deadline_us,
	.batch_done = retention_batch_done,
};
