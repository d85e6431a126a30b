/* Queries on a view: lookups, counts and the `witan members` listing. */
#include <sodium.h>
#include <stdlib.h>

#include "core/base/bytes_ops.h"
#include "core/base/minmax.h"
#include "core/base/must.h"
#include "core/proto/node_columns.h"
#include "core/proto/status_values.h"
#include "gossip/internal.h"

uint32_t swim_size(const struct swim *s)
{
	return s->members.live.count + 1;
}

uint64_t swim_version(const struct swim *s)
{
	return s->log.version;
}

uint64_t swim_revision(const struct swim *s)
{
	return s->members.revision;
}

bool swim_is_incomplete(const struct swim *s)
{
	for (uint32_t i = 0; i < SYNCS_MAX; i++)
		if (s->syncs[i].request_id != 0 && s->syncs[i].finished_us == 0)
			return true;
	return s->pending.count > 0 || s->is_referred ||
	       (s->members.live.count == 0 && s->saved.peer_count > 0);
}

bool swim_is_backing_off(const struct swim *s)
{
	return (swim_size(s) >= LARGE_VIEW_MIN || s->peer_view_size > 0) && slowdown(s) > 1;
}

uint64_t swim_backoff_max_us(const struct swim *s)
{
	return overload_delay_us(s);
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

static bool is_removed(const struct swim *s, const struct member *member)
{
	if (member_is_live(member))
		return false;
	const struct member_floor *floor = member_table_find_floor(&s->members, member->info->id);

	return floor && floor->boot == member->boot && floor->incarnation >= member->incarnation;
}

/* A tombstone comes before its live replacement. A removed one still fits, so that a removal can be
 * repeated for the nodes that missed it. */
uint32_t swim_find_removable(struct swim *s, const char *name, const struct member **out)
{
	struct listing_query query = {0};
	uint32_t tombstones = 0, best_rank = 1;

	*out = NULL;
	bytes_to_string(bytes_str(name), query.worker, sizeof(query.worker));
	for (uint32_t slot = 0; slot < s->members.slot_count; slot++) {
		const struct member *member = &s->members.entries[slot];

		if (member->info == NULL || member->info->roles != ROLE_MEMBER)
			continue;
		const struct node_info *info = swim_node_info(s, member->info->id);
		/* A whole id comes before a name, and a name before an id prefix. */
		const uint32_t rank = strcmp(id_text(info->id).s, name) == 0 ? 3
				      : strcmp(info->name, name) == 0        ? 2
									     : 1;

		if (rank < best_rank || !listing_query_matches_worker(&query, info->id, info->name))
			continue;
		if (rank > best_rank) {
			best_rank = rank;
			tombstones = 0;
			*out = NULL;
		}
		const bool is_tombstone = !member_is_live(member) && !is_removed(s, member);

		if (is_tombstone || *out == NULL || is_removed(s, *out))
			*out = member;
		tombstones += is_tombstone;
	}
	return tombstones;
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
	return roles == (ROLE_SCHEDULER | ROLE_WORKER) ? "scheduler,worker" : node_role_name(roles);
}

static struct listing_cell hex_cell(struct buffer *scratch, const uint8_t bytes[16])
{
	char text[33];

	return cell_text(scratch, sodium_bin2hex(text, sizeof(text), bytes, 16));
}

static struct listing_cell comma_list_cell(struct buffer *scratch, const char *text)
{
	struct listing_cell list = cell_list();

	for (struct bytes rest = bytes_str(text); rest.len > 0;)
		cell_list_add_text(scratch, &list, bytes_split(rest, ',', &rest));
	return list;
}

struct member_row {
	const struct swim *swim;
	const struct member *member;
	const struct node_info *info;
	uint64_t state_age_s;
};

static struct listing_cell member_cell(struct buffer *scratch, const void *data, uint32_t column)
{
	const struct member_row *row = data;
	const struct member *member = row->member;
	const struct node_info *info = row->info;
	const bool removed = is_removed(row->swim, member);

	switch ((enum member_column)column) {
	case MEMBER_VIEW:
		return cell_text(scratch, view_name(row->swim->view));
	case MEMBER_ID:
		return cell_text(scratch, id_text(info->id).s);
	case MEMBER_NAME:
		return cell_text(scratch, info->name);
	case MEMBER_ADDRESS:
		return cell_text(scratch, addr_text(swim_member_addr(row->swim, member)).s);
	case MEMBER_ROLES_TEXT:
		return cell_text(scratch, roles_name(info->roles));
	case MEMBER_ROLES:
		return comma_list_cell(scratch, roles_name(info->roles));
	case MEMBER_ZONE:
		return cell_text(scratch, info->zone);
	case MEMBER_STATE:
		return cell_text(scratch, state_name(removed ? MEMBER_LEFT : member->state));
	case MEMBER_MAY_RESTART: /* see swim_prepare_leave() */
		return cell_bool(member->state == MEMBER_LEFT && !removed &&
				 member->incarnation % 2 == 1);
	case MEMBER_STATE_AGE_S:
		return cell_number(row->state_age_s);
	case MEMBER_STATE_AGE:
		return cell_duration(0, row->state_age_s * 1000000);
	case MEMBER_LABELS_TEXT:
		return cell_text(scratch, info->labels);
	case MEMBER_LABELS:
		return comma_list_cell(scratch, info->labels);
	case MEMBER_VERSION:
		return cell_text(scratch, info->version);
	case MEMBER_BOOT:
		return cell_number(member->boot);
	case MEMBER_MACHINE:
		return hex_cell(scratch, info->machine_hash);
	case MEMBER_INCARNATION:
		return cell_number(member->incarnation);
	case MEMBER_FINGERPRINT:
		return hex_cell(scratch, info->fingerprint);
	case MEMBER_MAY_SCHEDULE: /* gossip tells a spare only by its certificate */
		return cell_if(info->roles != ROLE_WORKER ||
				       certificate_is_present(&info->certificate),
			       cell_bool(node_info_may_schedule(info)));
	}
	return cell_nil();
}

/* A page key, which compares like sort_entry_cmp(). */
struct member_key {
	uint8_t family, ip[16], port[2];
	struct id id;
};

static void offer_member(struct swim *s, const struct member *member, uint64_t now_us,
			 struct listing_page *page)
{
	const struct node_info *info = swim_node_info(s, member->info->id);
	const uint64_t age_us = now_us > member->since_us ? now_us - member->since_us : 0;
	struct member_key key = {
		.family = info->addr.family,
		.port = {(uint8_t)(info->addr.port >> 8), (uint8_t)info->addr.port},
		.id = info->id};

	memcpy(key.ip, info->addr.ip, sizeof(key.ip));
	if (listing_query_matches_worker(&page->query, info->id, info->name) &&
	    listing_page_offer(page, bytes_of(&key, sizeof(key))))
		listing_add_row(&page->listing, member_cell,
				&(struct member_row){s, member, info, age_us / 1000000});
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

void swim_list_members(struct swim *s, uint64_t now_us, struct listing_page *page)
{
	const bool with_removed = page->query.states & 1u << MEMBER_LEFT; /* for watchers */
	uint32_t count = 0;
	struct sort_entry *entries =
		must_malloc(member_table_count(&s->members) * sizeof(*entries));

	for (uint32_t slot = 0; slot < s->members.slot_count; slot++) {
		const struct member *member = &s->members.entries[slot];

		if (member->info != NULL)
			entries[count++] = (struct sort_entry){member->info->addr, member};
	}
	must(count == member_table_count(&s->members));
	qsort(entries, count, sizeof(*entries), sort_entry_cmp);
	for (uint32_t i = 0; i < count && !listing_page_has_ended(page); i++)
		if (with_removed || !is_removed(s, entries[i].member))
			offer_member(s, entries[i].member, now_us, page);
	free(entries);
}
