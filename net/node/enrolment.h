/* A member's side of enrolment: helping a new machine to find a scheduler, whose credential
 * server then redeems its invite. cli/setup/enrol.h is the other side.
 *
 *     new machine               any member              scheduler                director
 *     beacon, enrolment key --> beacon
 *     RPC_ENROL_INFO ---------> scheduler addresses
 *     RPC_CREDENTIALS with the invite's secret -------> RPC_INVITE_REDEEM -----> commits the use
 *                                        <------------- credentials */
#pragma once

#include "core/machine/event.h"
#include "core/proto/rpc.h"
#include "net/transport/seal.h"

struct node;

struct enrolment {
	/* What a joining machine has: the enrolment keyring or, in shared-key mode, the cluster's.
	 * Discovery through the store borrows it. */
	struct keyring keyring;
	uint8_t ca_key[32]; /* from which `keyring` derives; all zero in shared-key mode */
	struct seal seal;
	uint64_t next_beacon_us;
	struct addr last_reply; /* of the member that last answered a beacon */
};

/* Call once the node has its boot number. `random` is as for seal_init(). */
void enrolment_init(struct enrolment *e, const struct node *n, const uint8_t random[32]);
void enrolment_fini(struct enrolment *e);
/* Follow a change of the node's credentials. */
void enrolment_update(struct enrolment *e, const struct node *n);
/* With `alone`, members reply: a node that has missed a key rotation can find them this way. */
void enrolment_send_beacon(struct enrolment *e, struct node *n, bool alone);
/* Handle a multicast packet that the cluster keys do not decrypt. Returns false unless it is under
 * the enrolment key. */
bool enrolment_handle_beacon(struct enrolment *e, struct node *n, struct bytes packet);

void enrolment_handle_info(struct node *n, const struct event *event);
/* RPC_INVITE_TEMPLATE */
void enrolment_handle_template(struct node *n, const struct event *event);
