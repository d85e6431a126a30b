/* Validation and encoding of user events and query responses. */
#include "core/proto/user_event.h"

#include <assert.h>

#include "core/base/must.h"

#define EVENT_FIELDS    9u
#define RESPONSE_FIELDS 7u

static bool is_letter(uint8_t c)
{
	return (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z');
}

static bool is_valid_name(struct bytes name)
{
	if (name.len == 0 || name.len > NAME_MAX_LEN || !is_letter(name.data[0]))
		return false;
	for (size_t i = 1; i < name.len; i++)
		if (!is_letter(name.data[i]) && !(name.data[i] >= '0' && name.data[i] <= '9') &&
		    name.data[i] != '-' && name.data[i] != '_' && name.data[i] != '.')
			return false;
	return true;
}

static bool has_nul(struct bytes text)
{
	return text.len > 0 && memchr(text.data, '\0', text.len) != NULL;
}

static_assert(NAME_MAX_LEN == 64 && USER_EVENT_SIZE_MAX == 400 && QUERY_WAIT_MAX_MS == 300000,
	      "the error messages below quote these limits");

const char *user_event_validate(const struct user_event *event)
{
	if (!is_valid_name(event->name))
		return "the name must start with a letter and have at most 64 letters, digits, "
		       "'-', '_' or '.'";
	if (event->name.len + event->selector.len + event->payload.len > USER_EVENT_SIZE_MAX)
		return "name, text and --on are limited to 400 bytes together; store larger data "
		       "elsewhere and send its location";
	if (has_nul(event->selector) || has_nul(event->payload))
		return "the text and --on cannot contain a NUL byte";
	if (event->wait_ms > QUERY_WAIT_MAX_MS)
		return "a query cannot wait longer than 5m";
	return NULL;
}

static void encode_signature(struct pack *p, const uint8_t *signature)
{
	if (signature)
		pack_bin(p, bytes_of(signature, USER_EVENT_SIGNATURE_LEN));
}

static const uint8_t *decode_signature(struct unpack *u)
{
	struct bytes raw = unpack_bin(u, USER_EVENT_SIGNATURE_LEN);

	if (raw.len == USER_EVENT_SIGNATURE_LEN)
		return raw.data;
	unpack_fail(u, ERR_MALFORMED);
	return NULL;
}

void user_event_encode(struct pack *p, const struct user_event *event)
{
	must(!user_event_validate(event));
	must(!id_is_none(event->origin));

	pack_array(p, EVENT_FIELDS + (event->signature ? 2 : 0));
	pack_id(p, event->origin);
	pack_u64(p, event->boot);
	pack_u64(p, event->lamport_time);
	pack_u64(p, event->uid);
	pack_u64(p, event->age_ms);
	pack_u64(p, event->wait_ms);
	pack_text(p, event->name);
	pack_text(p, event->selector);
	pack_text(p, event->payload);
	if (event->signature)
		pack_u64(p, event->incarnation);
	encode_signature(p, event->signature);
}

void user_event_decode(struct unpack *u, struct user_event *out)
{
	uint32_t n = unpack_array(u, EVENT_FIELDS);

	*out = (struct user_event){0};
	out->origin = unpack_id(u);
	out->boot = unpack_u64(u);
	out->lamport_time = unpack_u64(u);
	out->uid = unpack_u32(u);
	out->age_ms = unpack_u32(u);
	out->wait_ms = unpack_u32(u);
	out->name = unpack_text(u, USER_EVENT_SIZE_MAX);
	out->selector = unpack_text(u, USER_EVENT_SIZE_MAX);
	out->payload = unpack_text(u, USER_EVENT_SIZE_MAX);
	if (unpack_err(u) == OK && (user_event_validate(out) || id_is_none(out->origin) ||
				    out->lamport_time > USER_EVENT_TIME_MAX))
		unpack_fail(u, ERR_MALFORMED);
	if (n >= EVENT_FIELDS + 2) {
		out->incarnation = unpack_u64(u);
		out->signature = decode_signature(u);
		n -= 2;
	}
	unpack_skip(u, n - EVENT_FIELDS);
}

void query_response_encode(struct pack *p, const struct query_response *response)
{
	must(response->payload.len <= QUERY_RESPONSE_SIZE_MAX);

	pack_array(p, RESPONSE_FIELDS + (response->signature ? 1 : 0));
	pack_id(p, response->origin);
	pack_u64(p, response->boot);
	pack_u64(p, response->lamport_time);
	pack_id(p, response->from);
	pack_u64(p, response->code);
	pack_bool(p, response->truncated);
	pack_bin(p, response->payload);
	encode_signature(p, response->signature);
}

void query_response_decode(struct unpack *u, struct query_response *out)
{
	uint32_t n = unpack_array(u, RESPONSE_FIELDS);

	*out = (struct query_response){0};
	out->origin = unpack_id(u);
	out->boot = unpack_u64(u);
	out->lamport_time = unpack_u64(u);
	out->from = unpack_id(u);
	out->code = unpack_u8(u);
	out->truncated = unpack_bool(u);
	out->payload = unpack_bin(u, QUERY_RESPONSE_SIZE_MAX);
	if (id_is_none(out->origin) || id_is_none(out->from))
		unpack_fail(u, ERR_MALFORMED);
	if (n > RESPONSE_FIELDS) {
		out->signature = decode_signature(u);
		n--;
	}
	unpack_skip(u, n - RESPONSE_FIELDS);
}

/* --- signatures --- */

static void begin_signed_text(struct pack *p, struct buffer *text, const char *domain,
			      struct bytes cluster)
{
	buffer_init(text, 2 * PACKET_MAX);
	pack_init(p, text);
	pack_str(p, domain);
	pack_text(p, cluster);
}

static struct buffer event_signed_text(const struct user_event *event, struct bytes cluster)
{
	struct user_event copy = *event;
	struct buffer text;
	struct pack p;

	begin_signed_text(&p, &text, "witan-event-1", cluster);
	copy.signature = NULL;
	copy.age_ms = 0;
	pack_u64(&p, event->incarnation);
	user_event_encode(&p, &copy);
	must(pack_err(&p) == OK);
	return text;
}

void user_event_sign(struct user_event *event, struct bytes cluster, const struct identity *signer,
		     uint8_t storage[USER_EVENT_SIGNATURE_LEN])
{
	struct buffer text = event_signed_text(event, cluster);

	identity_sign(signer, buffer_bytes(&text), storage);
	event->signature = storage;
	buffer_fini(&text);
}

bool user_event_verify(const struct user_event *event, struct bytes cluster, const uint8_t key[32])
{
	struct buffer text = event_signed_text(event, cluster);
	bool valid =
		event->signature && identity_verify(key, buffer_bytes(&text), event->signature);

	buffer_fini(&text);
	return valid;
}

static struct buffer response_signed_text(const struct query_response *response,
					  struct bytes cluster)
{
	struct query_response copy = *response;
	struct buffer text;
	struct pack p;

	begin_signed_text(&p, &text, "witan-response-1", cluster);
	copy.signature = NULL;
	query_response_encode(&p, &copy);
	must(pack_err(&p) == OK);
	return text;
}

void query_response_sign(struct query_response *response, struct bytes cluster,
			 const struct identity *signer, uint8_t storage[USER_EVENT_SIGNATURE_LEN])
{
	struct buffer text = response_signed_text(response, cluster);

	identity_sign(signer, buffer_bytes(&text), storage);
	response->signature = storage;
	buffer_fini(&text);
}

bool query_response_verify(const struct query_response *response, struct bytes cluster,
			   const uint8_t key[32])
{
	struct buffer text = response_signed_text(response, cluster);
	bool valid = response->signature &&
		     identity_verify(key, buffer_bytes(&text), response->signature);

	buffer_fini(&text);
	return valid;
}
