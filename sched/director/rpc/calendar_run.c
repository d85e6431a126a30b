/* Request handler that runs a calendar entry outside its schedule. */
#include <stdio.h>

#include "sched/director/control/access/authorize.h"
#include "sched/director/control/context.h"
#include "sched/director/control/reply.h"
#include "sched/director/control/services/calendar_overlap.h"
#include "sched/director/control/services/calendar_records.h"
#include "sched/director/control/services/calendar_runner.h"
#include "sched/director/rpc/submit.h"
#include "sched/shared/api/services.h"
#include "sched/shared/job/spec/always_spec.h"
#include "sched/shared/job/spec/idempotency.h"

static void submit_run(struct director *d, struct next_run *item,
		       const struct service_submit_request *args, const struct reply_target *reply)
{
	/* The entry's job was authorized when the entry was written, as for a scheduled run. */
	struct submit_origin origin = {.author_uid = 0, .reply = *reply};
	const uint32_t pending_count = d->pending_submits.count;
	const struct id blocking_job = calendar_overlap_blocking_job(d, item);
	char reason[JOB_FILE_ERROR_MAX];
	struct next_run now = *item;
	struct job_file file;

	now.next_s = (int64_t)(d->wall_us / CALENDAR_SECOND_US);
	if (calendar_runner_build_job(d, &now, &file, &origin.reply.caller, reason) != OK) {
		reply_refuse_as(d, reply, EXIT_ERROR, RPC_ERROR_CONFLICT, reason);
		return;
	}
	if (!id_is_none(blocking_job)) {
		snprintf(reason, sizeof(reason),
			 "calendar entry %s has --no-overlap, and its job %.8s has not ended",
			 args->name, id_text(blocking_job).s);
		origin.conflict = reason;
	}
	if (file.submit.spec.always)
		origin.conflict = ERROR_ALWAYS_IN_CALENDAR;
	file.submit.origin.is_manual_run = true;
	memcpy(file.submit.key, args->key, sizeof(args->key));
	origin.digest = idempotency_digest(bytes_str(args->name), reply->caller.uid);
	rpc_submit_job(d, &file.submit, &origin);
	job_file_fini(&file);
	if (d->pending_submits.count == pending_count)
		return;
	struct pending_batch *batch = pending_batches_current(&d->batches);

	calendar_overlap_stage_manual_run(d, batch, item);
	txn_audit(d, batch, reply, "calendar run", args->name);
}

void rpc_handle_calendar_run(struct director *d, const struct rpc_request *request,
			     const struct reply_target *reply)
{
	struct service_submit_request args;
	struct calendar_record record;

	if (!DECODE_OR_REFUSE(d, request, reply, service_submit_request_decode, &args))
		return;
	struct next_run *item = next_runs_find(&d->next_runs, bytes_str(args.name));

	if (!item || !calendar_records_read(d, args.name, &record)) {
		rpc_calendar_not_found(d, args.name, reply);
		return;
	}
	if (authorize_change(&reply->caller, OWNER_OF(d->map, &record))) {
		reply_refuse(d, reply, EXIT_DENIED,
			     "only its owner, root or an admin may run a calendar entry");
		return;
	}
	submit_run(d, item, &args, reply);
}
