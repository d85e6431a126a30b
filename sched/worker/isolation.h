/* Decides whether a worker's jobs must be isolated. A worker that must isolate them and cannot
 * starts none. */
#pragma once

#include "core/machine/outbox.h"
#include "core/proto/trust.h"
#include "sched/proto/messages/worker_protocol.h"

struct isolation_config {
	bool always;
	bool in_secure_mode;
	bool as_submitter;         /* job_account = submitter */
	const struct trust *trust; /* borrowed; may be NULL */
};

struct isolation {
	struct isolation_config config;
	struct self_test launch_test, isolation_test;  /* of the last keeper that answered */
	struct self_test launcher_test, accounts_test; /* see isolation_set_launcher() */
	bool logged_on, logged_off;
};

/* Record what the keeper says about the launcher. Returns the `capabilities` that apply. */
uint32_t isolation_set_launcher(struct isolation *isolation, const struct self_test *launcher_test,
				uint32_t capabilities);
/* Whether it or the launcher is required, and the keeper cannot provide it. */
bool isolation_has_failed(const struct isolation *isolation);
/* ISOLATION_ON, ISOLATION_OFF or ISOLATION_FAILED. */
const char *isolation_status(const struct isolation *isolation);
/* The result that the worker reports: the launch test's, unless isolation has failed. */
const struct self_test *isolation_self_test(const struct isolation *isolation);
/* Log once that jobs are isolated, or that they are not although the cluster is secure. */
void isolation_log(struct isolation *isolation, struct outbox *outbox);
/* Why this job may not run here, or NULL. */
const char *isolation_refusal(const struct isolation *isolation,
			      const struct assignment *assignment);
/* The `isolated_owner` of the job's SPAWN. */
void isolation_owner(const struct isolation *isolation, const struct assignment *assignment,
		     char out[NAME_MAX_LEN + 1]);
