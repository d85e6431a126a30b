/* The keeper's state machine. Invariant numbers refer to keeper.h. */
#include "sched/keeper/keeper.h"

#include <errno.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/wait.h>

#include "core/base/grow.h"
#include "core/base/minmax.h"
#include "core/base/must.h"
#include "core/base/text.h"
#include "sched/keeper/os_error.h"
#include "sched/keeper/session_argv.h"
#include "sched/proto/end_reason.h"
#include "sched/proto/exec_strings.h"
#include "sched/proto/keeper_protocol.h"

#define CODE_NOT_EXECUTED 126 /* 126, 127 and 128 + signal follow the shell's convention */
#define CODE_NOT_FOUND    127
#define CODE_SIGNALLED    128
#define CODE_OUTPUT_LOST  74 /* EX_IOERR */
#define REASON_SIZE       128u
#define SAVE_GRACE_US     UINT64_C(60000000) /* after kill_after; see keeper_let_save() */
#define INITIAL_CAPACITY  16u
#define WITHDRAWN_REASON  "its early start was withdrawn"
#define TIMEOUT_MAX_MS    (UINT64_MAX / 2000) /* longer timeouts could overflow and are ignored */

/* Slot states:
 *
 *    FREE --SPAWN--> STARTING --exec--> RUNNING --SIGTERM--> TERMINATING --SIGKILL--> KILLED
 *     ^                 | exec failed      | exited               | exited              | exited
 *     |                 v                  v                      v                     v
 *     +-----ACK------ ENDED <--------------+----------------------+---------------------+
 *
 * A spawn that is refused goes from STARTING straight back to FREE. */
enum slot_state {
	SLOT_FREE,
	SLOT_STARTING,
	SLOT_RUNNING,
	SLOT_TERMINATING, /* SIGTERM was sent */
	SLOT_KILLED,      /* SIGKILL was sent */
	SLOT_ENDED,
};

/* Until an early start has all its parts, the agent sees it as STARTING, and it has no deadline. */
enum upload_state {
	UPLOAD_WHOLE, /* or the attempt has none */
	UPLOAD_ARRIVING,
	UPLOAD_WITHDRAWN, /* the process is killed, or will be once it has a pid */
};

struct slot {
	struct attempt attempt;
	enum slot_state state;
	enum upload_state upload;
	uint32_t arrived_parts; /* 0 once they have been passed */
	enum on_lost on_lost;
	int32_t pid;
	uint32_t kill_after_ms, min_grace_ms;
	uint64_t started_us;
	uint64_t run_deadline_us;   /* from the job's timeout; UINT64_MAX: none */
	uint64_t first_timeout_ms;  /* see struct moved_deadline */
	uint64_t kill_deadline_us;  /* TERMINATING: when to send SIGKILL */
	uint64_t grace_until_us;    /* from the lease's terms, or 0 */
	uint64_t extended_until_us; /* likewise */
	bool kill_requested;        /* STARTING: kill it as soon as it has a pid */
	bool kill_force;
	bool command_ended;        /* by itself; its supervisor is still at work */
	bool is_saving;            /* TERMINATING, but without SIGTERM; see keeper_let_save() */
	bool reads_deadline;       /* a supervisor sends its warning, or is Slurm's */
	bool deadline_moved;       /* and has not been told yet */
	bool followed;             /* notify the agent when the output grows */
	uint64_t memory_limit;     /* bytes; 0: unlimited */
	struct keeper_exit result; /* without its reason, because slots move */
	char reason[REASON_SIZE];
};

struct keeper {
	uint64_t started_us;
	int32_t pid;
	uint32_t capabilities;
	bool starts_early;
	struct self_test self_test;
	struct self_test isolation_test;
	struct self_test launcher_test;
	uint64_t lease_expires_us; /* 0: no lease yet */
	uint32_t lease_ms;
	/* No slot_deadline_us() is earlier. Whatever can advance a deadline must lower this. */
	uint64_t next_enforce_us;
	bool any_deadline_moved;
	bool any_parts_arrived;
	bool agent_connected;
	/* LIST is answered once no slot is STARTING, because a spawn can still be refused. */
	bool list_requested;
	bool stopping;
	bool exited;            /* EFFECT_EXIT was emitted */
	uint64_t idle_since_us; /* start of the wait for an agent */
	uint32_t idle_timeout_ms;
	struct slot *slots;
	uint32_t slot_capacity;
	char cgroup[KEEPER_TEXT_MAX - 32];
};

struct keeper *keeper_open(const struct keeper_config *config)
{
	struct keeper *k = must_calloc(1, sizeof(*k));

	must(strlen(config->cgroup) < sizeof(k->cgroup));
	snprintf(k->cgroup, sizeof(k->cgroup), "%s", config->cgroup);
	k->started_us = config->now_us;
	k->pid = config->pid;
	k->capabilities = config->capabilities;
	k->starts_early = config->starts_early;
	k->self_test = config->self_test;
	k->isolation_test = config->isolation_test;
	k->idle_since_us = config->now_us;
	k->idle_timeout_ms = KEEPER_FIRST_AGENT_TIMEOUT_MS;
	return k;
}

