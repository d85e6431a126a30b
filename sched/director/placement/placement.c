#include "sched/director/placement/placement.h"

#include <inttypes.h>
#include <stdarg.h>
#include <stdio.h>
#include <string.h>

#include "core/base/must.h"
#include "sched/director/model/constraint.h"

/* --- what keeps a worker from a job --- */

struct want class_want(const struct class *c)
{
	return (struct want){.group = c->group, .on = c->on, .needs = c->needs, .behind = true};
}

/* The full are most, where many jobs wait: they cost one look. */
enum room place_room(const struct crew *r, const struct hand *h)
{
	if (hand_is_free(r, h))
		return ROOM_SLOT;
	return hand_takes_behind(r, h) ? ROOM_BEHIND : ROOM_NONE;
}

/* Of those who are not here nobody knows. */
static bool can_hold(const struct hand *h, const struct want *w)
{
	return !h->attached || (w->needs & ~h->can_hold) == 0;
}

enum bar place_bar(const struct crew *r, const struct hand *h, const struct want *w)
{
	struct on failed;

	if (w->group != r->group[0] && !group_seat(r, w->group, h))
		return BAR_GROUP;
	if (on_fails(h, w->on, &failed))
		return BAR_ON;
	if (!can_hold(h, w))
		return BAR_TERMS;
	return place_room(r, h) > (w->behind ? ROOM_NONE : ROOM_BEHIND) ? BAR_NONE : BAR_HAND;
}

/* --- who is chosen --- */

/* Where to begin: behind who was chosen last, or where that one would stand. */
static uint32_t find_turn(struct group *g)
{
	bool listed = g->row.members.len > 1;

	if (g->at < g->seats && id_same(g->seat[g->at].hand->id, g->turn))
		return g->at + 1;
	for (g->at = 0; g->at < g->seats; g->at++) {
		int order = id_cmp(g->seat[g->at].hand->id, g->turn);

		if (order == 0)
			return g->at + 1;
		if (order > 0 && !listed)
			return g->at;
	}
	return 0;
}

/* Rendezvous hashing: each worker draws a number for the key, and the highest has it. Who comes or goes moves only the keys
 * that it wins or had. */
static uint64_t draw(struct bytes key, struct id id)
{
	uint64_t h = 0xcbf29ce484222325u ^ id_hash(id);

	for (size_t i = 0; i < key.len; i++)
		h = (h ^ key.at[i]) * 0x100000001b3u;
	h = (h ^ (h >> 32)) * 0xd6e8feb86659fd93u;
	h = (h ^ (h >> 32)) * 0xd6e8feb86659fd93u;
	return h ^ (h >> 32);
}

/* Higher is better; equal where only the turn decides. */
static uint64_t merit(const struct want *w, const struct hand *h)
{
	if (w->key.len)
		return draw(w->key, h->id);
	return w->group->row.policy == POLICY_LEAST_LOADED ? 1000 - hand_load(h) : 0;
}

static struct hand *pick(const struct crew *r, const struct want *w, enum room least)
{
	struct group *g = w->group;
	bool by_turn = !w->key.len && g->row.policy != POLICY_LEAST_LOADED;
	const struct seat *best = NULL;
	struct on failed;
	uint64_t most = 0;
	uint32_t from;

	group_arrange(r, g);
	from = find_turn(g);
	for (uint32_t i = 0; i < g->seats; i++) {
		const struct seat *s = &g->seat[(from + i) % g->seats];
		uint64_t own;

		if (best && s->priority < best->priority)
			continue;
		if (place_room(r, s->hand) < least || !can_hold(s->hand, w) ||
		    on_fails(s->hand, w->on, &failed))
			continue; /* as place_bar says it, the cheapest first */
		own = merit(w, s->hand);
		if (best && s->priority == best->priority && own <= most)
			continue;
		best = s;
		most = own;
		if (by_turn && s->priority == g->top)
			break; /* nobody can come before */
	}
	return best ? best->hand : NULL;
}

