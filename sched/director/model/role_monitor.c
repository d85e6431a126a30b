/* Derives the role state from the store's status and logs each transition. */
#include "sched/director/model/role_monitor.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "core/base/must.h"
#include "core/base/state_table.h"
#include "core/base/text.h"
#include "core/machine/log_event.h"
#include "sched/shared/job/records/state_key.h"

/* A gap without a director that is shorter than this is taken for a hand-over. */
#define HANDOVER_GRACE_US UINT64_C(100000)
/* How long to wait for a new director's role record. */
#define RECORD_TIMEOUT_US UINT64_C(1000000)
/* How long to wait for a new leader's followers to respond before reporting ROLE_UNCOUPLED. */
#define FOLLOWER_TIMEOUT_US  UINT64_C(300000)
#define REMINDER_INTERVAL_US UINT64_C(60000000)

/* The states in which a director serves. */
#define WITH_DIRECTOR                                                                              \
	(STATE(ROLE_COUPLED) | STATE(ROLE_UNCOUPLED) | STATE(ROLE_SWITCHED_OVER) |                 \
	 STATE(ROLE_FAILED_OVER) | STATE(ROLE_HELD))

static const unsigned transitions[ROLE_STATE_COUNT] = {
	[ROLE_EMPTY] = STATE(ROLE_NO_DIRECTOR) | STATE(ROLE_FAULT),
	[ROLE_COUPLED] =
		WITH_DIRECTOR | STATE(ROLE_NO_DIRECTOR) | STATE(ROLE_FAULT) | STATE(ROLE_EMPTY),
	[ROLE_UNCOUPLED] =
		WITH_DIRECTOR | STATE(ROLE_NO_DIRECTOR) | STATE(ROLE_FAULT) | STATE(ROLE_EMPTY),
	[ROLE_SWITCHED_OVER] =
		WITH_DIRECTOR | STATE(ROLE_NO_DIRECTOR) | STATE(ROLE_FAULT) | STATE(ROLE_EMPTY),
	[ROLE_FAILED_OVER] =
		WITH_DIRECTOR | STATE(ROLE_NO_DIRECTOR) | STATE(ROLE_FAULT) | STATE(ROLE_EMPTY),
	[ROLE_HELD] =
		WITH_DIRECTOR | STATE(ROLE_NO_DIRECTOR) | STATE(ROLE_FAULT) | STATE(ROLE_EMPTY),
	[ROLE_NO_DIRECTOR] =
		WITH_DIRECTOR | STATE(ROLE_NO_QUORUM) | STATE(ROLE_FAULT) | STATE(ROLE_EMPTY),
	[ROLE_NO_QUORUM] = STATE(ROLE_NO_DIRECTOR) | STATE(ROLE_LOSS_UNCONFIRMED) |
			   STATE(ROLE_FAULT) | STATE(ROLE_EMPTY),
	[ROLE_LOSS_UNCONFIRMED] = STATE(ROLE_NO_DIRECTOR) | STATE(ROLE_NO_QUORUM) |
				  STATE(ROLE_FAULT) | STATE(ROLE_EMPTY),
	[ROLE_FAULT] = STATE(ROLE_NO_DIRECTOR) | STATE(ROLE_EMPTY),
};

bool role_can_transition(enum role_state from, enum role_state to)
{
	must(from < ROLE_STATE_COUNT);
	must(to < ROLE_STATE_COUNT);
	return from != to && allows_move(transitions, from, to);
}

enum role_state role_next_state(enum role_state from, enum role_state to)
{
	must(from != to);
	if (role_can_transition(from, to))
		return to;
	if (to == ROLE_LOSS_UNCONFIRMED && role_can_transition(from, ROLE_NO_QUORUM))
		return ROLE_NO_QUORUM;
	must(role_can_transition(from, ROLE_NO_DIRECTOR));
	return ROLE_NO_DIRECTOR;
}

void role_monitor_init(struct role_monitor *monitor, uint32_t confirm_after_ms, uint64_t now_us)
{
	*monitor = (struct role_monitor){.confirm_after_ms = confirm_after_ms,
					 .state_since_us = now_us,
					 .now_us = now_us,
					 .director_seen_us = now_us,
					 .deadline_us = UINT64_MAX};
}

/* --- deriving the state --- */

static void load_records(struct role_monitor *monitor, const struct role_observation *observed)
{
	struct bytes value;

	if (monitor->records_loaded && monitor->position == observed->position)
		return;
	monitor->records_loaded = true;
	monitor->position = observed->position;
	monitor->has_record = state_find(observed->map, state_key_role(), &value) &&
			      role_record_decode(value, &monitor->record) == OK;
	monitor->is_held = state_find(observed->map, state_key_held(), &value) &&
			   held_record_decode(value, &monitor->held) == OK;
}

