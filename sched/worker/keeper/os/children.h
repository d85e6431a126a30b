/* The keeper's child processes: spawns them with vfork (clone3 into a cgroup), and kills them
 * together with all their descendants.
 *
 * Each child leads its own session and process group, and gets SIGKILL when the keeper dies. The
 * keeper is a subreaper, so orphans are reparented to it. An orphan is matched to its attempt as
 * process_tree.h describes, and is killed when that attempt ends. One that cannot be matched is
 * killed once every attempt that could have started it has ended.
 *
 * An attempt ends when its first process exits. After SIGTERM it lasts until all its processes have
 * exited, or until SIGKILL. */
#pragma once

#include <stdint.h>

#include "core/base/gpu_list.h"
#include "core/config/job_rlimits.h"
#include "core/machine/event.h"
#include "core/machine/outbox.h"
#include "sched/shared/proto/messages/keeper_status.h"
#include "sched/shared/proto/messages/self_test.h"
#include "sched/worker/keeper/keeper.h"
#include "sched/worker/os/job_namespace.h"
#include "sched/worker/spawn/launcher_client.h"

struct children;

/* `user` is the default job user ("": the keeper's own). `cgroup` is the parent of the slot
 * cgroups, or "". Returns NULL and a static message in `error` if jobs cannot run as `user`. */
struct children *children_open(const char *user, const char *cgroup, const char **error);
/* No spawn may be pending. */
void children_close(struct children *c);

/* Run the trial launch of self_test_run.h. Clears `cgroup` if jobs cannot use it. */
struct self_test children_self_test(struct children *c, char *cgroup, const char *data_dir);
/* Set up isolation and try it. Call once, before any spawn. Borrows its arguments.
 * `private_paths` ends with NULL. */
struct self_test children_init_isolation(struct children *c, const struct job_namespace *ns,
					 const char *data_dir, char *const *private_paths);
/* Have witan-launcher start the jobs that have a launch order. Borrows `client`. */
void children_set_launcher(struct children *c, struct launcher_client *client);
void children_set_rlimits(struct children *c, const struct job_rlimits *configured);
/* The options that can be enforced here, as EXEC_CAP_* bits. Call after children_init_isolation(). */
uint32_t children_capabilities(struct children *c, const struct job_namespace *ns,
			       const char *data_dir);
/* Likewise. */
struct closed_gpus children_test_gpus(struct children *c, const char *data_dir);
/* Spawn a child asynchronously. An exec failure is also written to the job's stderr file. */
void children_spawn(struct children *c, const struct spawn_request *spawn, uint64_t now_us);
/* Fill `out` with the EVENT_SPAWNED of a finished spawn, successful or not. The caller sets
 * `out->now_us`. `*delay_us` is how long it has waited for the survey of its cache. False if none is ready. */
bool children_next_spawned(struct children *c, struct event *out, uint64_t *delay_us);
/* Delay until children_next_spawned() should be called again; -1 if no spawn is pending. */
int children_poll_timeout_ms(const struct children *c, uint64_t now_us);
/* Whether the child is a supervisor whose command has ended by itself. */
bool children_command_has_ended(struct children *c, int32_t pid);
/* Returns each such child once, and each whose check keeps failing; otherwise 0. Call it after spawns,
 * inotify events and output. */
int32_t children_next_command_end(struct children *c);
/* A keeper_part_passer. */
bool children_pass_parts(void *children, int32_t pid, uint32_t count);
/* See core/os/deadline_notice.h. An unknown pid is ignored. */
void children_post_deadline(struct children *c, const struct moved_deadline *moved);
/* An unknown pid is ignored. */
void children_hold_output(struct children *c, int32_t pid, const struct output_hold *hold,
			  uint64_t now_us);
/* Signal the child's process group now, and the rest of its tree in children_flush_signals(). For
 * SIGKILL, the group is only stopped until then. An unknown pid is ignored. */
void children_kill(struct children *c, int32_t pid, int signal);
/* Call after each batch of events. One scan of /proc serves all the signals since the last. */
void children_flush_signals(struct children *c, uint64_t now_us);
/* Reap one child, kill its remaining processes, and fill `out` with its EVENT_EXITED. False if none
 * is ready. A child whose EVENT_SPAWNED is outstanding needs another call afterwards. */
bool children_reap(struct children *c, uint64_t now_us, struct event *out);
/* Whether children_reap() has to be called again even without a new SIGCHLD. */
bool children_reap_is_deferred(const struct children *c);

/* Have jobs stopped that fill a disk. Call once, after children_set_launcher(). */
void children_watch_disks(struct children *c, const char *data_dir);
/* The descriptor to poll, or -1. Call children_read_disks() when it is readable. */
int children_disk_fd(const struct children *c);
void children_read_disks(struct children *c);

struct job_eviction {
	int32_t pid;
	enum end_reason reason;
	char text[128];
};

/* Returns each child that has filled a disk once. Call it after children_reap(). */
bool children_next_eviction(struct children *c, struct job_eviction *out);
/* It still counts as filling the disk, so that no other job is killed in its place. */
void children_postpone_eviction(struct children *c, int32_t pid);
/* For the agent. Call it after each turn, also to follow a change of launcher_dir. */
const struct keeper_status *children_status(struct children *c);

/* Run the orphan scan, the janitor, the packers and the checks of memory, disks and output if they are
 * due. */
void children_sweep(struct children *c, uint64_t now_us);
/* The descriptor to poll for output activity, or -1. Call children_read_inotify() when it is
 * readable. */
int children_inotify_fd(const struct children *c);
void children_read_inotify(struct children *c, uint64_t now_us);
/* Fill `out` with EVENT_CHILD_OUTPUT for a child whose output has grown. False if there is none. */
bool children_next_output(struct children *c, uint64_t now_us, struct event *out);
/* When children_reap(), children_sweep() or children_next_output() next has work, or UINT64_MAX. */
uint64_t children_deadline_us(const struct children *c);

/* Kill the jobs that an earlier keeper left behind: processes with WITAN_NODE=`node` in their
 * environment, and members of the slot cgroups under `cgroup` (may be ""). Returns the number found
 * by environment. */
uint32_t children_kill_leftovers(const char *node, const char *cgroup);
