/* Moves starts away from victims that have not exited within their kill_after.
 *
 * A start moves only to room that is free now. Most such victims exit a moment later, so a start that
 * stopped other jobs instead could go on doing so for ever. */
#include "sched/director/placement/choice.h"
#include "sched/director/placement/layout.h"
#include "sched/director/placement/pass_state.h"
#include "sched/director/placement/preemption.h"
#include "sched/director/placement/worker_set.h"

struct move {
	struct pass *pass;
	struct timeline *actual; /* with the preemptible jobs */
	const struct plan_flow *flow;
};

uint64_t *pass_find_overdue_victims(const struct pass *pass)
{
	const struct snapshot *s = pass->snapshot;
	uint64_t *workers = NULL;

	/* The tasks of a forecast exit on time. */
	if (pass->options->preemptible || !s->has_preemptible_tasks || !s->postponed)
		return NULL;
	for (uint32_t i = 0; i < s->task_count; i++) {
		if (!preemption_is_overdue(s, &s->tasks[i]))
			continue;
		if (!workers)
			workers = worker_set_new(s->worker_count);
		worker_set_put(workers, s->tasks[i].worker, true);
	}
	return workers;
}

static bool may_move(const struct pass *pass, const struct plan_start *start)
{
	if (start->flow < pass->first_flow || start->flow >= pass->flow_end ||
	    start->is_preassigned || pass->snapshot->flows[start->flow].is_pinned)
		return false;
	for (uint32_t i = 0; i < start->nodes; i++)
		if (worker_set_has(pass->with_overdue,
				   pass->plan->workers[start->first_worker + i]))
			return true;
	return false;
}

/* No move helps a job whose victims are within its limits. */
static bool waits_only_for_workers(const struct move *move, const uint32_t *workers)
{
	for (enum limit_scope scope = 0; scope < SCOPE_ARRAY; scope++)
		if (!timeline_limit_fits(move->actual, move->flow, scope))
			return false;
	for (uint32_t i = 0; i < move->flow->nodes; i++)
		if (!timeline_worker_fits(move->actual, move->flow, workers[i]))
			return true;
	return false;
}

static bool read_free_room(void *context, const struct worker_entry *entry, struct room *left)
{
	const struct move *move = context;
	const uint32_t worker = entry->table_index;

	if (!worker_set_has(move->flow->eligible->bits, worker) ||
	    !plan_worker_is_ready(&move->pass->snapshot->workers[worker], move->flow) ||
	    !timeline_worker_fits(move->actual, move->flow, worker) ||
	    !timeline_worker_fits(move->pass->timeline, move->flow, worker))
		return false;
	*left = timeline_room_now(move->pass->timeline, worker);
	return true;
}

/* Leaves `workers` as they are if too few have room. */
static void choose_free_workers(struct move *move, const struct job_entry *job, uint32_t *workers)
{
	const struct plan_request *request = &move->pass->snapshot->request;
	uint32_t members[STEPS_MAX];
	struct job_hints hints;

	request->read_hints(request->context, job, &hints);
	const struct placement_requirements req = plan_requirements(move->flow, &hints);

	if (!choice_make(&req, 0, (struct room_reader){.read = read_free_room, .context = move},
			 members))
		return;
	for (uint32_t i = 0; i < move->flow->nodes; i++)
		workers[i] = req.group->members[members[i]].worker->table_index;
}

static void add_job(const struct move *move, const uint32_t *workers, int sign)
{
	timeline_add_job(move->actual, move->flow, workers, sign);
	timeline_add_job(move->pass->timeline, move->flow, workers, sign);
	for (uint32_t i = 0; i < move->flow->nodes; i++)
		pass_update_open(move->pass, workers[i]);
}

static void move_start(struct pass *pass, struct timeline *actual, const struct plan_start *start)
{
	struct plan_layout storage;
	const struct plan_flow *flow =
		layout_with_nodes(&pass->snapshot->flows[start->flow], start->nodes, &storage);
	struct move move = {pass, actual, flow};
	uint32_t *workers = &pass->plan->workers[start->first_worker];

	add_job(&move, workers, -1);
	if (waits_only_for_workers(&move, workers))
		choose_free_workers(&move, start->job, workers);
	add_job(&move, workers, 1);
}

void pass_move_starts(struct pass *pass, uint32_t first_start)
{
	const struct queue_plan *plan = pass->plan;
	struct timeline actual;
	uint32_t i = first_start;

	if (!pass->with_overdue)
		return;
	while (i < plan->start_count && !may_move(pass, &plan->starts[i]))
		i++;
	if (i == plan->start_count)
		return;
	preemption_init_actual(&actual, pass->snapshot, plan);
	for (; i < plan->start_count; i++)
		if (may_move(pass, &plan->starts[i]))
			move_start(pass, &actual, &plan->starts[i]);
	pass->timeline->work += actual.work;
	pass->charged_work = pass->timeline->work;
	pass->last_could_start = false;
	timeline_fini(&actual);
}
