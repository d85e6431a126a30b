/* Arrays: each of their elements runs, is counted once, and no more are under way than they say.
 *
 * Users hand in some, small ones. In half of all lives history has room for a few elements only, so that most live on in the
 * tally of their array. */
#include "core/base/must.h"
#include "net/node/internal.h"
#include "sched/director/control/internal.h"
#include "test/sim/sim.h"

#define ELEMENTS_MOST 24u
#define ELEMENTS_LONG 4u /* of jobs with steps */
#define KEPT_FEW      6u

bool array_write(struct rng *dice, struct task *task)
{
	uint32_t step = (uint32_t)rng_between(dice, 1, 3);

	if (rng_below(dice, 8) != 0)
		return false;
	task->array.first = (uint32_t)rng_below(dice, 3);
	task->array.last = task->array.first + step * (uint32_t)rng_below(dice, ELEMENTS_MOST);
	task->array.step = step;
	task->array.parallel = (uint32_t)rng_below(dice, 4);
	return true;
}

bool array_shorten(struct rng *dice, struct task *task)
{
	struct array *a = &task->array;

	if (rng_below(dice, 3) != 0)
		return false;
	if (array_count(a) > ELEMENTS_LONG)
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
	if (!truth_job(s, element->array, &array)) {
		sim_break(s, "an element has an array", "job %s has none", id_text(element->id).s);
		return;
	}
	for (uint32_t i = array.task.array.first; i <= array.task.array.last;
	     i += array.task.array.step)
		under_way +=
			truth_job(s, array_element(array.id, i), &one) && !job_is_ended(one.state);
	if (array.task.array.parallel > 0 && under_way > array.task.array.parallel)
		sim_break(s, "an array has no more elements under way than it says",
			  "%u of array %s, and it says %u", under_way, id_text(array.id).s,
			  array.task.array.parallel);
}

void array_changed(struct sim *s, const struct job *was, const struct job *is)
{
	const struct array *a = &is->task.array;
	uint32_t good = is->tally.good, bad = is->tally.bad;

	if (is->tally.next < was->tally.next || good < was->tally.good || bad < was->tally.bad)
		sim_break(s, "what is counted of an array stays counted", "array %s",
			  id_text(is->id).s);
	if (job_is_ended(was->state) || !job_is_ended(is->state))
		return;
	for (uint32_t i = a->first; i <= a->last; i += a->step) {
		struct job one;

		if (!truth_job(s, array_element(is->id, i), &one))
			continue;
		if (!job_is_ended(one.state))
			sim_break(s, "an array ends after its elements", "array %s, element %u: %s",
				  id_text(is->id).s, i, job_state_name(one.state));
		good += one.state == JOB_DONE;
		bad += one.state != JOB_DONE;
	}
	if (is->state != JOB_CANCELLED && good + bad != array_count(a))
		sim_break(s, "each element of an array is counted once",
			  "array %s has %u: %u done, %u failed", id_text(is->id).s, array_count(a),
			  good, bad);
	if (is->state != JOB_CANCELLED && (is->state == JOB_FAILED) != (bad > 0))
		sim_break(s, "an array ends as its elements did", "array %s is %s: %u failed",
			  id_text(is->id).s, job_state_name(is->state), bad);
}
