/* Selects the jobs that RPC_JOBS lists. */
#include "sched/director/rpc/job_listing.h"

#include <string.h>
#include <strings.h>

#include "core/base/text.h"
#include "sched/director/control/arrays/elements.h"
#include "sched/director/control/context.h"
#include "sched/director/control/jobs/job_numbers.h"
#include "sched/director/control/jobs/retention.h"
#include "sched/director/control/results/result_retention.h"
#include "sched/director/control/txn.h"
#include "sched/director/rpc/job_rows.h"
#include "sched/director/rpc/paging.h"
#include "sched/job/records/job_number.h"

/* The work for one page, in index entries examined. It takes a few milliseconds, and covers a full
 * history. Reading a record costs more, and more again if it is large. */
#define PAGE_BUDGET    16384u
#define RECORD_COST    8u
#define BYTES_PER_COST 256u

/* --- Pages --- */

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
	struct listing_page *page;
	const struct job_entry *array;
	uint32_t states;
	bool for_action, has_all_elements;
	struct element_key key; /* only `job` is used without has_all_elements */
	size_t cost;
};

static struct job_key invert(struct job_key key)
{
	key.submitted_us = ~key.submitted_us;
	for (size_t i = 0; i < sizeof(key.id.b); i++)
		key.id.b[i] ^= 0xff;
	return key;
}

static uint32_t default_states(const struct job_list_request *args,
			       const struct listing_query *query)
{
	uint32_t states = 0;

	if (args->failed_only)
		return 1u << JOB_FAILED | 1u << JOB_ABORTED;
	for (enum job_state state = 0; state < JOB_STATE_COUNT; state++)
		if (args->all || query->uses_result_quota || !job_state_is_ended(state))
			states |= 1u << state;
	return states;
}

/* Returns false if the index alone shows that the job does not match. */
static bool may_match(const struct scan *scan, const struct job_entry *entry)
{
	const struct job_index *index = &scan->d->jobs;
	const struct array_state *parent = job_index_parent_array(index, entry);

	if (entry->pending_submit)
		return false;
	if (scan->array ? !parent || parent->entry != scan->array
			: parent && !scan->page->query.worker[0])
		return false;
	/* In these cases the entry's state may differ from the one that users see. */
	if (entry->pending_token || job_entry_is_preassigned(entry) ||
	    job_index_as_array(index, entry) || elements_awaits_array(scan->d, entry) ||
	    (scan->for_action && entry->state == JOB_ABORTING))
		return true;
	return scan->states & 1u << entry->state;
}

static bool is_wanted_worker(const struct scan *scan, struct id id)
{
	char name[NAME_MAX_LEN + 1];

	if (id_is_none(id))
		return false;
	const struct worker_entry *worker = worker_table_find(&scan->d->workers, id);
	return listing_query_matches_worker(&scan->page->query, id,
					    worker ? worker_entry_name(worker, name) : "");
}

static bool matches_worker(const struct scan *scan, const struct job_entry *entry,
			   const struct job *job)
{
	for (const struct job_entry *step = entry->next_step; step; step = step->next_step)
		if (step->worker && is_wanted_worker(scan, step->worker_id))
			return true;
	return is_wanted_worker(scan, job->worker);
}

/* A few hex digits, such as `db`, occur in many ids by chance, even at the start. */
static bool is_id_prefix(const char *search, struct id id)
{
	const size_t len = strlen(search);

	return len >= SHORT_ID_LEN && strncasecmp(id_text(id).s, search, len) == 0;
}

static bool matches_search(const struct director *d, const struct job *job, const char *search)
{
	AUTO_BUFFER name = BUFFER_INIT(FRAME_MAX);
	uint32_t number;
	const bool is_number =
		job_number_parse(search, &number) || text_to_u32(search, &number) == OK;

	if (is_number && number != 0 && number == job_numbers_of(d, job))
		return true;
	job_rows_name(&name, job);
	cell_bytes(&name, BYTES("\0"));
	return strcasestr((const char *)name.data, search) || is_id_prefix(search, job->id);
}

