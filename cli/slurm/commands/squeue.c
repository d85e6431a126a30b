/* squeue: list waiting and running jobs. */
#include <limits.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "cli/base/fail.h"
#include "cli/slurm/commands.h"
#include "cli/slurm/listings/job_fields.h"
#include "cli/slurm/listings/nodes.h"
#include "cli/slurm/listings/sorted_jobs.h"
#include "cli/slurm/options/query_options.h"
#include "core/os/clock.h"

#define DEFAULT_FORMAT "%.18i %.9P %.8j %.8u %.2t %.10M %.6D %R"
#define LONG_FORMAT    "%.18i %.9P %.8j %.8u %.8T %.10M %.9l %.6D %R"
#define START_FORMAT   "%.18i %.9P %.8j %.8u %.2t %.19S %.6D %20Y %R"
#define DEFAULT_ORDER  "P,t,-p"
#define MIN_JOB_AGE_US (300 * 1000000ull) /* after which Slurm forgets an ended job */

const struct slurm_option squeue_options[] = {
	{"account", 'A', .type = SLURM_VALUE, .is_filter = true},
	{"array", .letter = 'r'},
	{"format", 'o', .type = SLURM_VALUE},
	{"Format", 'O', .type = SLURM_VALUE},
	{"jobs", 'j', .type = SLURM_LIST},
	{"long", .letter = 'l'},
	{"me", .type = SLURM_FLAG},
	{"name", 'n', .type = SLURM_VALUE, .is_filter = true},
	{"noconvert", .type = SLURM_FLAG},
	{"nodelist", 'w', .type = SLURM_VALUE, .is_filter = true},
	{"noheader", .letter = 'h'},
	{"partition", 'p', .type = SLURM_VALUE, .is_filter = true},
	{"sort", 'S', .type = SLURM_VALUE},
	{"start", .type = SLURM_FLAG},
	{"states", 't', .type = SLURM_VALUE, .is_filter = true},
	{"user", 'u', .type = SLURM_VALUE, .is_filter = true},
	{"users", .type = SLURM_VALUE, .same_as = "user", .is_filter = true},
	{"all", 'a', .has_no_effect = true},
	{"only-job-state", .has_no_effect = true},
	{0},
};

static const struct query_variable variables[] = {
	{"SQUEUE_ACCOUNT", "account", .is_filter = true},
	{"SQUEUE_NAMES", "name", .is_filter = true},
	{"SQUEUE_PARTITION", "partition", .is_filter = true},
	{"SQUEUE_STATES", "states", .is_filter = true},
	{"SQUEUE_USERS", "user", .overridden_by = "me", .is_filter = true},
	{"SQUEUE_LICENSES", .is_filter = true},
	{"SQUEUE_QOS", .is_filter = true},
	{"SQUEUE_ARRAY", .option = "array"},
	{"SQUEUE_FORMAT", "format", .overridden_by = "Format long start"},
	{"SQUEUE_FORMAT2", "Format", .overridden_by = "format long start"},
	{"SQUEUE_SORT", .option = "sort"},
	{.name = "SQUEUE_ARRAY_UNIQUE"},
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
	{FIELD_NODES, 'N', "NodeList", .title = "NODELIST", .may_overflow = true},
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
	{FIELD_TIME_LEFT, 'L', "TimeLeft", .title = "TIME_LEFT", .may_overflow = true},
	{FIELD_TIME_LIMIT, 'l', "TimeLimit", .title = "TIME_LIMIT", .may_overflow = true},
	{FIELD_ELAPSED, 'M', "TimeUsed", .title = "TIME", .may_overflow = true},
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
	{FIELD_PRIORITY_FRACTION, 'p', "Priority", .title = "PRIORITY"},
	{FIELD_PLAIN, 'n', "ReqNodes", "REQ_NODES", .option = "nodelist", .text = ""},
	{FIELD_PLAIN, 'v', "Reservation", .title = "RESERVATION"},
	{FIELD_RESTARTS, 0, "RestartCnt", .title = "RESTART_COUNT"},
	{FIELD_PLAIN, 'z', "SCT", "S:C:T", .text = "*:*:*"},
	{FIELD_PLAIN, 'H', "Sockets", "SOCKETS_PER_NODE", .text = "*"},
	{FIELD_PLAIN, 'J', "Threads", "THREADS_PER_CORE", .option = "threads-per-core",
	 .text = "*"},
	{FIELD_RESOURCES, 0, "tres", .title = "TRES_ALLOC"},
	{FIELD_RESOURCES, 0, "tres-alloc", .title = "TRES_ALLOC"},
	{FIELD_PLAIN, 'w', "WCKey", "WCKEY", .option = "wckey"},
	{0},
};

