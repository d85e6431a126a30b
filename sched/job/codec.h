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
MUST_USE enum err job_encode(const struct job *job, struct buffer *out);
/* Borrows from `record`. Refuses what no director writes. */
MUST_USE enum err job_decode(struct bytes record, struct job *out);

/* --- SUBMIT: [key, and the task's fields (sched/job/spec.h)] -> [job id, position] --- */
struct submit_request {
	char key[JOB_KEY_MAX + 1]; /* "": a repeat is a new job */
	struct job_spec spec;      /* kill_after_ms and max_output 0: the director's choice */
};

struct submit_response {
	struct id job;
	uint64_t position; /* of the commit */
};

MUST_USE enum err submit_request_encode(const struct submit_request *request, struct buffer *out);
/* Borrows. Only its form is checked here; job_spec_validate says what makes no sense. */
MUST_USE enum err submit_request_decode(struct bytes body, struct submit_request *out);
MUST_USE enum err submit_response_encode(const struct submit_response *response,
					 struct buffer *out);
MUST_USE enum err submit_response_decode(struct bytes body, struct submit_response *out);

/* A fresh key of the command line's: `t`, wall-clock seconds and 16 random bytes in hex. */
void idempotency_key_generate(uint64_t wall_us, const uint8_t random[16],
			      char out[JOB_KEY_MAX + 1]);
/* True for such a key; then `made_us` is its time. */
bool idempotency_key_time(const char *key, uint64_t *created_us);

/* --- JOB, JOB_CANCEL: [job prefix] --- */
MUST_USE enum err job_request_encode(const char *prefix, struct buffer *out);
MUST_USE enum err job_request_decode(struct bytes body, char prefix[JOB_REF_LEN + 1]);

/* --- JOB_ACT: [job prefix, act, step] --- */
struct job_action_request {
	char prefix[JOB_REF_LEN + 1];
	enum job_action action;
	char step[NAME_MAX_LEN + 1]; /* SKIP: its name or number; "": the current one */
};
MUST_USE enum err job_action_request_encode(const struct job_action_request *request,
					    struct buffer *out);
MUST_USE enum err job_action_request_decode(struct bytes body, struct job_action_request *out);

/* --- JOBS: [all, limit] --- */
struct job_list_request {
	bool all; /* ended ones, too */
	uint32_t limit;
	bool failed_only; /* nothing but what failed, or was aborted */
};
MUST_USE enum err job_list_request_encode(const struct job_list_request *request,
					  struct buffer *out);
MUST_USE enum err job_list_request_decode(struct bytes body, struct job_list_request *out);

/* --- JOB_WAIT: [job prefix, seen, wait_ms] -> the news --- */
struct job_wait_request {
	char prefix[JOB_REF_LEN + 1];
	uint64_t
		cursor; /* 0: nothing; else a job_status' `seen`, a bare state, or JOB_CURSOR_UNTIL_ENDED */
	uint32_t wait_ms;
};

struct job_status {
	struct id job;
	enum job_state state;
	struct id worker;
	uint32_t step;
	uint32_t attempt;
	int32_t exit_code;
	int32_t signal;
	char reason[JOB_REASON_MAX];
	uint64_t out_size;
	uint64_t err_size;
	struct bytes out_tail;
	struct bytes err_tail;
	bool unknown;        /* its worker can not be reached now */
	uint64_t cursor;     /* what to ask with next */
	bool held;           /* it waits because the role is held for a director that was stopped */
	uint32_t step_count; /* how many it has */
	struct bytes step_results; /* what became of them (sched/job/step_results.h) */
	struct bytes step_names;   /* of them: msgpack array of text; empty: they have none */
	char worker_name[NAME_MAX_LEN +
			 1]; /* the worker's name; "": none, or an earlier version answered */
	struct bytes
		parallel_steps; /* where steps that run beside each other stand (sched/job/parallel_steps.h) */
	bool is_array; /* its elements run, and have the output */
};
MUST_USE enum err job_wait_request_encode(const struct job_wait_request *request,
					  struct buffer *out);
