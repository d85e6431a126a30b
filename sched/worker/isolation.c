/* The worker's isolation policy. */
#include "sched/worker/isolation.h"

#include <stdio.h>

/* A converting cluster counts as secure, because its nodes are already receiving the new keys. */
bool isolation_is_required(const struct isolation *isolation)
{
	return isolation->config.always ||
	       (isolation->config.in_secure_mode && trust_has_ca(isolation->config.trust));
}

bool isolation_has_failed(const struct isolation *isolation)
{
	return isolation_is_required(isolation) &&
	       isolation->isolation_test.result != SELF_TEST_PASSED;
}

const char *isolation_status(const struct isolation *isolation)
{
	if (isolation_has_failed(isolation))
		return ISOLATION_FAILED;
	return isolation_is_required(isolation) ? ISOLATION_ON : ISOLATION_OFF;
}

const struct self_test *isolation_self_test(const struct isolation *isolation)
{
	static const struct self_test old_keeper = {
		SELF_TEST_FAILED,
		SELF_TEST_NO_ISOLATION ": the previous version's keeper runs until its jobs end"};

	if (!isolation_has_failed(isolation) || isolation->launch_test.result == SELF_TEST_FAILED)
		return &isolation->launch_test;
	return isolation->isolation_test.result == SELF_TEST_FAILED ? &isolation->isolation_test
								    : &old_keeper;
}

void isolation_log(struct isolation *isolation, struct outbox *outbox)
{
	const bool required = isolation_is_required(isolation);

	if (required && !isolation_has_failed(isolation) && !isolation->logged_on) {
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
	if (isolation_is_required(isolation) && assignment->user[0] != '\0')
		return "--user is not allowed on a worker that isolates jobs (see job_isolation)";
	return NULL;
}

void isolation_owner(const struct isolation *isolation, const struct assignment *assignment,
		     char out[NAME_MAX_LEN + 1])
{
	if (!isolation_is_required(isolation))
		out[0] = '\0';
	else if (assignment->owner[0] != '\0')
		snprintf(out, NAME_MAX_LEN + 1, "%s", assignment->owner);
	else /* an older director names no owner */
		snprintf(out, NAME_MAX_LEN + 1, "job %s", id_text(assignment->attempt.job).s);
}
