/* Active and standby: the state of the cluster's directorship as one scheduler sees it, and what is said of it.
 *
 * It is derived at the end of every turn from what the store knows (who leads, who follows closely) and from the two rows
 * of the state, `role` and `held`; it decides nothing. Each move is one of the table and one line of the log.
 *
 *        a store is here              a director serves, its row is applied
 *   EMPTY ---------> NO_DIRECTOR <----------------------------------------> COUPLED  SWITCHED_OVER  FAILED_OVER
 *                     |      ^          nobody directs for 100 ms              ^           ^            ^
 *    no majority      |      |                                                 +-----------+------------+
 *    heard            v      |                                     the last standby fell behind | caught up
 *                  NO_QUORUM +---- a majority again                                             v
 *                     |      |                                                              UNCOUPLED
 *    confirm_after    v      |                                 the mark `held` stands / ended
 *              LOSS_UNCONFIRMED                     any with a director <----------------> HELD
 *
 *   FAULT: the disk; from everywhere, and back to NO_DIRECTOR or EMPTY.
 *
 * The three states on the right are one but for what they remember: how the role last moved. A move that happens faster
 * than 100 ms (a hand-over) is seen as one from director to director. All moves are made by role_monitor_turn. */
#ifndef SCHED_DIRECTOR_MODEL_ROLE_MONITOR_H
#define SCHED_DIRECTOR_MODEL_ROLE_MONITOR_H

#include "core/machine/outbox.h"
#include "sched/api/role.h"
#include "sched/director/model/role_codec.h"
#include "sched/state/kv.h"
#include "sched/store/store.h"

bool role_can_transition(enum role_state from, enum role_state to);
/* The next state on the way there: a legal move from `from`, which is not `to`. */
enum role_state role_next_state(enum role_state from, enum role_state to);

/* What is to be seen at the end of a turn. */
struct role_observation {
	uint64_t now_us;
	enum store_state store;
	struct epoch epoch;
	struct id director; /* none: nobody */
	uint64_t position;  /* the rows are read again when it has moved */
	const struct kv *map;
	const char *reason; /* leadership last ended, or began */
};

struct role_monitor {
	uint32_t confirm_after_ms;
	enum role_state state;
	uint64_t state_since_us;     /* in this state */
	uint64_t now_us;             /* never goes back */
	uint64_t director_seen_us;   /* when a director was last seen, or our start */
	uint64_t no_quorum_since_us; /* since when; 0: there is one */
	struct epoch epoch;
	uint64_t epoch_since_us; /* when it was first seen */
	struct id director;
	struct id logged_director; /* whose role the last line was about */
	uint64_t position;
	bool records_loaded; /* at the rows, at that position */
	bool has_record, is_held;
	struct role_record record;
	struct held_record held;
	uint64_t next_reminder_us; /* to say again that the role is held */
	uint64_t deadline_us;
};

void role_monitor_init(struct role_monitor *monitor, uint32_t confirm_after_ms, uint64_t now_us);
void role_monitor_turn(struct role_monitor *monitor, const struct role_observation *observed,
		       struct outbox *outbox);
uint64_t role_monitor_deadline_us(const struct role_monitor *monitor);
/* For another than who leads: a mark for that one is on its way to be lifted. */
bool role_monitor_is_held_for_other(const struct role_monitor *monitor);

/* For people: for whom the role is held, since when, and the command that ends it; "" when it is not. */
#define ROLE_HELD_TEXT_MAX 192u
const char *role_held_text(const struct held_record *held, char out[ROLE_HELD_TEXT_MAX]);

#endif
