/* The worker's side of the keeper protocol: sends requests, and reconciles the spool with the
 * keeper's inventory. Invariant numbers refer to worker.h. */
#include <stdio.h>
#include <string.h>

#include "core/base/backoff.h"
#include "core/base/bytes_ops.h"
#include "core/base/minmax.h"
#include "core/base/must.h"
#include "core/proto/release.h"
#include "sched/shared/proto/exec/slurm_job.h"
#include "sched/shared/proto/messages/keeper_protocol.h"
#include "sched/shared/proto/messages/launcher_protocol.h"
#include "sched/worker/device_env.h"
#include "sched/worker/internal.h"
#include "sched/worker/job_environment.h"
#include "sched/worker/own_leases.h"

#define LIST_RETRY_US     UINT64_C(2000000)
#define INHERITED_IDLE_US UINT64_C(1000000)
#define RETEST_US         UINT64_C(10000000) /* between self-tests while they fail */
#define EXIT_WAIT_US      UINT64_C(100000)   /* for the old keeper to exit and remove its socket */
#define BACKOFF_MIN_US    50000u
#define BACKOFF_MAX_US    6400000u
/* For a dead keeper's lock and listener to go. */
#define KEEPER_EXIT_US 10000u
#define SPAWN_RETRY_US UINT64_C(500000)
#define REFUSALS_MAX   3u /* then another worker may try */

static void send_to_keeper(const struct keeper_message *message, struct outbox *outbox)
{
	outbox_keeper(outbox, OUTBOX_ENCODE(outbox, keeper_message_encode, message));
}

static bool may_be_running(const struct spool_entry *entry)
{
	return entry->state == SPOOL_ACCEPTED || entry->state == SPOOL_STARTING ||
	       spool_entry_is_running(entry);
}

static void request_inventory(struct worker *w, struct outbox *outbox)
{
	w->keeper_state = KEEPER_LISTING;
	w->next_keeper_list_us = w->now_us + LIST_RETRY_US;
	w->stray_count = 0;
	for (uint32_t i = 0; i < w->spool.count; i++) {
		struct spool_entry *entry = w->spool.entries[i];

		/* The keeper withdraws it before it answers, if it is still there. */
		if (entry->state == SPOOL_STARTING && entry->early != EARLY_COMPLETING)
			(void)early_start_end(w, entry);
		if (may_be_running(entry) && entry->custody == CUSTODY_KEEPER)
			spool_entry_move_custody(entry, CUSTODY_UNKNOWN);
		if (entry->kill == KILL_SENT)
			spool_entry_move_kill(entry, KILL_WANTED);
	}
	send_to_keeper(&(struct keeper_message){.type = KEEPER_LIST,
						.may_replace = w->may_replace_keeper,
						.wants_status = true},
		       outbox);
}

/* Whether the keeper holds this attempt or is about to. An outdated keeper is given none. */
static bool needs_keeper(const struct worker *w, const struct spool_entry *entry)
{
	if (w->keeper_is_outdated && spool_entry_is_unstarted(entry))
		return false;
	return entry->custody == CUSTODY_KEEPER || entry->state <= SPOOL_CLOSING;
}

/* When an idle keeper is replaced. */
static uint64_t replace_deadline_us(const struct worker *w)
{
	return w->keeper_idle_since_us + (w->keeper_inherited ? INHERITED_IDLE_US : RETEST_US);
}

/* Disconnect from an idle keeper that is inherited or failed its self-test. With no jobs, results
 * or agent, it exits. The delay lets it read the last ACK. */
static void replace_idle_keeper(struct worker *w, struct outbox *outbox)
{
	bool replaceable = (w->keeper_inherited || w->self_test.result == SELF_TEST_FAILED) &&
			   keeper_client_is_ready(w);

	for (uint32_t i = w->spool.idle_count; replaceable && i < w->spool.count; i++)
		replaceable = !needs_keeper(w, w->spool.entries[i]);
	if (!replaceable) {
		w->keeper_idle_since_us = 0;
		return;
	}
	if (w->keeper_idle_since_us == 0)
		w->keeper_idle_since_us = w->now_us;
	if (w->now_us < replace_deadline_us(w))
		return;
	outbox_keeper(outbox, (struct bytes){0});
	if (w->keeper_inherited)
		outbox_log(outbox, LOG_LEVEL_INFO,
			   "stopping the previous keeper (job supervisor): no jobs remain");
	w->keeper_state = KEEPER_DISCONNECTED;
	w->output_server.keeper_notifies = w->output_server.keeper_takes_holds = false;
	w->next_keeper_list_us = w->now_us + EXIT_WAIT_US;
	w->keeper_inherited = false;
	w->may_replace_keeper = true;
	w->keeper_idle_since_us = 0;
}

/* Returns whether they have changed. GPUs that the setting lists are the admin's own choice. */
static bool update_withheld_gpus(struct worker *w, struct outbox *outbox)
{
	const uint64_t withheld =
		w->gpus ? w->gpus->auto_offered & isolation_closed_gpus(&w->isolation) : 0;

	if (withheld == w->withheld_gpus)
		return false;
	w->withheld_gpus = withheld;
	if (withheld != 0)
		outbox_log(
			outbox, LOG_LEVEL_WARN,
			"GPU %s cannot be opened by the accounts of jobs, so they do not get it: "
			"give its devices mode 0666, and restart the agent while it is idle",
			device_list_text(withheld).s);
	return true;
}

