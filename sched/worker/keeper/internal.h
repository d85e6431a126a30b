/* Private state of the keeper's core, and what its files call of each other. */
#pragma once

#include "sched/shared/proto/messages/keeper_protocol.h"
#include "sched/worker/keeper/keeper.h"

#define REASON_SIZE      128u
#define WITHDRAWN_REASON "its early start was withdrawn"

/* Slot states:
 *
 *    FREE --SPAWN--> STARTING --exec--> RUNNING --SIGTERM--> TERMINATING --SIGKILL--> KILLED
 *     ^                 | exec failed      | exited               | exited              | exited
 *     |                 v                  v                      v                     v
 *     +-----ACK------ ENDED <--------------+----------------------+---------------------+
 *
 * A spawn that is refused goes from STARTING straight back to FREE. An exit that leaves result files
 * unsaved leads to AWAITING_PACKER, and the packer runs as TERMINATING (packing.c). */
enum slot_state {
	SLOT_FREE,
	SLOT_STARTING,
	SLOT_RUNNING,
	SLOT_TERMINATING, /* SIGTERM was sent */
	SLOT_KILLED,      /* SIGKILL was sent */
	SLOT_AWAITING_PACKER,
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
	struct own_lease own_lease;
	int32_t pid;
	uint32_t kill_after_ms, min_grace_ms;
	uint64_t started_us;
	uint64_t run_deadline_us;   /* from the job's timeout; UINT64_MAX: none */
	uint64_t first_timeout_ms;  /* see struct moved_deadline */
	uint64_t kill_deadline_us;  /* when to send SIGKILL; KILLED: when it counts as stuck */
	uint64_t grace_until_us;    /* from the lease's terms, or 0 */
	uint64_t extended_until_us; /* likewise */
	bool kill_requested;        /* STARTING: kill it as soon as it has a pid */
	bool kill_force;
	bool command_ended;    /* by itself; its supervisor is still at work */
	bool is_saving;        /* TERMINATING, but without SIGTERM; see keeper_let_save() */
	bool is_packing;       /* `pid` is a packer, and `result` is the job's */
	bool is_hurried;       /* a packer gets little time, because somebody waits for the end */
	bool is_stuck;         /* KILLED, and past its deadline */
	bool reads_deadline;   /* a supervisor sends its warning, or is Slurm's */
	bool deadline_moved;   /* and has not been told yet */
	bool followed;         /* notify the agent when the output grows */
	uint64_t memory_limit; /* bytes; 0: unlimited */
	struct keeper_exit result; /* without its reason's text, because slots move */
	char reason[REASON_SIZE];
	char *unpacked_directory; /* owned; ENDED: as in struct keeper_exit, or NULL */
	struct owned_gaps gaps;   /* instead of those in `result` */
	struct buffer lost_out_tail, lost_err_tail; /* likewise */
};

