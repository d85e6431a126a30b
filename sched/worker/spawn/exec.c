/* Prepares a launch and interprets its outcome. */
#include "sched/worker/spawn/exec.h"

#include <assert.h>
#include <errno.h>
#include <fcntl.h>
#include <poll.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include <unistd.h>

#include "core/base/minmax.h"
#include "core/base/must.h"
#include "core/base/text.h"
#include "core/os/clock.h"
#include "core/os/deadline_notice.h"
#include "core/os/fd.h"
#include "core/os/process.h"
#include "sched/shared/proto/exec/reserved_variables.h"
#include "sched/shared/proto/exec/slurm_job.h"
#include "sched/worker/os/cgroup.h"
#include "sched/worker/os/isolated_view.h"
#include "sched/worker/os/loader_variables.h"
#include "sched/worker/spawn/device_filter.h"
#include "sched/worker/spawn/endpoint_filter.h"
#include "sched/worker/spawn/exec_child.h"
#include "sched/worker/spawn/image_helper.h"
#include "sched/worker/spawn/indirect_exec.h"
#include "sched/worker/spawn/job_dirs.h"
#include "sched/worker/spawn/job_login.h"
#include "sched/worker/spawn/launcher_client.h"
#include "sched/worker/spawn/owner_table.h"
#include "sched/worker/spawn/upload_parts.h"

#define EXEC_TIMEOUT_US UINT64_C(5000000) /* from vfork to exec */
#define EXIT_WAIT_MS    50                /* a killed child usually exits within 1 ms */

static_assert(SECRET_FIRST_FD + SECRETS_MAX < HIGH_FD,
	      "staged secrets must not overlap their target descriptors");
static_assert(DEADLINE_NOTICE_FD == FILES_UPLOAD_FD + HELPER_DEADLINE &&
		      SUPERVISOR_STATUS_FD == FILES_UPLOAD_FD + HELPER_STATUS,
	      "the helper's descriptors must be consecutive");

struct launcher {
	struct job_user default_user;
	const struct cgroup_controllers *controllers;
	struct owner_table *owners;
	struct sandbox_table *sandboxes;
	struct launcher_client *client;
	int user_namespace_fd;
	int null_fd;
	int inotify_fd;
	pid_t keeper_pid;
	struct launch_rlimits rlimits;
};

struct launcher *launcher_open(const char *user, const struct cgroup_controllers *controllers,
			       const char **error)
{
	struct launcher *launcher = must_calloc(1, sizeof(*launcher));

	*error = job_user_resolve(user, &launcher->default_user);
	if (*error != NULL) {
		free(launcher);
		return NULL;
	}
	launcher->controllers = controllers;
	launcher->inotify_fd = -1;
	launcher->keeper_pid = getpid();
	launcher->null_fd = open("/dev/null", O_RDONLY | O_CLOEXEC);
	must(launcher->null_fd >= 0);
	rlimits_init();
	launcher_set_rlimits(launcher, &(struct job_rlimits){0});
	return launcher;
}

void launcher_set_inotify(struct launcher *launcher, int inotify_fd)
{
	launcher->inotify_fd = inotify_fd;
}

void launcher_set_rlimits(struct launcher *launcher, const struct job_rlimits *configured)
{
	launcher->rlimits = rlimits_choose(configured);
	rlimits_log_capped(&launcher->rlimits, "witan keeper: warn: ");
}

void launcher_set_isolation(struct launcher *launcher, const struct job_namespace *ns,
			    struct sandbox_table *sandboxes, const char *data_dir)
{
	launcher->sandboxes = sandboxes;
	launcher->owners = owner_table_open(ns, data_dir);
	launcher->user_namespace_fd = ns->fd;
}

void launcher_set_client(struct launcher *launcher, struct launcher_client *client)
{
	launcher->client = client;
}

void launcher_close(struct launcher *launcher)
{
	if (launcher == NULL)
		return;
	owner_table_close(launcher->owners);
	close(launcher->null_fd);
	free(launcher);
}

