/* Subtracts the rows of an array's elements from its range. */
#include "cli/slurm/listings/array_rest.h"

#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#include "cli/client/arguments.h"
#include "cli/slurm/cluster.h"
#include "core/base/grow.h"
#include "core/base/u32_order.h"
#include "sched/shared/proto/wait_cause.h"

#define LISTED_INDEXES_MAX 10u /* more are written as FIRST-LAST:STEP */

void array_rest_init(struct array_rest *rest, const struct listed_row *array)
{
	const struct slurm_row row = array->row;

	*rest = (struct array_rest){
		.job = slurm_row_read(row, NULL),
		.range = {.first = (uint32_t)slurm_row_number(row, JOB_COLUMN_ARRAY_FIRST),
			  .last = (uint32_t)slurm_row_number(row, JOB_COLUMN_ARRAY_LAST),
			  .step = (uint32_t)slurm_row_number(row, JOB_COLUMN_ARRAY_STEP),
			  .max_parallel = (uint32_t)slurm_row_number(row, JOB_COLUMN_MAX_PARALLEL)},
		.next_index = (uint32_t)slurm_row_number(row, JOB_COLUMN_ARRAY_NEXT),
		.is_cancelled = slurm_row_number(row, JOB_COLUMN_REST_CANCELLED),
		.may_be_cancelled = array->is_from_previous_release &&
				    slurm_row_number(row, JOB_COLUMN_ARRAY_CANCELLED) > 0};
	if (array->indexes.len > 0)
		(void)job_array_parse_list(array->indexes, &rest->range_storage, &rest->range);
	rest->is_throttled =
		rest->range.max_parallel > 0 &&
		slurm_row_number(row, JOB_COLUMN_ARRAY_RUNNING) >= rest->range.max_parallel;
}

void array_rest_fini(struct array_rest *rest)
{
	buffer_fini(&rest->range_storage);
	free(rest->later);
	*rest = (struct array_rest){0};
}

bool array_rest_takes_row(struct array_rest *rest, const struct listed_row *row)
{
	if (row->array_number == 0 || row->array_number != rest->job.number)
		return false;
	const uint32_t index = (uint32_t)slurm_row_number(row->row, JOB_COLUMN_ARRAY_INDEX);

	/* An id may name an element again. */
	if (index < rest->following_index && !row->is_from_previous_release)
		return false;
	rest->following_index = index + 1;
	if (index < rest->next_index) {
		rest->earlier_count++;
	} else {
		GROW(rest->later, rest->later_capacity, rest->later_count + 1, 16);
		rest->later[rest->later_count++] = index;
	}
	return true;
}

bool array_rest_has_row(const struct array_rest *rest, uint32_t index)
{
	return rest->later_count > 0 &&
	       bsearch(&index, rest->later, rest->later_count, sizeof(*rest->later), u32_order);
}

/* UPGRADE_FROM(0.6.0): remove this with may_be_cancelled. */
static bool is_element_unmet(uint32_t array_number, uint32_t index)
{
	const char *reference = slurm_printf("n%u.%u", array_number, index);
	AUTO_LISTED_JOBS detail = {0};

	return slurm_read_table(RPC_JOB, ARGUMENTS(job_request_encode, reference), &detail.table) &&
	       wait_cause_parse(slurm_row_text((struct slurm_row){&detail, 0},
					       JOB_COLUMN_WAIT_CAUSE)) == WAIT_CAUSE_UNMET_ELEMENT;
}

void array_rest_finish(struct array_rest *rest)
{
	if (rest->later_count > 1)
		qsort(rest->later, rest->later_count, sizeof(*rest->later), u32_order);
	for (; array_rest_has_row(rest, rest->next_index); rest->earlier_count++)
		rest->next_index = job_array_next(&rest->range, rest->next_index);
	if (rest->may_be_cancelled && rest->job.state < SLURM_COMPLETING &&
	    rest->next_index <= rest->range.last)
		rest->is_cancelled = is_element_unmet(rest->job.number, rest->next_index);
}

bool array_rest_describe(const struct array_rest *rest, struct slurm_job *out)
{
	/* Under aftercorr, the rest of an array can be cancelled while other elements go on. */
	const bool is_cancelled = rest->is_cancelled || rest->job.state >= SLURM_COMPLETING;

	*out = rest->job;
	out->array_number = out->number;
	out->is_unstarted = true;
	out->state = is_cancelled ? SLURM_CANCELLED : SLURM_PENDING;
	out->started_us = out->exit_code = out->signal = 0;
	if (!is_cancelled && strcmp(out->reason, "None") == 0)
		out->reason = rest->is_throttled ? "JobArrayTaskLimit" : "Resources";
	return rest->next_index <= rest->range.last;
}

static void fold_indexes(struct words *parts, const struct job_array *range, uint32_t first,
			 uint32_t last)
{
	if (first == last ||
	    (range->step > 1 && (last - first) / range->step < LISTED_INDEXES_MAX)) {
		for (uint32_t index = first; index <= last; index += range->step)
			words_add(parts, slurm_decimal(index));
		return;
	}
	if (range->runs.len == 0)
		words_add(parts, slurm_printf(range->step > 1 ? "%u-%u:%u" : "%u-%u", first, last,
					      range->step));
	for (size_t offset = 0; offset < range->runs.len; offset += ARRAY_RUN_SIZE) {
		const uint32_t low = MAX(first, get_u32(range->runs.data + offset)),
			       high = MIN(last, get_u32(range->runs.data + offset + 4));

		if (low <= high)
			words_add(parts, low < high ? slurm_printf("%u-%u", low, high)
						    : slurm_decimal(low));
	}
}

const char *array_rest_folded_indexes(const struct array_rest *rest)
{
	const struct job_array *range = &rest->range;
	uint32_t first = rest->next_index;
	struct words parts = {0};

	for (uint32_t i = 0; i < rest->later_count; i++) {
		const uint32_t gap = rest->later[i];

		if (gap > first)
			fold_indexes(&parts, range, first, gap - range->step);
		first = MAX(first, job_array_next(range, gap));
	}
	if (first <= range->last)
		fold_indexes(&parts, range, first, range->last);
	return slurm_printf("%s%s", words_join(&parts, ","),
			    range->max_parallel ? slurm_printf("%%%u", range->max_parallel) : "");
}

uint32_t array_rest_count_forgotten(const struct array_rest *rest)
{
	const struct job_array *range = &rest->range;
	const uint32_t recorded = rest->next_index > range->last
					  ? job_array_count(range)
					  : job_array_position(range, rest->next_index);

	return recorded - MIN(rest->earlier_count, recorded);
}
