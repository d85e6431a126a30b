/* Workers as the director knows them: a `hand` for each. What is committed of one is only its registration; that it is
 * connected, what it holds and when it was last heard lives here, in memory, and is learnt anew by every director.
 *
 * Invariants:
 *  1. Hands stand in the order of their ids, once each; no order is taken from addresses.
 *  2. An attached hand is registered or about to be, and has a peer to send to.
 *  3. A lease counts as over only `1.1 x lease + 200 ms` after the last thing that could have begun one: the director's
 *     own beginning, the attach, its last answer to a question, its last order. Clock rates differ by 5 % at most. The same
 *     holds for a longer one, given for a restart of the agent.
 *  4. Whoever asks for a lease stands in the line; their fences never fall along it, and those without one stand last. */
#ifndef SCHED_DIRECTOR_MODEL_WORKER_TABLE_H
#define SCHED_DIRECTOR_MODEL_WORKER_TABLE_H

#include <stdbool.h>
#include <stdint.h>

#include "core/base/id.h"
#include "core/machine/event.h"
#include "core/machine/notification.h"
#include "core/proto/node_info.h"
#include "sched/director/model/queue.h"
#include "sched/job/codec.h"
#include "sched/proto/worker_protocol.h"

#define BEHIND_MAX 16u /* orders of one worker that wait for a slot */

struct entry; /* sched/director/model/job_index.h */
struct group; /* sched/director/model/worker_group.h */

/*                   hand_attach, registration committed
 *   DISCONNECTED ----------------------------------> CONNECTED <-> DRAINING (a person wants it, or it offers no slot)
 *        ^                                               |
 *        +-------- hand_detach (link down, silent) ------+    INCOMPATIBLE: connected, what must be identical differs
 *                                                             UNHEALTHY: connected, its self-test failed
 *
 * Beside the state, in the worker's row: disabled. Nothing new begins but where it is CONNECTED and not disabled. */
enum hand_state {
	HAND_DISCONNECTED,
	HAND_CONNECTED,
	HAND_INCOMPATIBLE,
	HAND_UNHEALTHY,
	HAND_DRAINING,
};

/* What a person said to do with the jobs that a worker came back with after its removal. */
enum decided {
	DECIDED_NOTHING,
	DECIDED_RESTORE,
	DECIDED_DISCARD,
};

struct hand {
	struct id id;
	/* from gossip */
	bool is_worker; /* its facts say so */
	bool is_scheduler;
	enum member_state member;
	char name[NAME_MAX_LEN + 1];
	char version[VERSION_MAX_LEN + 1];
	struct addr addr;
	char zone[NAME_MAX_LEN + 1];
	char *labels; /* k=v,k=v; NULL: none */
	uint8_t fingerprint[16];
	bool has_facts;
	uint64_t life; /* the node's boot, as its facts say */
	/* from the state */
	bool registered;
	uint8_t machine_boot[16];
	uint64_t registered_us;
	struct duty duty;
	uint32_t
		changing; /* batches under way that change its row: until they have landed nothing new goes there */
	/* of this directorship */
	bool linked; /* peer.link stands */
	bool attached;
	bool accepted; /* ATTACHED went out: orders may follow it */
	bool again;    /* a job it holds was changing when it attached: it must attach once more */
	bool rests;    /* it refused an attempt a moment ago */
	uint64_t rest_us; /* until then */
	uint32_t
		rest_ms; /* so long, since its machine lacks something; 0: nothing that we know of */
	char *lacks;     /* that, in words, while it rests for it; NULL: it does not */
	const char *refused; /* its last ATTACH, and why; NULL: it was not */
	bool restarts;       /* its agent ends, and is started again */
	bool untold;         /* the stream fell on which it may have been told that we direct */
	struct peer peer;
	uint64_t boot;
	uint64_t serial; /* of its last ATTACH in that boot */
	bool doubted;    /* that may be of an agent that is no more */
	bool renewed; /* its machine began anew, and that was not yet held against all its jobs */
	uint64_t present;     /* the boot of one that was doubted, and lives */
	enum decided decided; /* by a person, about what it came back with */
	uint32_t slots;
	char *differs; /* settings that must be identical and are not, in words; NULL: none */
	bool tells;    /* it said what its settings are: its fingerprint alone decides nothing */
	bool holds;    /* attempts, when it attached */
	uint32_t can_hold; /* attempts to these terms (sched/proto/exec_options.h) */
	bool unhealthy;
	char *self_test; /* what its self-test found; NULL: nothing */
	uint64_t heard_us;
	uint64_t lease_from_us; /* what a lease could have begun at */
	uint64_t grace_us;  /* until then one could run that was given for a restart; 0: none was */
	uint64_t asked_us;  /* its question, by its own clock */
	uint32_t load;      /* as it told then */
	uint64_t ask_fence; /* the fence that must answer first; 0: none begun */
	bool asks;
	bool in_line; /* stands in the crew's line of those who ask, or asked */
	struct hand *line_before, *line_after;
	uint32_t level; /* that its program knows (sched/state/schema_version.h) */
	/* jobs that hold a slot here, and how many: kept by the ledger */
	struct entry *jobs;
	uint32_t used;
	uint32_t
		behind; /* of them, whose orders wait for a slot: sched/director/control/preassign.c */
	uint64_t behind_us; /* since then none of those went on */
	uint32_t brief;     /* so many of its last attempts were over at once */
	struct queue *
		homing; /* jobs that wait for this one, where their steps share a directory; NULL: none ever did */
	struct hand *homes_next;
	bool in_homes;
	uint8_t had_room; /* enum room, at the last look: sched/director/placement/placement.h */
};

