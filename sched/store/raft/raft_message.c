/* Encoding and validation of store messages. */
#include "sched/store/raft/raft_message.h"

#include "core/base/must.h"
#include "sched/state/schema_version.h"
#include "sched/store/raft/generation.h"
#include "sched/store/raft/voters.h"

static uint32_t required_field_count(const struct raft_message *msg)
{
	switch (msg->kind) {
	case RAFT_PRE_VOTE:
	case RAFT_REQUEST_VOTE:
	case RAFT_INSTALL_SNAPSHOT_RESPONSE:
	case RAFT_HELLO_RESPONSE:
	case RAFT_HELLO:
		return 3;
	case RAFT_PRE_VOTE_RESPONSE:
	case RAFT_REQUEST_VOTE_RESPONSE:
	case RAFT_CLONE_NOTICE:
	case RAFT_LOG_REPORT:
		return 2;
	case RAFT_PROBE_RESPONSE:
		return 6;
	case RAFT_APPEND_ENTRIES_RESPONSE:
		return 4;
	case RAFT_APPEND_ENTRIES:
	case RAFT_INSTALL_SNAPSHOT:
		return 5;
	case RAFT_BOOTSTRAP_PROPOSE:
	case RAFT_LEAVE:
	case RAFT_LEAVE_RESPONSE:
	case RAFT_GENERATION:
	case RAFT_PROBE:
		return 1;
	case RAFT_TIMEOUT_NOW:
	case RAFT_BOOTSTRAP_ACCEPT:
	case RAFT_BOOTSTRAP_REJECT:
	case RAFT_BOOTSTRAP_WITHDRAW:
		return 0;
	}
	must(false);
	return 0;
}

/* Fields added after the first protocol version. They are always written, but may be absent on
 * input. */
static uint32_t optional_field_count(enum raft_message_kind kind)
{
	if (kind == RAFT_APPEND_ENTRIES_RESPONSE || kind == RAFT_BOOTSTRAP_PROPOSE)
		return 1;
	return kind == RAFT_HELLO || kind == RAFT_HELLO_RESPONSE ? 4 : 0;
}

enum { HEADER_FIELDS = 8, TIMING_FIELDS = 3, RECORD_MAX = 8192 };

bool raft_message_has_timing(enum raft_message_kind kind)
{
	return kind >= RAFT_PRE_VOTE && kind <= RAFT_APPEND_ENTRIES_RESPONSE;
}

static void encode_timing(struct pack *p, const struct raft_message_timing *timing)
{
	if (!timing->present)
		return;
	pack_u64(p, timing->clock_us);
	pack_u64(p, timing->delay_us);
	pack_array(p, timing->unhealthy_count);
	for (uint32_t i = 0; i < timing->unhealthy_count; i++)
		pack_id(p, timing->unhealthy[i]);
}

static void decode_timing(struct unpack *u, struct raft_message_timing *timing)
{
	timing->present = true;
	timing->clock_us = unpack_u64(u);
	timing->delay_us = unpack_u64(u);
	timing->unhealthy_count = unpack_array(u, 0);
	if (timing->unhealthy_count > STORE_REPLICAS_MAX) {
		unpack_fail(u, ERR_TOO_BIG);
		return;
	}
	for (uint32_t i = 0; i < timing->unhealthy_count; i++)
		timing->unhealthy[i] = unpack_id(u);
}

