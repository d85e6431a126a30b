/* Codec and framing for messages between the agent and the keeper. */
#include "sched/shared/proto/messages/keeper_protocol.h"

#include "core/base/must.h"
#include "sched/shared/proto/protocol_fields.h"
#include "sched/shared/proto/released_texts.h"

enum { FRAME_HEADER_SIZE = 4 };

/* With options, the command travels among them, and this field is empty. */
static void pack_argv(struct pack *p, const struct keeper_message *message)
{
	pack_raw(p,
		 exec_options_any(&message->spawn.options) ? BYTES("\x90") : message->spawn.argv);
}

static void unpack_argv(struct unpack *u, struct keeper_message *out)
{
	out->spawn.argv = unpack_strings(u, 0, JOB_ARGUMENTS_MAX);
	out->spawn.options = (struct exec_options){0}; /* they are optional */
}

static void unpack_options(struct unpack *u, struct keeper_message *out)
{
	struct bytes command = {0};

	exec_options_decode(u, &out->spawn.options, &command);
	if (unpack_err(u) != OK || command.len == 0)
		return;
	struct unpack inner = unpack_of(command);
	if (out->spawn.argv.len != 1)
		unpack_fail(u, ERR_MALFORMED);
	out->spawn.argv = unpack_strings(&inner, 1, JOB_ARGUMENTS_MAX);
	if (!unpack_done(&inner))
		unpack_fail(u, ERR_MALFORMED);
}

CODEC_TYPE(argv, struct keeper_message, pack_argv, unpack_argv);
CODEC_ADAPTERS(options, struct keeper_message,
	       exec_options_encode(p, &value->spawn.options, value->spawn.argv),
	       unpack_options(u, value));
CODEC_ADAPTERS(strings, struct bytes, pack_raw(p, *value),
	       *value = unpack_strings(u, 0, JOB_ARGUMENTS_MAX));

#define FIELD_TYPE FIELD_ENUM(type, UINT8_MAX + 1)

CODEC_TABLE(list, keeper_message,
	    FIELD_TYPE,
	    FIELD_IGNORED(KEEPER_VERSION),
	    FIELDS_IF_SET(FIELD_BOOL(may_replace)),
	    FIELDS_IF_SET(FIELD_BOOL(wants_status)));

CODEC_TABLE(unreachable, keeper_message, FIELD_TYPE, FIELD_STR_POINTER(problem, text[0]));
CODEC_TABLE(attempt_only, keeper_message, FIELD_TYPE, FIELDS_ATTEMPT(attempt));

CODEC_TABLE(timeout, keeper_message,
	    FIELD_TYPE,
	    FIELDS_ATTEMPT(attempt),
	    FIELD_U64(timeout_ms),
	    FIELDS_IF_SET(FIELD_U64(timeout_serial)));

CODEC_TABLE(timeout_reply, keeper_message,
	    FIELD_TYPE,
	    FIELDS_ATTEMPT(attempt),
	    FIELD_U64(timeout_serial),
	    FIELD_BOOL(is_too_late));

CODEC_TABLE(lease, keeper_message,
	    FIELD_TYPE,
	    FIELD_U64(lease.expires_us),
	    FIELD_U32(lease.lease_ms),
	    FIELDS_IF_SET(FIELD_U64(lease.terms_from_us), FIELDS_LEASE_TERMS(lease.terms)),
	    FIELDS_IF_SET(FIELD_U32(lease.terms.own_extension_ms)));

CODEC_TABLE(terms_applied, keeper_message, FIELD_TYPE, FIELD_U64(lease.terms_from_us));

CODEC_TABLE(spawn, keeper_message,
	    FIELD_TYPE,
	    FIELDS_ATTEMPT(attempt),
	    FIELD_ENUM(spawn.on_lost, ON_LOST_HOLD + 1),
	    FIELD_U32(spawn.kill_after_ms),
	    FIELD_U64(spawn.timeout_ms),
	    FIELD_U64(spawn.max_output),
	    FIELD_OF_MESSAGE(argv),
	    FIELD_CUSTOM(spawn.env, strings),
	    FIELD_STR_POINTER(spawn.directory, text[0]),
	    FIELD_STR_POINTER(spawn.user, text[1]),
	    FIELD_STR_POINTER(spawn.out_path, text[2]),
	    FIELD_STR_POINTER(spawn.err_path, text[3]),
	    FIELD_BOOL(spawn.create_workdir),
	    FIELDS_OPTIONAL(FIELD_OF_MESSAGE(options)),
	    FIELDS_OPTIONAL(FIELD_BOOL(spawn.require_workdir)),
	    FIELDS_OPTIONAL(FIELD_STR(spawn.isolated_owner)),
	    FIELDS_IF_SET(FIELD_BIN(spawn.launch_order, KEEPER_FRAME_MAX)),
	    FIELDS_IF_SET(FIELD_U64(spawn.denied_gpus)),
	    FIELDS_IF_SET(FIELD_U32(spawn.min_grace_ms)),
	    FIELDS_IF_SET(FIELD_BOOL(spawn.is_timeout_changed), FIELD_U64(spawn.first_timeout_ms)),
	    FIELDS_IF_SET(FIELD_U64(spawn.tmpdir_key)),
	    FIELDS_IF_SET(FIELD_BOOL(spawn.is_early)),
	    FIELDS_IF_SET(FIELD_STR(spawn.label.owner), FIELD_STR(spawn.label.name)),
	    FIELDS_IF_SET(FIELD_BOOL(spawn.fails_in_shortage)),
	    FIELDS_IF_SET(FIELD_U64(spawn.spool_max)),
	    FIELDS_IF_SET(FIELDS_OWN_LEASE(spawn.own_lease)),
	    FIELDS_IF_SET(FIELD_STR(spawn.cache.s)));

