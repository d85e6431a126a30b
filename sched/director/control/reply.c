/* Responses to client requests. */
#include "sched/director/control/reply.h"

#include <stdarg.h>
#include <stdio.h>

#include "core/base/must.h"
#include "sched/director/control/context.h"
#include "sched/director/control/reply_lists.h"
#include "sched/director/control/role/read_fence.h"
#include "sched/director/control/role/schema_upgrade.h"
#include "sched/shared/api/jobs.h"

static void reply_send(const struct reply_target *reply, uint8_t code, enum rpc_error_kind kind,
		       struct bytes body, const char *reason, struct outbox *outbox)
{
	struct rpc_response response = {
		.code = code, .body = body, .error = bytes_str(reason), .kind = kind};

	must(code == EXIT_OK || reason[0]);
	reply_lists_respond(reply, response, outbox);
}

void reply_ok(const struct reply_target *reply, struct outbox *outbox)
{
	reply_body(reply, (struct bytes){0}, outbox);
}

void reply_ok_with_warning(struct director *d, const struct reply_target *reply,
			   const char *warning)
{
	struct job_set_response response;

	if (!warning) {
		reply_ok(reply, d->outbox);
		return;
	}
	snprintf(response.warning, sizeof(response.warning), "%s", warning);
	reply_body(reply, ENCODE_BODY(d, job_set_response_encode, &response), d->outbox);
}

void reply_ok_on_commit(struct pending_batch *batch, const struct reply_target *reply)
{
	struct commit_action action = {.kind = ON_COMMIT_REPLY_OK, .reply = *reply};

	pending_batch_on_commit(batch, &action);
}

void reply_body(const struct reply_target *reply, struct bytes body, struct outbox *outbox)
{
	reply_send(reply, EXIT_OK, RPC_ERROR_OTHER, body, "", outbox);
}

void reply_error(const struct reply_target *reply, uint8_t code, const char *reason,
		 struct outbox *outbox)
{
	reply_send(reply, code, RPC_ERROR_OTHER, (struct bytes){0}, reason, outbox);
}

void reply_outcome_unknown(const struct reply_target *reply, const char *reason,
			   struct outbox *outbox)
{
	reply_send(reply, EXIT_NO_DIRECTOR, RPC_ERROR_OUTCOME_UNKNOWN, (struct bytes){0}, reason,
		   outbox);
}

void reply_refuse(struct director *d, const struct reply_target *reply, uint8_t code,
		  const char *reason)
{
	reply_refuse_as(d, reply, code, RPC_ERROR_OTHER, reason);
}

/* A handler cannot tell a level that is about to rise from one that an older node holds back. */
static bool is_due_to_rising_level(const struct director *d, uint8_t code, enum rpc_error_kind kind)
{
	return schema_upgrade_has_missed_level(d) && code != EXIT_DENIED &&
	       kind != RPC_ERROR_NOT_FOUND;
}

void reply_refuse_as(struct director *d, const struct reply_target *reply, uint8_t code,
		     enum rpc_error_kind kind, const char *reason)
{
	d->stats.refused++;
	if (is_due_to_rising_level(d, code, kind))
		reply_error(reply, EXIT_NO_DIRECTOR, ERROR_LEVEL_RISES, d->outbox);
	else if (!d->serving || code == EXIT_NO_DIRECTOR || kind == RPC_ERROR_UNAUTHENTICATED)
		reply_send(reply, code, kind, (struct bytes){0}, reason, d->outbox);
	else if (read_fence_is_full(d))
		reply_error(reply, EXIT_NO_DIRECTOR, "too many lookups are pending; try again",
			    d->outbox);
	else
		read_fence_refuse(d, reply, code, kind, reason);
}

void reply_not_found(struct director *d, const struct reply_target *reply, const char *format, ...)
{
	char reason[REASON_TEXT_MAX];
	va_list args;

	va_start(args, format);
	vsnprintf(reason, sizeof(reason), format, args);
	va_end(args);
	reply_refuse_as(d, reply, EXIT_ERROR, RPC_ERROR_NOT_FOUND, reason);
}

void reply_job_gone(struct director *d, const struct reply_target *reply)
{
	reply_refuse_as(d, reply, EXIT_ERROR, RPC_ERROR_NOT_FOUND, ERROR_JOB_GONE);
}

void reply_conflict(struct director *d, const struct reply_target *reply, const char *reason)
{
	reply_refuse_as(d, reply, EXIT_ERROR, RPC_ERROR_CONFLICT, reason);
}

void reply_listing(struct director *d, const struct reply_target *reply,
		   struct listing_builder *listing)
{
	buffer_clear(&d->scratch.body);
	if (listing_encode(listing, &d->scratch.body) == OK)
		reply_body(reply, buffer_bytes(&d->scratch.body), d->outbox);
	else
		reply_error(reply, EXIT_ERROR, "the listing is too large; request fewer rows",
			    d->outbox);
	listing_fini(listing);
}
