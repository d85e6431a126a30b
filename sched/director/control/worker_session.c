/* The director and its workers: who is attached and what it holds, results, leases, and what is lost. */
#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "core/base/must.h"
#include "sched/director/control/internal.h"

#define ANNOUNCE_RETRY_US UINT64_C(1000000)
#define WHY_DRAINED       "its worker is drained" /* of an attempt ended for that: its on_lost decides */

static void post(struct outbox *outbox, const struct worker_entry *worker, uint8_t type,
		 const struct buffer *body)
{
	outbox_frame(outbox, &worker->peer, PURPOSE_RPC, type, 0, buffer_bytes(body));
}

/* What can not fail: the bodies of our own frames fit their buffer. */
static void sure(enum err err)
{
	must(err == OK);
}

/* --- words to a worker --- */

void announce_to_worker(struct director *d, struct worker_entry *worker, struct outbox *outbox)
{
	struct director_announce message = {.fence = d->fence};

	must(d->serving);
	if (!worker->linked)
		worker->peer = (struct peer){.id = worker->id, .addr = worker->addr};
	buffer_clear(&d->body);
	sure(director_announce_encode(&message, &d->body));
	post(outbox, worker, FRAME_ANNOUNCE, &d->body);
}

void announce_to_all(struct director *d, struct outbox *outbox)
{
	d->directs = true;
	d->direct_after = (struct id){0};
	continue_broadcast(d, outbox);
}

/* It lives, and does not obey us yet. */
static bool announce_is_needed(const struct worker_entry *worker)
{
	bool alive = worker->has_node_info ? worker->member_state == MEMBER_ALIVE : worker->linked;

	return !worker->attached && alive && (worker->is_worker || worker->registered);
}

/* A few in a turn: those told first attach, and get work, while the others are being told. */
void continue_broadcast(struct director *d, struct outbox *outbox)
{
	uint32_t left = ANNOUNCEMENTS_PER_TURN;

	for (uint32_t i = worker_table_upper_bound(&d->workers, d->direct_after);
	     i < d->workers.count; i++) {
		struct worker_entry *worker = d->workers.entries[i];

		if (!announce_is_needed(worker))
			continue;
		if (left-- == 0)
			return;
		announce_to_worker(d, worker, outbox);
		d->direct_after = worker->id;
	}
	d->directs = false;
}

void retry_announcements(struct director *d, struct outbox *outbox)
{
	uint32_t left = ANNOUNCEMENTS_PER_TURN;

	for (uint32_t i = 0; i < d->workers.count; i++) {
		struct worker_entry *worker = d->workers.entries[i];

		if (!worker->needs_announcement)
			continue;
		if (left-- == 0)
			return;
		worker->needs_announcement = false;
		if (announce_is_needed(worker))
			announce_to_worker(d, worker, outbox);
	}
	d->told_us = 0;
}

/* At workers that are silent, and at leases. */
static void leases_schedule_check(struct director *d, uint64_t at_us)
{
	if (at_us < d->due_us)
		d->due_us = at_us;
}

/* From now the hand may hold a lease that began with what is sent. */
void leases_extend(struct director *d, struct worker_entry *worker)
{
	worker_entry_renew_lease(worker, d->now_us);
	leases_schedule_check(d, worker_entry_lease_expiry_us(worker, d->config.lease_ms));
}

static void schedule_backoff_end(struct director *d, const struct worker_entry *worker)
{
	if (worker->backoff_until_us > d->now_us &&
	    (!d->rest_us || worker->backoff_until_us < d->rest_us))
		d->rest_us = worker->backoff_until_us;
}

