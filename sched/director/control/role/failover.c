/* The director role: taking it over, handing it to another scheduler, and holding it for a
 * stopped one. */
#include "sched/director/control/role/failover.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "core/base/minmax.h"
#include "core/base/must.h"
#include "core/machine/log_event.h"
#include "core/proto/rpc.h"
#include "sched/director/control/context.h"
#include "sched/director/control/reply.h"
#include "sched/director/control/role/standbys.h"
#include "sched/director/control/txn.h"
#include "sched/director/control/workers/lease_extension.h"
#include "sched/director/model/audit.h"
#include "sched/director/model/role_monitor.h"
#include "sched/shared/auth/records.h"

/* Limit for the marking and the transferring phase. After it this node resumes as director. */
#define HANDOVER_TIMEOUT_US UINT64_C(3000000)
/* Lifetime of a marker for a successor. The handover itself takes milliseconds. */
#define HANDOVER_MARKER_TTL_US UINT64_C(5000000)
/* Longer than the store's timeout for one leadership transfer. */
#define TRANSFER_RETRY_US     UINT64_C(700000)
#define LOCAL_JOBS_TIMEOUT_US (LONG_POLL_MAX_MS * UINT64_C(1000))

/*        switch-over --wait           local jobs ended           marker committed
 *   NONE -----------------> WAITING -----------------> MARKING -----------------> TRANSFERRING
 *    ^ |                                                  ^                            |
 *    | +------------- switch-over, shutdown --------------+                            |
 *    +--------------- another node leads, or none took over in time -------------------+ */
enum handover_phase {
	HANDOVER_NONE,
	HANDOVER_WAITING,      /* no new jobs for this node's own worker */
	HANDOVER_MARKING,      /* no new jobs for any worker from here on */
	HANDOVER_TRANSFERRING, /* leadership is moving; nothing more is proposed */
};

struct handover {
	enum handover_phase phase;
	bool for_shutdown; /* send NOTIFY_STOPPED when it ends */
	struct id target;  /* id_none lets the store choose */
	struct held_record marker;
	bool reply_pending; /* a client waits at `reply` */
	struct reply_target reply;
	uint64_t started_us;
	uint64_t deadline_us; /* of the current phase */
	uint64_t retry_us;    /* when to repeat the marker or the transfer request */
};

struct failover_state {
	/* The records as applied. */
	bool has_role;
	struct role_record role;
	bool has_held;
	struct held_record held;

	/* Taking the role. */
	bool role_dirty; /* next_role has yet to be staged */
	struct role_record next_role;
	struct id previous_leader;
	uint64_t leader_lost_us; /* last contact with a lost predecessor; 0 if none was lost */

	/* Holding it for another node. */
	bool holding;
	uint64_t hand_back_us; /* earliest time of the next transfer request */
	bool override_pending; /* an operator ended the hold and waits at override_reply */
	struct reply_target override_reply;

	/* Giving it up. */
	struct handover handover;
	bool shutting_down;

	/* A sibling generation of the store exists. Nothing is accepted or assigned. */
	bool split_brain;
	struct generation_origin origin;
};

/* --- Queries --- */

static bool is_self(const struct director *d, struct id id)
{
	return id_equal(id, d->config.self);
}

bool failover_may_assign(const struct director *d)
{
	const struct failover_state *f = d->failover;

	return !f->holding && !f->split_brain && !f->shutting_down &&
	       f->handover.phase < HANDOVER_MARKING && !lease_extension_outage_is_announced(d);
}

bool failover_may_commit(const struct director *d)
{
	return d->failover->handover.phase != HANDOVER_TRANSFERRING;
}

const char *failover_check_writable(const struct director *d)
{
	if (d->failover->split_brain)
		return "split brain: the store has two generations; see `witan store`, then retire "
		       "one";
	return NULL;
}

bool failover_in_progress(const struct director *d)
{
	return d->failover->handover.phase != HANDOVER_NONE || d->failover->role_dirty;
}

