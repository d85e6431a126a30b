/* Spawns the jobs' first processes, and reaps them. */
#include "sched/worker/keeper/os/children.h"

#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/inotify.h>
#include <sys/queue.h>
#include <sys/resource.h>
#include <sys/wait.h>
#include <unistd.h>

#include "core/base/minmax.h"
#include "core/base/must.h"
#include "core/os/clock.h"
#include "core/os/deadline_notice.h"
#include "core/os/fd.h"
#include "sched/shared/proto/exec/exec_options.h"
#include "sched/shared/proto/exec/session_argv.h"
#include "sched/shared/proto/messages/keeper_protocol.h"
#include "sched/worker/keeper/os/children_internal.h"
#include "sched/worker/keeper/os/self_test_run.h"
#include "sched/worker/keeper/os/spawn_pool.h"
#include "sched/worker/os/adopters.h"
#include "sched/worker/os/cgroup.h"
#include "sched/worker/os/dir_pool.h"
#include "sched/worker/spawn/files_helper.h"
#include "sched/worker/spawn/image_helper.h"
#include "sched/worker/spawn/job_dirs.h"
#include "sched/worker/spawn/sandbox.h"
#include "sched/worker/spawn/upload_parts.h"

/* Between scans for orphans of ended attempts. */
#define SWEEP_INTERVAL_US UINT64_C(200000)
/* The end of an orphan in a sandbox sends the keeper no SIGCHLD. */
#define DRAIN_CHECK_INTERVAL_US UINT64_C(50000)

struct children *children_open(const char *user, const char *cgroup, const char **error)
{
	struct children *c = must_calloc(1, sizeof(*c));
	char *proc_cgroup = read_file_text("/proc/self/cgroup");

	LIST_INIT(&c->running);
	LIST_INIT(&c->polled);
	LIST_INIT(&c->joining);
	LIST_INIT(&c->command_ends);
	LIST_INIT(&c->awaiting_packer);
	LIST_INIT(&c->unisolated_steps);
	controllers_init(&c->controllers, cgroup, "/sys/fs/cgroup", proc_cgroup);
	free(proc_cgroup);
	c->sampler = usage_sampler_open();
	c->launcher = launcher_open(user, &c->controllers, error);
	c->inotify_fd = inotify_init1(IN_CLOEXEC | IN_NONBLOCK);
	c->next_memory_check_us = UINT64_MAX;
	c->next_sweep_us = UINT64_MAX;
	c->next_packer_us = UINT64_MAX;
	c->output_sharing.due_us = UINT64_MAX;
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
	const struct self_test test = self_test_run(c->launcher, &c->controllers, cgroup, data_dir);

	snprintf(c->memory.slots_dir, sizeof(c->memory.slots_dir), "%s", cgroup);
	c->memory.slots_have_controller =
		(c->controllers.v2_capabilities & EXEC_CAP_MEMORY) ||
		(cgroup[0] != '\0' &&
		 strcmp(c->controllers.v1_paths[CONTROLLER_MEMORY], cgroup) == 0);
	return test;
}

static void close_trial_sandbox(struct children *c)
{
	if (c->sandboxes != NULL)
		sandbox_table_expire(c->sandboxes, UINT64_MAX);
}

struct self_test children_init_isolation(struct children *c, const struct job_namespace *ns,
					 const char *data_dir, char *const *private_paths)
{
	if (ns->needs_sandboxes)
		c->sandboxes = sandbox_table_open(data_dir, private_paths);
	launcher_set_isolation(c->launcher, ns, c->sandboxes, data_dir);
	janitor_init(&c->janitor, ns->fd, c->inotify_fd, data_dir);
	const struct self_test test = self_test_isolation(c->launcher, data_dir);

	close_trial_sandbox(c);
	return test;
}

struct closed_gpus children_test_gpus(struct children *c, const char *data_dir)
{
	const struct closed_gpus closed = {.plain = self_test_gpus(c->launcher, data_dir, false),
					   .isolated = self_test_gpus(c->launcher, data_dir, true)};