static const char *default_format(const struct slurm_options *options)
{
	if (slurm_option(options, "start"))
		return START_FORMAT;
	return slurm_option(options, "long") ? LONG_FORMAT : DEFAULT_FORMAT;
}

static const char *selected_order(const struct slurm_options *options)
{
	if (slurm_option(options, "sort"))
		return slurm_option(options, "sort");
	return slurm_option(options, "start") ? "S," DEFAULT_ORDER : DEFAULT_ORDER;
}

/* `localhost` stands for this machine. */
static const char *resolve_nodes(const char *list)
{
	struct words names = words_split(list, ",");
	char *host = slurm_allocate(HOST_NAME_MAX + 1, 1);

	for (uint32_t i = 0; i < names.count; i++)
		if (strcmp(names.items[i], "localhost") == 0 &&
		    gethostname(host, HOST_NAME_MAX) == 0)
			names.items[i] = host;
	return list ? words_join(&names, ",") : NULL;
}

/* A misspelled node must not pass for one without jobs. A removed worker may still have ended jobs. */
static void warn_of_unknown_nodes(const struct words *names)
{
	const struct slurm_nodes nodes = slurm_nodes_read();
	struct words unknown = {0};

	for (uint32_t i = 0; i < names->count; i++)
		if (!slurm_nodes_find(&nodes, names->items[i]))
			words_add(&unknown, names->items[i]);
	if (unknown.count > 0)
		print_warning("--nodelist has unknown nodes: %s", words_join(&unknown, ","));
}

static void read_jobs(const struct slurm_options *options, struct sorted_jobs *out)
{
	const char *states = slurm_option(options, "states");

	if (!states && slurm_option(options, "start"))
		states = "PENDING";
	struct slurm_jobs jobs = slurm_jobs_filter(options, states);

	jobs.ids = slurm_option(options, "jobs");
	jobs.unfolds = slurm_option(options, "array");
	jobs.nodes = resolve_nodes(jobs.nodes);
	const struct slurm_jobs filter = jobs;
	const bool exists = slurm_jobs_visit(&jobs, sorted_jobs_add, out);
	/* Cromwell takes a job for alive until this command fails. */
	const bool is_old =
		jobs.last_ended_us && jobs.last_ended_us + MIN_JOB_AGE_US < clock_wall_us();

	if ((!exists || (is_old && jobs.count == 0)) && !strchr(jobs.ids, ','))
		exit(slurm_fail("Invalid job id specified"));
	if (jobs.nodes)
		warn_of_unknown_nodes(&jobs.hosts);
	slurm_jobs_warn_of_replaced_owner(options, &filter, jobs.count);
}

int squeue_run(struct slurm_options *options)
{
	struct slurm_format format = {0};
	struct slurm_order order = {0};

	if (options->arguments.count > 0)
		return slurm_fail("it takes no arguments; select jobs with -j");
	query_variables_read(options, variables);
	const char *error = slurm_format_parse(squeue_fields, slurm_option(options, "format"),
					       slurm_option(options, "Format"),
					       default_format(options), &format);

	if (!error)
		error = slurm_format_parse_order(squeue_fields, selected_order(options), &order);
	if (error)
		return slurm_fail("%s", error);
	if (slurm_option(options, "noconvert"))
		job_fields_set_unit("M");
	struct sorted_jobs jobs = {.format = &format, .order = &order};

	read_jobs(options, &jobs);
	query_warn_of_other_clusters(NULL); /* not earlier: see slurm_exit_after() */
	if (!slurm_option(options, "noheader"))
		slurm_format_print_header(&format, slurm_option(options, "long"));
	sorted_jobs_print(&jobs);
	return 0;
}