/* It never began there: another attempt, unless too many were refused. */
static void attempts_handle_refusal(struct director *d, struct job_entry *entry,
				    const struct attempt_report *report, const struct peer *peer)
{
	char reason[JOB_REASON_MAX];
	struct pending_batch *batch;
	struct job job;

	if (txn_read_job(d, entry, &job) != OK)
		return;
	if (entry->worker) {
		worker_entry_start_backoff(
			entry->worker, report->code == REFUSAL_WORKER_FAULT ? report->reason : "",
			d->now_us);
		schedule_backoff_end(d, entry->worker);
	}
	snprintf(reason, sizeof(reason), "a worker refused it: %.100s",
		 report->reason[0] ? report->reason : "no reason");
	job.rejections += report->code != REFUSAL_WORKER_FAULT;
	if (job.state == JOB_CANCELLING || job.state == JOB_ABORTING)
		job_mark_lost(&job,
			      report->code == REFUSAL_NO_WORKDIR ? JOB_LOSS_WORKER
								 : JOB_LOSS_ATTEMPT,
			      reason, txn_stamp(d), &d->stepped);
	else if (job.rejections >= JOB_REFUSALS_MAX)
		job_fail(&job, reason, txn_stamp(d));
	else if (report->code == REFUSAL_NO_WORKDIR)
		job_mark_lost(&job, JOB_LOSS_WORKER, reason, txn_stamp(d), &d->stepped);
	else
		job_requeue(&job, reason);
	batch = txn_stage_job(d, entry, &job);
	pending_batch_on_commit(batch, &(struct commit_action){.kind = ON_COMMIT_ACK_REPORT,
							       .attempt = report->attempt,
							       .reply.peer = *peer});
}

void worker_command_start(struct director *d, struct job_entry *entry, struct outbox *outbox)
{
	struct worker_entry *worker = entry->worker;
	struct assignment assignment;
	struct job_step step;
	struct job job;
	const char *reason;

	if (!worker || !worker->accepted || worker->must_reattach ||
	    (entry->state != JOB_EXECUTING && entry->state != JOB_STOPPING) ||
	    txn_read_job(d, entry, &job) != OK)
		return; /* it attaches again, and then its inventory decides */
	must(job.state == entry->state);
	must(id_equal(job.worker, worker->id));
	if (!preassign_claim_slot(d, entry))
		return;
	step = job_spec_step(&job.spec, job.step);
	assignment = (struct assignment){
		.fence = d->fence,
		.serial = worker->attach_serial,
		.attempt = job_attempt(&job),
		.on_lost = job.spec.on_lost,
		.kill_after_ms = job.spec.kill_after_ms,
		.timeout_ms = step.timeout_ms ? step.timeout_ms : job.spec.timeout_ms,
		.max_output = job.spec.max_output,
		.command = step.command,
		.env = job.spec.env,
		.run = job.spec.directory[0] || !id_equal(job.worker, job.workdir_worker)
			       ? 0
			       : job.workdir_attempt,
		.creates_workdir = !job_workdir_exists(&job),
		.noop = job.spec.noop,
		.options = job.spec.exec_options};
	if (job_step_has_own_placement(&job, job.step))
		assignment.run = 0; /* a directory of its own, wherever it lands */
	reason = exec_options_reject_reason(&assignment.options, worker->capabilities);
	if (reason) { /* an older program would run it without them */
		struct attempt_report report = {.attempt = assignment.attempt,
						.kind = REPORT_REFUSED};
		snprintf(report.reason, sizeof(report.reason), "%s", reason);
		attempts_handle_refusal(d, entry, &report, &worker->peer);
		return;
	}
	memcpy(assignment.user, job.spec.user, sizeof(assignment.user));
	memcpy(assignment.directory, job.spec.directory, sizeof(assignment.directory));
	buffer_clear(&d->body);
	sure(assignment_encode(&assignment, &d->body));
	post(outbox, worker, FRAME_ASSIGNMENT, &d->body);
	leases_extend(d, worker);
	d->stats.assigned++;
}

static void worker_command_end(struct director *d, const struct worker_entry *worker,
			       struct attempt attempt, bool force, const char *reason,
			       struct outbox *outbox)
{
	struct kill_request end = {.fence = d->fence, .attempt = attempt, .force = force};

	if (!worker->accepted)
		return;
	snprintf(end.reason, sizeof(end.reason), "%s", reason);
	buffer_clear(&d->body);
	sure(kill_request_encode(&end, &d->body));
	post(outbox, worker, FRAME_END_ATTEMPT, &d->body);
}

void worker_command_cancel(struct director *d, const struct job_entry *entry, bool force,
			   struct outbox *outbox)
{
	if (entry->worker && (entry->state == JOB_ABORTING || entry->state == JOB_CANCELLING))
		worker_command_end(d, entry->worker, job_entry_attempt(entry), force,
				   entry->state == JOB_ABORTING ? "aborted" : "cancelled", outbox);
}

void worker_command_drain(struct director *d, const struct job_entry *entry, struct outbox *outbox)
{
	if (entry->worker && (entry->state == JOB_EXECUTING || entry->state == JOB_STOPPING))
		worker_command_end(d, entry->worker, job_entry_attempt(entry), false, WHY_DRAINED,
				   outbox);
}

