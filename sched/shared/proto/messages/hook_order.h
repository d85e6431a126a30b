/* What a worker's prolog and epilog learn about an attempt, and the request to run them as root.
 *
 * The director describes the attempt, and in secure mode adds a launch ticket for that description.
 * The description has nothing that a submitter can word, and it cannot be mistaken for that of a
 * launch, so neither ticket is of use for the other purpose. */
#pragma once

#include "sched/shared/proto/attempt.h"
#include "sched/shared/proto/messages/launch_ticket.h"
#include "sched/shared/proto/resources.h"

#define HOOK_JOB_MAX 2048u /* encoded */
/* With a colon, this begins the reason of a refusal for a failed prolog. Its code stays
 * REFUSAL_WORKER_FAULT, because it does not count against the job. */
#define PROLOG_NAME "prolog"

struct hook_job {
	struct attempt attempt;
	uint64_t number;                /* of the job; 0: it has none */
	char owner[NAME_MAX_LEN + 1];   /* as in the assignment */
	char account[NAME_MAX_LEN + 1]; /* "" unless the launcher starts the job */
	struct resource_set resources;
	/* The deadline of the task's last wait, or 0 if it was never given back. Its hooks run again
	 * after each wait, so they need another digest. */
	uint64_t wait_due_us;
};

/* What the worker gives the launcher with LAUNCHER_PROLOG and LAUNCHER_EPILOG. */
struct hook_order {
	struct bytes job; /* an encoded struct hook_job */
	struct bytes ticket;
	/* Not signed. */
	char node_name[NAME_MAX_LEN + 1];
	bool expects_command; /* the agent's settings have this hook */
};

MUST_USE enum err hook_job_encode(const struct hook_job *job, struct buffer *out);
MUST_USE enum err hook_job_decode(struct bytes body, struct hook_job *out);
MUST_USE enum err hook_order_encode(const struct hook_order *order, struct buffer *out);
/* `out` borrows from `body`. */
MUST_USE enum err hook_order_decode(struct bytes body, struct hook_order *out);
