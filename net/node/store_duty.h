/* Tells the director whether the store can do without a node for the time of a reboot. */
#pragma once

#include "sched/director/model/reboot_plan.h"

/* See `store_duty` in sched/director/director.h. `context` is the node. */
enum store_duty store_duty_of(void *context, struct id node);
