/* The life of each attempt's hooks. Rule numbers refer to hooks.h. */
#include "sched/worker/hooks.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "core/base/bytes_ops.h"
#include "core/base/grow.h"
#include "core/base/minmax.h"
#include "core/base/must.h"
#include "core/base/state_table.h"
#include "core/proto/fetch.h"
#include "sched/shared/api/problem.h"
#include "sched/shared/proto/messages/launcher_protocol.h"
#include "sched/worker/hook_environment.h"
#include "sched/worker/hook_record.h"
#include "sched/worker/internal.h"

/* The further steps of running jobs add to the epilogs that have failed. */
#define HOOKS_MAX (4u * SLOTS_MAX)
/* The launcher enforces the timeout itself, and says so. */
#define LAUNCHER_MARGIN_MS 5000u
/* Sets the tokens of runs apart from those of the health check, which has its own counter. */
#define HOOK_TOKEN_BIT (UINT64_C(1) << 48)

enum hook_state {
	HOOK_RECORDING,
	HOOK_INTERRUPTED, /* an earlier agent may have run some of the prolog */
	HOOK_PROLOG_DUE,
	HOOK_PROLOG_RUNNING,
	HOOK_MARKING, /* writing HOOK_PASSED_FILE */
	HOOK_PASSED,  /* the attempt may start, or has */
	HOOK_EPILOG_DUE,
	HOOK_EPILOG_RUNNING,
	HOOK_DONE,
};

static const unsigned allowed_next[] = {
	[HOOK_RECORDING] = STATE(HOOK_PROLOG_DUE) | STATE(HOOK_DONE),
	[HOOK_INTERRUPTED] = STATE(HOOK_PROLOG_DUE) | STATE(HOOK_EPILOG_DUE),
	/* The attempt can end while its prolog waits. */
	[HOOK_PROLOG_DUE] = STATE(HOOK_PROLOG_RUNNING) | STATE(HOOK_EPILOG_DUE) | STATE(HOOK_DONE),
	[HOOK_PROLOG_RUNNING] =
		STATE(HOOK_MARKING) | STATE(HOOK_PROLOG_DUE) | STATE(HOOK_EPILOG_DUE),
	[HOOK_MARKING] = STATE(HOOK_PASSED) | STATE(HOOK_EPILOG_DUE),
	[HOOK_PASSED] = STATE(HOOK_EPILOG_DUE),
	[HOOK_EPILOG_DUE] = STATE(HOOK_EPILOG_RUNNING),
	[HOOK_EPILOG_RUNNING] = STATE(HOOK_EPILOG_DUE) | STATE(HOOK_DONE),
	[HOOK_DONE] = 0,
};

struct hook {
	TAILQ_ENTRY(hook) link;
	struct attempt attempt;
	enum hook_state state;
	struct buffer record; /* encoded */
	char owner[NAME_MAX_LEN + 1];
	bool has_resources;
	bool needs_epilog; /* a prolog may have begun */
	bool is_given_up;  /* its prolog has failed, and is not to be repeated */
	bool is_cancelled; /* likewise, for rule 7 */
	uint64_t token;    /* of the write or the run in flight; 0: none */
	uint64_t arrived_us;
	uint64_t ended_us; /* of the attempt; UINT64_MAX until then */
	uint64_t retry_us;
	char problem[SELF_TEST_DETAIL_MAX]; /* "" unless its last run has failed */
	enum problem_kind problem_kind;
};

/* What remains of a failed prolog that is not repeated. */
struct given_up_prolog {
	struct id job;
	char owner[NAME_MAX_LEN + 1];
	char problem[SELF_TEST_DETAIL_MAX];
	uint64_t until_us;
};

static void hook_move(struct hook *hook, enum hook_state next)
{
	must_allow_move(allowed_next, hook->state, next);
	hook->state = next;
}

static bool has_failed(const struct hook *hook)
{
	return hook->problem[0] != '\0';
}