struct crew {
	struct hand **hand; /* by id */
	uint32_t count;
	uint32_t room;
	uint8_t fingerprint[16];              /* our own; all zero: not compared */
	char incompatible[SAME_WHY_MAX + 16]; /* why the last one was that */
	struct hand *
		homes; /* whom jobs wait for alone, and some more: who looks through them lets these go */
	uint32_t level;                      /* of the state: who knows less gets nothing new */
	struct hand *line_first, *line_last; /* who asks for a lease, in the order of asking */
	uint64_t
		version; /* rises when a hand comes, goes, or has another name, zone, role or label */
	struct group **group; /* by name; the first is `all` */
	uint32_t groups;
};

void crew_init(struct crew *r, const uint8_t fingerprint[16]);
void crew_fini(struct crew *r);
struct hand *crew_find(const struct crew *r, struct id id);
/* Finds or makes; NULL when there are CREW_MAX already. */
struct hand *crew_add(struct crew *r, struct id id);
/* Its row is gone: the hand goes, too, unless it is there, or something is left to know of it. */
void crew_forget(struct crew *r, struct hand *h);
/* Index of the first hand whose id is greater than `after`; `count` when there is none. */
uint32_t crew_after(const struct crew *r, struct id after);

/* Whether every worker that is attached knows that level, and, if `all`, none that lives is still to come. */
bool crew_knows(const struct crew *r, uint32_t level, bool all);
/* Where jobs wait for this worker alone; it stands among the crew's `homes` from now on. */
struct queue *crew_queue(struct crew *r, struct hand *h);
/* The first of them; NULL: none does. */
struct place_in_queue *hand_awaited(const struct hand *h);

/* True when what a job may ask of it has changed: the crew's version is to rise. */
bool hand_member(struct hand *h, enum member_state state, const struct facts *facts);
/* What must be identical differs, as `why` says; "": nothing does. */
void crew_differs(struct crew *r, struct hand *h, const char *why);
void hand_attach(struct hand *h, const struct attach *a, const struct peer *peer, uint64_t now_us);
void hand_detach(struct hand *h);
/* It is attached, and what it showed was held against all that is known. */
bool hand_is_sure(const struct hand *h);
enum hand_state hand_state(const struct crew *r, const struct hand *h);
const char *hand_state_name(enum hand_state state);
/* Whether people are told of it: a scheduler's own worker that offers nothing is none to speak of. */
bool hand_counts(const struct hand *h);
/* Drained: it may go. */
bool hand_is_drained(const struct hand *h);
/* Why nothing new begins there although it is connected, or what a person has to know of it; "": nothing. */
#define HAND_WHY_MAX 224u
const char *hand_why(const struct crew *r, const struct hand *h, char out[HAND_WHY_MAX]);
/* Takes new ones at all, now. */
bool hand_takes_new(const struct crew *r, const struct hand *h);
/* May take one more attempt now. */
bool hand_is_free(const struct crew *r, const struct hand *h);
/* May be given one more than it has slots for, to begin when one of them is free: its jobs are over at once, so that is soon. */
bool hand_takes_behind(const struct crew *r, const struct hand *h);
/* The same for a job whose steps share a directory there: one that drains ends such jobs, one at a time. */
bool hand_may_go_on(const struct crew *r, const struct hand *h);
/* What keeps it from that, in a few words; NULL: nothing. */
const char *hand_bar(const struct crew *r, const struct hand *h);
/* Thousandths in use of what it has least of. */
uint32_t hand_load(const struct hand *h);
/* It refused an attempt, and gets nothing new for a while; `lacks`: what its machine lacks, "": nothing. That is seldom over in
 * a second, so each such rest is twice as long as the one before, until something begins there. */
void hand_rest(struct hand *h, const char *lacks, uint64_t now_us);
void hand_rested(struct hand *h);
/* Its name, or its id while nobody told the name. Into `out`, returned. */
const char *hand_name(const struct hand *h, char out[NAME_MAX_LEN + 1]);
/* When it has missed two questions for its lease: it is cut off, or hangs. By then it has given up its director, too. */
uint64_t hand_silent_us(const struct hand *h, uint32_t lease_ms);
/* When whatever it runs has surely ended, if nothing is heard. */
uint64_t hand_lease_over_us(const struct hand *h, uint32_t lease_ms);
/* It asks for a lease, and stands last in the line, once. */
void crew_ask(struct crew *r, struct hand *h, uint64_t asked_us);
/* Those who asked since the last fence wait for this one. */
void crew_fence(struct crew *r, uint64_t token);
/* Takes the next one out that waited for this fence; NULL when there is none left. Fences end in their order. */
struct hand *crew_fenced(struct crew *r, uint64_t token);
/* A lease may begin now. */
void hand_lease(struct hand *h, uint64_t now_us);
/* And one as long as its row says, for a restart. */
void hand_grace(struct hand *h, uint64_t now_us);
/* Whom a person means, by name or the beginning of an id, among those that `counts` (NULL: all): how many there are; `out` is
 * the first. */
uint32_t crew_named(const struct crew *r, const char *text, bool (*counts)(const struct hand *),
		    struct hand **out);

#endif
