/* A LAN of stores with automatic roles, on which test/proof/watch.c checks the store's invariants. */
#pragma once

#include "test/unit/sched/settled.h"

#define STEP_US     (100 * MS)
#define DEADLINE_US (60000 * MS)

/* Stores, with the parts of `witan agent` and of gossip that they depend on. */
struct lan {
	struct world *w;
	uint32_t expects[NODES_MAX];
	bool declines[NODES_MAX];
	bool is_service[NODES_MAX]; /* its role is fixed */
	bool promoted[NODES_MAX];   /* its next start is as a scheduler */
	uint32_t promotions, demotions;
	uint32_t side[NODES_MAX];             /* machines on the same side are connected */
	uint32_t known[NODES_MAX][NODES_MAX]; /* the boot that gossip has reported alive, or 0 */
	struct id store;                      /* the first one that was founded */
};

static inline uint32_t random_below(struct lan *lan, uint32_t bound)
{
	return (uint32_t)rng_below(&lan->w->rng, bound);
}

static inline void lan_open(struct lan *lan, uint64_t seed, uint32_t machines, uint32_t expect)
{
	*lan = (struct lan){.w = world_open(seed, machines, machines)};
	for (uint32_t i = 0; i < machines; i++) {
		lan->expects[i] = expect;
		lan->w->node[i].id.b[0] = (uint8_t)random_below(lan, 256);
		lan->w->node[i].id.b[1] = (uint8_t)i;
	}
}

static inline bool is_up(const struct lan *lan, uint32_t at)
{
	return lan->w->node[at].store != NULL;
}

/* The world tells everybody of a start, so this takes that back. gossip() decides who hears of it. */
static inline void start(struct lan *lan, uint32_t at)
{
	struct world *w = lan->w;

	if (is_up(lan, at))
		return;
	w->node[at].scheduler = lan->promoted[at] ||
				shelf_find(&w->node[at].shelf, WORKER_MARKER_FILE, false) == NULL;
	lan->promoted[at] = false;
	w->base.automatic_role = !lan->is_service[at];
	w->base.declines_roles = lan->declines[at];
	w->base.expected_machines = lan->expects[at];
	world_up(w, at);
	for (uint32_t i = 0; i < w->count; i++) {
		world_tell_member(w, at, i, MEMBER_DEAD);
		world_tell_member(w, i, at, MEMBER_DEAD);
		lan->known[at][i] = lan->known[i][at] = 0;
	}
}

static inline void start_every_machine(struct lan *lan)
{
	for (uint32_t i = 0; i < lan->w->count; i++)
		start(lan, i);
}

static inline void partition(struct lan *lan, uint32_t sides)
{
	for (uint32_t i = 0; i < lan->w->count; i++)
		lan->side[i] = random_below(lan, sides);
}

/* Each machine learns of each change after its own random delay. */
static inline void gossip(struct lan *lan, uint32_t at, uint32_t about)
{
	const bool is_connected = lan->side[at] == lan->side[about];
	const uint32_t boot = is_connected && is_up(lan, about) ? lan->w->node[about].life : 0;

	lan->w->cut[at][about] = !is_connected;
	if (lan->known[at][about] == boot || random_below(lan, 2) == 0)
		return;
	lan->known[at][about] = boot;
	world_tell_member(lan->w, at, about, boot != 0 ? MEMBER_ALIVE : MEMBER_DEAD);
}

static inline void expect_at_most_one_store(struct lan *lan, uint32_t at)
{
	const struct embedded_store *s = lan->w->node[at].store;

	if (embedded_is_empty(s) || embedded_is_blank(s))
		return;
	if (id_is_none(lan->store))
		lan->store = s->wal.store;
	if (!id_equal(lan->store, s->wal.store))
		fail_msg("seed %llu: a second store", (unsigned long long)lan->w->seed);
}

static inline void change_role(struct lan *lan, uint32_t at)
{
	struct embedded_store *s = lan->w->node[at].store;
	const bool was_demoted = embedded_demotion_ordered_us(s) != 0;

	if (was_demoted)
		embedded_accept_demotion(s);
	if (!embedded_has_become_worker(s) && !embedded_is_promoted(s))
		return;
	lan->promoted[at] = embedded_is_promoted(s);
	lan->promotions += lan->promoted[at];
	lan->demotions += was_demoted;
	world_stop(lan->w, at);
	start(lan, at);
}

static inline void run(struct lan *lan, uint64_t us)
{
	struct world *w = lan->w;

	for (uint64_t passed = 0; passed < us; passed += STEP_US) {
		for (uint32_t i = 0; i < w->count * w->count; i++)
			gossip(lan, i / w->count, i % w->count);
		world_run(w, us < STEP_US ? us : STEP_US);
		assert_null(w->breach);
		for (uint32_t i = 0; i < w->count; i++) {
			if (!is_up(lan, i))
				continue;
			expect_at_most_one_store(lan, i);
			change_role(lan, i);
		}
	}
}

static inline uint32_t count_schedulers(const struct lan *lan)
{
	uint32_t count = 0;

	for (uint32_t i = 0; i < lan->w->count; i++)
		count += is_up(lan, i) && lan->w->node[i].scheduler;
	return count;
}

/* True if there is a director, and all on its side have their final role. */
static inline bool has_formed(const struct lan *lan)
{
	const uint32_t director = world_server(lan->w);

	if (director == NODES_MAX)
		return false;
	for (uint32_t i = 0; i < lan->w->count; i++) {
		const struct wnode *n = &lan->w->node[i];

		if (is_up(lan, i) && lan->side[i] == lan->side[director] && n->scheduler &&
		    n->store->raft.voters.count == 0)
			return false;
	}
	return true;
}

static inline void expect_cluster(struct lan *lan)
{
	for (uint64_t passed = 0; !has_formed(lan); passed += STEP_US) {
		if (passed > DEADLINE_US) {
			world_show(lan->w);
			fail_msg("seed %llu: no cluster", (unsigned long long)lan->w->seed);
		}
		run(lan, STEP_US);
	}
}
