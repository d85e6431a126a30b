/* The worker: takes a director's orders, has them run by its keeper, and reports what became of them.
 *
 * It is a core without I/O that composes four parts: bond (whom to obey, until when), spool (what was accepted, on our
 * own disk), the keeper's words (who runs), and follow (who reads output).
 *
 *   ORDER -> keeper: spawn -> REPORT started -> exit -> REPORT ended, repeated until REPORTED -> only its output is kept
 *
 * The keeper remembers what runs and how it ended until the spool has it too, so that nobody waits for the disk: see spool.h.
 *
 * Invariants:
 *  1. No attempt starts twice, whatever dies in between: the keeper or the spool knows of it.
 *  2. A result is reported until its commit is acknowledged, and until then it is with the keeper or in the spool.
 *  3. Nothing is obeyed but the one channel that accepted us last; the epoch it showed is synced before it is obeyed;
 *     an older one, or another store's while attempts of ours are held, is refused.
 *  4. Nothing starts without a lease that still runs, and the keeper knows that lease's end before it starts it.
 *  5. It attaches only after its keeper told all it holds.
 *  6. What its keeper lost, and what was ended by the lease or with the keeper, is never started again: it is missing
 *     in the inventory, so that its on_lost decides; a repeated order for it is refused when another attempt may begin, else
 *     answered with its end, code 137. */
#ifndef SCHED_WORKER_H
#define SCHED_WORKER_H

#include <stdbool.h>
#include <stdint.h>

#include "core/base/id.h"
#include "core/base/limits.h"
#include "core/machine/disk.h"
#include "core/machine/event.h"
#include "core/machine/outbox.h"
#include "sched/proto/self_test.h"

struct worker_config {
	struct id self;
	uint64_t boot;            /* the agent's, ordered */
	uint8_t machine_boot[16]; /* the kernel's boot id */
	uint64_t seed;
	bool is_scheduler;       /* this node is a scheduler, too: it may attach to itself */
	bool accepting;          /* takes orders from the start (see worker_set_accepting) */
	uint32_t schema_version; /* of the state, known by this program; 0: SCHEMA_LATEST */
	uint32_t slots;          /* 1..SLOTS_MAX */
	uint32_t lease_ms;
	uint32_t kill_after_ms; /* for orders that name none */
	uint64_t
		max_output; /* bytes of each stream kept of an attempt, for orders that name none */
	uint64_t output_keep_s; /* output of attempts that ended earlier goes; 0: none for that */
	uint64_t spool_max;     /* bytes of output kept of ended attempts; 0: any number */
	char name[NAME_MAX_LEN + 1];
	char shared_settings
		[SHARED_SETTINGS_MAX]; /* its settings that must be identical (sched/proto/config_compat.h) */
	const char *data_dir; /* absolute data directory; copied */
	const char *path;     /* PATH, HOME, LANG of the jobs; copied; NULL or "": chosen */
	const char *home;
	const char *lang;
	const char *user; /* jobs run as this user; NULL or "": the keeper's choice */
	bool any_user;    /* or as whom an order names: we are root */
};

struct worker;

/* Reads the spool. NULL when it can not be used; `why` (200 bytes) then holds a sentence. */
struct worker *worker_open(const struct worker_config *config, const struct disk_reader *disk,
			   uint64_t now_us, char error[200]);
void worker_close(struct worker *w);
/* NOTIFY_MEMBER, LINK, FRAME (direct, attached, order, reported, lease, end, call of RPC_OUTPUT), KEEPER, DISK, READ,
 * WAKE. */
void worker_step(struct worker *w, const struct event *event, struct outbox *outbox);
uint64_t worker_deadline_us(const struct worker *w);
/* Whether it takes orders now: its offer is `slots`, or none. What runs goes on. */
/* The store that it obeyed last; none: none yet. */
struct id worker_store_id(const struct worker *w);
/* The highest epoch that a director has shown it. */
struct epoch worker_epoch(const struct worker *w);
/* A person retired that store: another is followed, even though attempts of it are held. */
void worker_set_retired_store(struct worker *w, struct id store);
void worker_set_accepting(struct worker *w, uint64_t now_us, bool accepting, struct outbox *outbox);
/* The agent is about to end, and will be started again: what runs goes on. The director is told. */
void worker_prepare_restart(struct worker *w, uint64_t now_us, struct outbox *outbox);
/* It has answered; the lease lasts as long as it grants. */
bool worker_can_restart(const struct worker *w);
/* The node goes for good: nobody is asked for anything any more. */
void worker_leave(struct worker *w);
/* All that runs is ended, and its on_lost decides. */
void worker_stop_jobs(struct worker *w, uint64_t now_us, struct outbox *outbox);
/* Nothing runs, and the director knows what became of all. */
bool worker_is_drained(const struct worker *w);
/* Another number of slots, 1..SLOTS_MAX. What runs beyond them goes on. */
void worker_set_slots(struct worker *w, uint64_t now_us, uint32_t slots, struct outbox *outbox);

/* Whom it obeys now; false: nobody. */
bool worker_director(const struct worker *w, struct peer *out);
/* For status: attempts that hold a slot, and all slots. */
uint32_t worker_running_count(const struct worker *w);
uint32_t worker_slots(const struct worker *w);

struct worker_health {
	bool registered; /* with a director, at any time since the agent started */
	bool has_keeper; /* the following two are known */
	uint32_t capabilities;
	struct self_test self_test;
};

struct worker_health worker_health(const struct worker *w);

#endif