/* Behind another only where nobody has a slot. */
struct hand *place_pick(const struct crew *r, const struct want *w)
{
	struct hand *h = pick(r, w, ROOM_SLOT);

	return h || !w->behind ? h : pick(r, w, ROOM_BEHIND);
}

void place_took(struct group *g, const struct hand *h)
{
	g->turn = h->id;
	g->turned = true;
}

uint32_t place_look(const struct crew *r, struct turns *t)
{
	uint32_t free = 0;

	if (t->version != r->version)
		turns_wake_all(t);
	t->version = r->version;
	for (struct class *c = t->blocked, *next; c; c = next) {
		next = c->after;
		if (c->limited && !group_is_full(c->group))
			turns_wake(t, c);
	}
	for (uint32_t i = 0; i < r->count; i++) {
		struct hand *h = r->hand[i];
		enum room had = h->had_room, room = place_room(r, h);

		h->had_room = (uint8_t)room;
		free += room != ROOM_NONE;
		if (room <= had)
			continue;
		for (struct class *c = t->blocked, *next; c; c = next) {
			struct want w = class_want(c);

			next = c->after;
			if (!c->limited && place_bar(r, h, &w) == BAR_NONE)
				turns_wake(t, c);
		}
	}
	return free;
}

/* --- in words --- */

struct words {
	char *out; /* PLACE_WHY_MAX */
	size_t len;
};

__attribute__((format(printf, 2, 3))) static void say(struct words *w, const char *format, ...)
{
	va_list with;
	int len;

	if (w->len >= PLACE_WHY_MAX - 1)
		return;
	va_start(with, format);
	len = vsnprintf(w->out + w->len, PLACE_WHY_MAX - w->len, format, with);
	va_end(with);
	must(len >= 0);
	w->len += (size_t)len;
}

static void say_on(struct words *w, const struct on *on)
{
	say(w, "%.*s%s%.*s", (int)on->name.len, (const char *)on->name.at, on->differs ? "!=" : "=",
	    (int)on->value.len, (const char *)on->value.at);
}

const char *place_bar_text(const struct crew *r, const struct hand *h, const struct want *w,
			   char out[PLACE_WHY_MAX])
{
	struct words words = {.out = out};
	struct bytes value;
	struct on on;

	out[0] = '\0';
	switch (place_bar(r, h, w)) {
	case BAR_NONE:
		break;
	case BAR_GROUP:
		say(&words, "not in group %s", w->group->name);
		break;
	case BAR_ON:
		if (!on_fails(h, w->on, &on))
			break;
		if (!h->has_facts)
			say(&words, "its labels are not known yet");
		else if (on_value(h, on.name, &value))
			say(&words, "%.*s is %.*s", (int)on.name.len, (const char *)on.name.at,
			    (int)value.len, (const char *)value.at);
		else
			say(&words, "has no %.*s", (int)on.name.len, (const char *)on.name.at);
		break;
	case BAR_TERMS:
		say(&words, "can not hold a job to its limits");
		break;
	case BAR_HAND:
		say(&words, "%s", hand_bar(r, h));
		break;
	}
	return out;
}

/* How many are kept by what. */
struct census {
	uint32_t seated; /* in the group */
	uint32_t fit;    /* of them, who have what is asked for */
	uint32_t known;  /* and can hold a job to its limits */
	uint32_t free, used, slots;
	const char *bar[8];
	uint32_t barred[8];
	uint32_t bars;
};

static void count_hand(const struct crew *r, const struct hand *h, struct census *c)
{
	const char *bar = hand_bar(r, h);
	uint32_t i = 0;

	c->known++;
	c->used += h->used;
	c->slots += h->slots;
	c->free += bar == NULL;
	while (bar && i < c->bars && strcmp(c->bar[i], bar) != 0)
		i++;
	if (!bar || i == sizeof(c->bar) / sizeof(*c->bar))
		return;
	c->bar[i] = bar;
	c->barred[i]++;
	c->bars += i == c->bars;
}

/* Those in the group who have what is asked for. */
static struct census count(const struct crew *r, const struct want *w)
{
	struct census c = {0};
	struct on failed;