static bool matches_results(struct scan *scan, const struct job_entry *entry)
{
	const struct array_state *array = job_index_as_array(&scan->d->jobs, entry);

	if (!array)
		return result_retention_uses_quota(scan->d, entry);
	for (enum element_outcome kind = 0; kind < ELEMENT_OUTCOME_COUNT; kind++)
		for (entry = job_list_last(&array->ended[kind]); entry;
		     entry = job_list_prev(entry), scan->cost++)
			if (result_retention_uses_quota(scan->d, entry))
				return true;
	return false;
}

static bool matches_state(const struct scan *scan, const struct job_view *view)
{
	return (scan->states & 1u << job_rows_state(scan->d, view->entry, &view->job)) ||
	       (scan->for_action && job_is_being_preempted(&view->job) &&
		(scan->states & 1u << job_state_for_actions(&view->job)));
}

static bool matches(struct scan *scan, struct job_view *view)
{
	const struct listing_query *query = &scan->page->query;
	const struct job *job = &view->job;

	job_view_present(scan->d, view);
	scan->cost += RECORD_COST + job_spec_size(&job->spec) / BYTES_PER_COST;
	return matches_state(scan, view) &&
	       (!query->name[0] || strcmp(query->name, job->spec.name) == 0) &&
	       (!query->kind[0] || strcmp(query->kind, job->spec.kind) == 0) &&
	       rpc_page_matches_owner(scan->d->map, query, job->uid, job->owner, job->account) &&
	       (!query->worker[0] || matches_worker(scan, view->entry, job)) &&
	       (!query->search[0] || matches_search(scan->d, job, query->search));
}

/* Returns true, with the job in `view`, if it passes the filters. */
static bool read_if_matching(struct scan *scan, const struct job_entry *entry,
			     struct job_view *view)
{
	if (!may_match(scan, entry) ||
	    (scan->page->query.uses_result_quota && !matches_results(scan, entry)) ||
	    !job_view_read(scan->d, entry, NO_ELEMENT, view))
		return false;
	return (scan->has_all_elements || !job_view_is_derived(view)) && matches(scan, view);
}

/* `view` is NULL for a job that does not match. */
static void offer(struct scan *scan, const struct job_view *view)
{
	const struct bytes key = scan->has_all_elements
					 ? bytes_of(&scan->key, sizeof(scan->key))
					 : bytes_of(&scan->key.job, sizeof(scan->key.job));

	if (!view)
		listing_page_skip(scan->page, key);
	else if (listing_page_offer(scan->page, key))
		job_rows_add(scan->d, &scan->page->listing, view->entry, &view->job, NULL);
}

/* Ends the page once its budget is spent. */
static bool may_continue(struct scan *scan)
{
	if (!listing_page_has_ended(scan->page) && scan->cost++ >= PAGE_BUDGET)
		listing_page_end(scan->page);
	return !listing_page_has_ended(scan->page);
}

static void scan_records(struct scan *scan)
{
	const struct listing_query *query = &scan->page->query;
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
		if (!may_continue(scan))
			return;
		scan->key.job = invert((struct job_key){htobe64(entry->submitted_us), entry->id});
		offer(scan, read_if_matching(scan, entry, &view) ? &view : NULL);
	}
}

/* Whether elements without a record can match. They differ only in what a search finds, and in
 * being pending or queued while they follow another array. */
static bool may_match_derived(struct scan *scan, struct array_state *array)
{
	const struct listing_query *query = &scan->page->query;
	const uint32_t either = 1u << JOB_PENDING | 1u << JOB_QUEUED;
	AUTO_JOB_VIEW view = {0};
	uint32_t index;

	if (!job_index_next_element(&scan->d->jobs, array, &index) || query->worker[0] ||
	    query->uses_result_quota ||
	    !listing_query_matches_time(query, scan->array->submitted_us))
		return false;
	if (query->search[0] || (array->follows && (scan->states & either)))
		return true;
	return job_view_read(scan->d, scan->array, index, &view) && matches(scan, &view);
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
	       may_continue(scan);
	     index = job_array_next(&array->range, index)) {
		const struct job_entry *entry =
			job_index_find(&scan->d->jobs, job_array_element_id(array->job, index));
		bool is_match;

		if (entry)
			is_match = entry->submitted_us > be64toh(scan->key.began_us) &&
				   listing_query_matches_time(&scan->page->query,
							      entry->submitted_us) &&
				   read_if_matching(scan, entry, &view);
		else
			is_match = has_derived && index >= array->progress.next_index &&
				   job_view_read(scan->d, scan->array, index, &view) &&
				   matches(scan, &view);
		scan->key.position = htobe32(index + 1);
		offer(scan, is_match ? &view : NULL);
	}
}

