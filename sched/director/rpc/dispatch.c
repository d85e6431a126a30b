/* Routes client requests to their handlers. */
#include "sched/director/rpc/dispatch.h"

#include <stdio.h>

#include "core/proto/rpc.h"
#include "sched/director/control/access/access_records.h"
#include "sched/director/control/access/accounts.h"
#include "sched/director/control/arrays/element_cost.h"
#include "sched/director/control/context.h"
#include "sched/director/control/reply.h"
#include "sched/director/control/reply_lists.h"
#include "sched/director/control/role/failover.h"
#include "sched/director/control/role/schema_upgrade.h"
#include "sched/director/control/txn.h"
#include "sched/director/rpc/handlers.h"
#include "sched/director/rpc/repetitions.h"
#include "sched/shared/api/request_list.h"
#include "sched/shared/auth/owner.h"
#include "sched/shared/auth/token_check.h"

/* Bounds the time that a list spends on finding jobs, to some tens of milliseconds. */
#define LIST_SEARCH_MAX 4000000u

static rpc_handler *const handlers[] = {
	[RPC_SUBMIT] = rpc_handle_submit,
	[RPC_SUBMISSION] = rpc_handle_submission,
	[RPC_LINES_PUT] = rpc_handle_lines_put,
	[RPC_JOBS] = rpc_handle_job_list,
	[RPC_JOB] = rpc_handle_job_show,
	[RPC_JOB_STEPS] = rpc_handle_job_show,
	[RPC_JOB_ATTEMPTS] = rpc_handle_job_show,
	[RPC_USAGE] = rpc_handle_usage,
	[RPC_JOB_RESULTS] = rpc_handle_job_results,
	[RPC_ARRAY_READER] = rpc_handle_array_reader,
	[RPC_OUTPUT_RELEASE] = rpc_handle_output_release,
	[RPC_JOB_PACK] = rpc_handle_job_pack,
	[RPC_RESULTS_CONFIRM] = rpc_handle_results_confirm,
	[RPC_RESULTS_DELETE] = rpc_handle_results_delete,
	[RPC_JOB_WAIT] = rpc_handle_job_wait,
	[RPC_JOB_EVENTS] = rpc_handle_job_events,
	[RPC_HOLDERS] = rpc_list_holders,
	[RPC_JOB_SET] = rpc_handle_job_set,
	[RPC_JOB_SET_PARALLEL] = rpc_handle_job_set,
	[RPC_JOB_FIND] = rpc_handle_job_find,
	[RPC_JOB_REPEAT] = rpc_handle_job_repeat,
	[RPC_JOB_RERUN] = rpc_handle_job_rerun,
	[RPC_JOB_RERUN_LIMITS] = rpc_handle_job_rerun,
	[RPC_JOB_REQUEUE] = rpc_handle_job_requeue,
	[RPC_JOB_CANCEL] = rpc_handle_job_cancel,
	[RPC_JOB_ACTION] = rpc_handle_job_action,
	[RPC_JOB_EXPLAIN] = rpc_handle_job_explain,
	[RPC_JOB_STATS] = rpc_handle_job_stats,
	[RPC_PLAN] = rpc_handle_plan,
	[RPC_SESSION_OPEN] = rpc_handle_session_open,

	[RPC_WORKERS] = rpc_list_workers,
	[RPC_ACTIVITY] = rpc_list_activity,
	[RPC_DRAINS] = rpc_list_drains,
	[RPC_WORKER_LOAD] = rpc_list_worker_load,
	[RPC_WORKER_ADMIN] = rpc_handle_worker_admin,
	[RPC_WORKER_RESULTS] = rpc_handle_worker_results,
	[RPC_REBOOT] = rpc_handle_reboot,
	[RPC_REBOOTS] = rpc_list_reboots,
	[RPC_WINDOWS] = rpc_list_windows,
	[RPC_WINDOW_JOBS] = rpc_list_window_jobs,
	[RPC_WINDOW_CHANGE] = rpc_handle_window_change,
	[RPC_GROUPS] = rpc_list_groups,
	[RPC_GROUP] = rpc_handle_group,
	[RPC_GROUP_SET] = rpc_handle_group_set,
	[RPC_GROUP_REMOVE] = rpc_handle_group,

	[RPC_LIMITS] = rpc_list_limits,
	[RPC_LIMIT_SET] = rpc_handle_limit_set,

	[RPC_SERVICES] = rpc_list_services,
	[RPC_SERVICE] = rpc_handle_service_show,
	[RPC_SERVICE_PUT] = rpc_handle_service_change,
	[RPC_SERVICE_REMOVE] = rpc_handle_service_change,
	[RPC_SERVICE_SUBMIT] = rpc_handle_service_submit,

	[RPC_CALENDARS] = rpc_list_calendar,
	[RPC_CALENDAR] = rpc_handle_calendar_show,
	[RPC_CALENDAR_RUN] = rpc_handle_calendar_run,
	[RPC_CALENDAR_PUT] = rpc_handle_calendar_put,
	[RPC_CALENDAR_REMOVE] = rpc_handle_calendar_change,
	[RPC_CALENDAR_PAUSE] = rpc_handle_calendar_change,

	[RPC_SWITCH_OVER] = rpc_handle_switchover,
	[RPC_DRILL] = rpc_handle_drill,
	[RPC_POLICY_CHANGE] = rpc_handle_policy_change,
	[RPC_AUDIT] = rpc_handle_audit,
	[RPC_KEYS] = rpc_list_keys,
	[RPC_KEYS_CHANGE] = rpc_handle_keys_change,
	[RPC_BACKUP] = rpc_handle_backup,

	[RPC_AUTHORIZE] = rpc_handle_authorize,
	[RPC_USERS] = rpc_handle_user_list,
	[RPC_TOKENS] = rpc_handle_token_list,
	[RPC_LOGIN_BEGIN] = rpc_handle_login_begin,
	[RPC_LOGIN_FINISH] = rpc_handle_access_change,
	[RPC_LOGOUT] = rpc_handle_access_change,
	[RPC_USER_ADD] = rpc_handle_access_change,
	[RPC_USER_PASSWORD] = rpc_handle_access_change,
	[RPC_USER_ROLE] = rpc_handle_access_change,
	[RPC_USER_REMOVE] = rpc_handle_access_change,
	[RPC_USER_HAND_OVER] = rpc_handle_access_change,
	[RPC_TOKEN_CREATE] = rpc_handle_access_change,
	[RPC_TOKEN_REVOKE] = rpc_handle_access_change,
	[RPC_USER_LINK] = rpc_handle_user_link,
	[RPC_LOGIN_NODES] = rpc_list_login_nodes,
	[RPC_LOGIN_NODE_CHANGE] = rpc_handle_login_node_change,
	[RPC_INVITES] = rpc_handle_invite_list,
	[RPC_INVITE_CREATE] = rpc_handle_invite_change,
	[RPC_INVITE_REVOKE] = rpc_handle_invite_change,
	[RPC_INVITE_REDEEM] = rpc_handle_invite_change,
};

