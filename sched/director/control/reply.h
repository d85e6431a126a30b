/* Responses to client requests.
 *
 * Each request gets one response. `code` becomes the client's exit code; EXIT_NO_DIRECTOR tells
 * it that the request can be retried. */
#pragma once

#include <stdint.h>

#include "core/machine/outbox.h"
#include "core/proto/listing.h"
#include "core/proto/rpc.h"
#include "sched/director/model/pending_batch.h"

struct director;

/* Buffer size for a formatted error message or wait reason. */
#define REASON_TEXT_MAX         192u

#define ERROR_NO_DIRECTOR       "no director is active; try again"
#define ERROR_MALFORMED_REQUEST "cannot decode the request's arguments"
#define ERROR_STATE_FULL        "the cluster state is full: try again in 60 s"
#define ERROR_LEVEL_RISES       "the cluster is still raising its state level; try again"
#define ERROR_JOB_GONE          "the job no longer exists"

/* Report success with an empty body. */
void reply_ok(const struct reply_target *reply, struct outbox *outbox);

/* Report success with a job_set_response, unless `warning` is NULL. */
void reply_ok_with_warning(struct director *d, const struct reply_target *reply,
			   const char *warning);

/* Report success once `batch` commits, or a retryable error if it does not. */
void reply_ok_on_commit(struct pending_batch *batch, const struct reply_target *reply);

/* Report success. `body` is copied and must fit in a frame. */
void reply_body(const struct reply_target *reply, struct bytes body, struct outbox *outbox);

/* Report failure. `reason` must not be empty. */
void reply_error(const struct reply_target *reply, uint8_t code, const char *reason,
		 struct outbox *outbox);

/* Report EXIT_NO_DIRECTOR for a request that may have taken effect. */
void reply_outcome_unknown(const struct reply_target *reply, const char *reason,
			   struct outbox *outbox);

/* Like reply_error(), and count the request as `refused`. A final refusal waits for a fence, because
 * a deposed director does not know what its successor has done. Unknown credentials are refused at
 * once, even if the successor has issued them, so that strangers cannot cause fences. While the
 * state level is about to rise, a refusal becomes ERROR_LEVEL_RISES if the handler has found the
 * level too low. */
void reply_refuse(struct director *d, const struct reply_target *reply, uint8_t code,
		  const char *reason);

/* Like reply_refuse(), with a kind that HTTP clients see as the status. */
void reply_refuse_as(struct director *d, const struct reply_target *reply, uint8_t code,
		     enum rpc_error_kind kind, const char *reason);

/* Refuse with EXIT_ERROR, RPC_ERROR_NOT_FOUND and a formatted reason. */
void reply_not_found(struct director *d, const struct reply_target *reply, const char *format, ...)
	__attribute__((format(printf, 3, 4)));

/* Refuse as RPC_ERROR_NOT_FOUND, for a job that has been deleted. */
void reply_job_gone(struct director *d, const struct reply_target *reply);

/* Refuse with EXIT_ERROR, as RPC_ERROR_CONFLICT. */
void reply_conflict(struct director *d, const struct reply_target *reply, const char *reason);

/* Send and free a listing. Sends an error instead if it is too large. */
void reply_listing(struct director *d, const struct reply_target *reply,
		   struct listing_builder *listing);
