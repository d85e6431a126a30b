/* Reads /proc/PID/status and /proc/PID/smaps (proc(5)). */
#include "sched/keeper/os/job_memory.h"

#include <linux/kcmp.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/syscall.h>
#include <sys/sysmacros.h>
#include <unistd.h>

#include "core/base/minmax.h"
#include "core/base/must.h"
#include "core/os/clock.h"
#include "sched/keeper/os/tmpfs_files.h"
#include "sched/os/cgroup.h"

/* Before slow work is repeated for a job's limit, this many times its duration pass. */
#define REST_FACTOR 10u
/* A job that seems idle can have used less than a clock tick to write a file. */
#define IDLE_MAX_US UINT64_C(5000000)
/* Between vfork and exec, a process touches few pages. */
#define VFORK_FAULTS_MAX 64u
/* Page tables take 8 bytes for each 4 KiB. cgroup v1 does not list them. */
#define PAGE_TABLE_DIVISOR 512u
/* Enough for 500 processes. */
#define CGROUP_PIDS_TEXT_MAX 4096u

struct member {
	struct procfs_process process;
	bool borrows_memory; /* its parent's, between vfork and exec */
	uint64_t anonymous;  /* also swapped out */
	uint64_t duplicate;  /* the part of that which counts for other processes */
	uint64_t shared;     /* all shared memory that it has mapped */
	uint64_t file_pages; /* that, and its resident pages of other files */
	uint64_t own_shared; /* its part of the job's, except for what `files` counts */
};

struct activity {
	uint64_t pid_sum, fault_count, resident;
};

struct job_memory {
	const struct memory_source *source;
	struct launcher_meter *launcher;
	struct tmpfs_files *files;
	struct member *members; /* sorted by pid */
	uint32_t count;
	bool has_forks;
	struct activity activity;
	uint64_t bytes, shared, cpu_us, measured_us, files_rested_us;
	uint64_t most_file_pages;
	struct {
		struct activity activity;
		uint64_t bytes, shared, rested_us;
	} walked;
};

struct job_memory *job_memory_open(const struct memory_source *source,
				   struct launcher_meter *launcher)
{
	struct job_memory *m = must_calloc(1, sizeof(*m));

	m->source = source;
	m->launcher = launcher;
	m->files = tmpfs_files_open(source->workdir, source->tmpdir, source->started_wall_us);
	return m;
}

void job_memory_close(struct job_memory *m)
{
	if (m == NULL)
		return;
	tmpfs_files_close(m->files);
	free(m->members);
	free(m);
}

static uint64_t difference(uint64_t a, uint64_t b)
{
	return a > b ? a - b : b - a;
}

/* --- The processes' counters --- */

#define STATUS_MAX 65536u /* the list of groups comes first */

static void read_counters(struct member *member)
{
	char status[STATUS_MAX];

	procfs_read_text(member->process.pid, "status", status, sizeof(status));
	member->anonymous =
		procfs_find_bytes(status, "\nRssAnon:") + procfs_find_bytes(status, "\nVmSwap:");
	member->shared = procfs_find_bytes(status, "\nRssShmem:");
	member->file_pages = member->shared + procfs_find_bytes(status, "\nRssFile:");
}

uint64_t process_memory_mapped(int32_t pid)
{
	struct member member = {.process.pid = pid};

	read_counters(&member);
	return member.anonymous + member.shared;
}

/* The kernel does not compare the processes of another user, nor in many containers. */
static bool has_same_memory(const struct procfs_process *child, const struct procfs_process *parent)
{
	const long order = syscall(SYS_kcmp, child->pid, parent->pid, KCMP_VM, 0ul, 0ul);

	if (order >= 0)
		return order == 0;
	return child->fault_count < VFORK_FAULTS_MAX && parent->resident == child->resident;
}

static void update_member(struct member *member, const struct member *earlier,
			  const struct procfs_process *parent)
{
	const struct procfs_process *process = &member->process;

	member->borrows_memory =
		process->is_forked && parent != NULL && has_same_memory(process, parent);
	read_counters(member);
	if (earlier != NULL && earlier->process.start_ticks == process->start_ticks &&
	    earlier->process.is_forked == process->is_forked) {
		member->duplicate = earlier->duplicate;
		member->own_shared = earlier->own_shared;
	} else if (process->is_forked) {
		member->duplicate = member->anonymous; /* until a walk shows what is its own */
	}
}