const char *failover_node_name(const struct director *d, struct id id, char out[NAME_MAX_LEN + 1])
{
	const struct failover_state *f = d->failover;
	const struct worker_entry *worker =
		id_is_none(id) ? NULL : worker_table_find(&d->workers, id);

	if (id_is_none(id))
		out[0] = '\0';
	else if (worker && worker->name[0])
		worker_entry_name(worker, out);
	else if (f->has_role && id_equal(id, f->role.node)) /* it may have left */
		memcpy(out, f->role.name, sizeof(f->role.name));
	else
		snprintf(out, NAME_MAX_LEN + 1, "%s", id_text(id).s);
	return out;
}

uint32_t failover_local_attempts(const struct director *d)
{
	const struct worker_entry *worker = worker_table_find(&d->workers, d->config.self);

	/* A job with `always` never ends, and outlasts the change of director. */
	return worker ? worker_entry_job_count(worker) - worker->always_count : 0;
}

const struct generation_origin *failover_generation_origin(const struct director *d)
{
	return &d->failover->origin;
}

const struct role_record *failover_role(const struct director *d)
{
	return d->failover->has_role ? &d->failover->role : NULL;
}

const struct held_record *failover_hold(const struct director *d)
{
	return d->failover->holding ? &d->failover->held : NULL;
}

bool failover_holds_without_policy(const struct director *d)
{
	return d->failover->holding && d->config.lacks_stored_policy;
}

bool failover_has_marker(const struct director *d)
{
	return d->failover->has_held;
}

bool failover_is_taking_role(const struct director *d)
{
	return d->failover->role_dirty;
}

bool failover_is_overriding_hold(const struct director *d)
{
	return d->failover->override_pending;
}

bool failover_is_shutting_down(const struct director *d)
{
	return d->failover->shutting_down;
}

bool failover_has_split_brain(const struct director *d)
{
	return d->failover->split_brain;
}

/* --- Replicated state --- */

void failover_apply_record(struct director *d, enum state_kind kind, struct bytes value)
{
	struct failover_state *f = d->failover;

	if (kind == STATE_ROLE)
		f->has_role = role_record_decode(value, &f->role) == OK;
	else if (kind == STATE_HELD)
		f->has_held = held_record_decode(value, &f->held) == OK;
}

/* Read both records from the map. */
static void failover_load(struct director *d)
{
	struct bytes value;

	d->failover->has_role = d->failover->has_held = false;
	if (state_find(d->map, state_key_role(), &value))
		failover_apply_record(d, STATE_ROLE, value);
	if (state_find(d->map, state_key_held(), &value))
		failover_apply_record(d, STATE_HELD, value);
}

/* True until a director has recorded its role in the store's current generation. */
static bool is_new_generation(const struct director *d)
{
	return !d->failover->has_role ||
	       d->failover->role.epoch.generation != d->fence.epoch.generation;
}

void failover_handle_generation(struct director *d, const struct notification *notification)
{
	struct audit_record record = {.uid = notification->generation.uid,
				      .node = notification->generation.node};
	struct role_record *role = &d->failover->next_role;
	const char *command = notification->generation.is_restore      ? "restore"
			      : notification->generation.is_retirement ? "retire"
								       : "confirm-loss";

	d->failover->origin.retired_store = notification->generation.retired;
	d->failover->origin.id = notification->generation.id;
	d->failover->origin.restored_us =
		notification->generation.is_restore ? notification->generation.wall_us : 0;
	/* A migration has no time here, because it writes its own audit record. */
	if (!d->serving || notification->generation.wall_us == 0)
		return;
	memcpy(record.owner, admin_find_by_uid(d->map, record.uid).name, sizeof(record.owner));
	snprintf(record.action, sizeof(record.action), "%s",
		 notification->generation.is_restore      ? "store restore"
		 : notification->generation.is_retirement ? "store retire"
							  : "confirm-loss");
	snprintf(record.text, sizeof(record.text), "%.*s",
		 BYTES_ARG(notification->generation.text));
	txn_audit_once(d, &record, notification->generation.wall_us);
	if (is_new_generation(d) && epoch_cmp(role->epoch, d->fence.epoch) == 0) {
		snprintf(role->recovery, sizeof(role->recovery), "%s", command);
		d->failover->role_dirty = true;
	}
}

