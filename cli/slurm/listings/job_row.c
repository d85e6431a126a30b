/* Turns the cells of a job into Slurm's states, names and shapes. */
#include "cli/slurm/listings/job_row.h"

#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#include "cli/base/fail.h"
#include "cli/slurm/cluster.h"
#include "sched/shared/job/cause_rules.h"
#include "sched/shared/job/job_state.h"
#include "sched/shared/proto/wait_cause.h"

/* Only the states of jobs that have not ended have a reason. */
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

void listed_jobs_fini(struct listed_jobs *jobs)
{
	table_fini(&jobs->table);
}

struct listing_cell slurm_row_cell(struct slurm_row row, enum job_column column)
{
	const struct table *table = &row.jobs->table;
	uint8_t *position = &row.jobs->positions[column];

	if (*position == 0)
		*position = (uint8_t)(table_find_column(table, job_columns[column].name) + 1);
	if (*position > table->column_count || row.index >= table->row_count)
		return cell_nil();
	return *table_cell(table, row.index, *position - 1u);
}

const char *slurm_row_text(struct slurm_row row, enum job_column column)
{
	const struct bytes text = slurm_row_cell(row, column).text;

	return text.len > 0 ? slurm_copy(text) : "";
}

uint64_t slurm_row_number(struct slurm_row row, enum job_column column)
{
	return slurm_row_cell(row, column).number;
}

