/* scancel: cancel or signal jobs. */
#include <errno.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>
#include <unistd.h>

#include "cli/base/fail.h"
#include "cli/client/arguments.h"
#include "cli/slurm/cluster.h"
#include "cli/slurm/commands.h"
#include "cli/slurm/commands/foreground.h"
#include "cli/slurm/listings/jobs.h"
#include "cli/slurm/options/query_options.h"
#include "cli/slurm/runtime/connection.h"
#include "cli/slurm/runtime/layout.h"
#include "sched/api/jobs.h"

const struct slurm_option scancel_options[] = {
	{"account", 'A', .type = SLURM_VALUE, .is_filter = true},
	{"batch", .letter = 'b'},
	{"full", .letter = 'f'},
	{"jobname", .type = SLURM_VALUE, .same_as = "name", .is_filter = true},
	{"me", .type = SLURM_FLAG},
	{"name", 'n', .type = SLURM_VALUE, .is_filter = true},
	{"nodelist", 'w', .type = SLURM_VALUE, .is_filter = true},
	{"partition", 'p', .type = SLURM_VALUE, .is_filter = true},
	{"signal", 's', .type = SLURM_VALUE},
	{"state", 't', .type = SLURM_VALUE, .is_filter = true},
	{"user", 'u', .type = SLURM_VALUE, .is_filter = true},
	{"clusters", 'M', SLURM_VALUE, .has_no_effect = true},
	{"quiet", 'Q', .has_no_effect = true},
	{"verbose", 'v', .has_no_effect = true},
	{0},
};

static const struct query_variable variables[] = {
	{"SCANCEL_ACCOUNT", "account", .is_filter = true},
	{"SCANCEL_NAME", "name", .is_filter = true},
	{"SCANCEL_PARTITION", "partition", .is_filter = true},
	{"SCANCEL_STATE", "state", .is_filter = true},
	{"SCANCEL_USER", "user", .overridden_by = "me", .is_filter = true},
	{"SCANCEL_QOS", .is_filter = true},
	{"SCANCEL_WCKEY", .is_filter = true},
	{0},
};

int scancel_relay_signals(const struct words *command)
{
	static struct slurm_allocation allocation;
	/* Only --full passes two signals: one for the tasks, and one for the script. */
	const struct bytes scope = command->count > 3 ? BYTES(SLURM_SIGNAL_FULL) : BYTES("");
	struct slurm_connection supervisor;
	struct slurm_message ignored;
	uint32_t encoded;

	if (slurm_allocation_open(SLURM_ALLOCATION_FILE, &allocation) < 0)
		return 1;
	for (uint32_t i = 2; i < command->count && slurm_parse_number(command->items[i], &encoded);
	     i++)
		for (uint32_t node = 0; node < allocation.node_count; node++) {
			/* The previous signal may have ended the job. */
			if (!slurm_connect(&supervisor, allocation.nodes[node].address,
					   allocation.key))
				return i > 2 || node > 0 ? 0
							 : slurm_fail("cannot reach the job: %s",
								      strerror(errno));
			if (slurm_send(&supervisor, SLURM_SIGNAL, encoded, scope))
				(void)slurm_receive(&supervisor, &ignored); /* until it closes */
			slurm_close(&supervisor);
		}
	return 0;
}

static int send_signal(const struct slurm_options *options, const struct slurm_job *job, int number)
{
	const bool to_all = slurm_option(options, "full"),
		   to_script = slurm_option(options, "batch");
	struct words command = words_split(SLURM_PROGRAM " " SLURM_RELAY_SIGNALS, " ");
	int code;

	if (job->state != SLURM_RUNNING)
		return slurm_fail("job %s is not running", slurm_job_id(job));
	if (!job->is_supervised)
		return slurm_fail("job %u is not from sbatch or srun; use `witan job signal n%u`",
				  job->number, job->number);
	if (to_all || !to_script)
		words_add(&command, slurm_decimal((uint64_t)slurm_signal_encode(
					    (struct slurm_signal){number, false})));
	if (to_all || to_script)
		words_add(&command, slurm_decimal((uint64_t)slurm_signal_encode(
					    (struct slurm_signal){number, true})));
	if (slurm_run_in_job(id_text(job->id).s, &command, SLURM_PIPES, &code) == ATTACH_JOB_ENDED)
		return 0;
	return code != EXIT_OK;
}

static int cancel(const char *reference, enum job_action action)
{
	const struct rpc_response response =
		slurm_try(job_action_method(action),
			  ARGUMENTS(job_action_encode, action, reference), SLURM_RETRY_MS);

	if (response.code == EXIT_OK || job_action_was_needless(action, &response))
		return 0;
	if (action == JOB_ACTION_ABORT && response.kind == RPC_ERROR_CONFLICT) /* it was requeued */
		return cancel(reference, JOB_ACTION_CANCEL);
	if (client_is_retryable(response.code))
		slurm_exit_after(&response);
	return slurm_fail("cannot cancel job %s: %s", reference + 1, slurm_copy(response.error));
}