MUST_USE enum err job_wait_request_decode(struct bytes body, struct job_wait_request *out);
MUST_USE enum err job_status_encode(const struct job_status *status, struct buffer *out);
MUST_USE enum err job_status_decode(struct bytes body, struct job_status *out); /* borrows */

/* Of one of its steps; "": it has none. Into `out`, returned. */
const char *job_status_step_name(const struct job_status *status, uint32_t step,
				 char out[NAME_MAX_LEN + 1]);

/* Who asks with it hears nothing before the job has ended. */
#define JOB_CURSOR_UNTIL_ENDED 255u
/* One number for what a waiter has seen. */
uint64_t job_cursor(const struct job *job, bool unknown, bool held);
/* Whether that differs from what it saw: a bare state is compared as a state alone. */
bool job_cursor_changed(uint64_t current, uint64_t cursor);

/* --- a key's own record: which job, and what was asked for under it --- */
struct idempotency_record {
	struct id job;
	uint64_t digest;
	uint64_t expires_us; /* wall clock: forgotten after that */
};
MUST_USE enum err idempotency_record_encode(const struct idempotency_record *key,
					    struct buffer *out);
MUST_USE enum err idempotency_record_decode(struct bytes record, struct idempotency_record *out);
/* Of the submit's arguments and who sent them: the same key with another digest is refused. */
uint64_t idempotency_digest(struct bytes body, uint32_t uid);

/* --- a worker's record --- */

/* What was decided about a worker, and binds every director: nothing but zeros is written before level 2. */
struct worker_admin_state {
	bool disabled;
	bool draining;
	uint64_t drain_deadline_us; /* drains: wall clock, its deadline; 0: none */
	uint32_t
		restart_grace_ms; /* such a lease was given for its agent's restart; 0: none that still counts */
};

struct worker_record {
	char name[NAME_MAX_LEN + 1];
	uint8_t machine_boot[16];
	uint64_t registered_us; /* stamp of its first registration */
	struct worker_admin_state admin;
};
MUST_USE enum err worker_record_encode(const struct worker_record *worker, struct buffer *out);
MUST_USE enum err worker_record_decode(struct bytes record, struct worker_record *out);

/* --- names in the state --- */
#define STATE_KEY_MAX (8u + JOB_KEY_MAX)
struct state_key {
	uint8_t data[STATE_KEY_MAX];
	size_t len;
};
enum state_kind {
	STATE_OTHER,
	STATE_JOB,
	STATE_WORKER,
	STATE_IDEMPOTENCY,
	STATE_ROUND_ROBIN,
	STATE_SCHEMA_VERSION,
	STATE_ROLE,  /* sched/director/model/role_codec.h */
	STATE_HELD,  /* the same */
	STATE_AUDIT, /* sched/director/model/audit.h */
	STATE_GROUP, /* sched/director/model/worker_group.h */
	STATE_GROUP_ROUND_ROBIN,
	STATE_SERVICE,  /* sched/job/service.h */
	STATE_CALENDAR, /* sched/calendar/calendar.h */
	STATE_FIRED,    /* the same */
	STATE_KIND_COUNT,
};

struct state_key state_key_job(struct id job);
struct state_key state_key_worker(struct id worker);
struct state_key state_key_idempotency(const char *key);
/* Of the group `all`, "", or of another. */
struct state_key state_key_round_robin(const char *group);
struct state_key state_key_group(const char *group);
struct state_key state_key_role(void);
struct state_key state_key_held(void);
struct state_key state_key_audit(const uint8_t stamp[8]);
/* Of a kind whose rows have names. */
struct state_key state_key_named(enum state_kind kind, const char *name);
struct bytes state_key_bytes(const struct state_key *key);
/* Which kind a key is of, and what stands behind its prefix. */
enum state_kind state_key_kind(struct bytes key, struct bytes *name);
/* The first row of a kind that is not known; false: there is none. It does not look at every row of a known kind. */
bool state_key_find_unknown(const struct kv *map, struct bytes *key);

#endif
