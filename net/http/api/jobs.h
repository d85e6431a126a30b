/* What the operations on jobs, their output, services and groups have in common. */
#pragma once

#include "core/proto/listing_query.h"
#include "net/http/api/call.h"
#include "sched/shared/api/jobs.h"

/* Copy the path's job reference. Responds with an error if it cannot be one. */
bool jobs_read_reference(struct api_call *call, char out[JOB_REF_LEN + 1]);

#define DISCARD_CHECKPOINT_FIELD                                                                   \
	FIELD("discard_checkpoint", BOOL,                                                          \
	      "Go on even if the latest checkpoint cannot be read. A refusal for that has this "   \
	      "name as its `field`")

extern const struct api_schema job_schema, job_summary_schema, job_filter_schema;
/* The query for the parameters of the filter. */
struct listing_query jobs_filter_query(const struct api_call *call);

extern const struct api_schema job_status_schema;
/* A new source for that schema. */
json_t *jobs_status_source(const struct job_status *status);

extern const struct api_schema placement_schema;
/* Request a page of the operation's placement listing, and respond with it. */
void jobs_explain_placement(struct api_call *call, enum err encoded);