static void map_status(struct launch_plan *plan)
{
	plan->status = mmap(NULL, sizeof(*plan->status), PROT_READ | PROT_WRITE,
			    MAP_SHARED | MAP_ANONYMOUS, -1, 0);
	must(plan->status != MAP_FAILED);
}

struct launch_plan *launch_plan_open(void)
{
	struct launch_plan *plan = must_calloc(1, sizeof(*plan));

	map_status(plan);
	helper_find("", plan->program_directory);
	plan->gpu_numbers = must_calloc(1, sizeof(*plan->gpu_numbers));
	return plan;
}

void launch_plan_detach(struct launch_plan *plan)
{
	munmap(plan->status, sizeof(*plan->status));
	map_status(plan);
	plan->keeper_pid = getpid();
}

bool launch_plan_has_pid(const struct launch_plan *plan, int32_t pid)
{
	return plan->status->pid == pid || plan->status->relay_pid == pid;
}

void launch_plan_kill_sandboxed(const struct launch_plan *plan)
{
	const pid_t pid = plan->status->pid;

	if (plan->sandbox != NULL && pid > 0)
		kill(pid, SIGKILL);
}

void launch_plan_close(struct launch_plan *plan)
{
	if (plan == NULL)
		return;
	munmap(plan->status, sizeof(*plan->status));
	free(plan->gpu_numbers);
	free(plan);
}

/* Copy the environment, and add HOME and USER from the passwd entry unless they are set. */
static bool fill_environment(struct launch_plan *plan)
{
	const bool has_own_home = plan->isolated || plan->sandbox != NULL;
	const char *const names[] = {"HOME=", "USER="};
	const char *const values[] = {has_own_home ? plan->directory : plan->user.home,
				      plan->user.name};
	uint32_t count = 0;
	bool found[2] = {false, false};

	if (plan->spawn->uses_image_cache) {
		plan->env[count++] = plan->image_cache;
		plan->env[count++] = IMAGE_SWEPT_VARIABLE "=1";
	}
	if (plan->spawn->uses_image_cache && plan->spawn->has_image)
		plan->env[count++] = image_helper_list_tools(plan, plan->image_tools);
	if (job_login_prepare(plan))
		plan->env[count++] = plan->job_login;
	for (const char *const *entry = plan->spawn->env; *entry != NULL; entry++) {
		if (plan->isolated && strncmp(*entry, "HOME=", 5) == 0 &&
		    strcmp(*entry + 5, plan->spawn->directory) == 0)
			continue; /* that may be the workdir's guard */
		if (count == ENV_MAX) {
			errno = E2BIG;
			return os_error_set(&plan->error, "environment", "");
		}
		for (uint32_t i = 0; i < 2; i++)
			found[i] = found[i] || strncmp(*entry, names[i], strlen(names[i])) == 0;
		if (plan->spawn->only_packs && text_has_prefix(*entry, FILES_VARIABLE "=")) {
			snprintf(plan->pack_variable, sizeof(plan->pack_variable),
				 PACK_VARIABLE "%s", *entry + strlen(FILES_VARIABLE));
			plan->env[count++] = plan->pack_variable;
			continue;
		}
		plan->env[count++] = *entry;
	}
	if (plan->spawn->only_packs)
		plan->env[count++] = FILES_VARIABLE "=";
	for (uint32_t i = 0; i < 2; i++) {
		/* An image has its own user. */
		if (found[i] || plan->spawn->has_image || values[i][0] == '\0')
			continue;
		snprintf(plan->user_env[i], sizeof(plan->user_env[i]), "%s%s", names[i], values[i]);
		plan->env[count++] = plan->user_env[i];
	}
	plan->env[count] = NULL;
	return true;
}

/* Put a secret in a sealed memfd that only the job's user can read. It disappears with its last
 * descriptor. Returns -1 on failure. */
