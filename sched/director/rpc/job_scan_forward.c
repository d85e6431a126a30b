/* The forward scan of a job listing. */
#include "sched/director/rpc/job_scan_forward.h"

#include <stdio.h>
#include <stdlib.h>

#include "core/base/grow.h"
#include "core/base/u32_order.h"
#include "sched/director/control/context.h"
#include "sched/director/control/jobs/job_lookup.h"
#include "sched/director/rpc/array_cells.h"

/* The numbers are big-endian. */
struct forward_key {
	uint64_t place; /* the time of submission, or the position in `jobs` from 1 */
	struct id id;
	uint32_t
		element; /* 0 for the job itself, then an index plus 1, and finally PAST_ELEMENTS */
	uint32_t next_index; /* of an array, as in its row; NO_ELEMENT if it had no row */
};

#define PAST_ELEMENTS UINT32_MAX

struct scan {
	struct director *d;
	struct job_scan *base;
	struct job_filter *filter; /* that of `base` */
	struct forward_key key;
};

/* --- The elements of an expanded array --- */

/* A page cannot hold more. */
#define PAGE_ELEMENTS_MAX JOB_LISTING_ROWS_MAX
/* With this many indexes for each record, a walk still fills its pages. */
#define WALKED_PER_RECORD_MAX 8u

/* The lowest indexes after the cursor. An array keeps its records by state, and walking through its
 * indexes would cost as much for a few records as for a million. */
struct candidates {
	uint32_t *indexes;
	uint32_t count, capacity;
	uint32_t end; /* those from here on have been dropped; NO_ELEMENT if none has */
};

static void keep_lowest(struct candidates *found)
{
	if (found->count > 1)
		qsort(found->indexes, found->count, sizeof(*found->indexes), u32_order);
	if (found->count <= PAGE_ELEMENTS_MAX)
		return;
	found->end = found->indexes[PAGE_ELEMENTS_MAX];
	found->count = PAGE_ELEMENTS_MAX;
}

static bool lists_in_any_state(const struct scan *scan, uint32_t index)
{
	return scan->filter->lists_ended || index >= be32toh(scan->key.next_index);
}

static void add_candidates(const struct scan *scan, const struct array_state *array,
			   const struct job_list *list, struct candidates *found)
{
	const bool depends_on_state = !lists_in_any_state(scan, array->highest_index);
	uint32_t index;

	for (const struct job_entry *entry = job_list_first(list); entry;
	     entry = job_list_next(entry)) {
		if ((depends_on_state && !job_filter_may_match_state(scan->filter, entry)) ||
		    !job_array_element_index(array->job, &array->range, entry->id, &index) ||
		    index < be32toh(scan->key.element) || index >= found->end ||
		    !(lists_in_any_state(scan, index) ||
		      job_filter_may_match_state(scan->filter, entry)))
			continue;
		GROW(found->indexes, found->capacity, found->count + 1, 16);
		found->indexes[found->count++] = index;
		if (found->count == 2 * PAGE_ELEMENTS_MAX)
			keep_lowest(found);
	}
}

static void offer_element(struct scan *scan, const struct array_state *array, uint32_t index,
			  struct job_view *view)
{
	const struct job_entry *entry =
		job_index_find(&scan->d->jobs, job_array_element_id(array->job, index));
	bool is_match = entry && job_view_read(scan->d, entry, NO_ELEMENT, view) &&
			!job_view_is_derived(view);

	if (is_match) {
		job_filter_present(scan->filter, view);
		is_match = lists_in_any_state(scan, index) ||
			   job_filter_matches_state(scan->filter, view);
	}
	scan->key.element = htobe32(index + 1);
	job_scan_offer(scan->base, is_match ? view : NULL);
}

/* Finds the elements through the array's lists. Returns whether it has reached the last one. */
static bool search_lists(struct scan *scan, const struct array_state *array,
			 const struct job_list *const *lists, size_t list_count)
{
	struct candidates found = {.end = NO_ELEMENT};
	AUTO_JOB_VIEW view = {0};

	for (size_t i = 0; i < list_count; i++)
		add_candidates(scan, array, lists[i], &found);
	keep_lowest(&found);
	for (uint32_t i = 0; i < found.count && job_scan_may_continue(scan->base); i++)
		offer_element(scan, array, found.indexes[i], &view);
	free(found.indexes);
	return found.end == NO_ELEMENT;
}

