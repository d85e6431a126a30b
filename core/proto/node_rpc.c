/* Codecs for the RPC bodies that the node and the store serve. */
#include "core/proto/node_rpc.h"

#include "core/base/codec.h"
#include "core/base/must.h"
#include "core/proto/rpc.h"

CODEC(members_request, FIELD_ENUM(view, VIEW_COUNT), ALLOW_TRAILING_BYTES);

CODEC(events_request, FIELD_U64(after), ALLOW_TRAILING_BYTES);

CODEC_TABLE(stop_request, stop_request,
	    FIELDS_OPTIONAL(FIELD_BOOL(hand_over)),
	    FIELDS_OPTIONAL(FIELD_BOOL(has_deadline), FIELD_U64(deadline_ms)),
	    FIELDS_IF_SET(FIELD_BOOL(force)),
	    FIELDS_IF_SET(FIELD_BOOL(follows_leave)),
	    ALLOW_TRAILING_BYTES);
CODEC_ENCODER(stop_request, stop_request);

enum err stop_request_decode(struct bytes body, struct stop_request *out)
{
	struct stop_request request;
	enum err err = codec_decode(stop_request_table(), body.len > 0 ? body : RPC_NO_ARGUMENTS,
				    &request);

	if (err == OK)
		*out = request;
	return err;
}

CODEC(stop_response, FIELD_U64(running_jobs), FIELDS_IF_SET(FIELD_U64(kept_jobs)), ALLOW_TRAILING_BYTES);

static enum err check_port(const struct udp_check_request *request)
{
	return request->addr.port != 0 ? OK : ERR_MALFORMED;
}

CODEC_CHECKED(udp_check_request, check_port,
	      FIELD_ENUM(view, VIEW_COUNT),
	      FIELD_ID(node),
	      FIELD_ADDR(addr),
	      ALLOW_TRAILING_BYTES);

CODEC(udp_check_response, FIELD_BOOL(received), ALLOW_TRAILING_BYTES);

CODEC(user_event_request,
      FIELD_TEXT(name, FRAME_MAX),
      FIELD_TEXT(selector, FRAME_MAX),
      FIELD_TEXT(payload, FRAME_MAX),
      FIELD_U32(wait_ms),
      ALLOW_TRAILING_BYTES);

CODEC(event_outcome, FIELD_U8(code), FIELD_BIN(output, FRAME_MAX));

CODEC(query_progress,
      FIELD_U64(node_count),
      FIELD_BOOL(is_last),
      FIELD_BIN(listing, FRAME_MAX),
      ALLOW_TRAILING_BYTES);

static void pack_names(struct pack *p, const struct recovery_request *request)
{
	must(request->name_count <= STORE_REPLICAS_MAX);
	pack_array(p, request->name_count);
	for (uint32_t i = 0; i < request->name_count; i++)
		pack_str(p, request->names[i]);
}

static void unpack_names(struct unpack *u, struct recovery_request *out)
{
	out->name_count = unpack_array_in(u, 0, STORE_REPLICAS_MAX);
	for (uint32_t i = 0; i < out->name_count; i++)
		unpack_str(u, out->names[i], sizeof(out->names[i]));
}

CODEC_TYPE(names, struct recovery_request, pack_names, unpack_names);

CODEC(recovery_request,
      FIELD_BOOL(execute),
      FIELD_U64(digest),
      FIELD_OF_MESSAGE(names),
      FIELDS_IF_SET(FIELD_BOOL(force)),
      ALLOW_TRAILING_BYTES);

CODEC(recovery_response,
      FIELD_U64(digest),
      FIELD_TEXT(text, RECOVERY_TEXT_MAX_LEN),
      ALLOW_TRAILING_BYTES);
