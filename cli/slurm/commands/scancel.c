/* scancel: cancel or signal jobs. */
#include <errno.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>
#include <unistd.h>

#include "cli/base/fail.h"
#include "cli/slurm/cluster.h"
#include "cli/slurm/commands.h"
#include "cli/slurm/commands/foreground.h"
#include "cli/slurm/commands/parallel_sessions.h"
#include "cli/slurm/listings/jobs.h"
#include "cli/slurm/options/query_options.h"
#include "cli/slurm/runtime/connection.h"
#include "cli/slurm/runtime/layout.h"
#include "core/base/grow.h"
#include "sched/shared/api/jobs.h"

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

struct cancel_target {
	const char *reference;
	const struct slurm_job *row; /* which may stand for many targets */
};

/* The jobs that get one action, in one request. */
struct cancel_targets {
	struct cancel_target *items;
	uint32_t count, capacity;
};

/* Elements that have started are aborted. The others are cancelled first, or they would start in
 * the place of those. */
struct cancellation {
	struct cancel_targets cancels, aborts;
	enum job_action action;              /* that is being sent */
	const struct slurm_job *refused_row; /* each is reported once */
	int code;
};

static void add_target(struct cancel_targets *targets, const char *reference,
		       const struct slurm_job *row)
{
	GROW(targets->items, targets->capacity, targets->count + 1, 64);
	targets->items[targets->count++] = (struct cancel_target){reference, row};
}

static struct cancel_targets *targets_being_sent(struct cancellation *c)
{
	return c->action == JOB_ACTION_ABORT ? &c->aborts : &c->cancels;
}

static enum err encode_action(void *context, uint32_t item, struct buffer *arguments)
{
	struct cancellation *c = context;

	return job_action_encode(c->action, targets_being_sent(c)->items[item].reference,
				 arguments);
}

static bool handle_action(void *context, uint32_t item, const struct rpc_response *response)
{
	struct cancellation *c = context;
	const struct cancel_target target = targets_being_sent(c)->items[item];

	if (response->code == EXIT_OK || job_action_was_needless(c->action, response))
		return true;
	if (c->action == JOB_ACTION_ABORT && response->kind == RPC_ERROR_CONFLICT) {
		add_target(&c->cancels, target.reference, target.row); /* it was requeued */
		return true;
	}
	if (client_is_retryable(response->code))
		slurm_exit_after(response);
	if (target.row != c->refused_row)
		c->code = slurm_fail("cannot cancel job %s: %s", target.reference + 1,
				     slurm_copy(response->error));
	c->refused_row = target.row;
	return true;
}

/* Sends the action to its targets, and forgets them. */
static void send_action(struct cancellation *c, enum job_action action)
{
	c->action = action;
	struct cancel_targets *targets = targets_being_sent(c);

	slurm_try_each(&(struct pipeline){.method = job_action_method(action),
					  .item_count = targets->count,
					  .context = c,
					  .encode = encode_action,
					  .handle = handle_action});
	free(targets->items);
	*targets = (struct cancel_targets){0};
}

static void add_elements(struct cancellation *c, const struct slurm_job *row)
{
	struct job_array indexes = {0};
	AUTO_BUFFER storage = {0};

	if (!row->is_unstarted) {
		add_target(row->state == SLURM_PENDING ? &c->cancels : &c->aborts,
			   slurm_printf("n%u", row->number), row);
		return;
	}
	if (job_array_parse_list(bytes_str(row->indexes), &storage, &indexes) ||
	    job_array_count(&indexes) > EARLY_CANCELS_MAX) {
		c->code = slurm_fail("job %u has too many elements to cancel them one by one",
				     row->array_number);
		return;
	}
	for (uint32_t i = indexes.first; i <= indexes.last; i = job_array_next(&indexes, i))
		add_target(&c->cancels, slurm_printf("n%u.%u", row->array_number, i), row);
}

/* The selected rows of one job or array, in ascending order. */
struct group {
	struct slurm_job *const *rows;
	uint32_t count;
	bool may_be_partial; /* it is an array, and may have other active rows */
};

static struct group group_at(const struct slurm_jobs *jobs, uint32_t first, const struct words *ids)
{
	const bool selects_arrays = jobs->states == SLURM_ACTIVE_STATES && !jobs->nodes;
	const uint32_t array = jobs->items[first]->array_number;
	struct group group = {.rows = jobs->items + first, .count = 1};

	if (!array)
		return group;
	while (first + group.count < jobs->count && group.rows[group.count]->array_number == array)
		group.count++;
	group.may_be_partial =
		!selects_arrays || (ids->count > 0 && !words_contain(ids, slurm_decimal(array)));
	return group;
}

/* All active rows of the arrays whose groups may be partial. */
static struct slurm_jobs read_active_rows(const struct slurm_jobs *jobs, const struct words *ids)
{
	struct slurm_jobs active = {.states = SLURM_ACTIVE_STATES};
	struct words arrays = {0};

