/* The protocol between the director and a worker.
 *
 *   worker                          director
 *                              <-   ANNOUNCE                      asks the worker to attach
 *   ATTACH {inventory, slots}  ->
 *                              <-   ATTACH_RESPONSE {accepted or reason, registered}
 *                              <-   ASSIGNMENT {attempt, command} only after it is committed
 *   REPORT {accepted, started, ->
 *           ended or refused}
 *                              <-   REPORT_ACK {attempt}          the result is committed
 *   LEASE_REQUEST {sent at}    ->
 *                              <-   LEASE_GRANT {sent at}         only after a later store fence
 *                              <-   KILL {attempt, force}         cancel, abort or drain
 *                              <-   TIMEOUT {attempt, timeout}    for a change, and after each ATTACH
 *   TIMEOUT_ANSWER {serial}    ->                                 if the TIMEOUT has a serial
 *
 * Every message from a director carries a fencing token, `struct fence`. A worker rejects an older
 * epoch or another store's id. An attempt is identified by (job, step, number); the epoch is not
 * part of its identity. */
#pragma once

#include <stdint.h>

#include "core/base/bytes.h"
#include "core/base/id.h"
#include "core/base/limits.h"
#include "sched/shared/proto/attempt.h"
#include "sched/shared/proto/end_reason.h"
#include "sched/shared/proto/exec/exec_options.h"
#include "sched/shared/proto/messages/config_compat.h"
#include "sched/shared/proto/messages/job_authors.h"
#include "sched/shared/proto/messages/lease_terms.h"
#include "sched/shared/proto/messages/own_lease.h"
#include "sched/shared/proto/messages/self_test.h"
#include "sched/shared/proto/resources.h"
#include "sched/shared/proto/results/output_gaps.h"
#include "sched/shared/proto/results/result_room.h"
#include "sched/shared/proto/results/save_failure.h"

struct fence {
	struct id store;
	struct epoch epoch;
};

/* A job's policy for an attempt that ends without a result. */
enum on_lost {
	ON_LOST_RESTART, /* start another attempt */
	ON_LOST_FAIL,
	ON_LOST_HOLD, /* keeps running after the lease expires; the director waits for it */
};

/* State of an attempt in a worker's inventory. */
enum held_state {
	HELD_ACCEPTED, /* not started yet */
	HELD_RUNNING,
	HELD_ENDED, /* the result is not acknowledged yet */
};

struct held_attempt {
	struct attempt attempt;
	enum held_state state;
};

/* A worker cannot isolate jobs, and so takes only those of its own user. With EXEC_NO_ISOLATED_IMAGE,
 * `user` is also set without a cause, and the limit then holds only for jobs with an image. */
struct own_jobs_only {
	char cause[SELF_TEST_DETAIL_MAX]; /* "" if it takes everyone's jobs, or nobody's */
	struct node_user user;
};

struct attach_request {
	struct id node;
	uint64_t boot; /* increases with each start of the agent */
	/* The kernel's boot id. A change proves that all earlier attempts have stopped. */
	uint8_t machine_boot[16];
	struct fence highest_fence; /* highest epoch that the worker has seen */
	uint32_t slots;
	/* Increases with each ATTACH. Assignments that carry an earlier serial are rejected. */
	uint64_t serial;
	bool complete;           /* the inventory covers both the spool and the keeper */
	uint32_t schema_version; /* highest supported (sched/shared/state/schema_version.h) */
	uint32_t held_count;
	struct held_attempt held[INVENTORY_MAX];
	/* EXEC_CAP_* bits */
	uint32_t capabilities;
	/* of the most recent lost attempt, or "" */
	char lost_reason[128];
	/* see config_compat.h */
	char shared_settings[SHARED_SETTINGS_MAX];
	/* If it failed, `slots` is 0. */
	struct self_test self_test;
	struct resources capacity; /* including overcommit */
	bool runs_jobs;            /* normally; false on a scheduler that leaves them to workers */
	/* It cannot ask its keeper, for the reason in `self_test`, and only wants to know whether
	 * attempts are still assigned to it. The director refuses it, and renews no lease. */
	bool lacks_keeper;
	struct result_room result_room;
	bool holds_nothing;          /* see struct result_checks */
	bool joins_drained;          /* if this request registers it, it is to be drained */
	char name[NAME_MAX_LEN + 1]; /* in case gossip has not told it yet */
	struct own_jobs_only own_jobs_only;
};

