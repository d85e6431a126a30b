/* Derives array elements from their array's record. elements.h has the rule. */
#include "sched/director/control/arrays/elements.h"

#include <inttypes.h>
#include <stdio.h>

#include "core/base/must.h"
#include "sched/director/control/arrays/line_records.h"
#include "sched/director/control/context.h"
#include "sched/director/control/txn.h"
#include "sched/shared/job/launch.h"
#include "sched/shared/proto/end_reason.h"
#include "sched/shared/proto/wait_cause.h"

/* --- Prerequisites --- */

/* Pruned elements are only counted, so their result is known only if all have succeeded. */
static bool is_known_success(const struct director *d, const struct array_state *array,
			     uint32_t index)
{
	const struct job_entry *entry =
		job_index_find(&d->jobs, job_array_element_id(array->job, index));

	if (entry) /* an element cannot be kept or archived; a pending change is its deletion */
		return entry->state == JOB_DONE && (job_entry_is_committed(entry) ||
						    entry->pending_token == array->prune_token);
	return index < array->progress.next_index && array->progress.failed == 0;
}

void elements_list_prerequisites(const struct director *d, const struct job *array, uint32_t index,
				 struct dependency_list *out)
{
	struct dependency_reader reader = dependencies_read(array->spec.dependencies);
	struct job_dependency dependency;
	struct id id;

	while (reader.left <= DEPENDENCY_SHORT_LIST_MAX &&
	       dependencies_next(&reader, &dependency)) {
		if (dependency.condition != DEPENDENCY_CORRESPONDING)
			continue;
		must_ok(id_parse(dependency.job, &id));
		const struct job_entry *entry = job_index_find(&d->jobs, id);
		const struct array_state *other =
			entry ? job_index_as_array(&d->jobs, entry) : NULL;

		if (other && job_array_contains(&other->range, index)) {
			if (is_known_success(d, other, index))
				continue;
			id_format(job_array_element_id(id, index), dependency.job);
		}
		dependency.condition = DEPENDENCY_SUCCEEDED;
		dependency_list_append(out, &dependency);
	}
}

static struct bytes element_dependencies(const struct director *d, const struct job *array,
					 uint32_t index, struct buffer *scratch)
{
	struct dependency_list list = {0};

	elements_list_prerequisites(d, array, index, &list);
	must_ok(dependencies_encode(list.items, list.count, scratch));
	dependency_list_fini(&list);
	return buffer_bytes(scratch);
}

/* --- Deriving --- */

/* The element's environment, after WITAN_LINE if there is a line, WITAN_ARRAY and WITAN_INDEX. */
static struct bytes element_environment(const struct job *element, struct bytes line,
					struct buffer *scratch)
{
	struct launch_variables added = {.count = 0};

	if (line.len > 0)
		launch_add(&added, LINE_VARIABLE "%.*s", BYTES_ARG(line));
	launch_add(&added, "WITAN_ARRAY=%s", id_text(element->array_id).s);
	launch_add(&added, "WITAN_INDEX=%" PRIu32, element->array_index);
	return launch_environment(element, &added, scratch);
}

bool elements_are_cancelled(const struct job *array)
{
	return array->progress.cancelled || array->progress.rest_cancelled ||
	       (job_state_is_ended(array->state) && array->state != JOB_FAILED);
}

static void cancel_with_array(struct job *element, const struct job *array)
{
	if (array->progress.rest_cancelled)
		job_cancel_for(element, END_REASON_UNMET_ELEMENT,
			       "the prerequisite's element of this index did not succeed",
			       array->ended_us);
	else if (end_reason_is_unmet_dependency(array->end_reason))
		job_cancel_for(element, array->end_reason, array->reason, array->ended_us);
	else
		job_cancel(element,
			   array->state == JOB_DONE ? "its array was archived"
						    : "its array was cancelled",
			   array->ended_us);
}

void job_view_fini(struct job_view *view)
{
	buffer_fini(&view->env);
	buffer_fini(&view->dependencies);
	row_storage_fini(&view->row);
}

