/* Job process management: spawning, signalling, reaping and orphan cleanup. */
#include "sched/keeper/os/children.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/inotify.h>
#include <sys/queue.h>
#include <sys/resource.h>
#include <sys/wait.h>
#include <unistd.h>

#include "core/base/limits.h"
#include "core/base/must.h"
#include "sched/keeper/os/cgroup.h"
#include "sched/keeper/os/dir_pool.h"
#include "sched/keeper/os/exec.h"
#include "sched/keeper/os/files_helper.h"
#include "sched/keeper/os/janitor.h"
#include "sched/keeper/os/job_dirs.h"
#include "sched/keeper/os/output_watch.h"
#include "sched/keeper/os/procfs.h"
#include "sched/keeper/os/resource_limits.h"
#include "sched/keeper/os/self_test_run.h"
#include "sched/keeper/os/spawn_pool.h"
#include "sched/proto/exec_options.h"

/* Between scans for orphans of ended attempts. */
#define SWEEP_INTERVAL_US UINT64_C(200000)
/* Between scans of /proc for SIGTERM, so that a mass cancellation needs only a few. */
#define SIGNAL_SCAN_INTERVAL_US UINT64_C(100000)
/* Between memory checks, where cgroup v2 does not enforce the limit. */
#define MEMORY_CHECK_INTERVAL_US UINT64_C(100000)
/* A child gets a pump thread at this age even if it has written nothing. */
#define PUMP_THREAD_DELAY_US UINT64_C(20000)
/* Markers are the environment entries that identify the attempt a process belongs to. */
#define MARKER_COUNT     3u
#define MARKER_SIZE      64u
#define INOTIFY_READ_MAX 4096u /* bytes per read */

struct child {
	LIST_ENTRY(child) link;
	LIST_ENTRY(child) polled_link;
	bool polled;
	uint64_t token; /* from the SPAWN effect */
	int32_t pid;
	uint64_t started_us;
	struct output_pump pump;
	struct output_watch output;
	bool isolated;
	bool has_limits;
	bool oom_killed;
	uint64_t memory_limit; /* bytes; 0: unlimited */
	uint64_t memory_used;  /* at the last measure_memory() */
	int pending_signal;    /* for descendants outside its process group; 0: none */
	char cgroup[KEEPER_TEXT_MAX];
	char markers[MARKER_COUNT][MARKER_SIZE]; /* "WITAN_JOB=…" */
};

struct children {
	LIST_HEAD(, child) running; /* children that have called exec */
	LIST_HEAD(, child) polled;  /* those with an output check scheduled */
	struct launcher *launcher;
	struct spawn_pool *spawn_pool;
	struct cgroup_controllers controllers;
	struct janitor janitor;
	int inotify_fd;                /* watches their output files */
	uint64_t next_memory_check_us; /* UINT64_MAX: no child needs it */
	uint64_t next_sweep_us;
	bool reap_deferred;
	bool signals_pending;
	uint64_t next_signal_scan_us;
	struct os_error error;          /* of the last SPAWNED event */
	char environment[JOB_TEXT_MAX]; /* scratch */
};

struct children *children_open(const char *user, const char *cgroup, const char **error)
{
	struct children *c = calloc(1, sizeof(*c));
	char proc_cgroup[4096] = "";
	int fd = open("/proc/self/cgroup", O_RDONLY | O_CLOEXEC);
	ssize_t len = fd < 0 ? 0 : read(fd, proc_cgroup, sizeof(proc_cgroup) - 1);

	must(c != NULL);
	LIST_INIT(&c->running);
	LIST_INIT(&c->polled);
	if (fd >= 0)
		close(fd);
	proc_cgroup[len > 0 ? len : 0] = '\0';
	controllers_init(&c->controllers, cgroup, "/sys/fs/cgroup", proc_cgroup);
	c->launcher = launcher_open(user, &c->controllers, error);
	c->inotify_fd = output_watch_open_inotify();
	c->next_memory_check_us = UINT64_MAX;
	c->next_sweep_us = UINT64_MAX;
	if (c->launcher == NULL) {
		children_close(c);
		return NULL;
	}
	c->spawn_pool = spawn_pool_open(c->launcher);
	return c;
}

