/* The health conditions, and the rules that choose among them. */
#include "sched/shared/api/health.h"

#include <string.h>

#include "core/base/must.h"

#define REDUNDANT_MEMBERS_MIN 3u /* a cluster of this size could survive the loss of a node */

static const enum problem_kind kinds[CONDITION_COUNT] = {
	[CONDITION_SELF_TEST_FAILED] = PROBLEM_SELF_TEST_FAILED,
	[CONDITION_UNHEALTHY] = PROBLEM_UNHEALTHY,
	[CONDITION_UDP_BLOCKED] = PROBLEM_UDP_BLOCKED,
	[CONDITION_RELAYED] = PROBLEM_RELAYED,
	[CONDITION_NO_REDUNDANCY] = PROBLEM_NO_REDUNDANCY,
	[CONDITION_NO_STANDBY] = PROBLEM_NO_STANDBY,
	[CONDITION_VOTER_DOWN] = PROBLEM_VOTER_DOWN,
	[CONDITION_TWO_STORES] = PROBLEM_SPLIT_BRAIN,
	[CONDITION_HELD] = PROBLEM_HELD,
	[CONDITION_ISOLATED] = PROBLEM_ISOLATED,
	[CONDITION_NO_DIRECTOR] = PROBLEM_NO_DIRECTOR,
	[CONDITION_NO_QUORUM] = PROBLEM_NO_QUORUM,
	[CONDITION_LOSS_UNCONFIRMED] = PROBLEM_LOSS_UNCONFIRMED,
	[CONDITION_SPLIT_BRAIN] = PROBLEM_SPLIT_BRAIN,
	[CONDITION_NO_STORE] = PROBLEM_NO_STORE,
	[CONDITION_DISK_FAULT] = PROBLEM_DISK_FAULT,
	[CONDITION_DATABASE_FAULT] = PROBLEM_DATABASE_FAULT,
	[CONDITION_STORE_DAMAGED] = PROBLEM_STORE_DAMAGED,
};

/* There is no quorum, and a scheduler that is gone matters only if it was the last standby. */
static enum health_condition assess_external(const struct health_facts *facts)
{
	if (facts->state == ROLE_FAULT)
		return CONDITION_DATABASE_FAULT;
	if (facts->state == ROLE_EMPTY || facts->state == ROLE_NO_DIRECTOR)
		return CONDITION_NO_DIRECTOR;
	if (facts->state == ROLE_HELD)
		return CONDITION_HELD;
	if (facts->state == ROLE_UNCOUPLED && !facts->one_voter)
		return CONDITION_NO_STANDBY;
	return CONDITION_OK;
}

enum health_condition health_assess(const struct health_facts *facts)
{
	if (facts->external)
		return assess_external(facts);
	if (facts->state == ROLE_FAULT)
		return CONDITION_DISK_FAULT;
	if (facts->state == ROLE_EMPTY)
		return CONDITION_NO_STORE;
	if (facts->split_brain)
		return CONDITION_SPLIT_BRAIN;
	if (facts->state == ROLE_LOSS_UNCONFIRMED)
		return CONDITION_LOSS_UNCONFIRMED;
	if (facts->state == ROLE_NO_QUORUM || facts->quorum_lost)
		return CONDITION_NO_QUORUM;
	if (facts->state == ROLE_NO_DIRECTOR)
		return CONDITION_NO_DIRECTOR;
	if (facts->state == ROLE_HELD)
		return CONDITION_HELD;
	if (facts->two_stores)
		return CONDITION_TWO_STORES;
	if (facts->voter_down)
		return CONDITION_VOTER_DOWN;
	if (facts->state == ROLE_UNCOUPLED && !facts->one_voter)
		return CONDITION_NO_STANDBY;
	if (!facts->tolerates_failure && !facts->one_voter_wanted &&
	    facts->members >= REDUNDANT_MEMBERS_MIN)
		return CONDITION_NO_REDUNDANCY;
	return CONDITION_OK;
}

const struct problem_description *health_describe(enum health_condition condition)
{
	static const struct problem_description ok = {.name = "ok", .problem = "", .fix = ""};
	/* Unlike two generations, both go on scheduling. */
	static const struct problem_description two_stores = {
		.name = "two-stores",
		.problem = "the cluster has two stores, and replaces no scheduler",
		.fix = "run `witan store`, then retire one",
		.level = HEALTH_DEGRADED};

	if (condition == CONDITION_TWO_STORES)
		return &two_stores;
	return condition == CONDITION_OK ? &ok : problem_describe(health_problem_kind(condition));
}

enum problem_kind health_problem_kind(enum health_condition condition)
{
	must(condition > CONDITION_OK && condition < CONDITION_COUNT);
	return kinds[condition];
}

bool health_condition_parse(const char *name, enum health_condition *out)
{
	for (enum health_condition condition = 0; condition < CONDITION_COUNT; condition++) {
		if (strcmp(name, health_describe(condition)->name) == 0) {
			*out = condition;
			return true;
		}
	}
	return false;
}

const char *health_level_name(enum health_level level)
{
	static const char *const names[] = {"ok", "degraded", "unavailable"};

	must(level <= HEALTH_UNAVAILABLE);
	return names[level];
}
