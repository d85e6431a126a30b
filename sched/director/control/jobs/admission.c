/* Admission of new jobs: checks, idempotency keys and pending submissions. */
#include "sched/director/control/jobs/admission.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "core/base/must.h"
#include "core/proto/rpc.h"
#include "sched/director/control/access/certified_labels.h"
#include "sched/director/control/context.h"
#include "sched/director/control/jobs/job_numbers.h"
#include "sched/director/control/jobs/prerequisite.h"
#include "sched/director/control/role/failover.h"
#include "sched/director/control/role/stamp_rewind.h"
#include "sched/director/control/role/wall_clock.h"
#include "sched/director/control/services/calendar_records.h"
#include "sched/director/control/txn.h"
#include "sched/director/control/workers/group_records.h"
#include "sched/director/placement/size_warning.h"
#include "sched/shared/api/jobs.h"
#include "sched/shared/job/arrays/row_files.h"
#include "sched/shared/job/arrays/shared_downloads.h"
#include "sched/shared/job/launch.h"
#include "sched/shared/job/records/codec.h"
#include "sched/shared/job/records/state_key.h"
#include "sched/shared/job/spec/always_spec.h"
#include "sched/shared/job/spec/idempotency.h"

/* A start time further in the past is a mistake, not a submission that waited for a director. */
#define START_TIME_PAST_MAX_US       (GENERATED_KEY_TTL_S * UINT64_C(1000000))
#define CALENDAR_WARNING_INTERVAL_US 60000000u

struct admission_state {
	struct rng rng;               /* for job ids */
	bool skew_logged;             /* the clock skew warning is logged only once */
	uint64_t calendar_warning_us; /* when a delayed run may be logged again */
};

/* Seed job ids for a new epoch. Node id and epoch are mixed in, so ids differ between directors
 * with the same seed and across restarts. */
static void admission_start(struct director *d)
{
	uint64_t mix = d->config.seed ^ id_hash(d->config.self);

	mix = (mix ^ d->fence.epoch.generation) * 0x9e3779b97f4a7c15u;
	mix = (mix ^ (mix >> 29) ^ d->fence.epoch.term) * 0xbf58476d1ce4e5b9u;
	rng_init(&d->admission->rng, mix ^ (mix >> 32));
}

/* Drop all pending submissions and tell their clients to retry. */
static void admission_stop(struct director *d)
{
	const struct pending_submit *pending;

	while ((pending = pending_submits_first(&d->pending_submits))) {
		struct id job = pending->job;

		if (!pending->calendar_name[0])
			reply_error(&pending->reply, EXIT_NO_DIRECTOR, ERROR_NO_DIRECTOR,
				    d->outbox);
		admission_drop_pending(d, job);
		txn_reload_job(d, job);
	}
}

/* Free the pending submissions. Call before the job index is freed. */
static void admission_fini(struct director *d)
{
	const struct pending_submit *pending;

	while ((pending = pending_submits_first(&d->pending_submits)))
		admission_drop_pending(d, pending->job);
}

const char *admission_check_spec(const struct director *d, const struct job_spec *spec,
				 uint8_t *code)
{
	const char *unavailable = job_spec_has_certified_constraint(spec)
					  ? certified_labels_check_available(d, code)
					  : NULL;

	if (unavailable)
		return unavailable;
	*code = EXIT_USAGE;
	if (launch_check_spec(spec))
		return launch_check_spec(spec);
	const char *collision = shared_downloads_check(spec, row_files_download(spec));

	if (collision)
		return collision;
	if (job_layouts_validate(spec))
		return job_layouts_validate(spec);
	if (spec->not_before_us && spec->not_before_us + START_TIME_PAST_MAX_US < d->wall_us)
		return "the job's start time has passed";
	*code = EXIT_NO_DIRECTOR;
	if (!schema_upgrade_reached(d, job_spec_schema_version(spec)))
		return ERROR_JOB_NEEDS_UPGRADE;
	return NULL;
}

const char *admission_check_group(const struct director *d, const struct job_spec *spec,
				  char reason[REASON_TEXT_MAX])
{
	if (group_records_exists(d, spec->group))
		return NULL;
	snprintf(reason, REASON_TEXT_MAX, "there is no group %s: see `witan group list`",
		 spec->group);
	return reason;
}