static void acknowledge(struct director *d, const struct peer *peer, struct attempt attempt,
			bool release_workdir, struct outbox *outbox)
{
	struct report_ack reported = {
		.fence = d->fence, .attempt = attempt, .release_workdir = release_workdir};

	buffer_clear(&d->body);
	sure(report_ack_encode(&reported, &d->body));
	outbox_frame(outbox, peer, PURPOSE_RPC, FRAME_REPORT_ACK, 0, buffer_bytes(&d->body));
}

void reports_committed(struct director *d, const struct commit_action *action,
		       struct outbox *outbox)
{
	const struct job_entry *entry = job_index_find(&d->jobs, action->attempt.job);

	acknowledge(d, &action->reply.peer, action->attempt,
		    entry && entry->has_workdir &&
			    (entry->state == JOB_DONE || entry->state == JOB_CANCELLED),
		    outbox);
}

static void send_response(struct director *d, const struct peer *peer, uint64_t serial,
			  const char *reason, struct outbox *outbox)
{
	const struct worker_entry *worker = worker_table_find(&d->workers, peer->id);
	struct attach_response response = {.fence = d->fence,
					   .accepted = reason[0] == '\0',
					   .registered = reason[0] == '\0',
					   .lease_ms = d->config.lease_ms,
					   .serial = serial};

	snprintf(response.reason, sizeof(response.reason), "%s", reason);
	if (response.accepted && worker && worker->config_mismatch)
		snprintf(response.config_diff, sizeof(response.config_diff), "%s",
			 worker->config_mismatch);
	buffer_clear(&d->body);
	sure(attach_response_encode(&response, &d->body));
	outbox_frame(outbox, peer, PURPOSE_RPC, FRAME_ATTACH_RESPONSE, 0, buffer_bytes(&d->body));
}

/* --- attempts that surely ended without a result --- */

/* What becomes of one: the record is staged; NULL when nothing does. `gone`: the attempt is known to be nowhere; else only its
 * lease is over, and one that holds may still run. */
static struct pending_batch *attempts_lose(struct director *d, struct job_entry *entry,
					   enum job_loss scope, const char *reason,
					   bool confirmed_gone)
{
	struct job job;

	must(job_entry_is_committed(entry));
	if ((entry->on_lost == ON_LOST_HOLD && !confirmed_gone) ||
	    txn_read_job(d, entry, &job) != OK)
		return NULL;
	job_mark_lost(&job, scope, reason, txn_stamp(d), &d->stepped);
	d->stats.lost++;
	return txn_stage_job(d, entry, &job);
}

static void expire_lease(struct director *d, struct worker_entry *worker, struct outbox *outbox)
{
	char name[NAME_MAX_LEN + 1], reason[JOB_REASON_MAX];
	uint64_t lost_before = d->stats.lost;
	uint64_t recheck_in_us = 0;

	snprintf(reason, sizeof(reason), "worker %.64s was lost and its lease is over",
		 worker_entry_name(worker, name));
	for (struct job_entry *entry = worker->jobs, *next; entry; entry = next) {
		next = entry->worker_next;
		if (job_entry_is_committed(entry))
			(void)attempts_lose(d, entry, JOB_LOSS_WORKER, reason, false);
		else /* of a block each step is a change of its own */
			recheck_in_us = entry->parent ? 10000 : 1000000;
	}
	if (recheck_in_us)
		leases_schedule_check(d, d->now_us + recheck_in_us);
	if (d->stats.lost > lost_before)
		outbox_log(outbox, LOG_LEVEL_WARN,
			   "worker was lost, its lease is over: id=%s name=%s jobs=%" PRIu64,
			   id_text(worker->id).s, name, d->stats.lost - lost_before);
}

static void disconnect(struct director *d, struct worker_entry *worker, const char *reason,
		       struct outbox *outbox)
{
	char name[NAME_MAX_LEN + 1];

	if (!worker->attached)
		return;
	worker_entry_detach(worker);
	outbox_log(outbox, LOG_LEVEL_INFO, "worker disconnected: id=%s name=%s jobs=%u why=\"%s\"",
		   id_text(worker->id).s, worker_entry_name(worker, name), worker->used_slots,
		   reason);
	for (const struct job_entry *entry = worker->jobs; entry; entry = entry->worker_next)
		job_watch_notify(d, entry, outbox);
}