static bool has_ended(const struct hook *hook)
{
	return hook->ended_us != UINT64_MAX;
}

static bool has_failed_prolog(const struct hook *hook)
{
	return has_failed(hook) && hook->state < HOOK_EPILOG_DUE;
}

static bool is_due(const struct hook *hook)
{
	return hook->state == HOOK_PROLOG_DUE || hook->state == HOOK_EPILOG_DUE;
}

/* The result borrows from the hook. */
static struct hook_record record_of(const struct hook *hook)
{
	struct hook_record record;

	must_ok(hook_record_decode(buffer_bytes(&hook->record), &record));
	return record;
}

static bool has_changed_account(const struct worker *w, const struct hook *hook)
{
	return record_of(hook).as_root != w->hooks.config.as_root;
}

static bool runs_as_root(const struct worker *w, const struct hook *hook)
{
	return w->hooks.config.as_root && record_of(hook).as_root;
}

/* --- The table --- */

void hooks_init(struct hooks *hooks, const struct hooks_config *config)
{
	*hooks = (struct hooks){.config = *config};
	TAILQ_INIT(&hooks->list);
}

static struct hook *add_hook(struct worker *w, const struct hook_job *job, enum hook_state state,
			     struct bytes record)
{
	struct hook *hook = must_malloc(sizeof(*hook));

	*hook = (struct hook){.attempt = job->attempt,
			      .has_resources = job->resources.count > 0,
			      .state = state,
			      .record = BUFFER_INIT(HOOK_RECORD_MAX),
			      .needs_epilog = state != HOOK_RECORDING,
			      .arrived_us = w->now_us,
			      .ended_us = UINT64_MAX};
	memcpy(hook->owner, job->owner, sizeof(hook->owner));
	buffer_must_append(&hook->record, record);
	TAILQ_INSERT_TAIL(&w->hooks.list, hook, link);
	w->hooks.count++;
	return hook;
}

static void free_hook(struct hooks *hooks, struct hook *hook)
{
	TAILQ_REMOVE(&hooks->list, hook, link);
	hooks->count--;
	buffer_fini(&hook->record);
	free(hook);
}

void hooks_fini(struct hooks *hooks)
{
	for (struct hook *hook = TAILQ_FIRST(&hooks->list), *next; hook != NULL; hook = next) {
		next = TAILQ_NEXT(hook, link);
		free_hook(hooks, hook);
	}
	free(hooks->refusals);
	free(hooks->given_up);
}

static struct hook *find_hook(const struct hooks *hooks, struct attempt attempt)
{
	struct hook *hook;

	TAILQ_FOREACH (hook, &hooks->list, link) {
		if (attempt_equal(hook->attempt, attempt))
			return hook;
	}
	return NULL;
}

struct hook_loader {
	struct worker *worker;
	const struct disk_reader *disk;
	enum err err;
};

/* A record is replaced atomically. Without one, nothing has run. */
static void load_hook(void *context, const char *name)
{
	struct hook_loader *loader = context;
	const struct disk_reader *disk = loader->disk;
	AUTO_BUFFER file = BUFFER_INIT(HOOK_RECORD_MAX);
	AUTO_BUFFER mark = BUFFER_INIT(1);
	char path[FILE_NAME_MAX + 1];
	struct hook_record record;
	struct hook_job job;

	snprintf(path, sizeof(path), HOOKS_DIRECTORY "/%s/" HOOK_RECORD_FILE, name);
	const enum err err = disk->read(disk->self, path, &file);

	if (err == ERR_IO || err == ERR_DENIED)
		loader->err = err;
	if (err != OK || hook_record_decode(buffer_bytes(&file), &record) != OK)
		return;
	must_ok(hook_job_decode(record.job, &job));
	if (strcmp(path, hook_path(job.attempt, HOOK_RECORD_FILE).s) != 0)
		return;
	const bool has_passed = disk->read(disk->self, hook_path(job.attempt, HOOK_PASSED_FILE).s,
					   &mark) != ERR_NOT_FOUND;
	struct spool_entry *entry = spool_find(&loader->worker->spool, job.attempt);

	add_hook(loader->worker, &job, has_passed ? HOOK_PASSED : HOOK_INTERRUPTED,
		 buffer_bytes(&file));
	/* No keeper has started it, so it is not lost even if the keeper has exited. */
	if (!has_passed && entry != NULL && entry->state == SPOOL_ACCEPTED &&
	    entry->assignment_written)
		spool_entry_move_custody(entry, CUSTODY_AGENT);
}

