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
#include "sched/proto/keeper_protocol.h"

#define GROUPS_MAX     1024
#define START_MAX_US   UINT64_C(5000000) /* from its birth to its exec */
#define CANDIDATES     64u               /* places of PATH that are tried */
#define CANDIDATES_LEN 16384u
#define ENV_MAX        (ARGV_MAX + 64u)
#define DYING_MS       50    /* most take one */
#define HIGH_FD        64    /* of ours while a child is made: above those that it is given */
#define FILES_SOFT     1024u /* what programs that use select() can bear; they may raise it */

static_assert(SECRET_FD + SECRETS_MAX < HIGH_FD, "a secret's place is not where another waits");

/* Whom a child becomes. */
struct user {
	char name[NAME_MAX_LEN + 1]; /* "": a number without a name */
	char home[KEEPER_TEXT_MAX];
	uid_t uid;
	gid_t gid;
	gid_t groups[GROUPS_MAX];
	int group_count;
};

/* How far it came. */
enum stage { AT_ITS_PROCESS, AT_ITS_DIRECTORY, AT_ITS_PROGRAM };

/* What a child says between vfork and exec; in shared memory, for clone3 shares none. */
struct said {
	_Atomic int32_t pid;
	int errnum; /* what went wrong */
	enum stage at;
	const char *call, *path; /* valid in the parent, too */
};

struct launcher {
	struct user usual;
	const struct controllers *controllers;
	int null_fd;
	pid_t self;
	struct rlimit files; /* as we found it */
};

/* All that the child does is decided before it exists: after vfork it only makes system calls. */
struct plan {
	const struct spawn *spawn;
	const struct controllers *controllers;
	struct user user;
	char asked[NAME_MAX_LEN + 1]; /* who was looked up last, */
	struct user found;
	const char *unfound; /* or why he can not be had */
	struct said *said;
	struct os_error error;
	int null_fd;
	struct pump pump;
	int write_fd[STREAMS];     /* of what it writes */
	int cgroup_fd;             /* -1: none, or the child is not cloned into it */
	int join[CONTROLLERS + 1]; /* groups it puts itself in; -1: none */
	int secret[SECRETS_MAX];
	uint32_t secrets;
	bool changes; /* it becomes another user than we are */
	pid_t keeper;
	uint64_t by_us; /* it has called exec, or never does */
	struct rlimit files;
	const char *candidate[CANDIDATES + 1];
	const char *env[ENV_MAX + 3];
	char own_env[2][KEEPER_TEXT_MAX + 8];
	char text[CANDIDATES_LEN];
};

/* --- users --- */

static const char unanswered[] = "the directory of users does not answer";

/* What getpwnam_r may say of one that there is not, or never can be read; anything else is its own trouble. */
static bool is_absence(int errnum)
{
	return errnum == 0 || errnum == ENOENT || errnum == ESRCH || errnum == EBADF ||
	       errnum == EPERM || errnum == ERANGE;
}

/* By name, or ours when that is "". NULL, or why not. A directory server may be asked, and be long. */
static const char *user_find(const char *name, struct user *out)
{
	struct passwd entry, *found = NULL;
	char text[16384];
	struct user user;

	user = (struct user){.uid = geteuid(), .gid = getegid(), .group_count = GROUPS_MAX};
	const int errnum = name[0] == '\0'
				   ? getpwuid_r(geteuid(), &entry, text, sizeof(text), &found)
				   : getpwnam_r(name, &entry, text, sizeof(text), &found);
	if (found == NULL && name[0] != '\0')
		return is_absence(errnum) ? "there is no user of that name here" : unanswered;
	if (found != NULL) {
		if (strlen(found->pw_name) >= sizeof(user.name) ||
		    strlen(found->pw_dir) >= sizeof(user.home))
			return "that user's name or home is too long";
		memcpy(user.name, found->pw_name, strlen(found->pw_name) + 1);
		memcpy(user.home, found->pw_dir, strlen(found->pw_dir) + 1);
		user.uid = found->pw_uid;
		user.gid = found->pw_gid;
	}
	if (user.uid != geteuid() && geteuid() != 0)
		return "this worker does not run as root: its jobs run as one user only";
	if (found != NULL &&
	    getgrouplist(found->pw_name, user.gid, user.groups, &user.group_count) < 0)
		return "that user is in too many groups";
	*out = user;
	return NULL;
}