/* Returns whether the director needs to be told. */
static bool update_self_test(struct worker *w, struct outbox *outbox)
{
	static const struct self_test outdated = {.result = SELF_TEST_FAILED,
						  .detail = KEEPER_OUTDATED_REASON};
	const struct self_test *test =
		w->keeper_is_outdated ? &outdated : isolation_self_test(&w->isolation);
	const bool changed = strcmp(w->self_test.detail, test->detail) != 0;

	w->self_test = *test;
	if (changed && test->detail[0] == '\0')
		outbox_log(outbox, LOG_LEVEL_INFO, "job self-test: result=%s",
			   self_test_result_name(test->result));
	else if (changed && w->keeper_is_outdated)
		outbox_log(outbox, LOG_LEVEL_WARN, "worker takes no jobs: why=\"%s\"",
			   test->detail);
	else if (changed)
		outbox_log(outbox,
			   test->result == SELF_TEST_FAILED ? LOG_LEVEL_ERROR : LOG_LEVEL_WARN,
			   "job self-test: result=%s why=\"%s\"",
			   self_test_result_name(test->result), test->detail);
	if (!w->keeper_is_outdated)
		isolation_log(&w->isolation, outbox);
	const bool has_other_gpus = update_withheld_gpus(w, outbox);

	return isolation_update_limit(&w->isolation) || has_other_gpus || changed;
}

/* The last ATTACH is out of date, whether or not it has been answered. */
static void attach_again(struct worker *w)
{
	session_inventory_changed(&w->session);
	if (w->session.attached)
		session_detach(&w->session, w->now_us);
}

void keeper_client_turn(struct worker *w, struct outbox *outbox)
{
	if (w->keeper_state != KEEPER_READY && w->now_us >= w->next_keeper_list_us)
		request_inventory(w, outbox);
	/* The cluster may have become secure. */
	if (w->keeper_state == KEEPER_READY && update_self_test(w, outbox))
		attach_again(w);
	replace_idle_keeper(w, outbox);
}

uint64_t keeper_client_deadline_us(const struct worker *w)
{
	if (w->keeper_state != KEEPER_READY)
		return w->next_keeper_list_us;
	return w->keeper_idle_since_us ? replace_deadline_us(w) : UINT64_MAX;
}

void keeper_client_allow_replacement(struct worker *w)
{
	if (w->may_replace_keeper)
		return;
	w->may_replace_keeper = true;
	w->keeper_failures = 0;
	if (w->keeper_state == KEEPER_DISCONNECTED)
		w->next_keeper_list_us = w->now_us;
}

void keeper_client_send_lease(struct worker *w, struct outbox *outbox)
{
	const struct keeper_message message = {.type = KEEPER_LEASE,
					       .lease = {.expires_us = w->session.lease_expires_us,
							 .lease_ms = w->session.lease_ms,
							 .terms_from_us = w->held_terms.sent_us,
							 .terms = w->held_terms.terms}};

	if (w->keeper_state == KEEPER_READY)
		send_to_keeper(&message, outbox);
}

void keeper_client_ack(struct spool_entry *entry, struct outbox *outbox)
{
	spool_entry_move_custody(entry, CUSTODY_RELEASED);
	send_to_keeper(&(struct keeper_message){.type = KEEPER_ACK, .attempt = entry->attempt},
		       outbox);
}

void keeper_client_kill(const struct worker *w, struct spool_entry *entry, struct outbox *outbox)
{
	spool_entry_move_kill(entry, KILL_SENT);
	if (entry->ending_us == 0)
		entry->ending_us = w->now_us;
	send_to_keeper(
		&(struct keeper_message){.type = KEEPER_KILL,
					 .attempt = entry->attempt,
					 .kill = {.force = entry->kill_urgency == KILL_AT_ONCE,
						  .end_reason = entry->kill_end_reason,
						  .reason = entry->kill_reason}},
		outbox);
}

/* --- A new timeout --- */

static void send_timeout(struct worker *w, const struct spool_entry *entry, struct outbox *outbox)
{
	const struct keeper_message message = {.type = KEEPER_TIMEOUT,
					       .attempt = entry->attempt,
					       .timeout_ms = entry->timeout_ms,
					       .timeout_serial = entry->timeout_serial};

	if ((entry->timeout_ms > 0 || entry->timeout_serial != 0) &&
	    entry->custody == CUSTODY_KEEPER && w->keeper_state != KEEPER_DISCONNECTED)
		send_to_keeper(&message, outbox);
}

/* If the answer is lost with the session, the director asks again after the next ATTACH. */
static void answer_timeout(struct worker *w, struct spool_entry *entry, bool is_too_late,
			   struct outbox *outbox)
{
	const struct timeout_answer answer = {entry->attempt, entry->timeout_serial, is_too_late};

	entry->timeout_serial = 0;
	if (answer.serial != 0 && w->session.attached)
		outbox_frame(outbox, &w->session.director, PURPOSE_RPC, FRAME_TIMEOUT_ANSWER, 0,
			     OUTBOX_ENCODE(outbox, timeout_answer_encode, &answer));
}

static bool has_timed_out(const struct spool_entry *entry)
{
	return entry->end_reason == END_REASON_TIMEOUT;
}

void keeper_client_change_timeout(struct worker *w, const struct event *event,
				  struct outbox *outbox)
{
	struct timeout_change change;

