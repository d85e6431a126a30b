/* Asks the director which result archives may go, and tells it of the free space. */
#include "sched/worker/result_checks.h"

#include <stdlib.h>

#include "core/base/grow.h"
#include "core/base/minmax.h"
#include "sched/worker/internal.h"
#include "sched/worker/needed_output.h"
#include "sched/worker/needed_results.h"

#define OVERDUE_INTERVAL_US UINT64_C(10000000)
/* Finds what the director does not announce, such as a retry that has ended on another worker. */
#define NEEDED_INTERVAL_US   UINT64_C(600000000)
#define ANSWER_TIMEOUT_US    UINT64_C(10000000)
#define RELEASES_PER_REQUEST 64u
/* A task's directory is obsolete once the job succeeds, which is usually soon after the task's end. So
 * the pause between questions about directories doubles from the last such end. */
#define DIRECTORY_PAUSE_MIN_US UINT64_C(250000)
#define DIRECTORY_PAUSE_MAX_US UINT64_C(60000000)
/* A round visits every archive, so the pause after one that a change has caused grows with them. */
#define PAUSE_PER_ARCHIVE_US UINT64_C(5)
/* The director is told when the free space has changed by this fraction. */
#define FREE_SPACE_DIVISOR 8u

void result_checks_fini(struct worker *w)
{
	free(w->result_checks.items);
}

uint32_t result_checks_keep_s(const struct worker *w)
{
	/* UPGRADE_FROM(0.6.0): its director has no terms, and needs the default expiry. */
	if (w->has_output_keep_s || !w->session.knows_data_loss)
		return (uint32_t)(w->output_keep_us / SECOND_US);
	return KEEP_UNTIL_FETCHED;
}

static void want_round(struct worker_result_checks *checks, enum check_scope scope)
{
	if (scope > checks->wanted)
		checks->wanted = scope;
}

static void end_round(struct worker_result_checks *checks)
{
	free(checks->items);
	checks->items = NULL;
	checks->count = checks->capacity = checks->sent_count = 0;
	checks->answer_due_us = 0;
	checks->scope = CHECK_NOTHING;
}

static void repeat_round(struct worker_result_checks *checks)
{
	want_round(checks, checks->scope);
	end_round(checks);
}

void result_checks_attached(struct worker *w)
{
	w->spool.results_changed = true; /* perhaps since the attach request */
	w->next_retention_us = 0;
	repeat_round(&w->result_checks);
	/* Archives in the cache may have been deleted by their owners while the agent was down. */
	want_round(&w->result_checks, w->result_checks.has_attached ? CHECK_NEEDED : CHECK_STORED);
	w->result_checks.has_attached = true;
}

/* --- Room --- */

/* UPGRADE_FROM(0.6.0): delete these limits, is_recovering() and fills_old_quota(). */
#define OLD_QUOTA_PERCENT  90u
#define OLD_QUOTA_ATTEMPTS 12000u

/* An attempt that has lost its status may have an archive; see attempt_recover_results(). */
static bool is_recovering(const struct spool *s)
{
	for (uint32_t i = s->idle_count; i < s->count; i++) {
		const struct spool_entry *entry = s->entries[i];

		if (entry->state == SPOOL_LOST &&
		    (entry->ended_wall_us == 0 || entry->results_token != 0))
			return true;
	}
	return false;
}

static bool fills_old_quota(const struct worker *w)
{
	struct needed_total total = {0};

	for (struct needed_cursor held = {0}; needed_next_unmoved(&w->spool, &held);) {
		if (held.results->receipt != RECEIPT_NONE)
			continue;
		total.bytes += held.disk_bytes;
		total.count++;
	}
	return total.count >= OLD_QUOTA_ATTEMPTS ||
	       (w->spool_max > 0 && total.bytes >= w->spool_max / 100 * OLD_QUOTA_PERCENT);
}

struct result_room result_checks_measure_room(const struct worker *w)
{
	return (struct result_room){
		.spool_max = w->spool_max,
		.free_bytes = w->result_checks.free_bytes,
		.verdict = {.is_full = is_recovering(&w->spool) || fills_old_quota(w),
			    .admits_dependents = true,
			    .is_obsolete = true}};
}

static bool is_free_space_outdated(const struct worker_result_checks *checks)
{
	const uint64_t known = checks->room.free_bytes, actual = checks->free_bytes;

	return max_u64(known, actual) - min_u64(known, actual) > known / FREE_SPACE_DIVISOR;
}