	close_trial_sandbox(c);
	return closed;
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

/* A keeper with a namespace of job uids runs its jobs under those, or through the launcher. */
static uint32_t find_image_capabilities(struct children *c, const struct job_namespace *ns,
					const char *data_dir)
{
	const uint32_t found = image_helper_capabilities();
	const uint32_t without_images = found & ~(uint32_t)EXEC_IMAGE_BITS;

	if (!(found & EXEC_CAP_IMAGE_TOOLS))
		return found;
	if (geteuid() == 0 && !self_test_image_tools(c->launcher, data_dir, false))
		return without_images;
	const bool works_isolated = self_test_image_tools(c->launcher, data_dir, true);

	close_trial_sandbox(c);
	if (works_isolated)
		return found;
	return ns->fd >= 0 ? without_images : found | EXEC_NO_ISOLATED_IMAGE;
}

uint32_t children_capabilities(struct children *c, const struct job_namespace *ns,
			       const char *data_dir)
{
	return controllers_capabilities(&c->controllers) | EXEC_CAP_MEMORY | EXEC_CAPS_ALWAYS |
	       EXEC_CAP_INPUT | EXEC_CAP_OWN_LEASE | EXEC_CAP_OWNER_CACHE | EXEC_CAP_HERE |
	       find_image_capabilities(c, ns, data_dir) |
	       (files_helper_is_installed() ? EXEC_CAP_FILES | EXEC_CAPS_WITH_FILES : 0);
}

static void child_free(struct children *c, struct child *child)
{
	c->reserving_count -= child->has_reservation;
	if (child->unisolated_workdir != NULL)
		LIST_REMOVE(child, unisolated_link);
	output_watch_fini(&child->output);
	sandbox_release(child->sandbox);
	free(child->unisolated_workdir);
	free(child->shared_workdir);
	free(child->packer);
	free(child->launcher_directory);
	free(child);
}

void children_close(struct children *c)
{
	if (c == NULL)
		return;
	spawn_pool_close(c->spawn_pool);
	for (struct child *child = LIST_FIRST(&c->running), *next; child != NULL; child = next) {
		next = LIST_NEXT(child, link);
		output_pump_close(&child->pump);
		status_reader_close(&child->supervisor_status);
		deadline_notice_close(child->notice);
		part_sender_close(child->parts);
		usage_sampler_remove(c->sampler, child->probe);
		child_free(c, child);
	}
	for (struct child *child = LIST_FIRST(&c->joining), *next; child != NULL; child = next) {
		next = LIST_NEXT(child, link);
		child_free(c, child);
	}
	usage_sampler_close(c->sampler);
	disk_sampler_close(c->disks.sampler);
	free(c->disks.caches);
	free(c->disks.delayed);
	job_survey_close(c->disks.survey);
	job_survey_close(c->disks.cache_survey);
	free(c->trees);
	free(c->output_sharing.limits);
	owned_gaps_fini(&c->gaps);
	for (uint32_t i = 0; i < STREAM_COUNT; i++)
		buffer_fini(&c->lost_tails[i]);
	launcher_close(c->launcher);
	sandbox_table_close(c->sandboxes);
	controllers_fini(&c->controllers);
	fd_close(c->inotify_fd);
	free(c);
}

/* --- Spawning --- */

static struct child *create_child(const struct children *c, const struct spawn_request *spawn,
				  uint64_t now_us)
{
	struct child *child = must_calloc(1, sizeof(*child));

	child->token = spawn->token;
	child->joining = spawn->joins_attempt ? spawn->session : id_none;
	output_watch_init(&child->output, spawn->stdout_path, spawn->stderr_path, spawn->max_output,
			  now_us);
	if (spawn->output_is_log)
		output_limit_make_log(&child->output.limit);
	child->isolated = spawn->isolated_owner[0] != '\0' && c->sandboxes == NULL;
	child->shares_workdir = job_dirs_workdir_is_shared(spawn);
	if (child->shares_workdir)
		child->shared_workdir = must_strdup(spawn->directory);
	else if (spawn->create_workdir && spawn->launch_order.len == 0)
		snprintf(child->private_workdir, sizeof(child->private_workdir), "%s",
			 spawn->directory);
	child->spawned_wall_us = clock_read_us(CLOCK_REALTIME_COARSE);
	child->attempt =
		(struct attempt){.job = spawn->job, .step = spawn->step, .number = spawn->attempt};
	child->tmpdir_key = spawn->tmpdir_key;
	if (!spawn->joins_attempt && !spawn->only_packs)
		memcpy(child->cache.s, spawn->cache_name, sizeof(child->cache.s));
	child->has_reservation = spawn->memory != 0 && !spawn->joins_attempt;
	child->has_files = spawn->files.len > 0;
	child->may_share_results =
		child->has_files && (child->shares_workdir || !spawn->create_workdir);
	child->uses_image_cache = spawn->uses_image_cache;
	child->has_limits = resource_limits_requested(spawn);
	child->memory_limit = spawn->memory;
	child->runs_once = spawn->runs_once;
	process_tree_init(&child->tree, spawn);
	return child;
}

/* Whether it is a step that witan-launcher does not start, in its job's shared workdir. */
static bool is_plain_step(const struct spawn_request *spawn)
{
	return !spawn->joins_attempt && spawn->launch_order.len == 0 &&
	       job_dirs_workdir_is_shared(spawn);
}

static bool has_unisolated_step(const struct children *c, const char *workdir)
{
	const struct child *step = LIST_FIRST(&c->unisolated_steps);

	while (step != NULL && strcmp(step->unisolated_workdir, workdir) != 0)
		step = LIST_NEXT(step, unisolated_link);
	return step != NULL;
}

static void add_unisolated_step(struct children *c, struct child *child, const char *workdir)
{
	child->unisolated_workdir = strdup(workdir);
	must(child->unisolated_workdir != NULL);
	LIST_INSERT_HEAD(&c->unisolated_steps, child, unisolated_link);
}

/* A session's helper goes where its job is, even if the worker's settings have changed since. In a
 * sandbox it needs the pid that the job's first process has there. Returns that command line, which the
 * caller frees, or NULL. */
static const char **join_sandbox(const struct children *c, struct spawn_request *request)
{
	const struct child *job = children_find_token(c, request->token);

	if (job == NULL || c->sandboxes == NULL)
		return NULL;
	snprintf(request->isolated_owner, sizeof(request->isolated_owner), "%s",
		 job->sandbox != NULL ? job->sandbox->owner : "");
	if (job->sandbox == NULL)
		return NULL;
	return session_argv_with_leader(request->argv, job->inner_leader);
}

void children_spawn(struct children *c, const struct spawn_request *spawn, uint64_t now_us)
{
	const char *refusal = spawn->joins_attempt ? children_refuse_session(c, spawn) : NULL;
	struct spawn_request request = *spawn;

	/* Isolating this step would take the workdir from a parallel one that started before isolation
	 * did. It would protect nothing either, because the job runs as the node's user already. */
	if (is_plain_step(spawn) && has_unisolated_step(c, spawn->directory))
		request.isolated_owner[0] = '\0';
	struct child *child = create_child(c, &request, now_us);

	if (!spawn->joins_attempt)
		c->output_sharing.spool_max = spawn->spool_max;
	c->reserving_count += child->has_reservation;
	c->disks.starting_count++;
	children_tell_disk_watch(c);
	if (is_plain_step(spawn) && request.isolated_owner[0] == '\0')
		add_unisolated_step(c, child, spawn->directory);
	if (refusal != NULL) {
		spawn_pool_refuse(c->spawn_pool, child, ERR_DENIED, refusal);
		return;
	}
	request.stdout_path = child->output.paths[STREAM_OUT];
	request.stderr_path = child->output.paths[STREAM_ERR];
	request.yields_memory = spawn->memory == 0 && c->reserving_count > 0;
	if (spawn->saves_results)
		child_prepare_packer(child, &request);
	const char **argv = spawn->joins_attempt ? join_sandbox(c, &request) : NULL;

	if (argv != NULL)
		request.argv = argv;
	if (!children_delay_spawn(c, child, &request, now_us))
		spawn_pool_submit(c->spawn_pool, &request, child, now_us);
	free(argv);
}

int children_poll_timeout_ms(const struct children *c, uint64_t now_us)
{
	return spawn_pool_poll_timeout_ms(c->spawn_pool, now_us);
}

static void add_running_child(struct children *c, struct child *child,
			      const struct launch_result *result, uint64_t now_us)
{
	child->tree.leader = result->pid;
	child->tree.supervisor = result->supervisor;
	child->tree.adopter = result->sandbox != NULL ? result->sandbox->init : 0;
	child->inner_leader = result->inner_pid;
	child->cache_uid = result->sandbox != NULL ? result->cache_uid : result->uid;
	child->uid = result->uid;
	child->launcher_fd = result->launcher_fd;
	if (result->supervisor != 0)
		launcher_client_add_job(c->launcher_client, child->token, child->launcher_fd);
	child->pump = result->pump;
	child->pump.lost_tail = child->lost_tail;
	child->notice = result->notice;
	child->supervisor_status = result->supervisor_status;
	child->parts = result->parts;
	child->cgroup_cpu_us = result->cgroup_cpu_us;
	child_start_sampling(c, child);
	child->started_us = now_us;
	child->output.next_check_us = now_us + OUTPUT_INDEX_INTERVAL_US;
	child->reports_shortage = result->reports_oom && child->memory_limit == 0;
	child->reports_oom = result->reports_oom && child->memory_limit != 0;
	if (child->reports_oom)
		resource_limits_kill_singly(&c->controllers, child->tree.cgroup);
	if (child_needs_memory_check(c, child) && c->next_memory_check_us == UINT64_MAX)
		c->next_memory_check_us = 0;
	LIST_INSERT_HEAD(&c->running, child, link);
	children_watch_cache(c, child, result->is_cache_new);
	child_check_command_end(c, child); /* its event may have come first */
	child_set_polled(c, child, true);
}

static const char *give_up_packer(struct children *c, const struct child *child)
{
	if (child->tree.supervisor != 0)
		launcher_client_give_up_packer(c->launcher_client, child->token);
	return child_keep_unpacked_files(c, child);
}

bool children_next_spawned(struct children *c, struct event *out, uint64_t *delay_us)
{
	const struct launch_result *result = &c->launched;
	void *context;

	if (!spawn_pool_take_result(c->spawn_pool, out->now_us, &c->launched, &context))
		return false;
	struct child *child = context;
	sandbox_release(child->sandbox); /* a packer's child has one already */
	child->sandbox = result->sandbox;
	*delay_us = child->is_packer ? 0 : child->delay_us;
	out->kind = EVENT_SPAWNED;
	out->spawned.token = child->token;
	out->spawned.pid = result->pid;
	out->spawned.err = result->err;
	out->spawned.errnum = result->errnum;
	out->spawned.err_size = result->err_size;
	out->spawned.reason = result->reason[0] ? result->reason : NULL;
	out->spawned.workdir_missing = result->workdir_missing;
	out->spawned.is_not_here = result->is_not_here;
	out->spawned.failed_call = result->error.text[0] ? result->error.text : NULL;
	out->spawned.session = child->joining;
	c->disks.starting_count -= !child->is_packer;
	c->reap_due |= c->draining_count > 0; /* next_zombie() may have missed its exit */
	if (result->err == OK && id_is_none(child->joining)) {
		add_running_child(c, child, result, out->now_us);
	} else if (result->err == OK && result->supervisor == 0) {
		child->tree.leader = result->pid;
		LIST_INSERT_HEAD(&c->joining, child, link);
	} else {
		if (child->is_packer)
			out->spawned.unpacked_directory = give_up_packer(c, child);
		child_free(c, child);
	}
	children_tell_disk_watch(c);
	return true;
}

/* The cause of a failure is not kept, because the ordinary start meets it again if it lasts. */
bool children_pass_parts(void *children, int32_t pid, uint32_t count)
{
	struct children *c = children;
	struct child *child = children_find(c, pid);
	struct os_error error;

	if (child == NULL || child->parts == NULL || !part_sender_pass(child->parts, count, &error))
		return false;
	if (count == KEEPER_ALL_PARTS) {
		part_sender_close(child->parts);
		child->parts = NULL;
		/* The command is new, and must be sampled as often as any young job. */
		(void)usage_sampler_remove(c->sampler, child->probe);
		child_start_sampling(c, child);
	}
	return true;
}

/* --- Reaping --- */

/* Return an untouched attempt directory to the pool, or else discard an isolated job's private
 * workdir. True if the attempt now has no files. */
static bool recycle_directory(struct children *c, const struct child *child,
			      const uint64_t size[STREAM_COUNT], bool had_files, uint64_t now_us)
{
	const char *out = child->output.paths[STREAM_OUT];
	char directory[KEEPER_TEXT_MAX];

	snprintf(directory, sizeof(directory), "%.*s", (int)(strrchr(out, '/') - out), out);
	const bool is_silent =
		size[STREAM_OUT] + size[STREAM_ERR] == 0 && child->output.index.count == 0;
	const bool pooled = is_silent && dir_pool_put_unused(directory, had_files);

	if (child->isolated && c->janitor.namespace_fd >= 0)
		janitor_schedule(&c->janitor, !pooled && job_dirs_discard_workdir(directory),
				 now_us);
	return pooled;
}

void children_post_deadline(struct children *c, const struct moved_deadline *moved)
{
	const struct child *child = children_find(c, moved->pid);

	if (child != NULL && child->notice != NULL)
		deadline_notice_post(child->notice, moved->deadline_us / 1000,
				     moved->first_timeout_ms);
}

static void remove_child(struct children *c, struct child *child)
{
	child_set_polled(c, child, false);
	if (child->command_end == COMMAND_END_FOUND)
		LIST_REMOVE(child, command_end_link);
	LIST_REMOVE(child, link);
	children_tell_disk_watch(c);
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
	child_free(c, child);
}

static void reap_orphan(struct children *c, pid_t pid, uint64_t now_us)
{
	struct procfs_process process;
	struct child *owner = NULL;
	bool has_markers;

	if (children_is_survey(c, pid))
		children_finish_survey(c, pid, now_us);
	else if (janitor_has_child(&c->janitor, pid))
		janitor_forget_child(&c->janitor, pid);
	else if (procfs_read_process(pid, &process))
		owner = children_orphan_owner(c, children_list_trees(c), &process, &has_markers);
	(void)reap_process(pid, owner);
	if (c->sandboxes != NULL)
		sandbox_table_handle_exit(c->sandboxes, pid);
	forget_joining(c, pid);
}

/* Returns the wait status of a job that witan-launcher has reaped. */
static int read_launcher_exit(struct children *c, struct child *child, uint64_t now_us,
			      struct event *out)
{
	struct launcher_reply reply;

