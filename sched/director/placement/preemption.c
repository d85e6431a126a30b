/* Chooses the preemptible jobs to stop. */
#include "sched/director/placement/preemption.h"

#include <string.h>
#include <sys/param.h>

#include "core/base/grow.h"
#include "sched/director/placement/layout.h"
#include "sched/director/placement/score.h"
#include "sched/director/placement/worker_set.h"

/* In place of a limit's scope. */
#define ON_WORKER SCOPE_COUNT

/* The costs of using a worker. Lost work adds to the last. */
enum { COST_FREE, COST_WAIT, COST_STOP };

struct preemption {
	const struct snapshot *snapshot;
	struct queue_plan *plan;
	struct timeline *planned; /* all starts and reservations of ordinary jobs */
	/* The next three have the starts that were handled so far, beside... */
	struct timeline ordinary;      /* ...the ordinary jobs that run */
	struct timeline *actual;       /* ...all that run */
	struct timeline eventual;      /* ...those that have not been told to end */
	bool *is_leaving;              /* by task */
	uint32_t *first_tasks;         /* by worker, and the number of tasks at the end */
	const struct plan_task **list; /* scratch */
};

/* A job that has reached its timeout fails, and must not run again. */
static bool is_ending(const struct snapshot *s, const struct job_entry *entry)
{
	const uint64_t limit_us = entry->flow->job_class->size.duration_us;

	if (limit_us > 0 && job_entry_run_us(entry, s->request.stamp_us) >= limit_us)
		return true;
	return entry->state != JOB_EXECUTING && entry->state != JOB_STOPPING;
}

/* The task of a job or step that runs, or NO_INDEX. */
static uint32_t find_task(const struct preemption *p, const struct job_entry *entry)
{
	if (!entry->worker)
		return NO_INDEX;
	const uint32_t *range = &p->first_tasks[entry->worker->table_index];

	for (uint32_t i = range[0]; i < range[1]; i++)
		if (p->snapshot->tasks[i].entry == entry && p->snapshot->tasks[i].is_preemptible)
			return i;
	return NO_INDEX;
}

static void set_leaving(struct preemption *p, const struct job_entry *job, bool is_leaving)
{
	for (const struct job_entry *entry = job; entry; entry = entry->next_step) {
		const uint32_t i = find_task(p, entry);

		if (i == NO_INDEX || is_ending(p->snapshot, entry) ||
		    p->is_leaving[i] == is_leaving)
			continue;
		p->is_leaving[i] = is_leaving;
		timeline_add_task(&p->eventual, &p->snapshot->tasks[i], is_leaving ? -1 : 1);
	}
}

static void stop_job(struct preemption *p, struct job_entry *job)
{
	struct queue_plan *plan = p->plan;

	GROW(plan->victims, plan->victim_capacity, plan->victim_count + 1, 8);
	plan->victims[plan->victim_count++] = job;
	set_leaving(p, job, true);
}

static int compare_ages(const struct job_entry *x, const struct job_entry *y)
{
	const uint64_t x_us = (x->next_step ? x->next_step : x)->assigned_us;
	const uint64_t y_us = (y->next_step ? y->next_step : y)->assigned_us;

	return x_us != y_us ? (x_us < y_us ? -1 : 1) : id_cmp(x->id, y->id);
}

/* Oldest first, and the tasks of a job together. */
static int compare_tasks(const void *a, const void *b)
{
	return compare_ages(job_entry_root((*(const struct plan_task *const *)a)->entry),
			    job_entry_root((*(const struct plan_task *const *)b)->entry));
}

/* The tasks that could be stopped on a worker, or within a limit. Returns their number. */
static uint32_t list_stoppable(struct preemption *p, enum limit_scope scope, uint32_t pool)
{
	const struct snapshot *s = p->snapshot;
	const uint32_t first = scope == ON_WORKER ? p->first_tasks[pool] : 0;
	const uint32_t end = scope == ON_WORKER ? p->first_tasks[pool + 1] : s->task_count;
	uint32_t count = 0;

	for (uint32_t i = first; i < end; i++)
		if (s->tasks[i].is_preemptible && !p->is_leaving[i] &&
		    (scope == ON_WORKER || s->tasks[i].limits[scope] == pool))
			p->list[count++] = &s->tasks[i];
	p->planned->work += end - first + 4 * (uint64_t)count;
	qsort((void *)p->list, count, sizeof(struct plan_task *), compare_tasks);
	return count;
}

