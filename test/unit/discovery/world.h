/* A small world around one discovery: its outbox, its time. */
#pragma once

#include <string.h>

#include "core/machine/outbox.h"
#include "core/proto/node_info.h"
#include "discovery/beacon.h"
#include "discovery/discovery.h"

#define SECOND 1000000ull

struct world {
	struct discovery *d;
	struct outbox *out;
	uint64_t now_us;
	uint64_t wall_us; /* the clock on the wall is ahead of it by that */
	struct discovery_config config;
};

static inline struct id id_number(uint8_t n)
{
	struct id id = {{n}};

	return id;
}

/* The configuration, still to be changed before world_begin. */
static inline void world_prepare(struct world *w, const char *seeds, bool multicast, uint8_t roles)
{
	memset(w, 0, sizeof(*w));
	w->now_us = 100 * SECOND;
	w->config = (struct discovery_config){
		.multicast = multicast,
		.id = id_number(1),
		.self = addr_v4(10, 0, 0, 1, 8081),
		.roles = roles,
		.default_port = 8081,
		.seeds = seeds[0] ? seeds : NULL,
		.rng_seed = 7,
		.groups = {addr_v4(224, 2, 2, 3, 54327)},
		.group_count = 1,
		.poll_interval_ms = 60000,
	};
}

static inline void world_begin(struct world *w)
{
	w->out = outbox_open();
	w->d = discovery_open(&w->config, w->now_us);
	assert_non_null(w->out);
	assert_non_null(w->d);
}

static inline void world_open(struct world *w, const char *seeds, bool multicast, uint8_t roles)
{
	world_prepare(w, seeds, multicast, roles);
	world_begin(w);
}

static inline void world_close(struct world *w)
{
	discovery_close(w->d);
	outbox_close(w->out);
}

static inline void world_step(struct world *w, struct event e)
{
	e.now_us = w->now_us;
	e.wall_us = w->wall_us + w->now_us;
	outbox_clear(w->out);
	discovery_step(w->d, &e, w->out);
}

/* On to the next deadline, and wakes it. */
static inline void world_wake(struct world *w)
{
	uint64_t at = discovery_deadline_us(w->d);

	assert_true(at < UINT64_MAX);
	if (at > w->now_us)
		w->now_us = at;
	world_step(w, (struct event){.kind = EVENT_WAKE});
}

static inline uint32_t world_count(const struct world *w, enum effect_kind kind)
{
	uint32_t n = 0;

	for (size_t i = 0; i < outbox_count(w->out); i++)
		n += outbox_at(w->out, i)->kind == kind;
	return n;
}

static inline bool world_given(const struct world *w, enum view view, struct addr a)
{
	for (size_t i = 0; i < outbox_count(w->out); i++) {
		const struct effect *e = outbox_at(w->out, i);

		if (e->kind == EFFECT_NOTIFY && e->notification.kind == NOTIFY_CANDIDATE &&
		    e->notification.candidate.view == view &&
		    addr_equal(e->notification.candidate.addr, a))
			return true;
	}
	return false;
}

static inline void world_joined(struct world *w, struct addr a, struct id id)
{
	struct event e = {.kind = EVENT_NOTIFICATION};

	e.notification.kind = NOTIFY_JOINED;
	e.notification.candidate.view = VIEW_ALL;
	e.notification.candidate.addr = a;
	e.notification.candidate.id = id;
	world_step(w, e);
}

static inline void world_beacon(struct world *w, struct id sender, struct addr a, uint8_t roles,
				bool alone)
{
	struct beacon b = {.roles = roles, .addr = a, .alone = alone};
	struct event e = {.kind = EVENT_BEACON};
	struct buffer body;

	buffer_init(&body, BEACON_MAX_LEN);
	assert_int_equal(beacon_encode(&b, &body), OK);
	e.beacon.sender = sender;
	e.beacon.from = addr_with_port(a, 54327);
	e.beacon.body = buffer_bytes(&body);
	world_step(w, e);
	buffer_fini(&body);
}
