/* Job process creation. The child shares the parent's memory and stack until exec, so the child_*
 * functions must not allocate or take locks, and report back only through child_status. */
#include "sched/keeper/os/exec.h"

#include <assert.h>
#include <errno.h>
#include <fcntl.h>
#include <grp.h>
#include <linux/capability.h>
#include <linux/close_range.h>
#include <linux/sched.h> /* struct clone_args */
#include <poll.h>
#include <pwd.h>
#include <signal.h>
#include <stdbool.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/prctl.h>
#include <sys/resource.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <sys/wait.h>
#include <time.h>
#include <unistd.h>

#include "core/base/limits.h"
#include "core/base/must.h"
#include "core/os/clock.h"
#include "sched/keeper/os/cgroup.h"
#include "sched/keeper/os/dir_pool.h"
#include "sched/keeper/os/file_owner.h"
#include "sched/proto/exec_options.h"

#define GROUPS_MAX          1024
#define EXEC_TIMEOUT_US     UINT64_C(5000000) /* from vfork to exec */
#define PATH_CANDIDATES_MAX 64u
#define CANDIDATE_TEXT_MAX  16384u
#define ENV_MAX             (ARGV_MAX + 64u)
#define EXIT_WAIT_MS        50 /* a killed child usually exits within 1 ms */
/* Secrets are staged at or above this descriptor, clear of the child's dup2 targets. */
#define HIGH_FD         64
#define NOFILE_SOFT_MAX 1024u /* safe for select(); the job may raise it */

static_assert(SECRET_FIRST_FD + SECRETS_MAX < HIGH_FD,
	      "staged secrets must not overlap their target descriptors");

/* The identity that a job runs as. */
struct user {
	char name[NAME_MAX_LEN + 1]; /* "": the uid has no passwd entry */
	char home[KEEPER_TEXT_MAX];
	uid_t uid;
	gid_t gid;
	gid_t groups[GROUPS_MAX];
	int group_count;
};

/* Where the child failed. */
enum stage { STAGE_SETUP, STAGE_CHDIR, STAGE_EXEC };

/* Written by the child before exec. It is in a shared mapping because the clone3 fallback does not
 * share memory. */
struct child_status {
	_Atomic int32_t pid;
	int errnum; /* 0: no failure */
	enum stage stage;
	const char *call, *path; /* these pointers are also valid in the parent */
};

struct launcher {
	struct user default_user;
	const struct cgroup_controllers *controllers;
	int null_fd;
	pid_t keeper_pid;
	struct rlimit nofile; /* for jobs: the inherited limit, soft-capped */
};

/* Everything is computed in advance, so that the child only has to make system calls. */
struct launch_plan {
	const struct spawn_request *spawn;
	const struct cgroup_controllers *controllers;
	struct user user;
	char lookup_name[NAME_MAX_LEN + 1]; /* key of the one-entry user cache */
	struct user lookup_user;
	const char *lookup_error; /* NULL if the lookup succeeded */
	struct child_status *status;
	struct os_error error;
	int null_fd;
	struct output_pump pump;
	int write_fds[STREAM_COUNT];        /* the child's ends of the output pipes */
	int cgroup_fd;                      /* for CLONE_INTO_CGROUP; -1: none */
	int join_fds[CONTROLLER_COUNT + 1]; /* cgroup v1 cgroup.procs files to join; -1: none */
	int secret_fds[SECRETS_MAX];
	uint32_t secret_count;
	bool switches_user; /* the job's uid differs from the keeper's */
	pid_t keeper_pid;
	uint64_t deadline_us; /* the child is killed unless it has called exec by then */
	struct rlimit nofile;
	const char *candidates[PATH_CANDIDATES_MAX + 1];
	const char *env[ENV_MAX + 3];
	char user_env[2][KEEPER_TEXT_MAX + 8];
	char candidate_text[CANDIDATE_TEXT_MAX];
};

/* --- Users --- */

static const char lookup_unavailable[] = "user lookup failed: the name service is unavailable";

/* Whether a getpwnam_r error is permanent: the entry is missing or can never be read. Other errors
 * are failures of the name service. */
