/* How the keeper tells a job's supervisor that the job's timeout has changed, and when that supervisor
 * then sends the job's warning.
 *
 * The notice is in shared memory, which is sealed so that only the keeper's mapping can write. The
 * supervisor maps it and closes the descriptor before it starts the command. Nothing reports a change,
 * so the supervisor looks every DEADLINE_POLL_MS, and before it acts. */
#pragma once

#include <fcntl.h>
#include <stdint.h>
#include <sys/mman.h>
#include <unistd.h>

#include "core/base/minmax.h"
#include "core/os/fd.h"
#include "core/os/linux_compat.h"

/* The supervisor's descriptor. */
#define DEADLINE_NOTICE_FD    29
#define DEADLINE_NOTICE_SEALS (F_SEAL_SEAL | F_SEAL_SHRINK | F_SEAL_GROW | F_SEAL_FUTURE_WRITE)
#define DEADLINE_POLL_MS      1000

/* The layout is fixed, because a keeper outlasts an upgrade. */
struct deadline_notice {
	_Atomic uint64_t deadline_ms;      /* CLOCK_BOOTTIME; 0: it has not changed */
	_Atomic uint64_t first_timeout_ms; /* with which the job was assigned; 0: none */
};

/* --- The keeper --- */

static inline void deadline_notice_close(struct deadline_notice *notice)
{
	if (notice != NULL)
		munmap(notice, sizeof(*notice));
}

/* `fd` is an empty memfd that allows sealing. Returns NULL, with errno set, on failure. */
static inline struct deadline_notice *deadline_notice_create(int fd)
{
	if (ftruncate(fd, sizeof(struct deadline_notice)) != 0)
		return NULL;
	struct deadline_notice *notice =
		mmap(NULL, sizeof(*notice), PROT_READ | PROT_WRITE, MAP_SHARED, fd, 0);

	if (notice == MAP_FAILED)
		return NULL;
	if (fcntl(fd, F_ADD_SEALS, DEADLINE_NOTICE_SEALS) == 0)
		return notice;
	deadline_notice_close(notice);
	return NULL;
}

/* A reader that sees a deadline also sees the first timeout. */
static inline void deadline_notice_post(struct deadline_notice *notice, uint64_t deadline_ms,
					uint64_t first_timeout_ms)
{
	notice->first_timeout_ms = first_timeout_ms;
	notice->deadline_ms = deadline_ms;
}

/* --- The launcher and the supervisors --- */

static inline bool deadline_notice_is_at(int fd)
{
	const int seals = fcntl(fd, F_GET_SEALS);

	return seals >= 0 && (seals & DEADLINE_NOTICE_SEALS) == DEADLINE_NOTICE_SEALS &&
	       lseek(fd, 0, SEEK_END) >= (off_t)sizeof(struct deadline_notice);
}

/* Maps the notice for the rest of the process, and closes `fd`. If `fd` is no notice, it stays open,
 * and the result never has a deadline. */
static inline const struct deadline_notice *deadline_notice_take(int fd)
{
	static const struct deadline_notice unchanged;

	if (!deadline_notice_is_at(fd))
		return &unchanged;
	const struct deadline_notice *notice =
		mmap(NULL, sizeof(*notice), PROT_READ, MAP_SHARED, fd, 0);

	fd_close(fd);
	return notice != MAP_FAILED ? notice : &unchanged;
}

/* Whether to send the warning now. `warned_ms` is when the last one was sent, or 0. A job is warned
 * again if an extension has moved `due_ms` beyond that. */
static inline bool deadline_warning_take(uint64_t due_ms, uint64_t now_ms, uint64_t *warned_ms)
{
	if (now_ms < due_ms || *warned_ms >= due_ms)
		return false;
	*warned_ms = now_ms;
	return true;
}

/* The timeout for poll(). */
static inline int deadline_warning_wait_ms(uint64_t due_ms, uint64_t now_ms)
{
	return now_ms < due_ms ? (int)min_u64(due_ms - now_ms, DEADLINE_POLL_MS) : DEADLINE_POLL_MS;
}
