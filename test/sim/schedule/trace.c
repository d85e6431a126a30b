/* Reads traces, and generates similar ones. */
#include "test/sim/schedule/trace.h"

#include <err.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#include "core/base/limits.h"
#include "core/base/rng.h"

#define LOAD_PERCENT 75u

/* The columns of the Standard Workload Format. An unknown value is -1. */
enum swf_field {
	SWF_SUBMIT = 1,
	SWF_RUN = 3,
	SWF_ALLOCATED = 4,
	SWF_REQUESTED = 7,
	SWF_LIMIT = 8,
	SWF_USER = 11,
	SWF_FIELDS_READ,
};

static bool parse_fields(char *line, double fields[SWF_FIELDS_READ])
{
	for (int i = 0; i < SWF_FIELDS_READ; i++) {
		const char *start = line;

		fields[i] = strtod(start, &line);
		if (line == start || !(fields[i] >= -1 && fields[i] <= UINT32_MAX))
			return false;
	}
	return fields[SWF_SUBMIT] >= 0;
}

/* A job that outlasted its limit gets its run time as the limit. Returns false to skip the job. */
static bool add_row(struct workload *workload, const double fields[SWF_FIELDS_READ])
{
	const double nodes = fields[fields[SWF_REQUESTED] > 0 ? SWF_REQUESTED : SWF_ALLOCATED];

	if (fields[SWF_RUN] < 1 || nodes < 1 || nodes > MIN(workload->workers, STEPS_MAX))
		return false;
	workload_add(
		workload,
		(struct workload_job){
			.submit_us = (uint64_t)fields[SWF_SUBMIT] * SECOND_US,
			.run_us = (uint64_t)fields[SWF_RUN] * SECOND_US,
			.limit_us = (uint64_t)MAX(fields[SWF_LIMIT], fields[SWF_RUN]) * SECOND_US,
			.nodes = (uint32_t)nodes,
			.owner = (uint32_t)MAX(fields[SWF_USER], 0)});
	return true;
}

static void read_comment(struct workload *workload, const char *line)
{
	if (!strstr(line, "MaxProcs:") && !strstr(line, "MaxNodes:"))
		return;
	const unsigned long count = strtoul(strchr(line, ':') + 1, NULL, 10);

	if (count > WORKERS_MAX)
		errx(1, "the trace has more than %u processors", WORKERS_MAX);
	workload->workers = MAX(workload->workers, (uint32_t)count);
}

struct workload workload_read(const char *path)
{
	struct workload workload = workload_uniform(0, 1);
	FILE *file = fopen(path, "r");
	double fields[SWF_FIELDS_READ], last_submit = 0;
	uint32_t skipped = 0;
	char line[4096];

	if (!file)
		err(1, "%s", path);
	for (uint32_t number = 1; fgets(line, sizeof(line), file); number++) {
		const char first = line[strspn(line, " \t\r\n")];

		if (first == ';' || first == '\0') {
			read_comment(&workload, line);
			continue;
		}
		if (!parse_fields(line, fields))
			errx(1, "%s:%u: not in the Standard Workload Format", path, number);
		if (fields[SWF_SUBMIT] < last_submit)
			errx(1, "%s:%u: the jobs are not in order of submission", path, number);
		last_submit = fields[SWF_SUBMIT];
		skipped += !add_row(&workload, fields);
	}
	fclose(file);
	if (workload.count == 0)
		errx(1, "%s has no usable job, or no MaxProcs line", path);
	printf("%u jobs on %u workers; skipped %u that never ran or are too wide\n", workload.count,
	       workload.workers, skipped);
	return workload;
}

/* From 1 to `max`, with about as many below each power of two as above it. */
static uint32_t draw_log_uniform(struct rng *rng, uint32_t max)
{
	const uint32_t low = 1u << rng_below(rng, 32 - (uint32_t)__builtin_clz(max));

	return (uint32_t)rng_between(rng, low, MIN(2 * low - 1, max));
}

struct workload workload_generate(uint64_t seed, uint32_t count, uint32_t workers, uint32_t cores)
{
	struct workload workload = workload_uniform(workers, cores);
	uint64_t work_us = 0, now_us = 0;
	struct rng rng;

	rng_init(&rng, seed);
	for (uint32_t i = 0; i < count; i++) {
		struct workload_job job = {.run_us = 60 * SECOND_US * draw_log_uniform(&rng, 1440)};

		job.limit_us = job.run_us * draw_log_uniform(&rng, 7);
		job.nodes =
			rng_below(&rng, 3) ? draw_log_uniform(&rng, MIN(workers, STEPS_MAX)) : 1;
		job.owner = draw_log_uniform(&rng, 31);
		if (cores > 1) {
			job.cores = draw_log_uniform(&rng, cores);
			job.exclusive = rng_below(&rng, 16) == 0;
		}
		work_us += job.run_us * job.nodes * (job.exclusive ? cores : MAX(job.cores, 1));
		workload_add(&workload, job);
	}
	const uint64_t gap_us = work_us / workers / cores / count * 100 / LOAD_PERCENT;

	for (uint32_t i = 0; i < count; i++) {
		now_us += rng_below(&rng, 2 * gap_us);
		workload.jobs[i].submit_us = now_us;
	}
	return workload;
}