struct launcher *launcher_open(const char *user, const struct controllers *controllers,
			       const char **why)
{
	struct launcher *l = calloc(1, sizeof(*l));

	must(l != NULL);
	*why = user_find(user, &l->usual);
	if (*why != NULL) {
		free(l);
		return NULL;
	}
	l->controllers = controllers;
	l->self = getpid();
	l->null_fd = open("/dev/null", O_RDONLY | O_CLOEXEC);
	must(l->null_fd >= 0);
	must(getrlimit(RLIMIT_NOFILE, &l->files) == 0);
	if (l->files.rlim_cur > FILES_SOFT)
		l->files.rlim_cur = FILES_SOFT;
	return l;
}

void launcher_close(struct launcher *l)
{
	if (l == NULL)
		return;
	close(l->null_fd);
	free(l);
}

struct plan *plan_open(void)
{
	struct plan *p = calloc(1, sizeof(*p));

	must(p != NULL);
	p->said = mmap(NULL, sizeof(*p->said), PROT_READ | PROT_WRITE, MAP_SHARED | MAP_ANONYMOUS,
		       -1, 0);
	must(p->said != MAP_FAILED);
	return p;
}

int32_t plan_pid(const struct plan *p)
{
	return p->said->pid;
}

void plan_close(struct plan *p)
{
	if (p == NULL)
		return;
	munmap(p->said, sizeof(*p->said));
	free(p);
}

/* --- the child, until exec: system calls only --- */

static _Noreturn void give_up(const struct plan *p, enum stage at, const char *call,
			      const char *path)
{
	p->said->call = call;
	p->said->path = path;
	p->said->at = at;
	p->said->errnum = errno;
	_exit(127);
}

static void require(const struct plan *p, const char *call, long result)
{
	if (result < 0)
		give_up(p, AT_ITS_PROCESS, call, "");
}

/* No right of ours outlives this, but where root itself was asked for. Raw calls: the C library would signal its other
 * threads, which a vforked child has none of. */
static void become(const struct plan *p)
{
	struct __user_cap_header_struct head = {.version = _LINUX_CAPABILITY_VERSION_3};
	const struct __user_cap_data_struct none[2] = {{0}};
	const struct user *u = &p->user;

	if (u->uid == 0)
		return;
	if (p->changes) {
		for (int right = 0; prctl(PR_CAPBSET_DROP, right, 0, 0, 0) == 0; right++)
			;
		require(p, "setgroups", syscall(SYS_setgroups, (size_t)u->group_count, u->groups));
		require(p, "setresgid", syscall(SYS_setresgid, u->gid, u->gid, u->gid));
		require(p, "setresuid", syscall(SYS_setresuid, u->uid, u->uid, u->uid));
	}
	require(p, "capset", syscall(SYS_capset, &head, none));
}

static void join(const struct plan *p)
{
	for (uint32_t i = 0; i < CONTROLLERS + 1; i++)
		if (p->join[i] >= 0 && write(p->join[i], "0", 1) != 1)
			give_up(p, AT_ITS_PROCESS, "write cgroup.procs in",
				i < CONTROLLERS ? p->controllers->apart[i] : p->spawn->cgroup);
}

static void take_files(const struct plan *p)
{
	require(p, "dup2", dup2(p->null_fd, 0));
	require(p, "dup2", dup2(p->write_fd[STREAM_OUT], 1));
	require(p, "dup2", dup2(p->write_fd[STREAM_ERR], 2));
	for (uint32_t i = 0; i < p->secrets; i++)
		require(p, "dup2", dup2(p->secret[i], (int)(SECRET_FD + i)));
	require(p, "close_range", syscall(SYS_close_range, SECRET_FD + p->secrets, ~0u, 0u));
}

static void limit(const struct plan *p)
{
	struct rlimit core;

	require(p, "getrlimit", getrlimit(RLIMIT_CORE, &core));
	core.rlim_cur = 0; /* who wants one raises it */
	require(p, "setrlimit", setrlimit(RLIMIT_CORE, &core));
	require(p, "setrlimit", setrlimit(RLIMIT_NOFILE, &p->files));
}

/* Until it has called exec somebody waits for it: a path on a file system that does not answer may not keep him for ever, nor may what
 * hung begin when nobody counts on it any more. The timer ends with exec. */
