/* What director and worker say to each other, and its bytes.
 *
 *   worker                               director
 *                                 <-     DIRECT                              a new director: attach to me
 *   ATTACH {inventory, slots}     ->
 *                                 <-     ATTACHED {accepted or why not, registered}
 *                                 <-     ORDER {attempt, command}            only after its assignment is committed
 *   REPORT {taken|started|ended|refused} ->
 *                                 <-     REPORTED {attempt}                  its result is committed: forget the attempt
 *   LEASE_ASK {sent at}           ->
 *                                 <-     LEASE {sent at}                     only after a fence begun later
 *                                 <-     END {attempt, force}                cancel or abort
 *
 * Every word from a director carries store id and epoch; a worker refuses an older one and another store's. An attempt
 * is (job, step, number); the epoch is its fence, not part of its name. */
#ifndef SCHED_PROTO_WORKER_PROTOCOL_H
#define SCHED_PROTO_WORKER_PROTOCOL_H

#include <stdbool.h>
#include <stdint.h>

#include "core/base/bytes.h"
#include "core/base/id.h"
#include "core/base/limits.h"
#include "core/base/pack.h"
#include "sched/proto/config_compat.h"
#include "sched/proto/exec_options.h"
#include "sched/proto/self_test.h"

struct attempt {
	struct id job;
	uint32_t step;
	uint32_t number; /* from 1 */
};

struct fence {
	struct id store;
	struct epoch epoch;
};

enum on_lost {
	ON_LOST_RESTART,
	ON_LOST_FAIL,
	ON_LOST_HOLD,
};

/* A worker's own state of one attempt it knows. */
enum held_state {
	HELD_ACCEPTED, /* in the spool, synced, not yet started */
	HELD_RUNNING,
	HELD_ENDED, /* result in the spool, not yet acknowledged */
};

struct held_attempt {
	struct attempt attempt;
	enum held_state state;
};

struct attach_request {
	struct id node;
	uint64_t boot; /* the agent's */
	uint8_t machine_boot
		[16]; /* kernel's boot id: another one ends every doubt about older attempts */
	struct fence highest_fence; /* the worker's highest epoch, synced */
	uint32_t slots;
	uint64_t
		serial; /* of this ATTACH, in this boot: what was ordered before it is refused after it */
	bool complete;           /* the inventory is complete: spool and keeper were both asked */
	uint32_t schema_version; /* that its program knows (sched/state/schema_version.h) */
	uint32_t held_count;
	struct held_attempt held[INVENTORY_MAX];
	uint32_t
		capabilities; /* an attempt to these terms: a set; none: a program that knows of none */
	char lost_reason
		[128]; /* why the last one ended that is not among them any more; "": none did */
	char shared_settings
		[SHARED_SETTINGS_MAX]; /* its settings that must be identical (sched/proto/config_compat.h); "": an older program */
	struct self_test
		self_test; /* if it failed, `slots` is 0: an older director reads only that */
};

struct attach_response {
	struct fence fence;
	bool accepted;
	bool registered; /* the registration is committed: log `registered runner with database` */
	uint32_t lease_ms;
	uint64_t serial;  /* of the ATTACH that is answered */
	char reason[128]; /* when not accepted */
	char config_diff
		[CONFIG_DIFF_MAX]; /* accepted, and gets nothing new: these settings differ */
};

struct assignment {
	struct fence fence;
	struct attempt attempt;
	uint64_t serial; /* of the worker's last ATTACH that the director has seen */
	enum on_lost on_lost;
	uint32_t kill_after_ms;
	uint64_t timeout_ms; /* 0: none */
	uint64_t max_output;
	struct bytes command; /* msgpack array of text: argv */
	struct bytes env;     /* msgpack array of text: NAME=value */
	char user[NAME_MAX_LEN + 1];
	char directory[256]; /* "" : a fresh one */
	uint32_t
		run; /* the steps of this job share one, named by the attempt that began it; 0: they do not */
	bool creates_workdir; /* it is to be made; else it must be there */
	bool noop;            /* nothing is started: it ends well at once */
	struct exec_options options;
};