struct self_test children_self_test(struct children *c, char *cgroup, const char *data_dir)
{
	return self_test_run(c->launcher, &c->controllers, cgroup, data_dir);
}

struct self_test children_init_isolation(struct children *c, const struct job_namespace *ns,
					 const char *data_dir)
{
	launcher_set_isolation(c->launcher, ns, data_dir);
	janitor_init(&c->janitor, ns->fd, data_dir);
	return self_test_isolation(c->launcher, data_dir);
}

uint32_t children_capabilities(const struct children *c)
{
	return controllers_capabilities(&c->controllers) | EXEC_CAP_MEMORY | EXEC_CAP_SECRETS |
	       EXEC_CAP_LARGE_JOBS | (files_helper_is_installed() ? EXEC_CAP_FILES : 0);
}

void children_close(struct children *c)
{
	if (c == NULL)
		return;
	spawn_pool_close(c->spawn_pool);
	for (struct child *child = LIST_FIRST(&c->running), *next; child != NULL; child = next) {
		next = LIST_NEXT(child, link);
		output_pump_close(&child->pump);
		free(child);
	}
	launcher_close(c->launcher);
	controllers_fini(&c->controllers);
	if (c->inotify_fd >= 0)
		close(c->inotify_fd);
	free(c);
}

/* --- Spawning --- */

/* Whether the keeper has to poll to enforce this child's memory limit. */
static bool needs_memory_check(const struct children *c, const struct child *child)
{
	return child->memory_limit != 0 && !(c->controllers.v2_capabilities & EXEC_CAP_MEMORY);
}

static struct child *create_child(const struct spawn_request *spawn)
{
	static const char *const prefixes[MARKER_COUNT] = {
		"WITAN_JOB=", "WITAN_STEP=", "WITAN_ATTEMPT="};
	struct child *child = calloc(1, sizeof(*child));

	must(child != NULL);
	child->token = spawn->token;
	output_watch_init(&child->output, spawn->stdout_path, spawn->stderr_path,
			  spawn->max_output);
	child->isolated = spawn->isolated_owner[0] != '\0';
	child->has_limits = resource_limits_requested(spawn);
	child->memory_limit = spawn->memory;
	snprintf(child->cgroup, sizeof(child->cgroup), "%s", spawn->cgroup);
	for (uint32_t i = 0; i < MARKER_COUNT; i++)
		for (const char *const *entry = spawn->env; *entry != NULL; entry++)
			if (strncmp(*entry, prefixes[i], strlen(prefixes[i])) == 0)
				snprintf(child->markers[i], MARKER_SIZE, "%s", *entry);
	return child;
}

void children_spawn(struct children *c, const struct spawn_request *spawn, uint64_t now_us)
{
	struct child *child = create_child(spawn);
	struct spawn_request request = *spawn;

	request.stdout_path = child->output.paths[STREAM_OUT];
	request.stderr_path = child->output.paths[STREAM_ERR];
	spawn_pool_submit(c->spawn_pool, &request, child, now_us);
}

int children_poll_timeout_ms(const struct children *c, uint64_t now_us)
{
	return spawn_pool_poll_timeout_ms(c->spawn_pool, now_us);
}

static void set_polled(struct children *c, struct child *child, bool polled)
{
	if (polled && !child->polled)
		LIST_INSERT_HEAD(&c->polled, child, polled_link);
	else if (!polled && child->polled)
		LIST_REMOVE(child, polled_link);
	child->polled = polled;
}

static void add_running_child(struct children *c, struct child *child,
			      const struct launch_result *result, uint64_t now_us)
{
	child->pid = result->pid;
	child->pump = result->pump;
	child->started_us = now_us;
	child->output.next_check_us = now_us + OUTPUT_INDEX_INTERVAL_US;
	if (needs_memory_check(c, child) && c->next_memory_check_us == UINT64_MAX)
		c->next_memory_check_us = 0;
	LIST_INSERT_HEAD(&c->running, child, link);
	set_polled(c, child, true);
}

