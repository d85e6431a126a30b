/* The result files that a worker holds, and that would be lost with it.
 *
 *   RPC_NODE_RESULTS:   held_results_request -> held_results, from the worker
 *   RPC_WORKER_RESULTS: worker_admin_request -> held_results, from the director's records. */
#pragma once

#include "core/base/id.h"
#include "core/base/limits.h"
#include "core/base/pack.h"

/* Of the jobs in one list. Wire format. */
#define HELD_RESULTS_MAX          12000u
#define HELD_DEFINITIONS_TEXT_MAX 160u

/* Wire format. */
enum leave_progress {
	LEAVE_STATE_NONE, /* it was not asked for */
	LEAVE_STATE_WAITING,
	LEAVE_STATE_GOING,
	LEAVE_STATE_STAYED,
	LEAVE_STATE_COUNT,
};

/* The output that a leave could not copy. It is cache, so the node goes without it. */
struct uncopied_output {
	uint32_t count; /* of attempts */
	struct id job;  /* of one of them */
	uint32_t state; /* its enum move_state */
};

struct held_results {
	struct id worker;
	char name[NAME_MAX_LEN + 1];
	struct bytes jobs; /* borrowed: up to HELD_RESULTS_MAX ids, oldest first */
	uint64_t bytes;
	uint32_t running; /* attempts that have not ended, and may save more */
	bool is_moving;   /* it has move_states; see result_moves.h */
	struct bytes
		move_states; /* borrowed; while it is moving: an enum move_state for each job */
	enum leave_progress leave;
	bool runs_hooks;   /* such as the last job's epilog, for which a drain waits too */
	uint32_t unlisted; /* the results for which `jobs` has no room */
	struct bytes unused;
	/* For users: the services and calendar entries whose uploads are among the files. In `jobs`,
	 * id_none stands for each, and for files that the director has yet to count. */
	char definitions[HELD_DEFINITIONS_TEXT_MAX];
	struct uncopied_output uncopied; /* with LEAVE_STATE_GOING */
};

static inline size_t held_results_count(const struct held_results *results)
{
	return results->jobs.len / sizeof(struct id);
}

static inline size_t held_results_total(const struct held_results *results)
{
	return held_results_count(results) + results->unlisted;
}

struct id held_results_job(const struct held_results *results, size_t index);
/* An enum move_state, or a later version's. */
uint32_t held_results_state(const struct held_results *results, size_t index);
/* Whether a move is under way. */
bool held_results_are_pending(const struct held_results *results);
/* Whether some of the files are no results. */
bool held_results_have_inputs(const struct held_results *results);
/* Whether any is a scheduler's file. If that is down, it is only known that no other has the file. */
bool held_results_have_stored_files(const struct held_results *results);
MUST_USE enum err held_results_encode(const struct held_results *results, struct buffer *out);
MUST_USE enum err held_results_decode(struct bytes body, struct held_results *out);

struct held_results_request {
	bool release;     /* first stop protecting some of the results; repeat it for the rest */
	bool retry;       /* first begin a new round of moves, if the worker is draining */
	bool of_leave;    /* list those that the latest leave could not move, and give its state */
	bool with_output; /* also list the jobs with needed output */
};

MUST_USE enum err held_results_request_encode(const struct held_results_request *request,
					      struct buffer *out);
MUST_USE enum err held_results_request_decode(struct bytes body, struct held_results_request *out);
