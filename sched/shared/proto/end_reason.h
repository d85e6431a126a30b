/* Why an attempt or a job ended or was refused, if its command's exit status does not say it all.
 *
 * Whoever decides the end sets the reason, and it travels beside a text for people. All decisions
 * use the reason. The texts that released_texts.c recognizes must not change. */
#pragma once

#include <stddef.h>

/* The numbers are sent and stored. */
enum end_reason {
	END_REASON_NONE,  /* the command has ended by itself, and the text is empty */
	END_REASON_OTHER, /* only the text says more */

	/* Decided by the keeper. */
	END_REASON_TIMEOUT,
	END_REASON_OUT_OF_MEMORY,
	END_REASON_OUTPUT_LOST, /* the disk had no room for the job's output */
	END_REASON_LEASE_EXPIRED,
	END_REASON_WORKER_STOPPED, /* or its keeper; the agent decides this too */
	END_REASON_NO_WORKDIR,     /* a refusal: the workdir of the job's earlier steps is gone */

	/* Decided by the agent. */
	END_REASON_NO_RESULT,         /* it does not know how the attempt ended */
	END_REASON_UNSTARTED,         /* it was stopped before its command started */
	END_REASON_DRAINED_UNSTARTED, /* likewise, by a drain; it is always requeued */
	/* With code 125: the command has not started, for lack of room to unpack its files. */
	END_REASON_NO_ROOM,
	END_REASON_PROLOG_FAILED, /* a refusal */

	/* Decided by the director, and echoed in the report. */
	END_REASON_DRAINED,
	END_REASON_CANCELLED,
	END_REASON_ABORTED,
	END_REASON_PREEMPTED,
	END_REASON_TASK_FAILED, /* another task of its job */
	END_REASON_STRAY,       /* it is not assigned to this worker */

	/* Only of a job: it has been cancelled, or stays pending for ever. */
	END_REASON_UNMET_DEPENDENCY,
	END_REASON_UNMET_ELEMENT, /* the dependency is on the corresponding element of an array */

	/* Decided by the agent. It has the text of a drain, so it must come after that. */
	END_REASON_LEFT, /* its worker is leaving the cluster */

	/* Decided by the keeper. */
	END_REASON_FILLED_DISK, /* it has taken the room that other jobs need */

	/* Only of a job, whose commands have succeeded; see sched/shared/job/output_verdict.h. */
	END_REASON_MISSING_OUTPUT,

	/* Decided by the keeper: memory or a disk ran out, but not through this job alone. */
	END_REASON_SHORTAGE,
	/* With code 125: its supervisor could not pass on its input, or save its result files. */
	END_REASON_DATA_LOSS,
	END_REASON_CHECK_FAILED, /* see sched/shared/proto/exec/check_rule.h */
	END_REASON_NOT_HERE,     /* a refusal: it is not the directory or the user of `--here` */

	END_REASON_COUNT,
};

/* What a supervisor tells the keeper about END_REASON_DATA_LOSS. The numbers must not change. */
enum data_loss {
	DATA_LOSS_NONE,
	DATA_LOSS_INPUT,
	DATA_LOSS_RESULTS,
};

/* A decoder accepts numbers below this, since a later release may add reasons. */
#define END_REASON_LIMIT 256u

/* How the texts of some reasons begin. */
#define END_TEXT_OUT_OF_MEMORY "killed: it needed more than " /* the limit follows */
#define END_TEXT_LOST          "lost "
/* And end. */
#define END_TEXT_UNSTARTED " before it began"

/* The static text to send with `reason`, or NULL if its sender composes one. */
const char *end_reason_wire_text(enum end_reason reason);
/* The text to show for a reason that the worker has acted on: a plain rewording, or `text` itself.
 * The result is safe to spool and to send to the director. It must not be sent to a keeper. */
const char *end_reason_display_text(enum end_reason reason, const char *text);

/* Whether nothing has stopped the attempt from outside, so that it counts by its exit status. */
static inline bool end_reason_is_own_exit(enum end_reason reason)
{
	return reason == END_REASON_NONE || reason == END_REASON_DATA_LOSS;
}

/* Whether the attempt has no exit status that counts, through a fault of the cluster. */
bool end_reason_is_lost(enum end_reason reason);
/* Whether a drain or a leave ended the attempt, started or not. */
bool end_reason_is_drained(enum end_reason reason);
bool end_reason_is_unstarted(enum end_reason reason);
bool end_reason_is_unmet_dependency(enum end_reason reason);
/* Whether a kill for this reason also stops an attempt whose command has ended by itself. Only what
 * a user has asked for does. */
bool end_reason_interrupts_saving(enum end_reason reason);