static void walk_indexes(struct scan *scan, const struct array_state *array, uint32_t index)
{
	AUTO_JOB_VIEW view = {0};

	for (; index <= array->highest_index && job_scan_may_continue(scan->base);
	     index = job_array_next(&array->range, index))
		offer_element(scan, array, index, &view);
}

/* A search of the lists costs each page as much as all records. If there are many, and they are close
 * together after the cursor, a walk costs only as much as its own page. */
static bool should_walk(const struct scan *scan, const struct array_state *array, uint32_t last,
			size_t record_count)
{
	const struct job_array *range = &array->range;

	if (!lists_in_any_state(scan, last) || record_count <= PAGE_ELEMENTS_MAX ||
	    !job_array_contains(range, last) || last > array->highest_index)
		return false;
	return job_array_position(range, array->highest_index) - job_array_position(range, last) <=
	       record_count * WALKED_PER_RECORD_MAX;
}

/* Continues after the cursor, which is at the array or one of its elements. */
static void scan_elements(struct scan *scan, const struct array_state *array)
{
	const struct job_list *const lists[] = {&array->ended[ELEMENT_SUCCEEDED],
						&array->ended[ELEMENT_FAILED],
						&array->ended[ELEMENT_UNSTARTED],
						&array->active,
						&array->to_retry,
						&array->ready,
						&array->changed,
						&array->blocked};
	const size_t list_count = sizeof(lists) / sizeof(*lists);
	const bool has_begun = scan->key.element != 0;
	const uint32_t last = has_begun ? be32toh(scan->key.element) - 1 : array->range.first;
	const size_t record_count = array_state_count_records(array);
	bool is_complete = true;

	static_assert(ELEMENT_OUTCOME_COUNT == 3, "every list must be above");
	if (should_walk(scan, array, last, record_count)) {
		walk_indexes(scan, array, has_begun ? job_array_next(&array->range, last) : last);
	} else {
		is_complete = search_lists(scan, array, lists, list_count);
		scan->filter->cost +=
			record_count; /* only now, so that every page makes progress */
	}
	if (listing_page_has_ended(scan->base->page))
		return;
	if (!is_complete) {
		listing_page_end(scan->base->page);
		return;
	}
	scan->key.element = htobe32(PAST_ELEMENTS);
	job_scan_offer(scan->base, NULL);
}

/* --- Oldest first, or as named --- */

static void move_to(struct scan *scan, uint64_t place, struct id id)
{
	scan->key = (struct forward_key){htobe64(place), id, htobe32(PAST_ELEMENTS), 0};
}

static void offer_array(struct scan *scan, const struct array_state *array,
			const struct job_view *view)
{
	const bool has_row = scan->filter->lists_unassigned;

	scan->key.element = 0;
	scan->key.next_index = htobe32(
		has_row ? (uint32_t)array_cells_next_index(scan->d, array).number : NO_ELEMENT);
	job_scan_offer(scan->base, has_row ? view : NULL);
	if (!listing_page_has_ended(scan->base->page))
		scan_elements(scan, array);
}

static void offer_if_matching(struct scan *scan, struct job_view *view)
{
	const struct array_state *array = scan->filter->args->expands_arrays
						  ? job_index_as_array(&scan->d->jobs, view->entry)
						  : NULL;

	job_filter_present(scan->filter, view);
	if (!job_filter_matches_except_state(scan->filter, view) ||
	    !(array || job_filter_matches_state(scan->filter, view)))
		job_scan_offer(scan->base, NULL);
	else if (array)
		offer_array(scan, array, view);
	else
		job_scan_offer(scan->base, view);
}

