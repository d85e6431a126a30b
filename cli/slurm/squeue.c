/* squeue: list waiting and running jobs. */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>

#include "cli/slurm/commands.h"
#include "cli/slurm/job_fields.h"

#define DEFAULT_FORMAT "%.18i %.9P %.8j %.8u %.2t %.10M %.6D %R"
#define LONG_FORMAT    "%.18i %.9P %.8j %.8u %.8T %.10M %.9l %.6D %R"
#define START_FORMAT   "%.18i %.9P %.8j %.8u %.2t %.19S %.6D %20Y %R"

const struct slurm_option squeue_options[] = {
	{"account", 'A', .type = SLURM_LIST},
	{"array", .letter = 'r'},
	{"format", 'o', .type = SLURM_VALUE, .variable = "SQUEUE_FORMAT"},
	{"Format", 'O', .type = SLURM_VALUE},
	{"jobs", 'j', .type = SLURM_LIST},
	{"long", .letter = 'l'},
	{"me", .type = SLURM_FLAG},
	{"name", 'n', .type = SLURM_LIST},
	{"nodelist", 'w', .type = SLURM_LIST},
	{"noheader", .letter = 'h'},
	{"partition", 'p', .type = SLURM_LIST},
	{"sort", 'S', .type = SLURM_VALUE},
	{"start", .type = SLURM_FLAG},
	{"states", 't', .type = SLURM_LIST},
	{"user", 'u', .type = SLURM_LIST},
	{"users", .type = SLURM_LIST, .same_as = "user"},
	{"all", 'a', .has_no_effect = true},
	{"only-job-state", .has_no_effect = true},
	{0},
};

static const struct slurm_field fields[] = {
	{FIELD_ACCOUNT, 'a', "Account", "ACCOUNT", 0},
	{FIELD_ARRAY_NUMBER, 'F', "ArrayJobID", "ARRAY_JOB_ID", 0},
	{FIELD_ARRAY_INDEXES, 'K', "ArrayTaskID", "ARRAY_TASK_ID", 0},
	{FIELD_FIRST_NODE, 'B', "BatchHost", "EXEC_HOST", 0},
	{FIELD_COMMAND, 'o', "Command", "COMMAND", 0},
	{FIELD_COMMENT, 'k', "Comment", "COMMENT", 0},
	{FIELD_ENDED, 'e', "EndTime", "END_TIME", 0},
	{FIELD_FEATURES, 'f', "Feature", "FEATURES", 0},
	{FIELD_ID_TEXT, 'i', "JobArrayID", "JOBID", 0},
	{FIELD_NUMBER, 'A', "JobID", "JOBID", 0},
	{FIELD_MEMORY, 'm', "MinMemory", "MIN_MEMORY", 0},
	{FIELD_NAME, 'j', "Name", "NAME", 0},
	{FIELD_NODES, 'N', "NodeList", "NODELIST", 0},
	{FIELD_CPUS, 'C', "NumCPUs", "CPUS", 0},
	{FIELD_NODE_COUNT, 'D', "NumNodes", "NODES", 0},
	{FIELD_TASKS, 0, "NumTasks", "TASKS", 0},
	{FIELD_PARTITION, 'P', "Partition", "PARTITION", 0},
	{FIELD_PRIORITY, 'Q', "PriorityLong", "PRIORITY", 0},
	{FIELD_QOS, 'q', "QOS", "QOS", 0},
	{FIELD_REASON, 'r', "Reason", "REASON", 0},
	{FIELD_NODES_OR_REASON, 'R', "ReasonList", "NODELIST(REASON)", 0},
	{FIELD_PLANNED_NODES, 'Y', "SchedNodes", "SCHEDNODES", 0},
	{FIELD_STARTED, 'S', "StartTime", "START_TIME", 0},
	{FIELD_STATE, 'T', "State", "STATE", 0},
	{FIELD_STATE_SHORT, 't', "StateCompact", "ST", 0},
	{FIELD_ERROR, 0, "StdErr", "STDERR", 0},
	{FIELD_OUTPUT, 0, "StdOut", "STDOUT", 0},
	{FIELD_SUBMITTED, 'V', "SubmitTime", "SUBMIT_TIME", 0},
	{FIELD_TIME_LEFT, 'L', "TimeLeft", "TIME_LEFT", 0},
	{FIELD_TIME_LIMIT, 'l', "TimeLimit", "TIME_LIMIT", 0},
	{FIELD_ELAPSED, 'M', "TimeUsed", "TIME", 0},
	{FIELD_GPUS, 'b', "tres-per-node", "TRES_PER_NODE", 0},
	{FIELD_UID, 'U', "UserID", "UID", 0},
	{FIELD_USER, 'u', "UserName", "USER", 0},
	{FIELD_DIRECTORY, 'Z', "WorkDir", "WORK_DIR", 0},
	{0},
};

