/* sacct: list jobs, including those in the history. And sacctmgr, as far as programs ask it. */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>
#include <sys/param.h>
#include <unistd.h>

#include "cli/slurm/commands.h"
#include "cli/slurm/job_fields.h"

#define DEFAULT_FORMAT "JobID,JobName,Partition,Account,AllocCPUS,State,ExitCode"

const struct slurm_option sacct_options[] = {
	{"accounts", 'A', .type = SLURM_LIST},
	{"allusers", .letter = 'a'},
	{"array", .type = SLURM_FLAG},
	{"brief", .letter = 'b'},
	{"delimiter", .type = SLURM_VALUE},
	{"endtime", 'E', .type = SLURM_VALUE},
	{"format", 'o', .type = SLURM_LIST},
	{"helpformat", .letter = 'e'},
	{"jobs", 'j', .type = SLURM_LIST},
	{"name", .type = SLURM_LIST},
	{"nodelist", 'N', .type = SLURM_LIST},
	{"noheader", .letter = 'n'},
	{"parsable", .letter = 'p'},
	{"parsable2", .letter = 'P'},
	{"partition", 'r', .type = SLURM_LIST},
	{"starttime", 'S', .type = SLURM_VALUE},
	{"state", 's', .type = SLURM_LIST},
	{"units", .type = SLURM_VALUE},
	{"user", 'u', .type = SLURM_LIST},
	{"allclusters", 'L', .has_no_effect = true},
	{"allocations", 'X', .has_no_effect = true},
	{"clusters", 'M', SLURM_VALUE, .has_no_effect = true},
	{0},
};

static const struct slurm_field fields[] = {
	{FIELD_PLAIN, 0, "Account", .width = 10, .option = "account"},
	{FIELD_CPUS, 0, "AllocCPUS", .width = 10},
	{FIELD_ALLOCATED_NODES, 0, "AllocNodes", .width = 10},
	{FIELD_PLAIN, 0, "Cluster", .width = 10, .text = SLURM_CLUSTER_NAME},
	{FIELD_PLAIN, 0, "Comment", .width = 14, .option = "comment"},
	{FIELD_ELAPSED, 0, "Elapsed", .width = 10},
	{FIELD_ELAPSED_S, 0, "ElapsedRaw", .width = 10},
	{FIELD_ENDED, 0, "End", .width = 19},
	{FIELD_EXIT_CODE, 0, "ExitCode", .width = 8},
	{FIELD_PLAIN, 0, "Group", .width = 9},
	{FIELD_ID_TEXT, 0, "JobID", .width = -12},
	{FIELD_NUMBER, 0, "JobIDRaw", .width = -12},
	{FIELD_NAME, 0, "JobName", .width = 10},
	{FIELD_PLAIN, 0, "MaxRSS", .width = 10},
	{FIELD_CPUS, 0, "NCPUS", .width = 10},
	{FIELD_NODE_COUNT, 0, "NNodes", .width = 8},
	{FIELD_NODES, 0, "NodeList", .width = 15},
	{FIELD_PLAIN, 0, "NTasks", .width = 8},
	{FIELD_PARTITION, 0, "Partition", .width = 10},
	{FIELD_PLAIN, 0, "QOS", .width = 10, .option = "qos"},
	{FIELD_REASON, 0, "Reason", .width = 22},
	{FIELD_REQUESTED_CPUS, 0, "ReqCPUS", .width = 8},
	{FIELD_MEMORY, 0, "ReqMem", .width = 10},
	{FIELD_RESOURCES, 0, "ReqTRES", .width = 10},
	{FIELD_STARTED, 0, "Start", .width = 19},
	{FIELD_STATE, 0, "State", .width = 10},
	{FIELD_SUBMITTED, 0, "Submit", .width = 19},
	{FIELD_TIME_LIMIT, 0, "Timelimit", .width = 10},
	{FIELD_PLAIN, 0, "TotalCPU", .width = 10},
	{FIELD_UID, 0, "UID", .width = 6},
	{FIELD_USER, 0, "User", .width = 9},
	{FIELD_PLAIN, 0, "WorkDir", .width = 20, .option = "chdir"},
	{0},
};

static void print_header(const struct slurm_options *options, struct slurm_format *format,
			 const char *delimiter)
{
	const bool is_parsable =
		slurm_option(options, "parsable") || slurm_option(options, "parsable2");

	if (is_parsable)
		slurm_format_delimit(format, delimiter ? delimiter : "|",
				     !slurm_option(options, "parsable2"));
	if (slurm_option(options, "noheader"))
		return;
	slurm_format_print(format, NULL);
	if (!is_parsable)
		slurm_format_print_rule(format);
}

static const char *selected_format(const struct slurm_options *options)
{
	if (slurm_option(options, "format"))
		return slurm_option(options, "format");
	if (slurm_option(options, "brief"))
		return "JobID,State,ExitCode";
	return getenv("SACCT_FORMAT") ? getenv("SACCT_FORMAT") : DEFAULT_FORMAT;
}

