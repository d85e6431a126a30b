/* Walks the inputs of a job, their elements, and the copies of their archives. */
#include "sched/shared/job/records/input_list.h"

#include "sched/shared/job/records/codec.h"

static void skip_inputs(struct bytes *text, uint32_t count)
{
	for (; count > 0 && text->len > 0; count--)
		(void)bytes_split(*text, '\n', text);
}

struct input_list input_list_open(const struct kv *map, struct bytes text, struct input_cursor from)
{
	skip_inputs(&text, from.input);
	return (struct input_list){.map = map, .rest = text, .cursor = from};
}

/* Whether the step's archive also stands for the results of other steps in its directory. */
static bool holds_other_results(const struct job *job, uint32_t step)
{
	if (job_step_has_own_placement(job, step))
		return false;
	for (uint32_t i = 0; i < job_spec_step_count(&job->spec); i++)
		if (i != step && !job_step_has_own_placement(job, i) &&
		    step_results_at(job->step_results, i).state == STEP_SUCCEEDED)
			return true;
	return false;
}

static void add_source(const struct input_list *list, const struct job *job,
		       const struct result_source *source, struct input_group *group)
{
	struct result_copy copy = {.state = COPY_PENDING};

	(void)result_copy_find(list->map, source->attempt, &copy);
	if (copy.state == COPY_LOST && copy.blob.size == 0 && !source->succeeded &&
	    !holds_other_results(job, source->attempt.step))
		return; /* a skipped step that saved nothing */
	const enum copy_state state = copy.needed ? copy.state : COPY_PENDING;

	if (group->state != COPY_PENDING && (state == COPY_PENDING || state > group->state)) {
		group->state = state;
		group->worker = source->worker;
	}
	group->entries[group->count++] = (struct input_entry){
		list->cursor.input, group->index, source->attempt, source->worker, copy.blob};
}

static void find_skipped_steps(const struct job *job, struct input_group *group)
{
	for (uint32_t i = 0; i < job_spec_step_count(&job->spec); i++) {
		if (step_results_at(job->step_results, i).state != STEP_SKIPPED)
			continue;
		if (group->skipped_count == 0)
			job_step_label(job, i, group->first_skipped);
		group->skipped_count++;
	}
}

static void fill_group(const struct input_list *list, struct id id, struct input_group *group)
{
	struct result_source sources[STEPS_MAX];
	struct job job;
	const uint32_t count =
		job_record_read(list->map, id, &job) ? result_sources_list(&job, sources) : 0;

	group->count = 0;
	group->state = COPY_REPLICATED;
	group->worker = id_none;
	for (uint32_t i = 0; i < count; i++)
		add_source(list, &job, &sources[i], group);
	group->skipped_count = 0;
	if (group->count == 0)
		group->state = COPY_LOST;
	else
		find_skipped_steps(&job, group);
}

static bool begin_input(struct input_list *list)
{
	struct job_input input;
	struct job job;

	if (!job_inputs_next(&list->rest, &input))
		return false;
	list->input = job_input_id(&input);
	list->range = (struct job_array){0};
	if (job_record_read(list->map, list->input, &job))
		list->range = job.spec.array;
	if (list->range.step > 0 && !job_array_contains(&list->range, list->cursor.index))
		list->cursor.index = list->range.first;
	return true;
}

bool input_list_next(struct input_list *list, struct input_group *out)
{
	if (id_is_none(list->input) && !begin_input(list))
		return false;
	const bool is_array = list->range.step > 0;

	out->input = list->input;
	out->index = is_array ? list->cursor.index : INPUT_NO_INDEX;
	fill_group(list, is_array ? job_array_element_id(list->input, out->index) : list->input,
		   out);
	if (is_array)
		list->cursor.index = job_array_next(&list->range, out->index);
	if (!is_array || list->cursor.index > list->range.last) {
		list->input = id_none;
		list->cursor = (struct input_cursor){.input = list->cursor.input + 1};
	}
	return true;
}

bool input_list_covers(struct bytes text, const struct input_entry *entry)
{
	struct job_input input;

	skip_inputs(&text, entry->input);
	if (!job_inputs_next(&text, &input))
		return false;
	const struct id id = job_input_id(&input);

	return id_equal(entry->attempt.job, entry->index == INPUT_NO_INDEX
						    ? id
						    : job_array_element_id(id, entry->index));
}
