/* The store of a member-only node: an empty map that never joins, votes or writes. */
#pragma once

#include "sched/store/store.h"

struct store *no_replica_open(void);
