/* Codecs for the messages between the director and a worker. */
#include "sched/proto/worker_protocol.h"

#include <string.h>

#include "core/base/must.h"

/* Each body is a msgpack array. An attempt takes three consecutive fields, and so does a fence
 * (store, generation, term). The counts below are the required fields. Optional fields follow them,
 * and older readers skip those. */

enum {
	FENCE_FIELDS = 3,
	ATTEMPT_FIELDS = 3,
	HELD_FIELDS = ATTEMPT_FIELDS + 1,
	ATTACH_FIELDS = 4 + FENCE_FIELDS + 3,      /* optional: schema_version to capacity */
	ATTACH_RESPONSE_FIELDS = FENCE_FIELDS + 5, /* optional: config_diff */
	ASSIGNMENT_FIELDS = FENCE_FIELDS + ATTEMPT_FIELDS + 9,
	WORKDIR_FIELDS = 2, /* run and creates_workdir; since schema version 2 */
	OWNER_FIELDS = 2,   /* owner and resources */
	USAGE_FIELDS = 2,   /* optional in a report */
	REPORT_FIELDS = 1 + ATTEMPT_FIELDS + 10,
	REPORT_ACK_FIELDS = FENCE_FIELDS + ATTEMPT_FIELDS,
	LEASE_REQUEST_FIELDS = 2,              /* optional: load, restarting */
	LEASE_GRANT_FIELDS = FENCE_FIELDS + 2, /* optional: wants_load */
	KILL_FIELDS = FENCE_FIELDS + ATTEMPT_FIELDS + 2,
	ANNOUNCE_FIELDS = FENCE_FIELDS,
};

static void encode_fence(struct pack *p, struct fence fence)
{
	pack_id(p, fence.store);
	pack_u64(p, fence.epoch.generation);
	pack_u64(p, fence.epoch.term);
}

static struct fence decode_fence(struct unpack *u)
{
	struct fence fence;

	fence.store = unpack_id(u);
	fence.epoch.generation = unpack_u64(u);
	fence.epoch.term = unpack_u64(u);
	return fence;
}

static void encode_attempt(struct pack *p, struct attempt attempt)
{
	pack_id(p, attempt.job);
	pack_u64(p, attempt.step);
	pack_u64(p, attempt.number);
}

static struct attempt decode_attempt(struct unpack *u)
{
	struct attempt attempt;

	attempt.job = unpack_id(u);
	attempt.step = unpack_u32(u);
	attempt.number = unpack_u32(u);
	if (attempt.number == 0)
		unpack_fail(u, ERR_MALFORMED);
	return attempt;
}

/* Decode an enum value below `count`. */
static uint8_t decode_enum(struct unpack *u, uint8_t count)
{
	uint8_t value = unpack_u8(u);

	must(count > 0);
	if (value >= count)
		unpack_fail(u, ERR_MALFORMED);
	return value < count ? value : 0;
}

static int32_t decode_i32(struct unpack *u)
{
	int64_t value = unpack_i64(u);

	if (value < INT32_MIN || value > INT32_MAX) {
		unpack_fail(u, ERR_TOO_BIG);
		return 0;
	}
	return (int32_t)value;
}

/* Open an array of at least `known` fields and return its length. */
static uint32_t decode_begin(struct unpack *u, struct bytes body, uint32_t known)
{
	unpack_init(u, body);
	return unpack_array(u, known);
}

/* Decode a trailing string, or set "" if it is absent. Returns `count` less the field consumed. */
static uint32_t decode_optional_string(struct unpack *u, uint32_t count, uint32_t known, char *out,
				       size_t size)
{
	out[0] = '\0';
	if (count <= known)
		return count;
	unpack_str(u, out, size);
	return count - 1;
}

enum err attach_request_encode(const struct attach_request *request, struct buffer *out)
{
	struct pack p;

