/* The attempt lifecycle on a worker: accept, start, report, and record the result. spool.h has the
 * state diagram. */
#include <stdio.h>
#include <string.h>

#include "core/base/minmax.h"
#include "core/base/must.h"
#include "core/proto/rpc.h"
#include "sched/shared/proto/results/gaps_note.h"
#include "sched/worker/internal.h"
#include "sched/worker/needed_output.h"
#include "sched/worker/needed_results.h"
#include "sched/worker/own_leases.h"
#include "sched/worker/reader_holds.h"

#define REPORT_RETRY_US UINT64_C(2000000) /* until a final report is acknowledged */
/* A director first learns of a loss from the inventory. The report only gets it acknowledged. */
#define LOSS_REPORT_DELAY_US UINT64_C(10000000)
/* A result that is still unacknowledged after this long is synced to the spool. */
#define SYNC_AFTER_US  UINT64_C(1000000)
#define CODE_UNSTARTED 143 /* as if SIGTERM had ended it */

/* --- Reports --- */

static enum report_kind report_kind_of(const struct spool_entry *entry)
{
	switch (entry->state) {
	case SPOOL_NEW:
	case SPOOL_WRITING:
	case SPOOL_ACCEPTED:
	case SPOOL_STARTING:
		return REPORT_ACCEPTED;
	case SPOOL_RUNNING:
	case SPOOL_SAVING:
	case SPOOL_CLOSING:
		return REPORT_STARTED;
	case SPOOL_ENDED:
	case SPOOL_ACKED:
		return entry->code == REFUSAL_DAMAGED_FILES ? REPORT_REFUSED : REPORT_ENDED;
	case SPOOL_LOST:
		return entry->restart_on_lost ? REPORT_REFUSED : REPORT_ENDED;
	case SPOOL_REFUSED:
		return REPORT_REFUSED;
	}
	return REPORT_REFUSED;
}

/* Output that a reader has taken may be missing from `disk_bytes`. */
static uint64_t results_bytes(const struct spool_entry *entry)
{
	const uint64_t other_bytes = entry->out_size + entry->err_size + entry->checkpoint_bytes;
	const uint64_t known_bytes = entry->results.end == UINT64_MAX ? 0 : entry->results.end;

	return max_u64(entry->disk_bytes - min_u64(entry->disk_bytes, other_bytes),
		       known_bytes + SPOOL_DIRECTORY_OVERHEAD);
}

void attempt_send_report(struct worker *w, const struct spool_entry *entry, struct outbox *outbox)
{
	struct attempt_report report = {.node = w->self,
					.attempt = entry->attempt,
					.kind = report_kind_of(entry),
					.code = entry->state == SPOOL_LOST ? CODE_LOST
									   : entry->code,
					.signal = entry->signal,
					.end_reason = entry->end_reason,
					.started_wall_us = entry->started_wall_us,
					.ended_wall_us = entry->ended_wall_us,
					.out_size = entry->out_size,
					.err_size = entry->err_size,
					.usage = entry->usage,
					.save_failure = entry->save_failure,
					.gaps = entry->gaps.value,
					.command_ended = entry->state == SPOOL_SAVING};

	if (!w->session.attached || !worker_epoch_is_synced(w) || entry->state == SPOOL_WRITING)
		return; /* reported after attaching, or when the write completes */
	if (report.kind == REPORT_ENDED) {
		report.out_tail = buffer_bytes(&entry->out_tail);
		report.err_tail = buffer_bytes(&entry->err_tail);
		report.unpacked_directory = buffer_bytes(&entry->unpacked_directory);
	}
	if (entry->results.owner != 0 || entry->results.state != RESULT_NONE ||
	    max_u64(entry->out_size, entry->err_size) > OUTPUT_TAIL_MAX)
		report.results_keep_s = result_checks_keep_s(w);
	if (entry->results.state != RESULT_NONE && entry->results.end != RESULTS_UNPACKED)
		report.results_bytes = results_bytes(entry);
	/* UPGRADE_FROM(0.6.0): its director would take this reason for an error of the worker. */
	if (entry->end_reason == END_REASON_DATA_LOSS && !w->session.knows_data_loss)
		report.end_reason = END_REASON_NONE;
	else
		memcpy(report.reason, entry->reason, sizeof(report.reason));
	outbox_frame(outbox, &w->session.director, PURPOSE_RPC, FRAME_REPORT, 0,
		     OUTBOX_ENCODE(outbox, attempt_report_encode, &report));
}

/* --- Messages from the director --- */

/* Once one parallel step has resolved the job's image, the director reuses the others' slots. */
static uint32_t count_resolvers(const struct worker *w, struct id job)
{
	uint32_t count = 0;

	for (uint32_t i = w->spool.idle_count; i < w->spool.count; i++) {
		const struct spool_entry *entry = w->spool.entries[i];

		count += (entry->attempt.step & ATTEMPT_RESOLVES_IMAGE) &&
			 id_equal(entry->attempt.job, job) && spool_entry_uses_slot(entry);
	}
	return count;
}

