/* The sampling thread. `lock` guards the list and the results, and is never held during I/O. */
#include "sched/keeper/os/usage_sampler.h"

#include <pthread.h>
#include <stdlib.h>
#include <sys/queue.h>
#include <time.h>
#include <unistd.h>

#include "core/base/grow.h"
#include "core/base/must.h"
#include "core/os/clock.h"
#include "sched/os/cgroup.h"

/* The time between samples is a fraction of the youngest job's age, within these bounds. */
#define INTERVAL_MIN_US UINT64_C(100000)
#define INTERVAL_MAX_US UINT64_C(1000000)
#define AGE_DIVISOR     20u
/* The thread rests this many times as long as it has worked. */
#define REST_FACTOR       30u
#define THREAD_STACK_SIZE (256u << 10)

struct sample {
	uint64_t memory;
	uint64_t resident; /* an upper bound that is cheap to get */
	uint32_t process_count;
	uint32_t orphan_count, orphan_capacity;
	int32_t *orphans;
};

struct usage_probe {
	struct process_tree tree; /* first, so that a process's mark is also its probe */
	LIST_ENTRY(usage_probe) link;
	uint64_t started_us;
	bool in_memory_cgroup;
	bool in_use; /* by the thread, which then frees it if it is removed */
	bool removed;
	uint64_t peak;
	struct sample latest;
	struct sample next; /* the thread's own */
};

struct usage_sampler {
	pthread_mutex_t lock;
	pthread_cond_t wakeup;
	pthread_t thread;
	bool has_thread;
	bool stopping;
	bool waits_for_jobs;
	LIST_HEAD(, usage_probe) probes; /* youngest first */
	uint32_t count;
};

static void free_probe(struct usage_probe *probe)
{
	free(probe->latest.orphans);
	free(probe);
}

/* Whether the processes together may exceed what is already known. ru_maxrss covers a single one. */
static bool may_be_peak(const struct usage_probe *probe)
{
	return probe->next.process_count > 1 && probe->next.resident > probe->peak;
}

static void sample_procfs(struct process_tree *const *trees, uint32_t count)
{
	const pid_t keeper = getpid();
	struct procfs_snapshot processes;

	process_trees_sample(trees, count, &processes);
	for (uint32_t i = 0; i < processes.count; i++) {
		const struct procfs_process *process = &processes.items[i];
		struct usage_probe *probe = process->mark;

		if (probe == NULL)
			continue;
		struct sample *next = &probe->next;

		next->process_count++;
		next->resident += process->resident;
		if (process->parent == keeper && process->session != probe->tree.leader) {
			GROW(next->orphans, next->orphan_capacity, next->orphan_count + 1, 16);
			next->orphans[next->orphan_count++] = process->pid;
		}
	}
	for (uint32_t i = 0; i < processes.count; i++) {
		struct usage_probe *probe = processes.items[i].mark;

		if (probe != NULL && may_be_peak(probe))
			probe->next.memory += procfs_proportional_memory(processes.items[i].pid);
	}
	procfs_snapshot_fini(&processes);
}

static void sample_trees(struct process_tree *const *trees, uint32_t count)
{
	bool needs_procfs = false;

	for (uint32_t i = 0; i < count; i++) {
		struct usage_probe *probe = (struct usage_probe *)trees[i];

		probe->next = (struct sample){0};
		if (probe->in_memory_cgroup)
			probe->next.memory = cgroup_memory_in_use(probe->tree.cgroup);
		else
			needs_procfs = true;
	}
	if (needs_procfs)
		sample_procfs(trees, count);
}

/* Called with the lock held, and releases it meanwhile. Most jobs end before their first sample. */
static void sample_all(struct usage_sampler *s)
{
	struct process_tree **trees = must_calloc(s->count + 1, sizeof(struct process_tree *));
	const uint64_t now_us = clock_now_us();
	struct usage_probe *probe;
	uint32_t count = 0;

	LIST_FOREACH (probe, &s->probes, link) {
		probe->in_use = now_us - probe->started_us >= INTERVAL_MIN_US / 2;
		if (probe->in_use)
			trees[count++] = &probe->tree;
	}
	pthread_mutex_unlock(&s->lock);
	sample_trees(trees, count);
	pthread_mutex_lock(&s->lock);
	for (uint32_t i = 0; i < count; i++) {
		probe = (struct usage_probe *)trees[i];
		probe->in_use = false;
		free(probe->latest.orphans);
		probe->latest = probe->next;
		if (probe->latest.memory > probe->peak)
			probe->peak = probe->latest.memory;
		if (probe->removed)
			free_probe(probe);
	}
	free(trees);
}