enum err hooks_load(struct worker *w, const struct disk_reader *disk)
{
	struct hook_loader loader = {.worker = w, .disk = disk};
	const enum err err = disk->list(disk->self, HOOKS_DIRECTORY, load_hook, &loader);

	return err == OK || err == ERR_NOT_FOUND ? loader.err : err;
}

/* --- Failed hooks --- */

static void update_problems(struct hooks *hooks)
{
	const struct hook *hook;

	hooks->problem[0] = hooks->prolog_problem[0] = '\0';
	TAILQ_FOREACH (hook, &hooks->list, link) {
		char *problem = has_failed_prolog(hook) ? hooks->prolog_problem : hooks->problem;

		if (problem[0] == '\0')
			memcpy(problem, hook->problem, sizeof(hook->problem));
	}
	if (hooks->prolog_problem[0] == '\0' && hooks->given_up_count > 0)
		memcpy(hooks->prolog_problem, hooks->given_up[0].problem,
		       sizeof(hooks->prolog_problem));
}

/* NULL unless a prolog has failed for the owner. */
static const char *find_prolog_problem(const struct hooks *hooks, const char *owner)
{
	const struct hook *hook;

	if (hooks->prolog_problem[0] == '\0')
		return NULL;
	TAILQ_FOREACH (hook, &hooks->list, link) {
		if (has_failed_prolog(hook) && strcmp(hook->owner, owner) == 0)
			return hook->problem;
	}
	for (uint32_t i = 0; i < hooks->given_up_count; i++)
		if (strcmp(hooks->given_up[i].owner, owner) == 0)
			return hooks->given_up[i].problem;
	return NULL;
}

struct obstacle {
	enum end_reason reason;
	const char *text; /* NULL if there is none */
};

/* Why the attempt is to be given back (rules 4 and 5). A failed epilog stops the same attempts as a
 * full disk does. */
static struct obstacle find_obstacle(const struct hooks *hooks, const struct spool_entry *entry,
				     const char *owner)
{
	if (hooks->problem[0] != '\0' && !entry->ignores_full_disk)
		return (struct obstacle){END_REASON_OTHER, hooks->problem};
	return (struct obstacle){END_REASON_PROLOG_FAILED, find_prolog_problem(hooks, owner)};
}

static uint64_t next_repetition_us(const struct worker *w)
{
	return w->now_us + w->health_check.interval_s * SECOND_US;
}

/* It then counts as cleaning up, so a new attempt waits for its epilog (rules 3 and 5). */
static void give_up_prolog(struct worker *w, struct hook *hook)
{
	struct hooks *hooks = &w->hooks;

	GROW(hooks->given_up, hooks->given_up_capacity, hooks->given_up_count + 1, 4);
	struct given_up_prolog *prolog = &hooks->given_up[hooks->given_up_count++];

	prolog->job = hook->attempt.job;
	memcpy(prolog->owner, hook->owner, sizeof(prolog->owner));
	memcpy(prolog->problem, hook->problem, sizeof(prolog->problem));
	prolog->until_us = next_repetition_us(w);
	hook->is_given_up = true;
	hook->problem[0] = '\0';
	hook->retry_us = 0;
}

