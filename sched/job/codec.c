#include "sched/job/codec.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "core/base/must.h"
#include "core/base/pack.h"
#include "sched/job/parallel_steps.h"

enum {
	RECORD_VERSION = 1,
	RECORD_FIELDS = 21,
	RECORD_STEPS = 5,    /* behind them, where one of these is set */
	RECORD_PARALLEL = 1, /* behind those, while steps run beside each other */
	RECORD_ARRAY =
		8, /* behind that, of arrays and their elements, and of what was archived in vain */
	STATUS_FIELDS = 15,
	STATUS_STEPS = 3,
	STATUS_WORKER_NAME = 1,
	STATUS_PARALLEL = 1,
	STATUS_ARRAY = 1,
	KEY_FIELDS = 3,
	WORKER_FIELDS = 3, /* of the first version */
	WORKER_ADMIN_FIELDS = WORKER_FIELDS + 4,
};

static int32_t decode_i32(struct unpack *u)
{
	int64_t value = unpack_i64(u);

	if (value < INT32_MIN || value > INT32_MAX)
		unpack_fail(u, ERR_TOO_BIG);
	return unpack_err(u) == OK ? (int32_t)value : 0;
}

static uint32_t decode_below(struct unpack *u, uint32_t bound)
{
	uint32_t value = unpack_u32(u);

	if (value >= bound)
		unpack_fail(u, ERR_MALFORMED);
	return value < bound ? value : 0;
}

static enum err close_array(struct unpack *u, uint32_t count, uint32_t known)
{
	if (unpack_err(u) == OK)
		unpack_skip(u, count - known);
	if (unpack_err(u) == OK && !unpack_done(u))
		unpack_fail(u, ERR_MALFORMED);
	return unpack_err(u);
}

static bool has_step_fields(const struct job *job)
{
	return job->failed_tries || !id_is_none(job->workdir_worker) || job->workdir_attempt ||
	       job->due_us || job->step_results.len;
}

static bool has_array_fields(const struct job *job)
{
	return job->archived_unsuccessful || job_is_array(job) || job_is_element(job);
}

static void encode_progress(struct pack *p, const struct array_progress *progress)
{
	pack_u64(p, progress->next_index);
	pack_u64(p, progress->succeeded);
	pack_u64(p, progress->failed);
	pack_u64(p, progress->retried_us);
	pack_bool(p, progress->cancelled);
}

static struct array_progress decode_progress(struct unpack *u)
{
	struct array_progress progress;

	progress.next_index = unpack_u32(u);
	progress.succeeded = unpack_u32(u);
	progress.failed = unpack_u32(u);
	progress.retried_us = unpack_u64(u);
	progress.cancelled = unpack_bool(u);
	if (progress.next_index > 2 * ARRAY_INDEX_MAX)
		unpack_fail(u, ERR_MALFORMED);
	return progress;
}

/* An array that is packed already; nothing: an empty one. */
static void encode_array(struct pack *p, struct bytes packed)
{
	if (packed.len)
		pack_raw(p, packed);
	else
		pack_array(p, 0);
}

enum err job_encode(const struct job *job, struct buffer *out)
{
	struct job_spec spec = job->spec;
	bool with_array = has_array_fields(job),
	     with_parallel = with_array || job->parallel_steps.len > 0;
	bool with_steps = with_parallel || has_step_fields(job);
	uint32_t fields = RECORD_FIELDS;
	struct pack p;