struct attach_response {
	struct fence fence;
	bool accepted;
	bool registered; /* the registration is committed: log `registered runner with database` */
	uint32_t lease_ms;
	uint64_t serial;  /* echoed from the request */
	char reason[128]; /* when not accepted */
	/* If not "", the worker is accepted but gets no new jobs because these settings differ. */
	char config_diff[CONFIG_DIFF_MAX];
	bool has_no_attempts; /* answers `lacks_keeper`: none is assigned to the worker */
	/* UPGRADE_FROM(0.6.0): always true. Only its workers read these three. */
	bool moves_results, checks_results, knows_joins_drained;
	bool knows_data_loss; /* UPGRADE_FROM(0.6.0): false only from its director */
	struct bytes policy;  /* as in core/config/policy.h; empty while the store has none */
};

struct assignment {
	struct fence fence;
	struct attempt attempt;
	uint64_t serial; /* of the worker's last ATTACH that the director has seen */
	enum on_lost on_lost;
	uint32_t kill_after_ms;
	uint64_t timeout_ms; /* 0: none */
	uint64_t max_output;
	struct bytes command; /* msgpack array of strings: argv */
	struct bytes env;     /* msgpack array of strings: NAME=value */
	char user[NAME_MAX_LEN + 1];
	char directory[256]; /* "": the worker provides a workdir */
	/* Identifies the workdir that the job's steps share: the number of the attempt that created
	 * it. 0: no shared workdir. */
	uint32_t run;
	bool creates_workdir; /* otherwise the shared workdir must already exist */
	bool noop;            /* succeed immediately without starting a process */
	struct exec_options options;
	char owner[NAME_MAX_LEN + 1];       /* the submitter */
	struct resource_set resources;      /* the named resources and devices reserved for it */
	struct bytes ticket;                /* if the launcher starts it: see launch_ticket.h */
	struct bytes hook_job, hook_ticket; /* for EXEC_CAP_HOOKS: see hook_order.h */
	bool is_admin_exec; /* it may repair the worker, so a full disk does not keep it from starting */
	char name[NAME_MAX_LEN + 1]; /* the job's, for the log */
	uint32_t optional_downloads; /* see job_files_required() */
	bool requeues_shortages;     /* UPGRADE_FROM(0.6.0): false only below SCHEMA_SHORTAGES */
	struct job_authors authors;  /* they decide whether the job is isolated */
	struct own_lease own_lease;
};

enum report_kind {
	REPORT_ACCEPTED,
	REPORT_STARTED,
	REPORT_ENDED,
	REPORT_REFUSED, /* not running here, and will not be started */
	/* Asks whether an idle shared workdir is still needed. `attempt.number` holds its run. */
	REPORT_IDLE_WORKDIR,
};

/* `code` of REPORT_REFUSED: the shared workdir is missing, so the job must start over. */
#define REFUSAL_NO_WORKDIR 1
/* `code` of REPORT_REFUSED: the worker is short of slots, disk space, memory or processes. This
 * does not count against the job. */
#define REFUSAL_WORKER_FAULT 2
/* `code` of REPORT_REFUSED: the job's input does not fit on the worker's disk or in its files_max.
 * Either of the two may be at fault. */
#define REFUSAL_NO_ROOM 3
/* `code` of REPORT_REFUSED: the worker accepted the attempt, but cannot start it for another reason.
 * With code 0, the director would suspect that an earlier agent has run it. */
#define REFUSAL_UNSTARTED 4
/* `code` of REPORT_REFUSED: no scheduler has an intact copy of the job's input. */
#define REFUSAL_LOST_INPUT 5
/* `code` of REPORT_REFUSED: see END_REASON_NOT_HERE. Nothing is wrong with the worker. */
#define REFUSAL_NOT_HERE 6
/* `code` of REPORT_REFUSED: the worker's copy of the job's files was damaged, so the command has not
 * started. No process can exit with it. */
#define REFUSAL_DAMAGED_FILES 256
/* `code` of the report that answers a repeated assignment whose attempt was lost, as if SIGKILL had
 * ended it. With on_lost = restart that report is a REPORT_REFUSED. */
#define CODE_LOST 137

/* As the output_keep_s of a worker that does not set it: its results have no term. */
#define KEEP_UNTIL_FETCHED UINT32_MAX

struct attempt_report {
	struct id node;
	struct attempt attempt;
	enum report_kind kind;
	int32_t code;   /* exit code, or 128 + signal */
	int32_t signal; /* 0: exited normally */
	uint64_t started_wall_us;
	uint64_t ended_wall_us;
	uint64_t out_size;
	uint64_t err_size;
	struct bytes out_tail; /* at most OUTPUT_TAIL_MAX */
	struct bytes err_tail;
	char reason[128]; /* why it was refused or killed, or "" */
	enum end_reason end_reason;
	struct resource_usage usage;
	/* For an attempt that was to save results. */
	uint32_t results_keep_s; /* the worker's output_keep_s */
	uint64_t results_bytes;  /* with their directory, but without the output */
	/* STARTED: the command has ended by itself, and ENDED follows once its files are saved. */
	bool command_ended;
	enum save_failure save_failure;
	struct bytes unpacked_directory; /* WORKER:PATH, if its result files stay unpacked */
	struct output_gaps gaps;
};