static int compare_by_state(const void *left, const void *right)
{
	const struct slurm_job *a = *(struct slurm_job *const *)left,
			       *b = *(struct slurm_job *const *)right;
	const int order = strcmp(a->partition, b->partition);

	if (order != 0)
		return order;
	if (a->state != b->state)
		return strcmp(slurm_state_names[a->state][1], slurm_state_names[b->state][1]);
	return (a->number > b->number) - (a->number < b->number);
}

/* Jobs without an expected start come last. */
static int compare_by_start(const void *left, const void *right)
{
	const uint64_t a_us = (*(struct slurm_job *const *)left)->expected_start_us,
		       b_us = (*(struct slurm_job *const *)right)->expected_start_us;

	if (a_us == b_us)
		return compare_by_state(left, right);
	return b_us == 0 || (a_us != 0 && a_us < b_us) ? -1 : 1;
}

static const char *parse_format(const struct slurm_options *options, struct slurm_format *out)
{
	const char *letters = slurm_option(options, "format"),
		   *sort = slurm_option(options, "sort");

	if (sort && strcmp(sort, "i") != 0 && strcmp(sort, "+i") != 0 && strcmp(sort, "-i") != 0)
		return "--sort takes only i or -i";
	if (slurm_option(options, "Format"))
		return slurm_format_parse_names(fields, slurm_option(options, "Format"), out);
	if (!letters && slurm_option(options, "start"))
		letters = START_FORMAT;
	if (!letters)
		letters = slurm_option(options, "long") ? LONG_FORMAT : DEFAULT_FORMAT;
	return slurm_format_parse_letters(fields, letters, out);
}

int squeue_run(struct slurm_options *options)
{
	const char *states = slurm_option(options, "states"), *sort = slurm_option(options, "sort");
	const bool by_start = slurm_option(options, "start");
	struct slurm_jobs jobs =
		slurm_jobs_filter(options, by_start && !states ? "PENDING" : states);
	struct slurm_format format = {0};
	const char *error = parse_format(options, &format);
	const time_t now = time(NULL);

	jobs.ids = slurm_option(options, "jobs");
	jobs.unfolds = slurm_option(options, "array");
	if (error || options->arguments.count > 0)
		return slurm_fail("%s",
				  error ? error : "it takes no arguments; select jobs with -j");
	if (!slurm_jobs_read(&jobs) && !strchr(jobs.ids, ','))
		return slurm_fail("Invalid job id specified");
	if (!sort && jobs.count > 1)
		qsort(jobs.items, jobs.count, sizeof(struct slurm_job *),
		      by_start ? compare_by_start : compare_by_state);
	if (!slurm_option(options, "noheader")) {
		if (slurm_option(options, "long"))
			fputs(ctime_r(&now, (char[32]){0}), stdout);
		slurm_format_print(&format, NULL);
	}
	for (uint32_t i = 0; i < jobs.count; i++)
		job_fields_print(&format,
				 jobs.items[sort && sort[0] == '-' ? jobs.count - 1 - i : i],
				 STYLE_SQUEUE);
	return 0;
}