const char *admission_check_job(const struct director *d, const struct job_spec *spec,
				char text[REASON_TEXT_MAX], uint8_t *code)
{
	const char *reason = admission_check_spec(d, spec, code);

	if (reason)
		return reason;
	*code = EXIT_USAGE;
	return admission_check_group(d, spec, text);
}

static const char *check_capacity(const struct director *d, char out[REASON_TEXT_MAX])
{
	const char *reason = failover_check_writable(d);

	if (reason)
		return reason;
	if (d->jobs.active.count >= d->config.jobs_max)
		snprintf(out, REASON_TEXT_MAX, "the queue is full (%u jobs): try again in 10 s",
			 d->jobs.active.count);
	else if (kv_size(d->map) + d->batches.unsent_bytes + d->pending_submits.bytes >=
		 d->config.state_max)
		snprintf(out, REASON_TEXT_MAX,
			 "the cluster state is full (%zu MiB): try again in 60 s",
			 kv_size(d->map) >> 20);
	else if (d->pending_submits.count >= PENDING_SUBMITS_MAX ||
		 d->pending_submits.bytes >= PENDING_BYTES_MAX)
		snprintf(out, REASON_TEXT_MAX, "too many submissions at once: try again in 1 s");
	else
		return NULL;
	return out;
}

const char *admission_check_capacity(const struct director *d, char out[REASON_TEXT_MAX])
{
	/* The job would get a time from before the correction. */
	if (stamp_rewind_is_due(d))
		return "the director is adjusting to its corrected clock: try again in 1 s";
	return check_capacity(d, out);
}

/* The warning for the submitter of a job that cannot run as it asks, or "". */
static void describe_warning(const struct director *d, struct id job,
			     char out[PLACEMENT_REASON_MAX])
{
	const struct job_entry *entry = job_index_find(&d->jobs, job);

	out[0] = '\0';
	if (!entry || !entry->flow)
		return;
	const struct worker_group *group = job_flow_full_group(&d->workers, entry->flow);
	const struct placement_requirements requirements =
		placement_flow_requirements(&d->workers, entry->flow);
	placement_warning(&requirements, out);
	size_warning_describe(&d->workers, &requirements, out);
	if (entry->worker) /* a submission may repeat one whose job runs by now */
		return;
	if (group && !worker_group_allows(group, job_size_tasks(&requirements.need.size)))
		snprintf(out, PLACEMENT_REASON_MAX,
			 "the job has more tasks than the max-active of group %s, and waits until "
			 "an admin raises that",
			 group->name);
	if (owner_limit(&d->jobs.fair_queue.owners, entry->flow->submitter->owner, LIMIT_RUNNING) ==
	    0)
		snprintf(out, PLACEMENT_REASON_MAX,
			 "your limit is running=0, so the job waits until an admin raises it");
}

void admission_confirm_retry(struct director *d, struct id job, const struct reply_target *reply)
{
	char warning[PLACEMENT_REASON_MAX];

	describe_warning(d, job, warning);
	reply_ok_with_warning(d, reply, warning[0] ? warning : NULL);
}

static void describe_dependency_warning(const struct director *d, struct id id,
					char out[PLACEMENT_REASON_MAX])
{
	const struct job_entry *entry = job_index_find(&d->jobs, id);
	struct job job;

	if (entry && job_index_as_array(&d->jobs, entry) && txn_read_job(d, entry, &job) == OK)
		prerequisite_describe_warning(d, &job, out, PLACEMENT_REASON_MAX);
}

void admission_send_job_id(struct director *d, struct id job, const struct reply_target *reply)
{
	struct submit_response response = {.job = job, .position = txn_applied_position(d)};

	describe_warning(d, job, response.warning);
	if (!response.warning[0])
		describe_dependency_warning(d, job, response.warning);
	reply_body(reply, ENCODE_BODY(d, submit_response_encode, &response), d->outbox);
}

/* A script that names a key again, as for a rollback, would take success to mean that its job runs. */
static bool refuse_ended_always_job(struct director *d, struct id job,
				    const struct reply_target *reply)
{
	const struct job_entry *entry = job_index_find(&d->jobs, job);
	char text[REASON_TEXT_MAX];

	if (entry && !entry->ended && entry->state != JOB_CANCELLING)
		return false;
	snprintf(text, sizeof(text),
		 "this idempotency key belongs to job %.8s, which has been replaced or cancelled; "
		 "submit the job without a key, or with a new one",
		 id_text(job).s);
	reply_conflict(d, reply, text);
	return true;
}

