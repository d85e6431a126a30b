/* The check that a cluster is new enough for a node that is member-only, or joins drained. */
#pragma once

#include "cli/client/remote.h"
#include "core/config/config.h"

/* Replaces `members` with the peer's member list. Returns as remote_call() does. */
MUST_USE int member_check_fetch(struct remote *remote, struct buffer *members);
/* Fails with a message if `members` lists a scheduler that would give the node jobs. */
int member_check_list(const struct config *config, struct bytes members);
