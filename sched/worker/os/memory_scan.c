/* Reads /proc/PID/status, smaps and smaps_rollup (proc(5)). */
#include "sched/worker/os/memory_scan.h"

#include <linux/kcmp.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/syscall.h>
#include <sys/sysmacros.h>
#include <unistd.h>

#include "core/base/minmax.h"
#include "core/base/must.h"

/* Between vfork and exec, a process touches few pages. */
#define VFORK_FAULTS_MAX 64u
#define STATUS_MAX       65536u /* the list of groups comes first */

/* What a walk finds in one process. */
struct shares {
	uint64_t duplicate;  /* the part of its anonymous memory that counts for other processes */
	uint64_t own_shared; /* its part of the job's shared memory, except for the job's files */
};

/* The kernel does not compare the processes of another user, nor in many containers. */
static bool has_same_memory(const struct procfs_process *child, const struct procfs_process *parent)
{
	const long order = syscall(SYS_kcmp, child->pid, parent->pid, KCMP_VM, 0ul, 0ul);

	if (order >= 0)
		return order == 0;
	return child->fault_count < VFORK_FAULTS_MAX && parent->resident == child->resident;
}

void memory_list_processes(const struct procfs_snapshot *all, const void *mark,
			   struct procfs_snapshot *processes)
{
	*processes = (struct procfs_snapshot){0};
	for (uint32_t i = 0; i < all->count; i++) {
		const struct procfs_process *process = &all->items[i];

		if (process->mark != mark || process->is_zombie)
			continue;
		const struct procfs_process *parent = procfs_find(all, process->parent);

		if (!process->is_forked || parent == NULL || !has_same_memory(process, parent))
			procfs_snapshot_append(processes, process);
	}
}

/* Only a process that has not called exec can share anonymous pages. */
static bool has_forks(const struct procfs_snapshot *processes)
{
	for (uint32_t i = 0; i < processes->count; i++)
		if (processes->items[i].is_forked)
			return true;
	return false;
}

static struct memory_counters read_process_counters(int32_t pid)
{
	char status[STATUS_MAX];

	procfs_read_text(pid, "status", status, sizeof(status));
	const uint64_t shared = procfs_find_bytes(status, "\nRssShmem:");

	return (struct memory_counters){.anonymous = procfs_find_bytes(status, "\nRssAnon:") +
						     procfs_find_bytes(status, "\nVmSwap:"),
					.shared = shared,
					.most_file_pages =
						shared + procfs_find_bytes(status, "\nRssFile:")};
}

struct memory_counters memory_read_counters(const struct procfs_snapshot *processes)
{
	struct memory_counters sum = {0};
	uint64_t unforked = 0, largest = 0;

	for (uint32_t i = 0; i < processes->count; i++) {
		const struct memory_counters own = read_process_counters(processes->items[i].pid);

		sum.anonymous += own.anonymous;
		sum.shared += own.shared;
		sum.most_file_pages = max_u64(sum.most_file_pages, own.most_file_pages);
		largest = max_u64(largest, own.anonymous);
		if (!processes->items[i].is_forked)
			unforked += own.anonymous;
	}
	sum.certain = max_u64(unforked, largest);
	return sum;
}

/* `header` is the first line of a mapping in smaps, and `fields` has its other lines. */
static void add_mapping(struct tmpfs_files *files, int32_t pid, const char *header,
			const char *fields, struct shares *shares)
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

		shares->duplicate +=
			(uint64_t)((double)procfs_find_bytes(fields, "\nAnonymous:") * others) +
			procfs_find_bytes(fields, "\nSwap:") -
			procfs_find_bytes(fields, "\nSwapPss:");
	} else if (access[1] == 'w' && share > 0 &&
		   tmpfs_files_lack_mapping(files, pid, makedev(major, minor), inode,
					    header + path_start)) {
		shares->own_shared += share;
	}
}

/* Returns false if the process may not be inspected. */
static bool walk_mappings(struct tmpfs_files *files, int32_t pid, struct shares *shares)
{
	char *smaps = procfs_read_protected(pid, "smaps");
	const bool is_readable = smaps[0] != '\0';
	char *header = smaps;

	/* Each mapping ends with a line of flags. */
	for (char *flags; (flags = strstr(header, "\nVmFlags:")) != NULL;) {
		char *fields = strchr(header, '\n'), *end = strchr(flags + 1, '\n');

		if (end == NULL)
			break;
		*fields = *end = '\0';
		add_mapping(files, pid, header, fields + 1, shares);
		header = end + 1;
	}
	free(smaps);
	return is_readable;
}

/* The kernel's sum is several times as fast as the mappings one by one. False before Linux 5.3. */
static bool read_rollup(int32_t pid, struct shares *shares)
{
	char *text = procfs_read_protected(pid, "smaps_rollup");
	const bool has_share = strstr(text, "\nPss_Anon:") != NULL;
	const uint64_t whole =
		procfs_find_bytes(text, "\nAnonymous:") + procfs_find_bytes(text, "\nSwap:");
	const uint64_t share =
		procfs_find_bytes(text, "\nPss_Anon:") + procfs_find_bytes(text, "\nSwapPss:");

	free(text);
	if (has_share)
		shares->duplicate = whole - min_u64(share, whole);
	return has_share;
}

static struct shares walk_process(struct tmpfs_files *files, const struct procfs_process *process,
				  bool job_has_forks)
{
	const bool maps_shared = read_process_counters(process->pid).shared > 0;
	struct shares shares = {0};

	if (!maps_shared && (!job_has_forks || read_rollup(process->pid, &shares)))
		return shares;
	if (!walk_mappings(files, process->pid, &shares) && process->is_forked)
		shares.duplicate = UINT64_MAX; /* nothing shows that any of it is its own */
	return shares;
}

static uint64_t walk_processes(struct tmpfs_files *files, const struct procfs_snapshot *processes)
{
	struct shares *shares = must_calloc(processes->count + 1, sizeof(*shares));
	const bool job_has_forks = has_forks(processes);
	uint64_t bytes = 0;

	for (uint32_t i = 0; i < processes->count; i++)
		shares[i] = walk_process(files, &processes->items[i], job_has_forks);
	/* The share of a process that has exited meanwhile may have been counted again for others. */
	for (uint32_t i = 0; i < processes->count; i++) {
		const struct memory_counters now = read_process_counters(processes->items[i].pid);

		bytes += now.anonymous - min_u64(shares[i].duplicate, now.anonymous);
		bytes += min_u64(shares[i].own_shared, now.shared);
	}
	free(shares);
	return bytes;
}

void memory_scan(const struct procfs_snapshot *processes, const struct file_ownership *ownership,
		 struct memory_figures *figures)
{
	struct tmpfs_files files = {.ownership = ownership};

	tmpfs_files_find(&files, processes);
	/* The last walk may have counted a new file as a mapping. */
	figures->walks |= files.bytes != figures->file_bytes;
	figures->file_bytes = files.bytes;
	if (figures->walks)
		figures->page_bytes = walk_processes(&files, processes);
	tmpfs_files_fini(&files);
}
