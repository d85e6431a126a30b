/* Turns a launch order into a running process: checks, account, workdir, environment and exec. */
#pragma once

#include <sys/socket.h>

#include "sched/worker/launcher/os/workdirs.h"
#include "sched/worker/launcher/used_tickets.h"
#include "sched/worker/spawn/exec.h"

/* What a fresh packer needs to know of a job with download paths. */
struct packable_job {
	struct buffer order; /* it may hold secrets; empty if there is no such job */
	uint64_t admitted_s; /* wall clock: when its ticket was checked */
	bool is_running;
	struct status_reader status;
	int mark_fd; /* UPGRADE_FROM(0.6.0): its standard output, or -1; see sched/worker/os/end_mark.h */
	bool is_packer;
	bool shares_workdir;
	char directory[KEEPER_TEXT_MAX];
};

/* What the launches on one connection share. */
struct job_starter {
	struct launcher_settings settings;
	struct workdirs workdirs;
	pid_t keeper_pid;
	int used_fd;
	struct used_tickets *used; /* a mapping of used_fd; NULL until job_starter_prepare() */
	struct launch_plan *plan;
	char cached_account[NAME_MAX_LEN + 1]; /* the name behind plan->user; or "" */
	uint64_t cached_until_us;
	/* The job that is running. The caller zeroes `leader` when that process is reaped. */
	pid_t leader;
	struct attempt attempt;
	struct packable_job packable;
};

void job_starter_init(struct job_starter *s, const char *config_path, const struct ucred *keeper);
/* Bring the settings and files up to date. On failure, fills `refusal`. */
bool job_starter_prepare(struct job_starter *s, struct launcher_reply *refusal);
/* After job_starter_prepare(). Returns NULL, or else why the ticket may not be used. */
const char *job_starter_use_ticket(const struct job_starter *s, const struct launch_ticket *ticket);
/* Returns LAUNCHER_STARTED, LAUNCHER_REFUSED or LAUNCHER_FAILED. Borrows `fds`, which have no
 * LAUNCHER_FD_REPLY. No job may be running. */
struct launcher_reply job_start(struct job_starter *s, const struct launcher_request *request,
				const int fds[LAUNCHER_FD_COUNT]);
/* The job has ended. If its result files are not saved, keep them, and say so in `exit`. */
void job_keep_unsaved_files(struct job_starter *s, struct launcher_reply *exit);
/* Clean up after a job that still awaits its packer, if there is one. */
void job_give_up_packer(struct job_starter *s);
/* After that, start a fresh packer with the job's account. Returns like job_start(). */
struct launcher_reply job_start_packer(struct job_starter *s, const int fds[LAUNCHER_FD_COUNT]);
/* Add a session's helper to the running job, without waiting for it. The reply goes to
 * LAUNCHER_FD_REPLY, since the keeper expects only the job's exit on the connection. */
void job_join(struct job_starter *s, const struct launcher_request *request,
	      const int fds[LAUNCHER_FD_COUNT]);