static bool is_no_such_user(int errnum)
{
	return errnum == 0 || errnum == ENOENT || errnum == ESRCH || errnum == EBADF ||
	       errnum == EPERM || errnum == ERANGE;
}

/* Look up a user by name, or the keeper's own for "". Returns NULL on success, else a static
 * message. May block on a directory server. */
static const char *resolve_user(const char *name, struct user *out)
{
	struct passwd entry, *found = NULL;
	char text[16384];
	struct user user;

	user = (struct user){.uid = geteuid(), .gid = getegid(), .group_count = GROUPS_MAX};
	const int errnum = name[0] == '\0'
				   ? getpwuid_r(geteuid(), &entry, text, sizeof(text), &found)
				   : getpwnam_r(name, &entry, text, sizeof(text), &found);
	if (found == NULL && name[0] != '\0')
		return is_no_such_user(errnum) ? "no such user on this worker" : lookup_unavailable;
	if (found != NULL) {
		if (strlen(found->pw_name) >= sizeof(user.name) ||
		    strlen(found->pw_dir) >= sizeof(user.home))
			return "the user's name or home directory is too long";
		memcpy(user.name, found->pw_name, strlen(found->pw_name) + 1);
		memcpy(user.home, found->pw_dir, strlen(found->pw_dir) + 1);
		user.uid = found->pw_uid;
		user.gid = found->pw_gid;
	}
	if (user.uid != geteuid() && geteuid() != 0)
		return "cannot switch user: the worker does not run as root";
	if (found != NULL &&
	    getgrouplist(found->pw_name, user.gid, user.groups, &user.group_count) < 0)
		return "the user is in too many groups";
	*out = user;
	return NULL;
}

struct launcher *launcher_open(const char *user, const struct cgroup_controllers *controllers,
			       const char **error)
{
	struct launcher *launcher = calloc(1, sizeof(*launcher));

	must(launcher != NULL);
	*error = resolve_user(user, &launcher->default_user);
	if (*error != NULL) {
		free(launcher);
		return NULL;
	}
	launcher->controllers = controllers;
	launcher->keeper_pid = getpid();
	launcher->null_fd = open("/dev/null", O_RDONLY | O_CLOEXEC);
	must(launcher->null_fd >= 0);
	must(getrlimit(RLIMIT_NOFILE, &launcher->nofile) == 0);
	if (launcher->nofile.rlim_cur > NOFILE_SOFT_MAX)
		launcher->nofile.rlim_cur = NOFILE_SOFT_MAX;
	return launcher;
}

void launcher_close(struct launcher *launcher)
{
	if (launcher == NULL)
		return;
	close(launcher->null_fd);
	free(launcher);
}

struct launch_plan *launch_plan_open(void)
{
	struct launch_plan *plan = calloc(1, sizeof(*plan));

	must(plan != NULL);
	plan->status = mmap(NULL, sizeof(*plan->status), PROT_READ | PROT_WRITE,
			    MAP_SHARED | MAP_ANONYMOUS, -1, 0);
	must(plan->status != MAP_FAILED);
	return plan;
}

int32_t launch_plan_pid(const struct launch_plan *plan)
{
	return plan->status->pid;
}

void launch_plan_close(struct launch_plan *plan)
{
	if (plan == NULL)
		return;
	munmap(plan->status, sizeof(*plan->status));
	free(plan);
}

/* --- In the child, before exec: system calls only --- */

static _Noreturn void child_fail(const struct launch_plan *plan, enum stage stage, const char *call,
				 const char *path)
{
	plan->status->call = call;
	plan->status->path = path;
	plan->status->stage = stage;
	plan->status->errnum = errno;
	_exit(127);
}

static void child_check(const struct launch_plan *plan, const char *call, long result)
{
	if (result < 0)
		child_fail(plan, STAGE_SETUP, call, "");
}

/* Switch user and drop all capabilities, unless the job runs as root. Uses raw system calls: the
 * libc wrappers signal every other thread, and a vforked child has none of them. */
