/* The message with which an agent that has configured limits opens each connection to its keeper. It
 * has the form of those in keeper_protocol.h, but only the code that starts processes reads it. An
 * outdated keeper logs it and ignores it. */
#pragma once

#include "core/config/job_rlimits.h"

#define KEEPER_RLIMITS 100u /* not an enum keeper_message_type */

struct keeper_rlimits {
	uint32_t type; /* KEEPER_RLIMITS */
	struct job_rlimits limits;
};

MUST_USE enum err keeper_rlimits_encode(const struct keeper_rlimits *message, struct buffer *out);
/* Fails for every other message. */
MUST_USE enum err keeper_rlimits_decode(struct bytes body, struct keeper_rlimits *out);
