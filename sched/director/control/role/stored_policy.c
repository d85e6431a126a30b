/* The cluster's policy on the director. Invariant numbers refer to the header. */
#include "sched/director/control/role/stored_policy.h"

#include <string.h>
#include <sys/param.h>

#include "sched/director/control/context.h"
#include "sched/director/control/role/failover.h"
#include "sched/director/control/role/schema_upgrade.h"
#include "sched/director/control/workers/announce.h"
#include "sched/director/control/workers/leases.h"
#include "sched/director/control/workers/worker_admin.h"
#include "sched/shared/api/policy.h"

struct stored_policy_state {
	struct policy stored;    /* empty without a record, or with one that cannot be parsed */
	bool has_record;         /* even such a one, which rewriting might not repair */
	uint32_t former_lease_s; /* as in the record */
	uint64_t token;          /* of the batch that writes the record, or 0 */
	/* The longest lease that is or may yet be granted, and when the record may forget it. A batch
	 * that is rolled back may still be applied, so staged leases count. */
	uint32_t longest_lease_s;
	uint64_t forget_us;
};

static struct policy_record find_record(const struct director *d)
{
	struct policy_record record;
	struct bytes value;

	if (kv_get(d->map, state_key_prefix(STATE_POLICY), &value) != OK ||
	    policy_record_decode(value, &record) != OK)
		return (struct policy_record){0};
	return record;
}

struct bytes stored_policy_text(const struct director *d)
{
	return find_record(d).settings;
}

static struct policy current_policy(const struct director *d)
{
	const struct policy *stored = &d->stored_policy->stored;

	if (policy_is_empty(stored))
		return policy_to_found(d->config.own_policy);
	struct policy policy = policy_merge(d->config.own_policy, stored);

	policy.given = stored->given;
	return policy;
}

struct policy stored_policy_with(const struct director *d, const struct policy *changes)
{
	const struct policy current = current_policy(d);

	return policy_merge(&current, changes);
}

bool stored_policy_has(const struct director *d, const struct policy *changes)
{
	const struct policy missing = policy_subtract(changes, &d->stored_policy->stored);

	return policy_is_empty(&missing);
}

/* --- Applying --- */

static void configure(struct director *d, const struct policy *policy)
{
	struct director_config *config = &d->config;

	config->lease_ms = policy->lease_s * 1000;
	config->kill_after_ms = MIN(policy->kill_after_s * 1000, config->lease_ms / 2);
	config->restart_grace_ms = policy->restart_grace_s * 1000;
	config->outage_grace_ms = policy->outage_grace_s * 1000;
	config->planned_outage_grace_ms = policy->planned_outage_grace_s * 1000;
	config->long_running_after_s = policy->long_running_after_s;
	config->max_lost_attempts = policy->max_lost_attempts;
	config->worker_expiry_s = policy->worker_expiry_s;
	config->history_max = config->elements_max = policy->history_jobs;
	config->failed_max = policy->history_failed_jobs;
	config->history_keep_s = policy->history_keep_s;
	config->schedulers_only = d->workers.schedulers_only = !policy->distributed_execution;
}

static void stored_policy_load(struct director *d)
{
	struct stored_policy_state *state = d->stored_policy;
	const struct policy_record record = find_record(d);

	if (!d->config.own_policy)
		return;
	(void)!policy_parse(record.settings, &state->stored); /* empty if it fails */
	d->config.lacks_stored_policy = policy_is_empty(&state->stored);
	state->has_record = record.settings.len > 0;
	state->former_lease_s = record.former_lease_s;
	const struct policy policy = current_policy(d);

	configure(d, &policy);
}

static void note_lease(struct director *d, uint32_t lease_s)
{
	struct stored_policy_state *state = d->stored_policy;

	state->longest_lease_s = MAX(state->longest_lease_s, lease_s);
	state->forget_us = lease_end_us(d->now_us, state->longest_lease_s * 1000);
}

/* Any worker may have been granted a lease of this length until now. */
static void await_former_leases(struct director *d, uint32_t lease_s)
{
	if (lease_s * 1000 <= d->config.lease_ms)
		return;
	note_lease(d, lease_s);
	for (uint32_t i = 0; i < d->workers.count; i++) {
		struct worker_entry *worker = d->workers.entries[i];

		worker_entry_extend_grace(worker, lease_end_us(d->now_us, lease_s * 1000));
	}
}

