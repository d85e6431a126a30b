/* Runs the worker's prolog before each attempt, and its epilog afterwards.
 *
 * witan-fetch runs them, or asks the launcher to if they run as root (HOOK in core/proto/fetch.h).
 * The keeper takes no part, so its version does not matter.
 *
 *   hooks/JOB-STEP-NUMBER/record    synced before the prolog, and removed after the epilog
 *                         passed    written after the prolog, and before the attempt starts
 *                         lock      held by the processes of a hook
 *
 * Rules:
 *  1. An attempt starts only once its prolog has succeeded.
 *  2. Every prolog is followed by an epilog that succeeds, whichever process crashes. It runs when
 *     the attempt has no processes. The result does not wait for it, and so cannot be lost to it.
 *  3. A prolog waits for the epilogs of the attempts that had ended when its own attempt arrived.
 *     The director has given it their slots and devices.
 *  4. A hook that fails is repeated until it succeeds. Meanwhile the worker is unhealthy, and gives
 *     back the new jobs that have not started.
 *  5. For a prolog those are only the jobs of the same owner, whom alone the fault may concern. If
 *     another job may get the attempt's devices, the epilog follows instead of a repetition, and
 *     the owner's jobs are given back for one more interval. Two owners would otherwise take turns
 *     without a pause.
 *  6. If hook_root has changed since the prolog, the launcher would not run the epilog. It then runs
 *     without root, and only once, because it may be unable to succeed like that.
 *  7. A failed prolog is not repeated once its job is cancelled, because it may never succeed again,
 *     as for an account that is gone. Its epilog runs only once, for the same reason. */
#pragma once

#include <sys/queue.h>

#include "core/machine/disk.h"
#include "core/machine/event.h"
#include "core/machine/outbox.h"
#include "sched/shared/proto/attempt.h"
#include "sched/shared/proto/end_reason.h"
#include "sched/shared/proto/messages/self_test.h"

struct problem_list;
struct worker;
struct spool_entry;

struct hooks_config {
	char prolog[CONFIG_PATH_MAX + 1], epilog[CONFIG_PATH_MAX + 1]; /* "": none */
	uint32_t timeout_s;
	bool as_root;
	char user[NAME_MAX_LEN + 1]; /* unless as_root; "": the agent's own */
};

/* An attempt that is to be given back to the director. */
struct hook_refusal {
	struct attempt attempt;
	enum end_reason end_reason;
	char reason[SELF_TEST_DETAIL_MAX];
};

struct hooks {
	struct hooks_config config;
	TAILQ_HEAD(, hook) list; /* one for each attempt, oldest first */
	uint32_t count;
	uint32_t running_count;
	struct hook_refusal *refusals; /* of this step */
	uint32_t refusal_count, refusal_capacity;
	struct given_up_prolog *given_up; /* see rule 5 */
	uint32_t given_up_count, given_up_capacity;
	/* Of the oldest failed hook that stops all jobs, and of the oldest that stops one owner's. */
	char problem[SELF_TEST_DETAIL_MAX], prolog_problem[SELF_TEST_DETAIL_MAX];
	bool has_recovered; /* a problem has ended, and the director has yet to be told */
};

static inline bool hooks_are_configured(const struct hooks *hooks)
{
	return hooks->config.prolog[0] != '\0' || hooks->config.epilog[0] != '\0';
}

void hooks_init(struct hooks *hooks, const struct hooks_config *config);
void hooks_fini(struct hooks *hooks);
/* Load the records of an earlier agent. The spool must be loaded. */
MUST_USE enum err hooks_load(struct worker *w, const struct disk_reader *disk);

/* Call when nothing else keeps the attempt from starting. If it returns false, the attempt waits for
 * its prolog, or is refused. */
bool hooks_allow_start(struct worker *w, struct spool_entry *entry, struct outbox *outbox);
/* Handle EVENT_DISK or EVENT_FETCHED. Returns false if the event is not about a hook. */
bool hooks_handle_event(struct worker *w, const struct event *event, struct outbox *outbox);
/* Call after attempts_turn(). */
void hooks_turn(struct worker *w, struct outbox *outbox);
/* Call after hooks_turn() until it returns NULL, and give each attempt back. `out` is valid until
 * the next step. */
struct spool_entry *hooks_take_refusal(struct worker *w, const struct hook_refusal **out);
/* The director has answered the question of rule 7. */
void hooks_handle_cancelled_job(struct worker *w, struct id job);
uint64_t hooks_deadline_us(const struct worker *w);
void hooks_list_problems(const struct hooks *hooks, struct problem_list *list);
/* Whether a hook is running, or an epilog is about to. Those that have failed do not count. */
bool hooks_are_running(const struct worker *w);