static int cancel_elements(const struct slurm_job *row)
{
	struct job_array indexes = {0};
	AUTO_BUFFER storage = {0};
	int code = 0;

	if (!row->is_unstarted)
		return cancel(slurm_printf("n%u", row->number), JOB_ACTION_ABORT);
	if (job_array_parse_list(bytes_str(row->indexes), &storage, &indexes) ||
	    job_array_count(&indexes) > EARLY_CANCELS_MAX)
		code = slurm_fail("job %u has too many elements to cancel them one by one",
				  row->array_number);
	for (uint32_t i = indexes.first; code == 0 && i <= indexes.last;
	     i = job_array_next(&indexes, i))
		code = cancel(slurm_printf("n%u.%u", row->array_number, i), JOB_ACTION_CANCEL);
	return code;
}

/* Cancel `count` rows from `rows`, or their array if it has no other active ones. */
static int cancel_array(struct slurm_job *const *rows, uint32_t count)
{
	struct slurm_jobs active = {.states = SLURM_ACTIVE_STATES, .unfolds = true};
	int code = 0;

	for (uint32_t i = 0; i < count; i++)
		active.unfolds = active.unfolds && !rows[i]->is_folded;
	(void)slurm_jobs_add(&active, slurm_decimal(rows[0]->array_number));
	bool is_whole = true;

	for (uint32_t i = 0, j = 0; is_whole && i < active.count; i++) {
		const uint32_t number = active.items[i]->number;

		j = j < count && rows[j]->number <= number ? j : 0;
		while (j < count && rows[j]->number < number)
			j++;
		is_whole = j < count && rows[j]->number == number;
	}
	if (is_whole)
		return cancel(slurm_printf("n%u", rows[0]->array_number), JOB_ACTION_CANCEL);
	/* The waiting ones come first, or they would start in the place of the others. */
	for (uint32_t i = count; i-- > 0;)
		code |= cancel_elements(rows[i]);
	return code;
}

static int cancel_all(const struct slurm_jobs *jobs, const struct words *ids)
{
	const bool selects_arrays = jobs->states == SLURM_ACTIVE_STATES && !jobs->nodes;
	int code = 0;

	for (uint32_t i = 0, count; i < jobs->count; i += count) {
		const uint32_t array = jobs->items[i]->array_number;

		count = 1;
		while (array && i + count < jobs->count &&
		       jobs->items[i + count]->array_number == array)
			count++;
		if (array && !(selects_arrays &&
			       (ids->count == 0 || words_contain(ids, slurm_decimal(array)))))
			code |= cancel_array(jobs->items + i, count);
		else
			code |= cancel(slurm_printf("n%u", array ? array : jobs->items[i]->number),
				       JOB_ACTION_CANCEL);
	}
	return code;
}

/* `12_[1-3]` names three elements. */
static bool read_ids(const struct words *arguments, struct words *out)
{
	for (uint32_t i = 0; i < arguments->count; i++) {
		const uint32_t before = out->count;

		if (!slurm_parse_hosts(arguments->items[i], out) || out->count == before)
			return !slurm_fail("Invalid job id %s", arguments->items[i]);
	}
	return true;
}

/* The waiting elements of an array are left out, unless an id names one. */
static int signal_all(const struct slurm_options *options, const struct slurm_jobs *jobs,
		      const struct words *ids, int number)
{
	int code = 0;

	if (!freopen("/dev/null", "r", stdin)) /* a session would consume it */
		return slurm_fail("cannot open /dev/null: %s", strerror(errno));
	for (uint32_t i = 0; i < jobs->count; i++) {
		const struct slurm_job *job = jobs->items[i];

		if (!job->array_number || job->state == SLURM_RUNNING ||
		    words_contain(ids, slurm_job_id(job)))
			code |= send_signal(options, job, number);
	}
	return code;
}

static bool is_true(const char *variable)
{
	const char *value = getenv(variable);

	if (!value || !value[0] || !strcasecmp(value, "false") || !strcasecmp(value, "F"))
		return false;
	if (!strcasecmp(value, "true") || !strcasecmp(value, "T"))
		return true;
	fail(0, "warning: ignoring %s: it takes true or false", variable);
	return false;
}

static void read_variables(struct slurm_options *options)
{
	query_variables_read(options, variables);
	if (is_true("SCANCEL_INTERACTIVE"))
		exit(slurm_fail("SCANCEL_INTERACTIVE is not supported; unset it"));
	if (is_true("SCANCEL_BATCH"))
		slurm_option_set(options, "batch", "");
	if (is_true("SCANCEL_FULL"))
		slurm_option_set(options, "full", "");
}

