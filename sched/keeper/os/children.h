/* Children as the kernel has them: started from the small keeper by vfork (clone3 where they go into a cgroup), ended
 * with all they left behind.
 *
 * A child leads a session and process group of its own and gets SIGKILL when the keeper dies. The keeper is the
 * subreaper: what a child leaves behind becomes ours, is known by its session or by the WITAN_JOB, WITAN_STEP and
 * WITAN_ATTEMPT in its environment, and is killed when its attempt ends. What hides even that is killed by its cgroup,
 * or, without one, when the last attempt ends. */
#ifndef SCHED_KEEPER_OS_CHILDREN_H
#define SCHED_KEEPER_OS_CHILDREN_H

#include <stdbool.h>
#include <stdint.h>

#include "core/machine/event.h"
#include "core/machine/outbox.h"
#include "sched/proto/self_test.h"

struct children;

/* `user`: whom jobs run as that name none; "": as we are. `cgroup`: the directory that slots' groups are in, or "". NULL,
 * with the reason in `why`, when no job could run so. */
struct children *children_open(const char *user, const char *cgroup, const char **error);
/* When nobody begins. */
void children_close(struct children *c);

/* Run the trial launch of trial_uv.h. Clears `cgroup` if jobs cannot use it. */
struct self_test children_self_test(struct children *c, char *cgroup, const char *data_dir);
/* The terms that a child can be held to: a set (sched/proto/exec_options.h). */
uint32_t children_capabilities(const struct children *c);
/* Begins one. What could not be executed has its reason in its err file, too. */
void children_spawn(struct children *c, const struct spawn_request *spawn, uint64_t now_us);
/* One that has begun, or could not, as EVENT_SPAWNED; false when there is none (for now). */
bool children_next_spawned(struct children *c, struct event *out);
/* When to ask for that again, in milliseconds; -1: nobody begins. */
int children_poll_timeout_ms(const struct children *c, uint64_t now_us);
/* To the whole tree of a child of ours. */
void children_kill(struct children *c, int32_t pid, int signal);
/* One ended child as EVENT_EXITED, what was left of it killed; false when there is none (for now, while others begin). */
bool children_reap(struct children *c, uint64_t now_us, struct event *out);

/* Ends what was left behind: looked for now and then while there is reason to. */
void children_sweep(struct children *c, uint64_t now_us);
/* What the kernel says of their output, to be polled (-1: nothing), and to be taken when there is some. */
int children_inotify_fd(const struct children *c);
void children_read_inotify(struct children *c, uint64_t now_us);
/* One child whose output has grown, as EVENT_CHILD_OUTPUT; false when there is none (for now). */
bool children_next_output(struct children *c, uint64_t now_us, struct event *out);
uint64_t children_deadline_us(const struct children *c);

/* Kills what an earlier keeper of this node (its id as text) left: by environment, and by cgroup where `cgroup` (a
 * directory, or "") has groups of ours. Returns how many were found by environment. */
uint32_t children_kill_leftovers(const char *node, const char *cgroup);

#endif