	if (timeout_change_decode(event->frame.body, &change) != OK ||
	    !session_is_current(&w->session, &event->frame.peer, change.fence))
		return;
	struct spool_entry *entry = spool_find(&w->spool, change.attempt);

	if (entry == NULL)
		return;
	entry->timeout_ms = change.timeout_ms;
	entry->timeout_serial = change.serial;
	/* Only the keeper can answer for an attempt that it may be running. */
	if (may_be_running(entry) && entry->custody != CUSTODY_AGENT)
		send_timeout(w, entry, outbox);
	else
		answer_timeout(w, entry, has_timed_out(entry), outbox);
}

/* --- Spawning --- */

static struct job_host host_of(const struct worker *w, const struct assignment *assignment)
{
	return (struct job_host){
		.node = w->self,
		.name = w->name,
		.path = "/usr/local/bin:/usr/bin:/bin",
		.home = "",
		.lang = "C.UTF-8",
		.socket = w->socket,
		.drops_packing_source = !assignment->is_admin_exec,
		.image_cache_max = w->image_cache_max,
		.kill_after_ms = assignment->kill_after_ms > 0 ? assignment->kill_after_ms
							       : w->kill_after_ms,
		.gpus = w->gpus,
		.has_gpus = resource_set_find(&w->capacity.named, RESOURCE_GPU) != NULL};
}

struct path {
	char s[KEEPER_TEXT_MAX];
};

static struct path absolute_path(const struct worker *w, struct spool_path name)
{
	struct path out;
	int len = snprintf(out.s, sizeof(out.s), "%s/%s", w->data_dir, name.s);

	must(len > 0);
	must((size_t)len < sizeof(out.s));
	return out;
}

/* Restore the secrets in `assignment`. Returns why the attempt cannot start, or NULL. The keeper or
 * the agent may have changed since it was accepted. */
static const char *prepare_options(const struct worker *w, const struct spool_entry *entry,
				   struct assignment *assignment)
{
	const char *reason =
		exec_options_reject_reason(&assignment->options, worker_offered_capabilities(w));

	if (reason == NULL)
		reason = isolation_refusal(&w->isolation, assignment);
	if (reason == NULL && assignment->options.secrets_omitted && entry->secrets.len == 0)
		return "the worker restarted and no longer has the job's secrets";
	assignment->options.secrets = buffer_bytes(&entry->secrets);
	assignment->options.secrets_omitted = false;
	return reason;
}

static struct path attempt_path(const struct worker *w, struct attempt attempt, const char *name)
{
	return absolute_path(w, spool_path(attempt, name));
}

/* If the assignment has a ticket, replace the command, environment and secrets of `spawn` by a launch
 * order, which overwrites `storage` and borrows from it. */
static void apply_launch_order(const struct job_host *host, const struct assignment *assignment,
			       struct epoch epoch, struct keeper_message *spawn,
			       struct buffer *storage)
{
	struct launch_order order = {.ticket = assignment->ticket,
				     .epoch = epoch,
				     .has_gpus = host->has_gpus,
				     .numbers_gpus = host->gpus != NULL,
				     .image_cache_max = host->image_cache_max,
				     .has_kill_after = true,
				     .kill_after_ms = host->kill_after_ms,
				     .wants_tmpdir = host->tmpdir != NULL,
				     .cache = spawn->spawn.cache};
	AUTO_BUFFER description = BUFFER_INIT(KEEPER_FRAME_MAX);

	if (assignment->ticket.len == 0)
		return;
	snprintf(order.node_name, sizeof(order.node_name), "%s", host->name);
	must_ok(launch_description_encode(assignment, &description));
	order.description = buffer_bytes(&description);
	buffer_clear(storage);
	must_ok(launch_order_encode(&order, storage));
	spawn->spawn.launch_order = buffer_bytes(storage);
	/* A keeper that ignored the order could not execute this. */
	spawn->spawn.argv = BYTES("\x91\xa1/");
	spawn->spawn.env = BYTES("\x90");
	spawn->spawn.user = "";
	spawn->spawn.options.secrets = (struct bytes){0};
}

/* UPGRADE_FROM(0.6.0): nothing else keeps the jobs of its keeper from filling the disk. */
#define OLD_KEEPER_MAX_OUTPUT (UINT64_C(64) << 20)

static uint64_t max_output_of(const struct worker *w, const struct assignment *assignment)
{
	const uint64_t max = assignment->max_output > 0 ? assignment->max_output : w->max_output;

	return max == 0 && !w->output_server.keeper_takes_holds ? OLD_KEEPER_MAX_OUTPUT : max;
}

static uint32_t min_grace_ms(const struct assignment *assignment)
{
	const enum slurm_role role = slurm_invocation_parse(assignment->command).role;

	return role == SLURM_ROLE_NONE ? 0 : SLURM_GRACE_MS;
}

/* Steps stay isolated after their owner's login is linked, or they would lose their workdir. If the
 * keeper can no longer isolate them, that loss is better than a wait that the director cannot explain. */
static bool must_isolate(const struct worker *w, const struct assignment *assignment)
{
	const struct workdir *workdir =
		workdir_table_find(&w->workdirs, assignment->attempt.job, assignment->run);

	if (workdir && workdir->is_isolated && assignment->ticket.len == 0 &&
	    !isolation_obstacle(&w->isolation))
		return true;
	return isolation_is_needed(&w->isolation, assignment);
}

