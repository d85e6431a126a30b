/* scontrol: the few subcommands that scripts and workflow engines call. */
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>

#include "cli/base/fail.h"
#include "cli/job/set_warning.h"
#include "cli/slurm/cluster.h"
#include "cli/slurm/commands.h"
#include "cli/slurm/commands/scontrol_reboot.h"
#include "cli/slurm/commands/scontrol_reservation.h"
#include "cli/slurm/commands/submit.h"
#include "cli/slurm/listings/jobs.h"
#include "cli/slurm/options/query_options.h"
#include "core/base/grow.h"
#include "sched/shared/api/jobs.h"

const struct slurm_option scontrol_options[] = {
	{"oneliner", .letter = 'o'},
	{"all", 'a', .has_no_effect = true},
	{"details", 'd', .has_no_effect = true},
	{0},
};

struct change {
	const char *id;             /* for messages */
	uint32_t held_array;        /* for a release: the array that holds this element, or 0 */
	struct job_set_request set; /* its `prefix` is the job, whatever the verb */
};

/* What a command does to all its jobs, in one request. */
struct changes {
	const char *verb;
	enum rpc_method method;
	struct change *items;
	uint32_t count, capacity;
	int code;
};

static struct change *add_change(struct changes *changes, const char *id, const char *reference)
{
	GROW(changes->items, changes->capacity, changes->count + 1, 64);
	struct change *change = &changes->items[changes->count++];

	*change = (struct change){.id = id};
	snprintf(change->set.prefix, sizeof(change->set.prefix), "%s", reference);
	return change;
}

static void add_action(struct changes *changes, const char *id)
{
	(void)add_change(changes, id, slurm_job_reference(id));
}

/* A folded row stands for its array. */
static void add_row_action(struct changes *changes, const struct slurm_job *row)
{
	const char *id = row->is_folded ? slurm_decimal(row->number) : slurm_job_id(row);
	struct change *change = add_change(changes, id, slurm_printf("n%u", row->number));

	if (row->is_held_by_array && !row->is_folded && !strcmp(changes->verb, "release"))
		change->held_array = row->array_number;
}

/* A job that starts just before a hold still runs, because a stop waits for the step's end. */
static enum err encode_change(void *context, uint32_t item, struct buffer *arguments)
{
	const struct changes *changes = context;
	const struct job_set_request *set = &changes->items[item].set;

	if (changes->method == RPC_JOB_SET)
		return job_set_request_encode(set, arguments);
	if (changes->method == RPC_JOB_REQUEUE)
		return job_request_encode(set->prefix, arguments);
	return job_action_encode(strcmp(changes->verb, "hold") ? JOB_ACTION_RESUME
							       : JOB_ACTION_STOP,
				 set->prefix, arguments);
}

static bool handle_change(void *context, uint32_t item, const struct rpc_response *response)
{
	struct changes *changes = context;
	const char *id = changes->items[item].id;
	const uint32_t held_array = changes->items[item].held_array;

	if (response->kind == RPC_ERROR_CONFLICT && held_array)
		changes->code = slurm_fail("cannot release job %s: its array is held as a whole; "
					   "to release all its elements, run `scontrol release %u`",
					   id, held_array);
	else if (response->code != EXIT_OK)
		changes->code = slurm_fail("cannot %s job %s: %s", changes->verb, id,
					   slurm_copy(response->error));
	/* A release warns of an array's held elements, which later items release. */
	else if (strcmp(changes->verb, "release") != 0)
		set_warning_print(id, response->body);
	return true;
}

static int send_changes(struct changes *changes)
{
	if (changes->method == RPC_JOB_REQUEUE)
		signal(SIGTERM, SIG_IGN); /* a job that requeues itself must see this succeed */
	slurm_try_each(&(struct pipeline){.method = changes->method,
					  .item_count = changes->count,
					  .context = changes,
					  .encode = encode_change,
					  .handle = handle_change});
	free(changes->items);
	return changes->code;
}

