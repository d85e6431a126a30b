/* Decides when to scan a job, and works out its memory in between. */
#include "sched/worker/keeper/os/job_memory.h"

#include <pthread.h>
#include <stdatomic.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "core/base/minmax.h"
#include "core/base/must.h"
#include "core/os/clock.h"
#include "sched/worker/os/cgroup.h"
#include "sched/worker/spawn/launcher_client.h"

/* Before a scan is repeated for a job's limit, this many times its CPU time pass. */
#define REST_FACTOR 10u
/* A job that seems idle can have used less than a clock tick to write a file. */
#define IDLE_MAX_US UINT64_C(5000000)
/* A scan that takes longer goes on beside the other jobs' samples. */
#define SCAN_WAIT_US    UINT64_C(80000)
#define QUICK_WALK_US   UINT64_C(20000)
#define SCAN_STACK_SIZE (256u << 10)
/* Page tables take 8 bytes for each 4 KiB. cgroup v1 does not list them. */
#define PAGE_TABLE_DIVISOR 512u
/* Enough for 500 processes. */
#define CGROUP_PIDS_TEXT_MAX 4096u

/* Sums over the job's processes. While they stay the same, so do its pages. */
struct activity {
	uint64_t identity; /* changes with a fork, an exec or an exit */
	uint64_t fault_count, resident;
};

struct scan {
	pthread_t thread;
	atomic_bool is_released; /* by the thread or by the job; the second of them frees it */
	struct memory_source source;
	struct procfs_snapshot processes;
	struct activity activity;
	struct memory_figures figures;
	struct memory_counters counters; /* at its end */
	uint64_t cpu_us;
};

struct job_memory {
	struct memory_source source;
	struct memory_sample sample;
	struct activity activity;
	struct memory_counters counters;
	struct memory_figures figures;
	struct scan *scan; /* NULL: none is under way */
	uint64_t scanned_us, scanned_job_cpu_us, rested_us;
	struct {
		struct activity activity;
		struct memory_counters counters;
		uint64_t cpu_us;
	} walked;
};

static atomic_uint abandoned_scan_count;

/* --- The scan's thread --- */

static void free_scan(struct scan *scan)
{
	procfs_snapshot_fini(&scan->processes);
	free(scan);
}

/* A job releases only a scan that it abandons. Otherwise it joins the thread. */
static void release_scan(struct scan *scan)
{
	if (!atomic_exchange(&scan->is_released, true))
		return;
	free_scan(scan);
	abandoned_scan_count--;
}

static void ask_launcher(struct scan *scan)
{
	struct launcher_request request = {.type = LAUNCHER_SCAN_MEMORY,
					   .attempt = scan->source.attempt,
					   .supervisor = scan->source.supervisor,
					   .uid = scan->source.uid,
					   .scan = scan->figures,
					   .started_wall_us =
						   scan->source.ownership.started_wall_us};
	struct launcher_reply reply;

	if (launcher_client_scan_memory(&request, &reply)) {
		scan->figures = reply.scan;
		scan->cpu_us = reply.cpu_us;
	} else {
		scan->figures.walks = false;
	}
}

static void *run_scan(void *argument)
{
	struct scan *scan = argument;

	if (scan->source.supervisor != 0)
		ask_launcher(scan);
	else
		memory_scan(&scan->processes, &scan->source.ownership, &scan->figures);
	scan->counters = memory_read_counters(&scan->processes);
	scan->cpu_us += clock_read_us(CLOCK_THREAD_CPUTIME_ID);
	release_scan(scan);
	return NULL;
}

