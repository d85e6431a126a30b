/* The store of a member-only node: an empty map that never joins, votes or writes. */
#ifndef SCHED_STORE_EMBEDDED_NO_REPLICA_H
#define SCHED_STORE_EMBEDDED_NO_REPLICA_H

#include "sched/store/store.h"

struct store *no_replica_open(void);

#endif
