/* Starts witan-files while the parts of its upload are still arriving. See README.md.
 *
 * The command cannot start before the last part is passed, which is done only when the attempt could
 * also start in the ordinary way. Until then the start is withdrawn for any trouble, and the attempt
 * waits for its input as if nothing had happened. */
#include "core/base/state_table.h"
#include "sched/shared/proto/messages/keeper_protocol.h"
#include "sched/worker/internal.h"

/* The keeper queues each message in a socket that holds about 160, however slowly the job reads. */
#define MESSAGES_MAX 64u

static const unsigned allowed_next[] = {
	[EARLY_UNTRIED] = STATE(EARLY_UNPACKING) | STATE(EARLY_OVER),
	[EARLY_UNPACKING] = STATE(EARLY_WITHDRAWING) | STATE(EARLY_COMPLETING) | STATE(EARLY_OVER),
	[EARLY_WITHDRAWING] = STATE(EARLY_OVER),
	[EARLY_COMPLETING] = STATE(EARLY_OVER),
	[EARLY_OVER] = 0,
};

static void move(struct spool_entry *entry, enum early_state next)
{
	must_allow_move(allowed_next, entry->early, next);
	entry->early = next;
}

/* An agent that restarts must find the assignment on the disk. */
bool early_start_is_due(const struct spool_entry *entry)
{
	return entry->early == EARLY_UNTRIED && entry->parts.count > 0 &&
	       entry->assignment_written && entry->write_token == 0;
}

/* A start must be repeatable, and nobody else may depend on its work or on its time. */
static bool can_be_withdrawn(const struct worker *w, const struct assignment *assignment)
{
	const struct exec_options *options = &assignment->options;

	if (hooks_are_configured(&w->hooks)) /* a prolog runs once the input is here */
		return false;
	if (assignment->ticket.len > 0) /* the launcher accepts it once */
		return false;
	if (assignment->run != 0 ||
	    options->supervision.overlays_upload) /* others wait for its lock */
		return false;
	return !session_wraps_command(&options->session) && options->supervision.warn_after_ms == 0;
}

bool early_start_begin(struct worker *w, struct spool_entry *entry,
		       const struct assignment *assignment)
{
	if (!early_start_is_due(entry))
		return false;
	const bool is_possible = can_be_withdrawn(w, assignment);

	move(entry, is_possible ? EARLY_UNPACKING : EARLY_OVER);
	if (is_possible) /* parts may be here already, or their fetch may have failed */
		w->input_check_due = true;
	return is_possible;
}

static void pass_parts(struct spool_entry *entry, uint32_t count, struct outbox *outbox)
{
	const struct keeper_message message = {
		.type = KEEPER_PARTS, .attempt = entry->attempt, .part_count = count};

	entry->passed_parts = count;
	outbox_keeper(outbox, OUTBOX_ENCODE(outbox, keeper_message_encode, &message));
}

static void withdraw(struct spool_entry *entry, struct outbox *outbox)
{
	const struct keeper_message message = {
		.type = KEEPER_KILL,
		.attempt = entry->attempt,
		.kill = {.force = true, .end_reason = END_REASON_OTHER, .reason = "withdrawn"}};

	move(entry, EARLY_WITHDRAWING);
	outbox_keeper(outbox, OUTBOX_ENCODE(outbox, keeper_message_encode, &message));
}

static bool may_run_command(const struct worker *w, const struct spool_entry *entry)
{
	return entry->kill == KILL_NONE && keeper_client_is_ready(w) && !w->space.is_full &&
	       session_has_lease(&w->session, w->now_us) &&
	       epoch_cmp(entry->epoch, w->session.highest_fence.epoch) == 0;
}

static bool fills_message(const struct spool_entry *entry, struct part_progress parts)
{
	return parts.count > 0 && parts.ready > entry->passed_parts + parts.count / MESSAGES_MAX;
}

void early_start_advance(struct worker *w, struct spool_entry *entry,
			 const struct input_status *status, struct outbox *outbox)
{
	if (entry->state != SPOOL_STARTING || entry->early != EARLY_UNPACKING ||
	    w->keeper_state != KEEPER_READY)
		return;
	if (status->error || w->restarting || (status->ready && !may_run_command(w, entry))) {
		withdraw(entry, outbox);
	} else if (status->ready) {
		move(entry, EARLY_COMPLETING);
		pass_parts(entry, KEEPER_ALL_PARTS, outbox);
	} else if (fills_message(entry, status->parts)) {
		pass_parts(entry, status->parts.ready, outbox);
	}
}

bool early_start_end(const struct worker *w, struct spool_entry *entry)
{
	if (entry->early == EARLY_UNTRIED || entry->early == EARLY_OVER)
		return false;
	move(entry, EARLY_OVER);
	spool_entry_move(entry, SPOOL_ACCEPTED);
	spool_entry_move_custody(entry, CUSTODY_AGENT);
	entry->epoch = w->session.highest_fence.epoch;
	return true;
}