void failover_set_split_brain(struct director *d, bool split_brain)
{
	d->failover->split_brain = split_brain;
}

/* --- Taking the role --- */

/* Write the role record and delete any marker, in one batch. */
static void stage_role(struct director *d)
{
	struct pending_batch *batch = pending_batches_current(&d->batches);
	struct commit_action action = {.kind = ON_COMMIT_ROLE_RECORDED, .subject = d->config.self};

	must(d->failover->role_dirty);
	d->failover->role_dirty = false;
	stage_put(d, batch, state_key_role(),
		  ENCODE_RECORD(d, role_record_encode, &d->failover->next_role));
	stage_delete(d, batch, state_key_held());
	if (d->failover->override_pending)
		action.reply = d->failover->override_reply;
	pending_batch_on_commit(batch, &action);
}

static void set_holding(struct director *d, bool holding)
{
	d->failover->holding = holding;
	for (uint32_t i = 0; i < d->workers.count; i++) {
		struct worker_entry *worker = d->workers.entries[i];

		worker->role_is_held = holding && id_equal(worker->id, d->failover->held.node);
	}
}

/* Prepare the role record that failover_turn() will stage. */
static void assume_role(struct director *d, enum role_cause cause, struct id from, bool by_operator)
{
	struct failover_state *f = d->failover;
	bool loss_known = f->leader_lost_us != 0 && f->leader_lost_us <= d->now_us;

	f->next_role = (struct role_record){
		.node = d->config.self,
		.epoch = d->fence.epoch,
		.since_us = txn_time(d),
		.cause = cause,
		.previous = from,
		.outage_ms = loss_known ? (d->now_us - f->leader_lost_us) / 1000 : 0,
		.by_operator = by_operator};
	failover_node_name(d, d->config.self, f->next_role.name);
	failover_node_name(d, from, f->next_role.previous_name);
	f->role_dirty = true;
	set_holding(d, false);
}

/* Take or hold the role when this node starts serving. */
static void failover_start(struct director *d)
{
	struct failover_state *f = d->failover;
	bool ours = f->has_role && is_self(d, f->role.node);
	char text[ROLE_HELD_TEXT_MAX];

	must(d->serving);
	set_holding(d, f->has_held && !is_self(d, f->held.node));
	f->hand_back_us = d->now_us;
	f->role_dirty = false;
	if (f->shutting_down)
		return; /* re-elected during shutdown: leave the records alone */
	if (f->holding) {
		outbox_log_event(d->outbox, LOG_LEVEL_WARN, LOG_EVENT_OTHER,
				 log_subject_named(f->held.node, f->held.name),
				 "role is kept for another node: %s",
				 role_held_text(&f->held, text));
	} else if (f->has_held && f->has_role && !ours) {
		assume_role(d, ROLE_CAUSE_SWITCHED_OVER, f->role.node, f->held.by_operator);
	} else if (f->has_held) {
		assume_role(d, ROLE_CAUSE_RETURNED, f->previous_leader, f->held.by_operator);
	} else if (ours && is_new_generation(d)) {
		assume_role(d, ROLE_CAUSE_RETURNED, f->role.node, f->role.by_operator);
	} else if (ours) {
		/* Re-elected: only the epoch changes. */
		f->next_role = f->role;
		f->next_role.epoch = d->fence.epoch;
		f->role_dirty = true;
	} else {
		assume_role(d, f->has_role ? ROLE_CAUSE_FAILED_OVER : ROLE_CAUSE_FOUNDED,
			    f->has_role ? f->role.node : id_none, false);
	}
	f->leader_lost_us = 0;
}

/* --- Handing it over --- */

