/* Writes and checks keeper.lock. */
#include "sched/worker/keeper/os/keeper_lock.h"

#include <errno.h>
#include <fcntl.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "core/base/limits.h"
#include "core/os/fd.h"
#include "sched/shared/proto/messages/keeper_start.h"
#include "sched/worker/os/procfs.h"

#define LOCK_FILE "keeper.lock"
#define PATH_SIZE (KEEPER_TEXT_MAX + 32)
#define WORD_SIZE 48u
#define UNKNOWN   "-"
#define EXIT_LINE "exited\n"

/* One line of words, which are only compared. */
struct record {
	char machine[WORD_SIZE];
	char boot[WORD_SIZE];
	char pid_namespace[WORD_SIZE];
	char inode[WORD_SIZE]; /* of the file, as DEVICE:NUMBER */
	char pid[WORD_SIZE];
	char start_ticks[WORD_SIZE];
	bool has_exited; /* EXIT_LINE follows */
};

static void read_id(const char *path, char out[WORD_SIZE])
{
	(void)read_file_string(path, out, WORD_SIZE);
	out[strspn(out, "0123456789abcdef-")] = '\0';
	if (out[0] == '\0')
		snprintf(out, WORD_SIZE, UNKNOWN);
}

static void format_inode(int fd, char out[WORD_SIZE])
{
	struct stat st;

	if (fstat(fd, &st) == 0)
		snprintf(out, WORD_SIZE, "%llu:%llu", (unsigned long long)st.st_dev,
			 (unsigned long long)st.st_ino);
	else
		snprintf(out, WORD_SIZE, UNKNOWN);
}

static void format_start(const struct procfs_process *process, char out[WORD_SIZE])
{
	snprintf(out, WORD_SIZE, "%llu", (unsigned long long)process->start_ticks);
}

static struct record describe_self(int lock_fd)
{
	AUTO_FD namespace_fd = open("/proc/self/ns/pid", O_RDONLY | O_CLOEXEC);
	struct record record = {.start_ticks = UNKNOWN};
	struct procfs_process process;

	read_id("/etc/machine-id", record.machine);
	read_id("/proc/sys/kernel/random/boot_id", record.boot);
	format_inode(namespace_fd, record.pid_namespace);
	format_inode(lock_fd, record.inode);
	snprintf(record.pid, sizeof(record.pid), "%d", (int)getpid());
	if (procfs_read_process(getpid(), &process))
		format_start(&process, record.start_ticks);
	return record;
}

/* --- The keeper's side --- */

/* Unlike flock(), this lock is not inherited by children. */
static int open_locked(const char *path)
{
	const struct flock lock = {.l_type = F_WRLCK};
	const int fd = open(path, O_RDWR | O_CREAT | O_CLOEXEC | O_NOFOLLOW, 0600);

	if (fd < 0 || fcntl(fd, F_SETLK, &lock) == 0)
		return fd;
	fd_close(fd);
	return -1;
}

/* In place, so that it also works on a full disk. */
static bool write_record(int fd)
{
	const struct record record = describe_self(fd);
	char text[sizeof(record) + 1];
	const int len =
		snprintf(text, sizeof(text), "%s %s %s %s %s %s\n", record.machine, record.boot,
			 record.pid_namespace, record.inode, record.pid, record.start_ticks);

	return fd_write_all(fd, bytes_of(text, (size_t)len)) && ftruncate(fd, len) == 0;
}

int keeper_lock_take(const char *data_dir)
{
	char path[PATH_SIZE];

	snprintf(path, sizeof(path), "%s/" LOCK_FILE, data_dir);
	int fd = open_locked(path);

	/* A replaced keeper may still hold the file, or another user own it. */
	if (fd < 0 && unlink(path) == 0)
		fd = open_locked(path);
	if (fd < 0 || write_record(fd))
		return fd;
	fd_close(fd);
	return -1;
}

bool keeper_lock_release(int fd)
{
	const bool is_recorded = fd_write_all(fd, BYTES(EXIT_LINE));

	fd_close(fd);
	return is_recorded;
}

/* --- The agent's side --- */

/* False for an empty or torn file, which only a crash of the machine or of a new keeper leaves. */
static bool read_record(int fd, struct record *out)
{
	char text[sizeof(*out) + sizeof(EXIT_LINE)];
	const ssize_t len = read(fd, text, sizeof(text) - 1);

	text[len > 0 ? len : 0] = '\0';
	out->has_exited = strstr(text, "\n" EXIT_LINE) != NULL;
	return sscanf(text, "%47s %47s %47s %47s %47s %47s", out->machine, out->boot,
		      out->pid_namespace, out->inode, out->pid, out->start_ticks) == 6;
}

static bool is_same(const char *recorded, const char *own)
{
	return strcmp(recorded, UNKNOWN) != 0 && strcmp(recorded, own) == 0;
}

