/* Queries and filters for jobs. */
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
#include "core/os/clock.h"
#include "sched/api/column_reader.h"
#include "sched/api/job_columns.h"
#include "sched/api/jobs.h"
#include "sched/api/windows.h"
#include "sched/auth/owner.h"
#include "sched/job/cause_rules.h"
#include "sched/proto/wait_cause.h"

#define UNFOLDED_MAX       JOBS_MAX
#define LISTED_INDEXES_MAX 10u /* more are written as FIRST-LAST:STEP */
#define NO_STATE           (1u << SLURM_STATE_COUNT)

const char *const slurm_state_names[SLURM_STATE_COUNT][2] = {
	{"PENDING", "PD"},   {"RUNNING", "R"},        {"SUSPENDED", "S"}, {"COMPLETING", "CG"},
	{"COMPLETED", "CD"}, {"CANCELLED", "CA"},     {"FAILED", "F"},    {"TIMEOUT", "TO"},
	{"NODE_FAIL", "NF"}, {"OUT_OF_MEMORY", "OOM"}};

struct row {
	const struct table *table;
	uint32_t index;
};

static const char *text(struct row row, enum job_column column)
{
	return slurm_cell_text(row.table, row.index, &job_columns[column]);
}

static uint64_t number(struct row row, enum job_column column)
{
	return slurm_cell_number(row.table, row.index, &job_columns[column]);
}

/* --- One row --- */

static enum wait_cause read_wait_cause(struct row row)
{
	return wait_cause_parse(text(row, JOB_COLUMN_WAIT_CAUSE));
}

static void read_end(const char *name, struct slurm_job *job)
{
	for (enum end_cause end = 0; end < END_CAUSE_NONE; end++) {
		if (strcmp(name, end_cause_names[end]) != 0)
			continue;
		const struct cause_rule *rule = cause_rule(cause_of_job_end(end));

		job->state = rule->slurm_state;
		job->reason = end == END_CAUSE_ELEMENTS ? "None" : rule->slurm_reason;
	}
}

static void read_state(struct row row, struct slurm_job *job)
{
	static const struct {
		enum slurm_state state;
		const char *reason;
	} by_state[JOB_STATE_COUNT] = {
		[JOB_PENDING] = {SLURM_PENDING, "Dependency"},
		[JOB_SCHEDULED] = {SLURM_PENDING, "BeginTime"},
		[JOB_QUEUED] = {SLURM_PENDING, "Resources"},
		[JOB_EXECUTING] = {SLURM_RUNNING, "None"},
		[JOB_STOPPING] = {SLURM_RUNNING, "None"},
		[JOB_STOPPED] = {SLURM_PENDING, "JobHeldUser"},
		[JOB_FAILING] = {SLURM_COMPLETING, "None"},
		[JOB_ABORTING] = {SLURM_COMPLETING, "None"},
		[JOB_CANCELLING] = {SLURM_COMPLETING, "None"},
	};
	static const char *const by_wait[WAIT_CAUSE_COUNT] = {
		[WAIT_CAUSE_DEPENDENCY] = "Dependency",
		[WAIT_CAUSE_UNMET_DEPENDENCY] = "DependencyNeverSatisfied",
		[WAIT_CAUSE_UNMET_ELEMENT] = "DependencyNeverSatisfied",
		[WAIT_CAUSE_ARRAY_STOPPED] = "JobHeldUser",
		[WAIT_CAUSE_ARRAY_FULL] = "JobArrayTaskLimit",
		[WAIT_CAUSE_WINDOW] = "ReqNodeNotAvail, Reserved for maintenance",
		[WAIT_CAUSE_GROUP_LIMIT] = "QOSGrpJobsLimit",
		[WAIT_CAUSE_OWNER_JOBS] = "AssocMaxJobsLimit",
		[WAIT_CAUSE_OWNER_CPU] = "AssocGrpCpuLimit",
		[WAIT_CAUSE_OWNER_MEMORY] = "AssocGrpMemLimit",
		[WAIT_CAUSE_OWNER_RESOURCE] = "AssocGrpGRES",
	};
	const char *state = text(row, JOB_COLUMN_STATE);
	const enum wait_cause wait = read_wait_cause(row);

	read_end(text(row, JOB_COLUMN_END_CAUSE), job);
	for (enum job_state i = JOB_PENDING; i < JOB_STATE_COUNT; i++)
		if (by_state[i].reason && strcmp(state, job_state_name(i)) == 0) {
			job->state = by_state[i].state;
			job->reason = by_state[i].reason;
		}
	job->is_held =
		strcmp(state, job_state_name(JOB_STOPPED)) == 0 || wait == WAIT_CAUSE_ARRAY_STOPPED;
	if (job->is_held)
		job->reason = by_state[JOB_STOPPED].reason;
	else if (by_wait[wait])
		job->reason = by_wait[wait];
	if (number(row, JOB_COLUMN_PAUSED))
		job->reason = "PartitionDown";
	if (!job->reason || job->number == 0)
		exit(slurm_fail("the director's listing lacks job numbers or states"));
}