static void task_amounts(const struct preemption *p, const struct plan_task *task,
			 enum limit_scope scope, int64_t out[DIMS_MAX])
{
	if (scope == ON_WORKER)
		(void)timeline_worker_amounts(p->planned, task, out);
	else
		timeline_limit_amounts(p->planned, task, scope, out);
}

static const struct profile *profile_of(const struct timeline *timeline, enum limit_scope scope,
					uint32_t pool)
{
	return scope == ON_WORKER ? &timeline->workers[pool].profile
				  : &timeline->limits[pool].profile;
}

/* The work that is lost if the pool is to have room for `needed`. With `stops`, it is. */
static uint64_t clear_pool(struct preemption *p, enum limit_scope scope, uint32_t pool,
			   const int64_t *needed, bool stops)
{
	const struct profile *profile = profile_of(&p->ordinary, scope, pool);
	const uint32_t count = list_stoppable(p, scope, pool);
	int64_t left[DIMS_MAX], rest[DIMS_MAX], amounts[DIMS_MAX];
	uint64_t lost_ms = 0;

	memcpy(left, profile_free_now(profile), profile->dims * sizeof(*left));
	for (uint32_t i = 0; i < count;) {
		const struct plan_task *first = p->list[i];
		struct job_entry *job = job_entry_root(first->entry);
		bool fits = true;

		memcpy(rest, left, profile->dims * sizeof(*left));
		for (; i < count && job_entry_root(p->list[i]->entry) == job; i++) {
			task_amounts(p, p->list[i], scope, amounts);
			for (uint32_t k = 0; k < profile->dims; k++) {
				rest[k] -= amounts[k];
				fits &= amounts[k] == 0 || needed[k] == 0 || rest[k] >= needed[k];
			}
		}
		if (fits) {
			memcpy(left, rest, profile->dims * sizeof(*left));
			continue;
		}
		lost_ms += 1 + job_size_tasks(&job->flow->job_class->size) *
				       (uint64_t)(p->snapshot->now_ms - first->start_ms);
		if (stops)
			stop_job(p, job);
	}
	return lost_ms;
}

/* --- The choice of workers --- */

static uint64_t cost_of(struct preemption *p, const struct plan_flow *flow, uint32_t worker)
{
	const struct plan_task task = snapshot_task_of(p->snapshot, flow, 0, worker);
	int64_t needed[DIMS_MAX];

	task_amounts(p, &task, ON_WORKER, needed);
	if (profile_fits_now(profile_of(p->actual, ON_WORKER, worker), 1, needed))
		return COST_FREE;
	if (profile_fits_now(profile_of(&p->eventual, ON_WORKER, worker), 1, needed))
		return COST_WAIT;
	return COST_STOP + clear_pool(p, ON_WORKER, worker, needed, false);
}

struct alternative {
	uint32_t worker;
	struct score score;
	uint64_t cost;
	bool is_chosen;
};

static struct alternative *find_cheapest(struct alternative *list, uint32_t count,
					 struct alternative *current)
{
	struct alternative *best = current;

	for (struct alternative *other = list; other < list + count; other++)
		if (!other->is_chosen && other->cost < best->cost &&
		    !score_is_better(current->score, other->score))
			best = other;
	return best;
}

