/* Tells the director what part a node has in the store. */
#pragma once

#include "sched/director/model/reboot_plan.h"

/* See `store_duty` in sched/director/director.h. `context` is the node. */
enum store_duty store_duty_of(void *context, struct id node);
/* Likewise `is_store_scheduler`. */
bool store_duty_is_scheduler(void *context, struct id node);