static void give_up_prologs_with_resources(struct worker *w)
{
	struct hook *hook;

	TAILQ_FOREACH (hook, &w->hooks.list, link) {
		if (has_failed_prolog(hook) && hook->has_resources)
			give_up_prolog(w, hook);
	}
	update_problems(&w->hooks);
}

void hooks_handle_cancelled_job(struct worker *w, struct id job)
{
	struct hook *hook;

	TAILQ_FOREACH (hook, &w->hooks.list, link) {
		if (!has_failed_prolog(hook) || !id_equal(hook->attempt.job, job))
			continue;
		hook->is_given_up = hook->is_cancelled = true;
		hook->problem[0] = '\0';
		hook->retry_us = 0;
		w->hooks.has_recovered = true;
	}
	update_problems(&w->hooks);
}

static void expire_given_up_prologs(struct hooks *hooks, uint64_t now_us)
{
	uint32_t kept = 0;

	for (uint32_t i = 0; i < hooks->given_up_count; i++)
		if (now_us < hooks->given_up[i].until_us)
			hooks->given_up[kept++] = hooks->given_up[i];
	if (kept == hooks->given_up_count)
		return;
	hooks->given_up_count = kept;
	hooks->has_recovered = true;
	update_problems(hooks);
}

/* --- Before an attempt --- */

static void refuse(struct hooks *hooks, struct attempt attempt, enum end_reason reason,
		   const char *text)
{
	GROW(hooks->refusals, hooks->refusal_capacity, hooks->refusal_count + 1, 4);
	struct hook_refusal *refusal = &hooks->refusals[hooks->refusal_count++];

	refusal->attempt = attempt;
	refusal->end_reason = reason;
	snprintf(refusal->reason, sizeof(refusal->reason), "%s", text);
}

/* NULL unless the attempt has yet to start. */
static struct spool_entry *find_waiting(struct worker *w, struct attempt attempt)
{
	struct spool_entry *entry = spool_find(&w->spool, attempt);

	if (entry == NULL || entry->state != SPOOL_ACCEPTED || !spool_entry_is_unstarted(entry))
		return NULL;
	return entry;
}

struct spool_entry *hooks_take_refusal(struct worker *w, const struct hook_refusal **out)
{
	while (w->hooks.refusal_count > 0) {
		const struct hook_refusal *refusal = &w->hooks.refusals[--w->hooks.refusal_count];
		struct spool_entry *entry = find_waiting(w, refusal->attempt);

		*out = refusal;
		if (entry != NULL)
			return entry;
	}
	return NULL;
}

/* An attempt that was assigned before the hooks were configured has no description. */
static struct hook_job job_of(const struct assignment *assignment)
{
	struct hook_job job;

	if (hook_job_decode(assignment->hook_job, &job) == OK &&
	    attempt_equal(job.attempt, assignment->attempt))
		return job;
	job = (struct hook_job){.attempt = assignment->attempt, .resources = assignment->resources};
	memcpy(job.owner, assignment->owner, sizeof(job.owner));
	return job;
}

static void write_record(struct worker *w, const struct assignment *assignment,
			 const struct hook_job *job, struct outbox *outbox)
{
	struct hook_record record = {.job = assignment->hook_job,
				     .ticket = assignment->hook_ticket,
				     .as_root = w->hooks.config.as_root};
	AUTO_BUFFER description = BUFFER_INIT(HOOK_JOB_MAX);
	struct hook_job described;

	/* The ticket covers the director's own bytes, which may have later fields. */
	if (hook_job_decode(record.job, &described) != OK ||
	    !attempt_equal(described.attempt, job->attempt)) {
		must_ok(hook_job_encode(job, &description));
		record.job = buffer_bytes(&description);
	}
	struct hook *hook = add_hook(w, job, HOOK_RECORDING,
				     OUTBOX_ENCODE(outbox, hook_record_encode, &record));

	if (hook->has_resources)
		give_up_prologs_with_resources(w);
	hook->token = ++w->last_token;
	outbox_put(outbox, hook_path(hook->attempt, HOOK_RECORD_FILE).s,
		   buffer_bytes(&hook->record), hook->token);
}

