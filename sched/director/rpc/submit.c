/* Request handler for job submission. */
#include "sched/director/rpc/submit.h"

#include <stdio.h>

#include "core/proto/release.h"
#include "sched/director/control/access/authorize.h"
#include "sched/director/control/arrays/line_records.h"
#include "sched/director/control/context.h"
#include "sched/director/control/jobs/admission.h"
#include "sched/director/control/jobs/dependencies.h"
#include "sched/director/control/jobs/job_lookup.h"
#include "sched/director/control/limits/limit_checks.h"
#include "sched/director/control/reply.h"
#include "sched/director/control/role/schema_upgrade.h"
#include "sched/director/control/workers/launch_tickets.h"
#include "sched/director/rpc/key_scope.h"
#include "sched/director/rpc/submit_always.h"
#include "sched/director/rpc/submit_inputs.h"
#include "sched/director/rpc/submit_replacement.h"
#include "sched/shared/api/jobs.h"
#include "sched/shared/job/spec/dependency.h"
#include "sched/shared/job/spec/idempotency.h"
#include "sched/shared/old_data/slurm_dependencies.h"

/* Replace the job references in `spec` with full ids, stored in `encoded`. Returns false after
 * refusing the request. */
static bool resolve_dependencies(struct director *d, struct job_spec *spec, struct buffer *encoded,
				 const struct reply_target *reply)
{
	if (spec->always)
		return submit_always_find_predecessors(d, spec, encoded, reply);
	struct dependency_reader reader = dependencies_read(spec->dependencies);
	struct dependency_list list = {0};
	struct job_dependency dependency;

	while (dependencies_next(&reader, &dependency)) {
		AUTO_JOB_VIEW view = {0};

		if (dependency.condition == DEPENDENCY_SINGLETON) {
			view.entry = dependencies_find_same_name(
				d, owner_of_caller(d->map, &reply->caller), spec->name, UINT32_MAX);
			if (!view.entry)
				continue;
		} else if (!job_lookup_view(d, dependency.job, &view, reply)) {
			dependency_list_fini(&list);
			return false;
		}
		id_format(view.entry->id, dependency.job);
		dependency_list_append(&list, &dependency);
	}
	enum err err = dependencies_encode(list.items, list.count, encoded);
	dependency_list_fini(&list);
	spec->dependencies = buffer_bytes(encoded);
	if (err == OK && job_spec_size(spec) <= JOB_SIZE_MAX)
		return true;
	reply_refuse(d, reply, EXIT_USAGE, ERROR_JOB_TOO_LARGE);
	return false;
}

/* Returns false after refusing a job whose uploads exceed its owner's limit on stored files. */
static bool admit_uploads(struct director *d, const struct job_files *files,
			  const struct submit_origin *origin)
{
	const struct principal *caller = &origin->reply.caller;
	const struct job_files uploads = {.upload = files->upload, .input = files->input};
	char error[RPC_ERROR_MAX];

	if (!origin->has_own_uploads || !job_files_any(&uploads) || !d->config.admit_files)
		return true;
	const struct owner owner = owner_of_caller(d->map, caller);
	const uint64_t limit = owner_limits_stored_files(d->map, &owner);

	if (limit == UINT64_MAX)
		return true;
	const uint8_t code =
		d->config.admit_files(d->config.context, caller->uid, limit, &uploads, error);

	if (code != EXIT_OK)
		reply_refuse(d, &origin->reply, code, error);
	return code == EXIT_OK;
}

void rpc_submit_job(struct director *d, const struct submit_request *submit,
		    const struct submit_origin *origin)
{
	const struct reply_target *reply = &origin->reply;
	uint64_t key_expiry_us = 0;
	char text[REASON_TEXT_MAX];
	const char *reason = job_spec_validate(&submit->spec);
	struct submit_request copy = *submit;
	AUTO_BUFFER dependencies = BUFFER_INIT(JOB_SIZE_MAX);
	AUTO_BUFFER inputs = BUFFER_INIT(INPUTS_TEXT_MAX);
	uint8_t code;

	if (!reason && submit->spec.kill_after_ms > d->config.lease_ms / 2) {
		snprintf(text, sizeof(text), "kill_after is longer than half a lease (%u ms)",
			 d->config.lease_ms / 2);
		reason = text;
	}
	if (reason) {
		reply_refuse(d, reply, EXIT_USAGE, reason);
		return;
	}
	const bool is_admin_login = !principal_is_local(&reply->caller) &&
				    reply->caller.role == ACCESS_ADMIN &&
				    launch_tickets_are_possible(d);

	reason = is_admin_login ? NULL : authorize_job_spec(&submit->spec, origin->author_uid);
	if (reason) {
		reply_refuse(d, reply, EXIT_DENIED, reason);
		return;
	}
	const uint64_t digest =
		copy.key[0] ? key_scope_apply(d, origin, submit->spec.not_before_us, copy.key) : 0;

	if (submit->key[0] && admission_deduplicate(d, &copy, digest, &key_expiry_us, reply))
		return;
	if (origin->conflict) {
		reply_conflict(d, reply, origin->conflict);
		return;
	}
	const struct owner owner = owner_of_caller(d->map, &reply->caller);

	/* A key could not tell streamed inputs apart, and would return the result of another. */
	if (job_spec_is_parallel(&copy.spec) || copy.spec.always ||
	    idempotency_key_is_chosen(submit->key))
		copy.spec.input = job_stdin_without_session(&copy.spec.input);
	if (copy.spec.always && submit_always_deduplicate(d, &copy, reply))
		return;
	copy.spec.is_admin_exec =
		origin->is_packing_job || authorize_is_admin_exec(d, &copy.spec, &reply->caller);
	limit_checks_fill_defaults(d, owner, &copy.spec);
	reason = admission_check_job(d, &copy.spec, text, &code);
	if (reason) {
		reply_refuse(d, reply, code, reason);
		return;
	}
	reason = limit_checks_admit(d, owner, &copy.spec, text);
	if (reason) {
		reply_refuse(d, reply, EXIT_DENIED, reason);
		return;
	}
	if (copy.spec.always && !submit_replacement_admit(d, &copy, reply))
		return;
	if (!admit_uploads(d, &copy.spec.exec_options.files, origin))
		return;
	reason = admission_check_capacity(d, text);
	if (reason)
		reply_refuse(d, reply, EXIT_NO_DIRECTOR, reason);
	else if (copy.spec.lines.count > 0 &&
		 !line_records_are_complete(d, &copy.spec.lines, &reply->caller))
		reply_refuse(d, reply, EXIT_ERROR,
			     "the job's lines have expired or were never stored; submit it again");
	else if (submit_inputs_resolve(d, &copy.spec, &inputs, reply) &&
		 resolve_dependencies(d, &copy.spec, &dependencies, reply)) {
		launch_tickets_audit(d, &copy.spec, reply);
		admission_add_job(d, &copy, &reply->caller, digest, key_expiry_us, reply);
	}
}

