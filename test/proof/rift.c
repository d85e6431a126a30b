/* A life in which a loss is confirmed on both sides of a cut: two generations of one parent. Once they have met nothing is
 * assigned on both sides, whatever fails and starts; and when one is retired there is one store, which holds what was
 * acknowledged on the side that stayed. */
#include "test/proof/life.h"

enum { TRIES = 40 };

struct rift {
	struct world *w;
	int side[NODES_MAX]; /* 0, 1; -1: down, and lost for both */
	struct id begun[2];  /* the generation of each side */
};

static void say(const struct world *w, const char *what, uint32_t at)
{
	if (w->loud)
		printf("[%8.3f] ---- %s %u\n", (double)w->now / 1e6, what, at);
}

static const struct embedded_store *store_of(const struct rift *r, uint32_t at)
{
	return r->w->node[at].store;
}

/* Those who vote fall on two sides, each with a scheduler and neither with a majority; of an odd number one is down. */
static bool part(struct rift *r)
{
	struct world *w = r->w;
	const struct voters v = w->node[world_server(w)].store->raft.voters;
	uint32_t votes[2] = {0}, schedulers[2] = {0}, half = voters_voting_count(&v) / 2;

	for (uint32_t i = 0; i < w->count; i++)
		r->side[i] = (int)rng_below(&w->rng, 2);
	for (uint32_t i = 0; i < v.count; i++) {
		uint32_t at = world_who(w, v.members[i].node);
		int side = r->side[at];

		if (!v.members[i].votes)
			continue;
		if (votes[side] == half)
			side = votes[1 - side] < half ? 1 - side : -1;
		r->side[at] = side;
		if (side < 0)
			continue;
		votes[side]++;
		schedulers[side] += v.members[i].scheduler;
	}
	return schedulers[0] > 0 && schedulers[1] > 0;
}

/* The cut, and what the views make of it. */
static void keep_apart(struct rift *r)
{
	struct world *w = r->w;

	for (uint32_t i = 0; i < w->count; i++)
		for (uint32_t k = 0; k < w->count; k++)
			if (r->side[i] != r->side[k]) {
				w->cut[i][k] = true;
				world_tell_member(w, i, k, MEMBER_DEAD);
			}
}

static void start_all(struct rift *r)
{
	for (uint32_t i = 0; i < r->w->count; i++)
		if (r->side[i] >= 0)
			world_up(r->w, i);
}

/* Somebody loses power, or only its process, and is back soon. */
static void stumble(struct rift *r)
{
	struct world *w = r->w;
	uint32_t at = (uint32_t)rng_below(&w->rng, w->count);

	if (w->node[at].store == NULL)
		return;
	say(w, "stumbles", at);
	if (rng_below(&w->rng, 2) == 0)
		world_kill(w, at);
	else
		world_stop(w, at);
	world_run(w, rng_below(&w->rng, 1500) * MS);
	start_all(r);
}

/* The question, and when it was answered well, the act. */
static void ask(struct world *w, uint32_t at, uint8_t verb, const char *const *names)
{
	world_call(w, at, verb, false, 0, names);
	world_run(w, 2500 * MS);
	if (!w->told.came || w->told.code != EXIT_OK || w->node[at].store == NULL)
		return;
	world_call(w, at, verb, true, w->told.facts, names);
	world_run(w, 2500 * MS);
}

static bool confirm(struct rift *r, int side)
{
	struct world *w = r->w;
	char name[NODES_MAX][ID_TEXT_LEN + 1];
	const char *names[NODES_MAX + 1];

	for (int try = 0; try < TRIES && w->breach == NULL; try++) {
		uint32_t at = (uint32_t)rng_below(&w->rng, w->count), count = 0;
		const struct embedded_store *s = store_of(r, at);

		if (r->side[at] != side || s == NULL || !embedded_is_scheduler(s))
			continue;
		for (uint32_t i = 0; i < s->raft.voters.count; i++) {
			uint32_t who = world_who(w, s->raft.voters.members[i].node);

			if (r->side[who] == side || !s->raft.voters.members[i].votes)
				continue;
			names[count] = id_format(w->node[who].id, name[count]);
			count++;
		}
		names[count] = NULL;
		ask(w, at, RPC_CONFIRM_LOSS, names);
		if (store_of(r, at)->wal.generation.number == 2) {
			r->begun[side] = store_of(r, at)->wal.generation.id;
			return true;
		}
	}
	return false;
}

static uint32_t server_of(const struct rift *r, int side)
{
	for (uint32_t i = 0; i < r->w->count; i++)
		if (r->w->node[i].serving &&
		    id_equal(store_of(r, i)->wal.generation.id, r->begun[side]))
			return i;
	return NODES_MAX;
}

static bool mark(struct rift *r, int side)
{
	struct world *w = r->w;

	for (int try = 0; try < TRIES; try++) {
		uint32_t at = server_of(r, side);
		struct batch b;
		uint64_t token;
		enum err err;

		world_run(w, 500 * MS);
		if (at == NODES_MAX || at != server_of(r, side))
			continue;
		batch_init(&b);
		err = batch_put(&b, side == 0 ? BYTES("left") : BYTES("right"), BYTES("stays"));
		must(err == OK);
		token = world_put(w, at, &b);
		batch_fini(&b);
		world_run(w, 500 * MS);
		if (world_is_acked(w, token))
			return true;
	}
	return false;
}

static void watch_sides(struct rift *r, uint64_t us)
{
	struct world *w = r->w;

	for (uint64_t until = w->now + us; w->now < until && w->breach == NULL;) {
		uint32_t a, b;

		world_run(w, 5 * MS);
		a = server_of(r, 0);
		b = server_of(r, 1);
		if (a < NODES_MAX && b < NODES_MAX && !w->node[a].apart && !w->node[b].apart)
			world_breach(w, "two sides that have met both assign");
	}
}