bool children_next_spawned(struct children *c, struct event *out)
{
	struct launch_result result;
	struct child *child;
	void *context;

	if (!spawn_pool_take_result(c->spawn_pool, out->now_us, &result, &context))
		return false;
	child = context;
	out->kind = EVENT_SPAWNED;
	out->spawned.token = child->token;
	out->spawned.pid = result.pid;
	out->spawned.err = result.err;
	out->spawned.errnum = result.errnum;
	out->spawned.reason = result.reason;
	out->spawned.workdir_missing = result.workdir_missing;
	c->error = result.error;
	out->spawned.failed_call = c->error.text[0] ? c->error.text : NULL;
	if (result.err == OK)
		add_running_child(c, child, &result, out->now_us);
	else
		free(child);
	return true;
}

/* --- Killing and reaping --- */

/* Return an untouched attempt directory to the pool, or else discard an isolated job's private
 * workdir. True if the attempt now has no files. */
static bool recycle_directory(struct children *c, const struct child *child,
			      const uint64_t size[STREAM_COUNT], uint64_t now_us)
{
	const char *out = child->output.paths[STREAM_OUT];
	char directory[KEEPER_TEXT_MAX];

	snprintf(directory, sizeof(directory), "%.*s", (int)(strrchr(out, '/') - out), out);
	const bool pooled = size[STREAM_OUT] + size[STREAM_ERR] == 0 &&
			    child->output.index.count == 0 && dir_pool_put_unused(directory);
	if (child->isolated && c->janitor.namespace_fd >= 0)
		janitor_schedule(&c->janitor, !pooled && job_dirs_discard_workdir(directory),
				 now_us);
	return pooled;
}

static struct child *find_child(struct children *c, int32_t pid)
{
	struct child *child;

	LIST_FOREACH (child, &c->running, link) {
		if (child->pid == pid)
			return child;
	}
	return NULL;
}

void children_kill(struct children *c, int32_t pid, int signal)
{
	struct child *child = find_child(c, pid);

	if (child == NULL)
		return;
	if (signal == SIGKILL) {
		cgroup_kill(child->cgroup);
		c->next_signal_scan_us = 0;
	}
	kill(-pid, signal);
	child->pending_signal = signal;
	c->signals_pending = true;
}

/* List all processes, each marked with the child whose tree it is in. */
static void snapshot_trees(struct children *c, struct procfs_snapshot *processes)
{
	struct child *child;

	procfs_snapshot_init(processes);
	LIST_FOREACH (child, &c->running, link) {
		struct procfs_process *leader = procfs_find(processes, child->pid);

		if (leader != NULL)
			leader->mark = child;
	}
	procfs_spread_marks(processes);
}

void children_flush_signals(struct children *c, uint64_t now_us)
{
	struct procfs_snapshot processes;
	struct child *child;

	if (!c->signals_pending || now_us < c->next_signal_scan_us)
		return;
	snapshot_trees(c, &processes);
	for (uint32_t i = 0; i < processes.count; i++) {
		child = processes.items[i].mark;
		if (child != NULL && child->pending_signal != 0 &&
		    getpgid(processes.items[i].pid) != child->pid)
			kill(processes.items[i].pid, child->pending_signal);
	}
	procfs_snapshot_fini(&processes);
	LIST_FOREACH (child, &c->running, link) {
		child->pending_signal = 0;
	}
	c->signals_pending = false;
	c->next_signal_scan_us = now_us + SIGNAL_SCAN_INTERVAL_US;
}

enum owner { OWNER_UNKNOWN, OWNER_RUNNING, OWNER_ENDED };

