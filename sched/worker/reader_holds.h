/* Acts on the holds in readers' requests: keeps their output from eviction, and passes their
 * positions to the keeper, which has them across a restart of the agent. */
#pragma once

#include "core/machine/outbox.h"
#include "sched/shared/proto/messages/output_protocol.h"
#include "sched/worker/spool.h"

/* Take the hold of a request that gets `chunk`, or that waits if that is NULL. Returns the hold that is
 * in force, whose reader is 0 if there is none. */
struct output_hold reader_holds_renew(struct spool *spool, const struct output_request *request,
				      const struct output_chunk *chunk, uint64_t now_us);
/* Send that hold to the keeper, for each running attempt that it covers. */
void reader_holds_tell_keeper(struct spool *spool, struct attempt read,
			      const struct output_hold *hold, struct outbox *outbox);
/* Send the keeper the holds that came before the attempt was running. */
void reader_holds_handle_start(struct spool *spool, struct attempt started, struct outbox *outbox);
/* End the holds that have lapsed, and save the others if they have changed. */
void reader_holds_turn(struct spool *spool, uint64_t now_us, struct outbox *outbox);
