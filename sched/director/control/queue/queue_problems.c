/* Finds the queued jobs without a usable worker, and the limits that are nearly reached. */
#include "sched/director/control/queue/queue_problems.h"

#include <string.h>

#include "sched/director/control/context.h"
#include "sched/director/control/queue/wait_reason.h"
#include "sched/director/control/reply.h"
#include "sched/director/control/results/result_quota.h"
#include "sched/director/placement/avoidance.h"
#include "sched/director/placement/isolation_fit.h"
#include "sched/director/placement/placement.h"
#include "sched/shared/auth/owner.h"

/* Workers examined in one check. Flows that wait only for their turn cost about one each. */
#define VISITS_MAX          100000
#define NEARLY_FULL_PERCENT 95u

static bool is_off_for_window(const struct director *d, const struct worker_entry *worker)
{
	return !worker_entry_is_attached(worker) && !worker_entry_is_disabled(worker) &&
	       window_table_covers(&d->window_table, worker);
}

/* A worker that is full, has just refused a job, or is off for a window, will take one again. */
static bool is_in_service(const struct director *d, const struct worker_entry *worker)
{
	return worker_entry_takes_new_jobs(&d->workers, worker) || is_off_for_window(d, worker);
}

/* The rejections from PLACEMENT_AVOIDED on pass, or have entries of their own. */
static bool has_enough_workers(const struct director *d, const struct placement_requirements *req,
			       int64_t *visits_left)
{
	const uint32_t nodes = req->flow->job_class->size.nodes;
	uint32_t missing = nodes > 0 ? nodes : 1;

	worker_group_refresh(&d->workers, req->group);
	for (uint32_t i = 0; i < req->group->member_count && missing > 0; i++) {
		const struct worker_entry *worker = req->group->members[i].worker;

		(*visits_left)--;
		if (!is_in_service(d, worker) || avoidance_prolog_fails(req->flow, worker))
			continue;
		const enum placement_reject reject =
			placement_check_attributes(&d->workers, worker, req);

		missing -= reject == PLACEMENT_OK || reject >= PLACEMENT_AVOIDED;
	}
	return missing == 0;
}

/* The exact requirements cost a visit to every worker, and differ only for a job larger than all. */
static bool has_usable_workers(const struct director *d, const struct job_flow *flow,
			       int64_t *visits_left)
{
	const struct job_class *job_class = flow->job_class;
	struct placement_requirements req = {
		.group = job_class->group,
		.constraints = job_class->constraints,
		.required_capabilities = job_class->required_capabilities,
		.skips_gpu_only = job_class->selector->skips_gpu_only,
		.need.size = job_class->node_size,
		.flow = flow,
	};

	if (has_enough_workers(d, &req, visits_left))
		return true;
	req = placement_flow_requirements(&d->workers, flow);
	return has_enough_workers(d, &req, visits_left);
}

/* Even a drained or unhealthy worker continues the jobs whose directory it has. */
static bool is_attached(const struct director *d, struct id id)
{
	const struct worker_entry *worker = worker_table_find(&d->workers, id);

	return worker && (worker_entry_is_attached(worker) || is_off_for_window(d, worker));
}

/* A worker that could run the flow's jobs if it could isolate them, or NULL. */
static const struct worker_entry *find_not_isolating(const struct director *d,
						     const struct job_flow *flow)
{
	const struct placement_requirements req = placement_flow_requirements(&d->workers, flow);

	worker_group_refresh(&d->workers, req.group);
	for (uint32_t i = 0; i < req.group->member_count; i++) {
		const struct worker_entry *worker = req.group->members[i].worker;

		if (is_in_service(d, worker) &&
		    placement_check_attributes(&d->workers, worker, &req) ==
			    PLACEMENT_CANNOT_ISOLATE)
			return worker;
	}
	return NULL;
}

/* What an owner's waiting jobs lack. */
struct owner_waits {
	uint32_t without_worker;
	const struct job_entry *example;
	uint32_t without_isolation;
	const struct job_flow *unisolated_flow; /* an example of those, and a worker for it */
	const struct worker_entry *not_isolating;
	char no_room[REASON_TEXT_MAX]; /* for results; "" if there is room */
};

static void check_flow(const struct director *d, const struct job_flow *flow,
		       struct owner_waits *waits, int64_t *visits_left)
{
	const struct id pinned = flow->job_class->pinned_worker;
	const struct worker_entry *not_isolating = NULL;
	bool has_worker;

