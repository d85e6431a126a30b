/* Explains why the previous release has refused a job with a new attribute.
 *
 * UPGRADE_FROM(0.6.0): its director calls such a job malformed, or its job file's key unknown. Delete this
 * module and its calls. */
#pragma once

#include "cli/client/local.h"

/* For a job that the previous release would accept, but run differently. Returns EXIT_USAGE, with the
 * client's error set, if the cluster's level is too low. */
int level_check_require_latest(struct client *c);
/* Call after an encoded submit_request has failed with `code`. If the cluster's level is too low for
 * its job, this replaces the client's error. */
void level_check_explain_job(struct client *c, int code, struct bytes request);
/* client_call_or_fail() for a request that stores `job_file`, which may be empty. */
int level_check_call_or_fail(struct client *c, enum rpc_method method, struct bytes arguments,
			     struct bytes job_file, struct bytes *body);
/* Whether the level is too low for the job. It never falls, so no earlier try has been accepted either. */
bool level_check_rules_out_job(struct client *c, struct bytes request);
