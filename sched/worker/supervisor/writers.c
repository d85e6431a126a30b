/* A process is writing if it has a result open for writing. The wait covers its whole tree, whose
 * script may go on to rename the file.
 *
 * It also covers a process that holds a pipe whose writers have ended, like sort in
 * `cmd > >(sort -o out)`. Any process may have inherited such a pipe, so it fails the job only if
 * it is killed after the results have changed.
 *
 * A process that the command has only just started, as in `cmd >out &`, first gets to open its files.
 *
 * Any other process could still open a result later. It is named without a wait, unless it has
 * started its own session, as a daemon does. No process is stopped, because it may serve the file
 * system that has the results. */
#include "sched/worker/supervisor/writers.h"

#include <dirent.h>
#include <fcntl.h>
#include <poll.h>
#include <signal.h>
#include <sodium.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/wait.h>
#include <unistd.h>

#include "core/base/grow.h"
#include "core/os/clock.h"
#include "core/os/fd.h"
#include "sched/worker/os/procfs.h"
#include "sched/worker/report/report.h"
#include "sched/worker/supervisor/descendants.h"

#define NAMED_MAX     10u
#define START_POLL_MS 1

struct descendant {
	pid_t pid;
	pid_t root; /* the child of this process that it descends from, or is */
	bool is_daemon, is_writing, has_ended_pipe;
	char name[32];
};

struct open_file {
	dev_t device;
	ino_t inode;
	size_t process; /* an index in `processes` */
};

struct scan {
	bool has_killed_writer;
	struct bytes patterns;
	result_lister *list_results;
	uint64_t results_version; /* before the processes were scanned */
	struct descendant *processes;
	size_t count, capacity;
	struct open_file *files; /* the regular ones that are open for writing */
	size_t file_count, file_capacity;
};

static void scan_fini(struct scan *scan)
{
	free(scan->processes);
	free(scan->files);
}

/* 0 if the process is not a descendant. */
static pid_t find_root(const struct procfs_snapshot *all, const struct procfs_process *process)
{
	const pid_t self = getpid();

	for (uint32_t depth = 0; process && depth < all->count; depth++) {
		if (process->parent == self)
			return process->pid;
		process = procfs_find(all, process->parent);
	}
	return 0;
}

static bool pipe_has_ended(int directory, const char *name)
{
	AUTO_FD fd = openat(directory, name, O_RDONLY | O_NONBLOCK | O_CLOEXEC);
	struct pollfd state = {.fd = fd};

	return poll(&state, 1, 0) == 1 && (state.revents & POLLHUP);
}

static void scan_descriptor(struct scan *scan, size_t index, int directory, const char *name)
{
	struct descendant *process = &scan->processes[index];
	struct stat link, file;

	if (fstatat(directory, name, &link, AT_SYMLINK_NOFOLLOW) != 0 ||
	    fstatat(directory, name, &file, 0) != 0)
		return;
	const bool is_writable = link.st_mode & S_IWUSR; /* the link has the descriptor's mode */

	if (S_ISREG(file.st_mode) && is_writable) {
		GROW(scan->files, scan->file_capacity, scan->file_count + 1, 16);
		scan->files[scan->file_count++] =
			(struct open_file){file.st_dev, file.st_ino, index};
	} else if (S_ISFIFO(file.st_mode) && !is_writable && !process->is_daemon) {
		process->has_ended_pipe |= pipe_has_ended(directory, name);
	}
}

static void scan_descriptors(struct scan *scan, size_t index)
{
	char path[32];

	snprintf(path, sizeof(path), "/proc/%d/fd", (int)scan->processes[index].pid);
	DIR *directory = opendir(path);

	if (!directory)
		return;
	for (const struct dirent *entry; (entry = readdir(directory));)
		scan_descriptor(scan, index, dirfd(directory), entry->d_name);
	closedir(directory);
}

/* It has not yet gone to sleep, nor used a clock tick of CPU time. */
static bool is_starting(pid_t pid)
{
	struct procfs_process process;

	return procfs_read_process(pid, &process) && process.is_active && process.cpu_us == 0;
}

/* Covers only those that exist now, so that a loop that starts processes causes no wait. */
static void await_starts(uint64_t deadline_us)
{
	struct procfs_snapshot all;

	if (!descendants_remain())
		return;
	procfs_snapshot_init(&all);
	for (uint32_t i = 0; i < all.count; i++) {
		if (find_root(&all, &all.items[i]) == 0)
			continue;
		while (is_starting(all.items[i].pid) && clock_now_us() < deadline_us)
			(void)poll(NULL, 0, START_POLL_MS);
	}
	procfs_snapshot_fini(&all);
}

static void scan_processes(struct scan *scan)
{
	const pid_t session = getsid(0);
	struct procfs_snapshot all;

	procfs_snapshot_init(&all);
	for (uint32_t i = 0; i < all.count; i++) {
		const struct procfs_process *found = &all.items[i];
		struct descendant process = {.pid = found->pid,
					     .root = find_root(&all, found),
					     .is_daemon = found->session != session};

		if (process.root == 0 || (found->is_zombie && found->thread_count <= 1))
			continue;
		procfs_read_text(process.pid, "comm", process.name, sizeof(process.name));
		process.name[strcspn(process.name, "\n")] = '\0';
		GROW(scan->processes, scan->capacity, scan->count + 1, 16);
		scan->processes[scan->count++] = process;
		scan_descriptors(scan, scan->count - 1);
	}
	procfs_snapshot_fini(&all);
}