	for (uint32_t first = 0; first < jobs->count;) {
		const struct group group = group_at(jobs, first, ids);

		if (group.may_be_partial)
			words_add(&arrays, slurm_decimal(group.rows[0]->array_number));
		first += group.count;
	}
	if (arrays.count > 0) {
		active.ids = words_join(&arrays, ",");
		(void)slurm_jobs_read(&active);
	}
	return active;
}

/* Whether the group has a row for each element that `folded` stands for. */
static bool has_each_element(const struct group *group, const struct slurm_job *folded)
{
	struct job_array indexes = {0};
	AUTO_BUFFER storage = {0};
	uint32_t count = 0, index;

	if (job_array_parse_list(bytes_str(folded->indexes), &storage, &indexes))
		return false;
	for (uint32_t i = 0; i < group->count; i++)
		count += slurm_parse_number(group->rows[i]->indexes, &index) &&
			 job_array_contains(&indexes, index);
	return count == job_array_count(&indexes);
}

/* Whether the group has all rows of its array that are in `active`. */
static bool is_whole_array(const struct group *group, const struct slurm_jobs *active)
{
	uint32_t row = 0;

	for (uint32_t i = 0; i < active->count; i++) {
		const struct slurm_job *job = active->items[i];

		if (job->array_number != group->rows[0]->array_number)
			continue;
		if (job->is_folded && has_each_element(group, job))
			continue;
		while (row < group->count && group->rows[row]->number < job->number)
			row++;
		if (row == group->count || group->rows[row]->number != job->number)
			return false;
	}
	return true;
}

static int cancel_all(const struct slurm_jobs *jobs, const struct words *ids)
{
	const struct slurm_jobs active = read_active_rows(jobs, ids);
	struct cancellation c = {0};

	for (uint32_t first = 0; first < jobs->count;) {
		const struct group group = group_at(jobs, first, ids);
		const struct slurm_job *job = group.rows[0];

		if (group.may_be_partial && !is_whole_array(&group, &active)) {
			for (uint32_t i = group.count; i-- > 0;)
				add_elements(&c, group.rows[i]);
		} else {
			const uint32_t number = job->array_number ? job->array_number : job->number;

			add_target(&c.cancels, slurm_printf("n%u", number), job);
		}
		first += group.count;
	}
	send_action(&c, JOB_ACTION_CANCEL);
	send_action(&c, JOB_ACTION_ABORT);
	send_action(&c, JOB_ACTION_CANCEL);
	return c.code;
}

static bool read_ids(const struct words *arguments, struct words *out)
{
	for (uint32_t i = 0; i < arguments->count; i++) {
		const uint32_t before = out->count;

		if (!slurm_parse_job_ids(arguments->items[i], out) || out->count == before)
			return !slurm_fail("Invalid job id %s", arguments->items[i]);
	}
	return true;
}

struct signalling {
	const struct slurm_options *options;
	int number;
	const struct slurm_job **jobs;
	uint32_t count;
};

static int signal_job(void *context, uint32_t item)
{
	const struct signalling *s = context;

	return send_signal(s->options, s->jobs[item], s->number);
}

/* The waiting elements of an array are left out, unless an id names one. */
static int signal_all(const struct slurm_options *options, const struct slurm_jobs *jobs,
		      const struct words *ids, int number)
{
	struct signalling s = {.options = options,
			       .number = number,
			       .jobs = slurm_allocate(jobs->count, sizeof(struct slurm_job *))};
	int code = 0;

	if (!freopen("/dev/null", "r", stdin)) /* a session would consume it */
		return slurm_fail("cannot open /dev/null: %s", strerror(errno));
	for (uint32_t i = 0; i < jobs->count; i++) {
		const struct slurm_job *job = jobs->items[i];

		if (job->state != SLURM_RUNNING) {
			if (!job->array_number || words_contain(ids, slurm_job_id(job)))
				code = slurm_fail("job %s is not running", slurm_job_id(job));
		} else if (!job->is_supervised) {
			code = slurm_fail(
				"job %u is not from sbatch or srun; use `witan job signal n%u`",
				job->number, job->number);
		} else {
			s.jobs[s.count++] = job;
		}
	}
	return code | slurm_run_sessions(s.count, signal_job, &s);
}

static bool is_true(const char *variable)
{
	const char *value = getenv(variable);

	if (!value || !value[0] || !strcasecmp(value, "false") || !strcasecmp(value, "F"))
		return false;
	if (!strcasecmp(value, "true") || !strcasecmp(value, "T"))
		return true;
	print_warning("ignoring %s: it takes true or false", variable);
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
		print_warning("leaving the jobs named `%s`: --name takes one name, not a list; "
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
		print_warning("leaving jobs that the command line alone would select; the "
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
