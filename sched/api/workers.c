/* Worker status names and the codecs for RPC_WORKER_ADMIN. */
#include "sched/api/workers.h"

#include <string.h>

#include "core/base/must.h"
#include "core/base/pack.h"

enum { REQUEST_FIELDS = 4, RESPONSE_FIELDS = 3 };

const char *worker_status_name(enum worker_status status)
{
	static const char *const names[] = {
		[WORKER_STATUS_DISCONNECTED] = "disconnected",
		[WORKER_STATUS_CONNECTED] = "connected",
		[WORKER_STATUS_INCOMPATIBLE] = "incompatible",
		[WORKER_STATUS_UNHEALTHY] = "unhealthy",
		[WORKER_STATUS_DRAINING] = "draining",
	};

	must(status <= WORKER_STATUS_DRAINING);
	return names[status];
}

const char *worker_action_name(enum worker_action action)
{
	static const char *const names[WORKER_ACTION_COUNT] = {
		[WORKER_ACTION_QUERY] = "look",      [WORKER_ACTION_DRAIN] = "drain",
		[WORKER_ACTION_DISABLE] = "disable", [WORKER_ACTION_ENABLE] = "enable",
		[WORKER_ACTION_REMOVE] = "remove",   [WORKER_ACTION_RESTORE] = "restore",
		[WORKER_ACTION_DISCARD] = "discard", [WORKER_ACTION_LEAVE] = "leave",
	};

	must(action < WORKER_ACTION_COUNT);
	return names[action];
}

bool worker_action_parse(const char *name, enum worker_action *out)
{
	for (enum worker_action action = 0; action < WORKER_ACTION_COUNT; action++)
		if (strcmp(worker_action_name(action), name) == 0) {
			*out = action;
			return true;
		}
	return false;
}

enum err worker_admin_request_encode(const struct worker_admin_request *request, struct buffer *out)
{
	struct pack p;

	pack_init(&p, out);
	pack_array(&p, REQUEST_FIELDS);
	pack_str(&p, worker_action_name(request->action));
	pack_str(&p, request->node);
	pack_bool(&p, request->has_deadline);
	pack_u64(&p, request->deadline_ms);
	return pack_end(&p);
}

enum err worker_admin_request_decode(struct bytes body, struct worker_admin_request *out)
{
	struct worker_admin_request request = {0};
	char action[16];
	struct unpack u;
	uint32_t n;

	unpack_init(&u, body);
	n = unpack_array(&u, REQUEST_FIELDS);
	unpack_str(&u, action, sizeof(action));
	unpack_str(&u, request.node, sizeof(request.node));
	request.has_deadline = unpack_bool(&u);
	request.deadline_ms = unpack_u64(&u);
	if (!worker_action_parse(action, &request.action) || request.node[0] == '\0' ||
	    request.deadline_ms > DRAIN_MAX_MS)
		unpack_fail(&u, ERR_MALFORMED);
	if (unpack_end(&u, n - REQUEST_FIELDS) != OK)
		return unpack_err(&u);
	*out = request;
	return OK;
}

enum err worker_admin_response_encode(const struct worker_admin_response *response,
				      struct buffer *out)
{
	struct pack p;

	pack_init(&p, out);
	pack_array(&p, RESPONSE_FIELDS + (response->removal_is_pending ? 1u : 0u));
	pack_str(&p, response->name);
	pack_u64(&p, response->job_count);
	pack_bool(&p, response->draining);
	if (response->removal_is_pending)
		pack_bool(&p, true);
	return pack_end(&p);
}

enum err worker_admin_response_decode(struct bytes body, struct worker_admin_response *out)
{
	struct worker_admin_response response = {0};
	struct unpack u;
	uint32_t n;

	unpack_init(&u, body);
	n = unpack_array(&u, RESPONSE_FIELDS);
	unpack_str(&u, response.name, sizeof(response.name));
	response.job_count = unpack_u64(&u);
	response.draining = unpack_bool(&u);
	if (n > RESPONSE_FIELDS) {
		response.removal_is_pending = unpack_bool(&u);
		unpack_skip(&u, n - RESPONSE_FIELDS - 1);
	}
	if (unpack_err(&u) != OK)
		return unpack_err(&u);
	*out = response;
	return OK;
}
