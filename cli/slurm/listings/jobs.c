/* Queries and filters for jobs. The director leaves out most jobs that are not wanted. The filters here
 * decide, because only they know Slurm's terms. */
#include "cli/slurm/listings/jobs.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>
#include <sys/param.h>
#include <unistd.h>

#include "cli/base/fail.h"
#include "cli/client/arguments.h"
#include "cli/slurm/cluster.h"
#include "cli/slurm/commands/submit.h"
#include "cli/slurm/listings/array_rest.h"
#include "cli/slurm/listings/job_pages.h"
#include "core/base/grow.h"
#include "core/os/clock.h"
#include "sched/shared/auth/owner.h"

#define UNFOLDED_MAX JOBS_MAX
#define NO_STATE     (1u << SLURM_STATE_COUNT)

const char *const slurm_state_names[SLURM_STATE_COUNT][2] = {
	{"PENDING", "PD"},   {"RUNNING", "R"},        {"SUSPENDED", "S"}, {"COMPLETING", "CG"},
	{"COMPLETED", "CD"}, {"CANCELLED", "CA"},     {"FAILED", "F"},    {"TIMEOUT", "TO"},
	{"NODE_FAIL", "NF"}, {"OUT_OF_MEMORY", "OOM"}};

struct selected_user {
	struct listing_query query;
	const struct principal *caller; /* NULL for another user */
};

struct reader {
	struct slurm_jobs *jobs;
	slurm_job_visitor *visit; /* NULL to keep the jobs in `items` */
	void *context;
	bool visits_at_once; /* the rows arrive in order, and each only once */
	bool has_one_id, has_row;

	struct words names, partitions, accounts;
	struct selected_user *users;
	uint32_t user_count;
	bool director_selects_users;

	/* The array whose elements are arriving, and those of them that are wanted. */
	struct array_rest array;
	size_t array_mark; /* the pool before it */
	struct slurm_job *elements;
	uint32_t element_count, element_capacity;
};

/* --- One job --- */

const char *slurm_job_id(const struct slurm_job *job)
{
	if (job->array_number == 0)
		return slurm_decimal(job->number);
	return slurm_printf(job->is_folded ? "%u_[%s]" : "%u_%s", job->array_number, job->indexes);
}

uint64_t slurm_job_start_us(const struct slurm_job *job)
{
	return job->state == SLURM_PENDING ? job->expected_start_us : job->started_us;
}

uint64_t slurm_job_end_us(const struct slurm_job *job)
{
	const uint64_t start_us = slurm_job_start_us(job);

	if (job->ended_us || !start_us || !job->limit_s)
		return job->ended_us;
	return start_us + job->limit_s * 1000000;
}

uint64_t slurm_job_elapsed_s(const struct slurm_job *job)
{
	static uint64_t now_us;

	if (!now_us)
		now_us = clock_wall_us();
	const uint64_t stopped_us = job->ran_until_us ? job->ran_until_us : job->ended_us;
	const uint64_t end_us = stopped_us ? stopped_us : now_us;

	return job->started_us && end_us > job->started_us ? (end_us - job->started_us) / 1000000
							   : 0;
}

/* UPGRADE_FROM(0.6.0): remove this. Its director has no STEP WORKERS. */
static const char *request_step_workers(const struct slurm_job *job)
{
	struct words names = {0};
	AUTO_TABLE steps = {0};

	if (!slurm_read_table(RPC_JOB_STEPS, ARGUMENTS(job_request_encode, id_text(job->id).s),
			      &steps))
		return job->worker;
	for (uint32_t row = 0; row < steps.row_count; row++) {
		const char *name = slurm_cell_text(&steps, row, &step_columns[STEP_COLUMN_WORKER]);

		if (name[0] && !words_contain(&names, name))
			words_add(&names, name);
	}
	return words_join(&names, ",");
}

const char *slurm_job_nodes(const struct slurm_job *job)
{
	if (job->state == SLURM_PENDING || job->is_unstarted)
		return "";
	if (job->step_count < 2)
		return job->worker;
	return job->step_workers ? job->step_workers : request_step_workers(job);
}

/* --- Filters --- */

static bool is_listed(const struct words *list, const char *value, bool in_any_case)
{
	for (uint32_t i = 0; value && i < list->count; i++)
		if ((in_any_case ? strcasecmp : strcmp)(list->items[i], value) == 0)
			return true;
	return false;
}

static bool has_name(const struct reader *r, const struct slurm_job *job)
{
	if (r->jobs->has_exact_name)
		return strcmp(r->jobs->names, job->name) == 0;
	return is_listed(&r->names, job->name, true);
}

