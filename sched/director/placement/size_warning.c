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

static bool is_kept_from(const struct worker_entry *worker,
			 const struct placement_requirements *req)
{
	return worker->is_gpu_only && req->skips_gpu_only;
}

static void append_shortage(const struct worker_entry *worker,
			    const struct placement_requirements *req,
			    char out[PLACEMENT_REASON_MAX])
{
	const struct job_size *size = &req->need.size;
	char name[NAME_MAX_LEN + 1];

	text_append(out, PLACEMENT_REASON_MAX, " (%s: ", worker_entry_name(worker, name));
	if (is_kept_from(worker, req))
		text_append(out, PLACEMENT_REASON_MAX, "kept for GPU jobs)");
	else if (has_too_little_capacity(worker, size))
		text_append(out, PLACEMENT_REASON_MAX, "%s)", fit_too_small_reason(worker, size).s);
	else
		text_append(out, PLACEMENT_REASON_MAX, "needs %u slots, has %u)",
			    size->tasks_per_node, worker->slots);
}

/* Counts no further than the job needs. `unsuitable` is set to one of the others, if there are any. */
static uint32_t count_suitable(const struct placement_requirements *req,
			       const struct job_size *size, const struct worker_entry **unsuitable)
{
	uint32_t count = 0;

	for (uint32_t i = 0; i < req->group->member_count && count < MAX(size->nodes, 1); i++) {
		const struct worker_entry *worker = req->group->members[i].worker;

		if (!is_eligible(worker, req))
			continue;
		if (is_kept_from(worker, req) || has_too_little_capacity(worker, size) ||
		    has_too_few_slots(worker, size))
			*unsuitable = worker;
		else
			count++;
	}
	return count;
}

static bool fits_on_more_nodes(const struct placement_requirements *req)
{
	const struct job_size *fewest = &req->flow->job_class->size;
	const struct worker_entry *unsuitable;

	if (fewest->layouts.processes == 0)
		return false;
	for (uint32_t nodes = job_layouts_next(&fewest->layouts, MAX(fewest->nodes, 1)); nodes > 0;
	     nodes = job_layouts_next(&fewest->layouts, nodes)) {
		struct resource_set named, node_named;
		const struct job_size size = job_size_with_nodes(fewest, nodes, &named);
		const struct job_size node_size = job_size_per_node(&size, &node_named);

		if (count_suitable(req, &node_size, &unsuitable) == nodes)
			return true;
	}
	return false;
}

void size_warning_describe(const struct worker_table *table,
			   const struct placement_requirements *req, char out[PLACEMENT_REASON_MAX])
{
	const struct job_size *size = &req->need.size;
	const uint32_t needed = MAX(size->nodes, 1);
	const struct worker_entry *unsuitable = NULL;

	if (size->nodes == 0 && !job_size_any(size) && !req->skips_gpu_only)
		return;
	worker_group_refresh(table, req->group);
	const uint32_t suitable = count_suitable(req, size, &unsuitable);

	if (suitable == needed || (suitable == 0 && !unsuitable) || fits_on_more_nodes(req))
		return;
	snprintf(out, PLACEMENT_REASON_MAX, "the job waits until more workers join: ");
	if (suitable == 0 && is_kept_from(unsuitable, req))
		text_append(out, PLACEMENT_REASON_MAX, "no eligible worker can run it");
	else if (suitable == 0)
		text_append(out, PLACEMENT_REASON_MAX, "no eligible worker is large enough");
	else
		text_append(out, PLACEMENT_REASON_MAX, "it needs %u, and only %u can run it",
			    needed, suitable);
	if (unsuitable)
		append_shortage(unsuitable, req, out);
}
