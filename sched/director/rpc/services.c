/* Request handlers for services: stored job files that are run by name.
 *
 * A job file is validated when it is stored, and again with the actual parameters when it runs. */
#include <stdio.h>
#include <string.h>

#include "sched/director/control/access/authorize.h"
#include "sched/director/control/context.h"
#include "sched/director/control/jobs/admission.h"
#include "sched/director/control/limits/limit_checks.h"
#include "sched/director/control/reply.h"
#include "sched/director/control/role/failover.h"
#include "sched/director/control/services/calendar_records.h"
#include "sched/director/control/services/service_failures.h"
#include "sched/director/control/services/service_records.h"
#include "sched/director/rpc/handlers.h"
#include "sched/director/rpc/submit.h"
#include "sched/shared/api/services.h"
#include "sched/shared/auth/redact.h"
#include "sched/shared/job/file/service.h"
#include "sched/shared/job/records/state_key.h"
#include "sched/shared/job/spec/always_spec.h"
#include "sched/shared/job/spec/idempotency.h"

#define SERVICE_ERROR_MAX (JOB_FILE_ERROR_MAX + NAME_MAX_LEN + 64u)

static void refuse_not_found(struct director *d, const char *name, const struct reply_target *reply)
{
	reply_not_found(d, reply, "no service %s: see `witan service list`", name);
}

/* The name of a calendar entry that runs the service, or NULL. */
static const char *find_calendar_user(const struct director *d, const char *service)
{
	struct calendar_record record;

	for (uint32_t i = 0; i < d->next_runs.count; i++) {
		const char *name = next_runs_name_at(&d->next_runs, i);

		if (calendar_records_read(d, name, &record) && !strcmp(record.service, service))
			return name;
	}
	return NULL;
}

/* Whether the new job file accepts the parameters of every calendar entry that runs the service.
 * If not, writes `reason`. */
static bool check_calendar_users(const struct director *d, const char *service, struct bytes text,
				 char reason[SERVICE_ERROR_MAX])
{
	char error[JOB_FILE_ERROR_MAX];
	struct calendar_record record;
	struct job_file file;

	for (uint32_t i = 0; i < d->next_runs.count; i++) {
		struct job_file_options options = {.path = ""};
		const char *name = next_runs_name_at(&d->next_runs, i);

		if (!calendar_records_read(d, name, &record) ||
		    strcmp(record.service, service) != 0)
			continue;
		options.settings = record.settings;
		if (job_file_parse(text, &options, &file, error) != OK) {
			snprintf(reason, SERVICE_ERROR_MAX,
				 "calendar entry %s cannot run the new job file%s", name, error);
			return false;
		}
		const bool is_always = file.submit.spec.always;

		job_file_fini(&file);
		if (is_always) {
			snprintf(reason, SERVICE_ERROR_MAX,
				 "calendar entry %s cannot run a job with `always`, which never "
				 "ends; remove the entry first",
				 name);
			return false;
		}
	}
	return true;
}

/* Returns NULL if `caller` may store or remove the service now, otherwise an error message with its
 * exit code. */
static const char *check_change(const struct director *d, const char *name,
				const struct principal *caller, uint8_t *code)
{
	struct service_record old;
	bool exists = service_records_read(d, name, &old);
	const char *denied = exists ? authorize_change(caller, OWNER_OF(d->map, &old)) : NULL;

	*code = EXIT_NO_DIRECTOR;
	if (failover_check_writable(d))
		return failover_check_writable(d);
	if (!exists && kv_size(d->map) >= d->config.state_max)
		return ERROR_STATE_FULL;
	*code = EXIT_DENIED;
	if (denied)
		return denied;
	*code = EXIT_ERROR;
	if (!exists && service_records_count(d) >= SERVICES_MAX)
		return "there are too many services: remove one first";
	return NULL;
}

static void put_service(struct director *d, const struct rpc_request *request,
			const struct service_request *args, const struct reply_target *reply)
{
	struct service_record service = {
		.uid = request->uid, .updated_us = txn_time(d), .text = args->text};
	struct job_file_options options = {.path = args->name, .validate_only = true};
	char reason[SERVICE_ERROR_MAX];
	struct job_file file;
	uint8_t code;

	if (job_file_parse(args->text, &options, &file, reason) != OK) {
		reply_refuse(d, reply, EXIT_USAGE, reason);
		return;
	}
	if (!check_calendar_users(d, args->name, args->text, reason)) {
		job_file_fini(&file);
		reply_conflict(d, reply, reason);
		return;
	}
	limit_checks_fill_defaults(d, owner_of_caller(d->map, &reply->caller), &file.submit.spec);
	const char *refusal = admission_check_spec(d, &file.submit.spec, &code);
	if (!refusal) {
		refusal = authorize_job_spec(&file.submit.spec, request->uid);
		code = EXIT_DENIED;
	}
	job_file_fini(&file);
	if (refusal) {
		reply_refuse(d, reply, code, refusal);
		return;
	}
	struct pending_batch *batch = pending_batches_current(&d->batches);
	reply_ok_on_commit(batch, reply);
	memcpy(service.owner, reply->caller.name, sizeof(service.owner));
	memcpy(service.account, reply->caller.account, sizeof(service.account));
	stage_put(d, batch, state_key_named(STATE_SERVICE, args->name),
		  ENCODE_RECORD(d, service_record_encode, &service));
	txn_audit(d, batch, reply, "service put", args->name);
}