static void apply_observation(struct role_monitor *monitor, const struct role_observation *observed)
{
	if (observed->store == STORE_EMPTY) {
		monitor->has_record = monitor->is_held = monitor->records_loaded = false;
		monitor->director = id_none;
		monitor->director_seen_us = observed->now_us;
		return;
	}
	load_records(monitor, observed);
	monitor->loss_is_refused = observed->missing && observed->missing->lost[0] == '\0';
	if (observed->store != STORE_NO_QUORUM)
		monitor->no_quorum_since_us = 0;
	else if (monitor->no_quorum_since_us == 0)
		monitor->no_quorum_since_us = observed->now_us;
	if (epoch_cmp(observed->epoch, monitor->epoch) != 0) {
		monitor->epoch = observed->epoch;
		monitor->epoch_since_us = observed->now_us;
	}
	monitor->director = observed->director;
	if (observed->store == STORE_COUPLED || observed->store == STORE_UNCOUPLED)
		monitor->director_seen_us = observed->now_us;
}

static bool has_director(const struct role_monitor *monitor)
{
	return (WITH_DIRECTOR >> monitor->state & 1) != 0;
}

bool role_monitor_is_held_for_other(const struct role_monitor *monitor)
{
	return monitor->is_held && !id_equal(monitor->held.node, monitor->director);
}

/* The hold during a hand-over (boot 0) is too brief to be reported as ROLE_HELD. */
static bool is_held_for_stopped_node(const struct role_monitor *monitor,
				     const struct role_observation *observed)
{
	return monitor->is_held && monitor->held.boot != 0 &&
	       !id_equal(monitor->held.node, observed->director);
}

static bool record_is_current(const struct role_monitor *monitor)
{
	return monitor->has_record && epoch_cmp(monitor->record.epoch, monitor->epoch) == 0;
}

/* After an election the role record and the followers' responses are still in flight. Returns the
 * time until which the previous state is kept, or 0. */
static uint64_t settle_deadline_us(const struct role_monitor *monitor,
				   const struct role_observation *observed)
{
	if (is_held_for_stopped_node(monitor, observed))
		return 0;
	if (!record_is_current(monitor))
		return monitor->epoch_since_us + RECORD_TIMEOUT_US;
	return observed->store == STORE_UNCOUPLED ? monitor->epoch_since_us + FOLLOWER_TIMEOUT_US
						  : 0;
}

static enum role_state state_with_director(const struct role_monitor *monitor,
					   const struct role_observation *observed)
{
	if (observed->now_us < settle_deadline_us(monitor, observed))
		return monitor->state;
	if (is_held_for_stopped_node(monitor, observed))
		return ROLE_HELD;
	if (observed->store == STORE_UNCOUPLED)
		return ROLE_UNCOUPLED;
	if (record_is_current(monitor) && monitor->record.cause == ROLE_CAUSE_FAILED_OVER)
		return ROLE_FAILED_OVER;
	if (record_is_current(monitor) && monitor->record.cause == ROLE_CAUSE_SWITCHED_OVER)
		return ROLE_SWITCHED_OVER;
	return ROLE_COUPLED;
}

static enum role_state target_state(const struct role_monitor *monitor,
				    const struct role_observation *observed)
{
	switch (observed->store) {
	case STORE_EMPTY:
		return ROLE_EMPTY;
	case STORE_FAULT:
		return ROLE_FAULT;
	case STORE_COUPLED:
	case STORE_UNCOUPLED:
		return state_with_director(monitor, observed);
	case STORE_NO_QUORUM:
		if (monitor->loss_is_refused)
			return ROLE_NO_QUORUM;
		return observed->now_us >= monitor->no_quorum_since_us +
						   monitor->confirm_after_ms * UINT64_C(1000)
			       ? ROLE_LOSS_UNCONFIRMED
			       : ROLE_NO_QUORUM;
	case STORE_NO_DIRECTOR:
		break;
	}
	if (has_director(monitor) &&
	    observed->now_us < monitor->director_seen_us + HANDOVER_GRACE_US)
		return monitor->state;
	return ROLE_NO_DIRECTOR;
}

/* --- logging --- */