static bool has_needed_files(const struct spool *s)
{
	return needed_next(s, &(struct needed_cursor){0}) ||
	       needed_output_next(s, &(struct output_cursor){0});
}

void result_checks_set_free_space(struct worker *w, uint64_t free_bytes)
{
	w->result_checks.free_bytes = free_bytes;
	if (is_free_space_outdated(&w->result_checks) && has_needed_files(&w->spool))
		w->spool.results_changed = true;
}

/* --- Asking --- */

static void send_checks(struct worker *w, struct result_checks *frame, struct outbox *outbox)
{
	frame->fence = w->spool.highest_fence;
	w->result_checks.room.free_bytes = w->result_checks.free_bytes;
	frame->room = w->result_checks.room;
	frame->keep_s = result_checks_keep_s(w);
	outbox_frame(outbox, &w->session.director, PURPOSE_RPC, FRAME_RESULT_CHECKS, 0,
		     OUTBOX_ENCODE(outbox, result_checks_encode, frame));
}

void result_checks_send_verdict(struct worker *w, struct outbox *outbox)
{
	if (!w->session.attached || w->session.knows_data_loss || !w->spool.results_changed)
		return;
	const struct quota_verdict verdict = result_checks_measure_room(w).verdict;

	if (verdict.is_full == w->result_checks.room.verdict.is_full)
		return;
	w->result_checks.room.verdict = verdict;
	send_checks(w, &(struct result_checks){0}, outbox);
}

bool result_checks_holds_nothing(const struct worker *w)
{
	return !is_recovering(&w->spool) && !worker_holds_results(w) &&
	       !worker_will_save_results(w);
}

/* UPGRADE_FROM(0.6.0): only its director reads holds_nothing; delete this and `empty_move_round`. The
 * attach request says so too. It is repeated in each drain, because the worker may be removed then. */
static void report_if_empty(struct worker *w, struct outbox *outbox)
{
	struct worker_result_checks *checks = &w->result_checks;

	if (checks->empty_move_round == w->moves.round || !result_checks_holds_nothing(w))
		return;
	checks->empty_move_round = w->moves.round;
	send_checks(w, &(struct result_checks){.holds_nothing = true}, outbox);
}

static void add_to_round(struct worker_result_checks *checks, struct attempt attempt,
			 const struct stored_result *result)
{
	GROW(checks->items, checks->capacity, checks->count + 1, 16);
	checks->items[checks->count++] =
		(struct result_check){.attempt = attempt,
				      .state = result->state,
				      .owner = result->owner,
				      .was_received = result->receipt != RECEIPT_NONE,
				      .is_unpacked = result->end == RESULTS_UNPACKED};
}

static void add_cached(struct worker *w)
{
	const struct spool *s = &w->spool;

	for (uint32_t k = 0; k < s->evictable.owner_count; k++) {
		const struct retained_outputs *queue =
			&s->evictable.owners[k].queues[OUTPUT_PREFERRED];

		for (uint32_t i = 0; i < retained_outputs_count(queue); i++) {
			const struct retained_output *output = retained_outputs_at(queue, i);

			if (output->results.state == RESULT_CACHE)
				add_to_round(&w->result_checks, output->attempt, &output->results);
		}
	}
	for (uint32_t i = 0; i < s->count; i++)
		if (s->entries[i]->results.state == RESULT_CACHE)
			add_to_round(&w->result_checks, s->entries[i]->attempt,
				     &s->entries[i]->results);
}

static void add_output(struct worker *w, uint64_t cutoff_wall_us)
{
	struct worker_result_checks *checks = &w->result_checks;

	for (struct output_cursor cursor = {0}; needed_output_next(&w->spool, &cursor);) {
		const struct stored_output output = cursor.output;

		if (output.ended_wall_us >= cutoff_wall_us)
			continue;
		GROW(checks->items, checks->capacity, checks->count + 1, 16);
		checks->items[checks->count++] = (struct result_check){
			.attempt = output.attempt, .state = RESULT_NEEDED, .is_output = true};
	}
}

static void ask_about_directories_soon(struct worker *w)
{
	struct worker_result_checks *checks = &w->result_checks;

	w->spool.directories.has_new_record = false;
	checks->directory_pause_us = DIRECTORY_PAUSE_MIN_US;
	checks->next_directories_us =
		min_u64(checks->next_directories_us, w->now_us + DIRECTORY_PAUSE_MIN_US);
}

