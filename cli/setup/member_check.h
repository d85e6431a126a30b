/* The check that a cluster is new enough for a member-only node. */
#pragma once

#include "core/base/addr.h"
#include "core/proto/identity.h"

/* Fails with a message if `contact` lists a scheduler that would take the node for a worker.
 * With `may_retry`, nothing is printed for EXIT_UNAVAILABLE. */
int member_check_schedulers(const struct keyring *keyring, struct addr contact, bool may_retry);
