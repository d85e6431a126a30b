/* Reads the process table from /proc. */
#include "sched/worker/os/procfs.h"

#include <dirent.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/fsuid.h>
#include <sys/stat.h>
#include <unistd.h>

#include "core/base/bytes_ops.h"
#include "core/base/grow.h"
#include "core/os/clock.h"
#include "core/os/fd.h"
#include "sched/worker/os/adopters.h"
#include "sched/worker/os/file_owner.h"

#define INITIAL_CAPACITY 256u
#define EXEC_POLL_US     1000u
#define PF_FORKNOEXEC    0x40u /* in STAT_FLAGS */
/* With more threads than this to ask for their children, listing all processes is cheaper. */
#define WALKED_THREADS_MAX 256u

void procfs_read_text(int32_t pid, const char *file, char *out, size_t size)
{
	char path[64];

	snprintf(path, sizeof(path), "/proc/%d/%s", (int)pid, file);
	read_file_string(path, out, size);
}

/* Fields of /proc/PID/stat, numbered as in proc(5). */
enum {
	STAT_PARENT = 4,
	STAT_SESSION = 6,
	STAT_FLAGS = 9,
	STAT_FAULTS = 10, /* followed by those of its children */
	STAT_UTIME = 14,  /* followed by stime, cutime and cstime */
	STAT_THREADS = 20,
	STAT_START = 22,
	STAT_VSIZE = 23,
	STAT_RSS = 24,
	STAT_CODE_END = 27,
	STAT_ENV_START = 50,
	STAT_ENV_END = 51,
};

/* Fills `fields` from STAT_PARENT to `last`. Returns the state's letter, or 0 if there is no file. */
static char read_stat(int32_t pid, uint64_t *fields, int last)
{
	char text[1024];

	procfs_read_text(pid, "stat", text, sizeof(text));
	char *cursor = strrchr(text, ')');
	if (cursor == NULL || strlen(cursor) < strlen(") S"))
		return 0;
	const char state = cursor[2];
	cursor += strlen(") S");
	for (int i = STAT_PARENT; i <= last; i++)
		fields[i] = strtoull(cursor, &cursor, 10);
	return state;
}

bool procfs_read_process(int32_t pid, struct procfs_process *out)
{
	uint64_t fields[STAT_RSS + 1];
	const char state = read_stat(pid, fields, STAT_RSS);

	if (state == 0)
		return false;
	const uint64_t *ticks = &fields[STAT_UTIME];
	*out = (struct procfs_process){.pid = pid,
				       .parent = (int32_t)fields[STAT_PARENT],
				       .session = (int32_t)fields[STAT_SESSION],
				       .thread_count = (uint32_t)fields[STAT_THREADS],
				       .is_zombie = state == 'Z' && fields[STAT_THREADS] <= 1,
				       .is_forked = fields[STAT_FLAGS] & PF_FORKNOEXEC,
				       .fault_count = fields[STAT_FAULTS] + fields[STAT_FAULTS + 1],
				       .is_active = state == 'R' || state == 'D',
				       .may_be_stopped = state == 'T' || state == 'Z',
				       .cpu_us = (ticks[0] + ticks[1] + ticks[2] + ticks[3]) *
						 1000000 / (uint64_t)sysconf(_SC_CLK_TCK),
				       .resident =
					       fields[STAT_RSS] * (uint64_t)sysconf(_SC_PAGESIZE),
				       .start_ticks = fields[STAT_START]};
	return true;
}

void procfs_snapshot_add(struct procfs_snapshot *snapshot, int32_t pid)
{
	GROW(snapshot->items, snapshot->capacity, snapshot->count + 1, INITIAL_CAPACITY);
	if (procfs_read_process(pid, &snapshot->items[snapshot->count]))
		snapshot->count++;
	else if (getpgid(pid) >= 0)
		snapshot->has_hidden = true;
}