/* A native job has no Slurm options. Its resources are those of each task. */
static struct slurm_shape read_native_shape(struct row row)
{
	const uint32_t nodes = (uint32_t)number(row, JOB_COLUMN_GANG_NODES);
	const uint32_t node_tasks =
		nodes ? (uint32_t)number(row, JOB_COLUMN_STEP_COUNT) / nodes : 1;
	const uint32_t cpus = (uint32_t)MAX(howmany(number(row, JOB_COLUMN_TASK_CPU), 100), 1);
	const uint32_t gpus =
		slurm_cell_gpus(row.table, row.index, &job_columns[JOB_COLUMN_RESOURCES]);

	return (struct slurm_shape){.nodes = MAX(nodes, 1),
				    .tasks = MAX(nodes, 1) * node_tasks,
				    .cpus_per_task = cpus,
				    .node_cpus = cpus * node_tasks,
				    .node_gpus = gpus * node_tasks,
				    .node_memory =
					    number(row, JOB_COLUMN_MEMORY_LIMIT) * node_tasks};
}

static void read_command(struct row row, struct slurm_job *job)
{
	struct listing_cell list = column_read(row.table, row.index,
					       &job_columns[JOB_COLUMN_COMMAND]),
			    item;
	struct slurm_options *options = slurm_allocate(1, sizeof(*options));
	struct words command = {0};

	while (listing_list_next(&list, &item))
		words_add(&command, slurm_copy(item.text));
	*options = (struct slurm_options){.table = slurm_job_options, .command = "sbatch"};
	job->is_supervised = command.count > 0 && strcmp(command.items[0], SLURM_PROGRAM) == 0 &&
			     slurm_command_decode(&command, options);
	if (!job->is_supervised)
		options->arguments = command;
	job->options = options;
	if (!job->is_supervised || slurm_request_read(options, &job->request) ||
	    slurm_request_shape(&job->request, &job->shape))
		job->shape = read_native_shape(row);
	job->limit_s = howmany(number(row, JOB_COLUMN_TIMEOUT_MS), 1000);
	job->name = slurm_option(options, "job-name") ? slurm_option(options, "job-name")
						      : text(row, JOB_COLUMN_NAME);
	if (!job->name[0] && options->arguments.count > 0)
		job->name = basename(options->arguments.items[0]);
	job->partition = slurm_option(options, "partition") ? slurm_option(options, "partition")
							    : text(row, JOB_COLUMN_GROUP);
	if (!job->partition[0])
		job->partition = SLURM_DEFAULT_PARTITION;
}

static struct slurm_job read_job(struct row row)
{
	struct slurm_job job = {
		.id = column_read_id(row.table, row.index, &job_columns[JOB_COLUMN_ID]),
		.number = (uint32_t)number(row, JOB_COLUMN_NUMBER),
		.user = text(row, JOB_COLUMN_ACCOUNT),
		.worker = text(row, JOB_COLUMN_WORKER),
		.uid = (uint32_t)number(row, JOB_COLUMN_UID),
		.step_count = (uint32_t)number(row, JOB_COLUMN_STEP_COUNT),
		.attempt = (uint32_t)number(row, JOB_COLUMN_ATTEMPT),
		.priority = (uint32_t)number(row, JOB_COLUMN_PRIORITY),
		.exit_code = (uint32_t)number(row, JOB_COLUMN_EXIT_CODE),
		.submitted_us = number(row, JOB_COLUMN_SUBMITTED),
		.started_us = number(row, JOB_COLUMN_STARTED),
		.expected_start_us = number(row, JOB_COLUMN_EXPECTED_START),
		.ran_until_us = number(row, JOB_COLUMN_RAN_UNTIL),
		.ended_us = number(row, JOB_COLUMN_ENDED)};
	const char *cause = text(row, JOB_COLUMN_END_CAUSE);