	must(request->held_count <= INVENTORY_MAX);
	must(request->slots <= SLOTS_MAX);
	pack_init(&p, out);
	pack_array(&p, ATTACH_FIELDS + 6);
	pack_id(&p, request->node);
	pack_u64(&p, request->boot);
	pack_bin(&p, bytes_of(request->machine_boot, sizeof(request->machine_boot)));
	encode_fence(&p, request->highest_fence);
	pack_u64(&p, request->slots);
	pack_bool(&p, request->complete);
	pack_array(&p, request->held_count);
	for (uint32_t i = 0; i < request->held_count; i++) {
		pack_array(&p, HELD_FIELDS);
		encode_attempt(&p, request->held[i].attempt);
		pack_u64(&p, request->held[i].state);
	}
	pack_u64(&p, request->serial);
	pack_u64(&p, request->schema_version);
	pack_u64(&p, request->capabilities);
	pack_str(&p, request->shared_settings);
	pack_str(&p, request->lost_reason);
	self_test_encode(&p, &request->self_test);
	resources_encode(&p, &request->capacity);
	return pack_err(&p);
}

static void decode_held(struct unpack *u, struct held_attempt *held)
{
	uint32_t n = unpack_array(u, HELD_FIELDS);

	held->attempt = decode_attempt(u);
	held->state = (enum held_state)decode_enum(u, HELD_ENDED + 1);
	if (unpack_err(u) == OK)
		unpack_skip(u, n - HELD_FIELDS);
}

enum err attach_request_decode(struct bytes body, struct attach_request *out)
{
	struct unpack u;
	struct bytes boot;
	uint32_t n = decode_begin(&u, body, ATTACH_FIELDS);

	out->node = unpack_id(&u);
	out->boot = unpack_u64(&u);
	boot = unpack_bin(&u, sizeof(out->machine_boot));
	if (boot.len == sizeof(out->machine_boot))
		memcpy(out->machine_boot, boot.data, boot.len);
	else
		unpack_fail(&u, ERR_MALFORMED);
	out->highest_fence = decode_fence(&u);
	out->slots = unpack_u32(&u);
	out->complete = unpack_bool(&u);
	out->held_count = unpack_array(&u, 0);
	if (out->held_count > INVENTORY_MAX || out->slots > SLOTS_MAX) {
		unpack_fail(&u, ERR_TOO_BIG);
		return unpack_err(&u);
	}
	for (uint32_t i = 0; i < out->held_count && unpack_err(&u) == OK; i++)
		decode_held(&u, &out->held[i]);
	out->serial = unpack_u64(&u);
	out->schema_version = n > ATTACH_FIELDS ? unpack_u32(&u) : 1;
	n -= n > ATTACH_FIELDS;
	out->capabilities = n > ATTACH_FIELDS ? unpack_u32(&u) : 0;
	n -= n > ATTACH_FIELDS;
	n = decode_optional_string(&u, n, ATTACH_FIELDS, out->shared_settings,
				   sizeof(out->shared_settings));
	n = decode_optional_string(&u, n, ATTACH_FIELDS, out->lost_reason,
				   sizeof(out->lost_reason));
	out->self_test = (struct self_test){0};
	if (n > ATTACH_FIELDS) {
		self_test_decode(&u, &out->self_test);
		n--;
	}
	out->capacity = (struct resources){0};
	if (n > ATTACH_FIELDS) {
		resources_decode(&u, &out->capacity);
		n--;
	}
	return unpack_end(&u, n - ATTACH_FIELDS);
}

enum err attach_response_encode(const struct attach_response *response, struct buffer *out)
{
	struct pack p;

	pack_init(&p, out);
	pack_array(&p, ATTACH_RESPONSE_FIELDS + 1);
	encode_fence(&p, response->fence);
	pack_bool(&p, response->accepted);
	pack_bool(&p, response->registered);
	pack_u64(&p, response->lease_ms);
	pack_str(&p, response->reason);
	pack_u64(&p, response->serial);
	pack_str(&p, response->config_diff);
	return pack_err(&p);
}