static void remove_service(struct director *d, const char *name, const struct reply_target *reply)
{
	const char *user = find_calendar_user(d, name);
	char reason[REASON_TEXT_MAX];

	if (user) {
		snprintf(reason, sizeof(reason),
			 "calendar entry %s uses this service; remove the entry first", user);
		reply_conflict(d, reply, reason);
		return;
	}
	struct pending_batch *batch = pending_batches_current(&d->batches);
	reply_ok_on_commit(batch, reply);
	stage_delete(d, batch, state_key_named(STATE_SERVICE, name));
	service_failures_clear(d, batch, name);
	txn_audit(d, batch, reply, "service remove", name);
}

void rpc_handle_service_change(struct director *d, const struct rpc_request *request,
			       const struct reply_target *reply)
{
	struct service_request args;
	struct service_record old;
	uint8_t code;

	if (service_request_decode(request->arguments, &args) != OK) {
		reply_refuse(d, reply, EXIT_USAGE,
			     "invalid service: the name may contain only letters, digits and . _ "
			     "-, and the job file is limited to 64 KiB");
		return;
	}
	const char *reason = check_change(d, args.name, &reply->caller, &code);
	if (reason)
		reply_refuse_as(d, reply, code,
				code == EXIT_ERROR ? RPC_ERROR_CONFLICT : RPC_ERROR_OTHER, reason);
	else if (request->method == RPC_SERVICE_PUT)
		put_service(d, request, &args, reply);
	else if (service_records_read(d, args.name, &old))
		remove_service(d, args.name, reply);
	else
		refuse_not_found(d, args.name, reply);
}

void rpc_handle_service_show(struct director *d, const struct rpc_request *request,
			     const struct reply_target *reply)
{
	struct service_request args;
	struct service_record service;

	if (!DECODE_OR_REFUSE(d, request, reply, service_request_decode, &args))
		return;
	if (!service_records_read(d, args.name, &service)) {
		refuse_not_found(d, args.name, reply);
		return;
	}
	if (!owner_allows(OWNER_OF(d->map, &service), &reply->caller)) {
		buffer_clear(&d->scratch.record);
		redact_job_file(service.text, &d->scratch.record);
		service.text = buffer_bytes(&d->scratch.record);
	}
	reply_body(reply, ENCODE_BODY(d, service_record_encode, &service), d->outbox);
}

/* The digest excludes the request's key. Each client generates a different one, yet the key in
 * the job file may make their requests the same job. */
static struct bytes without_key(struct director *d, struct service_submit_request args)
{
	args.key[0] = '\0';
	args.input = (struct job_stdin){0};
	args.allows_always = false;
	return ENCODE_BODY(d, service_submit_request_encode, &args);
}

void rpc_handle_service_submit(struct director *d, const struct rpc_request *request,
			       const struct reply_target *reply)
{
	struct submit_origin origin = {.reply = *reply};
	struct job_file_options options = {0};
	char reason[JOB_FILE_ERROR_MAX];
	struct service_submit_request args;
	struct job_file file;
	uint64_t created_us;
	enum err err;

	if (!DECODE_OR_REFUSE(d, request, reply, service_submit_request_decode, &args))
		return;
	options.settings = args.settings;
	err = service_records_build_job(d, args.name, &options, &file, &origin.author_uid, reason);
	if (err != OK) {
		reply_refuse_as(d, reply, EXIT_USAGE,
				err == ERR_NOT_FOUND ? RPC_ERROR_NOT_FOUND : RPC_ERROR_OTHER,
				reason);
		return;
	}
	if (file.submit.spec.always && !args.allows_always) {
		job_file_fini(&file);
		reply_refuse(d, reply, EXIT_USAGE, ERROR_ALWAYS_IN_RUN);
		return;
	}
	/* Key precedence: the user's, then the job file's, then the one that the client
	 * generated. */
	if (!file.submit.key[0] || (args.key[0] && !idempotency_key_time(args.key, &created_us)))
		memcpy(file.submit.key, args.key, sizeof(args.key));
	if (args.not_before_us)
		file.submit.spec.not_before_us = args.not_before_us;
	file.submit.spec.input = args.input;
	origin.request = without_key(d, args);
	origin.digest = idempotency_digest(origin.request, request->uid);
	rpc_submit_job(d, &file.submit, &origin);
	job_file_fini(&file);
}
