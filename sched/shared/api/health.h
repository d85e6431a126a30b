/* The health model: reduces what a node knows to one condition. `witan status`, `witan director`,
 * the supervisor's status line and the metrics all report that condition. Each is also a kind of
 * problem (problem.h), and that list has all that apply. */
#pragma once

#include <stdint.h>

#include "sched/shared/api/problem.h"
#include "sched/shared/api/role.h"

enum health_condition {
	CONDITION_OK,
	CONDITION_SELF_TEST_FAILED,
	CONDITION_UNHEALTHY,
	CONDITION_UDP_BLOCKED,
	CONDITION_RELAYED,
	CONDITION_NO_REDUNDANCY,
	CONDITION_NO_STANDBY,
	CONDITION_VOTER_DOWN,
	CONDITION_TWO_STORES,
	CONDITION_HELD,
	CONDITION_ISOLATED,
	CONDITION_NO_DIRECTOR,
	CONDITION_NO_QUORUM,
	CONDITION_LOSS_UNCONFIRMED,
	CONDITION_SPLIT_BRAIN,
	CONDITION_NO_STORE,
	CONDITION_DISK_FAULT,
	CONDITION_DATABASE_FAULT,
	CONDITION_STORE_DAMAGED,
	CONDITION_COUNT,
};

/* What a scheduler knows about the cluster. */
struct health_facts {
	enum role_state state;
	bool external; /* the state is in an external database */
	bool split_brain;
	bool two_stores;
	bool quorum_lost;
	bool voter_down;
	bool one_voter;
	bool one_voter_wanted; /* by the `voters` setting */
	bool tolerates_failure;
	uint64_t members; /* live nodes */
};

/* The most serious condition that applies to the cluster. */
enum health_condition health_assess(const struct health_facts *facts);
const struct problem_description *health_describe(enum health_condition condition);
/* Not for CONDITION_OK. */
enum problem_kind health_problem_kind(enum health_condition condition);
/* Returns false, leaving `out` unchanged, for an unknown name. */
bool health_condition_parse(const char *name, enum health_condition *out);
const char *health_level_name(enum health_level level);
