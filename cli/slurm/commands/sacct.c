/* sacct: list jobs, including those in the history. */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>
#include <unistd.h>

#include "cli/base/fail.h"
#include "cli/client/pages.h"
#include "cli/slurm/commands.h"
#include "cli/slurm/commands/submit.h"
#include "cli/slurm/listings/job_fields.h"
#include "cli/slurm/options/query_options.h"

#define DEFAULT_FORMAT "JobID,JobName,Partition,Account,AllocCPUS,State,ExitCode"
#define BRIEF_FORMAT   "JobID,State,ExitCode"

const struct slurm_option sacct_options[] = {
	{"accounts", 'A', .type = SLURM_LIST},
	{"allocations", .letter = 'X'},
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
	{"clusters", 'M', SLURM_VALUE, .has_no_effect = true},
	{0},
};

static const struct slurm_field fields[] = {
	{.name = "ALL", .is_refused = true},
	{FIELD_PLAIN, 0, "Account", .width = 10, .option = "account"},
	{FIELD_CPUS, 0, "AllocCPUS", .width = 10},
	{FIELD_ALLOCATED_NODES, 0, "AllocNodes", .width = 10},
	{FIELD_ALLOCATED_RESOURCES, 0, "AllocTRES", .width = 10},
	{FIELD_PLAIN, 0, "Cluster", .width = 10, .text = SLURM_CLUSTER_NAME},
	{FIELD_PLAIN, 0, "Comment", .width = 14, .option = "comment"},
	{FIELD_CPU_TIME, 0, "CPUTime", .width = 10},
	{FIELD_CPU_TIME_S, 0, "CPUTimeRAW", .width = 10},
	{FIELD_ELAPSED, 0, "Elapsed", .width = 10},
	{FIELD_ELAPSED_S, 0, "ElapsedRaw", .width = 10},
	{FIELD_ENDED, 0, "End", .width = 19},
	{FIELD_EXIT_CODE, 0, "ExitCode", .width = 8},
	{.name = "GID", .is_refused = true},
	{FIELD_PLAIN, 0, "Group", .width = 9},
	{FIELD_ID_TEXT, 0, "JobID", .width = -12},
	{FIELD_NUMBER, 0, "JobIDRaw", .width = -12},
	{FIELD_NAME, 0, "JobName", .width = 10},
	{.name = "MaxDiskRead", .is_refused = true},
	{FIELD_PLAIN, 0, "MaxRSS", .width = 10}, /* as in Slurm, only steps would have these two */
	{FIELD_PLAIN, 0, "MaxVMSize", .width = 10},
	{FIELD_CPUS, 0, "NCPUS", .width = 10},
	{FIELD_NODE_COUNT, 0, "NNodes", .width = 8},
	{FIELD_NODES, 0, "NodeList", .width = 15},
	{FIELD_PLAIN, 0, "NTasks", .width = 8},
	{FIELD_PARTITION, 0, "Partition", .width = 10},
	{FIELD_PLAIN, 0, "QOS", .width = 10, .option = "qos"},
	{FIELD_REASON, 0, "Reason", .width = 22},
	{.name = "ReqCPUFreq", .is_refused = true},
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
	{.name = "WCKey", .is_refused = true},
	{FIELD_PLAIN, 0, "WorkDir", .width = 20, .option = "chdir"},
	{0},
};

/* In microseconds, with both ends. */
struct period {
	uint64_t start_us, end_us;
};

struct report {
	const struct slurm_options *options;
	struct slurm_format format;
	struct period period;
	uint32_t states; /* 0 for all */
	bool has_begun;
};

static const char *selected_format(const struct slurm_options *options)
{
	const char *format = slurm_option(options, "format");

	if (slurm_option(options, "brief"))
		return format ? slurm_printf("%s," BRIEF_FORMAT, format) : BRIEF_FORMAT;
	if (format)
		return format;
	return getenv("SACCT_FORMAT") ? getenv("SACCT_FORMAT") : DEFAULT_FORMAT;
}