static bool runs_on(const struct words *hosts, const struct slurm_job *job)
{
	const struct words nodes = words_split(slurm_job_nodes(job), ",");

	for (uint32_t i = 0; i < nodes.count; i++)
		if (words_contain(hosts, nodes.items[i]))
			return true;
	return false;
}

/* The filters on what was submitted. */
static bool has_wanted_options(const struct reader *r, const struct slurm_job *job)
{
	const struct slurm_jobs *jobs = r->jobs;

	return (!jobs->names || has_name(r, job)) &&
	       (!jobs->partitions ||
		is_listed(&r->partitions, job->partition, jobs->has_partitions_in_any_case)) &&
	       (!jobs->accounts ||
		is_listed(&r->accounts, slurm_option(job->options, "account"), true));
}

static bool is_wanted(const struct reader *r, const struct slurm_job *job)
{
	const struct slurm_jobs *jobs = r->jobs;

	return (!jobs->states || (jobs->states & 1u << job->state)) && has_wanted_options(r, job) &&
	       (!jobs->nodes || runs_on(&jobs->hosts, job));
}

/* A query for the caller also matches a login or an account that only shares its name, and an account
 * that has its uid on another machine. `caller` may be NULL. */
static bool has_other_owner(const struct principal *caller, struct slurm_row row)
{
	const char *login = slurm_row_text(row, JOB_COLUMN_OWNER);
	const char *account = slurm_row_text(row, JOB_COLUMN_ACCOUNT);

	if (!caller)
		return false;
	if (account[0] && (caller->account[0] || caller->name[0]))
		return strcmp(account, caller->account) != 0;
	if (!login[0] && caller->account[0]) /* only the job's uid is known */
		return false;
	if (login[0] && slurm_row_number(row, JOB_COLUMN_UID) != caller->uid) /* a reused name */
		return true;
	return strcmp(login, caller->name) != 0;
}

/* Only the director knows all names of an owner, so its choice stands unless it is such a match. */
static bool is_owned(const struct reader *r, const struct listed_row *listed)
{
	const struct slurm_row row = listed->row;

	if (!r->jobs->users && !r->jobs->only_own)
		return true;
	const char *login = slurm_row_text(row, JOB_COLUMN_OWNER);
	const uint32_t uid = (uint32_t)slurm_row_number(row, JOB_COLUMN_UID);
	const char *account = uid == 0 ? "root" : slurm_row_text(row, JOB_COLUMN_ACCOUNT);
	bool is_chosen = r->director_selects_users &&
			 (r->user_count == 1 || !listed->is_from_previous_release);

	for (const struct selected_user *user = r->users; user < r->users + r->user_count; user++) {
		if (!listing_query_matches_user(&user->query, login, uid) &&
		    !owner_filter_matches(user->query.user, uid, login, account))
			continue;
		if (!has_other_owner(user->caller, row))
			return true;
		is_chosen = false;
	}
	return is_chosen;
}

uint32_t slurm_states_parse(const char *list)
{
	const struct words names = words_split(list, ",");
	const struct words never =
		words_split("BF BOOT_FAIL CF CONFIGURING DL DEADLINE PR PREEMPTED RQ REQUEUED ST "
			    "STOPPED RD RESV_DEL_HOLD RF REQUEUE_FED RH REQUEUE_HOLD RS RESIZING "
			    "RV REVOKED SI SIGNALING SE SPECIAL_EXIT SO STAGE_OUT",
			    " ");
	uint32_t states = list && names.count == 0 ? NO_STATE : 0;

	for (uint32_t i = 0; i < names.count; i++) {
		uint32_t found = strcasecmp(names.items[i], "all") == 0 ? SLURM_ALL_STATES : 0;

		for (uint32_t state = 0; state < SLURM_STATE_COUNT; state++)
			if (!strcasecmp(names.items[i], slurm_state_names[state][0]) ||
			    !strcasecmp(names.items[i], slurm_state_names[state][1]))
				found = 1u << state;
		for (uint32_t j = 0; j < never.count; j++)
			if (!strcasecmp(names.items[i], never.items[j]))
				found = NO_STATE;
		if (!found)
			exit(slurm_fail("Invalid job state specified: %s", names.items[i]));
		states |= found;
	}
	return states;
}

/* --- The jobs that are wanted --- */

