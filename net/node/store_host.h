/* Tells the embedded store what the node's director and worker know. */
#pragma once

#include "sched/store/embedded/embedded.h"

struct node;

/* Its functions read the cores when they are called, so these need not exist yet. */
struct embedded_host store_host_of(struct node *n);