/* Set the caller, or respond and return false. The node has already checked the role. */
static bool identify_caller(struct director *d, struct rpc_request *request,
			    struct reply_target *reply)
{
	enum token_status status = TOKEN_VALID;
	struct token_record token;

	reply->caller = request_caller(d->map, request);
	if (request->has_token)
		status = token_verify(d->map, request->token, d->wall_us, &reply->caller, &token);
	request->uid = reply->caller.uid;
	if (status != TOKEN_VALID)
		reply_refuse_as(d, reply, EXIT_DENIED, RPC_ERROR_UNAUTHENTICATED,
				token_status_error(status));
	return status == TOKEN_VALID;
}

/* What such a caller made now would commit after the removal that should have found it. */
static bool is_being_revoked(const struct director *d, const struct rpc_request *request,
			     const struct principal *caller)
{
	const struct token_hash hash = token_hash_of(request->token);
	struct token_record token;

	return !caller->is_job && !token_record_read(access_records_view(d), &hash, &token);
}

static void refuse_below_level(struct director *d, const struct rpc_method_info *method,
			       const struct reply_target *reply)
{
	char reason[REASON_TEXT_MAX];

	snprintf(reason, sizeof(reason),
		 "this request needs every node to run %s or later; `witan members -o wide` "
		 "has their versions" HELD_LEVEL_HINT,
		 schema_version_release(method->level));
	reply_conflict(d, reply, reason);
}