/* Determine which attempt an orphan belongs to, from its session or its environment. */
static enum owner orphan_owner(struct children *c, const struct procfs_process *process)
{
	size_t len = procfs_read_environment(process->pid, c->environment, sizeof(c->environment));
	bool has_markers = memmem(c->environment, len, "WITAN_ATTEMPT=", 14) != NULL;
	const struct child *child;

	LIST_FOREACH (child, &c->running, link) {
		bool matches = true;

		if (process->session == child->pid)
			return OWNER_RUNNING;
		for (uint32_t i = 0; i < MARKER_COUNT; i++)
			matches = matches &&
				  (child->markers[i][0] == '\0' ||
				   procfs_environment_has(c->environment, len, child->markers[i]));
		if (matches && has_markers)
			return OWNER_RUNNING;
	}
	return has_markers ? OWNER_ENDED : OWNER_UNKNOWN;
}

/* Start time of the oldest running child: UINT64_MAX if there is none, 0 if a child is missing from
 * the snapshot. */
static uint64_t oldest_start_ticks(const struct children *c,
				   const struct procfs_snapshot *processes)
{
	uint64_t oldest = UINT64_MAX;
	const struct child *child;

	LIST_FOREACH (child, &c->running, link) {
		const struct procfs_process *process = procfs_find(processes, child->pid);

		if (process == NULL)
			return 0;
		oldest = process->start_ticks < oldest ? process->start_ticks : oldest;
	}
	return oldest;
}

/* Kill the orphans of ended attempts. An orphan of unknown origin is killed once it is older than
 * every running child. Returns true if another pass is needed: the children of a killed orphan are
 * reparented to the keeper in turn. */
static bool kill_orphans(struct children *c)
{
	struct procfs_snapshot processes;
	bool any = false;

	if (spawn_pool_poll_timeout_ms(c->spawn_pool, 0) >= 0)
		return true; /* a child that is being spawned would be mistaken for an orphan */
	procfs_snapshot_init_children(&processes);
	const uint64_t oldest = oldest_start_ticks(c, &processes);
	for (uint32_t i = 0; i < processes.count; i++) {
		const struct procfs_process *process = &processes.items[i];

		if (process->parent != getpid() || process->pid == c->janitor.pid ||
		    find_child(c, process->pid) != NULL)
			continue;
		enum owner owner = orphan_owner(c, process);
		if (owner == OWNER_ENDED ||
		    (owner == OWNER_UNKNOWN && process->start_ticks < oldest))
			any = kill(process->pid, SIGKILL) == 0 || any;
	}
	procfs_snapshot_fini(&processes);
	return any;
}

static bool has_children(void)
{
	siginfo_t info;

	return waitid(P_ALL, 0, &info, WEXITED | WNOHANG | WNOWAIT) == 0;
}

static void remove_child(struct children *c, struct child *child)
{
	set_polled(c, child, false);
	LIST_REMOVE(child, link);
	free(child);
	if (LIST_EMPTY(&c->running))
		c->next_memory_check_us = UINT64_MAX;
}

static uint64_t timeval_us(struct timeval time)
{
	return (uint64_t)time.tv_sec * 1000000 + (uint64_t)time.tv_usec;
}

