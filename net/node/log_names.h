/* Adds members' names to log entries that have only their ids.
 *
 * An entry mentions a member with the field `key=ID`, outside quotes. It gains `name=NAME` for the key
 * `id`, unless it has that, and `KEY_name=NAME` for any other. The first member that it mentions
 * becomes its subject in the journal fields.
 *
 * An entry that brings its own fields changes only if its subject has no name. The name then takes
 * the id's place in the text.
 *
 * A connection can be quicker than gossip, so a peer's handshake gives its name too. */
#pragma once

#include "core/machine/log_event.h"
#include "core/machine/outbox.h"
#include "gossip/swim.h"
#include "net/transport/hello.h"

#define LOG_NAMES_PEERS_MAX 256u /* when full, the oldest is replaced */

/* Starts zeroed. */
struct log_names {
	const struct swim *view; /* may be NULL */
	struct named_peer {
		struct id id;
		char name[NAME_MAX_LEN + 1];
	} * peers; /* those that the view did not know when they connected */
	uint32_t peer_count, peer_capacity, oldest_peer;
};

void log_names_fini(struct log_names *names);
/* Call when a link is up. `hello` may be NULL. */
void log_names_add_peer(struct log_names *names, const struct hello *hello);
/* What is known of the node `id`, valid until the view or `names` changes. */
struct log_subject log_names_subject(const struct log_names *names, struct id id);
/* Add the EFFECT_LOG `effect` to `outbox`, with the names that are known. */
void log_names_forward(const struct log_names *names, const struct effect *effect,
		       struct outbox *outbox);
