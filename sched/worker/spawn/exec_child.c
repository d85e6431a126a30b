/* Job process creation. The child shares the parent's memory and stack until exec, so the child_*
 * functions must not allocate or take locks, and report back only through child_status. */

/* On 32-bit targets, SYS_setresuid and its relatives truncate ids to 16 bits. */
#if defined(__SIZEOF_LONG__) && __SIZEOF_LONG__ != 8
#error "witan needs a 64-bit target"
#endif

#include "sched/worker/spawn/exec_child.h"

#include <assert.h>
#include <errno.h>
#include <fcntl.h>
#include <linux/capability.h>
#include <sched.h>
#include <signal.h>
#include <string.h>
#include <sys/prctl.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <sys/wait.h>
#include <time.h>
#include <unistd.h>

#include "core/os/clock.h"
#include "core/os/linux_compat.h"
#include "sched/worker/os/isolated_view.h"
#include "sched/worker/os/same_directory.h"
#include "sched/worker/spawn/call_filter.h"
#include "sched/worker/spawn/image_helper.h"
#include "sched/worker/spawn/job_dirs.h"
#include "sched/worker/spawn/workdir_adopt.h"

#ifdef __has_feature
#if __has_feature(thread_sanitizer) || __has_feature(address_sanitizer)
#define CLANG_SANITIZER
#endif
#endif

/* Whether the child can be created by an inline system call, and run on the parent's stack. ASan's
 * poisoning of the child's frames would persist in the parent, and TSan would mistake the child's
 * calls for the parent's. */
#if defined(__SANITIZE_ADDRESS__) || defined(CLANG_SANITIZER) ||                                   \
	!(defined(__x86_64__) || defined(__aarch64__))
#define CAN_SHARE_STACK 0
#else
#define CAN_SHARE_STACK 1
#endif