	/* The agent removes the marker at any later time, unless it has done so already. */
	if (child->shared_workdir != NULL &&
	    inotify_add_watch(c->inotify_fd, child->shared_workdir, MARKER_EVENTS | IN_ONESHOT) < 0)
		launcher_client_schedule_probe(c->launcher_client, now_us + MARKER_DELAY_US);
	out->exited.lost = !launcher_client_finish(c->launcher_client, child->token, &reply);
	if (out->exited.lost)
		return SIGKILL;
	child->cpu_us = reply.cpu_us;
	child->max_rss = max_u64(child->max_rss, reply.max_rss);
	out->exited.awaits_packer = reply.awaits_packer;
	free(child->launcher_directory);
	child->launcher_directory = reply.directory[0] ? must_strdup(reply.directory) : NULL;
	return reply.status;
}

static void describe_memory(struct children *c, struct child *child, uint64_t now_us,
			    struct event *out)
{
	child_find_memory_cause(c, child, out->exited.status, now_us);
	child_retire_used_cgroup(c, child, now_us);
	out->exited.oom_killed = child->oom_killed;
	out->exited.is_short_of_memory = child->is_short_of_memory;
	out->exited.peak_memory = child_end_sampling(c, child, now_us);
	if (child->has_files && (child->oom_killed || child->is_short_of_memory) &&
	    !child->is_packer)
		files_helper_discard_checkpoint(child->output.paths[STREAM_OUT]);
}

/* witan-launcher reads the same status, and has decided for its own jobs. */
static void decide_on_files(struct children *c, const struct child *child,
			    const struct supervisor_status *status, struct event *out)
{
	const enum packing_state packing =
		child->packer ? packing_outcome(status->packing, child->is_packer) : PACKING_DONE;

	if (child->tree.supervisor == 0)
		out->exited.awaits_packer = packing == PACKING_DUE;
	if (packing != PACKING_DONE && !out->exited.awaits_packer)
		out->exited.unpacked_directory = child_keep_unpacked_files(c, child);
	if (child->packer && packing == PACKING_DONE && status->cached_bytes > 0 &&
	    child_cache_workdir(c, child))
		out->exited.cached_bytes = status->cached_bytes;
}

/* Call when the leader has been reaped, before the pipes are closed. */
static void take_supervisor_status(struct children *c, struct child *child, struct event *out)
{
	const struct supervisor_status status = child_read_status(child);

	owned_gaps_assign(&c->gaps, status.gaps);
	status_reader_close(&child->supervisor_status);
	out->exited.file_fault = FILE_FAULT_NONE;
	if (child->has_files && status.fault == START_FAULT_NO_ROOM)
		out->exited.file_fault = FILE_FAULT_NO_ROOM;
	if (child->has_files && status.fault == START_FAULT_DAMAGED_FILES)
		out->exited.file_fault = FILE_FAULT_DAMAGED;
	out->exited.setup_failed = out->exited.status != 0 && status.fault == START_FAULT_SETUP;
	out->exited.has_timed_out = status.progress == COMMAND_TIMED_OUT;
	out->exited.is_unhealthy = status.progress == COMMAND_UNHEALTHY;
	out->exited.data_loss = (uint8_t)status.data_loss;
	out->exited.missing_outputs = c->gaps.value.missing;
	out->exited.has_incomplete_outputs = c->gaps.value.is_incomplete;
	out->exited.unwritten_outputs = c->gaps.value.unwritten;
	out->exited.has_measured_outputs = c->gaps.value.is_measured;
	decide_on_files(c, child, &status, out);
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
	uint64_t dropped_bytes = 0;

	const bool is_ours = child->tree.supervisor == 0;

	if (is_ours && !cgroup_counts)
		child->cpu_us += child_end_survivors(c, child);
	cgroup_kill(child->tree.cgroup);
	if (is_ours)
		kill(-child->tree.leader, SIGKILL);
	out->kind = EVENT_EXITED;
	out->exited.pid = child->tree.leader;
	out->exited.status = is_ours ? reap_process(child->tree.leader, child)
				     : read_launcher_exit(c, child, now_us, out);
	take_supervisor_status(c, child, out);
	children_watch_survivors(c, child, now_us);
	const bool had_files = output_pump_close(&child->pump);

	if (had_files)
		output_watch_finish(&child->output, c->inotify_fd, now_us, size);
	/* Readers find a gap where a file ends before the reported size. */
	for (uint32_t i = 0; i < STREAM_COUNT; i++) {
		const struct output_gap gap = child->output.limit.streams[i].gap;

		size[i] += child->pump.lost_bytes[i];
		dropped_bytes += child->pump.lost_bytes[i] + (gap.to - gap.from);
		output_pump_copy_lost_tail(&child->pump, i, &c->lost_tails[i]);
	}
	out->exited.dropped_bytes = dropped_bytes;
	out->exited.lost_out_tail = buffer_bytes(&c->lost_tails[STREAM_OUT]);
	out->exited.lost_err_tail = buffer_bytes(&c->lost_tails[STREAM_ERR]);
	out->exited.out_size = size[STREAM_OUT];
	out->exited.err_size = size[STREAM_ERR];
	describe_memory(c, child, now_us, out);
	out->exited.cpu_us =
		max_u64(child->cpu_us, cgroup_counts ? cgroup_us - child->cgroup_cpu_us : 0);
	if (child->may_share_results)
		out->wall_us =
			files_helper_end_time_us(child->output.paths[STREAM_OUT], out->wall_us);
	out->exited.clean =
		!out->exited.awaits_packer && recycle_directory(c, child, size, had_files, now_us);
	out->exited.output_lost = output_pump_has_lost(&child->pump);
	if (is_ours && child->uses_image_cache)
		janitor_schedule_sweep(&c->janitor, now_us);
	if (child->has_limits)
		resource_limits_reset(&c->controllers, child->tree.cgroup);
	deadline_notice_close(child->notice);
	part_sender_close(child->parts);
	remove_child(c, child);
	if (out->exited.awaits_packer)
		child_queue_packer(c, child, now_us);
	else
		child_free(c, child);
	if (c->next_sweep_us == UINT64_MAX && children_have_processes(c))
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
	if (orphan != 0 && children_find(c, orphan) == NULL)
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
			struct child *child = children_find(c, pid);

			if (child == NULL && spawn_pool_has_pid(c->spawn_pool, pid))
				return false; /* EVENT_SPAWNED must be delivered first */
			if (child == NULL) {
				reap_orphan(c, pid, now_us);
			} else if (child->phase == PHASE_TERMINATING &&
				   has_child_processes(__WNOTHREAD)) {
				child_set_phase(c, child, PHASE_DRAINING);
			} else {
				end_child(c, child, now_us, out);
				return true;
			}
		}
	} while (children_end_drained(c));
	c->reap_deferred = false;
	return false;
}

