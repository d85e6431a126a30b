/* The backward scan of a job listing. */
#include "sched/director/rpc/job_scan_backward.h"

#include "sched/director/control/context.h"
#include "sched/director/control/txn.h"

/* Every bit is inverted, so that the newest job has the lowest key. */
struct job_key {
	uint64_t submitted_us; /* big-endian */
	struct id id;
};

/* A listing of all elements has two parts: those that had a record when it began, newest first, and
 * then the others by index. So each appears once, even if it starts in between. */
struct element_key {
	uint64_t began_us;    /* the stamp then; big-endian like the rest */
	uint32_t first_index; /* the array's lowest index without a record then */
	uint32_t position;    /* 0 in the first part, then the index plus 1 */
	struct job_key job;   /* in the first part */
};

struct scan {
	struct director *d;
	struct job_scan *base;
	struct job_filter *filter; /* that of `base` */
	bool has_all_elements;
	struct element_key key; /* only `job` is used without has_all_elements */
};

static struct job_key invert(struct job_key key)
{
	key.submitted_us = ~key.submitted_us;
	for (size_t i = 0; i < sizeof(key.id.b); i++)
		key.id.b[i] ^= 0xff;
	return key;
}

static bool matches(struct scan *scan, struct job_view *view)
{
	job_filter_present(scan->filter, view);
	return job_filter_matches_state(scan->filter, view) &&
	       job_filter_matches_except_state(scan->filter, view);
}

/* Returns true, with the job in `view`, if it passes the filters. */
static bool read_if_matching(struct scan *scan, const struct job_entry *entry,
			     struct job_view *view)
{
	if (!job_filter_may_match(scan->filter, entry) ||
	    !job_filter_matches_results(scan->filter, entry) ||
	    !job_view_read(scan->d, entry, NO_ELEMENT, view))
		return false;
	return (scan->has_all_elements || !job_view_is_derived(view)) && matches(scan, view);
}

static void scan_records(struct scan *scan)
{
	const struct listing_query *query = scan->filter->query;
	const struct job_order *order = &scan->d->jobs.order;
	const uint32_t oldest = job_order_rank(order, query->since_us, id_none);
	struct job_key after = invert(scan->key.job);
	AUTO_JOB_VIEW view = {0};

	if (query->until_us && query->until_us <= be64toh(after.submitted_us))
		after = (struct job_key){htobe64(query->until_us), id_none};
	for (uint32_t i = job_order_rank(order, be64toh(after.submitted_us), after.id); i > oldest;
	     i--) {
		const struct job_entry *entry = order->slots[i - 1].entry;

		if (!entry)
			continue;
		if (!job_scan_may_continue(scan->base))
			return;
		scan->key.job = invert((struct job_key){htobe64(entry->submitted_us), entry->id});
		job_scan_offer(scan->base, read_if_matching(scan, entry, &view) ? &view : NULL);
	}
}

/* Whether elements without a record can match. They differ only in what a search finds, and in
 * being pending or queued while they follow another array. */
static bool may_match_derived(struct scan *scan, struct array_state *array)
{
	const struct listing_query *query = scan->filter->query;
	const uint32_t either = 1u << JOB_PENDING | 1u << JOB_QUEUED;
	AUTO_JOB_VIEW view = {0};
	uint32_t index;

	if (!job_index_next_element(&scan->d->jobs, array, &index) || query->worker[0] ||
	    query->uses_result_quota ||
	    !listing_query_matches_time(query, scan->filter->array->submitted_us))
		return false;
	if (query->search[0] || (array->follows && (scan->filter->states & either)))
		return true;
	return job_view_read(scan->d, scan->filter->array, index, &view) && matches(scan, &view);
}

static void scan_indexes(struct scan *scan, struct array_state *array)
{
	const bool has_derived = may_match_derived(scan, array);
	const uint32_t last = be32toh(scan->key.position) - 1;
	uint32_t index = scan->key.position ? last : be32toh(scan->key.first_index);
	AUTO_JOB_VIEW view = {0};

	if (!job_array_contains(&array->range, index))
		return;
	if (scan->key.position)
		index = job_array_next(&array->range, index);
	for (; index <= array->range.last && (has_derived || index < array->next_index) &&
	       job_scan_may_continue(scan->base);
	     index = job_array_next(&array->range, index)) {
		const struct job_entry *entry =
			job_index_find(&scan->d->jobs, job_array_element_id(array->job, index));
		bool is_match;

		if (entry)
			is_match = entry->submitted_us > be64toh(scan->key.began_us) &&
				   listing_query_matches_time(scan->filter->query,
							      entry->submitted_us) &&
				   read_if_matching(scan, entry, &view);
		else
			is_match = has_derived && index >= array->progress.next_index &&
				   job_view_read(scan->d, scan->filter->array, index, &view) &&
				   matches(scan, &view);
		scan->key.position = htobe32(index + 1);
		job_scan_offer(scan->base, is_match ? &view : NULL);
	}
}

bool job_scan_backward(struct director *d, struct job_scan *base, const struct reply_target *reply)
{
	const struct job_entry *array = base->filter.array;
	struct scan scan = {.d = d,
			    .base = base,
			    .filter = &base->filter,
			    .has_all_elements = array && base->filter.args->all_elements};
	uint32_t first;

	if (!scan.has_all_elements) {
		if (!job_scan_begin(d, base, &scan.key.job, sizeof(scan.key.job), reply))
			return false;
		scan_records(&scan);
		return true;
	}
	struct array_state *elements = job_index_as_array(&d->jobs, array);

	if (!job_scan_begin(d, base, &scan.key, sizeof(scan.key), reply))
		return false;
	if (listing_page_key(base->page).len == 0) {
		(void)job_index_next_element(&d->jobs, elements, &first);
		scan.key.first_index = htobe32(first);
		scan.key.began_us = htobe64(txn_last_stamp(d));
	}
	if (scan.key.position == 0)
		scan_records(&scan);
	scan_indexes(&scan, elements);
	return true;
}