struct keeper {
	uint64_t started_us;
	uint64_t now_us; /* of the latest step */
	int32_t pid;
	uint32_t capabilities;
	bool sends_status;
	struct self_test self_test;
	struct self_test isolation_test;
	struct closed_gpus closed_gpus;
	struct self_test guard_test;
	struct self_test launcher_test;
	uint64_t lease_expires_us; /* 0: no lease yet */
	uint32_t lease_ms;
	uint64_t renewed_us; /* when the last granted lease was requested; 0: no lease yet */
	/* No slot_deadline_us() is earlier. Whatever can advance a deadline must lower this. */
	uint64_t next_enforce_us;
	int32_t held_pid; /* the attempt that `hold` has just arrived for; 0: none */
	struct output_hold hold;
	bool any_deadline_moved;
	bool any_parts_arrived;
	bool any_newly_stuck;
	bool agent_connected;
	bool agent_wants_status;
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

static inline bool slot_is_starting(const struct slot *slot)
{
	return slot->state == SLOT_STARTING || slot->upload != UPLOAD_WHOLE;
}

static inline bool slot_needs_lease(const struct slot *slot)
{
	return slot->on_lost != ON_LOST_HOLD;
}

/* --- slot_table.c --- */
struct slot *slot_find(struct keeper *k, struct attempt attempt);
struct slot *slot_find_process(struct keeper *k, int32_t pid);
/* Return a cleared slot, or NULL if KEEPER_ATTEMPTS_MAX are in use. May move the slot array. */
struct slot *slot_allocate(struct keeper *k);
/* "" without cgroups. */
void slot_cgroup_path(const struct keeper *k, const struct slot *slot, char out[KEEPER_TEXT_MAX]);

/* --- termination.c --- */
/* `text` is NULL for the reason's own. */
void slot_set_reason(struct slot *slot, enum end_reason reason, const char *text);
void slot_set_reason_once(struct slot *slot, enum end_reason reason, const char *text);
uint64_t slot_grace_period_us(const struct slot *slot);
void slot_terminate(const struct keeper *k, struct slot *slot, enum end_reason reason,
		    const char *text, uint64_t kill_deadline_us, struct outbox *outbox);
void slot_kill_now(struct keeper *k, struct slot *slot, struct outbox *outbox);
/* Terminate an attempt in any state, unless it is an early start that lacks parts. */
void slot_request_kill(struct keeper *k, struct slot *slot, bool force, enum end_reason reason,
		       const char *text, uint64_t now_us, struct outbox *outbox);

/* --- deadlines.c --- */
/* Until when an attempt with this lease may start. */
uint64_t keeper_start_deadline_us(const struct keeper *k, struct own_lease lease);
uint64_t slot_lease_sigterm_us(const struct keeper *k, const struct slot *slot);
/* When the slot's next signal is due, or UINT64_MAX. */
uint64_t slot_deadline_us(const struct keeper *k, const struct slot *slot);
/* Call this when that may have become earlier. */
void slot_watch_deadline(struct keeper *k, const struct slot *slot);
/* The end of this timeout, counted from the slot's start, or UINT64_MAX. */
uint64_t slot_run_deadline_us(const struct slot *slot, uint64_t timeout_ms);
void slot_change_timeout(struct keeper *k, struct slot *slot, uint64_t timeout_ms);
void keeper_apply_terms(struct keeper *k, const struct lease_terms *terms, uint64_t from_us);
void keeper_enforce_deadlines(struct keeper *k, uint64_t now_us, struct outbox *outbox);

/* --- replies.c --- */
void keeper_send(struct keeper *k, const struct keeper_message *message, struct outbox *outbox);
/* `type` is KEEPER_SPAWNED or KEEPER_RUNNING. */
void keeper_send_pid(struct keeper *k, enum keeper_message_type type, const struct slot *slot,
		     struct outbox *outbox);
void keeper_send_exited(struct keeper *k, const struct slot *slot, struct outbox *outbox);
void keeper_send_refused(struct keeper *k, struct attempt attempt, enum end_reason reason,
			 const char *text, struct outbox *outbox);
void keeper_send_inventory(struct keeper *k, struct outbox *outbox);
/* Keep the gaps of an EVENT_EXITED. */
void slot_set_gaps(struct slot *slot, const struct event *event);
/* Hold the slot's result until it is acknowledged, and send it. `unpacked_directory` may be NULL. */
void slot_end(struct keeper *k, struct slot *slot, const char *unpacked_directory, uint64_t now_us,
	      struct outbox *outbox);
/* Free a slot that has no process, and refuse its SPAWN. */
void slot_refuse(struct keeper *k, struct slot *slot, enum end_reason reason, const char *text,
		 struct outbox *outbox);

/* --- early_start.c --- */
void keeper_handle_parts(struct keeper *k, const struct keeper_message *message);
void slot_withdraw_early_start(struct keeper *k, struct slot *slot, struct outbox *outbox);
/* The agent that was passing their parts has gone, or has lost its connection. */
void keeper_withdraw_early_starts(struct keeper *k, struct outbox *outbox);

/* --- spawn.c --- */
void keeper_handle_spawn(struct keeper *k, const struct keeper_message *message,
			 const struct event *event, struct outbox *outbox);
void keeper_handle_spawned(struct keeper *k, const struct event *event, struct outbox *outbox);
void keeper_handle_session_spawned(struct keeper *k, const struct event *event,
				   struct outbox *outbox);

/* --- packing.c --- */
void slot_await_packer(struct slot *slot);
/* For a KILL, or the keeper's shutdown. */
void slot_hurry_packer(struct keeper *k, struct slot *slot, bool force, enum end_reason reason,
		       uint64_t now_us);
void slot_packer_spawned(struct keeper *k, struct slot *slot, const struct event *event,
			 struct outbox *outbox);
void slot_packer_exited(struct keeper *k, struct slot *slot, const struct event *event,
			struct outbox *outbox);

/* --- result.c --- */
void keeper_handle_exited(struct keeper *k, const struct event *event, struct outbox *outbox);
