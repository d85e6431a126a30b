/* The cluster's policy (core/config/policy.h) on one node: it follows the store, and passes on edits.
 *
 * The rule: a node's own setting changes the policy only when someone gives it a new value while the
 * node is a scheduler. So a default, an unchanged file, and whatever a node brings along when it joins or
 * is promoted change nothing. Nor does a value that returns after it was left out. The one exception is
 * in policy_to_found().
 *
 * The file node/policy has the last known policy, which applies from the start, and the last value of
 * each own setting, without the edits that the director has yet to accept. Those therefore outlast a
 * restart, and wait for a director, and for the level that stores a policy. An edit is dropped if the
 * cluster's value changes first.
 *
 * A scheduler reads its replica only while that is current, because one that catches up passes through
 * older policies. Otherwise, as when its disk is full, it asks the director. */
#pragma once

#include "core/config/policy.h"
#include "core/machine/disk.h"
#include "core/machine/event.h"
#include "core/proto/rpc.h"

struct node;

struct node_policy {
	struct policy own;     /* every value of the configuration; defaults are not given */
	struct policy cluster; /* empty while the store has none */
	struct policy current; /* every value that applies */
	struct policy_text cluster_text;
	bool is_stale;         /* the store has changed since `cluster` was read */
	struct policy settled; /* own values that are no edits, also of removed settings */

	/* Schedulers only. */
	uint64_t ask_us;           /* when to ask the director; UINT64_MAX with a current replica */
	uint64_t trusted_until_us; /* `cluster` was right shortly before this time */
	struct policy edits;
	struct policy earlier_edits; /* that those have replaced, and which may be on their way */
	uint32_t serial;             /* of `edits`, in the ids of requests */
	uint64_t send_us;            /* the earliest time for the next request */
	bool is_accepted;            /* and this node waits to see them applied */
	char refusal[RPC_ERROR_MAX]; /* of `edits`, which are not sent again before a reload */

	/* The file. */
	uint64_t save_us; /* UINT64_MAX if nothing has changed since the last write began */
	bool is_saving, has_failed_save;
};

/* Call before the cores open. */
void node_policy_init(struct node *n, const struct disk_reader *disk);
/* Call after a reload of the configuration. */
void node_policy_reload(struct node *n);
/* What the node's worker gives the director to compare. */
void node_policy_format_shared(const struct node *n, char out[SHARED_SETTINGS_MAX]);
/* Handles EVENT_WAKE, EVENT_DISK, the responses to its requests, and a director's attach response. */
void node_policy_step(struct node *n, const struct event *event);
/* Call after the store's turn. */
void node_policy_turn(struct node *n);
uint64_t node_policy_deadline_us(const struct node *n);
bool node_policy_owns_response(const struct event *event);
/* Respond to RPC_POLICY. */
void node_policy_handle_request(struct node *n, const struct event *event);