static int create_secret_fd(const struct launch_plan *plan, const struct secret *secret)
{
	const int seals = F_SEAL_SEAL | F_SEAL_SHRINK | F_SEAL_GROW | F_SEAL_WRITE;
	int fd = fd_move_up(memfd_create(secret->name, MFD_CLOEXEC | MFD_ALLOW_SEALING), HIGH_FD);

	if (fd >= 0 &&
	    write(fd, secret->value.data, secret->value.len) == (ssize_t)secret->value.len &&
	    fcntl(fd, F_ADD_SEALS, seals) == 0 && fchmod(fd, 0400) == 0 &&
	    (!plan->switches_user || plan->isolated ||
	     fchown(fd, plan->user.uid, plan->user.gid) == 0))
		return fd;
	fd_close(fd);
	return -1;
}

static bool create_secret_fds(struct launch_plan *plan)
{
	struct secret secrets[SECRETS_MAX];
	uint32_t count = secrets_list(plan->spawn->secrets, secrets);

	for (; plan->secret_count < count; plan->secret_count++) {
		plan->secret_fds[plan->secret_count] =
			create_secret_fd(plan, &secrets[plan->secret_count]);
		if (plan->secret_fds[plan->secret_count] < 0)
			return os_error_set(&plan->error, "memfd for secret",
					    secrets[plan->secret_count].name);
	}
	return true;
}

static bool create_deadline_notice(struct launch_plan *plan)
{
	if (!plan->spawn->reads_deadline || plan->spawn->only_packs)
		return true;
	const int fd = fd_move_up(memfd_create("witan-deadline", MFD_CLOEXEC | MFD_ALLOW_SEALING),
				  HIGH_FD);

	plan->helper_fds[HELPER_DEADLINE] = fd;
	if (fd >= 0)
		plan->notice = deadline_notice_create(fd);
	return plan->notice != NULL || os_error_set(&plan->error, "memfd for the deadline", "");
}

/* Whether the first program is a supervisor. A Slurm job reads its deadline, and has its own. */
static bool starts_supervisor(const struct spawn_request *spawn)
{
	if (spawn->files.len > 0)
		return true;
	/* A session's helper comes first, unless the session carries standard input. */
	if (!id_is_none(spawn->session))
		return strcmp(spawn->argv[0], IMAGE_HELPER_PATH) == 0;
	return spawn->is_wrapped || spawn->reads_deadline;
}

static bool create_supervisor_status(struct launch_plan *plan)
{
	if (!starts_supervisor(plan->spawn))
		return true;
	const int fd = fd_move_up(supervisor_status_create(), HIGH_FD);

	plan->helper_fds[HELPER_STATUS] = fd;
	if (fd < 0 || !status_reader_open(&plan->supervisor_status, fd, plan->inotify_fd))
		return os_error_set(&plan->error, "memfd for the supervisor's status", "");
	return true;
}

static bool prepare_cgroups(struct launch_plan *plan)
{
	const char *cgroup = plan->spawn->cgroup;
	const bool has_limits = resource_limits_requested(plan->spawn);

	if (cgroup[0] == '\0')
		return true;
	if (has_limits && !plan->spawn->joins_attempt)
		resource_limits_reset(plan->controllers, cgroup);
	if (device_filter_is_loaded() && !plan->spawn->joins_attempt)
		cgroup_mark_stale(cgroup);
	int fd = cgroup_open(cgroup);
	if (fd < 0)
		return os_error_set(&plan->error, "mkdir", cgroup);
	if (!plan->spawn->joins_attempt && !device_filter_apply(fd, plan->spawn->denied_gpus)) {
		os_error_set(&plan->error, "deny GPUs to", cgroup);
		close(fd);
		return false;
	}
	if (!endpoint_filter_apply(fd, plan->spawn)) {
		os_error_set(&plan->error, "filter connections of", cgroup);
		close(fd);
		return false;
	}
	if (has_limits && !resource_limits_apply(plan->controllers, plan->spawn, fd, plan->join_fds,
						 &plan->error)) {
		close(fd);
		return false;
	}
	if (plan->spawn->launch_order.len > 0) {
		plan->join_fds[CONTROLLER_COUNT] = fd;
		return true;
	}
	if (cgroup_is_v2(fd) && exec_child_has_clone3()) {
		plan->cgroup_fd = fd;
		return true;
	}
	plan->join_fds[CONTROLLER_COUNT] = openat(fd, "cgroup.procs", O_WRONLY | O_CLOEXEC);
	close(fd);
	return plan->join_fds[CONTROLLER_COUNT] >= 0 ||
	       os_error_set(&plan->error, "open cgroup.procs in", cgroup);
}

