/* The director and the services that it keeps: put, shown, removed, run. What a service's file says is checked when it is
 * put, and once more with what is set when it runs. */
#include <stdio.h>
#include <string.h>

#include "core/base/must.h"
#include "core/base/text.h"
#include "core/proto/listing.h"
#include "sched/director/control/internal.h"
#include "sched/job/job_file.h"
#include "sched/job/service.h"

static const char *const service_columns[] = {"NAME", "PARAMETERS", "STEPS", "PUT", "UID", NULL};

static bool service_records_read(const struct director *d, const char *name,
				 struct service_record *out)
{
	struct state_key key = state_key_named(STATE_SERVICE, name);
	struct bytes record;

	return kv_get(d->map, state_key_bytes(&key), &record) == OK &&
	       service_record_decode(record, out) == OK;
}

static uint32_t service_records_count(const struct director *d)
{
	struct bytes key = BYTES("service/"), value, name;
	uint32_t n = 0;

	while (kv_next(d->map, key, &key, &value) == OK &&
	       state_key_kind(key, &name) == STATE_SERVICE)
		n++;
	return n;
}

/* A sentence with the exit code when this user may not put or remove it now. */
static const char *check_change(const struct director *d, const char *name, uint32_t uid,
				uint8_t *code)
{
	struct service_record old;
	bool exists = service_records_read(d, name, &old);

	*code = EXIT_NO_DIRECTOR;
	if (d->level.committed < SCHEMA_SERVICES)
		return "not every scheduler knows services yet: upgrade the others, then ask again";
	if (failover_check_writable(d))
		return failover_check_writable(d);
	if (!exists && kv_size(d->map) >= d->config.state_max)
		return "the state is full: try again in 60 s";
	*code = EXIT_DENIED;
	if (exists && uid != 0 && uid != old.uid)
		return "it belongs to another user: only that one and root may change it";
	*code = EXIT_ERROR;
	if (!exists && service_records_count(d) >= SERVICES_MAX)
		return "there are too many services: remove one first";
	return NULL;
}

static struct pending_batch *open_acknowledged_batch(struct director *d,
						     const struct reply_target *reply)
{
	struct pending_batch *batch = pending_batches_current(&d->batches);

	pending_batch_on_commit(
		batch, &(struct commit_action){.kind = ON_COMMIT_REPLY_OK, .reply = *reply});
	return batch;
}

static void put_service(struct director *d, const struct rpc_request *request,
			const struct service_request *args, const struct reply_target *reply,
			struct outbox *outbox)
{
	struct service_record service = {
		.uid = request->uid, .updated_us = txn_stamp(d), .text = args->text};
	struct job_file_options options = {.path = args->name, .validate_only = true};
	struct state_key key = state_key_named(STATE_SERVICE, args->name);
	char reason[SERVICE_ERROR_MAX];
	struct pending_batch *batch;
	const char *refusal;
	struct job_file file;
	uint8_t code;
	enum err err;

	if (job_file_parse(args->text, &options, &file, reason) != OK) {
		reply_refuse(d, reply, EXIT_USAGE, reason, outbox);
		return;
	}
	if (!check_calendar_users(d, args->name, args->text, reason)) {
		job_file_fini(&file);
		reply_refuse(d, reply, EXIT_ERROR, reason, outbox);
		return;
	}
	refusal = admission_check_spec(d, &file.submit.spec, &code);
	if (!refusal && file.submit.spec.user[0] && request->uid != 0) {
		refusal = "only root may choose the user that a job runs as";
		code = EXIT_DENIED;
	}
	job_file_fini(&file);
	if (refusal) {
		reply_refuse(d, reply, code, refusal, outbox);
		return;
	}
	batch = open_acknowledged_batch(d, reply);
	buffer_clear(&d->record);
	err = service_record_encode(&service, &d->record);
	must(err == OK);
	pending_batch_put(&d->batches, batch, state_key_bytes(&key), buffer_bytes(&d->record));
	txn_audit(d, batch, request->uid, reply->peer.id, "service put", args->name);
}