	must(job->state != JOB_NONE);
	must(!job->is_step_view);
	if (job->state == JOB_DONE || job->state == JOB_CANCELLED)
		spec.exec_options.secrets = (struct bytes){0}; /* nobody needs them any more */
	fields += with_steps ? RECORD_STEPS : 0;
	fields += with_parallel ? RECORD_PARALLEL : 0;
	fields += with_array ? RECORD_ARRAY : 0;
	pack_init(&p, out);
	pack_array(&p, fields);
	pack_u64(&p, RECORD_VERSION);
	pack_id(&p, job->id);
	pack_u64(&p, job->state);
	pack_u64(&p, job->step);
	pack_u64(&p, job->attempt);
	pack_id(&p, job->worker);
	pack_u64(&p, job->worker_boot);
	pack_u64(&p, job->rejections);
	pack_u64(&p, job->uid);
	pack_u64(&p, job->submitted_us);
	pack_u64(&p, job->assigned_us);
	pack_u64(&p, job->ended_us);
	pack_array(&p, job_spec_field_count(&spec));
	job_spec_encode(&p, &spec);
	pack_i64(&p, job->exit_code);
	pack_i64(&p, job->signal);
	pack_u64(&p, job->started_us);
	pack_u64(&p, job->out_size);
	pack_u64(&p, job->err_size);
	pack_bin(&p, job->out_tail);
	pack_bin(&p, job->err_tail);
	pack_str(&p, job->reason);
	if (with_steps) {
		pack_u64(&p, job->failed_tries);
		pack_id(&p, job->workdir_worker);
		pack_u64(&p, job->workdir_attempt);
		pack_u64(&p, job->due_us);
		encode_array(&p, job->step_results);
	}
	if (with_parallel)
		encode_array(&p, job->parallel_steps);
	if (with_array) {
		pack_bool(&p, job->archived_unsuccessful);
		encode_progress(&p, &job->progress);
		pack_id(&p, job->array_id);
		pack_u64(&p, job->array_index);
	}
	return pack_err(&p);
}

enum err job_decode(struct bytes record, struct job *out)
{
	struct unpack u;
	struct job job = {0};
	uint32_t n, fields, known;

	unpack_init(&u, record);
	n = unpack_array(&u, RECORD_FIELDS);
	if (unpack_u64(&u) != RECORD_VERSION)
		unpack_fail(&u, ERR_VERSION);
	job.id = unpack_id(&u);
	job.state = (enum job_state)decode_below(&u, JOB_STATE_COUNT);
	job.step = unpack_u32(&u);
	job.attempt = unpack_u32(&u);
	job.worker = unpack_id(&u);
	job.worker_boot = unpack_u64(&u);
	job.rejections = unpack_u32(&u);
	job.uid = unpack_u32(&u);
	job.submitted_us = unpack_u64(&u);
	job.assigned_us = unpack_u64(&u);
	job.ended_us = unpack_u64(&u);
	fields = unpack_array(&u, 1);
	job_spec_decode(&u, fields, &job.spec);
	job.exit_code = decode_i32(&u);
	job.signal = decode_i32(&u);
	job.started_us = unpack_u64(&u);
	job.out_size = unpack_u64(&u);
	job.err_size = unpack_u64(&u);
	job.out_tail = unpack_bin(&u, OUTPUT_TAIL_MAX);
	job.err_tail = unpack_bin(&u, OUTPUT_TAIL_MAX);
	unpack_str(&u, job.reason, sizeof(job.reason));
	known = RECORD_FIELDS;
	if (n >= RECORD_FIELDS + RECORD_STEPS) {
		known += RECORD_STEPS;
		job.failed_tries = unpack_u32(&u);
		job.workdir_worker = unpack_id(&u);
		job.workdir_attempt = unpack_u32(&u);
		job.due_us = unpack_u64(&u);
		job.step_results = step_results_decode(&u);
	}
	if (n >= RECORD_FIELDS + RECORD_STEPS + RECORD_PARALLEL) {
		known += RECORD_PARALLEL;
		job.parallel_steps = parallel_steps_decode(&u, &job.restart_pending);
	}
	if (n >= RECORD_FIELDS + RECORD_STEPS + RECORD_PARALLEL + RECORD_ARRAY) {
		known += RECORD_ARRAY;
		job.archived_unsuccessful = unpack_bool(&u);
		job.progress = decode_progress(&u);
		job.array_id = unpack_id(&u);
		job.array_index = unpack_u32(&u);
	}
	if (job_is_array(&job) && (job_is_element(&job) || job_state_is_assigned(job.state)))
		unpack_fail(&u, ERR_MALFORMED);
	if (job.state == JOB_NONE ||
	    (job_state_is_assigned(job.state) && job.parallel_steps.len == 0 &&
	     (job.attempt == 0 || id_is_none(job.worker))))
		unpack_fail(&u, ERR_MALFORMED);
	if (unpack_err(&u) == OK &&
	    (job.step >= job_spec_step_count(&job.spec) || !parallel_block_is_valid(&job)))
		unpack_fail(&u, ERR_MALFORMED);
	if (close_array(&u, n, known) != OK)
		return unpack_err(&u);
	*out = job;
	return OK;
}