static void stored_policy_start(struct director *d)
{
	d->stored_policy->longest_lease_s = 0;
	d->stored_policy->forget_us = 0;
	await_former_leases(d, d->stored_policy->former_lease_s);
}

static void tell_workers(struct director *d)
{
	for (uint32_t i = 0; i < d->workers.count; i++) {
		struct worker_entry *worker = d->workers.entries[i];

		if (!worker_entry_is_attached(worker))
			continue;
		worker_entry_record_contact(worker,
					    d->now_us); /* a shorter lease does not make it late */
		announce_to_worker(d, worker);
	}
}

void stored_policy_refresh(struct director *d)
{
	if (!d->config.own_policy)
		return;
	const struct policy before = d->stored_policy->stored;
	const struct director_config previous = d->config;

	stored_policy_load(d);
	if (previous.schedulers_only != d->config.schedulers_only) {
		d->workers.version++;
		fair_queue_reconsider(&d->jobs.fair_queue);
	}
	if (!d->serving)
		return;
	const struct policy changes = policy_subtract(&d->stored_policy->stored, &before);

	await_former_leases(d, previous.lease_ms / 1000);
	if (policy_is_empty(&changes) && previous.lease_ms == d->config.lease_ms)
		return;
	if (!policy_is_empty(&changes) && policy_is_empty(&before))
		outbox_log(d->outbox, LOG_LEVEL_INFO, "policy taken from this node's settings");
	else if (!policy_is_empty(&changes))
		outbox_log(d->outbox, LOG_LEVEL_INFO, "policy changed: %s",
			   policy_format(&changes).s);
	tell_workers(d);
	leases_schedule_check(d, d->now_us);
	worker_admin_check_now(d); /* absent workers may expire sooner */
}

/* --- Staging --- */

bool stored_policy_is_changing(const struct director *d)
{
	return d->stored_policy->token != 0;
}

struct pending_batch *stored_policy_stage(struct director *d, const struct policy *policy)
{
	struct stored_policy_state *state = d->stored_policy;
	struct pending_batch *batch = pending_batches_current(&d->batches);
	const struct policy_text text = policy_format(policy);
	struct policy_record record = {.settings = bytes_str(text.s)};

	must(!stored_policy_is_changing(d));
	if (d->now_us >= state->forget_us)
		state->longest_lease_s = 0;
	if (policy->lease_s * 1000 != d->config.lease_ms)
		note_lease(d, MAX(policy->lease_s, d->config.lease_ms / 1000));
	if (state->longest_lease_s > policy->lease_s) /* invariant 2 */
		record.former_lease_s = state->longest_lease_s;
	pending_batch_put(&d->batches, batch, state_key_prefix(STATE_POLICY),
			  ENCODE_RECORD(d, policy_record_encode, &record));
	state->token = batch->token;
	return batch;
}

static uint64_t stored_policy_deadline_us(const struct director *d)
{
	const struct stored_policy_state *state = d->stored_policy;

	if (!d->config.own_policy || stored_policy_is_changing(d) ||
	    !schema_upgrade_reached(d, SCHEMA_POLICY) || failover_holds_without_policy(d))
		return UINT64_MAX;
	if (!state->has_record)
		return d->now_us;
	return state->former_lease_s > 0 ? state->forget_us : UINT64_MAX;
}

/* Store the first policy, or the same one without a former lease that has expired. */
static void stored_policy_turn(struct director *d)
{
	if (d->now_us < stored_policy_deadline_us(d))
		return;
	const struct policy policy = current_policy(d);

	stored_policy_stage(d, &policy);
}

static void stored_policy_batch_done(struct director *d, uint64_t token)
{
	if (d->stored_policy->token == token)
		d->stored_policy->token = 0;
}

const struct director_module stored_policy_module = {
	.state = MODULE_STATE(stored_policy),
	.load = stored_policy_load,
	.start = stored_policy_start,
	.turn = stored_policy_turn,
	.deadline_us = stored_policy_deadline_us,
	.batch_done = stored_policy_batch_done,
};
