/* Selects the jobs that RPC_JOBS lists. */
#include "sched/director/rpc/job_listing.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>

#include "core/base/bytes_ops.h"
#include "core/base/grow.h"
#include "core/base/text.h"
#include "sched/director/control/arrays/elements.h"
#include "sched/director/control/context.h"
#include "sched/director/control/jobs/job_lookup.h"
#include "sched/director/control/jobs/job_numbers.h"
#include "sched/director/control/jobs/retention.h"
#include "sched/director/control/results/result_retention.h"
#include "sched/director/control/txn.h"
#include "sched/director/rpc/array_cells.h"
#include "sched/director/rpc/job_rows.h"
#include "sched/director/rpc/paging.h"
#include "sched/job/records/job_number.h"

/* The work for one page, in index entries examined. It takes a few milliseconds, and covers a full
 * history. Reading a record costs more, and more again if it is large. */
#define PAGE_BUDGET      16384u
#define RECORD_COST      8u
#define OWNER_COST       2u
#define BYTES_PER_COST   256u

#define ERROR_BAD_CURSOR "invalid cursor: it has the wrong length"

/* --- Filters --- */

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

/* The key with `expands_arrays` or `jobs`. It is big-endian. */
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
	struct listing_page *page;
	const struct job_list_request *args;
	const struct job_entry *array;
	uint32_t states;
	bool lists_ended, lists_unassigned; /* `states` has such a state */
	bool excludes_hash[JOB_NAME_HASHES];
	bool has_all_elements;
	struct forward_key forward;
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

static void classify_states(struct scan *scan)
{
	for (enum job_state state = JOB_PENDING; state < JOB_STATE_COUNT; state++) {
		if (!(scan->states & 1u << state))
			continue;
		scan->lists_ended |= job_state_is_ended(state);
		scan->lists_unassigned |= !job_state_is_assigned(state);
	}
}

/* Takes the first item of a list in job_list_request. `rest->data` is NULL after the last. */
static bool take_item(struct bytes *rest, struct bytes *item)
{
	if (!rest->data)
		return false;
	*item = bytes_before(*rest, ',');
	*rest = item->len < rest->len
			? bytes_of(item->data + item->len + 1, rest->len - item->len - 1)
			: (struct bytes){0};
	return true;
}

static bool is_listed(struct bytes list, struct bytes value)
{
	struct bytes item;

	if (list.len == 0)
		return true;
	while (take_item(&list, &item))
		if (item.len == value.len &&
		    strncasecmp((const char *)item.data, (const char *)value.data, item.len) == 0)
			return true;
	return false;
}

static void exclude_other_hashes(struct scan *scan)
{
	const char *name = scan->page->query.name;
	struct bytes titles = scan->args->titles, title;

	if (!name[0] && titles.len == 0)
		return;
	memset(scan->excludes_hash, true, sizeof(scan->excludes_hash));
	if (name[0])
		scan->excludes_hash[job_name_hash(name)] = false;
	else
		while (take_item(&titles, &title))
			scan->excludes_hash[job_title_hash(title)] = false;
}

/* Whether the entry's state may differ from the one that users see. */
static bool may_show_other_state(const struct scan *scan, const struct job_entry *entry)
{
	return entry->pending_token || job_entry_is_preassigned(entry) ||
	       job_index_as_array(&scan->d->jobs, entry) || elements_awaits_array(scan->d, entry) ||
	       (scan->args->for_action && entry->state == JOB_ABORTING);
}

static bool may_match_state(const struct scan *scan, const struct job_entry *entry)
{
	return (scan->states & 1u << entry->state) || may_show_other_state(scan, entry);
}

static bool matches_owner(struct scan *scan, uint32_t uid, const char *login, const char *account)
{
	struct bytes users = scan->args->users, user;

	scan->cost += scan->page->query.user[0] ? OWNER_COST : 0;
	if (!rpc_page_matches_owner(scan->d->map, &scan->page->query, uid, login, account))
		return false;
	if (users.len == 0)
		return true;
	for (struct listing_query query = {0}; take_item(&users, &user); scan->cost++)
		if (user.len > 0 && bytes_to_string(user, query.user, sizeof(query.user)) &&
		    rpc_page_matches_owner(scan->d->map, &query, uid, login, account))
			return true;
	return false;
}