static void move_start(struct preemption *p, const struct plan_start *start,
		       const struct plan_flow *flow, uint32_t *workers)
{
	const struct snapshot *s = p->snapshot;
	struct job_hints hints;

	s->request.read_hints(s->request.context, start->job, &hints);
	const struct placement_requirements req = plan_requirements(flow, &hints);
	struct alternative *list = grow_resize(NULL, req.group->member_count + 1, sizeof(*list));
	struct alternative *chosen[STEPS_MAX] = {NULL};
	uint32_t count = 0;

	timeline_add_job(p->planned, flow, workers, -1);
	for (uint32_t i = 0; i < req.group->member_count; i++) {
		const uint32_t worker = req.group->members[i].worker->table_index;
		uint32_t node = 0;

		while (node < flow->nodes && workers[node] != worker)
			node++;
		if (node < flow->nodes)
			chosen[node] = &list[count];
		else if (!worker_set_has(flow->eligible->bits, worker) ||
			 !plan_worker_is_ready(&s->workers[worker], flow) ||
			 !timeline_worker_fits(p->planned, flow, worker))
			continue;
		const struct room left = timeline_room_now(&p->ordinary, worker);

		list[count++] = (struct alternative){
			worker, score_worker(&req, &req.group->members[i], &left),
			cost_of(p, flow, worker), node < flow->nodes};
	}
	for (uint32_t node = 0; node < flow->nodes; node++) {
		must(chosen[node]);
		struct alternative *best = find_cheapest(list, count, chosen[node]);

		chosen[node]->is_chosen = false;
		best->is_chosen = true;
		workers[node] = best->worker;
	}
	timeline_add_job(p->planned, flow, workers, 1);
	free(list);
}

/* --- Starts --- */

/* Returns false if the job has no limit in this scope. */
static bool sum_limit_amounts(const struct preemption *p, const struct plan_flow *flow,
			      const uint32_t *workers, enum limit_scope scope,
			      int64_t out[DIMS_MAX])
{
	int64_t amounts[DIMS_MAX];

	if (flow->limits[scope] == NO_INDEX)
		return false;
	memset(out, 0, DIMS_MAX * sizeof(*out));
	for (uint32_t i = 0; i < flow->nodes; i++) {
		const struct plan_task task = snapshot_task_of(p->snapshot, flow, i, workers[i]);

		task_amounts(p, &task, scope, amounts);
		for (uint32_t k = 0; k < p->snapshot->limits[flow->limits[scope]].dims; k++)
			out[k] += amounts[k];
	}
	return true;
}

/* Returns true if the pool has room now. Otherwise, with `stops`, it will have. */
static bool check_pool(struct preemption *p, enum limit_scope scope, uint32_t pool,
		       const int64_t *needed, bool stops)
{
	if (profile_fits_now(profile_of(p->actual, scope, pool), 1, needed))
		return true;
	if (stops && !profile_fits_now(profile_of(&p->eventual, scope, pool), 1, needed))
		(void)clear_pool(p, scope, pool, needed, true);
	return false;
}

static bool check_workers(struct preemption *p, const struct plan_start *start,
			  const struct plan_flow *flow, const uint32_t *workers, bool stops)
{
	int64_t needed[DIMS_MAX];
	bool has_room = true;

	for (uint32_t i = 0; i < flow->nodes && !start->is_preassigned; i++) {
		const struct plan_task task = snapshot_task_of(p->snapshot, flow, i, workers[i]);

		task_amounts(p, &task, ON_WORKER, needed);
		has_room &= check_pool(p, ON_WORKER, workers[i], needed, stops);
	}
	return has_room;
}

/* An array's own limit counts no preemptible job, unless it is one. */
static bool check_limits(struct preemption *p, const struct plan_flow *flow,
			 const uint32_t *workers, bool stops)
{
	int64_t needed[DIMS_MAX];
	bool has_room = true;

	for (enum limit_scope scope = 0; scope < SCOPE_ARRAY; scope++)
		if (sum_limit_amounts(p, flow, workers, scope, needed))
			has_room &= check_pool(p, scope, flow->limits[scope], needed, stops);
	return has_room;
}

/* A postponed start stays where room is being made for it. Elsewhere it would have stopped jobs in
 * vain, and could take the room of another start. pass_moves.c limits that wait. */
static bool should_move(const struct preemption *p, const struct plan_start *start,
			const struct plan_flow *flow, const uint32_t *workers)
{
	const struct timeline *timeline = start->was_postponed ? &p->eventual : p->actual;
	int64_t needed[DIMS_MAX];

	if (flow->is_pinned || start->is_preassigned)
		return false;
	for (uint32_t i = 0; i < flow->nodes; i++) {
		const struct plan_task task = snapshot_task_of(p->snapshot, flow, i, workers[i]);

		task_amounts(p, &task, ON_WORKER, needed);
		if (!profile_fits_now(profile_of(timeline, ON_WORKER, workers[i]), 1, needed))
			return true;
	}
	return false;
}

