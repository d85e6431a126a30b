/* Tracks the state of the director role as this scheduler sees it, for logs and status output.
 *
 * The state is derived after every turn from the store's status and the `role` and `held` records.
 * The monitor makes no decisions. Each transition is checked against a table and logged.
 *
 *        store exists              director serves, record applied
 *   EMPTY ----------> NO_DIRECTOR -------------------------------> COUPLED, SWITCHED_OVER
 *                       |     ^   <-------------------------------     or FAILED_OVER
 *             majority  |     |        no director for 100 ms             |    ^
 *          unreachable  v     | majority                     last standby |    | a standby
 *                NO_QUORUM ---+ returns                       fell behind v    | caught up
 *        confirm_after  |     |                                          UNCOUPLED
 *                       v     |
 *         LOSS_UNCONFIRMED ---+          any state with a director <--`held` record--> HELD
 *
 * LOSS_UNCONFIRMED also requires that confirm-loss would be accepted (struct store_missing).
 *
 * Any state can move to FAULT (a disk failure), and from there to NO_DIRECTOR or EMPTY.
 *
 * COUPLED, SWITCHED_OVER and FAILED_OVER differ only in how the role last moved. A hand-over that
 * takes less than 100 ms does not pass through NO_DIRECTOR. */
#pragma once

#include "core/machine/outbox.h"
#include "core/proto/rpc.h"
#include "sched/director/model/role_codec.h"
#include "sched/shared/api/role.h"
#include "sched/shared/state/kv.h"
#include "sched/store/store.h"

bool role_can_transition(enum role_state from, enum role_state to);
/* The next state on a legal path from `from` to `to`, which must differ. */
enum role_state role_next_state(enum role_state from, enum role_state to);

/* The store's status at the end of a turn. */
struct role_observation {
	uint64_t now_us;
	enum store_state store;
	struct epoch epoch;
	struct id director; /* id_none if there is none */
	uint64_t position;  /* log position; the records are reloaded when it changes */
	const struct kv *map;
	const char *reason;                  /* why leadership last changed */
	const struct store_missing *missing; /* may be NULL */
};

struct role_monitor {
	uint32_t confirm_after_ms;
	enum role_state state;
	uint64_t state_since_us;
	uint64_t now_us;             /* never decreases */
	uint64_t director_seen_us;   /* initially the monitor's start time */
	uint64_t no_quorum_since_us; /* 0 while there is a quorum */
	bool loss_is_refused;        /* confirm-loss would be, so it is not advised */
	/* The error for requests while there is no quorum, as last logged; otherwise "". */
	char no_quorum_text[RPC_ERROR_MAX];
	struct epoch epoch;
	uint64_t epoch_since_us; /* when the epoch was first observed */
	struct id director;
	struct id logged_director; /* the director in the last log line */
	uint64_t position;
	bool records_loaded; /* as of `position` */
	bool has_record, is_held;
	struct role_record record;
	struct held_record held;
	uint64_t next_reminder_us; /* next warning that the role is held */
	uint64_t deadline_us;
};

void role_monitor_init(struct role_monitor *monitor, uint32_t confirm_after_ms, uint64_t now_us);
void role_monitor_turn(struct role_monitor *monitor, const struct role_observation *observed,
		       struct outbox *outbox);
uint64_t role_monitor_deadline_us(const struct role_monitor *monitor);
/* True if the role is held for a node other than the leader. A hold for the leader itself is about
 * to be lifted. */
bool role_monitor_is_held_for_other(const struct role_monitor *monitor);

/* role_held_text describes a hold for operators and returns `out`. */
#define ROLE_HELD_TEXT_MAX 192u
const char *role_held_text(const struct held_record *held, char out[ROLE_HELD_TEXT_MAX]);
