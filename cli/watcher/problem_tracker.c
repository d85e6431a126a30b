/* The states of the problems that a watcher follows, and their stored form. */
#include "cli/watcher/problem_tracker.h"

#include <stdio.h>
#include <stdlib.h>

#include "core/base/codec.h"
#include "core/base/grow.h"
#include "core/base/must.h"

void problem_tracker_fini(struct problem_tracker *tracker)
{
	free(tracker->items);
	tracker->items = NULL;
	tracker->count = tracker->capacity = 0;
}

static void append(struct problem_tracker *tracker, const struct tracked_problem *item)
{
	GROW(tracker->items, tracker->capacity, tracker->count + 1, 8);
	tracker->items[tracker->count++] = *item;
}

static void forget(struct problem_tracker *tracker, uint32_t index)
{
	REMOVE_AT(tracker->items, tracker->count, index);
}

/* --- Following the list --- */

static bool has_subject(const struct problem *problem, const char *subject)
{
	return strcmp(problem->subject, subject) == 0;
}

/* Whether `absent` may still exist, although a list with `listed` lacks it. */
static bool hides(const struct problem *listed, const struct problem *absent)
{
	const bool is_own = problem_describe(absent->kind)->scope == PROBLEM_SCOPE_NODE &&
			    !id_is_none(absent->node);
	const bool is_silence =
		absent->kind == PROBLEM_UNKNOWN && has_subject(absent, PROBLEM_SUBJECT_CLUSTER);

	if (listed->kind == absent->kind && has_subject(listed, PROBLEM_SUBJECT_OTHERS))
		return true;
	if (listed->kind == PROBLEM_WORKER_DOWN || listed->kind == PROBLEM_SCHEDULER_DOWN)
		return has_subject(listed, PROBLEM_SUBJECT_OTHERS)
			       ? !id_is_none(absent->node)
			       : id_equal(listed->node, absent->node);
	if (listed->kind != PROBLEM_UNKNOWN)
		return false;
	if (has_subject(listed, "director"))
		return !is_own && !is_silence;
	if (has_subject(listed, "unreachable nodes"))
		return is_own;
	if (has_subject(listed, "queue"))
		return absent->kind == PROBLEM_NO_WORKER || absent->kind == PROBLEM_RESULTS_FULL ||
		       absent->kind == PROBLEM_CANNOT_ISOLATE ||
		       absent->kind == PROBLEM_CHECKPOINT_UNSTORED;
	return has_subject(listed, PROBLEM_SUBJECT_CLUSTER);
}

static bool is_hidden(const struct problem_list *list, const struct problem *absent)
{
	for (uint32_t i = 0; i < list->count; i++)
		if (hides(&list->items[i], absent))
			return true;
	return false;
}

/* A node that has restarted lists a problem again only after that kind's own delay. */
static int64_t clear_delay_ms(const struct problem_tracker *tracker, enum problem_kind kind)
{
	return tracker->settle_ms + (int64_t)problem_describe(kind)->after_s * 1000;
}

static enum tracked_state due_state(const struct problem_tracker *tracker,
				    const struct tracked_problem *item, int64_t now_ms)
{
	const int64_t elapsed_ms = now_ms - item->since_ms;

	if (item->state == TRACKED_NEW && elapsed_ms >= tracker->settle_ms)
		return TRACKED_APPEARED;
	if (item->state == TRACKED_REPORTED && item->is_absent &&
	    elapsed_ms >= clear_delay_ms(tracker, item->problem.kind))
		return TRACKED_CLEARED;
	return item->state;
}