void keeper_close(struct keeper *k)
{
	if (k == NULL)
		return;
	free(k->slots);
	free(k);
}

void keeper_set_launcher_status(struct keeper *k, uint32_t capabilities,
				const struct self_test *test)
{
	const uint32_t mask = EXEC_CAP_ACCOUNTS | EXEC_CAP_ROOT | EXEC_CAP_REBOOT;

	k->capabilities = (k->capabilities & ~mask) | (capabilities & mask);
	k->launcher_test = *test;
}

uint32_t keeper_attempt_count(const struct keeper *k)
{
	uint32_t count = 0;

	for (uint32_t i = 0; i < k->slot_capacity; i++)
		count += k->slots[i].state != SLOT_FREE;
	return count;
}

uint32_t keeper_running_count(const struct keeper *k)
{
	uint32_t count = 0;

	for (uint32_t i = 0; i < k->slot_capacity; i++)
		count += k->slots[i].state != SLOT_FREE && k->slots[i].state != SLOT_ENDED;
	return count;
}

static struct slot *find_slot(struct keeper *k, struct attempt attempt)
{
	for (uint32_t i = 0; i < k->slot_capacity; i++)
		if (k->slots[i].state != SLOT_FREE && attempt_equal(k->slots[i].attempt, attempt))
			return &k->slots[i];
	return NULL;
}

static bool is_starting(const struct slot *slot)
{
	return slot->state == SLOT_STARTING || slot->upload != UPLOAD_WHOLE;
}

static struct slot *find_process(struct keeper *k, int32_t pid)
{
	for (uint32_t i = 0; i < k->slot_capacity; i++)
		if (k->slots[i].pid == pid && k->slots[i].state >= SLOT_RUNNING &&
		    k->slots[i].state <= SLOT_KILLED)
			return &k->slots[i];
	return NULL;
}

/* Return a cleared slot, or NULL if KEEPER_ATTEMPTS_MAX are in use. May move the slot array. */
static struct slot *allocate_slot(struct keeper *k)
{
	uint32_t i = 0;

	while (i < k->slot_capacity && k->slots[i].state != SLOT_FREE)
		i++;
	if (i == KEEPER_ATTEMPTS_MAX)
		return NULL;
	if (i == k->slot_capacity) {
		k->slot_capacity = (uint32_t)grow_capacity(k->slot_capacity, i + 1,
							   INITIAL_CAPACITY, KEEPER_ATTEMPTS_MAX);
		k->slots = grow_resize(k->slots, k->slot_capacity, sizeof(*k->slots));
		memset(&k->slots[i], 0, (k->slot_capacity - i) * sizeof(*k->slots));
	}
	k->slots[i] = (struct slot){.run_deadline_us = UINT64_MAX};
	return &k->slots[i];
}

/* --- Messages to the agent. Dropped while none is connected; the next one sends LIST. --- */

static void send_to_agent(struct keeper *k, const struct keeper_message *message,
			  struct outbox *outbox)
{
	if (k->agent_connected)
		outbox_agent(outbox, OUTBOX_ENCODE(outbox, keeper_message_encode, message));
}

static void send_exited(struct keeper *k, const struct slot *slot, struct outbox *outbox)
{
	struct keeper_message message = {
		.type = KEEPER_EXITED, .attempt = slot->attempt, .exited = slot->result};

	must(slot->state == SLOT_ENDED);
	message.exited.reason = slot->reason;
	send_to_agent(k, &message, outbox);
}

static bool needs_lease(const struct slot *slot)
{
	return slot->on_lost != ON_LOST_HOLD;
}

static uint64_t lease_expiry_us(const struct keeper *k, const struct slot *slot)
{
	return max_u64(k->lease_expires_us, max_u64(slot->grace_until_us, slot->extended_until_us));
}

/* When to send SIGTERM so that the grace period ends as the lease expires. It is never sent more
 * than half a lease early. */
static uint64_t lease_sigterm_us(const struct keeper *k, const struct slot *slot)
{
	uint64_t half_lease_us = (uint64_t)k->lease_ms * 1000 / 2;
	uint64_t lead_us = min_u64((uint64_t)slot->kill_after_ms * 1000, half_lease_us);

	return lease_expiry_us(k, slot) > lead_us ? lease_expiry_us(k, slot) - lead_us : 0;
}

static void send_pid(struct keeper *k, enum keeper_message_type type, const struct slot *slot,
		     struct outbox *outbox)
{
	const uint64_t lease_stop_us = needs_lease(slot) ? lease_sigterm_us(k, slot) : UINT64_MAX;

	send_to_agent(
		k,
		&(struct keeper_message){
			.type = type,
			.attempt = slot->attempt,
			.running = {.pid = slot->pid,
				    .started_wall_us = slot->result.started_wall_us,
				    .command_ended = slot->command_ended,
				    .lease_stop_us = type == KEEPER_RUNNING ? lease_stop_us : 0}},
		outbox);
}

