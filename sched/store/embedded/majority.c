/* Founding by a majority. Every machine is told the number of machines, N. A store is created by
 * bootstrap.c's proposal, among more than half of N machines that all report the same N.
 *
 * Safety: N machines create at most one store, whatever the partitions, crashes and start order.
 *   1. A store exists only after every machine in its proposal has synced its acceptance.
 *   2. A machine holds one proposal at a time. It drops that only after a rejection, which is final
 *      and means that the store can never exist, or for a durable record that it belongs to the
 *      store. With such a record it accepts no other proposal, and never rejects that one.
 *   3. Two majorities of N share a machine, which by 2 cannot have founded both stores.
 * A machine that loses its data directory counts as another machine.
 *
 * With more than N machines, or with different numbers, two majorities need not overlap. So nobody
 * proposes while a live machine is silent, reports another number, or is not empty. Machines that
 * see each other therefore still create one store. Nothing can protect those that do not.
 *
 * Liveness: once a majority is connected, the one with the lowest id proposes. If one of the chosen
 * fails before the store has a leader, the others may have to wait for it (bootstrap.c). */
#include "sched/store/embedded/majority.h"

#include <stdio.h>
#include <string.h>

#include "core/base/must.h"
#include "sched/store/embedded/internal.h"

/* After the last arrival. Lets machines that start together find an existing cluster first. */
#define SETTLE_US 2000000u

static_assert(EXPECTED_MACHINES_MAX / 2 + 1 <= PROPOSAL_NODES_MAX, "a majority fits a proposal");
static_assert(EXPECTED_MACHINES_MAX <= STORE_MEMBERS_MAX, "the census sees every machine");

/* What the live machines have reported. Each pointer is an example of its kind, or NULL. */
struct census {
	uint32_t live;  /* including this machine */
	uint32_t ready; /* empty, and expecting the same number; including this machine */
	struct id lowest[PROPOSAL_NODES_MAX]; /* this machine, then the other ready ones by id */
	const struct known_node *silent;
	const struct known_node *committed; /* has a proposal or a replica, or became a worker */
	const struct known_node *disagreeing;
};

uint32_t majority_of(uint32_t machines)
{
	return machines / 2 + 1;
}

static bool is_live_peer(const struct embedded_store *s, const struct known_node *known)
{
	return known_node_is_alive(known) && !id_equal(known->node, s->cfg.self);
}

static void count_peer(const struct embedded_store *s, const struct known_node *known,
		       struct census *census)
{
	const bool is_scheduler = known_node_is_scheduler(known);

	census->live++;
	if (is_scheduler && !hello_has_recent_response(s, known)) {
		census->silent = known;
	} else if (!is_scheduler || !known->empty) {
		census->committed = known;
	} else if (known->expected_machines == embedded_expected_machines(s)) {
		if (census->ready < PROPOSAL_NODES_MAX)
			census->lowest[census->ready] = known->node;
		census->ready++;
	} else if (known->expected_machines != 0) {
		census->disagreeing = known;
	}
}

static struct census take_census(const struct embedded_store *s)
{
	struct census census = {.live = 1, .ready = 1, .lowest = {s->cfg.self}};

	for (uint32_t i = 0; i < s->known_nodes.count; i++)
		if (is_live_peer(s, &s->known_nodes.nodes[i]))
			count_peer(s, &s->known_nodes.nodes[i], &census);
	return census;
}

static bool should_propose(const struct embedded_store *s, const struct census *census)
{
	if (census->silent || census->committed || census->disagreeing)
		return false;
	if (census->ready < majority_of(embedded_expected_machines(s)) ||
	    s->majority.settled_us > s->now_us)
		return false;
	return census->ready == 1 || id_cmp(s->cfg.self, census->lowest[1]) < 0;
}

static enum log_level describe(const struct embedded_store *s, const struct census *census,
			       char out[MAJORITY_STATUS_MAX])
{
	const uint32_t machines = embedded_expected_machines(s);

	if (census->committed) {
		snprintf(out, MAJORITY_STATUS_MAX, "waiting for the director of %s's cluster",
			 census->committed->name);
		return LOG_LEVEL_INFO;
	}
	if (census->disagreeing) {
		snprintf(out, MAJORITY_STATUS_MAX,
			 "cannot found the cluster: this machine has --expect %u, but %s has "
			 "--expect %u; restart the one that is wrong",
			 machines, census->disagreeing->name,
			 census->disagreeing->expected_machines);
		return LOG_LEVEL_ERROR;
	}
	if (census->silent && s->majority.settled_us <= s->now_us) {
		snprintf(out, MAJORITY_STATUS_MAX,
			 "cannot found the cluster: %s does not answer at %s; see its log, and "
			 "check "
			 "that this TCP port is open in both directions",
			 census->silent->name, addr_text(census->silent->addr).s);
		return LOG_LEVEL_WARN;
	}
	if (census->ready >= majority_of(machines))
		snprintf(out, MAJORITY_STATUS_MAX, "founding the cluster: %u of %u machines",
			 census->ready, machines);
	else
		snprintf(out, MAJORITY_STATUS_MAX,
			 "waiting for more machines: %u of %u machines, %u needed; each must have "
			 "the key of cluster %s, and multicast or --seeds",
			 census->ready, machines, majority_of(machines), s->cfg.keyring->cluster);
	return LOG_LEVEL_INFO;
}

static void log_change(struct embedded_store *s, const struct census *census, struct outbox *outbox)
{
	char status[MAJORITY_STATUS_MAX];
	const enum log_level level = describe(s, census, status);
	/* More machines commit as the founding goes on. One name is enough. */
	const bool is_repeat = census->committed && s->majority.saw_committed;

	s->majority.saw_committed = census->committed != NULL;
	if (is_repeat || strcmp(status, s->majority.logged) == 0)
		return;
	snprintf(s->majority.logged, sizeof(s->majority.logged), "%s", status);
	outbox_log(outbox, level, "%s", status);
}

bool majority_poll(struct embedded_store *s, struct id nodes[PROPOSAL_NODES_MAX],
		   struct outbox *outbox)
{
	const struct census census = take_census(s);

	must(embedded_expected_machines(s) > 0 &&
	     embedded_expected_machines(s) <= EXPECTED_MACHINES_MAX);
	if (census.live > s->majority.seen)
		s->majority.settled_us = s->now_us + SETTLE_US;
	s->majority.seen = census.live;
	for (uint32_t i = 0; i < s->known_nodes.count; i++) {
		struct known_node *known = &s->known_nodes.nodes[i];

		if (is_live_peer(s, known) && known_node_is_scheduler(known))
			hello_send(s, known, outbox);
	}
	log_change(s, &census, outbox);
	memcpy(nodes, census.lowest, sizeof(census.lowest));
	return should_propose(s, &census);
}

const char *embedded_founding_status(const struct embedded_store *s)
{
	return embedded_expected_machines(s) > 0 && embedded_is_empty(s) ? s->majority.logged : "";
}