static void handle_start(struct preemption *p, struct plan_start *start)
{
	struct plan_layout storage;
	const struct plan_flow *flow =
		layout_with_nodes(&p->snapshot->flows[start->flow], start->nodes, &storage);
	uint32_t *workers = &p->plan->workers[start->first_worker];
	/* After a failover, a worker that has yet to attach may have room. */
	const bool stops = !flow->size->never_preempts && !plan_awaits_worker(p->snapshot, flow);

	if (should_move(p, start, flow, workers))
		move_start(p, start, flow, workers);
	const bool workers_have_room = check_workers(p, start, flow, workers, stops);
	const bool limits_have_room = check_limits(p, flow, workers, stops);

	start->awaits_room = !workers_have_room || !limits_have_room;
	if (start->awaits_room && !stops)
		return;
	timeline_add_job(&p->ordinary, flow, workers, 1);
	timeline_add_job(p->actual, flow, workers, 1);
	timeline_add_job(&p->eventual, flow, workers, 1);
	for (uint32_t i = 0; i < flow->nodes && start->awaits_room; i++)
		pool_set_holder(&p->actual->workers[workers[i]], start->job);
}

/* --- Victims that later ones make needless --- */

static bool overdraws_pool(const struct preemption *p, const struct plan_task *task,
			   enum limit_scope scope, uint32_t pool)
{
	const struct profile *profile = profile_of(&p->eventual, scope, pool);
	const int64_t *left = profile_free_now(profile);
	int64_t amounts[DIMS_MAX];

	task_amounts(p, task, scope, amounts);
	for (uint32_t k = 0; k < profile->dims; k++)
		if (amounts[k] > 0 && left[k] < 0)
			return true;
	return false;
}

/* Whether a job that is not leaving lacks room beside the starts. */
static bool is_in_the_way(const struct preemption *p, const struct job_entry *job)
{
	for (const struct job_entry *entry = job; entry; entry = entry->next_step) {
		const uint32_t i = find_task(p, entry);

		if (i == NO_INDEX)
			continue;
		const struct plan_task *task = &p->snapshot->tasks[i];

		if (overdraws_pool(p, task, ON_WORKER, task->worker))
			return true;
		for (enum limit_scope scope = 0; scope < SCOPE_ARRAY; scope++)
			if (task->limits[scope] != NO_INDEX &&
			    overdraws_pool(p, task, scope, task->limits[scope]))
				return true;
	}
	return false;
}

static int compare_victims(const void *a, const void *b)
{
	return compare_ages(*(struct job_entry *const *)a, *(struct job_entry *const *)b);
}

/* Victims are chosen for one worker or limit at a time, but each makes room in several. */
static void spare_needless_victims(struct preemption *p)
{
	struct queue_plan *plan = p->plan;
	uint32_t count = 0;

	if (plan->victim_count < 2)
		return;
	qsort((void *)plan->victims, plan->victim_count, sizeof(struct job_entry *),
	      compare_victims);
	for (uint32_t i = 0; i < plan->victim_count; i++) {
		struct job_entry *job = plan->victims[i];

		set_leaving(p, job, false);
		if (!is_in_the_way(p, job))
			continue;
		set_leaving(p, job, true);
		plan->victims[count++] = job;
	}
	plan->victim_count = count;
}

/* --- Victims that do not exit --- */

/* Negative if the task is overdue. NEVER_MS unless it is preemptible and has been told to end. One that
 * a user or an earlier director has stopped has no time left, because nothing records when that was. */
static int64_t time_to_exit_ms(const struct snapshot *s, const struct plan_task *task)
{
	if (!task->is_preemptible || !is_ending(s, task->entry))
		return NEVER_MS;
	const struct job_entry *job = job_entry_root(task->entry);

	if (task->entry->state != JOB_EXECUTING && task->entry->state != JOB_STOPPING)
		return (int64_t)(job->preempted_us / 1000) + job->kill_after_ms - s->now_ms;
	const uint64_t late_us =
		job_entry_run_us(task->entry, s->request.stamp_us) - task->size->duration_us;

	return job->kill_after_ms - (int64_t)(late_us / 1000);
}

bool preemption_is_overdue(const struct snapshot *s, const struct plan_task *task)
{
	return time_to_exit_ms(s, task) < 0;
}