static void set_alarm(const struct plan *p)
{
	struct sigevent kill = {.sigev_notify = SIGEV_SIGNAL, .sigev_signo = SIGKILL};
	const struct itimerspec by = {.it_value = {.tv_sec = (time_t)(p->by_us / 1000000),
						   .tv_nsec = (long)(p->by_us % 1000000) * 1000}};
	int timer;

	if (syscall(SYS_timer_create, CLOCK_BOOTTIME, &kill, &timer) == 0)
		(void)syscall(SYS_timer_settime, timer, TIMER_ABSTIME, &by, NULL);
}

static _Noreturn void child(const struct plan *p)
{
	sigset_t none;
	int worst = ENOENT;

	p->said->pid = (int32_t)syscall(SYS_getpid);
	sigemptyset(&none);
	set_alarm(p);
	require(p, "setsid", setsid());
	join(p);
	take_files(p);
	limit(p);
	/* Its own directory may lie where only we can go; any other it must be able to enter itself. */
	if (p->spawn->fresh && chdir(p->spawn->directory) < 0)
		give_up(p, AT_ITS_DIRECTORY, "chdir", p->spawn->directory);
	become(p);
	if (!p->spawn->fresh && chdir(p->spawn->directory) < 0)
		give_up(p, AT_ITS_DIRECTORY, "chdir", p->spawn->directory);
	umask(022);
	/* after the change of user, which clears it; and our parent may have died before */
	require(p, "prctl", prctl(PR_SET_NO_NEW_PRIVS, 1, 0, 0, 0));
	require(p, "prctl", prctl(PR_SET_PDEATHSIG, SIGKILL));
	if (getppid() != p->keeper)
		_exit(127);
	sigprocmask(SIG_SETMASK, &none, NULL);
	/* In a VM the timer's interrupt can be late enough for exec to cancel an alarm that is already due. */
	if (clock_now_us() >= p->by_us)
		kill(p->said->pid, SIGKILL);
	for (uint32_t i = 0; p->candidate[i] != NULL; i++) {
		execve(p->candidate[i], (char *const *)p->spawn->argv, (char *const *)p->env);
		if (errno != ENOENT && errno != ENOTDIR)
			worst = errno;
	}
	errno = worst;
	give_up(p, AT_ITS_PROGRAM, "execve", p->spawn->argv[0]);
}

/* Their own frames: what is live here may not be changed by the child that shares the stack. */
static __attribute__((noinline)) pid_t start_vfork(const struct plan *p)
{
	pid_t pid = vfork();

	if (pid == 0)
		child(p);
	return pid;
}

/* The system call itself: a wrapper would return in the child, which then writes over where the parent has to return to. Under
 * ASan, and on processors that we do not know, the child gets a copy of us instead, which is three times the work: what ASan
 * marks in its frames would stay marked in ours. */
static inline __attribute__((always_inline)) long clone_into(struct clone_args *args)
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

static __attribute__((noinline)) pid_t start_in_cgroup(const struct plan *p)
{
	struct clone_args args = {.flags = CLONE_VFORK | CLONE_INTO_CGROUP,
				  .exit_signal = SIGCHLD,
				  .cgroup = (unsigned int)p->cgroup_fd};
	long pid = clone_into(&args);

	if (pid == 0)
		child(p);
	if (pid >= 0)
		return (pid_t)pid;
	errno = (int)-pid;
	return -1;
}

/* --- before and after --- */

static const char *path_of(const char *const *env)
{
	for (; *env != NULL; env++)
		if (strncmp(*env, "PATH=", 5) == 0)
			return *env + 5;
	return "/usr/local/bin:/usr/bin:/bin";
}

/* Which files are tried in turn: the name itself when it has a slash, else what PATH makes of it. */
static void find_candidates(struct plan *p)
{
	const char *name = p->spawn->argv[0];
	const char *path = path_of(p->spawn->env);
	size_t used = 0;
	uint32_t count = 0;

	if (strchr(name, '/') != NULL) {
		p->candidate[0] = name;
		p->candidate[1] = NULL;
		return;
	}
	while (count < CANDIDATES && name[0] != '\0') {
		size_t len = strcspn(path, ":");
		int size = snprintf(p->text + used, sizeof(p->text) - used, "%.*s/%s",
				    len == 0 ? 1 : (int)len, len == 0 ? "." : path, name);

		if (size < 0 || (size_t)size >= sizeof(p->text) - used)
			break;
		p->candidate[count++] = p->text + used;
		used += (size_t)size + 1;
		if (path[len] == '\0')
			break;
		path += len + 1;
	}
	p->candidate[count] = NULL;
}