void liveness_turn(struct director *d, struct outbox *outbox)
{
	d->due_us = UINT64_MAX;
	for (uint32_t i = 0; i < d->workers.count; i++) {
		struct worker_entry *worker = d->workers.entries[i];
		uint64_t expiry_us = worker_entry_lease_expiry_us(worker, d->config.lease_ms);
		uint64_t timeout_us = worker_entry_contact_deadline_us(worker, d->config.lease_ms);

		if (worker->attached && d->now_us >= timeout_us) {
			outbox_close_link(outbox, &worker->peer, PURPOSE_RPC);
			worker->linked = false;
			disconnect(d, worker, "it asked for no lease", outbox);
		}
		if (worker->attached)
			leases_schedule_check(d, timeout_us);
		preassign_expire(d, worker);
		if (worker->used_slots > 0 && d->now_us >= expiry_us)
			expire_lease(d, worker, outbox);
		else if (worker->used_slots > 0)
			leases_schedule_check(d, expiry_us);
	}
}

/* --- attach --- */

static const struct held_attempt *find_in_inventory(const struct attach_request *attach,
						    struct attempt attempt)
{
	for (uint32_t i = 0; i < attach->held_count; i++)
		if (attempt_equal(attach->held[i].attempt, attempt))
			return &attach->held[i];
	return NULL;
}

/* One attempt that the state says is with this worker, against what the worker says. */
static void reconcile_attempt(struct director *d, struct worker_entry *worker,
			      struct job_entry *entry, const struct attach_request *attach,
			      bool rebooted, struct outbox *outbox)
{
	const struct held_attempt *item = find_in_inventory(attach, job_entry_attempt(entry));
	bool same_agent = attach->boot == entry->worker_boot;
	/* Sent by an agent before this one, and read late? Or its disk was put back, and its lives are counted anew. */
	bool from_earlier_boot =
		attach->boot < entry->worker_boot && attach->boot != worker->confirmed_boot;
	char reason[JOB_REASON_MAX];

	if (!job_entry_is_committed(entry)) {
		worker->must_reattach = true;
	} else if (item) {
		entry->acknowledged = true;
		if ((entry->state == JOB_CANCELLING || entry->state == JOB_ABORTING) &&
		    item->state != HELD_ENDED)
			worker_command_cancel(d, entry, false, outbox);
		else if (worker_admin_drain_expired(d, worker) && item->state != HELD_ENDED)
			worker_command_drain(d, entry, outbox);
	} else if (!attach->complete && (!rebooted || same_agent)) {
		return; /* an inventory that is not whole proves nothing */
	} else if (from_earlier_boot) {
		worker->inventory_unconfirmed = true;
	} else if (!entry->acknowledged && same_agent) {
		/* The agent that it was assigned to never had it, or showed this before another director ordered it: what is said
		 * again, the order with the same number or the end, it answers when it obeys us. */
		worker_command_start(d, entry, outbox);
		worker_command_cancel(d, entry, false, outbox);
	} else {
		snprintf(reason, sizeof(reason),
			 "its worker does not have the attempt any more%s%.80s",
			 attach->lost_reason[0] ? ": " : "", attach->lost_reason);
		(void)attempts_lose(d, entry, rebooted ? JOB_LOSS_WORKER : JOB_LOSS_ATTEMPT, reason,
				    true);
	}
}

/* What the worker holds and the state knows nothing of, or gave up: a result is acknowledged when it is reported. */
static void kill_stray_attempts(struct director *d, struct worker_entry *worker,
				const struct attach_request *attach, struct outbox *outbox)
{
	for (uint32_t i = 0; i < attach->held_count; i++) {
		const struct held_attempt *item = &attach->held[i];
		const struct job_entry *entry = job_index_find_step(&d->jobs, item->attempt);

		if (item->state == HELD_ENDED ||
		    (entry && entry->worker == worker &&
		     attempt_equal(job_entry_attempt(entry), item->attempt)))
			continue;
		if (entry && !job_entry_is_committed(entry)) {
			worker->must_reattach = true;
			continue;
		}
		worker_command_end(d, worker, item->attempt, true, "given up", outbox);
	}
}