static void keep(struct slurm_jobs *jobs, const struct slurm_job *job)
{
	if (jobs->count == jobs->capacity) {
		jobs->capacity = 2 * jobs->capacity + 16;
		struct slurm_job **items =
			slurm_allocate(jobs->capacity, sizeof(struct slurm_job *));

		for (uint32_t i = 0; i < jobs->count; i++)
			items[i] = jobs->items[i];
		jobs->items = items;
	}
	jobs->items[jobs->count] = slurm_allocate(1, sizeof(*job));
	*jobs->items[jobs->count++] = *job;
}

static void visit_once(const struct reader *r, const struct slurm_job *job)
{
	const size_t mark = slurm_strings_mark();

	r->visit(r->context, job);
	slurm_strings_release(mark);
}

/* Frees the strings since `mark`, unless the job is kept. */
static void deliver(const struct reader *r, const struct slurm_job *job, size_t mark)
{
	if (!r->visits_at_once) {
		keep(r->jobs, job);
		return;
	}
	visit_once(r, job);
	r->jobs->count++;
	slurm_strings_release(mark);
}

/* --- Arrays --- */

/* Delivers the elements from `first` on whose numbers are below `end`. Returns the next one. */
static uint32_t deliver_elements(const struct reader *r, uint32_t first, uint32_t end)
{
	for (; first < r->element_count && r->elements[first].number < end; first++)
		deliver(r, &r->elements[first], slurm_strings_mark());
	return first;
}

/* Returns the first of the elements with rows that it has not delivered in between. */
static uint32_t deliver_unfolded(const struct reader *r, struct slurm_job job)
{
	const struct array_rest *array = &r->array;
	const struct job_array *range = &array->range;
	uint32_t position = job_array_position(range, array->next_index), next_element = 0;

	if (job_array_count(range) - position > UNFOLDED_MAX)
		exit(slurm_fail("job %u has too many elements to list them one by one",
				job.array_number));
	for (uint32_t index = array->next_index; index <= range->last;
	     index = job_array_next(range, index)) {
		job.number = job.array_number + ++position;
		next_element = deliver_elements(r, next_element, job.number);
		if (array_rest_has_row(array, index))
			continue;
		const size_t mark = slurm_strings_mark();

		job.indexes = slurm_decimal(index);
		deliver(r, &job, mark);
		job.expected_start_us = 0; /* only the next element is planned */
	}
	return next_element;
}

static void note_forgotten_elements(const struct reader *r)
{
	struct slurm_jobs *jobs = r->jobs;
	const struct slurm_job *array = &r->array.job;
	const uint32_t count = array_rest_count_forgotten(&r->array);

	if (count == 0 || array->number == jobs->last_array ||
	    (jobs->states && !(jobs->states & SLURM_ENDED_STATES)) ||
	    (array->ended_us && array->ended_us < jobs->ended_since_us) ||
	    (jobs->submitted_until_us && array->submitted_us >= jobs->submitted_until_us) ||
	    !has_wanted_options(r, array))
		return;
	if (jobs->partial.count < SLURM_PARTIAL_ARRAYS_NAMED)
		jobs->partial.numbers[jobs->partial.count] = array->number;
	jobs->partial.count++;
	jobs->partial.element_count += count;
}

static void end_array(struct reader *r)
{
	uint32_t next_element = 0;
	struct slurm_job rest;

	if (r->array.job.number == 0)
		return;
	array_rest_finish(&r->array);
	note_forgotten_elements(r);
	const bool has_rest = array_rest_describe(&r->array, &rest) && is_wanted(r, &rest);

	if (has_rest && r->jobs->unfolds) {
		next_element = deliver_unfolded(r, rest);
	} else if (has_rest) {
		rest.is_folded = true;
		rest.indexes = array_rest_folded_indexes(&r->array);
		deliver(r, &rest, slurm_strings_mark());
	}
	(void)deliver_elements(r, next_element, UINT32_MAX);
	r->jobs->last_array = r->array.job.number;
	r->element_count = 0;
	array_rest_fini(&r->array);
	if (r->visits_at_once)
		slurm_strings_release(r->array_mark);
}

/* --- Rows --- */

static void add_job(struct reader *r, const struct listed_row *listed, bool is_in_array,
		    size_t mark)
{
	struct slurm_job job = slurm_row_read(listed->row, is_in_array ? &r->array.job : NULL);

	if (listed->array_number) {
		job.array_number = listed->array_number;
		job.indexes = slurm_decimal(slurm_row_number(listed->row, JOB_COLUMN_ARRAY_INDEX));
	}
	if (!is_wanted(r, &job)) {
		slurm_strings_release(mark);
	} else if (is_in_array) {
		GROW(r->elements, r->element_capacity, r->element_count + 1, 16);
		r->elements[r->element_count++] = job;
	} else {
		deliver(r, &job, mark);
	}
}