static bool open_unread_pipes(int write_fds[STREAM_COUNT])
{
	for (uint32_t i = 0; i < STREAM_COUNT; i++) {
		int ends[2];

		if (pipe2(ends, O_CLOEXEC) != 0)
			return false;
		close(ends[0]);
		write_fds[i] = ends[1];
	}
	return true;
}

/* Whether one of witan's programs is the first that the child executes. */
static bool has_helper(const struct launch_plan *plan)
{
	return plan->image_fd >= 0 || plan->helper_fds[HELPER_PROGRAM] >= 0 ||
	       plan->helper_fds[HELPER_SESSION_PROGRAM] >= 0;
}

static bool prepare_resources(struct launch_plan *plan)
{
	/* UPGRADE_FROM(0.6.0): its launcher does not pass the status on; see sched/worker/os/end_mark.h. */
	const bool may_set_marks =
		plan->spawn->launch_order.len > 0 && starts_supervisor(plan->spawn);

	if (!job_dirs_prepare(plan) ||
	    (plan->spawn->launch_order.len == 0 && !image_helper_prepare(plan)) ||
	    !fill_environment(plan))
		return false;
	job_mounts_prepare(plan);
	if (plan->spawn->joins_attempt
		    ? !open_unread_pipes(plan->write_fds)
		    : !output_pump_open(&plan->pump,
					(const char *const[]){plan->spawn->stdout_path,
							      plan->spawn->stderr_path},
					plan->isolated ? geteuid() : plan->user.uid,
					may_set_marks ? plan->inotify_fd : -1, plan->write_fds))
		return os_error_set(&plan->error, "create output pipes", "");
	return create_secret_fds(plan) && create_deadline_notice(plan) &&
	       create_supervisor_status(plan) &&
	       files_helper_open(plan->spawn, plan->helper_fds, &plan->parts, &plan->error) &&
	       prepare_cgroups(plan) && (has_helper(plan) || indirect_exec_prepare(plan));
}

void launch_plan_close_fds(const struct launch_plan *plan)
{
	for (uint32_t i = 0; i < STREAM_COUNT; i++)
		fd_close(plan->write_fds[i]);
	fd_close(plan->mount_namespace_fd);
	fd_close(plan->cgroup_fd);
	for (uint32_t i = 0; i < CONTROLLER_COUNT + 1; i++)
		fd_close(plan->join_fds[i]);
	for (uint32_t i = 0; i < plan->secret_count; i++)
		fd_close(plan->secret_fds[i]);
	for (uint32_t i = 0; i < HELPER_FD_COUNT; i++)
		fd_close(plan->helper_fds[i]);
	fd_close(plan->image_fd);
	fd_close(plan->image_range_fd);
}

/* Write the failure to the job's stderr, where the submitter will see it. */
static void write_error_to_job(const struct launch_plan *plan, const char *cause)
{
	const char *program = plan->spawn->argv[0];
	char line[256 + sizeof(struct interpreter_message)];
	int len = snprintf(line, sizeof(line), "witan: %.200s: %s\n",
			   plan->status->stage == STAGE_CHDIR ? plan->spawn->directory : program,
			   cause);

	if (len > 0 && write(plan->write_fds[STREAM_ERR], line, (size_t)len) < 0)
		return; /* the reason is in the report, too */
}

static bool is_in_workdir(const struct spawn_request *spawn)
{
	return spawn->create_workdir && spawn->argv[0][0] != '/' && strchr(spawn->argv[0], '/');
}