static void encode_payload(struct pack *p, const struct raft_message *msg)
{
	switch (msg->kind) {
	case RAFT_PRE_VOTE:
	case RAFT_REQUEST_VOTE:
		pack_u64(p, msg->vote.last_index);
		pack_u64(p, msg->vote.last_term);
		pack_bool(p, msg->vote.transfer);
		break;
	case RAFT_PRE_VOTE_RESPONSE:
	case RAFT_REQUEST_VOTE_RESPONSE:
		pack_bool(p, msg->vote_response.granted);
		pack_u64(p, msg->vote_response.requested_term);
		break;
	case RAFT_APPEND_ENTRIES:
		pack_u64(p, msg->append.prev_index);
		pack_u64(p, msg->append.prev_term);
		pack_u64(p, msg->append.commit_index);
		pack_u64(p, msg->append.round);
		pack_array(p, msg->append.count); /* the entries follow */
		break;
	case RAFT_APPEND_ENTRIES_RESPONSE:
		pack_bool(p, msg->append_response.success);
		pack_u64(p, msg->append_response.match_index);
		pack_u64(p, msg->append_response.round);
		pack_bool(p, msg->append_response.wants_snapshot);
		pack_u64(p, msg->append_response.last_index);
		break;
	case RAFT_INSTALL_SNAPSHOT:
		pack_u64(p, msg->snapshot.index);
		pack_u64(p, msg->snapshot.index_term);
		pack_u64(p, msg->snapshot.offset);
		pack_bool(p, msg->snapshot.done);
		pack_bin(p, msg->snapshot.chunk);
		break;
	case RAFT_INSTALL_SNAPSHOT_RESPONSE:
		pack_u64(p, msg->snapshot_response.index);
		pack_u64(p, msg->snapshot_response.offset);
		pack_bool(p, msg->snapshot_response.done);
		break;
	case RAFT_HELLO:
	case RAFT_HELLO_RESPONSE:
		pack_u64(p, msg->hello.replica);
		pack_bool(p, msg->hello.scheduler);
		pack_bool(p, msg->hello.is_leader);
		pack_u64(p, msg->hello.supported_schema);
		pack_u64(p, msg->hello.current_schema);
		pack_u64(p, msg->hello.commit_index);
		pack_u64(p, msg->hello.commit_term);
		break;
	case RAFT_BOOTSTRAP_PROPOSE:
		pack_array(p, msg->propose.count);
		for (uint32_t i = 0; i < msg->propose.count; i++)
			pack_id(p, msg->propose.nodes[i]);
		pack_u64(p, msg->propose.nonce);
		break;
	case RAFT_LEAVE:
		pack_bool(p, msg->leave.permanent);
		break;
	case RAFT_LEAVE_RESPONSE:
		pack_u64(p, msg->leave.result);
		break;
	case RAFT_CLONE_NOTICE:
		pack_u64(p, msg->clone.boot);
		pack_u64(p, msg->clone.nonce);
		break;
	case RAFT_GENERATION:
		pack_bin(p, msg->record);
		break;
	case RAFT_PROBE:
		pack_u64(p, msg->probe.token);
		break;
	case RAFT_PROBE_RESPONSE:
		pack_u64(p, msg->probe_response.token);
		pack_u64(p, msg->probe_response.last_index);
		pack_u64(p, msg->probe_response.last_term);
		pack_bool(p, msg->probe_response.scheduler);
		pack_bool(p, msg->probe_response.has_leader);
		pack_array(p, msg->probe_response.count);
		for (uint32_t i = 0; i < msg->probe_response.count; i++)
			pack_id(p, msg->probe_response.alive[i]);
		break;
	case RAFT_LOG_REPORT:
		pack_u64(p, msg->report.last_index);
		pack_u64(p, msg->report.last_term);
		break;
	case RAFT_TIMEOUT_NOW:
	case RAFT_BOOTSTRAP_ACCEPT:
	case RAFT_BOOTSTRAP_REJECT:
	case RAFT_BOOTSTRAP_WITHDRAW:
		break;
	}
}

enum err raft_message_encode(const struct raft_message *msg, struct buffer *out)
{
	struct pack p;

	must(msg->kind != RAFT_APPEND_ENTRIES || msg->append.count <= APPEND_ENTRIES_MAX);
	pack_init(&p, out);
	pack_array(&p, HEADER_FIELDS + required_field_count(msg) + optional_field_count(msg->kind) +
			       (msg->timing.present ? TIMING_FIELDS : 0));
	pack_u64(&p, msg->kind);
	pack_id(&p, msg->store);
	pack_u64(&p, msg->generation_tag);
	pack_id(&p, msg->from);
	pack_id(&p, msg->to);
	pack_u64(&p, msg->boot);
	pack_u64(&p, msg->nonce);
	pack_u64(&p, msg->term);
	encode_payload(&p, msg);
	if (msg->kind != RAFT_APPEND_ENTRIES)
		encode_timing(&p, &msg->timing);
	return pack_err(&p);
}

enum err raft_message_end_entries(const struct raft_message *msg, struct buffer *out)
{
	struct pack p;

	pack_init(&p, out);
	encode_timing(&p, &msg->timing);
	return pack_err(&p);
}

enum err raft_message_encode_entry(const struct raft_entry *entry, struct buffer *out)
{
	struct pack p;

	pack_init(&p, out);
	pack_array(&p, 3);
	pack_u64(&p, entry->term);
	pack_u64(&p, entry->kind);
	pack_bin(&p, entry->body);
	return pack_err(&p);
}

static struct raft_entry decode_entry(struct unpack *u)
{
	struct raft_entry entry = {0};
	uint32_t n = unpack_array(u, 3);
	uint8_t kind;

	entry.term = unpack_u64(u);
	kind = unpack_u8(u);
	entry.body = unpack_bin(u, FRAME_MAX);
	if (unpack_err(u) != OK)
		return entry;
	unpack_skip(u, n - 3);
	if (!raft_entry_is_valid(kind, entry.body) || entry.term == 0)
		unpack_fail(u, ERR_MALFORMED);
	entry.kind = (enum raft_entry_kind)kind;
	return entry;
}