/* What the order and the worker leave open of it the user decides. */
static bool fill_environment(struct plan *p)
{
	const char *const names[] = {"HOME=", "USER="};
	const char *const values[] = {p->user.home, p->user.name};
	uint32_t count = 0;
	bool found[2] = {false, false};

	for (const char *const *entry = p->spawn->env; *entry != NULL; entry++) {
		if (count == ENV_MAX) {
			errno = E2BIG;
			return os_error_set(&p->error, "environment", "");
		}
		for (uint32_t i = 0; i < 2; i++)
			found[i] = found[i] || strncmp(*entry, names[i], strlen(names[i])) == 0;
		p->env[count++] = *entry;
	}
	for (uint32_t i = 0; i < 2; i++) {
		if (found[i] || values[i][0] == '\0')
			continue;
		snprintf(p->own_env[i], sizeof(p->own_env[i]), "%s%s", names[i], values[i]);
		p->env[count++] = p->own_env[i];
	}
	p->env[count] = NULL;
	return true;
}

/* In memory, for this user alone, and not to be changed: gone with the last who has it open. */
static int make_secret(const struct plan *p, const struct secret *secret)
{
	const int seals = F_SEAL_SEAL | F_SEAL_SHRINK | F_SEAL_GROW | F_SEAL_WRITE;
	int low = memfd_create(secret->name, MFD_CLOEXEC | MFD_ALLOW_SEALING);
	int fd = low < 0 ? -1 : fcntl(low, F_DUPFD_CLOEXEC, HIGH_FD);

	if (low >= 0)
		close(low);
	if (fd >= 0 &&
	    write(fd, secret->value.at, secret->value.len) == (ssize_t)secret->value.len &&
	    fcntl(fd, F_ADD_SEALS, seals) == 0 && fchmod(fd, 0400) == 0 &&
	    (!p->changes || fchown(fd, p->user.uid, p->user.gid) == 0))
		return fd;
	if (fd >= 0)
		close(fd);
	return -1;
}

static bool make_secrets(struct plan *p)
{
	struct secret secret[SECRETS_MAX];
	uint32_t count = secrets_read(p->spawn->secrets, secret);

	for (; p->secrets < count; p->secrets++) {
		p->secret[p->secrets] = make_secret(p, &secret[p->secrets]);
		if (p->secret[p->secrets] < 0)
			return os_error_set(&p->error, "memfd for secret", secret[p->secrets].name);
	}
	return true;
}

static bool make_groups(struct plan *p)
{
	const char *cgroup = p->spawn->cgroup;
	const bool bounded = is_bounded(p->spawn);

	if (cgroup[0] == '\0')
		return true;
	if (bounded)
		bounds_clear(p->controllers, cgroup);
	int fd = cgroup_open(cgroup);
	if (fd < 0)
		return os_error_set(&p->error, "mkdir", cgroup);
	if (bounded && !bounds_begin(p->controllers, p->spawn, fd, p->join, &p->error)) {
		close(fd);
		return false;
	}
	if (cgroup_takes_clones(fd)) {
		p->cgroup_fd = fd;
		return true;
	}
	p->join[CONTROLLERS] = openat(fd, "cgroup.procs", O_WRONLY | O_CLOEXEC);
	close(fd);
	return p->join[CONTROLLERS] >= 0 || os_error_set(&p->error, "open cgroup.procs in", cgroup);
}

/* The data directory's part of the path `data/spool/attempt/out`. */
static size_t data_len(const char *out)
{
	size_t len = strlen(out);

	for (uint32_t i = 0; i < 3; i++)
		while (len > 0 && out[--len] != '/')
			;
	return len;
}

/* Whoever owns what is beneath us must get there: by name, for nothing can be listed. What lies above the data directory is not
 * ours to open. */
static void open_way(const char *directory, size_t data)
{
	char path[KEEPER_TEXT_MAX];
	struct stat st;
	char *end;

	snprintf(path, sizeof(path), "%s", directory);
	while ((end = strrchr(path, '/')) != NULL && end != path && (size_t)(end - path) >= data) {
		*end = '\0';
		if (stat(path, &st) == 0 && !(st.st_mode & S_IXOTH))
			(void)!chmod(path, (st.st_mode & 07777) | S_IXOTH);
	}
}

static bool make_one(const char *path, struct os_error *error)
{
	return mkdir(path, 0700) == 0 || errno == EEXIST || os_error_set(error, "mkdir", path);
}