/* Tell a client that the role has moved. */
static void send_role_change(struct director *d, const struct reply_target *reply, const char *from,
			     struct id to, uint64_t took_us)
{
	struct role_change change = {.took_ms = took_us / 1000};

	snprintf(change.from, sizeof(change.from), "%s", from);
	failover_node_name(d, to, change.to);
	reply_body(reply, ENCODE_BODY(d, switchover_response_encode, &change), d->outbox);
}

static void notify_stopped(struct outbox *outbox)
{
	struct notification notification = {.kind = NOTIFY_STOPPED};

	outbox_notify(outbox, &notification);
}

static void clear_handover(struct director *d)
{
	struct worker_entry *local_worker = worker_table_find(&d->workers, d->config.self);

	/* Undo the pause that wait_for_local_jobs() may have set. */
	if (d->failover->handover.phase != HANDOVER_NONE && local_worker)
		worker_entry_end_backoff(local_worker);
	d->failover->handover = (struct handover){0};
}

static void end_handover(struct director *d)
{
	bool for_shutdown = d->failover->handover.for_shutdown;

	must(!d->failover->handover.reply_pending);
	clear_handover(d);
	if (for_shutdown)
		notify_stopped(d->outbox);
}

/* End the handover, with an error for the client if one is waiting. */
static void fail_handover(struct director *d, uint8_t code, const char *reason)
{
	struct handover *handover = &d->failover->handover;

	if (handover->reply_pending && code == EXIT_NO_DIRECTOR)
		reply_outcome_unknown(&handover->reply, reason, d->outbox);
	else if (handover->reply_pending)
		reply_error(&handover->reply, code, reason, d->outbox);
	handover->reply_pending = false;
	end_handover(d);
}

/* The target has become the leader. */
static void complete_handover(struct director *d)
{
	struct handover *handover = &d->failover->handover;
	uint64_t took_us = d->now_us - handover->started_us;
	char name[NAME_MAX_LEN + 1];
	const char *target = failover_node_name(d, handover->target, name);

	outbox_log_event(d->outbox, LOG_LEVEL_INFO, LOG_EVENT_OTHER,
			 log_subject_named(handover->target, target),
			 "role handed over: to=%s took_ms=%" PRIu64, target, took_us / 1000);
	if (handover->reply_pending)
		send_role_change(d, &handover->reply, failover_node_name(d, d->config.self, name),
				 handover->target, took_us);
	handover->reply_pending = false;
	end_handover(d);
}

static void request_transfer(struct director *d)
{
	struct notification notification = {.kind = NOTIFY_TRANSFER_LEADER,
					    .leader = {.node_id = d->failover->handover.target}};

	d->failover->handover.retry_us = d->now_us + TRANSFER_RETRY_US;
	outbox_notify(d->outbox, &notification);
}

static void stage_marker(struct director *d)
{
	struct handover *handover = &d->failover->handover;
	struct pending_batch *batch = pending_batches_current(&d->batches);
	char text[AUDIT_TEXT_MAX], own_name[NAME_MAX_LEN + 1];

	must(handover->phase == HANDOVER_MARKING);
	stage_put(d, batch, state_key_held(),
		  ENCODE_RECORD(d, held_record_encode, &handover->marker));
	if (handover->marker.by_operator) {
		snprintf(text, sizeof(text), "%s -> %s",
			 failover_node_name(d, d->config.self, own_name), handover->marker.name);
		txn_audit(d, batch, &handover->reply, "switch-over", text);
	}
	pending_batch_on_commit(batch, &(struct commit_action){.kind = ON_COMMIT_HAND_OVER,
							       .subject = handover->target,
							       .reply = handover->reply});
}

static void list_schedulers(const struct director *d, struct held_record *marker)
{
	marker->scheduler_count = 0;
	if (!standbys_are_known(d) || standbys_count(d) == STORE_REPLICAS_MAX)
		return;
	marker->schedulers[marker->scheduler_count++] = d->config.self;
	for (uint32_t i = 0; i < standbys_count(d); i++)
		marker->schedulers[marker->scheduler_count++] = standbys_at(d, i)->node;
}