static bool has_free_slot(const struct worker *w, struct id job)
{
	const uint32_t used = spool_used_slots(&w->spool) - own_leases_count_always(w);

	return used < w->slots || used - count_resolvers(w, job) < w->slots;
}

/* Why the worker cannot take more work now, or NULL. A job that continues in its workdir here is
 * admitted even when new jobs are not. */
static const char *capacity_refusal(const struct worker *w, const struct assignment *assignment)
{
	if (!w->accepting && (assignment->run == 0 || assignment->creates_workdir))
		return "the worker is not accepting new jobs";
	if (!assignment->own_lease.is_always && !has_free_slot(w, assignment->attempt.job))
		return "no free slot";
	if (spool_held_count(&w->spool) >= SLOTS_MAX)
		return "too many results are not yet acknowledged";
	return NULL;
}

/* Why this particular job cannot run here, or NULL. */
static const char *job_refusal(const struct worker *w, const struct assignment *assignment)
{
	if (assignment->directory[0] != '\0' && assignment->directory[0] != '/')
		return "the job's working directory is not an absolute path";
	if (isolation_refusal(&w->isolation, assignment) != NULL)
		return isolation_refusal(&w->isolation, assignment);
	if (assignment->ticket.len == 0 && assignment->user[0] != '\0' &&
	    strcmp(assignment->user, w->user) != 0 && !w->any_user)
		return "cannot switch user: the worker does not run as root";
	if (w->keeper_is_outdated)
		return NULL; /* its successor's capabilities decide, before the start */
	if (assignment->own_lease.ms > 0 && !(w->capabilities & EXEC_CAP_OWN_LEASE))
		return "the worker " LACKS_OWN_LEASE;
	return exec_options_reject_reason(&assignment->options, worker_offered_capabilities(w));
}

/* A task that is refused with these codes may be sent again, once its refusal is no longer listed.
 * A removal can wait long behind others, so the refusal stays until it is complete. */
static void remove_refused_files(struct worker *w, struct spool_entry *entry, struct outbox *outbox)
{
	const struct spool_path path = spool_path(entry->attempt, "");
	const bool may_return =
		entry->code == REFUSAL_WORKER_FAULT || entry->code == REFUSAL_UNSTARTED;
	const struct effect removal = {
		.kind = EFFECT_REMOVE,
		.disk = {.file = path.s, .lazy = true, .token = may_return ? ++w->last_token : 0}};

	entry->write_token = removal.disk.token;
	tmpdir_remove(entry, outbox);
	outbox_add(outbox, &removal);
}

static void forget_refusal_if_settled(struct worker *w, struct spool_entry *entry)
{
	const bool is_acknowledged = entry->next_report_us == UINT64_MAX;

	if (is_acknowledged && entry->write_token == 0)
		spool_remove(&w->spool, entry);
}

void attempt_refuse_for(struct worker *w, struct spool_entry *entry, enum end_reason reason,
			const char *text, struct outbox *outbox)
{
	if (entry->state != SPOOL_NEW)
		remove_refused_files(w, entry, outbox);
	spool_entry_move(entry, SPOOL_REFUSED);
	workdirs_step_ended(w, entry->attempt.job);
	entry->next_report_us = w->now_us + REPORT_RETRY_US;
	buffer_clear(&entry->assignment);
	buffer_fini(&entry->secrets);
	spool_entry_set_reason(entry, reason, text);
	attempt_send_report(w, entry, outbox);
	outbox_log(outbox, LOG_LEVEL_INFO, "assignment refused: job=%s attempt=%u why=\"%s\"",
		   id_text(entry->attempt.job).s, entry->attempt.number, text);
}

void attempt_refuse(struct worker *w, struct spool_entry *entry, const char *text,
		    struct outbox *outbox)
{
	attempt_refuse_for(w, entry, END_REASON_OTHER, text, outbox);
}

static void write_assignment(struct worker *w, struct spool_entry *entry, struct outbox *outbox)
{
	struct buffer *file = outbox_scratch(outbox);

	entry->assignment_written = true;
	entry->write_token = ++w->last_token;
	buffer_clear(file);
	must_ok(spool_assignment_encode(entry, w->machine_boot, file));
	outbox_put_lazy(outbox, spool_path(entry->attempt, "order").s, buffer_bytes(file),
			entry->write_token);
}

/* Keep the encoded assignment. Secrets are split off so that they never reach the disk. */
static void store_assignment(struct spool_entry *entry, struct assignment *assignment,
			     struct bytes packed)
{
	enum err err;

	entry->owner = result_checks_hash_owner(assignment->owner);
	spool_entry_set_label(entry, assignment);
	if (assignment->options.secrets.len == 0) {
		err = buffer_append(&entry->assignment, packed);
	} else {
		must_ok(buffer_append(&entry->secrets, assignment->options.secrets));
		assignment->options.secrets = (struct bytes){0};
		assignment->options.secrets_omitted = true;
		err = assignment_encode(assignment, &entry->assignment);
	}
	must(err == OK); /* assignment_decode() has bounded the size */
}