static void child_drop_privileges(const struct launch_plan *plan)
{
	struct __user_cap_header_struct header = {.version = _LINUX_CAPABILITY_VERSION_3};
	const struct __user_cap_data_struct none[2] = {{0}};
	const struct user *user = &plan->user;

	if (user->uid == 0)
		return;
	if (plan->switches_user) {
		for (int capability = 0; prctl(PR_CAPBSET_DROP, capability, 0, 0, 0) == 0;
		     capability++)
			;
		child_check(plan, "setgroups",
			    syscall(SYS_setgroups, (size_t)user->group_count, user->groups));
		child_check(plan, "setresgid",
			    syscall(SYS_setresgid, user->gid, user->gid, user->gid));
		child_check(plan, "setresuid",
			    syscall(SYS_setresuid, user->uid, user->uid, user->uid));
	}
	child_check(plan, "capset", syscall(SYS_capset, &header, none));
}

static void child_join_cgroups(const struct launch_plan *plan)
{
	for (uint32_t i = 0; i < CONTROLLER_COUNT + 1; i++)
		if (plan->join_fds[i] >= 0 && write(plan->join_fds[i], "0", 1) != 1)
			child_fail(plan, STAGE_SETUP, "write cgroup.procs in",
				   i < CONTROLLER_COUNT ? plan->controllers->v1_paths[i]
							: plan->spawn->cgroup);
}

static void child_set_up_fds(const struct launch_plan *plan)
{
	child_check(plan, "dup2", dup2(plan->null_fd, 0));
	child_check(plan, "dup2", dup2(plan->write_fds[STREAM_OUT], 1));
	child_check(plan, "dup2", dup2(plan->write_fds[STREAM_ERR], 2));
	for (uint32_t i = 0; i < plan->secret_count; i++)
		child_check(plan, "dup2", dup2(plan->secret_fds[i], (int)(SECRET_FIRST_FD + i)));
	child_check(plan, "close_range",
		    syscall(SYS_close_range, SECRET_FIRST_FD + plan->secret_count, ~0u, 0u));
}

static void child_set_rlimits(const struct launch_plan *plan)
{
	struct rlimit core;

	child_check(plan, "getrlimit", getrlimit(RLIMIT_CORE, &core));
	core.rlim_cur = 0; /* a job that wants core dumps can raise it */
	child_check(plan, "setrlimit", setrlimit(RLIMIT_CORE, &core));
	child_check(plan, "setrlimit", setrlimit(RLIMIT_NOFILE, &plan->nofile));
}

/* Have the kernel kill the child at the deadline; exec cancels the timer. An unresponsive file
 * system must not block the spawning thread forever, and a delayed job must not start after the
 * director has given it up. */
static void child_arm_timeout(const struct launch_plan *plan)
{
	struct sigevent kill = {.sigev_notify = SIGEV_SIGNAL, .sigev_signo = SIGKILL};
	const struct itimerspec expiry = {
		.it_value = {.tv_sec = (time_t)(plan->deadline_us / 1000000),
			     .tv_nsec = (long)(plan->deadline_us % 1000000) * 1000}};
	int timer;

	if (syscall(SYS_timer_create, CLOCK_BOOTTIME, &kill, &timer) == 0)
		(void)syscall(SYS_timer_settime, timer, TIMER_ABSTIME, &expiry, NULL);
}

static _Noreturn void child_main(const struct launch_plan *plan)
{
	sigset_t none;
	int errnum = ENOENT;

	plan->status->pid = (int32_t)syscall(SYS_getpid);
	sigemptyset(&none);
	child_arm_timeout(plan);
	child_check(plan, "setsid", setsid());
	child_join_cgroups(plan);
	child_set_up_fds(plan);
	child_set_rlimits(plan);
	/* Our own workdir may be below a directory that only the keeper can enter. A directory that
	 * the job names must be accessible to the job's user. */
	if (plan->spawn->create_workdir && chdir(plan->spawn->directory) < 0)
		child_fail(plan, STAGE_CHDIR, "chdir", plan->spawn->directory);
	child_drop_privileges(plan);
	if (!plan->spawn->create_workdir && chdir(plan->spawn->directory) < 0)
		child_fail(plan, STAGE_CHDIR, "chdir", plan->spawn->directory);
	umask(022);
	/* Changing user clears PDEATHSIG, so set it afterwards. The keeper may be dead by then. */
	child_check(plan, "prctl", prctl(PR_SET_NO_NEW_PRIVS, 1, 0, 0, 0));
	child_check(plan, "prctl", prctl(PR_SET_PDEATHSIG, SIGKILL));
	if (getppid() != plan->keeper_pid)
		_exit(127);
	sigprocmask(SIG_SETMASK, &none, NULL);
	/* In a VM the timer's interrupt can be late enough for exec to cancel an alarm that is
	 * already due. */
	if (clock_now_us() >= plan->deadline_us)
		kill(plan->status->pid, SIGKILL);
	for (uint32_t i = 0; plan->candidates[i] != NULL; i++) {
		execve(plan->candidates[i], (char *const *)plan->spawn->argv,
		       (char *const *)plan->env);
		if (errno != ENOENT && errno != ENOTDIR)
			errnum = errno;
	}
	errno = errnum;
	child_fail(plan, STAGE_EXEC, "execve", plan->spawn->argv[0]);
}