const char *role_held_text(const struct held_record *held, char out[ROLE_HELD_TEXT_MAX])
{
	if (held->boot == 0)
		snprintf(out, ROLE_HELD_TEXT_MAX,
			 "scheduling paused: the director role is moving to %s", held->name);
	else
		snprintf(out, ROLE_HELD_TEXT_MAX,
			 "held for %s since %s: scheduling is paused; `witan director switch-over` "
			 "resumes it",
			 held->name, text_time(held->since_us).s);
	return out;
}

static const char *director_name(const struct role_monitor *monitor, char out[NAME_MAX_LEN + 1])
{
	bool known = monitor->has_record && id_equal(monitor->record.node, monitor->director);

	snprintf(out, NAME_MAX_LEN + 1, "%s",
		 known                           ? monitor->record.name
		 : id_is_none(monitor->director) ? "nobody"
						 : id_text(monitor->director).s);
	return out;
}

/* The result may point into `out`. */
static const char *transition_reason(const struct role_monitor *monitor, enum role_state to,
				     const struct role_observation *observed, char out[200])
{
	switch (to) {
	case ROLE_COUPLED:
	case ROLE_SWITCHED_OVER:
	case ROLE_FAILED_OVER:
		if (has_director(monitor) && monitor->state == ROLE_UNCOUPLED)
			return "a standby is up to date";
		if (!monitor->has_record)
			return "a director is active";
		snprintf(out, 200, "%s%s%s", role_record_cause(&monitor->record),
			 monitor->record.previous_name[0] ? " from " : "",
			 monitor->record.previous_name);
		return out;
	case ROLE_UNCOUPLED:
		if (has_director(monitor) || !record_is_current(monitor))
			return "no standby is up to date";
		snprintf(out, 200, "%s%s%s; no standby is up to date",
			 role_record_cause(&monitor->record),
			 monitor->record.previous_name[0] ? " from " : "",
			 monitor->record.previous_name);
		return out;
	case ROLE_HELD:
		snprintf(out, 200, "%s was stopped", monitor->held.name);
		return out;
	case ROLE_NO_DIRECTOR:
	case ROLE_NO_QUORUM:
		return observed->reason;
	case ROLE_LOSS_UNCONFIRMED:
		return "if the voters are permanently lost, run: witan director confirm-loss";
	case ROLE_EMPTY:
		return "this node has no store";
	case ROLE_FAULT:
	case ROLE_STATE_COUNT:
		break;
	}
	return "the store failed";
}

/* Time without a director: as the new director recorded it, or else as observed here. */
static uint64_t outage_ms(const struct role_monitor *monitor, enum role_state to,
			  uint64_t leaderless_us)
{
	bool same_director =
		has_director(monitor) && (monitor->state == ROLE_UNCOUPLED || to == ROLE_UNCOUPLED);

	if ((WITH_DIRECTOR >> to & 1) != 0 && to != ROLE_HELD && record_is_current(monitor) &&
	    !same_director)
		return monitor->record.outage_ms;
	return leaderless_us / 1000;
}

static void log_transition(const struct role_monitor *monitor, enum role_state to,
			   uint64_t leaderless_us, const struct role_observation *observed,
			   struct outbox *outbox)
{
	bool warn = to == ROLE_NO_QUORUM || to == ROLE_LOSS_UNCONFIRMED || to == ROLE_HELD;
	char reason[200], name[NAME_MAX_LEN + 1];
	struct log_subject director = {.id = monitor->director};

	if (monitor->has_record && id_equal(monitor->record.node, monitor->director))
		director.name = monitor->record.name;
	outbox_log_event(outbox, warn ? LOG_LEVEL_WARN : LOG_LEVEL_INFO, LOG_EVENT_DIRECTOR_STATE,
			 director,
			 "state moved: from=%s to=%s director=%s epoch=%" PRIu64 ".%" PRIu64
			 " why=\"%s\" took_ms=%" PRIu64 " lasted_ms=%" PRIu64,
			 role_state_name(monitor->state), role_state_name(to),
			 director_name(monitor, name), monitor->epoch.generation,
			 monitor->epoch.term, transition_reason(monitor, to, observed, reason),
			 outage_ms(monitor, to, leaderless_us),
			 (observed->now_us - monitor->state_since_us) / 1000);
}

static void transition(struct role_monitor *monitor, enum role_state to, uint64_t leaderless_us,
		       const struct role_observation *observed, struct outbox *outbox)
{
	must(role_can_transition(monitor->state, to));
	log_transition(monitor, to, leaderless_us, observed, outbox);
	monitor->state = to;
	monitor->state_since_us = observed->now_us;
	monitor->logged_director = monitor->record.node;
}