static void reconcile_inventory(struct director *d, struct worker_entry *worker,
				const struct attach_request *attach, bool rebooted,
				struct outbox *outbox)
{
	(void)worker_admin_resolve_stale(d, worker); /* what is left of that */
	for (struct job_entry *entry = worker->jobs, *next; entry; entry = next) {
		next = entry->worker_next;
		reconcile_attempt(d, worker, entry, attach, rebooted, outbox);
	}
	kill_stray_attempts(d, worker, attach, outbox);
	d->again |= worker->must_reattach;
	for (const struct job_entry *entry = worker->jobs; entry; entry = entry->worker_next)
		job_watch_notify(d, entry, outbox);
}

/* Until then it gets no lease: what it holds could be what was given up. */
void announce_reattach_flagged(struct director *d, struct outbox *outbox)
{
	must(d->serving);
	d->again = false;
	for (uint32_t i = 0; i < d->workers.count; i++) {
		struct worker_entry *worker = d->workers.entries[i];

		if (!worker->must_reattach)
			continue;
		worker_entry_detach(worker);
		announce_to_worker(d, worker, outbox);
	}
}

/* The worker's record, new or changed, is committed before the worker hears that it is registered. */
static void stage_registration(struct director *d, struct worker_entry *worker,
			       const struct peer *peer, bool respond)
{
	struct pending_batch *batch = pending_batches_current(&d->batches);

	if (worker->registered_us == 0)
		worker->registered_us = txn_stamp(d);
	worker_registry_stage(d, worker, batch);
	pending_batch_on_commit(batch,
				&(struct commit_action){.kind = respond ? ON_COMMIT_ACK_ATTACH
									: ON_COMMIT_WORKER_UPDATED,
							.subject = worker->id,
							.reply.peer = *peer});
}

void attach_registration_committed(struct director *d, const struct commit_action *action,
				   struct outbox *outbox)
{
	struct worker_entry *worker = worker_table_find(&d->workers, action->subject);
	char name[NAME_MAX_LEN + 1];

	if (!worker || !worker->attached || !worker->registered ||
	    worker->peer.link != action->reply.peer.link)
		return; /* perhaps it left in the same batch */
	worker->accepted = true;
	send_response(d, &action->reply.peer, worker->attach_serial, "", outbox);
	outbox_log(outbox, LOG_LEVEL_INFO, "worker registered: id=%s name=%s slots=%u",
		   id_text(worker->id).s, worker_entry_name(worker, name), worker->slots);
	if (worker->attached_with_attempts) { /* of a life before it was removed, or of another store: now that can be looked at */
		worker_entry_detach(worker);
		announce_to_worker(d, worker, outbox);
	}
}

/* What must be identical, and is not: what runs there goes on, nothing new begins. */
static void compare_settings(struct director *d, struct worker_entry *worker,
			     const struct attach_request *attach, struct outbox *outbox)
{
	char reason[CONFIG_DIFF_MAX], name[NAME_MAX_LEN + 1];
	bool differs =
		config_compat_differs(attach->shared_settings, d->config.compat_settings, reason);

	worker_table_set_config_mismatch(&d->workers, worker, reason);
	if (differs)
		outbox_log(outbox, LOG_LEVEL_WARN,
			   "worker is incompatible, it gets no new jobs: id=%s name=%s why=\"%s\"",
			   id_text(worker->id).s, worker_entry_name(worker, name), reason);
}

/* A sentence when this worker is not to be obeyed by, or NULL. */
static const char *check_attach(const struct director *d, const struct worker_entry *worker,
				const struct attach_request *attach)
{
	bool foreign = !id_is_none(attach->highest_fence.store) && !id_is_none(d->fence.store) &&
		       !id_equal(attach->highest_fence.store, d->fence.store);

	if (foreign && attach->held_count > 0 && !id_equal(attach->highest_fence.store, d->retired))
		return "it holds attempts of another store";
	if (!foreign && epoch_cmp(attach->highest_fence.epoch, d->fence.epoch) > 0)
		return "it has seen a later director";
	if (attach->boot < worker->gossip_boot)
		return "its data directory was copied or put back: a later life of this node is "
		       "known";
	return NULL;
}

