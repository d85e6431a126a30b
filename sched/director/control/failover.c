/* The director and its role: how it came to us, how it goes to another, and for whom it is held.
 *
 * The row `held` says for whom the role is meant. Whoever is stopped normally commits it for itself, whoever hands the
 * role over commits it for the other, both before leadership moves; from then on nothing new is assigned until the one
 * that is meant leads, and lifts the mark with its first batch. So a mark for ourselves tells a new director how the role
 * came (it returned, or was switched over), and the absence of one that the director before was lost.
 *
 * Who leads while it is held for another does all but assign, and hands leadership to that one as soon as it is a voter,
 * heard and up to date. The mark ends when that one is replaced as voter, when a person switches over, or in time; then
 * who leads takes the role on. */
#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "core/base/must.h"
#include "core/base/pack.h"
#include "sched/director/control/internal.h"
#include "sched/director/model/audit.h"
#include "sched/director/model/role_monitor.h"

#define HANDOVER_TIMEOUT_US UINT64_C(3000000) /* nobody took it by then: we go on */
#define TRANSFER_RETRY_US   UINT64_C(700000)  /* above the time the store gives one transfer */

static const char SPLIT_BRAIN_ERROR[] =
	"two generations met: look at `witan store`, then retire one";
static const char STOPPED[] = "no director now: ask again";

/* --- who --- */

const char *failover_node_name(const struct director *d, struct id id, char out[NAME_MAX_LEN + 1])
{
	const struct worker_entry *worker =
		id_is_none(id) ? NULL : worker_table_find(&d->workers, id);

	if (id_is_none(id))
		out[0] = '\0';
	else if (worker && worker->name[0])
		worker_entry_name(worker, out);
	else if (d->has_role && id_equal(id, d->role.node)) /* it may be long gone */
		memcpy(out, d->role.name, sizeof(d->role.name));
	else
		snprintf(out, NAME_MAX_LEN + 1, "%s", id_text(id).s);
	return out;
}

static bool is_self(const struct director *d, struct id id)
{
	return id_equal(id, d->config.self);
}

const struct standby *failover_find_standby(const struct director *d, struct id id)
{
	for (uint32_t i = 0; i < d->standbys; i++)
		if (id_equal(d->standby[i].node, id))
			return &d->standby[i];
	return NULL;
}

bool failover_standby_is_ready(const struct standby *standby)
{
	return standby && standby->is_voter && standby->reachable && standby->caught_up;
}

/* The first that could take it over now; NULL: nobody. */
const struct standby *failover_ready_standby(const struct director *d)
{
	for (uint32_t i = 0; i < d->standbys; i++)
		if (failover_standby_is_ready(&d->standby[i]))
			return &d->standby[i];
	return NULL;
}

uint32_t failover_local_attempts(const struct director *d)
{
	const struct worker_entry *worker = worker_table_find(&d->workers, d->config.self);

	return worker ? worker->used_slots : 0;
}

/* --- the rows --- */

void failover_apply_record(struct director *d, enum state_kind kind, struct bytes value)
{
	if (kind == STATE_ROLE)
		d->has_role = role_record_decode(value, &d->role) == OK;
	else if (kind == STATE_HELD)
		d->is_held = held_record_decode(value, &d->held) == OK;
}

void failover_load(struct director *d)
{
	struct state_key role = state_key_role(), held = state_key_held();
	struct bytes value;

	d->has_role = d->is_held = false;
	if (kv_get(d->map, state_key_bytes(&role), &value) == OK)
		failover_apply_record(d, STATE_ROLE, value);
	if (kv_get(d->map, state_key_bytes(&held), &value) == OK)
		failover_apply_record(d, STATE_HELD, value);
}

void txn_audit(struct director *d, struct pending_batch *batch, uint32_t uid, struct id node,
	       const char *action, const char *text)
{
	struct state_key key = audit_key(txn_stamp(d));
	struct audit_record record = {.uid = uid, .node = id_is_none(node) ? d->config.self : node};
	struct bytes oldest;
	enum err err;

	snprintf(record.action, sizeof(record.action), "%s", action);
	snprintf(record.text, sizeof(record.text), "%s", text);
	buffer_clear(&d->record);
	err = audit_record_encode(&record, &d->record);
	must(err == OK);
	pending_batch_put(&d->batches, batch, state_key_bytes(&key), buffer_bytes(&d->record));
	if (audit_find_evictable(d->map, &oldest))
		pending_batch_delete(&d->batches, batch, oldest);
}

