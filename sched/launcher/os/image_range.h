/* Creates the user namespace that gives an image several users (sched/image/id_range.h). */
#pragma once

#include "sched/keeper/os/job_user.h"

/* Returns -1 if the account has no usable subordinate ids, and logs why if it has any. */
int image_range_open(const struct job_user *user);
