/* Doctor's checks and the state that they share. */
#pragma once

#include "cli/client/local.h"
#include "cli/client/remote.h"
#include "cli/doctor/findings.h"
#include "cli/setup/install.h"
#include "cli/setup/node_starter.h"

#define DOCTOR_TIMEOUT_MS     4000 /* per request or connection; above a node's dial timeout */
#define DOCTOR_CANDIDATES_MAX 16u
/* A restart of the keeper's own unit would kill its jobs. */
#define DOCTOR_REPLACE_KEEPER                                                                      \
	"replace the keeper: `witan node drain NAME --wait --force`, restart the node, `witan "    \
	"node enable NAME`"

struct doctor {
	struct config *config;
	struct findings findings;
	struct install install;
	struct keyring ring;
	struct keyring scheduler_ring; /* empty on a worker, and in shared-key mode */
	struct keyring contact_ring;   /* for discovery through the store */
	bool has_ring;
	bool is_secure;
	struct addr local_addr;      /* the private address and port; none if selection failed */
	struct addr advertised_addr; /* where peers reach a responding node, else local_addr */
	bool is_scheduler;           /* as the node reports it, else as configured */
	enum node_starter starter;
	const char *unit; /* the systemd unit: node_role_name() */

	/* The local node. */
	bool node_running; /* something listens on its socket, or has its data directory */
	bool node_responds;
	struct client client; /* open if `node_responds` */
	struct id id;
	bool has_director;
	bool has_other_settings; /* see doctor_check_named_node() */
	bool node_isolated;      /* peers cannot reach it, and the cause was already reported */

	/* The RPC_DIRECTOR_STATUS listing from a peer, if the local node does not respond. */
	struct buffer director_status;
	uint64_t member_count; /* according to the local node, else that peer */

	/* What has been reported, one per line: `mechanism target` for a failed lookup, and the problem
	 * of a failed connection. */
	struct buffer reported;

	/* Peer addresses to check. */
	struct addr candidates[DOCTOR_CANDIDATES_MAX];
	uint32_t candidate_count;
	bool has_stuck_thread; /* a lookup is still blocked, so the process must use _exit() */
};

/* If the settings name only a socket, they say nothing of the node that responds on it. Returns true
 * in that case, having described the node; the checks of this machine do not apply then. */
bool doctor_check_named_node(struct doctor *d);
/* Load the keys, and check the security mode and the file modes. Call first. */
void doctor_check_security(struct doctor *d);
/* Check this machine and its node, and fill in what `d` knows about them. */
void doctor_check_local(struct doctor *d);
/* Check the HTTPS listener, if the local node responds and is meant to serve HTTPS. */
void doctor_check_https(struct doctor *d);
/* Report a damaged replica, from the local node's RPC_STATUS listing. */
void doctor_check_running_replica(struct doctor *d, struct bytes status);
/* Report damage in the replica of a stopped scheduler, and replicas that were set aside. */
void doctor_check_store_files(struct doctor *d);
/* Check the database of an external store, if this node uses one. */
void doctor_check_database(struct doctor *d);
/* Run each configured discovery mechanism and add the addresses it finds to d->candidates. */
void doctor_check_discovery(struct doctor *d);
/* Check connectivity and clock skew against a few candidates and known members. If the local node
 * does not respond, also fetch d->director_status from one of them. */
void doctor_check_peers(struct doctor *d);
/* Report the running node's discovery errors that those two did not reproduce. The node may have a
 * different user or environment. */
void doctor_report_discovery_errors(struct doctor *d);
/* Returns whether jobs are to run as their submitters, so that isolation is not the question. */
bool doctor_check_launcher(struct doctor *d, struct bytes status);
/* Report the result of the local node's self-test, from its RPC_STATUS listing. */
void doctor_check_self_test(struct doctor *d, struct bytes status);
/* Check the limits and the shared memory of jobs, on a node that runs them. `job_rlimits` is
 * its STATUS_JOB_RLIMITS. */
void doctor_check_host(struct doctor *d, const char *job_rlimits, bool has_old_keeper,
		       bool is_isolated);
/* Report the calendar entries and waiting jobs that lack a Unix account. */
void doctor_check_accounts(struct doctor *d);
/* Report whether the launcher will give containers the subordinate ids of their accounts. */
void doctor_check_image_users(struct doctor *d);
void doctor_check_gpus(struct doctor *d);
/* Add the workers of the RPC_WORKERS listing whose problem the finished list `known` lacks. */
void doctor_add_workers(const struct table *workers, const struct problem_list *known,
			struct problem_list *out);
bool doctor_worker_is_unhealthy(const struct table *workers, struct id id);
/* Report the list of problems, and the director. */
void doctor_check_cluster(struct doctor *d);

/* Send a request without arguments to the local node. Returns an exit code. `body` is valid until
 * the next request. */
MUST_USE int doctor_request(struct doctor *d, enum rpc_method method, struct bytes *body);
/* Ignores duplicates, and addresses beyond DOCTOR_CANDIDATES_MAX. */
void doctor_add_candidate(struct doctor *d, struct addr addr);

/* The remedy for a node that is not running. */
void doctor_start_advice(const struct doctor *d, char out[FINDING_MAX]);

struct remedy_text {
	char s[64];
};

/* The remedy for a node that seems to be another user's agent, or else `usual`. */
const char *doctor_other_user_remedy(const struct doctor *d, const char *usual);
/* Parts of remedies that depend on d->starter. */
struct remedy_text doctor_restart_command(const struct doctor *d);
struct remedy_text doctor_log_command(const struct doctor *d);
const char *doctor_wrong_key_remedy(const struct doctor *d);