static void send_refused(struct keeper *k, struct attempt attempt, const char *reason,
			 struct outbox *outbox)
{
	send_to_agent(k,
		      &(struct keeper_message){.type = KEEPER_REFUSED,
					       .attempt = attempt,
					       .refused = {.reason = reason}},
		      outbox);
}

/* --- Termination --- */

static void slot_cgroup_path(const struct keeper *k, const struct slot *slot,
			     char out[KEEPER_TEXT_MAX])
{
	out[0] = '\0';
	if (k->cgroup[0] != '\0')
		snprintf(out, KEEPER_TEXT_MAX, "%s/slot-%u", k->cgroup,
			 (unsigned)(slot - k->slots));
}

static void send_signal(const struct keeper *k, const struct slot *slot, int signal,
			struct outbox *outbox)
{
	char cgroup[KEEPER_TEXT_MAX];

	must(slot->pid > 0);
	slot_cgroup_path(k, slot, cgroup);
	outbox_kill(outbox, slot->pid, signal, cgroup);
}

static void set_reason_once(struct slot *slot, const char *reason)
{
	if (slot->reason[0] == '\0')
		snprintf(slot->reason, sizeof(slot->reason), "%.*s", (int)sizeof(slot->reason) - 1,
			 reason);
}

static void kill_now(const struct keeper *k, struct slot *slot, struct outbox *outbox)
{
	must(slot->state == SLOT_RUNNING || slot->state == SLOT_TERMINATING);
	slot->state = SLOT_KILLED;
	send_signal(k, slot, SIGKILL, outbox);
}

static void terminate(const struct keeper *k, struct slot *slot, const char *reason,
		      uint64_t kill_deadline_us, struct outbox *outbox)
{
	must(slot->state == SLOT_RUNNING);
	set_reason_once(slot, reason);
	slot->state = SLOT_TERMINATING;
	slot->kill_deadline_us = kill_deadline_us;
	send_signal(k, slot, SIGTERM, outbox);
}

static uint64_t grace_period_us(const struct slot *slot)
{
	return max_u64(slot->kill_after_ms, slot->min_grace_ms) * 1000;
}

/* Takes back what keeper_let_save() has granted. */
static void interrupt_saving(const struct keeper *k, struct slot *slot, const char *reason,
			     uint64_t now_us, struct outbox *outbox)
{
	slot->is_saving = false;
	slot->reason[0] = '\0';
	set_reason_once(slot, reason);
	slot->kill_deadline_us = min_u64(slot->kill_deadline_us, now_us + grace_period_us(slot));
	send_signal(k, slot, SIGTERM, outbox);
}

static void withdraw_early_start(const struct keeper *k, struct slot *slot, struct outbox *outbox)
{
	slot->upload = UPLOAD_WITHDRAWN;
	if (slot->state == SLOT_RUNNING)
		kill_now(k, slot, outbox);
}

/* The agent that was passing their parts has gone, or has lost its connection. */
static void withdraw_early_starts(const struct keeper *k, struct outbox *outbox)
{
	for (uint32_t i = 0; i < k->slot_capacity; i++)
		if (k->slots[i].upload == UPLOAD_ARRIVING)
			withdraw_early_start(k, &k->slots[i], outbox);
}

/* Terminate an attempt in any state, on a KILL from the agent or at keeper shutdown. */
static void request_kill(struct keeper *k, struct slot *slot, bool force, const char *reason,
			 uint64_t now_us, struct outbox *outbox)
{
	if (slot->upload != UPLOAD_WHOLE) {
		withdraw_early_start(k, slot, outbox);
		return;
	}
	if (slot->state == SLOT_STARTING) {
		set_reason_once(slot, reason);
		slot->kill_requested = true;
		slot->kill_force |= force;
		return;
	}
	k->next_enforce_us = 0;
	if (slot->state == SLOT_RUNNING)
		terminate(k, slot, reason, now_us + grace_period_us(slot), outbox);
	else if (slot->state == SLOT_TERMINATING && slot->is_saving &&
		 end_text_interrupts_saving(reason))
		interrupt_saving(k, slot, reason, now_us, outbox);
	if (slot->state == SLOT_TERMINATING && force)
		kill_now(k, slot, outbox);
}

void keeper_report_command_end(struct keeper *k, int32_t pid, struct outbox *outbox)
{
	struct slot *slot = find_process(k, pid);

	if (slot == NULL)
		return;
	slot->command_ended = true;
	send_pid(k, KEEPER_SPAWNED, slot, outbox);
}

bool keeper_let_save(struct keeper *k, int32_t pid)
{
	struct slot *slot = find_process(k, pid);

	if (slot == NULL || slot->state != SLOT_TERMINATING ||
	    end_text_interrupts_saving(slot->reason))
		return false;
	uint64_t deadline_us = slot->kill_deadline_us + SAVE_GRACE_US;

	if (slot->run_deadline_us != UINT64_MAX)
		deadline_us = min_u64(deadline_us, slot->run_deadline_us + grace_period_us(slot));
	slot->kill_deadline_us = max_u64(slot->kill_deadline_us, deadline_us);
	slot->is_saving = true;
	return true;
}