enum err submit_request_encode(const struct submit_request *request, struct buffer *out)
{
	struct pack p;

	pack_init(&p, out);
	pack_array(&p, 1 + job_spec_field_count(&request->spec));
	pack_str(&p, request->key);
	job_spec_encode(&p, &request->spec);
	return pack_err(&p);
}

enum err submit_request_decode(struct bytes body, struct submit_request *out)
{
	struct unpack u;
	struct submit_request request = {0};
	uint32_t n;

	if (body.len > JOB_TEXT_MAX)
		return ERR_TOO_BIG;
	unpack_init(&u, body);
	n = unpack_array(&u, 2);
	unpack_str(&u, request.key, sizeof(request.key));
	job_spec_decode(&u, n ? n - 1 : 0, &request.spec);
	if (close_array(&u, n, n) != OK)
		return unpack_err(&u);
	*out = request;
	return OK;
}

enum err submit_response_encode(const struct submit_response *response, struct buffer *out)
{
	struct pack p;

	pack_init(&p, out);
	pack_array(&p, 2);
	pack_id(&p, response->job);
	pack_u64(&p, response->position);
	return pack_err(&p);
}

enum err submit_response_decode(struct bytes body, struct submit_response *out)
{
	struct unpack u;
	struct submit_response response;
	uint32_t n;

	unpack_init(&u, body);
	n = unpack_array(&u, 2);
	response.job = unpack_id(&u);
	response.position = unpack_u64(&u);
	if (close_array(&u, n, 2) != OK)
		return unpack_err(&u);
	*out = response;
	return OK;
}

void idempotency_key_generate(uint64_t wall_us, const uint8_t random[16], char out[JOB_KEY_MAX + 1])
{
	size_t len = (size_t)snprintf(out, JOB_KEY_MAX + 1, "t%" PRIu64 "-", wall_us / 1000000);

	must(len > 0);
	must(len + 32 <= JOB_KEY_MAX);
	for (int i = 0; i < 16; i++, len += 2)
		snprintf(out + len, JOB_KEY_MAX + 1 - len, "%02x", random[i]);
}

bool idempotency_key_time(const char *key, uint64_t *created_us)
{
	uint64_t seconds = 0;
	const char *cursor = key + 1;

	if (key[0] != 't')
		return false;
	for (; *cursor >= '0' && *cursor <= '9' && cursor - key <= 11; cursor++)
		seconds = seconds * 10 + (uint64_t)(*cursor - '0');
	if (cursor == key + 1 || *cursor != '-' || strlen(cursor + 1) != 32 ||
	    strspn(cursor + 1, "0123456789abcdef") != 32)
		return false;
	*created_us = seconds * 1000000;
	return true;
}

enum err job_request_encode(const char *prefix, struct buffer *out)
{
	struct pack p;

	pack_init(&p, out);
	pack_array(&p, 1);
	pack_str(&p, prefix);
	return pack_err(&p);
}

enum err job_request_decode(struct bytes body, char prefix[JOB_REF_LEN + 1])
{
	struct unpack u;
	char text[JOB_REF_LEN + 1];
	uint32_t n;