static int add_time_limit(struct changes *changes, const struct slurm_job *job, const char *text)
{
	const char *id = slurm_job_id(job);
	const bool is_relative = text[0] == '+' || text[0] == '-';
	uint32_t minutes;

	if (!slurm_parse_time_limit(text + is_relative, &minutes) || minutes == 0)
		exit(slurm_fail("TimeLimit takes a time such as 2:00:00 or +30, not `%s`", text));
	const uint64_t base_s = is_relative ? job->limit_s : 0, change_s = minutes * 60ull;

	if (is_relative && base_s == 0)
		return slurm_fail("job %s has no time limit that can change by %s", id, text);
	if (text[0] == '-' && change_s >= base_s)
		return slurm_fail("TimeLimit=%s would leave job %s no time", text, id);
	struct change *change = add_change(changes, id, slurm_printf("n%u", job->number));

	change->set.timeout_ms = (text[0] == '-' ? base_s - change_s : base_s + change_s) * 1000;
	return 0;
}

#define NO_INDEX UINT64_MAX

/* A way to name a row. An element has two: its array's number with its index, and its own number. */
struct row_name {
	uint32_t number;
	uint64_t index;
	struct slurm_job *row;
};

struct row_names {
	struct row_name *items; /* sorted, so the folded row of an array comes after its others */
	uint32_t count;
};

static int compare_row_names(const void *left, const void *right)
{
	const struct row_name *a = left, *b = right;

	if (a->number != b->number)
		return a->number < b->number ? -1 : 1;
	return (a->index > b->index) - (a->index < b->index);
}

static uint32_t count_names_before(const struct row_names *names, const struct row_name *wanted)
{
	uint32_t low = 0, high = names->count;

	while (low < high) {
		const uint32_t middle = low + (high - low) / 2;

		if (compare_row_names(&names->items[middle], wanted) < 0)
			low = middle + 1;
		else
			high = middle;
	}
	return low;
}

/* The rows of a valid id, with a folded one last. */
static struct slurm_jobs find_rows(const struct row_names *names, const char *id)
{
	const char *separator = strchr(id, '_');
	const uint32_t number = (uint32_t)strtoul(id, NULL, 10);
	const uint64_t index = separator ? strtoul(separator + 1, NULL, 10) : 0;
	const struct row_name lowest = {.number = number, .index = index};
	const struct row_name highest = {.number = number, .index = separator ? index : NO_INDEX};
	const uint32_t first = count_names_before(names, &lowest);
	struct slurm_jobs found = {0};
	uint32_t end = first;

	while (end < names->count && compare_row_names(&names->items[end], &highest) <= 0)
		end++;
	found.items = slurm_allocate(end - first, sizeof(struct slurm_job *));
	for (uint32_t i = first; i < end; i++) {
		struct slurm_job *row = names->items[i].row;

		found.items[found.count++] = row;
		if (!separator && row->array_number == number)
			found.last_array = number;
	}
	return found;
}

static struct row_names read_rows(const struct words *ids, uint32_t states)
{
	struct slurm_jobs jobs = {.states = states, .ids = words_join(ids, ",")};

	(void)slurm_jobs_read(&jobs);
	struct row_names names = {
		.items = slurm_allocate(2 * (size_t)jobs.count, sizeof(struct row_name))};

	for (uint32_t i = 0; i < jobs.count; i++) {
		struct slurm_job *row = jobs.items[i];

		names.items[names.count++] = (struct row_name){row->number, NO_INDEX, row};
		if (row->array_number && !row->is_folded)
			names.items[names.count++] = (struct row_name){
				row->array_number, strtoul(row->indexes, NULL, 10), row};
	}
	qsort(names.items, names.count, sizeof(*names.items), compare_row_names);
	return names;
}

struct named_rows {
	struct row_names wanted; /* those that the action can apply to */
	struct row_names others; /* of the ids without such a row, to tell ended from unknown */
};

static struct named_rows read_named_rows(const struct words *ids, uint32_t states)
{
	struct named_rows rows = {.wanted = read_rows(ids, states)};
	struct words missing = {0};