static void remove_service(struct director *d, const struct rpc_request *request, const char *name,
			   const struct reply_target *reply, struct outbox *outbox)
{
	struct state_key key = state_key_named(STATE_SERVICE, name);
	const char *user = find_calendar_user(d, name);
	char reason[NAME_MAX_LEN + 64];
	struct pending_batch *batch;

	if (user) {
		snprintf(reason, sizeof(reason), "%s in the calendar runs it: remove that first",
			 user);
		reply_refuse(d, reply, EXIT_ERROR, reason, outbox);
		return;
	}
	batch = open_acknowledged_batch(d, reply);
	pending_batch_delete(&d->batches, batch, state_key_bytes(&key));
	txn_audit(d, batch, request->uid, reply->peer.id, "service remove", name);
}

static void refuse_not_found(struct director *d, const char *name, const struct reply_target *reply,
			     struct outbox *outbox)
{
	char reason[NAME_MAX_LEN + 64];

	snprintf(reason, sizeof(reason), "no service %s: see `witan service list`", name);
	reply_refuse(d, reply, EXIT_ERROR, reason, outbox);
}

static void rpc_handle_service_change(struct director *d, const struct rpc_request *request,
				      const struct reply_target *reply, struct outbox *outbox)
{
	struct service_request args;
	struct service_record old;
	const char *reason;
	uint8_t code;

	if (service_request_decode(request->arguments, &args) != OK) {
		reply_refuse(
			d, reply, EXIT_USAGE,
			"a service has a name of letters, digits and . _ -, and a job file of at "
			"most 64 KiB",
			outbox);
		return;
	}
	reason = check_change(d, args.name, request->uid, &code);
	if (reason)
		reply_refuse(d, reply, code, reason, outbox);
	else if (request->method == RPC_SERVICE_PUT)
		put_service(d, request, &args, reply, outbox);
	else if (service_records_read(d, args.name, &old))
		remove_service(d, request, args.name, reply, outbox);
	else
		refuse_not_found(d, args.name, reply, outbox);
}

/* The row itself. */
static void rpc_handle_service_show(struct director *d, const struct rpc_request *request,
				    const struct reply_target *reply, struct outbox *outbox)
{
	struct service_request args;
	struct state_key key;
	struct bytes record;

	if (service_request_decode(request->arguments, &args) != OK) {
		reply_refuse(d, reply, EXIT_USAGE, "the question can not be read", outbox);
		return;
	}
	key = state_key_named(STATE_SERVICE, args.name);
	if (kv_get(d->map, state_key_bytes(&key), &record) == OK)
		reply_send(outbox, reply, EXIT_OK, record, "");
	else
		refuse_not_found(d, args.name, reply, outbox);
}

static void add_service_row(struct listing_builder *listing, struct bytes name,
			    const struct service_record *service)
{
	char reason[JOB_FILE_ERROR_MAX], text[512] = "";
	struct job_file_options options = {.path = "", .validate_only = true};
	struct job_file file;
	size_t len = 0;

	listing_format(listing, "%.*s", (int)name.len, (const char *)name.data);
	if (job_file_parse(service->text, &options, &file, reason) != OK) {
		listing_format(listing, "can not be read%.200s", reason); /* a later version's */
		listing_nil(listing);
	} else {
		for (uint32_t i = 0; i < file.parameters.count && len < sizeof(text); i++)
			len += (size_t)snprintf(text + len, sizeof(text) - len, "%s%s",
						i ? " " : "", file.parameters.items[i].name);
		listing_text(listing, text);
		listing_u64(listing, job_spec_step_count(&file.submit.spec));
		job_file_fini(&file);
	}
	listing_text(listing, text_time(service->updated_us).s);
	listing_u64(listing, service->uid);
}

static void rpc_handle_service_list(struct director *d, const struct reply_target *reply,
				    struct outbox *outbox)
{
	struct bytes key = BYTES("service/"), value, name;
	struct service_record service;
	struct listing_builder listing;

