/* The grace of attempts during a crash of the schedulers. Invariant numbers refer to the header. */
#include "sched/director/control/workers/outage_grace.h"

#include <sys/param.h>

#include "sched/director/control/context.h"
#include "sched/shared/job/records/state_key.h"

struct outage_grace_state {
	struct grace_terms committed;
	struct grace_terms staged; /* while `token` is set */
	uint64_t token;            /* of the batch that writes the record, or 0 */
	/* The highest terms granted since `recent_since_us`. */
	struct grace_terms recent;
	uint64_t recent_since_us;
};

static struct grace_terms lower_of(struct grace_terms a, struct grace_terms b)
{
	return (struct grace_terms){.horizon_us = MIN(a.horizon_us, b.horizon_us),
				    .max_ms = MIN(a.max_ms, b.max_ms)};
}

static struct grace_terms higher_of(struct grace_terms a, struct grace_terms b)
{
	return (struct grace_terms){.horizon_us = MAX(a.horizon_us, b.horizon_us),
				    .max_ms = MAX(a.max_ms, b.max_ms)};
}

/* A crash finds the last renewal some time ago, and SIGTERM comes before the expiry. A horizon half
 * a lease ahead makes up for both. */
static struct grace_terms wanted_terms(const struct director *d)
{
	return (struct grace_terms){.horizon_us = d->wall_us + d->config.lease_ms * UINT64_C(500),
				    .max_ms = d->config.outage_grace_ms};
}

void outage_grace_start(struct director *d)
{
	struct grace_record record = {0};
	struct bytes value;
	bool is_complete = true;

	if (kv_get(d->map, state_key_prefix(STATE_GRACE), &value) == OK)
		is_complete = grace_record_decode(value, &record) == OK;
	/* A restore or a recovery from a lost quorum may have dropped later records. */
	if (d->fence.epoch.generation > MAX(record.generation, 1))
		is_complete = false;
	*d->outage_grace = (struct outage_grace_state){.committed = record.terms,
						       .recent_since_us = d->now_us};
	if (!is_complete)
		record.terms = higher_of(record.terms, wanted_terms(d));
	for (uint32_t i = 0; i < d->workers.count; i++)
		d->workers.entries[i]->grace_horizon_us = record.terms.horizon_us;
}

uint32_t outage_grace_under_ms(const struct director *d, struct grace_terms terms,
			       const struct job_entry *entry)
{
	if (entry->on_lost == ON_LOST_HOLD || entry->lease_ms > 0 ||
	    terms.horizon_us <= entry->assigned_us)
		return 0;
	const uint64_t grace_ms = MIN((terms.horizon_us - entry->assigned_us) / 1000, terms.max_ms);

	return grace_ms > d->config.lease_ms ? (uint32_t)grace_ms : 0;
}

uint32_t outage_grace_granted_ms(const struct director *d, const struct job_entry *entry)
{
	const struct grace_terms terms = {
		.horizon_us = entry->worker->grace_horizon_us,
		.max_ms = MAX(d->outage_grace->committed.max_ms, d->config.outage_grace_ms)};

	return outage_grace_under_ms(d, terms, entry);
}

struct grace_terms outage_grace_grant(struct director *d, struct worker_entry *worker)
{
	struct outage_grace_state *state = d->outage_grace;
	const struct grace_terms terms = lower_of(state->committed, wanted_terms(d));

	state->recent = higher_of(state->recent, terms);
	worker->grace_horizon_us = MAX(worker->grace_horizon_us, terms.horizon_us);
	return terms;
}

/* What is lowered takes effect at once, because a batch that is rolled back may still be applied
 * (invariant 1). */
static void stage_record(struct director *d, struct grace_terms terms)
{
	struct outage_grace_state *state = d->outage_grace;
	const struct grace_record record = {.terms = terms,
					    .generation = d->fence.epoch.generation};
	struct pending_batch *batch = pending_batches_current(&d->batches);

	pending_batch_put(&d->batches, batch, state_key_prefix(STATE_GRACE),
			  ENCODE_RECORD(d, grace_record_encode, &record));
	state->committed = lower_of(state->committed, terms);
	state->staged = terms;
	state->token = batch->token;
}

void outage_grace_batch_done(struct director *d, uint64_t token, bool committed)
{
	struct outage_grace_state *state = d->outage_grace;

	if (state->token != token)
		return;
	state->token = 0;
	if (committed)
		state->committed = state->staged;
}

/* Follow a lowered setting or a corrected clock, once the grants from before have expired
 * (invariant 2). */
static void lower_if_due(struct director *d)
{
	struct outage_grace_state *state = d->outage_grace;
	const struct grace_terms needed = higher_of(state->recent, wanted_terms(d));

	if (d->now_us < lease_end_us(state->recent_since_us, state->committed.max_ms))
		return;
	state->recent = (struct grace_terms){0};
	state->recent_since_us = d->now_us;
	if (state->committed.horizon_us <= needed.horizon_us &&
	    state->committed.max_ms <= needed.max_ms)
		return;
	stage_record(d, needed);
	for (uint32_t i = 0; i < d->workers.count; i++) {
		struct worker_entry *worker = d->workers.entries[i];

		worker->grace_horizon_us = MIN(worker->grace_horizon_us, needed.horizon_us);
	}
}

/* A gain of less than a quarter of a lease is not worth a write, unless it is the last. */
static bool gains_enough(const struct director *d, const struct job_entry *entry)
{
	const uint32_t current_ms = outage_grace_under_ms(d, d->outage_grace->committed, entry);
	const uint32_t wanted_ms = outage_grace_under_ms(d, wanted_terms(d), entry);

	if (wanted_ms <= current_ms)
		return false;
	return wanted_ms == d->config.outage_grace_ms ||
	       wanted_ms - current_ms >= d->config.lease_ms / 4;
}

void outage_grace_update(struct director *d, const struct worker_entry *worker)
{
	struct outage_grace_state *state = d->outage_grace;

	if (state->token == 0)
		lower_if_due(d);
	for (const struct job_entry *entry = worker_jobs_first(worker); entry && state->token == 0;
	     entry = worker_jobs_next(entry))
		if (gains_enough(d, entry))
			stage_record(d, higher_of(state->committed, wanted_terms(d)));
}

const struct director_module outage_grace_module = {
	.state = MODULE_STATE(outage_grace),
};
