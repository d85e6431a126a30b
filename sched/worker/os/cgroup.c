/* Creation, reuse and killing of slot cgroups. */
#include "sched/worker/os/cgroup.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <linux/magic.h>
#include <poll.h>
#include <signal.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/vfs.h>
#include <unistd.h>

#include "core/base/limits.h"
#include "core/base/minmax.h"
#include "core/base/must.h"
#include "core/os/fd.h"
#include "sched/worker/os/file_owner.h"

#define MODE_USABLE 0755
#define MODE_STALE  0700
/* Passes over cgroup.procs on v1. Bounds the race with a fork bomb. */
#define KILL_ROUNDS 10000
#define BUSY_TRIES  50 /* 1 ms apart; killed processes usually exit within 2 ms */

static bool is_stale(const char *path)
{
	struct stat st;

	return stat(path, &st) == 0 && (st.st_mode & 0777) == MODE_STALE;
}

static int remove_stale(const char *path)
{
	for (int i = 0; i < BUSY_TRIES; i++) {
		if (rmdir(path) == 0 || errno == ENOENT)
			return 0;
		if (errno != EBUSY)
			return -1;
		poll(NULL, 0, 1);
	}
	errno = EBUSY;
	return -1;
}

int cgroup_create(const char *path)
{
	const uid_t owner = file_owner_set(geteuid());
	int result = mkdir(path, MODE_USABLE);

	file_owner_set(owner);
	return result;
}

/* The usual case: the slot's previous attempt has left its cgroup as it was. Otherwise -1. */
static int open_if_usable(const char *path)
{
	const int fd = open(path, O_DIRECTORY | O_RDONLY | O_CLOEXEC);
	struct stat st;

	if (fd >= 0 && fstat(fd, &st) == 0 && (st.st_mode & 0777) == MODE_USABLE &&
	    st.st_uid == geteuid())
		return fd;
	fd_close(fd);
	return -1;
}

int cgroup_open(const char *path)
{
	must(path[0] != '\0');
	const int fd = open_if_usable(path);

	if (fd >= 0)
		return fd;
	if (is_stale(path) && remove_stale(path) < 0)
		return -1;
	if (cgroup_create(path) < 0 && errno != EEXIST)
		return -1;
	/* The mode is the stale mark, so it must not depend on the umask. */
	if (chmod(path, MODE_USABLE) < 0)
		return -1;
	return open(path, O_DIRECTORY | O_RDONLY | O_CLOEXEC);
}

void cgroup_remove_with_slots(const char *path)
{
	DIR *directory = opendir(path);

	if (directory == NULL)
		return;
	for (const struct dirent *entry = readdir(directory); entry != NULL;
	     entry = readdir(directory))
		if (strncmp(entry->d_name, "slot-", 5) == 0)
			unlinkat(dirfd(directory), entry->d_name, AT_REMOVEDIR);
	closedir(directory);
	rmdir(path);
}

bool cgroup_is_v2(int fd)
{
	struct statfs fs;

	return fstatfs(fd, &fs) == 0 && fs.f_type == CGROUP2_SUPER_MAGIC;
}

void cgroup_mark_stale(const char *path)
{
	(void)!chmod(path, MODE_STALE);
}

bool cgroup_write(int cgroup_fd, const char *file, const char *format, ...)
{
	char text[64];
	va_list args;

	va_start(args, format);
	int len = vsnprintf(text, sizeof(text), format, args);
	va_end(args);
	AUTO_FD fd = openat(cgroup_fd, file, O_WRONLY | O_APPEND | O_CLOEXEC);
	if (fd < 0)
		return false;
	return write(fd, text, (size_t)len) == len;
}

bool cgroup_read(const char *cgroup, const char *file, char *out, size_t size)
{
	char path[KEEPER_TEXT_MAX + 32];

	snprintf(path, sizeof(path), "%s/%s", cgroup, file);
	return read_file_string(path, out, size);
}