/* The request that its key stands for, without what differs between shells. The result may borrow from `storage`. */
static struct bytes keyed_request(struct bytes request, struct submit_request submit,
				  struct buffer *storage)
{
	if (!job_stdin_is_set(&submit.spec.input) && submit.spec.exec_options.here.len == 0)
		return request;
	submit.spec.exec_options.here = submit.spec.inherited_env = (struct bytes){0};
	submit.spec.input = (struct job_stdin){0};
	return submit_request_encode(&submit, storage) == OK ? buffer_bytes(storage) : request;
}

void rpc_handle_submit(struct director *d, const struct rpc_request *request,
		       const struct reply_target *reply)
{
	struct submit_origin origin = {.author_uid = request->uid, .reply = *reply};
	AUTO_BUFFER storage = BUFFER_INIT(FRAME_MAX);
	struct submit_request submit;

	if (submit_request_decode(request->arguments, &submit) != OK) {
		reply_refuse(d, reply, EXIT_USAGE,
			     "cannot decode the job: it is malformed or larger than 768 KiB");
		return;
	}
	/* It would get other rules for dependencies than it expects. */
	if (old_slurm_client_submitted(submit.spec.exec_options.secrets)) {
		reply_refuse(d, reply, EXIT_USAGE, ERROR_OLD_CLIENT);
		return;
	}
	origin.request = keyed_request(request->arguments, submit, &storage);
	submit.spec.calendar[0] = '\0'; /* watchers rely on it to name the runs of an entry */
	submit.spec.exec_options.image.is_stale = false;
	submit.spec.exec_options.image.awaits_pulls = false;
	origin.has_own_uploads = true;
	origin.digest = idempotency_digest(origin.request, request->uid);
	rpc_submit_job(d, &submit, &origin);
}

/* Below the level, refuse with a final error, so that the client submits the job without its input.
 * UPGRADE_FROM(0.6.0): always answer with success; see `checks_input`. */
static void answer_input_check(struct director *d, const struct reply_target *reply)
{
	if (schema_upgrade_reached(d, SCHEMA_STANDARD_INPUT))
		reply_ok(reply, d->outbox);
	else
		reply_refuse(d, reply, EXIT_USAGE, ERROR_JOB_NEEDS_UPGRADE);
}

void rpc_handle_submission(struct director *d, const struct rpc_request *request,
			   const struct reply_target *reply)
{
	struct submission_query query;

	if (!DECODE_OR_REFUSE(d, request, reply, submission_query_decode, &query))
		return;
	if (query.checks_input) {
		answer_input_check(d, reply);
		return;
	}
	if (!query.key[0]) {
		reply_refuse(d, reply, EXIT_USAGE, "the key is empty");
		return;
	}
	(void)key_scope_apply(d, &(struct submit_origin){.reply = *reply}, 0, query.key);
	admission_find_by_key(d, query.key, reply);
}

void rpc_handle_lines_put(struct director *d, const struct rpc_request *request,
			  const struct reply_target *reply)
{
	char text[REASON_TEXT_MAX];
	struct lines_part part;
	const char *reason = admission_check_capacity(d, text);

	if (!reason && d->batches.unsent_bytes >= PENDING_BYTES_MAX)
		reason = "too many submissions at once: try again in 1 s";
	/* Lists must leave space for the jobs that consume them. */
	if (!reason && kv_size(d->map) > d->config.state_max / 4 * 3)
		reason = "the cluster state is too full for a list of lines: try again in 60 s";
	if (lines_part_decode(request->arguments, &part) != OK)
		reply_refuse(d, reply, EXIT_USAGE, ERROR_MALFORMED_REQUEST);
	else if (reason)
		reply_refuse(d, reply, EXIT_NO_DIRECTOR, reason);
	else
		reply_ok_on_commit(line_records_stage(d, part, &reply->caller), reply);
}
