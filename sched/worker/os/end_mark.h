/* UPGRADE_FROM(0.6.0): its keeper and its launcher give a supervisor no status descriptor, and read
 * mode bits of the job's standard output instead. Delete this file, and `is_attached` in
 * supervisor_status.c, which is its only user. */
#pragma once

#include <sys/stat.h>
#include <unistd.h>

#include "sched/worker/os/supervisor_status.h"

#define END_MARK_COMMAND_ENDED S_ISVTX
#define END_MARKS_OF_FAULTS    (S_IXGRP | S_IXOTH)
#define END_MARKS_OF_PACKING   (S_IXUSR | S_ISUID)

static const mode_t end_mark_of_fault[] = {[START_FAULT_DAMAGED_FILES] = S_IXGRP,
					   [START_FAULT_NO_ROOM] = S_IXOTH,
					   [START_FAULT_SETUP] = END_MARKS_OF_FAULTS};
static const mode_t end_mark_of_packing[] = {
	[PACKING_DUE] = S_IXUSR, [PACKING_FAILED] = S_ISUID, [PACKING_DONE] = END_MARKS_OF_PACKING};

static inline void end_marks_change(mode_t cleared, mode_t set)
{
	struct stat st;

	if (fstat(STDOUT_FILENO, &st) == 0 && S_ISFIFO(st.st_mode))
		(void)fchmod(STDOUT_FILENO, (st.st_mode & ALLPERMS & ~cleared) | set);
}

static inline void end_mark_set_progress(enum command_progress progress)
{
	if (progress == COMMAND_ENDED)
		end_marks_change(0, END_MARK_COMMAND_ENDED);
}

static inline void end_mark_set_fault(enum start_fault fault)
{
	end_marks_change(0, end_mark_of_fault[fault]);
}

static inline void end_mark_set_packing(enum packing_state packing)
{
	end_marks_change(END_MARKS_OF_PACKING, end_mark_of_packing[packing]);
}

static inline struct supervisor_status end_marks_read(int pipe_fd)
{
	struct supervisor_status status = {0};
	struct stat st;

	if (fstat(pipe_fd, &st) != 0)
		return status;
	if (st.st_mode & END_MARK_COMMAND_ENDED)
		status.progress = COMMAND_ENDED;
	for (enum start_fault fault = 0; fault <= START_FAULT_SETUP; fault++)
		if ((st.st_mode & END_MARKS_OF_FAULTS) == end_mark_of_fault[fault])
			status.fault = fault;
	for (enum packing_state packing = 0; packing <= PACKING_DONE; packing++)
		if ((st.st_mode & END_MARKS_OF_PACKING) == end_mark_of_packing[packing])
			status.packing = packing;
	return status;
}
