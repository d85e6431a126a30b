/* The filters of a job listing. */
#include "sched/director/rpc/job_filter.h"

#include <string.h>
#include <strings.h>

#include "core/base/bytes_ops.h"
#include "core/base/text.h"
#include "sched/director/control/context.h"
#include "sched/director/control/jobs/job_numbers.h"
#include "sched/director/control/results/result_retention.h"
#include "sched/director/rpc/job_rows.h"
#include "sched/director/rpc/paging.h"
#include "sched/shared/job/records/job_number.h"

#define OWNER_COST     2u
#define BYTES_PER_COST 256u
/* An array's state and row take a walk through the entries of its elements. */
#define ELEMENTS_PER_COST 16u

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

static void classify_states(struct job_filter *filter)
{
	for (enum job_state state = JOB_PENDING; state < JOB_STATE_COUNT; state++) {
		if (!(filter->states & 1u << state))
			continue;
		filter->lists_ended |= job_state_is_ended(state);
		filter->lists_unassigned |= !job_state_is_assigned(state);
	}
}

bool job_filter_take_item(struct bytes *rest, struct bytes *item)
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
	while (job_filter_take_item(&list, &item))
		if (item.len == value.len &&
		    strncasecmp((const char *)item.data, (const char *)value.data, item.len) == 0)
			return true;
	return false;
}

static void exclude_other_hashes(struct job_filter *filter)
{
	const char *name = filter->query->name;
	struct bytes titles = filter->args->titles, title;

	if (!name[0] && titles.len == 0)
		return;
	memset(filter->excludes_hash, true, sizeof(filter->excludes_hash));
	if (name[0])
		filter->excludes_hash[job_name_hash(name)] = false;
	else
		while (job_filter_take_item(&titles, &title))
			filter->excludes_hash[job_title_hash(title)] = false;
}

void job_filter_init(struct job_filter *filter, const struct director *d,
		     const struct listing_query *query, const struct job_list_request *args,
		     const struct job_entry *array)
{
	*filter = (struct job_filter){.d = d,
				      .query = query,
				      .args = args,
				      .array = array,
				      .states = query->states ? query->states
							      : default_states(args, query)};
	classify_states(filter);
	exclude_other_hashes(filter);
}

/* Whether the entry's state may differ from the one that users see. */
static bool may_show_other_state(const struct job_filter *filter, const struct job_entry *entry)
{
	return entry->pending_token || job_entry_is_preassigned(entry) ||
	       job_index_as_array(&filter->d->jobs, entry) ||
	       elements_awaits_array(filter->d, entry) ||
	       (filter->args->for_action && entry->state == JOB_ABORTING);
}

bool job_filter_may_match_state(const struct job_filter *filter, const struct job_entry *entry)
{
	return (filter->states & 1u << entry->state) || may_show_other_state(filter, entry);
}

static bool matches_owner(struct job_filter *filter, uint32_t uid, const char *login,
			  const char *account)
{
	struct bytes users = filter->args->users, user;

	filter->cost += filter->query->user[0] ? OWNER_COST : 0;
	if (!rpc_page_matches_owner(filter->d->map, filter->query, uid, login, account))
		return false;
	if (users.len == 0)
		return true;
	for (struct listing_query query = {0}; job_filter_take_item(&users, &user); filter->cost++)
		if (user.len > 0 && bytes_to_string(user, query.user, sizeof(query.user)) &&
		    rpc_page_matches_owner(filter->d->map, &query, uid, login, account))
			return true;
	return false;
}

/* The flow of a job that has not ended names the same submitter as its record. */
static bool may_match_owner(struct job_filter *filter, const struct job_entry *entry)
{
	if (!entry->flow || (!filter->query->user[0] && filter->args->users.len == 0))
		return true;
	const struct job_author *submitter = &entry->flow->authors.submitter;

	return matches_owner(filter, submitter->uid, submitter->login, submitter->account);
}