/* Normally the attempt starts in this turn and the keeper records it, so the assignment is written
 * only if it has to wait. After a disk error it is written first, so that a worker with a full disk
 * refuses jobs instead of failing them. */
static void accept_assignment(struct worker *w, struct spool_entry *entry,
			      struct assignment *assignment, struct bytes packed,
			      struct outbox *outbox)
{
	const bool write_first = w->disk_failed;

	spool_entry_move(entry, write_first ? SPOOL_WRITING : SPOOL_ACCEPTED);
	spool_entry_move_custody(entry, CUSTODY_AGENT);
	entry->may_be_resent = true;
	entry->noop = assignment->noop;
	entry->restart_on_lost = assignment->on_lost == ON_LOST_RESTART;
	entry->ignores_full_disk =
		assignment->is_admin_exec || (assignment->run != 0 && !assignment->creates_workdir);
	entry->accepted_us = w->now_us;
	entry->own_lease = assignment->own_lease;
	own_leases_add(w, entry);
	session_inventory_changed(&w->session);
	store_assignment(entry, assignment, packed);
	if (write_first)
		write_assignment(w, entry, outbox);
}

void attempt_give_back(struct worker *w, struct spool_entry *entry, const char *reason,
		       struct outbox *outbox)
{
	must(spool_entry_is_unstarted(entry));
	entry->code = REFUSAL_WORKER_FAULT;
	attempt_refuse(w, entry, reason, outbox);
}

/* Report the current state again. A final state goes through the retry timer, which waits for the
 * epoch to be synced and repeats until acknowledged. */
static void repeat_report(struct worker *w, struct spool_entry *entry, struct outbox *outbox)
{
	if (entry->state >= SPOOL_ENDED) {
		entry->next_report_us = w->now_us;
		spool_unpark(&w->spool, entry);
	} else {
		attempt_send_report(w, entry, outbox);
	}
}

void attempt_handle_assignment(struct worker *w, const struct event *event, struct outbox *outbox)
{
	struct assignment assignment;

	if (assignment_decode(event->frame.body, &assignment) != OK ||
	    !session_is_current(&w->session, &event->frame.peer, assignment.fence) ||
	    assignment.serial != w->session.accepted_serial) {
		outbox_log(outbox, LOG_LEVEL_DEBUG,
			   "assignment ignored: invalid or not from the current director session");
		return;
	}
	struct spool_entry *entry = spool_find(&w->spool, assignment.attempt);
	if (entry != NULL) { /* duplicate: report its state, never start it again */
		entry->restart_on_lost = assignment.on_lost == ON_LOST_RESTART;
		repeat_report(w, entry, outbox);
		return;
	}
	const char *no_capacity = capacity_refusal(w, &assignment),
		   *no_workdir = workdirs_refusal(w, &assignment);
	const char *reason = no_capacity ? no_capacity : job_refusal(w, &assignment);
	entry = spool_add(&w->spool, assignment.attempt);
	if (entry == NULL)
		return; /* not reached: other limits keep the table from filling up */
	entry->epoch = assignment.fence.epoch;
	entry->code = no_workdir ? REFUSAL_NO_WORKDIR : no_capacity ? REFUSAL_WORKER_FAULT : 0;
	if (reason != NULL || no_workdir != NULL) {
		attempt_refuse(w, entry, no_workdir ? no_workdir : reason, outbox);
		return;
	}
	accept_assignment(w, entry, &assignment, event->frame.body, outbox);
}

static enum kill_urgency urgency_of(const struct kill_request *request)
{
	if (request->force)
		return KILL_AT_ONCE;
	return end_reason_interrupts_saving(request->end_reason) ? KILL_AFTER_GRACE
								 : KILL_AFTER_SAVING;
}

void attempt_handle_kill(struct worker *w, const struct event *event, struct outbox *outbox)
{
	struct kill_request request;

	if (kill_request_decode(event->frame.body, &request) != OK ||
	    !session_is_current(&w->session, &event->frame.peer, request.fence))
		return;
	struct spool_entry *entry = spool_find(&w->spool, request.attempt);
	if (entry == NULL) {
		entry = spool_add(&w->spool, request.attempt);
		if (entry != NULL)
			attempt_refuse(w, entry, "the attempt is unknown to this worker", outbox);
		return;
	}
	if (!spool_entry_uses_slot(entry)) {
		repeat_report(w, entry, outbox);
		return;
	}
	spool_entry_request_kill(entry, urgency_of(&request), request.end_reason, request.reason);
}

/* Write the status file; `lazy` skips the fsync. status_written() handles the completion. */
static void write_status(struct worker *w, struct spool_entry *entry, bool lazy,
			 struct outbox *outbox)
{
	entry->write_token = ++w->last_token;
	entry->clean = false;
	(lazy ? outbox_put_lazy : outbox_put)(outbox, spool_path(entry->attempt, "status").s,
					      OUTBOX_ENCODE(outbox, spool_status_encode, entry),
					      entry->write_token);
}