	group_arrange(r, w->group);
	for (uint32_t i = 0; i < w->group->seats; i++) {
		const struct hand *h = w->group->seat[i].hand;

		if (!hand_counts(h))
			continue;
		c.seated++;
		if (on_fails(h, w->on, &failed))
			continue;
		c.fit++;
		if (can_hold(h, w))
			count_hand(r, h, &c);
	}
	return c;
}

/* What the workers have instead, each value once, as far as there is room. */
static void say_seen(const struct want *w, struct bytes name, struct words *words)
{
	struct bytes seen[8], value;
	uint32_t count = 0;

	for (uint32_t i = 0; i < w->group->seats; i++) {
		const struct hand *h = w->group->seat[i].hand;
		bool known = !hand_counts(h) || !on_value(h, name, &value);

		for (uint32_t k = 0; k < count && !known; k++)
			known = bytes_same(seen[k], value);
		if (known)
			continue;
		if (count == sizeof(seen) / sizeof(*seen)) {
			say(words, ", …");
			return;
		}
		seen[count] = value;
		say(words, "%s%.*s", count ? ", " : "; seen: ", (int)value.len,
		    (const char *)value.at);
		count++;
	}
	if (count == 0)
		say(words, "; none has any %.*s", (int)name.len, (const char *)name.at);
}

static bool anybody_has(const struct want *w, const struct on *on)
{
	for (uint32_t i = 0; i < w->group->seats; i++)
		if (hand_counts(w->group->seat[i].hand) && on_holds(w->group->seat[i].hand, on))
			return true;
	return false;
}

static void say_nobody_has(const struct crew *r, const struct want *w, struct words *words)
{
	struct on_reader reader;
	const char *before = "";
	struct on on;

	say(words, "no worker ");
	if (w->group != r->group[0])
		say(words, "in group %s ", w->group->name);
	say(words, "has ");
	for (on_first(&reader, w->on); on_next(&reader, &on);)
		if (!anybody_has(w, &on)) {
			say_on(words, &on);
			say_seen(w, on.name, words);
			return;
		}
	for (on_first(&reader, w->on); on_next(&reader, &on); before = " and ") {
		say(words, "%s", before);
		say_on(words, &on);
	}
}

static void say_state(const struct census *c, bool any, struct words *w)
{
	const char *which = any ? "" : " that may run it";

	if (c->free > 0) {
		say(w, "its turn comes next");
	} else if (c->bars == 1 && strcmp(c->bar[0], "full") == 0) {
		say(w, "every worker%s is full: %u of %u slots used", which, c->used, c->slots);
	} else {
		for (uint32_t i = 0; i < c->bars; i++)
			say(w, "%s%u %s", i ? ", " : "", c->barred[i], c->bar[i]);
		if (c->fit > c->known)
			say(w, ", %u unable to hold it to its limits", c->fit - c->known);
		say(w, "; no worker%s is free", which);
	}
}

const char *place_why(const struct crew *r, const struct want *w, char out[PLACE_WHY_MAX])
{
	const struct group *g = w->group, *all = r->group[0];
	struct words words = {.out = out};
	struct census c = count(r, w);

	out[0] = '\0';
	if (g != all && !g->is_set)
		say(&words, "there is no group %s", g->name);
	else if (group_is_full(all))
		say(&words, "the cluster runs as many jobs as it may: %" PRIu32,
		    all->row.max_active);
	else if (group_is_full(g))
		say(&words, "group %s runs as many jobs as it may: %" PRIu32, g->name,
		    g->row.max_active);
	else if (c.seated == 0 && g == all)
		say(&words, "no worker has registered yet");
	else if (c.seated == 0)
		say(&words, "no worker is in group %s", g->name);
	else if (c.fit == 0)
		say_nobody_has(r, w, &words);
	else if (c.known == 0)
		say(&words, "no worker that may run it can hold it to its limits: see job_cgroup");
	else
		say_state(&c, g == all && w->on.len == 0, &words);
	return out;
}
