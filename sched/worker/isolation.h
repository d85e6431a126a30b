/* Decides which of a worker's jobs must be isolated: all, none, or by default all but those of its own
 * user (sched/shared/proto/messages/job_authors.h). A worker that cannot isolate starts none of them. */
#pragma once

#include "core/base/gpu_list.h"
#include "core/machine/outbox.h"
#include "core/proto/trust.h"
#include "sched/shared/proto/messages/worker_protocol.h"

struct isolation_config {
	bool always;
	bool in_secure_mode;       /* all jobs, once the cluster is secure */
	bool other_users;          /* where neither applies, those that are not `user`'s own */
	struct node_user user;     /* `trust` decides its shares_key */
	bool as_submitter;         /* job_account = submitter */
	const struct trust *trust; /* borrowed; may be NULL */
};

struct isolation {
	struct isolation_config config;
	struct self_test launch_test, isolation_test;  /* of the last keeper that answered */
	struct self_test launcher_test, accounts_test; /* see isolation_set_launcher() */
	struct own_jobs_only reported;                 /* see isolation_update_limit() */
	bool lacks_image_tools;                        /* see EXEC_NO_ISOLATED_IMAGE */
	struct closed_gpus closed_gpus;
	bool logged_on, logged_off;
};

/* Record what the keeper says about the launcher. Returns the `capabilities` that apply. */
uint32_t isolation_set_launcher(struct isolation *isolation, const struct self_test *launcher_test,
				uint32_t capabilities);
/* The keeper's `capabilities`, without those that no job has under the present policy. */
uint32_t isolation_limit_capabilities(const struct isolation *isolation, uint32_t capabilities);
/* The mask of the GPUs that no job may open under the present policy, as far as the keeper can tell. */
uint64_t isolation_closed_gpus(const struct isolation *isolation);
/* Whether all jobs need it or the launcher, and the keeper cannot provide that. */
bool isolation_has_failed(const struct isolation *isolation);
/* ISOLATION_ON, ISOLATION_OFF or ISOLATION_FAILED. */
const char *isolation_status(const struct isolation *isolation);
/* OTHER_USERS_ISOLATED, OTHER_USERS_REFUSED or OTHER_USERS_ALIKE. */
const char *isolation_other_users(const struct isolation *isolation);
/* Bring `reported` up to date, and return whether it has changed. */
bool isolation_update_limit(struct isolation *isolation);
/* The result that the worker reports: the launch test's, unless isolation has failed. */
const struct self_test *isolation_self_test(const struct isolation *isolation);
/* Log once that jobs are isolated, or that they are not although the cluster is secure. */
void isolation_log(struct isolation *isolation, struct outbox *outbox);
bool isolation_is_needed(const struct isolation *isolation, const struct assignment *assignment);
/* Why the keeper cannot isolate a job, or NULL. */
const char *isolation_obstacle(const struct isolation *isolation);
/* Why this job may not run here, or NULL. */
const char *isolation_refusal(const struct isolation *isolation,
			      const struct assignment *assignment);
/* The `isolated_owner` in the SPAWN of an isolated job. */
void isolation_owner(const struct assignment *assignment, char out[NAME_MAX_LEN + 1]);