enum err attach_response_decode(struct bytes body, struct attach_response *out)
{
	struct unpack u;
	uint32_t n = decode_begin(&u, body, ATTACH_RESPONSE_FIELDS);

	out->fence = decode_fence(&u);
	out->accepted = unpack_bool(&u);
	out->registered = unpack_bool(&u);
	out->lease_ms = unpack_u32(&u);
	unpack_str(&u, out->reason, sizeof(out->reason));
	out->serial = unpack_u64(&u);
	n = decode_optional_string(&u, n, ATTACH_RESPONSE_FIELDS, out->config_diff,
				   sizeof(out->config_diff));
	return unpack_end(&u, n - ATTACH_RESPONSE_FIELDS);
}

enum err assignment_encode(const struct assignment *assignment, struct buffer *out)
{
	const struct bytes empty_array = BYTES("\x90");
	struct pack p;

	must(assignment->attempt.number > 0);
	must(assignment->command.len > 0);
	pack_init(&p, out);
	pack_array(&p, ASSIGNMENT_FIELDS + WORKDIR_FIELDS + 2 + OWNER_FIELDS);
	encode_fence(&p, assignment->fence);
	encode_attempt(&p, assignment->attempt);
	pack_u64(&p, assignment->on_lost);
	pack_u64(&p, assignment->kill_after_ms);
	pack_u64(&p, assignment->timeout_ms);
	pack_u64(&p, assignment->max_output);
	pack_bin(&p, exec_options_any(&assignment->options) ? empty_array : assignment->command);
	pack_bin(&p, assignment->env);
	pack_str(&p, assignment->user);
	pack_str(&p, assignment->directory);
	pack_u64(&p, assignment->serial);
	pack_u64(&p, assignment->run);
	pack_bool(&p, assignment->creates_workdir);
	exec_options_encode(&p, &assignment->options, assignment->command);
	pack_bool(&p, assignment->noop);
	pack_str(&p, assignment->owner);
	resource_set_encode(&p, &assignment->resources);
	return pack_err(&p);
}

/* Check that `packed` is exactly one array of strings. The worker builds argv and the environment
 * from it without checking again. */
static void validate_string_array(struct unpack *u, struct bytes packed, uint32_t min_count)
{
	struct unpack inner;
	uint32_t n;

	unpack_init(&inner, packed);
	n = unpack_array(&inner, min_count);
	if (n < min_count || n > (min_count > 0 ? JOB_ARGUMENTS_MAX : ARGV_MAX)) {
		unpack_fail(u, ERR_MALFORMED);
		return;
	}
	for (uint32_t i = 0; i < n && unpack_err(&inner) == OK; i++)
		(void)unpack_text(&inner, JOB_TEXT_MAX);
	if (!unpack_done(&inner))
		unpack_fail(u, ERR_MALFORMED);
}

enum err assignment_decode(struct bytes body, struct assignment *out)
{
	struct unpack u;
	uint32_t n = decode_begin(&u, body, ASSIGNMENT_FIELDS), known = ASSIGNMENT_FIELDS;