/* Takes `processes`. If no thread can be started, the next sample tries again. */
static void start_scan(struct job_memory *m, struct procfs_snapshot *processes, bool walks)
{
	pthread_attr_t attr;

	if (abandoned_scan_count >= ABANDONED_SCANS_MAX)
		return;
	m->scan = must_calloc(1, sizeof(*m->scan));
	*m->scan = (struct scan){.source = m->source,
				 .processes = *processes,
				 .activity = m->activity,
				 .figures = m->figures};
	m->scan->figures.walks = walks;
	*processes = (struct procfs_snapshot){0};
	pthread_attr_init(&attr);
	(void)pthread_attr_setstacksize(&attr, SCAN_STACK_SIZE);
	if (pthread_create(&m->scan->thread, &attr, run_scan, m->scan) != 0) {
		free_scan(m->scan);
		m->scan = NULL;
	}
	pthread_attr_destroy(&attr);
}

static void collect_scan(struct job_memory *m, uint64_t wait_us)
{
	const uint64_t until_us = clock_read_us(CLOCK_REALTIME) + wait_us;
	const struct timespec until = {.tv_sec = (time_t)(until_us / 1000000),
				       .tv_nsec = (long)(until_us % 1000000) * 1000};
	struct scan *scan = m->scan;

	if (scan == NULL || pthread_timedjoin_np(scan->thread, NULL, &until) != 0)
		return;
	m->figures = scan->figures;
	m->counters = scan->counters;
	m->activity = scan->activity;
	if (scan->figures.walks) {
		m->walked.activity = scan->activity;
		m->walked.counters = scan->counters;
		m->walked.cpu_us = scan->cpu_us;
	}
	m->sample.scan_cpu_us += scan->cpu_us;
	m->rested_us = clock_now_us() + scan->cpu_us * REST_FACTOR;
	free_scan(scan);
	m->scan = NULL;
}

/* --- Between scans --- */

static uint64_t difference(uint64_t a, uint64_t b)
{
	return a > b ? a - b : b - a;
}

static uint64_t with_page_tables(uint64_t bytes)
{
	return bytes + bytes / PAGE_TABLE_DIVISOR;
}

static bool is_above_limit(const struct job_memory *m, uint64_t bytes)
{
	return m->source.limit != 0 && with_page_tables(bytes) > m->source.limit;
}

/* Exact for a job whose processes share nothing. A fork raises the counters but takes no memory. */
static uint64_t follow_counters(const struct job_memory *m)
{
	const struct memory_counters *now = &m->counters;
	uint64_t pages = m->figures.page_bytes;

	if (m->activity.identity == m->walked.activity.identity) {
		pages += now->anonymous;
		pages -= min_u64(m->walked.counters.anonymous, pages);
	}
	pages = min_u64(max_u64(pages, now->certain), now->anonymous + now->shared);
	return pages + m->figures.file_bytes;
}

/* The counters miss the copy of a shared page, which takes a fault. */
static uint64_t most_possible(const struct job_memory *m)
{
	const uint64_t faults = difference(m->activity.fault_count, m->walked.activity.fault_count);
	const uint64_t pages = m->figures.page_bytes + faults * (uint64_t)sysconf(_SC_PAGESIZE) +
			       difference(m->counters.anonymous, m->walked.counters.anonymous) +
			       difference(m->counters.shared, m->walked.counters.shared);

	return min_u64(pages, m->counters.anonymous + m->counters.shared) + m->figures.file_bytes;
}

static bool needs_walk(const struct job_memory *m, enum memory_walk walk)
{
	const bool has_other_sharing = m->activity.identity != m->walked.activity.identity ||
				       m->counters.shared != m->walked.counters.shared;

	if (memcmp(&m->activity, &m->walked.activity, sizeof(m->activity)) == 0)
		return false;
	if (walk == WALK_FOR_SHARED && (has_other_sharing || m->walked.cpu_us < QUICK_WALK_US))
		return true;
	return walk == WALK_ALWAYS || is_above_limit(m, most_possible(m));
}