bool children_reap_is_deferred(const struct children *c)
{
	return c->reap_deferred || c->reap_due;
}

static uint64_t drain_check_due_us(const struct children *c)
{
	return c->draining_count > 0 && adopters_exist() ? c->next_drain_check_us : UINT64_MAX;
}

static void check_sandboxes(struct children *c, uint64_t now_us)
{
	sandbox_table_expire(c->sandboxes, now_us);
	if (now_us < drain_check_due_us(c))
		return;
	c->reap_due = true;
	c->next_drain_check_us = now_us + DRAIN_CHECK_INTERVAL_US;
}

void children_sweep(struct children *c, uint64_t now_us)
{
	if (c->sandboxes != NULL)
		check_sandboxes(c, now_us);
	children_start_packers(c, now_us);
	children_check_shortage(c, now_us);
	children_start_survey(c, now_us);
	children_check_survivors(c, now_us);
	children_limit_output(c, now_us);
	janitor_run(&c->janitor, now_us);
	if (now_us >= c->next_memory_check_us)
		children_check_memory(c, now_us);
	if (now_us < c->next_sweep_us)
		return;
	bool again =
		children_kill_orphans(c) || (LIST_EMPTY(&c->running) && children_have_processes(c));
	c->next_sweep_us = again ? now_us + SWEEP_INTERVAL_US : UINT64_MAX;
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
	if (c->sandboxes != NULL)
		deadline_us = min_u64(deadline_us, sandbox_table_deadline_us(c->sandboxes));
	deadline_us = min_u64(deadline_us, drain_check_due_us(c));
	deadline_us = min_u64(deadline_us, c->next_packer_us);
	deadline_us = min_u64(deadline_us, c->output_sharing.due_us);
	deadline_us = min_u64(deadline_us, children_shortage_due_us(c));
	deadline_us = min_u64(deadline_us, children_survey_due_us(c));
	deadline_us = min_u64(deadline_us, children_survivors_due_us(c));
	return min_u64(janitor_deadline_us(&c->janitor), deadline_us);
}