bool job_listing_fill_page(struct director *d, struct listing_page *page,
			   const struct job_list_request *args, const struct job_entry *array)
{
	const struct listing_query *query = &page->query;
	const struct bytes cursor = listing_page_key(page);
	struct array_state *elements = array ? job_index_as_array(&d->jobs, array) : NULL;

	page->listing.history_start_us = retention_history_start_us(d);
	struct scan scan = {.d = d,
			    .page = page,
			    .array = array,
			    .states = query->states ? query->states : default_states(args, query),
			    .for_action = args->for_action,
			    .has_all_elements = elements && args->all_elements};
	uint32_t first;

	if (cursor.len == sizeof(scan.key.job) && !scan.has_all_elements) {
		memcpy(&scan.key.job, cursor.data, cursor.len);
	} else if (cursor.len == sizeof(scan.key) && scan.has_all_elements) {
		memcpy(&scan.key, cursor.data, cursor.len);
	} else if (cursor.len != 0) {
		return false;
	} else if (scan.has_all_elements) {
		(void)job_index_next_element(&d->jobs, elements, &first);
		scan.key.first_index = htobe32(first);
		scan.key.began_us = htobe64(txn_last_stamp(d));
	}
	if (scan.key.position == 0)
		scan_records(&scan);
	if (scan.has_all_elements)
		scan_indexes(&scan, elements);
	return true;
}

/* --- The overview --- */

/* Adds nothing for array elements and uncommitted submissions. */
static void add_job_row(struct director *d, struct listing_builder *listing,
			const struct job_entry *entry)
{
	struct job job;

	if (entry->pending_submit || job_index_parent_array(&d->jobs, entry) ||
	    txn_read_job(d, entry, &job) != OK)
		return;
	job_rows_add(d, listing, entry, &job, NULL);
}

/* Find running jobs through their workers, because the active list may hold a million queued
 * ones. Returns how many of the `left` rows remain. */
static uint32_t add_running_rows(struct director *d, struct listing_builder *listing, uint32_t left)
{
	for (uint32_t i = 0; i < d->workers.count; i++)
		for (const struct job_entry *entry = worker_jobs_first(d->workers.entries[i]);
		     entry && left > 0; entry = worker_jobs_next(entry), left--)
			add_job_row(d, listing, entry);
	return left;
}

static void add_failed_rows(struct director *d, struct listing_builder *listing, uint32_t left)
{
	for (const struct job_entry *entry = job_list_last(&d->jobs.ended); entry && left > 0;
	     entry = job_list_prev(entry)) {
		if (entry->state != JOB_FAILED && entry->state != JOB_ABORTED)
			continue;
		add_job_row(d, listing, entry);
		left--;
	}
}

void job_listing_fill_overview(struct director *d, struct listing_builder *listing,
			       const struct job_list_request *args)
{
	uint32_t left = args->limit && args->limit < JOB_LISTING_ROWS_MAX ? args->limit
									  : JOB_LISTING_ROWS_MAX;
	uint32_t ended = 0;

	if (args->failed_only) {
		add_failed_rows(d, listing, left);
		return;
	}
	if (args->all && left == JOB_LISTING_ROWS_MAX)
		ended = d->jobs.ended.count < left / 4 ? d->jobs.ended.count : left / 4;
	bool truncated = left == JOB_LISTING_ROWS_MAX && d->jobs.active.count > left - ended;
	left -= ended;
	if (truncated)
		left = add_running_rows(d, listing, left);
	for (const struct job_entry *entry = job_list_last(&d->jobs.active); entry && left > 0;
	     entry = job_list_prev(entry)) {
		if (truncated && entry->worker)
			continue;
		add_job_row(d, listing, entry);
		left--;
	}
	left += ended;
	for (const struct job_entry *entry = args->all ? job_list_last(&d->jobs.ended) : NULL;
	     entry && left > 0; entry = job_list_prev(entry), left--)
		add_job_row(d, listing, entry);
}
