/* What a user wants of a job with steps: how many, how they fail, where they pause; and what he does with it meanwhile.
 *
 * Dice of their own, so that jobs of one command are what they always were. */
#include <stdlib.h>
#include <string.h>

#include "core/base/must.h"
#include "test/sim/sim.h"

#define STEPS_OF_PLAN 4u

/* `work MS CODE GOOD`: from attempt GOOD on it ends well. Elements of an array do not pause: nobody would resume each. */
static void write_step(struct rng *dice, uint32_t i, bool pauses, struct bytes elsewhere,
		       struct job_step *step, struct buffer *command)
{
	char ms[24], number[8], good[8];
	const char *const words[] = {"work", ms, number, good};
	static const uint32_t backoff_ms[] = {0, 500, 5000};
	bool fails = rng_below(dice, 4) == 0;

	step->pause_before = rng_below(dice, 8) == 0 && pauses;
	step->with_previous = i > 0 && !step->pause_before && rng_below(dice, 3) == 0;
	/* Beside others some live on while the directory of those is lost. */
	snprintf(ms, sizeof(ms), "%u",
		 (unsigned)rng_between(dice, 1, step->with_previous && i % 2 ? 30000 : 4000));
	snprintf(number, sizeof(number), "%u", fails ? 1 + i : 0);
	snprintf(good, sizeof(good), "%u", (unsigned)rng_between(dice, 2, 5));
	snprintf(step->name, sizeof(step->name), "s%u", i);
	step->retries = (uint32_t)rng_below(dice, 4);
	step->backoff_ms = backoff_ms[rng_below(dice, 3)];
	if (rng_below(dice, step->with_previous ? 2 : 6) == 0)
		step->constraints = elsewhere;
	buffer_clear(command);
	enum err err = string_array_encode(words, 4, command);
	must(err == OK);
	step->command = buffer_bytes(command);
}

void plan_write(struct rng *dice, uint64_t wall_us, bool has_workers, struct job_spec *task,
		struct buffer *steps)
{
	const struct bytes elsewhere =
		has_workers ? BYTES("\x91\xabrole=worker") : BYTES("\x91\xaerole=scheduler");
	uint32_t count = (uint32_t)rng_between(dice, 1, STEPS_OF_PLAN);
	struct buffer command[STEPS_OF_PLAN];
	struct job_step step[STEPS_OF_PLAN] = {{.name = ""}};

	for (uint32_t i = 0; i < count; i++) {
		buffer_init(&command[i], 256);
		write_step(dice, i, task->array.step == 0, elsewhere, &step[i], &command[i]);
	}
	enum err err = job_steps_encode(step, count, steps);
	must(err == OK);
	for (uint32_t i = 0; i < count; i++)
		buffer_fini(&command[i]);
	task->keep = rng_below(dice, 4) == 0;
	if (rng_below(dice, 8) == 0 && wall_us)
		task->not_before_us = wall_us + rng_between(dice, 1, 20000000);
}

enum job_action plan_act(struct rng *dice)
{
	static const enum job_action acts[] = {
		JOB_ACTION_STOP,  JOB_ACTION_STOP, JOB_ACTION_ABORT,  JOB_ACTION_RESUME,
		JOB_ACTION_RETRY, JOB_ACTION_SKIP, JOB_ACTION_ARCHIVE};

	return acts[rng_below(dice, sizeof(acts) / sizeof(*acts))];
}
