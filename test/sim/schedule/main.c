/* Compares the director's waits with those of textbook policies. See test/sim/README.md. */
#include <err.h>
#include <getopt.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/param.h>

#include "core/base/text.h"
#include "test/sim/schedule/check.h"
#include "test/sim/schedule/cluster.h"
#include "test/sim/schedule/reference.h"
#include "test/sim/schedule/trace.h"
#include "test/sim/schedule/wide_jobs.h"

/* Shorter jobs count as this long in the slowdown. */
#define SLOWDOWN_BOUND_US    (600 * SECOND_US)
#define PERTURBATION_PERCENT 2u

struct options {
	const char *trace, *check;
	uint32_t speed, seed, seeds;
	bool owners, no_limits, large, wide, shrink;
};

struct waits {
	double mean_h, longest_h, slowdown;
};

static struct waits report(const char *name, const struct workload *workload, uint32_t speed)
{
	struct waits waits = {0};

	for (uint32_t i = 0; i < workload->count; i++) {
		const struct workload_job *job = &workload->jobs[i];
		const uint64_t wait_us = (job->start_us - job->submit_us) * speed;
		const uint64_t run_us = job->run_us * speed;
		const double slowdown =
			(double)(wait_us + run_us) / (double)MAX(run_us, SLOWDOWN_BOUND_US);

		waits.mean_h += (double)wait_us / HOUR_US / workload->count;
		waits.longest_h = MAX(waits.longest_h, (double)wait_us / HOUR_US);
		waits.slowdown += MAX(slowdown, 1) / workload->count;
	}
	printf("figure schedule.%s.mean_wait %.2f h\n", name, waits.mean_h);
	printf("figure schedule.%s.longest_wait %.1f h\n", name, waits.longest_h);
	printf("figure schedule.%s.bounded_slowdown %.2f times\n", name, waits.slowdown);
	return waits;
}

/* Returns the director's waits as multiples of EASY's. */
static struct waits compare(struct workload workload, const struct options *options)
{
	for (struct workload_job *job = workload.jobs; job < workload.jobs + workload.count;
	     job++) {
		job->submit_us /= options->speed;
		job->run_us /= options->speed;
		job->limit_us /= options->speed;
		job->owner = options->owners ? job->owner : 0;
	}
	reference_run(&workload, REFERENCE_FCFS);
	report("fcfs", &workload, options->speed);
	reference_run(&workload, REFERENCE_EASY);
	const struct waits easy = report("easy", &workload, options->speed);

	for (uint32_t i = 0; options->no_limits && i < workload.count; i++)
		workload.jobs[i].limit_us = 0;
	cluster_run(&(struct cluster){.workload = &workload});
	const struct waits witan = report("witan", &workload, options->speed);

	const struct waits ratios = {witan.mean_h / easy.mean_h, witan.longest_h / easy.longest_h,
				     witan.slowdown / easy.slowdown};

	printf("against EASY: mean wait %.2f, longest wait %.2f, bounded slowdown %.2f\n",
	       ratios.mean_h, ratios.longest_h, ratios.slowdown);
	free(workload.jobs);
	return ratios;
}

struct spread {
	double sum, lowest, highest;
};

static void spread_add(struct spread *spread, double value)
{
	spread->lowest = spread->sum > 0 ? MIN(spread->lowest, value) : value;
	spread->highest = MAX(spread->highest, value);
	spread->sum += value;
}

static void spread_print(const char *name, const struct spread *spread, uint32_t runs)
{
	printf("%s of %u runs against EASY: %.2f (%.2f to %.2f)\n", name, runs, spread->sum / runs,
	       spread->lowest, spread->highest);
}

static struct workload read_perturbed(const char *trace, uint32_t seed)
{
	struct workload workload = workload_read(trace);
	struct rng rng;

	rng_init(&rng, seed);
	for (uint32_t i = 0; i < workload.count; i++) {
		const uint64_t run_ms = workload.jobs[i].run_us / 1000;

		workload.jobs[i].run_us -=
			1000 * rng_between(&rng, 0, run_ms * PERTURBATION_PERCENT / 100);
	}
	return workload;
}

