/* The director and its clients: submits, news, cancels. Every call is answered once; one that can not be answered yet
 * is held, bounded in number and time. */
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "core/base/must.h"
#include "core/base/text.h"
#include "sched/director/control/internal.h"

#define REFUSAL_MAX 200u /* a sentence with figures */

static const char STOPPED[] = "no director now: ask again";

void reply_send(struct outbox *outbox, const struct reply_target *reply, uint8_t code,
		struct bytes body, const char *reason)
{
	struct rpc_response response = {.code = code, .body = body, .error = bytes_str(reason)};
	struct buffer frame;
	enum err err;

	must(code == EXIT_OK || reason[0]);
	buffer_init(&frame, FRAME_MAX);
	err = rpc_response_encode(&response, &frame);
	must(err == OK);
	outbox_frame(outbox, &reply->peer, reply->purpose, FRAME_RESPONSE, reply->request_id,
		     buffer_bytes(&frame));
	buffer_fini(&frame);
}

void reply_refuse(struct director *d, const struct reply_target *reply, uint8_t code,
		  const char *reason, struct outbox *outbox)
{
	d->stats.refused++;
	reply_send(outbox, reply, code, (struct bytes){0}, reason);
}

/* --- submit --- */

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

static struct id generate_job_id(struct director *d)
{
	uint8_t random[16];
	struct id id;

	do {
		rng_fill(&d->rng, random, sizeof(random));
		id = id_from_random(random);
	} while (job_index_find(&d->jobs, id));
	return id;
}

/* A sentence when there is no room for one more job. */
static const char *admission_check_capacity(const struct director *d, char out[REFUSAL_MAX])
{
	if (d->jobs.active.count >= d->config.jobs_max)
		snprintf(out, REFUSAL_MAX, "the queue is full (%u jobs): try again in 10 s",
			 d->jobs.active.count);
	else if (kv_size(d->map) + d->batches.unsent_bytes + d->pending_submits.bytes >=
		 d->config.state_max)
		snprintf(out, REFUSAL_MAX, "the state is full (%zu MiB): try again in 60 s",
			 kv_size(d->map) >> 20);
	else if (d->pending_submits.count >= PENDING_SUBMITS_MAX ||
		 d->pending_submits.bytes >= PENDING_BYTES_MAX)
		snprintf(out, REFUSAL_MAX, "too many submits at once: try again in 1 s");
	else if (d->keys_known >= IDEMPOTENCY_KEYS_MAX)
		snprintf(out, REFUSAL_MAX, "too many idempotency keys are kept: try again in 60 s");
	else
		return NULL;
	return out;
}

/* Whether a key is known, or can not be: true when the call is answered with that. */
static bool answer_from_key(struct director *d, const struct submit_request *submit,
			    uint64_t digest, uint64_t *key_expiry_us,
			    const struct reply_target *reply, struct outbox *outbox)
{
	struct state_key key = state_key_idempotency(submit->key);
	uint64_t now_us = d->wall_us > d->stamp_us ? d->wall_us : d->stamp_us;
	uint64_t keep_us = GENERATED_KEY_TTL_S * UINT64_C(1000000), created_us = 0;
	bool timestamped = idempotency_key_time(submit->key, &created_us);
	struct idempotency_record record;
	struct bytes value;

	/* From then on one of ours is too old by itself. */
	*key_expiry_us =
		timestamped ? created_us + keep_us : now_us + USER_KEY_TTL_S * UINT64_C(1000000);
	if (pending_submits_has_key(&d->pending_submits, submit->key)) {
		reply_refuse(d, reply, EXIT_NO_DIRECTOR,
			     "the same submit is being committed: ask again", outbox);
	} else if (kv_get(d->map, state_key_bytes(&key), &value) == OK &&
		   idempotency_record_decode(value, &record) == OK && record.expires_us > now_us) {
		struct submit_response response = {.job = record.job, .position = d->position};
		enum err err;

		if (record.digest != digest) {
			reply_refuse(d, reply, EXIT_USAGE,
				     "this idempotency key was used for another job", outbox);
			return true;
		}
		buffer_clear(&d->body);
		err = submit_response_encode(&response, &d->body);
		must(err == OK);
		d->stats.duplicates++;
		reply_send(outbox, reply, EXIT_OK, buffer_bytes(&d->body), "");
	} else if (timestamped &&
		   (created_us + keep_us <= now_us || created_us > now_us + keep_us)) {
		if (!d->clocks_told)
			outbox_log(outbox, LOG_LEVEL_WARN,
				   "a submit comes from another time, by its clock or ours: "
				   "ahead_s=%lld; `witan doctor` says whose is wrong",
				   ((long long)created_us - (long long)now_us) / 1000000);
		d->clocks_told = true;
		reply_refuse(d, reply, EXIT_CONFIG,
			     "the submit's key is too old to know whether it was accepted before "
			     "(or the clocks of client and director differ)",
			     outbox);
	} else {
		return false;
	}
	return true;
}

