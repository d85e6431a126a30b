#include "sched/director/model/worker_group.h"

#include <ctype.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "core/base/must.h"
#include "core/base/pack.h"
#include "core/base/text.h"
#include "core/config/config.h"
#include "sched/director/model/constraint.h"
#include "sched/job/spec.h"

enum { ROW_FIELDS = 4 };

/* --- the row --- */

static const char *const policies[POLICIES] = {
	[POLICY_ROUND_ROBIN] = "round-robin",
	[POLICY_FIXED_PRIORITY] = "fixed-priority",
	[POLICY_LEAST_LOADED] = "least-loaded",
	[POLICY_AFFINITY] = "affinity",
};

const char *policy_name(enum policy policy)
{
	must(policy < POLICIES);
	return policies[policy];
}

bool policy_parse(const char *name, enum policy *out)
{
	for (enum policy p = 0; p < POLICIES; p++)
		if (strcmp(policies[p], name) == 0) {
			*out = p;
			return true;
		}
	return false;
}

static void put_array(struct pack *p, struct bytes packed)
{
	if (packed.len)
		pack_raw(p, packed);
	else
		pack_array(p, 0);
}

enum err group_row_put(const struct group_row *row, struct buffer *out)
{
	struct pack p;

	must(row->policy < POLICIES);
	pack_init(&p, out);
	pack_array(&p, ROW_FIELDS);
	pack_u64(&p, row->policy);
	pack_u64(&p, row->max_active);
	put_array(&p, row->on);
	put_array(&p, row->members);
	return pack_end(&p);
}

static struct bytes get_members(struct unpack *u)
{
	struct bytes from = u->left;
	uint32_t n = unpack_array(u, 0);

	if (n > 2 * GROUP_SEATS_MAX || n % 2 != 0)
		unpack_refuse(u, ERR_MALFORMED);
	for (uint32_t i = 0; i < n && unpack_err(u) == OK; i += 2) {
		if (unpack_text(u, NAME_MAX_LEN).len == 0)
			unpack_refuse(u, ERR_MALFORMED);
		(void)unpack_u32(u);
	}
	if (unpack_err(u) != OK)
		return (struct bytes){0};
	from.len -= u->left.len;
	return from;
}

enum err group_row_get(struct bytes packed, struct group_row *out)
{
	struct group_row row = {0};
	struct unpack u;
	uint32_t n, policy;

	unpack_init(&u, packed);
	n = unpack_array(&u, ROW_FIELDS);
	policy = unpack_u32(&u);
	if (policy >= POLICIES)
		unpack_refuse(&u, ERR_MALFORMED);
	row.max_active = unpack_u32(&u);
	row.on = texts_get(&u, 0);
	row.members = get_members(&u);
	if (unpack_err(&u) == OK)
		unpack_rest(&u, n - ROW_FIELDS);
	if (unpack_err(&u) == OK && !unpack_done(&u))
		unpack_refuse(&u, ERR_MALFORMED);
	if (unpack_err(&u) != OK)
		return unpack_err(&u);
	row.policy = (enum policy)policy;
	*out = row;
	return OK;
}

/* `name` or `name:priority`; without a number it has `priority`. */
static enum err put_member(struct pack *p, struct bytes item, uint32_t *priority)
{
	struct bytes number, name = bytes_until(item, ':', &number);
	char text[16];

	if (name.len == 0 || name.len > NAME_MAX_LEN || number.len >= sizeof(text))
		return ERR_MALFORMED;
	if (name.len < item.len) {
		memcpy(text, number.at, number.len);
		text[number.len] = '\0';
		if (text_to_u32(text, priority) != OK)
			return ERR_MALFORMED;
	}
	pack_text(p, name);
	pack_u64(p, *priority);
	return OK;
}

enum err group_members_put(const char *text, enum policy policy, struct buffer *out)
{
	bool falls = policy == POLICY_FIXED_PRIORITY;
	uint32_t count = 0, priority;
	const char *at = text;
	struct bytes item;
	struct pack p;

	while (config_item(&at, &item))
		count++;
	if (count > GROUP_SEATS_MAX)
		return ERR_TOO_BIG;
	priority = falls ? count : 0;
	pack_init(&p, out);
	pack_array(&p, 2 * count);
	for (at = text; config_item(&at, &item);) {
		if (put_member(&p, item, &priority) != OK)
			return ERR_MALFORMED;
		priority = falls && priority > 0 ? priority - 1 : 0;
	}
	return pack_end(&p);
}

const char *group_name_check(const char *name)
{
	size_t len = strlen(name);

	if (len == 0 || len > NAME_MAX_LEN)
		return "a group's name has 1 to 64 characters";
	for (const char *at = name; *at; at++)
		if (!isalnum((unsigned char)*at) && !strchr("-_.", *at))
			return "a group's name has only letters, digits, `-`, `_` and `.`";
	return NULL;
}

const char *group_row_check(const char *name, const struct group_row *row)
{
	bool some = row->members.len > 1 || row->on.len > 1;

	if (strcmp(name, GROUP_ALL) == 0 && some)
		return "all workers are in the group `all`: only its policy and limit can be set";
	if (row->members.len > 1 && row->on.len > 1)
		return "a group has members, or what they must have, not both";
	return group_name_check(name);
}

/* --- the groups that are known --- */

/* Index of the first behind `all` whose name is not below; `all` is 0. */
static uint32_t search(const struct crew *r, const char *name)
{
	uint32_t low = 1, high = r->groups;

	if (!name[0] || strcmp(name, GROUP_ALL) == 0)
		return 0;
	while (low < high) {
		uint32_t middle = low + (high - low) / 2;

		if (strcmp(r->group[middle]->name, name) < 0)
			low = middle + 1;
		else
			high = middle;
	}
	return low;
}