	for (uint32_t i = 0; i < ids->count && states != SLURM_ALL_STATES; i++)
		if (find_rows(&rows.wanted, ids->items[i]).count == 0)
			words_add(&missing, ids->items[i]);
	rows.others = read_rows(&missing, SLURM_ALL_STATES);
	return rows;
}

/* The director would accept a waiting job, and do nothing. */
static int add_requeue(struct changes *changes, const char *id, const struct slurm_jobs *jobs)
{
	if (jobs->count == 1 && jobs->items[0]->state == SLURM_PENDING)
		return slurm_fail("cannot requeue job %s: it is pending", id);
	add_action(changes, id);
	return 0;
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

static int add_job(struct changes *changes, const struct named_rows *rows, const char *id,
		   const char *limit)
{
	const char *verb = changes->verb;
	const struct slurm_jobs jobs = find_rows(&rows->wanted, id);
	const struct slurm_jobs known = jobs.count > 0 ? jobs : find_rows(&rows->others, id);
	int code = 0;

	if (known.count == 0)
		return slurm_fail("Invalid job id specified: %s", id);
	if (changes->method == RPC_JOB_REQUEUE)
		return add_requeue(changes, id, &jobs);
	const bool has_unstarted = jobs.count > 0 && jobs.items[jobs.count - 1]->is_unstarted;

	if (!strcmp(verb, "release") && known.last_array && !has_unstarted)
		add_action(changes, id); /* no row stands for the array, which may still be held */
	else if (jobs.count == 0)
		return slurm_fail("job %s is neither pending nor running", id);
	/* The last row has the unstarted elements, which must change before more of them start. */
	for (uint32_t row = jobs.count; row-- > 0;)
		if (limit)
			code |= add_time_limit(changes, jobs.items[row], limit);
		else if (jobs.items[row]->state == SLURM_PENDING)
			add_row_action(changes, jobs.items[row]);
	/* The hold of an array's unstarted elements also applies to those that are requeued. */
	if (!strcmp(verb, "hold") && !has_unstarted)
		code |= refuse_to_hold_started(&jobs);
	return code;
}

/* An id that comes again is skipped, unless it prints an error again. A second requeue may do so. */
static int add_jobs(struct changes *changes, const struct named_rows *rows, const struct words *ids,
		    const char *limit)
{
	struct word_set added = {0};
	int code = 0;

	for (uint32_t i = 0; i < ids->count; i++) {
		const char *reference = slurm_job_reference(ids->items[i]);

		if (word_set_contains(&added, reference))
			continue;
		if (add_job(changes, rows, ids->items[i], limit) != 0)
			code = 1;
		else if (changes->method != RPC_JOB_REQUEUE)
			(void)word_set_add(&added, reference);
	}
	word_set_fini(&added);
	return code;
}

/* `limit` is NULL unless the verb is update. */
static int change_jobs(const char *verb, const char *list, const char *limit)
{
	struct changes changes = {.verb = verb, .method = limit ? RPC_JOB_SET : RPC_JOB_ACTION};
	uint32_t states = SLURM_ACTIVE_STATES;
	struct words ids = {0};
	struct words valid = {0}; /* an invalid id ends the list */
	int code = 0;

	if (!slurm_parse_job_ids(list, &ids))
		return slurm_fail("Invalid job id %s", list);
	if (ids.count == 0)
		return slurm_fail("%s needs a job id", verb);
	if (!strcmp(verb, "requeue")) {
		changes.method = RPC_JOB_REQUEUE;
		states = SLURM_ALL_STATES;
	}
	while (valid.count < ids.count && slurm_job_reference(ids.items[valid.count]))
		words_add(&valid, ids.items[valid.count]);
	const struct named_rows rows = read_named_rows(&valid, states);

	code |= add_jobs(&changes, &rows, &valid, limit);
	code |= send_changes(&changes);
	if (valid.count < ids.count)
		return slurm_fail("Invalid job id %s", ids.items[valid.count]);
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