/* Once the result is stored, the keeper may forget it. A failed write is retried. */
static void status_written(struct worker *w, struct spool_entry *entry, enum err err,
			   struct outbox *outbox)
{
	entry->status_due_us = err == OK ? UINT64_MAX : w->now_us + DISK_RETRY_US;
	if (err != OK && !w->disk_failed) /* log once per run of failures */
		outbox_log(outbox, LOG_LEVEL_ERROR,
			   "cannot write the job result to the spool: retrying job=%s why=\"%s\"",
			   id_text(entry->attempt.job).s, err_text(err));
	if (err == OK && entry->custody == CUSTODY_KEEPER)
		keeper_client_ack(entry, outbox);
}

/* A spare checkpoint must not displace output, or use up a quota for results. */
static bool has_room_to_spare(const struct worker *w)
{
	return w->spool_max == 0 || spool_retained_bytes(&w->spool) <= w->spool_max / 4;
}

void attempt_handle_report_ack(struct worker *w, const struct event *event, struct outbox *outbox)
{
	struct report_ack ack;

	if (report_ack_decode(event->frame.body, &ack) != OK ||
	    !session_is_current(&w->session, &event->frame.peer, ack.fence))
		return;
	if (ack.is_job_cancelled)
		hooks_handle_cancelled_job(w, ack.attempt.job);
	if (ack.attempt.step == STEP_OF_QUESTION)
		return;
	workdirs_handle_report_ack(w, &ack, outbox);
	struct spool_entry *entry = spool_find(&w->spool, ack.attempt);
	if (entry == NULL)
		return;
	if (entry->state == SPOOL_REFUSED) {
		entry->next_report_us = UINT64_MAX;
		forget_refusal_if_settled(w, entry);
	} else if (entry->state == SPOOL_ENDED && spool_entry_is_unstarted(entry) &&
		   !entry->assignment_written) {
		spool_remove(&w->spool, entry); /* it has no files */
	} else if (entry->state == SPOOL_ENDED) {
		spool_entry_move(entry, SPOOL_ACKED);
		entry->next_report_us = UINT64_MAX;
		w->next_retention_us = 0;
		buffer_fini(&entry->out_tail);
		buffer_fini(&entry->err_tail);
		/* Only the status file records these two needs, so it must survive a power failure. */
		const bool needs_sync = ack.keep_output || entry->unpacked_directory.len > 0;

		/* A retry needs their room, so ask at once whether they are to stay. */
		w->spool.results_changed |= entry->unpacked_directory.len > 0;
		buffer_fini(&entry->unpacked_directory);
		owned_gaps_fini(&entry->gaps);
		if (ack.keep_output)
			needed_output_keep(&w->spool, entry);
		if (ack.keep_checkpoint) {
			needed_add_checkpoint(&w->spool, entry, outbox);
		} else if (entry->checkpoint_bytes > 0 &&
			   !(ack.may_need_checkpoint && has_room_to_spare(w))) {
			outbox_remove_lazy(outbox, spool_path(entry->attempt, CHECKPOINT_FILE).s);
			entry->disk_bytes -= entry->checkpoint_bytes;
			entry->checkpoint_bytes = 0;
		}
		/* Once a failed attempt is repeated, only its status file shows that it had no output. */
		if (entry->clean && entry->code == 0 && entry->signal == 0)
			status_written(w, entry, OK, outbox); /* no status file is needed */
		else
			write_status(w, entry, !needs_sync, outbox);
	} else if (entry->state > SPOOL_ENDED) {
		entry->next_report_us = UINT64_MAX;
		entry->may_be_resent = false;
	}
}

/* --- Start and exit --- */

void attempt_started(struct worker *w, struct spool_entry *entry, int32_t pid,
		     uint64_t started_wall_us, struct outbox *outbox)
{
	must(entry->state == SPOOL_ACCEPTED || entry->state == SPOOL_STARTING);
	bool recovered = entry->state == SPOOL_ACCEPTED;

	spool_entry_move(entry, SPOOL_RUNNING);
	entry->started_wall_us = started_wall_us;
	/* An assignment file without a status would suggest that the attempt never started. */
	if (entry->assignment_written && entry->write_token == 0) {
		outbox_remove_lazy(outbox, spool_path(entry->attempt, "order").s);
		entry->assignment_written = false;
	}
	buffer_fini(&entry->secrets);
	outbox_log(outbox, LOG_LEVEL_INFO, "job %s: job=%s attempt=%u pid=%d",
		   recovered ? "found running" : "started", id_text(entry->attempt.job).s,
		   entry->attempt.number, (int)pid);
	if (w->output_server.keeper_takes_holds)
		reader_holds_handle_start(&w->spool, entry->attempt, outbox);
	attempt_send_report(w, entry, outbox);
}

