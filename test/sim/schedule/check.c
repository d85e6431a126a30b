/* Runs the checks on their seeds, and reports how often their preconditions held. */
#include "test/sim/schedule/check.h"

#include <err.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>
#include <sys/wait.h>

#include "core/base/text.h"
#include "test/sim/schedule/shrink.h"

/* From so many seeds on, a precondition must hold for this part of them. */
#define SEEDS_TO_JUDGE           40u
#define PRECONDITION_PERCENT_MIN 20u
#define LONG_QUEUE               128u

static const struct check *const all_checks[] = {
	priority_checks, starvation_checks, independence_checks, preemption_checks,
	form_checks,     forecast_checks,   uniform_checks,      exception_checks,
	window_checks,   untimed_checks,    trivial_checks};

static struct {
	const struct check *check;     /* NULL between runs */
	const struct workload *shrunk; /* NULL unless it was */
	uint32_t seed;
} current;

static void report_failure(void)
{
	if (!current.check)
		return;
	if (current.shrunk)
		workload_print(current.shrunk);
	else
		warnx("failed: --check %s --seed %u --seeds 1; add --shrink for a smaller case",
		      current.check->name, current.seed);
}

static bool had_long_queue(const struct workload *workload)
{
	uint64_t end_us = 0; /* a run may end before all jobs are submitted */

	for (uint32_t i = 0; i < workload->count; i++)
		if (workload->jobs[i].start_us != NEVER)
			end_us = MAX(end_us, workload->jobs[i].start_us);
	for (uint32_t i = LONG_QUEUE; i < workload->count && workload->jobs[i].submit_us <= end_us;
	     i++) {
		uint32_t waiting = 0;

		for (uint32_t k = 0; k <= i; k++)
			waiting += workload->jobs[k].start_us > workload->jobs[i].submit_us;
		if (waiting > LONG_QUEUE)
			return true;
	}
	return false;
}

static void run_seeds(const struct check *check, const struct check_options *options)
{
	const uint32_t seeds = options->seeds ? options->seeds : check->seeds;
	uint32_t held = 0, long_queues = 0;

	for (uint32_t i = 0; i < seeds; i++) {
		struct rng rng;

		current.seed = options->first_seed + i;
		rng_init(&rng, current.seed);
		struct workload workload = check->draw(&rng);
		const int status = options->shrink ? shrink(check, &workload) : 0;

		if (WIFSIGNALED(status))
			workload_print(&workload);
		current.shrunk = status ? &workload : NULL;
		fflush(stdout);
		current.check = check;
		if (check->run(&workload)) {
			held++;
			long_queues += had_long_queue(&workload);
		}
		current.check = NULL;
		free(workload.jobs);
	}
	printf("figure schedule.%s.precondition %u %%\n", check->name, 100 * held / seeds);
	printf("%s: %u seeds passed; %u met the precondition, %u of them with over %u jobs "
	       "waiting\n",
	       check->name, seeds, held, long_queues, LONG_QUEUE);
	if (seeds >= SEEDS_TO_JUDGE && 100 * held < PRECONDITION_PERCENT_MIN * seeds)
		errx(1, "%s tests too little: its precondition hardly ever held", check->name);
}

static bool is_selected(const struct check *check, const char *name)
{
	return strcmp(name, "all") == 0 || strcmp(name, check->name) == 0 ||
	       (text_has_prefix(check->name, name) && check->name[strlen(name)] == '.');
}

void check_run(const struct check_options *options)
{
	bool found = false;

	atexit(report_failure);
	for (size_t i = 0; i < sizeof(all_checks) / sizeof(all_checks[0]); i++)
		for (const struct check *check = all_checks[i]; check->name; check++) {
			if (!is_selected(check, options->name))
				continue;
			run_seeds(check, options);
			found = true;
		}
	if (!found)
		errx(2, "there is no check %s: see test/sim/README.md", options->name);
}