static void dispatch_item(struct director *d, const struct rpc_request *request,
			  struct reply_target reply)
{
	if (request->key[0] && repetitions_answer(d, request, &reply))
		return;
	if (request->has_token && access_records_are_staged(d) &&
	    is_being_revoked(d, request, &reply.caller)) {
		reply_refuse(d, &reply, EXIT_NO_DIRECTOR,
			     "the token's revocation is being committed; try again");
		return;
	}
	const struct rpc_method_info *method = rpc_method_info(request->method);

	if (method->role == ACCESS_OPERATOR)
		accounts_register_caller(d, &reply.caller);
	schema_upgrade_note_misses(d, schema_upgrade_is_under_way(d) && failover_may_commit(d));
	if (!schema_upgrade_reached(d, method->level))
		refuse_below_level(d, method, &reply);
	else if (request->method < sizeof(handlers) / sizeof(*handlers) &&
		 handlers[request->method])
		handlers[request->method](d, request, &reply);
	else
		reply_refuse_as(
			d, &reply, EXIT_USAGE, RPC_ERROR_UNSUPPORTED,
			"the director does not support this request; it may run an older version");
	schema_upgrade_note_misses(d, false);
}

/* The client sends those items again that this leaves out. */
static void dispatch_list(struct director *d, const struct rpc_request *request,
			  const struct reply_target *reply)
{
	const uint64_t search_limit = d->searched_count + LIST_SEARCH_MAX;
	const uint64_t cost_before = d->element_cost;
	struct rpc_request item = *request;
	struct reply_target list_reply;
	struct request_list list;

	if (!DECODE_OR_REFUSE(d, request, reply, request_list_decode, &list))
		return;
	if (!reply_lists_begin(d, reply, list.count, &list_reply)) {
		reply_refuse(d, reply, EXIT_NO_DIRECTOR,
			     "too many requests for several jobs are pending; try again");
		return;
	}
	for (uint32_t i = 0; i < list.count; i++) {
		const size_t unsent_bytes = d->batches.unsent_bytes;

		item.arguments = list.items[i];
		dispatch_item(d, &item, reply_lists_add_item(&list_reply));
		const bool has_filled_batches =
			d->batches.unsent_bytes > unsent_bytes && !txn_has_capacity(d);
		const bool has_taken_long =
			d->searched_count >= search_limit || element_cost_is_spent(d, cost_before);

		if (has_filled_batches || has_taken_long || reply_lists_is_full(&list_reply))
			break;
	}
	reply_lists_end(d, &list_reply);
}

void rpc_dispatch_request(struct director *d, const struct event *event)
{
	struct reply_target reply = {.peer = event->frame.peer,
				     .purpose = event->frame.purpose,
				     .request_id = event->frame.request_id};
	struct rpc_request request;

	if (rpc_request_decode(event->frame.body, &request) != OK) {
		reply_refuse_as(d, &reply, EXIT_USAGE, RPC_ERROR_UNSUPPORTED,
				"cannot decode the request");
		return;
	}
	if (!d->serving) {
		reply_refuse(d, &reply, EXIT_NO_DIRECTOR, ERROR_NO_DIRECTOR);
		return;
	}
	if (!identify_caller(d, &request, &reply))
		return;
	if (request_is_list(request.method, request.arguments))
		dispatch_list(d, &request, &reply);
	else
		dispatch_item(d, &request, reply);
}