void failover_handle_generation(struct director *d, const struct notification *notification)
{
	struct state_key key = audit_key(notification->generation.wall_us);
	struct audit_record record = {.uid = notification->generation.uid,
				      .node = notification->generation.node};
	struct pending_batch *batch;
	struct bytes value;
	enum err err;

	d->retired = notification->generation.retired;
	if (!d->serving || kv_get(d->map, state_key_bytes(&key), &value) == OK)
		return;
	snprintf(record.action, sizeof(record.action), "%s",
		 notification->generation.is_retirement ? "store retire" : "confirm-loss");
	snprintf(record.text, sizeof(record.text), "%.*s", (int)notification->generation.text.len,
		 (const char *)notification->generation.text.data);
	batch = pending_batches_current(&d->batches);
	buffer_clear(&d->record);
	err = audit_record_encode(&record, &d->record);
	must(err == OK);
	pending_batch_put(&d->batches, batch, state_key_bytes(&key), buffer_bytes(&d->record));
}

const char *failover_check_writable(const struct director *d)
{
	return d->apart ? SPLIT_BRAIN_ERROR : NULL;
}

/* The role is ours from now on: the row, and the end of any mark, in one batch. */
static void stage_role(struct director *d)
{
	struct pending_batch *batch = pending_batches_current(&d->batches);
	struct state_key role = state_key_role(), held = state_key_held();
	enum err err;

	must(d->role_due);
	d->role_due = false;
	buffer_clear(&d->record);
	err = role_record_encode(&d->next, &d->record);
	must(err == OK);
	pending_batch_put(&d->batches, batch, state_key_bytes(&role), buffer_bytes(&d->record));
	pending_batch_delete(&d->batches, batch, state_key_bytes(&held));
	pending_batch_on_commit(batch, &(struct commit_action){.kind = ON_COMMIT_ROLE_RECORDED});
}

/* Writes `next`: how the role came to us. */
static void assume_role(struct director *d, enum role_cause how, struct id from, bool manual)
{
	bool loss_known = d->lost_us != 0 && d->lost_us <= d->now_us;

	d->next =
		(struct role_record){.node = d->config.self,
				     .epoch = d->fence.epoch,
				     .since_us = txn_stamp(d),
				     .cause = how,
				     .previous = from,
				     .outage_ms = loss_known ? (d->now_us - d->lost_us) / 1000 : 0,
				     .by_operator = manual};
	failover_node_name(d, d->config.self, d->next.name);
	failover_node_name(d, from, d->next.previous_name);
	d->role_due = true;
	d->holding = false;
}

/* --- it came --- */

void failover_start(struct director *d, struct outbox *outbox)
{
	bool ours = d->has_role && is_self(d, d->role.node);
	char text[ROLE_HELD_TEXT_MAX];

	must(d->serving);
	d->holding = d->is_held && !is_self(d, d->held.node);
	d->hold_us = d->now_us;
	d->role_due = false;
	if (d->ends)
		return; /* it leads once more in its last moments: nothing is taken on */
	if (d->holding) {
		outbox_log(outbox, LOG_LEVEL_WARN, "role is kept for another: %s",
			   role_held_text(&d->held, text));
	} else if (d->is_held) {
		assume_role(d,
			    !d->has_role || ours ? ROLE_CAUSE_RETURNED : ROLE_CAUSE_SWITCHED_OVER,
			    d->has_role && !ours ? d->role.node : d->led_by, d->held.by_operator);
	} else if (ours) {
		/* Elected again: the role did not move. */
		d->next = d->role;
		d->next.epoch = d->fence.epoch;
		d->role_due = true;
	} else {
		assume_role(d, d->has_role ? ROLE_CAUSE_FAILED_OVER : ROLE_CAUSE_FOUNDED,
			    d->has_role ? d->role.node : id_none, false);
	}
	d->lost_us = 0;
}

/* --- it goes --- */

static void encode_switchover_result(struct director *d, const char *to, const char *from,
				     uint64_t took_us)
{
	struct pack p;

	buffer_clear(&d->body);
	pack_init(&p, &d->body);
	pack_array(&p, 3);
	pack_str(&p, to);
	pack_str(&p, from);
	pack_u64(&p, took_us / 1000);
	must(pack_err(&p) == OK);
}

