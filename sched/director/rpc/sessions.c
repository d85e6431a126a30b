/* Authorizes a session in a running job, and sends it to the job's worker. */
#include <stdio.h>

#include "core/base/text.h"
#include "sched/director/control/access/authorize.h"
#include "sched/director/control/context.h"
#include "sched/director/control/workers/worker_command.h"
#include "sched/director/rpc/handlers.h"
#include "sched/shared/job/launch.h"
#include "sched/shared/proto/messages/session_protocol.h"

/* Returns false, having responded, unless the attempt's worker can start a session now. */
static bool check_worker(struct director *d, const struct job_entry *entry,
			 const struct reply_target *reply)
{
	if (!entry->worker || !worker_entry_is_accepted(entry->worker) ||
	    job_entry_is_preassigned(entry))
		reply_refuse(d, reply, EXIT_NO_DIRECTOR,
			     job_entry_is_preassigned(entry)
				     ? "the job is waiting for a slot"
				     : "the job's worker is not connected to the director");
	else if (!txn_has_capacity(d) || !outbox_has_space(d->outbox))
		reply_refuse(d, reply, EXIT_NO_DIRECTOR, "the director is busy; try again");
	else
		return true;
	return false;
}

/* Only the program is recorded, because arguments may hold secrets. */
static void audit(struct director *d, const struct session_open_request *args,
		  const struct reply_target *reply)
{
	struct pending_batch *batch = pending_batches_current(&d->batches);
	const bool is_forward = args->spec.kind == SESSION_FORWARD;
	char text[AUDIT_TEXT_MAX];
	struct unpack u;

	(void)unpack_begin(&u, args->command, 1);
	const struct bytes program = unpack_text(&u, JOB_TEXT_MAX);

	if (is_forward)
		snprintf(text, sizeof(text), "%s port %u", id_text(args->attempt.job).s,
			 args->spec.port);
	else
		snprintf(text, sizeof(text), "%s %.*s", id_text(args->attempt.job).s,
			 BYTES_ARG(program));
	text_sanitize(text, false);
	txn_audit(d, batch, reply,
		  is_forward                          ? "job forward"
		  : args->spec.kind == SESSION_SIGNAL ? "job signal"
						      : "job exec",
		  text);
	reply_ok_on_commit(batch, reply);
}

void rpc_handle_session_open(struct director *d, const struct rpc_request *request,
			     const struct reply_target *reply)
{
	struct session_open_request args;
	struct job job;

	if (!DECODE_OR_REFUSE(d, request, reply, session_open_request_decode, &args))
		return;
	struct job_entry *entry = job_index_find_step(&d->jobs, args.attempt);

	if (!entry || txn_read_job(d, entry, &job) != OK) {
		reply_job_gone(d, reply);
		return;
	}
	const struct owner owner = OWNER_OF(d->map, &job);

	if (reply->caller.is_job && !authorize_read_own_job(d, entry, &job, reply))
		return;
	/* Unlike other requests, this one is not open to every local user in shared-key mode. */
	if (authorize_change(&reply->caller, owner) != NULL) {
		reply_refuse(
			d, reply, EXIT_DENIED,
			"the job belongs to another user; only its owner and admins may enter it");
	} else if (launch_is_packing_job(&job.spec)) {
		reply_refuse(d, reply, EXIT_DENIED,
			     "the job only packs files, and cannot be entered");
	} else if (job_state_is_assigned(entry->state) && entry->resolves_image) {
		reply_refuse_as(d, reply, EXIT_ERROR, RPC_ERROR_NOT_READY,
				exec_options_await_here_check(&job.spec.exec_options)
					? SESSION_AWAITS_HERE_CHECK
					: SESSION_AWAITS_IMAGE);
	} else if (!job_state_is_assigned(entry->state) ||
		   !attempt_equal(job_entry_attempt(entry), args.attempt)) {
		reply_refuse_as(d, reply, EXIT_ERROR, RPC_ERROR_CONFLICT,
				"the job is no longer running");
	} else if (!check_worker(d, entry, reply)) {
		return;
	} else if (!worker_command_session(d, entry, &job, &args)) {
		reply_refuse(d, reply, EXIT_USAGE,
			     "the command and the job's environment are too large together");
	} else if (owner_is_caller(&owner, &reply->caller) && entry->owner_session_audited) {
		reply_ok(reply, d->outbox); /* an owner's many sessions must not displace the log */
	} else {
		entry->owner_session_audited |= owner_is_caller(&owner, &reply->caller);
		audit(d, &args, reply);
	}
}