static void admission_add_job(struct director *d, const struct submit_request *submit, uint32_t uid,
			      uint64_t digest, uint64_t key_expiry_us,
			      const struct reply_target *reply)
{
	struct pending_submit *pending = calloc(1, sizeof(*pending));
	struct job job = {.id = generate_job_id(d),
			  .uid = uid,
			  .submitted_us = txn_stamp(d),
			  .spec = submit->spec};
	struct job_entry *entry;
	enum err err;

	must(pending);
	if (job.spec.kill_after_ms == 0)
		job.spec.kill_after_ms = d->config.kill_after_ms;
	if (job.spec.max_output == 0)
		job.spec.max_output = d->config.max_output;
	job_submit(&job);
	pending->job = job.id;
	memcpy(pending->key, submit->key, sizeof(pending->key));
	pending->key_expires_us = key_expiry_us;
	pending->digest = digest;
	pending->reply = *reply;
	buffer_init(&pending->record, JOB_RECORD_MAX);
	err = job_encode(&job, &pending->record);
	must(err == OK);
	pending_submits_add(&d->pending_submits, pending);
	entry = job_index_update(&d->jobs, &job);
	entry->pending_submit = pending;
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

bool admission_add_calendar_job(struct director *d, const struct submit_request *submit,
				uint32_t uid)
{
	struct submit_request copy = *submit;
	char text[REFUSAL_MAX];

	must(submit->spec.dependencies.len == 0);
	if (failover_check_writable(d) || admission_check_capacity(d, text))
		return false;
	if (copy.spec.kill_after_ms > d->config.lease_ms / 2)
		copy.spec.kill_after_ms = d->config.lease_ms / 2;
	admission_add_job(d, &copy, uid, 0, 0, &(struct reply_target){0});
	return true;
}

void rpc_submit_job(struct director *d, const struct submit_request *submit,
		    const struct submit_origin *origin, struct outbox *outbox)
{
	const struct reply_target *reply = &origin->reply;
	uint64_t key_expiry_us = 0;
	char text[REFUSAL_MAX];
	const char *reason = job_spec_validate(&submit->spec);
	struct submit_request copy = *submit;
	struct buffer dependencies;
	uint8_t code;

	if (!reason && submit->spec.kill_after_ms > d->config.lease_ms / 2) {
		snprintf(text, sizeof(text), "kill_after is longer than half a lease (%u ms)",
			 d->config.lease_ms / 2);
		reason = text;
	}
	if (reason) {
		reply_refuse(d, reply, EXIT_USAGE, reason, outbox);
		return;
	}
	if (submit->spec.user[0] && origin->author_uid != 0) {
		reply_refuse(d, reply, EXIT_DENIED,
			     "only root may choose the user that a job runs as", outbox);
		return;
	}
	if (submit->key[0] &&
	    answer_from_key(d, submit, origin->digest, &key_expiry_us, reply, outbox))
		return;
	reason = admission_check_job(d, &submit->spec, text, &code);
	if (reason) {
		reply_refuse(d, reply, code, reason, outbox);
		return;
	}
	reason = failover_check_writable(d) ? failover_check_writable(d)
					    : admission_check_capacity(d, text);
	buffer_init(&dependencies, JOB_TEXT_MAX);
	if (reason)
		reply_refuse(d, reply, EXIT_NO_DIRECTOR, reason, outbox);
	else if (resolve_dependencies(d, &copy.spec, &dependencies, reply, outbox))
		admission_add_job(d, &copy, origin->uid, origin->digest, key_expiry_us, reply);
	buffer_fini(&dependencies);
}

static void rpc_handle_submit(struct director *d, const struct rpc_request *request,
			      const struct reply_target *reply, struct outbox *outbox)
{
	struct submit_request submit;

	if (submit_request_decode(request->arguments, &submit) != OK)
		reply_refuse(d, reply, EXIT_USAGE,
			     "the job can not be read, or is larger than 64 KiB", outbox);
	else
		rpc_submit_job(d, &submit,
			       &(struct submit_origin){.uid = request->uid,
						       .author_uid = request->uid,
						       .digest = idempotency_digest(
							       request->arguments, request->uid),
						       .reply = *reply},
			       outbox);
}

void rpc_submit_committed(struct director *d, const struct commit_action *action,
			  struct outbox *outbox)
{
	struct submit_response response = {.job = action->subject, .position = d->position};
	enum err err;

	buffer_clear(&d->body);
	err = submit_response_encode(&response, &d->body);
	must(err == OK);
	d->stats.submitted++;
	reply_send(outbox, &action->reply, EXIT_OK, buffer_bytes(&d->body), "");
}

/* --- which job --- */

/* Hexadecimal digits of a UUID's beginning, dashes where they may stand. Half a byte at the end is in the high bits. */
static bool parse_prefix(const char *text, struct id *prefix, uint32_t *digits)
{
	*prefix = id_none;
	*digits = 0;
	for (const char *p = text; *p; p++) {
		static const char hex[] = "0123456789abcdef";
		const char *digit = strchr(hex, *p | 0x20);

		if (*p == '-' && p != text)
			continue;
		if (!digit || *digits == 32)
			return false;
		prefix->b[*digits / 2] |=
			(uint8_t)((unsigned)(digit - hex) << (*digits % 2 ? 0 : 4));
		++*digits;
	}
	return *digits > 0;
}

static bool id_has_prefix(struct id id, struct id prefix, uint32_t digits)
{
	return memcmp(id.b, prefix.b, digits / 2) == 0 &&
	       (digits % 2 == 0 || (id.b[digits / 2] & 0xf0) == prefix.b[digits / 2]);
}

/* The first committed job with that prefix behind the key `after`. Elements of arrays, which can be many, are named by
 * their index, or whole. */
static bool next_match(const struct director *d, struct bytes after, struct id prefix,
		       uint32_t digits, struct id *out)
{
	struct bytes value, name;
	const struct job_entry *entry;

	do {
		if (kv_next(d->map, after, &after, &value) != OK ||
		    state_key_kind(after, &name) != STATE_JOB)
			return false;
		memcpy(out->b, name.data, sizeof(out->b));
		if (!id_has_prefix(*out, prefix, digits))
			return false;
		entry = job_index_find(&d->jobs, *out);
	} while (entry && job_index_parent_array(&d->jobs, entry));
	return true;
}

/* How many committed jobs a prefix names: 0, 1, or 2 for more. */
static uint32_t count_matches(const struct director *d, struct id prefix, uint32_t digits,
			      struct id *match)
{
	struct state_key key = state_key_job(prefix), match_key;
	struct bytes value;
	struct id other;

	/* The whole id, or one with its last digit missing: the key itself may be there. Any shorter one sorts before
	 * all keys that begin with it. */
	if (digits >= 31 && kv_get(d->map, state_key_bytes(&key), &value) == OK) {
		*match = prefix;
	} else {
		key.len -= sizeof(prefix) - (digits + 1) / 2;
		if (digits == 32 || !next_match(d, state_key_bytes(&key), prefix, digits, match))
			return 0;
	}
	match_key = state_key_job(*match);
	return digits < 32 && next_match(d, state_key_bytes(&match_key), prefix, digits, &other)
		       ? 2
		       : 1;
}

static void defer_not_found(struct director *d, const char *name, const struct reply_target *reply,
			    struct outbox *outbox)
{
	if (d->doubts == DEFERRED_REQUESTS_MAX) {
		reply_refuse(d, reply, EXIT_NO_DIRECTOR, "too many questions at once: ask again",
			     outbox);
		return;
	}
	if (d->doubts == d->doubts_room) {
		d->doubts_room = d->doubts_room ? 2 * d->doubts_room : 16;
		d->doubt = realloc(d->doubt, d->doubts_room * sizeof(*d->doubt));
		must(d->doubt);
	}
	struct deferred_not_found *deferred = &d->doubt[d->doubts++];
	*deferred = (struct deferred_not_found){.reply = *reply};
	snprintf(deferred->name, sizeof(deferred->name), "%s", name);
	d->asking = true;
}

/* ID.INDEX: the element, while its record is there. */
static struct job_entry *find_element(struct director *d, const char *name, const char *dot,
				      const struct reply_target *reply, struct outbox *outbox)
{
	char array[JOB_REF_LEN + 1] = "", reason[REFUSAL_MAX] = "";
	const struct array_state *elements;
	struct job_entry *entry;
	struct job job;
	uint32_t index;

	memcpy(array, name, (size_t)(dot - name));
	entry = job_lookup(d, array, reply, outbox);
	if (!entry)
		return NULL;
	elements = job_index_as_array(&d->jobs, entry);
	if (!elements)
		snprintf(reason, sizeof(reason), "job %.8s is no array", array);
	else if (text_to_u32(dot + 1, &index) != OK || !job_array_contains(&elements->range, index))
		snprintf(reason, sizeof(reason), "array %.8s has no element %.9s: it has %s", array,
			 dot + 1, job_array_text(&elements->range).s);
	else if (!(entry = job_index_find(&d->jobs, job_array_element_id(elements->job, index))) ||
		 txn_read_job(d, entry, &job) != OK)
		snprintf(reason, sizeof(reason), "element %s of array %.8s %s", dot + 1, array,
			 index < elements->progress.next_index
				 ? "has ended, and history has no room for more of it"
				 : "has not begun yet");
	if (!reason[0])
		return entry;
	reply_refuse(d, reply, EXIT_ERROR, reason, outbox);
	return NULL;
}

/* The one job that a prefix names; NULL when the call is answered: none, or more than one. */
struct job_entry *job_lookup(struct director *d, const char *prefix,
			     const struct reply_target *reply, struct outbox *outbox)
{
	const char *dot = strchr(prefix, '.');
	char reason[REFUSAL_MAX];
	struct job_entry *entry = NULL;
	struct id lowest, match;
	uint32_t digits, count;

	if (dot)
		return find_element(d, prefix, dot, reply, outbox);
	if (!parse_prefix(prefix, &lowest, &digits)) {
		reply_refuse(d, reply, EXIT_USAGE, "this is no job id, nor the beginning of one",
			     outbox);
		return NULL;
	}
	count = count_matches(d, lowest, digits, &match);
	if (count > 1) {
		snprintf(reason, sizeof(reason),
			 "more than one job begins with %.36s: give more of it", prefix);
		reply_refuse(d, reply, EXIT_USAGE, reason, outbox);
		return NULL;
	}
	if (count == 1)
		entry = job_index_find(&d->jobs, match);
	if (!entry)
		defer_not_found(d, prefix, reply, outbox);
	return entry;
}

void job_lookup_fence_started(struct director *d, uint64_t token)
{
	must(token != 0);
	for (uint32_t i = 0; i < d->doubts; i++)
		if (d->doubt[i].fence_token == 0)
			d->doubt[i].fence_token = token;
}

/* Nobody has directed since the question came: what is not here is nowhere. */
void job_lookup_fence_done(struct director *d, uint64_t token, enum err err, struct outbox *outbox)
{
	char reason[REFUSAL_MAX];
	uint32_t kept = 0;

	must(token != 0);
	for (uint32_t i = 0; i < d->doubts; i++) {
		struct deferred_not_found deferred = d->doubt[i];

		snprintf(reason, sizeof(reason), "no job %.36s", deferred.name);
		if (deferred.fence_token != token)
			d->doubt[kept++] = deferred;
		else if (err == OK)
			reply_refuse(d, &deferred.reply, EXIT_ERROR, reason, outbox);
		else
			reply_refuse(d, &deferred.reply, EXIT_NO_DIRECTOR, STOPPED, outbox);
	}
	d->doubts = kept;
}

/* --- news --- */

/* In d->record. */
static struct bytes encode_step_names(struct director *d, const struct job_spec *spec)
{
	uint32_t count = job_spec_step_count(spec);
	struct pack p;

	if (count == 1)
		return (struct bytes){0};
	buffer_clear(&d->record);
	pack_init(&p, &d->record);
	pack_array(&p, count);
	for (uint32_t i = 0; i < count; i++)
		pack_str(&p, job_spec_step(spec, i).name);
	must(pack_err(&p) == OK);
	return buffer_bytes(&d->record);
}

void job_watch_send_status(struct director *d, const struct job_entry *entry,
			   const struct reply_target *reply, struct outbox *outbox)
{
	struct job_status status = {.job = entry->id, .unknown = job_entry_is_unknown(entry)};
	char text[REASON_TEXT_MAX];
	struct job job;
	enum err err;

	if (txn_read_job(d, entry, &job) != OK) {
		reply_send(outbox, reply, EXIT_ERROR, (struct bytes){0},
			   "the job is no longer known");
		return;
	}
	status.state = job.state;
	status.worker = job.worker;
	status.step = job.step;
	status.attempt = job.attempt;
	status.exit_code = job.exit_code;
	status.signal = job.signal;
	status.out_size = job.out_size;
	status.err_size = job.err_size;
	status.out_tail = job.out_tail;
	status.err_tail = job.err_tail;
	status.cursor = job_watch_version(d, entry, &job);
	status.step_count = job_spec_step_count(&job.spec);
	status.step_results = job.step_results;
	status.parallel_steps = job.parallel_steps;
	status.step_names = encode_step_names(d, &job.spec);
	status.is_array = job_is_array(&job);
	if (!id_is_none(job.worker))
		failover_node_name(d, job.worker, status.worker_name);
	memcpy(status.reason, job.reason, sizeof(status.reason));
	if (job.state == JOB_QUEUED && !status.reason[0])
		snprintf(status.reason, sizeof(status.reason), "%.127s",
			 wait_reason_queued(d, entry, text));
	if (job.state == JOB_PENDING)
		snprintf(status.reason, sizeof(status.reason), "%.127s",
			 wait_reason_pending(d, &job, text));
	if (job.state == JOB_QUEUED && job_is_array(&job) &&
	    arrays_count_elements(d, entry, &job).running > 0)
		snprintf(status.reason, sizeof(status.reason), "%.127s",
			 arrays_progress_text(d, entry, &job, text));
	status.held = job.state == JOB_QUEUED && !failover_may_assign(d);
	buffer_clear(&d->body);
	err = job_status_encode(&status, &d->body);
	must(err == OK);
	reply_send(outbox, reply, EXIT_OK, buffer_bytes(&d->body), "");
}

static void rpc_handle_job_wait(struct director *d, const struct rpc_request *request,
				const struct reply_target *reply, struct outbox *outbox)
{
	struct job_wait_request args;
	struct waiter waiter;
	struct job_entry *entry;
	struct job job;
	uint64_t version;

	if (job_wait_request_decode(request->arguments, &args) != OK) {
		reply_refuse(d, reply, EXIT_USAGE, "the question can not be read", outbox);
		return;
	}
	entry = job_lookup(d, args.prefix, reply, outbox);
	if (!entry)
		return;
	if (txn_read_job(d, entry, &job) != OK) {
		reply_refuse(d, reply, EXIT_ERROR, "the job is no longer known", outbox);
		return;
	}
	version = job_watch_version(d, entry, &job);
	if (args.wait_ms == 0 || job_cursor_changed(version, args.cursor)) {
		job_watch_send_status(d, entry, reply, outbox);
		return;
	}
	if (args.wait_ms > LONG_POLL_MAX_MS)
		args.wait_ms = LONG_POLL_MAX_MS;
	waiter = (struct waiter){.job = entry->id,
				 .reply = *reply,
				 .cursor = args.cursor,
				 .deadline_us = d->now_us + args.wait_ms * UINT64_C(1000)};
	if (waiters_add(&d->waiters, &waiter) != OK)
		reply_refuse(d, reply, EXIT_NO_DIRECTOR, "too many clients wait: ask again in 1 s",
			     outbox);
}

void job_watch_turn(struct director *d, struct outbox *outbox)
{
	struct waiter *waiter;

	while ((waiter = waiters_take_expired(&d->waiters, d->now_us))) {
		const struct job_entry *entry = job_index_find(&d->jobs, waiter->job);

		if (entry)
			job_watch_send_status(d, entry, &waiter->reply, outbox);
		else
			reply_send(outbox, &waiter->reply, EXIT_ERROR, (struct bytes){0},
				   "the job is no longer known");
		free(waiter);
	}
}

/* --- cancel --- */

/* One that holds and whose worker does not come back is given up by a person's second word only. */
static bool may_abandon(const struct director *d, const struct job_entry *entry)
{
	return entry->state == JOB_CANCELLING && job_entry_is_unknown(entry) && entry->worker &&
	       d->now_us >= worker_entry_lease_expiry_us(entry->worker, d->config.lease_ms);
}

/* What is being cancelled is told so once more, or given up. True: something was. */
static bool repeat_cancel(struct director *d, const struct job_entry *entry, struct job *job,
			  struct outbox *outbox)
{
	bool abandoned = false;

	for (entry = entry->next_step ? entry->next_step : entry; entry; entry = entry->next_step) {
		if (!may_abandon(d, entry)) {
			worker_command_cancel(d, entry, false, outbox);
			continue;
		}
		abandoned = true;
		if (entry->parent)
			parallel_force_cancel_step(job, entry->step, txn_stamp(d),
						   txn_step_buffers(d));
		else
			job_force_cancel(job, "", txn_stamp(d));
		snprintf(job->reason, sizeof(job->reason), "cancelled; its worker never came back");
	}
	return abandoned;
}

static void run_cancel(struct director *d, struct job_entry *entry,
		       const struct reply_target *reply, struct outbox *outbox)
{
	struct pending_batch *batch;
	char reason[JOB_REASON_MAX];
	struct job job;
	bool already_cancelling;

	must(job_entry_is_committed(entry));
	if (txn_read_job(d, entry, &job) != OK) {
		reply_refuse(d, reply, EXIT_ERROR, "the job is no longer known", outbox);
		return;
	}
	already_cancelling = job.state == JOB_CANCELLING;
	if (job.state == JOB_CANCELLED ||
	    (job.state == JOB_CANCELLING && !repeat_cancel(d, entry, &job, outbox))) {
		reply_send(outbox, reply, EXIT_OK, (struct bytes){0}, "");
		return;
	}
	if (!already_cancelling && job_action_check(JOB_ACTION_CANCEL, job.state)) {
		reply_refuse(d, reply, EXIT_ERROR, job_action_check(JOB_ACTION_CANCEL, job.state),
			     outbox);
		return;
	}
	if (job_is_array(&job) && !job_state_is_ended(job.state)) {
		cancel_array(d, entry, &job, reply, outbox);
		return;
	}
	snprintf(reason, sizeof(reason), "cancelled by uid %" PRIu32, reply->uid);
	if (!already_cancelling && job.parallel_steps.len > 0)
		parallel_apply_action(&job, JOB_ACTION_CANCEL, txn_stamp(d), txn_step_buffers(d));
	else if (!already_cancelling)
		job_cancel(&job, reason, txn_stamp(d));
	batch = txn_stage_job(d, entry, &job);
	pending_batch_on_commit(batch, &(struct commit_action){.kind = ON_COMMIT_REPLY_OK,
							       .subject = job.id,
							       .reply = *reply});
	attempts_cancel_on_commit(batch, entry);
}

static void rpc_handle_job_cancel(struct director *d, const struct rpc_request *request,
				  const struct reply_target *reply, struct outbox *outbox)
{
	char prefix[JOB_REF_LEN + 1];
	struct job_entry *entry;

	if (job_request_decode(request->arguments, prefix) != OK) {
		reply_refuse(d, reply, EXIT_USAGE, "the question can not be read", outbox);
		return;
	}
	entry = job_lookup(d, prefix, reply, outbox);
	if (!entry)
		return;
	if (job_entry_is_committed(entry))
		run_cancel(d, entry, reply, outbox);
	else
		deferred_actions_add(d, entry,
				     &(struct job_action_request){.action = JOB_ACTION_CANCEL},
				     reply, outbox);
}

void deferred_actions_add(struct director *d, const struct job_entry *entry,
			  const struct job_action_request *args, const struct reply_target *reply,
			  struct outbox *outbox)
{
	if (d->wishes == DEFERRED_REQUESTS_MAX) {
		reply_refuse(d, reply, EXIT_NO_DIRECTOR, "the job is changing: ask again", outbox);
		return;
	}
	if (d->wishes == d->wishes_room) {
		d->wishes_room = d->wishes_room ? 2 * d->wishes_room : 16;
		d->wish = realloc(d->wish, d->wishes_room * sizeof(*d->wish));
		must(d->wish);
	}
	d->wish[d->wishes++] =
		(struct deferred_action){.job = entry->id, .args = *args, .reply = *reply};
}

void deferred_actions_run(struct director *d, struct outbox *outbox)
{
	uint32_t kept = 0, count = d->wishes;

	for (uint32_t i = 0; i < count; i++) {
		struct deferred_action deferred = d->wish[i];
		struct job_entry *entry = job_index_find(&d->jobs, deferred.job);

		if (!entry)
			reply_refuse(d, &deferred.reply, EXIT_ERROR, "the job is no longer known",
				     outbox);
		else if (job_entry_is_committed(entry) && deferred.args.action == JOB_ACTION_CANCEL)
			run_cancel(d, entry, &deferred.reply, outbox);
		else if (job_entry_is_committed(entry))
			run_action(d, entry, &deferred.args, &deferred.reply, outbox);
		else
			d->wish[kept++] = deferred;
	}
	must(d->wishes == count);
	d->wishes = kept;
}

/* --- the door --- */

void admission_stop(struct director *d, struct outbox *outbox)
{
	struct waiter *waiter;

	while (d->pending_submits.first) {
		struct id job = d->pending_submits.first->job;

		if (!d->pending_submits.first->calendar_name[0])
			reply_send(outbox, &d->pending_submits.first->reply, EXIT_NO_DIRECTOR,
				   (struct bytes){0}, STOPPED);
		admission_drop_pending(d, job);
		txn_reload_job(d, job);
	}
	for (uint32_t i = 0; i < d->wishes; i++)
		reply_send(outbox, &d->wish[i].reply, EXIT_NO_DIRECTOR, (struct bytes){0}, STOPPED);
	d->wishes = 0;
	for (uint32_t i = 0; i < d->doubts; i++)
		reply_send(outbox, &d->doubt[i].reply, EXIT_NO_DIRECTOR, (struct bytes){0},
			   STOPPED);
	d->doubts = 0;
	while ((waiter = waiters_take_any(&d->waiters))) {
		reply_send(outbox, &waiter->reply, EXIT_NO_DIRECTOR, (struct bytes){0}, STOPPED);
		free(waiter);
	}
}

static void rpc_handle_job_show(struct director *d, const struct rpc_request *request,
				const struct reply_target *reply, struct outbox *outbox)
{
	char prefix[JOB_REF_LEN + 1];
	struct job_entry *entry;

	if (job_request_decode(request->arguments, prefix) != OK) {
		reply_refuse(d, reply, EXIT_USAGE, "the question can not be read", outbox);
		return;
	}
	entry = job_lookup(d, prefix, reply, outbox);
	if (entry && request->method == RPC_JOB_STEPS)
		show_steps(d, reply, entry, outbox);
	else if (entry)
		show_job(d, reply, entry, outbox);
}

void rpc_dispatch_request(struct director *d, const struct event *event, struct outbox *outbox)
{
	struct reply_target reply = {.peer = event->frame.peer,
				     .purpose = event->frame.purpose,
				     .request_id = event->frame.request_id};
	struct rpc_request request;

	if (rpc_request_decode(event->frame.body, &request) != OK) {
		d->stats.malformed++;
		reply_refuse(d, &reply, EXIT_USAGE, "the call can not be read", outbox);
		return;
	}
	reply.uid = request.uid;
	if (!d->serving) {
		reply_refuse(d, &reply, EXIT_NO_DIRECTOR, STOPPED, outbox);
		return;
	}
	switch (request.method) {
	case RPC_SUBMIT:
		rpc_handle_submit(d, &request, &reply, outbox);
		break;
	case RPC_JOB_WAIT:
		rpc_handle_job_wait(d, &request, &reply, outbox);
		break;
	case RPC_JOB_CANCEL:
		rpc_handle_job_cancel(d, &request, &reply, outbox);
		break;
	case RPC_JOB_ACTION:
		rpc_handle_job_action(d, &request, &reply, outbox);
		break;
	case RPC_JOB:
	case RPC_JOB_STEPS:
		rpc_handle_job_show(d, &request, &reply, outbox);
		break;
	case RPC_JOBS:
		rpc_handle_job_list(d, &reply, request.arguments, outbox);
		break;
	case RPC_WORKERS:
		rpc_handle_worker_list(d, &reply, outbox);
		break;
	case RPC_WORKER_ADMIN:
		rpc_handle_worker_action(d, &request, &reply, outbox);
		break;
	case RPC_SWITCH_OVER:
		rpc_handle_switchover(d, &request, &reply, outbox);
		break;
	case RPC_AUDIT:
		rpc_handle_audit(d, &request, &reply, outbox);
		break;
	case RPC_DRILL:
		rpc_handle_drill(d, &request, &reply, outbox);
		break;
	case RPC_SERVICE_PUT:
	case RPC_SERVICES:
	case RPC_SERVICE:
	case RPC_SERVICE_REMOVE:
	case RPC_SERVICE_SUBMIT:
		rpc_handle_service(d, &request, &reply, outbox);
		break;
	case RPC_CALENDAR_PUT:
	case RPC_CALENDARS:
	case RPC_CALENDAR:
	case RPC_CALENDAR_REMOVE:
	case RPC_CALENDAR_PAUSE:
		rpc_handle_calendar(d, &request, &reply, outbox);
		break;
	case RPC_PLAN:
	case RPC_JOB_EXPLAIN:
	case RPC_GROUPS:
	case RPC_GROUP:
	case RPC_GROUP_SET:
	case RPC_GROUP_REMOVE:
		rpc_handle_group(d, &request, &reply, outbox);
		break;
	default:
		reply_refuse(d, &reply, EXIT_USAGE, "the director does not know this call", outbox);
		break;
	}
}
