/* Queries on a view: lookups, counts and the `witan members` listing. */
#include <stdlib.h>

#include "core/base/must.h"
#include "core/proto/status_values.h"
#include "gossip/internal.h"

const char *const swim_columns[] = {"view",  "address",  "id",           "name",         "roles",
				    "zone",  "state",    "since_s",      "+labels",      "+version",
				    "+boot", "+machine", "+incarnation", "+fingerprint", NULL};

uint32_t swim_size(const struct swim *s)
{
	return s->members.live.count + 1;
}

uint64_t swim_version(const struct swim *s)
{
	return s->log.version;
}

uint64_t swim_printed_version(const struct swim *s)
{
	return s->log.printed_version;
}

struct addr swim_member_addr(const struct swim *s, const struct member *member)
{
	return view_addr(s->view, member->info->addr);
}

const struct member *swim_find(const struct swim *s, struct id id)
{
	uint32_t slot = member_table_find(&s->members, id);

	return slot == SLOT_NONE ? NULL : member_table_at(&s->members, slot);
}

const struct node_info *swim_node_info(struct swim *s, struct id id)
{
	const struct member *member = swim_find(s, id);

	if (member == NULL)
		return NULL;
	node_info_cache_expand(member->info, &s->info_scratch);
	return &s->info_scratch;
}

void swim_for_each(const struct swim *s, void (*visit)(void *context, const struct member *member),
		   void *context)
{
	for (uint32_t slot = 0; slot < s->members.slot_count; slot++) {
		const struct member *member = &s->members.entries[slot];

		if (member->info != NULL && member_is_live(member))
			visit(context, member);
	}
}

const struct vivaldi_coordinate *swim_coordinate(const struct swim *s)
{
	return &s->vivaldi.coordinate;
}

static bool has_roles(const struct member *member, uint8_t roles, uint8_t excluded_roles)
{
	return (member->info->roles & roles) == roles &&
	       (member->info->roles & excluded_roles) == 0;
}

uint32_t swim_count(const struct swim *s, uint8_t roles, uint8_t excluded_roles)
{
	uint32_t count = has_roles(swim_self(s), roles, excluded_roles);

	for (uint32_t i = 0; i < s->members.live.count; i++)
		count += has_roles(member_table_at(&s->members, s->members.live.slots[i]), roles,
				   excluded_roles);
	return count;
}

bool swim_next_member(const struct swim *s, struct id after, uint8_t roles, struct id *out)
{
	uint64_t nearest = UINT64_MAX;
	bool found = false;

	for (uint32_t i = 0; i < s->members.live.count; i++) {
		const struct member *member =
			member_table_at(&s->members, s->members.live.slots[i]);
		/* The subtraction wraps around the hash ring. */
		uint64_t distance = id_hash(member->info->id) - id_hash(after);

		if (!has_roles(member, roles, 0) || member->state != MEMBER_ALIVE ||
		    distance == 0 || distance > nearest)
			continue;
		nearest = distance;
		*out = member->info->id;
		found = true;
	}
	return found;
}

/* --- listing --- */

static const char *state_name(uint8_t state)
{
	static const char *const names[] = {MEMBER_TEXT_ALIVE, MEMBER_TEXT_SUSPECT,
					    MEMBER_TEXT_DEAD, MEMBER_TEXT_LEFT};

	must(state <= MEMBER_LEFT);
	return names[state];
}

static const char *roles_name(uint8_t roles)
{
	static const char *const names[] = {"", "scheduler", "worker", "scheduler,worker"};

	return names[roles & (ROLE_SCHEDULER | ROLE_WORKER)];
}

static void add_hex_cell(struct listing_builder *listing, const uint8_t bytes[16])
{
	char text[33];

	for (int i = 0; i < 16; i++) {
		text[2 * i] = "0123456789abcdef"[bytes[i] >> 4];
		text[2 * i + 1] = "0123456789abcdef"[bytes[i] & 15];
	}
	text[32] = 0;
	listing_text(listing, text);
}

static void add_member_row(struct swim *s, const struct member *member, uint64_t now_us,
			   struct listing_builder *listing)
{
	const struct node_info *info = swim_node_info(s, member->info->id);

	listing_text(listing, view_name(s->view));
	listing_text(listing, addr_text(swim_member_addr(s, member)).s);
	listing_text(listing, id_text(member->info->id).s);
	listing_text(listing, info->name);
	listing_text(listing, roles_name(info->roles));
	listing_text(listing, info->zone);
	listing_text(listing, state_name(member->state));
	listing_u64(listing, now_us > member->since_us ? (now_us - member->since_us) / 1000000 : 0);
	listing_text(listing, info->labels);
	listing_text(listing, info->version);
	listing_u64(listing, member->boot);
	add_hex_cell(listing, info->machine_hash);
	listing_u64(listing, member->incarnation);
	add_hex_cell(listing, info->fingerprint);
}

struct sort_entry {
	struct addr addr;
	const struct member *member;
};

static int sort_entry_cmp(const void *a, const void *b)
{
	const struct sort_entry *x = a, *y = b;
	int order = addr_cmp(x->addr, y->addr);

	return order != 0 ? order : id_cmp(x->member->info->id, y->member->info->id);
}

void swim_list_members(struct swim *s, uint64_t now_us, struct listing_builder *listing)
{
	uint32_t count = 0;
	struct sort_entry *entries = malloc(member_table_count(&s->members) * sizeof(*entries));

	must(entries != NULL);
	for (uint32_t slot = 0; slot < s->members.slot_count; slot++) {
		const struct member *member = &s->members.entries[slot];

		if (member->info != NULL)
			entries[count++] = (struct sort_entry){member->info->addr, member};
	}
	must(count == member_table_count(&s->members));
	qsort(entries, count, sizeof(*entries), sort_entry_cmp);
	for (uint32_t i = 0; i < count; i++)
		add_member_row(s, entries[i].member, now_us, listing);
	free(entries);
}
