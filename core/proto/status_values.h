/* Cell values of the node's and the store's listings that clients act on.
 *
 * These strings are wire format: a client of one version reads them from a node of another.
 * Producers and consumers both take them from here. */
#pragma once

/* RPC_STATUS, column "role". */
#define ROLE_TEXT_SCHEDULER "scheduler"
#define ROLE_TEXT_WORKER    "worker"
#define ROLE_TEXT_MEMBER    "member"

/* RPC_STATUS, column "replica". The reason follows. */
#define REPLICA_PREFIX_DAMAGED "not in use: "

/* RPC_MEMBERS, column "roles": one or both of the above. */
bool roles_text_has_scheduler(const char *roles);

/* RPC_MEMBERS, column "state". */
#define MEMBER_TEXT_ALIVE   "alive"
#define MEMBER_TEXT_SUSPECT "suspect"
#define MEMBER_TEXT_DEAD    "dead"
#define MEMBER_TEXT_LEFT    "left"

/* True for alive and suspect members. */
bool member_text_is_live(const char *state);

/* RPC_DISCOVERY, column "state". There are further states, which are only displayed. */
#define DISCOVERY_TEXT_SELF      "self"      /* the target is this node */
#define DISCOVERY_TEXT_TRYING    "trying"    /* not joined yet */
#define DISCOVERY_TEXT_RESOLVING "resolving" /* a DNS lookup is in progress */
#define DISCOVERY_TEXT_READING   "reading"   /* the discovery file is being read */
#define DISCOVERY_TEXT_ASKING    "asking"    /* an API request is in progress */

/* RPC_DIRECTOR_STATUS, column "SURVIVES". Only these prefixes are fixed; the rest is prose. */
#define SURVIVES_PREFIX_TOLERATES "tolerates "
#define SURVIVES_PREFIX_ONE_VOTER "one voter"

enum fault_tolerance {
	FAULT_TOLERANCE_NONE,      /* no spare voter, no quorum or no store */
	FAULT_TOLERANCE_ONE_VOTER, /* the store has only one voter */
	FAULT_TOLERANCE_REDUNDANT, /* the quorum survives the loss of any one voter */
};

enum fault_tolerance fault_tolerance_parse(const char *survives);