enum report_kind {
	REPORT_ACCEPTED, /* spooled */
	REPORT_STARTED,
	REPORT_ENDED,
	REPORT_REFUSED, /* never started here, never will be */
	REPORT_IDLE_WORKDIR, /* no attempt: a directory that steps share is still here, of the run `number`; to what end? */
};

/* The `code` of a REFUSED whose directory is not here: the job begins again with its first step. */
#define REFUSAL_NO_WORKDIR 1
/* And of one whose machine lacks something, be it space, memory or processes: that is not the job's fault. */
#define REFUSAL_WORKER_FAULT 2

struct attempt_report {
	struct id node;
	struct attempt attempt;
	enum report_kind kind;
	int32_t code;   /* exit code, or 128 + signal */
	int32_t signal; /* 0: ended by itself */
	uint64_t started_wall_us;
	uint64_t ended_wall_us;
	uint64_t out_size;
	uint64_t err_size;
	struct bytes out_tail; /* at most OUTPUT_TAIL_MAX */
	struct bytes err_tail;
	char reason[128]; /* REFUSED; or why it was ended: timeout, cancelled, lease */
};

struct report_ack {
	struct fence fence;
	struct attempt attempt;
	bool release_workdir; /* the directory that the job's steps share here, of this number's run or before, may go */
};

struct lease_request {
	struct id node;
	uint64_t sent_us; /* the worker's own clock, echoed */
	uint32_t load;    /* thousandths of its processors or its memory in use; 0: not asked for */
	bool restarting;  /* its agent ends and is started again: the lease is to last as long */
};

struct lease_grant {
	struct fence fence;
	uint64_t sent_us;
	uint32_t lease_ms;
	bool wants_load; /* the next question is to tell the load */
};

struct kill_request {
	struct fence fence;
	struct attempt attempt;
	bool force; /* SIGKILL at once */
	char reason[64];
};

struct director_announce {
	struct fence fence;
};

bool attempt_equal(struct attempt a, struct attempt b);

MUST_USE enum err attach_request_encode(const struct attach_request *request, struct buffer *out);
MUST_USE enum err attach_request_decode(struct bytes body, struct attach_request *out);
MUST_USE enum err attach_response_encode(const struct attach_response *response,
					 struct buffer *out);
MUST_USE enum err attach_response_decode(struct bytes body, struct attach_response *out);
MUST_USE enum err assignment_encode(const struct assignment *assignment, struct buffer *out);
MUST_USE enum err assignment_decode(struct bytes body,
				    struct assignment *out); /* borrows from body */
MUST_USE enum err attempt_report_encode(const struct attempt_report *report, struct buffer *out);
MUST_USE enum err attempt_report_decode(struct bytes body,
					struct attempt_report *out); /* borrows from body */
MUST_USE enum err report_ack_encode(const struct report_ack *ack, struct buffer *out);
MUST_USE enum err report_ack_decode(struct bytes body, struct report_ack *out);
MUST_USE enum err lease_request_encode(const struct lease_request *request, struct buffer *out);
MUST_USE enum err lease_request_decode(struct bytes body, struct lease_request *out);
MUST_USE enum err lease_grant_encode(const struct lease_grant *grant, struct buffer *out);
MUST_USE enum err lease_grant_decode(struct bytes body, struct lease_grant *out);
MUST_USE enum err kill_request_encode(const struct kill_request *request, struct buffer *out);
MUST_USE enum err kill_request_decode(struct bytes body, struct kill_request *out);
MUST_USE enum err director_announce_encode(const struct director_announce *announce,
					   struct buffer *out);
MUST_USE enum err director_announce_decode(struct bytes body, struct director_announce *out);

#endif
