/* Writes and reads the links. */
#include "sched/worker/image/joins.h"

#include <poll.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/file.h>
#include <sys/syscall.h>
#include <unistd.h>

#include "core/os/directory.h"
#include "core/os/linux_compat.h"
#include "sched/worker/report/report.h"

#define PID_LINK       "pid"
#define DIRECTORY_LINK "directory"
#define IMAGE_LINK     "image"

#define JOIN_POLL_MS   50
#define JOIN_NOTICE_MS 2000

static const char *variable(const char *name)
{
	const char *value = getenv(name);

	return value ? value : "";
}

struct container_name {
	char s[96];
};

static struct container_name container_name(void)
{
	struct container_name name;

	if (getenv("WITAN_JOB"))
		snprintf(name.s, sizeof(name.s), "%.40s.%.12s.%.12s", variable("WITAN_JOB"),
			 variable("WITAN_STEP"), variable("WITAN_ATTEMPT"));
	else
		snprintf(name.s, sizeof(name.s), "%d", (int)getpid());
	return name;
}

bool joins_open_scratch(const struct cache *cache, struct scratch *out)
{
	return scratch_open(cache, container_name().s, true, out);
}

bool joins_accept(const struct scratch *scratch, const char *directory, struct cache_key key)
{
	char pid[16];

	snprintf(pid, sizeof(pid), "%d", (int)getpid());
	if (symlinkat(directory, scratch->fd, DIRECTORY_LINK) != 0 ||
	    symlinkat(key.s, scratch->fd, IMAGE_LINK) != 0 ||
	    symlinkat(pid, scratch->fd, PID_LINK) != 0)
		return report_errno("create a link in the image cache", "");
	return true;
}

void joins_refuse(const struct scratch *scratch)
{
	(void)unlinkat(scratch->fd, PID_LINK, 0);
}

/* A pidfd of the container's process, or -1. */
static int open_container_process(int root_fd, char directory[PATH_MAX])
{
	char pid[16] = "";

	if (readlinkat(root_fd, PID_LINK, pid, sizeof(pid) - 1) <= 0)
		return -1;
	if (readlinkat(root_fd, DIRECTORY_LINK, directory, PATH_MAX - 1) <= 0)
		return -1;
	const int pid_fd = (int)syscall(SYS_pidfd_open, strtol(pid, NULL, 10), 0);

	/* Without the supervisor's lock, the pid may be another process's by now. */
	if (pid_fd >= 0 && flock(root_fd, LOCK_SH | LOCK_NB) == 0) {
		close(pid_fd);
		return -1;
	}
	return pid_fd;
}

void joins_await(const struct cache *cache, const char *subject, struct join_target *out)
{
	char name[128];

	snprintf(name, sizeof(name), SCRATCH_PREFIX "%s", container_name().s);
	for (uint64_t waited_ms = 0;; waited_ms += JOIN_POLL_MS) {
		const int root_fd = directory_open(cache->fd, name);

		if (root_fd >= 0) {
			*out = (struct join_target){0};
			out->pid_fd = open_container_process(root_fd, out->directory);
			(void)!readlinkat(root_fd, IMAGE_LINK, out->key.s, sizeof(out->key.s) - 1);
			close(root_fd);
			if (out->pid_fd >= 0)
				return;
		}
		if (waited_ms == JOIN_NOTICE_MS)
			report("waiting for the job's %s", subject);
		(void)poll(NULL, 0, JOIN_POLL_MS);
	}
}
