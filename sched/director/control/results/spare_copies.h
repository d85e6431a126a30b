/* Gives needed results and output a second copy, within a minute and while there is room.
 *
 * A spare copy is on the director, and on another scheduler too if the director's own worker has the
 * original. It yields to uploads, and never releases the original. While the worker is lost, the copy
 * is pinned. It becomes spare again once the worker has shown that it still has the original.
 *
 * Results that file_need() pins are left to result_copies.h. copy_records.h deletes the records. */
#pragma once

#include "sched/director/control/module.h"
#include "sched/director/director.h"
#include "sched/director/model/job_index.h"

extern const struct director_module spare_copies_module;

void spare_copies_job_committed(struct director *d, const struct job_entry *entry);
/* Call when somebody waits for copies to be pinned. */
void spare_copies_check_soon(struct director *d);
/* Call when a scheduler comes or goes. */
void spare_copies_recheck(struct director *d);
/* See director_copy_results(). */
void spare_copies_run_tasks(struct director *d, copy_lookup *lookup, void *context);
void spare_copies_list_problems(const struct director *d, struct problem_list *list);