/* A session is treated like the attempt that it joins. */
static bool is_spawn_isolated(const struct worker *w, const struct spool_entry *entry,
			      const struct assignment *assignment)
{
	if (entry->spawned_as == SPAWN_UNKNOWN || assignment->ticket.len > 0)
		return must_isolate(w, assignment);
	return entry->spawned_as == SPAWN_ISOLATED;
}

static void send_spawn(struct worker *w, const struct spool_entry *entry,
		       const struct assignment *assignment, struct outbox *outbox)
{
	struct path workdir = assignment->run
				      ? absolute_path(w, workdir_path(assignment->attempt.job,
								      assignment->run))
				      : attempt_path(w, entry->attempt, "work"),
		    out_path = attempt_path(w, entry->attempt, "out"),
		    err_path = attempt_path(w, entry->attempt, "err");
	const char *directory =
		assignment->directory[0] == '\0' ? workdir.s : assignment->directory;
	bool create_workdir = assignment->directory[0] == '\0';
	const bool has_image = assignment->options.image.reference[0];
	const bool is_isolated = is_spawn_isolated(w, entry, assignment);
	struct job_host host = host_of(w, assignment);
	const struct owner_cache_name cache = owner_caches_use(w, assignment, is_isolated, outbox);
	const struct path cache_path = absolute_path(w, owner_cache_path(&cache));
	struct path tmpdir;
	AUTO_BUFFER env = BUFFER_INIT(KEEPER_FRAME_MAX);

	if (is_isolated)
		host.socket = NULL;
	if (cache.s[0] != '\0')
		host.cache = cache_path.s;
	if (w->tmpdirs.are_wanted && (has_image || entry->has_tmpdir)) {
		tmpdir = absolute_path(w, tmpdir_path(entry->attempt));
		host.tmpdir = tmpdir.s;
	}
	job_environment_build(&host, assignment, entry->epoch, directory, &env);
	struct keeper_message message = {
		.type = KEEPER_SPAWN,
		.attempt = entry->attempt,
		.spawn = {.on_lost = assignment->on_lost,
			  .kill_after_ms = host.kill_after_ms,
			  .timeout_ms =
				  entry->timeout_ms ? entry->timeout_ms : assignment->timeout_ms,
			  .max_output = max_output_of(w, assignment),
			  .spool_max = w->spool_max,
			  .own_lease = assignment->own_lease,
			  .argv = assignment->command,
			  .env = buffer_bytes(&env),
			  .directory = directory,
			  .user = assignment->user[0] == '\0' ? w->user : assignment->user,
			  .out_path = out_path.s,
			  .err_path = err_path.s,
			  .create_workdir = create_workdir,
			  .is_early = entry->early == EARLY_UNPACKING,
			  .fails_in_shortage = !assignment->requeues_shortages,
			  .require_workdir = assignment->run && !assignment->creates_workdir,
			  .min_grace_ms = min_grace_ms(assignment),
			  .denied_gpus = device_env_denied_gpus(&assignment->resources, w->gpus),
			  .options = assignment->options}};
	if (message.spawn.timeout_ms != assignment->timeout_ms) {
		message.spawn.is_timeout_changed = true;
		message.spawn.first_timeout_ms = assignment->timeout_ms;
	}
	if (worker_skips_cpu_limit(w) && message.spawn.options.limits.cpu_percent != 0) {
		message.spawn.options.limits.cpu_percent = 0;
		outbox_log(outbox, LOG_LEVEL_WARN,
			   "--cpu reserves cores but does not throttle, because this worker has no "
			   "delegated cgroup: job=%s",
			   id_text(assignment->attempt.job).s);
	}
	if (entry->has_tmpdir && assignment->ticket.len == 0)
		message.spawn.tmpdir_key = tmpdir_key(entry->attempt);
	if (is_isolated)
		isolation_owner(assignment, message.spawn.isolated_owner);
	message.spawn.label = entry->label;
	message.spawn.cache = cache;
	apply_launch_order(&host, assignment, entry->epoch, &message, &env);
	send_to_keeper(&message, outbox);
}

void keeper_client_spawn(struct worker *w, struct spool_entry *entry, struct outbox *outbox)
{
	struct assignment assignment;

	must(entry->state == SPOOL_ACCEPTED);
	must(w->keeper_state == KEEPER_READY);
	must(!w->keeper_is_outdated);
	must_ok(assignment_decode(buffer_bytes(&entry->assignment),
				  &assignment)); /* validated on arrival */
	if (isolation_has_failed(&w->isolation)) {
		attempt_give_back(w, entry, isolation_self_test(&w->isolation)->detail, outbox);
		return;
	}
	const char *reason = prepare_options(w, entry, &assignment);
	if (reason != NULL) {
		entry->code = REFUSAL_UNSTARTED;
		attempt_refuse(w, entry, reason, outbox);
		return;
	}
	const bool is_isolated = must_isolate(w, &assignment);

	if (is_isolated && isolation_obstacle(&w->isolation)) {
		attempt_give_back(w, entry, isolation_obstacle(&w->isolation), outbox);
		return;
	}
	spool_entry_set_label(entry, &assignment);
	entry->input =
		(struct job_files){.upload = assignment.options.files.upload,
				   .input = assignment.options.files.input,
				   .inputs.bundle = assignment.options.files.inputs.bundle,
				   .checkpoint.blob = assignment.options.files.checkpoint.blob};
	if (job_files_any(&entry->input) && !entry->has_input &&
	    !early_start_begin(w, entry, &assignment)) {
		w->input_check_due = true;
		return;
	}
	if (!hooks_allow_start(w, entry, outbox))
		return;
	entry->spawned_as = is_isolated ? SPAWN_ISOLATED : SPAWN_PLAIN;
	entry->has_tmpdir =
		(is_isolated || w->tmpdirs.are_wanted) && !assignment.options.image.reference[0];
	entry->owns_workdir = assignment.directory[0] == '\0' && assignment.run == 0;
	if (assignment.run)
		workdirs_mark_used(w, assignment.attempt.job, assignment.run, is_isolated, outbox);
	spool_entry_move_custody(entry, CUSTODY_KEEPER);
	spool_entry_move(entry, SPOOL_STARTING);
	send_spawn(w, entry, &assignment, outbox);
	if (entry->timeout_serial != 0)
		send_timeout(w, entry, outbox);
	/* The keeper ignored the terms of an attempt that still waited for its input or its prolog. */
	if (w->held_terms.terms.extension_ms > 0 || entry->outage.grace_until_us != 0)
		keeper_client_send_lease(w, outbox);
}