/* Stop assigning and reserve the role for `target`. A `ttl_us` of 0 never expires. */
static void start_marking(struct director *d, struct id target, uint64_t ttl_us)
{
	struct handover *handover = &d->failover->handover;
	uint64_t stamp = txn_time(d);

	handover->phase = HANDOVER_MARKING;
	handover->deadline_us = d->now_us + HANDOVER_TIMEOUT_US;
	handover->marker.node = target;
	handover->marker.since_us = stamp;
	handover->marker.expires_us = ttl_us ? stamp + ttl_us : 0;
	handover->marker.is_voter = standbys_have_quorum(d);
	handover->marker.boot = is_self(d, target) ? d->config.boot : 0;
	failover_node_name(d, target, handover->marker.name);
	if (is_self(d, target))
		list_schedulers(d, &handover->marker);
	stage_marker(d);
}

static void start_transfer(struct director *d)
{
	struct handover *handover = &d->failover->handover;

	handover->phase = HANDOVER_TRANSFERRING;
	handover->deadline_us = d->now_us + HANDOVER_TIMEOUT_US;
	/* Without a standby there is nothing to transfer; the marker outlasts the shutdown. */
	if (handover->for_shutdown && !standbys_first_ready(d))
		fail_handover(d, EXIT_NO_DIRECTOR, ERROR_NO_DIRECTOR);
	else
		request_transfer(d);
}

/* The handover timed out. Resume as director; staging the role record deletes the marker. */
static void abandon_handover(struct director *d)
{
	struct failover_state *f = d->failover;
	bool ours = f->has_role && is_self(d, f->role.node);
	char reason[REASON_TEXT_MAX];

	if (!d->serving) {
		fail_handover(d, EXIT_NO_DIRECTOR, ERROR_NO_DIRECTOR);
		return;
	}
	snprintf(reason, sizeof(reason),
		 "%.64s did not take over as director in time; nothing has changed",
		 f->handover.marker.name);
	outbox_log_event(d->outbox, LOG_LEVEL_WARN, LOG_EVENT_OTHER,
			 log_subject_named(f->handover.marker.node, f->handover.marker.name),
			 "role was not handed over: to=%s", f->handover.marker.name);
	if (ours)
		f->next_role = f->role;
	else /* this node was holding, and the operator's request has ended that */
		assume_role(d, ROLE_CAUSE_SWITCHED_OVER, f->role.node,
			    f->handover.marker.by_operator);
	f->next_role.epoch = d->fence.epoch;
	f->role_dirty = true;
	fail_handover(d, EXIT_ERROR, reason);
}

void failover_switch_over(struct director *d, struct id target,
			  const struct switchover_request *args, const struct reply_target *reply)
{
	d->failover->handover = (struct handover){.target = target,
						  .marker.by_operator = !args->preferred,
						  .reply_pending = true,
						  .reply = *reply,
						  .started_us = d->now_us,
						  .deadline_us = d->now_us + LOCAL_JOBS_TIMEOUT_US};
	if (failover_local_attempts(d) > 0 && !args->force)
		d->failover->handover.phase = HANDOVER_WAITING;
	else
		start_marking(d, target, HANDOVER_MARKER_TTL_US);
}

void failover_hand_over(struct director *d, struct id target)
{
	d->failover->handover = (struct handover){.target = target, .started_us = d->now_us};
	start_marking(d, target, HANDOVER_MARKER_TTL_US);
}