/* When the slot's next signal is due, or UINT64_MAX. */
static uint64_t slot_deadline_us(const struct keeper *k, const struct slot *slot)
{
	uint64_t due_us = UINT64_MAX;

	if (slot->state == SLOT_RUNNING && !is_starting(slot)) {
		due_us = slot->run_deadline_us;
		if (needs_lease(slot))
			due_us = min_u64(due_us, lease_sigterm_us(k, slot));
	} else if (slot->state == SLOT_TERMINATING) {
		due_us = slot->kill_deadline_us;
		if (needs_lease(slot))
			due_us = min_u64(due_us, lease_expiry_us(k, slot));
	}
	return due_us;
}

static void watch_deadline(struct keeper *k, const struct slot *slot)
{
	k->next_enforce_us = min_u64(k->next_enforce_us, slot_deadline_us(k, slot));
}

static uint64_t run_deadline_us(const struct slot *slot, uint64_t timeout_ms)
{
	const bool is_limited = timeout_ms > 0 && timeout_ms < TIMEOUT_MAX_MS;

	return is_limited ? slot->started_us + timeout_ms * 1000 : UINT64_MAX;
}

static void change_timeout(struct keeper *k, struct slot *slot, uint64_t timeout_ms)
{
	const uint64_t deadline_us = run_deadline_us(slot, timeout_ms);

	if (slot->reads_deadline && deadline_us != slot->run_deadline_us)
		slot->deadline_moved = k->any_deadline_moved = true;
	slot->run_deadline_us = deadline_us;
	watch_deadline(k, slot);
}

bool keeper_take_moved_deadline(struct keeper *k, struct moved_deadline *out)
{
	for (uint32_t i = 0; k->any_deadline_moved && i < k->slot_capacity; i++) {
		struct slot *slot = &k->slots[i];

		/* A deadline that has passed stops the job in the same step. */
		if (!slot->deadline_moved ||
		    (slot->state != SLOT_RUNNING && slot->state != SLOT_TERMINATING))
			continue;
		slot->deadline_moved = false;
		*out = (struct moved_deadline){slot->pid, slot->run_deadline_us,
					       min_u64(slot->first_timeout_ms, TIMEOUT_MAX_MS)};
		return true;
	}
	k->any_deadline_moved = false;
	return false;
}

static void enforce_deadlines(struct keeper *k, uint64_t now_us, struct outbox *outbox)
{
	if (now_us < k->next_enforce_us)
		return;
	k->next_enforce_us = UINT64_MAX;
	for (uint32_t i = 0; i < k->slot_capacity; i++) {
		struct slot *slot = &k->slots[i];

		watch_deadline(k, slot); /* if it is due, the next step scans again */
		if (now_us < slot_deadline_us(k, slot))
			continue;
		if (slot->state == SLOT_RUNNING && now_us >= slot->run_deadline_us)
			terminate(k, slot, END_TEXT_TIMEOUT, now_us + grace_period_us(slot),
				  outbox);
		else if (slot->state == SLOT_RUNNING)
			terminate(k, slot, end_reason_wire_text(END_REASON_LEASE_EXPIRED),
				  lease_expiry_us(k, slot), outbox);
		if (slot->state == SLOT_TERMINATING && now_us >= slot_deadline_us(k, slot))
			kill_now(k, slot, outbox);
	}
}

/* --- Process start and exit --- */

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
	const char **helper_argv = session->kind ? session_argv(session, slot->pid, argv) : NULL;

	slot_cgroup_path(k, slot, cgroup);
	struct spawn_request request = {
		.token = (uint64_t)(slot - k->slots),
		.argv = helper_argv ? helper_argv : argv,
		.job = slot->attempt.job,
		.attempt = slot->attempt.number,
		.session = session->id,
		.joins_attempt = session_joins_attempt(session),
		.only_signals = session->kind == SESSION_SIGNAL,
		.env = env,
		.directory = message->spawn.directory,
		.user = message->spawn.user,
		.stdout_path = message->spawn.out_path,
		.stderr_path = message->spawn.err_path,
		.cgroup = cgroup,
		.max_output = message->spawn.max_output,
		.start_deadline_us = needs_lease(slot) ? k->lease_expires_us : UINT64_MAX,
		.create_workdir = message->spawn.create_workdir,
		.require_workdir = message->spawn.require_workdir,
		.memory = message->spawn.options.limits.memory,
		.cpu_percent = message->spawn.options.limits.cpu_percent,
		.processes = message->spawn.options.limits.processes,
		.is_early = message->spawn.is_early,
		.is_wrapped = exec_command_is_wrapped(&message->spawn.options),
		.uses_image_cache = exec_options_use_image_cache(&message->spawn.options),
		.has_image = message->spawn.options.image.reference[0],
		.reads_deadline = slot->reads_deadline && !session_joins_attempt(session),
		.launch_order = message->spawn.launch_order,
		.secrets = message->spawn.options.secrets,
		.files = encode_files(outbox_scratch(outbox), &message->spawn.options.files)};
	memcpy(request.isolated_owner, message->spawn.isolated_owner,
	       sizeof(request.isolated_owner));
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
	if (message->spawn.on_lost != ON_LOST_HOLD && now_us >= k->lease_expires_us)
		return "no lease";
	return exec_options_reject_reason(&message->spawn.options, k->capabilities);
}

