/* Copies of member listings. */
#include "cli/watcher/member_list.h"

#include <stdio.h>
#include <stdlib.h>

#include "core/base/grow.h"
#include "core/base/must.h"
#include "core/proto/node_columns.h"
#include "core/proto/status_values.h"
#include "sched/shared/api/column_reader.h"

#define KEEP_LEFT_MS 3600000 /* as long as an agent would list it */

bool watched_member_is_live(const struct watched_member *member)
{
	return member->state == MEMBER_ALIVE || member->state == MEMBER_SUSPECT;
}

struct member_ip watched_member_ip(const struct watched_member *member)
{
	const bool has_brackets = member->address[0] == '[';
	const char *start = member->address + has_brackets;
	struct member_ip ip;

	snprintf(ip.s, sizeof(ip.s), "%.*s", (int)strcspn(start, has_brackets ? "]" : ":"), start);
	return ip;
}

static const char *copy_text(struct bytes text)
{
	return must_strndup(text.len > 0 ? (const char *)text.data : "", text.len);
}

static void member_fini(const struct watched_member *member)
{
	const char *const texts[] = {member->name, member->address, member->zone, member->roles,
				     member->labels};

	for (size_t i = 0; i < sizeof(texts) / sizeof(*texts); i++)
		free((void *)(uintptr_t)texts[i]);
}

void member_list_fini(struct member_list *list)
{
	for (uint32_t i = 0; i < list->count; i++)
		member_fini(&list->items[i]);
	free(list->items);
	*list = (struct member_list){0};
}

static struct watched_member *append(struct member_list *list)
{
	GROW(list->items, list->capacity, list->count + 1, 16);
	return &list->items[list->count++];
}

struct watched_member *member_list_add(struct member_list *list,
				       const struct watched_member *member)
{
	struct watched_member *copy = append(list);

	*copy = *member;
	copy->name = must_strdup(member->name);
	copy->address = must_strdup(member->address);
	copy->zone = must_strdup(member->zone);
	copy->roles = must_strdup(member->roles);
	copy->labels = must_strdup(member->labels);
	return copy;
}

static int compare_ids(const void *a, const void *b)
{
	return id_cmp(((const struct watched_member *)a)->id,
		      ((const struct watched_member *)b)->id);
}

/* A member that changed its address between two pages of a listing is in it twice. */
static void sort_unique(struct member_list *list)
{
	uint32_t kept = 0;

	if (list->count > 0)
		qsort(list->items, list->count, sizeof(*list->items), compare_ids);
	for (uint32_t i = 0; i < list->count; i++) {
		if (kept > 0 && id_equal(list->items[kept - 1].id, list->items[i].id))
			member_fini(&list->items[i]);
		else
			list->items[kept++] = list->items[i];
	}
	list->count = kept;
}

static struct listing_cell cell(const struct table *listing, uint32_t row,
				enum member_column column)
{
	return column_read(listing, row, &member_columns[column]);
}

static enum member_state parse_state(struct bytes text, bool shows_suspects)
{
	if (bytes_equal(text, BYTES(MEMBER_TEXT_DEAD)))
		return MEMBER_DEAD;
	if (bytes_equal(text, BYTES(MEMBER_TEXT_LEFT)))
		return MEMBER_LEFT;
	return shows_suspects && bytes_equal(text, BYTES(MEMBER_TEXT_SUSPECT)) ? MEMBER_SUSPECT
									       : MEMBER_ALIVE;
}

void member_list_read(struct member_list *list, const struct table *listing,
		      const struct member_filter *filter, bool shows_suspects)
{
	struct member_filter any_state = *filter;

	any_state.states = 0;
	for (uint32_t row = 0; row < listing->row_count; row++) {
		*append(list) = (struct watched_member){
			.id = column_read_id(listing, row, &member_columns[MEMBER_ID]),
			.name = copy_text(cell(listing, row, MEMBER_NAME).text),
			.address = copy_text(cell(listing, row, MEMBER_ADDRESS).text),
			.zone = copy_text(cell(listing, row, MEMBER_ZONE).text),
			.roles = copy_text(cell(listing, row, MEMBER_ROLES_TEXT).text),
			.labels = copy_text(cell(listing, row, MEMBER_LABELS_TEXT).text),
			.state = parse_state(cell(listing, row, MEMBER_STATE).text, shows_suspects),
			.may_restart = cell(listing, row, MEMBER_MAY_RESTART).number,
			.state_age_s = cell(listing, row, MEMBER_STATE_AGE_S).number,
			.matches = member_filter_matches(&any_state, listing, row)};
	}
	sort_unique(list);
}

const struct watched_member *member_list_find(const struct member_list *list, struct id id)
{
	if (list->count == 0)
		return NULL;
	return bsearch(&(struct watched_member){.id = id}, list->items, list->count,
		       sizeof(*list->items), compare_ids);
}

void member_list_keep_missing(struct member_list *list, const struct member_list *previous,
			      int64_t min_due_ms)
{
	const uint32_t sorted_count = list->count;

	for (uint32_t i = 0; i < previous->count; i++) {
		const struct member_list sorted = {.items = list->items, .count = sorted_count};
		struct watched_member member = previous->items[i];

		if (member_list_find(&sorted, member.id))
			continue;
		if (member.due_ms < min_due_ms) {
			if (!member.may_restart || member.due_ms == 0 ||
			    member.due_ms + KEEP_LEFT_MS < min_due_ms)
				continue;
			member.state = MEMBER_LEFT;
			member.matches = member.matches_if_left;
		}
		member_list_add(list, &member);
	}
	sort_unique(list);
}
