/* Request handler for job submission. */
#include "sched/director/rpc/submit.h"

#include <stdio.h>

#include "core/base/must.h"
#include "sched/director/control/admission.h"
#include "sched/director/control/authorize.h"
#include "sched/director/control/context.h"
#include "sched/director/control/job_lookup.h"
#include "sched/director/control/reply.h"
#include "sched/job/dependency.h"
#include "sched/job/idempotency.h"

/* Replace the job references in `spec` with full ids, stored in `encoded`. Returns false if one
 * does not resolve; job_lookup() then responds. */
static bool resolve_dependencies(struct director *d, struct job_spec *spec, struct buffer *encoded,
				 const struct reply_target *reply, struct outbox *outbox)
{
	uint32_t count = dependencies_count(spec->dependencies);
	struct job_dependency dependencies[DEPENDENCIES_MAX];
	enum err err;

	for (uint32_t i = 0; i < count; i++) {
		const struct job_entry *entry;

		dependencies[i] = dependencies_at(spec->dependencies, i);
		entry = job_lookup(d, dependencies[i].job, reply, outbox);
		if (!entry)
			return false;
		id_format(entry->id, dependencies[i].job);
	}
	err = dependencies_encode(dependencies, count, encoded);
	must(err == OK); /* DEPENDENCIES_MAX ids always fit */
	spec->dependencies = buffer_bytes(encoded);
	return true;
}

void rpc_submit_job(struct director *d, const struct submit_request *submit,
		    const struct submit_origin *origin, struct outbox *outbox)
{
	const struct reply_target *reply = &origin->reply;
	uint64_t key_expiry_us = 0;
	char text[REASON_TEXT_MAX];
	const char *reason = job_spec_validate(&submit->spec);
	struct submit_request copy = *submit;
	struct buffer dependencies;
	uint8_t code;

	if (!reason && submit->spec.kill_after_ms > d->config.lease_ms / 2) {
		snprintf(text, sizeof(text), "kill_after is longer than half a lease (%u ms)",
			 d->config.lease_ms / 2);
		reason = text;
	}
	if (reason) {
		reply_refuse(d, reply, EXIT_USAGE, reason, outbox);
		return;
	}
	reason = authorize_job_spec(&submit->spec, origin->author_uid);
	if (reason) {
		reply_refuse(d, reply, EXIT_DENIED, reason, outbox);
		return;
	}
	if (copy.key[0] && !principal_is_local(&reply->caller))
		idempotency_key_scope(copy.key, reply->caller.name);
	if (submit->key[0] &&
	    admission_deduplicate(d, &copy, origin->digest, &key_expiry_us, reply, outbox))
		return;
	reason = admission_check_job(d, &submit->spec, text, &code);
	if (reason) {
		reply_refuse(d, reply, code, reason, outbox);
		return;
	}
	reason = admission_check_capacity(d, text);
	buffer_init(&dependencies, JOB_TEXT_MAX);
	if (reason)
		reply_refuse(d, reply, EXIT_NO_DIRECTOR, reason, outbox);
	else if (resolve_dependencies(d, &copy.spec, &dependencies, reply, outbox))
		admission_add_job(d, &copy, &reply->caller, origin->digest, key_expiry_us, reply);
	buffer_fini(&dependencies);
}

void rpc_handle_submit(struct director *d, const struct rpc_request *request,
		       const struct reply_target *reply, struct outbox *outbox)
{
	struct submit_origin origin = {.author_uid = request->uid, .reply = *reply};
	struct submit_request submit;

	if (submit_request_decode(request->arguments, &submit) != OK) {
		reply_refuse(d, reply, EXIT_USAGE,
			     "cannot decode the job: it is malformed or larger than 64 KiB",
			     outbox);
		return;
	}
	origin.digest = idempotency_digest(request->arguments, request->uid);
	rpc_submit_job(d, &submit, &origin, outbox);
}
