/* Finds the needed files that would be lost with a node. The records say what its worker has saved, and
 * the ledger (sched/files/transfer/ledger.h) says which schedulers have each pinned file. */
#pragma once

#include "sched/director/model/worker_table.h"
#include "sched/shared/proto/results/held_results.h"

struct director;
struct principal;

/* The lists of a held_results. A state is MOVE_PENDING while it is uncertain. */
struct sole_files {
	struct buffer jobs, states;
	char definitions[HELD_DEFINITIONS_TEXT_MAX];
};

enum holders_question {
	HOLDERS_DRAIN,     /* results only: a drained scheduler goes on storing uploads */
	HOLDERS_REMOVAL,   /* everything */
	HOLDERS_LEAVE,     /* not its worker's own files, which the node knows better */
	HOLDERS_NEW_LEAVE, /* the same, but the schedulers are asked again */
};

struct sole_files holders_find(const struct director *d, const struct worker_entry *node,
			       enum holders_question question);
/* The needed results on the worker that `owner` may fetch or delete. */
struct sole_files holders_find_of_owner(const struct director *d, const struct worker_entry *node,
					const struct principal *owner);
void sole_files_fini(struct sole_files *found);

/* Set `has_sole_files` of each absent node. One pass over the jobs serves all workers. */
void holders_mark_workers(struct director *d);
/* Whether no running scheduler has the job's upload, standard input or checkpoint. */
bool holders_lack_input(const struct director *d, const struct job *job);
