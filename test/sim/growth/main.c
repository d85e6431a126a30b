/* Counts the director's instructions for one job, at two sizes of each thing that grows. The program
 * runs itself under callgrind. See test/sim/README.md. */
#include <err.h>
#include <inttypes.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>
#include <valgrind/callgrind.h>

#include "core/base/text.h"
#include "test/sim/growth/rows.h"
#include "test/sim/schedule/cluster.h"

#define EXIT_NO_COUNT  2
#define PROFILE_SUFFIX ".out"
#define TOTALS_PREFIX  "totals: "

static void toggle_counting(void)
{
	CALLGRIND_TOGGLE_COLLECT;
}

/* The setup runs several times faster without instrumentation. */
static void start_counting_when_due(struct cluster *c)
{
	if (c->now_us < COUNT_FROM_US || c->toggle_counting)
		return;
	CALLGRIND_START_INSTRUMENTATION;
	CALLGRIND_ZERO_STATS;
	c->toggle_counting = toggle_counting;
}

/* Returns the number of jobs that started during the count. */
static uint32_t run_workload(const struct growth_row *row, uint32_t size)
{
	static const uint64_t events_us[] = {COUNT_FROM_US, NEVER};
	struct workload workload = growth_row_build(row, size);
	uint32_t started = 0;

	cluster_run(&(struct cluster){.workload = &workload,
				      .observe = start_counting_when_due,
				      .extra_events_us = events_us});
	for (uint32_t i = 0; i < workload.count; i++) {
		const struct workload_job *job = &workload.jobs[i];

		if (job->start_us == NEVER && job->submit_us > COUNT_FROM_US)
			errx(EXIT_NO_COUNT, "job %u of %s never starts", i, row->name);
		started += job->start_us > COUNT_FROM_US && job->start_us != NEVER;
	}
	free(workload.jobs);
	if (started == 0)
		errx(EXIT_NO_COUNT, "no job of %s starts during the count", row->name);
	return started;
}

static uint64_t read_total(const char *path)
{
	FILE *profile = fopen(path, "re");
	char line[PATH_MAX];
	uint64_t total = 0;

	if (!profile)
		err(EXIT_NO_COUNT, "cannot open %s", path);
	while (fgets(line, sizeof(line), profile))
		if (text_has_prefix(line, TOTALS_PREFIX))
			total = strtoull(line + strlen(TOTALS_PREFIX), NULL, 10);
	fclose(profile);
	if (total == 0)
		errx(EXIT_NO_COUNT, "%s has no count of instructions", path);
	return total;
}

static uint64_t count_per_job(const char *program, const struct growth_row *row, uint32_t size)
{
	static uint32_t dump_count; /* callgrind numbers its files */
	char dump[PATH_MAX], profile[PATH_MAX];
	const uint32_t jobs = run_workload(row, size);

	CALLGRIND_DUMP_STATS;
	CALLGRIND_STOP_INSTRUMENTATION;
	snprintf(dump, sizeof(dump), "%s" PROFILE_SUFFIX ".%u", program, ++dump_count);
	snprintf(profile, sizeof(profile), "%s.%s.%u" PROFILE_SUFFIX, program, row->name, size);
	if (rename(dump, profile) != 0)
		err(EXIT_NO_COUNT, "cannot rename %s", dump);
	return read_total(profile) / jobs;
}

static bool check_row(const char *program, const struct growth_row *row)
{
	const uint32_t large_size = row->large_size ? row->large_size : row->size * GROWTH_FACTOR;
	const uint64_t small = count_per_job(program, row, row->size);
	const uint64_t large = count_per_job(program, row, large_size);
	const double ratio = (double)large / (double)small;
	const bool passes = ratio <= row->ratio_max;

	printf("%-22s %5u %5u %10" PRIu64 " %10" PRIu64 " %6.2f %6.2f  %s\n", row->name, row->size,
	       large_size, small, large, ratio, row->ratio_max, passes ? "ok" : "FAILED");
	fflush(stdout);
	return passes;
}

static void exec_under_callgrind(const char *program, const char *prefix)
{
	char option[PATH_MAX];

	snprintf(option, sizeof(option), "--callgrind-out-file=%s" PROFILE_SUFFIX, program);
	/* callgrind counts each byte of a `rep` instruction, so have glibc use vector loops. */
	setenv("GLIBC_TUNABLES",
	       "glibc.cpu.x86_rep_movsb_threshold=0x40000000:"
	       "glibc.cpu.x86_rep_stosb_threshold=0x40000000",
	       1);
	execlp("valgrind", "valgrind", "--tool=callgrind", "--quiet", "--vgdb=no",
	       "--instr-atstart=no", "--collect-atstart=no", option, program, prefix, (char *)NULL);
	err(EXIT_NO_COUNT, "cannot run valgrind");
}

int main(int argc, char **argv)
{
	const char *prefix = argc > 1 ? argv[1] : "";
	uint32_t checked = 0, failed = 0;

	if (argc > 2)
		errx(EXIT_NO_COUNT, "usage: sim-growth [ROW-PREFIX]");
	if (!RUNNING_ON_VALGRIND)
		exec_under_callgrind(argv[0], prefix);
	printf("%-22s %5s %5s %10s %10s %6s %6s\n", "instructions per job", "n", "m", "at n",
	       "at m", "ratio", "limit");
	for (const struct growth_row *row = growth_rows; row->name; row++) {
		if (!text_has_prefix(row->name, prefix))
			continue;
		checked++;
		failed += !check_row(argv[0], row);
	}
	if (checked == 0)
		errx(EXIT_NO_COUNT, "no row begins with %s; see test/sim/README.md", prefix);
	return failed > 0;
}