/* As the step of a REPORT_IDLE_WORKDIR: it concerns no workdir, and only asks whether the job is
 * cancelled. */
#define STEP_OF_QUESTION (STEPS_MAX + 1)

struct report_ack {
	struct fence fence;
	struct attempt attempt;
	bool release_workdir;     /* delete the job's shared workdirs with run <= attempt.number */
	bool keep_checkpoint;     /* the schedulers could not store it */
	bool is_job_cancelled;    /* for STEP_OF_QUESTION; or aborted, or out of the history */
	bool may_need_checkpoint; /* the schedulers may evict it, so keep it like output */
	bool keep_output;         /* it is needed, until a check says otherwise (result_checks.h) */
};

struct lease_request {
	struct id node;
	uint64_t sent_us; /* on the worker's clock; echoed in the grant */
	uint32_t load;    /* host_load_permille(); 0 unless requested */
	bool restarting;  /* the agent is about to restart and needs a longer lease */
	uint32_t cpu_sample, memory_sample; /* the parts of `load`, plus 1; 0 if not measured */
	uint64_t extension_serial; /* of the latest change that the keeper has confirmed, or 0 */
	uint32_t stuck_count;      /* its attempts that have outlived SIGKILL */
};

struct lease_grant {
	struct fence fence;
	uint64_t sent_us;
	uint32_t lease_ms;
	bool wants_load; /* include the load in the next request */
	struct lease_terms terms;
	bool may_leave;   /* if it has been idle for long enough */
	uint64_t wall_us; /* the director's clock */
};

struct kill_request {
	struct fence fence;
	struct attempt attempt;
	bool force; /* SIGKILL at once */
	char reason[64];
	enum end_reason end_reason;
};

struct timeout_change {
	struct fence fence;
	struct attempt attempt;
	uint64_t timeout_ms; /* from the attempt's start, so a repetition changes nothing */
	uint64_t serial;     /* 0: no answer is wanted */
};

struct timeout_answer {
	struct attempt attempt;
	uint64_t serial;
	bool is_too_late; /* the attempt had reached its previous timeout */
};

struct director_announce {
	struct fence fence;
};

/* Encoders append to `out`. A decoder that fails may leave `out` partly written. */
MUST_USE enum err attach_request_encode(const struct attach_request *request, struct buffer *out);
MUST_USE enum err attach_request_decode(struct bytes body, struct attach_request *out);
MUST_USE enum err attach_response_encode(const struct attach_response *response,
					 struct buffer *out);
MUST_USE enum err attach_response_decode(struct bytes body, struct attach_response *out);
MUST_USE enum err assignment_encode(const struct assignment *assignment, struct buffer *out);
/* `out` borrows from `body`. */
MUST_USE enum err assignment_decode(struct bytes body, struct assignment *out);
/* The part of an assignment that decides what runs, which a launch ticket covers. */
MUST_USE enum err launch_description_encode(const struct assignment *assignment,
					    struct buffer *out);
MUST_USE enum err launch_description_decode(struct bytes body, struct assignment *out);
MUST_USE enum err attempt_report_encode(const struct attempt_report *report, struct buffer *out);
/* `out` borrows from `body`. */
MUST_USE enum err attempt_report_decode(struct bytes body, struct attempt_report *out);
MUST_USE enum err report_ack_encode(const struct report_ack *ack, struct buffer *out);
MUST_USE enum err report_ack_decode(struct bytes body, struct report_ack *out);
MUST_USE enum err lease_request_encode(const struct lease_request *request, struct buffer *out);
MUST_USE enum err lease_request_decode(struct bytes body, struct lease_request *out);
MUST_USE enum err lease_grant_encode(const struct lease_grant *grant, struct buffer *out);
MUST_USE enum err lease_grant_decode(struct bytes body, struct lease_grant *out);
MUST_USE enum err kill_request_encode(const struct kill_request *request, struct buffer *out);
MUST_USE enum err kill_request_decode(struct bytes body, struct kill_request *out);
MUST_USE enum err timeout_change_encode(const struct timeout_change *change, struct buffer *out);
MUST_USE enum err timeout_change_decode(struct bytes body, struct timeout_change *out);
MUST_USE enum err timeout_answer_encode(const struct timeout_answer *answer, struct buffer *out);
MUST_USE enum err timeout_answer_decode(struct bytes body, struct timeout_answer *out);
MUST_USE enum err director_announce_encode(const struct director_announce *announce,
					   struct buffer *out);
MUST_USE enum err director_announce_decode(struct bytes body, struct director_announce *out);
