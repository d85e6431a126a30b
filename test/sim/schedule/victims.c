/* Puts each stopped job back, beside the tasks that its plan kept and those that started in its room. */
#include "test/sim/schedule/victims.h"

#include <err.h>
#include <stdlib.h>

#include "core/base/grow.h"
#include "test/sim/schedule/cluster.h"

struct victim {
	const struct workload_job *job;
	uint64_t stopped_us;
	uint64_t turn; /* of the director; the stops of one plan share it */
	struct tasks own, others;
};

struct victims {
	struct victim *items; /* those that may not have exited yet */
	uint32_t count, capacity;
	uint32_t judged;
};

/* Without its devices: a job that starts later could have had other ones. */
static void add_other(struct tasks *tasks, struct task task)
{
	task.gpu_devices = 0;
	GROW(tasks->items, tasks->capacity, tasks->count + 1, 16);
	tasks->items[tasks->count++] = task;
}

static void remove_job(struct tasks *tasks, const struct workload_job *job)
{
	for (uint32_t i = tasks->count; i-- > 0;)
		if (tasks->items[i].job == job)
			REMOVE_AT(tasks->items, tasks->count, i);
}

static void note_stop(struct cluster *c, const struct workload_job *job)
{
	struct victims *victims = c->context;
	struct victim victim = {.job = job, .stopped_us = c->now_us, .turn = c->turns};

	for (uint32_t i = 0; i < victims->count; i++) {
		if (victims->items[i].turn != victim.turn)
			continue;
		if (victims->items[i].job == job)
			return; /* another of its tasks came first */
		remove_job(&victims->items[i].others, job);
	}
	for (uint32_t i = 0; i < c->running.count; i++) {
		const struct task *task = &c->running.items[i];

		if (task->job == job) {
			GROW(victim.own.items, victim.own.capacity, victim.own.count + 1, 4);
			victim.own.items[victim.own.count++] = *task;
		} else if (!task->was_killed) {
			add_other(&victim.others, *task);
		}
	}
	GROW(victims->items, victims->capacity, victims->count + 1, 8);
	victims->items[victims->count++] = victim;
}

static bool has_attempt(const struct tasks *tasks, struct attempt attempt)
{
	for (uint32_t i = 0; i < tasks->count; i++)
		if (attempt_equal(tasks->items[i].attempt, attempt))
			return true;
	return false;
}

static void add_started_tasks(const struct cluster *c, struct victim *victim)
{
	for (uint32_t i = 0; i < c->running.count; i++) {
		const struct task *task = &c->running.items[i];

		if (task->job->preemptible || has_attempt(&victim->others, task->attempt))
			continue;
		if (task->job->steps)
			remove_job(&victim->others, task->job);
		add_other(&victim->others, *task);
	}
}

/* See exception.failover. */
static bool director_has_changed(const struct cluster *c, const struct victim *victim)
{
	const uint64_t interval_us = c->workload->failover_interval_us;

	return interval_us && victim->stopped_us / interval_us != c->now_us / interval_us;
}

static bool still_fits(const struct workload *workload, struct victim *victim)
{
	for (uint32_t i = 0; i < victim->own.count; i++) {
		if (room_find_excess(workload, &victim->others, &victim->own.items[i]))
			return false;
		add_other(&victim->others, victim->own.items[i]);
	}
	return true;
}

static void judge(struct cluster *c, struct victim *victim)
{
	struct victims *victims = c->context;

	if (director_has_changed(c, victim))
		return;
	if (still_fits(c->workload, victim))
		errx(1, "job %td is stopped at %.3f s, but fits beside the jobs that start",
		     victim->job - c->workload->jobs, seconds(victim->stopped_us));
	victims->judged++;
}

static void forget(struct victims *victims, uint32_t index)
{
	free(victims->items[index].own.items);
	free(victims->items[index].others.items);
	REMOVE_AT(victims->items, victims->count, index);
}

static void observe(struct cluster *c)
{
	struct victims *victims = c->context;

	for (uint32_t i = victims->count; i-- > 0;) {
		struct victim *victim = &victims->items[i];

		add_started_tasks(c, victim);
		if (c->now_us < victim->stopped_us + c->workload->exit_us)
			continue;
		judge(c, victim);
		forget(victims, i);
	}
}

uint32_t victims_check(struct workload *workload)
{
	struct victims victims = {0};

	cluster_run(&(struct cluster){.workload = workload,
				      .observe = observe,
				      .observe_stop = note_stop,
				      .context = &victims});
	while (victims.count > 0)
		forget(&victims, 0);
	free(victims.items);
	return victims.judged;
}