/* Let the local worker's jobs finish, using its back-off flag to keep new ones away. */
static void wait_for_local_jobs(struct director *d)
{
	struct worker_entry *worker = worker_table_find(&d->workers, d->config.self);

	if (!standbys_is_ready(standbys_find(d, d->failover->handover.target))) {
		fail_handover(d, EXIT_ERROR,
			      "cannot switch over: the standby is no longer up to date");
	} else if (failover_local_attempts(d) == 0) {
		start_marking(d, d->failover->handover.target, HANDOVER_MARKER_TTL_US);
	} else if (d->now_us >= d->failover->handover.deadline_us) {
		fail_handover(d, EXIT_TIMEOUT,
			      "timed out waiting for jobs on the director's own worker; use "
			      "--force to switch anyway");
	} else if (worker) {
		worker_entry_pause_assignments(worker);
	}
}

void failover_link_down(struct director *d, uint64_t link)
{
	if (d->failover->handover.phase == HANDOVER_WAITING &&
	    d->failover->handover.reply_pending && d->failover->handover.reply.peer.link == link)
		clear_handover(d);
}

void failover_committed(struct director *d, const struct commit_action *action)
{
	struct failover_state *f = d->failover;

	if (action->kind == ON_COMMIT_HAND_OVER) {
		if (f->handover.phase == HANDOVER_MARKING)
			start_transfer(d);
		return;
	}
	outbox_log_event(d->outbox, LOG_LEVEL_INFO, LOG_EVENT_OTHER,
			 log_subject_named(f->role.node, f->role.name),
			 "role assumed: how=%s from=%s epoch=%" PRIu64 ".%" PRIu64
			 " took_ms=%" PRIu64,
			 role_record_cause(&f->role),
			 f->role.previous_name[0] ? f->role.previous_name : "nobody",
			 f->role.epoch.generation, f->role.epoch.term, f->role.outage_ms);
	if (!f->override_pending)
		return;
	f->override_pending = false;
	send_role_change(d, &f->override_reply, f->role.previous_name, d->config.self, 0);
}

void failover_rolled_back(struct director *d, const struct commit_action *action)
{
	if (action->kind == ON_COMMIT_HAND_OVER && d->failover->handover.phase == HANDOVER_MARKING)
		d->failover->handover.retry_us = d->now_us;
	else if (action->kind == ON_COMMIT_ROLE_RECORDED)
		d->failover->role_dirty = true;
}

/* This node stops serving. A switch-over that is transferring stays open until the new leader is
 * known. */
static void failover_stop(struct director *d)
{
	struct failover_state *f = d->failover;

	if (f->override_pending)
		reply_outcome_unknown(&f->override_reply, ERROR_NO_DIRECTOR, d->outbox);
	f->override_pending = false;
	f->role_dirty = false;
	f->holding = false;
	standbys_clear(d);
	if (f->handover.phase == HANDOVER_NONE)
		return;
	if (f->handover.phase == HANDOVER_TRANSFERRING && !f->handover.for_shutdown)
		return; /* failover_handle_leader() reports the outcome */
	fail_handover(d, EXIT_NO_DIRECTOR, ERROR_NO_DIRECTOR);
}

void failover_handle_leader(struct director *d, const struct notification *notification)
{
	struct failover_state *f = d->failover;
	bool is_target = id_equal(notification->leader.node_id, f->handover.target);

	if (notification->leader.is_self && notification->leader.previous_contact_us)
		f->leader_lost_us = notification->leader.previous_contact_us;
	if (id_is_none(notification->leader.node_id) ||
	    (notification->leader.is_self && !notification->leader.serving))
		return;
	if (!notification->leader.is_self) {
		f->previous_leader = notification->leader.node_id;
		f->leader_lost_us = 0;
	}
	if (f->handover.phase != HANDOVER_TRANSFERRING)
		return;
	must(!d->serving);
	if (notification->leader.is_self) {
		fail_handover(d, EXIT_ERROR,
			      "switch-over failed: the same director was elected again");
	} else if (!is_target) {
		fail_handover(d, EXIT_ERROR,
			      "a different scheduler became director; see `witan director`");
	} else {
		complete_handover(d);
	}
}

