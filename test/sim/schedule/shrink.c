/* Each trial runs in a child process, so that a crash can be reduced like any other failure. */
#include "test/sim/schedule/shrink.h"

#include <err.h>
#include <stddef.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>
#include <sys/wait.h>
#include <unistd.h>

#include "test/sim/schedule/room.h"

/* Times are rounded up to these, which keep steps in whole milliseconds. */
static const uint64_t grains_us[] = {60 * SECOND_US, 30 * SECOND_US, 6 * SECOND_US};

struct field {
	size_t offset, size;
};

#define FIELD(type, name)                                                                          \
	{                                                                                          \
		offsetof(struct type, name), sizeof(((struct type *)0)->name)                      \
	}

/* Those that are simplest when they are 0. */
static const struct field cluster_fields[] = {
	FIELD(workload, fair_share),
	FIELD(workload, failover_interval_us),
	FIELD(workload, exit_us),
};
static const struct field job_fields[] = {
	FIELD(workload_job, array),          FIELD(workload_job, max_parallel),
	FIELD(workload_job, steps),          FIELD(workload_job, group),
	FIELD(workload_job, excluded),       FIELD(workload_job, gpus),
	FIELD(workload_job, memory_gib),     FIELD(workload_job, cores),
	FIELD(workload_job, tasks_per_node), FIELD(workload_job, exclusive),
	FIELD(workload_job, preemptible),    FIELD(workload_job, owner),
	FIELD(workload_job, priority),
};

struct search {
	const struct check *check;
	int status;            /* of the failure, from wait() */
	struct workload *best; /* the smallest workload that has it */
	struct workload trial; /* a copy of that, to be simplified */
	bool has_improved;
};

static int run_in_child(const struct check *check, struct workload *workload)
{
	int status;

	fflush(NULL);
	const pid_t child = fork();

	if (child == 0) {
		close(STDERR_FILENO);
		check->run(workload);
		_exit(0);
	}
	if (child < 0 || waitpid(child, &status, 0) < 0)
		err(2, "cannot run a trial");
	return status;
}

static bool is_valid(const struct workload *workload)
{
	for (const struct workload_job *job = workload->jobs;
	     job < workload->jobs + workload->count; job++)
		if ((job->max_parallel && !job->array) ||
		    (job > workload->jobs && job->submit_us < job[-1].submit_us) ||
		    (workload->workers <= WORKER_KINDS_MAX && !room_fits_alone(workload, job)))
			return false;
	return workload->count > 0;
}

/* Keep the trial if it still fails in the same way, and otherwise undo it. */
static bool try_trial(struct search *s)
{
	const bool fails = is_valid(&s->trial) && run_in_child(s->check, &s->trial) == s->status;
	struct workload *kept = fails ? &s->trial : s->best, *other = fails ? s->best : &s->trial;

	free(other->jobs);
	*other = workload_copy(kept);
	s->has_improved |= fails;
	return fails;
}

/* Returns false if it was 0 already. */
static bool clear(void *object, struct field field)
{
	static const uint64_t zero;
	char *value = (char *)object + field.offset;
	const bool was_set = memcmp(value, &zero, field.size) != 0;

	memset(value, 0, field.size);
	return was_set;
}

static void try_number(struct search *s, uint32_t *number, uint32_t simplest)
{
	if (*number <= simplest)
		return;
	*number = simplest;
	try_trial(s);
}

static void remove_jobs(struct search *s)
{
	for (uint32_t count = s->best->count / 2; count > 0; count /= 2)
		for (uint32_t first = 0; first + count <= s->best->count;) {
			workload_remove(&s->trial, first, count);
			if (!try_trial(s))
				first += count;
		}
}

static uint32_t without_bit(uint32_t mask, uint32_t bit)
{
	const uint32_t below = (1u << bit) - 1;

	return (mask & below) | (mask >> 1 & ~below);
}

