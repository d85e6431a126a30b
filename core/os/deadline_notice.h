/* How the keeper tells a job's supervisors that the job's timeout has changed: it holds a read lock on
 * the pipe that is the job's standard output, and the lock's range holds the two values. Every job has
 * that pipe, whichever account and namespaces it has. Nothing reports a change, so a reader looks every
 * DEADLINE_POLL_MS, and before it acts.
 *
 * A job can imitate or prevent the notice with a lock of its own. That affects only its own warning and
 * messages: the keeper never waits for the lock, and never reads a deadline from it. */
#pragma once

#include <fcntl.h>
#include <stdbool.h>
#include <stdint.h>

#define DEADLINE_POLL_MS 1000

/* Both are below 2^62. */
struct deadline_notice {
	uint64_t deadline_ms;      /* CLOCK_BOOTTIME */
	uint64_t first_timeout_ms; /* with which the job was assigned; 0: none */
};

/* Replaces the previous notice. Sets errno on failure. */
static inline bool deadline_notice_post(int read_fd, struct deadline_notice notice)
{
	struct flock everything = {.l_type = F_UNLCK};
	struct flock lock = {.l_type = F_RDLCK,
			     .l_start = (off_t)notice.deadline_ms,
			     .l_len = (off_t)notice.first_timeout_ms};

	return fcntl(read_fd, F_OFD_SETLK, &everything) == 0 &&
	       fcntl(read_fd, F_OFD_SETLK, &lock) == 0;
}

/* Leaves `out` as it is if there is no notice. */
static inline bool deadline_notice_read(int write_fd, struct deadline_notice *out)
{
	struct flock lock = {.l_type = F_WRLCK};

	if (fcntl(write_fd, F_OFD_GETLK, &lock) != 0 || lock.l_type != F_RDLCK)
		return false;
	*out = (struct deadline_notice){(uint64_t)lock.l_start, (uint64_t)lock.l_len};
	return true;
}