bool admission_deduplicate(struct director *d, const struct submit_request *submit, uint64_t digest,
			   uint64_t *key_expiry_us, const struct reply_target *reply)
{
	/* The stamp covers a predecessor whose clock was a little ahead. One that is far ahead came
	 * from a wrong clock, and would make every new key look expired. */
	const bool use_stamp =
		txn_highest_stamp(d) > d->wall_us &&
		txn_highest_stamp(d) - d->wall_us < GENERATED_KEY_TTL_S * UINT64_C(1000000) / 2;
	uint64_t now_us = use_stamp ? txn_highest_stamp(d) : d->wall_us;
	uint64_t keep_us = GENERATED_KEY_TTL_S * UINT64_C(1000000), created_us = 0;
	bool timestamped = idempotency_key_time(submit->key, &created_us);
	struct idempotency_record record;
	struct bytes value;

	/* A generated key contains its creation time. Once its record expires, a repeat is
	 * refused as too old instead of creating a second job. */
	*key_expiry_us =
		timestamped ? created_us + keep_us : now_us + USER_KEY_TTL_S * UINT64_C(1000000);
	if (pending_submits_has_key(&d->pending_submits, submit->key)) {
		reply_refuse(
			d, reply, EXIT_NO_DIRECTOR,
			"a submission with the same idempotency key is being committed; try again");
	} else if (state_find(d->map, state_key_idempotency(submit->key), &value) &&
		   idempotency_record_decode(value, &record) == OK &&
		   (record.expires_us > now_us || wall_clock_has_stepped_ahead(d))) {
		if (record.digest != digest) {
			reply_refuse_as(d, reply, EXIT_USAGE, RPC_ERROR_CONFLICT,
					"this idempotency key was used for another job");
			return true;
		}
		if (submit->spec.always && idempotency_key_is_chosen(submit->key) &&
		    refuse_ended_always_job(d, record.job, reply))
			return true;
		admission_send_job_id(d, record.job, reply);
	} else if (timestamped &&
		   (created_us + keep_us <= now_us || created_us > now_us + keep_us)) {
		if (!d->admission->skew_logged)
			outbox_log(d->outbox, LOG_LEVEL_WARN,
				   "submission refused, client and director clocks may differ: "
				   "ahead_s=%lld; check them with `witan doctor`",
				   ((long long)created_us - (long long)now_us) / 1000000);
		d->admission->skew_logged = true;
		reply_refuse(d, reply, EXIT_CONFIG,
			     "cannot tell whether the job was already submitted: its idempotency "
			     "key is too old, or the clocks of client and director differ");
	} else {
		return false;
	}
	return true;
}

void admission_find_by_key(struct director *d, const char *key, const struct reply_target *reply)
{
	struct idempotency_record record;
	struct bytes value;

	if (pending_submits_has_key(&d->pending_submits, key))
		reply_refuse(d, reply, EXIT_NO_DIRECTOR,
			     "that submission is being committed; try again");
	else if (state_find(d->map, state_key_idempotency(key), &value) &&
		 idempotency_record_decode(value, &record) == OK && !id_is_none(record.job))
		admission_send_job_id(d, record.job, reply);
	else
		reply_refuse_as(d, reply, EXIT_USAGE, RPC_ERROR_NOT_FOUND, "no job has that key");
}

static struct id generate_job_id(struct director *d)
{
	struct id id;

	do {
		id = id_random(&d->admission->rng);
	} while (job_index_find(&d->jobs, id));
	return id;
}

void admission_fill_defaults(const struct director *d, struct job_spec *spec)
{
	if (spec->kill_after_ms == 0)
		spec->kill_after_ms = d->config.kill_after_ms;
	if (spec->max_output == 0)
		spec->max_output = d->config.max_output;
	if (spec->always && spec->max_output == 0)
		spec->max_output = ALWAYS_OUTPUT_MAX;
	if (spec->always && spec->lease_ms == 0)
		spec->lease_ms = ALWAYS_LEASE_MS;
}

