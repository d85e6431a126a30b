/* Groups of workers: who belongs to one, who of them is chosen, and how many jobs may run in it at one time.
 *
 * A group is what a person set, a row of the state. Its workers are named one by one, or by what they must have (sched/director/model/constraint.h).
 * Whoever has the highest priority is chosen first; the policy says who comes among those of one priority:
 *
 *     round-robin      each in turn; whose turn it is stands in the state, so that a change of director does not begin anew
 *     fixed-priority   the same: it only numbers the members as they are listed, the first highest
 *     least-loaded     who has most of its scarcest left: slots, cpu or memory
 *     affinity         jobs of one key, or of one name, go to the same one while it can take them
 *
 * The group `all` is always there. All workers are in it, jobs that name no group run in it, and its limit is that of all
 * jobs together.
 *
 * Invariant: a group lives while it has a row or a job names it. */
#ifndef SCHED_DIRECTOR_MODEL_WORKER_GROUP_H
#define SCHED_DIRECTOR_MODEL_WORKER_GROUP_H

#include <stdbool.h>
#include <stdint.h>

#include "core/base/bytes.h"
#include "core/base/err.h"
#include "core/base/id.h"
#include "core/base/limits.h"
#include "sched/director/model/worker_table.h"

#define GROUP_ALL "all"

enum policy {
	POLICY_ROUND_ROBIN,
	POLICY_FIXED_PRIORITY,
	POLICY_LEAST_LOADED,
	POLICY_AFFINITY,
	POLICIES,
};

/* `group/NAME`: [policy, most active jobs, [name=value, …], [member, priority, …]]. Bytes borrow. */
struct group_row {
	enum policy policy;
	uint32_t max_active;  /* 0: no limit */
	struct bytes on;      /* packed array of text */
	struct bytes members; /* packed array of names or ids, each with its priority */
};

/* What of a row was said, or-ed: the rest stays as it is. */
enum group_says {
	GROUP_POLICY = 1,
	GROUP_WHO = 2, /* members and `on` */
	GROUP_MAX_ACTIVE = 4,
	GROUP_WHOLE = 7,
};

/* A worker in a group. */
struct seat {
	struct hand *hand;
	uint32_t priority;
};

struct group {
	char name[NAME_MAX_LEN + 1];
	bool is_set; /* it has a row; `all` needs none */
	struct buffer packed;
	struct group_row row; /* borrows from `packed` */
	struct id turn;       /* who was chosen last, */
	uint32_t at;          /* and the seat where he was found */
	bool turned;          /* since that was last committed */
	uint32_t active;      /* jobs that hold a slot; of `all`: all jobs */
	uint32_t wants;       /* classes that name it: sched/director/model/fair_queue.h */
	/* as the crew is in that version */
	struct seat *seat; /* in the order of turns: as listed, or by id */
	uint32_t seats;
	uint64_t version;
	uint32_t top; /* the highest priority of any */
};

MUST_USE enum err group_row_put(const struct group_row *row, struct buffer *out);
/* Borrows. */
MUST_USE enum err group_row_get(struct bytes packed, struct group_row *out);
/* `a,b:10,c:5` as members; one without a number has 0, or, where priorities are fixed, one less than the one before it.
 * ERR_MALFORMED, ERR_TOO_BIG. */
MUST_USE enum err group_members_put(const char *text, enum policy policy, struct buffer *out);
/* A sentence when that can be no group's name, NULL when it can. */
const char *group_name_check(const char *name);
/* The same of what a group is set to. */
const char *group_row_check(const char *name, const struct group_row *row);
const char *policy_name(enum policy policy);
/* False: there is no such policy. */
bool policy_parse(const char *name, enum policy *out);

void groups_init(struct crew *r);
void groups_fini(struct crew *r);
/* "" is `all`. NULL: nobody knows it. */
struct group *group_find(const struct crew *r, const char *name);
/* It is named once more, and made if nobody knew it; once less. */
struct group *group_want(struct crew *r, const char *name);
void group_unwant(struct crew *r, struct group *g);
/* As its row is now; empty: it has none. A row that can not be read sets nothing. */
void group_set(struct crew *r, const char *name, struct bytes row);
/* A job takes a slot in it, or leaves it. */
void group_joined(struct crew *r, struct group *g);
void group_left(struct crew *r, struct group *g);
/* Some group wants to know the workers' loads. */
bool groups_weigh(const struct crew *r);
/* Its limit is reached. */
bool group_is_full(const struct group *g);
/* Brings the seats up to the crew's version. */
void group_arrange(const struct crew *r, struct group *g);
/* Its seat there; NULL: it is not in the group. */
const struct seat *group_seat(const struct crew *r, struct group *g, const struct hand *h);

#endif