void attach_handle_request(struct director *d, const struct event *event, struct outbox *outbox)
{
	const struct peer *peer = &event->frame.peer;
	char name[NAME_MAX_LEN + 1];
	bool rebooted, registered, unchanged;
	struct attach_request attach;
	struct worker_entry *worker;
	const char *reason;

	if (attach_request_decode(event->frame.body, &attach) != OK ||
	    !id_equal(attach.node, peer->id)) {
		d->stats.malformed++;
		return;
	}
	worker = worker_table_add(&d->workers, attach.node);
	if (worker && worker->boot == attach.boot && attach.serial < worker->attach_serial)
		return; /* overtaken on another stream by a later one */
	reason = worker ? check_attach(d, worker, &attach) : "there are too many workers";
	if (reason) {
		send_response(d, peer, attach.serial, reason, outbox);
		if (!worker || worker->attach_error != reason) /* it asks every second */
			outbox_log(outbox, LOG_LEVEL_WARN,
				   "worker refused: id=%s name=%s why=\"%s\"",
				   id_text(attach.node).s,
				   worker ? worker_entry_name(worker, name) : "-", reason);
		if (worker)
			worker->attach_error = reason;
		return;
	}
	worker->attach_error = NULL;
	registered = worker->registered;
	unchanged = worker->accepted && worker->boot == attach.boot &&
		    worker->slots == attach.slots; /* no news to anybody */
	rebooted = registered && memcmp(worker->machine_boot, attach.machine_boot, 16) != 0;
	worker_entry_attach(worker, &attach, peer, d->now_us);
	compare_settings(d, worker, &attach, outbox);
	leases_schedule_check(d, worker_entry_contact_deadline_us(worker, d->config.lease_ms));
	memcpy(worker->machine_boot, attach.machine_boot, sizeof(worker->machine_boot));
	if (!registered || rebooted)
		stage_registration(d, worker, peer, !registered);
	if (!registered)
		return;
	worker->accepted = true;
	send_response(d, peer, attach.serial, "", outbox);
	if (!unchanged)
		outbox_log(outbox, LOG_LEVEL_INFO,
			   "worker connected: id=%s name=%s slots=%u holds=%u",
			   id_text(worker->id).s, worker_entry_name(worker, name), worker->slots,
			   attach.held_count);
	worker->machine_rebooted |= rebooted;
	reconcile_inventory(d, worker, &attach, worker->machine_rebooted, outbox);
	worker->machine_rebooted &=
		!worker_entry_is_reconciled(worker); /* else it shows itself once more */
}

/* --- reports --- */

static void record_result(struct director *d, struct job_entry *entry,
			  const struct attempt_report *report, const struct peer *peer)
{
	struct pending_batch *batch;
	struct job job;

	if (txn_read_job(d, entry, &job) != OK)
		return;
	batch = steps_finish_attempt(d, entry, &job, report);
	pending_batch_on_commit(batch, &(struct commit_action){.kind = ON_COMMIT_ACK_REPORT,
							       .attempt = report->attempt,
							       .reply.peer = *peer});
	d->stats.finished++;
}

static bool is_drained(const struct attempt_report *report)
{
	return report->kind == REPORT_ENDED &&
	       strncmp(report->reason, WHY_DRAINED, strlen(WHY_DRAINED)) == 0;
}

/* It was ended because its worker's time was up. One that had not begun (the worker adds that) is not lost: it waits again,
 * whatever its on_lost. */
static void record_drained(struct director *d, struct job_entry *entry,
			   const struct attempt_report *report, const struct peer *peer)
{
	char reason[JOB_REASON_MAX], name[NAME_MAX_LEN + 1];
	bool started = strcmp(report->reason, WHY_DRAINED) == 0;
	struct pending_batch *batch = NULL;
	struct job job;

	snprintf(reason, sizeof(reason), "worker %.64s was drained, its deadline is over",
		 worker_entry_name(entry->worker, name));
	if (started) {
		batch = attempts_lose(d, entry, JOB_LOSS_WORKER, reason, true);
	} else if (txn_read_job(d, entry, &job) == OK) {
		job_requeue(&job, reason);
		batch = txn_stage_job(d, entry, &job);
	}
	if (batch)
		pending_batch_on_commit(batch, &(struct commit_action){.kind = ON_COMMIT_ACK_REPORT,
								       .attempt = report->attempt,
								       .reply.peer = *peer});
}

void attempts_expire_backoff(struct director *d)
{
	d->rest_us = 0;
	for (uint32_t i = 0; i < d->workers.count; i++) {
		struct worker_entry *worker = d->workers.entries[i];

		if (!worker->backing_off)
			continue;
		if (d->now_us >= worker->backoff_until_us)
			worker_entry_end_backoff(worker);
		else
			schedule_backoff_end(d, worker);
	}
}