	read_state(row, &job);
	read_command(row, &job);
	if (!job.user[0])
		job.user = text(row, JOB_COLUMN_OWNER);
	if (!job.user[0])
		job.user = slurm_user_name(job.uid);
	/* Listings have no column for the signal. */
	if (job.exit_code > 128 && job.exit_code < 128 + 65 &&
	    strcmp(cause, end_cause_names[END_CAUSE_EXIT_CODE]) != 0) {
		job.signal = job.exit_code - 128;
		job.exit_code = 0;
	}
	if (job.state == SLURM_PENDING)
		job.started_us = 0;
	if (job.state < SLURM_COMPLETED)
		job.ended_us = 0;
	return job;
}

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

const char *slurm_job_nodes(const struct slurm_job *job)
{
	struct words names = {0};
	AUTO_TABLE steps = {0};

	if (job->state == SLURM_PENDING || job->is_unstarted)
		return "";
	if (job->step_count < 2 ||
	    !slurm_read_table(RPC_JOB_STEPS, ARGUMENTS(job_request_encode, id_text(job->id).s),
			      &steps))
		return job->worker;
	for (uint32_t row = 0; row < steps.row_count; row++) {
		const char *name = slurm_cell_text(&steps, row, &step_columns[STEP_COLUMN_WORKER]);

		if (name[0] && !words_contain(&names, name))
			words_add(&names, name);
	}
	return words_join(&names, ",");
}

/* --- Filters --- */

static bool is_listed(const char *list, const char *value, bool in_any_case)
{
	const struct words items = words_split(list, ",");

	for (uint32_t i = 0; value && i < items.count; i++)
		if ((in_any_case ? strcasecmp : strcmp)(items.items[i], value) == 0)
			return true;
	return !list;
}

static bool has_name(const struct slurm_jobs *jobs, const struct slurm_job *job)
{
	if (jobs->names && jobs->has_exact_name)
		return strcmp(jobs->names, job->name) == 0;
	return is_listed(jobs->names, job->name, true);
}

static bool runs_on(const struct words *hosts, const struct slurm_job *job)
{
	const struct words nodes = words_split(slurm_job_nodes(job), ",");

	for (uint32_t i = 0; i < nodes.count; i++)
		if (words_contain(hosts, nodes.items[i]))
			return true;
	return false;
}

static bool is_wanted(const struct slurm_jobs *jobs, const struct slurm_job *job)
{
	return (!jobs->states || (jobs->states & 1u << job->state)) && has_name(jobs, job) &&
	       is_listed(jobs->partitions, job->partition, jobs->has_partitions_in_any_case) &&
	       is_listed(jobs->accounts, slurm_option(job->options, "account"), true) &&
	       (!jobs->nodes || runs_on(&jobs->hosts, job));
}

