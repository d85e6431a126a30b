/* The reasons for ending or refusing an attempt that affect what happens to its job.
 *
 * Messages and spool files carry a reason as a string. Most are only displayed, but keepers and
 * nodes of version 0.1.0 compare the ones below, so those bytes are part of the wire and disk
 * formats and must never change. The message decoders convert the string to this enum once, and all
 * decisions use the enum. */
#pragma once

#include <stdbool.h>
#include <stddef.h>

/* These decide nothing, but sched/job/end_cause.c finds them in stored jobs. Do not reword. */
#define END_TEXT_TIMEOUT       "timeout"
#define END_TEXT_OUT_OF_MEMORY "killed: it needed more than " /* the limit follows */
#define END_TEXT_LOST          "lost " /* this and the next decide; see end_text_is_loss() */
#define END_TEXT_NO_STATUS     "the worker restarted with no recorded exit status"

/* From the keeper to the agent, which may be newer. Do not reword. */
#define END_TEXT_OUTPUT_LOST "job output is incomplete: the worker's disk is full"

/* From the director to the keeper; see end_text_interrupts_saving(). Do not reword. */
#define END_TEXT_CANCELLED "cancelled"
#define END_TEXT_ABORTED   "aborted"

/* How the reason begins if a job can no longer meet its dependencies. Do not reword. */
#define END_TEXT_PREREQUISITE         "prerequisite job "
#define END_TEXT_PREREQUISITE_GONE    "the result of prerequisite "
#define END_TEXT_PREREQUISITE_ELEMENT "the prerequisite's element "

bool end_text_is_unmet_dependency(const char *text);
bool end_text_is_out_of_memory(const char *text);
/* Whether a report's reason says that the attempt was stopped before its command started. */
bool end_text_is_unstarted(const char *text);
/* Whether a report's reason says that the worker does not know how the attempt ended. */
bool end_text_is_missing_result(const char *text);
/* That, or the worker killed it for a fault of the cluster. In both cases on_lost applies. */
bool end_text_is_loss(const char *text);
/* Whether a kill with this reason also stops an attempt whose command has ended by itself. */
bool end_text_interrupts_saving(const char *text);

/* The numeric values are never stored or sent. */
enum end_reason {
	/* No reason, or free text such as "timeout" or a system error. */
	END_REASON_OTHER,
	/* In the keeper's EXITED: killed because the lease expired. */
	END_REASON_LEASE_EXPIRED,
	/* In the keeper's EXITED: killed because the worker or its keeper was stopped. */
	END_REASON_WORKER_STOPPED,
	/* In the keeper's REFUSED: the workdir of the job's earlier steps is gone. */
	END_REASON_NO_WORKDIR,
	/* Sent by the director at a drain deadline and echoed in the REPORT. on_lost applies. */
	END_REASON_DRAINED,
	/* In the REPORT instead, if the attempt had not started. It is always requeued. */
	END_REASON_DRAINED_UNSTARTED,
	/* In the REPORT of an end with 125: there was no room to unpack the job's files, so the command
	 * has not started. Directors before 0.5.0 see an ordinary failure. */
	END_REASON_NO_ROOM,
};

/* Classify a received reason. Unknown text is END_REASON_OTHER. */
enum end_reason end_reason_decode(const char *text);
/* The static string to send for `reason`, which must not be END_REASON_OTHER. */
const char *end_reason_wire_text(enum end_reason reason);
/* Write the reason to report for an attempt that was killed with `kill_reason` before it started.
 * This turns END_REASON_DRAINED into END_REASON_DRAINED_UNSTARTED. Truncates to `size`. */
void end_reason_format_unstarted(char *out, size_t size, const char *kill_reason);

/* The text to show for a reason that the worker has acted on: a plain rewording, or `text` itself.
 * Only reasons that no version compares beyond the worker are reworded, so the result is safe to
 * spool and to send to the director. It must not be sent to a keeper. */
const char *end_reason_display_text(enum end_reason reason, const char *text);

/* Whether the worker treats the attempt as lost instead of reporting its exit status. */
bool end_reason_is_lost(enum end_reason reason);
/* Whether a drain ended the attempt, started or not. */
bool end_reason_is_drained(enum end_reason reason);
