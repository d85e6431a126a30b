/* Starts an attempt's process, or says why it cannot start. */
#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "core/base/must.h"
#include "sched/shared/proto/end_reason.h"
#include "sched/shared/proto/exec/exec_strings.h"
#include "sched/shared/proto/exec/session_argv.h"
#include "sched/shared/proto/os_error.h"
#include "sched/worker/keeper/internal.h"

/* The result is valid until the next use of `scratch`. */
static struct bytes encode_files(struct buffer *scratch, const struct job_files *files)
{
	buffer_clear(scratch);
	struct pack p = pack_to(scratch);
	if (job_files_any(files))
		job_files_encode(&p, files);
	must(pack_err(&p) == OK);
	return buffer_bytes(scratch);
}

static void emit_spawn(struct keeper *k, const struct slot *slot,
		       const struct keeper_message *message, uint64_t now_us, struct outbox *outbox)
{
	char cgroup[KEEPER_TEXT_MAX];
	const char **argv =
		exec_command_decode(message->spawn.argv, &message->spawn.options, now_us);
	const char **env = exec_strings_decode(message->spawn.env, 0);
	const struct session_spec *session = &message->spawn.options.session;
	const char **helper_argv =
		session_wraps_command(session) ? session_argv(session, slot->pid, argv) : NULL;

	slot_cgroup_path(k, slot, cgroup);
	struct spawn_request request = {
		.token = (uint64_t)(slot - k->slots),
		.argv = helper_argv ? helper_argv : argv,
		.job = slot->attempt.job,
		.step = slot->attempt.step,
		.attempt = slot->attempt.number,
		.session = session->id,
		.joins_attempt = session_joins_attempt(session),
		.only_signals = session->kind == SESSION_SIGNAL,
		.withholds_input = message->spawn.options.withholds_input,
		.here = message->spawn.options.here,
		.env = env,
		.directory = message->spawn.directory,
		.user = message->spawn.user,
		.stdout_path = message->spawn.out_path,
		.stderr_path = message->spawn.err_path,
		.cgroup = cgroup,
		.max_output = message->spawn.max_output,
		.output_is_log = message->spawn.own_lease.is_always,
		.spool_max = message->spawn.spool_max,
		.runs_once = slot->on_lost != ON_LOST_RESTART || message->spawn.fails_in_shortage,
		.start_deadline_us = slot_needs_lease(slot)
					     ? keeper_start_deadline_us(k, slot->own_lease)
					     : UINT64_MAX,
		.create_workdir = message->spawn.create_workdir,
		.require_workdir = message->spawn.require_workdir,
		.memory = message->spawn.options.limits.memory,
		.cpu_percent = message->spawn.options.limits.cpu_percent,
		.processes = message->spawn.options.limits.processes,
		.is_early = message->spawn.is_early,
		.saves_results = message->spawn.options.files.download.len > 0 &&
				 !session_joins_attempt(session),
		.is_wrapped = exec_command_is_wrapped(&message->spawn.options),
		.uses_image_cache = exec_options_use_image_cache(&message->spawn.options),
		.has_image = message->spawn.options.image.reference[0],
		.reads_deadline = slot->reads_deadline && !session_joins_attempt(session),
		.launch_order = message->spawn.launch_order,
		.secrets = message->spawn.options.secrets,
		.files = encode_files(outbox_scratch(outbox), &message->spawn.options.files)};
	memcpy(request.isolated_owner, message->spawn.isolated_owner,
	       sizeof(request.isolated_owner));
	memcpy(request.cache_name, message->spawn.cache.s, sizeof(request.cache_name));
	request.tmpdir_key = message->spawn.tmpdir_key;
	request.denied_gpus = message->spawn.denied_gpus;
	outbox_spawn(outbox, &request);
	free(helper_argv);
	free(argv);
	free(env);
}

static const char *request_refusal(const struct keeper *k, const struct keeper_message *message,
				   uint64_t now_us)
{
	if (k->stopping)
		return "the keeper is stopping";
	if (k->self_test.result == SELF_TEST_FAILED)
		return k->self_test.detail;
	if (k->guard_test.result == SELF_TEST_FAILED &&
	    (message->spawn.isolated_owner[0] != '\0' || message->spawn.launch_order.len > 0))
		return "the job could get this node's DynamoDB credentials";
	if (message->spawn.on_lost != ON_LOST_HOLD &&
	    now_us >= keeper_start_deadline_us(k, message->spawn.own_lease))
		return "no lease";
	return exec_options_reject_reason(&message->spawn.options, k->capabilities);
}

