/* The worker's isolation policy. */
#include "sched/worker/isolation.h"

#include <stdio.h>

#include "core/base/text.h"
#include "sched/shared/proto/messages/launch_ticket.h"

/* How an assignment names root, whose jobs run as on any other worker. */
#define ROOT_OWNER "uid 0"

/* A converting cluster counts as secure, because its nodes are already receiving the new keys. */
static bool isolates_all(const struct isolation *isolation)
{
	return isolation->config.always ||
	       (isolation->config.in_secure_mode && trust_has_ca(isolation->config.trust));
}

static bool isolates_only_others(const struct isolation *isolation)
{
	return isolation->config.other_users && !isolates_all(isolation);
}

static struct node_user own_user(const struct isolation *isolation)
{
	struct node_user user = isolation->config.user;

	user.shares_key = !trust_has_ca(isolation->config.trust);
	return user;
}

/* UPGRADE_FROM(0.6.0): delete this; only its director sends no authors. It names a local user by
 * uid alone, so the agent's uid stands for the agent's account. */
static struct job_authors authors_from_owner(const char *owner, const struct node_user *user)
{
	static const char prefix[] = "uid ";
	struct job_author author = {.is_known = owner[0] != '\0'};

	if (!text_has_prefix(owner, prefix) ||
	    text_to_u32(owner + strlen(prefix), &author.uid) != OK)
		snprintf(author.login, sizeof(author.login), "%s", owner);
	else if (author.uid == user->uid)
		memcpy(author.account, user->account, sizeof(author.account));
	return (struct job_authors){author, author};
}

bool isolation_is_needed(const struct isolation *isolation, const struct assignment *assignment)
{
	if (assignment->ticket.len > 0)
		return false; /* the launcher gives it an account */
	if (!isolates_only_others(isolation))
		return isolates_all(isolation);
	const struct node_user user = own_user(isolation);
	const struct job_authors authors = assignment->authors.submitter.is_known
						   ? assignment->authors
						   : authors_from_owner(assignment->owner, &user);

	return !job_authors_are_own(&authors, &user);
}

static const struct self_test untested = {.result = SELF_TEST_FAILED,
					  .detail = SELF_TEST_NO_ISOLATION
					  ": the keeper could not test that"};

const char *isolation_obstacle(const struct isolation *isolation)
{
	if (isolation->isolation_test.result == SELF_TEST_PASSED)
		return NULL;
	return isolation->isolation_test.detail[0] ? isolation->isolation_test.detail
						   : untested.detail;
}