static void record_session_refusal(struct worker *w, struct id session, const char *reason)
{
	struct session_refusals *refusals = &w->session_refusals;
	const uint32_t i = refusals->next++ % (sizeof(refusals->items) / sizeof(*refusals->items));

	refusals->items[i].session = session;
	snprintf(refusals->items[i].reason, sizeof(refusals->items[i].reason),
		 "the worker cannot start a process in the job: %.140s", reason);
}

void keeper_client_spawn_session(struct worker *w, const struct spool_entry *entry,
				 const struct assignment *assignment, struct outbox *outbox)
{
	const char *reason = w->keeper_is_outdated
				     ? "its keeper is outdated"
				     : exec_options_reject_reason(&assignment->options,
								  worker_offered_capabilities(w));

	if (reason == NULL)
		reason = isolation_refusal(&w->isolation, assignment);
	if (reason == NULL && is_spawn_isolated(w, entry, assignment))
		reason = isolation_obstacle(&w->isolation);
	if (reason != NULL)
		record_session_refusal(w, assignment->options.session.id, reason);
	else
		send_spawn(w, entry, assignment, outbox);
}

/* --- Messages from the keeper --- */

/* Add an attempt that only the keeper knows: an earlier agent started it without spooling it, or
 * the spool was removed. It joins the inventory, and the director decides what happens to it.
 * Returns NULL if the table is full. */
static struct spool_entry *adopt_attempt(struct worker *w, struct attempt attempt,
					 struct outbox *outbox)
{
	struct spool_entry *entry = spool_add(&w->spool, attempt);

	if (entry == NULL)
		return NULL;
	spool_entry_move(entry, SPOOL_ACCEPTED);
	entry->owns_workdir = true;
	outbox_log(
		outbox, LOG_LEVEL_INFO,
		"recovered a job from the keeper that is missing from the spool: job=%s attempt=%u",
		id_text(attempt.job).s, attempt.number);
	return entry;
}

static void record_progress(struct worker *w, struct spool_entry *entry,
			    const struct keeper_message *message, struct outbox *outbox)
{
	if (message->running.is_stuck && !entry->is_stuck)
		outbox_log(outbox, LOG_LEVEL_WARN, "job has outlived SIGKILL: job=%s attempt=%u",
			   id_text(entry->attempt.job).s, entry->attempt.number);
	entry->is_stuck = message->running.is_stuck;
	if (entry->state != SPOOL_RUNNING || !message->running.command_ended)
		return;
	spool_entry_move(entry, SPOOL_SAVING);
	entry->ending_us = w->now_us;
	attempt_send_report(w, entry, outbox);
}

/* Handle a running attempt in the keeper's inventory. If the spool records it as ended, or cannot
 * track it, it is a stray and is killed. */
static void handle_running(struct worker *w, const struct keeper_message *message,
			   struct outbox *outbox)
{
	struct spool_entry *entry = spool_find(&w->spool, message->attempt);

	if (entry == NULL)
		entry = adopt_attempt(w, message->attempt, outbox);
	if (entry != NULL && may_be_running(entry)) {
		spool_entry_move_custody(entry, CUSTODY_KEEPER);
		entry->outage.listed_us = message->running.lease_stop_us;
		entry->own_lease = message->running.own_lease;
		if (entry->label.owner[0] == '\0')
			entry->label = message->running.label;
		own_leases_add(w, entry);
		send_timeout(w, entry, outbox); /* it may have been lost with the connection */
		if (!spool_entry_is_running(entry))
			attempt_started(w, entry, message->running.pid,
					message->running.started_wall_us, outbox);
		record_progress(w, entry, message, outbox);
		return;
	}
	w->stray_count++;
	outbox_log(
		outbox, LOG_LEVEL_WARN,
		"keeper is running a job that is recorded as ended: killing it job=%s attempt=%u",
		id_text(message->attempt.job).s, message->attempt.number);
	send_to_keeper(&(struct keeper_message){.type = KEEPER_KILL,
						.attempt = message->attempt,
						.kill = {.force = true,
							 .end_reason = END_REASON_OTHER,
							 .reason = "already recorded as ended"}},
		       outbox);
}

