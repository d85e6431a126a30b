/* Keeps a node from starting in a cluster that cannot be upgraded to this release node by node.
 *
 * The node asks its peers as a guest, before it has written anything, so the release that it had can
 * simply be installed again. A cluster that does not answer is stopped, and may be of any age. */
#pragma once

#include "core/base/addr.h"
#include "core/proto/identity.h"

#define UPGRADE_REASON_MAX 400u

struct upgrade_query {
	const struct keyring *keyring;
	struct id self; /* peers may still list its last start; none for a new node */
	struct addr from;
};

enum upgrade_verdict { UPGRADE_NO_ANSWER, UPGRADE_ALLOWED, UPGRADE_REFUSED };

/* Ask one node. A refusal comes with its reason and remedy. */
enum upgrade_verdict upgrade_check_peer(const struct upgrade_query *query, struct addr peer,
					char reason[UPGRADE_REASON_MAX]);

/* Ask the saved peers, if this is the first start of this release in `data_dir`. Later starts do not
 * ask, so that an older node that returns cannot keep an upgraded cluster from restarting. Returns
 * whether the node may start. */
bool upgrade_check_start(const struct upgrade_query *query, const char *data_dir,
			 char reason[UPGRADE_REASON_MAX]);
