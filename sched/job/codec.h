/* A job's bytes: its record in the state, and what the command line and the director say about it.
 *
 * Keys in the state: `job/` and the id's 16 bytes; `worker/` and the id's; `key/` and the idempotency key; `turn`, and
 * `turn/` and `group/` with a group's name (sched/director/model/worker_group.h); `level`; `role` and `held` (sched/director/model/role_codec.h); `audit/` and a stamp (sched/director/model/audit.h);
 * `service/`, `calendar/` and `fired/` with a name (sched/job/service.h, sched/calendar/calendar.h).
 * An idempotency key that the command line makes holds its time, so that a repeat that comes too late to be known is
 * refused and never taken as new; keys of the user's own are kept longer, and can not be told from new ones after that. */
#ifndef SCHED_JOB_CODEC_H
#define SCHED_JOB_CODEC_H

#include "core/base/bytes.h"
#include "core/base/err.h"
#include "sched/job/job.h"
#include "sched/state/kv.h"

/* --- the record --- */
MUST_USE enum err job_put(const struct job *job, struct buffer *out);
/* Borrows from `record`. Refuses what no director writes. */
MUST_USE enum err job_get(struct bytes record, struct job *out);

/* --- SUBMIT: [key, and the task's fields (sched/job/spec.h)] -> [job id, position] --- */
struct submit {
	char key[JOB_KEY_MAX + 1]; /* "": a repeat is a new job */
	struct task task;          /* kill_after_ms and max_output 0: the director's choice */
};

struct submitted {
	struct id job;
	uint64_t position; /* of the commit */
};

MUST_USE enum err submit_put(const struct submit *s, struct buffer *out);
/* Borrows. Only its form is checked here; task_check says what makes no sense. */
MUST_USE enum err submit_get(struct bytes arguments, struct submit *out);
MUST_USE enum err submitted_put(const struct submitted *s, struct buffer *out);
MUST_USE enum err submitted_get(struct bytes body, struct submitted *out);

/* A fresh key of the command line's: `t`, wall-clock seconds and 16 random bytes in hex. */
void job_key_make(uint64_t wall_us, const uint8_t random[16], char out[JOB_KEY_MAX + 1]);
/* True for such a key; then `made_us` is its time. */
bool job_key_time(const char *key, uint64_t *made_us);

/* --- JOB, JOB_CANCEL: [job prefix] --- */
MUST_USE enum err job_name_put(const char *prefix, struct buffer *out);
MUST_USE enum err job_name_get(struct bytes arguments, char prefix[JOB_NAME_LEN + 1]);

/* --- JOB_ACT: [job prefix, act, step] --- */
struct act_ask {
	char prefix[JOB_NAME_LEN + 1];
	enum job_act act;
	char step[NAME_MAX_LEN + 1]; /* SKIP: its name or number; "": the current one */
};
MUST_USE enum err act_put(const struct act_ask *a, struct buffer *out);
MUST_USE enum err act_get(struct bytes arguments, struct act_ask *out);

/* --- JOBS: [all, limit] --- */
struct jobs_ask {
	bool all; /* ended ones, too */
	uint32_t limit;
	bool failed; /* nothing but what failed, or was aborted */
};
MUST_USE enum err jobs_ask_put(const struct jobs_ask *a, struct buffer *out);
MUST_USE enum err jobs_ask_get(struct bytes arguments, struct jobs_ask *out);

/* --- JOB_WAIT: [job prefix, seen, wait_ms] -> the news --- */
struct wait_ask {
	char prefix[JOB_NAME_LEN + 1];
	uint64_t seen; /* 0: nothing; else a job_news' `seen`, a bare state, or SEEN_UNTIL_ENDED */
	uint32_t wait_ms;
};

