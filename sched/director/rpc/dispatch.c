/* Routes client requests to their handlers. */
#include "sched/director/rpc/dispatch.h"

#include "core/proto/rpc.h"
#include "sched/director/control/context.h"
#include "sched/director/control/reply.h"
#include "sched/director/rpc/audit_log.h"
#include "sched/director/rpc/backup.h"
#include "sched/director/rpc/calendar.h"
#include "sched/director/rpc/drill.h"
#include "sched/director/rpc/explain.h"
#include "sched/director/rpc/groups.h"
#include "sched/director/rpc/job_actions.h"
#include "sched/director/rpc/job_queries.h"
#include "sched/director/rpc/services.h"
#include "sched/director/rpc/submit.h"
#include "sched/director/rpc/switchover.h"
#include "sched/director/rpc/workers.h"

typedef void request_handler(struct director *d, const struct rpc_request *request,
			     const struct reply_target *reply, struct outbox *outbox);

static request_handler *const handlers[] = {
	[RPC_SUBMIT] = rpc_handle_submit,
	[RPC_JOBS] = rpc_handle_job_list,
	[RPC_JOB] = rpc_handle_job_show,
	[RPC_JOB_STEPS] = rpc_handle_job_show,
	[RPC_JOB_WAIT] = rpc_handle_job_wait,
	[RPC_JOB_CANCEL] = rpc_handle_job_cancel,
	[RPC_JOB_ACTION] = rpc_handle_job_action,
	[RPC_JOB_EXPLAIN] = rpc_handle_job_explain,
	[RPC_PLAN] = rpc_handle_plan,

	[RPC_WORKERS] = rpc_handle_worker_list,
	[RPC_WORKER_ADMIN] = rpc_handle_worker_admin,
	[RPC_GROUPS] = rpc_handle_group_list,
	[RPC_GROUP] = rpc_handle_group,
	[RPC_GROUP_SET] = rpc_handle_group_set,
	[RPC_GROUP_REMOVE] = rpc_handle_group,

	[RPC_SERVICES] = rpc_handle_service_list,
	[RPC_SERVICE] = rpc_handle_service_show,
	[RPC_SERVICE_PUT] = rpc_handle_service_change,
	[RPC_SERVICE_REMOVE] = rpc_handle_service_change,
	[RPC_SERVICE_SUBMIT] = rpc_handle_service_submit,

	[RPC_CALENDARS] = rpc_handle_calendar_list,
	[RPC_CALENDAR] = rpc_handle_calendar_list,
	[RPC_CALENDAR_PUT] = rpc_handle_calendar_put,
	[RPC_CALENDAR_REMOVE] = rpc_handle_calendar_change,
	[RPC_CALENDAR_PAUSE] = rpc_handle_calendar_change,

	[RPC_SWITCH_OVER] = rpc_handle_switchover,
	[RPC_DRILL] = rpc_handle_drill,
	[RPC_AUDIT] = rpc_handle_audit,
	[RPC_BACKUP] = rpc_handle_backup,
};

void rpc_dispatch_request(struct director *d, const struct event *event, struct outbox *outbox)
{
	struct reply_target reply = {.peer = event->frame.peer,
				     .purpose = event->frame.purpose,
				     .request_id = event->frame.request_id};
	struct rpc_request request;

	if (rpc_request_decode(event->frame.body, &request) != OK) {
		d->stats.malformed++;
		reply_refuse(d, &reply, EXIT_USAGE, "cannot decode the request", outbox);
		return;
	}
	reply.uid = request.uid;
	if (!d->serving) {
		reply_refuse(d, &reply, EXIT_NO_DIRECTOR, ERROR_NO_DIRECTOR, outbox);
		return;
	}
	if (request.method < sizeof(handlers) / sizeof(*handlers) && handlers[request.method])
		handlers[request.method](d, &request, &reply, outbox);
	else
		reply_refuse(
			d, &reply, EXIT_USAGE,
			"the director does not support this request; it may run an older version",
			outbox);
}