static void handle_row(void *context, const struct listed_row *listed)
{
	struct reader *r = context;
	const struct slurm_row row = listed->row;
	const bool is_in_array = array_rest_takes_row(&r->array, listed);

	if (!is_in_array)
		end_array(r);
	const size_t mark = slurm_strings_mark();

	if (r->has_one_id && !r->has_row)
		r->jobs->last_ended_us = slurm_row_read(row, NULL).ended_us;
	r->has_row = true;
	if (listed->is_from_previous_release)
		r->visits_at_once = false;
	if (!is_in_array && !is_owned(r, listed)) {
		slurm_strings_release(mark);
	} else if (slurm_row_number(row, JOB_COLUMN_ARRAY_STEP) > 0) {
		r->array_mark = mark;
		array_rest_init(&r->array, listed);
	} else {
		add_job(r, listed, is_in_array, mark);
	}
}

/* --- Queries --- */

/* A list that is too long selects all jobs instead. */
static struct bytes filter_list(const struct words *items)
{
	const struct bytes list = bytes_str(words_join(items, ","));

	return list.len <= JOB_LIST_FILTER_SIZE_MAX ? list : BYTES("");
}

static void select_names(const struct reader *r, struct job_pages *out)
{
	struct words titles = {0};

	if (r->jobs->has_exact_name) {
		snprintf(out->query.name, sizeof(out->query.name), "%s",
			 slurm_stored_name(r->jobs->names));
		return;
	}
	for (uint32_t i = 0; i < r->names.count; i++)
		words_add(&titles, slurm_stored_name(r->names.items[i]));
	words_add(&titles, SLURM_PROGRAM); /* with an empty name, a job has that of its script */
	out->request.titles = filter_list(&titles);
}

static void select_partitions(const struct reader *r, struct job_pages *out)
{
	struct words groups = words_after(NULL, &r->partitions);

	if (is_listed(&groups, SLURM_DEFAULT_PARTITION, true))
		words_add(&groups, "");
	out->request.groups = filter_list(&groups);
}

static void select_users(struct reader *r, struct job_pages *out)
{
	struct words names = {0};

	for (uint32_t i = 0; i < r->user_count; i++) {
		words_add(&names, r->users[i].query.user);
		if (r->users[i].query.has_uid)
			words_add(&names, slurm_decimal(r->users[i].query.uid));
	}
	if (r->user_count == 1)
		out->query = r->users[0].query;
	else
		out->request.users = filter_list(&names);
	r->director_selects_users = out->query.user[0] || out->request.users.len > 0;
}

static void read_users(struct reader *r)
{
	const struct words names = words_split(r->jobs->users, ",");

	r->user_count = names.count + r->jobs->only_own;
	r->users = slurm_allocate(r->user_count, sizeof(*r->users));
	for (uint32_t i = 0; i < r->user_count; i++)
		r->users[i].caller = slurm_select_user(i < names.count ? names.items[i] : NULL,
						       &r->users[i].query);
}

/* Named jobs are few, and their rows show whether they exist. So only the states select among them. */
static void select_jobs(struct reader *r, struct job_pages *out)
{
	const struct slurm_jobs *jobs = r->jobs;
	uint32_t states = jobs->states ? jobs->states : SLURM_ALL_STATES;

	if (jobs->nodes)
		states &= ~(1u << SLURM_PENDING);
	if (out->references.count == 0) {
		select_users(r, out);
		if (jobs->names)
			select_names(r, out);
		select_partitions(r, out);
		out->request.ended_since_us = jobs->ended_since_us;
		out->query.until_us = jobs->submitted_until_us;
	}
	out->query.states = slurm_row_native_states(states) | 1u << JOB_NONE; /* 0 has a meaning */
}

/* For a job that had no row. An element that has left the history exists as long as its array. */
static bool look_up(struct slurm_jobs *jobs, const char *reference)
{
	const char *array = slurm_copy(bytes_before(bytes_str(reference), '.'));
	AUTO_LISTED_JOBS detail = {0};
	bool found =
		slurm_read_table(RPC_JOB, ARGUMENTS(job_request_encode, reference), &detail.table);

	if (!found && strcmp(array, reference) != 0)
		found = slurm_read_table(RPC_JOB, ARGUMENTS(job_request_encode, array),
					 &detail.table);
	if (found)
		jobs->last_ended_us = slurm_row_read((struct slurm_row){&detail, 0}, NULL).ended_us;
	return found;
}