void reports_handle(struct director *d, const struct event *event, struct outbox *outbox)
{
	const struct peer *peer = &event->frame.peer;
	struct attempt_report report;
	struct job_entry *entry;
	struct worker_entry *worker;

	if (attempt_report_decode(event->frame.body, &report) != OK ||
	    !id_equal(report.node, peer->id)) {
		d->stats.malformed++;
		return;
	}
	worker = worker_table_find(&d->workers, report.node);
	if (worker)
		worker->last_contact_us = d->now_us;
	if (report.kind == REPORT_IDLE_WORKDIR) {
		bool known, release_workdir = steps_workdir_is_obsolete(d, report.attempt,
									report.node, &known);

		if (known)
			acknowledge(d, peer, report.attempt, release_workdir, outbox);
		return;
	}
	entry = job_index_find_step(&d->jobs, report.attempt);
	if (entry && entry->parent && !job_entry_is_committed(entry) && report.kind >= REPORT_ENDED)
		defer_report(d, event);
	if (entry &&
	    (!job_entry_is_committed(entry) || d->batches.unsent_bytes > PENDING_BYTES_MAX))
		return; /* the worker repeats it until it is acknowledged */
	if (worker && report.kind == REPORT_STARTED)
		worker->backoff_ms = 0;
	if (entry && entry->worker && entry->worker == worker &&
	    attempt_equal(job_entry_attempt(entry), report.attempt)) {
		entry->acknowledged = report.kind != REPORT_REFUSED;
		if (job_entry_is_stale(entry))
			return; /* the worker keeps it, and says it again, until a person has decided */
		if (is_drained(&report) &&
		    (entry->state == JOB_EXECUTING || entry->state == JOB_STOPPING))
			record_drained(d, entry, &report, peer);
		else if (report.kind == REPORT_STARTED)
			entry->ended_us = report.started_wall_us;
		else if (report.kind == REPORT_ENDED)
			record_result(d, entry, &report, peer);
		else if (report.kind == REPORT_REFUSED)
			attempts_handle_refusal(d, entry, &report, peer);
		if (report.kind == REPORT_ENDED)
			start_preassigned(d, worker, report.ended_wall_us - report.started_wall_us,
					  outbox);
		return;
	}
	if (report.kind != REPORT_ENDED && report.kind != REPORT_REFUSED)
		return;
	if (entry && attempt_equal(job_entry_attempt(entry), report.attempt) &&
	    job_state_is_ended(entry->state))
		d->stats.duplicates++;
	else
		d->stats.late++;
	/* Recorded before, or given up before: either way there is nothing to record now. */
	acknowledge(d, peer, report.attempt, false, outbox);
}

/* --- leases --- */

void leases_handle_request(struct director *d, const struct event *event, struct outbox *outbox)
{
	struct lease_request request;
	struct worker_entry *worker;

	if (lease_request_decode(event->frame.body, &request) != OK ||
	    !id_equal(request.node, event->frame.peer.id)) {
		d->stats.malformed++;
		return;
	}
	worker = worker_table_find(&d->workers, request.node);
	if (!worker || !worker->attached || worker->peer.link != event->frame.peer.link) {
		/* Only who is attached is known to hold nothing that was given up. Nor does who was answered on one
		 * stream and asks on another get a lease: it attaches anew, then both mean the same stream. */
		if (worker)
			announce_to_worker(d, worker, outbox);
		return;
	}
	worker->last_contact_us = d->now_us;
	worker->load = request.load;
	if (worker->inventory_unconfirmed) { /* who asks lives: what it shows anew is true now */
		worker->confirmed_boot = worker->boot;
		worker_entry_detach(worker);
		announce_to_worker(d, worker, outbox);
		return;
	}
	if (worker->must_reattach ||
	    (request.restarting && stage_restart_grace(d, worker, request.sent_us)))
		return;
	worker_table_request_lease(&d->workers, worker, request.sent_us);
	d->asking = true;
}

void start_fence(struct director *d, struct outbox *outbox)
{
	struct notification notification = {.kind = NOTIFY_FENCE,
					    .batch = {.epoch = d->fence.epoch}};

	notification.batch.token = ++d->fence_token;
	worker_table_set_lease_fence(&d->workers, notification.batch.token);
	job_lookup_fence_started(d, notification.batch.token);
	d->asking = false;
	outbox_notify(outbox, &notification);
}

