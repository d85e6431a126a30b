/* Compares the jobs within a limit, and finds the one that a waiting job follows. */
#include "sched/director/placement/succession.h"

#include "core/base/grow.h"
#include "sched/director/placement/worker_set.h"

void succession_fini(struct succession *succession)
{
	free(succession->jobs);
}

/* The size of a job with several layouts may be that of a temporary plan_layout. */
static bool is_comparable(const struct plan_task *task)
{
	return task->is_estimated && task->size->nodes == 0 && task->size->layouts.processes == 0;
}

static bool are_equal(const struct plan_task *a, const struct plan_task *b)
{
	return job_size_compare(a->size, b->size) == 0 && a->alone == b->alone &&
	       memcmp(a->limits, b->limits, sizeof(a->limits)) == 0;
}

void succession_add(struct succession *succession, const struct plan_task *task, int sign,
		    int64_t end_ms)
{
	if (succession->is_mixed)
		return;
	if (succession->count == 0)
		succession->model = *task;
	if (sign < 0 || !is_comparable(task) || !are_equal(task, &succession->model)) {
		succession->is_mixed = true;
		return;
	}
	GROW(succession->jobs, succession->capacity, succession->count + 1, 4);
	succession->jobs[succession->count++] = (struct predecessor){task->worker, end_ms};
}

struct predecessor *succession_find(const struct succession *succession,
				    const struct snapshot *snapshot, const struct plan_flow *flow)
{
	if (succession->is_mixed || succession->count == 0)
		return NULL;
	const struct plan_task task = snapshot_task_of(snapshot, flow, 0, succession->model.worker);
	struct predecessor *first = &succession->jobs[0];

	if (!are_equal(&task, &succession->model))
		return NULL;
	for (uint32_t i = 0; i < succession->count; i++) {
		struct predecessor *job = &succession->jobs[i];

		if (!worker_set_has(flow->eligible->bits, job->worker) ||
		    !(snapshot->workers[job->worker].state & WORKER_IN_SERVICE))
			return NULL;
		if (job->end_ms < first->end_ms)
			first = job;
	}
	return first;
}