void procfs_snapshot_append(struct procfs_snapshot *snapshot, const struct procfs_process *process)
{
	GROW(snapshot->items, snapshot->capacity, snapshot->count + 1, 4);
	snapshot->items[snapshot->count++] = *process;
}

static int compare_pids(const void *a, const void *b)
{
	const struct procfs_process *left = a, *right = b;

	return (left->pid > right->pid) - (left->pid < right->pid);
}

/* Also drops repeats: a process can be reached twice. */
static void sort_by_pid(struct procfs_snapshot *snapshot)
{
	uint32_t kept = 1;

	if (snapshot->count < 2)
		return;
	qsort(snapshot->items, snapshot->count, sizeof(*snapshot->items), compare_pids);
	for (uint32_t i = 1; i < snapshot->count; i++)
		if (snapshot->items[i].pid != snapshot->items[kept - 1].pid)
			snapshot->items[kept++] = snapshot->items[i];
	snapshot->count = kept;
}

void procfs_snapshot_init(struct procfs_snapshot *snapshot)
{
	DIR *directory = opendir("/proc");
	struct dirent *entry;

	*snapshot = (struct procfs_snapshot){0};
	while (directory != NULL && (entry = readdir(directory)) != NULL) {
		int32_t pid = (int32_t)strtol(entry->d_name, NULL, 10);

		if (pid > 0)
			procfs_snapshot_add(snapshot, pid);
	}
	if (directory != NULL)
		closedir(directory);
	sort_by_pid(snapshot);
}

/* Add the processes that one thread started or adopted. */
static void add_children(struct procfs_snapshot *snapshot, const char *path)
{
	int pid;
	FILE *children = fopen(path, "re");

	if (children == NULL)
		return;
	while (fscanf(children, "%d", &pid) == 1)
		if (!adopters_contain(pid))
			procfs_snapshot_add(snapshot, pid);
	fclose(children);
}

bool procfs_is_adopted(const struct procfs_process *process, int32_t self)
{
	if (process->parent == self)
		return !adopters_contain(process->pid);
	return adopters_contain(process->parent);
}

void procfs_snapshot_init_adopted(struct procfs_snapshot *snapshot)
{
	int32_t adopters[ADOPTERS_MAX];
	const uint32_t adopter_count = adopters_list(adopters);
	char path[64];

	snprintf(path, sizeof(path), "/proc/self/task/%d/children", (int)getpid());
	if (access(path, F_OK) != 0) {
		procfs_snapshot_init(snapshot); /* the kernel lacks CONFIG_PROC_CHILDREN */
		return;
	}
	*snapshot = (struct procfs_snapshot){0};
	add_children(snapshot, path);
	for (uint32_t i = 0; i < adopter_count; i++) {
		snprintf(path, sizeof(path), "/proc/%d/task/%d/children", (int)adopters[i],
			 (int)adopters[i]);
		add_children(snapshot, path);
	}
	sort_by_pid(snapshot);
}

static void add_children_of_threads(struct procfs_snapshot *snapshot, int32_t pid)
{
	const struct dirent *entry;
	char path[64];

	snprintf(path, sizeof(path), "/proc/%d/task", (int)pid);
	DIR *threads = opendir(path);

	if (threads == NULL)
		return;
	while ((entry = readdir(threads)) != NULL) {
		snprintf(path, sizeof(path), "/proc/%d/task/%.10s/children", (int)pid,
			 entry->d_name);
		if (entry->d_name[0] != '.')
			add_children(snapshot, path);
	}
	closedir(threads);
}

void procfs_snapshot_add_descendants(struct procfs_snapshot *snapshot)
{
	uint32_t thread_count = 0;

	for (uint32_t i = 0; i < snapshot->count; i++) {
		thread_count += snapshot->items[i].thread_count;
		if (thread_count <= WALKED_THREADS_MAX)
			add_children_of_threads(snapshot, snapshot->items[i].pid);
	}
	sort_by_pid(snapshot);
	if (thread_count > WALKED_THREADS_MAX || snapshot->has_hidden) {
		procfs_snapshot_fini(snapshot);
		procfs_snapshot_init(snapshot);
	}
}