/* The value of `key` in a file of `KEY VALUE` lines, or `otherwise`. */
uint64_t cgroup_find_value(const char *text, const char *key, uint64_t otherwise)
{
	const size_t len = strlen(key);

	for (const char *line = text; *line != '\0'; line += strspn(line, "\n")) {
		if (strncmp(line, key, len) == 0 && line[len] == ' ')
			return strtoull(line + len, NULL, 10);
		line += strcspn(line, "\n");
	}
	return otherwise;
}

uint64_t cgroup_cpu_us(const char *path)
{
	char text[128] = "";

	if (path[0] != '\0')
		cgroup_read(path, "cpu.stat", text, sizeof(text));
	return cgroup_find_value(text, "usage_usec", CGROUP_NO_USAGE);
}

uint64_t cgroup_memory_shared(const char *path)
{
	char text[1024];

	cgroup_read(path, "memory.stat", text, sizeof(text));
	return cgroup_find_value(text, "shmem", 0);
}

uint64_t cgroup_memory_unreclaimable(const char *path)
{
	char text[4096], v2_swap[32];

	cgroup_read(path, "memory.stat", text, sizeof(text));
	cgroup_read(path, "memory.swap.current", v2_swap, sizeof(v2_swap));
	const uint64_t v1_anonymous = cgroup_find_value(text, "rss", 0);
	const uint64_t swap = cgroup_find_value(text, "swap", strtoull(v2_swap, NULL, 10));
	const uint64_t also_resident = min_u64(cgroup_find_value(text, "swapcached", 0), swap);

	return cgroup_find_value(text, "anon", v1_anonymous) + cgroup_find_value(text, "shmem", 0) +
	       swap - also_resident;
}

uint64_t cgroup_count_oom_kills(const char *path)
{
	char text[512] = "";

	if (path[0] != '\0' && !cgroup_read(path, "memory.events", text, sizeof(text)))
		cgroup_read(path, "memory.oom_control", text, sizeof(text));
	return cgroup_find_value(text, "oom_kill", OOM_KILLS_UNKNOWN);
}

/* Without cgroup.kill: kill members until none is left. The next pass catches concurrent forks. */
static void kill_members(const char *cgroup)
{
	char text[4096];

	for (int i = 0; i < KILL_ROUNDS; i++) {
		bool killed_any = false;

		if (!cgroup_read(cgroup, "cgroup.procs", text, sizeof(text)))
			return;
		for (char *cursor = text, *end; *cursor != '\0'; cursor = end + strspn(end, "\n")) {
			long pid = strtol(cursor, &end, 10);

			if (end == cursor || (*end != '\n' && *end != '\0'))
				break;
			/* without a newline the pid may be truncated */
			if (*end == '\n' && pid > 1)
				killed_any = kill((pid_t)pid, SIGKILL) == 0 || killed_any;
		}
		if (!killed_any)
			return;
	}
}

bool cgroup_is_populated(const char *cgroup)
{
	char text[256];

	return cgroup[0] != '\0' && cgroup_read(cgroup, "cgroup.events", text, sizeof(text)) &&
	       cgroup_find_value(text, "populated", 0) != 0;
}

void cgroup_kill(const char *cgroup)
{
	char path[KEEPER_TEXT_MAX + 16], text[256];

	if (cgroup[0] == '\0')
		return;
	if (!cgroup_read(cgroup, "cgroup.events", text, sizeof(text))) {
		kill_members(cgroup);
		return;
	}
	if (strstr(text, "populated 0") != NULL)
		return;
	snprintf(path, sizeof(path), "%s/cgroup.kill", cgroup);
	AUTO_FD fd = open(path, O_WRONLY | O_CLOEXEC);
	if (fd < 0) {
		kill_members(cgroup);
		return;
	}
	/* Mark first. A mark without a kill only costs a new cgroup, but a kill without a mark
	 * would kill the next attempt. */
	cgroup_mark_stale(cgroup);
	(void)!write(fd, "1", 1); /* fails if the cgroup is gone, with nothing left to kill */
}