/* Log a change of director that did not change the state. */
static void log_director_change(struct role_monitor *monitor,
				const struct role_observation *observed, struct outbox *outbox)
{
	bool serving =
		has_director(monitor) && monitor->state != ROLE_HELD && record_is_current(monitor);

	if (!serving || id_equal(monitor->logged_director, monitor->record.node))
		return;
	log_transition(monitor, monitor->state, 0, observed, outbox);
	monitor->state_since_us = observed->now_us;
	monitor->logged_director = monitor->record.node;
}

static void log_held_reminder(struct role_monitor *monitor, const struct role_observation *observed,
			      struct outbox *outbox)
{
	char text[ROLE_HELD_TEXT_MAX];

	if (monitor->state != ROLE_HELD) {
		monitor->next_reminder_us = 0;
	} else if (monitor->next_reminder_us <= observed->now_us) {
		monitor->next_reminder_us = observed->now_us + REMINDER_INTERVAL_US;
		outbox_log_event(outbox, LOG_LEVEL_WARN, LOG_EVENT_OTHER,
				 log_subject_named(monitor->held.node, monitor->held.name),
				 "role is kept: %s", role_held_text(&monitor->held, text));
	}
}

static void report_missing_voters(struct role_monitor *monitor, const struct store_missing *missing,
				  struct outbox *outbox)
{
	char advice[STORE_NAMES_MAX + 80] = "see `witan director` on each running scheduler";
	char text[sizeof(monitor->no_quorum_text)];

	if (!missing) {
		monitor->no_quorum_text[0] = '\0';
		return;
	}
	if (monitor->state == ROLE_LOSS_UNCONFIRMED)
		snprintf(advice, sizeof(advice),
			 "if they are permanently lost, run `witan director confirm-loss %s`",
			 missing->lost);
	else if (missing->ahead[0] != '\0')
		snprintf(advice, sizeof(advice),
			 "%s may have newer changes than this node; see `witan status` on each "
			 "running scheduler",
			 missing->ahead);
	if (snprintf(text, sizeof(text),
		     "no director now: a majority of the voters is unreachable (needs %s); %s",
		     missing->needed, advice) >= (int)sizeof(text))
		snprintf(text, sizeof(text),
			 "no director now: a majority of the voters is unreachable; see `witan "
			 "director`");
	if (strcmp(text, monitor->no_quorum_text) == 0)
		return;
	memcpy(monitor->no_quorum_text, text, strlen(text) + 1);
	outbox_log(outbox, LOG_LEVEL_WARN, "%s", text);
}

static uint64_t next_deadline_us(const struct role_monitor *monitor,
				 const struct role_observation *observed)
{
	uint64_t reminder_us = monitor->next_reminder_us ? monitor->next_reminder_us : UINT64_MAX;
	uint64_t check_us = UINT64_MAX;

	if (observed->store == STORE_NO_DIRECTOR && has_director(monitor))
		check_us = monitor->director_seen_us + HANDOVER_GRACE_US;
	else if (observed->store == STORE_NO_QUORUM && monitor->state == ROLE_NO_QUORUM &&
		 !monitor->loss_is_refused)
		check_us = monitor->no_quorum_since_us + monitor->confirm_after_ms * UINT64_C(1000);
	else if ((observed->store == STORE_COUPLED || observed->store == STORE_UNCOUPLED) &&
		 settle_deadline_us(monitor, observed) > observed->now_us)
		check_us = settle_deadline_us(monitor, observed);
	return check_us < reminder_us ? check_us : reminder_us;
}

void role_monitor_turn(struct role_monitor *monitor, const struct role_observation *observation,
		       struct outbox *outbox)
{
	struct role_observation observed = *observation;

	if (observed.now_us < monitor->now_us)
		observed.now_us = monitor->now_us;
	monitor->now_us = observed.now_us;
	must(observed.now_us >= monitor->director_seen_us);
	uint64_t leaderless_us = observed.now_us - monitor->director_seen_us;
	apply_observation(monitor, &observed);
	enum role_state to = target_state(monitor, &observed);
	while (monitor->state != to)
		transition(monitor, role_next_state(monitor->state, to), leaderless_us, &observed,
			   outbox);
	log_director_change(monitor, &observed, outbox);
	log_held_reminder(monitor, &observed, outbox);
	report_missing_voters(monitor, observed.missing, outbox);
	monitor->deadline_us = next_deadline_us(monitor, &observed);
}

uint64_t role_monitor_deadline_us(const struct role_monitor *monitor)
{
	return monitor->deadline_us;
}