	unpack_init(&u, body);
	n = unpack_array(&u, 1);
	unpack_str(&u, text, sizeof(text));
	if (close_array(&u, n, 1) != OK)
		return unpack_err(&u);
	memcpy(prefix, text, sizeof(text));
	return OK;
}

enum err job_action_request_encode(const struct job_action_request *request, struct buffer *out)
{
	struct pack p;

	pack_init(&p, out);
	pack_array(&p, 3);
	pack_str(&p, request->prefix);
	pack_u64(&p, request->action);
	pack_str(&p, request->step);
	return pack_err(&p);
}

enum err job_action_request_decode(struct bytes body, struct job_action_request *out)
{
	struct unpack u;
	struct job_action_request request;
	uint32_t n;

	unpack_init(&u, body);
	n = unpack_array(&u, 3);
	unpack_str(&u, request.prefix, sizeof(request.prefix));
	request.action = (enum job_action)decode_below(&u, JOB_ACTION_COUNT);
	unpack_str(&u, request.step, sizeof(request.step));
	if (close_array(&u, n, 3) != OK)
		return unpack_err(&u);
	*out = request;
	return OK;
}

enum err job_list_request_encode(const struct job_list_request *request, struct buffer *out)
{
	struct pack p;

	pack_init(&p, out);
	pack_array(&p, 3);
	pack_bool(&p, request->all);
	pack_u64(&p, request->limit);
	pack_bool(&p, request->failed_only);
	return pack_err(&p);
}

enum err job_list_request_decode(struct bytes body, struct job_list_request *out)
{
	struct unpack u;
	struct job_list_request request;
	uint32_t n;

	unpack_init(&u, body);
	n = unpack_array(&u, 2);
	request.all = unpack_bool(&u);
	request.limit = unpack_u32(&u);
	request.failed_only = n > 2 && unpack_bool(&u);
	if (close_array(&u, n, n > 2 ? 3 : 2) != OK)
		return unpack_err(&u);
	*out = request;
	return OK;
}

enum err job_wait_request_encode(const struct job_wait_request *request, struct buffer *out)
{
	struct pack p;

	pack_init(&p, out);
	pack_array(&p, 3);
	pack_str(&p, request->prefix);
	pack_u64(&p, request->cursor);
	pack_u64(&p, request->wait_ms);
	return pack_err(&p);
}

enum err job_wait_request_decode(struct bytes body, struct job_wait_request *out)
{
	struct unpack u;
	struct job_wait_request request;
	uint32_t n;

	unpack_init(&u, body);
	n = unpack_array(&u, 3);
	unpack_str(&u, request.prefix, sizeof(request.prefix));
	request.cursor = unpack_u64(&u);
	request.wait_ms = unpack_u32(&u);
	if (close_array(&u, n, 3) != OK)
		return unpack_err(&u);
	*out = request;
	return OK;
}

enum err job_status_encode(const struct job_status *status, struct buffer *out)
{
	struct pack p;

	pack_init(&p, out);
	pack_array(&p, STATUS_FIELDS + STATUS_STEPS + STATUS_WORKER_NAME + STATUS_PARALLEL +
			       STATUS_ARRAY);
	pack_id(&p, status->job);
	pack_u64(&p, status->state);
	pack_id(&p, status->worker);
	pack_u64(&p, status->step);
	pack_u64(&p, status->attempt);
	pack_i64(&p, status->exit_code);
	pack_i64(&p, status->signal);
	pack_str(&p, status->reason);
	pack_u64(&p, status->out_size);
	pack_u64(&p, status->err_size);
	pack_bin(&p, status->out_tail);
	pack_bin(&p, status->err_tail);
	pack_bool(&p, status->unknown);
	pack_u64(&p, status->cursor);
	pack_bool(&p, status->held);
	pack_u64(&p, status->step_count);
	encode_array(&p, status->step_results);
	encode_array(&p, status->step_names);
	pack_str(&p, status->worker_name);
	encode_array(&p, status->parallel_steps);
	pack_bool(&p, status->is_array);
	return pack_err(&p);
}

