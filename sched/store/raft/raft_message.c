/* Encoding and validation of store messages. */
#include "sched/store/raft/raft_message.h"

#include "core/base/codec.h"
#include "core/base/must.h"
#include "sched/shared/state/schema_version.h"
#include "sched/store/raft/generation.h"
#include "sched/store/raft/voters.h"

enum { HEADER_FIELDS = 8, RECORD_MAX = 8192 };

bool raft_message_has_timing(enum raft_message_kind kind)
{
	return kind >= RAFT_PRE_VOTE && kind <= RAFT_APPEND_ENTRIES_RESPONSE;
}

/* ---- entries ---- */

enum err raft_message_encode_entry(const struct raft_entry *entry, struct buffer *out)
{
	struct pack p = pack_message(out, 3);

	pack_u64(&p, entry->term);
	pack_u64(&p, entry->kind);
	pack_bin(&p, entry->body);
	return pack_err(&p);
}

static struct raft_entry decode_entry(struct unpack *u)
{
	struct raft_entry entry = {0};
	uint32_t n = unpack_array(u, 3);

	entry.term = unpack_u64(u);
	uint8_t kind = unpack_u8(u);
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
	struct unpack u = unpack_of(*entries);

	struct raft_entry entry = decode_entry(&u);
	must(unpack_err(&u) == OK);
	entry.index = index;
	*entries = u.remaining;
	return entry;
}

static void encode_entries(struct pack *p, const struct raft_message *msg)
{
	must(msg->append.count <= APPEND_ENTRIES_MAX);
	pack_array(p, msg->append.count);
	if (msg->append.log == NULL) {
		must((msg->append.count == 0) == (msg->append.entries.len == 0));
		if (msg->append.entries.len > 0)
			pack_raw(p, msg->append.entries);
		return;
	}
	for (uint32_t i = 0; i < msg->append.count && p->err == OK; i++) {
		struct raft_entry entry =
			log_entry_at(msg->append.log, msg->append.prev_index + 1 + i);

		p->err = raft_message_encode_entry(&entry, p->out);
	}
}

/* Entry terms must not decrease, and must lie between prev_term and the leader's term. */
static void decode_entries(struct unpack *u, struct raft_message *msg)
{
	uint32_t count = unpack_array(u, 0);
	uint64_t term = msg->append.prev_term;
	const struct bytes start = u->remaining;

	if (count > APPEND_ENTRIES_MAX || msg->append.prev_index > UINT64_MAX / 2)
		unpack_fail(u, ERR_TOO_BIG);
	msg->append.count = count;
	for (uint32_t i = 0; i < count && unpack_err(u) == OK; i++) {
		struct raft_entry entry = decode_entry(u);

		if (unpack_err(u) == OK && (entry.term < term || entry.term > msg->term))
			unpack_fail(u, ERR_MALFORMED);
		term = entry.term;
	}
	msg->append.entries = unpack_since(u, start);
}

/* ---- fields ---- */

static void encode_ids(struct pack *p, const struct id *ids, uint32_t count)
{
	pack_array(p, count);
	for (uint32_t i = 0; i < count; i++)
		pack_id(p, ids[i]);
}

/* Returns the number of ids. */
static uint32_t decode_ids(struct unpack *u, struct id *ids, uint32_t min_count, uint32_t max_count)
{
	const uint32_t count = unpack_array_in(u, min_count, max_count);

	for (uint32_t i = 0; i < count; i++)
		ids[i] = unpack_id(u);
	return count;
}

static struct bytes decode_generation(struct unpack *u)
{
	const struct bytes record = unpack_bin(u, RECORD_MAX);
	struct generation gen;

	if (unpack_err(u) == OK && generation_decode(record, &gen) != OK)
		unpack_fail(u, ERR_MALFORMED);
	return record;
}

static struct bytes decode_voters(struct unpack *u)
{
	const struct bytes encoded = unpack_bin(u, RECORD_MAX);
	struct voters set;

	if (unpack_err(u) == OK && voters_decode(encoded, &set) != OK)
		unpack_fail(u, ERR_MALFORMED);
	return encoded;
}

static bool has_voters(const void *msg)
{
	return ((const struct raft_message *)msg)->probe_response.voters.len > 0;
}

static bool is_timing_present(const void *msg)
{
	return ((const struct raft_message *)msg)->timing.present;
}