/* Checks of limits never stop coming, so they have to rest. */
static bool needs_scan(const struct job_memory *m, enum memory_walk walk, uint64_t job_cpu_us)
{
	const uint64_t now_us = clock_now_us();

	if (walk == WALK_NEAR_LIMIT && now_us < m->rested_us)
		return is_above_limit(m, follow_counters(m));
	return needs_walk(m, walk) || job_cpu_us != m->scanned_job_cpu_us ||
	       m->figures.file_bytes > 0 || now_us >= m->scanned_us + IDLE_MAX_US;
}

static uint64_t measure_processes(struct job_memory *m, struct procfs_snapshot *processes,
				  enum memory_walk walk)
{
	struct activity activity = {0};
	uint64_t job_cpu_us = 0;

	for (uint32_t i = 0; i < processes->count; i++) {
		const struct procfs_process *process = &processes->items[i];

		activity.identity += 2 * (uint64_t)process->pid + process->is_forked;
		activity.fault_count += process->fault_count;
		activity.resident += process->resident;
		job_cpu_us += process->cpu_us;
	}
	collect_scan(m, 0);
	if (memcmp(&activity, &m->activity, sizeof(activity)) != 0)
		m->counters = memory_read_counters(processes);
	m->activity = activity;
	if (m->scan == NULL && needs_scan(m, walk, job_cpu_us)) {
		m->scanned_us = clock_now_us();
		m->scanned_job_cpu_us = job_cpu_us;
		start_scan(m, processes, needs_walk(m, walk));
		collect_scan(m, SCAN_WAIT_US);
	}
	const uint64_t walked = m->figures.page_bytes + m->figures.file_bytes;
	const uint64_t bytes = follow_counters(m);

	/* A job is killed only for what a walk has found, or for what its processes cannot share. */
	if (is_above_limit(m, bytes) && !is_above_limit(m, max_u64(walked, m->counters.certain)))
		return m->source.limit;
	return with_page_tables(bytes);
}

/* The cgroup's own counter lacks the pages that another cgroup has read first. */
static void list_cgroup(const char *cgroup, struct procfs_snapshot *processes)
{
	char pids[CGROUP_PIDS_TEXT_MAX], *next = pids;

	(void)cgroup_read(cgroup, "cgroup.procs", pids, sizeof(pids));
	for (char *end; (end = strchr(next, '\n')) != NULL; next = end + 1)
		procfs_snapshot_append(processes, &(struct procfs_process){
							  .pid = (int32_t)strtol(next, NULL, 10)});
}

struct memory_sample job_memory_measure(struct job_memory *m, const struct procfs_snapshot *all,
					const void *mark, enum memory_walk walk)
{
	struct procfs_snapshot processes = {0};

	m->sample.scan_cpu_us = 0;
	if (m->source.cgroup[0] != '\0') {
		m->sample.bytes = with_page_tables(cgroup_memory_unreclaimable(m->source.cgroup));
		if (walk == WALK_ALWAYS)
			list_cgroup(m->source.cgroup, &processes);
		m->counters = memory_read_counters(&processes);
	} else {
		memory_list_processes(all, mark, &processes);
		m->sample.bytes = measure_processes(m, &processes, walk);
	}
	procfs_snapshot_fini(&processes);
	m->sample.most_file_pages = max_u64(m->sample.most_file_pages, m->counters.most_file_pages);
	return m->sample;
}

struct job_memory *job_memory_open(const struct memory_source *source)
{
	struct job_memory *m = must_calloc(1, sizeof(*m));

	m->source = *source;
	return m;
}

void job_memory_close(struct job_memory *m)
{
	if (m->scan != NULL) {
		pthread_detach(m->scan->thread);
		abandoned_scan_count++;
		release_scan(m->scan);
	}
	free(m);
}

uint64_t process_memory_mapped(int32_t pid)
{
	struct procfs_process process = {.pid = pid};
	const struct memory_counters counters =
		memory_read_counters(&(struct procfs_snapshot){.items = &process, .count = 1});

	return counters.anonymous + counters.shared;
}
