/* Following one job to its end over a client: its output to stdout and stderr, live, as it was written, and its result.
 *
 * The job's state comes from the director (JOB_WAIT, held there until it changes), its output from the worker
 * (OUTPUT, held there until there is more: cli/job/output_merge.h); each is asked for again as soon as it is answered. A director that
 * goes away is waited for. */
#ifndef CLI_JOB_FOLLOW_H
#define CLI_JOB_FOLLOW_H

#include <signal.h>

#include "cli/client/local.h"
#include "sched/job/codec.h"
#include "sched/proto/output_index.h"

struct follow_options {
	struct id job;
	bool until_end;       /* false: print what there is and stop (logs without -f) */
	bool quiet;           /* no remarks on stderr */
	bool report_progress; /* but also on where it stands, or, where no person reads that, */
	bool report_waiting;  /* only on why it waits, should that last */
	bool wait_for_array; /* of an array: wait for its end; else it is only told that it is one */
	const char *step; /* only this one's output, by name or number; "": that of all, in order */
	uint32_t attempt; /* only of that one, which was followed by others; 0: of the last */
	bool skip_stream[STREAM_COUNT];
	bool timestamps;
	bool tail;                          /* only the last `lines` of what there is, */
	uint64_t tail_lines;                /* then live */
	uint64_t since_us;                  /* only what was written since; 0: all */
	volatile sig_atomic_t *interrupted; /* by a signal; NULL: nobody asks */
};

/* What a job that ended comes to for the one who waits for it. */
struct follow_result {
	enum job_state state;
	int32_t code;
	char reason[JOB_REASON_MAX];
	bool stdout_closed; /* our stdout takes no more: the job may go on */
	bool output_lost;   /* some of its output can not be had */
	bool is_array;      /* its elements have the output: cli/job/array_follow.h */
};

/* The job's own exit code; of one without, or whose output is not whole, never 0. */
int follow_exit_code(const struct follow_result *result);

/* The exit code of the following itself: EXIT_OK and the outcome, EXIT_UNAVAILABLE when the local node has gone, EXIT_ERROR when nobody
 * knows the job any more (the client says why), EXIT_INTERRUPTED when interrupted. */
MUST_USE int follow_job(struct client *c, const struct follow_options *options,
			struct follow_result *out);

#endif