/* This is the last of the timing fields, so it also marks them as present. */
static void decode_unhealthy(struct unpack *u, struct raft_message_timing *timing)
{
	timing->unhealthy_count = decode_ids(u, timing->unhealthy, 0, STORE_REPLICAS_MAX);
	timing->present = true;
}

CODEC_TYPE(entries, struct raft_message, encode_entries, decode_entries);
CODEC_VALUE_TYPE(generation_record, struct bytes, pack_bin, decode_generation);
CODEC_VALUE_TYPE(encoded_voters, struct bytes, pack_bin, decode_voters);
CODEC_ADAPTERS(proposed_nodes, struct raft_message,
	       encode_ids(p, value->propose.nodes, value->propose.count),
	       value->propose.count = decode_ids(u, value->propose.nodes, 1, PROPOSAL_NODES_MAX));
CODEC_ADAPTERS(alive_nodes, struct raft_message,
	       encode_ids(p, value->probe_response.alive, value->probe_response.count),
	       value->probe_response.count = decode_ids(u, value->probe_response.alive, 0,
							STORE_REPLICAS_MAX));
CODEC_ADAPTERS(unhealthy_voters, struct raft_message_timing,
	       encode_ids(p, value->unhealthy, value->unhealthy_count), decode_unhealthy(u, value));

#define FIELDS_HEADER                                                                              \
	FIELD_ENUM(kind, UINT8_MAX + 1), FIELD_ID(store), FIELD_U64(generation_tag),               \
		FIELD_ID(from), FIELD_ID(to), FIELD_U64(boot), FIELD_U64(nonce), FIELD_U64(term)
#define FIELDS_TIMING                                                                              \
	FIELDS_IF(is_timing_present, FIELD_U64(timing.clock_us), FIELD_U64(timing.delay_us),       \
		  FIELD_CUSTOM(timing, unhealthy_voters))

/* ---- messages ---- */

CODEC_TABLE(vote, raft_message, FIELDS_HEADER,
	    FIELD_U64(vote.last_index),
	    FIELD_U64(vote.last_term),
	    FIELD_BOOL(vote.transfer),
	    FIELDS_TIMING);

CODEC_TABLE(vote_response, raft_message, FIELDS_HEADER,
	    FIELD_BOOL(vote_response.granted),
	    FIELD_U64(vote_response.requested_term),
	    FIELDS_TIMING);

CODEC_TABLE(append, raft_message, FIELDS_HEADER,
	    FIELD_U64(append.prev_index),
	    FIELD_U64(append.prev_term),
	    FIELD_U64(append.commit_index),
	    FIELD_U64(append.round),
	    FIELD_OF_MESSAGE(entries),
	    FIELDS_TIMING);

CODEC_TABLE(append_response, raft_message, FIELDS_HEADER,
	    FIELD_BOOL(append_response.success),
	    FIELD_U64(append_response.match_index),
	    FIELD_U64(append_response.round),
	    FIELD_BOOL(append_response.wants_snapshot),
	    FIELDS_OPTIONAL(FIELD_U64(append_response.last_index)),
	    FIELDS_TIMING);

CODEC_TABLE(snapshot, raft_message, FIELDS_HEADER,
	    FIELD_U64(snapshot.index),
	    FIELD_U64(snapshot.index_term),
	    FIELD_U64(snapshot.offset),
	    FIELD_BOOL(snapshot.done),
	    FIELD_BIN(snapshot.chunk, SNAPSHOT_CHUNK_MAX));

CODEC_TABLE(snapshot_response, raft_message, FIELDS_HEADER,
	    FIELD_U64(snapshot_response.index),
	    FIELD_U64(snapshot_response.offset),
	    FIELD_BOOL(snapshot_response.done));

CODEC_TABLE(hello, raft_message, FIELDS_HEADER,
	    FIELD_ENUM(hello.replica, REPLICA_PRESENT + 1),
	    FIELD_BOOL(hello.scheduler),
	    FIELD_BOOL(hello.is_leader),
	    FIELDS_OPTIONAL(FIELD_U32_DEFAULT(hello.supported_schema, SCHEMA_INITIAL)),
	    FIELDS_OPTIONAL(FIELD_U32_DEFAULT(hello.current_schema, SCHEMA_INITIAL)),
	    FIELDS_OPTIONAL(FIELD_U64(hello.commit_index), FIELD_U64(hello.commit_term)),
	    FIELDS_IF_SET(FIELD_U32(hello.expected_machines),
			  FIELD_ENUM(hello.offer, OFFER_WORKER + 1)),
	    FIELDS_IF_SET(FIELD_BOOL(hello.is_agent), FIELD_BOOL(hello.declines),
			  FIELD_BOOL(hello.is_order)),
	    FIELDS_IF_SET(FIELD_BOOL(hello.is_unhealthy), FIELD_U32(hello.uptime_s)));

