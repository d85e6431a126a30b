/* Job process management: spawning, signalling, reaping and orphan cleanup. */
#include "sched/keeper/os/children.h"

#include <dirent.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/inotify.h>
#include <sys/queue.h>
#include <sys/resource.h>
#include <sys/wait.h>
#include <unistd.h>

#include "core/base/grow.h"
#include "core/base/limits.h"
#include "core/base/minmax.h"
#include "core/base/must.h"
#include "core/os/clock.h"
#include "core/os/deadline_notice.h"
#include "core/os/fd.h"
#include "sched/keeper/os/cgroup.h"
#include "sched/keeper/os/dir_pool.h"
#include "sched/keeper/os/end_mark.h"
#include "sched/keeper/os/exec.h"
#include "sched/keeper/os/files_helper.h"
#include "sched/keeper/os/image_helper.h"
#include "sched/keeper/os/janitor.h"
#include "sched/keeper/os/job_dirs.h"
#include "sched/keeper/os/output_watch.h"
#include "sched/keeper/os/process_tree.h"
#include "sched/keeper/os/resource_limits.h"
#include "sched/keeper/os/self_test_run.h"
#include "sched/keeper/os/spawn_pool.h"
#include "sched/keeper/os/usage_sampler.h"
#include "sched/proto/exec_options.h"
#include "sched/proto/slurm_job.h"

/* Between scans for orphans of ended attempts. */
#define SWEEP_INTERVAL_US UINT64_C(200000)
/* Between scans of /proc for SIGTERM, so that a mass cancellation needs only a few. */
#define SIGNAL_SCAN_INTERVAL_US UINT64_C(100000)
/* Between memory checks, where cgroup v2 does not enforce the limit. */
#define MEMORY_CHECK_INTERVAL_US UINT64_C(100000)
/* For a job that reports its own lack of memory, before it is killed. Under a kernel limit it cannot
 * grow meanwhile, and may have to read its own code from the disk again. */
#define OOM_REPORT_US        UINT64_C(500000)
#define KERNEL_OOM_REPORT_US UINT64_C(5000000)
/* A child gets a pump thread at this age even if it has written nothing. */
#define PUMP_THREAD_DELAY_US UINT64_C(20000)
#define WORKDIR_RELEASE_US   UINT64_C(1000000) /* usually, after a job's last step */
#define INOTIFY_READ_MAX     4096u             /* bytes per read */

enum child_phase {
	PHASE_RUNNING,
	PHASE_TERMINATING, /* SIGTERM was sent */
	/* The leader has exited after SIGTERM, and the other processes get the rest of the grace
	 * period. The leader stays a zombie, which keeps its pid from being reused. */
	PHASE_DRAINING,
	PHASE_ENDING, /* the leader's exit ends the attempt, even after SIGTERM */
};

/* See end_mark.h. */
enum mark_state { MARK_AWAITED, MARK_FOUND, MARK_REPORTED };

struct child {
	struct process_tree tree; /* first, so that a process's mark is also its child */
	LIST_ENTRY(child) link;
	LIST_ENTRY(child) polled_link;
	LIST_ENTRY(child) marked_link;
	enum mark_state mark;
	bool polled;
	uint64_t token;    /* from the SPAWN effect */
	struct id joining; /* the session, if this is a helper that joins another child */
	enum child_phase phase;
	uint64_t started_us;
	struct output_pump pump;
	struct output_watch output;
	struct deadline_notice *notice; /* may be NULL */
	int launcher_fd;                /* if tree.supervisor is set */
	bool shares_workdir;
	bool has_files;
	bool has_supervisor;    /* see sched/supervisor */
	bool may_share_results; /* with parallel steps, also in a directory of the user's */
	bool isolated;
	bool uses_image_cache;
	bool has_limits;
	bool oom_killed;
	bool reports_oom;      /* see struct launch_result */
	uint64_t oom_kill_us;  /* when to kill it for its memory; 0: not due */
	uint64_t memory_limit; /* bytes; 0: unlimited */
	uint64_t memory_used;  /* at the last measure_memory() */
	int pending_signal;    /* for descendants outside its process group; 0: none */
	bool has_orphans;      /* at the last find_orphans() */
	struct usage_probe *probe;
	uint64_t cgroup_cpu_us; /* at its start */
	uint64_t cpu_us;        /* of the processes reaped so far */
	uint64_t max_rss;       /* of the largest of them, in bytes */
};