uint32_t slurm_row_native_states(uint32_t slurm_states)
{
	uint32_t states = 0;

	for (enum job_state state = JOB_PENDING; state < JOB_STATE_COUNT; state++)
		if (slurm_states &
		    (job_state_is_ended(state) ? SLURM_ENDED_STATES : 1u << by_state[state].state))
			states |= 1u << state;
	return states;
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

static void read_state(struct slurm_row row, struct slurm_job *job)
{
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
	const char *state = slurm_row_text(row, JOB_COLUMN_STATE);
	const enum wait_cause wait = wait_cause_parse(slurm_row_text(row, JOB_COLUMN_WAIT_CAUSE));

	read_end(slurm_row_text(row, JOB_COLUMN_END_CAUSE), job);
	for (enum job_state i = JOB_PENDING; i < JOB_STATE_COUNT; i++)
		if (by_state[i].reason && strcmp(state, job_state_name(i)) == 0) {
			job->state = by_state[i].state;
			job->reason = by_state[i].reason;
		}
	job->is_held_by_array = wait == WAIT_CAUSE_ARRAY_STOPPED;
	job->is_held = strcmp(state, job_state_name(JOB_STOPPED)) == 0 || job->is_held_by_array;
	if (job->is_held)
		job->reason = by_state[JOB_STOPPED].reason;
	else if (by_wait[wait])
		job->reason = by_wait[wait];
	if (slurm_row_number(row, JOB_COLUMN_PAUSED))
		job->reason = "PartitionDown";
	if (!job->reason || job->number == 0)
		exit(slurm_fail("the director's listing lacks job numbers or states"));
}

/* A native job has no Slurm options. Its resources are those of each task. */
static struct slurm_shape read_native_shape(struct slurm_row row)
{
	const uint32_t nodes = (uint32_t)slurm_row_number(row, JOB_COLUMN_GANG_NODES);
	const uint32_t node_tasks =
		nodes ? (uint32_t)slurm_row_number(row, JOB_COLUMN_STEP_COUNT) / nodes : 1;
	const uint32_t cpus =
		(uint32_t)MAX(howmany(slurm_row_number(row, JOB_COLUMN_TASK_CPU), 100), 1);
	const uint32_t gpus = slurm_gpus_of(slurm_row_cell(row, JOB_COLUMN_RESOURCES));

	return (struct slurm_shape){.nodes = MAX(nodes, 1),
				    .tasks = MAX(nodes, 1) * node_tasks,
				    .cpus_per_task = cpus,
				    .node_cpus = cpus * node_tasks,
				    .node_gpus = gpus * node_tasks,
				    .node_memory = slurm_row_number(row, JOB_COLUMN_MEMORY_LIMIT) *
						   node_tasks};
}

static void parse_command(struct listing_cell list, struct slurm_job *job)
{
	struct slurm_options *options = slurm_allocate(1, sizeof(*options));
	struct words command = {0};
	struct listing_cell item;

	job->command = bytes_of(slurm_copy(list.text), list.text.len);
	while (listing_list_next(&list, &item))
		words_add(&command, slurm_copy(item.text));
	options->table = slurm_job_options;
	options->command = "sbatch";
	job->is_supervised = command.count > 0 && strcmp(command.items[0], SLURM_PROGRAM) == 0 &&
			     slurm_command_decode(&command, options);
	if (!job->is_supervised)
		options->arguments = command;
	job->options = options;
}

static void read_command(struct slurm_row row, const struct slurm_job *similar,
			 struct slurm_job *job)
{
	const struct listing_cell command = slurm_row_cell(row, JOB_COLUMN_COMMAND);

	if (similar && bytes_equal(similar->command, command.text)) {
		job->command = similar->command;
		job->is_supervised = similar->is_supervised;
		job->options = similar->options;
	} else {
		parse_command(command, job);
	}
	const struct slurm_options *options = job->options;

	if (!job->is_supervised || slurm_request_read(options, &job->request) ||
	    slurm_request_shape(&job->request, &job->shape))
		job->shape = read_native_shape(row);
	job->limit_s = howmany(slurm_row_number(row, JOB_COLUMN_TIMEOUT_MS), 1000);
	job->name = slurm_option(options, "job-name") ? slurm_option(options, "job-name")
						      : slurm_row_text(row, JOB_COLUMN_NAME);
	if (!job->name[0] && options->arguments.count > 0)
		job->name = basename(options->arguments.items[0]);
	job->partition = slurm_option(options, "partition") ? slurm_option(options, "partition")
							    : slurm_row_text(row, JOB_COLUMN_GROUP);
	if (!job->partition[0])
		job->partition = SLURM_DEFAULT_PARTITION;
}

static const char *read_step_workers(struct slurm_row row)
{
	struct listing_cell list = slurm_row_cell(row, JOB_COLUMN_STEP_WORKERS), item;
	struct words names = {0};

	if (list.kind != CELL_LIST)
		return NULL;
	while (listing_list_next(&list, &item)) {
		const char *name = slurm_copy(item.text);

		if (!words_contain(&names, name))
			words_add(&names, name);
	}
	return words_join(&names, ",");
}

struct slurm_job slurm_row_read(struct slurm_row row, const struct slurm_job *similar)
{
	struct slurm_job job = {
		.number = (uint32_t)slurm_row_number(row, JOB_COLUMN_NUMBER),
		.user = slurm_row_text(row, JOB_COLUMN_ACCOUNT),
		.worker = slurm_row_text(row, JOB_COLUMN_WORKER),
		.step_workers = read_step_workers(row),
		.uid = (uint32_t)slurm_row_number(row, JOB_COLUMN_UID),
		.step_count = (uint32_t)slurm_row_number(row, JOB_COLUMN_STEP_COUNT),
		.attempt = (uint32_t)slurm_row_number(row, JOB_COLUMN_ATTEMPT),
		.priority = (uint32_t)slurm_row_number(row, JOB_COLUMN_PRIORITY),
		.exit_code = (uint32_t)slurm_row_number(row, JOB_COLUMN_EXIT_CODE),
		.submitted_us = slurm_row_number(row, JOB_COLUMN_SUBMITTED),
		.started_us = slurm_row_number(row, JOB_COLUMN_STARTED),
		.expected_start_us = slurm_row_number(row, JOB_COLUMN_EXPECTED_START),
		.ran_until_us = slurm_row_number(row, JOB_COLUMN_RAN_UNTIL),
		.ended_us = slurm_row_number(row, JOB_COLUMN_ENDED)};
	const char *cause = slurm_row_text(row, JOB_COLUMN_END_CAUSE);

	if (id_parse(slurm_row_text(row, JOB_COLUMN_ID), &job.id) != OK)
		exit(slurm_fail(BAD_RESPONSE_MESSAGE));
	read_state(row, &job);
	read_command(row, similar, &job);
	if (!job.user[0])
		job.user = slurm_row_text(row, JOB_COLUMN_OWNER);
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