/* Returns true for an attempt that needs no hooks. */
static bool admit(struct worker *w, struct spool_entry *entry, struct outbox *outbox)
{
	struct assignment assignment;

	must_ok(assignment_decode(buffer_bytes(&entry->assignment), &assignment));
	const struct hook_job job = job_of(&assignment);
	const bool is_unhealthy = w->hooks.problem[0] != '\0' || w->hooks.prolog_problem[0] != '\0';
	const struct obstacle obstacle = find_obstacle(&w->hooks, entry, job.owner);

	if (job.attempt.step & ATTEMPT_RESOLVES_IMAGE) /* the real attempt follows */
		return true;
	if (assignment.is_admin_exec &&
	    (is_unhealthy || full_disk_reason(w))) /* it may be the repair */
		return true;
	if (obstacle.text != NULL)
		refuse(&w->hooks, entry->attempt, obstacle.reason, obstacle.text);
	else if (w->hooks.count >= HOOKS_MAX)
		refuse(&w->hooks, entry->attempt, END_REASON_OTHER,
		       "too many epilogs have yet to succeed");
	else
		write_record(w, &assignment, &job, outbox);
	return false;
}

bool hooks_allow_start(struct worker *w, struct spool_entry *entry, struct outbox *outbox)
{
	struct hook *hook = find_hook(&w->hooks, entry->attempt);

	if (hook == NULL)
		return !hooks_are_configured(&w->hooks) || admit(w, entry, outbox);
	if (has_ended(hook) && has_failed(hook)) /* the director has repeated the assignment */
		refuse(&w->hooks, entry->attempt,
		       has_failed_prolog(hook) ? END_REASON_PROLOG_FAILED : END_REASON_OTHER,
		       hook->problem);
	if (hook->state == HOOK_INTERRUPTED) {
		hook->arrived_us = w->now_us;
		hook_move(hook, HOOK_PROLOG_DUE);
	}
	return hook->state == HOOK_PASSED;
}

static void give_back(struct worker *w, struct hook *hook, enum end_reason reason, const char *text)
{
	if (has_ended(hook))
		return;
	refuse(&w->hooks, hook->attempt, reason, text);
	hook->ended_us = w->now_us;
}

/* --- Results --- */

static const char *hook_name(const struct hook *hook)
{
	return hook->state < HOOK_EPILOG_DUE ? PROLOG_NAME : "epilog";
}

static void set_problem(struct worker *w, struct hook *hook, const char *problem,
			struct outbox *outbox)
{
	const bool has_changed = strcmp(hook->problem, problem) != 0;

	hook->retry_us = problem[0] == '\0' ? 0 : next_repetition_us(w);
	if (!has_changed)
		return;
	snprintf(hook->problem, sizeof(hook->problem), "%s", problem);
	hook->problem_kind =
		hook->state < HOOK_EPILOG_DUE ? PROBLEM_PROLOG_FAILED : PROBLEM_EPILOG_FAILED;
	w->hooks.has_recovered |= !has_failed(hook);
	if (has_failed(hook))
		outbox_log(outbox, LOG_LEVEL_WARN,
			   "worker is unhealthy: job=%s attempt=%u why=\"%s\"",
			   id_text(hook->attempt.job).s, hook->attempt.number, problem);
	else
		outbox_log(outbox, LOG_LEVEL_INFO, "%s passed again: job=%s attempt=%u",
			   hook_name(hook), id_text(hook->attempt.job).s, hook->attempt.number);
}

