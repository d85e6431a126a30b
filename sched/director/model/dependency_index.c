/* The dependency graph: two search trees, of dependents and prerequisites, joined by edges. */
#include "sched/director/model/dependency_index.h"

#include <search.h>
#include <stddef.h>
#include <stdlib.h>

#include "core/base/must.h"
#include "sched/shared/proto/files/job_inputs.h"

static_assert(offsetof(struct dependent, job) == 0, "id_compare reads the first field");
static_assert(offsetof(struct prerequisite, job) == 0, "id_compare reads the first field");

static void *tree_find(void *const *root, struct id id)
{
	void *const *found = tfind(&id, root, id_compare);

	return found ? *found : NULL;
}

static void tree_insert(void **root, void *item)
{
	void *added = tsearch(item, root, id_compare);

	must(added && *(void **)added == item);
}

static void mark_dirty(struct dependency_index *index, struct dependent *dependent)
{
	if (!dependent->dirty)
		TAILQ_INSERT_TAIL(&index->dirty, dependent, dirty_link);
	dependent->dirty = true;
}

static void add_edge(struct dependency_index *index, struct dependent *dependent, struct id job,
		     enum dependency_condition condition)
{
	struct dependency_edge *edge = &dependent->edges[dependent->edge_count++];
	struct prerequisite *prerequisite = tree_find(&index->prerequisites, job);

	if (!prerequisite) {
		prerequisite = must_malloc(sizeof(*prerequisite));
		*prerequisite = (struct prerequisite){.job = job};
		TAILQ_INIT(&prerequisite->edges);
		tree_insert(&index->prerequisites, prerequisite);
		LIST_INSERT_HEAD(&index->prerequisite_list, prerequisite, link);
	}
	*edge = (struct dependency_edge){
		.dependent = dependent, .prerequisite = prerequisite, .condition = condition};
	TAILQ_INSERT_TAIL(&prerequisite->edges, edge, link);
}

static void remove_edge(struct dependency_index *index, struct dependency_edge *edge)
{
	struct prerequisite *prerequisite = edge->prerequisite;

	TAILQ_REMOVE(&prerequisite->edges, edge, link);
	if (!TAILQ_EMPTY(&prerequisite->edges))
		return;
	tdelete(prerequisite, &index->prerequisites, id_compare);
	LIST_REMOVE(prerequisite, link);
	free(prerequisite);
}

static void remove_dependent(struct dependency_index *index, struct dependent *dependent)
{
	if (dependent->dirty)
		TAILQ_REMOVE(&index->dirty, dependent, dirty_link);
	while (dependent->edge_count > 0)
		remove_edge(index, &dependent->edges[--dependent->edge_count]);
	tdelete(dependent, &index->dependents, id_compare);
	free(dependent);
	index->count--;
}

void dependency_index_set(struct dependency_index *index, struct id job, struct bytes dependencies)
{
	struct dependent *dependent = tree_find(&index->dependents, job);
	struct dependency_reader reader = dependencies_read(dependencies);
	const uint32_t count = reader.left;
	struct job_dependency dependency;

	if (dependent)
		remove_dependent(index, dependent);
	if (count == 0)
		return;
	dependent = must_malloc(sizeof(*dependent) + count * sizeof(dependent->edges[0]));
	*dependent = (struct dependent){.job = job};
	while (dependencies_next(&reader, &dependency)) {
		struct id prerequisite;

		if (id_parse(dependency.job, &prerequisite) == OK)
			add_edge(index, dependent, prerequisite, dependency.condition);
	}
	tree_insert(&index->dependents, dependent);
	index->count++;
	mark_dirty(index, dependent);
}

void dependency_index_set_inputs(struct dependency_index *index, const struct job *job)
{
	struct bytes text = job->spec.exec_options.files.inputs.text;
	const bool may_run = !job_state_is_ended(job->state) || job->state == JOB_FAILED ||
			     job->state == JOB_ABORTED;
	struct dependency_list list = {0};
	AUTO_BUFFER encoded = BUFFER_INIT(JOB_RECORD_MAX);

	for (struct job_input input; may_run && job_inputs_next(&text, &input);)
		(void)!dependency_list_add(&list, bytes_str(input.job), DEPENDENCY_ENDED);
	must_ok(dependencies_encode(list.items, list.count, &encoded));
	dependency_index_set(index, job->id, buffer_bytes(&encoded));
	dependency_list_fini(&list);
}

void dependency_index_job_ended(struct dependency_index *index, struct id job)
{
	const struct prerequisite *prerequisite = tree_find(&index->prerequisites, job);
	struct dependency_edge *edge;

	if (!prerequisite)
		return;
	TAILQ_FOREACH (edge, &prerequisite->edges, link) {
		if (!edge->counted && edge->dependent->ends_awaited > 0)
			edge->dependent->ends_awaited--;
		edge->counted = true;
		if (edge->dependent->ends_awaited == 0)
			mark_dirty(index, edge->dependent);
	}
}

void dependency_index_mark_dependents(struct dependency_index *index, struct id job,
				      enum dependency_condition condition)
{
	const struct prerequisite *prerequisite = tree_find(&index->prerequisites, job);
	const struct dependency_edge *edge;

	if (!prerequisite)
		return;
	TAILQ_FOREACH (edge, &prerequisite->edges, link)
		if (edge->condition == condition)
			mark_dirty(index, edge->dependent);
}

const struct dependency_edge *dependency_index_first_edge(const struct dependency_index *index,
							  struct id job)
{
	const struct prerequisite *prerequisite = tree_find(&index->prerequisites, job);

	return prerequisite ? TAILQ_FIRST(&prerequisite->edges) : NULL;
}

void dependency_index_mark_elements(struct dependency_index *index, struct id array,
				    const struct job_array *range)
{
	const struct prerequisite *prerequisite;
	const struct dependency_edge *edge;
	uint32_t element;

	LIST_FOREACH (prerequisite, &index->prerequisite_list, link) {
		if (!job_array_element_index(array, range, prerequisite->job, &element))
			continue;
		TAILQ_FOREACH (edge, &prerequisite->edges, link)
			mark_dirty(index, edge->dependent);
	}
}

void dependency_index_await(struct dependency_index *index, struct id job, uint32_t count)
{
	struct dependent *dependent = tree_find(&index->dependents, job);

	must(dependent);
	dependent->ends_awaited = count;
	for (uint32_t i = 0; i < dependent->edge_count; i++)
		dependent->edges[i].counted = false;
}

void dependency_index_mark_dirty(struct dependency_index *index, struct id job)
{
	struct dependent *dependent = tree_find(&index->dependents, job);

	if (dependent)
		mark_dirty(index, dependent);
}

struct dependent *dependency_index_find(const struct dependency_index *index, struct id job)
{
	return tree_find(&index->dependents, job);
}

bool dependency_index_has_dependents(const struct dependency_index *index, struct id job)
{
	return tree_find(&index->prerequisites, job) != NULL;
}

bool dependency_index_pop_dirty(struct dependency_index *index, struct id *job)
{
	struct dependent *first = TAILQ_FIRST(&index->dirty);

	if (!first)
		return false;
	TAILQ_REMOVE(&index->dirty, first, dirty_link);
	first->dirty = false;
	*job = first->job;
	return true;
}

void dependency_index_init(struct dependency_index *index)
{
	*index = (struct dependency_index){0};
	TAILQ_INIT(&index->dirty);
}

void dependency_index_fini(struct dependency_index *index)
{
	while (index->dependents)
		remove_dependent(index, *(struct dependent **)index->dependents);
	must(!index->prerequisites);
	must(index->count == 0);
}