static void answer_handover(struct director *d, uint8_t code, const char *reason,
			    struct outbox *outbox)
{
	struct bytes body = {0};

	if (!d->move.reply_pending)
		return;
	if (code == EXIT_OK)
		body = buffer_bytes(&d->body);
	reply_send(outbox, &d->move.reply, code, body, reason);
	d->move.reply_pending = false;
}

static void notify_stopped(struct outbox *outbox)
{
	struct notification notification = {.kind = NOTIFY_STOPPED};

	outbox_notify(outbox, &notification);
}

static void clear_handover(struct director *d)
{
	struct worker_entry *local_worker = worker_table_find(&d->workers, d->config.self);

	if (d->move.phase != HANDOVER_NONE && local_worker) /* perhaps it waited first */
		worker_entry_end_backoff(local_worker);
	d->move = (struct handover){0};
}

static void end_handover(struct director *d, struct outbox *outbox)
{
	bool for_shutdown = d->move.for_shutdown;

	must(!d->move.reply_pending);
	clear_handover(d);
	if (for_shutdown)
		notify_stopped(outbox);
}

static void request_transfer(struct director *d, struct outbox *outbox)
{
	struct notification notification = {.kind = NOTIFY_TRANSFER_LEADER,
					    .leader = {.node_id = d->move.target}};

	d->move.retry_us = d->now_us + TRANSFER_RETRY_US;
	outbox_notify(outbox, &notification);
}

static void stage_marker(struct director *d)
{
	struct handover *handover = &d->move;
	struct pending_batch *batch = pending_batches_current(&d->batches);
	struct state_key held = state_key_held();
	char text[AUDIT_TEXT_MAX], own_name[NAME_MAX_LEN + 1];
	enum err err;

	must(handover->phase == HANDOVER_MARKING);
	buffer_clear(&d->record);
	err = held_record_encode(&handover->marker, &d->record);
	must(err == OK);
	pending_batch_put(&d->batches, batch, state_key_bytes(&held), buffer_bytes(&d->record));
	if (handover->marker.by_operator) {
		snprintf(text, sizeof(text), "%s -> %s",
			 failover_node_name(d, d->config.self, own_name), handover->marker.name);
		txn_audit(d, batch, handover->uid, handover->reply.peer.id, "switch-over", text);
	}
	pending_batch_on_commit(batch, &(struct commit_action){.kind = ON_COMMIT_HAND_OVER});
}

/* From now on nothing new is assigned. `for_us`: the role is kept for us. */
void start_marking(struct director *d, struct id target, uint64_t ttl_us)
{
	struct handover *handover = &d->move;
	uint64_t stamp = txn_stamp(d);

	handover->phase = HANDOVER_MARKING;
	handover->deadline_us = d->now_us + HANDOVER_TIMEOUT_US;
	handover->marker.node = target;
	handover->marker.since_us = stamp;
	handover->marker.expires_us = ttl_us ? stamp + ttl_us : 0;
	handover->marker.is_voter = d->keeps_vote;
	handover->marker.boot = is_self(d, target) ? d->config.boot : 0;
	failover_node_name(d, target, handover->marker.name);
	stage_marker(d);
}

static void start_transfer(struct director *d, struct outbox *outbox)
{
	struct handover *handover = &d->move;

	handover->phase = HANDOVER_TRANSFERRING;
	handover->deadline_us = d->now_us + HANDOVER_TIMEOUT_US;
	if (handover->for_shutdown && !failover_ready_standby(d))
		end_handover(d, outbox); /* nobody to take it: it is ours when we come back */
	else
		request_transfer(d, outbox);
}

/* Nobody took it: the mark is lifted, we go on. */
static void abandon_handover(struct director *d, struct outbox *outbox)
{
	bool ours = d->has_role && is_self(d, d->role.node);
	char reason[160];

	if (!d->serving) {
		answer_handover(d, EXIT_NO_DIRECTOR, STOPPED, outbox);
		end_handover(d, outbox);
		return;
	}
	snprintf(reason, sizeof(reason), "%.64s did not take the role over: nothing has changed",
		 d->move.marker.name);
	outbox_log(outbox, LOG_LEVEL_WARN, "role was not handed over: to=%s", d->move.marker.name);
	answer_handover(d, EXIT_ERROR, reason, outbox);
	if (ours)
		d->next = d->role;
	else /* it was held for another, and a person ended that */
		assume_role(d, ROLE_CAUSE_SWITCHED_OVER, d->role.node, d->move.marker.by_operator);
	d->next.epoch = d->fence.epoch;
	d->role_due = true;
	end_handover(d, outbox);
}