void failover_handle_shutdown(struct director *d, const struct notification *notification)
{
	struct failover_state *f = d->failover;
	struct handover *handover = &f->handover;
	const struct standby *standby = standbys_first_ready(d);

	f->shutting_down = true;
	if (handover->phase == HANDOVER_WAITING)
		fail_handover(d, EXIT_NO_DIRECTOR, "the director is shutting down; try again");
	if (!d->serving) {
		notify_stopped(d->outbox);
		return;
	}
	if (handover->phase != HANDOVER_NONE) {
		handover->for_shutdown = true; /* let the running handover finish first */
		return;
	}
	if (f->role_dirty)
		stage_role(d);
	*handover = (struct handover){.for_shutdown = true, .started_us = d->now_us};
	if (f->holding) {
		start_transfer(d); /* keep the other node's marker */
	} else if (!notification->stop.hand_over) {
		start_marking(d, d->config.self, notification->stop.hold_s * UINT64_C(1000000));
	} else if (standby) {
		handover->target = standby->node;
		start_marking(d, standby->node, HANDOVER_MARKER_TTL_US);
	} else {
		end_handover(d);
	}
}

void failover_cancel_final_transfer(struct director *d)
{
	const struct handover *handover = &d->failover->handover;

	if (handover->phase == HANDOVER_TRANSFERRING && handover->for_shutdown)
		fail_handover(d, EXIT_NO_DIRECTOR, ERROR_NO_DIRECTOR);
}

/* --- Holding it for another node --- */

/* A node that reserved the role at shutdown must have restarted since, or the role would go back
 * to the process that is exiting. */
static bool held_node_is_back(const struct director *d)
{
	const struct failover_state *f = d->failover;
	const struct worker_entry *worker = worker_table_find(&d->workers, f->held.node);
	bool restarted = f->held.boot == 0 ||
			 (worker && worker->has_node_info && worker->gossip_boot > f->held.boot);

	return restarted && standbys_is_ready(standbys_find(d, f->held.node));
}

static bool joined_after_stop(const struct held_record *held, struct id node)
{
	return held->scheduler_count > 0 &&
	       !ids_contain(held->schedulers, held->scheduler_count, node);
}

/* True if a scheduler that the stopped director did not know leads, or could take over. */
static bool has_replacement(const struct director *d)
{
	for (uint32_t i = 0; i < standbys_count(d); i++)
		if (standbys_is_ready(standbys_at(d, i)) &&
		    joined_after_stop(&d->failover->held, standbys_at(d, i)->node))
			return true;
	return joined_after_stop(&d->failover->held, d->config.self);
}

/* Returns NULL while the hold should continue. */
static const char *hold_end_reason(const struct director *d)
{
	const struct failover_state *f = d->failover;
	const struct standby *standby = standbys_find(d, f->held.node);
	const struct worker_entry *worker = worker_table_find(&d->workers, f->held.node);
	bool alive = worker && worker->has_node_info && worker->member_state <= MEMBER_SUSPECT;
	uint64_t ttl_us = f->held.expires_us - f->held.since_us;

	/* A node that was only demoted to learner in a full cluster stop keeps its claim. */
	if (f->held.is_voter && standbys_are_known(d) && !standby && !alive)
		return "it was replaced as voter";
	/* Other schedulers have the votes now, so it would return as a learner and cannot lead. */
	if (!(standby && standby->is_voter) && standbys_have_quorum(d) && standbys_first_ready(d))
		return "it was replaced as voter";
	if (!alive && has_replacement(d))
		return "a new scheduler replaced it";
	/* Wall clocks may disagree, so also limit the hold by the time elapsed on this node. */
	if (f->held.expires_us &&
	    (d->wall_us >= f->held.expires_us || d->now_us >= d->serving_since_us + ttl_us))
		return "it did not come back in time";
	return NULL;
}

static void end_hold(struct director *d, const char *reason, bool by_operator)
{
	struct failover_state *f = d->failover;

	outbox_log_event(d->outbox, LOG_LEVEL_WARN, LOG_EVENT_OTHER,
			 log_subject_named(f->held.node, f->held.name),
			 "role is kept no longer: for=%s why=\"%s\"", f->held.name, reason);
	assume_role(d, ROLE_CAUSE_SWITCHED_OVER, f->has_role ? f->role.node : f->held.node,
		    by_operator);
}

