/* One exec: everything that stands between an order and a running child, done so that neither the keeper's file
 * descriptors, signal mask, capabilities nor user get into it. */
#ifndef SCHED_KEEPER_OS_EXEC_H
#define SCHED_KEEPER_OS_EXEC_H

#include <stdint.h>

#include "core/base/err.h"
#include "core/machine/effect.h"
#include "sched/keeper/os/output_pump.h"
#include "sched/keeper/os/resource_limits.h"

struct launcher;

/* `user`: whom children run as that name none; "": as we are. NULL, with the reason in `why`, when they can not.
 * `controllers` are borrowed. */
struct launcher *launcher_open(const char *user, const struct cgroup_controllers *controllers,
			       const char **error);
void launcher_close(struct launcher *launcher);

struct launch_result {
	int32_t pid;
	enum err
		err; /* ERR_NOT_FOUND, ERR_DENIED: could not be executed; ERR_IO: could not be set up */
	int32_t errnum;
	const char *reason;    /* a sentence that says more; NULL: none */
	struct os_error error; /* the failing call, if there was one */
	struct output_pump
		pump; /* of a child that runs: the caller's, and so are the names of its files */
};

/* All that is decided of a child before it exists. It is used again. */
struct launch_plan;

struct launch_plan *launch_plan_open(void);
void launch_plan_close(struct launch_plan *plan);
/* Of the child that it became, before it does anything; 0: none. In any thread. */
int32_t launch_plan_pid(const struct launch_plan *plan);

/* Whether `user` need not be looked up for this plan. */
bool launch_user_is_cached(const struct launcher *launcher, const struct launch_plan *plan,
			   const char *user);
/* Who is looked up next. */
void launch_set_lookup_user(struct launch_plan *plan, const char *user);
/* May block for as long as a directory server does; in any thread, while nobody else uses the plan. */
void launch_lookup_user(struct launch_plan *plan);
/* Its files, its groups, its user, who is known. `spawn` must stay until it is launched. False: it can not be, and `out` says why. */
bool launch_prepare(struct launcher *launcher, const struct spawn_request *spawn,
		    struct launch_plan *plan, struct launch_result *out);
/* Blocks until the child has called exec, or could not. The child dies with the thread that this is called in. */
struct launch_result launch_run(struct launch_plan *plan);

#endif