struct job_news {
	struct id job;
	enum job_state state;
	struct id worker;
	uint32_t step;
	uint32_t number;
	int32_t code;
	int32_t signal;
	char why[JOB_WHY_MAX];
	uint64_t out_size;
	uint64_t err_size;
	struct bytes out_tail;
	struct bytes err_tail;
	bool unknown;   /* its worker can not be reached now */
	uint64_t seen;  /* what to ask with next */
	bool held;      /* it waits because the role is held for a director that was stopped */
	uint32_t steps; /* how many it has */
	struct bytes stepped; /* what became of them (sched/job/step_results.h) */
	struct bytes names;   /* of them: msgpack array of text; empty: they have none */
	char where[NAME_MAX_LEN +
		   1]; /* the worker's name; "": none, or an earlier version answered */
	struct bytes
		strands; /* where steps that run beside each other stand (sched/job/parallel_steps.h) */
	bool array;      /* its elements run, and have the output */
};
MUST_USE enum err wait_ask_put(const struct wait_ask *a, struct buffer *out);
MUST_USE enum err wait_ask_get(struct bytes arguments, struct wait_ask *out);
MUST_USE enum err job_news_put(const struct job_news *n, struct buffer *out);
MUST_USE enum err job_news_get(struct bytes body, struct job_news *out); /* borrows */

/* Of one of its steps; "": it has none. Into `out`, returned. */
const char *job_news_step(const struct job_news *n, uint32_t step, char out[NAME_MAX_LEN + 1]);

/* Who asks with it hears nothing before the job has ended. */
#define SEEN_UNTIL_ENDED 255u
/* One number for what a waiter has seen. */
uint64_t job_seen(const struct job *job, bool unknown, bool held);
/* Whether that differs from what it saw: a bare state is compared as a state alone. */
bool job_seen_differs(uint64_t now, uint64_t seen);

/* --- a key's own record: which job, and what was asked for under it --- */
struct key_record {
	struct id job;
	uint64_t digest;
	uint64_t until_us; /* wall clock: forgotten after that */
};
MUST_USE enum err key_record_put(const struct key_record *k, struct buffer *out);
MUST_USE enum err key_record_get(struct bytes record, struct key_record *out);
/* Of the submit's arguments and who sent them: the same key with another digest is refused. */
uint64_t submit_digest(struct bytes arguments, uint32_t uid);

/* --- a worker's record --- */

/* What was decided about a worker, and binds every director: nothing but zeros is written before level 2. */
struct duty {
	bool disabled;
	bool drains;
	uint64_t until_us; /* drains: wall clock, its deadline; 0: none */
	uint32_t
		grace_ms; /* such a lease was given for its agent's restart; 0: none that still counts */
};

struct worker_record {
	char name[NAME_MAX_LEN + 1];
	uint8_t machine_boot[16];
	uint64_t registered_us; /* stamp of its first registration */
	struct duty duty;
};
MUST_USE enum err worker_record_put(const struct worker_record *w, struct buffer *out);
MUST_USE enum err worker_record_get(struct bytes record, struct worker_record *out);

/* --- names in the state --- */
#define STATE_KEY_MAX (8u + JOB_KEY_MAX)
struct state_key {
	uint8_t at[STATE_KEY_MAX];
	size_t len;
};
enum state_kind {
	STATE_OTHER,
	STATE_JOB,
	STATE_WORKER,
	STATE_KEY,
	STATE_TURN,
	STATE_LEVEL,
	STATE_ROLE,  /* sched/director/model/role_codec.h */
	STATE_HELD,  /* the same */
	STATE_AUDIT, /* sched/director/model/audit.h */
	STATE_GROUP, /* sched/director/model/worker_group.h */
	STATE_GROUP_TURN,
	STATE_SERVICE,  /* sched/job/service.h */
	STATE_CALENDAR, /* sched/calendar/calendar.h */
	STATE_FIRED,    /* the same */
	STATE_KINDS,
};

struct state_key state_key_job(struct id job);
struct state_key state_key_worker(struct id worker);
struct state_key state_key_key(const char *key);
/* Of the group `all`, "", or of another. */
struct state_key state_key_turn(const char *group);
struct state_key state_key_group(const char *group);
struct state_key state_key_role(void);
struct state_key state_key_held(void);
struct state_key state_key_audit(const uint8_t stamp[8]);
/* Of a kind whose rows have names. */
struct state_key state_key_named(enum state_kind kind, const char *name);
struct bytes state_key_bytes(const struct state_key *k);
/* Which kind a key is of, and what stands behind its prefix. */
enum state_kind state_key_kind(struct bytes key, struct bytes *name);
/* The first row of a kind that is not known; false: there is none. It does not look at every row of a known kind. */
bool state_find_strange(const struct kv *map, struct bytes *key);

#endif
