/* The role table: who may call each RPC method. A method that it omits is denied to every token.
 * Rules about particular objects are in sched/director/control/access/authorize.h. */
#ifndef SCHED_AUTH_POLICY_H
#define SCHED_AUTH_POLICY_H

#include "sched/auth/principal.h"

/* The lowest role whose tokens may call `method`, or ACCESS_NONE if no token may. */
enum access_role policy_required_role(uint8_t method);
bool policy_allows(enum access_role role, uint8_t method);

/* True if, of the local users, only root and a scheduler's own user may call `method`. Both can
 * read the store's files anyway; anyone else could gain rights by creating a credential. */
bool policy_is_privileged(uint8_t method);

/* In secure mode, the least trusted peer that may call a method. Each has the rights of the next. */
enum peer_rank {
	PEER_SCHEDULER, /* the default */
	PEER_WORKER,
	PEER_GUEST,     /* has the cluster key, but no certificate */
	PEER_ENROLLING, /* has only the CA's public key */
};
bool policy_allows_peer(enum peer_rank peer, uint8_t method);
/* True if nodes call `method` for themselves, and no user may. */
bool policy_is_node_only(uint8_t method);

/* True if `caller` may act on a job with this owner, and read its output. */
bool policy_may_manage(const struct principal *caller, uint32_t owner_uid, const char *owner);

#endif
