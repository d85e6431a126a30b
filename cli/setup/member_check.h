/* The check that a cluster is new enough for a member-only node. */
#pragma once

#include "cli/client/remote.h"

/* Replaces `members` with the peer's member list. Returns as remote_call() does. */
MUST_USE int member_check_fetch(struct remote *remote, struct buffer *members);
/* Fails with a message if `members` lists a scheduler that would take the node for a worker. */
int member_check_list(struct bytes members);
/* Connects to `contact`, and checks its member list. */
int member_check_schedulers(const struct keyring *keyring, struct addr contact);
