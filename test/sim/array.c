/* Arrays: each of their elements runs, is counted once, and no more are under way than they say.
 *
 * Users hand in some, small ones. In half of all lives history has room for a few elements only, so that most live on in the
 * tally of their array. */
#include <stdlib.h>

#include "core/base/must.h"
#include "net/node/internal.h"
#include "sched/director/control/context.h"
#include "test/sim/sim.h"

#define ELEMENTS_MOST 24u
#define ELEMENTS_LONG 4u /* of jobs with steps */
#define KEPT_FEW      6u

bool array_write(struct rng *dice, struct job_spec *task)
{
	uint32_t step = (uint32_t)rng_between(dice, 1, 3);

	if (rng_below(dice, 8) != 0)
		return false;
	task->array.first = (uint32_t)rng_below(dice, 3);
	task->array.last = task->array.first + step * (uint32_t)rng_below(dice, ELEMENTS_MOST);
	task->array.step = step;
	task->array.max_parallel = (uint32_t)rng_below(dice, 4);
	return true;
}

bool array_shorten(struct rng *dice, struct job_spec *task)
{
	struct job_array *a = &task->array;

	if (rng_below(dice, 3) != 0)
		return false;
	if (job_array_count(a) > ELEMENTS_LONG)
		a->last = a->first + (ELEMENTS_LONG - 1) * a->step;
	return true;
}

void array_vary(const struct sim *s, struct host *h)
{
	if (s->seed % 2 == 0 && h->node->director)
		h->node->director->config.elements_max = KEPT_FEW;
}

void array_born(struct sim *s, const struct job *element)
{
	uint32_t under_way = 0;
	struct job array, one;

	if (!job_is_element(element))
		return;
	if (!truth_job(s, element->array_id, &array)) {
		sim_break(s, "an element has an array", "job %s has none", id_text(element->id).s);
		return;
	}
	for (uint32_t i = array.spec.array.first; i <= array.spec.array.last;
	     i += array.spec.array.step)
		under_way += truth_job(s, job_array_element_id(array.id, i), &one) &&
			     !job_state_is_ended(one.state);
	if (array.spec.array.max_parallel > 0 && under_way > array.spec.array.max_parallel)
		sim_break(s, "an array has no more elements under way than it says",
			  "%u of array %s, and it says %u", under_way, id_text(array.id).s,
			  array.spec.array.max_parallel);
}

#define OVER_QUOTA "its results fill the quota, which kept "

void array_changed(struct sim *s, const struct job *was, const struct job *is)
{
	const struct job_array *a = &is->spec.array;
	uint32_t good = is->progress.succeeded, bad = is->progress.failed;

	if (is->progress.next_index < was->progress.next_index || good < was->progress.succeeded ||
	    bad < was->progress.failed)
		sim_break(s, "what is counted of an array stays counted", "array %s",
			  id_text(is->id).s);
	if (job_state_is_ended(was->state) || !job_state_is_ended(is->state))
		return;
	for (uint32_t i = a->first; i <= a->last; i += a->step) {
		struct job one;

		if (!truth_job(s, job_array_element_id(is->id, i), &one))
			continue;
		if (!job_state_is_ended(one.state))
			sim_break(s, "an array ends after its elements", "array %s, element %u: %s",
				  id_text(is->id).s, i, job_state_name(one.state));
		good += one.state == JOB_DONE;
		bad += one.state != JOB_DONE;
	}
	const char *over_quota = strstr(is->reason, OVER_QUOTA);
	const uint32_t blocked =
		over_quota ? (uint32_t)strtoul(over_quota + strlen(OVER_QUOTA), NULL, 10) : 0;

	if (is->state != JOB_CANCELLED && good + bad + blocked != job_array_count(a))
		sim_break(s, "each element of an array is counted once",
			  "array %s has %u: %u done, %u failed", id_text(is->id).s,
			  job_array_count(a), good, bad);
	if (is->state != JOB_CANCELLED && (is->state == JOB_FAILED) != (bad + blocked > 0))
		sim_break(s, "an array ends as its elements did", "array %s is %s: %u failed",
			  id_text(is->id).s, job_state_name(is->state), bad);
}
