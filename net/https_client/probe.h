/* Verifies one address and asks whether it is ready, without sending credentials. With a pinned
 * fingerprint, it first downloads the cluster's CA and compares it. */
#pragma once

#include "net/https_client/https_call.h"

enum probe_state { PROBE_IDLE, PROBE_RUNNING, PROBE_READY, PROBE_NOT_READY, PROBE_FAILED };

struct probe {
	const struct remote_config *config;
	CURLM *multi;
	enum probe_state state;
	struct endpoint endpoint; /* usable once the probe has been READY or NOT_READY */
	struct https_call https;
	int ca_fd; /* the downloaded CA, or -1 */
	char ca_path[32];
	char fingerprint[REMOTE_FINGERPRINT_SIZE];
	bool names_version; /* as in struct https_call */
	int code;           /* in state FAILED, with `error` */
	char error[RPC_ERROR_MAX];
};

void probe_init(struct probe *p, CURLM *multi, const struct remote_config *config,
		const char *address);
void probe_fini(struct probe *p);
/* Does nothing while the probe is running. */
void probe_start(struct probe *p);
/* Cancel the probe, or forget its result. */
void probe_reset(struct probe *p);
/* Call after https_calls_run(). */
void probe_update(struct probe *p);
