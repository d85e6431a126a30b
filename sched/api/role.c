/* Role state names and the codecs for RPC_SWITCH_OVER and RPC_DRILL. */
#include "sched/api/role.h"

#include <string.h>

#include "core/base/must.h"
#include "core/base/pack.h"

enum { SWITCHOVER_FIELDS = 4, CHANGE_FIELDS = 3, EPOCH_FIELDS = 2 };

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

enum err switchover_request_encode(const struct switchover_request *request, struct buffer *out)
{
	struct pack p;

	pack_init(&p, out);
	pack_array(&p, SWITCHOVER_FIELDS);
	pack_str(&p, request->to);
	pack_bool(&p, request->wait);
	pack_bool(&p, request->force);
	pack_bool(&p, request->preferred);
	return pack_end(&p);
}

enum err switchover_request_decode(struct bytes body, struct switchover_request *out)
{
	struct switchover_request request = {0};
	struct unpack u;
	uint32_t n;

	unpack_init(&u, body);
	n = unpack_array(&u, SWITCHOVER_FIELDS);
	unpack_str(&u, request.to, sizeof(request.to));
	request.wait = unpack_bool(&u);
	request.force = unpack_bool(&u);
	request.preferred = unpack_bool(&u);
	if (unpack_end(&u, n - SWITCHOVER_FIELDS) != OK)
		return unpack_err(&u);
	*out = request;
	return OK;
}

enum err switchover_response_encode(const struct role_change *change, struct buffer *out)
{
	struct pack p;

	pack_init(&p, out);
	pack_array(&p, CHANGE_FIELDS);
	pack_str(&p, change->to);
	pack_str(&p, change->from);
	pack_u64(&p, change->took_ms);
	return pack_end(&p);
}

enum err switchover_response_decode(struct bytes body, struct role_change *out)
{
	struct role_change change = {0};
	struct unpack u;
	uint32_t n;

	unpack_init(&u, body);
	n = unpack_array(&u, CHANGE_FIELDS);
	unpack_str(&u, change.to, sizeof(change.to));
	unpack_str(&u, change.from, sizeof(change.from));
	change.took_ms = unpack_u64(&u);
	unpack_skip(&u, n - CHANGE_FIELDS);
	if (unpack_err(&u) != OK)
		return unpack_err(&u);
	*out = change;
	return OK;
}

enum err drill_request_encode(const struct drill_request *request, struct buffer *out)
{
	struct pack p;

	if (!request->start)
		return drill_start_response_encode(&request->epoch, out);
	pack_init(&p, out);
	pack_array(&p, 0);
	return pack_end(&p);
}

enum err drill_request_decode(struct bytes body, struct drill_request *out)
{
	struct drill_request request = {0};
	struct unpack u;

	unpack_init(&u, body);
	request.start = unpack_array(&u, 0) == 0;
	if (!request.start) {
		request.epoch.generation = unpack_u64(&u);
		request.epoch.term = unpack_u64(&u);
	}
	if (unpack_err(&u) != OK)
		return unpack_err(&u);
	*out = request;
	return OK;
}

enum err drill_start_response_encode(const struct epoch *epoch, struct buffer *out)
{
	struct pack p;

	pack_init(&p, out);
	pack_array(&p, EPOCH_FIELDS);
	pack_u64(&p, epoch->generation);
	pack_u64(&p, epoch->term);
	return pack_end(&p);
}

enum err drill_start_response_decode(struct bytes body, struct epoch *out)
{
	struct epoch epoch = {0};
	struct unpack u;
	uint32_t n;

	unpack_init(&u, body);
	n = unpack_array(&u, EPOCH_FIELDS);
	epoch.generation = unpack_u64(&u);
	epoch.term = unpack_u64(&u);
	unpack_skip(&u, n - EPOCH_FIELDS);
	if (unpack_err(&u) != OK)
		return unpack_err(&u);
	*out = epoch;
	return OK;
}

enum err drill_result_response_encode(const struct role_change *change, struct buffer *out)
{
	struct pack p;

	pack_init(&p, out);
	pack_array(&p, CHANGE_FIELDS);
	pack_str(&p, change->from);
	pack_str(&p, change->to);
	pack_u64(&p, change->took_ms);
	return pack_end(&p);
}

enum err drill_result_response_decode(struct bytes body, struct role_change *out)
{
	struct role_change change = {0};
	struct unpack u;
	uint32_t n;

	unpack_init(&u, body);
	n = unpack_array(&u, CHANGE_FIELDS);
	unpack_str(&u, change.from, sizeof(change.from));
	unpack_str(&u, change.to, sizeof(change.to));
	change.took_ms = unpack_u64(&u);
	unpack_skip(&u, n - CHANGE_FIELDS);
	if (unpack_err(&u) != OK)
		return unpack_err(&u);
	*out = change;
	return OK;
}