static uint64_t read_tail(struct worker *w, const struct spool_entry *entry, const char *file,
			  uint64_t size, struct outbox *outbox)
{
	uint64_t len = size < OUTPUT_TAIL_MAX ? size : OUTPUT_TAIL_MAX;

	if (len == 0)
		return 0;
	outbox_read(outbox, spool_path(entry->attempt, file).s, size - len, (uint32_t)len,
		    ++w->last_token);
	return w->last_token;
}

void attempt_clear_workdir(struct spool_entry *entry, struct outbox *outbox)
{
	if (entry->owns_workdir && !entry->clean)
		outbox_clear_dir(outbox, spool_path(entry->attempt, "work").s);
	entry->owns_workdir = false;
	tmpdir_remove(entry, outbox);
}

/* Report the result as soon as both output tails are read. The status file is written later: on the
 * acknowledgement, or after SYNC_AFTER_US without one. */
static void finish_if_tails_read(struct worker *w, struct spool_entry *entry, struct outbox *outbox)
{
	const bool is_lost = end_reason_is_lost(entry->end_reason);

	must(entry->state == SPOOL_CLOSING);
	if (entry->out_token != 0 || entry->err_token != 0 || entry->results_token != 0 ||
	    entry->checkpoint_token != 0 || entry->gaps_token != 0)
		return;
	file_faults_check(w, entry);
	problems_observe_setup(w, entry);
	if (entry->code != 0 && entry->kill == KILL_NONE)
		w->health_check.job_failed = true;
	spool_entry_move(entry, is_lost ? SPOOL_LOST : SPOOL_ENDED);
	workdirs_step_ended(w, entry->attempt.job);
	entry->next_report_us = is_lost ? UINT64_MAX : w->now_us + REPORT_RETRY_US;
	entry->status_due_us = w->now_us + SYNC_AFTER_US;
	buffer_fini(&entry->assignment);
	buffer_fini(&entry->secrets);
	attempt_clear_workdir(entry, outbox);
	job_log_end(w, entry, outbox);
	/* A loss is reported by attaching again without the attempt. A response to an earlier
	 * inventory must not count. */
	if (is_lost) {
		write_status(w, entry, true, outbox);
		session_inventory_changed(&w->session);
		session_detach(&w->session, w->now_us);
	} else {
		attempt_send_report(w, entry, outbox);
	}
}

/* Result files count against spool_max. An attempt that was recovered from the keeper has no
 * assignment, and may have some. */
static void read_results_size(struct worker *w, struct spool_entry *entry, struct outbox *outbox)
{
	struct assignment assignment;

	if (entry->clean || spool_entry_is_unstarted(entry))
		return;
	if (assignment_decode(buffer_bytes(&entry->assignment), &assignment) == OK) {
		if (assignment.options.files.download.len == 0)
			return;
		entry->results.shared = assignment.run != 0;
		entry->results.owner = entry->owner;
	}
	entry->results_token = ++w->last_token;
	outbox_read(outbox, spool_path(entry->attempt, RESULTS_FILE).s, 0, RESULTS_HEADER_SIZE,
		    entry->results_token);
}

void attempt_recover_results(struct worker *w, struct spool_entry *entry, struct outbox *outbox)
{
	must(entry->state == SPOOL_LOST);
	entry->results_token = ++w->last_token;
	outbox_read(outbox, spool_path(entry->attempt, RESULTS_FILE).s, 0, RESULTS_HEADER_SIZE,
		    entry->results_token);
}

static void take_recovered_results(struct worker *w, struct spool_entry *entry, struct bytes header)
{
	entry->results_token = 0;
	w->spool.results_changed = true; /* the recovery may be over */
	if (entry->results.state != RESULT_NONE || results_archive_size(header) == 0)
		return;
	needed_add(&w->spool, entry, header);
	entry->status_due_us = w->now_us;
}

/* As for the results, an attempt without an assignment may have one. */
static void read_checkpoint_size(struct worker *w, struct spool_entry *entry, struct outbox *outbox)
{
	struct assignment assignment;

	if (entry->clean || spool_entry_is_unstarted(entry) ||
	    (assignment_decode(buffer_bytes(&entry->assignment), &assignment) == OK &&
	     assignment.options.files.checkpoint.path.len == 0))
		return;
	entry->checkpoint_token = ++w->last_token;
	outbox_read(outbox, spool_path(entry->attempt, CHECKPOINT_FILE).s, 0, RESULTS_HEADER_SIZE,
		    entry->checkpoint_token);
}

static void take_checkpoint_size(struct spool_entry *entry, const struct event *event,
				 struct outbox *outbox)
{
	entry->checkpoint_token = 0;
	entry->checkpoint_bytes = results_archive_size(event->read.body);
	entry->disk_bytes += entry->checkpoint_bytes;
	entry->save_failure = save_failure_of(event->read.body);
	if (entry->checkpoint_bytes == 0 && event->read.err == OK) /* an interrupted save */
		outbox_remove_lazy(outbox, spool_path(entry->attempt, CHECKPOINT_FILE).s);
	/* The director learns of a checkpoint from the report, which a lost attempt lacks. */
	if (spool_entry_tried_checkpoint(entry) && entry->end_reason == END_REASON_WORKER_STOPPED)
		spool_entry_set_reason(entry, END_REASON_DRAINED, NULL);
}