enum err job_status_decode(struct bytes body, struct job_status *out)
{
	struct unpack u;
	struct job_status status;
	uint32_t n, known;
	bool restart_pending;

	unpack_init(&u, body);
	n = unpack_array(&u, STATUS_FIELDS - 1);
	status.job = unpack_id(&u);
	status.state = (enum job_state)decode_below(&u, JOB_STATE_COUNT);
	status.worker = unpack_id(&u);
	status.step = unpack_u32(&u);
	status.attempt = unpack_u32(&u);
	status.exit_code = decode_i32(&u);
	status.signal = decode_i32(&u);
	unpack_str(&u, status.reason, sizeof(status.reason));
	status.out_size = unpack_u64(&u);
	status.err_size = unpack_u64(&u);
	status.out_tail = unpack_bin(&u, OUTPUT_TAIL_MAX);
	status.err_tail = unpack_bin(&u, OUTPUT_TAIL_MAX);
	status.unknown = unpack_bool(&u);
	status.cursor = unpack_u64(&u);
	status.held = n >= STATUS_FIELDS && unpack_bool(&u); /* the first version did not say it */
	known = n < STATUS_FIELDS ? n : STATUS_FIELDS;
	status.step_count = 1;
	status.step_results = (struct bytes){0};
	status.step_names = (struct bytes){0};
	if (n >= STATUS_FIELDS + STATUS_STEPS) {
		known += STATUS_STEPS;
		status.step_count = unpack_u32(&u);
		status.step_results = step_results_decode(&u);
		status.step_names = string_array_decode(&u, 0);
	}
	status.worker_name[0] = '\0';
	if (n >= STATUS_FIELDS + STATUS_STEPS + STATUS_WORKER_NAME) {
		known += STATUS_WORKER_NAME;
		unpack_str(&u, status.worker_name, sizeof(status.worker_name));
	}
	status.parallel_steps = (struct bytes){0};
	if (n >= STATUS_FIELDS + STATUS_STEPS + STATUS_WORKER_NAME + STATUS_PARALLEL) {
		known += STATUS_PARALLEL;
		status.parallel_steps = parallel_steps_decode(&u, &restart_pending);
	}
	status.is_array = false;
	if (n >=
	    STATUS_FIELDS + STATUS_STEPS + STATUS_WORKER_NAME + STATUS_PARALLEL + STATUS_ARRAY) {
		known += STATUS_ARRAY;
		status.is_array = unpack_bool(&u);
	}
	if (close_array(&u, n, known) != OK)
		return unpack_err(&u);
	*out = status;
	return OK;
}

const char *job_status_step_name(const struct job_status *status, uint32_t step,
				 char out[NAME_MAX_LEN + 1])
{
	struct unpack u;

	out[0] = '\0';
	unpack_init(&u, status->step_names);
	if (status->step_names.len && step < unpack_array(&u, 0)) {
		unpack_skip(&u, step);
		unpack_str(&u, out, NAME_MAX_LEN + 1);
	}
	return out;
}

/* What changes of steps beside each other while the whole stays as it is: one ends, or is to be tried again. */
static uint64_t parallel_progress(const struct job *job)
{
	struct parallel_step steps[STEPS_MAX];
	uint32_t n = job->parallel_steps.len ? parallel_steps_list(job, steps) : 0;
	uint64_t progress = 0;

	for (uint32_t i = 0; i < n; i++)
		progress += job_state_is_ended(steps[i].state) + steps[i].failed_tries;
	return progress;
}