struct raft_entry raft_message_next_entry(struct bytes *entries, uint64_t index)
{
	struct raft_entry entry;
	struct unpack u;

	unpack_init(&u, *entries);
	entry = decode_entry(&u);
	must(unpack_err(&u) == OK);
	entry.index = index;
	*entries = u.remaining;
	return entry;
}

/* Entry terms must not decrease, and must lie between prev_term and the leader's term. */
static void decode_entries(struct unpack *u, struct raft_message *msg)
{
	uint32_t count = unpack_array(u, 0);
	uint64_t term = msg->append.prev_term;

	if (count > APPEND_ENTRIES_MAX || msg->append.prev_index > UINT64_MAX / 2)
		unpack_fail(u, ERR_TOO_BIG);
	msg->append.count = count;
	msg->append.entries = u->remaining;
	for (uint32_t i = 0; i < count && unpack_err(u) == OK; i++) {
		struct raft_entry entry = decode_entry(u);

		if (unpack_err(u) == OK && (entry.term < term || entry.term > msg->term))
			unpack_fail(u, ERR_MALFORMED);
		term = entry.term;
	}
}

static void decode_propose(struct unpack *u, struct raft_message *msg)
{
	uint32_t count = unpack_array(u, 1);

	if (count > STORE_REPLICAS_MAX) {
		unpack_fail(u, ERR_TOO_BIG);
		return;
	}
	msg->propose.count = count;
	for (uint32_t i = 0; i < count; i++)
		msg->propose.nodes[i] = unpack_id(u);
}

static void decode_generation(struct unpack *u, struct raft_message *msg)
{
	struct generation gen;

	msg->record = unpack_bin(u, RECORD_MAX);
	if (unpack_err(u) == OK && generation_decode(msg->record, &gen) != OK)
		unpack_fail(u, ERR_MALFORMED);
}

static void decode_probe_response(struct unpack *u, struct raft_message *msg)
{
	uint32_t count;

	msg->probe_response.token = unpack_u64(u);
	msg->probe_response.last_index = unpack_u64(u);
	msg->probe_response.last_term = unpack_u64(u);
	msg->probe_response.scheduler = unpack_bool(u);
	msg->probe_response.has_leader = unpack_bool(u);
	count = unpack_array(u, 0);
	if (count > STORE_REPLICAS_MAX) {
		unpack_fail(u, ERR_TOO_BIG);
		return;
	}
	msg->probe_response.count = count;
	for (uint32_t i = 0; i < count; i++)
		msg->probe_response.alive[i] = unpack_id(u);
}

static void decode_required(struct unpack *u, struct raft_message *msg)
{
	uint8_t replica, result;

	switch (msg->kind) {
	case RAFT_PRE_VOTE:
	case RAFT_REQUEST_VOTE:
		msg->vote.last_index = unpack_u64(u);
		msg->vote.last_term = unpack_u64(u);
		msg->vote.transfer = unpack_bool(u);
		break;
	case RAFT_PRE_VOTE_RESPONSE:
	case RAFT_REQUEST_VOTE_RESPONSE:
		msg->vote_response.granted = unpack_bool(u);
		msg->vote_response.requested_term = unpack_u64(u);
		break;
	case RAFT_APPEND_ENTRIES:
		msg->append.prev_index = unpack_u64(u);
		msg->append.prev_term = unpack_u64(u);
		msg->append.commit_index = unpack_u64(u);
		msg->append.round = unpack_u64(u);
		decode_entries(u, msg);
		break;
	case RAFT_APPEND_ENTRIES_RESPONSE:
		msg->append_response.success = unpack_bool(u);
		msg->append_response.match_index = unpack_u64(u);
		msg->append_response.round = unpack_u64(u);
		msg->append_response.wants_snapshot = unpack_bool(u);
		break;
	case RAFT_INSTALL_SNAPSHOT:
		msg->snapshot.index = unpack_u64(u);
		msg->snapshot.index_term = unpack_u64(u);
		msg->snapshot.offset = unpack_u64(u);
		msg->snapshot.done = unpack_bool(u);
		msg->snapshot.chunk = unpack_bin(u, SNAPSHOT_CHUNK_MAX);
		break;
	case RAFT_INSTALL_SNAPSHOT_RESPONSE:
		msg->snapshot_response.index = unpack_u64(u);
		msg->snapshot_response.offset = unpack_u64(u);
		msg->snapshot_response.done = unpack_bool(u);
		break;
	case RAFT_HELLO:
	case RAFT_HELLO_RESPONSE:
		replica = unpack_u8(u);
		if (replica > REPLICA_PRESENT)
			unpack_fail(u, ERR_MALFORMED);
		msg->hello.replica = (enum raft_replica_state)replica;
		msg->hello.scheduler = unpack_bool(u);
		msg->hello.is_leader = unpack_bool(u);
		break;
	case RAFT_BOOTSTRAP_PROPOSE:
		decode_propose(u, msg);
		break;
	case RAFT_LEAVE:
		msg->leave.permanent = unpack_bool(u);
		break;
	case RAFT_LEAVE_RESPONSE:
		result = unpack_u8(u);
		if (result > VOTE_RELEASE_FAILED)
			unpack_fail(u, ERR_MALFORMED);
		msg->leave.result = (enum vote_release_result)result;
		break;
	case RAFT_CLONE_NOTICE:
		msg->clone.boot = unpack_u64(u);
		msg->clone.nonce = unpack_u64(u);
		break;
	case RAFT_GENERATION:
		decode_generation(u, msg);
		break;
	case RAFT_PROBE:
		msg->probe.token = unpack_u64(u);
		break;
	case RAFT_PROBE_RESPONSE:
		decode_probe_response(u, msg);
		break;
	case RAFT_LOG_REPORT:
		msg->report.last_index = unpack_u64(u);
		msg->report.last_term = unpack_u64(u);
		break;
	case RAFT_TIMEOUT_NOW:
	case RAFT_BOOTSTRAP_ACCEPT:
	case RAFT_BOOTSTRAP_REJECT:
	case RAFT_BOOTSTRAP_WITHDRAW:
		break;
	}
}