/* The directory that `path` is to be in; and what that is in, where somebody removed the whole spool. Its agent may write there,
 * too, but nobody waits for that. */
static bool make_parent(const char *path, bool stock, struct os_error *error)
{
	char parent[KEEPER_TEXT_MAX];
	const char *last = strrchr(path, '/');

	must(last != NULL);
	must((size_t)(last - path) < sizeof(parent));
	memcpy(parent, path, (size_t)(last - path));
	parent[last - path] = '\0';
	if ((stock && stock_take(parent)) || make_one(parent, error))
		return true;
	char *above = errno == ENOENT ? strrchr(parent, '/') : NULL;
	if (above == NULL)
		return false;
	*above = '\0';
	bool made = make_one(parent, error);
	*above = '/';
	return made && make_one(parent, error);
}

/* `mode`: what anybody may do in it. */
static bool is_his(const char *directory, uid_t uid, mode_t *mode)
{
	struct stat st;

	if (lstat(directory, &st) != 0 || !S_ISDIR(st.st_mode) || st.st_uid != uid)
		return false;
	*mode = st.st_mode & 07777;
	return true;
}

/* Where a step goes on, and somebody removed it: in an empty one it would do what nobody asked for. */
static bool is_missing(const struct spawn *s)
{
	struct stat st;

	return s->goes_on && lstat(s->directory, &st) != 0 && errno == ENOENT;
}

/* One that is used again stays only with its user: another's rights in it are not to be known. */
static bool make_directory(struct plan *p)
{
	const struct spawn *s = p->spawn;
	mode_t mode;

	if (!s->fresh)
		return true;
	if (!p->changes && is_his(s->directory, p->user.uid, &mode) && mode == 0700)
		return true;
	if (!make_parent(s->directory, false, &p->error))
		return false;
	if (p->changes)
		open_way(s->directory, data_len(s->out));
	if (mkdir(s->directory, 0700) < 0) {
		if (errno != EEXIST)
			return os_error_set(&p->error, "mkdir", s->directory);
		if (is_his(s->directory, p->user.uid, &mode)) /* revoke what it granted others */
			return chmod(s->directory, 0700) == 0 ||
			       os_error_set(&p->error, "chmod", s->directory);
		if (rmdir(s->directory) < 0 || mkdir(s->directory, 0700) < 0)
			return os_error_set(&p->error, "recreate", s->directory);
	}
	return (!p->changes && p->user.uid == file_owner()) ||
	       chown(s->directory, p->user.uid, p->user.gid) == 0 ||
	       os_error_set(&p->error, "chown", s->directory);
}

static bool prepare(struct plan *p)
{
	find_candidates(p);
	if (!fill_environment(p) || !make_parent(p->spawn->out, true, &p->error) ||
	    !make_directory(p))
		return false;
	if (!pump_open(&p->pump, (const char *const[]){p->spawn->out, p->spawn->err}, p->user.uid,
		       p->write_fd))
		return os_error_set(&p->error, "create output pipes", "");
	return make_secrets(p) && make_groups(p);
}

static void release(const struct plan *p)
{
	int kept = errno;

	for (uint32_t i = 0; i < STREAMS; i++)
		if (p->write_fd[i] >= 0)
			close(p->write_fd[i]);
	if (p->cgroup_fd >= 0)
		close(p->cgroup_fd);
	for (uint32_t i = 0; i < CONTROLLERS + 1; i++)
		if (p->join[i] >= 0)
			close(p->join[i]);
	for (uint32_t i = 0; i < p->secrets; i++)
		close(p->secret[i]);
	errno = kept;
}

/* So that whoever reads the output sees it, too. */
static void tell_user(const struct plan *p, int errnum)
{
	char line[512];
	int len =
		snprintf(line, sizeof(line), "witan: %.200s: %s\n",
			 p->said->at == AT_ITS_DIRECTORY ? p->spawn->directory : p->spawn->argv[0],
			 strerror(errnum));

	if (len > 0 && write(p->write_fd[STREAM_ERR], line, (size_t)len) < 0)
		return; /* the reason is in the report, too */
}

static struct launched failed(enum err err, int errnum)
{
	return (struct launched){.err = err, .errnum = errnum};
}

static struct launched call_failed(enum err err, int errnum, const char *call, const char *path)
{
	struct launched result = failed(err, errnum);

	errno = errnum;
	os_error_set(&result.error, call, path);
	return result;
}

