/* Compares two snapshots, and writes the result as JSON. */
#include "cli/watcher/json_input.h"

#include <stdlib.h>

#include "cli/format/render.h"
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
static void write_member(const struct watched_member *member, bool is_known, FILE *out)
{
	const char *separator = "";

	if (!member) {
		fputs("null", out);
		return;
	}
	fprintf(out, "{\"id\":\"%s\"", id_text(member->id).s);
	render_json_string(",\"name\":", bytes_str(member->name), out);
	render_json_string(",\"address\":", bytes_str(member->address), out);
	render_json_string(",\"ip\":", bytes_str(watched_member_ip(member).s), out);
	fprintf(out, ",\"state\":\"%s\",\"roles\":[",
		is_known ? member_filter_states[member->state] : "unknown");
	for (struct bytes rest = bytes_str(member->roles); rest.len > 0; separator = ",")
		render_json_string(separator, bytes_split(rest, ',', &rest), out);
	render_json_string("],\"zone\":", bytes_str(member->zone), out);
	render_json_labels(",\"labels\":", bytes_str(member->labels), out);
	fputc('}', out);
}

static void write_members(const struct member_pair *pairs, uint32_t count, FILE *out)
{
	const char *separator = "";

	for (uint32_t i = 0; i < count; i++) {
		if (!matches(pairs[i].after))
			continue;
		fputs(separator, out);
		write_member(pairs[i].after, true, out);
		separator = ",";
	}
}

static void write_changes(const struct member_pair *pairs, uint32_t count, FILE *out)
{
	const char *separator = "";

	for (uint32_t i = 0; i < count; i++) {
		const char *type = change_type(pairs[i]);

		if (!type)
			continue;
		fprintf(out, "%s{\"type\":\"%s\",\"member\":", separator, type);
		write_member(latest(&pairs[i]), pairs[i].after != NULL, out);
		fputs(",\"previous\":", out);
		write_member(matches(pairs[i].before) ? pairs[i].before : NULL, true, out);
		fputc('}', out);
		separator = ",";
	}
}

void json_input_write(const struct json_input *input, const struct member_snapshot *now, FILE *out)
{
	uint32_t count;
	struct member_pair *pairs = pair_members(&input->delivered.members, &now->members, &count);

	fprintf(out, "{\"initial\":%s,\"members\":[", input->has_delivered ? "false" : "true");
	write_members(pairs, count, out);
	fputs("],\"changes\":[", out);
	write_changes(pairs, count, out);
	fputc(']', out);
	if (input->with_director) {
		fputs(",\"director\":", out);
		write_member(find_director(now), true, out);
		fprintf(out, ",\"director_changed\":%s",
			director_changed(input, now) ? "true" : "false");
	}
	fputs("}\n", out);
	free(pairs);
}

void json_input_delivered(struct json_input *input, const struct member_snapshot *now)
{
	member_list_fini(&input->delivered.members);
	input->has_delivered = true;
	input->delivered.director = now->director;
	member_list_keep_missing(&input->delivered.members, &now->members, 0);
}
