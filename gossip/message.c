/* Gossip message codec. The formats are listed in message.h. */
#include "gossip/message.h"

#include "core/base/codec.h"
#include "core/base/must.h"
#include "core/machine/notification.h"

#define SIGNATURE_LEN  64u
#define ID_LEN         16u
#define TIMEOUT_MAX_MS 60000u /* above any probe timeout, even at the worst health score */

CODEC_TABLE(digest, view_digest,
	    FIELD_U64(sum),
	    FIELD_U64(version),
	    FIELD_U32(size),
	    FIELD_BOOL(wants_reply));

CODEC_TABLE(director, director_hint,
	    FIELD_ID(id),
	    FIELD_U64(epoch.generation),
	    FIELD_U64(epoch.term),
	    FIELD_U32(age_ms));

CODEC_TABLE(overload, overload_report,
	    FIELD_U32(remaining_ms), FIELD_U32(lateness_ms));

CODEC_TABLE(receipt, query_receipt,
	    FIELD_ID(responder),
	    FIELD_ID(origin),
	    FIELD_U64(boot),
	    FIELD_U64(lamport_time));

/* --- decoding --- */

static void decode_probe(struct unpack *u, enum swim_message_type type,
			 struct swim_probe_message *probe)
{
	uint32_t known_fields = type == MESSAGE_PING_REQ ? 3 : 2;
	uint32_t n = unpack_array(u, known_fields);

	*probe = (struct swim_probe_message){0};
	probe->seq = unpack_u32(u);
	probe->target = unpack_id(u);
	if (type == MESSAGE_PING_REQ) {
		probe->timeout_ms = unpack_u32(u);
		if (probe->timeout_ms > TIMEOUT_MAX_MS)
			unpack_fail(u, ERR_MALFORMED);
	}
	probe->has_coordinate = type == MESSAGE_ACK && n > known_fields;
	if (probe->has_coordinate) {
		vivaldi_coordinate_decode(u, &probe->coordinate);
		known_fields++;
	}
	unpack_skip(u, n - known_fields);
}

static void decode_update(struct unpack *u, struct member_update *out)
{
	uint32_t n = unpack_array(u, 5);
	uint32_t known_fields = 5;

	*out = (struct member_update){0};
	out->id = unpack_id(u);
	out->boot = unpack_u64(u);
	out->incarnation = unpack_u64(u);
	out->state = unpack_u8(u);
	out->info_digest = unpack_u64(u);
	bool accused = out->state == MEMBER_SUSPECT || out->state == MEMBER_DEAD;
	if (accused) {
		out->accuser = unpack_id(u);
		known_fields++;
	}
	if (out->state == MEMBER_SUSPECT && n > known_fields + 1) {
		out->accuser_count = unpack_u16(u);
		out->port_closed = unpack_bool(u);
		known_fields += 2;
		if (n > known_fields) {
			out->stalled = unpack_bool(u);
			known_fields++;
		}
	}
	if (out->state == MEMBER_DEAD) {
		out->suspected_ms = unpack_u32(u);
		out->accuser_count = unpack_u16(u);
		known_fields += 2;
	}
	if (n < known_fields || out->state > MEMBER_LEFT || out->incarnation > INCARNATION_MAX ||
	    id_is_none(out->id))
		unpack_fail(u, ERR_MALFORMED);
	unpack_skip(u, n < known_fields ? 0 : n - known_fields);
}

static void decode_leave(struct unpack *u, struct member_leave *leave)
{
	uint32_t n = unpack_array(u, 4);

	*leave = (struct member_leave){0};
	leave->id = unpack_id(u);
	leave->boot = unpack_u64(u);
	leave->incarnation = unpack_u64(u);
	struct bytes signature = unpack_bin(u, SIGNATURE_LEN);
	if (signature.len != SIGNATURE_LEN || leave->incarnation > INCARNATION_MAX ||
	    id_is_none(leave->id))
		unpack_fail(u, ERR_MALFORMED);
	leave->signature = signature.data;
	unpack_skip(u, n - 4);
}