struct children {
	LIST_HEAD(, child) running;  /* children that have called exec */
	LIST_HEAD(, child) polled;   /* those with an output check scheduled */
	LIST_HEAD(, child) joining;  /* first processes of session helpers, until they are reaped */
	LIST_HEAD(, child) marked;   /* those in MARK_FOUND */
	struct process_tree **trees; /* scratch for list_trees() */
	uint32_t tree_capacity;
	uint32_t draining_count;
	struct usage_sampler *sampler;
	struct launcher *launcher;
	struct launcher_client *launcher_client; /* may be NULL */
	struct spawn_pool *spawn_pool;
	struct cgroup_controllers controllers;
	struct janitor janitor;
	int inotify_fd;                /* watches their output files */
	uint64_t next_memory_check_us; /* UINT64_MAX: no child needs it */
	uint64_t next_sweep_us;
	bool reap_deferred;
	bool reap_due; /* a zombie is ready although no SIGCHLD will come */
	bool signals_pending;
	uint64_t next_signal_scan_us;
	struct launch_result launched; /* backs the strings of the last SPAWNED event */
};

struct children *children_open(const char *user, const char *cgroup, const char **error)
{
	struct children *c = must_calloc(1, sizeof(*c));
	char *proc_cgroup = read_file_text("/proc/self/cgroup");

	LIST_INIT(&c->running);
	LIST_INIT(&c->polled);
	LIST_INIT(&c->joining);
	LIST_INIT(&c->marked);
	controllers_init(&c->controllers, cgroup, "/sys/fs/cgroup", proc_cgroup);
	free(proc_cgroup);
	c->sampler = usage_sampler_open();
	c->launcher = launcher_open(user, &c->controllers, error);
	c->inotify_fd = inotify_init1(IN_CLOEXEC | IN_NONBLOCK);
	c->next_memory_check_us = UINT64_MAX;
	c->next_sweep_us = UINT64_MAX;
	if (c->launcher == NULL) {
		children_close(c);
		return NULL;
	}
	launcher_set_inotify(c->launcher, c->inotify_fd);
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

void children_set_launcher(struct children *c, struct launcher_client *client)
{
	c->launcher_client = client;
	launcher_set_client(c->launcher, client);
}

void children_set_rlimits(struct children *c, const struct job_rlimits *configured)
{
	launcher_set_rlimits(c->launcher, configured);
}

uint32_t children_capabilities(const struct children *c)
{
	return controllers_capabilities(&c->controllers) | EXEC_CAP_MEMORY | EXEC_CAP_SECRETS |
	       EXEC_CAP_LARGE_JOBS | EXEC_CAP_SESSIONS | EXEC_CAP_LEASE_TERMS | EXEC_CAP_TMPDIR |
	       EXEC_CAP_SET_TIMEOUT | EXEC_CAP_CONFIRM_TIMEOUT | image_helper_capabilities() |
	       (files_helper_is_installed()
			? EXEC_CAP_FILES | EXEC_CAP_UPLOAD_PARTS | EXEC_CAP_INPUTS |
				  EXEC_CAP_CHECKPOINTS | EXEC_CAP_EXACT_PATHS
			: 0);
}

void children_close(struct children *c)
{
	if (c == NULL)
		return;
	spawn_pool_close(c->spawn_pool);
	for (struct child *child = LIST_FIRST(&c->running), *next; child != NULL; child = next) {
		next = LIST_NEXT(child, link);
		output_pump_close(&child->pump);
		deadline_notice_close(child->notice);
		usage_sampler_remove(c->sampler, child->probe);
		free(child);
	}
	for (struct child *child = LIST_FIRST(&c->joining), *next; child != NULL; child = next) {
		next = LIST_NEXT(child, link);
		free(child);
	}
	usage_sampler_close(c->sampler);
	free(c->trees);
	launcher_close(c->launcher);
	controllers_fini(&c->controllers);
	fd_close(c->inotify_fd);
	free(c);
}

/* --- Spawning --- */

/* Whether the keeper has to poll to enforce this child's memory limit. */
static bool needs_memory_check(const struct children *c, const struct child *child)
{
	return child->memory_limit != 0 &&
	       (child->reports_oom || !(c->controllers.v2_capabilities & EXEC_CAP_MEMORY));
}

static struct child *create_child(const struct spawn_request *spawn)
{
	struct child *child = must_calloc(1, sizeof(*child));

