/* scontrol: the few subcommands that scripts and workflow engines call. */
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>

#include "cli/base/fail.h"
#include "cli/client/arguments.h"
#include "cli/job/set_warning.h"
#include "cli/slurm/cluster.h"
#include "cli/slurm/commands.h"
#include "cli/slurm/commands/scontrol_reboot.h"
#include "cli/slurm/commands/scontrol_reservation.h"
#include "cli/slurm/commands/submit.h"
#include "cli/slurm/listings/jobs.h"
#include "cli/slurm/options/query_options.h"
#include "sched/api/jobs.h"

const struct slurm_option scontrol_options[] = {
	{"oneliner", .letter = 'o'},
	{"details", 'd', .has_no_effect = true},
	{0},
};

static int send_change(const char *verb, const char *id, enum rpc_method method,
		       struct bytes arguments)
{
	const struct rpc_response response = slurm_try(method, arguments, SLURM_RETRY_MS);

	if (response.code != EXIT_OK)
		return slurm_fail("cannot %s job %s: %s", verb, id, slurm_copy(response.error));
	set_warning_print(id, response.body);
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

	if (is_relative && base_s == 0)
		return slurm_fail("job %s has no time limit that can change by %s", id, text);
	if (text[0] == '-' && change_s >= base_s)
		return slurm_fail("TimeLimit=%s would leave job %s no time", text, id);
	request.timeout_ms = (text[0] == '-' ? base_s - change_s : base_s + change_s) * 1000;
	snprintf(request.prefix, sizeof(request.prefix), "n%u", job->number);
	return send_change("update", id, RPC_JOB_SET, ARGUMENTS(job_set_request_encode, &request));
}

/* The director would accept a waiting job, and do nothing. */
static int requeue(const char *id)
{
	struct slurm_jobs jobs = {0};

	if (!slurm_jobs_add(&jobs, id) || jobs.count == 0)
		return slurm_fail("Invalid job id specified: %s", id);
	if (jobs.count == 1 && jobs.items[0]->state == SLURM_PENDING)
		return slurm_fail("cannot requeue job %s: it is pending", id);
	return act_on("requeue", id);
}

static int refuse_to_hold_started(const struct slurm_jobs *jobs)
{
	int code = 0;

	for (uint32_t row = 0; row < jobs->count; row++)
		if (jobs->items[row]->state != SLURM_PENDING)
			code = slurm_fail(
				"cannot hold job %s: it has started, and would run again if it "
				"were requeued; to prevent that, cancel it",
				slurm_job_id(jobs->items[row]));
	return code;
}

static int change_job(const char *verb, const char *id, const char *limit)
{
	struct slurm_jobs jobs = {.states = SLURM_ACTIVE_STATES};
	int code = 0;

	if (!strcmp(verb, "requeue"))
		return requeue(id);
	if (!slurm_jobs_add(&jobs, id))
		return slurm_fail("Invalid job id specified: %s", id);
	const bool has_unstarted = jobs.count > 0 && jobs.items[jobs.count - 1]->is_unstarted;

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
	/* The hold of an array's unstarted elements also applies to those that are requeued. */
	if (!strcmp(verb, "hold") && !has_unstarted)
		code |= refuse_to_hold_started(&jobs);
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
		else if (!strncasecmp(item, "TimeLimit+=", 11) ||
			 !strncasecmp(item, "TimeLimit-=", 11))
			limit = slurm_printf("%c%s", item[9], item + 11);
		else
			return slurm_fail("`%s` is not supported; only TimeLimit= is", item);
	}
	return limit ? change_jobs("update", ids, limit) : slurm_fail("update needs TimeLimit=");
}

int scontrol_run(struct slurm_options *options)
{
	const struct words *words = &options->arguments;

	if (words->count < 2)
		return slurm_fail("`%s` is incomplete or not supported", words_join(words, " "));
	const char *verb = words->items[0];
	const struct words rest = {.items = words->items + 1, .count = words->count - 1};

	query_warn_of_other_clusters(NULL);
	if (!strcasecmp(verb, "show"))
		return scontrol_show(&rest, slurm_option(options, "oneliner"));
	if (!strcasecmp(verb, "hold") || !strcasecmp(verb, "uhold"))
		return change_jobs("hold", words_join(&rest, ","), NULL);
	if (!strcasecmp(verb, "release"))
		return change_jobs("release", words_join(&rest, ","), NULL);
	if (!strcasecmp(verb, "requeue"))
		return change_jobs("requeue", words_join(&rest, ","), NULL);
	if (!strcasecmp(verb, "reboot"))
		return scontrol_reboot(&rest);
	if (!strcasecmp(verb, "cancel_reboot"))
		return scontrol_cancel_reboot(&rest);
	if (!strcasecmp(verb, "create") && scontrol_names_reservation(&rest))
		return scontrol_create_reservation(&rest);
	if (!strcasecmp(verb, "delete") && scontrol_names_reservation(&rest))
		return scontrol_delete_reservation(&rest);
	if (!strcasecmp(verb, "update") && scontrol_names_reservation(&rest))
		return scontrol_update_reservation(&rest);
	if (!strcasecmp(verb, "update"))
		return scontrol_updates_nodes(&rest) ? scontrol_update_nodes(&rest) : update(&rest);
	return slurm_fail("`%s` is not supported; see --help", words_join(words, " "));
}
