/* The other schedulers that could take over, as the store reports them to the leader. */
#pragma once

#include <stdint.h>

#include "core/machine/notification.h"
#include "sched/director/control/module.h"

struct director;
struct worker_entry;

extern const struct director_module standbys_module;

/* Handle NOTIFY_STANDBYS. */
void standbys_update(struct director *d, const struct notification *notification);

void standbys_clear(struct director *d);

/* Give every standby an entry in the worker table. A scheduler that died before this node started
 * may be known only to the store, by its id. */
void standbys_add_entries(struct director *d);

/* Returns NULL if the node is not a standby. */
const struct standby *standbys_find(const struct director *d, struct id id);

/* Also for one that has been down since before this node started. */
bool standbys_is_scheduler(const struct director *d, const struct worker_entry *node);

/* Whether the standby could take over now. False for NULL. */
bool standbys_is_ready(const struct standby *standby);

/* Returns NULL if no standby is ready. */
const struct standby *standbys_first_ready(const struct director *d);

/* Whether the store has reported in this epoch. */
bool standbys_are_known(const struct director *d);
/* Whether the other voters form a quorum without this node. */
bool standbys_have_quorum(const struct director *d);
uint32_t standbys_count(const struct director *d);
const struct standby *standbys_at(const struct director *d, uint32_t index);
