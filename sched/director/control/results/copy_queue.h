/* The copies of result_copies.h that wait for a task. They share the tasks by this rule:
 *
 *     A worker gets another task only while it has fewer than are left for the other workers.
 *
 * So one worker has at most half of them, and a few that hang cannot hold them all. The checks of an
 * audit are not counted: they ask the schedulers, and a scheduler's leave waits for them. */
#pragma once

#include "sched/shared/job/records/result_copy.h"

#define COPY_TASKS_MAX 16u

enum copy_kind {
	COPY_KIND_SOURCES,    /* a job's archives, from `source` on */
	COPY_KIND_ONE_SOURCE, /* only `source` */
	COPY_KIND_CHECKPOINT, /* that of `attempt` */
	COPY_KIND_OUTPUT,     /* the pinned copy of the output of step `source` in `attempt` */
};

struct copy_item {
	struct id job;
	enum copy_kind kind;
	uint32_t source;
	uint32_t attempt;
	enum copy_origin origin;
};

struct copy_stack {
	struct copy_item *items;
	uint32_t count, capacity;
};

/* The items that the rule holds back, by worker. */
struct copy_backlog {
	struct worker_copies {
		struct id worker;
		struct copy_stack stack; /* never empty */
	} * workers;
	uint32_t count, capacity;
};

void copy_stack_push(struct copy_stack *stack, struct copy_item item);

/* Whether it checks a recorded copy for an audit. A new copy is confirmed when it has arrived. */
bool copy_task_is_check(const struct copy_task *task);
/* The record that an outcome leads to, as cache and without expiry. */
struct result_copy copy_task_record(const struct copy_task *task,
				    const struct copy_outcome *outcome);
/* NULL if no task is about the attempt. */
struct copy_task *copy_tasks_find(struct copy_task *tasks, uint32_t count, struct attempt attempt);
/* The rule. */
bool copy_tasks_admit_worker(const struct copy_task *tasks, uint32_t count, struct id worker);

void copy_backlog_add(struct copy_backlog *backlog, struct id worker, struct copy_item item);
/* The stack of a worker, or NULL. */
const struct copy_stack *copy_backlog_find(const struct copy_backlog *backlog, struct id worker);
/* The stack of a worker that the rule admits, or NULL. */
const struct copy_stack *copy_backlog_next(const struct copy_backlog *backlog,
					   const struct copy_task *tasks, uint32_t count);
/* Remove the top of one of its stacks. */
struct copy_item copy_backlog_pop(struct copy_backlog *backlog, const struct copy_stack *stack);
/* Also frees its memory. */
void copy_backlog_clear(struct copy_backlog *backlog);