[[noreturn]] static void child_fail(const struct launch_plan *plan, enum stage stage,
				    const char *call, const char *path)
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
	const struct job_user *user = &plan->user;

	if (user->uid == 0)
		return;
	if (plan->switches_user) {
		for (int capability = 0;
		     !plan->allows_setuid && prctl(PR_CAPBSET_DROP, capability, 0, 0, 0) == 0;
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

static void child_make_mounts(const struct launch_plan *plan)
{
	/* In a sandbox, the child was created with a mount namespace of its own. */
	if (plan->sandbox == NULL) {
		child_check(plan, "unshare", unshare(CLONE_NEWNS));
		child_check(plan, "mount", mount(NULL, "/", NULL, MS_REC | MS_SLAVE, NULL));
	}
	const char *path = job_mounts_apply(&plan->mounts);

	if (path != NULL)
		child_fail(plan, STAGE_SETUP, "mount", path);
}

static void child_enter_namespaces(const struct launch_plan *plan)
{
	if (plan->user_namespace_fd >= 0)
		child_check(plan, "setns",
			    syscall(SYS_setns, plan->user_namespace_fd, CLONE_NEWUSER));
	if (plan->mount_namespace_fd >= 0)
		child_check(plan, "setns",
			    syscall(SYS_setns, plan->mount_namespace_fd, CLONE_NEWNS));
}

/* chmod() follows links. A cache's guard is open already, but no job can write to it and replace `inner`. */
static void child_take_guarded(const struct launch_plan *plan, const char *guard, const char *inner)
{
	child_check(plan, "chown", lchown(inner, plan->user.uid, plan->user.gid));
	child_check(plan, "chmod", chmod(inner, 0700));
	child_check(plan, "chown", lchown(guard, (uid_t)-1, plan->user.gid));
	child_check(plan, "chmod", chmod(guard, GUARD_MODE));
}

/* Give the job's user its descriptors, so that it can reopen them through /dev/fd, and the current
 * directory. The keeper cannot, because it is outside the user namespace. */
static void child_take_ownership(const struct launch_plan *plan)
{
	for (int fd = STDOUT_FILENO; fd < (int)(SECRET_FIRST_FD + plan->secret_count); fd++)
		child_check(plan, "fchown", fchown(fd, plan->user.uid, plan->user.gid));
	if (plan->adopts_workdir && !workdir_adopt(plan->user.uid, plan->user.gid))
		child_fail(plan, STAGE_SETUP, "chown", plan->directory);
	if (plan->spawn->uses_image_cache)
		child_check(plan, "chown",
			    lchown(image_helper_cache(plan), plan->user.uid, plan->user.gid));
	if (plan->tmpdir[0] != '\0')
		child_take_guarded(plan, plan->tmpdir_guard, plan->tmpdir);
	if (plan->cache[0] != '\0')
		child_take_guarded(plan, plan->cache_guard, plan->cache);
	if (!plan->takes_workdir)
		return;
	child_check(plan, "chown", chown("..", (uid_t)-1, plan->user.gid));
	child_check(plan, "chmod", chmod("..", GUARD_MODE));
	child_check(plan, "chown", chown(".", plan->user.uid, (gid_t)-1));
	child_check(plan, "chmod", chmod(".", ISOLATED_WORKDIR_MODE));
}

static void child_join_cgroups(const struct launch_plan *plan)
{
	for (uint32_t i = 0; i < CONTROLLER_COUNT + 1; i++)
		if (plan->join_fds[i] >= 0 && write(plan->join_fds[i], "0", 1) != 1)
			child_fail(plan, STAGE_SETUP, "write cgroup.procs in",
				   i < CONTROLLER_COUNT ? plan->controllers->v1_paths[i]
							: plan->spawn->cgroup);
}

/* The file is root's unless the process is dumpable, which the keeper must never be. So this child
 * has a copy of the keeper's memory, and not the same. A failure only leaves the kernel's own choice. */
static void child_yield_memory(void)
{
	static const char highest_score[] = "1000";

	(void)prctl(PR_SET_DUMPABLE, 1);
	const int fd = open("/proc/self/oom_score_adj", O_WRONLY | O_CLOEXEC);

	(void)prctl(PR_SET_DUMPABLE, 0);
	if (fd < 0)
		return;
	(void)!write(fd, highest_score, strlen(highest_score));
	close(fd);
}

static int highest_fd(int highest, const int *fds, uint32_t count)
{
	for (uint32_t i = 0; i < count; i++)
		highest = fds[i] > highest ? fds[i] : highest;
	return highest;
}

/* The child starts on the keeper's descriptor table, which grows with the running jobs. Copy only
 * the part that this launch uses. No descriptor may be changed before this. */
static void child_unshare_fds(const struct launch_plan *plan)
{
	const int borrowed[] = {plan->null_fd, plan->user_namespace_fd, plan->mount_namespace_fd};
	int highest = highest_fd(STDERR_FILENO, borrowed, sizeof(borrowed) / sizeof(*borrowed));

	highest = highest_fd(highest, plan->write_fds, STREAM_COUNT);
	highest = highest_fd(highest, plan->join_fds, CONTROLLER_COUNT + 1);
	highest = highest_fd(highest, plan->secret_fds, plan->secret_count);
	highest = highest_fd(highest, plan->helper_fds, HELPER_FD_COUNT);
	highest = highest_fd(highest, &plan->image_fd, 1);
	highest = highest_fd(highest, &plan->image_range_fd, 1);
	child_check(plan, "close_range",
		    syscall(SYS_close_range, (unsigned)highest + 1, ~0u, CLOSE_RANGE_UNSHARE));
}

static void child_close_range(const struct launch_plan *plan, unsigned first, unsigned last)
{
	child_check(plan, "close_range", syscall(SYS_close_range, first, last, 0u));
}

static_assert(FILES_UPLOAD_FD >= 10 && IMAGE_HELPER_FD < 100, "these descriptors have two digits");

/* AppArmor attaches no profile to a program on a mount of another namespace, such as the keeper's. If
 * the path no longer leads to the same file, the descriptor stays as it is. */
static void child_reopen_program(int fd, int flags)
{
	char fd_path[] = "/proc/self/fd/NN";
	char path[PATH_MAX];
	struct stat opened, found;

	fd_path[sizeof(fd_path) - 3] = (char)('0' + fd / 10);
	fd_path[sizeof(fd_path) - 2] = (char)('0' + fd % 10);
	const ssize_t len = readlink(fd_path, path, sizeof(path) - 1);

	if (len <= 0 || fstat(fd, &opened) != 0)
		return;
	path[len] = '\0';
	const int new_fd = open(path, O_PATH | O_CLOEXEC);

	if (new_fd < 0)
		return;
	if (fstat(new_fd, &found) == 0 && found.st_dev == opened.st_dev &&
	    found.st_ino == opened.st_ino)
		(void)dup3(new_fd, fd, flags);
	close(new_fd);
}

/* The keeper's descriptor is on a writable mount, and a job could open it again through /proc. */
static void child_use_sandboxed_program(const struct launch_plan *plan, int fd, const char *name,
					int flags)
{
	char path[sizeof(plan->program_directory) + NAME_MAX];

	memcpy(stpcpy(path, plan->program_directory), name, strlen(name) + 1);
	const int new_fd = open(path, O_PATH | O_CLOEXEC);

	if (new_fd < 0 || dup3(new_fd, fd, flags) < 0)
		child_fail(plan, STAGE_SETUP, "open in the sandbox", name);
	close(new_fd);
}

static void child_reopen_programs(const struct launch_plan *plan)
{
	const struct {
		bool is_used;
		int fd, flags;
		const char *name;
	} programs[] = {
		{plan->helper_fds[HELPER_PROGRAM] >= 0, FILES_UPLOAD_FD + HELPER_PROGRAM, O_CLOEXEC,
		 FILES_HELPER},
		{plan->image_fd >= 0, IMAGE_HELPER_FD, 0, IMAGE_HELPER},
		{plan->helper_fds[HELPER_SESSION_PROGRAM] >= 0, SESSION_PROGRAM_FD, 0, "witan"},
	};

	for (size_t i = 0; i < sizeof(programs) / sizeof(*programs); i++) {
		if (programs[i].is_used && plan->sandbox != NULL)
			child_use_sandboxed_program(plan, programs[i].fd, programs[i].name,
						    programs[i].flags);
		else if (programs[i].is_used && plan->isolated)
			child_reopen_program(programs[i].fd, programs[i].flags);
	}
}

static void child_set_up_helper_fds(const struct launch_plan *plan)
{
	child_close_range(plan, SECRET_FIRST_FD + plan->secret_count, HIGH_FD - 1);
	for (int i = 0; i < HELPER_FD_COUNT; i++)
		if (plan->helper_fds[i] >= 0)
			child_check(plan, "dup3",
				    dup3(plan->helper_fds[i], FILES_UPLOAD_FD + i,
					 i == HELPER_PROGRAM ? O_CLOEXEC : 0));
	if (plan->image_fd >= 0)
		child_check(plan, "dup2", dup2(plan->image_fd, IMAGE_HELPER_FD));
	if (plan->image_range_fd >= 0)
		child_check(plan, "dup2", dup2(plan->image_range_fd, IMAGE_RANGE_FD));
	child_close_range(plan, HIGH_FD, ~0u);
	if (plan->sandbox != NULL)
		child_reopen_programs(plan); /* before /tmp is covered, where they may be */
}

/* An end of file would pass for empty input, so reading must fail. It does on a socket that is not
 * connected, and so does opening /dev/stdin. nohup's write-only /dev/null would be opened again for
 * reading, and Rust's library takes its EBADF for an end of file. */
static void child_withhold_input(const struct launch_plan *plan)
{
	close(STDIN_FILENO);
	child_check(plan, "socket", socket(AF_UNIX, SOCK_STREAM, 0));
	(void)shutdown(STDIN_FILENO, SHUT_RD); /* so that poll() tells a program to read */
}

static void child_set_up_fds(const struct launch_plan *plan)
{
	if (plan->spawn->withholds_input)
		child_withhold_input(plan);
	else
		child_check(plan, "dup2", dup2(plan->null_fd, 0));
	child_check(plan, "dup2", dup2(plan->write_fds[STREAM_OUT], 1));
	child_check(plan, "dup2", dup2(plan->write_fds[STREAM_ERR], 2));
	for (uint32_t i = 0; i < plan->secret_count; i++)
		child_check(plan, "dup2", dup2(plan->secret_fds[i], (int)(SECRET_FIRST_FD + i)));
	if (highest_fd(plan->image_fd, plan->helper_fds, HELPER_FD_COUNT) >= 0)
		child_set_up_helper_fds(plan);
	else
		child_close_range(plan, SECRET_FIRST_FD + plan->secret_count, ~0u);
}

static void child_set_rlimits(const struct launch_plan *plan)
{
	struct rlimit core;

	child_check(plan, "getrlimit", getrlimit(RLIMIT_CORE, &core));
	core.rlim_cur = 0; /* a job that wants core dumps can raise it */
	child_check(plan, "setrlimit", setrlimit(RLIMIT_CORE, &core));
	for (uint32_t i = 0; i < JOB_RLIMIT_COUNT; i++)
		child_check(plan, "setrlimit",
			    setrlimit(rlimits_resources[i], &plan->rlimits.values[i]));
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

static void child_enter_directory(const struct launch_plan *plan)
{
	const bool may_be_stand_in = plan->mounts.is_needed && strcmp(plan->directory, "/") != 0;

	if (chdir(plan->directory) == 0) {
		if (!may_be_stand_in || !isolated_view_is_in_stand_in())
			return;
		errno = plan->sandbox != NULL ? ENOENT : EACCES;
	}
	if (!plan->spawn->only_signals)
		child_fail(plan, STAGE_CHDIR, "chdir", plan->directory);
	child_check(plan, "chdir", chdir("/"));
}

[[noreturn]] static void child_refuse_here(const struct launch_plan *plan, const char *reason)
{
	errno = EPERM;
	child_fail(plan, STAGE_HERE, reason, "");
}

static void child_check_submitter(const struct launch_plan *plan, const struct here_proof *proof)
{
	if (plan->isolated || plan->sandbox != NULL)
		child_refuse_here(plan, "your jobs are isolated; it needs job_account = submitter");
	if (plan->user.uid != proof->uid)
		child_refuse_here(plan, "your jobs run under another uid; see job_account");
}

static void child_use_physical_pwd(const struct launch_plan *plan)
{
	for (const char *const *entry = plan->env; *entry != NULL; entry++)
		if (strncmp(*entry, "PWD=", strlen("PWD=")) == 0) {
			char *variable = plan->status->pwd_variable;

			memccpy(stpcpy(variable, "PWD="), plan->directory, '\0',
				HERE_PATH_SIZE - 1);
			*(const char **)(uintptr_t)entry = variable;
		}
}

/* A worker may know the directory by the shell's path, by the real one, or by both. What follows the
 * attempt's start needs no witness, which the job may have deleted. */
static void child_enter_here(const struct launch_plan *plan, const struct here_proof *proof)
{
	const bool has_started = plan->spawn->joins_attempt || plan->spawn->only_packs;
	const enum directory_match needed = has_started ? DIRECTORY_UNPROVEN : DIRECTORY_SAME;
	int transient_errnum = 0;
	const enum directory_match logical =
		same_directory_enter(proof->logical_path, proof, &transient_errnum);

	umask(proof->umask);
	if (logical >= needed)
		return;
	const enum directory_match physical =
		same_directory_enter(plan->directory, proof, &transient_errnum);

	if (physical < needed && transient_errnum != 0) { /* the worker is at fault */
		errno = transient_errnum;
		child_fail(plan, STAGE_CHDIR, "chdir", plan->directory);
	}
	if (physical < needed)
		child_refuse_here(plan, same_directory_explain(
						physical > logical ? physical : logical, proof));
	child_use_physical_pwd(plan);
}

const char *exec_child_search_path(const char *const *env)
{
	for (; *env != NULL; env++)
		if (strncmp(*env, "PATH=", 5) == 0)
			return *env + 5;
	return "/usr/local/bin:/usr/bin:/bin";
}

[[noreturn]] static void child_main(const struct launch_plan *plan, bool yields_memory)
{
	sigset_t none;
	int errnum = ENOENT;
	const char *rest = exec_child_search_path(plan->env), *path;
	char buffer[PATH_MAX];
	const bool is_here = plan->spawn->here.len > 0 && !plan->spawn->only_signals;

	plan->status->inner_pid = (int32_t)syscall(SYS_getpid);
	if (plan->sandbox == NULL)
		plan->status->pid = plan->status->inner_pid;
	sigemptyset(&none);
	child_arm_timeout(plan);
	if (is_here)
		child_check_submitter(plan, &plan->here);
	child_unshare_fds(plan);
	child_check(plan, "setsid", setsid());
	if (yields_memory)
		child_yield_memory();
	child_join_cgroups(plan);
	child_enter_namespaces(plan);
	child_set_up_fds(plan);
	umask(022);
	if (plan->mounts.is_needed)
		child_make_mounts(plan);
	if (plan->sandbox == NULL)
		child_reopen_programs(plan);
	child_set_rlimits(plan);
	/* Our own workdir may be below a directory that only the keeper can enter. A directory that
	 * the job names must be accessible to the job's user. */
	if (plan->spawn->create_workdir)
		child_enter_directory(plan);
	if (plan->isolated)
		child_take_ownership(plan);
	child_drop_privileges(plan);
	if (is_here)
		child_enter_here(plan, &plan->here);
	else if (!plan->spawn->create_workdir)
		child_enter_directory(plan);
	gpu_numbers_apply(plan->gpu_numbers);
	/* Changing user clears PDEATHSIG, so set it afterwards. The keeper may be dead by then. */
	if (!plan->allows_setuid)
		child_check(plan, "prctl", prctl(PR_SET_NO_NEW_PRIVS, 1, 0, 0, 0));
	child_check(plan, "prctl", prctl(PR_SET_PDEATHSIG, SIGKILL));
	if (plan->sandbox == NULL && getppid() != plan->keeper_pid) /* a sandbox ends with it */
		_exit(127);
	sigprocmask(SIG_SETMASK, &none, NULL);
	/* In a VM the timer's interrupt can be late enough for exec to cancel an alarm that is
	 * already due. */
	if (clock_now_us() >= plan->deadline_us)
		kill(plan->status->inner_pid, SIGKILL);
	if (plan->helper_fds[HELPER_PROGRAM] >= 0)
		child_check(plan, "execveat " FILES_HELPER,
			    syscall(SYS_execveat, FILES_UPLOAD_FD + HELPER_PROGRAM, "",
				    plan->spawn->argv, plan->env, AT_EMPTY_PATH));
	if (plan->indirect_argv != NULL)
		child_check(plan, "execveat " IMAGE_HELPER,
			    syscall(SYS_execveat, IMAGE_HELPER_FD, "", plan->indirect_argv,
				    plan->env, AT_EMPTY_PATH));
	while ((path = search_path_next(&rest, plan->spawn->argv[0], buffer)) != NULL) {
		execve(path, (char *const *)plan->spawn->argv, (char *const *)plan->env);
		if (errno != ENOENT && errno != ENOTDIR)
			errnum = errno;
	}
	interpreter_find_fault(plan->spawn->argv[0], exec_child_search_path(plan->env),
			       &plan->status->interpreter);
	errno = errnum;
	child_fail(plan, STAGE_EXEC, "execve", plan->spawn->argv[0]);
}

/* Call clone or clone3; returns the pid, 0 in the child, or a negative errno. It is inline because
 * the child would return from a wrapper function and then overwrite the parent's return address. */
static inline __attribute__((always_inline)) long raw_clone(long number, long first, long second,
							    long third)
{
#if !CAN_SHARE_STACK
	long result = syscall(number, first, second, third);

	return result < 0 ? -errno : result;
#elif defined(__x86_64__)
	long result;

	__asm__ volatile("syscall"
			 : "=a"(result)
			 : "0"(number), "D"(first), "S"(second), "d"(third)
			 : "rcx", "r11", "memory");
	return result;
#else
	register long x8 __asm__("x8") = number;
	register long x0 __asm__("x0") = first;
	register long x1 __asm__("x1") = second;
	register long x2 __asm__("x2") = third;

	__asm__ volatile("svc 0" : "+r"(x0) : "r"(x8), "r"(x1), "r"(x2) : "memory");
	return x0;
#endif
}

/* This and start_vfork() need their own stack frames: the child shares the stack, and must not
 * overwrite the caller's live variables. */
static __attribute__((noinline)) pid_t start_clone(const struct launch_plan *plan, long number,
						   long first, long second)
{
	long pid =
		raw_clone(number, first, second, plan->sandbox != NULL ? call_filter_secret() : 0);

	if (pid == 0)
		child_main(plan, plan->spawn->yields_memory && plan->sandbox == NULL);
	if (pid >= 0)
		return (pid_t)pid;
	errno = (int)-pid;
	return -1;
}

static __attribute__((noinline)) pid_t start_vfork(const struct launch_plan *plan)
{
	pid_t pid = vfork();

	if (pid == 0)
		child_main(plan, false);
	return pid;
}

/* Only the children of a process enter the PID namespace that it has joined, and the keeper cannot join
 * one itself. So a relay does, and creates the child as the keeper's. */
[[noreturn]] static void relay_main(const struct launch_plan *plan)
{
	struct linux_clone_args args = {.flags = CLONE_VFORK | CLONE_FILES | CLONE_NEWNS |
						 CLONE_PARENT | CLONE_PARENT_SETTID |
						 (CAN_SHARE_STACK ? CLONE_VM : 0),
					.parent_tid = (uintptr_t)&plan->status->pid};

	if (plan->cgroup_fd >= 0) {
		args.flags |= CLONE_INTO_CGROUP;
		args.cgroup = (unsigned int)plan->cgroup_fd;
	}
	if (plan->spawn->yields_memory)
		child_yield_memory();
	for (uint32_t i = 0; i < SANDBOX_NAMESPACE_COUNT; i++)
		child_check(plan, "setns", syscall(SYS_setns, plan->sandbox->namespace_fds[i], 0));
	child_check(plan, "clone3", start_clone(plan, SYS_clone3, (long)&args, sizeof(args)));
	_exit(0);
}

static __attribute__((noinline)) void start_relay(void *argument)
{
	const struct launch_plan *plan = argument;
	const bool shares_memory = CAN_SHARE_STACK && !plan->spawn->yields_memory;
	struct linux_clone_args args = {.flags = CLONE_VFORK | CLONE_FILES | CLONE_PARENT_SETTID |
						 (shares_memory ? CLONE_VM : 0),
					.parent_tid = (uintptr_t)&plan->status->relay_pid,
					.exit_signal = SIGCHLD};

	errno = ETIMEDOUT;
	if (clock_now_us() >= plan->deadline_us) /* it has waited for the owner's other launches */
		return;
	const long pid = raw_clone(SYS_clone3, (long)&args, sizeof(args), call_filter_secret());

	if (pid == 0)
		relay_main(plan);
	if (pid < 0)
		errno = (int)-pid;
}

static pid_t start_in_sandbox(const struct launch_plan *plan)
{
	confined_thread_call(plan->sandbox->thread, start_relay, (void *)plan);
	if (plan->status->relay_pid == 0)
		return -1;
	(void)waitpid(plan->status->relay_pid, NULL, 0);
	errno = plan->status->errnum != 0 ? plan->status->errnum : ECHILD;
	return plan->status->pid != 0 ? plan->status->pid : -1;
}

bool exec_child_has_clone3(void)
{
	return syscall(SYS_clone3, NULL, 0L) < 0 && errno != ENOSYS;
}

pid_t exec_child_start(const struct launch_plan *plan)
{
	/* Without CLONE_VM the child gets a copy of the address space, at three times the cost. */
	const bool shares_memory = CAN_SHARE_STACK && !plan->spawn->yields_memory;
	const unsigned flags = CLONE_VFORK | CLONE_FILES | (shares_memory ? CLONE_VM : 0);

	if (plan->sandbox != NULL)
		return start_in_sandbox(plan);
	if (plan->cgroup_fd >= 0) {
		struct linux_clone_args args = {.flags = flags | CLONE_INTO_CGROUP,
						.exit_signal = SIGCHLD,
						.cgroup = (unsigned int)plan->cgroup_fd};

		return start_clone(plan, SYS_clone3, (long)&args, sizeof(args));
	}
	if (CAN_SHARE_STACK || plan->spawn->yields_memory) {
		const pid_t pid = start_clone(plan, SYS_clone, flags | SIGCHLD, 0);

		if (pid >= 0 || errno != EINVAL) /* user-mode emulators reject these flags */
			return pid;
	}
	return start_vfork(plan);
}