void elements_derive(const struct director *d, const struct array_state *elements,
		     const struct job *array, uint32_t index, struct job_view *view)
{
	struct job *job = &view->job;
	struct bytes line = {0};
	const char *problem = NULL;

	job_view_fini(view);
	buffer_init(&view->env, JOB_RECORD_MAX);
	buffer_init(&view->dependencies, JOB_RECORD_MAX);
	*job = (struct job){.id = job_array_element_id(array->id, index),
			    .state = JOB_PENDING,
			    .awaits_turn = true,
			    .uid = array->uid,
			    .submitted_us = array->submitted_us,
			    .spec = array->spec,
			    .array_id = array->id,
			    .array_index = index};
	memcpy(job->owner, array->owner, sizeof(job->owner));
	memcpy(job->account, array->account, sizeof(job->account));
	job->ready_us = array->ready_us ? array->ready_us : array->submitted_us;
	if (array->spec.lines.count > 0 && !line_records_find(d, elements->lines, index, &line)) {
		problem = "its line is missing from the cluster state";
	} else if (job->spec.columns.len > 0) {
		problem = columns_apply_row(&job->spec, line, &view->row);
		line.len = 0; /* a row has no WITAN_LINE */
	}
	job->spec.env = element_environment(job, line, &view->env);
	job->spec.array = (struct job_array){0};
	job->spec.lines = (struct job_lines){0};
	job->spec.inherited_env = (struct bytes){0}; /* assignments take the array's */
	job->spec.not_before_us = 0;
	job->spec.dependencies = element_dependencies(d, array, index, &view->dependencies);
	job->spec.keep = false;
	job->spec.max_failures = 0;
	if (elements_are_cancelled(array))
		cancel_with_array(job, array);
	else if (problem)
		job_cancel(job, problem, 0);
	view->stand_in = (struct job_entry){.id = job->id,
					    .state = job->state,
					    .ended = job_state_is_ended(job->state),
					    .element_wait = element_wait_of(job),
					    .submitted_us = job->submitted_us,
					    .ended_us = job->ended_us,
					    .array_slot = elements->entry->array_slot};
	view->entry = &view->stand_in;
}

void elements_inherit_limits(struct job *element, const struct job *array)
{
	element->spec.max_output = array->spec.max_output;
	if (array->spec.layouts.processes > 0) /* they depend on its layout */
		return;
	element->spec.exec_options.limits = array->spec.exec_options.limits;
	element->spec.reserved_cpu_percent = array->spec.reserved_cpu_percent;
}

void elements_inherit_settings(struct job *element, const struct job *array)
{
	if (!element->has_own_priority)
		element->spec.priority = array->spec.priority;
	if (!element->has_own_timeout)
		element->spec.timeout_ms = array->spec.timeout_ms;
	elements_inherit_limits(element, array);
}

struct job_entry *elements_add_entry(struct director *d, struct job *job)
{
	job->submitted_us = txn_stamp(d);
	if (job_state_is_ended(job->state))
		job->ended_us = txn_stamp(d);
	struct job before = *job;

	before.state = JOB_PENDING;
	before.awaits_turn = true;
	before.ended_us = 0;
	before.spec.dependencies = (struct bytes){0};
	return job_index_update(&d->jobs, &before);
}

const struct array_state *elements_find(const struct director *d, struct id id, uint32_t *index)
{
	for (uint32_t slot = 1; slot < d->jobs.arrays.capacity; slot++) {
		const struct array_state *array = d->jobs.arrays.slots[slot];

		if (array && array->entry && array->progress.next_index <= array->range.last &&
		    job_array_element_index(array->job, &array->range, id, index))
			return *index >= array->progress.next_index ? array : NULL;
	}
	return NULL;
}

static bool read_array(const struct director *d, const struct array_state *elements,
		       struct job *array)
{
	return elements && elements->entry && txn_read_job(d, elements->entry, array) == OK;
}

/* --- Views --- */