CODEC_TABLE(parts, keeper_message, FIELD_TYPE, FIELDS_ATTEMPT(attempt), FIELD_U32(part_count));

static bool kill_needs_reason(const void *message)
{
	const struct keeper_message *m = message;

	return released_text_needs_reason(m->kill.end_reason, m->kill.reason);
}

CODEC_TABLE(kill, keeper_message,
	    FIELD_TYPE,
	    FIELDS_ATTEMPT(attempt),
	    FIELD_BOOL(kill.force),
	    FIELD_STR_POINTER(kill.reason, text[0]),
	    FIELDS_IF(kill_needs_reason, FIELD_ENUM(kill.end_reason, END_REASON_LIMIT)));

CODEC_TABLE(follow, keeper_message,
	    FIELD_TYPE,
	    FIELDS_ATTEMPT(attempt),
	    FIELD_U64(follow.out_size),
	    FIELD_U64(follow.err_size));

CODEC_TABLE(hold, keeper_message, FIELD_TYPE, FIELDS_ATTEMPT(attempt), FIELDS_OUTPUT_HOLD(hold));

CODEC_TABLE(running, keeper_message,
	    FIELD_TYPE,
	    FIELDS_ATTEMPT(attempt),
	    FIELD_I32(running.pid),
	    FIELDS_IF_SET(FIELD_U64(running.started_wall_us)),
	    FIELDS_IF_SET(FIELD_BOOL(running.command_ended)),
	    FIELDS_IF_SET(FIELD_U64(running.lease_stop_us)),
	    FIELDS_IF_SET(FIELD_BOOL(running.is_stuck)),
	    FIELDS_IF_SET(FIELDS_OWN_LEASE(running.own_lease)),
	    FIELDS_IF_SET(FIELD_STR(running.label.owner), FIELD_STR(running.label.name)));

static bool has_launcher_test(const void *message)
{
	const struct keeper_message *list_end = message;

	return list_end->list_end.launcher_test.result != SELF_TEST_NONE;
}

CODEC_TABLE(list_end, keeper_message,
	    FIELD_TYPE,
	    FIELD_U32(list_end.version),
	    FIELD_U64(list_end.started_us),
	    FIELD_U64(list_end.lease_expires_us),
	    FIELD_U32(list_end.count),
	    FIELD_I32(list_end.pid),
	    FIELDS_OPTIONAL(FIELD_U32(list_end.capabilities)),
	    FIELDS_OPTIONAL(FIELD_CUSTOM(list_end.self_test, self_test)),
	    FIELDS_OPTIONAL(FIELD_CUSTOM(list_end.isolation_test, self_test)),
	    FIELDS_IF(has_launcher_test, FIELD_CUSTOM(list_end.launcher_test, self_test)),
	    FIELDS_IF_SET(FIELD_STR(list_end.release)),
	    FIELDS_IF_SET(FIELD_BOOL(list_end.starts_early)),
	    FIELDS_IF_SET(FIELD_BOOL(list_end.sends_status)),
	    FIELDS_IF_SET(FIELD_BOOL(list_end.holds_output)),
	    FIELDS_IF_SET(FIELD_U64(list_end.closed_gpus.plain),
			  FIELD_U64(list_end.closed_gpus.isolated)));

static bool refused_needs_reason(const void *message)
{
	const struct keeper_message *m = message;

	return released_text_needs_reason(m->refused.end_reason, m->refused.reason);
}

CODEC_TABLE(refused, keeper_message,
	    FIELD_TYPE,
	    FIELDS_ATTEMPT(attempt),
	    FIELD_STR_POINTER(refused.reason, text[0]),
	    FIELDS_IF(refused_needs_reason, FIELD_ENUM(refused.end_reason, END_REASON_LIMIT)));

CODEC_TABLE(session_refused, keeper_message,
	    FIELD_TYPE,
	    FIELD_ID(refused.session),
	    FIELD_STR_POINTER(refused.reason, text[0]));

static bool exited_needs_reason(const void *message)
{
	const struct keeper_message *m = message;

	return released_text_needs_reason(m->exited.end_reason, m->exited.reason);
}