static bool read_rows(struct reader *r, const struct words *ids)
{
	struct slurm_jobs *jobs = r->jobs;
	struct job_pages pages = {.handle = handle_row, .context = r};
	struct word_set seen = {0};

	for (uint32_t i = 0; i < ids->count; i++) {
		const char *reference = slurm_job_reference(ids->items[i]);

		if (!reference)
			exit(slurm_fail("Invalid job id %s", ids->items[i]));
		if (word_set_add(&seen, reference))
			words_add(&pages.references, reference);
	}
	word_set_fini(&seen);
	r->has_one_id = ids->count == 1;
	r->names = words_split(jobs->names, ",");
	r->partitions = words_split(jobs->partitions, ",");
	r->accounts = words_split(jobs->accounts, ",");
	read_users(r);
	select_jobs(r, &pages);
	job_pages_read(&pages);
	end_array(r);
	free(r->elements);
	jobs->history_start_us = pages.history_start_us;
	jobs->forgotten_count += pages.forgotten_count;
	return r->has_row || !r->has_one_id || look_up(jobs, pages.references.items[0]);
}

static int compare_jobs(const void *left, const void *right)
{
	const struct slurm_job *a = *(struct slurm_job *const *)left,
			       *b = *(struct slurm_job *const *)right;

	return (a->number > b->number) - (a->number < b->number);
}

static void sort_and_merge(struct slurm_jobs *jobs)
{
	uint32_t kept = 0;

	if (jobs->count > 1)
		qsort(jobs->items, jobs->count, sizeof(struct slurm_job *), compare_jobs);
	for (uint32_t i = 0; i < jobs->count; i++)
		if (kept == 0 || jobs->items[kept - 1]->number != jobs->items[i]->number)
			jobs->items[kept++] = jobs->items[i];
	jobs->count = kept;
}

bool slurm_jobs_add(struct slurm_jobs *jobs, const char *id)
{
	return read_rows(&(struct reader){.jobs = jobs}, &(struct words){&id, .count = 1});
}

bool slurm_jobs_visit(struct slurm_jobs *jobs, slurm_job_visitor *visit, void *context)
{
	const struct words ids = words_split(jobs->ids, ", ");
	struct reader r = {jobs, visit, context, .visits_at_once = visit && ids.count < 2};

	if (jobs->nodes && strchr(jobs->nodes, '/'))
		exit(slurm_fail("--nodelist takes a list of nodes; a file is not supported"));
	if (!slurm_parse_hosts(jobs->nodes, &jobs->hosts))
		exit(slurm_fail("`%s` is not a list of nodes", jobs->nodes));
	if (jobs->ids && ids.count == 0)
		return false;
	const bool found = read_rows(&r, &ids);

	if (r.visits_at_once)
		return found;
	sort_and_merge(jobs);
	for (uint32_t i = 0; visit && i < jobs->count; i++)
		visit_once(&r, jobs->items[i]);
	return found;
}

bool slurm_jobs_read(struct slurm_jobs *jobs)
{
	return slurm_jobs_visit(jobs, NULL, NULL);
}

struct slurm_jobs slurm_jobs_filter(const struct slurm_options *options, const char *states)
{
	const bool only_own = slurm_option_follows(options, "me", "user");

	return (struct slurm_jobs){.states = states ? slurm_states_parse(states)
						    : SLURM_ACTIVE_STATES,
				   .users = only_own ? NULL : slurm_option(options, "user"),
				   .names = slurm_option(options, "name"),
				   .partitions = slurm_option(options, "partition"),
				   .nodes = slurm_option(options, "nodelist"),
				   .accounts = slurm_option(options, "account"),
				   .only_own = only_own};
}

static bool are_valid_users(const char *list)
{
	const struct words users = words_split(list, ",");

	for (uint32_t i = 0; i < users.count; i++)
		if (!slurm_user_name_fits(users.items[i]))
			return false;
	return true;
}

static void ignore_job(void *, const struct slurm_job *)
{
}

void slurm_jobs_warn_of_replaced_owner(const struct slurm_options *options,
				       const struct slurm_jobs *filter, uint32_t selected_count)
{
	struct slurm_jobs both = *filter;

	both.users = slurm_option(options, "user");
	both.only_own = slurm_option(options, "me");
	if (!both.users || !both.only_own || !are_valid_users(both.users))
		return;
	(void)slurm_jobs_visit(&both, ignore_job, NULL);
	if (both.count > selected_count)
		print_warning("of --me and --user, only the last counts; to select both, pass "
			      "--user=%s,%s",
			      slurm_user_name(getuid()), both.users);
}