/* Steps are not recorded, so `12.0` selects nothing. With --allocations, it selects its job. */
static const char *selected_ids(const struct slurm_options *options)
{
	const char *list = slurm_option(options, "jobs");
	const struct words ids = words_split(list, ",");
	struct words kept = {0};

	if (list && ids.count == 0)
		print_warning("--jobs is empty, so it selects no job");
	for (uint32_t i = 0; i < ids.count; i++) {
		const char *id = ids.items[i];
		const char *job = slurm_copy(bytes_of(id, strcspn(id, ".")));

		if (!strchr(id, '.') || slurm_option(options, "allocations"))
			words_add(&kept, job);
		else if (slurm_job_reference(job))
			print_warning("ignoring %s in --jobs: steps are not recorded", id);
		else
			exit(slurm_fail("Invalid job id %s", id));
	}
	return list ? words_join(&kept, ",") : NULL;
}

/* Slurm removes quotes that no shell has removed. Each value of a repeated option may have its own. */
static const char *list_option(const struct slurm_options *options, const char *name)
{
	struct words items = words_split(slurm_option(options, name), ",");
	char quote = '\0';

	for (uint32_t i = 0; i < items.count; i++) {
		struct bytes item = bytes_str(items.items[i]);

		if (!quote && strchr("'\"", items.items[i][0])) {
			quote = items.items[i][0];
			item = bytes_of(item.data + 1, item.len - 1);
		}
		if (quote && item.len > 0 && item.data[item.len - 1] == (uint8_t)quote) {
			quote = '\0';
			item.len--;
		}
		items.items[i] = slurm_copy(item);
	}
	return slurm_option(options, name) ? words_join(&items, ",") : NULL;
}

static struct slurm_jobs read_filters(const struct slurm_options *options)
{
	const bool has_all_users = slurm_option_follows(options, "allusers", "user");
	struct slurm_jobs jobs = {.ids = selected_ids(options),
				  .users = has_all_users ? NULL : list_option(options, "user"),
				  .names = list_option(options, "name"),
				  .partitions = list_option(options, "partition"),
				  .has_partitions_in_any_case = true,
				  .nodes = slurm_option(options, "nodelist"),
				  .accounts = list_option(options, "accounts"),
				  .unfolds = slurm_option(options, "array")};

	jobs.only_own = !jobs.ids && !jobs.users && !has_all_users && getuid() != 0;
	return jobs;
}

static uint64_t read_time(const char *option, const char *text)
{
	uint64_t wall_us;

	if (!slurm_parse_date(text, false, &wall_us))
		exit(slurm_fail(
			"--%s takes a time such as now-1day, 16:00 or 2030-01-31T18:00, not "
			"`%s`",
			option, text));
	return wall_us;
}

static struct period read_period(const struct slurm_options *options)
{
	const char *start = slurm_option(options, "starttime");
	const char *end = slurm_option(options, "endtime");
	struct period period = {0};

	if (!start && !slurm_option(options, "jobs"))
		start = "today";
	if (start)
		period.start_us = read_time("starttime", start);
	period.end_us = read_time("endtime", end ? end : "now") / 1000000 * 1000000 + 999999;
	if (period.start_us > period.end_us)
		exit(slurm_fail("the start time, %s, is after the end time, %s",
				slurm_date_text(period.start_us), slurm_date_text(period.end_us)));
	/* The director's clock may be ahead of ours, so `now` excludes nothing. */
	if (!end || strcmp(end, "now") == 0)
		period.end_us = UINT64_MAX;
	return period;
}

/* Whether --state means the present state, rather than any that a job had in the period. */
static bool selects_present_state(const struct slurm_options *options)
{
	const char *end = slurm_option(options, "endtime");

	if (!end)
		return true;
	return strcmp(end, "now") == 0 && !slurm_option(options, "starttime") &&
	       !slurm_option(options, "jobs");
}

/* With --state, Slurm's period is by default one instant: that of --starttime, or else the present.
 * With --jobs, it is all of the past. Ours is more useful, but must not pass for Slurm's. */