void leases_fence_done(struct director *d, uint64_t token, enum err err, struct outbox *outbox)
{
	bool wants_load = worker_groups_need_load(&d->workers);
	struct worker_entry *worker;

	must(token != 0);
	while (d->serving && (worker = worker_table_pop_fenced(&d->workers, token))) {
		struct lease_grant lease = {.fence = d->fence,
					    .sent_us = worker->lease_requested_us,
					    .lease_ms = d->config.lease_ms,
					    .wants_load = wants_load};

		if (err != OK)
			continue; /* it asks again */
		must(worker->attached);
		buffer_clear(&d->body);
		sure(lease_grant_encode(&lease, &d->body));
		post(outbox, worker, FRAME_LEASE, &d->body);
		leases_extend(d, worker);
	}
}

void leases_grant_restart_grace(struct director *d, struct id worker_id,
				const struct lease_grant *lease, struct outbox *outbox)
{
	struct worker_entry *worker = worker_table_find(&d->workers, worker_id);

	if (!worker || !worker->attached)
		return;
	buffer_clear(&d->body);
	sure(lease_grant_encode(lease, &d->body));
	post(outbox, worker, FRAME_LEASE, &d->body);
	worker_entry_renew_grace(worker, d->now_us);
	leases_schedule_check(d, worker_entry_lease_expiry_us(worker, d->config.lease_ms));
}

/* --- links and members --- */

/* Whom we told that we direct we told on the stream that we knew of, or on whichever the link table found; such a one
 * may have been dead for long, and the word with it. So it is told anew: at once, and then, for a dial that fails falls
 * as well, after a pause; until it attaches, or its node is known to be gone. */
static void handle_link_down(struct director *d, struct worker_entry *worker,
			     const struct event *event, struct outbox *outbox)
{
	bool is_current_link = worker->linked && worker->peer.link == event->link.peer.link;

	if (is_current_link) {
		worker->linked = false;
		worker->peer.link = 0;
	}
	if (is_current_link && worker->attached) {
		disconnect(d, worker,
			   event->link.broken ? "its connection broke" : "its connection ended",
			   outbox);
	} else if (!d->serving || !announce_is_needed(worker)) {
		return;
	} else if (is_current_link) {
		announce_to_worker(d, worker, outbox);
	} else {
		worker->needs_announcement = true;
		d->told_us = d->told_us ? d->told_us : d->now_us + ANNOUNCE_RETRY_US;
	}
}

void liveness_handle_link(struct director *d, const struct event *event, struct outbox *outbox)
{
	const struct peer *peer = &event->link.peer;
	struct worker_entry *worker = worker_table_find(&d->workers, peer->id);

	if (!event->link.up) {
		waiters_remove_link(&d->waiters, peer->link);
		failover_link_down(d, peer->link);
	}
	if (!worker || event->link.purpose != PURPOSE_RPC)
		return;
	if (!event->link.up) {
		handle_link_down(d, worker, event, outbox);
	} else if (!worker->attached && (worker->is_worker || worker->registered)) {
		worker->peer = *peer;
		worker->linked = true;
		if (d->serving)
			announce_to_worker(d, worker, outbox);
	}
}

void liveness_handle_member(struct director *d, const struct event *event, struct outbox *outbox)
{
	const struct node_info *info = event->notification.member.info;
	struct worker_entry *worker = worker_table_find(&d->workers, info->id);
	bool was_alive;

	if (event->notification.member.view != VIEW_ALL)
		return;
	if (!worker)
		worker = worker_table_add(&d->workers,
					  info->id); /* a scheduler may have a worker of its own */
	if (!worker)
		return;
	was_alive = worker->has_node_info && worker->member_state == MEMBER_ALIVE;
	if (d->serving && event->notification.member.state == MEMBER_DEAD &&
	    worker->member_state != MEMBER_DEAD && worker->used_slots > 0 &&
	    worker->last_contact_us < d->began_us) /* it never came to us: nothing was said yet */
		outbox_log(outbox, LOG_LEVEL_INFO,
			   "worker disconnected: id=%s name=%s jobs=%u why=\"its node failed\"",
			   id_text(worker->id).s, info->name, worker->used_slots);
	if (worker_entry_update_member(worker, event->notification.member.state, info))
		d->workers.version++;
	if (d->serving && (worker->is_worker || worker->registered) &&
	    worker->member_state == MEMBER_ALIVE && !was_alive && !worker->attached)
		announce_to_worker(d, worker, outbox);
}
