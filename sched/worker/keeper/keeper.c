/* Dispatches the keeper's events, and decides when it exits. Invariant numbers refer to keeper.h. */
#include "sched/worker/keeper/keeper.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "core/base/minmax.h"
#include "core/base/must.h"
#include "sched/shared/proto/end_reason.h"
#include "sched/worker/keeper/internal.h"

struct keeper *keeper_open(const struct keeper_config *config)
{
	struct keeper *k = must_calloc(1, sizeof(*k));

	must(strlen(config->cgroup) < sizeof(k->cgroup));
	snprintf(k->cgroup, sizeof(k->cgroup), "%s", config->cgroup);
	k->started_us = config->now_us;
	k->pid = config->pid;
	k->capabilities = config->capabilities;
	k->sends_status = config->sends_status;
	k->self_test = config->self_test;
	k->isolation_test = config->isolation_test;
	k->closed_gpus = config->closed_gpus;
	k->idle_since_us = config->now_us;
	k->idle_timeout_ms = KEEPER_FIRST_AGENT_TIMEOUT_MS;
	return k;
}

static void free_result(struct slot *slot)
{
	free(slot->unpacked_directory);
	slot->unpacked_directory = NULL;
	owned_gaps_fini(&slot->gaps);
	buffer_fini(&slot->lost_out_tail);
	buffer_fini(&slot->lost_err_tail);
}