static void remove_worker(struct workload *workload, uint32_t worker)
{
	workload->workers--;
	for (uint32_t i = worker; i + 1 < WORKER_KINDS_MAX; i++)
		workload->kinds[i] = workload->kinds[i + 1];
	for (uint32_t i = 0; i < WORKLOAD_GROUPS_MAX; i++)
		workload->groups[i].members = without_bit(workload->groups[i].members, worker);
	for (uint32_t i = 0; i < WORKLOAD_WINDOWS_MAX; i++)
		workload->windows[i].workers = without_bit(workload->windows[i].workers, worker);
	for (uint32_t i = 0; i < workload->count; i++) {
		struct workload_job *job = &workload->jobs[i];

		job->excluded = without_bit(job->excluded, worker);
		job->nodes = MIN(job->nodes, workload->workers);
		if (job->nodes > 1 && workload->workers <= WORKER_KINDS_MAX &&
		    !room_fits_alone(workload, job))
			job->nodes--;
	}
}

static void simplify_cluster(struct search *s)
{
	struct workload *trial = &s->trial;

	for (uint32_t i = MIN(trial->workers, WORKER_KINDS_MAX); i-- > 0 && trial->workers > 1;) {
		remove_worker(trial, i);
		try_trial(s);
	}
	for (size_t i = 0; i < sizeof(cluster_fields) / sizeof(*cluster_fields); i++)
		if (clear(trial, cluster_fields[i]))
			try_trial(s);
	for (uint32_t i = 0; i < WORKLOAD_GROUPS_MAX; i++) {
		try_number(s, &trial->groups[i].max_active, 0);
		if (!trial->groups[i].max_active)
			try_number(s, &trial->groups[i].members, 0);
	}
	for (enum amount k = 0; k < AMOUNT_COUNT; k++) {
		for (uint32_t i = 0; i < LIMITED_OWNERS_MAX; i++)
			try_number(s, &trial->limits[i].of[k], 0);
		for (uint32_t i = 0; i < MIN(trial->workers, WORKER_KINDS_MAX); i++)
			try_number(s, &trial->kinds[i].of[k], k == GPUS ? 0 : 1);
	}
}

static bool round_up(uint64_t *time_us, uint64_t grain_us)
{
	if (*time_us == NEVER || *time_us % grain_us == 0)
		return false;
	*time_us = roundup(*time_us, grain_us);
	return true;
}

/* The elements of an array change together. */
static void simplify_job(struct search *s, uint32_t first)
{
	const uint32_t end = first + workload_array_size(s->best, first);

	for (size_t k = 0; k < sizeof(job_fields) / sizeof(*job_fields); k++) {
		bool has_changed = false;

		for (uint32_t i = first; i < end; i++)
			has_changed |= clear(&s->trial.jobs[i], job_fields[k]);
		if (has_changed)
			try_trial(s);
	}
	if (s->trial.jobs[first].nodes > 1) {
		for (uint32_t i = first; i < end; i++)
			s->trial.jobs[i].nodes--;
		try_trial(s);
	}
	for (size_t k = 0; k < sizeof(grains_us) / sizeof(*grains_us); k++) {
		bool has_changed = false;

		for (uint32_t i = first; i < end; i++) {
			has_changed |= round_up(&s->trial.jobs[i].run_us, grains_us[k]);
			has_changed |= round_up(&s->trial.jobs[i].limit_us, grains_us[k]);
		}
		if (has_changed)
			try_trial(s);
		if (s->trial.jobs[first].submit_us % grains_us[k] == 0)
			continue;
		for (uint32_t i = first; i < end; i++)
			s->trial.jobs[i].submit_us -= s->trial.jobs[i].submit_us % grains_us[k];
		try_trial(s);
	}
}

int shrink(const struct check *check, struct workload *workload)
{
	struct search s = {
		.check = check, .status = run_in_child(check, workload), .best = workload};

	if (s.status == 0)
		return 0;
	s.trial = workload_copy(workload);
	do {
		s.has_improved = false;
		remove_jobs(&s);
		for (uint32_t i = 0; i < workload->count; i += workload_array_size(workload, i))
			simplify_job(&s, i);
		simplify_cluster(&s);
	} while (s.has_improved);
	free(s.trial.jobs);
	return s.status;
}
