/* Authenticates what a client sends to its command, so that a compromised agent cannot type into a
 * shell that runs as a real account or as root.
 *
 * The session's id is the hash of the client's X25519 key, and the launch ticket covers the id. The
 * helper answers a probe with a key of its own, and each segment from the client then carries a tag
 * under the shared secret. The helper is not authenticated, and nothing is encrypted: the agent can
 * still read the session and forge its output.
 *
 * The request to close has a tag too. A client may close before there is a key, so the helper
 * demands it only after RECORD_CLOSE_IS_TAGGED. The agent can still cut a session off, by not relaying it.
 * That hangs the command up, and never ends its input: see command.h. */
#pragma once

#include "sched/shared/proto/messages/session_protocol.h"

#define INPUT_TAG_SIZE 16u

struct input_key {
	uint8_t public_key[SESSION_KEY_SIZE], secret_key[SESSION_KEY_SIZE];
	uint8_t shared[SESSION_KEY_SIZE];
	bool agreed;
};

void input_key_init(struct input_key *key);
/* Sets `agreed`, unless the peer's key is invalid. */
void input_key_agree(struct input_key *key, struct bytes peer_key);
/* A segment never changes, so its number can serve as the nonce. */
void input_key_tag(const struct input_key *key, const struct session_segment *segment,
		   uint8_t tag[INPUT_TAG_SIZE]);
void input_key_tag_close(const struct input_key *key, uint8_t tag[INPUT_TAG_SIZE]);
MUST_USE bool input_key_verify_close(const struct input_key *key, struct bytes tag);
/* The helper's check of a request for the session `id`. One without data needs no tag. */
MUST_USE bool input_key_verify(struct input_key *key, struct id id,
			       const struct session_request *request);