static int32_t parse_pid(const char *text)
{
	const long pid = strtol(text, NULL, 10);

	return pid > 0 && pid <= INT32_MAX ? (int32_t)pid : 0;
}

/* /proc may hide a process that exists. */
static bool process_has_exited(int32_t pid, const char *start_ticks)
{
	struct procfs_process process;
	char actual[WORD_SIZE];

	if (kill(pid, 0) != 0 && errno == ESRCH)
		return true;
	if (!procfs_read_process(pid, &process))
		return false;
	format_start(&process, actual);
	return process.is_zombie ||
	       (strcmp(start_ticks, UNKNOWN) != 0 && strcmp(start_ticks, actual) != 0);
}

static bool report_running(int32_t pid, char problem[SELF_TEST_DETAIL_MAX])
{
	snprintf(problem, SELF_TEST_DETAIL_MAX,
		 "its keeper (pid %d) still runs, but not on this data directory's socket. Its "
		 "jobs are held as on a lost worker; to end them now, stop that process",
		 (int)pid);
	return false;
}

static bool report_unobservable(char problem[SELF_TEST_DETAIL_MAX])
{
	snprintf(problem, SELF_TEST_DETAIL_MAX,
		 "its keeper may still run on another machine or in another container. Its jobs "
		 "are held as on a lost worker; if they have ended, delete " LOCK_FILE
		 " in the data directory");
	return false;
}

/* An outdated keeper may have only a pid file, which it removes when it exits. */
static bool check_pid_file(const char *data_dir, char problem[SELF_TEST_DETAIL_MAX])
{
	char path[PATH_SIZE], text[WORD_SIZE];

	snprintf(path, sizeof(path), "%s/" KEEPER_SOCKET ".pid", data_dir);
	(void)read_file_string(path, text, sizeof(text));
	const int32_t pid = parse_pid(text);

	if (pid == 0 || kill(pid, 0) != 0 || process_has_exited(pid, UNKNOWN))
		return true; /* a keeper has its agent's user, so EPERM is another process */
	procfs_read_text(pid, "comm", text, sizeof(text));
	if (text[0] != '\0' && strcmp(text, "witan-keeper\n") != 0)
		return true;
	return report_running(pid, problem);
}

/* Device numbers can change with a boot, so only the inode's number tells the file from a copy.
 * Machines that were cloned from one image often have the same id. */
static bool check_other_boot(const struct record *keeper, const struct record *own,
			     char problem[SELF_TEST_DETAIL_MAX])
{
	const char *recorded = strchr(keeper->inode, ':');
	const char *actual = strchr(own->inode, ':');

	if (recorded == NULL || actual == NULL || strcmp(recorded, actual) != 0)
		return report_unobservable(problem);
	return keeper->has_exited || is_same(keeper->machine, own->machine) ||
	       report_unobservable(problem);
}

static bool check_original(int fd, char problem[SELF_TEST_DETAIL_MAX])
{
	struct flock lock = {.l_type = F_RDLCK}; /* a backup's read lock is not a keeper */

	if (fcntl(fd, F_GETLK, &lock) != 0)
		return report_unobservable(problem);
	if (lock.l_type == F_UNLCK)
		return true;
	if (lock.l_pid <= 0) /* it is in another PID namespace */
		return report_unobservable(problem);
	kill(lock.l_pid, SIGUSR1);
	return report_running(lock.l_pid, problem);
}

static bool check_copy(const struct record *keeper, const struct record *own,
		       char problem[SELF_TEST_DETAIL_MAX])
{
	const int32_t pid = parse_pid(keeper->pid);

	if (pid == 0 || !is_same(keeper->pid_namespace, own->pid_namespace))
		return report_unobservable(problem);
	return process_has_exited(pid, keeper->start_ticks) || report_running(pid, problem);
}

bool keeper_lock_proves_exit(const char *data_dir, char problem[SELF_TEST_DETAIL_MAX])
{
	char path[PATH_SIZE];
	struct record keeper;

	snprintf(path, sizeof(path), "%s/" LOCK_FILE, data_dir);
	AUTO_FD fd = open(path, O_RDONLY | O_CLOEXEC | O_NOFOLLOW | O_NONBLOCK);

	if (fd < 0 && errno != ENOENT) {
		snprintf(problem, SELF_TEST_DETAIL_MAX,
			 "cannot read " LOCK_FILE " in the data directory: %s. Its jobs are held "
			 "as on a lost worker",
			 strerror(errno));
		return false;
	}
	if (fd < 0 || !read_record(fd, &keeper))
		return check_pid_file(data_dir, problem);
	const struct record own = describe_self(fd);

	/* The lock decides even then: in a container, the agent may see the host's boot id. */
	if (!is_same(keeper.boot, own.boot))
		return check_other_boot(&keeper, &own, problem) && check_original(fd, problem);
	if (is_same(keeper.inode, own.inode))
		return check_original(fd, problem);
	return check_copy(&keeper, &own, problem);
}
