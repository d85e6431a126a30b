/* squeue: list waiting and running jobs. */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>

#include "cli/slurm/commands.h"
#include "cli/slurm/job_fields.h"
#include "core/os/clock.h"

#define DEFAULT_FORMAT "%.18i %.9P %.8j %.8u %.2t %.10M %.6D %R"
#define LONG_FORMAT    "%.18i %.9P %.8j %.8u %.8T %.10M %.9l %.6D %R"
#define START_FORMAT   "%.18i %.9P %.8j %.8u %.2t %.19S %.6D %20Y %R"
#define MIN_JOB_AGE_US (300 * 1000000ull) /* after which Slurm forgets an ended job */

const struct slurm_option squeue_options[] = {
	{"account", 'A', .type = SLURM_LIST},
	{"array", .letter = 'r'},
	{"format", 'o', .type = SLURM_VALUE, .variable = "SQUEUE_FORMAT"},
	{"Format", 'O', .type = SLURM_VALUE},
	{"jobs", 'j', .type = SLURM_LIST},
	{"long", .letter = 'l'},
	{"me", .type = SLURM_FLAG},
	{"name", 'n', .type = SLURM_LIST},
	{"noconvert", .type = SLURM_FLAG},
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

const struct slurm_field squeue_fields[] = {
	{FIELD_PLAIN, 'a', "Account", .title = "ACCOUNT", .option = "account"},
	{FIELD_ARRAY_NUMBER, 'F', "ArrayJobID", .title = "ARRAY_JOB_ID"},
	{FIELD_ARRAY_INDEXES, 'K', "ArrayTaskID", .title = "ARRAY_TASK_ID"},
	{FIELD_FIRST_NODE, 'B', "BatchHost", .title = "EXEC_HOST"},
	{FIELD_COMMAND, 'o', "Command", .title = "COMMAND"},
	{FIELD_PLAIN, 'k', "Comment", .title = "COMMENT", .option = "comment"},
	{FIELD_ENDED, 'e', "EndTime", .title = "END_TIME"},
	{FIELD_PLAIN, 'f', "Feature", .title = "FEATURES", .option = "constraint"},
	{FIELD_ID_TEXT, 'i', "JobArrayID", .title = "JOBID"},
	{FIELD_NUMBER, 'A', "JobID", .title = "JOBID"},
	{FIELD_MEMORY, 'm', "MinMemory", .title = "MIN_MEMORY"},
	{FIELD_NAME, 'j', "Name", .title = "NAME"},
	{FIELD_NODES, 'N', "NodeList", .title = "NODELIST"},
	{FIELD_CPUS, 'C', "NumCPUs", .title = "CPUS"},
	{FIELD_NODE_COUNT, 'D', "NumNodes", .title = "NODES"},
	{FIELD_TASKS, 0, "NumTasks", .title = "TASKS"},
	{FIELD_PARTITION, 'P', "Partition", .title = "PARTITION"},
	{FIELD_PRIORITY, 'Q', "PriorityLong", .title = "PRIORITY"},
	{FIELD_PLAIN, 'q', "QOS", .title = "QOS", .option = "qos"},
	{FIELD_REASON, 'r', "Reason", .title = "REASON"},
	{FIELD_NODES_OR_REASON, 'R', "ReasonList", .title = "NODELIST(REASON)"},
	{FIELD_PLAIN, 'Y', "SchedNodes", .title = "SCHEDNODES"},
	{FIELD_STARTED, 'S', "StartTime", .title = "START_TIME"},
	{FIELD_STATE, 'T', "State", .title = "STATE"},
	{FIELD_STATE_SHORT, 't', "StateCompact", .title = "ST"},
	{FIELD_FILE, 0, "StdErr", .title = "STDERR", .option = "error"},
	{FIELD_FILE, 0, "StdOut", .title = "STDOUT", .option = "output"},
	{FIELD_SUBMITTED, 'V', "SubmitTime", .title = "SUBMIT_TIME"},
	{FIELD_TIME_LEFT, 'L', "TimeLeft", .title = "TIME_LEFT"},
	{FIELD_TIME_LIMIT, 'l', "TimeLimit", .title = "TIME_LIMIT"},
	{FIELD_ELAPSED, 'M', "TimeUsed", .title = "TIME"},
	{FIELD_GPUS, 'b', "tres-per-node", .title = "TRES_PER_NODE"},
	{FIELD_UID, 'U', "UserID", .title = "UID"},
	{FIELD_USER, 'u', "UserName", .title = "USER"},
	{FIELD_PLAIN, 'Z', "WorkDir", .title = "WORK_DIR", .option = "chdir"},
	/* An abbreviation selects the first match, so the rarer fields come last. */
	{FIELD_PLAIN, 'O', "Contiguous", "CONTIGUOUS", .text = "0"},
	{FIELD_PLAIN, 'I', "Cores", "CORES_PER_SOCKET", .text = "*"},
	{FIELD_PLAIN, 'X', "CoreSpec", "CORE_SPEC", .text = "N/A"},
	{FIELD_PLAIN, 'E', "Dependency", "DEPENDENCY", .text = "N/A"},
	{FIELD_PLAIN, 'x', "ExcNodes", "EXC_NODES", .option = "exclude", .text = ""},
	{FIELD_PLAIN, 'G', "GroupID", "GROUP", .text = "N/A"},
	{FIELD_PLAIN, 'g', "GroupName", "GROUP", .text = "N/A"},
	{FIELD_PLAIN, 'W', "Licenses", .title = "LICENSES"},
	{FIELD_CPUS_PER_TASK, 'c', "MinCpus", .title = "MIN_CPUS"},
	{FIELD_PLAIN, 'd', "MinTmpDisk", "MIN_TMP_DISK", .text = "0"},
	{FIELD_PLAIN, 'y', "Nice", "NICE", .option = "nice", .text = "0"},
	{FIELD_PLAIN, 'h', "OverSubscribe", "OVER_SUBSCRIBE", .text = "N/A"},
	{FIELD_PLAIN, 'n', "ReqNodes", "REQ_NODES", .option = "nodelist", .text = ""},
	{FIELD_PLAIN, 'v', "Reservation", .title = "RESERVATION"},
	{FIELD_RESTARTS, 0, "RestartCnt", .title = "RESTART_COUNT"},
	{FIELD_PLAIN, 'z', "SCT", "S:C:T", .text = "*:*:*"},
	{FIELD_PLAIN, 'H', "Sockets", "SOCKETS_PER_NODE", .text = "*"},
	{FIELD_PLAIN, 'J', "Threads", "THREADS_PER_CORE", .option = "threads-per-core",
	 .text = "*"},
	{FIELD_RESOURCES, 0, "tres-alloc", .title = "TRES_ALLOC"},
	{FIELD_PLAIN, 'w', "WCKey", "WCKEY", .option = "wckey"},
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
		   *names = slurm_option(options, "Format"), *sort = slurm_option(options, "sort");

	if (sort && strcmp(sort, "i") != 0 && strcmp(sort, "+i") != 0 && strcmp(sort, "-i") != 0)
		return "--sort takes only i or -i";
	if (names)
		return slurm_format_parse_names(squeue_fields, names, out);
	if (!letters && slurm_option(options, "start"))
		letters = START_FORMAT;
	if (!letters)
		letters = slurm_option(options, "long") ? LONG_FORMAT : DEFAULT_FORMAT;
	return slurm_format_parse_letters(squeue_fields, letters, out);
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
	if (slurm_option(options, "noconvert"))
		job_fields_set_unit("M");
	const bool exists = slurm_jobs_read(&jobs);
	/* Cromwell takes a job for alive until this command fails. */
	const bool is_old =
		jobs.last_ended_us && jobs.last_ended_us + MIN_JOB_AGE_US < clock_wall_us();

	if ((!exists || (is_old && jobs.count == 0)) && !strchr(jobs.ids, ','))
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
