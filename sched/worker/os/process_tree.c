/* Matches processes to jobs. */
#include "sched/worker/os/process_tree.h"

#include <pthread.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "core/base/must.h"
#include "core/os/fd.h"
#include "sched/shared/proto/exec/session_argv.h"
#include "sched/worker/os/adopters.h"
#include "sched/worker/os/procfs_timed.h"

#define MATCHES_MAX 1024u

/* The orphans that have been matched by their environment, each at its pid modulo MATCHES_MAX. They
 * stay with their jobs even if a hung file server then keeps that from being read. */
static struct match {
	int32_t pid;
	uint64_t start_ticks;
	char markers[MARKER_COUNT][MARKER_SIZE];
} matches[MATCHES_MAX];
static pthread_mutex_t matches_lock = PTHREAD_MUTEX_INITIALIZER;

static const char *const marker_prefixes[MARKER_COUNT] = {
	"WITAN_JOB=", "WITAN_STEP=", "WITAN_ATTEMPT="};

void process_tree_init(struct process_tree *tree, const struct spawn_request *spawn)
{
	*tree = (struct process_tree){0};
	snprintf(tree->cgroup, sizeof(tree->cgroup), "%s", spawn->cgroup);
	for (uint32_t i = 0; i < MARKER_COUNT; i++)
		for (const char *const *entry = spawn->env; *entry != NULL; entry++)
			if (strncmp(*entry, marker_prefixes[i], strlen(marker_prefixes[i])) == 0)
				snprintf(tree->markers[i], MARKER_SIZE, "%s", *entry);
}

static bool ends_with(const char *text, const char *suffix)
{
	const size_t len = strlen(text), suffix_len = strlen(suffix);

	return len >= suffix_len && strcmp(text + len - suffix_len, suffix) == 0;
}

/* Each line of /proc/PID/cgroup is ID:CONTROLLERS:PATH, and PATH lacks the mount point. */
static struct process_tree *match_cgroup(struct process_tree *const *trees, uint32_t count,
					 int32_t pid)
{
	struct process_tree *found = NULL;
	char file[32], *rest;

	snprintf(file, sizeof(file), "/proc/%d/cgroup", (int)pid);
	char *text = read_file_text(file);

	for (char *line = strtok_r(text, "\n", &rest); line != NULL;
	     line = strtok_r(NULL, "\n", &rest)) {
		const char *path = strchr(line, '/');

		if (path == NULL || strstr(path, "/slot-") == NULL)
			continue;
		for (uint32_t i = 0; found == NULL && i < count; i++)
			if (ends_with(trees[i]->cgroup, path))
				found = trees[i];
	}
	free(text);
	return found;
}

static bool markers_match(const struct process_tree *tree, const char *environment, size_t len)
{
	for (uint32_t i = 0; i < MARKER_COUNT; i++)
		if (tree->markers[i][0] != '\0' &&
		    !procfs_environment_has(environment, len, tree->markers[i]))
			return false;
	return true;
}

static bool contains_markers(const char *environment, size_t len)
{
	return memmem(environment, len, "WITAN_ATTEMPT=", strlen("WITAN_ATTEMPT=")) != NULL;
}

bool process_may_have_markers(int32_t pid)
{
	char *environment = must_malloc(JOB_TEXT_MAX);
	const size_t len = procfs_read_timed(pid, "environ", environment, JOB_TEXT_MAX);
	const bool may_have =
		len > 0 ? contains_markers(environment, len) : procfs_may_have_environment(pid);

	free(environment);
	return may_have;
}

static bool recall_match(const struct procfs_process *orphan, struct match *out)
{
	pthread_mutex_lock(&matches_lock);
	*out = matches[(uint32_t)orphan->pid % MATCHES_MAX];
	pthread_mutex_unlock(&matches_lock);
	return out->pid == orphan->pid && out->start_ticks == orphan->start_ticks;
}

static void remember_match(const struct procfs_process *orphan, const struct process_tree *tree)
{
	struct match match = {.pid = orphan->pid, .start_ticks = orphan->start_ticks};

	memcpy(match.markers, tree->markers, sizeof(match.markers));
	pthread_mutex_lock(&matches_lock);
	matches[(uint32_t)orphan->pid % MATCHES_MAX] = match;
	pthread_mutex_unlock(&matches_lock);
}

static struct process_tree *match_environment(struct process_tree *const *trees, uint32_t count,
					      const struct procfs_process *orphan,
					      bool *has_markers)
{
	char *environment = must_malloc(JOB_TEXT_MAX);
	struct process_tree *found = NULL;

	const size_t len = procfs_read_timed(orphan->pid, "environ", environment, JOB_TEXT_MAX);

	*has_markers = contains_markers(environment, len);
	for (uint32_t i = 0; *has_markers && found == NULL && i < count; i++)
		if (markers_match(trees[i], environment, len))
			found = trees[i];
	free(environment);
	if (found != NULL)
		remember_match(orphan, found);
	return found;
}

static bool have_same_user(int32_t a, int32_t b)
{
	struct stat first, second;
	char paths[2][32];

	snprintf(paths[0], sizeof(paths[0]), "/proc/%d", (int)a);
	snprintf(paths[1], sizeof(paths[1]), "/proc/%d", (int)b);
	return stat(paths[0], &first) == 0 && stat(paths[1], &second) == 0 &&
	       first.st_uid == second.st_uid;
}