CODEC_TABLE(propose, raft_message, FIELDS_HEADER,
	    FIELD_OF_MESSAGE(proposed_nodes),
	    FIELDS_OPTIONAL(FIELD_U64(propose.nonce)));

CODEC_TABLE(leave, raft_message, FIELDS_HEADER,
	    FIELD_BOOL(leave.permanent));

CODEC_TABLE(leave_response, raft_message, FIELDS_HEADER,
	    FIELD_ENUM(leave.result, VOTE_RELEASE_FAILED + 1));

CODEC_TABLE(clone_notice, raft_message, FIELDS_HEADER,
	    FIELD_U64(clone.boot),
	    FIELD_U64(clone.nonce));

CODEC_TABLE(generation, raft_message, FIELDS_HEADER,
	    FIELD_CUSTOM(record, generation_record));

CODEC_TABLE(probe, raft_message, FIELDS_HEADER,
	    FIELD_U64(probe.token));

CODEC_TABLE(probe_response, raft_message, FIELDS_HEADER,
	    FIELD_U64(probe_response.token),
	    FIELD_U64(probe_response.last_index),
	    FIELD_U64(probe_response.last_term),
	    FIELD_BOOL(probe_response.scheduler),
	    FIELD_BOOL(probe_response.has_leader),
	    FIELD_OF_MESSAGE(alive_nodes),
	    FIELDS_IF(has_voters, FIELD_CUSTOM(probe_response.voters, encoded_voters)));

CODEC_TABLE(log_report, raft_message, FIELDS_HEADER,
	    FIELD_U64(report.last_index),
	    FIELD_U64(report.last_term));

CODEC_TABLE(header_only, raft_message, FIELDS_HEADER);

/* Returns NULL for an unknown kind. */
static const struct codec_field *table_of(enum raft_message_kind kind)
{
	switch (kind) {
	case RAFT_PRE_VOTE:
	case RAFT_REQUEST_VOTE:
		return vote_table();
	case RAFT_PRE_VOTE_RESPONSE:
	case RAFT_REQUEST_VOTE_RESPONSE:
		return vote_response_table();
	case RAFT_APPEND_ENTRIES:
		return append_table();
	case RAFT_APPEND_ENTRIES_RESPONSE:
		return append_response_table();
	case RAFT_INSTALL_SNAPSHOT:
		return snapshot_table();
	case RAFT_INSTALL_SNAPSHOT_RESPONSE:
		return snapshot_response_table();
	case RAFT_HELLO:
	case RAFT_HELLO_RESPONSE:
		return hello_table();
	case RAFT_BOOTSTRAP_PROPOSE:
		return propose_table();
	case RAFT_LEAVE:
		return leave_table();
	case RAFT_LEAVE_RESPONSE:
		return leave_response_table();
	case RAFT_CLONE_NOTICE:
		return clone_notice_table();
	case RAFT_GENERATION:
		return generation_table();
	case RAFT_PROBE:
		return probe_table();
	case RAFT_PROBE_RESPONSE:
		return probe_response_table();
	case RAFT_LOG_REPORT:
		return log_report_table();
	case RAFT_TIMEOUT_NOW:
	case RAFT_BOOTSTRAP_ACCEPT:
	case RAFT_BOOTSTRAP_REJECT:
	case RAFT_BOOTSTRAP_WITHDRAW:
		return header_only_table();
	}
	return NULL;
}

enum err raft_message_encode(const struct raft_message *msg, struct buffer *out)
{
	const struct codec_field *table = table_of(msg->kind);

	must(table != NULL);
	return codec_encode(table, msg, out);
}

enum err raft_message_decode(struct bytes body, struct raft_message *out)
{
	struct raft_message msg;
	struct unpack u;

	unpack_begin(&u, body, HEADER_FIELDS);
	const struct codec_field *table = table_of((enum raft_message_kind)unpack_u8(&u));
	if (table == NULL)
		return ERR_MALFORMED;

	memset(&msg, 0, sizeof(msg)); /* an initializer need not clear the whole union */
	unpack_init(&u, body);
	codec_unpack(&u, table, &msg);
	if (unpack_err(&u) != OK)
		return unpack_err(&u);
	*out = msg;
	return OK;
}