	listing_init(&listing, service_columns, FRAME_MAX / 2);
	while (kv_next(d->map, key, &key, &value) == OK &&
	       state_key_kind(key, &name) == STATE_SERVICE)
		if (service_record_decode(value, &service) == OK)
			add_service_row(&listing, name, &service);
	buffer_clear(&d->body);
	if (listing_encode(&listing, &d->body) == OK)
		reply_send(outbox, reply, EXIT_OK, buffer_bytes(&d->body), "");
	else
		reply_refuse(d, reply, EXIT_ERROR, "the table is too large", outbox);
	listing_fini(&listing);
}

enum err service_records_build_job(const struct director *d, const char *name,
				   struct job_file_options *options, struct job_file *out,
				   uint32_t *uid, char reason[JOB_FILE_ERROR_MAX])
{
	struct service_record service;
	struct job_spec *spec;

	if (!service_records_read(d, name, &service)) {
		snprintf(reason, JOB_FILE_ERROR_MAX, "no service %s: see `witan service list`",
			 name);
		return ERR_NOT_FOUND;
	}
	options->path = name;
	if (job_file_parse(service.text, options, out, reason) != OK)
		return ERR_USAGE;
	*uid = service.uid;
	spec = &out->submit.spec;
	memcpy(spec->service, name, strlen(name) + 1);
	if (!spec->name[0])
		memcpy(spec->name, name, strlen(name) + 1);
	return OK;
}

/* Of the call without its key: each command makes its own, but the file's may name the job. */
static uint64_t request_digest(struct director *d, struct service_submit_request args, uint32_t uid)
{
	enum err err;

	args.key[0] = '\0';
	buffer_clear(&d->body);
	err = service_submit_request_encode(&args, &d->body);
	must(err == OK);
	return idempotency_digest(buffer_bytes(&d->body), uid);
}

static void rpc_handle_service_submit(struct director *d, const struct rpc_request *request,
				      const struct reply_target *reply, struct outbox *outbox)
{
	struct submit_origin origin = {.uid = request->uid, .reply = *reply};
	struct job_file_options options = {0};
	char reason[JOB_FILE_ERROR_MAX];
	struct service_submit_request args;
	struct job_file file;
	uint64_t created_us;

	if (service_submit_request_decode(request->arguments, &args) != OK) {
		reply_refuse(d, reply, EXIT_USAGE, "the question can not be read", outbox);
		return;
	}
	options.settings = args.settings;
	if (service_records_build_job(d, args.name, &options, &file, &origin.author_uid, reason) !=
	    OK) {
		reply_refuse(d, reply, EXIT_USAGE, reason, outbox);
		return;
	}
	/* A person's key wins; then the file's, which says which runs are one; then the one the command made for its repeats. */
	if (!file.submit.key[0] || (args.key[0] && !idempotency_key_time(args.key, &created_us)))
		memcpy(file.submit.key, args.key, sizeof(args.key));
	if (args.not_before_us)
		file.submit.spec.not_before_us = args.not_before_us;
	origin.digest = request_digest(d, args, request->uid);
	rpc_submit_job(d, &file.submit, &origin, outbox);
	job_file_fini(&file);
}

void rpc_handle_service(struct director *d, const struct rpc_request *request,
			const struct reply_target *reply, struct outbox *outbox)
{
	switch (request->method) {
	case RPC_SERVICE_PUT:
	case RPC_SERVICE_REMOVE:
		rpc_handle_service_change(d, request, reply, outbox);
		break;
	case RPC_SERVICES:
		rpc_handle_service_list(d, reply, outbox);
		break;
	case RPC_SERVICE:
		rpc_handle_service_show(d, request, reply, outbox);
		break;
	case RPC_SERVICE_SUBMIT:
		rpc_handle_service_submit(d, request, reply, outbox);
		break;
	default:
		never("a call that is no service's");
	}
}