static struct launch_result failure(enum err err, int errnum)
{
	return (struct launch_result){.err = err, .errnum = errnum};
}

static struct launch_result call_failure(enum err err, int errnum, const char *call,
					 const char *path)
{
	struct launch_result result = failure(err, errnum);

	errno = errnum;
	os_error_set(&result.error, call, path);
	return result;
}

/* Explain the failure that the child has recorded in its status. */
static struct launch_result child_failure(const struct launch_plan *plan)
{
	const struct child_status *status = plan->status;
	const enum err exec_err = status->errnum == ENOENT ? ERR_NOT_FOUND : ERR_DENIED;
	struct launch_result result = call_failure(status->stage == STAGE_EXEC ? exec_err : ERR_IO,
						   status->errnum, status->call, status->path);

	if (status->stage == STAGE_HERE) {
		result = (struct launch_result){.err = ERR_AUTH, .is_not_here = true};
		snprintf(result.reason, sizeof(result.reason), "%s", status->call);
		return result;
	}
	if (status->interpreter.errnum != 0) {
		const struct interpreter_message cause = interpreter_describe(&status->interpreter);

		write_error_to_job(plan, cause.s);
		snprintf(result.reason, sizeof(result.reason), "could not be executed: %.104s",
			 cause.s);
		return result;
	}
	write_error_to_job(plan, strerror(status->errnum));
	if (status->stage == STAGE_CHDIR && status->errnum == ENOENT && plan->sandbox != NULL)
		snprintf(result.error.text, sizeof(result.error.text),
			 "chdir %.32s: " SANDBOX_VIEW_TEXT, plan->directory);
	if (result.err == ERR_NOT_FOUND && plan->spawn->here.len > 0)
		snprintf(result.reason, sizeof(result.reason),
			 "could not be executed: No such file or directory; check its name, and "
			 "that the worker has it at the same path");
	else if (result.err == ERR_NOT_FOUND && is_in_workdir(plan->spawn))
		snprintf(result.reason, sizeof(result.reason),
			 "could not be executed: No such file or directory; to send local files "
			 "with the job, use --upload");
	else if (result.err == ERR_NOT_FOUND)
		snprintf(result.reason, sizeof(result.reason),
			 "could not be executed: No such file or directory; install it on the "
			 "worker, use an --image that has it, or --upload it");
	return result;
}

/* Whether the exec timer killed the child, before exec or just after. vfork returns when the child
 * releases its memory, which is before it can be waited for, so this polls briefly. */
static bool was_killed_by_timeout(pid_t pid, uint64_t deadline_us)
{
	siginfo_t info = {0};

	for (int i = 0; i < EXIT_WAIT_MS && clock_now_us() >= deadline_us; i++) {
		if (waitid(P_PID, (id_t)pid, &info, WEXITED | WNOHANG | WNOWAIT) == 0 &&
		    info.si_pid == pid)
			return info.si_code == CLD_KILLED && info.si_status == SIGKILL;
		poll(NULL, 0, 1);
	}
	return false;
}

static bool is_slurm_job(const struct spawn_request *spawn)
{
	return slurm_role_of_argv(spawn->argv) != SLURM_ROLE_NONE;
}

static struct launch_result start_child(struct launch_plan *plan)
{
	if (plan->spawn->here.len > 0)
		plan->here = here_proof_read(plan->spawn->here);
	gpu_numbers_prepare(plan->gpu_numbers, plan->env);
	const uint64_t latest_us = clock_now_us() + EXEC_TIMEOUT_US;
	const bool defers_variables = has_helper(plan);
	char *deferred[sizeof(plan->env) / sizeof(*plan->env)];
	uint32_t count = 0;

	for (const char **entry = plan->env; defers_variables && *entry != NULL; entry++) {
		deferred[count] = loader_variable_defer(*entry);
		if (deferred[count] != NULL)
			*entry = deferred[count++];
	}
	plan->deadline_us = min_u64(plan->spawn->start_deadline_us, latest_us);
	pid_t pid = exec_child_start(plan);
	const int errnum = plan->status->errnum;
	int status;