static void heal(struct rift *r)
{
	struct world *w = r->w;

	say(w, "healed", 0);
	world_heal(w);
	for (uint32_t i = 0; i < w->count; i++) {
		watch_forget(w, i);
		world_up(w, i);
		for (uint32_t k = 0; k < w->count; k++)
			world_tell_member(w, k, i, MEMBER_ALIVE);
	}
	world_run(w, 6000 * MS);
}

static void meet(struct rift *r)
{
	struct world *w = r->w;

	for (uint32_t i = 0; i < w->count; i++)
		r->side[i] = r->side[i] < 0 ? 0 : r->side[i];
	for (int i = 0; i < 10; i++) {
		uint32_t a = (uint32_t)rng_below(&w->rng, w->count);
		uint32_t b = (uint32_t)rng_below(&w->rng, w->count);

		w->cut[a][b] = w->cut[b][a] = false;
		world_run(w, rng_below(&w->rng, 300) * MS);
	}
	heal(r);
	for (int i = 0; i < 6; i++) {
		watch_sides(r, 2000 * MS);
		stumble(r);
	}
	watch_sides(r, 6000 * MS);
}

/* Cut off from each other again, and started anew, neither forgets. */
static void part_again(struct rift *r)
{
	struct world *w = r->w;

	say(w, "cut again", 0);
	for (uint32_t i = 0; i < w->count; i++) {
		const struct generation *g = &store_of(r, i)->wal.generation;

		r->side[i] = id_equal(g->id, r->begun[1]);
	}
	for (uint32_t i = 0; i < w->count; i++)
		world_kill(w, i);
	start_all(r);
	keep_apart(r);
	for (int i = 0; i < 600 && w->breach == NULL; i++) {
		world_run(w, 10 * MS);
		for (uint32_t k = 0; k < w->count; k++)
			if (w->node[k].serving && !w->node[k].apart)
				world_breach(w, "one that had met another generation assigns");
	}
	heal(r);
}

static void retire(struct rift *r, int stays)
{
	struct world *w = r->w;
	char id[ID_TEXT_LEN + 1];
	const char *names[] = {id, NULL};

	id_format(r->begun[1 - stays], id);
	for (int try = 0; try < TRIES && w->breach == NULL; try++) {
		uint32_t at = server_of(r, stays);

		if (at == NODES_MAX) {
			world_run(w, 500 * MS);
			continue;
		}
		say(w, "the other side is retired at", at);
		ask(w, at, RPC_RETIRE, names);
		if (store_of(r, at)->wal.generation.number == 3)
			return;
	}
	if (w->breach == NULL)
		world_breach(w, "a side could not be retired");
}

static void check_one(struct rift *r, int stays)
{
	struct world *w = r->w;
	uint32_t server = world_server(w);
	struct bytes value;

	if (server == NODES_MAX || w->node[server].apart) {
		world_breach(w, "nobody assigns after a side was retired");
		return;
	}
	if (kv_get(store_map(&store_of(r, server)->base),
		   stays == 0 ? BYTES("left") : BYTES("right"), &value) != OK)
		world_breach(w, "what the side that stays acknowledged is lost");
	for (uint32_t i = 0; i < w->count; i++) {
		const struct embedded_store *s = store_of(r, i);

		if (embedded_is_scheduler(s) &&
		    (!id_equal(s->wal.generation.id, store_of(r, server)->wal.generation.id) ||
		     world_map_crc(s) != world_map_crc(store_of(r, server))))
			world_breach(w, "a scheduler stays on the side that was retired");
	}
}

static void live(struct rift *r)
{
	struct world *w = r->w;
	int stays = (int)rng_below(&w->rng, 2);

	w->node[0].founder = true;
	for (uint32_t i = 0; i < w->count; i++)
		world_up(w, i);
	world_run(w, 6000 * MS);
	if (world_server(w) == NODES_MAX || !part(r))
		return;
	w->apart = true;
	for (uint32_t i = 0; i < w->count; i++)
		if (r->side[i] < 0)
			world_kill(w, i);
	keep_apart(r);
	stumble(r);
	keep_apart(r);
	world_run(w, 5000 * MS);
	if (!confirm(r, 0) || !confirm(r, 1) || !mark(r, 0) || !mark(r, 1)) {
		world_breach(w, "a loss could not be confirmed on both sides");
		return;
	}
	meet(r);
	if (w->breach == NULL)
		part_again(r);
	if (w->breach == NULL)
		retire(r, stays);
	world_run(w, 20000 * MS);
	if (w->breach == NULL)
		check_one(r, stays);
}

const char *rift_run(uint64_t seed, bool loud, struct lives *sum)
{
	uint32_t schedulers = 2 + (uint32_t)(seed / RIFT_EVERY % 4);
	struct rift r = {.w = world_open(seed, schedulers + (uint32_t)(seed / RIFT_EVERY / 4 % 3),
					 schedulers)};
	const char *breach;

	r.w->loud |= loud;
	r.w->base.confirm_after_ms = 1000;
	r.w->base.change_interval_ms = 500;
	r.w->base.target_voters = seed / RIFT_EVERY % 2 == 0 ? 3 : 5;
	r.w->delay_max = rng_below(&r.w->rng, 2) == 0 ? 1000 : 40000;
	live(&r);
	if (r.w->loud && r.w->breach != NULL)
		world_show(r.w);
	sum->lives++;
	sum->rifts += !id_is_none(r.begun[1]);
	sum->steps += r.w->steps;
	sum->acked += r.w->acked;
	breach = r.w->breach;
	world_close(r.w);
	return breach;
}
