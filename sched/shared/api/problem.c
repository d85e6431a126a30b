/* The descriptions of the kinds of problem, and the operations on a list. */
#include "sched/shared/api/problem.h"

#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "core/base/grow.h"
#include "core/base/minmax.h"
#include "core/base/must.h"
#include "core/base/text.h"

#define REMEDY_SUBJECT "NAME"
#define REMEDY_NODE    "NODE_ID"

static const struct problem_description descriptions[PROBLEM_KIND_COUNT] = {
#define X(id, name_, scope_, severity_, problem_, ...)                                             \
	[id] = {.name = name_,                                                                     \
		.scope = PROBLEM_SCOPE_##scope_,                                                   \
		.severity = PROBLEM_SEVERITY_##severity_,                                          \
		.problem = problem_,                                                               \
		.fix = __VA_ARGS__},
	PROBLEM_KINDS(X)
#undef X
};

const struct problem_description *problem_describe(enum problem_kind kind)
{
	must(kind < PROBLEM_KIND_COUNT);
	return &descriptions[kind];
}

enum problem_kind problem_kind_parse(struct bytes name)
{
	for (enum problem_kind kind = 0; kind < PROBLEM_KIND_COUNT; kind++)
		if (bytes_equal(name, bytes_str(descriptions[kind].name)))
			return kind;
	return PROBLEM_OTHER;
}

bool problem_deadline_is_expiry(enum problem_kind kind)
{
	return kind == PROBLEM_SCHEDULER_DOWN || kind == PROBLEM_WORKER_DOWN ||
	       kind == PROBLEM_WORKER_ABSENT;
}

const char *problem_severity_name(enum problem_severity severity)
{
	static const char *const names[] = {"critical", "error", "warning", "unknown"};

	must(severity <= PROBLEM_SEVERITY_UNKNOWN);
	return names[severity];
}

const char *problem_remedy_under_dev(enum problem_kind kind)
{
	if (kind == PROBLEM_NO_DIRECTOR || kind == PROBLEM_NO_REDUNDANCY ||
	    kind == PROBLEM_NO_STANDBY || kind == PROBLEM_VOTER_DOWN)
		return "restart `witan dev`, with --schedulers=3";
	return NULL;
}

const char *problem_remedy_under_agent(enum problem_kind kind)
{
	return kind == PROBLEM_NO_DIRECTOR ? "start `witan agent` on the cluster's other machines"
					   : NULL;
}

const char *problem_remedy(const struct problem *problem, char out[PROBLEM_TEXT_MAX])
{
	const char *rest = descriptions[problem->kind].fix;
	/* Such a subject would make a command that does not work. */
	const bool is_summary = strcmp(problem->subject, PROBLEM_SUBJECT_OTHERS) == 0;
	size_t len = 0;

	if (problem->remedy[0] != '\0' || is_summary) {
		snprintf(out, PROBLEM_TEXT_MAX, "%s", problem->remedy[0] ? problem->remedy : rest);
		return out;
	}
	out[0] = '\0';
	for (; *rest != '\0'; rest += len) {
		if (text_has_prefix(rest, REMEDY_SUBJECT)) {
			text_append(out, PROBLEM_TEXT_MAX, "%s", problem->subject);
			len = strlen(REMEDY_SUBJECT);
		} else if (text_has_prefix(rest, REMEDY_NODE)) {
			text_append(out, PROBLEM_TEXT_MAX, "%.*s", (int)SHORT_ID_LEN,
				    id_text(problem->node).s);
			len = strlen(REMEDY_NODE);
		} else {
			len = 1 + strcspn(rest + 1, "N");
			text_append(out, PROBLEM_TEXT_MAX, "%.*s", (int)len, rest);
		}
	}
	return out;
}

/* --- Adding --- */

void problem_list_fini(struct problem_list *list)
{
	free(list->items);
	*list = (struct problem_list){0};
}

static uint64_t earlier_start(uint64_t a_us, uint64_t b_us)
{
	return a_us != 0 && b_us != 0 ? min_u64(a_us, b_us) : max_u64(a_us, b_us);
}

static struct problem *append(struct problem_list *list, const struct problem *problem)
{
	GROW(list->items, list->capacity, list->count + 1, 4);
	list->items[list->count] = *problem;
	return &list->items[list->count++];
}

static struct problem *list_or_count(struct problem_list *list, const struct problem *problem)
{
	typeof(list->kinds[0]) *kind = &list->kinds[problem->kind];