bool isolation_update_limit(struct isolation *isolation)
{
	struct own_jobs_only *reported = &isolation->reported;
	const char *obstacle =
		isolates_only_others(isolation) ? isolation_obstacle(isolation) : NULL;
	const bool is_limited =
		obstacle || (isolates_only_others(isolation) && isolation->lacks_image_tools);
	const struct node_user user = is_limited ? own_user(isolation) : (struct node_user){0};
	const char *cause = obstacle ? obstacle : "";

	if (strcmp(reported->cause, cause) == 0 && node_user_equal(&reported->user, &user))
		return false;
	snprintf(reported->cause, sizeof(reported->cause), "%s", cause);
	reported->user = user;
	return true;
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

uint32_t isolation_limit_capabilities(const struct isolation *isolation, uint32_t capabilities)
{
	if (isolation->lacks_image_tools && isolates_all(isolation))
		return capabilities & ~(uint32_t)EXEC_IMAGE_BITS;
	if (!isolates_only_others(isolation))
		return capabilities & ~(uint32_t)EXEC_NO_ISOLATED_IMAGE;
	return capabilities;
}

uint64_t isolation_closed_gpus(const struct isolation *isolation)
{
	const struct closed_gpus *closed = &isolation->closed_gpus;

	if (isolation->config.as_submitter)
		return 0;
	if (isolates_all(isolation))
		return closed->isolated;
	if (isolates_only_others(isolation) && isolation_obstacle(isolation) == NULL)
		return closed->plain & closed->isolated;
	return closed->plain;
}

bool isolation_has_failed(const struct isolation *isolation)
{
	return isolation->accounts_test.result == SELF_TEST_FAILED ||
	       (isolates_all(isolation) && isolation->isolation_test.result != SELF_TEST_PASSED);
}

const char *isolation_status(const struct isolation *isolation)
{
	if (isolation_has_failed(isolation))
		return ISOLATION_FAILED;
	return isolates_all(isolation) || isolation->config.other_users ? ISOLATION_ON
									: ISOLATION_OFF;
}

const char *isolation_other_users(const struct isolation *isolation)
{
	if (!isolates_only_others(isolation))
		return OTHER_USERS_ALIKE;
	return isolation_obstacle(isolation) ? OTHER_USERS_REFUSED : OTHER_USERS_ISOLATED;
}

const struct self_test *isolation_self_test(const struct isolation *isolation)
{
	if (!isolation_has_failed(isolation) || isolation->launch_test.result == SELF_TEST_FAILED)
		return &isolation->launch_test;
	if (isolation->accounts_test.result == SELF_TEST_FAILED)
		return &isolation->accounts_test;
	return isolation->isolation_test.result == SELF_TEST_FAILED ? &isolation->isolation_test
								    : &untested;
}

void isolation_log(struct isolation *isolation, struct outbox *outbox)
{
	const bool required = isolates_all(isolation);

	if (isolation->config.as_submitter) {
		if (!isolation_has_failed(isolation) && !isolation->logged_on)
			outbox_log(outbox, LOG_LEVEL_INFO, "new jobs run as their submitters");
		isolation->logged_on = !isolation_has_failed(isolation);
	} else if (required && !isolation_has_failed(isolation) && !isolation->logged_on) {
		isolation->logged_on = true;
		outbox_log(outbox, LOG_LEVEL_INFO,
			   "new jobs are isolated from this node and from other owners");
	} else if (!required && !isolation->config.other_users &&
		   trust_has_ca(isolation->config.trust) && !isolation->logged_off) {
		isolation->logged_off = true;
		outbox_log(outbox, LOG_LEVEL_WARN,
			   "jobs are not isolated from this node or from each other: see "
			   "job_isolation and job_user");
	}
}

const char *isolation_refusal(const struct isolation *isolation,
			      const struct assignment *assignment)
{
	const bool restricts_user = isolates_all(isolation) || isolation->config.as_submitter;

	if (assignment->ticket.len > 0)
		return NULL; /* the launcher decides */
	if (isolation->lacks_image_tools && assignment->options.image.reference[0] &&
	    isolation_is_needed(isolation, assignment))
		return "the worker " LACKS_ISOLATED_IMAGE;
	if (restricts_user && strcmp(assignment->user, ROOT_ACCOUNT) == 0)
		return "--user is not allowed: root needs an admin's own job, and job_root on the "
		       "worker";
	if (isolation->config.as_submitter && assignment->user[0] != '\0')
		return "--user is not allowed: it needs an admin's own job";
	if (restricts_user && assignment->user[0] != '\0')
		return "--user is not allowed on a worker that isolates jobs (see job_isolation)";
	if (assignment->user[0] != '\0' && isolation_is_needed(isolation, assignment))
		return "--user is not allowed for a job that this worker isolates (see "
		       "job_isolation)";
	if (isolation->config.as_submitter && !isolates_all(isolation) &&
	    strcmp(assignment->owner, ROOT_OWNER) != 0)
		return "the job has no Unix account, and this worker cannot isolate it; see "
		       "job_isolation, and job_account, which needs secure mode";
	return NULL;
}

void isolation_owner(const struct assignment *assignment, char out[NAME_MAX_LEN + 1])
{
	if (assignment->owner[0] != '\0')
		snprintf(out, NAME_MAX_LEN + 1, "%s", assignment->owner);
	else /* absent in older records */
		snprintf(out, NAME_MAX_LEN + 1, "job %s", id_text(assignment->attempt.job).s);
}