/* Handle a duplicate EXITED, or that of a stray. It is acknowledged once the status is stored. */
static void handle_repeated_exit(struct worker *w, struct spool_entry *entry, struct outbox *outbox)
{
	if (entry->state == SPOOL_CLOSING)
		return;
	if (w->keeper_state == KEEPER_READY && w->stray_count > 0)
		w->stray_count--;
	if (entry->write_token == 0 && entry->status_due_us == UINT64_MAX)
		keeper_client_ack(entry, outbox);
}

/* UPGRADE_FROM(0.6.0): use exited->stored_bytes, which its keeper does not report. */
static uint64_t stored_bytes(const struct worker *w, const struct spool_entry *entry,
			     const struct keeper_exit *exited)
{
	struct assignment assignment;

	if (exited->stored_bytes > 0 || w->output_server.keeper_takes_holds)
		return exited->stored_bytes;
	if (assignment_decode(buffer_bytes(&entry->assignment), &assignment) != OK)
		assignment.max_output = 0;
	const uint64_t max = max_output_of(w, &assignment);

	return min_u64(exited->out_size, max) + min_u64(exited->err_size, max);
}

static void cache_directory(struct worker *w, const struct spool_entry *entry, uint64_t bytes,
			    struct outbox *outbox)
{
	const struct cached_directory directory = {
		.attempt = entry->attempt,
		.owner = result_checks_hash_owner(entry->label.owner),
		.bytes = bytes,
		.ended_wall_us = entry->ended_wall_us};

	cached_directories_add(&w->spool.directories, &directory, outbox);
	workdirs_trim_cache(w, outbox);
	w->next_retention_us = 0;
}

static void handle_exited(struct worker *w, const struct keeper_message *message,
			  struct outbox *outbox)
{
	struct spool_entry *entry = spool_find(&w->spool, message->attempt);

	if (entry == NULL && w->keeper_state == KEEPER_READY && w->stray_count > 0)
		w->stray_count--; /* it was a stray because the table was full */
	if (entry == NULL)
		entry = adopt_attempt(w, message->attempt, outbox);
	if (entry == NULL)
		return; /* the keeper repeats it in the next inventory */
	spool_entry_move_custody(entry, CUSTODY_KEEPER);
	if (!may_be_running(entry)) {
		handle_repeated_exit(w, entry, outbox);
		return;
	}
	entry->code = message->exited.code;
	entry->signal = message->exited.signal;
	entry->file_fault = message->exited.file_fault;
	w->space.was_filled |= message->exited.end_reason == END_REASON_FILLED_DISK;
	owned_gaps_assign(&entry->gaps, message->exited.gaps);
	entry->setup_failed = message->exited.setup_failed;
	if (entry->label.owner[0] == '\0')
		entry->label = message->exited.label;
	spool_entry_set_unpacked(entry, w->name, message->exited.unpacked_directory);
	if (entry->unpacked_directory.len > 0)
		workdir_table_mark_unpacked(&w->workdirs, entry->attempt.job);
	entry->started_wall_us = message->exited.started_wall_us;
	entry->ended_wall_us = message->exited.ended_wall_us;
	entry->out_size = message->exited.out_size;
	entry->err_size = message->exited.err_size;
	entry->dropped_bytes = entry->out_size + entry->err_size;
	entry->dropped_bytes -=
		min_u64(entry->dropped_bytes, stored_bytes(w, entry, &message->exited));
	buffer_must_append(&entry->out_tail, message->exited.lost_out_tail);
	buffer_must_append(&entry->err_tail, message->exited.lost_err_tail);
	if (message->exited.cached_bytes > 0)
		cache_directory(w, entry, message->exited.cached_bytes, outbox);
	entry->usage = (struct resource_usage){message->exited.cpu_us, message->exited.peak_memory};
	entry->clean = message->exited.clean && !entry->assignment_written;
	spool_entry_set_reason(
		entry, message->exited.end_reason,
		end_reason_display_text(message->exited.end_reason, message->exited.reason));
	if (entry->end_reason == END_REASON_DRAINED && entry->kill_end_reason == END_REASON_LEFT)
		entry->end_reason = END_REASON_LEFT; /* an outdated keeper echoes only the text */
	answer_timeout(w, entry, has_timed_out(entry), outbox);
	attempt_ended(w, entry, outbox);
}

/* Resolve an attempt that the keeper did not list, and return whether it is lost. It may still
 * start if this keeper predates its acceptance, and so would know of a start. Otherwise it may have
 * run under an earlier keeper, where it has ended (invariant 5), and must not start again
 * (invariant 6). */
static bool reconcile_unlisted(struct worker *w, struct spool_entry *entry,
			       uint64_t keeper_started_us, struct outbox *outbox)
{
	if (!spool_entry_is_running(entry) && keeper_started_us < entry->accepted_us) {
		if (entry->state == SPOOL_STARTING && !early_start_end(w, entry))
			spool_entry_move(entry, SPOOL_ACCEPTED);
		spool_entry_move_custody(entry, CUSTODY_AGENT);
		return false;
	}
	/* If it was not seen running, it may have succeeded and left a torn status file. */
	const bool ran = entry->state != SPOOL_ACCEPTED;
	spool_entry_move(entry, SPOOL_LOST);
	workdirs_step_ended(w, entry->attempt.job);
	spool_entry_move_custody(entry, CUSTODY_RELEASED);
	entry->status_due_us = w->now_us; /* record the loss for the next agent */
	entry->ended_wall_us = w->wall_us;
	entry->is_unmeasured = w->spool.has_unmeasured = true;
	if (!ran)
		attempt_recover_results(w, entry, outbox);
	spool_entry_set_reason(entry, END_REASON_NO_RESULT,
			       ran ? END_TEXT_LOST "when the keeper exited" : NULL);
	buffer_clear(&entry->assignment);
	output_server_notify(&w->output_server, entry->attempt);
	job_log_loss(w, entry,
		     ran ? "lost when the keeper exited" : "ended with no recorded exit status",
		     outbox);
	return true;
}