static void update_members(struct job_memory *m, const struct procfs_snapshot *processes,
			   const void *mark, uint32_t count)
{
	struct member *members = must_calloc(count + 1, sizeof(*members)), *member = members;
	uint32_t next = 0;

	m->has_forks = false;
	for (uint32_t i = 0; i < processes->count; i++) {
		const struct procfs_process *process = &processes->items[i];

		if (process->mark != mark)
			continue;
		while (next < m->count && m->members[next].process.pid < process->pid)
			next++;
		const bool is_known =
			next < m->count && m->members[next].process.pid == process->pid;

		member->process = *process;
		update_member(member++, is_known ? &m->members[next] : NULL,
			      procfs_find(processes, process->parent));
		m->has_forks |= process->is_forked && !process->is_zombie;
	}
	free(m->members);
	m->members = members;
	m->count = count;
}

static void add_up(struct job_memory *m)
{
	uint64_t bytes = tmpfs_files_bytes(m->files);

	m->shared = 0;
	for (uint32_t i = 0; i < m->count; i++) {
		const struct member *member = &m->members[i];

		if (member->borrows_memory)
			continue;
		m->most_file_pages = max_u64(m->most_file_pages, member->file_pages);
		bytes += member->anonymous;
		if (m->has_forks)
			bytes -= min_u64(member->duplicate, member->anonymous);
		bytes += min_u64(member->own_shared, member->shared);
		m->shared += member->shared;
	}
	m->bytes = bytes + bytes / PAGE_TABLE_DIVISOR;
}

/* --- The walk --- */

/* `header` is the first line of a mapping in smaps, and `fields` has its other lines. */
static void add_mapping(struct job_memory *m, struct member *member, const char *header,
			const char *fields)
{
	const uint64_t resident = procfs_find_bytes(fields, "\nRss:"),
		       share = procfs_find_bytes(fields, "\nPss:");
	unsigned long long inode;
	unsigned major, minor;
	char access[5];
	int path_start;

	if (sscanf(header, "%*x-%*x %4s %*x %x:%x %llu %n", access, &major, &minor, &inode,
		   &path_start) != 4)
		return;
	if (access[3] == 'p') {
		const double others = resident == 0 ? 0 : 1 - (double)share / (double)resident;

		member->duplicate +=
			(uint64_t)((double)procfs_find_bytes(fields, "\nAnonymous:") * others) +
			procfs_find_bytes(fields, "\nSwap:") -
			procfs_find_bytes(fields, "\nSwapPss:");
	} else if (access[1] == 'w' && share > 0) {
		const struct shared_mapping mapping = {makedev(major, minor), inode,
						       header + path_start, share};

		member->own_shared +=
			tmpfs_files_own_share(m->files, member->process.pid, &mapping);
	}
}

/* Returns false if the keeper may not inspect the process. */
static bool walk_mappings(struct job_memory *m, struct member *member)
{
	char *smaps = procfs_read_protected(member->process.pid, "smaps");
	const bool is_readable = smaps[0] != '\0';
	char *header = smaps;

	if (is_readable)
		member->duplicate = member->own_shared = 0;
	/* Each mapping ends with a line of flags. */
	for (char *flags; (flags = strstr(header, "\nVmFlags:")) != NULL;) {
		char *fields = strchr(header, '\n'), *end = strchr(flags + 1, '\n');

		if (end == NULL)
			break;
		*fields = *end = '\0';
		add_mapping(m, member, header, fields + 1);
		header = end + 1;
	}
	free(smaps);
	return is_readable;
}

static void walk_member(struct job_memory *m, struct member *member)
{
	const int32_t pid = member->process.pid;

	if (member->shared > 0 && walk_mappings(m, member))
		return;
	/* The kernel's sum is several times as fast as the mappings one by one. */
	if (!m->has_forks || procfs_duplicate_memory(pid, &member->duplicate))
		return;
	if (!walk_mappings(m, member) && m->launcher != NULL)
		(void)launcher_meter_read_duplicate(m->launcher, pid, &member->duplicate);
}

/* The launcher's work shows only in the time that passes. */
static uint64_t work_clock_us(const struct job_memory *m)
{
	return clock_read_us(m->launcher != NULL ? CLOCK_MONOTONIC : CLOCK_THREAD_CPUTIME_ID);
}

static void walk_members(struct job_memory *m)
{
	const uint64_t started_us = work_clock_us(m);

	tmpfs_files_measure_directories(m->files);
	for (uint32_t i = 0; i < m->count; i++)
		if (!m->members[i].borrows_memory)
			walk_member(m, &m->members[i]);
	/* The share of a process that has exited meanwhile may have been counted again for others. */
	for (uint32_t i = 0; i < m->count; i++)
		read_counters(&m->members[i]);
	add_up(m);
	m->walked.activity = m->activity;
	m->walked.bytes = m->bytes;
	m->walked.shared = m->shared;
	m->walked.rested_us = clock_now_us() + (work_clock_us(m) - started_us) * REST_FACTOR;
}