/* The keeper cannot read the environment of an isolated process, but it can read its arguments. */
static struct process_tree *match_session_helper(struct process_tree *const *trees, uint32_t count,
						 int32_t pid)
{
	char text[128];

	/* Unlike the arguments, the name is read without waiting for the address space. */
	procfs_read_text(pid, "comm", text, sizeof(text));
	if (strcmp(text, SESSION_HELPER_NAME "\n") != 0)
		return NULL;
	const size_t len = procfs_read_timed(pid, "cmdline", text, sizeof(text));
	const int32_t leader = len > 0 ? session_argv_leader(bytes_of(text, len)) : 0;

	for (uint32_t i = 0; leader != 0 && i < count; i++)
		if (trees[i]->leader == leader && have_same_user(pid, leader))
			return trees[i];
	return NULL;
}

static struct process_tree *match_claims(struct process_tree *const *trees, uint32_t count,
					 const struct procfs_process *orphan, bool *has_markers)
{
	struct match known;

	*has_markers = false;
	for (uint32_t i = 0; i < count; i++)
		if (orphan->session == trees[i]->leader)
			return trees[i];
	if (recall_match(orphan, &known)) {
		*has_markers = true;
		for (uint32_t i = 0; i < count; i++)
			if (memcmp(trees[i]->markers, known.markers, sizeof(known.markers)) == 0)
				return trees[i];
		return NULL;
	}
	struct process_tree *found = match_cgroup(trees, count, orphan->pid);

	if (found == NULL)
		found = match_environment(trees, count, orphan, has_markers);
	return found != NULL ? found : match_session_helper(trees, count, orphan->pid);
}

/* A process chooses its variables and arguments, but not its sandbox. */
struct process_tree *process_trees_match(struct process_tree *const *trees, uint32_t count,
					 const struct procfs_process *orphan, bool *has_markers)
{
	struct process_tree *tree = match_claims(trees, count, orphan, has_markers);

	if (tree == NULL || !adopters_contain(orphan->parent) || tree->adopter == orphan->parent)
		return tree;
	*has_markers = true;
	return NULL;
}

void process_trees_mark(struct process_tree *const *trees, uint32_t count,
			struct procfs_snapshot *processes)
{
	const pid_t keeper = getpid();
	bool has_markers;

	for (uint32_t i = 0; i < count; i++) {
		struct procfs_process *leader = procfs_find(processes, trees[i]->leader);

		if (leader != NULL)
			leader->mark = trees[i];
		for (uint32_t k = 0; trees[i]->supervisor != 0 && k < processes->count; k++)
			if (processes->items[k].parent == trees[i]->supervisor)
				processes->items[k].mark = trees[i];
	}
	for (uint32_t i = 0; i < processes->count; i++) {
		struct procfs_process *process = &processes->items[i];

		if (process->mark == NULL && procfs_is_adopted(process, keeper))
			process->mark = process_trees_match(trees, count, process, &has_markers);
	}
	procfs_spread_marks(processes);
}

void process_trees_sample(struct process_tree *const *trees, uint32_t count,
			  struct procfs_snapshot *processes)
{
	procfs_snapshot_init_adopted(processes);
	for (uint32_t i = 0; i < count; i++)
		procfs_snapshot_add(processes,
				    trees[i]->supervisor ? trees[i]->supervisor : trees[i]->leader);
	procfs_snapshot_add_descendants(processes);
	process_trees_mark(trees, count, processes);
}

/* A process that waits in vfork(), for a disk or for a CPU stops only afterwards. */
static bool has_pending_stop(int32_t pid)
{
	char text[65536]; /* the list of groups comes first */

	procfs_read_text(pid, "status", text, sizeof(text));
	const char *line = strstr(text, "\nShdPnd:");

	return line && strtoull(strchr(line, ':') + 1, NULL, 16) & (UINT64_C(1) << (SIGSTOP - 1));
}

/* In a running process, SIGCONT could cancel the SIGSTOP of a leak check at its exit. */
void process_continue_if_stopped(int32_t pid)
{
	struct procfs_process process;

	if (has_pending_stop(pid) || (procfs_read_process(pid, &process) && process.may_be_stopped))
		kill(pid, SIGCONT);
}

void process_signal_outside_group(int32_t pid, int32_t leader, int signal)
{
	const pid_t group = getpgid(pid);

	if (group != leader)
		kill(signal == SIGKILL && group == pid ? -pid : pid, signal);
	if (signal == SIGTERM)
		process_continue_if_stopped(pid);
}

/* A child's pid is not reused before it is reaped. */
void process_kill_children(void)
{
	struct procfs_snapshot processes;

	procfs_snapshot_init_adopted(&processes);
	for (uint32_t i = 0; i < processes.count; i++) {
		if (processes.items[i].parent != getpid())
			continue;
		kill(-processes.items[i].pid, SIGKILL);
		kill(processes.items[i].pid, SIGKILL);
	}
	procfs_snapshot_fini(&processes);
}
