/* Creates the user namespace that gives an image several users (sched/worker/image/id_range.h). */
#pragma once

#include "core/config/reserved_ids.h"
#include "sched/worker/os/job_user.h"

struct image_range {
	int fd; /* the namespace, or else a file that says why there is none; -1: neither */
	bool is_namespace;
};

/* Logs why a range is refused. */
struct image_range image_range_open(const struct job_user *user, struct reserved_ids reserved,
				    pid_t keeper_pid);