/* One early end changes all later decisions, so a single run says little. */
static void compare_perturbed(const struct options *options)
{
	struct spread mean = {0}, longest = {0}, slowdown = {0};

	for (uint32_t i = 0; i < options->seeds; i++) {
		const struct waits ratios =
			compare(read_perturbed(options->trace, options->seed + i), options);

		spread_add(&mean, ratios.mean_h);
		spread_add(&longest, ratios.longest_h);
		spread_add(&slowdown, ratios.slowdown);
	}
	spread_print("mean wait", &mean, options->seeds);
	spread_print("longest wait", &longest, options->seeds);
	spread_print("bounded slowdown", &slowdown, options->seeds);
}

static void ignore_submission_turns(struct cluster *c)
{
	if (c->now_us == 0)
		c->longest_turn_us = c->total_turn_us = c->turns = 0;
}

/* Nearly every job has a class of its own, and one in ten needs several workers. */
static void measure_large_queue(void)
{
	struct workload workload = workload_generate(1, 110000, 1000, 16);
	struct cluster c = {.workload = &workload, .observe = ignore_submission_turns};

	workload.until_us = 120 * SECOND_US;
	for (uint32_t i = 0; i < workload.count; i++) {
		struct workload_job *job = &workload.jobs[i];

		job->submit_us = 0;
		job->run_us -= i * UINT64_C(7919) % (50 * SECOND_US);
		job->limit_us += i * UINT64_C(1000);
		job->nodes = i % 6 ? 1 : job->nodes;
	}
	cluster_run(&c);
	printf("figure schedule.large.mean_turn %.2f ms\n",
	       (double)c.total_turn_us / 1000 / (double)c.turns);
	printf("figure schedule.large.longest_turn %.1f ms\n", (double)c.longest_turn_us / 1000);
	free(workload.jobs);
}

static uint32_t parse_number(const char *text)
{
	uint32_t number;

	if (text_to_u32(text, &number) != OK || number == 0)
		errx(2, "not a positive number: %s", text);
	return number;
}

static struct options parse_options(int argc, char **argv)
{
	static const struct option names[] = {
		{"speed", required_argument, NULL, 'x'}, {"seed", required_argument, NULL, 's'},
		{"seeds", required_argument, NULL, 'N'}, {"check", required_argument, NULL, 'c'},
		{"shrink", no_argument, NULL, 'r'},      {"owners", no_argument, NULL, 'o'},
		{"no-limits", no_argument, NULL, 'n'},   {"large", no_argument, NULL, 'l'},
		{"wide", no_argument, NULL, 'w'},        {0}};
	struct options options = {.speed = 1, .seed = 1};
	int option;

	while ((option = getopt_long(argc, argv, "", names, NULL)) != -1) {
		if (option == 'x')
			options.speed = parse_number(optarg);
		else if (option == 's')
			options.seed = parse_number(optarg);
		else if (option == 'N')
			options.seeds = parse_number(optarg);
		else if (option == 'c')
			options.check = optarg;
		else if (option == 'r')
			options.shrink = true;
		else if (option == 'o')
			options.owners = true;
		else if (option == 'n')
			options.no_limits = true;
		else if (option == 'l')
			options.large = true;
		else if (option == 'w')
			options.wide = true;
		else
			errx(2, "see test/sim/README.md for the options");
	}
	options.trace = argv[optind];
	return options;
}

int main(int argc, char **argv)
{
	const struct options options = parse_options(argc, argv);

	if (options.check) {
		check_run(&(struct check_options){.name = options.check,
						  .first_seed = options.seed,
						  .seeds = options.seeds,
						  .shrink = options.shrink});
	} else if (options.large) {
		measure_large_queue();
	} else if (options.wide) {
		wide_jobs_measure();
	} else if (options.trace && options.seeds) {
		compare_perturbed(&options);
	} else if (options.trace) {
		compare(workload_read(options.trace), &options);
	} else {
		/* A ninth of these jobs need most of the cluster, which is costly without limits. */
		const double allowed = options.no_limits ? 5 : 1;

		if (compare(workload_generate(options.seed, 4000, 48, 1), &options).mean_h >
		    allowed)
			errx(1, "the mean wait is over %.0f times EASY's", allowed);
	}
	return 0;
}