bool job_filter_may_match(struct job_filter *filter, const struct job_entry *entry)
{
	const struct job_index *index = &filter->d->jobs;
	const struct array_state *parent = job_index_parent_array(index, entry);

	if (entry->pending_submit)
		return false;
	if (filter->array ? !parent || parent->entry != filter->array
			  : parent && !filter->query->worker[0])
		return false;
	return (entry->pending_token || !filter->excludes_hash[entry->name_hash]) &&
	       job_filter_may_match_state(filter, entry) && may_match_owner(filter, entry);
}

static bool is_wanted_worker(const struct job_filter *filter, struct id id)
{
	char name[NAME_MAX_LEN + 1];

	if (id_is_none(id))
		return false;
	const struct worker_entry *worker = worker_table_find(&filter->d->workers, id);
	return listing_query_matches_worker(filter->query, id,
					    worker ? worker_entry_name(worker, name) : "");
}

static bool matches_worker(const struct job_filter *filter, const struct job_entry *entry,
			   const struct job *job)
{
	for (const struct job_entry *step = entry->next_step; step; step = step->next_step)
		if (step->worker && is_wanted_worker(filter, step->worker_id))
			return true;
	return is_wanted_worker(filter, job->worker);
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

bool job_filter_matches_results(struct job_filter *filter, const struct job_entry *entry)
{
	const struct array_state *array = job_index_as_array(&filter->d->jobs, entry);

	if (!filter->query->uses_result_quota)
		return true;
	if (!array)
		return result_retention_uses_quota(filter->d, entry);
	for (enum element_outcome kind = 0; kind < ELEMENT_OUTCOME_COUNT; kind++)
		for (entry = job_list_last(&array->ended[kind]); entry;
		     entry = job_list_prev(entry), filter->cost++)
			if (result_retention_uses_quota(filter->d, entry))
				return true;
	return false;
}

bool job_filter_matches_state(const struct job_filter *filter, const struct job_view *view)
{
	return (filter->states & 1u << job_rows_state(filter->d, view->entry, &view->job)) ||
	       (filter->args->for_action && job_is_being_preempted(&view->job) &&
		(filter->states & 1u << job_state_for_actions(&view->job)));
}

/* A failed array may have elements that have not ended. */
static bool has_ended_before(const struct job *job, uint64_t wall_us)
{
	return job_state_is_ended(job->state) && job_ended_us(job) < wall_us &&
	       !(job_is_array(job) && job->state == JOB_FAILED);
}

void job_filter_present(struct job_filter *filter, struct job_view *view)
{
	const struct array_state *array = job_index_as_array(&filter->d->jobs, view->entry);

	if (array && job_is_array(&view->job))
		filter->cost += array_state_count_records(array) / ELEMENTS_PER_COST;
	job_view_present(filter->d, view);
	filter->cost += JOB_FILTER_RECORD_COST + job_spec_size(&view->job.spec) / BYTES_PER_COST;
}

bool job_filter_matches_except_state(struct job_filter *filter, const struct job_view *view)
{
	const struct listing_query *query = filter->query;
	const struct job_list_request *args = filter->args;
	const struct job *job = &view->job;

	filter->cost += (args->titles.len + args->groups.len) / BYTES_PER_COST;
	return (!query->name[0] || strcmp(query->name, job->spec.name) == 0) &&
	       (!query->kind[0] || strcmp(query->kind, job->spec.kind) == 0) &&
	       (args->titles.len == 0 || is_listed(args->titles, job_title(job))) &&
	       is_listed(args->groups, bytes_str(job->spec.group)) &&
	       !has_ended_before(job, args->ended_since_us) &&
	       matches_owner(filter, job->uid, job->owner, job->account) &&
	       (!query->worker[0] || matches_worker(filter, view->entry, job)) &&
	       (!query->search[0] || matches_search(filter->d, job, query->search));
}