/* Returns the number of fields consumed. */
static uint32_t decode_optional(struct unpack *u, uint32_t remaining, struct raft_message *msg)
{
	if (msg->kind == RAFT_APPEND_ENTRIES_RESPONSE || msg->kind == RAFT_BOOTSTRAP_PROPOSE) {
		uint64_t value = remaining > 0 ? unpack_u64(u) : UINT64_MAX;

		*(msg->kind == RAFT_BOOTSTRAP_PROPOSE ? &msg->propose.nonce
						      : &msg->append_response.last_index) = value;
		return remaining > 0 ? 1 : 0;
	}
	msg->hello.supported_schema = remaining > 0 ? unpack_u32(u) : SCHEMA_INITIAL;
	msg->hello.current_schema = remaining > 1 ? unpack_u32(u) : SCHEMA_INITIAL;
	if (remaining < 4)
		return remaining < 2 ? remaining : 2;
	msg->hello.commit_index = unpack_u64(u);
	msg->hello.commit_term = unpack_u64(u);
	return 4;
}

static bool is_known_kind(uint8_t kind)
{
	return (kind >= RAFT_PRE_VOTE && kind <= RAFT_BOOTSTRAP_WITHDRAW) ||
	       (kind >= RAFT_LEAVE && kind <= RAFT_CLONE_NOTICE) ||
	       (kind >= RAFT_GENERATION && kind <= RAFT_LOG_REPORT);
}

enum err raft_message_decode(struct bytes body, struct raft_message *out)
{
	struct raft_message msg = {0};
	struct unpack u;
	uint32_t fields, consumed;
	uint8_t kind;

	unpack_init(&u, body);
	fields = unpack_array(&u, HEADER_FIELDS);
	kind = unpack_u8(&u);
	msg.store = unpack_id(&u);
	msg.generation_tag = unpack_u64(&u);
	msg.from = unpack_id(&u);
	msg.to = unpack_id(&u);
	msg.boot = unpack_u64(&u);
	msg.nonce = unpack_u64(&u);
	msg.term = unpack_u64(&u);
	if (!is_known_kind(kind))
		unpack_fail(&u, ERR_MALFORMED);
	if (unpack_err(&u) != OK)
		return unpack_err(&u);
	msg.kind = (enum raft_message_kind)kind;
	consumed = HEADER_FIELDS + required_field_count(&msg);
	if (consumed > fields)
		unpack_fail(&u, ERR_TRUNCATED);
	decode_required(&u, &msg);
	if (optional_field_count(msg.kind) > 0)
		consumed += decode_optional(&u, fields - consumed, &msg);
	if (raft_message_has_timing(msg.kind) && fields >= consumed + TIMING_FIELDS) {
		decode_timing(&u, &msg.timing);
		consumed += TIMING_FIELDS;
	}
	if (unpack_err(&u) == OK)
		unpack_skip(&u, fields - consumed);
	if (unpack_err(&u) == OK)
		*out = msg;
	return unpack_err(&u);
}