static bool differs_from_slurm(const struct slurm_options *options, uint32_t states)
{
	const bool has_start = slurm_option(options, "starttime");

	if (slurm_option(options, "jobs") && !has_start)
		return selects_present_state(options) && (states & SLURM_ACTIVE_STATES);
	if (!selects_present_state(options))
		return !has_start;
	return has_start || (states & SLURM_ENDED_STATES);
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

static void print_field_names(void)
{
	for (const struct slurm_field *field = fields; field->name; field++)
		if (!field->is_refused)
			puts(field->name);
}

/* Not before the director has answered, so that a failure prints no header. */
static void begin_report(struct report *report)
{
	if (!report->has_begun)
		query_begin_report(report->options, &report->format,
				   slurm_option(report->options, "delimiter"));
	report->has_begun = true;
}

static void print_job(void *context, const struct slurm_job *job)
{
	struct report *report = context;

	begin_report(report);
	if (states_between(job, report->period.start_us, report->period.end_us) &
	    (report->states ? report->states : ~0u))
		job_fields_print(&report->format, job, STYLE_SACCT);
}

static const char *describe_partial_arrays(const struct slurm_jobs *jobs)
{
	struct words numbers = {0};

	for (uint32_t i = 0; i < MIN(jobs->partial.count, SLURM_PARTIAL_ARRAYS_NAMED); i++)
		words_add(&numbers, slurm_decimal(jobs->partial.numbers[i]));
	if (numbers.count < jobs->partial.count)
		words_add(&numbers,
			  slurm_printf("and %u more", jobs->partial.count - numbers.count));
	return slurm_printf(
		"this listing is incomplete: %s of the elements of %s %s have left the history; "
		"`witan job show n%u` counts all elements by outcome, and " ADVICE_KEEP_ELEMENTS,
		slurm_decimal(jobs->partial.element_count),
		numbers.count == 1 ? "the array" : "the arrays", words_join(&numbers, ", "),
		jobs->partial.numbers[0]);
}

/* --jobs asks for all that it names, and any other listing for what the history holds. No rows can stand
 * in for the elements that have left it: an array only counts them, without their indexes, times or
 * nodes. Returns the exit code. */
static int report_missing_jobs(const struct slurm_jobs *jobs, struct period period)
{
	if (jobs->ids && jobs->partial.count > 0)
		return slurm_fail("%s", describe_partial_arrays(jobs));
	if (jobs->forgotten_count > 0)
		return slurm_fail(
			"this listing is incomplete: %s of the named elements ended and left "
			"the history; " ADVICE_KEEP_ELEMENTS,
			slurm_decimal(jobs->forgotten_count));
	if (jobs->ids)
		return 0;
	pages_warn_of_history(jobs->history_start_us, period.start_us);
	if (jobs->partial.count > 0)
		print_warning("%s", describe_partial_arrays(jobs));
	return 0;
}

int sacct_run(struct slurm_options *options)
{
	const char *state_list = list_option(options, "state");
	/* Unlike the other filters, an empty one selects all jobs. */
	const uint32_t states = state_list && state_list[0] ? slurm_states_parse(state_list) : 0;
	struct report report = {.options = options, .states = states};
	const char *error =
		slurm_format_parse_report(fields, selected_format(options), &report.format);

	if (slurm_option(options, "helpformat")) {
		print_field_names();
		return 0;
	}
	if (error)
		return slurm_fail("%s", error);
	if (options->arguments.count > 0)
		return slurm_fail("it takes no arguments; select jobs with -j");
	if (slurm_option(options, "units"))
		job_fields_set_unit(slurm_option(options, "units"));
	if (slurm_option(options, "clusters")) /* sacct does not read the variable */
		query_warn_of_other_clusters(slurm_option(options, "clusters"));
	struct slurm_jobs jobs = read_filters(options);

	if (selects_present_state(options))
		jobs.states = states;
	if (states && differs_from_slurm(options, states))
		print_warning("--state may select other jobs than in Slurm; give both --starttime "
			      "and --endtime");
	report.period = read_period(options);
	jobs.ended_since_us = report.period.start_us;
	if (report.period.end_us != UINT64_MAX)
		jobs.submitted_until_us = report.period.end_us + 1;
	(void)slurm_jobs_visit(&jobs, print_job, &report);
	begin_report(&report);
	(void)fflush(stdout); /* so that the messages come last, where a person sees them */
	return report_missing_jobs(&jobs, report.period);
}