/* This and start_in_cgroup() need their own stack frames: the child shares the stack, and must not
 * overwrite the caller's live variables. */
static __attribute__((noinline)) pid_t start_vfork(const struct launch_plan *plan)
{
	pid_t pid = vfork();

	if (pid == 0)
		child_main(plan);
	return pid;
}

/* Call clone3 inline; returns the pid, 0 in the child, or a negative errno. The child would return
 * from a wrapper function and then overwrite the parent's return address.
 *
 * Under ASan and on other architectures the child gets a copy of the address space instead, at
 * three times the cost. With a shared stack, ASan's poisoning of the child's frames would persist
 * in the parent. */
static inline __attribute__((always_inline)) long raw_clone3(struct clone_args *args)
{
#if defined(__SANITIZE_ADDRESS__) || !(defined(__x86_64__) || defined(__aarch64__))
	long result = syscall(SYS_clone3, args, sizeof(*args));

	return result < 0 ? -errno : result;
#elif defined(__x86_64__)
	long result;

	args->flags |= CLONE_VM;
	__asm__ volatile("syscall"
			 : "=a"(result)
			 : "0"(SYS_clone3), "D"(args), "S"(sizeof(*args))
			 : "rcx", "r11", "memory");
	return result;
#else
	register long number __asm__("x8") = SYS_clone3;
	register long result __asm__("x0") = (long)args;
	register long size __asm__("x1") = sizeof(*args);

	args->flags |= CLONE_VM;
	__asm__ volatile("svc 0" : "+r"(result) : "r"(number), "r"(size) : "memory");
	return result;
#endif
}

static __attribute__((noinline)) pid_t start_in_cgroup(const struct launch_plan *plan)
{
	struct clone_args args = {.flags = CLONE_VFORK | CLONE_INTO_CGROUP,
				  .exit_signal = SIGCHLD,
				  .cgroup = (unsigned int)plan->cgroup_fd};
	long pid = raw_clone3(&args);

	if (pid == 0)
		child_main(plan);
	if (pid >= 0)
		return (pid_t)pid;
	errno = (int)-pid;
	return -1;
}

/* --- In the parent --- */

static const char *search_path(const char *const *env)
{
	for (; *env != NULL; env++)
		if (strncmp(*env, "PATH=", 5) == 0)
			return *env + 5;
	return "/usr/local/bin:/usr/bin:/bin";
}

/* List the paths to try with execve: argv[0] if it contains a slash, else one per PATH entry. */
static void find_candidates(struct launch_plan *plan)
{
	const char *name = plan->spawn->argv[0];
	const char *path = search_path(plan->spawn->env);
	size_t used = 0;
	uint32_t count = 0;

	if (strchr(name, '/') != NULL) {
		plan->candidates[0] = name;
		plan->candidates[1] = NULL;
		return;
	}
	while (count < PATH_CANDIDATES_MAX && name[0] != '\0') {
		size_t len = strcspn(path, ":");
		int size =
			snprintf(plan->candidate_text + used, sizeof(plan->candidate_text) - used,
				 "%.*s/%s", len == 0 ? 1 : (int)len, len == 0 ? "." : path, name);

		if (size < 0 || (size_t)size >= sizeof(plan->candidate_text) - used)
			break;
		plan->candidates[count++] = plan->candidate_text + used;
		used += (size_t)size + 1;
		if (path[len] == '\0')
			break;
		path += len + 1;
	}
	plan->candidates[count] = NULL;
}