static bool derive_view(const struct director *d, const struct array_state *elements,
			uint32_t index, struct job_view *view)
{
	struct job array;

	if (!read_array(d, elements, &array))
		return false;
	elements_derive(d, elements, &array, index, view);
	return true;
}

bool job_view_read(const struct director *d, const struct job_entry *entry, uint32_t index,
		   struct job_view *view)
{
	const struct array_state *parent = job_index_parent_array(&d->jobs, entry);

	if (index != NO_ELEMENT)
		return derive_view(d, job_index_as_array(&d->jobs, entry), index, view);
	view->entry = entry;
	if (txn_read_job(d, entry, &view->job) == OK)
		return true;
	/* Its first record has yet to commit. */
	return parent && entry->pending_token &&
	       job_array_element_index(parent->job, &parent->range, entry->id, &index) &&
	       derive_view(d, parent, index, view);
}

bool job_view_find(const struct director *d, struct id id, struct job_view *view)
{
	const struct job_entry *entry = job_index_find(&d->jobs, id);
	uint32_t index;

	if (entry)
		return job_view_read(d, entry, NO_ELEMENT, view);
	const struct array_state *elements = elements_find(d, id, &index);

	return elements && derive_view(d, elements, index, view);
}

bool job_view_is_committed(const struct director *d, const struct job_view *view)
{
	if (!job_view_is_derived(view))
		return job_entry_is_committed(view->entry);
	return !job_index_find(&d->jobs, view->job.id) &&
	       job_entry_is_committed(job_index_parent_array(&d->jobs, view->entry)->entry);
}

bool elements_awaits_array(const struct director *d, const struct job_entry *entry)
{
	struct array_state *array = job_index_parent_array(&d->jobs, entry);
	const struct element_status status = {entry->state, entry->element_wait, entry->attempt,
					      entry->ended_us};

	return array && array->entry &&
	       (entry->element_wait != ELEMENT_NOT_WAITING ||
		array_state_list_for(array, status) == &array->to_retry);
}

static void present_array_state(struct job *job, const struct job *array)
{
	const struct id_text id = id_text(array->id);

	if (array->state == JOB_STOPPED) {
		job->state = JOB_STOPPED;
		job_explain(job, REASON_ARRAY_STOPPED "%.8s", id.s);
	} else if (array->state == JOB_FAILED) {
		job->state = JOB_STOPPED;
		job_explain(job, "its array has failed: witan job retry %.8s", id.s);
	} else if (array->state == JOB_PENDING || array->state == JOB_SCHEDULED) {
		job->state = array->state;
		job->due_us = array->due_us;
		job->spec.dependencies = array->spec.dependencies;
		job->spec.exec_options.files.inputs = array->spec.exec_options.files.inputs;
		job_copy_reason(job, array);
	} else {
		job->state = job->spec.dependencies.len > 0 ? JOB_PENDING : JOB_QUEUED;
	}
}

void job_view_present(const struct director *d, struct job_view *view)
{
	struct job *job = &view->job, array;

	if (!job_is_element(job) ||
	    !read_array(d, job_index_parent_array(&d->jobs, view->entry), &array))
		return;
	const bool is_retried = (job->state == JOB_FAILED || job->state == JOB_ABORTED) &&
				job->ended_us < array.progress.retried_us &&
				!array.progress.cancelled;

	if (!is_retried && !job->awaits_turn)
		return;
	if (is_retried || job->attempt == 0)
		elements_inherit_settings(job, &array);
	if (is_retried) {
		job_retry(job);
		job->real_end_us = 0;
	}
	if (job->state != JOB_STOPPED)
		present_array_state(job, &array);
}

struct job_name_text job_name_text(const struct job *job)
{
	struct job_name_text text;

	if (job_is_element(job))
		snprintf(text.s, sizeof(text.s), "%.8s.%" PRIu32, id_text(job->array_id).s,
			 job->array_index);
	else
		snprintf(text.s, sizeof(text.s), "%.8s", id_text(job->id).s);
	return text;
}
