/* `witan doctor`, in the order in which it looks: this machine, the node on it, how others are found, each of them, and
 * the cluster. Private to the files doctor*.c. */
#ifndef CLI_DOCTOR_DOCTOR_H
#define CLI_DOCTOR_DOCTOR_H

#include "cli/client/local.h"
#include "cli/client/remote.h"
#include "cli/doctor/findings.h"
#include "cli/setup/install.h"

#define DOCTOR_TIMEOUT_MS     4000 /* for one answer, and to reach one address: a handshake has 3 s */
#define DOCTOR_CANDIDATES_MAX 16u /* addresses remembered */

struct doctor {
	struct config *config;
	struct findings findings;
	struct install install;
	struct keyring ring;
	bool has_ring;
	struct addr local_addr; /* the private address with port P; none: not chosen */
	bool is_scheduler;      /* as the node says, else the configuration */
	const char *unit;       /* scheduler or worker */

	/* the node that runs here */
	bool node_running; /* or another program has its socket */
	bool node_responds;
	struct client client; /* open while `answers` */
	struct id id;
	bool has_director;  /* it knows a director */
	bool node_isolated; /* and why was said: nobody speaks with it */

	/* What the cluster says of its director: our node, or another in its place. */
	struct buffer director_status;
	uint64_t member_count; /* as whoever was asked counts them */

	struct buffer
		failed_targets; /* what was wrong with finding others, `mechanism target` a line */

	/* who may be asked */
	struct addr candidates[DOCTOR_CANDIDATES_MAX];
	uint32_t candidate_count;
	bool has_stuck_thread; /* the process must end by _exit */
};

/* This machine and its node. */
void doctor_check_local(struct doctor *d);
/* Each mechanism of the configuration, tried: fills `found`. */
void doctor_check_discovery(struct doctor *d);
/* Those that were found, and some that the node knows; and whether this machine's clock is as theirs. Where no node runs
 * here one of them is asked about the cluster. */
void doctor_check_peers(struct doctor *d);
/* The local node's self-test, from its status. */
void doctor_check_self_test(struct doctor *d, struct bytes status);
/* Other workers that failed theirs. */
void doctor_check_workers(struct doctor *d);

/* One question to the node that runs here, without arguments; the answer borrows. */
MUST_USE int doctor_request(struct doctor *d, enum rpc_method method, struct bytes *body);
/* Remembered once; too many are left out. */
void doctor_add_candidate(struct doctor *d, struct addr addr);

#endif
