/* The worker's isolation policy. */
#include "sched/worker/isolation.h"

#include <stdio.h>

#include "sched/proto/messages/launch_ticket.h"

/* How an assignment names root, whose jobs run as on any other worker. */
#define ROOT_OWNER "uid 0"

/* A converting cluster counts as secure, because its nodes are already receiving the new keys. */
static bool isolation_is_required(const struct isolation *isolation)
{
	return isolation->config.always ||
	       (isolation->config.in_secure_mode && trust_has_ca(isolation->config.trust));
}

uint32_t isolation_set_launcher(struct isolation *isolation, const struct self_test *launcher_test,
				uint32_t capabilities)
{
	const char *cause = launcher_test->detail;

	isolation->launcher_test = *launcher_test;
	if (!isolation->config.as_submitter)
		return capabilities & ~(uint32_t)EXEC_CAP_ACCOUNTS;
	if (launcher_test->result == SELF_TEST_NONE)
		cause = "the launcher could not be tested";
	else if (launcher_test->result == SELF_TEST_PASSED)
		cause = "the launcher's configuration file lacks job_account = submitter";
	if (capabilities & EXEC_CAP_ACCOUNTS)
		isolation->accounts_test = (struct self_test){.result = SELF_TEST_PASSED};
	else
		isolation->accounts_test =
			self_test_of(SELF_TEST_FAILED, SELF_TEST_NO_ACCOUNTS, cause);
	return capabilities;
}

bool isolation_has_failed(const struct isolation *isolation)
{
	return isolation->accounts_test.result == SELF_TEST_FAILED ||
	       (isolation_is_required(isolation) &&
		isolation->isolation_test.result != SELF_TEST_PASSED);
}

const char *isolation_status(const struct isolation *isolation)
{
	if (isolation_has_failed(isolation))
		return ISOLATION_FAILED;
	return isolation_is_required(isolation) ? ISOLATION_ON : ISOLATION_OFF;
}

const struct self_test *isolation_self_test(const struct isolation *isolation)
{
	static const struct self_test untested = {.result = SELF_TEST_FAILED,
						  .detail = SELF_TEST_NO_ISOLATION
						  ": the keeper could not test that"};

	if (!isolation_has_failed(isolation) || isolation->launch_test.result == SELF_TEST_FAILED)
		return &isolation->launch_test;
	if (isolation->accounts_test.result == SELF_TEST_FAILED)
		return &isolation->accounts_test;
	return isolation->isolation_test.result == SELF_TEST_FAILED ? &isolation->isolation_test
								    : &untested;
}

void isolation_log(struct isolation *isolation, struct outbox *outbox)
{
	const bool required = isolation_is_required(isolation);

	if (isolation->config.as_submitter) {
		if (!isolation_has_failed(isolation) && !isolation->logged_on)
			outbox_log(outbox, LOG_LEVEL_INFO, "new jobs run as their submitters");
		isolation->logged_on = !isolation_has_failed(isolation);
	} else if (required && !isolation_has_failed(isolation) && !isolation->logged_on) {
		isolation->logged_on = true;
		outbox_log(outbox, LOG_LEVEL_INFO,
			   "new jobs are isolated: each owner has its own uid");
	} else if (!required && trust_has_ca(isolation->config.trust) && !isolation->logged_off) {
		isolation->logged_off = true;
		outbox_log(outbox, LOG_LEVEL_WARN,
			   "jobs are not isolated from this node or from each other: see "
			   "job_isolation");
	}
}

const char *isolation_refusal(const struct isolation *isolation,
			      const struct assignment *assignment)
{
	const bool restricts_user =
		isolation_is_required(isolation) || isolation->config.as_submitter;

	if (assignment->ticket.len > 0)
		return NULL; /* the launcher decides */
	if (restricts_user && strcmp(assignment->user, ROOT_ACCOUNT) == 0)
		return "--user is not allowed: root needs an admin's own job, and job_root on the "
		       "worker";
	if (isolation->config.as_submitter && assignment->user[0] != '\0')
		return "--user is not allowed: it needs an admin's own job";
	if (restricts_user && assignment->user[0] != '\0')
		return "--user is not allowed on a worker that isolates jobs (see job_isolation)";
	if (isolation->config.as_submitter && !isolation_is_required(isolation) &&
	    strcmp(assignment->owner, ROOT_OWNER) != 0)
		return "the job has no Unix account, and this worker cannot isolate it; see "
		       "job_isolation, and job_account, which needs secure mode";
	return NULL;
}

void isolation_owner(const struct isolation *isolation, const struct assignment *assignment,
		     char out[NAME_MAX_LEN + 1])
{
	if (!isolation_is_required(isolation) || assignment->ticket.len > 0)
		out[0] = '\0';
	else if (assignment->owner[0] != '\0')
		snprintf(out, NAME_MAX_LEN + 1, "%s", assignment->owner);
	else /* absent in older records */
		snprintf(out, NAME_MAX_LEN + 1, "job %s", id_text(assignment->attempt.job).s);
}