CODEC_TABLE(exited, keeper_message,
	    FIELD_TYPE,
	    FIELDS_ATTEMPT(attempt),
	    FIELD_I32(exited.code),
	    FIELD_I32(exited.signal),
	    FIELD_U64(exited.started_wall_us),
	    FIELD_U64(exited.ended_wall_us),
	    FIELD_U64(exited.out_size),
	    FIELD_U64(exited.err_size),
	    FIELD_STR_POINTER(exited.reason, text[0]),
	    FIELDS_OPTIONAL(FIELD_BOOL(exited.clean)),
	    FIELDS_OPTIONAL(FIELD_U64(exited.cpu_us)),
	    FIELDS_OPTIONAL(FIELD_U64(exited.peak_memory)),
	    FIELDS_IF(exited_needs_reason, FIELD_ENUM(exited.end_reason, END_REASON_LIMIT)),
	    FIELDS_IF_SET(FIELD_ENUM(exited.file_fault, UINT8_MAX)),
	    FIELDS_IF_SET(FIELD_STR(exited.label.owner), FIELD_STR(exited.label.name)),
	    FIELDS_IF_SET(FIELD_BOOL(exited.setup_failed)),
	    FIELDS_IF_SET(FIELD_TEXT(exited.unpacked_directory, UNPACKED_PATH_MAX)),
	    FIELDS_IF_SET(FIELDS_OUTPUT_GAPS(exited.gaps)),
	    FIELDS_IF_SET(FIELDS_OUTPUT_WRITES(exited.gaps)),
	    FIELDS_IF_SET(FIELD_U64(exited.stored_bytes)),
	    FIELDS_IF_SET(FIELD_BIN(exited.lost_out_tail, OUTPUT_TAIL_MAX),
			  FIELD_BIN(exited.lost_err_tail, OUTPUT_TAIL_MAX)),
	    FIELDS_IF_SET(FIELD_U64(exited.cached_bytes)));

/* Returns NULL for an unknown type. */
static const struct codec_field *find_table(enum keeper_message_type type)
{
	switch (type) {
	case KEEPER_LIST:
		return list_table();
	case KEEPER_UNREACHABLE:
		return unreachable_table();
	case KEEPER_LEASE:
		return lease_table();
	case KEEPER_TERMS_APPLIED:
		return terms_applied_table();
	case KEEPER_SPAWN:
		return spawn_table();
	case KEEPER_PARTS:
		return parts_table();
	case KEEPER_KILL:
		return kill_table();
	case KEEPER_TIMEOUT:
		return timeout_table();
	case KEEPER_TIMEOUT_ANSWER:
		return timeout_reply_table();
	case KEEPER_ACK:
	case KEEPER_OUTPUT:
		return attempt_only_table();
	case KEEPER_FOLLOW:
		return follow_table();
	case KEEPER_HOLD:
		return hold_table();
	case KEEPER_RUNNING:
	case KEEPER_SPAWNED:
		return running_table();
	case KEEPER_LIST_END:
		return list_end_table();
	case KEEPER_REFUSED:
		return refused_table();
	case KEEPER_SESSION_REFUSED:
		return session_refused_table();
	case KEEPER_EXITED:
		return exited_table();
	}
	return NULL;
}

enum err keeper_message_encode(const struct keeper_message *message, struct buffer *out)
{
	const struct codec_field *table = find_table(message->type);

	must(table != NULL);
	return codec_encode(table, message, out);
}

static bool spawn_is_valid(const struct keeper_message *message)
{
	if (message->spawn.is_early && message->spawn.options.files.upload.parts_size == 0)
		return false;
	return message->spawn.argv.len > 1 && message->spawn.directory[0] == '/' &&
	       message->spawn.out_path[0] == '/' && message->spawn.err_path[0] == '/';
}

enum err keeper_message_decode(struct bytes body, struct keeper_message *out)
{
	struct unpack u;

	(void)unpack_begin(&u, body, 1);
	out->type = (enum keeper_message_type)unpack_u8(&u);
	if (unpack_err(&u) != OK)
		return unpack_err(&u);

	const struct codec_field *table = find_table(out->type);
	const enum err err = table ? codec_decode(table, body, out) : ERR_VERSION;

	if (err != OK)
		return err;
	if (out->type == KEEPER_KILL)
		out->kill.end_reason =
			released_attempt_reason(out->kill.end_reason, out->kill.reason);
	if (out->type == KEEPER_REFUSED)
		out->refused.end_reason =
			released_attempt_reason(out->refused.end_reason, out->refused.reason);
	if (out->type == KEEPER_EXITED)
		out->exited.end_reason =
			released_attempt_reason(out->exited.end_reason, out->exited.reason);
	return out->type != KEEPER_SPAWN || spawn_is_valid(out) ? OK : ERR_MALFORMED;
}

enum err keeper_frame_encode(struct bytes body, struct buffer *out)
{
	uint8_t header[FRAME_HEADER_SIZE];

	must(body.len > 0);
	must(body.len <= KEEPER_FRAME_MAX);
	put_u32(header, (uint32_t)body.len);
	struct pack p = pack_to(out);
	pack_raw(&p, bytes_of(header, sizeof(header)));
	pack_raw(&p, body);
	return pack_end(&p);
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
