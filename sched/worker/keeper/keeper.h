/* The keeper supervises job processes: it enforces timeouts and the lease, and holds each exit
 * status until the agent acknowledges it.
 *
 * This is the core and does no I/O. os/daemon.c drives it in a separate process, so that jobs, exit
 * statuses and lease enforcement survive the agent. The simulator drives it with simulated
 * processes.
 *
 * Invariants:
 *  1. An attempt is spawned at most once while it is in the table. Once spawned, it is removed
 *     only by an ACK after it has ended.
 *  2. An attempt with on_lost restart or fail starts only under a valid lease; the driver aborts
 *     a spawn that is still pending at expiry. It gets SIGTERM kill_after (at most half a lease)
 *     before expiry, and its process tree gets SIGKILL at expiry, with or without an agent.
 *     The lease's terms can postpone the expiry for single attempts.
 *  3. A result is repeated to every agent that asks, until one acknowledges it.
 *  4. No expiry moves backwards, except that an extension can be ended.
 *  5. An early start (sched/worker/README.md) counts as spawned once its last part is passed. If
 *     anything ends it before, its process is killed and reaped, and the SPAWN is refused.
 *  6. An attempt that has run its command ends only once its result files are packed, or are known
 *     to stay unpacked. */
#pragma once

#include <stdint.h>

#include "core/base/gpu_list.h"
#include "core/machine/event.h"
#include "core/machine/outbox.h"
#include "sched/shared/proto/end_reason.h"
#include "sched/shared/proto/exec/output_hold.h"
#include "sched/shared/proto/messages/self_test.h"

/* A killed process needs a while to give back much memory, but not this long. */
#define STUCK_AFTER_US (30 * SECOND_US)

/* How long a keeper with no agent and no running job stays alive: while it holds unacknowledged
 * results, and before its first agent connects. */
#define KEEPER_LINGER_MS              600000u
#define KEEPER_FIRST_AGENT_TIMEOUT_MS 10000u

#define CODE_NOT_EXECUTED             126 /* as in the shell */
#define CODE_NOT_FOUND                127

struct keeper_config {
	uint64_t now_us;
	int32_t pid;           /* the keeper's own, reported to the agent */
	uint32_t capabilities; /* EXEC_CAP_* bits */
	bool sends_status;     /* the driver sends KEEPER_STATUS */
	/* absolute parent of the slot-N cgroups; "": no cgroups */
	const char *cgroup;
	struct self_test self_test; /* if it failed, every SPAWN is refused */
	struct self_test isolation_test;
	struct closed_gpus closed_gpus;
};

struct keeper;

struct keeper *keeper_open(const struct keeper_config *config);
void keeper_close(struct keeper *k);
/* Process one event: AGENT, SPAWNED, EXITED, CHILD_OUTPUT, WAKE, or SIGNAL (STOP terminates all
 * jobs). Effects: AGENT, SPAWN (at most one per step), KILL, LOG, EXIT. */
void keeper_step(struct keeper *k, const struct event *event, struct outbox *outbox);
/* When the keeper next needs EVENT_WAKE, or UINT64_MAX. */
uint64_t keeper_deadline_us(const struct keeper *k);

/* The attempt's command has been held back for this long, which does not count as its time. The driver calls
 * it before the step with the spawn's EVENT_SPAWNED. */
void keeper_postpone_start(struct keeper *k, uint64_t token, uint64_t delay_us);

/* The attempt's command has ended by itself, but its supervisor is still saving or cleaning up. Tells
 * the agent. */
void keeper_report_command_end(struct keeper *k, int32_t pid, struct outbox *outbox);
/* Call this before a SIGTERM is sent to such an attempt. If it returns true, the signal must not be
 * sent. The attempt then ends with the command's own status. It gets more time, but its lease and its
 * timeout bring SIGKILL no later than otherwise. A cancel or an abort gets nothing of this, and takes
 * it back. */
bool keeper_let_save(struct keeper *k, int32_t pid);

/* The attempt's check keeps failing. Stops it as a timeout would, unless it is being stopped already. */
void keeper_stop_unhealthy(struct keeper *k, int32_t pid, uint64_t now_us, struct outbox *outbox);

/* Kill an attempt that the driver has found to harm the others. Call it after a step.
 * Returns false if it is the only attempt and is being stopped: it may be saving its checkpoint. */
bool keeper_evict(struct keeper *k, int32_t pid, enum end_reason reason, const char *text,
		  struct outbox *outbox);
bool keeper_agent_wants_status(const struct keeper *k);

struct moved_deadline {
	int32_t pid;
	uint64_t deadline_us;      /* UINT64_MAX: none */
	uint64_t first_timeout_ms; /* what the job's supervisors were told at its start; 0: none */
};

/* Take an attempt whose supervisors have to learn of a new timeout. Call it after each step until it
 * returns false, and tell them before the step's messages are sent to the agent. */
bool keeper_take_moved_deadline(struct keeper *k, struct moved_deadline *out);

/* Take the reader's hold that the last step has received. Returns its attempt's pid, or 0 if there is
 * none. */
int32_t keeper_take_hold(struct keeper *k, struct output_hold *out);

/* Pass the first `count` parts to an early start, as in KEEPER_PARTS. Returns false on failure. */
typedef bool keeper_part_passer(void *context, int32_t pid, uint32_t count);
/* Call after each step, with its event. */
void keeper_pass_parts(struct keeper *k, const struct event *event, keeper_part_passer *pass,
		       void *context, struct outbox *outbox);

/* Set what later inventories say about witan-launcher. */
void keeper_set_launcher_status(struct keeper *k, uint32_t capabilities,
				const struct self_test *test);
/* Whether it can keep isolated jobs, and the launcher's, from the node's credentials
 * (credential_guard.h). If it has failed, they are refused. */
void keeper_set_guard_test(struct keeper *k, const struct self_test *test);

/* The number of attempts that have not ended, and the total including unacknowledged results. */
uint32_t keeper_running_count(const struct keeper *k);
uint32_t keeper_attempt_count(const struct keeper *k);
