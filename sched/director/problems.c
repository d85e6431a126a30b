/* Asks the director's modules for their entries of the problem list. */
#include "sched/director/control/access/key_rotation.h"
#include "sched/director/control/context.h"
#include "sched/director/control/jobs/always_problems.h"
#include "sched/director/control/queue/queue_problems.h"
#include "sched/director/control/results/checkpoint_problems.h"
#include "sched/director/control/results/result_quota.h"
#include "sched/director/control/results/spare_copies.h"
#include "sched/director/control/services/calendar_problems.h"
#include "sched/director/control/services/service_failures.h"
#include "sched/director/control/workers/reboots.h"
#include "sched/director/control/workers/window_problems.h"
#include "sched/director/control/workers/worker_problems.h"
#include "sched/shared/api/problem.h"

void director_list_problems(const struct director *d, struct problem_list *list)
{
	/* A standby knows these too, so their kinds have PROBLEM_SCOPE_VIEW. */
	worker_problems_list_nodes(d, list);
	if (!d->serving)
		return;
	worker_problems_list_sessions(d, list);
	reboots_list_problems(d, list);
	key_rotation_list_problems(d, list);
	window_problems_list(d, list);
	queue_problems_list(d, list);
	always_problems_list(d, list);
	result_quota_list_problems(d, list); /* after the queue's */
	checkpoint_problems_list(d, list);
	spare_copies_list_problems(d, list);
	calendar_problems_list(d, list);
	service_failures_list_problems(d, list);
}
