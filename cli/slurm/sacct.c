/* sacct: list jobs, including those in the history. And sacctmgr, as far as programs ask it. */
#include <stdlib.h>
#include <string.h>
#include <strings.h>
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
	{"jobs", 'j', .type = SLURM_LIST},
	{"name", .type = SLURM_LIST},
	{"nodelist", 'N', .type = SLURM_LIST},
	{"noheader", .letter = 'n'},
	{"parsable", .letter = 'p'},
	{"parsable2", .letter = 'P'},
	{"partition", 'r', .type = SLURM_LIST},
	{"starttime", 'S', .type = SLURM_VALUE},
	{"state", 's', .type = SLURM_LIST},
	{"user", 'u', .type = SLURM_LIST},
	{"allclusters", 'L', .has_no_effect = true},
	{"allocations", 'X', .has_no_effect = true},
	{"clusters", 'M', SLURM_VALUE, .has_no_effect = true},
	{0},
};

static const struct slurm_field fields[] = {
	{FIELD_ACCOUNT, 0, "Account", NULL, 10},
	{FIELD_CPUS, 0, "AllocCPUS", NULL, 10},
	{FIELD_NODE_COUNT, 0, "AllocNodes", NULL, 10},
	{FIELD_CLUSTER, 0, "Cluster", NULL, 10},
	{FIELD_COMMENT, 0, "Comment", NULL, 14},
	{FIELD_ELAPSED, 0, "Elapsed", NULL, 10},
	{FIELD_ELAPSED_S, 0, "ElapsedRaw", NULL, 10},
	{FIELD_ENDED, 0, "End", NULL, 19},
	{FIELD_EXIT_CODE, 0, "ExitCode", NULL, 8},
	{FIELD_ID_TEXT, 0, "JobID", NULL, -12},
	{FIELD_NUMBER, 0, "JobIDRaw", NULL, -12},
	{FIELD_NAME, 0, "JobName", NULL, 10},
	{FIELD_OF_STEPS, 0, "MaxRSS", NULL, 10},
	{FIELD_CPUS, 0, "NCPUS", NULL, 10},
	{FIELD_NODE_COUNT, 0, "NNodes", NULL, 8},
	{FIELD_NODES, 0, "NodeList", NULL, 15},
	{FIELD_OF_STEPS, 0, "NTasks", NULL, 8},
	{FIELD_PARTITION, 0, "Partition", NULL, 10},
	{FIELD_QOS, 0, "QOS", NULL, 10},
	{FIELD_REASON, 0, "Reason", NULL, 22},
	{FIELD_CPUS, 0, "ReqCPUS", NULL, 8},
	{FIELD_MEMORY, 0, "ReqMem", NULL, 10},
	{FIELD_STARTED, 0, "Start", NULL, 19},
	{FIELD_STATE, 0, "State", NULL, 10},
	{FIELD_SUBMITTED, 0, "Submit", NULL, 19},
	{FIELD_TIME_LIMIT, 0, "Timelimit", NULL, 10},
	{FIELD_UID, 0, "UID", NULL, 6},
	{FIELD_USER, 0, "User", NULL, 9},
	{FIELD_DIRECTORY, 0, "WorkDir", NULL, 20},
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

int sacct_run(struct slurm_options *options)
{
	const char *start = slurm_option(options, "starttime"),
		   *end = slurm_option(options, "endtime");
	struct slurm_jobs jobs = {.states = slurm_states_parse(slurm_option(options, "state")),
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
	for (uint32_t i = 0; i < jobs.count; i++) {
		const struct slurm_job *job = jobs.items[i];

		/* The director's clock may be ahead of ours, so `now` excludes nothing. */
		if ((!job->ended_us || job->ended_us >= start_us) &&
		    (!end || !strcmp(end, "now") ||
		     job->submitted_us / 1000000 <= end_us / 1000000))
			job_fields_print(&format, job, STYLE_SACCT);
	}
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
	static const struct slurm_field account_fields[] = {{0, 0, "Account", NULL, 10}, {0}};
	const struct words *words = &options->arguments;
	const char *account = getenv("SBATCH_ACCOUNT"), *cells[SLURM_COLUMNS_MAX];
	struct slurm_format format = {0};

	if (words->count < 3 ||
	    (strcmp(words->items[0], "list") != 0 && strcmp(words->items[0], "show") != 0) ||
	    (strcmp(words->items[1], "user") != 0 && strncmp(words->items[1], "assoc", 5) != 0) ||
	    strncasecmp(words->items[words->count - 1], "format=", 7) != 0 ||
	    slurm_format_parse_report(account_fields, words->items[words->count - 1] + 7, &format))
		return slurm_fail("only `list user NAME format=account` is supported; see `witan "
				  "user` and `witan limit`");
	for (uint32_t i = 0; i < format.count; i++)
		cells[i] = account ? account : "default";
	print_header(options, &format, NULL);
	slurm_format_print(&format, cells);
	return 0;
}
