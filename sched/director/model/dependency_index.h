/* Jobs that wait for the end of others: who waits for whom. Derived from their records, as the ledger is. A job that waits
 * for nobody costs nothing here, and one that ends is looked up once; nobody goes through all jobs.
 *
 * Invariants:
 *  1. There is a sequel for each job that waits for others, and a tie to each of these.
 *  2. One for which something may have changed since it was looked at last is due. */
#ifndef SCHED_DIRECTOR_MODEL_DEPENDENCY_INDEX_H
#define SCHED_DIRECTOR_MODEL_DEPENDENCY_INDEX_H

#include <stdbool.h>
#include <stdint.h>

#include "core/base/bytes.h"
#include "core/base/id.h"
#include "sched/director/model/queue.h"

struct tie {
	struct sequel *sequel;
	struct awaited *awaited;
	struct tie *older, *newer; /* to the same */
};

struct sequel {
	struct id job;
	struct place_in_queue due;
	uint32_t ties;
	struct tie tie[];
};

struct awaited {
	struct id job;
	struct tie *oldest, *newest;
};

struct sequels {
	void *all;     /* <search.h>, by id */
	void *awaited; /* the same */
	struct place_in_queue *due_first, *due_last;
	uint32_t count;
};

void sequels_fini(struct sequels *s);
/* Whom a job waits for from now on, instead of those before (sched/job/dependency.h); it is due. */
void sequels_set(struct sequels *s, struct id job, struct bytes after);
/* A job has ended, or is gone: whoever waits for it is due. */
void sequels_ended(struct sequels *s, struct id job);
/* It could not be decided about: it is due again. */
void sequels_again(struct sequels *s, struct id job);
bool sequels_await(const struct sequels *s, struct id job);
/* Takes the next one that is due; false: none is. */
bool sequels_next(struct sequels *s, struct id *job);

#endif