void keeper_close(struct keeper *k)
{
	if (k == NULL)
		return;
	for (uint32_t i = 0; i < k->slot_capacity; i++)
		free_result(&k->slots[i]);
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

void keeper_set_guard_test(struct keeper *k, const struct self_test *test)
{
	k->guard_test = *test;
}

bool keeper_agent_wants_status(const struct keeper *k)
{
	return k->agent_wants_status;
}

static void send_output_notice(struct keeper *k, struct slot *slot, struct outbox *outbox)
{
	slot->followed = false;
	keeper_send(k, &(struct keeper_message){.type = KEEPER_OUTPUT, .attempt = slot->attempt},
		    outbox);
}

static void handle_output(struct keeper *k, const struct event *event, struct outbox *outbox)
{
	struct slot *slot = slot_find_process(k, event->exited.pid);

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
	struct slot *slot = slot_find(k, message->attempt);

	if (slot == NULL || slot->state == SLOT_ENDED)
		return; /* EXITED wakes the readers anyway */
	slot->followed = true;
	if (slot->result.out_size > message->follow.out_size ||
	    slot->result.err_size > message->follow.err_size)
		send_output_notice(k, slot, outbox);
}

static void handle_hold(struct keeper *k, const struct keeper_message *message)
{
	const struct slot *slot = slot_find(k, message->attempt);

	if (slot == NULL || slot->state == SLOT_ENDED)
		return;
	k->held_pid = slot->pid;
	k->hold = message->hold;
}

int32_t keeper_take_hold(struct keeper *k, struct output_hold *out)
{
	const int32_t pid = k->held_pid;

	*out = k->hold;
	k->held_pid = 0;
	return pid;
}

static void handle_timeout(struct keeper *k, const struct keeper_message *message,
			   struct outbox *outbox)
{
	struct slot *slot = slot_find(k, message->attempt);

	if (slot == NULL)
		return;
	const struct keeper_message answer = {.type = KEEPER_TIMEOUT_ANSWER,
					      .attempt = slot->attempt,
					      .timeout_serial = message->timeout_serial,
					      .is_too_late = slot->result.end_reason ==
							     END_REASON_TIMEOUT};

	if (!answer.is_too_late)
		slot_change_timeout(k, slot, message->timeout_ms);
	if (message->timeout_serial != 0)
		keeper_send(k, &answer, outbox);
}

static void handle_ack(struct keeper *k, const struct keeper_message *message)
{
	struct slot *slot = slot_find(k, message->attempt);

	if (slot == NULL || slot->state != SLOT_ENDED)
		return;
	free_result(slot);
	slot->state = SLOT_FREE;
}

static bool any_starting(const struct keeper *k)
{
	for (uint32_t i = 0; i < k->slot_capacity; i++)
		if (slot_is_starting(&k->slots[i]))
			return true;
	return false;
}

/* On a KILL from the agent, or at the keeper's shutdown. */
static void stop_attempt(struct keeper *k, struct slot *slot, bool force, enum end_reason reason,
			 const char *text, uint64_t now_us, struct outbox *outbox)
{
	if (slot->is_packing)
		slot_hurry_packer(k, slot, force, reason, now_us);
	else if (slot->upload == UPLOAD_WHOLE)
		slot_request_kill(k, slot, force, reason, text, now_us, outbox);
	else
		slot_withdraw_early_start(k, slot, outbox);
}

static void handle_lease(struct keeper *k, const struct keeper_message *message,
			 struct outbox *outbox)
{
	if (message->lease.expires_us > k->lease_expires_us) { /* invariant 4 */
		k->lease_expires_us = message->lease.expires_us;
		k->lease_ms = message->lease.lease_ms;
	}
	k->renewed_us = max_u64(k->renewed_us, message->lease.terms_from_us);
	k->next_enforce_us = 0;
	keeper_apply_terms(k, &message->lease.terms, message->lease.terms_from_us);
	if (message->lease.terms.extension_serial != 0)
		keeper_send(k,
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
		k->agent_wants_status = message.wants_status;
		keeper_withdraw_early_starts(k, outbox);
		break;
	case KEEPER_LEASE:
		handle_lease(k, &message, outbox);
		break;
	case KEEPER_SPAWN:
		keeper_handle_spawn(k, &message, event, outbox);
		break;
	case KEEPER_PARTS:
		keeper_handle_parts(k, &message);
		break;
	case KEEPER_KILL:
		slot = slot_find(k, message.attempt);
		if (slot != NULL)
			stop_attempt(k, slot, message.kill.force, message.kill.end_reason,
				     message.kill.reason, event->now_us, outbox);
		break;
	case KEEPER_TIMEOUT:
		handle_timeout(k, &message, outbox);
		break;
	case KEEPER_ACK:
		handle_ack(k, &message);
		break;
	case KEEPER_FOLLOW:
		handle_follow(k, &message, outbox);
		break;
	case KEEPER_HOLD:
		handle_hold(k, &message);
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
		k->agent_connected = k->agent_wants_status = false;
		k->list_requested = false;
		k->idle_since_us = event->now_us;
		k->idle_timeout_ms = KEEPER_LINGER_MS;
		keeper_withdraw_early_starts(k, outbox);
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
			stop_attempt(k, &k->slots[i], false, END_REASON_WORKER_STOPPED, NULL,
				     now_us, outbox);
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

static void report_stuck_attempts(struct keeper *k, struct outbox *outbox)
{
	k->any_newly_stuck = false;
	for (uint32_t i = 0; i < k->slot_capacity; i++)
		if (k->slots[i].state == SLOT_KILLED && k->slots[i].is_stuck)
			keeper_send_pid(k, KEEPER_SPAWNED, &k->slots[i], outbox);
}

void keeper_step(struct keeper *k, const struct event *event, struct outbox *outbox)
{
	k->now_us = event->now_us;
	if (event->kind == EVENT_AGENT)
		handle_agent_event(k, event, outbox);
	else if (event->kind == EVENT_SPAWNED && !id_is_none(event->spawned.session))
		keeper_handle_session_spawned(k, event, outbox);
	else if (event->kind == EVENT_SPAWNED)
		keeper_handle_spawned(k, event, outbox);
	else if (event->kind == EVENT_EXITED)
		keeper_handle_exited(k, event, outbox);
	else if (event->kind == EVENT_CHILD_OUTPUT)
		handle_output(k, event, outbox);
	else if (event->kind == EVENT_SIGNAL && event->signal == SIGNAL_STOP)
		begin_shutdown(k, event->now_us, outbox);
	keeper_enforce_deadlines(k, event->now_us, outbox);
	if (k->any_newly_stuck)
		report_stuck_attempts(k, outbox);
	if (k->list_requested && !any_starting(k))
		keeper_send_inventory(k, outbox);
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
