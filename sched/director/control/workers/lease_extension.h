/* Extends the leases of running attempts before an orderly stop loses the quorum, and ends the
 * extensions once the schedulers are back. net/node/planned_stop.h says when.
 *
 *     NONE -> STAGED -> GRANTING -> GRANTED           an outage is announced
 *       its record    the keeper
 *       commits       confirms
 *     any -> ENDING -> NONE                           no outage is announced
 *              the keeper confirms, and the record is cleared
 *
 * A scheduler that stops cannot be reached when the next one does. So its own attempts get the
 * extension with their restart grace, whether or not an outage follows.
 *
 * The restart grace does not cover attempts with a lease of their own, so they get an extension on any
 * worker that stops. It lasts only as long as a restart takes, because they are to move if the agent
 * stays away. An announced outage makes it longer, since nothing could move them meanwhile.
 *
 * The worker's record holds the length, so a new director counts it from its own start. The worker
 * gets the change with its next lease, which it requests at once when told to attach again. */
#pragma once

#include <stdint.h>

#include "sched/director/control/module.h"
#include "sched/director/model/worker_table.h"
#include "sched/shared/proto/messages/lease_terms.h"

struct director;

extern const struct director_module lease_extension_module;

/* Call when this node starts serving. */
void lease_extension_start(struct director *d);

/* Announce an outage, or repeat that. Returns true once every reachable keeper has confirmed. */
bool lease_extension_announce_outage(struct director *d);
/* Nothing is assigned meanwhile, because its extension might come too late. */
bool lease_extension_outage_is_announced(const struct director *d);
/* The worker's agent is stopping, and leaves its attempts running. Returns whether they get an
 * extension, with the grant that follows the current batch. */
bool lease_extension_prepare_stop(struct director *d, struct worker_entry *worker);
void lease_extension_write_done(struct director *d, struct id worker_id, bool committed);

/* The part of the worker's recorded extension that attempts with their own lease get. */
uint32_t lease_extension_own_ms(const struct worker_entry *worker);
/* Add the extension or its end, if either is due, to a grant. */
void lease_extension_grant(struct director *d, struct worker_entry *worker,
			   struct lease_terms *terms);
/* `serial` is from the worker's lease request. */
void lease_extension_confirm(struct director *d, struct worker_entry *worker, uint64_t serial);