	child->token = spawn->token;
	child->joining = spawn->joins_attempt ? spawn->session : id_none;
	output_watch_init(&child->output, spawn->stdout_path, spawn->stderr_path,
			  spawn->max_output);
	child->isolated = spawn->isolated_owner[0] != '\0';
	child->shares_workdir = job_dirs_workdir_is_shared(spawn);
	child->has_files = spawn->files.len > 0;
	child->has_supervisor = child->has_files || spawn->is_wrapped;
	child->may_share_results =
		child->has_files && (child->shares_workdir || !spawn->create_workdir);
	child->uses_image_cache = spawn->uses_image_cache;
	child->has_limits = resource_limits_requested(spawn);
	child->memory_limit = spawn->memory;
	process_tree_init(&child->tree, spawn);
	return child;
}

static bool kernel_enforces_memory(const struct children *c)
{
	return controllers_capabilities(&c->controllers) & EXEC_CAP_MEMORY;
}

static void measure_memory(struct children *c);

/* Why the job has no room for this session, or NULL. */
static const char *refuse_session(struct children *c, const struct spawn_request *spawn)
{
	const struct child *job = LIST_FIRST(&c->running);

	if (spawn->memory != 0 && !kernel_enforces_memory(c))
		measure_memory(c); /* the job may have grown since the last check */
	while (job != NULL && job->token != spawn->token)
		job = LIST_NEXT(job, link);
	return resource_limits_refuse_session(&c->controllers, spawn, job ? job->memory_used : 0);
}

void children_spawn(struct children *c, const struct spawn_request *spawn, uint64_t now_us)
{
	const char *refusal = spawn->joins_attempt ? refuse_session(c, spawn) : NULL;
	struct child *child = create_child(spawn);
	struct spawn_request request = *spawn;

	if (refusal != NULL) {
		spawn_pool_refuse(c->spawn_pool, child, refusal);
		return;
	}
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

static bool has_end_mark(const struct child *child)
{
	return child->has_supervisor && end_mark_is_set(child->pump.pipe_fds[STREAM_OUT]);
}

static void check_end_mark(struct children *c, struct child *child)
{
	if (child->mark != MARK_AWAITED || !has_end_mark(child))
		return;
	child->mark = MARK_FOUND;
	LIST_INSERT_HEAD(&c->marked, child, marked_link);
}

static void add_running_child(struct children *c, struct child *child,
			      const struct launch_result *result, uint64_t now_us)
{
	child->tree.leader = result->pid;
	child->tree.supervisor = result->supervisor;
	child->launcher_fd = result->launcher_fd;
	if (result->supervisor != 0)
		launcher_client_add_job(c->launcher_client, child->token, child->launcher_fd);
	child->pump = result->pump;
	child->notice = result->notice;
	child->cgroup_cpu_us = result->cgroup_cpu_us;
	child->probe = usage_sampler_add(c->sampler, &child->tree,
					 c->controllers.v2_capabilities & EXEC_CAP_MEMORY);
	child->started_us = now_us;
	child->output.next_check_us = now_us + OUTPUT_INDEX_INTERVAL_US;
	child->reports_oom = result->reports_oom && child->memory_limit != 0;
	if (child->reports_oom)
		resource_limits_kill_singly(&c->controllers, child->tree.cgroup);
	if (needs_memory_check(c, child) && c->next_memory_check_us == UINT64_MAX)
		c->next_memory_check_us = 0;
	LIST_INSERT_HEAD(&c->running, child, link);
	check_end_mark(c, child); /* its event may have come first */
	set_polled(c, child, true);
}

bool children_next_spawned(struct children *c, struct event *out)
{
	const struct launch_result *result = &c->launched;
	void *context;

	if (!spawn_pool_take_result(c->spawn_pool, out->now_us, &c->launched, &context))
		return false;
	struct child *child = context;
	out->kind = EVENT_SPAWNED;
	out->spawned.token = child->token;
	out->spawned.pid = result->pid;
	out->spawned.err = result->err;
	out->spawned.errnum = result->errnum;
	out->spawned.reason = result->reason[0] ? result->reason : NULL;
	out->spawned.workdir_missing = result->workdir_missing;
	out->spawned.failed_call = result->error.text[0] ? result->error.text : NULL;
	out->spawned.session = child->joining;
	c->reap_due |= c->draining_count > 0; /* next_zombie() may have missed its exit */
	if (result->err == OK && id_is_none(child->joining)) {
		add_running_child(c, child, result, out->now_us);
	} else if (result->err == OK && result->supervisor == 0) {
		child->tree.leader = result->pid;
		LIST_INSERT_HEAD(&c->joining, child, link);
	} else {
		free(child);
	}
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
		if (child->tree.leader == pid)
			return child;
	}
	return NULL;
}

static void set_phase(struct children *c, struct child *child, enum child_phase phase)
{
	c->draining_count -= child->phase == PHASE_DRAINING;
	c->draining_count += phase == PHASE_DRAINING;
	child->phase = phase;
}

bool children_command_has_ended(struct children *c, int32_t pid)
{
	const struct child *child = find_child(c, pid);

	return child && has_end_mark(child);
}

int32_t children_next_command_end(struct children *c)
{
	struct child *child = LIST_FIRST(&c->marked);

	if (child == NULL)
		return 0;
	LIST_REMOVE(child, marked_link);
	child->mark = MARK_REPORTED;
	return child->tree.leader;
}

void children_post_deadline(struct children *c, const struct moved_deadline *moved)
{
	const struct child *child = find_child(c, moved->pid);

	if (child != NULL && child->notice != NULL)
		deadline_notice_post(child->notice, moved->deadline_us / 1000,
				     moved->first_timeout_ms);
}

void children_kill(struct children *c, int32_t pid, int signal)
{
	struct child *child = find_child(c, pid);

	if (child == NULL)
		return;
	if (signal == SIGKILL) {
		cgroup_kill(child->tree.cgroup);
		c->next_signal_scan_us = 0;
		c->reap_due |= child->phase == PHASE_DRAINING;
		set_phase(c, child, PHASE_ENDING);
	} else if (child->phase == PHASE_RUNNING) {
		set_phase(c, child, PHASE_TERMINATING);
	}
	if (child->tree.supervisor != 0) {
		launcher_client_signal(child->launcher_fd, signal == SIGKILL);
		return;
	}
	/* The group is killed last: see process_signal_outside_group(). */
	kill(-pid, signal == SIGKILL ? SIGSTOP : signal);
	if (child->pending_signal != SIGKILL)
		child->pending_signal = signal;
	c->signals_pending = true;
}

/* Fill c->trees, and return their number. */
static uint32_t list_trees(struct children *c)
{
	struct child *child;
	uint32_t count = 0;

	LIST_FOREACH (child, &c->running, link) {
		if (count == c->tree_capacity) {
			c->tree_capacity = 2 * count + 1;
			c->trees = grow_resize(c->trees, c->tree_capacity,
					       sizeof(struct process_tree *));
		}
		c->trees[count++] = &child->tree;
	}
	return count;
}

/* List all processes, each marked with the child whose tree it is in. */
static void snapshot_trees(struct children *c, struct procfs_snapshot *processes)
{
	const uint32_t count = list_trees(c);

	procfs_snapshot_init(processes);
	process_trees_mark(c->trees, count, processes);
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
		if (child != NULL && child->pending_signal != 0)
			process_signal_outside_group(processes.items[i].pid, child->tree.leader,
						     child->pending_signal);
	}
	procfs_snapshot_fini(&processes);
	LIST_FOREACH (child, &c->running, link) {
		if (child->pending_signal == SIGKILL)
			kill(-child->tree.leader, SIGKILL);
		child->pending_signal = 0;
	}
	c->signals_pending = false;
	c->next_signal_scan_us = now_us + SIGNAL_SCAN_INTERVAL_US;
}

