/* Codec and framing for messages between the agent and the keeper. */
#include "sched/proto/keeper_protocol.h"

#include <string.h>

#include "core/base/must.h"

/* Required fields after the message type. An attempt takes three consecutive fields. */
enum {
	ATTEMPT_FIELDS = 3,
	LIST_FIELDS = 1, /* the agent's version */
	LEASE_FIELDS = 2,
	SPAWN_FIELDS = ATTEMPT_FIELDS + 11,
	KILL_FIELDS = ATTEMPT_FIELDS + 2,
	ACK_FIELDS = ATTEMPT_FIELDS, /* also for OUTPUT */
	FOLLOW_FIELDS = ATTEMPT_FIELDS + 2,
	RUNNING_FIELDS = ATTEMPT_FIELDS + 1,
	LIST_END_FIELDS = 5,
	REFUSED_FIELDS = ATTEMPT_FIELDS + 1,
	EXITED_FIELDS = ATTEMPT_FIELDS + 7,
	FRAME_HEADER_SIZE = 4,
};

static uint32_t required_fields(enum keeper_message_type type)
{
	switch (type) {
	case KEEPER_LIST:
		return LIST_FIELDS;
	case KEEPER_LEASE:
		return LEASE_FIELDS;
	case KEEPER_SPAWN:
		return SPAWN_FIELDS;
	case KEEPER_KILL:
		return KILL_FIELDS;
	case KEEPER_ACK:
	case KEEPER_OUTPUT:
		return ACK_FIELDS;
	case KEEPER_FOLLOW:
		return FOLLOW_FIELDS;
	case KEEPER_RUNNING:
	case KEEPER_SPAWNED:
		return RUNNING_FIELDS;
	case KEEPER_LIST_END:
		return LIST_END_FIELDS;
	case KEEPER_REFUSED:
		return REFUSED_FIELDS;
	case KEEPER_EXITED:
		return EXITED_FIELDS;
	}
	return UINT32_MAX;
}

/* The number of trailing fields that an older peer may omit. */
static uint32_t optional_fields(enum keeper_message_type type)
{
	return type == KEEPER_SPAWN || type == KEEPER_LIST_END || type == KEEPER_EXITED ? 3 : 0;
}

static bool has_attempt(enum keeper_message_type type)
{
	return type != KEEPER_LIST && type != KEEPER_LEASE && type != KEEPER_LIST_END;
}

static void encode_spawn(struct pack *p, const struct keeper_message *message)
{
	pack_u64(p, message->spawn.on_lost);
	pack_u64(p, message->spawn.kill_after_ms);
	pack_u64(p, message->spawn.timeout_ms);
	pack_u64(p, message->spawn.max_output);
	pack_raw(p,
		 exec_options_any(&message->spawn.options) ? BYTES("\x90") : message->spawn.argv);
	pack_raw(p, message->spawn.env);
	pack_str(p, message->spawn.directory);
	pack_str(p, message->spawn.user);
	pack_str(p, message->spawn.out_path);
	pack_str(p, message->spawn.err_path);
	pack_bool(p, message->spawn.create_workdir);
	exec_options_encode(p, &message->spawn.options, message->spawn.argv);
	pack_bool(p, message->spawn.require_workdir);
	pack_str(p, message->spawn.isolated_owner);
}

static void encode_exited(struct pack *p, const struct keeper_message *message)
{
	pack_i64(p, message->exited.code);
	pack_i64(p, message->exited.signal);
	pack_u64(p, message->exited.started_wall_us);
	pack_u64(p, message->exited.ended_wall_us);
	pack_u64(p, message->exited.out_size);
	pack_u64(p, message->exited.err_size);
	pack_str(p, message->exited.reason);
	pack_bool(p, message->exited.clean);
	pack_u64(p, message->exited.cpu_us);
	pack_u64(p, message->exited.peak_memory);
}

static void encode_payload(struct pack *p, const struct keeper_message *message)
{
	switch (message->type) {
	case KEEPER_LIST:
		pack_u64(p, KEEPER_VERSION);
		break;
	case KEEPER_LEASE:
		pack_u64(p, message->lease.expires_us);
		pack_u64(p, message->lease.lease_ms);
		break;
	case KEEPER_SPAWN:
		encode_spawn(p, message);
		break;
	case KEEPER_KILL:
		pack_bool(p, message->kill.force);
		pack_str(p, message->kill.reason);
		break;
	case KEEPER_ACK:
	case KEEPER_OUTPUT:
		break;
	case KEEPER_FOLLOW:
		pack_u64(p, message->follow.out_size);
		pack_u64(p, message->follow.err_size);
		break;
	case KEEPER_RUNNING:
	case KEEPER_SPAWNED:
		pack_i64(p, message->running.pid);
		break;
	case KEEPER_LIST_END:
		pack_u64(p, message->list_end.version);
		pack_u64(p, message->list_end.started_us);
		pack_u64(p, message->list_end.lease_expires_us);
		pack_u64(p, message->list_end.count);
		pack_i64(p, message->list_end.pid);
		pack_u64(p, message->list_end.capabilities);
		self_test_encode(p, &message->list_end.self_test);
		self_test_encode(p, &message->list_end.isolation_test);
		break;
	case KEEPER_REFUSED:
		pack_str(p, message->refused.reason);
		break;
	case KEEPER_EXITED:
		encode_exited(p, message);
		break;
	}
}

