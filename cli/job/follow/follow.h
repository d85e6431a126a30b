/* Streams a job's output to stdout and stderr and waits for its result.
 *
 * Status is long-polled from the director (RPC_JOB_WAIT) and output from the worker (RPC_OUTPUT,
 * see sched/shared/api/job_output.h). Following continues across a change of director. */
#pragma once

#include <signal.h>
#include <stdio.h>

#include "cli/client/local.h"
#include "sched/shared/api/jobs.h"
#include "sched/shared/api/output_attempts.h"

/* How long a node may hold a request for a status or for output. */
#define FOLLOW_POLL_MS 20000u

struct early_output;

struct follow_options {
	struct id job;
	bool until_end;       /* if false, print the existing output and return */
	bool quiet;           /* print no status messages on stderr */
	bool report_progress; /* report waiting, start and duration (progress.h) */
	bool report_waiting;  /* report only the reason for a long wait */
	bool wait_for_array;  /* if false, return at once for an array job */
	bool has_key;         /* submitted with --key, so another `run` may be following it too */
	const char *step;     /* name or number of the only step to print; "" for all */
	uint32_t attempt;     /* 0 for the latest */
	bool skip_stream[STREAM_COUNT];
	bool label_ranks; /* start the lines of a multi-node job with their task's rank */
	bool caller_reports_failure; /* so the notices about a job's tasks need not give its reason */
	bool timestamps;
	FILE *files[STREAM_COUNT]; /* optional: instead of stdout and stderr */
	FILE *notices;             /* optional: gets the notices of gaps instead of stderr */
	const char *label;         /* starts every line; may be NULL */
	bool tail;                 /* start with the last tail_lines lines */
	uint64_t tail_lines;
	uint64_t since_us;                  /* skip output before this wall-clock time */
	struct early_output *early_output;  /* optional: has the beginning of some attempts */
	struct bytes silent_workers;        /* see struct output_selection */
	volatile sig_atomic_t *interrupted; /* optional; set by a signal handler */
};

#define LABEL_OPTION                                                                               \
	{                                                                                          \
		.name = "--label", .alias = "--tag-output",                                        \
		.help = "Start each line of a multi-node job with its task's rank"                 \
	}

struct follow_result {
	enum job_state state;
	int32_t code, signal;
	uint32_t attempt;
	char reason[JOB_REASON_MAX]; /* empty if a single command ended by itself */
	struct failure_text failure; /* empty unless the job has ended without success */
	bool stdout_closed;          /* following stopped; the job may still be running */
	bool output_lost;            /* some output was unavailable */
	bool output_has_gone;        /* and not only until its worker returns */
	bool worker_is_silent;       /* a loss came after waiting for its worker in vain */
	struct id worker;            /* that one */
	bool output_cut;             /* the worker dropped some, at max_output or on a full disk */
	bool may_lack_input;         /* see job_status_may_lack_input() */
	bool is_array;               /* no output was printed; see cli/job/follow/array_follow.h */
};

/* Every reader fails if this is true. */
static inline bool follow_has_gap(const struct follow_result *result)
{
	return result->output_lost || result->output_cut;
}

/* The job's exit code, or EXIT_RUN_FAILED if that would be 0 although the job did not succeed or
 * its output is incomplete. */
int follow_exit_code(const struct follow_result *result);

/* Returns the status of following, not of the job: EXIT_OK with `out` filled in, EXIT_UNAVAILABLE
 * if the local node is gone, EXIT_ERROR if the job is no longer known (both with c->error set),
 * EXIT_USAGE after reporting an unknown step, or EXIT_INTERRUPTED. Without `until_end`, it also fails
 * like client_call() if no director returns. */
MUST_USE int follow_job(struct client *c, const struct follow_options *options,
			struct follow_result *out);
