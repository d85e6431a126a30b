/* Turns the end of an attempt's process into its result. */
#include <signal.h>
#include <stdio.h>
#include <sys/wait.h>

#include "core/base/bytes_ops.h"
#include "core/base/text.h"
#include "core/proto/rpc.h"
#include "sched/shared/proto/end_reason.h"
#include "sched/worker/keeper/internal.h"

#define CODE_SIGNALLED   128 /* plus the signal, as in the shell */
#define CODE_OUTPUT_LOST 74  /* EX_IOERR */

void keeper_report_command_end(struct keeper *k, int32_t pid, struct outbox *outbox)
{
	struct slot *slot = slot_find_process(k, pid);

	if (slot == NULL)
		return;
	slot->command_ended = true;
	keeper_send_pid(k, KEEPER_SPAWNED, slot, outbox);
}

/* Under cgroup v1 a script can outlive the kill of its program, and exit with 0. */
static void record_memory_kill(struct slot *slot, const struct event *event)
{
	if (!event->exited.oom_killed) {
		slot_set_reason_once(slot, END_REASON_SHORTAGE,
				     "stopped: its worker ran out of memory");
	} else if (event->exited.is_short_of_memory && slot->memory_limit != 0) {
		slot->result.end_reason = END_REASON_OUT_OF_MEMORY;
		snprintf(slot->reason, sizeof(slot->reason),
			 END_TEXT_OUT_OF_MEMORY
			 "its worker's free memory, which is less than its --memory of %s",
			 text_size(slot->memory_limit).s);
	} else if (event->exited.is_short_of_memory) {
		slot_set_reason(slot, END_REASON_OUT_OF_MEMORY,
				END_TEXT_OUT_OF_MEMORY
				"its worker's free memory, and had reserved none with --memory");
	} else {
		slot->result.end_reason = END_REASON_OUT_OF_MEMORY;
		snprintf(slot->reason, sizeof(slot->reason), END_TEXT_OUT_OF_MEMORY "%s of memory",
			 text_size(slot->memory_limit).s);
	}
	if (slot->result.code == 0) {
		slot->result.signal = SIGKILL;
		slot->result.code = CODE_SIGNALLED + SIGKILL;
	}
}

/* A job whose output could not be stored has failed, even if it exited with 0. */
static void record_output_loss(struct slot *slot)
{
	slot_set_reason(slot, END_REASON_OUTPUT_LOST, NULL);
	slot->result.code = slot->result.code != 0 ? slot->result.code : CODE_OUTPUT_LOST;
}

static const char *describe_data_loss(const struct event *event)
{
	if (event->exited.data_loss == DATA_LOSS_INPUT)
		return "it could not be given all of its standard input; its stderr says why";
	if (event->exited.unpacked_directory)
		return "its result files could not be packed; its stderr says why";
	return "not all of its result files could be saved; its stderr says why";
}

static void keep_tail(struct buffer *kept, struct bytes tail)
{
	buffer_init(kept, OUTPUT_TAIL_MAX);
	buffer_must_append(kept, tail);
}

void keeper_handle_exited(struct keeper *k, const struct event *event, struct outbox *outbox)
{
	const int status = event->exited.status;
	struct slot *slot = slot_find_process(k, event->exited.pid);

	if (slot == NULL)
		return;
	if (slot->is_packing) {
		slot_packer_exited(k, slot, event, outbox);
		return;
	}
	if (slot->upload != UPLOAD_WHOLE && event->exited.awaits_packer) {
		slot->upload = UPLOAD_WITHDRAWN;
		slot_await_packer(slot);
		return;
	}
	if (slot->upload != UPLOAD_WHOLE) {
		slot_refuse(k, slot, END_REASON_OTHER, WITHDRAWN_REASON, outbox);
		return;
	}
	if (slot->is_saving && slot->state == SLOT_TERMINATING)
		slot_set_reason(slot, END_REASON_NONE, NULL); /* nothing has been stopped */
	if (event->exited.lost)
		slot_set_reason_once(slot, END_REASON_WORKER_STOPPED, NULL);
	if (event->exited.has_timed_out)
		slot_set_reason_once(slot, END_REASON_TIMEOUT, NULL);
	if (event->exited.is_unhealthy)
		slot_set_reason_once(slot, END_REASON_CHECK_FAILED, NULL);
	slot->result.signal = WIFSIGNALED(status) ? WTERMSIG(status) : 0;
	slot->result.code = slot->result.signal != 0 ? CODE_SIGNALLED + slot->result.signal
						     : WEXITSTATUS(status);
	/* Many programs exit with 0 on SIGTERM. That must not count as success. */
	if (slot->result.code == 0 && slot->result.end_reason != END_REASON_NONE)
		slot->result.code = CODE_SIGNALLED + SIGTERM;
	slot->result.ended_wall_us = event->wall_us;
	slot->result.out_size = event->exited.out_size;
	slot->result.err_size = event->exited.err_size;
	slot->result.stored_bytes =
		event->exited.out_size + event->exited.err_size - event->exited.dropped_bytes;
	keep_tail(&slot->lost_out_tail, event->exited.lost_out_tail);
	keep_tail(&slot->lost_err_tail, event->exited.lost_err_tail);
	slot->result.file_fault = event->exited.file_fault;
	slot->result.setup_failed = event->exited.setup_failed;
	slot_set_gaps(slot, event);
	slot->result.clean = event->exited.clean;
	slot->result.cpu_us = event->exited.cpu_us;
	slot->result.peak_memory = event->exited.peak_memory;
	/* These replace an earlier reason, but not one that lets the job run again. */
	const bool runs_again = end_reason_is_drained(slot->result.end_reason) ||
				end_reason_is_lost(slot->result.end_reason) ||
				slot->result.end_reason == END_REASON_SHORTAGE;
	const bool has_filled_disk = slot->result.end_reason == END_REASON_FILLED_DISK;

	if (event->exited.output_lost && !runs_again && !has_filled_disk)
		record_output_loss(slot);
	if ((event->exited.oom_killed || event->exited.is_short_of_memory) && !runs_again)
		record_memory_kill(slot, event);
	if (event->exited.data_loss != DATA_LOSS_NONE && slot->result.code == EXIT_RUN_FAILED)
		slot_set_reason_once(slot, END_REASON_DATA_LOSS, describe_data_loss(event));
	if (event->exited.awaits_packer)
		slot_await_packer(slot);
	else
		slot_end(k, slot, event->exited.unpacked_directory, event->now_us, outbox);
}