int64_t preemption_review_delay_ms(const struct snapshot *s, const struct queue_plan *plan)
{
	int64_t left_ms = NEVER_MS;
	bool awaits_room = false;

	for (uint32_t i = 0; i < plan->start_count; i++)
		awaits_room |= plan->starts[i].awaits_room;
	if (!awaits_room)
		return NEVER_MS;
	/* The plan's own victims count in the next one, which the commit of their preemption causes. */
	for (uint32_t i = 0; i < s->task_count; i++)
		if (!preemption_is_overdue(s, &s->tasks[i]))
			left_ms = MIN(left_ms, time_to_exit_ms(s, &s->tasks[i]));
	return end_of(left_ms, 1);
}

/* --- The plan --- */

static void add_preemptible_tasks(struct timeline *timeline, const bool *is_leaving)
{
	const struct snapshot *s = timeline->snapshot;

	for (uint32_t i = 0; i < s->task_count; i++)
		if (s->tasks[i].is_preemptible && !(is_leaving && is_leaving[i]))
			timeline_add_task(timeline, &s->tasks[i], 1);
}

void preemption_init_actual(struct timeline *actual, const struct snapshot *s,
			    const struct queue_plan *plan)
{
	struct plan_layout storage;

	timeline_init(actual, s);
	add_preemptible_tasks(actual, NULL);
	for (uint32_t i = 0; i < plan->start_count; i++) {
		const struct plan_start *start = &plan->starts[i];

		timeline_add_job(actual,
				 layout_with_nodes(&s->flows[start->flow], start->nodes, &storage),
				 &plan->workers[start->first_worker], 1);
	}
}

static void handle_starts(struct timeline *ordinary, struct queue_plan *plan,
			  struct timeline *actual)
{
	const struct snapshot *s = ordinary->snapshot;
	struct preemption p = {.snapshot = s, .plan = plan, .planned = ordinary, .actual = actual};

	p.is_leaving = must_calloc(s->task_count + 1, sizeof(*p.is_leaving));
	p.first_tasks = must_calloc(s->worker_count + 1, sizeof(*p.first_tasks));
	p.list = must_calloc(s->task_count + 1, sizeof(struct plan_task *));
	for (uint32_t i = 0; i < s->task_count; i++) {
		p.is_leaving[i] = s->tasks[i].is_preemptible && is_ending(s, s->tasks[i].entry);
		p.first_tasks[s->tasks[i].worker + 1]++;
	}
	for (uint32_t i = 0; i < s->worker_count; i++)
		p.first_tasks[i + 1] += p.first_tasks[i];
	timeline_init(&p.ordinary, s);
	timeline_init(&p.eventual, s);
	add_preemptible_tasks(&p.eventual, p.is_leaving);
	for (uint32_t i = 0; i < plan->start_count; i++)
		handle_start(&p, &plan->starts[i]);
	spare_needless_victims(&p);
	ordinary->work += p.ordinary.work + p.eventual.work;
	timeline_fini(&p.ordinary);
	timeline_fini(&p.eventual);
	free(p.is_leaving);
	free(p.first_tasks);
	free((void *)p.list);
}

/* A job that only waits for the end of a worker's brief pause may have stopped others already. */
static void keep_imminent_room(const struct queue_plan *plan, struct timeline *actual)
{
	const struct snapshot *s = actual->snapshot;

	for (uint32_t i = 0; i < plan->reservation_count; i++) {
		const struct plan_reservation *reservation = &plan->reservations[i];
		struct plan_layout storage;
		const struct plan_flow *flow = layout_with_nodes(&s->flows[reservation->flow],
								 reservation->nodes, &storage);
		const uint32_t *workers = &plan->workers[reservation->first_worker];

		if (reservation->start_ms > s->now_ms + 1)
			continue;
		timeline_add_job(actual, flow, workers, 1);
		for (uint32_t k = 0; k < flow->nodes; k++)
			pool_set_holder(&actual->workers[workers[k]], reservation->job);
	}
}

void preemption_make_room(struct timeline *ordinary, struct queue_plan *plan,
			  struct timeline *actual)
{
	timeline_init(actual, ordinary->snapshot);
	add_preemptible_tasks(actual, NULL);
	if (plan->start_count > 0)
		handle_starts(ordinary, plan, actual);
	keep_imminent_room(plan, actual);
}