static void decode_part(struct unpack *u, struct view_summary *summary)
{
	*summary = (struct view_summary){0};
	summary->bits = unpack_u8(u);
	summary->part = unpack_u8(u);
	if (summary->bits > SUMMARY_BITS_MAX || summary->part >> summary->bits != 0)
		unpack_fail(u, ERR_MALFORMED);
}

static void decode_summary(struct unpack *u, struct view_summary *summary)
{
	uint32_t n = unpack_array(u, 3);
	struct member_update skipped;

	decode_part(u, summary);
	summary->count = unpack_array_in(u, 0, SUMMARY_MAX);
	summary->updates = *u;
	for (uint32_t i = 0; i < summary->count && unpack_err(u) == OK; i++)
		decode_update(u, &skipped);
	unpack_skip(u, n - 3);
}

static void decode_summary_request(struct unpack *u, struct view_summary *summary)
{
	uint32_t n = unpack_array(u, 2);

	decode_part(u, summary);
	unpack_skip(u, n - 2);
}

/* Decode a one-field message whose value is a non-zero multiple of `unit` bytes long. */
static struct bytes decode_bin(struct unpack *u, size_t max, size_t unit)
{
	uint32_t n = unpack_array(u, 1);
	struct bytes bin = unpack_bin(u, max);

	if (bin.len == 0 || bin.len % unit != 0)
		unpack_fail(u, ERR_MALFORMED);
	unpack_skip(u, n - 1);
	return bin;
}

#define LONG_NODE_INFO_TYPE 12u
#define SHORT_NODE_INFO_MAX 900u

static enum swim_message_type decode_type(uint8_t type)
{
	if (type == LONG_NODE_INFO_TYPE)
		return MESSAGE_NODE_INFO;

	bool is_known = type <= MESSAGE_SUMMARY_REQUEST || type == MESSAGE_DIRECTOR ||
			type == MESSAGE_OVERLOAD ||
			(type >= MESSAGE_USER_EVENT && type <= MESSAGE_QUERY_RECEIPT);

	return is_known ? (enum swim_message_type)type : MESSAGE_UNKNOWN;
}

/* Decode one message from a non-empty cursor. Errors are recorded in the cursor. */
static void decode_message(struct unpack *u, struct swim_message *out)
{
	*out = (struct swim_message){.type = decode_type(u->remaining.data[0])};
	u->remaining = bytes_of(u->remaining.data + 1, u->remaining.len - 1);
	switch (out->type) {
	case MESSAGE_PING:
	case MESSAGE_ACK:
	case MESSAGE_PING_REQ:
	case MESSAGE_NACK:
		decode_probe(u, out->type, &out->probe);
		break;
	case MESSAGE_UPDATE:
		decode_update(u, &out->update);
		break;
	case MESSAGE_NODE_INFO:
		out->node_info = decode_bin(u, NODE_INFO_MAX, 1);
		break;
	case MESSAGE_INFO_REQUEST:
		out->requested_ids = decode_bin(u, INFO_REQUEST_IDS_MAX * ID_LEN, ID_LEN);
		break;
	case MESSAGE_LEAVE:
		decode_leave(u, &out->leave);
		break;
	case MESSAGE_DIGEST:
		codec_unpack(u, digest_table(), &out->digest);
		break;
	case MESSAGE_SUMMARY:
		decode_summary(u, &out->summary);
		break;
	case MESSAGE_SUMMARY_REQUEST:
		decode_summary_request(u, &out->summary);
		break;
	case MESSAGE_DIRECTOR:
		codec_unpack(u, director_table(), &out->director);
		break;
	case MESSAGE_OVERLOAD:
		codec_unpack(u, overload_table(), &out->overload);
		break;
	case MESSAGE_USER_EVENT:
		user_event_decode(u, &out->user_event);
		break;
	case MESSAGE_QUERY_RESPONSE:
		query_response_decode(u, &out->response);
		break;
	case MESSAGE_QUERY_RECEIPT:
		codec_unpack(u, receipt_table(), &out->receipt);
		break;
	case MESSAGE_UNKNOWN:
		unpack_skip(u, unpack_array(u, 0));
		break;
	}
}

