/* Compares a job's size with the whole capacity of its eligible workers. */
#include "sched/director/placement/size_warning.h"

#include <stdio.h>
#include <sys/param.h>

#include "core/base/text.h"
#include "sched/director/model/constraint.h"

static bool is_eligible(const struct worker_entry *worker, const struct placement_requirements *req)
{
	struct selector unmet;

	return worker_entry_is_listed(worker) &&
	       !constraint_find_unmet(worker, req->constraints, &unmet);
}

/* A worker that is draining offers no slots, and one that has not attached yet has no capacity. */
static bool has_too_few_slots(const struct worker_entry *worker, const struct job_size *size)
{
	return worker->slots > 0 && worker->slots < size->tasks_per_node;
}

static bool has_too_little_capacity(const struct worker_entry *worker, const struct job_size *size)
{
	return resources_any(&worker->capacity) && !fit_is_possible(worker, size);
}

static void append_shortage(const struct worker_entry *worker, const struct job_size *size,
			    char out[PLACEMENT_REASON_MAX])
{
	char name[NAME_MAX_LEN + 1];

	text_append(out, PLACEMENT_REASON_MAX, " (%s: ", worker_entry_name(worker, name));
	if (has_too_little_capacity(worker, size))
		text_append(out, PLACEMENT_REASON_MAX, "%s)", fit_too_small_reason(worker, size).s);
	else
		text_append(out, PLACEMENT_REASON_MAX, "needs %u slots, has %u)",
			    size->tasks_per_node, worker->slots);
}

void size_warning_describe(const struct worker_table *table,
			   const struct placement_requirements *req, char out[PLACEMENT_REASON_MAX])
{
	const struct job_size *size = &req->need.size;
	const uint32_t needed = MAX(size->nodes, 1);
	const struct worker_entry *too_small = NULL;
	uint32_t large_enough = 0;

	if (size->nodes == 0 && !job_size_any(size))
		return;
	worker_group_refresh(table, req->group);
	for (uint32_t i = 0; i < req->group->member_count && large_enough < needed; i++) {
		const struct worker_entry *worker = req->group->members[i].worker;

		if (!is_eligible(worker, req))
			continue;
		if (has_too_little_capacity(worker, size) || has_too_few_slots(worker, size))
			too_small = worker;
		else
			large_enough++;
	}
	if (large_enough == needed || (large_enough == 0 && !too_small))
		return;
	snprintf(out, PLACEMENT_REASON_MAX, "the job waits until more workers join: ");
	if (large_enough == 0)
		text_append(out, PLACEMENT_REASON_MAX, "no eligible worker is large enough");
	else
		text_append(out, PLACEMENT_REASON_MAX, "it needs %u, and only %u can run it",
			    needed, large_enough);
	if (too_small)
		append_shortage(too_small, size, out);
}