static uint64_t stored_output_bytes(const struct spool_entry *entry)
{
	const uint64_t size = entry->out_size + entry->err_size;

	return size - min_u64(size, entry->dropped_bytes);
}

void attempt_ended(struct worker *w, struct spool_entry *entry, struct outbox *outbox)
{
	must(spool_entry_uses_slot(entry));
	spool_entry_move(entry, SPOOL_CLOSING);
	entry->write_token = 0;
	entry->disk_bytes =
		entry->clean ? 0 : stored_output_bytes(entry) + SPOOL_DIRECTORY_OVERHEAD;
	entry->out_token = read_tail(w, entry, "out", entry->out_size, outbox);
	entry->err_token = read_tail(w, entry, "err", entry->err_size, outbox);
	read_checkpoint_size(w, entry, outbox); /* first, for needed_admit() */
	read_results_size(w, entry, outbox);
	output_server_notify(&w->output_server, entry->attempt);
	finish_if_tails_read(w, entry, outbox);
}

/* End an attempt that was killed before it started. */
static void end_unstarted(struct worker *w, struct spool_entry *entry, uint64_t wall_us,
			  struct outbox *outbox)
{
	entry->code = CODE_UNSTARTED;
	entry->started_wall_us = wall_us;
	entry->ended_wall_us = wall_us;
	entry->end_reason = end_reason_is_drained(entry->kill_end_reason)
				    ? END_REASON_DRAINED_UNSTARTED
				    : END_REASON_UNSTARTED;
	snprintf(entry->reason, sizeof(entry->reason), "%s" END_TEXT_UNSTARTED, entry->kill_reason);
	attempt_ended(w, entry, outbox);
}

/* --- Disk completions --- */

void attempt_handle_write(struct worker *w, const struct event *event, struct outbox *outbox)
{
	char reason[128];
	uint32_t i = w->spool.idle_count;

	while (i < w->spool.count && (w->spool.entries[i]->write_token == 0 ||
				      w->spool.entries[i]->write_token != event->disk.token))
		i++;
	if (i == w->spool.count)
		return;
	struct spool_entry *entry = w->spool.entries[i];
	entry->write_token = 0;
	if (entry->state == SPOOL_REFUSED) {
		forget_refusal_if_settled(w, entry);
		return;
	}
	if (entry->state >= SPOOL_ENDED) {
		status_written(w, entry, event->disk.err, outbox);
	} else if (entry->state == SPOOL_WRITING && event->disk.err == OK) {
		spool_entry_move(entry, SPOOL_ACCEPTED);
		attempt_send_report(w, entry, outbox);
	} else if (event->disk.err != OK && spool_entry_is_unstarted(entry) &&
		   entry->state <= SPOOL_ACCEPTED) {
		snprintf(reason, sizeof(reason), "cannot write the assignment to the spool: %s",
			 err_text(event->disk.err));
		attempt_give_back(w, entry, reason, outbox);
	}
	w->disk_failed = event->disk.err != OK;
	if (event->disk.err == ERR_NO_SPACE) /* must come last: eviction may free `entry` */
		output_retention_handle_disk_full(w, outbox);
}

static void keep_results(struct worker *w, struct spool_entry *entry, struct bytes header,
			 struct outbox *outbox)
{
	if (entry->unpacked_directory.len == 0) {
		needed_admit(&w->spool, entry, header, outbox);
		return;
	}
	needed_add_unpacked(&w->spool, entry);
	outbox_log(outbox, LOG_LEVEL_WARN,
		   "result files could not be packed, and stay: job=%s path=\"%.*s\"",
		   id_text(entry->attempt.job).s,
		   BYTES_ARG(buffer_bytes(&entry->unpacked_directory)));
}

/* UPGRADE_FROM(0.6.0): delete this and `gaps_token`; see gaps_note.h. */
static void read_gaps_note(struct worker *w, struct spool_entry *entry, struct bytes header,
			   struct outbox *outbox)
{
	const uint64_t offset = gaps_note_offset(header);

	if (entry->gaps.value.is_measured || offset == 0)
		return;
	entry->gaps_token = ++w->last_token;
	outbox_read(outbox, spool_path(entry->attempt, RESULTS_FILE).s, offset, GAPS_NOTE_SIZE,
		    entry->gaps_token);
}

/* `tail` has the bytes that the file has not taken, if any. A stream that still lacks its end has no tail. */
static void complete_tail(struct buffer *tail, uint64_t size, struct bytes from_file)
{
	struct buffer whole = BUFFER_INIT(OUTPUT_TAIL_MAX);

	if (from_file.len + tail->len == min_u64(size, OUTPUT_TAIL_MAX)) {
		buffer_must_append(&whole, from_file);
		buffer_must_append(&whole, buffer_bytes(tail));
	}
	buffer_fini(tail);
	*tail = whole;
}