static bool is_orphan(struct children *c, const struct procfs_process *process)
{
	return process->parent == getpid() && !janitor_has_child(&c->janitor, process->pid) &&
	       find_child(c, process->pid) == NULL;
}

/* The child that an orphan belongs to, or NULL. `tree_count` is the result of list_trees(). */
static struct child *orphan_owner(struct children *c, uint32_t tree_count,
				  const struct procfs_process *orphan, bool *has_markers)
{
	struct process_tree *tree = process_trees_match(c->trees, tree_count, orphan, has_markers);

	if (tree == NULL && orphan->is_zombie)
		return find_child(c, usage_sampler_find_leader(c->sampler, orphan->pid));
	return (struct child *)tree;
}

/* Start time of the oldest running child: UINT64_MAX if there is none, 0 if one cannot be read. */
static uint64_t oldest_start_ticks(const struct children *c)
{
	uint64_t oldest = UINT64_MAX;
	const struct child *child;

	LIST_FOREACH (child, &c->running, link) {
		struct procfs_process process;

		if (!procfs_read_process(child->tree.leader, &process))
			return 0;
		oldest = process.start_ticks < oldest ? process.start_ticks : oldest;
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
	procfs_snapshot_init_adopted(&processes);
	const uint32_t tree_count = list_trees(c);
	const uint64_t oldest = processes.count > 0 ? oldest_start_ticks(c) : 0;
	for (uint32_t i = 0; i < processes.count; i++) {
		const struct procfs_process *process = &processes.items[i];
		bool has_markers;

		if (!is_orphan(c, process) ||
		    orphan_owner(c, tree_count, process, &has_markers) != NULL)
			continue;
		if (has_markers || process->start_ticks < oldest)
			any = kill(process->pid, SIGKILL) == 0 || any;
	}
	procfs_snapshot_fini(&processes);
	return any;
}

/* `options` may restrict the question to the main thread, which starts no jobs but adopts orphans. */
static bool has_children(int options)
{
	siginfo_t info;

	return waitid(P_ALL, 0, &info, WEXITED | WNOHANG | WNOWAIT | options) == 0;
}

/* Set `has_orphans` of every child. Once its leader has exited, all its other processes are orphans
 * or descend from one. Returns false if the answer is incomplete because an orphan has just exited:
 * its children may be missing from the list. A SIGCHLD is then pending. */
static bool find_orphans(struct children *c)
{
	struct procfs_snapshot processes;
	struct child *child;
	bool complete = true, has_markers;

	LIST_FOREACH (child, &c->running, link) {
		child->has_orphans = false;
	}
	procfs_snapshot_init_adopted(&processes);
	const uint32_t tree_count = list_trees(c);
	for (uint32_t i = 0; i < processes.count; i++) {
		const struct procfs_process *process = &processes.items[i];

		if (!is_orphan(c, process))
			continue;
		complete = complete && !process->is_zombie;
		child = orphan_owner(c, tree_count, process, &has_markers);
		if (child != NULL)
			child->has_orphans = true;
	}
	procfs_snapshot_fini(&processes);
	return complete;
}

/* End the grace period of the children that have no process left. Returns whether there was one. */
static bool end_drained(struct children *c)
{
	const uint32_t before = c->draining_count;
	struct child *child;

	if (before == 0 || !find_orphans(c))
		return false;
	LIST_FOREACH (child, &c->running, link) {
		if (child->phase == PHASE_DRAINING && !child->has_orphans)
			set_phase(c, child, PHASE_ENDING);
	}
	return c->draining_count < before;
}

static void remove_child(struct children *c, struct child *child)
{
	set_polled(c, child, false);
	if (child->mark == MARK_FOUND)
		LIST_REMOVE(child, marked_link);
	LIST_REMOVE(child, link);
	free(child);
	if (LIST_EMPTY(&c->running))
		c->next_memory_check_us = UINT64_MAX;
}

/* Reap a zombie and return its wait status. Its usage goes to `owner`, unless that is NULL. */
static int reap_process(pid_t pid, struct child *owner)
{
	struct rusage usage;
	int status;
	const pid_t reaped = wait4(pid, &status, 0, &usage);

	must(reaped == pid);
	if (owner == NULL)
		return status;
	owner->cpu_us += timeval_us(usage.ru_utime) + timeval_us(usage.ru_stime);
	owner->max_rss = max_u64(owner->max_rss, (uint64_t)usage.ru_maxrss * 1024);
	return status;
}

static void forget_joining(struct children *c, pid_t pid)
{
	struct child *child = LIST_FIRST(&c->joining);

	while (child != NULL && child->tree.leader != pid)
		child = LIST_NEXT(child, link);
	if (child == NULL)
		return;
	LIST_REMOVE(child, link);
	free(child);
}

static void reap_orphan(struct children *c, pid_t pid)
{
	struct procfs_process process;
	struct child *owner = NULL;
	bool has_markers;

	if (janitor_has_child(&c->janitor, pid))
		janitor_forget_child(&c->janitor, pid);
	else if (procfs_read_process(pid, &process))
		owner = orphan_owner(c, list_trees(c), &process, &has_markers);
	(void)reap_process(pid, owner);
	forget_joining(c, pid);
}

/* Of the processes that outlive the child's leader, kill those outside its group. Returns the CPU
 * time of all of them. */
static uint64_t end_survivors(struct children *c, const struct child *child)
{
	struct procfs_snapshot processes;
	uint64_t cpu_us = 0;

	if (!has_children(__WNOTHREAD) || (find_orphans(c) && !child->has_orphans))
		return 0;
	kill(-child->tree.leader, SIGSTOP); /* or a script could see its child end, and go on */
	snapshot_trees(c, &processes);
	for (uint32_t i = 0; i < processes.count; i++) {
		const struct procfs_process *process = &processes.items[i];

		if (process->mark != child || process->pid == child->tree.leader)
			continue;
		cpu_us += process->cpu_us;
		process_signal_outside_group(process->pid, child->tree.leader, SIGKILL);
	}
	procfs_snapshot_fini(&processes);
	return cpu_us;
}

/* Returns the wait status of a job that witan-launcher has reaped. */
static int read_launcher_exit(struct children *c, struct child *child, uint64_t now_us,
			      struct event *out)
{
	struct launcher_reply reply;

	if (child->shares_workdir)
		launcher_client_schedule_probe(c->launcher_client, now_us + WORKDIR_RELEASE_US);
	out->exited.lost = !launcher_client_finish(c->launcher_client, child->token, &reply);
	if (out->exited.lost)
		return SIGKILL;
	child->cpu_us = reply.cpu_us;
	child->max_rss = reply.max_rss;
	return reply.status;
}

/* Kill what is left of a child whose leader is a zombie, and describe its exit. */
static void end_child(struct children *c, struct child *child, uint64_t now_us, struct event *out)
{
	const uint64_t cgroup_us = child->cgroup_cpu_us == CGROUP_NO_USAGE
					   ? CGROUP_NO_USAGE
					   : cgroup_cpu_us(child->tree.cgroup);
	const bool cgroup_counts =
		cgroup_us != CGROUP_NO_USAGE && cgroup_us >= child->cgroup_cpu_us;
	uint64_t size[STREAM_COUNT] = {0};

	const bool is_ours = child->tree.supervisor == 0;

	if (is_ours && !cgroup_counts)
		child->cpu_us += end_survivors(c, child);
	cgroup_kill(child->tree.cgroup);
	if (is_ours)
		kill(-child->tree.leader, SIGKILL);
	out->kind = EVENT_EXITED;
	out->exited.pid = child->tree.leader;
	out->exited.status = is_ours ? reap_process(child->tree.leader, child)
				     : read_launcher_exit(c, child, now_us, out);
	if (output_pump_close(&child->pump))
		output_watch_finish(&child->output, c->inotify_fd, size);
	out->exited.out_size = size[STREAM_OUT];
	out->exited.err_size = size[STREAM_ERR];
	out->exited.oom_killed = child->oom_killed ||
				 (child->memory_limit != 0 &&
				  resource_limits_oom_killed(&c->controllers, child->tree.cgroup));
	out->exited.cpu_us =
		max_u64(child->cpu_us, cgroup_counts ? cgroup_us - child->cgroup_cpu_us : 0);
	out->exited.peak_memory =
		max_u64(max_u64(child->max_rss, usage_sampler_remove(c->sampler, child->probe)),
			out->exited.oom_killed ? child->memory_limit : 0);
	if (child->has_files && out->exited.oom_killed)
		files_helper_discard_checkpoint(child->output.paths[STREAM_OUT]);
	if (child->may_share_results)
		out->wall_us =
			files_helper_end_time_us(child->output.paths[STREAM_OUT], out->wall_us);
	out->exited.clean = recycle_directory(c, child, size, now_us);
	out->exited.output_lost = child->pump.output_lost;
	if (is_ours && child->uses_image_cache)
		janitor_schedule_sweep(&c->janitor, now_us);
	if (child->has_limits)
		resource_limits_reset(&c->controllers, child->tree.cgroup);
	deadline_notice_close(child->notice);
	remove_child(c, child);
	if (c->next_sweep_us == UINT64_MAX && has_children(0))
		c->next_sweep_us = LIST_EMPTY(&c->running) ? now_us : now_us + SWEEP_INTERVAL_US;
}

/* WNOWAIT leaves a zombie, so its pid cannot be reused before we kill its process group. */
static pid_t peek_zombie(idtype_t type, pid_t pid, int options)
{
	siginfo_t info = {0};

	return waitid(type, (id_t)pid, &info, WEXITED | WNOHANG | WNOWAIT | options) == 0
		       ? info.si_pid
		       : 0;
}

/* A zombie other than the leader of a draining child, or 0. */
static pid_t next_zombie(struct children *c)
{
	const struct child *child;

	if (c->draining_count == 0)
		return peek_zombie(P_ALL, 0, 0);
	const pid_t orphan = peek_zombie(P_ALL, 0, __WNOTHREAD);
	if (orphan != 0 && find_child(c, orphan) == NULL)
		return orphan;
	LIST_FOREACH (child, &c->running, link) {
		if (child->phase != PHASE_DRAINING &&
		    peek_zombie(P_PID, child->tree.leader, 0) != 0)
			return child->tree.leader;
	}
	LIST_FOREACH (child, &c->joining, link) {
		if (peek_zombie(P_PID, child->tree.leader, 0) != 0)
			return child->tree.leader;
	}
	return 0;
}

/* A child of witan-launcher that has ended, or NULL. One that is not running yet comes again. */
static struct child *next_launcher_exit(struct children *c)
{
	struct child *child;
	int fd;

	while (c->launcher_client && (fd = launcher_client_next_exit(c->launcher_client)) >= 0) {
		LIST_FOREACH (child, &c->running, link) {
			if (child->tree.supervisor != 0 && child->launcher_fd == fd)
				return child;
		}
	}
	return NULL;
}

bool children_reap(struct children *c, uint64_t now_us, struct event *out)
{
	struct child *launched = next_launcher_exit(c);

	if (launched != NULL) {
		end_child(c, launched, now_us, out);
		return true;
	}
	c->reap_due = false;
	c->reap_deferred = true; /* until no zombie is left */
	do {
		for (pid_t pid = next_zombie(c); pid != 0; pid = next_zombie(c)) {
			struct child *child = find_child(c, pid);

			if (child == NULL && spawn_pool_has_pid(c->spawn_pool, pid))
				return false; /* EVENT_SPAWNED must be delivered first */
			if (child == NULL) {
				reap_orphan(c, pid);
			} else if (child->phase == PHASE_TERMINATING && has_children(__WNOTHREAD)) {
				set_phase(c, child, PHASE_DRAINING);
			} else {
				end_child(c, child, now_us, out);
				return true;
			}
		}
	} while (end_drained(c));
	c->reap_deferred = false;
	return false;
}

bool children_reap_is_deferred(const struct children *c)
{
	return c->reap_deferred || c->reap_due;
}

static void measure_memory(struct children *c)
{
	struct procfs_snapshot processes;
	struct child *child;

	LIST_FOREACH (child, &c->running, link) {
		child->memory_used = 0;
	}
	const uint32_t tree_count = list_trees(c);

	process_trees_sample(c->trees, tree_count, &processes);
	for (uint32_t i = 0; i < processes.count; i++) {
		child = processes.items[i].mark;
		if (child != NULL && needs_memory_check(c, child))
			child->memory_used += procfs_private_memory(processes.items[i].pid);
	}
	procfs_snapshot_fini(&processes);
}

/* A Slurm job's output is in files that only its supervisor can open. That ends the job once it has
 * written the cause there. */
static void begin_oom_kill(struct child *child, uint64_t now_us, uint64_t report_us)
{
	child->oom_killed = true;
	child->oom_kill_us = child->reports_oom ? now_us + report_us : now_us;
	if (!child->reports_oom)
		return;
	if (child->tree.supervisor != 0)
		launcher_client_warn_of_oom(child->launcher_fd);
	else
		kill(child->tree.leader, SLURM_OUT_OF_MEMORY_SIGNAL);
}

/* Kill the whole process tree of each job that exceeded its memory limit. cgroup v1 kills only one
 * process, and without a memory controller the kernel kills none. */
static void check_memory(struct children *c, uint64_t now_us)
{
	const bool kernel_enforces = kernel_enforces_memory(c);
	struct child *child;
	bool any = false;

	if (!kernel_enforces)
		measure_memory(c);
	LIST_FOREACH (child, &c->running, link) {
		if (!needs_memory_check(c, child))
			continue;
		any = true;
		const bool exceeds =
			kernel_enforces
				? resource_limits_oom_killed(&c->controllers, child->tree.cgroup)
				: child->memory_used > child->memory_limit;

		if (exceeds && !child->oom_killed)
			begin_oom_kill(child, now_us,
				       kernel_enforces ? KERNEL_OOM_REPORT_US : OOM_REPORT_US);
		if (child->oom_kill_us != 0 && now_us >= child->oom_kill_us) {
			child->oom_kill_us = 0;
			children_kill(c, child->tree.leader, SIGKILL);
		}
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
	bool again = kill_orphans(c) || (LIST_EMPTY(&c->running) && has_children(0));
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
		if (!(event.mask & (IN_MODIFY | IN_ATTRIB)))
			continue;
		LIST_FOREACH (child, &c->running, link) {
			if (event.wd == child->pump.mark_wd) {
				check_end_mark(c, child);
				break;
			}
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
		out->exited.pid = child->tree.leader;
		out->exited.out_size = child->output.index.last.size[STREAM_OUT];
		out->exited.err_size = child->output.index.last.size[STREAM_ERR];
		return true;
	}
	return false;
}

uint64_t children_deadline_us(const struct children *c)
{
	uint64_t deadline_us = min_u64(c->next_memory_check_us, c->next_sweep_us);
	const struct child *child;

	if (c->reap_due)
		return 0;
	LIST_FOREACH (child, &c->polled, polled_link) {
		deadline_us = min_u64(deadline_us, child->output.next_check_us);
	}
	if (c->signals_pending)
		deadline_us = min_u64(deadline_us, c->next_signal_scan_us);
	return min_u64(janitor_deadline_us(&c->janitor), deadline_us);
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
	const struct dirent *process;
	uint32_t killed = 0;

	clear_cgroups(cgroup);
	DIR *directory = node[0] == '\0' ? NULL : opendir("/proc");

	if (directory == NULL)
		return 0;
	snprintf(entry, sizeof(entry), "WITAN_NODE=%s", node);
	while ((process = readdir(directory)) != NULL) {
		const pid_t pid = (pid_t)strtol(process->d_name, NULL, 10);
		const size_t len =
			pid > 0 ? procfs_read_environment(pid, environment, sizeof(environment))
				: 0;

		if (procfs_environment_has(environment, len, entry) && pid != getpid() &&
		    pid != getppid())
			killed += kill(pid, SIGKILL) == 0;
	}
	closedir(directory);
	return killed;
}