enum err message_validate(struct bytes body)
{
	struct swim_message skipped;
	struct unpack u = unpack_of(body);

	while (unpack_err(&u) == OK && u.remaining.len > 0)
		decode_message(&u, &skipped);
	return unpack_err(&u);
}

bool message_next(struct bytes *body, struct swim_message *out)
{
	struct unpack u = unpack_of(*body);

	if (body->len == 0)
		return false;
	decode_message(&u, out);
	must(unpack_err(&u) == OK); /* checked by message_validate */
	*body = u.remaining;
	return true;
}

bool summary_next(struct view_summary *summary, struct member_update *out)
{
	if (summary->count == 0)
		return false;
	summary->count--;
	decode_update(&summary->updates, out);
	must(unpack_err(&summary->updates) == OK);
	return true;
}

/* --- encoding --- */

static void begin_message(struct pack *p, struct buffer *out, enum swim_message_type type)
{
	uint8_t byte = (uint8_t)type;

	must(type != MESSAGE_UNKNOWN);
	pack_init(p, out);
	p->err = buffer_append(out, bytes_of(&byte, 1));
}

static enum err encode_record(struct buffer *out, enum swim_message_type type,
			      const struct codec_field *table, const void *record)
{
	struct pack p;

	begin_message(&p, out, type);
	codec_pack(&p, table, record);
	return pack_end(&p);
}

enum err message_encode_probe(struct buffer *out, enum swim_message_type type,
			      const struct swim_probe_message *probe)
{
	struct pack p;

	must(!probe->has_coordinate || type == MESSAGE_ACK);
	begin_message(&p, out, type);
	pack_array(&p, type == MESSAGE_PING_REQ || probe->has_coordinate ? 3 : 2);
	pack_u64(&p, probe->seq);
	pack_id(&p, probe->target);
	if (type == MESSAGE_PING_REQ)
		pack_u64(&p, probe->timeout_ms);
	if (probe->has_coordinate)
		vivaldi_coordinate_encode(&p, &probe->coordinate);
	return pack_end(&p);
}

static void encode_update(struct pack *p, const struct member_update *update)
{
	bool dead = update->state == MEMBER_DEAD;
	bool accused = dead || update->state == MEMBER_SUSPECT;
	bool stalled = update->state == MEMBER_SUSPECT && update->stalled;

	must(update->state <= MEMBER_LEFT);
	must(update->incarnation <= INCARNATION_MAX);
	pack_array(p, (accused ? 8u : 5u) + stalled);
	pack_id(p, update->id);
	pack_u64(p, update->boot);
	pack_u64(p, update->incarnation);
	pack_u64(p, update->state);
	pack_u64(p, update->info_digest);
	if (accused)
		pack_id(p, update->accuser);
	if (dead)
		pack_u64(p, update->suspected_ms);
	if (accused)
		pack_u64(p, update->accuser_count);
	if (accused && !dead)
		pack_bool(p, update->port_closed);
	if (stalled)
		pack_bool(p, true);
}

enum err message_encode_update(struct buffer *out, const struct member_update *update)
{
	struct pack p;

	begin_message(&p, out, MESSAGE_UPDATE);
	encode_update(&p, update);
	return pack_end(&p);
}

static enum err encode_bin(struct buffer *out, enum swim_message_type type, struct bytes bin)
{
	struct pack p;

	must(bin.len > 0);
	begin_message(&p, out, type);
	pack_array(&p, 1);
	pack_bin(&p, bin);
	return pack_end(&p);
}