/* Copy the environment, and add HOME and USER from the passwd entry unless they are set. */
static bool fill_environment(struct launch_plan *plan)
{
	const char *const names[] = {"HOME=", "USER="};
	const char *const values[] = {plan->user.home, plan->user.name};
	uint32_t count = 0;
	bool found[2] = {false, false};

	for (const char *const *entry = plan->spawn->env; *entry != NULL; entry++) {
		if (count == ENV_MAX) {
			errno = E2BIG;
			return os_error_set(&plan->error, "environment", "");
		}
		for (uint32_t i = 0; i < 2; i++)
			found[i] = found[i] || strncmp(*entry, names[i], strlen(names[i])) == 0;
		plan->env[count++] = *entry;
	}
	for (uint32_t i = 0; i < 2; i++) {
		if (found[i] || values[i][0] == '\0')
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
	int low_fd = memfd_create(secret->name, MFD_CLOEXEC | MFD_ALLOW_SEALING);
	int fd = low_fd < 0 ? -1 : fcntl(low_fd, F_DUPFD_CLOEXEC, HIGH_FD);

	if (low_fd >= 0)
		close(low_fd);
	if (fd >= 0 &&
	    write(fd, secret->value.data, secret->value.len) == (ssize_t)secret->value.len &&
	    fcntl(fd, F_ADD_SEALS, seals) == 0 && fchmod(fd, 0400) == 0 &&
	    (!plan->switches_user || fchown(fd, plan->user.uid, plan->user.gid) == 0))
		return fd;
	if (fd >= 0)
		close(fd);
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

static bool prepare_cgroups(struct launch_plan *plan)
{
	const char *cgroup = plan->spawn->cgroup;
	const bool has_limits = resource_limits_requested(plan->spawn);

	if (cgroup[0] == '\0')
		return true;
	if (has_limits)
		resource_limits_reset(plan->controllers, cgroup);
	int fd = cgroup_open(cgroup);
	if (fd < 0)
		return os_error_set(&plan->error, "mkdir", cgroup);
	if (has_limits && !resource_limits_apply(plan->controllers, plan->spawn, fd, plan->join_fds,
						 &plan->error)) {
		close(fd);
		return false;
	}
	if (cgroup_is_v2(fd)) {
		plan->cgroup_fd = fd;
		return true;
	}
	plan->join_fds[CONTROLLER_COUNT] = openat(fd, "cgroup.procs", O_WRONLY | O_CLOEXEC);
	close(fd);
	return plan->join_fds[CONTROLLER_COUNT] >= 0 ||
	       os_error_set(&plan->error, "open cgroup.procs in", cgroup);
}

/* Length of DATA in the path `DATA/spool/ATTEMPT/out`. */
static size_t data_dir_length(const char *out)
{
	size_t len = strlen(out);

	for (uint32_t i = 0; i < 3; i++)
		while (len > 0 && out[--len] != '/')
			;
	return len;
}

/* Add search permission, but not read permission, to the workdir's ancestors so that the job's user
 * can reach it by name. Nothing above the data directory is changed. */
static void allow_traversal(const char *directory, size_t data_dir_len)
{
	char path[KEEPER_TEXT_MAX];
	struct stat st;
	char *end;

	snprintf(path, sizeof(path), "%s", directory);
	while ((end = strrchr(path, '/')) != NULL && end != path &&
	       (size_t)(end - path) >= data_dir_len) {
		*end = '\0';
		if (stat(path, &st) == 0 && !(st.st_mode & S_IXOTH))
			(void)!chmod(path, (st.st_mode & 07777) | S_IXOTH);
	}
}

static bool ensure_directory(const char *path, struct os_error *error)
{
	return mkdir(path, 0700) == 0 || errno == EEXIST || os_error_set(error, "mkdir", path);
}

/* Create the parent of `path`, and the grandparent if the whole spool was removed. The agent may
 * create them concurrently. */
static bool ensure_parent(const char *path, bool use_pool, struct os_error *error)
{
	char parent[KEEPER_TEXT_MAX];
	const char *slash = strrchr(path, '/');

	must(slash != NULL);
	must((size_t)(slash - path) < sizeof(parent));
	memcpy(parent, path, (size_t)(slash - path));
	parent[slash - path] = '\0';
	if ((use_pool && dir_pool_take(parent)) || ensure_directory(parent, error))
		return true;
	char *parent_slash = errno == ENOENT ? strrchr(parent, '/') : NULL;
	if (parent_slash == NULL)
		return false;
	*parent_slash = '\0';
	bool created = ensure_directory(parent, error);
	*parent_slash = '/';
	return created && ensure_directory(parent, error);
}

/* If true, `mode` receives the permission bits. */
static bool is_directory_owned_by(const char *directory, uid_t uid, mode_t *mode)
{
	struct stat st;

	if (lstat(directory, &st) != 0 || !S_ISDIR(st.st_mode) || st.st_uid != uid)
		return false;
	*mode = st.st_mode & 07777;
	return true;
}

/* Whether the workdir of earlier steps was removed. The step must not run in an empty one. */
static bool is_workdir_missing(const struct spawn_request *spawn)
{
	struct stat st;

	return spawn->require_workdir && lstat(spawn->directory, &st) != 0 && errno == ENOENT;
}

/* Create the workdir. An existing one is reused only by the same user, because there is no telling
 * what access another owner has kept. */
static bool prepare_workdir(struct launch_plan *plan)
{
	const struct spawn_request *spawn = plan->spawn;
	mode_t mode;

	if (!spawn->create_workdir)
		return true;
	if (!plan->switches_user &&
	    is_directory_owned_by(spawn->directory, plan->user.uid, &mode) && mode == 0700)
		return true;
	if (!ensure_parent(spawn->directory, false, &plan->error))
		return false;
	if (plan->switches_user)
		allow_traversal(spawn->directory, data_dir_length(spawn->stdout_path));
	if (mkdir(spawn->directory, 0700) < 0) {
		if (errno != EEXIST)
			return os_error_set(&plan->error, "mkdir", spawn->directory);
		if (is_directory_owned_by(spawn->directory, plan->user.uid,
					  &mode)) /* revoke what it granted others */
			return chmod(spawn->directory, 0700) == 0 ||
			       os_error_set(&plan->error, "chmod", spawn->directory);
		if (rmdir(spawn->directory) < 0 || mkdir(spawn->directory, 0700) < 0)
			return os_error_set(&plan->error, "recreate", spawn->directory);
	}
	return (!plan->switches_user && plan->user.uid == file_owner()) ||
	       chown(spawn->directory, plan->user.uid, plan->user.gid) == 0 ||
	       os_error_set(&plan->error, "chown", spawn->directory);
}

static bool prepare_resources(struct launch_plan *plan)
{
	find_candidates(plan);
	if (!fill_environment(plan) ||
	    !ensure_parent(plan->spawn->stdout_path, true, &plan->error) || !prepare_workdir(plan))
		return false;
	if (!output_pump_open(
		    &plan->pump,
		    (const char *const[]){plan->spawn->stdout_path, plan->spawn->stderr_path},
		    plan->user.uid, plan->write_fds))
		return os_error_set(&plan->error, "create output pipes", "");
	return create_secret_fds(plan) && prepare_cgroups(plan);
}

static void close_child_fds(const struct launch_plan *plan)
{
	int saved_errno = errno;

	for (uint32_t i = 0; i < STREAM_COUNT; i++)
		if (plan->write_fds[i] >= 0)
			close(plan->write_fds[i]);
	if (plan->cgroup_fd >= 0)
		close(plan->cgroup_fd);
	for (uint32_t i = 0; i < CONTROLLER_COUNT + 1; i++)
		if (plan->join_fds[i] >= 0)
			close(plan->join_fds[i]);
	for (uint32_t i = 0; i < plan->secret_count; i++)
		close(plan->secret_fds[i]);
	errno = saved_errno;
}

/* Write the failure to the job's stderr, where the submitter will see it. */
static void write_error_to_job(const struct launch_plan *plan, int errnum)
{
	char line[512];
	int len = snprintf(line, sizeof(line), "witan: %.200s: %s\n",
			   plan->status->stage == STAGE_CHDIR ? plan->spawn->directory
							      : plan->spawn->argv[0],
			   strerror(errnum));

	if (len > 0 && write(plan->write_fds[STREAM_ERR], line, (size_t)len) < 0)
		return; /* the reason is in the report, too */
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

static struct launch_result start_child(struct launch_plan *plan)
{
	const uint64_t latest_us = clock_now_us() + EXEC_TIMEOUT_US;

	plan->deadline_us = plan->spawn->start_deadline_us < latest_us
				    ? plan->spawn->start_deadline_us
				    : latest_us;
	pid_t pid = plan->cgroup_fd >= 0 ? start_in_cgroup(plan) : start_vfork(plan);
	const int errnum = plan->status->errnum;
	int status;

	if (pid < 0)
		return plan->cgroup_fd >= 0
			       ? call_failure(ERR_IO, errno, "clone3", plan->spawn->cgroup)
			       : call_failure(ERR_IO, errno, "vfork", "");
	if (errnum == 0 && !was_killed_by_timeout(pid, plan->deadline_us))
		return (struct launch_result){.pid = pid};
	if (waitpid(pid, &status, 0) != pid)
		return call_failure(ERR_IO, errno, "waitpid", "");
	if (errnum == 0)
		return call_failure(ERR_IO, ETIMEDOUT, "execve", plan->spawn->argv[0]);
	write_error_to_job(plan, errnum);
	const enum err exec_err = errnum == ENOENT ? ERR_NOT_FOUND : ERR_DENIED;
	return call_failure(plan->status->stage == STAGE_EXEC ? exec_err : ERR_IO, errnum,
			    plan->status->call, plan->status->path);
}

struct launch_result launch_run(struct launch_plan *plan)
{
	struct launch_result result = start_child(plan);

	close_child_fds(plan);
	result.pump = plan->pump;
	if (result.err != OK)
		output_pump_close(&result.pump);
	return result;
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
	plan->lookup_error = resolve_user(plan->lookup_name, &plan->lookup_user);
}

/* Return the resolved user, or NULL if the lookup failed. A failure is not cached, because the user
 * may exist next time. */
static const struct user *cached_user(const struct launcher *launcher, const char *user,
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

bool launch_prepare(struct launcher *launcher, const struct spawn_request *spawn,
		    struct launch_plan *plan, struct launch_result *out)
{
	const struct user *user = cached_user(launcher, spawn->user, plan);

	must(spawn->argv[0] != NULL);
	if (user == NULL && plan->lookup_error == lookup_unavailable) {
		*out = failure(ERR_IO, ETIMEDOUT);
		return false;
	}
	if (user == NULL) {
		*out = failure(ERR_DENIED, EPERM);
		out->reason = plan->lookup_error;
		return false;
	}
	if (is_workdir_missing(spawn)) {
		*out = failure(ERR_IO, ENOENT);
		out->workdir_missing = true;
		return false;
	}
	*plan->status = (struct child_status){0};
	plan->spawn = spawn;
	plan->controllers = launcher->controllers;
	plan->user = *user;
	plan->null_fd = launcher->null_fd;
	plan->pump =
		(struct output_pump){.pipe_fds = {-1, -1}, .file_fds = {-1, -1}, .stop_fd = -1};
	plan->write_fds[STREAM_OUT] = plan->write_fds[STREAM_ERR] = -1;
	plan->cgroup_fd = -1;
	for (uint32_t i = 0; i < CONTROLLER_COUNT + 1; i++)
		plan->join_fds[i] = -1;
	plan->secret_count = 0;
	plan->switches_user = user->uid != geteuid();
	plan->keeper_pid = launcher->keeper_pid;
	plan->nofile = launcher->nofile;
	if (prepare_resources(plan))
		return true;
	*out = failure(ERR_IO, errno);
	out->error = plan->error;
	close_child_fds(plan);
	output_pump_close(&plan->pump);
	return false;
}
