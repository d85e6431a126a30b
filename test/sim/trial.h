/* A small running cluster in which a test sends messages with one node's keys. */
#pragma once

#include "core/proto/rpc.h"
#include "test/sim/sim.h"

#define TRIAL_NO_RESPONSE (-1)

struct trial {
	struct sim *s;
	struct host *director, *standby;
	struct host *runner; /* the worker that runs `attempt`, which belongs to TRIAL_OWNER_UID */
	struct host *worker, *bystander; /* two other workers */
	struct attempt attempt;
	struct buffer body; /* the next message, or its arguments; sending clears it */

	/* Frames that reached a node's cores. */
	uint32_t marked_frames;                /* sent by the test, or replies to those */
	uint32_t worker_frames[UINT8_MAX + 1]; /* on `worker`, by type */
	uint32_t relayed_by_workers;           /* requests for another node's output */
	int response_code;
	bool response_is_workers;
};

#define TRIAL_OWNER_UID 1000u

/* Only one trial can be open. */
struct trial *trial_open(bool secure, bool loud);
void trial_close(struct trial *t);
void trial_run(struct trial *t, uint32_t ms);

/* Deliver t->body at once. */
void trial_send_datagram(struct trial *t, struct host *from, struct host *to, enum view view);
/* Send t->body, and run long enough for a reply. */
void trial_send_frame(struct trial *t, struct host *from, struct host *to,
		      enum link_purpose purpose, uint8_t type);
/* Send `request` with the arguments in t->body. Returns the exit code or TRIAL_NO_RESPONSE. */
int trial_call(struct trial *t, struct host *from, struct host *to, enum link_purpose purpose,
	       struct rpc_request request);
/* The same on a host's local socket. */
int trial_call_local(struct trial *t, struct host *at, uint32_t uid, struct rpc_request request);
/* For wire.c. Returns false unless `stream` belongs to trial_call_local(). */
bool trial_read(uint64_t stream, struct bytes bytes);
