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
#include "sched/api/jobs.h"

const struct slurm_option scontrol_options[] = {
	{"oneliner", .letter = 'o'},
	{"details", 'd', .has_no_effect = true},
	{0},
};

/* In the notation of `squeue --Format`: each `,FIELD:` stands for a value. */
#define JOB_FORMAT                                                                                 \
	",Name:\nUserId=,UserName:(,UserID:)\n"                                                    \
	"Priority=,Priority: Account=,Account: QOS=,QOS:\nJobState=,State: Reason=,Reason:\n"      \
	"Restarts=,RestartCnt: ExitCode=%u:%u\nRunTime=,TimeUsed: TimeLimit=,TimeLimit:\n"         \
	"SubmitTime=,SubmitTime:\nStartTime=,StartTime: EndTime=,EndTime:\n"                       \
	"Partition=,Partition:\nNodeList=,NodeList:\nBatchHost=,BatchHost:\n"                      \
	"NumNodes=,NumNodes: NumCPUs=,NumCPUs: NumTasks=,NumTasks: CPUs/Task=,MinCpus:\n"          \
	"Command=,Command:\nWorkDir=,WorkDir:\nComment=,Comment:\nStdErr=,StdErr:\nStdOut=,"       \
	"StdOut:"

static void print_job(const struct slurm_job *job, bool one_line)
{
	const struct words lines =
		words_split(slurm_printf(JOB_FORMAT, job->exit_code, job->signal), "\n");
	const char *names = words_join(&lines, one_line ? " " : "\n   ");
	struct slurm_format format = {.prefix = " JobName="};

	(void)slurm_format_parse_names(squeue_fields, names, &format);
	printf("JobId=%u", job->number);
	if (job->array_number)
		printf(" ArrayJobId=%u ArrayTaskId=%s", job->array_number, job->indexes);
	job_fields_print(&format, job, STYLE_SCONTROL);
	if (!one_line)
		putchar('\n');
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

static int show_partitions(bool one_line)
{
	struct slurm_options sinfo = {.table = sinfo_options, .command = "sinfo"};

	slurm_option_set(&sinfo, "noheader", "");
	slurm_option_set(&sinfo, "format",
			 one_line ? "PartitionName=%R State=UP TotalNodes=%D"
				  : "PartitionName=%R\n   State=UP TotalNodes=%D\n");
	return sinfo_run(&sinfo);
}

static int show_config(void)
{
	printf("ClusterName             = " SLURM_CLUSTER_NAME
	       "\nMaxArraySize            = %u\nMinJobAge               = %u sec\n",
	       ARRAY_INDEX_MAX + 1, HISTORY_RETENTION_S);
	return 0;
}

static int send_change(const char *verb, const char *id, enum rpc_method method,
		       struct bytes arguments)
{
	const struct rpc_response response = slurm_try(method, arguments, SLURM_RETRY_MS);

	if (response.code != EXIT_OK)
		return slurm_fail("cannot %s job %s: %s", verb, id, slurm_copy(response.error));
	return 0;
}

/* A job that starts just before a hold still runs, because a stop waits for the step's end. */
static int act_on(const char *verb, const char *id)
{
	const enum job_action action = strcmp(verb, "hold") ? JOB_ACTION_RESUME : JOB_ACTION_STOP;
	const char *job = slurm_job_reference(id);

	if (strcmp(verb, "requeue") != 0)
		return send_change(verb, id, RPC_JOB_ACTION,
				   ARGUMENTS(job_action_encode, action, job));
	signal(SIGTERM, SIG_IGN); /* a job that requeues itself must see this succeed */
	return send_change(verb, id, RPC_JOB_REQUEUE, ARGUMENTS(job_request_encode, job));
}

static int set_time_limit(const struct slurm_job *job, const char *text)
{
	const char *id = slurm_job_id(job);
	const bool is_relative = text[0] == '+' || text[0] == '-';
	struct job_set_request request = {0};
	uint32_t minutes;

	if (!slurm_parse_time_limit(text + is_relative, &minutes) || minutes == 0)
		exit(slurm_fail("TimeLimit takes a time such as 2:00:00 or +30, not `%s`", text));
	const uint64_t base_s = is_relative ? job->limit_s : 0, change_s = minutes * 60ull;

	if ((is_relative && base_s == 0) || (text[0] == '-' && change_s >= base_s))
		return slurm_fail("job %s has no time limit that can change by %s", id, text);
	request.timeout_ms = (text[0] == '-' ? base_s - change_s : base_s + change_s) * 1000;
	snprintf(request.prefix, sizeof(request.prefix), "n%u", job->number);
	return send_change("update", id, RPC_JOB_SET, ARGUMENTS(job_set_request_encode, &request));
}

static int change_job(const char *verb, const char *id, const char *limit)
{
	struct slurm_jobs jobs = {.states = SLURM_ACTIVE_STATES};
	int code = 0;

	if (!strcmp(verb, "requeue") && slurm_job_reference(id))
		return act_on(verb, id);
	if (!slurm_jobs_add(&jobs, id))
		return slurm_fail("Invalid job id specified: %s", id);
	const bool has_unstarted = jobs.count > 0 && jobs.items[jobs.count - 1]->is_unstarted;

	if (has_unstarted && strchr(id, '_'))
		return slurm_fail("cannot %s %s before it starts; name its whole array", verb, id);
	if (!strcmp(verb, "release") && jobs.last_array && !has_unstarted)
		code = act_on(verb, id); /* no row stands for the array, which may still be held */
	else if (jobs.count == 0)
		return slurm_fail("job %s is neither pending nor running", id);
	/* The last row has the unstarted elements, which must change before more of them start. */
	for (uint32_t row = jobs.count; row-- > 0;)
		if (limit)
			code |= set_time_limit(jobs.items[row], limit);
		else if (jobs.items[row]->state == SLURM_PENDING)
			code |= act_on(verb, slurm_decimal(jobs.items[row]->number));
	return code;
}

/* `limit` is NULL unless the verb is update. */
static int change_jobs(const char *verb, const char *list, const char *limit)
{
	const struct words ids = words_split(list, ",");
	int code = ids.count > 0 ? 0 : slurm_fail("%s needs a job id", verb);

	for (uint32_t i = 0; i < ids.count; i++)
		code |= change_job(verb, ids.items[i], limit);
	return code;
}

static int update(const struct words *settings)
{
	const char *ids = NULL, *limit = NULL;

	for (uint32_t i = 0; i < settings->count; i++) {
		const char *item = settings->items[i];

		if (!strncasecmp(item, "JobId=", 6) || !strncasecmp(item, "Job=", 4))
			ids = strchr(item, '=') + 1;
		else if (!strncasecmp(item, "TimeLimit=", 10))
			limit = item + 10;
		else
			return slurm_fail("`%s` is not supported; only TimeLimit= is", item);
	}
	return limit ? change_jobs("update", ids, limit) : slurm_fail("update needs TimeLimit=");
}

int scontrol_run(struct slurm_options *options)
{
	const struct words *words = &options->arguments;
	const bool one_line = slurm_option(options, "oneliner");

	if (words->count < 2)
		return slurm_fail("`%s` is incomplete or not supported", words_join(words, " "));
	const char *verb = strcmp(words->items[0], "uhold") ? words->items[0] : "hold";
	const struct words rest = {.items = words->items + 1, .count = words->count - 1};
	const char *shown = !strcmp(verb, "show") && rest.count <= 2 ? rest.items[0] : "";

	if (!strcmp(shown, "job") || !strcmp(shown, "jobs") || !strcmp(shown, "jobid"))
		return show_jobs(rest.items[1], one_line);
	if (!strcmp(shown, "hostnames") || !strcmp(shown, "hostname"))
		return show_hosts(rest.count > 1 ? rest.items[1] : getenv("SLURM_JOB_NODELIST"));
	if (!strncmp(shown, "part", 4) && rest.count == 1)
		return show_partitions(one_line);
	if (!strcmp(shown, "config"))
		return show_config();
	if (!strcmp(verb, "requeue") || !strcmp(verb, "hold") || !strcmp(verb, "release"))
		return change_jobs(verb, words_join(&rest, ","), NULL);
	if (!strcmp(verb, "update"))
		return update(&rest);
	return slurm_fail("`%s` is not supported; see --help", words_join(words, " "));
}