/* The counters miss the copy of a shared page, which takes a fault. */
static bool may_be_above_limit(const struct job_memory *m)
{
	const uint64_t copied =
		difference(m->activity.fault_count, m->walked.activity.fault_count) *
		(uint64_t)sysconf(_SC_PAGESIZE);
	const uint64_t most = max_u64(m->bytes, m->walked.bytes) + (m->has_forks ? copied : 0) +
			      difference(m->shared, m->walked.shared);

	return m->source->limit != 0 && most > m->source->limit;
}

static bool needs_walk(const struct job_memory *m, enum memory_walk walk, uint64_t now_us)
{
	const bool has_directory = tmpfs_files_has_directory(m->files);

	if (!m->has_forks && m->shared == 0 && !has_directory)
		return false;
	if (memcmp(&m->activity, &m->walked.activity, sizeof(m->activity)) == 0 && !has_directory)
		return false;
	const bool has_other_sharing = m->shared != m->walked.shared || has_directory ||
				       m->activity.pid_sum != m->walked.activity.pid_sum;

	if (walk == WALK_ALWAYS || (walk == WALK_FOR_SHARED && has_other_sharing))
		return true;
	/* A job is killed only for a figure that a walk has just confirmed. */
	return may_be_above_limit(m) &&
	       (now_us >= m->walked.rested_us || m->bytes > m->source->limit);
}

/* A job can have very many descriptors, and checks of its limit never stop coming. */
static bool needs_files(const struct job_memory *m, enum memory_walk walk, uint64_t now_us)
{
	return walk != WALK_NEAR_LIMIT || now_us >= m->files_rested_us ||
	       m->bytes > m->source->limit;
}

static void update_files(struct job_memory *m, const struct procfs_snapshot *processes,
			 const void *mark)
{
	const uint64_t started_us = clock_read_us(CLOCK_THREAD_CPUTIME_ID);
	const uint64_t earlier_bytes = tmpfs_files_bytes(m->files);

	tmpfs_files_update(m->files, processes, mark);
	/* The last walk may have counted a new file as a mapping, so it no longer holds. */
	if (tmpfs_files_bytes(m->files) != earlier_bytes)
		m->walked.activity = (struct activity){0};
	add_up(m);
	m->files_rested_us = clock_now_us() +
			     (clock_read_us(CLOCK_THREAD_CPUTIME_ID) - started_us) * REST_FACTOR;
}

/* The cgroup's own counter lacks the pages that another cgroup has read first. */
static void note_file_pages_in_cgroup(struct job_memory *m)
{
	char pids[CGROUP_PIDS_TEXT_MAX], *next = pids;

	(void)cgroup_read(m->source->cgroup, "cgroup.procs", pids, sizeof(pids));
	for (char *end; (end = strchr(next, '\n')) != NULL; next = end + 1) {
		struct member member = {.process.pid = (int32_t)strtol(next, NULL, 10)};

		read_counters(&member);
		m->most_file_pages = max_u64(m->most_file_pages, member.file_pages);
	}
}

uint64_t job_memory_most_file_pages(const struct job_memory *m)
{
	return m->most_file_pages;
}

uint64_t job_memory_measure(struct job_memory *m, const struct procfs_snapshot *processes,
			    const void *mark, enum memory_walk walk)
{
	const uint64_t now_us = clock_now_us();
	struct activity activity = {0};
	uint64_t cpu_us = 0;
	uint32_t count = 0;

	if (m->source->cgroup[0] != '\0') {
		const uint64_t bytes = cgroup_memory_unreclaimable(m->source->cgroup);

		if (walk == WALK_ALWAYS)
			note_file_pages_in_cgroup(m);
		return bytes + bytes / PAGE_TABLE_DIVISOR;
	}
	for (uint32_t i = 0; i < processes->count; i++) {
		const struct procfs_process *process = &processes->items[i];

		if (process->mark != mark)
			continue;
		count++;
		activity.pid_sum += (uint64_t)process->pid;
		cpu_us += process->cpu_us;
		activity.fault_count += process->fault_count;
		activity.resident += process->resident;
	}
	if (memcmp(&activity, &m->activity, sizeof(activity)) != 0 || cpu_us != m->cpu_us ||
	    tmpfs_files_bytes(m->files) > 0 || now_us >= m->measured_us + IDLE_MAX_US) {
		m->activity = activity;
		m->cpu_us = cpu_us;
		m->measured_us = now_us;
		update_members(m, processes, mark, count);
		add_up(m);
		if (needs_files(m, walk, now_us))
			update_files(m, processes, mark);
	}
	if (needs_walk(m, walk, now_us))
		walk_members(m);
	return m->bytes;
}