static uint64_t next_directories_us(const struct worker *w)
{
	return w->spool.directories.count > 0 ? w->result_checks.next_directories_us : UINT64_MAX;
}

static void add_directories(struct worker *w)
{
	struct worker_result_checks *checks = &w->result_checks;
	const struct cached_directories *cached = &w->spool.directories;

	GROW(checks->items, checks->capacity, checks->count + cached->count, 16);
	for (uint32_t i = 0; i < cached->count; i++)
		checks->items[checks->count++] =
			(struct result_check){.attempt = cached->items[i].attempt,
					      .state = RESULT_CACHE,
					      .is_directory = true};
	checks->directory_pause_us =
		min_u64(max_u64(2 * checks->directory_pause_us, DIRECTORY_PAUSE_MIN_US),
			DIRECTORY_PAUSE_MAX_US);
	checks->next_directories_us = w->now_us + checks->directory_pause_us;
}

/* `finds_expired` is false for the rounds that follow changes: an archive that a dependent keeps
 * beyond its time would be in each of them. */
static void begin_round(struct worker *w, enum check_scope scope, bool finds_expired)
{
	struct worker_result_checks *checks = &w->result_checks;
	const uint64_t cutoff_wall_us =
		finds_expired && w->has_output_keep_s ? output_retention_cutoff_us(w) : 0;

	checks->scope = scope;
	for (struct needed_cursor held = {0}; needed_next(&w->spool, &held);) {
		struct stored_result *result = held.results;

		if (scope >= CHECK_NEEDED || result->state == RESULT_SENT ||
		    result->end == RESULTS_UNPACKED || result->receipt == RECEIPT_NEW ||
		    held.ended_wall_us < cutoff_wall_us)
			add_to_round(checks, held.attempt, result);
		if (result->receipt == RECEIPT_NEW)
			result->receipt = RECEIPT_REPORTED;
	}
	if (scope >= CHECK_NEEDED || cutoff_wall_us > 0)
		add_output(w, scope >= CHECK_NEEDED ? UINT64_MAX : cutoff_wall_us);
	if (w->now_us >= next_directories_us(w))
		add_directories(w);
	if (!has_needed_files(&w->spool))
		checks->next_overdue_us = UINT64_MAX;
	if (scope >= CHECK_STORED)
		add_cached(w);
	if (scope >= CHECK_NEEDED)
		checks->next_needed_us = w->now_us + NEEDED_INTERVAL_US;
	if (checks->count == 0)
		end_round(checks);
}

static void send_next_frame(struct worker *w, struct outbox *outbox)
{
	struct worker_result_checks *checks = &w->result_checks;
	struct result_checks frame = {0};

	while (frame.count < RESULT_CHECKS_MAX && checks->sent_count < checks->count)
		frame.items[frame.count++] = checks->items[checks->sent_count++];
	checks->answer_due_us = w->now_us + ANSWER_TIMEOUT_US;
	send_checks(w, &frame, outbox);
}

static void follow_change(struct worker *w, struct outbox *outbox)
{
	struct worker_result_checks *checks = &w->result_checks;

	result_checks_send_verdict(w, outbox);
	if (is_free_space_outdated(checks) && has_needed_files(&w->spool))
		send_checks(w, &(struct result_checks){0}, outbox);
	want_round(checks, CHECK_OVERDUE);
	checks->next_overdue_us = min_u64(checks->next_overdue_us, w->now_us + OVERDUE_INTERVAL_US);
	checks->next_change_us =
		w->now_us + retained_outputs_count(&w->spool.needed) * PAUSE_PER_ARCHIVE_US;
	w->spool.results_changed = false;
}

void result_checks_turn(struct worker *w, struct outbox *outbox)
{
	struct worker_result_checks *checks = &w->result_checks;

	if (!w->session.attached)
		return;
	if (w->spool.results_changed && w->now_us >= checks->next_change_us)
		follow_change(w, outbox);
	report_if_empty(w, outbox);
	if (checks->answer_due_us != 0 && w->now_us >= checks->answer_due_us) {
		repeat_round(checks);
		want_round(checks, CHECK_NEEDED); /* the lost frame may have had new receipts */
	}
	if (w->spool.directories.has_new_record)
		ask_about_directories_soon(w);
	if (w->now_us >= next_directories_us(w))
		want_round(checks, CHECK_OVERDUE);
	const bool is_due = w->now_us >= checks->next_overdue_us;

	if (checks->scope == CHECK_NOTHING && (is_due || checks->wanted != CHECK_NOTHING)) {
		want_round(checks,
			   w->now_us >= checks->next_needed_us ? CHECK_NEEDED : CHECK_OVERDUE);
		if (is_due)
			checks->next_overdue_us = w->now_us + OVERDUE_INTERVAL_US;
		begin_round(w, checks->wanted, is_due);
		checks->wanted = CHECK_NOTHING;
	}
	if (checks->scope != CHECK_NOTHING && checks->answer_due_us == 0)
		send_next_frame(w, outbox);
}