static void observe(struct problem_tracker *tracker, const struct problem_list *list,
		    int64_t now_ms, uint64_t wall_us)
{
	bool *is_tracked = must_calloc(list->count + 1, sizeof(bool));

	for (uint32_t i = tracker->count; i-- > 0;) {
		struct tracked_problem *item = &tracker->items[i];
		const struct problem *listed = problem_list_find(list, &item->problem);
		const bool is_absent = !listed && !is_hidden(list, &item->problem);

		if (listed) {
			is_tracked[listed - list->items] = true;
			item->problem = *listed;
		}
		if (is_absent && !item->is_absent) {
			item->since_ms = now_ms;
			item->absent_us = wall_us;
		}
		item->is_absent = is_absent;
		if (!listed && item->state == TRACKED_NEW)
			forget(tracker, i);
	}
	for (uint32_t i = 0; i < list->count && tracker->count < TRACKED_PROBLEMS_MAX; i++)
		if (!is_tracked[i])
			append(tracker, &(struct tracked_problem){.problem = list->items[i],
								  .since_ms = now_ms});
	free(is_tracked);
}

bool problem_tracker_update(struct problem_tracker *tracker, const struct problem_list *list,
			    int64_t now_ms, uint64_t wall_us)
{
	bool has_event = false;

	observe(tracker, list, now_ms, wall_us);
	for (uint32_t i = 0; i < tracker->count; i++) {
		struct tracked_problem *item = &tracker->items[i];
		const enum tracked_state state = due_state(tracker, item, now_ms);

		if (state == item->state)
			continue;
		item->state = state;
		item->event_us = wall_us;
		has_event = true;
	}
	return has_event;
}

struct tracked_problem *problem_tracker_next_event(const struct problem_tracker *tracker)
{
	struct tracked_problem *first = NULL;

	for (uint32_t i = 0; i < tracker->count; i++) {
		struct tracked_problem *item = &tracker->items[i];

		if (item->state != TRACKED_APPEARED && item->state != TRACKED_CLEARED)
			continue;
		if (!first || item->retry.due_ms < first->retry.due_ms)
			first = item;
	}
	return first;
}

void problem_tracker_complete(struct problem_tracker *tracker, struct tracked_problem *item)
{
	if (item->state == TRACKED_CLEARED) {
		forget(tracker, (uint32_t)(item - tracker->items));
		return;
	}
	must(item->state == TRACKED_APPEARED);
	item->state = TRACKED_REPORTED;
	item->retry = (struct handler_retry){0};
}

/* --- The stored form: an array of records --- */

/* A kind's number differs between releases. */
struct stored_problem {
	char kind[NAME_MAX_LEN + 1];
	struct tracked_problem item;
};

CODEC_TABLE(stored_problem, stored_problem, FIELD_STR(kind),
	    FIELD_ENUM(item.state, TRACKED_STATE_COUNT), FIELD_U64(item.event_us),
	    FIELD_STR(item.problem.subject), FIELD_ID(item.problem.node),
	    FIELD_U32(item.problem.count), FIELD_U64(item.problem.since_us),
	    FIELD_U64(item.problem.deadline_us), FIELD_STR(item.problem.detail),
	    FIELD_STR(item.problem.remedy), FIELDS_IF_SET(FIELD_U64(item.absent_us)));

enum err problem_tracker_encode(const struct problem_tracker *tracker, struct buffer *out)
{
	struct pack p = pack_to(out);

	pack_array(&p, tracker->count);
	for (uint32_t i = 0; i < tracker->count; i++) {
		struct stored_problem stored = {.item = tracker->items[i]};

		snprintf(stored.kind, sizeof(stored.kind), "%s",
			 problem_describe(stored.item.problem.kind)->name);
		codec_pack(&p, stored_problem_table(), &stored);
	}
	return pack_err(&p);
}

enum err problem_tracker_decode(struct bytes encoded, struct problem_tracker *tracker)
{
	struct unpack u = unpack_of(encoded);
	const uint32_t count = unpack_array_in(&u, 0, TRACKED_PROBLEMS_MAX);

	for (uint32_t i = 0; i < count && unpack_err(&u) == OK; i++) {
		struct stored_problem stored = {0};

		codec_unpack(&u, stored_problem_table(), &stored);
		stored.item.problem.kind = problem_kind_parse(bytes_str(stored.kind));
		if (unpack_err(&u) == OK && stored.item.state != TRACKED_NEW)
			append(tracker, &stored.item);
	}
	return unpack_end(&u, 0);
}