/* state in the low byte, then the number of the attempt, the flags, the step, what became of those beside each other. */
uint64_t job_cursor(const struct job *job, bool unknown, bool held)
{
	_Static_assert(STEPS_MAX <= 1u << 8, "a step fits above the flags");
	must(job->state < JOB_STATE_COUNT);
	return (uint64_t)job->state | (uint64_t)job->attempt << 8 | (uint64_t)unknown << 40 |
	       (uint64_t)held << 41 | (uint64_t)job->step << 42 | parallel_progress(job) << 50;
}

bool job_cursor_changed(uint64_t current, uint64_t cursor)
{
	if (cursor == JOB_CURSOR_UNTIL_ENDED)
		return job_state_is_ended((enum job_state)(current & 255));
	return cursor < 256 ? (current & 255) != cursor : current != cursor;
}

enum err idempotency_record_encode(const struct idempotency_record *key, struct buffer *out)
{
	struct pack p;

	pack_init(&p, out);
	pack_array(&p, KEY_FIELDS);
	pack_id(&p, key->job);
	pack_u64(&p, key->digest);
	pack_u64(&p, key->expires_us);
	return pack_err(&p);
}

enum err idempotency_record_decode(struct bytes record, struct idempotency_record *out)
{
	struct unpack u;
	struct idempotency_record key;
	uint32_t n;

	unpack_init(&u, record);
	n = unpack_array(&u, KEY_FIELDS);
	key.job = unpack_id(&u);
	key.digest = unpack_u64(&u);
	key.expires_us = unpack_u64(&u);
	if (close_array(&u, n, KEY_FIELDS) != OK)
		return unpack_err(&u);
	*out = key;
	return OK;
}

/* FNV-1a, 64 bit: it tells a mistake from a repeat; a user who makes two equal on purpose cheats only himself. */
uint64_t idempotency_digest(struct bytes body, uint32_t uid)
{
	uint64_t hash = 0xcbf29ce484222325u;
	uint8_t uid_bytes[4];

	put_u32(uid_bytes, uid);
	for (size_t i = 0; i < sizeof(uid_bytes); i++)
		hash = (hash ^ uid_bytes[i]) * 0x100000001b3u;
	for (size_t i = 0; i < body.len; i++)
		hash = (hash ^ body.data[i]) * 0x100000001b3u;
	return hash;
}

enum err worker_record_encode(const struct worker_record *worker, struct buffer *out)
{
	struct pack p;

	pack_init(&p, out);
	pack_array(&p, WORKER_ADMIN_FIELDS);
	pack_str(&p, worker->name);
	pack_bin(&p, bytes_of(worker->machine_boot, sizeof(worker->machine_boot)));
	pack_u64(&p, worker->registered_us);
	pack_bool(&p, worker->admin.disabled);
	pack_bool(&p, worker->admin.draining);
	pack_u64(&p, worker->admin.drain_deadline_us);
	pack_u64(&p, worker->admin.restart_grace_ms);
	return pack_err(&p);
}

enum err worker_record_decode(struct bytes record, struct worker_record *out)
{
	struct unpack u;
	struct worker_record worker = {.admin = {0}};
	struct bytes boot;
	uint32_t n, known = WORKER_FIELDS;

	unpack_init(&u, record);
	n = unpack_array(&u, WORKER_FIELDS);
	unpack_str(&u, worker.name, sizeof(worker.name));
	boot = unpack_bin(&u, sizeof(worker.machine_boot));
	worker.registered_us = unpack_u64(&u);
	if (boot.len != sizeof(worker.machine_boot))
		unpack_fail(&u, ERR_MALFORMED);
	if (n >= WORKER_ADMIN_FIELDS) {
		worker.admin.disabled = unpack_bool(&u);
		worker.admin.draining = unpack_bool(&u);
		worker.admin.drain_deadline_us = unpack_u64(&u);
		worker.admin.restart_grace_ms = unpack_u32(&u);
		known = WORKER_ADMIN_FIELDS;
	}
	if (close_array(&u, n, known) != OK)
		return unpack_err(&u);
	memcpy(worker.machine_boot, boot.data, boot.len);
	*out = worker;
	return OK;
}