static bool may_expand(const struct scan *scan, const struct job_entry *entry)
{
	const struct array_state *array = job_index_as_array(&scan->d->jobs, entry);

	if (!array || scan->filter->lists_ended)
		return true;
	return (!entry->ended || entry->pending_token) &&
	       (scan->filter->lists_unassigned || array->active.count > 0 ||
		array->pending_writes > 0);
}

static void scan_oldest_first(struct scan *scan)
{
	const struct listing_query *query = scan->filter->query;
	const struct job_order *order = &scan->d->jobs.order;
	const struct forward_key last = scan->key;
	AUTO_JOB_VIEW view = {0};

	for (uint32_t i = last.place ? job_order_rank(order, be64toh(last.place), last.id)
				     : job_order_rank(order, query->since_us, id_none);
	     i < order->count; i++) {
		const struct job_entry *entry = order->slots[i].entry;

		if (!entry || id_equal(entry->id, last.id))
			continue;
		if (!listing_query_matches_time(query, entry->submitted_us) ||
		    !job_scan_may_continue(scan->base))
			return;
		move_to(scan, entry->submitted_us, entry->id);
		if (job_filter_may_match(scan->filter, entry) && may_expand(scan, entry) &&
		    job_filter_matches_results(scan->filter, entry) &&
		    job_view_read(scan->d, entry, NO_ELEMENT, &view))
			offer_if_matching(scan, &view);
		else
			job_scan_offer(scan->base, NULL);
	}
}

/* Returns false if the request has been refused. */
static bool offer_named(struct scan *scan, uint64_t place, struct bytes item,
			const struct reply_target *reply)
{
	const struct listing_query *query = scan->filter->query;
	char reference[JOB_REF_LEN + 2]; /* so that a longer one stays too long */
	const uint64_t searched_before = scan->d->searched_count;
	AUTO_JOB_VIEW view = {0};

	snprintf(reference, sizeof(reference), "%.*s", BYTES_ARG(item));
	enum job_presence presence = JOB_IS_FOUND;

	if (scan->filter->args->skips_unknown)
		presence = job_lookup_number(scan->d, reference, &view);
	else if (!job_lookup_view(scan->d, reference, &view, reply))
		return false;
	const bool is_found = presence == JOB_IS_FOUND;

	if (presence == JOB_IS_FORGOTTEN_ELEMENT && scan->filter->lists_ended)
		scan->base->page->listing.forgotten_count++;
	scan->filter->cost += scan->d->searched_count - searched_before;
	if (!is_found || job_is_element(&view.job)) /* its number was looked for in every array */
		scan->filter->cost += scan->d->jobs.arrays.capacity / JOB_FILTER_RECORD_COST;
	move_to(scan, place, is_found ? view.job.id : id_none);
	if (is_found && listing_query_matches_time(query, view.job.submitted_us) &&
	    job_filter_matches_results(scan->filter, view.entry))
		offer_if_matching(scan, &view);
	else
		job_scan_offer(scan->base, NULL);
	return true;
}

static bool scan_named(struct scan *scan, const struct reply_target *reply)
{
	const uint64_t last_place = be64toh(scan->key.place);
	struct bytes jobs = scan->filter->args->jobs, item;

	for (uint64_t place = 1; job_filter_take_item(&jobs, &item); place++) {
		if (place <= last_place)
			continue;
		if (!job_scan_may_continue(scan->base))
			break;
		if (!offer_named(scan, place, item, reply))
			return false;
	}
	return true;
}

bool job_scan_forward(struct director *d, struct job_scan *base, const struct reply_target *reply)
{
	const struct job_list_request *args = base->filter.args;
	struct scan scan = {.d = d, .base = base, .filter = &base->filter};

	if (!job_scan_begin(d, base, &scan.key, sizeof(scan.key), reply))
		return false;
	const struct job_entry *last = job_index_find(&d->jobs, scan.key.id);
	const struct array_state *array = last ? job_index_as_array(&d->jobs, last) : NULL;

	if (array && args->expands_arrays && scan.key.element != htobe32(PAST_ELEMENTS))
		scan_elements(&scan, array);
	if (args->jobs.len > 0)
		return scan_named(&scan, reply);
	scan_oldest_first(&scan);
	return true;
}
