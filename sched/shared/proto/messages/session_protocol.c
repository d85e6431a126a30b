/* Codecs for the messages of sessions. */
#include "sched/shared/proto/messages/session_protocol.h"

#include <sodium.h>
#include <stdio.h>

#include "sched/shared/proto/protocol_fields.h"

CODEC_TABLE(session_spec, session_spec,
	    FIELD_ENUM(kind, SESSION_KIND_COUNT),
	    FIELD_ID(id),
	    FIELD_U16(port));

void session_spec_encode(struct pack *p, const struct session_spec *spec)
{
	codec_pack(p, session_spec_table(), spec);
}

void session_spec_decode(struct unpack *u, struct session_spec *out)
{
	codec_unpack(u, session_spec_table(), out);
}

static enum err check_open_request(const struct session_open_request *request)
{
	struct unpack u = unpack_of(request->command);

	if (request->spec.kind == SESSION_FORWARD)
		return request->spec.port != 0 && request->command.len == 0 ? OK : ERR_MALFORMED;
	(void)unpack_strings(&u, 1, JOB_ARGUMENTS_MAX);
	return session_joins_attempt(&request->spec) && unpack_done(&u) ? OK : ERR_MALFORMED;
}

CODEC_CHECKED(session_open_request, check_open_request,
	      FIELDS_ATTEMPT(attempt),
	      FIELD_RECORD(spec, session_spec),
	      FIELD_BIN(command, JOB_SIZE_MAX));

CODEC(session_segment,
      FIELD_U64(ack),
      FIELD_U64(sequence),
      FIELD_BIN(data, SESSION_SEGMENT_MAX),
      FIELD_BIN(auth, SESSION_KEY_SIZE));

CODEC(session_request,
      FIELD_ID(job),
      FIELD_FIXED(key),
      FIELD_U64(generation),
      FIELD_U32_IN(timeout_ms, SESSION_TIMEOUT_MIN_MS, SESSION_TIMEOUT_MAX_MS),
      FIELD_BOOL(close),
      FIELD_RECORD(segment, session_segment),
      FIELDS_IF_SET(FIELD_ID(helper)));

struct id session_id_of(const uint8_t key[SESSION_KEY_SIZE])
{
	uint8_t hash[sizeof(struct id)];

	crypto_generichash(hash, sizeof(hash), key, SESSION_KEY_SIZE, NULL, 0);
	return id_from_random(hash);
}

struct session_socket_name session_socket_name(struct id job, struct id session)
{
	struct session_socket_name name;

	snprintf(name.s, sizeof(name.s), "witan-session/%s/%s", id_text(job).s, id_text(session).s);
	return name;
}
