/* Worker status names and the codecs for RPC_WORKER_ADMIN. */
#include "sched/shared/api/workers.h"

#include <string.h>

#include "core/base/codec.h"
#include "core/base/must.h"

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

bool worker_action_sets_admin_state(enum worker_action action)
{
	return action == WORKER_ACTION_DRAIN || action == WORKER_ACTION_DISABLE ||
	       action == WORKER_ACTION_ENABLE;
}

static void pack_action(struct pack *p, const enum worker_action *action)
{
	pack_str(p, worker_action_name(*action));
}

static void unpack_action(struct unpack *u, enum worker_action *out)
{
	char name[16];

	unpack_str(u, name, sizeof(name));
	if (!worker_action_parse(name, out))
		unpack_fail(u, ERR_MALFORMED);
}

CODEC_TYPE(worker_action, enum worker_action, pack_action, unpack_action);

static enum err check_admin_request(const struct worker_admin_request *request)
{
	if (request->powered_off && request->action != WORKER_ACTION_REMOVE)
		return ERR_MALFORMED;
	return request->node[0] != '\0' && request->deadline_ms <= DRAIN_MAX_MS ? OK
										: ERR_MALFORMED;
}

CODEC_CHECKED(worker_admin_request, check_admin_request,
	      FIELD_CUSTOM(action, worker_action),
	      FIELD_STR(node),
	      FIELD_BOOL(has_deadline),
	      FIELD_U64(deadline_ms),
	      FIELDS_IF_SET(FIELD_BOOL(powered_off)),
	      FIELDS_IF_SET(FIELD_STR(reason)),
	      FIELDS_IF_SET(FIELD_BOOL(force)),
	      FIELDS_IF_SET(FIELD_U64(leave_round)));

CODEC(worker_admin_response,
      FIELD_STR(name),
      FIELD_U64(job_count),
      FIELD_BOOL(draining),
      FIELDS_IF_SET(FIELD_BOOL(removal_is_pending)),
      FIELDS_IF_SET(FIELD_BOOL(has_reason)),
      FIELDS_IF_SET(FIELD_BOOL(is_rebooting)),
      ALLOW_TRAILING_BYTES);