uint64_t result_checks_deadline_us(const struct worker *w)
{
	const struct worker_result_checks *checks = &w->result_checks;

	if (!w->session.attached)
		return UINT64_MAX;
	const uint64_t round_us = checks->answer_due_us != 0 ? checks->answer_due_us
							     : min_u64(checks->next_overdue_us,
								       next_directories_us(w));

	return w->spool.results_changed
		       ? min_u64(round_us, max_u64(w->now_us, checks->next_change_us))
		       : round_us;
}

/* --- Answers --- */

/* A release would delete such files, and only a check tells the director that they are not packed. */
static bool ignores_release(struct worker *w, const struct result_check *check, bool is_answer)
{
	struct needed_cursor held;

	return !is_answer && check->state == RESULT_CACHE &&
	       needed_find(&w->spool, check->attempt, &held) &&
	       held.results->end == RESULTS_UNPACKED;
}

/* The archive may have changed its state since the question. */
static void apply_state(struct worker *w, const struct result_check *check, struct outbox *outbox)
{
	const enum result_state state = needed_state(&w->spool, check->attempt);
	const bool is_needed = state == RESULT_NEEDED || state == RESULT_SENT;
	const bool releases = check->state == RESULT_CACHE && is_needed;
	const bool deletes = check->state == RESULT_NONE && (is_needed || state == RESULT_CACHE);
	/* UPGRADE_FROM(0.6.0): ignore `owner`. An answer that names it may only repeat the question. */
	const bool keeps =
		check->state == RESULT_NEEDED && state == RESULT_SENT && check->owner == 0;

	if (check->state == RESULT_NONE)
		cached_directories_evict(&w->spool.directories, check->attempt, outbox);
	if (check->state == RESULT_SENT)
		needed_mark_received(&w->spool, check->attempt, outbox);
	if (releases || deletes || keeps) {
		needed_set_state(&w->spool, check->attempt, check->state, outbox);
		w->next_retention_us = 0;
	}
}

static void apply_output_state(struct worker *w, const struct result_check *check)
{
	if (check->state != RESULT_CACHE)
		return;
	needed_output_release(&w->spool, check->attempt);
	w->next_retention_us = 0;
}

void result_checks_handle_states(struct worker *w, const struct event *event, struct outbox *outbox)
{
	struct worker_result_checks *checks = &w->result_checks;
	struct result_checks frame;

	if (result_checks_decode(event->frame.body, &frame) != OK ||
	    !session_is_current(&w->session, &event->frame.peer, frame.fence))
		return;
	for (uint32_t i = 0; i < frame.count; i++) {
		if (frame.items[i].is_output)
			apply_output_state(w, &frame.items[i]);
		else if (frame.items[i].is_directory)
			cached_directories_evict(&w->spool.directories, frame.items[i].attempt,
						 outbox);
		else if (!ignores_release(w, &frame.items[i], frame.is_answer))
			apply_state(w, &frame.items[i], outbox);
	}
	want_round(checks, frame.check_again);
	if (!frame.is_answer)
		return;
	checks->answer_due_us = 0;
	if (checks->sent_count == checks->count)
		end_round(checks);
}

/* The director takes them as downloaded, so that their records do not need them either. */
void worker_release_results(struct worker *w, struct outbox *outbox)
{
	struct result_checks frame = {0};

	while (frame.count < RELEASES_PER_REQUEST) {
		struct needed_cursor oldest = {0};

		if (!needed_next_unmoved(&w->spool, &oldest))
			break;
		frame.items[frame.count++] = (struct result_check){.attempt = oldest.attempt,
								   .state = RESULT_SENT,
								   .owner = oldest.results->owner};
		needed_make_cache(&w->spool, &oldest, outbox);
	}
	if (frame.count > 0 && w->session.attached)
		send_checks(w, &frame, outbox);
}