/* Returns whether it has changed. A response to an earlier ATTACH then no longer counts. */
static bool set_keeper_problem(struct worker *w, const char *problem)
{
	if (strncmp(w->keeper_problem, problem, sizeof(w->keeper_problem) - 1) == 0)
		return false;
	snprintf(w->keeper_problem, sizeof(w->keeper_problem), "%s", problem);
	session_inventory_changed(&w->session);
	session_detach(&w->session, w->now_us);
	return true;
}

static void handle_disconnect(struct worker *w, struct outbox *outbox)
{
	uint64_t delay_us = backoff_nth(BACKOFF_MIN_US, w->keeper_failures, BACKOFF_MAX_US);

	if (w->keeper_state == KEEPER_READY) {
		outbox_log(outbox, LOG_LEVEL_WARN, "keeper connection was lost: reconnecting");
		delay_us = KEEPER_EXIT_US;
	}
	w->output_server.keeper_notifies = w->output_server.keeper_takes_holds = false;
	w->keeper_state = KEEPER_DISCONNECTED;
	w->next_keeper_list_us = w->now_us + delay_us;
	w->keeper_failures++;
	w->has_keeper = false;
}

static void handle_unreachable(struct worker *w, const char *problem, struct outbox *outbox)
{
	handle_disconnect(w, outbox);
	if (set_keeper_problem(w, problem))
		outbox_log(outbox, LOG_LEVEL_WARN, "worker cannot ask its keeper: why=\"%s\"",
			   problem);
}

/* The oldest keepers name no release. */
static bool is_outdated(const char *release)
{
	return release[0] == '\0' || release_is_too_old(release);
}

static void handle_list_end(struct worker *w, const struct keeper_message *message,
			    struct outbox *outbox)
{
	w->keeper_is_outdated = is_outdated(message->list_end.release);
	w->isolation.launch_test = message->list_end.self_test;
	w->isolation.isolation_test = message->list_end.isolation_test;
	w->isolation.closed_gpus = message->list_end.closed_gpus;
	w->isolation.lacks_image_tools = message->list_end.capabilities & EXEC_NO_ISOLATED_IMAGE;
	const uint32_t capabilities = isolation_set_launcher(
		&w->isolation, &message->list_end.launcher_test, message->list_end.capabilities);
	const bool retested = update_self_test(w, outbox);
	const bool is_old = strcmp(message->list_end.release, WITAN_VERSION) != 0 &&
			    message->list_end.started_us < w->session.started_us;
	const bool has_changed =
		retested || w->capabilities != capabilities || w->keeper_is_old != is_old;
	bool lost = false;

	if (w->spool.torn_files > 0)
		outbox_log(outbox, LOG_LEVEL_WARN,
			   "spool was damaged: recovering job state from the keeper files=%u",
			   w->spool.torn_files);
	w->spool.torn_files = 0;
	w->output_server.keeper_notifies = !w->keeper_is_outdated;
	w->output_server.keeper_takes_holds = message->list_end.holds_output;
	w->keeper_state = KEEPER_READY;
	w->keeper_failures = 0;
	w->may_replace_keeper = false;
	if (set_keeper_problem(w, ""))
		outbox_log(outbox, LOG_LEVEL_INFO, "worker has a keeper again");
	w->has_keeper = true;
	w->keeper_is_old = is_old;
	w->keeper_sends_status = message->list_end.sends_status;
	if (!w->keeper_sends_status)
		w->keeper_status = (struct keeper_status){0};
	w->capabilities = capabilities;
	w->keeper_inherited = message->list_end.started_us < w->session.started_us;
	for (uint32_t i = 0; i < w->spool.count; i++) {
		struct spool_entry *entry = w->spool.entries[i];

		if (may_be_running(entry) && entry->custody == CUSTODY_UNKNOWN)
			lost = reconcile_unlisted(w, entry, message->list_end.started_us, outbox) ||
			       lost;
		if (entry->state == SPOOL_LOST)
			attempt_clear_workdir(entry, outbox);
	}
	tmpdirs_reconcile(w, outbox);
	if (w->session.lease_expires_us > message->list_end.lease_expires_us ||
	    w->held_terms.terms.extension_serial != 0 || w->session.own_lease_ms > 0)
		keeper_client_send_lease(w, outbox);
	if (lost || has_changed)
		attach_again(w);
	/* The next ATTACH informs the director, which applies on_lost to lost attempts. It needs no
	 * random delay, because other workers have no reason to attach now. */
	if (lost) {
		session_detach(&w->session, w->now_us);
		w->session.next_attach_us = w->now_us;
	}
	outbox_log(outbox, LOG_LEVEL_DEBUG,
		   "received the keeper's inventory: count=%u strays=%u pid=%d",
		   message->list_end.count, w->stray_count, (int)message->list_end.pid);
}