bool children_reap(struct children *c, uint64_t now_us, struct event *out)
{
	siginfo_t info = {0};
	struct rusage usage;
	int status;

	c->reap_deferred = true; /* until no zombie is left */
	/* WNOWAIT leaves a zombie, so the pid cannot be reused before we kill its process group. */
	while (waitid(P_ALL, 0, &info, WEXITED | WNOHANG | WNOWAIT) == 0 && info.si_pid > 0) {
		struct child *child = find_child(c, info.si_pid);

		if (child == NULL && spawn_pool_has_pid(c->spawn_pool, info.si_pid))
			return false; /* EVENT_SPAWNED must be delivered first */
		if (child != NULL) {
			kill(-child->pid, SIGKILL);
			cgroup_kill(child->cgroup);
		}
		if (wait4(info.si_pid, &status, 0, &usage) != info.si_pid)
			return false;
		if (child == NULL) {
			if (info.si_pid == c->janitor.pid)
				c->janitor.pid = 0;
			info.si_pid = 0;
			continue;
		}
		uint64_t size[STREAM_COUNT] = {0};
		if (output_pump_close(&child->pump))
			output_watch_finish(&child->output, c->inotify_fd, size);
		out->kind = EVENT_EXITED;
		out->exited.pid = child->pid;
		out->exited.status = status;
		out->exited.cpu_us = timeval_us(usage.ru_utime) + timeval_us(usage.ru_stime);
		out->exited.peak_memory = (uint64_t)usage.ru_maxrss * 1024;
		out->exited.out_size = size[STREAM_OUT];
		out->exited.err_size = size[STREAM_ERR];
		out->exited.oom_killed =
			child->oom_killed ||
			(child->memory_limit != 0 &&
			 resource_limits_oom_killed(&c->controllers, child->cgroup));
		out->exited.clean = recycle_directory(c, child, size, now_us);
		out->exited.output_lost = child->pump.output_lost;
		if (child->has_limits)
			resource_limits_reset(&c->controllers, child->cgroup);
		remove_child(c, child);
		if (c->next_sweep_us == UINT64_MAX && has_children())
			c->next_sweep_us =
				LIST_EMPTY(&c->running) ? now_us : now_us + SWEEP_INTERVAL_US;
		return true;
	}
	c->reap_deferred = false;
	return false;
}

bool children_reap_is_deferred(const struct children *c)
{
	return c->reap_deferred;
}

static void measure_memory(struct children *c)
{
	struct procfs_snapshot processes;
	struct child *child;

	LIST_FOREACH (child, &c->running, link) {
		child->memory_used = 0;
	}
	snapshot_trees(c, &processes);
	for (uint32_t i = 0; i < processes.count; i++) {
		child = processes.items[i].mark;
		if (child != NULL && needs_memory_check(c, child))
			child->memory_used += procfs_private_memory(processes.items[i].pid);
	}
	procfs_snapshot_fini(&processes);
}

/* Kill the whole process tree of each job that exceeded its memory limit. cgroup v1 kills only one
 * process, and without a memory controller the kernel kills none. */
static void check_memory(struct children *c, uint64_t now_us)
{
	const bool kernel_enforces = controllers_capabilities(&c->controllers) & EXEC_CAP_MEMORY;
	struct child *child;
	bool any = false;

	if (!kernel_enforces)
		measure_memory(c);
	LIST_FOREACH (child, &c->running, link) {
		if (!needs_memory_check(c, child) || child->oom_killed)
			continue;
		any = true;
		child->oom_killed =
			kernel_enforces ? resource_limits_oom_killed(&c->controllers, child->cgroup)
					: child->memory_used > child->memory_limit;
		if (child->oom_killed)
			children_kill(c, child->pid, SIGKILL);
	}
	c->next_memory_check_us = any ? now_us + MEMORY_CHECK_INTERVAL_US : UINT64_MAX;
}

void children_sweep(struct children *c, uint64_t now_us)
{
	janitor_run(&c->janitor, now_us);
	if (now_us >= c->next_memory_check_us)
		check_memory(c, now_us);
	if (now_us < c->next_sweep_us)
		return;
	bool again = kill_orphans(c) || (LIST_EMPTY(&c->running) && has_children());
	c->next_sweep_us = again ? now_us + SWEEP_INTERVAL_US : UINT64_MAX;
}

/* --- Output --- */

int children_inotify_fd(const struct children *c)
{
	return c->inotify_fd;
}

void children_read_inotify(struct children *c, uint64_t now_us)
{
	uint8_t events[INOTIFY_READ_MAX];
	struct inotify_event event;
	ssize_t len = read(c->inotify_fd, events, sizeof(events));

	for (ssize_t offset = 0; offset + (ssize_t)sizeof(event) <= len;
	     offset += (ssize_t)(sizeof(event) + event.len)) {
		struct child *child;

		memcpy(&event, events + offset, sizeof(event));
		if (!(event.mask & IN_MODIFY))
			continue;
		LIST_FOREACH (child, &c->running, link) {
			if (output_watch_notify(&child->output, event.wd, now_us)) {
				set_polled(c, child, true);
				break;
			}
		}
	}
}