enum err keeper_message_encode(const struct keeper_message *message, struct buffer *out)
{
	const size_t start_len = out->len;
	struct pack p;

	must(required_fields(message->type) != UINT32_MAX);
	pack_init(&p, out);
	pack_array(&p, 1 + required_fields(message->type) + optional_fields(message->type));
	pack_u64(&p, message->type);
	if (has_attempt(message->type)) {
		pack_id(&p, message->attempt.job);
		pack_u64(&p, message->attempt.step);
		pack_u64(&p, message->attempt.number);
	}
	encode_payload(&p, message);
	if (pack_err(&p) != OK)
		out->len = start_len;
	return pack_err(&p);
}

static const char *decode_string(struct unpack *u, struct keeper_message *out, uint32_t slot)
{
	must(slot < sizeof(out->text) / sizeof(out->text[0]));
	unpack_str(u, out->text[slot], sizeof(out->text[slot]));
	return out->text[slot];
}

static int32_t decode_i32(struct unpack *u)
{
	int64_t value = unpack_i64(u);

	if (value >= INT32_MIN && value <= INT32_MAX)
		return (int32_t)value;
	unpack_fail(u, ERR_TOO_BIG);
	return 0;
}

/* Validate an array of at least `min_count` strings and return it still encoded. */
static struct bytes decode_string_array(struct unpack *u, uint32_t min_count)
{
	const struct bytes start = u->remaining;
	uint32_t count = unpack_array(u, min_count);

	if (count > JOB_ARGUMENTS_MAX)
		unpack_fail(u, ERR_TOO_BIG);
	for (uint32_t i = 0; i < count && unpack_err(u) == OK; i++)
		(void)unpack_text(u, JOB_TEXT_MAX);
	if (unpack_err(u) != OK)
		return (struct bytes){0};
	return bytes_of(start.data, start.len - u->remaining.len);
}

static void decode_spawn(struct unpack *u, struct keeper_message *out)
{
	uint8_t on_lost = unpack_u8(u);

	if (on_lost > ON_LOST_HOLD)
		unpack_fail(u, ERR_MALFORMED);
	out->spawn.on_lost = on_lost <= ON_LOST_HOLD ? (enum on_lost)on_lost : ON_LOST_RESTART;
	out->spawn.kill_after_ms = unpack_u32(u);
	out->spawn.timeout_ms = unpack_u64(u);
	out->spawn.max_output = unpack_u64(u);
	/* empty if the options carry the command */
	out->spawn.argv = decode_string_array(u, 0);
	out->spawn.env = decode_string_array(u, 0);
	out->spawn.directory = decode_string(u, out, 0);
	out->spawn.user = decode_string(u, out, 1);
	out->spawn.out_path = decode_string(u, out, 2);
	out->spawn.err_path = decode_string(u, out, 3);
	out->spawn.create_workdir = unpack_bool(u);
	if (out->spawn.directory[0] != '/' || out->spawn.out_path[0] != '/' ||
	    out->spawn.err_path[0] != '/')
		unpack_fail(u, ERR_MALFORMED);
}

static void decode_options(struct unpack *u, struct keeper_message *out)
{
	struct bytes command = {0};
	struct unpack inner;

	exec_options_decode(u, &out->spawn.options, &command);
	if (unpack_err(u) != OK || command.len == 0)
		return;
	unpack_init(&inner, command);
	if (out->spawn.argv.len != 1)
		unpack_fail(u, ERR_MALFORMED);
	out->spawn.argv = decode_string_array(&inner, 1);
	if (!unpack_done(&inner))
		unpack_fail(u, ERR_MALFORMED);
}

/* Decode the optional fields among the `remaining` ones. Returns how many were consumed. */
static uint32_t decode_optional_fields(struct unpack *u, struct keeper_message *out,
				       uint32_t remaining)
{
	const uint32_t known = optional_fields(out->type);

	if (out->type == KEEPER_LIST_END) {
		out->list_end.capabilities = remaining ? unpack_u32(u) : 0;
		out->list_end.self_test = (struct self_test){0};
		if (remaining > 1)
			self_test_decode(u, &out->list_end.self_test);
		out->list_end.isolation_test = (struct self_test){0};
		if (remaining > 2)
			self_test_decode(u, &out->list_end.isolation_test);
	}
	if (out->type == KEEPER_EXITED) {
		out->exited.clean = remaining && unpack_bool(u);
		out->exited.cpu_us = remaining > 1 ? unpack_u64(u) : 0;
		out->exited.peak_memory = remaining > 2 ? unpack_u64(u) : 0;
	}
	if (out->type == KEEPER_SPAWN) {
		out->spawn.options = (struct exec_options){0};
		if (remaining)
			decode_options(u, out);
		if (unpack_err(u) == OK && out->spawn.argv.len <= 1)
			unpack_fail(u, ERR_MALFORMED);
		out->spawn.require_workdir = remaining > 1 && unpack_bool(u);
		out->spawn.isolated_owner[0] = '\0';
		if (remaining > 2)
			unpack_str(u, out->spawn.isolated_owner, sizeof(out->spawn.isolated_owner));
	}
	return remaining < known ? remaining : known;
}

