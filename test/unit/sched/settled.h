/* What several tests of the store begin and end with: a small world where a founder and its friends have settled. */
#pragma once

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>

#include <cmocka.h>

#include "test/proof/story.h"

/* Nodes that are down; node 0 will found. `change_every_ms` 0: as in production. */
static inline struct world *open_world(uint64_t seed, uint32_t count, uint32_t schedulers,
				       uint32_t change_every_ms)
{
	struct world *w = world_open(seed, count, schedulers);

	if (change_every_ms > 0)
		w->base.change_interval_ms = change_every_ms;
	w->node[0].founder = true;
	return w;
}

static inline void start_all(struct world *w)
{
	for (uint32_t i = 0; i < w->count; i++)
		world_up(w, i);
}

static inline struct world *settled_at(uint64_t seed, uint32_t count, uint32_t schedulers,
				       uint32_t change_every_ms)
{
	struct world *w = open_world(seed, count, schedulers, change_every_ms);

	assert_true(story_settle(w));
	assert_int_equal(world_server(w), 0);
	return w;
}

static inline void end(struct world *w)
{
	assert_null(w->breach);
	world_close(w);
}

static inline const struct raft *raft_of(const struct world *w, uint32_t at)
{
	return &w->node[at].store->raft;
}

static inline uint32_t server(const struct world *w)
{
	uint32_t at = world_server(w);

	assert_int_not_equal(at, NODES_MAX);
	return at;
}

/* As the one that serves has it. */
static inline const struct voters *set(const struct world *w)
{
	return &raft_of(w, server(w))->voters;
}

static inline bool votes(const struct world *w, uint32_t node)
{
	uint32_t at = voters_find_node(set(w), w->node[node].id);

	return at != VOTERS_NONE && set(w)->members[at].votes;
}

static inline void set_aside(struct world *w, uint32_t at)
{
	struct event wake = {.kind = EVENT_WAKE};

	watch_forget(w, at);
	quarantine_begin(w->node[at].store, "a test wants it", w->outbox);
	world_step(w, at, &wake);
}