static void handle_spawn(struct keeper *k, const struct keeper_message *message,
			 const struct event *event, struct outbox *outbox)
{
	struct slot *slot = find_slot(k, message->attempt);

	if (session_joins_attempt(&message->spawn.options.session)) {
		if (slot != NULL && slot->state == SLOT_RUNNING && !is_starting(slot))
			emit_spawn(k, slot, message, event->now_us, outbox);
		return;
	}
	if (slot != NULL) { /* duplicate: repeat the outcome (invariant 1) */
		if (slot->state == SLOT_ENDED)
			send_exited(k, slot, outbox);
		else if (!is_starting(slot))
			send_pid(k, KEEPER_SPAWNED, slot, outbox);
		return;
	}
	const char *refusal = request_refusal(k, message, event->now_us);

	if (refusal != NULL) {
		send_refused(k, message->attempt, refusal, outbox);
		return;
	}
	slot = allocate_slot(k);
	if (slot == NULL) {
		send_refused(k, message->attempt, "the keeper's job table is full", outbox);
		return;
	}
	slot->attempt = message->attempt;
	slot->state = SLOT_STARTING;
	slot->upload = message->spawn.is_early ? UPLOAD_ARRIVING : UPLOAD_WHOLE;
	slot->on_lost = message->spawn.on_lost;
	slot->kill_after_ms = message->spawn.kill_after_ms;
	slot->min_grace_ms = message->spawn.min_grace_ms;
	slot->result.started_wall_us = event->wall_us;
	slot->memory_limit = message->spawn.options.limits.memory;
	slot->started_us = event->now_us;
	/* Only Slurm jobs have a minimum grace period. A launch order hides their command. */
	slot->reads_deadline =
		message->spawn.options.supervision.warn_after_ms > 0 || slot->min_grace_ms > 0;
	slot->first_timeout_ms = message->spawn.is_timeout_changed ? message->spawn.first_timeout_ms
								   : message->spawn.timeout_ms;
	slot->run_deadline_us = run_deadline_us(slot, slot->first_timeout_ms);
	change_timeout(k, slot, message->spawn.timeout_ms);
	emit_spawn(k, slot, message, event->now_us, outbox);
}

/* If the spawn failed through no fault of the job, return the reason to refuse it with, so that it
 * can run elsewhere or start over. Otherwise return NULL. */
static const char *spawn_refusal(const struct event *event)
{
	int errnum = event->spawned.errnum;

	if (event->spawned.workdir_missing)
		return end_reason_wire_text(END_REASON_NO_WORKDIR);
	if (event->spawned.err == ERR_AUTH) /* the launcher refused */
		return event->spawned.reason;
	return event->spawned.err == ERR_IO && os_error_is_transient(errnum) ? strerror(errnum)
									     : NULL;
}