static void handle_refused(struct worker *w, struct spool_entry *entry,
			   const struct keeper_message *message, struct outbox *outbox)
{
	const bool no_workdir = message->refused.end_reason == END_REASON_NO_WORKDIR;
	const char *reason =
		end_reason_display_text(message->refused.end_reason, message->refused.reason);

	if (early_start_end(w, entry))
		return;
	spool_entry_move_custody(entry, CUSTODY_AGENT);
	if (message->refused.end_reason == END_REASON_NOT_HERE) {
		entry->code = REFUSAL_NOT_HERE;
		attempt_refuse_for(w, entry, END_REASON_NOT_HERE, reason, outbox);
		output_server_notify(&w->output_server, entry->attempt);
		return;
	}
	/* A later try may only find that the first has used the launch ticket. */
	if (entry->refusals == 0)
		snprintf(entry->first_refusal, sizeof(entry->first_refusal), "%s", reason);
	if (no_workdir || ++entry->refusals == REFUSALS_MAX) {
		entry->code = no_workdir ? REFUSAL_NO_WORKDIR : REFUSAL_WORKER_FAULT;
		attempt_refuse(w, entry, no_workdir ? reason : entry->first_refusal, outbox);
		return;
	}
	spool_entry_move(entry, SPOOL_ACCEPTED);
	entry->next_spawn_us = w->now_us + SPAWN_RETRY_US;
	outbox_log(outbox, LOG_LEVEL_WARN,
		   "keeper cannot start the job: retrying job=%s why=\"%s\"",
		   id_text(entry->attempt.job).s, reason);
}

static bool take_status(struct worker *w, struct bytes body, struct outbox *outbox)
{
	struct keeper_status status;

	if (keeper_status_decode(body, &status) != OK)
		return false;
	disk_space_handle_status(w, &status, outbox);
	w->keeper_status = status;
	return true;
}

static void handle_message(struct worker *w, struct bytes body, struct outbox *outbox)
{
	struct keeper_message message;
	struct spool_entry *entry;
	enum err err = keeper_message_decode(body, &message);

	if (err == ERR_VERSION &&
	    (reboot_handle_keeper_message(w, body, outbox) || take_status(w, body, outbox)))
		return;
	if (err != OK) {
		outbox_log(outbox, LOG_LEVEL_WARN,
			   "cannot decode a message from the keeper: ignoring it err=\"%s\"",
			   err_text(err));
		return;
	}
	/* The keeper is responding. Postpone the retry, which would discard the partial
	 * inventory. */
	if (w->keeper_state == KEEPER_LISTING)
		w->next_keeper_list_us = w->now_us + LIST_RETRY_US;
	if (w->keeper_state == KEEPER_READY &&
	    (message.type == KEEPER_RUNNING || message.type == KEEPER_LIST_END))
		return; /* response to a duplicate LIST; it may predate later spawns */
	switch (message.type) {
	case KEEPER_RUNNING:
		handle_running(w, &message, outbox);
		break;
	case KEEPER_EXITED:
		handle_exited(w, &message, outbox);
		break;
	case KEEPER_LIST_END:
		handle_list_end(w, &message, outbox);
		break;
	case KEEPER_UNREACHABLE:
		handle_unreachable(w, message.problem, outbox);
		break;
	case KEEPER_SPAWNED:
		entry = spool_find(&w->spool, message.attempt);
		if (entry != NULL && entry->state == SPOOL_STARTING)
			attempt_started(w, entry, message.running.pid,
					message.running.started_wall_us, outbox);
		if (entry != NULL)
			record_progress(w, entry, &message, outbox);
		break;
	case KEEPER_REFUSED:
		entry = spool_find(&w->spool, message.attempt);
		if (entry != NULL && entry->state == SPOOL_STARTING)
			handle_refused(w, entry, &message, outbox);
		break;
	case KEEPER_SESSION_REFUSED:
		record_session_refusal(w, message.refused.session, message.refused.reason);
		break;
	case KEEPER_OUTPUT:
		output_server_notify(&w->output_server, message.attempt);
		break;
	case KEEPER_TERMS_APPLIED:
		if (held_terms_confirm(&w->held_terms, message.lease.terms_from_us) &&
		    w->session.attached)
			w->session.next_lease_request_us = w->now_us;
		break;
	case KEEPER_TIMEOUT_ANSWER:
		entry = spool_find(&w->spool, message.attempt);
		if (entry != NULL && entry->timeout_serial == message.timeout_serial)
			answer_timeout(w, entry, message.is_too_late, outbox);
		break;
	case KEEPER_LIST:
	case KEEPER_LEASE:
	case KEEPER_SPAWN:
	case KEEPER_KILL:
	case KEEPER_TIMEOUT:
	case KEEPER_ACK:
	case KEEPER_FOLLOW:
	case KEEPER_HOLD:
	case KEEPER_PARTS:
		outbox_log(outbox, LOG_LEVEL_WARN,
			   "unexpected message type from the keeper: ignoring it");
		break;
	}
}

void keeper_client_handle_event(struct worker *w, const struct event *event, struct outbox *outbox)
{
	if (event->keeper.body.len > 0) {
		if (w->keeper_state != KEEPER_DISCONNECTED)
			handle_message(w, event->keeper.body, outbox);
		return;
	}
	if (event->keeper.up)
		return; /* our LIST opened this connection */
	if (w->keeper_state != KEEPER_DISCONNECTED)
		handle_disconnect(w, outbox);
}