	while (count > 0)
		free(deferred[--count]);
	if (pid < 0 && errnum != 0) /* in a sandbox's relay */
		return child_failure(plan);
	if (pid < 0)
		return plan->cgroup_fd >= 0
			       ? call_failure(ERR_IO, errno, "clone3", plan->spawn->cgroup)
			       : call_failure(ERR_IO, errno, "vfork", "");
	if (errnum == 0 && !was_killed_by_timeout(pid, plan->deadline_us))
		return (struct launch_result){.pid = pid,
					      .inner_pid = plan->status->inner_pid,
					      .uid = plan->user.uid,
					      .reports_oom = is_slurm_job(plan->spawn)};
	if (waitpid(pid, &status, 0) != pid)
		return call_failure(ERR_IO, errno, "waitpid", "");
	if (errnum == 0)
		return call_failure(ERR_IO, ETIMEDOUT, "execve", plan->spawn->argv[0]);
	return child_failure(plan);
}

struct launch_result launch_run(struct launch_plan *plan)
{
	const uint64_t cpu_us = cgroup_cpu_us(plan->spawn->cgroup);
	struct launch_result result =
		plan->spawn->launch_order.len > 0
			? launcher_client_start(plan->launcher_client, plan->launcher_fd, plan)
			: start_child(plan);
	struct stat st;

	result.cgroup_cpu_us = cpu_us;
	result.sandbox = plan->sandbox;
	result.cache_uid = plan->cache_uid;
	launch_plan_close_fds(plan);
	free(plan->indirect_argv);
	result.pump = plan->pump;
	result.is_cache_new = plan->is_cache_new;
	if (result.err == OK) {
		result.notice = plan->notice;
		result.parts = plan->parts;
		result.supervisor_status = plan->supervisor_status;
	} else {
		status_reader_close(&plan->supervisor_status);
		if (output_pump_close(&result.pump) && stat(plan->spawn->stderr_path, &st) == 0)
			result.err_size = (uint64_t)st.st_size;
		deadline_notice_close(plan->notice);
		part_sender_close(plan->parts);
	}
	return result;
}

struct launch_result launch_run_prepared(struct launch_plan *plan)
{
	if (fill_environment(plan) && create_secret_fds(plan))
		return start_child(plan);
	return (struct launch_result){.err = ERR_IO, .errnum = errno, .error = plan->error};
}

void launch_plan_reset(struct launch_plan *plan)
{
	*plan->status = (struct child_status){0};
	plan->pump =
		(struct output_pump){.pipe_fds = {-1, -1}, .file_fds = {-1, -1}, .wake_fd = -1};
	plan->write_fds[STREAM_OUT] = plan->write_fds[STREAM_ERR] = -1;
	plan->sandbox = NULL;
	plan->indirect_argv = NULL;
	plan->mounts.is_needed = false;
	plan->notice = NULL;
	plan->parts = NULL;
	plan->supervisor_status = (struct status_reader){0};
	plan->cgroup_fd = -1;
	plan->image_fd = plan->image_range_fd = -1;
	for (uint32_t i = 0; i < CONTROLLER_COUNT + 1; i++)
		plan->join_fds[i] = -1;
	for (uint32_t i = 0; i < HELPER_FD_COUNT; i++)
		plan->helper_fds[i] = -1;
	plan->secret_count = 0;
}

static bool is_default_user(const struct launcher *launcher, const char *user)
{
	return user[0] == '\0' || strcmp(user, launcher->default_user.name) == 0;
}

bool launch_user_is_cached(const struct launcher *launcher, const struct launch_plan *plan,
			   const char *user)
{
	return is_default_user(launcher, user) || strcmp(user, plan->lookup_name) == 0;
}

void launch_set_lookup_user(struct launch_plan *plan, const char *user)
{
	snprintf(plan->lookup_name, sizeof(plan->lookup_name), "%s", user);
}

void launch_lookup_user(struct launch_plan *plan)
{
	plan->lookup_error = job_user_resolve(plan->lookup_name, &plan->lookup_user);
}