void failover_committed(struct director *d, const struct commit_action *action,
			struct outbox *outbox)
{
	char own_name[NAME_MAX_LEN + 1];

	if (action->kind == ON_COMMIT_HAND_OVER) {
		if (d->move.phase == HANDOVER_MARKING)
			start_transfer(d, outbox);
		return;
	}
	outbox_log(outbox, LOG_LEVEL_INFO,
		   "role taken on: how=%s from=%s epoch=%" PRIu64 ".%" PRIu64 " took_ms=%" PRIu64,
		   role_cause_name(d->role.cause),
		   d->role.previous_name[0] ? d->role.previous_name : "nobody",
		   d->role.epoch.generation, d->role.epoch.term, d->role.outage_ms);
	if (!d->role_called)
		return;
	d->role_called = false;
	encode_switchover_result(d, failover_node_name(d, d->config.self, own_name),
				 d->role.previous_name, 0);
	reply_send(outbox, &d->role_reply, EXIT_OK, buffer_bytes(&d->body), "");
}

/* Decided anew: after a pause, with the next batch. */
void failover_rolled_back(struct director *d, const struct commit_action *action)
{
	if (action->kind == ON_COMMIT_HAND_OVER && d->move.phase == HANDOVER_MARKING)
		d->move.retry_us = d->now_us;
	else if (action->kind == ON_COMMIT_ROLE_RECORDED)
		d->role_due = true;
}

void failover_stop(struct director *d, struct outbox *outbox)
{
	if (d->role_called)
		reply_send(outbox, &d->role_reply, EXIT_NO_DIRECTOR, (struct bytes){0}, STOPPED);
	d->role_called = false;
	d->role_due = false;
	d->holding = false;
	d->standbys = 0;
	d->standbys_told = false;
	if (d->move.phase == HANDOVER_NONE)
		return;
	if (d->move.phase == HANDOVER_TRANSFERRING && !d->move.for_shutdown)
		return; /* who took it is to be told yet */
	answer_handover(d, EXIT_NO_DIRECTOR, STOPPED, outbox);
	end_handover(d, outbox);
}

void failover_handle_leader(struct director *d, const struct notification *notification,
			    struct outbox *outbox)
{
	char leader_name[NAME_MAX_LEN + 1], own_name[NAME_MAX_LEN + 1];
	uint64_t took_us = d->now_us - d->move.started_us;
	bool is_target = id_equal(notification->leader.node_id, d->move.target);

	if (notification->leader.is_self && notification->leader.previous_contact_us)
		d->lost_us = notification->leader.previous_contact_us;
	if (id_is_none(notification->leader.node_id) ||
	    (notification->leader.is_self && !notification->leader.serving))
		return;
	if (!notification->leader.is_self) {
		d->led_by = notification->leader.node_id;
		d->lost_us = 0;
	}
	if (d->move.phase != HANDOVER_TRANSFERRING)
		return;
	must(!d->serving);
	if (notification->leader.is_self) {
		answer_handover(d, EXIT_ERROR, "the role came back: nothing has changed", outbox);
	} else if (!is_target) {
		answer_handover(d, EXIT_ERROR, "another took the role over: see `witan director`",
				outbox);
	} else {
		outbox_log(outbox, LOG_LEVEL_INFO, "role handed over: to=%s took_ms=%" PRIu64,
			   failover_node_name(d, notification->leader.node_id, leader_name),
			   took_us / 1000);
		encode_switchover_result(
			d, failover_node_name(d, notification->leader.node_id, leader_name),
			failover_node_name(d, d->config.self, own_name), took_us);
		answer_handover(d, EXIT_OK, "", outbox);
	}
	end_handover(d, outbox);
}

