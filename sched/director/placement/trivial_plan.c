/* Rules out waiting jobs by class, and chooses the worker of the one that is left. */
#include "sched/director/placement/trivial_plan.h"

#include "sched/director/placement/placement.h"
#include "sched/director/placement/worker_set.h"

/* Unlike a plan, the search is not paced, so it must be short. */
#define CLASSES_MAX 256u

static bool has_windows_or_preemption(const struct fair_queue *queue)
{
	return queue->workers->windows || queue->preemptible_running > 0 ||
	       queue->postponed.count > 0;
}

/* --- The jobs that might start --- */

bool trivial_plan_worker_has_room(const struct worker_entry *worker)
{
	if (worker->plan_state & (WORKER_RUNS_PINNED | WORKER_RUNS_ADMIN_EXEC | WORKER_PREASSIGNS))
		return true;
	return worker->plan_state & WORKER_READY && worker->used_slots < worker->slots;
}

/* The caller owns the set. */
static uint64_t *find_workers_with_room(const struct worker_table *table)
{
	uint64_t *workers = worker_set_new(table->count);

	for (uint32_t i = 0; i < table->count; i++)
		worker_set_put(workers, i, trivial_plan_worker_has_room(table->entries[i]));
	return workers;
}

/* NULL if several of the class's jobs wait. */
static struct job_entry *only_job_of(const struct job_class *job_class)
{
	const struct job_flow *flow = LIST_FIRST(&job_class->placeable_flows);

	return flow->job_count == 1 && !LIST_NEXT(flow, class_link) ? job_flow_first(flow) : NULL;
}

struct startable_jobs trivial_plan_find_startable(const struct fair_queue *queue)
{
	struct startable_jobs found = {0};
	const struct job_class *job_class;
	uint32_t visited = 0;

	/* For a multi-node job, even a plan without starts keeps idle workers from leaving. */
	if (has_windows_or_preemption(queue) || queue->waiting_gang_count > 0 ||
	    queue->marks_version != fair_queue_workers_version(queue))
		return (struct startable_jobs){.any = true};
	uint64_t *with_room = find_workers_with_room(queue->workers);

	LIST_FOREACH (job_class, &queue->placeable_classes, placeable_link) {
		if (++visited > CLASSES_MAX) {
			found = (struct startable_jobs){.any = true};
			break;
		}
		if (!job_class->size.preemptible && eligibility_excludes_all(job_class, with_room))
			continue;
		found.only = found.any ? NULL : only_job_of(job_class);
		found.any = true;
		if (!found.only)
			break;
	}
	free(with_room);
	return found;
}

struct job_entry *trivial_plan_only_job(const struct fair_queue *queue)
{
	const struct job_class *job_class = LIST_FIRST(&queue->placeable_classes);

	must(queue->count == 1);
	return job_class ? only_job_of(job_class) : NULL;
}

/* --- The start of the only one --- */

static bool needs_only_a_slot(const struct job_flow *flow)
{
	const struct job_size *size = &flow->job_class->size;

	if (job_size_any(size) || size->nodes > 0 || size->layouts.processes > 0)
		return false;
	if (size->preemptible || size->is_admin_exec)
		return false;
	return id_is_none(flow->array) && id_is_none(flow->job_class->pinned_worker);
}

static bool has_limits(const struct worker_table *table, const struct job_flow *flow)
{
	return table->groups[0]->record.max_active > 0 ||
	       flow->job_class->group->record.max_active > 0 ||
	       owner_has_size_limits(flow->owners, flow->submitter->owner);
}

bool trivial_plan_find_start(const struct plan_request *request, struct job_entry *job,
			     struct lone_start *out)
{
	const struct job_index *index = request->index;
	struct job_hints hints;

	if (has_windows_or_preemption(&index->fair_queue) || !needs_only_a_slot(job->flow) ||
	    has_limits(index->workers, job->flow) || !job_index_may_start(index, job))
		return false;
	struct placement_requirements req = placement_flow_requirements(index->workers, job->flow);

	request->read_hints(request->context, job, &hints);
	req.affinity_key = bytes_str(hints.affinity);
	req.preferred = hints.preferred;
	req.passes_holds = true; /* those of an earlier plan */
	out->job = job;
	return placement_select_member(index->workers, &req, &out->member);
}
