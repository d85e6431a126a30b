/* Reads the workers' jobs in order of their ends, and searches them for room. */
#include "sched/director/placement/timeline.h"

#include <stdlib.h>
#include <sys/param.h>

#include "core/base/grow.h"
#include "core/base/must.h"

void timeline_init(struct timeline *timeline, const struct worker_table *table, uint64_t now_us)
{
	*timeline = (struct timeline){.table = table, .now_us = now_us, .work = table->count};
	timeline->lines = must_calloc(table->count + 1, sizeof(*timeline->lines));
	timeline->choices = must_calloc(table->count + 1, sizeof(*timeline->choices));
	for (uint32_t i = 0; i < table->count; i++) {
		table->entries[i]->table_index = i;
		timeline->lines[i].worker = table->entries[i];
		timeline->lines[i].previous_hold = table->entries[i]->allocations.hold;
		if (!table->entries[i]->allocations.is_claimed)
			timeline->lines[i].searched_serial = table->entries[i]->searched_serial[1];
	}
}

void timeline_fini(struct timeline *timeline)
{
	for (uint32_t i = 0; i < timeline->table->count; i++)
		free(timeline->lines[i].spans);
	free(timeline->lines);
	free(timeline->choices);
}

bool timeline_includes(const struct worker_table *table, const struct worker_entry *worker)
{
	return !worker->admin.disabled && !worker->shortage &&
	       worker_entry_status(table, worker) == WORKER_STATUS_CONNECTED;
}

struct span timeline_span(const struct timeline *timeline, const struct job_entry *entry)
{
	const struct job_size *size = &entry->flow->job_class->size;
	const uint64_t start_us = MIN(entry->assigned_us, timeline->now_us);
	const uint64_t limit_us = start_us + size->duration_us;

	if (size->duration_us == 0 || limit_us + OVERDUE_US <= timeline->now_us)
		return (struct span){start_us, TIME_UNKNOWN, size};
	return (struct span){start_us, MAX(limit_us, timeline->now_us + 1), size};
}

void timeline_list_choices(struct timeline *timeline, const struct placement_requirements *req)
{
	const struct worker_table *table = timeline->table;

	timeline->choice_count = 0;
	timeline->lacks_awaited = false;
	worker_group_refresh(table, req->group);
	timeline->work += 2 * (uint64_t)req->group->member_count;
	for (uint32_t i = 0; i < req->group->member_count; i++) {
		const struct worker_entry *worker = req->group->members[i].worker;

		if (placement_check_attributes(table, worker, req) != PLACEMENT_OK)
			continue;
		timeline->lacks_awaited |= worker->is_awaited;
		if (timeline_includes(table, worker) &&
		    worker->slots >= req->need.size.tasks_per_node)
			timeline->choices[timeline->choice_count++] =
				(struct choice){.line = &timeline->lines[worker->table_index]};
	}
}

static int compare_choices(const void *a, const void *b)
{
	const struct choice *x = a, *y = b;

	if (x->start_us != y->start_us)
		return x->start_us < y->start_us ? -1 : 1;
	if (x->cost != y->cost)
		return x->cost < y->cost ? -1 : 1;
	return (x->line > y->line) - (x->line < y->line);
}

void timeline_sort_choices(struct timeline *timeline)
{
	timeline->work += 4 * (uint64_t)timeline->choice_count;
	qsort(timeline->choices, timeline->choice_count, sizeof(struct choice), compare_choices);
}

void timeline_add(struct worker_timeline *line, struct span span)
{
	GROW(line->spans, line->capacity, line->count + 1, 1);
	uint32_t at = line->count++;

	for (; at > 0 && line->spans[at - 1].end_us < span.end_us; at--)
		line->spans[at] = line->spans[at - 1];
	line->spans[at] = span;
}

static int compare_spans(const void *a, const void *b)
{
	const struct span *x = a, *y = b;

	return (x->end_us < y->end_us) - (x->end_us > y->end_us);
}

/* A job that is pinned to the worker goes first, so it counts as if it had just started.
 * While its group is full, its end is not in sight. */
static void read_spans(struct timeline *timeline, struct worker_timeline *line)
{
	const struct job_entry *pinned = fit_first_pinned(line->worker), *entry;

	timeline->work += 2 * (uint64_t)line->worker->used_slots;
	GROW(line->spans, line->capacity, 1, line->worker->used_slots + 1);
	LIST_FOREACH (entry, &line->worker->jobs, worker_link)
		line->spans[line->count++] = timeline_span(timeline, entry);
	if (pinned)
		line->spans[line->count++] = (struct span){
			worker_group_is_full(pinned->flow->job_class->group) ? 0 : timeline->now_us,
			TIME_UNKNOWN, &pinned->flow->job_class->size};
	qsort(line->spans, line->count, sizeof(struct span), compare_spans);
}

/* Goes back in time from the idle worker, until a job is in the way. */
uint64_t timeline_room_us(struct timeline *timeline, struct worker_timeline *line,
			  const struct job_size *size, uint64_t ignored_from_us)
{
	struct room room = worker_room_idle(line->worker);

	if (!line->spans)
		read_spans(timeline, line);
	timeline->work += 1 + line->count;
	for (uint32_t i = 0; i < line->count; i++) {
		const struct span *span = &line->spans[i];

		if (job_size_preempts(size, span->size))
			continue;
		if (span->end_us == TIME_UNKNOWN && span->start_us >= ignored_from_us)
			continue;
		worker_room_take(line->worker, &room, span->size);
		if (!worker_room_fits(line->worker, &room, size))
			return span->end_us;
	}
	return timeline->now_us;
}