	if (id_is_none(pinned)) {
		has_worker = has_usable_workers(d, flow, visits_left);
		if (!has_worker)
			not_isolating = find_not_isolating(d, flow);
	} else {
		const struct worker_entry *worker = worker_table_find(&d->workers, pinned);

		has_worker = is_attached(d, pinned);
		if (worker && isolation_fit_fails(&d->workers, worker, flow))
			not_isolating = worker;
	}
	if (not_isolating) {
		waits->without_isolation += flow->job_count;
		waits->unisolated_flow = flow;
		waits->not_isolating = not_isolating;
	} else if (!has_worker) {
		waits->without_worker += flow->job_count;
		if (!waits->example)
			waits->example = (const struct job_entry *)TAILQ_FIRST(&flow->jobs);
	} else if (waits->no_room[0] == '\0' && result_quota_may_have_shortage(d)) {
		*visits_left -= d->workers.count;
		(void)result_quota_wait_reason(d, flow, waits->no_room);
	}
}

static struct owner_text describe_owner(const struct director *d, const struct owner_entry *entry)
{
	struct owner_text text;
	struct owner owner;

	if (owner_parse(d->map, entry->key, &owner))
		return owner_text(d->map, &owner);
	memcpy(text.s, entry->key, sizeof(text.s));
	return text;
}

static void list_lack_of_isolation(const struct director *d, const struct owner_waits *waits,
				   const char *owner, struct problem_list *list)
{
	const struct worker_entry *worker = waits->not_isolating;
	char name[NAME_MAX_LEN + 1];

	problem_add(list, PROBLEM_CANNOT_ISOLATE, owner, "%u job(s) wait, because %s %.130s; %s",
		    waits->without_isolation, worker_entry_name(worker, name),
		    worker->own_jobs_only->cause,
		    isolation_fit_advice(&d->workers, worker, waits->unisolated_flow).s);
}

static void list_owner(const struct director *d, const struct owner_entry *owner,
		       struct problem_list *list, int64_t *visits_left)
{
	struct owner_waits waits = {0};
	const struct submitter *submitter;
	const struct job_flow *flow;
	char reason[REASON_TEXT_MAX];

	LIST_FOREACH (submitter, &owner->submitters, owner_link)
		TAILQ_FOREACH (flow, &submitter->waiting_flows, waiting_link)
			if (*visits_left > 0)
				check_flow(d, flow, &waits, visits_left);
	if (!waits.example && !waits.not_isolating && waits.no_room[0] == '\0')
		return;
	const struct owner_text name = describe_owner(d, owner);

	if (waits.not_isolating)
		list_lack_of_isolation(d, &waits, name.s, list);
	if (waits.example)
		problem_add(list, PROBLEM_NO_WORKER, name.s,
			    "%u queued job(s) have no usable worker, such as %.8s: %s",
			    waits.without_worker, id_text(waits.example->id).s,
			    wait_reason_queued(d, waits.example, reason));
	if (waits.no_room[0] != '\0')
		problem_add(list, PROBLEM_RESULTS_FULL, name.s, "jobs wait, because %s",
			    waits.no_room);
}

static void list_limits(const struct director *d, struct problem_list *list)
{
	const uint64_t jobs = d->jobs.active.count, bytes = kv_size(d->map);

	if (jobs * 100 >= (uint64_t)d->config.jobs_max * NEARLY_FULL_PERCENT)
		problem_add(list, PROBLEM_STATE_FULL, PROBLEM_SUBJECT_CLUSTER,
			    "submissions are refused at %u active jobs, and there are %u",
			    d->config.jobs_max, (unsigned)jobs);
	if (bytes * 100 >= d->config.state_max * NEARLY_FULL_PERCENT)
		problem_add(list, PROBLEM_STATE_FULL, PROBLEM_SUBJECT_CLUSTER,
			    "submissions are refused at %u MiB of state, and there are %u",
			    (unsigned)(d->config.state_max >> 20), (unsigned)(bytes >> 20));
}

void queue_problems_list(const struct director *d, struct problem_list *list)
{
	const struct fair_queue *queue = &d->jobs.fair_queue;
	int64_t visits_left = VISITS_MAX;

	list_limits(d, list);
	if (queue->waiting_flow_count == 0)
		return;
	for (uint32_t i = 0; i < queue->owners.count; i++)
		list_owner(d, queue->owners.entries[i], list, &visits_left);
	if (visits_left <= 0)
		problem_add(list, PROBLEM_UNKNOWN, "queue",
			    "too many different jobs wait to check them all");
}