/* The flow of a job that has not ended names the same submitter as its record. */
static bool may_match_owner(struct scan *scan, const struct job_entry *entry)
{
	if (!entry->flow || (!scan->page->query.user[0] && scan->args->users.len == 0))
		return true;
	const struct job_author *submitter = &entry->flow->authors.submitter;

	return matches_owner(scan, submitter->uid, submitter->login, submitter->account);
}

/* Returns false if the index alone shows that the job does not match. */
static bool may_match(struct scan *scan, const struct job_entry *entry)
{
	const struct job_index *index = &scan->d->jobs;
	const struct array_state *parent = job_index_parent_array(index, entry);

	if (entry->pending_submit)
		return false;
	if (scan->array ? !parent || parent->entry != scan->array
			: parent && !scan->page->query.worker[0])
		return false;
	return (entry->pending_token || !scan->excludes_hash[entry->name_hash]) &&
	       may_match_state(scan, entry) && may_match_owner(scan, entry);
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
	       (scan->args->for_action && job_is_being_preempted(&view->job) &&
		(scan->states & 1u << job_state_for_actions(&view->job)));
}

/* A failed array may have elements that have not ended. */
static bool has_ended_before(const struct job *job, uint64_t wall_us)
{
	return job_state_is_ended(job->state) && job_ended_us(job) < wall_us &&
	       !(job_is_array(job) && job->state == JOB_FAILED);
}

static void present(struct scan *scan, struct job_view *view)
{
	job_view_present(scan->d, view);
	scan->cost += RECORD_COST + job_spec_size(&view->job.spec) / BYTES_PER_COST;
}

static bool matches_except_state(struct scan *scan, const struct job_view *view)
{
	const struct listing_query *query = &scan->page->query;
	const struct job_list_request *args = scan->args;
	const struct job *job = &view->job;

	scan->cost += (args->titles.len + args->groups.len) / BYTES_PER_COST;
	return (!query->name[0] || strcmp(query->name, job->spec.name) == 0) &&
	       (!query->kind[0] || strcmp(query->kind, job->spec.kind) == 0) &&
	       (args->titles.len == 0 || is_listed(args->titles, job_title(job))) &&
	       is_listed(args->groups, bytes_str(job->spec.group)) &&
	       !has_ended_before(job, args->ended_since_us) &&
	       matches_owner(scan, job->uid, job->owner, job->account) &&
	       (!query->worker[0] || matches_worker(scan, view->entry, job)) &&
	       (!query->search[0] || matches_search(scan->d, job, query->search));
}