/* Start the child's pump thread once it has written something or outlived PUMP_THREAD_DELAY_US;
 * most jobs exit before that. Returns whether the pump runs. If not, the next check is at twice the
 * child's age (4, 8, 16 ms, ...). */
static bool start_pump_if_needed(struct child *child, uint64_t now_us)
{
	uint64_t age_us = now_us - child->started_us;

	if (child->pump.running ||
	    ((age_us >= PUMP_THREAD_DELAY_US || !output_pump_is_empty(&child->pump)) &&
	     output_pump_start(&child->pump)))
		return true;
	child->output.next_check_us = now_us + age_us;
	return false;
}

bool children_next_output(struct children *c, uint64_t now_us, struct event *out)
{
	for (struct child *child = LIST_FIRST(&c->polled), *next; child != NULL; child = next) {
		next = LIST_NEXT(child, polled_link);
		if (now_us >= child->output.next_check_us && !start_pump_if_needed(child, now_us))
			continue;
		if (!output_watch_check(&child->output, c->inotify_fd, now_us)) {
			set_polled(c, child, child->output.next_check_us != UINT64_MAX);
			continue;
		}
		out->kind = EVENT_CHILD_OUTPUT;
		out->exited.pid = child->pid;
		out->exited.out_size = child->output.index.last.size[STREAM_OUT];
		out->exited.err_size = child->output.index.last.size[STREAM_ERR];
		return true;
	}
	return false;
}

uint64_t children_deadline_us(const struct children *c)
{
	uint64_t deadline_us = c->next_memory_check_us < c->next_sweep_us ? c->next_memory_check_us
									  : c->next_sweep_us;
	const struct child *child;

	LIST_FOREACH (child, &c->polled, polled_link) {
		if (child->output.next_check_us < deadline_us)
			deadline_us = child->output.next_check_us;
	}
	if (c->signals_pending && c->next_signal_scan_us < deadline_us)
		deadline_us = c->next_signal_scan_us;
	return c->janitor.due_us < deadline_us ? c->janitor.due_us : deadline_us;
}

static void clear_cgroups(const char *cgroup)
{
	DIR *directory = cgroup[0] == '\0' ? NULL : opendir(cgroup);
	struct dirent *entry;
	char path[KEEPER_TEXT_MAX];

	while (directory != NULL && (entry = readdir(directory)) != NULL) {
		if (strncmp(entry->d_name, "slot-", 5) != 0)
			continue;
		int len = snprintf(path, sizeof(path), "%s/%s", cgroup, entry->d_name);
		if (len <= 0 || (size_t)len >= sizeof(path))
			continue;
		cgroup_kill(path);
		cgroup_mark_stale(path); /* it may still have an earlier job's limits */
	}
	if (directory != NULL)
		closedir(directory);
}

uint32_t children_kill_leftovers(const char *node, const char *cgroup)
{
	static char environment[JOB_TEXT_MAX];
	char entry[MARKER_SIZE];
	struct procfs_snapshot processes;
	uint32_t killed = 0;

	clear_cgroups(cgroup);
	if (node[0] == '\0')
		return 0;
	snprintf(entry, sizeof(entry), "WITAN_NODE=%s", node);
	procfs_snapshot_init(&processes);
	for (uint32_t i = 0; i < processes.count; i++) {
		const struct procfs_process *process = &processes.items[i];
		size_t len = 0;

		if (process->pid != getpid() && process->pid != getppid())
			len = procfs_read_environment(process->pid, environment,
						      sizeof(environment));
		if (len > 0 && procfs_environment_has(environment, len, entry))
			killed += kill(process->pid, SIGKILL) == 0;
	}
	procfs_snapshot_fini(&processes);
	return killed;
}
