/* The worker's part in sessions: it has the keeper start their helpers. net/node/session_relay.h
 * carries their data. */
#pragma once

#include "core/machine/outbox.h"

struct worker;

/* The latest sessions that could not be started, until their clients ask. */
struct session_refusals {
	struct {
		struct id session;
		char reason[192];
	} items[8];
	uint32_t next;
};

/* Handle FRAME_SESSION. If the attempt is not running yet, the client repeats its request. */
void worker_start_session(struct worker *w, const struct event *event, struct outbox *outbox);
/* Why the session's helper could not be started, or NULL. */
const char *worker_session_refusal(const struct worker *w, struct id session);
/* Whether bulk data for this link should wait. */
bool worker_link_is_congested(const struct worker *w, uint64_t link);
