/* Sends a job that has a launch ticket to the launcher, by way of the keeper. */
#pragma once

#include "sched/proto/keeper_protocol.h"
#include "sched/worker/job_environment.h"

/* If the assignment has a ticket, replace the command, environment and secrets of `spawn` by a launch
 * order, which overwrites `storage` and borrows from it. */
void launch_order_apply(const struct job_host *host, const struct assignment *assignment,
			struct epoch epoch, struct keeper_message *spawn, struct buffer *storage);
