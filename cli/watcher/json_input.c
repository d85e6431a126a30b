/* Compares two snapshots, and writes the result as JSON. */
#include "cli/watcher/json_input.h"

#include <stdlib.h>

#include "cli/format/render_json.h"
#include "core/base/grow.h"

/* A member before and after. Either is NULL if the node did not know it. */
struct member_pair {
	const struct watched_member *before, *after;
};

static bool matches(const struct watched_member *member)
{
	return member && member->matches;
}

static bool is_same(const struct watched_member *a, const struct watched_member *b)
{
	return a->state == b->state && !strcmp(a->name, b->name) &&
	       !strcmp(a->address, b->address) && !strcmp(a->zone, b->zone) &&
	       !strcmp(a->roles, b->roles) && !strcmp(a->labels, b->labels);
}

/* NULL if there is no change. */
static const char *change_type(struct member_pair pair)
{
	if (!matches(pair.before))
		return "added";
	if (!matches(pair.after))
		return "removed";
	return is_same(pair.before, pair.after) ? NULL : "updated";
}

static const struct watched_member *latest(const struct member_pair *pair)
{
	return pair->after ? pair->after : pair->before;
}

static int compare_names(const void *a, const void *b)
{
	const int order = strcmp(latest(a)->name, latest(b)->name);

	return order ? order : id_cmp(latest(a)->id, latest(b)->id);
}

/* The members that match in either list, by name. The caller frees the result. */
static struct member_pair *pair_members(const struct member_list *before,
					const struct member_list *after, uint32_t *count)
{
	struct member_pair *pairs =
		grow_resize(NULL, (size_t)before->count + after->count + 1, sizeof(*pairs));

	*count = 0;
	for (uint32_t i = 0; i < after->count; i++) {
		const struct member_pair pair = {member_list_find(before, after->items[i].id),
						 &after->items[i]};

		if (matches(pair.before) || matches(pair.after))
			pairs[(*count)++] = pair;
	}
	for (uint32_t i = 0; i < before->count; i++)
		if (before->items[i].matches && !member_list_find(after, before->items[i].id))
			pairs[(*count)++] = (struct member_pair){.before = &before->items[i]};
	qsort(pairs, *count, sizeof(*pairs), compare_names);
	return pairs;
}

static const struct watched_member *find_director(const struct member_snapshot *snapshot)
{
	const struct watched_member *director =
		member_list_find(&snapshot->members, snapshot->director);

	return director && watched_member_is_live(director) ? director : NULL;
}

static bool director_changed(const struct json_input *input, const struct member_snapshot *now)
{
	const struct watched_member *before = find_director(&input->delivered);
	const struct watched_member *after = find_director(now);

	if (!before || !after)
		return before != after;
	return !id_equal(before->id, after->id) || !is_same(before, after);
}

bool json_input_has_changes(const struct json_input *input, const struct member_snapshot *now)
{
	bool changed =
		!input->has_delivered || (input->with_director && director_changed(input, now));
	uint32_t count;
	struct member_pair *pairs = pair_members(&input->delivered.members, &now->members, &count);

	for (uint32_t i = 0; i < count && !changed; i++)
		changed = change_type(pairs[i]) != NULL;
	free(pairs);
	return changed;
}

/* `is_known` is false for a member that the node has forgotten. */
static json_t *member_to_json(const struct watched_member *member, bool is_known)
{
	if (!member)
		return json_null();
	const char *state = is_known ? member_filter_states[member->state] : "unknown";
	json_t *object = json_object();
	json_t *roles = json_array();

	for (struct bytes rest = bytes_str(member->roles); rest.len > 0;)
		json_add_item(roles, json_from_bytes(bytes_split(rest, ',', &rest)));
	json_add_member(object, "id", json_from_string(id_text(member->id).s));
	json_add_member(object, "name", json_from_string(member->name));
	json_add_member(object, "address", json_from_string(member->address));
	json_add_member(object, "ip", json_from_string(watched_member_ip(member).s));
	json_add_member(object, "state", json_string(state));
	json_add_member(object, "roles", roles);
	json_add_member(object, "zone", json_from_string(member->zone));
	json_add_member(object, "labels", render_json_labels(bytes_str(member->labels)));
	return object;
}

static json_t *members_to_json(const struct member_pair *pairs, uint32_t count)
{
	json_t *members = json_array();

	for (uint32_t i = 0; i < count; i++)
		if (matches(pairs[i].after))
			json_add_item(members, member_to_json(pairs[i].after, true));
	return members;
}

static json_t *changes_to_json(const struct member_pair *pairs, uint32_t count)
{
	json_t *changes = json_array();

	for (uint32_t i = 0; i < count; i++) {
		const char *type = change_type(pairs[i]);

		if (!type)
			continue;
		json_t *member = member_to_json(latest(&pairs[i]), pairs[i].after != NULL);
		json_t *previous =
			member_to_json(matches(pairs[i].before) ? pairs[i].before : NULL, true);

		json_add_item(changes, json_pack("{s:s, s:o, s:o}", "type", type, "member", member,
						 "previous", previous));
	}
	return changes;
}

void json_input_write(const struct json_input *input, const struct member_snapshot *now, FILE *out)
{
	uint32_t count;
	struct member_pair *pairs = pair_members(&input->delivered.members, &now->members, &count);
	json_t *object = json_object();

	json_add_member(object, "initial", json_boolean(!input->has_delivered));
	json_add_member(object, "members", members_to_json(pairs, count));
	json_add_member(object, "changes", changes_to_json(pairs, count));
	if (input->with_director) {
		json_add_member(object, "director", member_to_json(find_director(now), true));
		json_add_member(object, "director_changed",
				json_boolean(director_changed(input, now)));
	}
	render_json_line(object, out);
	free(pairs);
}

void json_input_delivered(struct json_input *input, const struct member_snapshot *now)
{
	member_list_fini(&input->delivered.members);
	input->has_delivered = true;
	input->delivered.director = now->director;
	member_list_keep_missing(&input->delivered.members, &now->members, 0);
}