/* Steps are not recorded, so `12.0` selects nothing. */
static const char *ids_without_steps(const char *list)
{
	const struct words ids = words_split(list, ",");
	struct words kept = {0};

	for (uint32_t i = 0; i < ids.count; i++)
		if (!strchr(ids.items[i], '.'))
			words_add(&kept, ids.items[i]);
	return list ? words_join(&kept, ",") : NULL;
}

/* A bit for each state that the job had at some time in the period. */
static uint32_t states_between(const struct slurm_job *job, uint64_t start_us, uint64_t end_us)
{
	uint32_t states = 0;

	if (job->submitted_us > end_us || (job->ended_us && job->ended_us < start_us))
		return 0;
	if (!job->started_us || job->started_us >= start_us)
		states |= 1u << SLURM_PENDING;
	if (job->started_us && job->started_us <= end_us)
		states |= 1u << SLURM_RUNNING;
	if (MAX(job->started_us, job->ended_us) <= end_us)
		states |= 1u << job->state;
	return states;
}

int sacct_run(struct slurm_options *options)
{
	const char *start = slurm_option(options, "starttime"),
		   *end = slurm_option(options, "endtime");
	const uint32_t states = slurm_states_parse(slurm_option(options, "state"));
	struct slurm_jobs jobs = {.states =
					  end ? 0 : states, /* with an end, earlier states count */
				  .ids = ids_without_steps(slurm_option(options, "jobs")),
				  .users = slurm_option(options, "user"),
				  .names = slurm_option(options, "name"),
				  .partitions = slurm_option(options, "partition"),
				  .nodes = slurm_option(options, "nodelist"),
				  .accounts = slurm_option(options, "accounts"),
				  .unfolds = slurm_option(options, "array")};
	struct slurm_format format = {0};
	const char *error = slurm_format_parse_report(fields, selected_format(options), &format);
	uint64_t start_us = 0, end_us = 0;

	if (slurm_option(options, "helpformat")) {
		for (const struct slurm_field *field = fields; field->name; field++)
			puts(field->name);
		return 0;
	}
	if (slurm_option(options, "units"))
		job_fields_set_unit(slurm_option(options, "units"));
	if (error || options->arguments.count > 0)
		return slurm_fail("%s",
				  error ? error : "it takes no arguments; select jobs with -j");
	if (!start && !jobs.ids)
		start = "today";
	if ((start && !slurm_parse_date(start, false, &start_us)) ||
	    (end && !slurm_parse_date(end, false, &end_us)))
		return slurm_fail("--starttime and --endtime take a time such as now-1day, 16:00 "
				  "or 2030-01-31T18:00");
	jobs.only_own =
		!jobs.ids && !jobs.users && !slurm_option(options, "allusers") && getuid() != 0;
	(void)slurm_jobs_read(&jobs);
	print_header(options, &format, slurm_option(options, "delimiter"));
	/* The director's clock may be ahead of ours, so `now` excludes nothing. */
	end_us = !end || !strcmp(end, "now") ? UINT64_MAX : end_us / 1000000 * 1000000 + 999999;
	for (uint32_t i = 0; i < jobs.count; i++)
		if (states_between(jobs.items[i], start_us, end_us) & (states ? states : ~0u))
			job_fields_print(&format, jobs.items[i], STYLE_SACCT);
	return 0;
}

const struct slurm_option sacctmgr_options[] = {
	{"noheader", .letter = 'n'},
	{"parsable", .letter = 'p'},
	{"parsable2", .letter = 'P'},
	{"associations", 's', .has_no_effect = true},
	{0},
};

/* sbatch accepts any account. Programs that check theirs first find the one in SBATCH_ACCOUNT. */
int sacctmgr_run(struct slurm_options *options)
{
	const char *account = getenv("SBATCH_ACCOUNT"), *names = NULL, *cells[SLURM_COLUMNS_MAX];
	const struct slurm_field account_fields[] = {
		{0, 0, "Account", .width = 10, .text = account ? account : "default"},
		{0, 0, "QOS", .width = 20, .text = ""},
		{0}};
	const struct words *words = &options->arguments;
	struct slurm_format format = {0};

	for (uint32_t i = 2; i < words->count; i++)
		if (strncasecmp(words->items[i], "format=", 7) == 0)
			names = words->items[i] + 7;
	if (!names ||
	    (strcmp(words->items[0], "list") != 0 && strcmp(words->items[0], "show") != 0) ||
	    (strncmp(words->items[1], "user", 4) != 0 &&
	     strncmp(words->items[1], "assoc", 5) != 0) ||
	    slurm_format_parse_report(account_fields, names, &format))
		return slurm_fail("only `list user NAME format=account` is supported; see `witan "
				  "user` and `witan limit`");
	for (uint32_t i = 0; i < format.count; i++)
		cells[i] = format.columns[i].field->text;
	print_header(options, &format, NULL);
	slurm_format_print(&format, cells);
	return 0;
}
