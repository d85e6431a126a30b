/* Decides whether a node that leaves may go. Unless it is forced, it stays while it has the only copy
 * of a needed file.
 *
 * Its worker knows the results and output that were saved here. A scheduler then withdraws, and asks the
 * director with RPC_WORKER_RESULTS to count the holders of all pinned files again (sched/files/transfer/ledger.h).
 * Its own ledger has to agree. */
#pragma once

#include "core/machine/event.h"
#include "sched/shared/proto/results/held_results.h"

struct node;

enum leave_verdict { LEAVE_WAIT, LEAVE_GO, LEAVE_STAY };

struct leave_check {
	uint64_t deadline_us;
	uint64_t drained_us; /* when the drain ended, or 0 */
	uint64_t round;      /* of its requests to the director; 0 until it has withdrawn */
	uint64_t withdrawn_us;
	uint64_t next_request_us;
	uint64_t answered_us;            /* by the director, or 0 */
	enum leave_verdict verdict;      /* from its last answer */
	bool had_sole_files;             /* by its own ledger, in the previous poll */
	struct uncopied_output uncopied; /* once it is going */
	bool is_going;                   /* it only waits to tell a client so */
	uint64_t client_until_us; /* a client that follows the leave may ask again until then */
	struct buffer results;    /* encoded held_results: what keeps, or has kept, the node */
};

void leave_check_begin(struct node *n, uint64_t deadline_us);
/* Whether the node may have needed files at all. */
bool leave_check_is_needed(const struct node *n);
/* Whether the copies on this scheduler no longer count. */
bool leave_check_has_withdrawn(const struct node *n);
/* Call repeatedly once the node's jobs have ended. Logs the reason for LEAVE_STAY. */
enum leave_verdict leave_check_poll(struct node *n);
/* Returns false if the FRAME_RESPONSE is for another module. */
bool leave_check_take_response(struct node *n, const struct event *event);
/* Append the response to RPC_NODE_RESULTS for a client that follows a leave. */
void leave_check_encode_results(struct node *n, struct buffer *out);
