/* Role state names and the codecs for RPC_SWITCH_OVER and RPC_DRILL. */
#include "sched/shared/api/role.h"

#include <string.h>

#include "core/base/codec.h"
#include "core/base/must.h"

const char *role_state_name(enum role_state state)
{
	static const char *const names[ROLE_STATE_COUNT] = {
		[ROLE_EMPTY] = "empty",
		[ROLE_COUPLED] = "coupled",
		[ROLE_UNCOUPLED] = "uncoupled",
		[ROLE_SWITCHED_OVER] = "switched-over",
		[ROLE_FAILED_OVER] = "failed-over",
		[ROLE_HELD] = "held",
		[ROLE_NO_DIRECTOR] = "no-director",
		[ROLE_NO_QUORUM] = "no-quorum",
		[ROLE_LOSS_UNCONFIRMED] = "loss-unconfirmed",
		[ROLE_FAULT] = "fault",
	};

	must(state < ROLE_STATE_COUNT);
	return names[state];
}

bool role_state_parse(const char *name, enum role_state *out)
{
	for (enum role_state state = 0; state < ROLE_STATE_COUNT; state++)
		if (strcmp(role_state_name(state), name) == 0) {
			*out = state;
			return true;
		}
	return false;
}

CODEC(switchover_request,
      FIELD_STR(to),
      FIELD_BOOL(wait),
      FIELD_BOOL(force),
      FIELD_BOOL(preferred));

CODEC_TABLE(switchover_response, role_change,
	    FIELD_STR(to),
	    FIELD_STR(from),
	    FIELD_U64(took_ms),
	    ALLOW_TRAILING_BYTES);
CODEC_ENCODER(switchover_response, role_change);
CODEC_DECODER(switchover_response, role_change, CODEC_NO_CHECK);

enum err drill_request_encode(const struct drill_request *request, struct buffer *out)
{
	if (!request->start)
		return drill_start_response_encode(&request->epoch, out);
	struct pack p = pack_message(out, 0);
	return pack_end(&p);
}

enum err drill_request_decode(struct bytes body, struct drill_request *out)
{
	struct drill_request request = {0};
	struct unpack u;

	request.start = unpack_begin(&u, body, 0) == 0;
	if (!request.start) {
		request.epoch.generation = unpack_u64(&u);
		request.epoch.term = unpack_u64(&u);
	}
	if (unpack_err(&u) != OK)
		return unpack_err(&u);
	*out = request;
	return OK;
}

CODEC_TABLE(drill_start_response, epoch,
	    FIELD_U64(generation),
	    FIELD_U64(term),
	    ALLOW_TRAILING_BYTES);
CODEC_ENCODER(drill_start_response, epoch);
CODEC_DECODER(drill_start_response, epoch, CODEC_NO_CHECK);

CODEC_TABLE(drill_result_response, role_change,
	    FIELD_STR(from),
	    FIELD_STR(to),
	    FIELD_U64(took_ms),
	    ALLOW_TRAILING_BYTES);
CODEC_ENCODER(drill_result_response, role_change);
CODEC_DECODER(drill_result_response, role_change, CODEC_NO_CHECK);
