/* What the director knows about an entry's attempt beyond the job's record: how far the assignment
 * has got, and what came first, the command's end or a preemption. Neither is stored, so both are
 * reset for each attempt and on each new director. attempt_state.c lists the allowed transitions. */
#pragma once

struct job;
struct worker_entry;
struct job_entry;

enum delivery {
	/* The worker may or may not have it. Also the state of an entry that is not assigned. */
	DELIVERY_UNCONFIRMED,
	/* This director committed it while the worker was away, and has not sent it. */
	DELIVERY_UNDELIVERED,
	/* It waits for a slot, and no worker or client knows of it (control/workers/preassign.h). */
	DELIVERY_PREASSIGNED,
	/* Likewise, but they may know its attempt number, which thus cannot be used again. */
	DELIVERY_WITHHELD,
	/* The worker has confirmed it to this director. */
	DELIVERY_ACKNOWLEDGED,
	/* Likewise, and this task has its image, and waits for the other tasks' pulls. */
	DELIVERY_PULLED,
};

enum ending {
	ENDING_NONE,
	/* The worker reported the command's end before this director asked it to stop. */
	ENDING_COMMAND_ENDED,
	ENDING_PREEMPTED,
	ENDING_PREEMPTED_LATE, /* after ENDING_COMMAND_ENDED */
};

/* These assert that the transition is allowed. The first also keeps the worker's `preassigned`. */
void delivery_move(struct job_entry *entry, enum delivery next);
void ending_move(struct job_entry *entry, enum ending next);
/* The worker's report or inventory has the attempt. */
void delivery_acknowledge(struct job_entry *entry);

/* The assignment waits for a slot, in either state. */
bool job_entry_is_preassigned(const struct job_entry *entry);
bool job_entry_is_acknowledged(const struct job_entry *entry);
bool job_entry_command_has_ended(const struct job_entry *entry);
bool job_entry_is_preempted(const struct job_entry *entry);

/* For the job index. Call before the entry takes the attempt and the state of `job`. Returns whether
 * the same attempt stays assigned. */
bool attempt_state_follow_record(struct job_entry *entry, const struct job *job);
/* Call before the entry gives up its slot. */
void attempt_state_release_slot(struct job_entry *entry);
/* Another director may have sent the assignment since; the worker's inventory will show that. */
void attempt_state_forget_delivery(struct job_entry *entry);
/* Forget the pre-assigned jobs of a worker, once the index has freed them all. */
void delivery_reset_worker(struct worker_entry *worker);