struct group *group_find(const struct crew *r, const char *name)
{
	uint32_t at = search(r, name);

	if (at == 0)
		return r->group[0];
	return at < r->groups && strcmp(r->group[at]->name, name) == 0 ? r->group[at] : NULL;
}

static struct group *make(struct crew *r, uint32_t at, const char *name)
{
	struct group *g = calloc(1, sizeof(*g));

	must(g);
	must(at <= r->groups);
	r->group = realloc(r->group, (r->groups + 1) * sizeof(struct group *));
	must(r->group);
	memmove(&r->group[at + 1], &r->group[at], (r->groups - at) * sizeof(struct group *));
	r->group[at] = g;
	r->groups++;
	snprintf(g->name, sizeof(g->name), "%s", name);
	buffer_init(&g->packed, JOB_TEXT_MAX);
	return g;
}

static void release(struct group *g)
{
	buffer_fini(&g->packed);
	free(g->seat);
	free(g);
}

static void drop_unknown(struct crew *r, struct group *g)
{
	uint32_t at = search(r, g->name);

	if (at == 0 || g->is_set || g->wants > 0)
		return;
	must(r->group[at] == g);
	r->groups--;
	memmove(&r->group[at], &r->group[at + 1], (r->groups - at) * sizeof(struct group *));
	release(g);
}

void groups_init(struct crew *r)
{
	must(r->groups == 0);
	make(r, 0, GROUP_ALL);
	r->version = 1;
}

void groups_fini(struct crew *r)
{
	for (uint32_t i = 0; i < r->groups; i++)
		release(r->group[i]);
	free(r->group);
	r->group = NULL;
	r->groups = 0;
}

struct group *group_want(struct crew *r, const char *name)
{
	struct group *g = group_find(r, name);

	if (!g)
		g = make(r, search(r, name), name);
	g->wants++;
	return g;
}

void group_unwant(struct crew *r, struct group *g)
{
	must(g->wants > 0);
	g->wants--;
	drop_unknown(r, g);
}

void group_set(struct crew *r, const char *name, struct bytes row)
{
	struct group *g = group_find(r, name);
	struct group_row read = {0};

	if (row.len && group_row_get(row, &read) != OK)
		return;
	if (!g && !row.len)
		return;
	if (!g)
		g = make(r, search(r, name), name);
	r->version++;
	buffer_clear(&g->packed);
	g->is_set = row.len > 0;
	g->row = read;
	if (row.len) {
		enum err err = buffer_add(&g->packed, row);

		must(err == OK); /* group_row_get holds it to its bounds */
		err = group_row_get(buffer_bytes(&g->packed), &g->row);
		must(err == OK);
	}
	drop_unknown(r, g);
}

void group_joined(struct crew *r, struct group *g)
{
	g->active++;
	if (g != r->group[0])
		r->group[0]->active++;
}

void group_left(struct crew *r, struct group *g)
{
	must(g->active > 0);
	g->active--;
	if (g != r->group[0])
		r->group[0]->active--;
}

bool groups_weigh(const struct crew *r)
{
	for (uint32_t i = 0; i < r->groups; i++)
		if (r->group[i]->row.policy == POLICY_LEAST_LOADED)
			return true;
	return false;
}

bool group_is_full(const struct group *g)
{
	return g->row.max_active > 0 && g->active >= g->row.max_active;
}

/* --- who is in it --- */

struct member {
	struct bytes name;
	uint32_t priority;
};

static uint32_t read_members(struct bytes packed, struct member out[GROUP_SEATS_MAX])
{
	struct unpack u;
	uint32_t n;

	if (!packed.len)
		return 0;
	unpack_init(&u, packed);
	n = unpack_array(&u, 0) / 2;
	must(n <= GROUP_SEATS_MAX);
	for (uint32_t i = 0; i < n; i++) {
		out[i].name = unpack_text(&u, NAME_MAX_LEN);
		out[i].priority = unpack_u32(&u);
	}
	return n;
}

static bool is_named(const struct hand *h, struct bytes name)
{
	return bytes_same(bytes_str(h->name), name) ||
	       (name.len == ID_TEXT_LEN && bytes_same(bytes_str(id_text(h->id).s), name));
}

static void sit_down(struct group *g, struct hand *h, uint32_t priority)
{
	g->seat[g->seats++] = (struct seat){h, priority};
	if (priority > g->top)
		g->top = priority;
}

void group_arrange(const struct crew *r, struct group *g)
{
	struct member member[GROUP_SEATS_MAX];
	uint32_t members;
	struct on failed;

	if (g->version == r->version)
		return;
	members = read_members(g->row.members, member);
	free(g->seat);
	/* A hand sits once, however often it is named. */
	g->seat = calloc(r->count + 1, sizeof(*g->seat));
	must(g->seat);
	g->seats = 0;
	g->top = 0;
	g->version = r->version;
	for (uint32_t i = 0; i < members; i++)
		for (uint32_t k = 0; k < r->count; k++)
			if (is_named(r->hand[k], member[i].name) && !group_seat(r, g, r->hand[k]))
				sit_down(g, r->hand[k], member[i].priority);
	if (members > 0 || (!g->is_set && g != r->group[0]))
		return;
	for (uint32_t k = 0; k < r->count; k++)
		if (!on_fails(r->hand[k], g->row.on, &failed))
			sit_down(g, r->hand[k], 0);
}

const struct seat *group_seat(const struct crew *r, struct group *g, const struct hand *h)
{
	group_arrange(r, g);
	for (uint32_t i = 0; i < g->seats; i++)
		if (g->seat[i].hand == h)
			return &g->seat[i];
	return NULL;
}