static const char *const prefixes[] = {
	[STATE_JOB] = "job/",
	[STATE_WORKER] = "worker/",
	[STATE_IDEMPOTENCY] = "key/",
	[STATE_ROUND_ROBIN] = "turn",
	[STATE_SCHEMA_VERSION] = "level",
	[STATE_ROLE] = "role",
	[STATE_HELD] = "held",
	[STATE_AUDIT] = "audit/",
	[STATE_SERVICE] = "service/",
	[STATE_CALENDAR] = "calendar/",
	[STATE_FIRED] = "fired/",
	[STATE_GROUP] = "group/",
	[STATE_GROUP_ROUND_ROBIN] = "turn/",
};

static struct state_key make_key(enum state_kind kind, struct bytes name)
{
	struct state_key key;
	size_t len = strlen(prefixes[kind]);

	must(len + name.len <= sizeof(key.data));
	memcpy(key.data, prefixes[kind], len);
	if (name.len)
		memcpy(key.data + len, name.data, name.len);
	key.len = len + name.len;
	return key;
}

struct state_key state_key_job(struct id job)
{
	return make_key(STATE_JOB, bytes_of(job.b, sizeof(job.b)));
}

struct state_key state_key_worker(struct id worker)
{
	return make_key(STATE_WORKER, bytes_of(worker.b, sizeof(worker.b)));
}

struct state_key state_key_idempotency(const char *key)
{
	return make_key(STATE_IDEMPOTENCY, bytes_str(key));
}

struct state_key state_key_round_robin(const char *group)
{
	return make_key(group[0] ? STATE_GROUP_ROUND_ROBIN : STATE_ROUND_ROBIN, bytes_str(group));
}

struct state_key state_key_group(const char *group)
{
	return make_key(STATE_GROUP, bytes_str(group));
}

struct state_key state_key_role(void)
{
	return make_key(STATE_ROLE, (struct bytes){0});
}

struct state_key state_key_held(void)
{
	return make_key(STATE_HELD, (struct bytes){0});
}

struct state_key state_key_audit(const uint8_t stamp[8])
{
	return make_key(STATE_AUDIT, bytes_of(stamp, 8));
}

struct state_key state_key_named(enum state_kind kind, const char *name)
{
	return make_key(kind, bytes_str(name));
}

struct bytes state_key_bytes(const struct state_key *key)
{
	return bytes_of(key->data, key->len);
}

enum state_kind state_key_kind(struct bytes key, struct bytes *name)
{
	for (enum state_kind kind = STATE_JOB; kind < STATE_KIND_COUNT; kind++) {
		size_t len = strlen(prefixes[kind]);
		bool named = prefixes[kind][len - 1] == '/';

		if (key.len < len || memcmp(key.data, prefixes[kind], len) != 0)
			continue;
		*name = bytes_of(key.data + len, key.len - len);
		if ((kind == STATE_JOB || kind == STATE_WORKER) && name->len != sizeof(struct id))
			break;
		if (kind == STATE_AUDIT && name->len != 8)
			break;
		if (named == (name->len > 0))
			return kind;
	}
	return STATE_OTHER;
}

bool state_key_find_unknown(const struct kv *map, struct bytes *key)
{
	struct bytes after = {0}, name, value;
	uint8_t end[STATE_KEY_MAX];

	while (kv_next(map, after, key, &value) == OK) {
		enum state_kind kind = state_key_kind(*key, &name);

		if (kind == STATE_OTHER)
			return true;
		after = *key;
		if (name.len == 0)
			continue;
		/* To behind all that begin alike. */
		memset(end, 0xff, sizeof(end));
		memcpy(end, prefixes[kind], strlen(prefixes[kind]));
		after = bytes_of(end, sizeof(end));
	}
	return false;
}