static void add_if_wanted(struct slurm_jobs *jobs, const struct slurm_job *job)
{
	if (!is_wanted(jobs, job))
		return;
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

/* --- Arrays --- */

static struct job_array read_indexes(struct row row, const struct slurm_job *array,
				     struct buffer *storage)
{
	struct job_array range = {.first = (uint32_t)number(row, JOB_COLUMN_ARRAY_FIRST),
				  .last = (uint32_t)number(row, JOB_COLUMN_ARRAY_LAST),
				  .step = (uint32_t)number(row, JOB_COLUMN_ARRAY_STEP),
				  .max_parallel = (uint32_t)number(row, JOB_COLUMN_MAX_PARALLEL)};
	AUTO_TABLE detail = {0};

	if (job_array_count(&range) != number(row, JOB_COLUMN_ARRAY_TOTAL) &&
	    slurm_read_table(RPC_JOB, ARGUMENTS(job_request_encode, id_text(array->id).s),
			     &detail)) {
		(void)job_array_parse_list(
			bytes_str(text((struct row){&detail, 0}, JOB_COLUMN_ARRAY_INDEXES)),
			storage, &range);
	}
	return range;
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

/* The indexes from `first` on that have no row of their own. */
static const char *folded_text(const struct job_array *range, const struct job_array *listed,
			       uint32_t first)
{
	struct words parts = {0};

	for (uint32_t gap = listed->first; gap <= listed->last; gap = job_array_next(listed, gap)) {
		if (gap > first)
			fold_indexes(&parts, range, first, gap - range->step);
		first = MAX(first, job_array_next(range, gap));
	}
	if (first <= range->last)
		fold_indexes(&parts, range, first, range->last);
	return slurm_printf("%s%s", words_join(&parts, ","),
			    range->max_parallel ? slurm_printf("%%%u", range->max_parallel) : "");
}

/* Under aftercorr, the rest of an array can be cancelled while other elements go on. */
static bool is_cancelled(uint32_t array_number, uint32_t index)
{
	const char *reference = slurm_printf("n%u.%u", array_number, index);
	AUTO_TABLE detail = {0};

	if (!slurm_read_table(RPC_JOB, ARGUMENTS(job_request_encode, reference), &detail))
		return false;
	return read_wait_cause((struct row){&detail, 0}) == WAIT_CAUSE_UNMET_ELEMENT;
}

/* The indexes from `first` on that have a row in `elements`, as an index list. */
static const char *listed_text(const struct table *elements, uint32_t first)
{
	struct words runs = {0};

	for (struct row row = {elements, 0}; row.index < elements->row_count;) {
		const uint32_t high = (uint32_t)number(row, JOB_COLUMN_ARRAY_INDEX);
		uint32_t low = high;

		/* The newest comes first. */
		while (++row.index < elements->row_count &&
		       number(row, JOB_COLUMN_ARRAY_INDEX) + 1 == low)
			low--;
		if (high >= first)
			words_add(&runs, slurm_printf("%u-%u", low, high));
	}
	return words_join(&runs, ",");
}

/* The elements from `first` on, without those that have rows of their own. */
static void add_unstarted(struct slurm_jobs *jobs, struct slurm_job rest,
			  const struct job_array *range, const struct job_array *listed,
			  uint32_t first, const uint32_t *only)
{
	rest.is_unstarted = true;
	rest.state = rest.state >= SLURM_COMPLETING ? SLURM_CANCELLED : SLURM_PENDING;
	rest.started_us = rest.exit_code = rest.signal = 0;
	if (only && (*only < first || !job_array_contains(range, *only)))
		return;
	if (!only && !jobs->unfolds) {
		rest.is_folded = true;
		rest.indexes = folded_text(range, listed, first);
		add_if_wanted(jobs, &rest);
		return;
	}
	if (!only && job_array_count(range) - job_array_position(range, first) > UNFOLDED_MAX)
		exit(slurm_fail("job %u has too many elements to list them one by one",
				rest.array_number));
	for (uint32_t index = only ? *only : first; index <= (only ? *only : range->last);
	     index = job_array_next(range, index)) {
		rest.number = rest.array_number + 1 + job_array_position(range, index);
		rest.indexes = slurm_decimal(index);
		if (index != first)
			rest.expected_start_us = 0; /* only the next element is planned */
		if (!job_array_contains(listed, index))
			add_if_wanted(jobs, &rest);
	}
}

static void add_element(struct slurm_jobs *jobs, struct row row, uint32_t array_number)
{
	struct slurm_job element = read_job(row);

	element.array_number = array_number;
	element.indexes = slurm_decimal(number(row, JOB_COLUMN_ARRAY_INDEX));
	add_if_wanted(jobs, &element);
}

/* The counts are older than the elements' rows, so an element that starts in between is not missed. */
static void add_array(struct slurm_jobs *jobs, struct row row, struct slurm_job array,
		      const uint32_t *only)
{
	const uint64_t started = number(row, JOB_COLUMN_ARRAY_RUNNING) +
				 number(row, JOB_COLUMN_ARRAY_SUCCEEDED) +
				 number(row, JOB_COLUMN_ARRAY_FAILED);
	struct pages pages = {.method = RPC_JOBS, .query.since_us = array.submitted_us};
	AUTO_BUFFER storage = {0}, listed_storage = {0};
	struct job_array listed = {.first = 1, .last = 0, .step = 1}; /* none */
	const struct job_array range = read_indexes(row, &array, &storage);
	AUTO_TABLE elements = {0};
	uint32_t first;

	if (column_read(row.table, row.index, &job_columns[JOB_COLUMN_ARRAY_NEXT]).kind != CELL_NIL)
		first = (uint32_t)number(row, JOB_COLUMN_ARRAY_NEXT);
	else if (!job_array_at(&range, (uint32_t)started, &first))
		first = UINT32_MAX;
	id_format(array.id, pages.query.array);
	pages.arguments =
		ARGUMENTS(job_list_request_encode, &(struct job_list_request){.all = true});
	slurm_read_pages(&pages, &elements);
	for (struct row element = {&elements, 0}; element.index < elements.row_count;
	     element.index++)
		if (!only || number(element, JOB_COLUMN_ARRAY_INDEX) == *only)
			add_element(jobs, element, array.number);
	(void)job_array_parse_list(bytes_str(listed_text(&elements, first)), &listed_storage,
				   &listed);
	while (job_array_contains(&listed, first))
		first = job_array_next(&range, first);
	array.array_number = array.number;
	jobs->last_array = array.number;
	jobs->first_unstarted = first;
	if (first > range.last)
		return;
	if (array.state < SLURM_COMPLETING && number(row, JOB_COLUMN_ARRAY_CANCELLED) > 0 &&
	    is_cancelled(array.number, first))
		array.state = SLURM_CANCELLED;
	const bool is_throttled = range.max_parallel > 0 &&
				  number(row, JOB_COLUMN_ARRAY_RUNNING) >= range.max_parallel;

	if (array.state < SLURM_COMPLETING && strcmp(array.reason, "None") == 0)
		array.reason = is_throttled ? "JobArrayTaskLimit" : "Resources";
	add_unstarted(jobs, array, &range, &listed, first, only);
}

/* --- Queries --- */

static void add_row(struct slurm_jobs *jobs, struct row row, const uint32_t *only)
{
	const char *array_id = text(row, JOB_COLUMN_ARRAY_ID);
	const struct slurm_job job = read_job(row);
	AUTO_TABLE array = {0};

	if (number(row, JOB_COLUMN_ARRAY_STEP) > 0) {
		add_array(jobs, row, job, only);
		return;
	}
	if (only) /* an index selects nothing in a job that is not an array, such as an element */
		return;
	if (array_id[0] &&
	    slurm_read_table(RPC_JOB, ARGUMENTS(job_request_encode, array_id), &array))
		add_element(jobs, row,
			    (uint32_t)number((struct row){&array, 0}, JOB_COLUMN_NUMBER));
	else
		add_if_wanted(jobs, &job);
}

/* A query for the caller also matches a login or an account that only shares its name, and an account
 * that has its uid on another machine. `caller` may be NULL. */
static bool has_other_owner(const struct principal *caller, struct row row)
{
	const char *login = text(row, JOB_COLUMN_OWNER);
	const char *account = text(row, JOB_COLUMN_ACCOUNT);

	if (!caller)
		return false;
	if (account[0] && (caller->account[0] || caller->name[0]))
		return strcmp(account, caller->account) != 0;
	if (!login[0] && caller->account[0]) /* only the job's uid is known */
		return false;
	if (login[0] && number(row, JOB_COLUMN_UID) != caller->uid) /* a reused name */
		return true;
	return strcmp(login, caller->name) != 0;
}

static bool is_owned(const struct slurm_jobs *jobs, struct row row)
{
	const struct words users = words_split(jobs->users, ",");
	const char *login = text(row, JOB_COLUMN_OWNER);
	const uint32_t uid = (uint32_t)number(row, JOB_COLUMN_UID);
	const char *account = uid == 0 ? "root" : text(row, JOB_COLUMN_ACCOUNT);

	for (uint32_t i = 0; i < users.count + jobs->only_own; i++) {
		struct listing_query query = {0};
		const struct principal *caller =
			slurm_select_user(i < users.count ? users.items[i] : NULL, &query);

		if (has_other_owner(caller, row))
			continue;
		if (listing_query_matches_user(&query, login, uid) ||
		    owner_filter_matches(query.user, uid, login, account))
			return true;
	}
	return !jobs->users && !jobs->only_own;
}

bool slurm_jobs_add(struct slurm_jobs *jobs, const char *id)
{
	const char *reference = slurm_job_reference(id);
	const char *dot = reference ? strchr(reference, '.') : NULL;
	AUTO_TABLE detail = {0};
	uint32_t index;

	if (!reference)
		exit(slurm_fail("Invalid job id %s", id));
	const bool is_element = dot && slurm_parse_number(dot + 1, &index);
	/* Asking for such an element would cost the director a leadership check each time. */
	const bool was_unstarted = is_element && strtoul(id, NULL, 10) == jobs->last_array &&
				   index >= jobs->first_unstarted;
	bool found = !was_unstarted &&
		     slurm_read_table(RPC_JOB, ARGUMENTS(job_request_encode, reference), &detail);
	const bool asks_array = !found && is_element;

	if (asks_array)
		found = slurm_read_table(
			RPC_JOB,
			ARGUMENTS(job_request_encode,
				  slurm_copy(bytes_of(reference, (size_t)(dot - reference)))),
			&detail);
	if (!found)
		return false;
	jobs->last_ended_us = read_job((struct row){&detail, 0}).ended_us;
	if (is_owned(jobs, (struct row){&detail, 0}))
		add_row(jobs, (struct row){&detail, 0}, asks_array ? &index : NULL);
	return true;
}

static void read_listing(struct slurm_jobs *jobs, struct pages pages,
			 const struct principal *caller)
{
	const struct job_list_request request = {.all = !jobs->states ||
							(jobs->states & ~SLURM_ACTIVE_STATES)};
	AUTO_TABLE table = {0};

	if (jobs->names && jobs->has_exact_name)
		snprintf(pages.query.name, sizeof(pages.query.name), "%s",
			 slurm_stored_name(jobs->names));
	else if (jobs->names && !strchr(jobs->names, ','))
		snprintf(pages.query.search, sizeof(pages.query.search), "%s",
			 slurm_stored_name(jobs->names));
	pages.arguments = ARGUMENTS(job_list_request_encode, &request);
	slurm_read_pages(&pages, &table);
	jobs->history_start_us = table.history_start_us;
	for (struct row row = {&table, 0}; row.index < table.row_count; row.index++)
		if (!has_other_owner(caller, row))
			add_row(jobs, row, NULL);
}

static int compare_jobs(const void *left, const void *right)
{
	const struct slurm_job *a = *(struct slurm_job *const *)left,
			       *b = *(struct slurm_job *const *)right;

	return (a->number > b->number) - (a->number < b->number);
}

bool slurm_jobs_read(struct slurm_jobs *jobs)
{
	const struct words ids = words_split(jobs->ids, ", "),
			   users = words_split(jobs->users, ",");
	const bool has_owner_filter = jobs->users || jobs->only_own;
	const uint32_t query_count = has_owner_filter ? users.count + jobs->only_own : 1;
	bool found = !jobs->ids;
	uint32_t kept = 0;

	if (jobs->nodes && strchr(jobs->nodes, '/'))
		exit(slurm_fail("--nodelist takes a list of nodes; a file is not supported"));
	if (!slurm_parse_hosts(jobs->nodes, &jobs->hosts))
		exit(slurm_fail("`%s` is not a list of nodes", jobs->nodes));
	for (uint32_t i = 0; i < ids.count; i++)
		found = slurm_jobs_add(jobs, ids.items[i]) || found;
	for (uint32_t i = 0; !jobs->ids && i < query_count; i++) {
		struct pages pages = {.method = RPC_JOBS};
		const struct principal *caller = NULL;

		if (has_owner_filter)
			caller = slurm_select_user(i < users.count ? users.items[i] : NULL,
						   &pages.query);
		read_listing(jobs, pages, caller);
	}
	if (jobs->count > 1)
		qsort(jobs->items, jobs->count, sizeof(struct slurm_job *), compare_jobs);
	for (uint32_t i = 0; i < jobs->count; i++)
		if (kept == 0 || jobs->items[kept - 1]->number != jobs->items[i]->number)
			jobs->items[kept++] = jobs->items[i];
	jobs->count = kept;
	return found;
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

void slurm_jobs_warn_of_replaced_owner(const struct slurm_options *options,
				       const struct slurm_jobs *filter, uint32_t selected_count)
{
	struct slurm_jobs both = *filter;

	both.users = slurm_option(options, "user");
	both.only_own = slurm_option(options, "me");
	if (!both.users || !both.only_own || !are_valid_users(both.users))
		return;
	(void)slurm_jobs_read(&both);
	if (both.count > selected_count)
		fail(0,
		     "warning: of --me and --user, only the last counts; to select both, pass "
		     "--user=%s,%s",
		     slurm_user_name(getuid()), both.users);
}
