/* The result of a keeper's trial launch, as the keeper sends it to the agent and the agent to the
 * director. */
#pragma once

#include "core/base/pack.h"

/* Fits the WHY column of `witan workers`. Part of the wire format. */
#define SELF_TEST_DETAIL_MAX 224u

/* The values are part of the wire format. */
enum self_test_result {
	SELF_TEST_NONE, /* the machine was out of a resource at the time */
	SELF_TEST_PASSED,
	SELF_TEST_DEGRADED, /* jobs run, with a fallback */
	SELF_TEST_FAILED,   /* no job can run */
};

/* In a status, in place of a result's name: the keeper has not answered. */
#define SELF_TEST_PENDING      "pending"

#define SELF_TEST_NO_ISOLATION "cannot isolate jobs"
#define SELF_TEST_NO_ACCOUNTS  "cannot run jobs as their submitters"

/* The `isolation` column of a status. */
#define ISOLATION_ON     "on" /* no job that needs it runs without it */
#define ISOLATION_OFF    "off"
#define ISOLATION_FAILED "failed" /* all jobs need it, but it is impossible, so none starts */

/* The `other_users` column of a status: what happens to jobs that are not the node's user's. */
#define OTHER_USERS_ISOLATED "isolated" /* and the user's own jobs are not */
#define OTHER_USERS_REFUSED  "refused"
#define OTHER_USERS_ALIKE    "alike" /* all jobs are treated the same */

struct self_test {
	enum self_test_result result;
	char detail
		[SELF_TEST_DETAIL_MAX]; /* the consequence, the failing call and its path; or "" */
	/* The failure is a full disk or a health check. Jobs that have started run their further
	 * steps. Omitted if false. */
	bool finishes_jobs;
	uint32_t finishing_slots; /* for those steps */
};

struct self_test self_test_of(enum self_test_result result, const char *consequence,
			      const char *cause);
const char *self_test_result_name(enum self_test_result result);
void self_test_encode(struct pack *p, const struct self_test *test);
/* A result that only a later version knows decodes as SELF_TEST_NONE. */
void self_test_decode(struct unpack *u, struct self_test *out);