	out->fence = decode_fence(&u);
	out->attempt = decode_attempt(&u);
	out->on_lost = (enum on_lost)decode_enum(&u, ON_LOST_HOLD + 1);
	out->kill_after_ms = unpack_u32(&u);
	out->timeout_ms = unpack_u64(&u);
	out->max_output = unpack_u64(&u);
	out->command = unpack_bin(&u, JOB_SIZE_MAX);
	out->env = unpack_bin(&u, JOB_RECORD_MAX);
	unpack_str(&u, out->user, sizeof(out->user));
	unpack_str(&u, out->directory, sizeof(out->directory));
	out->serial = unpack_u64(&u);
	out->run = 0;
	out->creates_workdir = false;
	if (n >= ASSIGNMENT_FIELDS + WORKDIR_FIELDS) {
		out->run = unpack_u32(&u);
		out->creates_workdir = unpack_bool(&u);
		known += WORKDIR_FIELDS;
	}
	out->options = (struct exec_options){0};
	if (n > ASSIGNMENT_FIELDS + WORKDIR_FIELDS) {
		struct bytes legacy_command = out->command;
		exec_options_decode(&u, &out->options, &out->command);
		if (exec_options_any(&out->options) && legacy_command.len != 1)
			unpack_fail(&u, ERR_MALFORMED);
		known++;
	}
	out->noop = n > ASSIGNMENT_FIELDS + WORKDIR_FIELDS + 1 && unpack_bool(&u);
	known += n > ASSIGNMENT_FIELDS + WORKDIR_FIELDS + 1;
	out->owner[0] = '\0';
	out->resources.count = 0;
	if (n >= known + OWNER_FIELDS) {
		unpack_str(&u, out->owner, sizeof(out->owner));
		resource_set_decode(&u, &out->resources);
		known += OWNER_FIELDS;
	}
	if (unpack_err(&u) == OK) {
		validate_string_array(&u, out->command, 1);
		validate_string_array(&u, out->env, 0);
	}
	return unpack_end(&u, n - known);
}

enum err attempt_report_encode(const struct attempt_report *report, struct buffer *out)
{
	const bool with_usage = report->usage.cpu_us || report->usage.peak_memory;
	struct pack p;

	must(report->out_tail.len <= OUTPUT_TAIL_MAX);
	must(report->err_tail.len <= OUTPUT_TAIL_MAX);
	pack_init(&p, out);
	pack_array(&p, with_usage ? REPORT_FIELDS + USAGE_FIELDS : REPORT_FIELDS);
	pack_id(&p, report->node);
	encode_attempt(&p, report->attempt);
	pack_u64(&p, report->kind);
	pack_i64(&p, report->code);
	pack_i64(&p, report->signal);
	pack_u64(&p, report->started_wall_us);
	pack_u64(&p, report->ended_wall_us);
	pack_u64(&p, report->out_size);
	pack_u64(&p, report->err_size);
	pack_bin(&p, report->out_tail);
	pack_bin(&p, report->err_tail);
	pack_str(&p, report->reason);
	if (with_usage) {
		pack_u64(&p, report->usage.cpu_us);
		pack_u64(&p, report->usage.peak_memory);
	}
	return pack_err(&p);
}

enum err attempt_report_decode(struct bytes body, struct attempt_report *out)
{
	struct unpack u;
	uint32_t n = decode_begin(&u, body, REPORT_FIELDS);

	out->node = unpack_id(&u);
	out->attempt = decode_attempt(&u);
	out->kind = (enum report_kind)decode_enum(&u, REPORT_IDLE_WORKDIR + 1);
	out->code = decode_i32(&u);
	out->signal = decode_i32(&u);
	out->started_wall_us = unpack_u64(&u);
	out->ended_wall_us = unpack_u64(&u);
	out->out_size = unpack_u64(&u);
	out->err_size = unpack_u64(&u);
	out->out_tail = unpack_bin(&u, OUTPUT_TAIL_MAX);
	out->err_tail = unpack_bin(&u, OUTPUT_TAIL_MAX);
	unpack_str(&u, out->reason, sizeof(out->reason));
	out->end_reason = end_reason_decode(out->reason);
	out->usage = (struct resource_usage){0};
	if (n >= REPORT_FIELDS + USAGE_FIELDS) {
		out->usage.cpu_us = unpack_u64(&u);
		out->usage.peak_memory = unpack_u64(&u);
		n -= USAGE_FIELDS;
	}
	return unpack_end(&u, n - REPORT_FIELDS);
}

enum err report_ack_encode(const struct report_ack *ack, struct buffer *out)
{
	struct pack p;

	pack_init(&p, out);
	pack_array(&p, REPORT_ACK_FIELDS + 1);
	encode_fence(&p, ack->fence);
	encode_attempt(&p, ack->attempt);
	pack_bool(&p, ack->release_workdir);
	return pack_err(&p);
}