static void decode_exited(struct unpack *u, struct keeper_message *out)
{
	out->exited.code = decode_i32(u);
	out->exited.signal = decode_i32(u);
	out->exited.started_wall_us = unpack_u64(u);
	out->exited.ended_wall_us = unpack_u64(u);
	out->exited.out_size = unpack_u64(u);
	out->exited.err_size = unpack_u64(u);
	out->exited.reason = decode_string(u, out, 0);
	out->exited.end_reason = end_reason_decode(out->exited.reason);
}

static void decode_payload(struct unpack *u, struct keeper_message *out)
{
	switch (out->type) {
	case KEEPER_LIST:
		(void)unpack_u32(u);
		break;
	case KEEPER_LEASE:
		out->lease.expires_us = unpack_u64(u);
		out->lease.lease_ms = unpack_u32(u);
		break;
	case KEEPER_SPAWN:
		decode_spawn(u, out);
		break;
	case KEEPER_KILL:
		out->kill.force = unpack_bool(u);
		out->kill.reason = decode_string(u, out, 0);
		break;
	case KEEPER_ACK:
	case KEEPER_OUTPUT:
		break;
	case KEEPER_FOLLOW:
		out->follow.out_size = unpack_u64(u);
		out->follow.err_size = unpack_u64(u);
		break;
	case KEEPER_RUNNING:
	case KEEPER_SPAWNED:
		out->running.pid = decode_i32(u);
		break;
	case KEEPER_LIST_END:
		out->list_end.version = unpack_u32(u);
		out->list_end.started_us = unpack_u64(u);
		out->list_end.lease_expires_us = unpack_u64(u);
		out->list_end.count = unpack_u32(u);
		out->list_end.pid = decode_i32(u);
		break;
	case KEEPER_REFUSED:
		out->refused.reason = decode_string(u, out, 0);
		out->refused.end_reason = end_reason_decode(out->refused.reason);
		break;
	case KEEPER_EXITED:
		decode_exited(u, out);
		break;
	}
}

enum err keeper_message_decode(struct bytes body, struct keeper_message *out)
{
	struct unpack u;

	unpack_init(&u, body);
	uint32_t count = unpack_array(&u, 1);
	uint8_t type = unpack_u8(&u);
	if (unpack_err(&u) != OK)
		return unpack_err(&u);
	out->type = (enum keeper_message_type)type;
	uint32_t known = required_fields(out->type);
	if (known == UINT32_MAX)
		return ERR_VERSION;
	if (count < 1 + known)
		return ERR_MALFORMED;
	if (has_attempt(out->type)) {
		out->attempt.job = unpack_id(&u);
		out->attempt.step = unpack_u32(&u);
		out->attempt.number = unpack_u32(&u);
		if (out->attempt.number == 0)
			unpack_fail(&u, ERR_MALFORMED);
	}
	decode_payload(&u, out);
	known += decode_optional_fields(&u, out, count - 1 - known);
	return unpack_end(&u, count - 1 - known);
}

enum err keeper_frame_encode(struct bytes body, struct buffer *out)
{
	uint8_t header[FRAME_HEADER_SIZE];
	const size_t start_len = out->len;

	must(body.len > 0);
	must(body.len <= KEEPER_FRAME_MAX);
	put_u32(header, (uint32_t)body.len);
	enum err err = buffer_append(out, bytes_of(header, sizeof(header)));
	if (err == OK)
		err = buffer_append(out, body);
	if (err != OK)
		out->len = start_len;
	return err;
}

enum err keeper_frame_decode(struct bytes in, struct bytes *body, size_t *consumed)
{
	if (in.len < FRAME_HEADER_SIZE)
		return ERR_TRUNCATED;
	uint32_t len = get_u32(in.data);
	if (len == 0)
		return ERR_MALFORMED;
	if (len > KEEPER_FRAME_MAX)
		return ERR_TOO_BIG;
	if (in.len - FRAME_HEADER_SIZE < len)
		return ERR_TRUNCATED;
	*body = bytes_of(in.data + FRAME_HEADER_SIZE, len);
	*consumed = FRAME_HEADER_SIZE + (size_t)len;
	return OK;
}