void admission_add_job(struct director *d, const struct submit_request *submit,
		       const struct principal *owner, uint64_t digest, uint64_t key_expiry_us,
		       const struct reply_target *reply)
{
	struct pending_submit *pending = must_calloc(1, sizeof(*pending));
	struct job job = {.id = job_numbers_take(d, &submit->spec, generate_job_id(d)),
			  .uid = owner->uid,
			  .submitted_us = txn_stamp(d),
			  .spec = submit->spec,
			  .origin = submit->origin};

	memcpy(job.owner, owner->name, sizeof(job.owner));
	memcpy(job.account, owner->account, sizeof(job.account));
	admission_fill_defaults(d, &job.spec);
	job.always = submit->always;
	job.progress.is_unread = job_is_array(&job);
	job_submit(&job);
	pending->job = job.id;
	memcpy(pending->key, submit->key, sizeof(pending->key));
	pending->key_expires_us = key_expiry_us;
	pending->digest = digest;
	pending->reply = *reply;
	buffer_init(&pending->record, JOB_RECORD_MAX);
	must_ok(job_encode(&job, &pending->record));
	pending_submits_add(&d->pending_submits, pending);
	struct job_entry *entry = job_index_update(&d->jobs, &job);
	entry->pending_submit = pending;
}

bool admission_add_calendar_job(struct director *d, const struct submit_request *submit,
				const struct principal *owner,
				const char calendar_name[NAME_MAX_LEN + 1])
{
	char text[REASON_TEXT_MAX];

	must(submit->spec.dependencies.len == 0);
	const char *refusal = check_capacity(d, text);

	if (refusal && d->now_us >= d->admission->calendar_warning_us) {
		outbox_log(d->outbox, LOG_LEVEL_WARN, "calendar run delayed: name=%s why=\"%s\"",
			   calendar_name, refusal);
		d->admission->calendar_warning_us = d->now_us + CALENDAR_WARNING_INTERVAL_US;
	}
	if (refusal)
		return false;
	admission_add_job(d, submit, owner, 0, 0, &(struct reply_target){0});
	memcpy(pending_submits_last(&d->pending_submits)->calendar_name, calendar_name,
	       NAME_MAX_LEN + 1);
	return true;
}

void admission_accept(struct director *d, struct pending_submit *pending,
		      struct pending_batch *batch)
{
	must(pending->batch_token == 0);
	pending->batch_token = batch->token;
	job_numbers_stage(d, batch);
	if (pending->calendar_name[0]) {
		calendar_records_stage_run(d, pending, batch);
		return;
	}
	if (pending->key[0]) {
		struct idempotency_record record = {.job = pending->job,
						    .digest = pending->digest,
						    .expires_us = pending->key_expires_us};

		stage_put(d, batch, state_key_idempotency(pending->key),
			  ENCODE_RECORD(d, idempotency_record_encode, &record));
	}
	pending_batch_on_commit(batch, &(struct commit_action){.kind = ON_COMMIT_REPLY_SUBMITTED,
							       .subject = pending->job,
							       .reply = pending->reply});
}

void admission_accept_remaining(struct director *d)
{
	for (struct pending_submit *pending = pending_submits_first(&d->pending_submits); pending;
	     pending = pending_submits_next(pending)) {
		struct job_entry *entry = job_index_find(&d->jobs, pending->job);
		struct job job;

		if (pending->batch_token)
			continue;
		must(entry && entry->pending_submit == pending);
		must_ok(txn_read_job(d, entry, &job));
		admission_accept(d, pending, txn_stage_job(d, entry, &job));
	}
}

void admission_committed(struct director *d, const struct commit_action *action)
{
	d->stats.submitted++;
	admission_send_job_id(d, action->subject, &action->reply);
}

void admission_drop_pending(struct director *d, struct id job)
{
	struct job_entry *entry = job_index_find(&d->jobs, job);
	struct pending_submit *pending = entry ? entry->pending_submit : NULL;

	if (!pending)
		return;
	pending_submits_remove(&d->pending_submits, pending);
	entry->pending_submit = NULL;
	buffer_fini(&pending->record);
	free(pending);
}

const struct director_module admission_module = {
	.state = MODULE_STATE(admission),
	.close = admission_fini,
	.start = admission_start,
	.stop = admission_stop,
	.turn = admission_accept_remaining,
};
