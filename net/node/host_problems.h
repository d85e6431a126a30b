/* The problems of a node's machine and services: its disk, configuration, address and listeners. */
#pragma once

#include "sched/shared/api/problem.h"

struct node;

void host_list_problems(struct node *n, struct problem_list *list);
/* Whether the data directory's disk has no room, or no inodes. */
bool host_disk_is_full(const struct node *n);
/* What can be written to that disk while it stays well clear of being low. */
uint64_t host_spare_bytes(const struct node *n);