/* The alarm ended it, before it had called exec or a moment after that. vfork returns when its memory is gone, and that is some time
 * before it can be waited for: it is looked for. */
static bool is_late(pid_t pid, uint64_t by_us)
{
	siginfo_t info = {0};

	for (int i = 0; i < DYING_MS && clock_now_us() >= by_us; i++) {
		if (waitid(P_PID, (id_t)pid, &info, WEXITED | WNOHANG | WNOWAIT) == 0 &&
		    info.si_pid == pid)
			return info.si_code == CLD_KILLED && info.si_status == SIGKILL;
		poll(NULL, 0, 1);
	}
	return false;
}

static struct launched start(struct plan *p)
{
	const uint64_t most_us = clock_now_us() + START_MAX_US;

	p->by_us = p->spawn->by_us < most_us ? p->spawn->by_us : most_us;
	pid_t pid = p->cgroup_fd >= 0 ? start_in_cgroup(p) : start_vfork(p);
	const int errnum = p->said->errnum;
	int status;

	if (pid < 0)
		return p->cgroup_fd >= 0 ? call_failed(ERR_IO, errno, "clone3", p->spawn->cgroup)
					 : call_failed(ERR_IO, errno, "vfork", "");
	if (errnum == 0 && !is_late(pid, p->by_us))
		return (struct launched){.pid = pid};
	if (waitpid(pid, &status, 0) != pid)
		return call_failed(ERR_IO, errno, "waitpid", "");
	if (errnum == 0)
		return call_failed(ERR_IO, ETIMEDOUT, "execve", p->spawn->argv[0]);
	tell_user(p, errnum);
	const enum err exec_err = errnum == ENOENT ? ERR_NOT_FOUND : ERR_DENIED;
	return call_failed(p->said->at == AT_ITS_PROGRAM ? exec_err : ERR_IO, errnum, p->said->call,
			   p->said->path);
}

struct launched launch(struct plan *p)
{
	struct launched result = start(p);

	release(p);
	result.pump = p->pump;
	if (result.err != OK)
		pump_close(&result.pump);
	return result;
}

static bool is_usual(const struct launcher *l, const char *user)
{
	return user[0] == '\0' || strcmp(user, l->usual.name) == 0;
}

bool launch_knows(const struct launcher *l, const struct plan *p, const char *user)
{
	return is_usual(l, user) || strcmp(user, p->asked) == 0;
}

void launch_ask(struct plan *p, const char *user)
{
	snprintf(p->asked, sizeof(p->asked), "%s", user);
}

void launch_look_up(struct plan *p)
{
	p->unfound = user_find(p->asked, &p->found);
}

/* NULL: it can not run as the user it names; and there may be one the next time. */
static const struct user *user_of(const struct launcher *l, const char *user, struct plan *p)
{
	if (is_usual(l, user))
		return &l->usual;
	must(launch_knows(l, p, user));
	if (p->unfound == NULL)
		return &p->found;
	p->asked[0] = '\0';
	return NULL;
}

bool launch_prepare(struct launcher *l, const struct spawn *spawn, struct plan *p,
		    struct launched *out)
{
	const struct user *user = user_of(l, spawn->user, p);

	must(spawn->argv[0] != NULL);
	if (user == NULL && p->unfound == unanswered) {
		*out = failed(ERR_IO, ETIMEDOUT);
		return false;
	}
	if (user == NULL || is_missing(spawn)) {
		*out = user == NULL ? failed(ERR_DENIED, EPERM) : failed(ERR_IO, ENOENT);
		out->why = user == NULL ? p->unfound : KEEPER_WHY_DIRECTORY;
		return false;
	}
	*p->said = (struct said){0};
	p->spawn = spawn;
	p->controllers = l->controllers;
	p->user = *user;
	p->null_fd = l->null_fd;
	p->pump = (struct pump){.from = {-1, -1}, .to = {-1, -1}, .stop = -1};
	p->write_fd[STREAM_OUT] = p->write_fd[STREAM_ERR] = -1;
	p->cgroup_fd = -1;
	for (uint32_t i = 0; i < CONTROLLERS + 1; i++)
		p->join[i] = -1;
	p->secrets = 0;
	p->changes = user->uid != geteuid();
	p->keeper = l->self;
	p->files = l->files;
	if (prepare(p))
		return true;
	*out = failed(ERR_IO, errno);
	out->error = p->error;
	release(p);
	pump_close(&p->pump);
	return false;
}
