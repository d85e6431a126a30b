/* What the ledger knows of the elements of each array: who of them is under way, who has ended, and which may begin next.
 *
 * An element is an entry like that of any job, but stands in its array's lists. Of those that have ended the records are kept
 * while history has room, the bad ones apart, so that good ones never push them out; the array that has had some longest gives
 * its own away first. What is given away stays in the array's tally.
 *
 * Invariants:
 *  1. An index begins once: before `next` each has an entry, or had one; and none before the tally's `next` is free again.
 *  2. `due` are the arrays of which something may have to be decided but the beginning of an element. */
#ifndef SCHED_DIRECTOR_MODEL_ARRAY_INDEX_H
#define SCHED_DIRECTOR_MODEL_ARRAY_INDEX_H

#include <stdbool.h>
#include <stdint.h>

#include "core/base/id.h"
#include "core/base/id_map.h"
#include "sched/director/model/queue.h"
#include "sched/job/job.h"

struct entry;

struct entries {
	struct entry *oldest, *newest;
	uint32_t count;
};

enum kept { KEPT_GOOD, KEPT_BAD, KEPT };

/* Of one array. */
struct elements {
	struct id job;
	struct entry *entry; /* the array's own; NULL: only elements of it are known yet */
	struct array array;
	struct array_tally tally; /* as its record says, or will */
	uint32_t next;            /* the first index that may not have begun */
	uint32_t changing;        /* elements whose record a batch in flight changes */
	bool rests; /* one of them was made to wait itself: no other begins before that is committed */
	uint64_t turned; /* when it last had a turn */
	uint64_t
		folding; /* the batch that takes ended ones into the tally: others begin meanwhile */
	struct entries under_way, again,
		kept[KEPT]; /* `again`: failed, and are to begin once more */
	struct elements *before[KEPT], *after[KEPT]; /* that have some */
	bool has[KEPT];
	struct place_in_queue due;
};

struct shelf {
	struct elements *first, *last;
	uint32_t count; /* of elements */
};

struct arrays {
	struct table by_id;
	struct elements **at; /* [0] is nobody's */
	uint32_t *free;       /* places in it */
	uint32_t room, frees;
	struct shelf shelf[KEPT];
	struct place_in_queue *due_first, *due_last;
	uint32_t under_way;
};

void arrays_init(struct arrays *a);
void arrays_fini(struct arrays *a);
/* The place of an array's elements; it is made when there is none. */
uint32_t arrays_place(struct arrays *a, struct id job);
/* Forgets the array when nothing is left of it. */
void arrays_let_go(struct arrays *a, uint32_t place);
void arrays_due(struct arrays *a, struct elements *x);
/* Takes the next one that is due; NULL: none is. */
struct elements *arrays_next(struct arrays *a);

/* Where an element belongs that is so. */
struct entries *elements_list(struct elements *x, enum job_state state, uint64_t ended_us);
/* One came into this list of its, or left it. */
void arrays_moved(struct arrays *a, struct elements *x, const struct entries *list, int32_t by);
/* The array's record says so. When `retried_us` changes nobody may stand in `again` or among the bad ones. */
void elements_told(struct elements *x, const struct job *job);
/* One more may begin now, as far as the array is concerned. */
bool elements_may_begin(const struct elements *x);

#endif