/* A wait ends early only for a signal on `wakeup`. */
static void wait_us(struct usage_sampler *s, uint64_t delay_us)
{
	const uint64_t until_us = clock_read_us(CLOCK_MONOTONIC) + delay_us;
	const struct timespec until = {.tv_sec = (time_t)(until_us / 1000000),
				       .tv_nsec = (long)(until_us % 1000000) * 1000};

	if (!s->stopping)
		pthread_cond_timedwait(&s->wakeup, &s->lock, &until);
}

/* Wait out the part of the interval above INTERVAL_MIN_US. A new job ends that wait. */
static void wait_for_jobs(struct usage_sampler *s)
{
	const struct usage_probe *youngest = LIST_FIRST(&s->probes);

	s->waits_for_jobs = true;
	if (youngest == NULL) {
		pthread_cond_wait(&s->wakeup, &s->lock);
	} else {
		const uint64_t wanted_us = (clock_now_us() - youngest->started_us) / AGE_DIVISOR;
		const uint64_t interval_us =
			wanted_us < INTERVAL_MAX_US ? wanted_us : INTERVAL_MAX_US;

		if (interval_us > INTERVAL_MIN_US)
			wait_us(s, interval_us - INTERVAL_MIN_US);
	}
	s->waits_for_jobs = false;
}

static void *thread_main(void *argument)
{
	struct usage_sampler *s = argument;
	uint64_t rest_us = 0;

	pthread_mutex_lock(&s->lock);
	while (!s->stopping) {
		wait_for_jobs(s);
		wait_us(s, rest_us > INTERVAL_MIN_US ? rest_us : INTERVAL_MIN_US);
		const uint64_t cpu_before_us = clock_read_us(CLOCK_THREAD_CPUTIME_ID);

		sample_all(s);
		rest_us = (clock_read_us(CLOCK_THREAD_CPUTIME_ID) - cpu_before_us) * REST_FACTOR;
	}
	pthread_mutex_unlock(&s->lock);
	return NULL;
}

struct usage_sampler *usage_sampler_open(void)
{
	struct usage_sampler *s = must_calloc(1, sizeof(*s));
	pthread_condattr_t attr;

	LIST_INIT(&s->probes);
	pthread_mutex_init(&s->lock, NULL);
	pthread_condattr_init(&attr);
	pthread_condattr_setclock(&attr, CLOCK_MONOTONIC);
	pthread_cond_init(&s->wakeup, &attr);
	pthread_condattr_destroy(&attr);
	return s;
}

void usage_sampler_close(struct usage_sampler *s)
{
	must(s->count == 0);
	pthread_mutex_lock(&s->lock);
	s->stopping = true;
	pthread_cond_signal(&s->wakeup);
	pthread_mutex_unlock(&s->lock);
	if (s->has_thread)
		pthread_join(s->thread, NULL);
	pthread_cond_destroy(&s->wakeup);
	pthread_mutex_destroy(&s->lock);
	free(s);
}

/* If this fails, the next job tries again. */
static void start_thread(struct usage_sampler *s)
{
	pthread_attr_t attr;

	pthread_attr_init(&attr);
	(void)pthread_attr_setstacksize(&attr, THREAD_STACK_SIZE);
	s->has_thread = pthread_create(&s->thread, &attr, thread_main, s) == 0;
	pthread_attr_destroy(&attr);
}

struct usage_probe *usage_sampler_add(struct usage_sampler *s, const struct process_tree *tree,
				      bool in_memory_cgroup)
{
	struct usage_probe *probe = must_calloc(1, sizeof(*probe));

	probe->tree = *tree;
	probe->in_memory_cgroup = in_memory_cgroup;
	probe->started_us = clock_now_us();
	pthread_mutex_lock(&s->lock);
	LIST_INSERT_HEAD(&s->probes, probe, link);
	s->count++;
	if (s->waits_for_jobs)
		pthread_cond_signal(&s->wakeup);
	pthread_mutex_unlock(&s->lock);
	if (!s->has_thread)
		start_thread(s);
	return probe;
}

uint64_t usage_sampler_remove(struct usage_sampler *s, struct usage_probe *probe)
{
	pthread_mutex_lock(&s->lock);
	const uint64_t peak = probe->peak;

	LIST_REMOVE(probe, link);
	s->count--;
	probe->removed = true;
	if (!probe->in_use)
		free_probe(probe);
	pthread_mutex_unlock(&s->lock);
	return peak;
}

int32_t usage_sampler_find_leader(struct usage_sampler *s, int32_t orphan)
{
	const struct usage_probe *probe;
	int32_t leader = 0;

	pthread_mutex_lock(&s->lock);
	LIST_FOREACH (probe, &s->probes, link) {
		for (uint32_t i = 0; i < probe->latest.orphan_count; i++)
			if (probe->latest.orphans[i] == orphan)
				leader = probe->tree.leader;
	}
	pthread_mutex_unlock(&s->lock);
	return leader;
}