void failover_handle_standbys(struct director *d, const struct notification *notification)
{
	d->standbys_told = true;
	d->standbys = notification->standbys.count;
	must(d->standbys <= STORE_REPLICAS_MAX);
	for (uint32_t i = 0; i < d->standbys; i++)
		d->standby[i] = notification->standbys.list[i];
	d->keeps_vote = notification->standbys.has_quorum;
}

/* --- the node is to end --- */

void failover_handle_shutdown(struct director *d, const struct notification *notification,
			      struct outbox *outbox)
{
	struct handover *handover = &d->move;
	const struct standby *standby = failover_ready_standby(d);

	d->ends = true;
	if (handover->phase == HANDOVER_WAITING) {
		answer_handover(d, EXIT_NO_DIRECTOR, "the director is being stopped: ask again",
				outbox);
		end_handover(d, outbox);
	}
	if (!d->serving) {
		notify_stopped(outbox);
		return;
	}
	if (handover->phase != HANDOVER_NONE) {
		handover->for_shutdown = true; /* after that */
		return;
	}
	if (d->role_due)
		stage_role(d);
	*handover = (struct handover){.for_shutdown = true, .started_us = d->now_us};
	if (d->holding) {
		start_transfer(d, outbox); /* it is another's, and stays so */
	} else if (!notification->stop.hand_over) {
		start_marking(d, d->config.self, d->config.hold_timeout_s * UINT64_C(1000000));
	} else if (standby) {
		handover->target = standby->node;
		start_marking(d, standby->node, HANDOVER_MARKER_TTL_US);
	} else {
		end_handover(d, outbox);
	}
}

/* --- a turn --- */

/* The one that it is held for has come back, in a later life than the one that ended. */
static bool held_node_is_back(const struct director *d)
{
	const struct worker_entry *worker = worker_table_find(&d->workers, d->held.node);
	bool restarted = d->held.boot == 0 ||
			 (worker && worker->has_node_info && worker->gossip_boot > d->held.boot);

	return restarted && failover_standby_is_ready(failover_find_standby(d, d->held.node));
}

/* Why the role need not be kept any longer; NULL: it is. */
static const char *hold_end_reason(const struct director *d)
{
	const struct standby *standby = failover_find_standby(d, d->held.node);
	const struct worker_entry *worker = worker_table_find(&d->workers, d->held.node);
	bool alive = worker && worker->has_node_info && worker->member_state <= MEMBER_SUSPECT;
	uint64_t ttl_us = d->held.expires_us - d->held.since_us;

	/* One that only became a learner, because everybody was stopped, is still meant. */
	if (d->held.is_voter && d->standbys_told && !standby && !alive)
		return "it was replaced as voter";
	/* By the clock of one machine or by the time that has passed here, whichever is first: clocks may differ. */
	if (d->held.expires_us &&
	    (d->wall_us >= d->held.expires_us || d->now_us >= d->began_us + ttl_us))
		return "it did not come back in time";
	return NULL;
}

void end_hold(struct director *d, const char *reason, bool manual, struct outbox *outbox)
{
	outbox_log(outbox, LOG_LEVEL_WARN, "role is kept no longer: for=%s why=\"%s\"",
		   d->held.name, reason);
	assume_role(d, ROLE_CAUSE_SWITCHED_OVER, d->has_role ? d->role.node : d->held.node, manual);
}

static void check_hold(struct director *d, struct outbox *outbox)
{
	const char *reason;

	must(d->is_held);
	reason = hold_end_reason(d);
	if (reason) {
		end_hold(d, reason, false, outbox);
	} else if (d->hold_us <= d->now_us && held_node_is_back(d)) {
		struct notification notification = {.kind = NOTIFY_TRANSFER_LEADER,
						    .leader = {.node_id = d->held.node}};

		d->hold_us = d->now_us + TRANSFER_RETRY_US;
		outbox_log(outbox, LOG_LEVEL_INFO, "role goes back: to=%s", d->held.name);
		outbox_notify(outbox, &notification);
	}
}

/* Waits for our own worker: what it has goes on, and nothing is added. */
static void wait_for_local_jobs(struct director *d, struct outbox *outbox)
{
	struct worker_entry *worker = worker_table_find(&d->workers, d->config.self);

	if (!failover_standby_is_ready(failover_find_standby(d, d->move.target))) {
		answer_handover(d, EXIT_ERROR, "uncoupled: the standby is not up to date any more",
				outbox);
		end_handover(d, outbox);
	} else if (failover_local_attempts(d) == 0) {
		start_marking(d, d->move.target, HANDOVER_MARKER_TTL_US);
	} else if (d->now_us >= d->move.deadline_us) {
		answer_handover(d, EXIT_TIMEOUT, "the director's own worker still runs something",
				outbox);
		end_handover(d, outbox);
	} else if (worker) {
		worker->backing_off = true;
	}
}