void procfs_snapshot_fini(struct procfs_snapshot *snapshot)
{
	free(snapshot->items);
	*snapshot = (struct procfs_snapshot){0};
}

struct procfs_process *procfs_find(const struct procfs_snapshot *snapshot, int32_t pid)
{
	const struct procfs_process key = {.pid = pid};

	if (snapshot->count == 0)
		return NULL;
	return bsearch(&key, snapshot->items, snapshot->count, sizeof(key), compare_pids);
}

static void *mark_of(const struct procfs_snapshot *snapshot, int32_t pid)
{
	const struct procfs_process *process = procfs_find(snapshot, pid);

	return process != NULL ? process->mark : NULL;
}

void procfs_spread_marks(struct procfs_snapshot *snapshot)
{
	bool changed = true;

	while (changed) { /* after pid wraparound a child can precede its parent */
		changed = false;
		for (uint32_t i = 0; i < snapshot->count; i++) {
			struct procfs_process *process = &snapshot->items[i];

			if (process->mark != NULL)
				continue;
			process->mark = mark_of(snapshot, process->session);
			if (process->mark == NULL)
				process->mark = mark_of(snapshot, process->parent);
			changed = changed || process->mark != NULL;
		}
	}
}

struct procfs_reader procfs_become_owner(int32_t pid)
{
	char path[32];
	struct stat owner;

	snprintf(path, sizeof(path), "/proc/%d", (int)pid);
	if (geteuid() != 0 || stat(path, &owner) != 0)
		return (struct procfs_reader){.uid = (uid_t)-1};
	return (struct procfs_reader){.gid = (gid_t)setfsgid(owner.st_gid),
				      .uid = file_owner_set(owner.st_uid)};
}

void procfs_restore_reader(struct procfs_reader previous)
{
	if (previous.uid == (uid_t)-1)
		return;
	file_owner_set(previous.uid);
	setfsgid(previous.gid);
}

char *procfs_read_protected(int32_t pid, const char *file)
{
	const struct procfs_reader previous = procfs_become_owner(pid);
	char path[64];

	snprintf(path, sizeof(path), "/proc/%d/%s", (int)pid, file);
	char *text = read_file_text(path);

	procfs_restore_reader(previous);
	return text;
}

uint64_t procfs_find_bytes(const char *text, const char *key)
{
	const char *found = strstr(text, key);

	return found == NULL ? 0 : strtoull(found + strlen(key), NULL, 10) << 10;
}

static ssize_t read_environment(int32_t pid, char *out, size_t size)
{
	char path[64];

	snprintf(path, sizeof(path), "/proc/%d/environ", (int)pid);
	return read_file_start(path, out, size);
}

/* Zombies and kernel threads have no memory. exec sets the end of the code after the environment. */
bool procfs_may_have_environment(int32_t pid)
{
	uint64_t fields[STAT_ENV_END + 1];

	if (read_stat(pid, fields, STAT_ENV_END) == 0 || fields[STAT_VSIZE] == 0)
		return false;
	return fields[STAT_CODE_END] == 0 || fields[STAT_ENV_END] > fields[STAT_ENV_START];
}

size_t procfs_await_environment(int32_t pid, char *out, size_t size, uint64_t deadline_us)
{
	for (;;) {
		const ssize_t len = read_environment(pid, out, size);

		if (len > 0)
			return (size_t)len;
		if (len < 0 || !procfs_may_have_environment(pid) || clock_now_us() >= deadline_us)
			return 0;
		usleep(EXEC_POLL_US);
	}
}

bool procfs_environment_has(const char *environment, size_t len, const char *entry)
{
	const struct bytes wanted = bytes_of(entry, strlen(entry) + 1); /* with its NUL */
	struct bytes rest = bytes_of(environment, len);

	while (rest.len > 0) {
		if (bytes_has_prefix(rest, wanted))
			return true;
		(void)bytes_split(rest, '\0', &rest);
	}
	return false;
}