enum err message_encode_node_info(struct buffer *out, struct bytes encoded)
{
	must(encoded.len <= NODE_INFO_MAX);

	return encode_bin(
		out, encoded.len > SHORT_NODE_INFO_MAX ? LONG_NODE_INFO_TYPE : MESSAGE_NODE_INFO,
		encoded);
}

enum err message_encode_info_request(struct buffer *out, const struct id *ids, uint32_t count)
{
	must(count <= INFO_REQUEST_IDS_MAX);

	return encode_bin(out, MESSAGE_INFO_REQUEST, bytes_of(ids, count * sizeof(*ids)));
}

enum err message_encode_leave(struct buffer *out, const struct member_leave *leave)
{
	struct pack p;

	must(leave->incarnation <= INCARNATION_MAX);
	begin_message(&p, out, MESSAGE_LEAVE);
	pack_array(&p, 4);
	pack_id(&p, leave->id);
	pack_u64(&p, leave->boot);
	pack_u64(&p, leave->incarnation);
	pack_bin(&p, bytes_of(leave->signature, SIGNATURE_LEN));
	return pack_end(&p);
}

enum err message_encode_digest(struct buffer *out, const struct view_digest *digest)
{
	return encode_record(out, MESSAGE_DIGEST, digest_table(), digest);
}

enum err message_encode_director(struct buffer *out, const struct director_hint *hint)
{
	return encode_record(out, MESSAGE_DIRECTOR, director_table(), hint);
}

enum err message_encode_overload(struct buffer *out, const struct overload_report *report)
{
	return encode_record(out, MESSAGE_OVERLOAD, overload_table(), report);
}

static void encode_part(struct pack *p, uint8_t bits, uint8_t part)
{
	must(bits <= SUMMARY_BITS_MAX);
	must(part >> bits == 0);

	pack_u64(p, bits);
	pack_u64(p, part);
}

enum err message_encode_summary_request(struct buffer *out, uint8_t bits, uint8_t part)
{
	struct pack p;

	begin_message(&p, out, MESSAGE_SUMMARY_REQUEST);
	pack_array(&p, 2);
	encode_part(&p, bits, part);
	return pack_end(&p);
}

enum err message_encode_user_event(struct buffer *out, const struct user_event *event)
{
	struct pack p;

	begin_message(&p, out, MESSAGE_USER_EVENT);
	user_event_encode(&p, event);
	return pack_end(&p);
}

enum err message_encode_response(struct buffer *out, const struct query_response *response)
{
	struct pack p;

	begin_message(&p, out, MESSAGE_QUERY_RESPONSE);
	query_response_encode(&p, response);
	return pack_end(&p);
}

enum err message_encode_receipt(struct buffer *out, const struct query_receipt *receipt)
{
	return encode_record(out, MESSAGE_QUERY_RECEIPT, receipt_table(), receipt);
}

void summary_begin(struct pack *writer, struct buffer *out, uint8_t bits, uint8_t part,
		   uint32_t count)
{
	must(count <= SUMMARY_MAX);

	begin_message(writer, out, MESSAGE_SUMMARY);
	pack_array(writer, 3);
	encode_part(writer, bits, part);
	pack_array(writer, count);
}

void summary_add(struct pack *writer, const struct member_update *update)
{
	encode_update(writer, update);
}

enum err message_leave_signed_bytes(const struct member_leave *leave, struct bytes cluster,
				    struct buffer *out)
{
	uint8_t tail[ID_LEN + 16];

	memcpy(tail, leave->id.b, ID_LEN);
	put_u64(tail + ID_LEN, leave->boot);
	put_u64(tail + ID_LEN + 8, leave->incarnation);
	enum err err = buffer_append(out, BYTES("witan-leave-1"));
	if (err == OK)
		err = buffer_append(out, cluster);
	if (err == OK)
		err = buffer_append(out, bytes_of(tail, sizeof(tail)));
	return err;
}