enum err report_ack_decode(struct bytes body, struct report_ack *out)
{
	struct unpack u;
	uint32_t n = decode_begin(&u, body, REPORT_ACK_FIELDS);

	out->fence = decode_fence(&u);
	out->attempt = decode_attempt(&u);
	out->release_workdir = n > REPORT_ACK_FIELDS && unpack_bool(&u);
	return unpack_end(&u, n - REPORT_ACK_FIELDS - (n > REPORT_ACK_FIELDS));
}

enum err lease_request_encode(const struct lease_request *request, struct buffer *out)
{
	struct pack p;

	pack_init(&p, out);
	pack_array(&p, LEASE_REQUEST_FIELDS + 2);
	pack_id(&p, request->node);
	pack_u64(&p, request->sent_us);
	pack_u64(&p, request->load);
	pack_bool(&p, request->restarting);
	return pack_err(&p);
}

enum err lease_request_decode(struct bytes body, struct lease_request *out)
{
	struct unpack u;
	uint32_t n = decode_begin(&u, body, LEASE_REQUEST_FIELDS);

	out->node = unpack_id(&u);
	out->sent_us = unpack_u64(&u);
	out->load = n > LEASE_REQUEST_FIELDS ? unpack_u32(&u) : 0;
	n -= n > LEASE_REQUEST_FIELDS;
	out->restarting = n > LEASE_REQUEST_FIELDS && unpack_bool(&u);
	n -= n > LEASE_REQUEST_FIELDS;
	return unpack_end(&u, n - LEASE_REQUEST_FIELDS);
}

enum err lease_grant_encode(const struct lease_grant *grant, struct buffer *out)
{
	struct pack p;

	pack_init(&p, out);
	pack_array(&p, LEASE_GRANT_FIELDS + 1);
	encode_fence(&p, grant->fence);
	pack_u64(&p, grant->sent_us);
	pack_u64(&p, grant->lease_ms);
	pack_bool(&p, grant->wants_load);
	return pack_err(&p);
}

enum err lease_grant_decode(struct bytes body, struct lease_grant *out)
{
	struct unpack u;
	uint32_t n = decode_begin(&u, body, LEASE_GRANT_FIELDS);

	out->fence = decode_fence(&u);
	out->sent_us = unpack_u64(&u);
	out->lease_ms = unpack_u32(&u);
	out->wants_load = n > LEASE_GRANT_FIELDS && unpack_bool(&u);
	return unpack_end(&u, n - LEASE_GRANT_FIELDS - (n > LEASE_GRANT_FIELDS));
}

enum err kill_request_encode(const struct kill_request *request, struct buffer *out)
{
	struct pack p;

	pack_init(&p, out);
	pack_array(&p, KILL_FIELDS);
	encode_fence(&p, request->fence);
	encode_attempt(&p, request->attempt);
	pack_bool(&p, request->force);
	pack_str(&p, request->reason);
	return pack_err(&p);
}

enum err kill_request_decode(struct bytes body, struct kill_request *out)
{
	struct unpack u;
	uint32_t n = decode_begin(&u, body, KILL_FIELDS);

	out->fence = decode_fence(&u);
	out->attempt = decode_attempt(&u);
	out->force = unpack_bool(&u);
	unpack_str(&u, out->reason, sizeof(out->reason));
	return unpack_end(&u, n - KILL_FIELDS);
}

enum err director_announce_encode(const struct director_announce *announce, struct buffer *out)
{
	struct pack p;

	pack_init(&p, out);
	pack_array(&p, ANNOUNCE_FIELDS);
	encode_fence(&p, announce->fence);
	return pack_err(&p);
}

enum err director_announce_decode(struct bytes body, struct director_announce *out)
{
	struct unpack u;
	uint32_t n = decode_begin(&u, body, ANNOUNCE_FIELDS);

	out->fence = decode_fence(&u);
	return unpack_end(&u, n - ANNOUNCE_FIELDS);
}