void failover_turn(struct director *d, struct outbox *outbox)
{
	struct handover *handover = &d->move;
	bool backing_off = d->retry_us > d->now_us; /* a batch was refused a moment ago */

	if (handover->phase == HANDOVER_WAITING)
		wait_for_local_jobs(d, outbox);
	if (handover->phase == HANDOVER_MARKING && handover->retry_us && !backing_off) {
		handover->retry_us = 0;
		stage_marker(d);
	}
	if (handover->phase >= HANDOVER_MARKING && !handover->for_shutdown &&
	    d->now_us >= handover->deadline_us)
		abandon_handover(d, outbox);
	else if (handover->phase == HANDOVER_TRANSFERRING && handover->for_shutdown && d->serving &&
		 !failover_ready_standby(d))
		end_handover(d, outbox); /* the last one went: it is ours when we come back */
	else if (handover->phase == HANDOVER_TRANSFERRING && d->serving &&
		 d->now_us >= handover->retry_us)
		request_transfer(d, outbox);
	if (!d->serving)
		return;
	if (d->holding && handover->phase == HANDOVER_NONE)
		check_hold(d, outbox);
	if (d->role_due && !backing_off && handover->phase == HANDOVER_NONE)
		stage_role(d);
}

static void sooner(uint64_t *deadline_us, uint64_t us)
{
	*deadline_us = us < *deadline_us ? us : *deadline_us;
}

uint64_t failover_deadline_us(const struct director *d)
{
	const struct handover *handover = &d->move;
	uint64_t deadline_us = UINT64_MAX;

	if (handover->phase != HANDOVER_NONE && !handover->for_shutdown)
		deadline_us = handover->deadline_us;
	if (!d->serving)
		return deadline_us;
	if (handover->phase == HANDOVER_TRANSFERRING)
		sooner(&deadline_us, handover->retry_us);
	if (d->holding && handover->phase == HANDOVER_NONE) {
		if (d->held.expires_us)
			sooner(&deadline_us, d->began_us + (d->held.expires_us - d->held.since_us));
		if (held_node_is_back(d))
			sooner(&deadline_us, d->hold_us);
	}
	return deadline_us;
}

bool failover_may_assign(const struct director *d)
{
	return !d->holding && !d->apart && !d->ends && d->move.phase < HANDOVER_MARKING;
}

bool failover_may_commit(const struct director *d)
{
	return d->move.phase != HANDOVER_TRANSFERRING;
}

const char *wait_reason_queued(const struct director *d, const struct job_entry *entry,
			       char out[REASON_TEXT_MAX])
{
	struct placement_requirements requirements;

	entry = job_entry_queued_step(entry);
	if (!entry->flow) {
		snprintf(out, REASON_TEXT_MAX, "it is being ended");
		return out;
	}
	requirements = placement_class_requirements(entry->flow->job_class);
	if (d->apart) {
		snprintf(out, REASON_TEXT_MAX, "%s", SPLIT_BRAIN_ERROR);
		return out;
	}
	if (d->holding)
		return role_held_text(&d->held, out);
	if (entry->pinned && failover_may_assign(d))
		return pinned_reason(d, entry, out);
	if (!failover_may_assign(d)) {
		snprintf(out, REASON_TEXT_MAX, "the role of the director is moving");
	} else {
		struct wait_reason_cache *cache = d->said;

		if (cache->class_number != entry->flow->job_class->serial ||
		    cache->computed_us != d->now_us)
			placement_pending_reason(&d->workers, &requirements, cache->reason);
		cache->class_number = entry->flow->job_class->serial;
		cache->computed_us = d->now_us;
		memcpy(out, cache->reason, sizeof(cache->reason));
	}
	return out;
}

void failover_link_down(struct director *d, uint64_t link)
{
	if (d->move.phase == HANDOVER_WAITING && d->move.reply_pending &&
	    d->move.reply.peer.link == link)
		clear_handover(d);
}
