/* The keeper's messages to the agent. They are dropped while none is connected; the next one sends
 * LIST. */
#include "core/base/must.h"
#include "sched/worker/keeper/internal.h"

void keeper_send(struct keeper *k, const struct keeper_message *message, struct outbox *outbox)
{
	if (k->agent_connected)
		outbox_agent(outbox, OUTBOX_ENCODE(outbox, keeper_message_encode, message));
}

void keeper_send_exited(struct keeper *k, const struct slot *slot, struct outbox *outbox)
{
	struct keeper_message message = {
		.type = KEEPER_EXITED, .attempt = slot->attempt, .exited = slot->result};

	must(slot->state == SLOT_ENDED);
	message.exited.reason = slot->reason;
	message.exited.gaps = slot->gaps.value;
	message.exited.lost_out_tail = buffer_bytes(&slot->lost_out_tail);
	message.exited.lost_err_tail = buffer_bytes(&slot->lost_err_tail);
	if (slot->unpacked_directory != NULL)
		message.exited.unpacked_directory = bytes_str(slot->unpacked_directory);
	keeper_send(k, &message, outbox);
}

void keeper_send_pid(struct keeper *k, enum keeper_message_type type, const struct slot *slot,
		     struct outbox *outbox)
{
	const uint64_t lease_stop_us =
		slot_needs_lease(slot) ? slot_lease_sigterm_us(k, slot) : UINT64_MAX;

	keeper_send(
		k,
		&(struct keeper_message){
			.type = type,
			.attempt = slot->attempt,
			.running = {.pid = slot->pid,
				    .started_wall_us = slot->result.started_wall_us,
				    .command_ended = slot->command_ended,
				    .is_stuck = slot->is_stuck,
				    .own_lease = slot->own_lease,
				    .label = type == KEEPER_RUNNING ? slot->result.label
								    : (struct job_label){},
				    .lease_stop_us = type == KEEPER_RUNNING ? lease_stop_us : 0}},
		outbox);
}

void keeper_send_refused(struct keeper *k, struct attempt attempt, enum end_reason reason,
			 const char *text, struct outbox *outbox)
{
	keeper_send(k,
		    &(struct keeper_message){.type = KEEPER_REFUSED,
					     .attempt = attempt,
					     .refused = {.reason = text, .end_reason = reason}},
		    outbox);
}

/* A failed guard fails each kind of job that needs it, unless that has failed already. */
static void add_guard_failure(const struct self_test *guard_test, struct keeper_message *message)
{
	if (message->list_end.isolation_test.result != SELF_TEST_FAILED)
		message->list_end.isolation_test =
			self_test_of(SELF_TEST_FAILED, SELF_TEST_NO_ISOLATION, guard_test->detail);
	if (message->list_end.capabilities & EXEC_CAP_ACCOUNTS) {
		message->list_end.capabilities &= ~(uint32_t)EXEC_CAP_ACCOUNTS;
		message->list_end.launcher_test = *guard_test;
	}
}

static void send_list_end(struct keeper *k, struct outbox *outbox)
{
	struct keeper_message message = {.type = KEEPER_LIST_END,
					 .list_end = {.version = KEEPER_VERSION,
						      .release = WITAN_VERSION,
						      .started_us = k->started_us,
						      .lease_expires_us = k->lease_expires_us,
						      .count = keeper_attempt_count(k),
						      .pid = k->pid,
						      .starts_early = true,
						      .holds_output = true,
						      .sends_status = k->sends_status,
						      .capabilities = k->capabilities,
						      .closed_gpus = k->closed_gpus,
						      .self_test = k->self_test,
						      .launcher_test = k->launcher_test,
						      .isolation_test = k->isolation_test}};

	if (k->guard_test.result == SELF_TEST_FAILED)
		add_guard_failure(&k->guard_test, &message);
	keeper_send(k, &message, outbox);
}

void keeper_send_inventory(struct keeper *k, struct outbox *outbox)
{
	k->list_requested = false;
	for (uint32_t i = 0; i < k->slot_capacity; i++) {
		const struct slot *slot = &k->slots[i];

		if (slot->state == SLOT_ENDED)
			keeper_send_exited(k, slot, outbox);
		else if (slot->state != SLOT_FREE)
			keeper_send_pid(k, KEEPER_RUNNING, slot, outbox);
	}
	send_list_end(k, outbox);
}

void slot_set_gaps(struct slot *slot, const struct event *event)
{
	const struct output_gaps gaps = {.missing = event->exited.missing_outputs,
					 .is_incomplete = event->exited.has_incomplete_outputs,
					 .is_measured = event->exited.has_measured_outputs,
					 .unwritten = event->exited.unwritten_outputs};

	owned_gaps_assign(&slot->gaps, gaps);
	slot->result.cached_bytes = event->exited.cached_bytes;
}

void slot_end(struct keeper *k, struct slot *slot, const char *unpacked_directory, uint64_t now_us,
	      struct outbox *outbox)
{
	slot->state = SLOT_ENDED;
	if (unpacked_directory != NULL)
		slot->unpacked_directory = must_strdup(unpacked_directory);
	if (!k->agent_connected) /* keep this result for the full linger time */
		k->idle_since_us = now_us;
	keeper_send_exited(k, slot, outbox);
}

void slot_refuse(struct keeper *k, struct slot *slot, enum end_reason reason, const char *text,
		 struct outbox *outbox)
{
	owned_gaps_fini(&slot->gaps);
	slot->state = SLOT_FREE;
	slot->upload = UPLOAD_WHOLE;
	keeper_send_refused(k, slot->attempt, reason, text, outbox);
}