/* The epilog waits for a success, because it may fail for the same reason and would stop all jobs. */
static void finish_prolog(struct worker *w, struct hook *hook, const char *problem,
			  bool is_repeatable, struct outbox *outbox)
{
	if (problem[0] == '\0') {
		set_problem(w, hook, "", outbox);
		hook_move(hook, has_ended(hook) ? HOOK_EPILOG_DUE : HOOK_MARKING);
		if (hook->state != HOOK_MARKING)
			return;
		hook->token = ++w->last_token;
		outbox_put_lazy(outbox, hook_path(hook->attempt, HOOK_PASSED_FILE).s, BYTES(""),
				hook->token);
		return;
	}
	give_back(w, hook, END_REASON_PROLOG_FAILED, problem);
	if (hook->is_given_up) {
		hook_move(hook, HOOK_EPILOG_DUE);
		return;
	}
	set_problem(w, hook, problem, outbox);
	/* Rule 7. */
	workdirs_ask_director(
		w,
		(struct attempt){.job = hook->attempt.job, .step = STEP_OF_QUESTION, .number = 1},
		outbox);
	hook_move(hook, is_repeatable ? HOOK_PROLOG_DUE : HOOK_EPILOG_DUE);
}

/* `problem` is "" after a success. */
static void finish_run(struct worker *w, struct hook *hook, const char *problem, bool is_repeatable,
		       struct outbox *outbox)
{
	if (hook->state == HOOK_PROLOG_RUNNING) {
		finish_prolog(w, hook, problem, is_repeatable, outbox);
	} else {
		set_problem(w, hook, problem, outbox);
		hook_move(hook, has_failed(hook) ? HOOK_EPILOG_DUE : HOOK_DONE);
	}
	update_problems(&w->hooks);
}

static void handle_response(struct worker *w, struct hook *hook, struct bytes body,
			    struct outbox *outbox)
{
	char problem[SELF_TEST_DETAIL_MAX];
	const uint32_t status = health_check_describe(hook_name(hook), body, problem);

	w->hooks.running_count--;
	if (hook->is_cancelled && hook->state == HOOK_EPILOG_RUNNING) /* rule 7 */
		problem[0] = '\0';
	if (problem[0] != '\0' && has_changed_account(w, hook)) { /* rule 6 */
		outbox_log(outbox, LOG_LEVEL_WARN,
			   "epilog given up, because hook_root has changed: job=%s attempt=%u "
			   "why=\"%s\"",
			   id_text(hook->attempt.job).s, hook->attempt.number, problem);
		problem[0] = '\0';
	}
	finish_run(w, hook, problem, !runs_as_root(w, hook) || status != FETCH_HOOK_REFUSED,
		   outbox);
}

static void handle_write(struct worker *w, struct hook *hook, enum err err)
{
	char reason[128];

	if (err == OK) {
		hook_move(hook, hook->state == HOOK_RECORDING ? HOOK_PROLOG_DUE : HOOK_PASSED);
		return;
	}
	snprintf(reason, sizeof(reason),
		 "cannot write to " HOOKS_DIRECTORY "/ in its data directory: %s", err_text(err));
	give_back(w, hook, END_REASON_OTHER, reason);
	hook_move(hook, hook->needs_epilog ? HOOK_EPILOG_DUE : HOOK_DONE);
}

bool hooks_handle_event(struct worker *w, const struct event *event, struct outbox *outbox)
{
	const bool is_write = event->kind == EVENT_DISK;
	struct hook *hook;

	if (!is_write && event->kind != EVENT_FETCHED)
		return false;
	const uint64_t token = is_write ? event->disk.token : event->fetched.token;

	TAILQ_FOREACH (hook, &w->hooks.list, link) {
		if (token == 0 || hook->token != token)
			continue;
		hook->token = 0;
		if (is_write)
			handle_write(w, hook, event->disk.err);
		else
			handle_response(w, hook, event->fetched.body, outbox);
		return true;
	}
	return false;
}

/* --- Runs --- */