static struct slurm_jobs make_filter(const struct slurm_options *options, const struct words *ids)
{
	struct slurm_jobs jobs = slurm_jobs_filter(options, slurm_option(options, "state"));

	jobs.ids = ids->count ? words_join(ids, ",") : NULL;
	jobs.has_exact_name = true;
	return jobs;
}

/* Even for an admin. */
static void default_to_own_jobs(struct slurm_jobs *jobs)
{
	if (!jobs->ids && !jobs->users && getuid() != 0)
		jobs->only_own = true;
}

/* Returns NULL or an error message. */
static const char *check_selection(const struct slurm_options *options,
				   const struct slurm_jobs *jobs)
{
	const char *states = slurm_option(options, "state");
	const char *clusters = query_other_clusters(slurm_option(options, "clusters"));

	/* Such a value probably comes from an unset variable. */
	if (jobs->users && words_split(jobs->users, ",").count == 0)
		return "--user needs a name";
	if (states && words_split(states, ",").count == 0)
		return "--state needs a state";
	if (jobs->ids)
		return NULL;
	if (!states && !jobs->users && !jobs->names && !jobs->partitions && !jobs->nodes &&
	    !jobs->accounts && !jobs->only_own)
		return "No job identification provided";
	/* sbatch accepts any cluster, so an id is from this one. But no job records which it named. */
	if (clusters)
		return slurm_printf(
			"cannot select the jobs of the cluster `%s`; name their ids, or "
			"leave out --clusters and SLURM_CLUSTERS",
			clusters);
	return NULL;
}

/* Warns only if a list would have selected jobs. */
static void warn_of_name_list(const struct slurm_jobs *filter)
{
	const struct words names = words_split(filter->names, ",");
	struct words spared = {0};

	if (!filter->names || !strchr(filter->names, ','))
		return;
	for (uint32_t i = 0; i < names.count; i++) {
		struct slurm_jobs jobs = *filter;

		jobs.names = names.items[i];
		(void)slurm_jobs_read(&jobs);
		if (jobs.count > 0)
			words_add(&spared, names.items[i]);
	}
	if (spared.count > 0)
		fail(0,
		     "warning: leaving the jobs named `%s`: --name takes one name, not a list; "
		     "call scancel for each name",
		     words_join(&spared, "` and `"));
}

/* Both are in ascending order. */
static bool includes_all(const struct slurm_jobs *selected, const struct slurm_jobs *wanted)
{
	uint32_t found = 0;

	for (uint32_t i = 0; i < selected->count && found < wanted->count; i++)
		found += selected->items[i]->number == wanted->items[found]->number;
	return found == wanted->count;
}

/* `given` has only the filters of the command line. */
static void warn_of_variables(const struct slurm_options *given,
			      const struct slurm_options *options, const struct words *ids,
			      const struct slurm_jobs *selected)
{
	struct words names = {0};

	for (const struct query_variable *variable = variables; variable->name; variable++)
		if (variable->option && slurm_option(options, variable->option) &&
		    !slurm_option(given, variable->option))
			words_add(&names, variable->name);
	if (names.count == 0)
		return;
	struct slurm_jobs jobs = make_filter(given, ids);

	if (check_selection(given, &jobs))
		return;
	default_to_own_jobs(&jobs);
	(void)slurm_jobs_read(&jobs);
	if (!includes_all(selected, &jobs))
		fail(0,
		     "warning: leaving jobs that the command line alone would select; the "
		     "environment adds the filter %s",
		     words_join(&names, " and "));
}

int scancel_run(struct slurm_options *options)
{
	const char *signal_name = slurm_option(options, "signal");
	const int number = signal_name ? slurm_parse_signal(signal_name) : SIGKILL;
	struct words ids = {0};

	if (!number)
		return slurm_fail("cannot send the signal `%s`", signal_name);
	if (!read_ids(&options->arguments, &ids))
		return 1;
	const struct slurm_options given = *options;

	read_variables(options);
	struct slurm_jobs jobs = make_filter(options, &ids);
	const char *error = check_selection(options, &jobs);

	if (error)
		return slurm_fail("%s", error);
	query_warn_of_other_clusters(slurm_option(options, "clusters"));
	default_to_own_jobs(&jobs);
	const struct slurm_jobs filter = jobs;

	(void)slurm_jobs_read(&jobs);
	warn_of_name_list(&filter);
	warn_of_variables(&given, options, &ids, &jobs);
	slurm_jobs_warn_of_replaced_owner(options, &filter, jobs.count);
	return number == SIGKILL ? cancel_all(&jobs, &ids)
				 : signal_all(options, &jobs, &ids, number);
}
