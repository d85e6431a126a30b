/* The sampling thread. `lock` guards the list and the results, and is never held during I/O. */
#include "sched/worker/keeper/os/usage_sampler.h"

#include <pthread.h>
#include <stdlib.h>
#include <sys/queue.h>
#include <time.h>
#include <unistd.h>

#include "core/base/minmax.h"
#include "core/base/must.h"
#include "core/os/clock.h"

/* The time between samples is a fraction of the youngest job's age, within these bounds. */
#define INTERVAL_MIN_US UINT64_C(100000)
#define INTERVAL_MAX_US UINT64_C(1000000)
#define AGE_DIVISOR     20u
/* The thread rests this many times as long as it has worked. */
#define REST_FACTOR       30u
#define THREAD_STACK_SIZE (256u << 10)

struct sample {
	struct memory_sample memory;
	struct procfs_snapshot orphans;
};

struct usage_probe {
	struct process_tree tree; /* first, so that a process's mark is also its probe */
	LIST_ENTRY(usage_probe) link;
	uint64_t started_us;
	bool has_limit, is_cgroup_v2;
	struct job_memory *memory; /* the thread's own */
	bool in_use;               /* by the thread, which then frees it if it is removed */
	bool removed;
	uint64_t peak;
	struct sample latest;
	struct sample next; /* the thread's own */
};

struct usage_sampler {
	pthread_mutex_t lock;
	pthread_cond_t wakeup, answer;
	pthread_t thread;
	bool has_thread;
	bool stopping;
	uint64_t due_us, rested_us; /* the next regular sample waits for both */
	uint64_t busy_since_us;     /* 0: the thread is waiting */
	uint64_t request_count, answer_count;
	enum memory_walk requested_walk;
	LIST_HEAD(, usage_probe) probes; /* youngest first */
	uint32_t count;
};

static uint64_t monotonic_us(void)
{
	return clock_read_us(CLOCK_MONOTONIC);
}

static void free_probe(struct usage_probe *probe)
{
	job_memory_close(probe->memory);
	procfs_snapshot_fini(&probe->latest.orphans);
	free(probe);
}

static void note_orphans(const struct procfs_snapshot *processes)
{
	const pid_t keeper = getpid();

	for (uint32_t i = 0; i < processes->count; i++) {
		const struct procfs_process *process = &processes->items[i];
		struct usage_probe *probe = process->mark;

		if (probe != NULL && procfs_is_adopted(process, keeper) &&
		    process->session != probe->tree.leader)
			procfs_snapshot_append(&probe->next.orphans, process);
	}
}

/* Returns the CPU time that other threads and the launcher have spent on it. */
static uint64_t sample_trees(struct process_tree *const *trees, uint32_t count,
			     enum memory_walk walk)
{
	struct procfs_snapshot processes = {0};
	bool needs_procfs = false;
	uint64_t scan_cpu_us = 0;

	for (uint32_t i = 0; i < count; i++) /* under cgroup v1, for the orphans */
		needs_procfs |= !((struct usage_probe *)trees[i])->is_cgroup_v2;
	if (needs_procfs)
		process_trees_sample(trees, count, &processes);
	for (uint32_t i = 0; i < count; i++) {
		struct usage_probe *probe = (struct usage_probe *)trees[i];

		probe->next = (struct sample){
			.memory = job_memory_measure(probe->memory, &processes, probe, walk)};
		scan_cpu_us += probe->next.memory.scan_cpu_us;
	}
	note_orphans(&processes);
	procfs_snapshot_fini(&processes);
	return scan_cpu_us;
}

/* Called with the lock held, and releases it meanwhile. Returns the CPU time that it has cost. */
static uint64_t sample_jobs(struct usage_sampler *s, enum memory_walk walk, uint64_t min_age_us)
{
	const uint64_t cpu_before_us = clock_read_us(CLOCK_THREAD_CPUTIME_ID);
	struct process_tree **trees = must_calloc(s->count + 1, sizeof(struct process_tree *));
	struct usage_probe *probe;
	uint32_t count = 0;

	s->busy_since_us = monotonic_us();
	LIST_FOREACH (probe, &s->probes, link) {
		probe->in_use = s->busy_since_us - probe->started_us >= min_age_us &&
				(walk != WALK_NEAR_LIMIT || probe->has_limit);
		if (probe->in_use)
			trees[count++] = &probe->tree;
	}
	pthread_mutex_unlock(&s->lock);
	const uint64_t scan_cpu_us = sample_trees(trees, count, walk);

	pthread_mutex_lock(&s->lock);
	for (uint32_t i = 0; i < count; i++) {
		probe = (struct usage_probe *)trees[i];
		probe->in_use = false;
		procfs_snapshot_fini(&probe->latest.orphans);
		probe->latest = probe->next;
		probe->peak = max_u64(probe->peak, probe->latest.memory.bytes);
		if (probe->removed)
			free_probe(probe);
	}
	s->busy_since_us = 0;
	free(trees);
	return clock_read_us(CLOCK_THREAD_CPUTIME_ID) - cpu_before_us + scan_cpu_us;
}