static void encode_launcher_request(const struct worker *w, const struct hook *hook,
				    bool expects_command, struct buffer *out)
{
	const struct hook_record record = record_of(hook);
	struct hook_order order = {
		.job = record.job, .ticket = record.ticket, .expects_command = expects_command};
	AUTO_BUFFER encoded = BUFFER_INIT(FETCH_INPUT_MAX);

	memcpy(order.node_name, w->name, sizeof(order.node_name));
	must_ok(hook_order_encode(&order, &encoded));
	const struct launcher_request request = {
		.type = hook->state == HOOK_PROLOG_RUNNING ? LAUNCHER_PROLOG : LAUNCHER_EPILOG,
		.order = buffer_bytes(&encoded)};

	must_ok(launcher_request_encode(&request, out));
}

static void send_request(struct worker *w, struct hook *hook, const char *command,
			 struct outbox *outbox)
{
	const struct hook_record record = record_of(hook);
	struct fetch_request request =
		fetch_request_make("HOOK", command, w->hooks.config.timeout_s * 1000);
	AUTO_BUFFER environment = BUFFER_INIT(HOOK_ENVIRONMENT_MAX);
	AUTO_BUFFER body = BUFFER_INIT(FETCH_INPUT_MAX);
	char lock[WORKER_DATA_DIR_MAX + sizeof(struct hook_path)];
	struct hook_job job;

	if (runs_as_root(w, hook)) {
		encode_launcher_request(w, hook, command[0] != '\0', &body);
		request.url = LAUNCHER_SOCKET;
		request.body = buffer_bytes(&body);
		request.timeout_ms += LAUNCHER_MARGIN_MS;
	} else {
		must_ok(hook_job_decode(record.job, &job));
		hook_environment_build(&job, hook_name(hook), w->name, &environment);
		request.headers = (const char *)environment.data;
		request.user = w->hooks.config.user;
	}
	snprintf(lock, sizeof(lock), "%s/%s", w->data_dir,
		 hook_path(hook->attempt, HOOK_LOCK_FILE).s);
	request.file = lock;
	fetch_request_add_path(&request, "line");
	hook->token = HOOK_TOKEN_BIT | ++w->last_token;
	w->hooks.running_count++;
	outbox_fetch(outbox, hook->token, OUTBOX_ENCODE(outbox, fetch_request_encode, &request));
}

/* The launcher is asked even without a command, because it runs an epilog only after a prolog. */
static void start_run(struct worker *w, struct hook *hook, struct outbox *outbox)
{
	const struct hooks_config *config = &w->hooks.config;
	const bool is_prolog = hook->state == HOOK_PROLOG_DUE;
	const char *command = is_prolog ? config->prolog : config->epilog;
	const bool skips_prolog = is_prolog && has_changed_account(w, hook);

	hook_move(hook, is_prolog ? HOOK_PROLOG_RUNNING : HOOK_EPILOG_RUNNING);
	hook->needs_epilog = true;
	if (skips_prolog)
		give_back(w, hook, END_REASON_OTHER, "hook_root has changed");
	if (skips_prolog || (command[0] == '\0' && !runs_as_root(w, hook)))
		finish_run(w, hook, "", true, outbox);
	else
		send_request(w, hook, command, outbox);
}

/* --- Per-turn work --- */

/* An earlier agent's attempt may be missing from the spool, until the keeper has listed it. */
static void notice_end(struct worker *w, struct hook *hook)
{
	if (has_ended(hook) || w->keeper_state != KEEPER_READY || w->stray_count > 0)
		return;
	const struct spool_entry *entry = spool_find(&w->spool, hook->attempt);

	if (entry == NULL || entry->state >= SPOOL_ENDED)
		hook->ended_us = w->now_us;
}

static bool is_cleaning_up(const struct hook *hook)
{
	return has_ended(hook) && hook->needs_epilog && !has_failed(hook) &&
	       hook->state != HOOK_DONE;
}

/* When the oldest attempt that still needs its epilog ended, or UINT64_MAX (rule 3). */
static uint64_t oldest_cleanup_us(const struct hooks *hooks)
{
	uint64_t oldest_us = UINT64_MAX;
	const struct hook *hook;

	TAILQ_FOREACH (hook, &hooks->list, link) {
		if (is_cleaning_up(hook))
			oldest_us = min_u64(oldest_us, hook->ended_us);
	}
	return oldest_us;
}