void failover_override_hold(struct director *d, const struct reply_target *reply)
{
	struct failover_state *f = d->failover;
	char text[AUDIT_TEXT_MAX], own_name[NAME_MAX_LEN + 1];

	must(f->holding);
	snprintf(text, sizeof(text), "%s -> %s", f->held.name,
		 failover_node_name(d, d->config.self, own_name));
	end_hold(d, "an operator switched over", true);
	txn_audit(d, pending_batches_current(&d->batches), reply, "switch-over", text);
	f->override_reply = *reply;
	f->override_pending = true;
}

static void check_hold(struct director *d)
{
	struct failover_state *f = d->failover;

	must(f->has_held);
	const char *reason = hold_end_reason(d);
	if (reason) {
		end_hold(d, reason, false);
	} else if (f->hand_back_us <= d->now_us && held_node_is_back(d)) {
		struct notification notification = {.kind = NOTIFY_TRANSFER_LEADER,
						    .leader = {.node_id = f->held.node}};

		f->hand_back_us = d->now_us + TRANSFER_RETRY_US;
		outbox_log_event(d->outbox, LOG_LEVEL_INFO, LOG_EVENT_OTHER,
				 log_subject_named(f->held.node, f->held.name),
				 "role is being handed back: to=%s", f->held.name);
		outbox_notify(d->outbox, &notification);
	}
}

/* --- Timers --- */

/* Advance a handover or hold. Call in every turn, whether serving or not. */
static void failover_turn(struct director *d)
{
	struct handover *handover = &d->failover->handover;
	bool backing_off = txn_is_backing_off(d);

	if (handover->phase == HANDOVER_WAITING)
		wait_for_local_jobs(d);
	if (handover->phase == HANDOVER_MARKING && handover->retry_us && !backing_off) {
		handover->retry_us = 0;
		stage_marker(d);
	}
	if (handover->phase >= HANDOVER_MARKING && !handover->for_shutdown &&
	    d->now_us >= handover->deadline_us)
		abandon_handover(d);
	else if (handover->phase == HANDOVER_TRANSFERRING && handover->for_shutdown && d->serving &&
		 !standbys_first_ready(d))
		fail_handover(d, EXIT_NO_DIRECTOR, ERROR_NO_DIRECTOR);
	else if (handover->phase == HANDOVER_TRANSFERRING && d->serving &&
		 d->now_us >= handover->retry_us)
		request_transfer(d);
	if (!d->serving)
		return;
	if (d->failover->holding && handover->phase == HANDOVER_NONE)
		check_hold(d);
	if (d->failover->role_dirty && !backing_off && handover->phase == HANDOVER_NONE)
		stage_role(d);
}

static uint64_t failover_deadline_us(const struct director *d)
{
	const struct failover_state *f = d->failover;
	const struct handover *handover = &f->handover;
	uint64_t deadline_us = UINT64_MAX;

	if (handover->phase != HANDOVER_NONE && !handover->for_shutdown)
		deadline_us = handover->deadline_us;
	if (!d->serving)
		return deadline_us;
	if (handover->phase == HANDOVER_TRANSFERRING)
		deadline_us = min_u64(deadline_us, handover->retry_us);
	if (f->holding && handover->phase == HANDOVER_NONE) {
		if (f->held.expires_us)
			deadline_us = min_u64(deadline_us,
					      d->serving_since_us +
						      (f->held.expires_us - f->held.since_us));
		if (held_node_is_back(d))
			deadline_us = min_u64(deadline_us, f->hand_back_us);
	}
	return deadline_us;
}

const struct director_module failover_module = {
	.state = MODULE_STATE(failover),
	.load = failover_load,
	.start = failover_start,
	.stop = failover_stop,
	.turn = failover_turn,
	.deadline_us = failover_deadline_us,
};