/* Returns false once the time has come. */
static bool wait_until(struct usage_sampler *s, pthread_cond_t *condition, uint64_t until_us)
{
	const struct timespec until = {.tv_sec = (time_t)(until_us / 1000000),
				       .tv_nsec = (long)(until_us % 1000000) * 1000};

	if (until_us == UINT64_MAX)
		return pthread_cond_wait(condition, &s->lock) == 0;
	return pthread_cond_timedwait(condition, &s->lock, &until) == 0;
}

/* Most jobs end before their first sample. */
static void sample_regularly(struct usage_sampler *s)
{
	const uint64_t cpu_us = sample_jobs(s, WALK_ALWAYS, INTERVAL_MIN_US / 2);
	const struct usage_probe *youngest = LIST_FIRST(&s->probes);
	const uint64_t now_us = monotonic_us();

	s->rested_us = now_us + cpu_us * REST_FACTOR;
	s->due_us = UINT64_MAX;
	if (youngest != NULL) {
		const uint64_t wanted_us = (now_us - youngest->started_us) / AGE_DIVISOR;

		s->due_us = now_us + min_u64(max_u64(wanted_us, INTERVAL_MIN_US), INTERVAL_MAX_US);
	}
}

static void answer_requests(struct usage_sampler *s)
{
	const uint64_t request_count = s->request_count;
	const enum memory_walk walk = s->requested_walk;

	s->requested_walk = WALK_NEAR_LIMIT;
	(void)sample_jobs(s, walk, 0);
	s->answer_count = request_count;
	pthread_cond_signal(&s->answer);
}

static void *thread_main(void *argument)
{
	struct usage_sampler *s = argument;

	pthread_mutex_lock(&s->lock);
	while (!s->stopping) {
		const uint64_t due_us = max_u64(s->due_us, s->rested_us);

		/* A shortage cannot wait. Checks of limits never stop coming, and have to. */
		if (monotonic_us() >= due_us && s->requested_walk == WALK_NEAR_LIMIT)
			sample_regularly(s);
		else if (s->answer_count < s->request_count)
			answer_requests(s);
		else
			(void)wait_until(s, &s->wakeup, due_us);
	}
	pthread_mutex_unlock(&s->lock);
	return NULL;
}

struct usage_sampler *usage_sampler_open(void)
{
	struct usage_sampler *s = must_calloc(1, sizeof(*s));
	pthread_condattr_t attr;

	LIST_INIT(&s->probes);
	s->due_us = UINT64_MAX;
	pthread_mutex_init(&s->lock, NULL);
	pthread_condattr_init(&attr);
	pthread_condattr_setclock(&attr, CLOCK_MONOTONIC);
	pthread_cond_init(&s->wakeup, &attr);
	pthread_cond_init(&s->answer, &attr);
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
	pthread_cond_destroy(&s->answer);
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
				      const struct memory_source *source)
{
	struct usage_probe *probe = must_calloc(1, sizeof(*probe));

	probe->tree = *tree;
	probe->has_limit = source->limit != 0;
	probe->is_cgroup_v2 = source->is_cgroup_v2;
	probe->memory = job_memory_open(source);
	probe->started_us = monotonic_us();
	pthread_mutex_lock(&s->lock);
	LIST_INSERT_HEAD(&s->probes, probe, link);
	s->count++;
	if (s->due_us > probe->started_us + INTERVAL_MIN_US) {
		s->due_us = probe->started_us + INTERVAL_MIN_US;
		pthread_cond_signal(&s->wakeup);
	}
	pthread_mutex_unlock(&s->lock);
	if (!s->has_thread)
		start_thread(s);
	return probe;
}

bool usage_sampler_refresh(struct usage_sampler *s, enum memory_walk walk, uint64_t timeout_us)
{
	bool has_time = s->has_thread;

	pthread_mutex_lock(&s->lock);
	const uint64_t since_us = s->busy_since_us != 0 ? s->busy_since_us : monotonic_us();

	s->request_count++;
	if (walk > s->requested_walk)
		s->requested_walk = walk;
	pthread_cond_signal(&s->wakeup);
	while (has_time && s->answer_count < s->request_count)
		has_time = wait_until(s, &s->answer, since_us + timeout_us);
	const bool is_answered = s->answer_count == s->request_count;

	pthread_mutex_unlock(&s->lock);
	return is_answered;
}

uint64_t usage_sampler_memory(struct usage_sampler *s, const struct usage_probe *probe)
{
	pthread_mutex_lock(&s->lock);
	const uint64_t bytes = probe->latest.memory.bytes;

	pthread_mutex_unlock(&s->lock);
	return bytes;
}

uint64_t usage_sampler_most_file_pages(struct usage_sampler *s, const struct usage_probe *probe)
{
	pthread_mutex_lock(&s->lock);
	const uint64_t bytes = probe->latest.memory.most_file_pages;

	pthread_mutex_unlock(&s->lock);
	return bytes;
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
		if (procfs_find(&probe->latest.orphans, orphan) != NULL)
			leader = probe->tree.leader;
	}
	pthread_mutex_unlock(&s->lock);
	return leader;
}
