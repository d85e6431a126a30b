/* Validation and encoding of user events and query responses. */
#include "core/proto/user_event.h"

#include <assert.h>
#include <ctype.h>

#include "core/base/codec.h"
#include "core/base/must.h"

static bool is_valid_name(struct bytes name)
{
	if (name.len == 0 || name.len > NAME_MAX_LEN || !isalpha(name.data[0]))
		return false;
	for (size_t i = 1; i < name.len; i++)
		if (!isalnum(name.data[i]) && name.data[i] != '-' && name.data[i] != '_' &&
		    name.data[i] != '.')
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

static bool event_is_signed(const void *event)
{
	return ((const struct user_event *)event)->signature != NULL;
}

static bool response_is_signed(const void *response)
{
	return ((const struct query_response *)response)->signature != NULL;
}

CODEC_VALUE_TYPE(signature, const uint8_t *, encode_signature, decode_signature);

CODEC_TABLE(user_event, user_event,
	    FIELD_ID(origin),
	    FIELD_U64(boot),
	    FIELD_U64(lamport_time),
	    FIELD_U32(uid),
	    FIELD_U32(age_ms),
	    FIELD_U32(wait_ms),
	    FIELD_TEXT(name, USER_EVENT_SIZE_MAX),
	    FIELD_TEXT(selector, USER_EVENT_SIZE_MAX),
	    FIELD_TEXT(payload, USER_EVENT_SIZE_MAX),
	    FIELDS_IF(event_is_signed, FIELD_U64(incarnation), FIELD_CUSTOM(signature, signature)));

void user_event_encode(struct pack *p, const struct user_event *event)
{
	must(!user_event_validate(event));
	must(!id_is_none(event->origin));
	codec_pack(p, user_event_table(), event);
}

void user_event_decode(struct unpack *u, struct user_event *out)
{
	*out = (struct user_event){0};
	codec_unpack(u, user_event_table(), out);
	if (unpack_err(u) == OK && (user_event_validate(out) || id_is_none(out->origin) ||
				    out->lamport_time > USER_EVENT_TIME_MAX))
		unpack_fail(u, ERR_MALFORMED);
}

CODEC_TABLE(query_response, query_response,
	    FIELD_ID(origin),
	    FIELD_U64(boot),
	    FIELD_U64(lamport_time),
	    FIELD_ID(from),
	    FIELD_U8(code),
	    FIELD_BOOL(truncated),
	    FIELD_BIN(payload, QUERY_RESPONSE_SIZE_MAX),
	    FIELDS_IF(response_is_signed, FIELD_CUSTOM(signature, signature)));

void query_response_encode(struct pack *p, const struct query_response *response)
{
	must(response->payload.len <= QUERY_RESPONSE_SIZE_MAX);
	codec_pack(p, query_response_table(), response);
}

void query_response_decode(struct unpack *u, struct query_response *out)
{
	*out = (struct query_response){0};
	codec_unpack(u, query_response_table(), out);
	if (id_is_none(out->origin) || id_is_none(out->from))
		unpack_fail(u, ERR_MALFORMED);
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
	AUTO_BUFFER text = event_signed_text(event, cluster);

	identity_sign(signer, buffer_bytes(&text), storage);
	event->signature = storage;
}

bool user_event_verify(const struct user_event *event, struct bytes cluster, const uint8_t key[32])
{
	AUTO_BUFFER text = event_signed_text(event, cluster);

	return event->signature && identity_verify(key, buffer_bytes(&text), event->signature);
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
	AUTO_BUFFER text = response_signed_text(response, cluster);

	identity_sign(signer, buffer_bytes(&text), storage);
	response->signature = storage;
}

bool query_response_verify(const struct query_response *response, struct bytes cluster,
			   const uint8_t key[32])
{
	AUTO_BUFFER text = response_signed_text(response, cluster);

	return response->signature &&
	       identity_verify(key, buffer_bytes(&text), response->signature);
}
