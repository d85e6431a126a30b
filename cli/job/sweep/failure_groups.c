/* Sorts failures by cause, and keeps the largest groups. */
#include "cli/job/sweep/failure_groups.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "core/base/text.h"

#define MORE_INDEXES ",…"

static int compare_failures(const void *a, const void *b)
{
	const struct element_failure *x = a, *y = b;
	const int order = strcmp(x->cause.s, y->cause.s);

	return order != 0 ? order : (x->index > y->index) - (x->index < y->index);
}

static void list_indexes(struct failure_group *group, const struct element_failure *members)
{
	for (uint32_t i = 0, last; i < group->count; i = last + 1) {
		char run[24];

		last = i;
		while (last + 1 < group->count &&
		       members[last + 1].index == members[last].index + 1)
			last++;
		snprintf(run, sizeof(run), "%s%u", i > 0 ? "," : "", members[i].index);
		if (last > i)
			text_append(run, sizeof(run), "-%u", members[last].index);
		if (strlen(group->indexes) + strlen(run) + sizeof(MORE_INDEXES) >
		    sizeof(group->indexes)) {
			text_append(group->indexes, sizeof(group->indexes), MORE_INDEXES);
			return;
		}
		text_append(group->indexes, sizeof(group->indexes), "%s", run);
	}
}

static bool has_example_like(const struct failure_group *group,
			     const struct element_failure *failure)
{
	for (uint32_t i = 0; i < group->example_count; i++)
		if (strcmp(group->examples[i]->error.s, failure->error.s) == 0)
			return true;
	return false;
}

static void add_example(struct failure_group *group, const struct element_failure *failure)
{
	uint32_t position = group->example_count;

	for (uint32_t i = 0; i < group->example_count; i++)
		if (group->examples[i] == failure)
			return;
	for (; position > 0 && group->examples[position - 1] > failure; position--)
		group->examples[position] = group->examples[position - 1];
	group->examples[position] = failure;
	group->example_count++;
}

static struct failure_group describe_group(const struct element_failure *members, uint32_t count)
{
	struct failure_group group = {.count = count};

	list_indexes(&group, members);
	for (uint32_t i = 0; i < count && group.example_count < FAILURE_EXAMPLES_MAX; i++)
		if (!has_example_like(&group, &members[i]))
			add_example(&group, &members[i]);
	for (uint32_t i = 0; i < count && group.example_count < FAILURE_EXAMPLES_MAX; i++)
		add_example(&group, &members[i]);
	return group;
}

static void keep_if_large(struct failure_groups *out, struct failure_group group)
{
	uint32_t position = out->count;

	while (position > 0 && out->groups[position - 1].count < group.count)
		position--;
	if (position == FAILURE_GROUPS_MAX) {
		out->others += group.count;
		return;
	}
	if (out->count == FAILURE_GROUPS_MAX)
		out->others += out->groups[--out->count].count;
	memmove(&out->groups[position + 1], &out->groups[position],
		(out->count - position) * sizeof(group));
	out->groups[position] = group;
	out->count++;
}

void failure_groups_build(struct element_failure *failures, uint32_t count,
			  struct failure_groups *out)
{
	*out = (struct failure_groups){0};
	if (count > 1)
		qsort(failures, count, sizeof(*failures), compare_failures);
	for (uint32_t first = 0, end; first < count; first = end) {
		end = first + 1;
		while (end < count && strcmp(failures[end].cause.s, failures[first].cause.s) == 0)
			end++;
		keep_if_large(out, describe_group(&failures[first], end - first));
	}
}