static void record_spawn_failure(struct slot *slot, const struct event *event)
{
	const char *prefix =
		event->spawned.err == ERR_IO ? "job setup failed" : "could not be executed";

	slot->state = SLOT_ENDED;
	slot->result.code =
		event->spawned.err == ERR_NOT_FOUND ? CODE_NOT_FOUND : CODE_NOT_EXECUTED;
	slot->result.ended_wall_us = event->wall_us;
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
static void handle_session_spawned(struct keeper *k, const struct event *event,
				   struct outbox *outbox)
{
	const char *reason =
		event->spawned.reason ? event->spawned.reason : event->spawned.failed_call;

	if (event->spawned.err == OK || event->spawned.errnum == EADDRINUSE) /* a repetition */
		return;
	send_to_agent(
		k,
		&(struct keeper_message){
			.type = KEEPER_SESSION_REFUSED,
			.refused = {.session = event->spawned.session,
				    .reason = reason ? reason : strerror(event->spawned.errnum)}},
		outbox);
}

static void refuse_slot(struct keeper *k, struct slot *slot, const char *reason,
			struct outbox *outbox)
{
	slot->state = SLOT_FREE;
	slot->upload = UPLOAD_WHOLE;
	send_refused(k, slot->attempt, reason, outbox);
}

static void handle_spawned(struct keeper *k, const struct event *event, struct outbox *outbox)
{
	must(event->spawned.token < k->slot_capacity);
	struct slot *slot = &k->slots[event->spawned.token];

	must(slot->state == SLOT_STARTING);
	const char *refusal = spawn_refusal(event);
	if (refusal == NULL && event->spawned.err != OK && slot->upload != UPLOAD_WHOLE)
		refusal = WITHDRAWN_REASON;
	if (refusal != NULL) {
		refuse_slot(k, slot, refusal, outbox);
		return;
	}
	if (event->spawned.err != OK) {
		record_spawn_failure(slot, event);
		send_exited(k, slot, outbox);
		return;
	}
	slot->pid = event->spawned.pid;
	slot->state = SLOT_RUNNING;
	if (slot->upload == UPLOAD_WITHDRAWN)
		kill_now(k, slot, outbox);
	if (slot->upload != UPLOAD_WHOLE) {
		k->any_parts_arrived |= slot->arrived_parts > 0;
		return;
	}
	k->any_deadline_moved |= slot->deadline_moved;
	watch_deadline(k, slot);
	send_pid(k, KEEPER_SPAWNED, slot, outbox);
	if (slot->kill_requested)
		request_kill(k, slot, slot->kill_force, slot->reason, event->now_us, outbox);
}

static void handle_parts(struct keeper *k, const struct keeper_message *message)
{
	struct slot *slot = find_slot(k, message->attempt);

	if (slot == NULL)
		return;
	slot->arrived_parts = message->part_count;
	k->any_parts_arrived = true;
}

/* The attempt starts now, and so does its timeout. */
static void complete_early_start(struct keeper *k, struct slot *slot, const struct event *event,
				 struct outbox *outbox)
{
	slot->upload = UPLOAD_WHOLE;
	if (slot->run_deadline_us != UINT64_MAX)
		slot->run_deadline_us += event->now_us - slot->started_us;
	slot->started_us = event->now_us;
	slot->result.started_wall_us = event->wall_us;
	watch_deadline(k, slot);
	send_pid(k, KEEPER_SPAWNED, slot, outbox);
}

void keeper_pass_parts(struct keeper *k, const struct event *event, keeper_part_passer *pass,
		       void *context, struct outbox *outbox)
{
	for (uint32_t i = 0; k->any_parts_arrived && i < k->slot_capacity; i++) {
		struct slot *slot = &k->slots[i];
		const uint32_t count = slot->arrived_parts;

		if (count == 0 || slot->upload != UPLOAD_ARRIVING || slot->state != SLOT_RUNNING)
			continue;
		const bool has_lease = !needs_lease(slot) || event->now_us < k->lease_expires_us;

		slot->arrived_parts = 0;
		if (!has_lease || !pass(context, slot->pid, count))
			withdraw_early_start(k, slot, outbox);
		else if (count == KEEPER_ALL_PARTS)
			complete_early_start(k, slot, event, outbox);
	}
	k->any_parts_arrived = false;
}

/* Under cgroup v1 a script can outlive the kill of its program, and exit with 0. */
static void record_oom_kill(struct slot *slot)
{
	snprintf(slot->reason, sizeof(slot->reason), END_TEXT_OUT_OF_MEMORY "%s of memory",
		 text_size(slot->memory_limit).s);
	if (slot->result.code == 0) {
		slot->result.signal = SIGKILL;
		slot->result.code = CODE_SIGNALLED + SIGKILL;
	}
}

/* A job whose output could not be stored has failed, even if it exited with 0. */
static void record_output_loss(struct slot *slot)
{
	snprintf(slot->reason, sizeof(slot->reason),
		 "job output is incomplete: the worker's disk is full");
	slot->result.code = slot->result.code != 0 ? slot->result.code : CODE_OUTPUT_LOST;
}

static void handle_exited(struct keeper *k, const struct event *event, struct outbox *outbox)
{
	const int status = event->exited.status;
	struct slot *slot = find_process(k, event->exited.pid);

	if (slot == NULL)
		return;
	if (slot->upload != UPLOAD_WHOLE) {
		refuse_slot(k, slot, WITHDRAWN_REASON, outbox);
		return;
	}
	if (slot->is_saving && slot->state == SLOT_TERMINATING)
		slot->reason[0] = '\0'; /* nothing has been stopped */
	slot->state = SLOT_ENDED;
	if (!k->agent_connected) /* keep this result for the full linger time */
		k->idle_since_us = event->now_us;
	if (event->exited.lost)
		set_reason_once(slot, end_reason_wire_text(END_REASON_WORKER_STOPPED));
	slot->result.signal = WIFSIGNALED(status) ? WTERMSIG(status) : 0;
	slot->result.code = slot->result.signal != 0 ? CODE_SIGNALLED + slot->result.signal
						     : WEXITSTATUS(status);
	/* Many programs exit with 0 on SIGTERM. That must not count as success. */
	if (slot->result.code == 0 && slot->reason[0] != '\0')
		slot->result.code = CODE_SIGNALLED + SIGTERM;
	slot->result.ended_wall_us = event->wall_us;
	slot->result.out_size = event->exited.out_size;
	slot->result.err_size = event->exited.err_size;
	slot->result.clean = event->exited.clean;
	slot->result.cpu_us = event->exited.cpu_us;
	slot->result.peak_memory = event->exited.peak_memory;
	/* These replace an earlier reason, but not one that lets the job run again. */
	const bool is_drained_or_lost = end_reason_decode(slot->reason) != END_REASON_OTHER;

	if (event->exited.output_lost && !is_drained_or_lost)
		record_output_loss(slot);
	if (event->exited.oom_killed && !is_drained_or_lost)
		record_oom_kill(slot);
	send_exited(k, slot, outbox);
}

static void send_output_notice(struct keeper *k, struct slot *slot, struct outbox *outbox)
{
	slot->followed = false;
	send_to_agent(k, &(struct keeper_message){.type = KEEPER_OUTPUT, .attempt = slot->attempt},
		      outbox);
}

static void handle_output(struct keeper *k, const struct event *event, struct outbox *outbox)
{
	struct slot *slot = find_process(k, event->exited.pid);

	if (slot == NULL)
		return;
	slot->result.out_size = event->exited.out_size;
	slot->result.err_size = event->exited.err_size;
	if (slot->followed)
		send_output_notice(k, slot, outbox);
}

/* --- Messages from the agent --- */

static void handle_follow(struct keeper *k, const struct keeper_message *message,
			  struct outbox *outbox)
{
	struct slot *slot = find_slot(k, message->attempt);

	if (slot == NULL || slot->state == SLOT_ENDED)
		return; /* EXITED wakes the readers anyway */
	slot->followed = true;
	if (slot->result.out_size > message->follow.out_size ||
	    slot->result.err_size > message->follow.err_size)
		send_output_notice(k, slot, outbox);
}

static void handle_timeout(struct keeper *k, const struct keeper_message *message,
			   struct outbox *outbox)
{
	struct slot *slot = find_slot(k, message->attempt);

	if (slot == NULL)
		return;
	const struct keeper_message answer = {.type = KEEPER_TIMEOUT_ANSWER,
					      .attempt = slot->attempt,
					      .timeout_serial = message->timeout_serial,
					      .is_too_late =
						      strcmp(slot->reason, END_TEXT_TIMEOUT) == 0};

	if (!answer.is_too_late)
		change_timeout(k, slot, message->timeout_ms);
	if (message->timeout_serial != 0)
		send_to_agent(k, &answer, outbox);
}

static bool any_starting(const struct keeper *k)
{
	for (uint32_t i = 0; i < k->slot_capacity; i++)
		if (is_starting(&k->slots[i]))
			return true;
	return false;
}

static void send_inventory(struct keeper *k, struct outbox *outbox)
{
	k->list_requested = false;
	for (uint32_t i = 0; i < k->slot_capacity; i++) {
		const struct slot *slot = &k->slots[i];

		if (slot->state == SLOT_ENDED)
			send_exited(k, slot, outbox);
		else if (slot->state != SLOT_FREE)
			send_pid(k, KEEPER_RUNNING, slot, outbox);
	}
	send_to_agent(k,
		      &(struct keeper_message){.type = KEEPER_LIST_END,
					       .list_end = {.version = KEEPER_VERSION,
							    .release = WITAN_VERSION,
							    .started_us = k->started_us,
							    .lease_expires_us = k->lease_expires_us,
							    .count = keeper_attempt_count(k),
							    .pid = k->pid,
							    .starts_early = k->starts_early,
							    .capabilities = k->capabilities,
							    .self_test = k->self_test,
							    .launcher_test = k->launcher_test,
							    .isolation_test = k->isolation_test}},
		      outbox);
}

static void apply_terms(struct keeper *k, const struct lease_terms *terms, uint64_t from_us)
{
	struct bytes graces = terms->graces;
	struct attempt_grace grace;

	if (terms->extension_serial != 0 && terms->extension_ms == 0)
		for (uint32_t i = 0; i < k->slot_capacity; i++)
			k->slots[i].extended_until_us = 0;
	while (attempt_graces_next(&graces, &grace)) {
		struct slot *slot = find_slot(k, grace.attempt);

		if (slot == NULL)
			continue;
		slot->grace_until_us =
			max_u64(slot->grace_until_us, from_us + grace.grace_ms * UINT64_C(1000));
		if (terms->extension_ms > 0)
			slot->extended_until_us = from_us + terms->extension_ms * UINT64_C(1000);
	}
}

static void handle_lease(struct keeper *k, const struct keeper_message *message,
			 struct outbox *outbox)
{
	if (message->lease.expires_us > k->lease_expires_us) { /* invariant 4 */
		k->lease_expires_us = message->lease.expires_us;
		k->lease_ms = message->lease.lease_ms;
	}
	k->next_enforce_us = 0;
	apply_terms(k, &message->lease.terms, message->lease.terms_from_us);
	if (message->lease.terms.extension_serial != 0)
		send_to_agent(k,
			      &(struct keeper_message){.type = KEEPER_TERMS_APPLIED,
						       .lease.terms_from_us =
							       message->lease.terms_from_us},
			      outbox);
}

static void handle_message(struct keeper *k, const struct event *event, struct outbox *outbox)
{
	struct keeper_message message;
	struct slot *slot;
	enum err err = keeper_message_decode(event->agent.body, &message);

	if (err != OK) {
		outbox_log(outbox, LOG_LEVEL_WARN,
			   "cannot decode a message from the agent: ignoring it err=%s",
			   err_text(err));
		return;
	}
	switch (message.type) {
	case KEEPER_LIST:
		k->list_requested = true;
		withdraw_early_starts(k, outbox);
		break;
	case KEEPER_LEASE:
		handle_lease(k, &message, outbox);
		break;
	case KEEPER_SPAWN:
		handle_spawn(k, &message, event, outbox);
		break;
	case KEEPER_PARTS:
		handle_parts(k, &message);
		break;
	case KEEPER_KILL:
		slot = find_slot(k, message.attempt);
		if (slot != NULL)
			request_kill(k, slot, message.kill.force, message.kill.reason,
				     event->now_us, outbox);
		break;
	case KEEPER_TIMEOUT:
		handle_timeout(k, &message, outbox);
		break;
	case KEEPER_ACK:
		slot = find_slot(k, message.attempt);
		if (slot != NULL && slot->state == SLOT_ENDED)
			slot->state = SLOT_FREE;
		break;
	case KEEPER_FOLLOW:
		handle_follow(k, &message, outbox);
		break;
	case KEEPER_RUNNING:
	case KEEPER_LIST_END:
	case KEEPER_SPAWNED:
	case KEEPER_REFUSED:
	case KEEPER_SESSION_REFUSED:
	case KEEPER_EXITED:
	case KEEPER_OUTPUT:
	case KEEPER_TERMS_APPLIED:
	case KEEPER_TIMEOUT_ANSWER:
	case KEEPER_UNREACHABLE:
		outbox_log(outbox, LOG_LEVEL_WARN,
			   "unexpected message type from the agent: ignoring it");
		break;
	}
}

static void handle_agent_event(struct keeper *k, const struct event *event, struct outbox *outbox)
{
	if (!event->agent.up) {
		k->agent_connected = false;
		k->list_requested = false;
		k->idle_since_us = event->now_us;
		k->idle_timeout_ms = KEEPER_LINGER_MS;
		withdraw_early_starts(k, outbox);
		return;
	}
	k->agent_connected = true;
	if (event->agent.body.len > 0)
		handle_message(k, event, outbox);
}

static void begin_shutdown(struct keeper *k, uint64_t now_us, struct outbox *outbox)
{
	if (!k->stopping)
		outbox_log(outbox, LOG_LEVEL_INFO, "keeper is stopping: running=%u",
			   keeper_running_count(k));
	k->stopping = true;
	for (uint32_t i = 0; i < k->slot_capacity; i++)
		if (k->slots[i].state != SLOT_FREE && k->slots[i].state != SLOT_ENDED)
			request_kill(k, &k->slots[i], false,
				     end_reason_wire_text(END_REASON_WORKER_STOPPED), now_us,
				     outbox);
}

/* The agent of a scheduler's own worker is away for the whole outage. */
static uint64_t linger_start_us(const struct keeper *k)
{
	uint64_t start_us = k->idle_since_us;

	for (uint32_t i = 0; i < k->slot_capacity; i++) {
		const struct slot *slot = &k->slots[i];

		if (slot->state == SLOT_ENDED)
			start_us = max_u64(start_us,
					   max_u64(slot->grace_until_us, slot->extended_until_us));
	}
	return start_us;
}

static uint64_t exit_deadline_us(const struct keeper *k)
{
	if ((k->agent_connected && !k->stopping) || k->exited || keeper_running_count(k) > 0)
		return UINT64_MAX;
	if (k->stopping)
		return keeper_attempt_count(k) == 0 || !k->agent_connected ? 0 : UINT64_MAX;
	if (keeper_attempt_count(k) == 0 && k->idle_timeout_ms == KEEPER_LINGER_MS)
		return 0;
	return linger_start_us(k) + (uint64_t)k->idle_timeout_ms * 1000;
}

void keeper_step(struct keeper *k, const struct event *event, struct outbox *outbox)
{
	if (event->kind == EVENT_AGENT)
		handle_agent_event(k, event, outbox);
	else if (event->kind == EVENT_SPAWNED && !id_is_none(event->spawned.session))
		handle_session_spawned(k, event, outbox);
	else if (event->kind == EVENT_SPAWNED)
		handle_spawned(k, event, outbox);
	else if (event->kind == EVENT_EXITED)
		handle_exited(k, event, outbox);
	else if (event->kind == EVENT_CHILD_OUTPUT)
		handle_output(k, event, outbox);
	else if (event->kind == EVENT_SIGNAL && event->signal == SIGNAL_STOP)
		begin_shutdown(k, event->now_us, outbox);
	enforce_deadlines(k, event->now_us, outbox);
	if (k->list_requested && !any_starting(k))
		send_inventory(k, outbox);
	if (event->now_us >= exit_deadline_us(k)) {
		k->exited = true;
		outbox_exit(outbox, 0);
	}
}

uint64_t keeper_deadline_us(const struct keeper *k)
{
	uint64_t deadline_us = exit_deadline_us(k);

	for (uint32_t i = 0; i < k->slot_capacity; i++)
		deadline_us = min_u64(deadline_us, slot_deadline_us(k, &k->slots[i]));
	return deadline_us;
}
