/* The health conditions, and the rules that choose among them. */
#include "sched/api/health.h"

#include <string.h>

#include "core/base/must.h"

#define REDUNDANT_MEMBERS_MIN 3u /* a cluster of this size could survive the loss of a node */

static const struct health_description descriptions[CONDITION_COUNT] = {
	[CONDITION_OK] = {"ok", HEALTH_OK, "", ""},
	[CONDITION_SELF_TEST_FAILED] = {"self-test-failed", HEALTH_DEGRADED,
					"this node failed its job self-test", "witan doctor"},
	[CONDITION_UNHEALTHY] = {"unhealthy", HEALTH_DEGRADED,
				 "this node's disk is full, or its health check fails",
				 "`witan workers` shows the reason"},
	[CONDITION_UDP_BLOCKED] = {"udp-blocked", HEALTH_DEGRADED,
				   "UDP to or from this node is blocked, so gossip uses TCP",
				   "allow UDP on the gossip ports; `witan doctor` tests them"},
	[CONDITION_RELAYED] = {"relayed", HEALTH_DEGRADED,
			       "this node reaches the director only through another scheduler",
			       "repair the network path to the director; `witan doctor` tests it"},
	[CONDITION_OLD_SCHEDULER] =
		{"old-scheduler", HEALTH_DEGRADED,
		 "a scheduler older than 0.3 takes this node for a worker",
		 "upgrade the schedulers; `witan members -o wide` has their versions"},
	[CONDITION_NO_REDUNDANCY] = {"no-redundancy", HEALTH_DEGRADED, "there is no spare voter",
				     "start another scheduler: witan scheduler"},
	[CONDITION_NO_STANDBY] = {"no-standby", HEALTH_DEGRADED, "no standby can take over",
				  "start or repair a second scheduler"},
	[CONDITION_VOTER_DOWN] = {"voter-down", HEALTH_DEGRADED,
				  "a voter is unreachable or cannot write",
				  "find the missing voter: witan director"},
	[CONDITION_HELD] = {"held", HEALTH_UNAVAILABLE,
			    "scheduling is paused because the director was stopped",
			    "start the stopped director again, or witan director switch-over"},
	[CONDITION_ISOLATED] = {"isolated", HEALTH_UNAVAILABLE, "this node sees no other member",
				"witan doctor"},
	[CONDITION_NO_DIRECTOR] = {"no-director", HEALTH_UNAVAILABLE, "no director is reachable",
				   "start a scheduler"},
	[CONDITION_NO_QUORUM] = {"no-quorum", HEALTH_UNAVAILABLE,
				 "too few voters are reachable and able to write",
				 "restart the missing voters; `witan director` lists them"},
	[CONDITION_LOSS_UNCONFIRMED] = {"loss-unconfirmed", HEALTH_UNAVAILABLE,
					"too few voters are reachable",
					"restart the missing voters; if they are permanently lost: "
					"witan director confirm-loss"},
	[CONDITION_SPLIT_BRAIN] = {"split-brain", HEALTH_UNAVAILABLE,
				   "scheduling is paused because two generations exist",
				   "run `witan store`, then retire one"},
	[CONDITION_NO_STORE] = {"empty", HEALTH_UNAVAILABLE,
				"the scheduler has no cluster state yet",
				"start the machine where `witan init` ran, or the others that run "
				"`witan agent`; see the log"},
	[CONDITION_DISK_FAULT] =
		{"fault", HEALTH_UNAVAILABLE, "the scheduler's disk is full, stalled or has failed",
		 "check that scheduler's disk and log (of a service: journalctl -u scheduler)"},
	[CONDITION_DATABASE_FAULT] =
		{"database-fault", HEALTH_UNAVAILABLE, "the scheduler cannot use its database",
		 "`witan store` shows the cause; `witan doctor` tests the connection"},
	[CONDITION_STORE_DAMAGED] =
		{"store-damaged", HEALTH_UNAVAILABLE,
		 "the scheduler's replica is damaged; keep its store/, and run `witan doctor` "
		 "there",
		 "keep store/, and start the other voters; if they have no quorum, stop this node "
		 "and run `witan director confirm-loss` on an intact scheduler; if none is left, "
		 "stop it and run `witan store salvage --check`"},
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
	if (facts->voter_down)
		return CONDITION_VOTER_DOWN;
	if (facts->state == ROLE_UNCOUPLED && !facts->one_voter)
		return CONDITION_NO_STANDBY;
	if (!facts->tolerates_failure && !facts->one_voter_wanted &&
	    facts->members >= REDUNDANT_MEMBERS_MIN)
		return CONDITION_NO_REDUNDANCY;
	return CONDITION_OK;
}

const struct health_description *health_describe(enum health_condition condition)
{
	must(condition < CONDITION_COUNT);
	return &descriptions[condition];
}

bool health_condition_parse(const char *name, enum health_condition *out)
{
	for (enum health_condition condition = 0; condition < CONDITION_COUNT; condition++) {
		if (strcmp(name, descriptions[condition].name) == 0) {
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