void attempt_handle_read(struct worker *w, const struct event *event, struct outbox *outbox)
{
	for (uint32_t i = w->spool.idle_count; i < w->spool.count; i++) {
		struct spool_entry *entry = w->spool.entries[i];
		bool is_stdout = entry->out_token == event->read.token;

		if (entry->state == SPOOL_LOST && entry->results_token != 0 &&
		    entry->results_token == event->read.token) {
			take_recovered_results(w, entry, event->read.body);
			return;
		}
		if (entry->state == SPOOL_CLOSING && entry->checkpoint_token == event->read.token) {
			take_checkpoint_size(entry, event, outbox);
			finish_if_tails_read(w, entry, outbox);
			return;
		}
		if (entry->state == SPOOL_CLOSING && entry->gaps_token == event->read.token) {
			const struct output_gaps noted = gaps_note_decode(event->read.body);

			entry->gaps_token = 0;
			if (noted.is_measured)
				owned_gaps_assign(&entry->gaps, noted);
			finish_if_tails_read(w, entry, outbox);
			return;
		}
		if (entry->state == SPOOL_CLOSING && entry->results_token == event->read.token) {
			entry->results_token = 0;
			read_gaps_note(w, entry, event->read.body, outbox);
			needed_keep_order(&w->spool, entry, w->wall_us);
			keep_results(w, entry, event->read.body, outbox);
			result_checks_send_verdict(w, outbox);
			finish_if_tails_read(w, entry, outbox);
			return;
		}
		if (entry->state != SPOOL_CLOSING ||
		    (!is_stdout && entry->err_token != event->read.token))
			continue;
		if (event->read.err == ERR_NOT_FOUND && entry->end_reason == END_REASON_NONE)
			spool_entry_set_reason(entry, END_REASON_OTHER,
					       "its output was removed from the spool");
		complete_tail(is_stdout ? &entry->out_tail : &entry->err_tail,
			      is_stdout ? entry->out_size : entry->err_size,
			      event->read.err == OK ? event->read.body : BYTES(""));
		*(is_stdout ? &entry->out_token : &entry->err_token) = 0;
		finish_if_tails_read(w, entry, outbox);
		return;
	}
}

/* --- Per-turn work --- */

/* Whether the attempt has a result and no write in flight. status_due_us decides whether one is
 * due. */
static bool can_write_status(const struct spool_entry *entry)
{
	return entry->state >= SPOOL_ENDED && entry->state <= SPOOL_LOST &&
	       entry->write_token == 0 && entry->results_token == 0;
}

void attempts_inventory_accepted(struct worker *w)
{
	for (uint32_t i = w->spool.idle_count; i < w->spool.count; i++) {
		struct spool_entry *entry = w->spool.entries[i];

		if (entry->state == SPOOL_LOST && entry->may_be_resent)
			entry->next_report_us = w->now_us + LOSS_REPORT_DELAY_US;
	}
}

/* An idle keeper exits with the agent, and the next one cannot tell that the attempt never started.
 * Without a director the refusal would be lost too, so the assignment stays. */
static bool gives_back_for_restart(const struct worker *w, const struct spool_entry *entry)
{
	return w->restarting && w->session.attached && spool_entry_is_unstarted(entry) &&
	       job_files_any(&entry->input) && !entry->has_input && !spool_has_running(&w->spool);
}

/* Such a step can run nowhere else. */
static bool continues_in_workdir(const struct spool_entry *entry)
{
	struct assignment assignment;

	return assignment_decode(buffer_bytes(&entry->assignment), &assignment) == OK &&
	       assignment.run != 0 && !assignment.creates_workdir;
}

/* A no-op attempt succeeds at once. It measures scheduling overhead without process creation. */
static void start_attempt(struct worker *w, struct spool_entry *entry, uint64_t wall_us,
			  struct outbox *outbox)
{
	if (w->keeper_is_outdated) {
		if (!continues_in_workdir(entry))
			attempt_give_back(w, entry, KEEPER_OUTDATED_REASON, outbox);
		return;
	}
	/* The keeper may have changed since the acceptance. This one would let it outlast its lease. */
	if (entry->own_lease.ms > 0 && !(w->capabilities & EXEC_CAP_OWN_LEASE)) {
		attempt_give_back(w, entry, "the worker " LACKS_OWN_LEASE, outbox);
		return;
	}
	if (job_files_any(&entry->input) && !entry->has_input && !early_start_is_due(entry))
		return;
	if (!entry->noop && full_disk_reason(w) && !entry->ignores_full_disk) {
		attempt_give_back(w, entry, full_disk_reason(w), outbox);
		return;
	}
	if (!entry->noop && w->keeper_status.is_short_of_memory && !entry->ignores_full_disk) {
		attempt_give_back(w, entry, "its memory has run out", outbox);
		return;
	}
	if (!entry->noop) {
		keeper_client_spawn(w, entry, outbox);
		return;
	}
	entry->started_wall_us = wall_us;
	entry->ended_wall_us = wall_us;
	attempt_ended(w, entry, outbox);
}