/* Return the resolved user, or NULL if the lookup failed. A failure is not cached, because the user
 * may exist next time. */
static const struct job_user *cached_user(const struct launcher *launcher, const char *user,
					  struct launch_plan *plan)
{
	if (is_default_user(launcher, user))
		return &launcher->default_user;
	must(launch_user_is_cached(launcher, plan, user));
	if (plan->lookup_error == NULL)
		return &plan->lookup_user;
	plan->lookup_name[0] = '\0';
	return NULL;
}

/* The job keeps the keeper's uid, so the owner's uid only tells its image cache from the others. */
static bool prepare_sandbox(struct launcher *launcher, struct launch_plan *plan)
{
	const char *owner = plan->spawn->isolated_owner;

	if (plan->spawn->uses_image_cache &&
	    !owner_table_claim(launcher->owners, owner, &plan->cache_uid, &plan->error))
		return false;
	if (!owner_table_is_usable(launcher->owners, &plan->error))
		return false;
	plan->sandbox = sandbox_acquire(launcher->sandboxes, owner, &plan->error);
	return plan->sandbox != NULL;
}

/* Give the plan its owner's sandbox, or replace its user by the owner's own. */
static bool prepare_isolation(struct launcher *launcher, struct launch_plan *plan)
{
	const char *owner = plan->spawn->isolated_owner;

	plan->user_namespace_fd = plan->mount_namespace_fd = -1;
	plan->isolated = owner[0] != '\0' && launcher->sandboxes == NULL;
	plan->cache_uid = plan->user.uid;
	if (owner[0] == '\0')
		return true;
	must(launcher->owners != NULL);
	if (launcher->sandboxes != NULL)
		return prepare_sandbox(launcher, plan);
	plan->switches_user = true;
	plan->user_namespace_fd = launcher->user_namespace_fd;
	if (!owner_table_resolve(launcher->owners, owner, &plan->user, &plan->mount_namespace_fd,
				 &plan->error))
		return false;
	plan->cache_uid = plan->user.uid;
	return true;
}

bool launch_prepare(struct launcher *launcher, const struct spawn_request *spawn,
		    struct launch_plan *plan, struct launch_result *out)
{
	const struct job_user *user = cached_user(launcher, spawn->user, plan);

	must(spawn->argv[0] != NULL);
	if (user == NULL && plan->lookup_error == job_user_unavailable) {
		*out = failure(ERR_IO, ETIMEDOUT);
		return false;
	}
	if (user == NULL) {
		*out = failure(ERR_DENIED, EPERM);
		snprintf(out->reason, sizeof(out->reason), "%s", plan->lookup_error);
		return false;
	}
	if (job_dirs_workdir_is_missing(spawn)) {
		*out = failure(ERR_IO, ENOENT);
		out->workdir_missing = true;
		return false;
	}
	launch_plan_reset(plan);
	plan->spawn = spawn;
	plan->controllers = launcher->controllers;
	plan->user = *user;
	plan->null_fd = launcher->null_fd;
	plan->inotify_fd = launcher->inotify_fd;
	if (spawn->launch_order.len > 0)
		plan->user.uid = geteuid(); /* the launcher hands the pipes over */
	plan->switches_user = plan->user.uid != geteuid();
	plan->keeper_pid = launcher->keeper_pid;
	plan->rlimits = launcher->rlimits;
	if (prepare_isolation(launcher, plan) && prepare_resources(plan)) {
		plan->launcher_client = launcher->client;
		if (spawn->launch_order.len > 0)
			plan->launcher_fd = launcher_client_connect(launcher->client, plan);
		return true;
	}
	*out = failure(ERR_IO, errno);
	out->error = plan->error;
	out->sandbox = plan->sandbox;
	launch_plan_close_fds(plan);
	output_pump_close(&plan->pump);
	status_reader_close(&plan->supervisor_status);
	deadline_notice_close(plan->notice);
	part_sender_close(plan->parts);
	return false;
}
