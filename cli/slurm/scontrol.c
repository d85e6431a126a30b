/* scontrol: the few subcommands that scripts and workflow engines call. */
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "cli/client/arguments.h"
#include "cli/slurm/cluster.h"
#include "cli/slurm/commands.h"
#include "cli/slurm/job_fields.h"
#include "cli/slurm/submit.h"
#include "core/base/text.h"
#include "sched/api/jobs.h"

const struct slurm_option scontrol_options[] = {
	{"oneliner", .letter = 'o'},
	{"details", 'd', .has_no_effect = true},
	{0},
};

static void print_job(const struct slurm_job *job, bool one_line)
{
	static const struct {
		const char *name;
		enum job_field field;
		bool starts_line;
	} items[] = {
		{"JobName", FIELD_NAME, false},        {"Priority", FIELD_PRIORITY, true},
		{"Account", FIELD_ACCOUNT, false},     {"QOS", FIELD_QOS, false},
		{"JobState", FIELD_STATE, true},       {"Reason", FIELD_REASON, false},
		{"Restarts", FIELD_RESTARTS, true},    {"ExitCode", FIELD_EXIT_CODE, false},
		{"RunTime", FIELD_ELAPSED, true},      {"TimeLimit", FIELD_TIME_LIMIT, false},
		{"SubmitTime", FIELD_SUBMITTED, true}, {"StartTime", FIELD_STARTED, true},
		{"EndTime", FIELD_ENDED, false},       {"Partition", FIELD_PARTITION, true},
		{"NodeList", FIELD_NODES, true},       {"BatchHost", FIELD_FIRST_NODE, true},
		{"NumNodes", FIELD_NODE_COUNT, true},  {"NumCPUs", FIELD_CPUS, false},
		{"NumTasks", FIELD_TASKS, false},      {"CPUs/Task", FIELD_CPUS_PER_TASK, false},
		{"Command", FIELD_COMMAND, true},      {"WorkDir", FIELD_DIRECTORY, true},
		{"Comment", FIELD_COMMENT, true},      {"StdErr", FIELD_ERROR, true},
		{"StdOut", FIELD_OUTPUT, true}};
	const char *line_break = one_line ? " " : "\n   ";

	printf("JobId=%u", job->number);
	if (job->array_number)
		printf(" ArrayJobId=%u ArrayTaskId=%s", job->array_number, job->indexes);
	for (size_t i = 0; i < sizeof(items) / sizeof(*items); i++) {
		char *text =
			slurm_printf("%s", job_field_text(job, items[i].field, STYLE_SCONTROL));

		text_sanitize(text, false);
		printf("%s%s=%s", items[i].starts_line ? line_break : " ", items[i].name, text);
		if (i == 0)
			printf("%sUserId=%s(%u)", line_break, job->user, job->uid);
	}
	fputs(one_line ? "\n" : "\n\n", stdout);
}

static int show_jobs(const char *id, bool one_line)
{
	struct slurm_jobs jobs = {.ids = id, .states = id ? 0 : SLURM_ACTIVE_STATES};

	if (!slurm_jobs_read(&jobs) || (id && jobs.count == 0))
		return slurm_fail("Invalid job id specified");
	for (uint32_t i = 0; i < jobs.count; i++)
		print_job(jobs.items[i], one_line);
	if (jobs.count == 0)
		puts("No jobs in the system");
	return 0;
}

static int show_hosts(const char *list)
{
	struct words hosts = {0};

	if (!list || !slurm_parse_hosts(list, &hosts))
		return slurm_fail("`%s` is not a list of nodes", list ? list : "");
	for (uint32_t i = 0; i < hosts.count; i++)
		puts(hosts.items[i]);
	return 0;
}

static int show_config(void)
{
	printf("ClusterName             = " SLURM_CLUSTER_NAME
	       "\nMaxArraySize            = %u\nMinJobAge               = %u sec\n",
	       ARRAY_INDEX_MAX + 1, HISTORY_RETENTION_S);
	return 0;
}

static int requeue(const char *list)
{
	const struct words ids = words_split(list, ",");
	int code = 0;

	signal(SIGTERM, SIG_IGN); /* a job that requeues itself must see this succeed */
	for (uint32_t i = 0; i < ids.count; i++) {
		const char *reference = slurm_job_reference(ids.items[i]);

		if (!reference)
			return slurm_fail("Invalid job id %s", ids.items[i]);
		const struct rpc_response response = slurm_try(
			RPC_JOB_REQUEUE, ARGUMENTS(job_request_encode, reference), SLURM_RETRY_MS);

		if (response.code != EXIT_OK)
			code = slurm_fail("cannot requeue job %s: %s", ids.items[i],
					  slurm_copy(response.error));
	}
	return code;
}

int scontrol_run(struct slurm_options *options)
{
	const struct words *words = &options->arguments;
	const char *verb = words->count > 1 && words->count < 4 ? words->items[0] : "";
	const char *object = verb[0] ? words->items[1] : "",
		   *value = verb[0] ? words->items[2] : NULL;
	const bool shows = strcmp(verb, "show") == 0;

	if (shows &&
	    (!strcmp(object, "job") || !strcmp(object, "jobs") || !strcmp(object, "jobid")))
		return show_jobs(value, slurm_option(options, "oneliner"));
	if (shows && (!strcmp(object, "hostnames") || !strcmp(object, "hostname")))
		return show_hosts(value ? value : getenv("SLURM_JOB_NODELIST"));
	if (shows && !strcmp(object, "config"))
		return show_config();
	if (!strcmp(verb, "requeue") && !value)
		return requeue(object);
	return slurm_fail(
		"`%s` is not supported; only show job, show hostnames, show config and requeue are",
		words_join(words, " "));
}