void keeper_handle_spawn(struct keeper *k, const struct keeper_message *message,
			 const struct event *event, struct outbox *outbox)
{
	struct slot *slot = slot_find(k, message->attempt);

	if (session_joins_attempt(&message->spawn.options.session)) {
		if (slot != NULL && slot->state == SLOT_RUNNING && !slot_is_starting(slot))
			emit_spawn(k, slot, message, event->now_us, outbox);
		return;
	}
	if (slot != NULL) { /* duplicate: repeat the outcome (invariant 1) */
		if (slot->state == SLOT_ENDED)
			keeper_send_exited(k, slot, outbox);
		else if (!slot_is_starting(slot))
			keeper_send_pid(k, KEEPER_SPAWNED, slot, outbox);
		return;
	}
	const char *refusal = request_refusal(k, message, event->now_us);

	if (refusal != NULL) {
		keeper_send_refused(k, message->attempt, END_REASON_OTHER, refusal, outbox);
		return;
	}
	slot = slot_allocate(k);
	if (slot == NULL) {
		keeper_send_refused(k, message->attempt, END_REASON_OTHER,
				    "the keeper's job table is full", outbox);
		return;
	}
	slot->attempt = message->attempt;
	slot->state = SLOT_STARTING;
	slot->upload = message->spawn.is_early ? UPLOAD_ARRIVING : UPLOAD_WHOLE;
	slot->on_lost = message->spawn.on_lost;
	slot->own_lease = message->spawn.own_lease;
	slot->kill_after_ms = message->spawn.kill_after_ms;
	slot->min_grace_ms = message->spawn.min_grace_ms;
	slot->result.started_wall_us = event->wall_us;
	slot->result.label = message->spawn.label;
	slot->memory_limit = message->spawn.options.limits.memory;
	slot->started_us = event->now_us;
	/* Only Slurm jobs have a minimum grace period. A launch order hides their command. */
	slot->reads_deadline =
		message->spawn.options.supervision.warn_after_ms > 0 || slot->min_grace_ms > 0;
	slot->first_timeout_ms = message->spawn.is_timeout_changed ? message->spawn.first_timeout_ms
								   : message->spawn.timeout_ms;
	slot->run_deadline_us = slot_run_deadline_us(slot, slot->first_timeout_ms);
	slot_change_timeout(k, slot, message->spawn.timeout_ms);
	emit_spawn(k, slot, message, event->now_us, outbox);
}

/* If the spawn failed through no fault of the job, return the reason to refuse it with, so that it
 * can run elsewhere or start over. Otherwise return NULL. */
static const char *spawn_refusal(const struct event *event)
{
	int errnum = event->spawned.errnum;

	if (event->spawned.workdir_missing)
		return end_reason_wire_text(END_REASON_NO_WORKDIR);
	if (event->spawned.err ==
	    ERR_AUTH) /* the launcher or the keeper refused, or `is_not_here` */
		return event->spawned.reason;
	return event->spawned.err == ERR_IO && os_error_is_transient(errnum) ? strerror(errnum)
									     : NULL;
}

static enum end_reason refusal_reason(const struct event *event)
{
	if (event->spawned.workdir_missing)
		return END_REASON_NO_WORKDIR;
	return event->spawned.is_not_here ? END_REASON_NOT_HERE : END_REASON_OTHER;
}

static void record_spawn_failure(struct slot *slot, const struct event *event)
{
	const char *prefix =
		event->spawned.err == ERR_IO ? "job setup failed" : "could not be executed";

	slot->state = SLOT_ENDED;
	slot->result.code =
		event->spawned.err == ERR_NOT_FOUND ? CODE_NOT_FOUND : CODE_NOT_EXECUTED;
	slot->result.ended_wall_us = event->wall_us;
	slot->result.err_size = event->spawned.err_size;
	slot->result.end_reason = END_REASON_OTHER;
	slot->result.setup_failed = event->spawned.err == ERR_IO;
	if (event->spawned.reason != NULL)
		snprintf(slot->reason, sizeof(slot->reason), "%s", event->spawned.reason);
	else if (event->spawned.err == ERR_IO && event->spawned.failed_call != NULL)
		snprintf(slot->reason, sizeof(slot->reason), "%s: %s", prefix,
			 event->spawned.failed_call);
	else
		snprintf(slot->reason, sizeof(slot->reason), "%s: %s", prefix,
			 strerror(event->spawned.errnum));
}

/* A session's helper has no slot. It counts as one of its attempt's processes. */
void keeper_handle_session_spawned(struct keeper *k, const struct event *event,
				   struct outbox *outbox)
{
	const char *reason =
		event->spawned.reason ? event->spawned.reason : event->spawned.failed_call;

	if (event->spawned.err == OK || event->spawned.errnum == EADDRINUSE) /* a repetition */
		return;
	keeper_send(
		k,
		&(struct keeper_message){
			.type = KEEPER_SESSION_REFUSED,
			.refused = {.session = event->spawned.session,
				    .reason = reason ? reason : strerror(event->spawned.errnum)}},
		outbox);
}

void keeper_handle_spawned(struct keeper *k, const struct event *event, struct outbox *outbox)
{
	must(event->spawned.token < k->slot_capacity);
	struct slot *slot = &k->slots[event->spawned.token];

	if (slot->state == SLOT_AWAITING_PACKER) {
		slot_packer_spawned(k, slot, event, outbox);
		return;
	}
	must(slot->state == SLOT_STARTING);
	const char *refusal = spawn_refusal(event);
	if (refusal == NULL && event->spawned.err != OK && slot->upload != UPLOAD_WHOLE)
		refusal = WITHDRAWN_REASON;
	if (refusal != NULL) {
		slot_refuse(k, slot, refusal_reason(event), refusal, outbox);
		return;
	}
	if (event->spawned.err != OK) {
		record_spawn_failure(slot, event);
		keeper_send_exited(k, slot, outbox);
		return;
	}
	slot->pid = event->spawned.pid;
	slot->state = SLOT_RUNNING;
	if (slot->upload == UPLOAD_WITHDRAWN)
		slot_kill_now(k, slot, outbox);
	if (slot->upload != UPLOAD_WHOLE) {
		k->any_parts_arrived |= slot->arrived_parts > 0;
		return;
	}
	k->any_deadline_moved |= slot->deadline_moved;
	slot_watch_deadline(k, slot);
	keeper_send_pid(k, KEEPER_SPAWNED, slot, outbox);
	if (slot->kill_requested)
		slot_request_kill(k, slot, slot->kill_force, slot->result.end_reason, slot->reason,
				  event->now_us, outbox);
}
