/* How a job's supervisor tells the keeper that the command has ended by itself: it sets the sticky bit
 * of its standard output. Every job has that pipe, whichever account and parent it has, inotify
 * reports the change, and the bit outlasts the supervisor's exit, which can be slow. */
#pragma once

#include <stdbool.h>
#include <sys/stat.h>

static inline void end_mark_set(int pipe_fd)
{
	struct stat st;

	if (fstat(pipe_fd, &st) == 0 && S_ISFIFO(st.st_mode))
		(void)fchmod(pipe_fd, (st.st_mode & ACCESSPERMS) | S_ISVTX);
}

static inline bool end_mark_is_set(int pipe_fd)
{
	struct stat st;

	return fstat(pipe_fd, &st) == 0 && (st.st_mode & S_ISVTX);
}