	must(problem->kind < PROBLEM_KIND_COUNT);
	if (kind->listed < PROBLEMS_PER_KIND_MAX && list->count < PROBLEMS_MAX &&
	    strcmp(problem->subject, PROBLEM_SUBJECT_OTHERS) != 0) {
		kind->listed++;
		return append(list, problem);
	}
	kind->omitted = (uint32_t)min_u64((uint64_t)kind->omitted + problem->count, UINT32_MAX);
	kind->omitted_since_us = earlier_start(kind->omitted_since_us, problem->since_us);
	return &list->overflow;
}

struct problem *problem_add(struct problem_list *list, enum problem_kind kind, const char *subject,
			    const char *format, ...)
{
	struct problem problem = {.kind = kind, .count = 1};
	va_list args;

	snprintf(problem.subject, sizeof(problem.subject), "%s", subject);
	va_start(args, format);
	vsnprintf(problem.detail, sizeof(problem.detail), format, args);
	va_end(args);
	return list_or_count(list, &problem);
}

struct problem *problem_add_plain(struct problem_list *list, enum problem_kind kind,
				  const char *subject)
{
	return problem_add(list, kind, subject, "%s", problem_describe(kind)->problem);
}

void problem_list_put(struct problem_list *list, const struct problem *problem)
{
	(void)list_or_count(list, problem);
}

/* --- Finished lists --- */

static int compare_identity(const void *left, const void *right)
{
	const struct problem *a = left, *b = right;
	int order = (int)descriptions[a->kind].severity - (int)descriptions[b->kind].severity;

	if (order == 0)
		order = (int)a->kind - (int)b->kind;
	if (order == 0)
		order = strcmp(a->subject, b->subject);
	return order != 0 ? order : memcmp(&a->node, &b->node, sizeof(a->node));
}

/* Makes the order of joined details independent of the order of the sources. */
static int compare_entries(const void *left, const void *right)
{
	const struct problem *a = left, *b = right;
	const int order = compare_identity(a, b);

	return order != 0 ? order : strcmp(a->detail, b->detail);
}

static void join(struct problem *into, const struct problem *other)
{
	if (!strstr(into->detail, other->detail))
		text_append_item(into->detail, sizeof(into->detail), "; ", other->detail);
	text_sanitize(into->detail, false); /* it may have been cut within a character */
	into->since_us = earlier_start(into->since_us, other->since_us);
	into->deadline_us = earlier_start(into->deadline_us, other->deadline_us);
	if (into->remedy[0] == '\0')
		memcpy(into->remedy, other->remedy, sizeof(into->remedy));
}

static void append_summaries(struct problem_list *list)
{
	for (enum problem_kind kind = 0; kind < PROBLEM_KIND_COUNT; kind++) {
		if (list->kinds[kind].omitted == 0)
			continue;
		struct problem summary = {.kind = kind,
					  .subject = PROBLEM_SUBJECT_OTHERS,
					  .count = list->kinds[kind].omitted,
					  .since_us = list->kinds[kind].omitted_since_us};

		snprintf(summary.detail, sizeof(summary.detail), "%u more: %s", summary.count,
			 descriptions[kind].problem);
		(void)append(list, &summary);
	}
}

void problem_list_finish(struct problem_list *list)
{
	uint32_t kept = 0;

	append_summaries(list);
	if (list->count == 0)
		return;
	for (uint32_t i = 0; i < list->count; i++) {
		text_sanitize(list->items[i].subject, false);
		text_sanitize(list->items[i].detail, false);
		text_sanitize(list->items[i].remedy, false);
	}
	qsort(list->items, list->count, sizeof(*list->items), compare_entries);
	for (uint32_t i = 0; i < list->count; i++) {
		if (kept > 0 && compare_identity(&list->items[kept - 1], &list->items[i]) == 0)
			join(&list->items[kept - 1], &list->items[i]);
		else
			list->items[kept++] = list->items[i];
	}
	list->count = kept;
}

const struct problem *problem_list_find(const struct problem_list *list,
					const struct problem *wanted)
{
	if (list->count == 0)
		return NULL;
	return bsearch(wanted, list->items, list->count, sizeof(*list->items), compare_identity);
}

void problem_list_keep_starts(struct problem_list *list, const struct problem_list *previous,
			      uint64_t now_us, uint64_t wall_us)
{
	for (uint32_t i = 0; i < list->count; i++) {
		struct problem *problem = &list->items[i];
		const struct problem *before = problem_list_find(previous, problem);
		const uint32_t after_s =
			problem->after_s ? problem->after_s : descriptions[problem->kind].after_s;

		problem->due_us = now_us + after_s * SECOND_US;
		if (before) {
			problem->since_us = before->since_us;
			problem->due_us = min_u64(problem->due_us, before->due_us);
		} else {
			problem->since_us = earlier_start(problem->since_us, wall_us);
		}
	}
}