static bool matches(struct scan *scan, struct job_view *view)
{
	present(scan, view);
	return matches_state(scan, view) && matches_except_state(scan, view);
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

/* --- Pages --- */

static bool goes_forward(const struct scan *scan)
{
	return scan->args->expands_arrays || scan->args->jobs.len > 0;
}

static struct bytes current_key(const struct scan *scan)
{
	if (goes_forward(scan))
		return bytes_of(&scan->forward, sizeof(scan->forward));
	return scan->has_all_elements ? bytes_of(&scan->key, sizeof(scan->key))
				      : bytes_of(&scan->key.job, sizeof(scan->key.job));
}

/* `view` is NULL for a job that does not match. */
static void offer(struct scan *scan, const struct job_view *view)
{
	const struct bytes key = current_key(scan);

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

/* --- Newest first --- */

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

static void scan_backward(struct scan *scan)
{
	struct array_state *elements =
		scan->array ? job_index_as_array(&scan->d->jobs, scan->array) : NULL;
	const struct bytes cursor = listing_page_key(scan->page);
	uint32_t first;

	if (cursor.len > 0) {
		memcpy(scan->has_all_elements ? (void *)&scan->key : &scan->key.job, cursor.data,
		       cursor.len);
	} else if (scan->has_all_elements) {
		(void)job_index_next_element(&scan->d->jobs, elements, &first);
		scan->key.first_index = htobe32(first);
		scan->key.began_us = htobe64(txn_last_stamp(scan->d));
	}
	if (scan->key.position == 0)
		scan_records(scan);
	if (scan->has_all_elements)
		scan_indexes(scan, elements);
}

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

static int compare_indexes(const void *left, const void *right)
{
	const uint32_t a = *(const uint32_t *)left, b = *(const uint32_t *)right;

	return (a > b) - (a < b);
}

static void keep_lowest(struct candidates *found)
{
	if (found->count > 1)
		qsort(found->indexes, found->count, sizeof(*found->indexes), compare_indexes);
	if (found->count <= PAGE_ELEMENTS_MAX)
		return;
	found->end = found->indexes[PAGE_ELEMENTS_MAX];
	found->count = PAGE_ELEMENTS_MAX;
}

static bool lists_in_any_state(const struct scan *scan, uint32_t index)
{
	return scan->lists_ended || index >= be32toh(scan->forward.next_index);
}

static void add_candidates(const struct scan *scan, const struct array_state *array,
			   const struct job_list *list, struct candidates *found)
{
	const bool depends_on_state = !lists_in_any_state(scan, array->highest_index);
	uint32_t index;

	for (const struct job_entry *entry = job_list_first(list); entry;
	     entry = job_list_next(entry)) {
		if ((depends_on_state && !may_match_state(scan, entry)) ||
		    !job_array_element_index(array->job, &array->range, entry->id, &index) ||
		    index < be32toh(scan->forward.element) || index >= found->end ||
		    !(lists_in_any_state(scan, index) || may_match_state(scan, entry)))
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
		present(scan, view);
		is_match = lists_in_any_state(scan, index) || matches_state(scan, view);
	}
	scan->forward.element = htobe32(index + 1);
	offer(scan, is_match ? view : NULL);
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
	for (uint32_t i = 0; i < found.count && may_continue(scan); i++)
		offer_element(scan, array, found.indexes[i], &view);
	free(found.indexes);
	return found.end == NO_ELEMENT;
}

static void walk_indexes(struct scan *scan, const struct array_state *array, uint32_t index)
{
	AUTO_JOB_VIEW view = {0};

	for (; index <= array->highest_index && may_continue(scan);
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
	const bool has_begun = scan->forward.element != 0;
	const uint32_t last = has_begun ? be32toh(scan->forward.element) - 1 : array->range.first;
	size_t record_count = 0;
	bool is_complete = true;

	static_assert(ELEMENT_OUTCOME_COUNT == 3, "every list must be above");
	for (size_t i = 0; i < list_count; i++)
		record_count += lists[i]->count;
	if (should_walk(scan, array, last, record_count)) {
		walk_indexes(scan, array, has_begun ? job_array_next(&array->range, last) : last);
	} else {
		is_complete = search_lists(scan, array, lists, list_count);
		scan->cost += record_count; /* only now, so that every page makes progress */
	}
	if (listing_page_has_ended(scan->page))
		return;
	if (!is_complete) {
		listing_page_end(scan->page);
		return;
	}
	scan->forward.element = htobe32(PAST_ELEMENTS);
	offer(scan, NULL);
}

/* --- Oldest first, or as named --- */

static void move_to(struct scan *scan, uint64_t place, struct id id)
{
	scan->forward = (struct forward_key){htobe64(place), id, htobe32(PAST_ELEMENTS), 0};
}

static void offer_array(struct scan *scan, const struct array_state *array,
			const struct job_view *view)
{
	const bool has_row = scan->lists_unassigned;

	scan->forward.element = 0;
	scan->forward.next_index = htobe32(
		has_row ? (uint32_t)array_cells_next_index(scan->d, array).number : NO_ELEMENT);
	offer(scan, has_row ? view : NULL);
	if (!listing_page_has_ended(scan->page))
		scan_elements(scan, array);
}

static void offer_if_matching(struct scan *scan, struct job_view *view)
{
	const struct array_state *array =
		scan->args->expands_arrays ? job_index_as_array(&scan->d->jobs, view->entry) : NULL;

	present(scan, view);
	if (!matches_except_state(scan, view) || !(array || matches_state(scan, view)))
		offer(scan, NULL);
	else if (array)
		offer_array(scan, array, view);
	else
		offer(scan, view);
}

static bool may_expand(const struct scan *scan, const struct job_entry *entry)
{
	const struct array_state *array = job_index_as_array(&scan->d->jobs, entry);

	if (!array || scan->lists_ended)
		return true;
	return (!entry->ended || entry->pending_token) &&
	       (scan->lists_unassigned || array->active.count > 0 || array->pending_writes > 0);
}

static void scan_oldest_first(struct scan *scan)
{
	const struct listing_query *query = &scan->page->query;
	const struct job_order *order = &scan->d->jobs.order;
	const struct forward_key last = scan->forward;
	AUTO_JOB_VIEW view = {0};

	for (uint32_t i = last.place ? job_order_rank(order, be64toh(last.place), last.id)
				     : job_order_rank(order, query->since_us, id_none);
	     i < order->count; i++) {
		const struct job_entry *entry = order->slots[i].entry;

		if (!entry || id_equal(entry->id, last.id))
			continue;
		if (!listing_query_matches_time(query, entry->submitted_us) || !may_continue(scan))
			return;
		move_to(scan, entry->submitted_us, entry->id);
		if (may_match(scan, entry) && may_expand(scan, entry) &&
		    (!query->uses_result_quota || matches_results(scan, entry)) &&
		    job_view_read(scan->d, entry, NO_ELEMENT, &view))
			offer_if_matching(scan, &view);
		else
			offer(scan, NULL);
	}
}

/* Returns false if the request has been refused. */
static bool offer_named(struct scan *scan, uint64_t place, struct bytes item,
			const struct reply_target *reply)
{
	const struct listing_query *query = &scan->page->query;
	char reference[JOB_REF_LEN + 2]; /* so that a longer one stays too long */
	const uint64_t searched_before = scan->d->searched_count;
	AUTO_JOB_VIEW view = {0};

	snprintf(reference, sizeof(reference), "%.*s", BYTES_ARG(item));
	const bool is_found = scan->args->skips_unknown
				      ? job_lookup_number(scan->d, reference, &view)
				      : job_lookup_view(scan->d, reference, &view, reply);

	if (!is_found && !scan->args->skips_unknown)
		return false;
	scan->cost += scan->d->searched_count - searched_before;
	if (!is_found || job_is_element(&view.job)) /* its number was looked for in every array */
		scan->cost += scan->d->jobs.arrays.capacity / RECORD_COST;
	move_to(scan, place, is_found ? view.job.id : id_none);
	if (is_found && listing_query_matches_time(query, view.job.submitted_us) &&
	    (!query->uses_result_quota || matches_results(scan, view.entry)))
		offer_if_matching(scan, &view);
	else
		offer(scan, NULL);
	return true;
}

static bool scan_named(struct scan *scan, const struct reply_target *reply)
{
	const uint64_t last_place = be64toh(scan->forward.place);
	struct bytes jobs = scan->args->jobs, item;

	for (uint64_t place = 1; take_item(&jobs, &item); place++) {
		if (place <= last_place)
			continue;
		if (!may_continue(scan))
			break;
		if (!offer_named(scan, place, item, reply))
			return false;
	}
	return true;
}

static bool scan_forward(struct scan *scan, const struct reply_target *reply)
{
	const struct bytes cursor = listing_page_key(scan->page);

	if (cursor.len > 0)
		memcpy(&scan->forward, cursor.data, cursor.len);
	const struct job_entry *last = job_index_find(&scan->d->jobs, scan->forward.id);
	const struct array_state *array = last ? job_index_as_array(&scan->d->jobs, last) : NULL;

	if (array && scan->args->expands_arrays && scan->forward.element != htobe32(PAST_ELEMENTS))
		scan_elements(scan, array);
	if (scan->args->jobs.len > 0)
		return scan_named(scan, reply);
	scan_oldest_first(scan);
	return true;
}

bool job_listing_fill_page(struct director *d, struct listing_page *page,
			   const struct job_list_request *args, const struct job_entry *array,
			   const struct reply_target *reply)
{
	const struct listing_query *query = &page->query;
	const size_t cursor_len = listing_page_key(page).len;
	struct scan scan = {.d = d,
			    .page = page,
			    .args = args,
			    .array = array,
			    .states = query->states ? query->states : default_states(args, query),
			    .has_all_elements = array && args->all_elements};

	if (cursor_len != 0 && cursor_len != current_key(&scan).len) {
		reply_refuse(d, reply, EXIT_USAGE, ERROR_BAD_CURSOR);
		return false;
	}
	page->listing.history_start_us = retention_history_start_us(d);
	classify_states(&scan);
	exclude_other_hashes(&scan);
	if (goes_forward(&scan))
		return scan_forward(&scan, reply);
	scan_backward(&scan);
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
