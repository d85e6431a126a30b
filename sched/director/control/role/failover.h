/* The director role: taking it over, handing it to another scheduler, and holding it for a
 * stopped one.
 *
 * The `role` record names the director. The `held` record, called the marker, reserves the role
 * for one node. A director that shuts down commits a marker for itself; one that hands over
 * commits a marker for its successor. Both do so before leadership moves. Nothing new is
 * assigned until the named node leads and deletes the marker in its first batch. A new leader
 * can therefore tell how it got the role: a marker for itself means a return or a switch-over,
 * and no marker means that its predecessor was lost.
 *
 * A leader that finds a marker for another node is holding. It does everything except assign,
 * and transfers leadership as soon as that node is a reachable, up-to-date voter. It takes the
 * role itself if that node is replaced as a voter, an operator switches over, or the marker
 * expires. */
#pragma once

#include <stdint.h>

#include "core/machine/notification.h"
#include "sched/director/control/module.h"
#include "sched/director/model/pending_batch.h"
#include "sched/director/model/role_codec.h"
#include "sched/shared/api/role.h"
#include "sched/shared/job/records/state_key.h"

struct director;

extern const struct director_module failover_module;

/* How the store's current generation began. All is zero in generation 1. */
struct generation_origin {
	struct id id;
	/* Workers may attach while they still hold attempts of this store. */
	struct id retired_store;
	uint64_t restored_us; /* wall-clock time of the restore, or 0 */
};

/* Whether new attempts may be assigned. */
bool failover_may_assign(const struct director *d);

/* Whether batches may be proposed. */
bool failover_may_commit(const struct director *d);

/* Returns NULL if new jobs and definitions may be accepted, otherwise a static error message. */
const char *failover_check_writable(const struct director *d);

/* Whether a handover is in progress or the role record has yet to be staged. */
bool failover_in_progress(const struct director *d);

/* Write a node's name, or its id if the name is unknown, and return `out`. Empty for id_none. */
const char *failover_node_name(const struct director *d, struct id id, char out[NAME_MAX_LEN + 1]);

/* Number of attempts assigned to this node's own worker. */
uint32_t failover_local_attempts(const struct director *d);

/* Apply the `role` or `held` record. An empty value is a deletion. */
void failover_apply_record(struct director *d, enum state_kind kind, struct bytes value);

/* Handle NOTIFY_GENERATION: audit the operator action that created the current store generation.
 * The record is keyed by the action's time, so only one director writes it. */
void failover_handle_generation(struct director *d, const struct notification *notification);

void failover_set_split_brain(struct director *d, bool split_brain);

/* Hand the role to a ready standby and respond when it leads or the handover fails. Unless
 * `args->force` is set, first wait for the jobs on this node's worker. No handover may be in
 * progress. */
void failover_switch_over(struct director *d, struct id target,
			  const struct switchover_request *args, const struct reply_target *reply);

/* The same at once and without a client, as before a reboot. */
void failover_hand_over(struct director *d, struct id target);

/* Drop a switch-over that still waits for local jobs if its client used this link. */
void failover_link_down(struct director *d, uint64_t link);

/* The role record or the marker has committed. */
void failover_committed(struct director *d, const struct commit_action *action);

/* The role record or the marker failed to commit. It is staged again after the commit back-off. */
void failover_rolled_back(struct director *d, const struct commit_action *action);

/* Handle NOTIFY_LEADER while not serving: remember the leader and conclude a handover. */
void failover_handle_leader(struct director *d, const struct notification *notification);

/* Handle NOTIFY_STOP: reserve the role for this node's return, or hand it over. Sends
 * NOTIFY_STOPPED when the node may exit. */
void failover_handle_shutdown(struct director *d, const struct notification *notification);

/* Give up a shutdown's transfer of leadership, during which nothing is committed. */
void failover_cancel_final_transfer(struct director *d);

/* End a hold at an operator's request and take the role. Responds when the role record commits. */
void failover_override_hold(struct director *d, const struct reply_target *reply);

const struct generation_origin *failover_generation_origin(const struct director *d);
/* The applied role record, or NULL. */
const struct role_record *failover_role(const struct director *d);
/* The marker of the node for which this one holds the role, or NULL. */
const struct held_record *failover_hold(const struct director *d);
/* Whether it holds the role without a stored policy, so that its settings may not be the director's. */
bool failover_holds_without_policy(const struct director *d);
bool failover_has_marker(const struct director *d);
/* Whether the role record has yet to be staged. */
bool failover_is_taking_role(const struct director *d);
bool failover_is_overriding_hold(const struct director *d);
bool failover_is_shutting_down(const struct director *d);
bool failover_has_split_brain(const struct director *d);
