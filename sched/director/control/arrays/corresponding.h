/* Arrays that follow other arrays index by index: Slurm's `aftercorr`.
 *
 * Each element depends on the success of the other array's element with its index, or of that whole
 * array if there is none (elements_list_prerequisites()). To avoid a record for each, the director
 * goes through the indexes in order, as far as the other array has records. An element whose
 * prerequisites have succeeded may start like any other. One whose prerequisite has failed is
 * cancelled. One that has to wait gets a record with ordinary dependencies, so that those after it
 * can pass. How far the director has come is not stored.
 *
 * Beyond that point, the other array has records only for elements that are out of turn, such as one
 * whose priority was raised. The element with such an index gets a record too. */
#pragma once

#include "sched/director/model/job_index.h"
#include "sched/shared/job/job.h"
#include "sched/shared/job/spec/dependency.h"

struct director;

enum corresponding_result {
	CORRESPONDING_WAITS,       /* a commit or the next turn brings another evaluation */
	CORRESPONDING_DONE,        /* every index is decided, and that has committed */
	CORRESPONDING_REST_FAILED, /* no element without a record can ever start */
};

/* Whether `dependency` of `job` holds back single elements now, and not the whole job. */
bool corresponding_applies(const struct director *d, const struct job *job,
			   const struct job_dependency *dependency);
/* Decide about the next indexes of an array that has only such dependencies. */
enum corresponding_result corresponding_advance(struct director *d, struct array_state *elements,
						const struct job *array);
