/* Only a worker that has a task gets a backlog, so there are few to search. */
#include "sched/director/control/results/copy_queue.h"

#include <stdlib.h>

#include "core/base/grow.h"
#include "core/base/must.h"

void copy_stack_push(struct copy_stack *stack, struct copy_item item)
{
	GROW(stack->items, stack->capacity, stack->count + 1, 64);
	stack->items[stack->count++] = item;
}

bool copy_task_is_check(const struct copy_task *task)
{
	return task->origin != COPY_ORIGIN_REQUEST && result_copy_is_pinned(&task->copy);
}

struct result_copy copy_task_record(const struct copy_task *task,
				    const struct copy_outcome *outcome)
{
	return (struct result_copy){.attempt = task->copy.attempt,
				    .worker = task->copy.worker,
				    .blob = outcome->blob,
				    .state = outcome->state};
}

struct copy_task *copy_tasks_find(struct copy_task *tasks, uint32_t count, struct attempt attempt)
{
	for (uint32_t i = 0; i < count; i++)
		if (attempt_equal(tasks[i].copy.attempt, attempt))
			return &tasks[i];
	return NULL;
}

bool copy_tasks_admit_worker(const struct copy_task *tasks, uint32_t count, struct id worker)
{
	uint32_t own = 0, left = COPY_TASKS_MAX;

	for (uint32_t i = 0; i < count; i++) {
		if (copy_task_is_check(&tasks[i]))
			continue;
		own += id_equal(tasks[i].copy.worker, worker);
		left--;
	}
	return own < left;
}

/* The backlog's count if the worker has none. */
static uint32_t position_of(const struct copy_backlog *backlog, struct id worker)
{
	uint32_t i = 0;

	while (i < backlog->count && !id_equal(backlog->workers[i].worker, worker))
		i++;
	return i;
}

void copy_backlog_add(struct copy_backlog *backlog, struct id worker, struct copy_item item)
{
	const uint32_t i = position_of(backlog, worker);

	if (i == backlog->count) {
		GROW(backlog->workers, backlog->capacity, backlog->count + 1, 4);
		backlog->workers[backlog->count++] = (struct worker_copies){.worker = worker};
	}
	copy_stack_push(&backlog->workers[i].stack, item);
}

const struct copy_stack *copy_backlog_find(const struct copy_backlog *backlog, struct id worker)
{
	const uint32_t i = position_of(backlog, worker);

	return i < backlog->count ? &backlog->workers[i].stack : NULL;
}

const struct copy_stack *copy_backlog_next(const struct copy_backlog *backlog,
					   const struct copy_task *tasks, uint32_t count)
{
	for (uint32_t i = 0; i < backlog->count; i++)
		if (copy_tasks_admit_worker(tasks, count, backlog->workers[i].worker))
			return &backlog->workers[i].stack;
	return NULL;
}

struct copy_item copy_backlog_pop(struct copy_backlog *backlog, const struct copy_stack *stack)
{
	uint32_t i = 0;

	while (i < backlog->count && &backlog->workers[i].stack != stack)
		i++;
	must(i < backlog->count);
	const struct copy_item item = stack->items[--backlog->workers[i].stack.count];

	if (stack->count == 0) {
		free(stack->items);
		REMOVE_AT(backlog->workers, backlog->count, i);
	}
	return item;
}

void copy_backlog_clear(struct copy_backlog *backlog)
{
	for (uint32_t i = 0; i < backlog->count; i++)
		free(backlog->workers[i].stack.items);
	free(backlog->workers);
	*backlog = (struct copy_backlog){0};
}
