/* Deletes the files of isolated jobs, which the node's user may do only inside the jobs' user
 * namespace.
 *
 * Two kinds of trash collect in the spool: `ATTEMPT/.work.old*` from job_dirs_discard_workdir(), and
 * `.NAME.old`, which the agent has renamed and failed to empty. A child process deletes them, so
 * that a large tree does not hold up the keeper. The agent may release a directory at any time, so
 * the janitor watches the spool for renames.
 *
 * Another child removes the roots of killed containers, whether or not their jobs were isolated. */
#pragma once

#include <stdint.h>
#include <sys/types.h>

#include "core/base/limits.h"
#include "sched/shared/proto/messages/worker_protocol.h"

struct janitor {
	int namespace_fd; /* borrowed; -1: no job is isolated */
	int inotify_fd;   /* borrowed; -1: none */
	int watch;        /* of the spool; -1: none */
	pid_t pid;        /* of the child that deletes; 0: none */
	uint64_t due_us;  /* UINT64_MAX until a job has been isolated here */
	bool has_trash;
	bool is_disk_low; /* for the next sweep */
	char spool[KEEPER_TEXT_MAX + 8];

	pid_t sweep_pid;       /* of `witan-image sweep`; 0: none */
	uint64_t sweep_due_us; /* 0: not due */
	char images[KEEPER_TEXT_MAX + 8];
};

/* Also discards the private workdirs of an earlier keeper's jobs. */
void janitor_init(struct janitor *janitor, int namespace_fd, int inotify_fd, const char *data_dir);
/* Call when an isolated job ends. `discarded`: it left such trash. */
void janitor_schedule(struct janitor *janitor, bool discarded, uint64_t now_us);
/* Call for each inotify event. A `watch` of -1 means that events were lost. */
void janitor_notify(struct janitor *janitor, int watch, uint64_t now_us);
/* Call when a job with an image ends. */
void janitor_schedule_sweep(struct janitor *janitor, uint64_t now_us);
/* The same for such files under the launcher, which stay as long as the attempt's results file. */
void janitor_watch_results(const struct janitor *janitor, struct attempt attempt);
uint64_t janitor_deadline_us(const struct janitor *janitor);
void janitor_run(struct janitor *janitor, uint64_t now_us);

bool janitor_has_child(const struct janitor *janitor, pid_t pid);
/* The caller reaps the janitor's children. */
void janitor_forget_child(struct janitor *janitor, pid_t pid);
/* Sweep at once, and spare no cache. */
void janitor_trim_caches(struct janitor *janitor, uint64_t now_us);
/* Notice when the agent gives up this UNPACKED_DIRECTORY of an isolated job. */
void janitor_watch_unpacked(const struct janitor *janitor, const char *path);
/* For a child of the keeper: be able to read the files and descriptors of isolated jobs. */
bool janitor_enter_namespace(const struct janitor *janitor);
