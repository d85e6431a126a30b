/* job_cell() in job_rows.c assigns them to the columns. */
#include "sched/director/rpc/array_cells.h"

#include <inttypes.h>
#include <stdlib.h>

#include "core/base/grow.h"
#include "core/base/u32_order.h"
#include "sched/director/control/context.h"
#include "sched/shared/api/job_columns.h"
#include "sched/shared/job/arrays/columns.h"

struct listing_cell array_cells_text(struct buffer *scratch, const struct director *d,
				     const struct job_entry *entry, const struct job *job,
				     bool is_detail)
{
	char progress[REASON_TEXT_MAX];

	if (job_is_element(job))
		return cell_format(scratch, "%s.%u", id_text(job->array_id).s, job->array_index);
	if (!job_is_array(job))
		return cell_nil();
	const char *text = arrays_progress_text(d, entry, job, progress);

	return is_detail ? cell_format(scratch, "%s: %.100s", job_array_text(&job->spec.array).s,
				       text)
			 : cell_text(scratch, text);
}

struct listing_cell array_cells_indexes(struct buffer *scratch, const struct job_array *array)
{
	if (array->step == 0 || job_array_format(array, scratch) != OK)
		return cell_nil();
	return cell_text(scratch, "");
}

struct listing_cell array_cells_number(const struct job *job, uint32_t value)
{
	return cell_if(job_is_array(job), cell_number(value));
}

struct listing_cell array_cells_values(struct buffer *scratch, const struct job_spec *spec,
				       bool as_list)
{
	AUTO_BUFFER pair = BUFFER_INIT(FRAME_MAX);
	struct listing_cell cell = cell_list();
	struct columns columns;

	columns_of_element(spec, &columns);
	for (uint32_t i = 0; i < columns.count; i++) {
		buffer_clear(&pair);
		cell_bytes(&pair, columns.names[i]);
		cell_append(&pair, "=", columns.values[i]);
		if (as_list)
			cell_list_add_text(scratch, &cell, buffer_bytes(&pair));
		else
			cell = cell_append(scratch, " ", buffer_bytes(&pair));
	}
	return cell_if(columns.count > 0, cell);
}

/* --- Failed elements --- */

static void add_failed(struct failed_indexes *failed, const struct array_state *array,
		       enum element_outcome outcome, bool with_cancelled)
{
	const struct job_entry *element = job_list_first(&array->ended[outcome]);
	uint32_t index;

	for (; element && failed->count < FAILED_INDEXES_MAX; element = job_list_next(element)) {
		if ((element->state == JOB_CANCELLED && !with_cancelled) ||
		    !job_array_element_index(array->job, &array->range, element->id, &index))
			continue;
		GROW(failed->items, failed->capacity, failed->count + 1, 64);
		failed->items[failed->count++] = index;
	}
	failed->has_more = failed->has_more || element;
}

struct failed_indexes array_cells_find_failed(const struct director *d,
					      const struct job_entry *entry, bool with_cancelled)
{
	const struct array_state *array = job_index_as_array(&d->jobs, entry);
	struct failed_indexes failed = {0};

	if (!array)
		return failed;
	failed.has_more = array->progress.failed > 0 || array->progress.rest_cancelled;
	add_failed(&failed, array, ELEMENT_FAILED, with_cancelled);
	if (with_cancelled)
		add_failed(&failed, array, ELEMENT_UNSTARTED, true);
	if (failed.count > 1)
		qsort(failed.items, failed.count, sizeof(*failed.items), u32_order);
	return failed;
}

struct listing_cell array_cells_failed_list(struct buffer *scratch,
					    const struct failed_indexes *failed)
{
	struct listing_cell list = cell_list();

	for (uint32_t i = 0; i < failed->count; i++)
		cell_list_add_number(scratch, &list, failed->items[i]);
	return list;
}

struct listing_cell array_cells_errored_list(struct buffer *scratch, const struct director *d,
					     const struct job_entry *entry, const struct job *job)
{
	if (!job_is_array(job))
		return cell_nil();
	const struct failed_indexes errored = array_cells_find_failed(d, entry, false);
	const struct listing_cell list = array_cells_failed_list(scratch, &errored);

	free(errored.items);
	return list;
}

struct listing_cell array_cells_failed_text(struct buffer *scratch,
					    const struct failed_indexes *failed, uint32_t step)
{
	const uint32_t *indexes = failed->items;

	for (uint32_t i = 0, last; i < failed->count; i = last + 1) {
		last = i;
		while (last + 1 < failed->count && indexes[last + 1] == indexes[last] + step)
			last++;
		cell_format(scratch, "%s%" PRIu32, i ? ", " : "", indexes[i]);
		if (last > i)
			cell_format(scratch, "-%" PRIu32, indexes[last]);
	}
	return failed->has_more ? cell_append(scratch, ", ", BYTES("…")) : cell_text(scratch, "");
}

/* --- Progress --- */

struct listing_cell array_cells_next_index(const struct director *d,
					   const struct array_state *array)
{
	if (!array)
		return cell_nil();
	return cell_number(array->pending_writes ? arrays_first_uncommitted(d, array)
						 : array->next_index);
}

struct listing_cell array_cells_out_of_turn(const struct director *d, const struct job_entry *entry,
					    const struct array_counts *counts)
{
	const struct array_state *array = job_index_as_array(&d->jobs, entry);

	if (!array)
		return cell_nil();
	const uint32_t started = counts->total - counts->waiting - counts->unreached;
	uint32_t first = (uint32_t)array_cells_next_index(d, array).number;

	if (first > array->range.last && !job_array_at(&array->range, started, &first))
		return cell_number(0);
	return cell_number(arrays_count_ended_from(d, array, first));
}