static bool may_run(const struct worker *w, const struct hook *hook, uint64_t cleanup_us)
{
	if (!is_due(hook) || w->hooks.running_count == FETCHES_MAX || w->restarting)
		return false;
	return has_ended(hook) || hook->arrived_us < cleanup_us;
}

/* Take the steps that follow from the attempt's end, or from another hook's failure. */
static void advance(struct worker *w, struct hook *hook)
{
	const bool awaits_prolog = hook->state == HOOK_PROLOG_DUE && !has_failed(hook);
	const struct spool_entry *entry = awaits_prolog ? find_waiting(w, hook->attempt) : NULL;

	if (entry != NULL) {
		const struct obstacle obstacle = find_obstacle(&w->hooks, entry, hook->owner);

		if (obstacle.text != NULL)
			give_back(w, hook, obstacle.reason, obstacle.text);
	}
	notice_end(w, hook);
	if (has_ended(hook) &&
	    (awaits_prolog || hook->state == HOOK_INTERRUPTED || hook->state == HOOK_PASSED))
		hook_move(hook, hook->needs_epilog ? HOOK_EPILOG_DUE : HOOK_DONE);
}

/* A task that was given back may have arrived again, and waits for its first hooks to end. */
static void wake_attempt(struct worker *w, const struct hook *hook)
{
	struct spool_entry *entry = find_waiting(w, hook->attempt);

	if (entry != NULL)
		entry->next_spawn_us = w->now_us + 1;
}

void hooks_turn(struct worker *w, struct outbox *outbox)
{
	struct hook *hook, *next;

	expire_given_up_prologs(&w->hooks, w->now_us);
	TAILQ_FOREACH (hook, &w->hooks.list, link)
		advance(w, hook);
	const uint64_t cleanup_us = oldest_cleanup_us(&w->hooks);

	for (hook = TAILQ_FIRST(&w->hooks.list); hook != NULL; hook = next) {
		next = TAILQ_NEXT(hook, link);
		if (may_run(w, hook, cleanup_us) && w->now_us >= hook->retry_us)
			start_run(w, hook, outbox);
		if (hook->state != HOOK_DONE)
			continue;
		outbox_remove_lazy(outbox, hook_path(hook->attempt, "").s);
		wake_attempt(w, hook);
		free_hook(&w->hooks, hook);
	}
}

uint64_t hooks_deadline_us(const struct worker *w)
{
	const uint64_t cleanup_us = oldest_cleanup_us(&w->hooks);
	uint64_t deadline_us = UINT64_MAX;
	const struct hook *hook;

	TAILQ_FOREACH (hook, &w->hooks.list, link) {
		if (may_run(w, hook, cleanup_us))
			deadline_us = min_u64(deadline_us, hook->retry_us);
	}
	for (uint32_t i = 0; i < w->hooks.given_up_count; i++)
		deadline_us = min_u64(deadline_us, w->hooks.given_up[i].until_us);
	return deadline_us;
}

void hooks_list_problems(const struct hooks *hooks, struct problem_list *list)
{
	const struct hook *hook;

	TAILQ_FOREACH (hook, &hooks->list, link) {
		if (has_failed(hook))
			problem_add(list, hook->problem_kind, "", "%s (job %s)", hook->problem,
				    id_text(hook->attempt.job).s);
	}
	for (uint32_t i = 0; i < hooks->given_up_count; i++)
		problem_add(list, PROBLEM_PROLOG_FAILED, "", "%s (job %s)",
			    hooks->given_up[i].problem, id_text(hooks->given_up[i].job).s);
}

bool hooks_are_running(const struct worker *w)
{
	return oldest_cleanup_us(&w->hooks) != UINT64_MAX;
}