/* A container has other paths for the same files. */
static void mark_writers_of(void *context, const struct stat *result)
{
	struct scan *scan = context;

	for (size_t i = 0; i < scan->file_count; i++)
		if (scan->files[i].inode == result->st_ino &&
		    scan->files[i].device == result->st_dev)
			scan->processes[scan->files[i].process].is_writing = true;
}

static void add_to_version(void *version, const struct stat *result)
{
	const uint64_t fields[] = {result->st_ino, (uint64_t)result->st_size,
				   (uint64_t)result->st_ctim.tv_sec,
				   (uint64_t)result->st_ctim.tv_nsec};
	static const uint8_t key[crypto_shorthash_KEYBYTES];
	uint8_t hash[crypto_shorthash_BYTES];

	crypto_shorthash(hash, (const uint8_t *)fields, sizeof(fields), key);
	*(uint64_t *)version += get_u64(hash);
}

/* Changes when a result is created, written or deleted. */
static uint64_t read_results_version(const struct scan *scan)
{
	uint64_t version = 0;

	scan->list_results(scan->patterns, add_to_version, &version);
	return version;
}

static bool has_filter(const struct scan *scan)
{
	for (size_t i = 0; i < scan->count; i++)
		if (scan->processes[i].has_ended_pipe)
			return true;
	return false;
}

static void scan_init(struct scan *scan, struct bytes patterns, result_lister *list_results)
{
	*scan = (struct scan){.patterns = patterns, .list_results = list_results};
	if (!descendants_remain())
		return;
	/* In this order, a filter that opens a result meanwhile shows in one of the two. */
	scan->results_version = read_results_version(scan);
	scan_processes(scan);
	if (scan->file_count > 0)
		list_results(patterns, mark_writers_of, scan);
}

static bool has_writer(const struct scan *scan)
{
	for (size_t i = 0; i < scan->count; i++)
		if (scan->processes[i].is_writing)
			return true;
	return false;
}

static bool has_awaited_process(const struct scan *scan)
{
	return has_filter(scan) || has_writer(scan);
}

/* A filter may have opened a result since the scan. */
static bool was_writing(const struct scan *scan, const struct descendant *process)
{
	if (process->is_writing)
		return true;
	return process->has_ended_pipe && read_results_version(scan) != scan->results_version;
}

static void end_tree(struct scan *scan, pid_t root, int status)
{
	for (size_t i = 0; i < scan->count; i++) {
		struct descendant *process = &scan->processes[i];

		if (process->root != root)
			continue;
		const bool was_cut_off = WIFSIGNALED(status) && was_writing(scan, process);

		process->is_writing = process->has_ended_pipe = false;
		if (!was_cut_off)
			continue;
		scan->has_killed_writer = true;
		report("%s (pid %d) was killed by signal %d while it was writing a result",
		       process->name, (int)process->pid, WTERMSIG(status));
	}
}

/* Returns false at the deadline. */
static bool await_trees(struct scan *scan, uint64_t deadline_us)
{
	sigset_t child_exit;
	int status;

	sigemptyset(&child_exit);
	sigaddset(&child_exit, SIGCHLD);
	for (uint64_t now_us; (now_us = clock_now_us()) < deadline_us;) {
		const uint64_t left_us = deadline_us - now_us;

		for (pid_t pid; (pid = waitpid(-1, &status, WNOHANG)) > 0;)
			end_tree(scan, pid, status);
		if (!has_awaited_process(scan))
			return true;
		(void)sigtimedwait(&child_exit, NULL,
				   &(struct timespec){(time_t)(left_us / 1000000),
						      (long)(left_us % 1000000) * 1000});
	}
	return false;
}

static void name_remaining(const struct scan *scan)
{
	uint32_t count = 0;

	for (size_t i = 0; i < scan->count; i++) {
		const struct descendant *process = &scan->processes[i];

		if (process->is_daemon && !process->is_writing)
			continue;
		count++;
		if (count > NAMED_MAX)
			continue;
		if (process->is_writing)
			report("%s (pid %d) is still writing a result after kill_after; "
			       "end or wait for it in the job",
			       process->name, (int)process->pid);
		else
			report("warning: %s (pid %d) is still running, and what it writes later is "
			       "not saved; end or wait for it in the job",
			       process->name, (int)process->pid);
	}
	if (count > NAMED_MAX)
		report("warning: %u more processes are still running", count - NAMED_MAX);
}

bool writers_await(struct bytes patterns, result_lister *list_results, uint64_t wait_ms)
{
	const uint64_t deadline_us = clock_now_us() + wait_ms * 1000;
	bool has_time = true, has_killed_writer = false;
	struct scan scan;

	await_starts(deadline_us);
	scan_init(&scan, patterns, list_results);
	while (has_time && has_awaited_process(&scan)) {
		has_time = await_trees(&scan, deadline_us);
		has_killed_writer |= scan.has_killed_writer;
		scan_fini(&scan);
		scan_init(&scan, patterns, list_results); /* a tree's root can leave orphans */
	}
	const bool is_whole = !has_killed_writer && !has_writer(&scan);

	name_remaining(&scan);
	scan_fini(&scan);
	return is_whole;
}
