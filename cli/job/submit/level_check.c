/* Asks the director for its level, but only after a refusal. */
#include "cli/job/submit/level_check.h"

#include <stdio.h>
#include <string.h>

#include "cli/base/fail.h"
#include "cli/client/arguments.h"
#include "cli/client/failover.h"
#include "sched/shared/api/jobs.h"
#include "sched/shared/job/file/job_file.h"
#include "sched/shared/state/schema_version.h"

#define RESPONSE_TIMEOUT_MS 10000
#define BRIEF_TIMEOUT_MS    1000

static_assert(SCHEMA_STANDARD_INPUT == SCHEMA_LATEST, "the query tells only this level");

static int query_level(struct client *c, int timeout_ms)
{
	const struct submission_query query = {.checks_input = true};
	const int code = client_try(c, RPC_SUBMISSION, id_none,
				    ARGUMENTS(submission_query_encode, &query), timeout_ms, NULL);

	if (code == EXIT_USAGE)
		snprintf(c->error, sizeof(c->error),
			 "upgrade the cluster first: this job needs every node to run %s or later; "
			 "`witan members -o wide` has their versions",
			 schema_version_release(SCHEMA_LATEST));
	return code;
}

int level_check_require_latest(struct client *c)
{
	return query_level(c, RESPONSE_TIMEOUT_MS);
}

/* Replaces the client's error only if it returns true. */
static bool explain(struct client *c, const struct job_spec *spec, int timeout_ms)
{
	char error[sizeof(c->error)];

	if (job_spec_schema_version(spec) == 0)
		return false;
	memcpy(error, c->error, sizeof(error));
	if (query_level(c, timeout_ms) == EXIT_USAGE)
		return true;
	memcpy(c->error, error, sizeof(error));
	return false;
}

bool level_check_rules_out_job(struct client *c, struct bytes request)
{
	struct submit_request job;

	return submit_request_decode(request, &job) == OK &&
	       explain(c, &job.spec, BRIEF_TIMEOUT_MS);
}

void level_check_explain_job(struct client *c, int code, struct bytes request)
{
	struct submit_request job;

	if (code == EXIT_USAGE && submit_request_decode(request, &job) == OK)
		(void)explain(c, &job.spec, RESPONSE_TIMEOUT_MS);
}

int level_check_call_or_fail(struct client *c, enum rpc_method method, struct bytes arguments,
			     struct bytes job_file, struct bytes *body)
{
	const struct job_file_options options = {.path = "", .validate_only = true};
	const int code = client_call(c, method, id_none, arguments, RESPONSE_TIMEOUT_MS, body);
	char error[JOB_FILE_ERROR_MAX];
	struct job_file file;

	if (code == EXIT_USAGE && job_file_parse(job_file, &options, &file, error) == OK) {
		(void)explain(c, &file.submit.spec, RESPONSE_TIMEOUT_MS);
		job_file_fini(&file);
	}
	return code == EXIT_OK ? code : fail(code, "%s", c->error);
}