/* The next step of a job, or an admin's exec, may be the one that frees the space. */
static bool needs_disk_space(const struct worker *w, const struct spool_entry *entry)
{
	if (entry->noop || entry->ignores_full_disk || entry->kill != KILL_NONE || w->stopping)
		return false;
	return spool_entry_is_unstarted(entry) && session_has_lease(&w->session, w->now_us) &&
	       keeper_client_is_ready(w) && !w->restarting;
}

static void advance_attempt(struct worker *w, struct spool_entry *entry, uint64_t wall_us,
			    struct outbox *outbox)
{
	/* It was lost in a reboot. Its output ages from when that was noticed. */
	if (entry->state == SPOOL_LOST && entry->ended_wall_us == 0) {
		entry->ended_wall_us = wall_us;
		attempt_recover_results(w, entry, outbox);
	}
	if (entry->state == SPOOL_ACCEPTED && worker_epoch_is_synced(w)) {
		if (needs_disk_space(w, entry) && !disk_space_is_known(w, outbox))
			return;
		if (w->stopping && spool_entry_is_unstarted(entry))
			attempt_give_back(w, entry, "the worker is shutting down", outbox);
		else if (entry->kill != KILL_NONE && spool_entry_is_unstarted(entry))
			end_unstarted(w, entry, wall_us, outbox);
		else if (gives_back_for_restart(w, entry))
			attempt_give_back(w, entry, "its agent was restarting", outbox);
		else if (spool_entry_is_unstarted(entry) && keeper_client_is_ready(w) &&
			 w->now_us >= entry->next_spawn_us &&
			 session_has_lease(&w->session, w->now_us) &&
			 own_leases_allow_start(w, entry))
			start_attempt(w, entry, wall_us, outbox);
		if (entry->state == SPOOL_ACCEPTED && spool_entry_is_unstarted(entry) &&
		    !entry->assignment_written)
			write_assignment(w, entry, outbox);
	}
	if ((spool_entry_is_running(entry) || entry->state == SPOOL_STARTING) &&
	    entry->kill == KILL_WANTED && w->keeper_state == KEEPER_READY &&
	    worker_epoch_is_synced(w))
		keeper_client_kill(w, entry, outbox);
	if (can_write_status(entry) && w->now_us >= entry->status_due_us)
		write_status(w, entry, entry->state == SPOOL_LOST, outbox);
	if (entry->state >= SPOOL_ENDED && w->session.attached && worker_epoch_is_synced(w) &&
	    w->now_us >= entry->next_report_us) {
		entry->next_report_us = w->now_us + REPORT_RETRY_US;
		attempt_send_report(w, entry, outbox);
	}
}

/* Whether advance_attempt() has nothing to do until the process exits or the result is
 * acknowledged. Most attempts of a busy worker are in this state. */
static bool is_waiting(const struct spool_entry *entry, uint64_t now_us)
{
	if (entry->state == SPOOL_ENDED)
		return now_us < entry->next_report_us && now_us < entry->status_due_us;
	return (entry->state == SPOOL_STARTING || spool_entry_is_running(entry)) &&
	       entry->kill == KILL_NONE;
}

void attempts_turn(struct worker *w, struct outbox *outbox)
{
	bool any_finished = false;

	w->attempts_turn_us = w->now_us;
	for (uint32_t i = w->spool.idle_count; i < w->spool.count; i++) {
		struct spool_entry *entry = w->spool.entries[i];

		if (is_waiting(entry, w->now_us))
			continue;
		advance_attempt(w, entry, w->wall_us, outbox);
		any_finished = any_finished || !spool_entry_is_held(entry);
	}
	if (any_finished)
		spool_park_idle(&w->spool);
}

static uint64_t accepted_deadline_us(const struct worker *w, const struct spool_entry *entry)
{
	if (worker_epoch_is_synced(w) && gives_back_for_restart(w, entry))
		return w->now_us;
	/* If a turn has seen the timer expire, the attempt waits for something else. */
	return entry->next_spawn_us > w->attempts_turn_us ? entry->next_spawn_us : UINT64_MAX;
}

uint64_t attempts_deadline_us(const struct worker *w)
{
	uint64_t deadline_us = UINT64_MAX;

	for (uint32_t i = w->spool.idle_count; i < w->spool.count; i++) {
		const struct spool_entry *entry = w->spool.entries[i];

		if (entry->state >= SPOOL_ENDED && w->session.attached && worker_epoch_is_synced(w))
			deadline_us = min_u64(deadline_us, entry->next_report_us);
		else if (entry->state == SPOOL_ACCEPTED)
			deadline_us = min_u64(deadline_us, accepted_deadline_us(w, entry));
		if (can_write_status(entry))
			deadline_us = min_u64(deadline_us, entry->status_due_us);
	}
	return deadline_us;
}
