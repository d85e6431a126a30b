/* Each read has its own thread, because the kernel offers no timeout for it. */
#include "sched/worker/os/procfs_timed.h"

#include <pthread.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/queue.h>

#include "core/base/must.h"
#include "core/os/clock.h"
#include "core/os/fd.h"

#define WAIT_US           UINT64_C(500000)
#define THREAD_STACK_SIZE (256u << 10)
/* While this many reads are blocked, no other starts. */
#define BLOCKED_MAX 256u

struct reading {
	LIST_ENTRY(reading) link;
	pthread_t thread;
	int32_t pid;
	char path[64];
	size_t size, len;
	char text[];
};

static LIST_HEAD(, reading) blocked;
static pthread_mutex_t blocked_lock = PTHREAD_MUTEX_INITIALIZER;

static void *run_reading(void *argument)
{
	struct reading *reading = argument;
	const ssize_t len = read_file_start(reading->path, reading->text, reading->size);

	reading->len = len > 0 ? (size_t)len : 0;
	return NULL;
}

/* Also frees the blocked reads that have ended since. */
static bool may_read(int32_t pid)
{
	bool is_blocked = false;
	uint32_t count = 0;

	pthread_mutex_lock(&blocked_lock);
	for (struct reading *reading = LIST_FIRST(&blocked), *next; reading != NULL;
	     reading = next) {
		next = LIST_NEXT(reading, link);
		if (pthread_tryjoin_np(reading->thread, NULL) == 0) {
			LIST_REMOVE(reading, link);
			free(reading);
		} else {
			is_blocked |= reading->pid == pid;
			count++;
		}
	}
	pthread_mutex_unlock(&blocked_lock);
	return !is_blocked && count < BLOCKED_MAX;
}

/* Returns false if the read is still blocked. A process that cannot start a thread reads without one. */
static bool run_in_time(struct reading *reading)
{
	pthread_attr_t attr;

	pthread_attr_init(&attr);
	(void)pthread_attr_setstacksize(&attr, THREAD_STACK_SIZE);
	const bool has_thread = pthread_create(&reading->thread, &attr, run_reading, reading) == 0;

	pthread_attr_destroy(&attr);
	if (!has_thread) {
		run_reading(reading);
		return true;
	}
	const uint64_t until_us = clock_wall_us() + WAIT_US;
	const struct timespec until = {.tv_sec = (time_t)(until_us / 1000000),
				       .tv_nsec = (long)(until_us % 1000000) * 1000};

	return pthread_timedjoin_np(reading->thread, NULL, &until) == 0;
}

size_t procfs_read_timed(int32_t pid, const char *file, char *out, size_t size)
{
	if (!may_read(pid))
		return 0;
	struct reading *reading = must_malloc(sizeof(*reading) + size);

	*reading = (struct reading){.pid = pid, .size = size};
	snprintf(reading->path, sizeof(reading->path), "/proc/%d/%s", (int)pid, file);
	if (!run_in_time(reading)) {
		pthread_mutex_lock(&blocked_lock);
		LIST_INSERT_HEAD(&blocked, reading, link);
		pthread_mutex_unlock(&blocked_lock);
		return 0;
	}
	const size_t len = reading->len;

	memcpy(out, reading->text, len);
	free(reading);
	return len;
}
