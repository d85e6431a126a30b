/* The director's index of jobs: what the records in the state say, in the orders that deciding needs. Derived, never
 * written: every scheduler keeps its own warm from the batches it applies, and any entry can be read anew.
 *
 * Invariants:
 *  1. One entry for each job in the state, and for each submit under way (`fresh`).
 *  2. `busy` is the token of the one batch in flight that changes the job; a busy entry shows what will be when that is
 *     committed, and nothing else is decided about it until then.
 *  3. A job waits exactly while it is queued and not busy: for its worker alone, where its steps share a directory there,
 *     else for its turn. And it waits for its time exactly while it is scheduled and not busy.
 *  4. A job stands at a hand, and takes one of its slots, exactly while its entry is held.
 *  5. While steps run beside each other each has an entry of its own, behind the job's, and 3 and 4 hold for those instead: the
 *     job's own waits nowhere and stands at no hand. They are busy when it is.
 *  6. An array waits for its turn, too, while one of its elements may begin (sched/director/model/array_index.h). */
#ifndef SCHED_DIRECTOR_MODEL_JOB_INDEX_H
#define SCHED_DIRECTOR_MODEL_JOB_INDEX_H

#include "sched/director/model/array_index.h"
#include "sched/director/model/dependency_index.h"
#include "sched/director/model/fair_queue.h"
#include "sched/director/model/timer_heap.h"
#include "sched/director/model/worker_table.h"
#include "sched/job/job.h"
#include "sched/state/kv.h"

struct fresh; /* sched/director/control/internal.h */

struct entry {
	struct place_in_queue queued; /* first: an entry is found from its place */
	struct line *line; /* where it waits for its turn, or may again; NULL: it has ended */
	struct appointment due;
	struct id id;
	struct id worker; /* of a job that waits: the one that it must go on at, or none */
	uint64_t worker_boot;
	uint64_t submitted_us;
	uint64_t ended_us; /* scheduled: it is due; under way: it began, if its worker told us */
	uint64_t busy;
	struct fresh *fresh;
	struct hand *hand;
	struct entry *hand_older, *hand_newer;
	struct entry *older, *newer; /* in its list */
	struct entry *whole;         /* of one step of a block: its job's; else NULL */
	struct entry *
		strand; /* the job's first step of a block that is under way; of such a step: the next */
	enum job_state state;
	uint32_t step;
	uint32_t number;
	uint8_t on_lost; /* enum on_lost */
	uint8_t priority;
	bool heard;   /* its worker said, to this director, that it has the attempt */
	bool ended;   /* which list */
	bool shares;  /* its steps share a directory */
	bool retries; /* scheduled: for the next try of a step */
	bool homing;  /* it waits in the queue of `worker` */
	bool behind;  /* assigned, and its order waits for a slot */
	bool roams;   /* this step asks for a worker of its own */
	bool ghost; /* assigned before its worker was registered: that one was removed meanwhile */
	uint32_t array; /* the place of its array's elements; 0: it has to do with none */
};

struct slab;

struct ledger {
	struct slab *
		slabs; /* where entries lie: hundreds of thousands cost their own size and no more */
	struct entry *spare;  /* free ones, by `newer` */
	struct entry **table; /* open addressing by id */
	size_t room;          /* a power of two, or 0 */
	size_t count;
	struct turns turns;
	uint32_t queued; /* jobs in that state */
	struct schedule schedule;
	struct sequels sequels;
	struct entries active; /* by submit, but for who came back; no elements of arrays */
	struct entries ended;  /* by end; the same */
	struct arrays arrays;
	struct crew *crew;
};

void ledger_init(struct ledger *l, struct crew *crew);
void ledger_fini(struct ledger *l);
struct entry *ledger_find(const struct ledger *l, struct id job);
/* What stands for that step: its own entry where it runs beside others, else its job's; NULL: there is no such job. */
struct entry *ledger_find_step(const struct ledger *l, struct attempt a);
/* Takes over what the record says; makes the entry when there is none. */
struct entry *ledger_note(struct ledger *l, const struct job *job);
void ledger_forget(struct ledger *l, struct entry *e);
/* Sets `busy` (0: settled), which may take the job out of the queue or let it in. */
void ledger_busy(struct ledger *l, struct entry *e, uint64_t token);
/* Forgets all and reads the map anew. Counts the records it can not read in `bad`. */
void ledger_load(struct ledger *l, const struct kv *map, uint32_t *bad);
/* What is known of the elements of an array; NULL: it is none. */
struct elements *ledger_elements(const struct ledger *l, const struct entry *e);
/* The array whose element it is; NULL: it is nobody's. */
struct elements *ledger_array(const struct ledger *l, const struct entry *e);
/* The array had its turn, or something about its elements has changed: it waits where it belongs now. */
void ledger_turned(struct ledger *l, struct elements *x, uint64_t turned);
/* The next index that has not begun; false: there is none. */
bool ledger_next_index(const struct ledger *l, struct elements *x, uint32_t *index);
/* Nothing was heard of any attempt yet, by this director. */
void ledger_unheard(struct ledger *l);
struct entry *entry_of_due(struct appointment *a);
struct attempt entry_attempt(const struct entry *e);
/* The job's, of whichever of its steps this is. */
struct entry *entry_whole(struct entry *e);
/* The first of a job's attempts, if it has more than one, that is so; else the job's own if it is; else NULL. */
const struct entry *entry_that(const struct entry *e, bool (*is)(const struct entry *));
/* What waits of it for a worker: the first of several steps, or itself. */
const struct entry *entry_waiting(const struct entry *e);
/* Nothing of it is under way to the store. */
bool entry_is_settled(const struct entry *e);
/* Its worker can not be reached now, or is another than it was: the attempt that is so, or NULL. */
const struct entry *entry_away(const struct entry *e);
bool entry_is_unknown(const struct entry *e);
/* Its worker was removed and has come back: a person says whether its result counts. */
bool entry_is_ghost(const struct entry *e);

#endif
