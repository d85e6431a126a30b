/* Runs a workload through the production director, in virtual time. The store commits at once, and
 * the workers only answer its frames, so months take seconds. */
#pragma once

#include "core/base/id_map.h"
#include "sched/director/director.h"
#include "sched/shared/proto/messages/worker_protocol.h"
#include "test/sim/schedule/room.h"

/* Exit codes. A check that fails exits with 1. */
#define EXIT_INVARIANT 3
#define EXIT_REFUSED   4

struct cluster {
	/* Set by the caller. All but the first are optional. */
	struct workload *workload;
	void (*observe)(struct cluster *c); /* called whenever time is about to pass */
	void (*observe_stop)(struct cluster *c, const struct workload_job *job); /* for each task */
	void (*toggle_counting)(void); /* called before and after the director or its map works */
	void *context;
	/* At every event, a request without effect on the jobs causes a new plan. */
	bool always_plans;
	const uint64_t *extra_events_us; /* ascending, and ending with NEVER */

	/* `observe` may change these. */
	bool is_finished;
	bool times_events;
	uint64_t next_failover_us;

	uint64_t now_us;
	uint32_t submitted; /* jobs of the workload */
	struct tasks running;
	uint64_t longest_turn_us, total_turn_us, turns; /* CPU time */
	uint64_t total_event_us;                        /* likewise, while times_events */

	struct director *director;
	struct kv *map;
	struct outbox *outbox, *delivering;
	struct buffer body, response;
	struct id *job_ids; /* for an element, that of its array */
	struct id_map job_indexes;
	uint64_t killed_us[WORKER_KINDS_MAX]; /* when a task was last stopped there */
	uint64_t term, position;
	uint32_t request_id; /* of the request that is being sent */
	bool allows_busy;    /* as the answer to it */
};

/* Run until every job has ended, and set their results. Exits if the director stalls, exceeds a worker
 * or a limit, or stops a job that is not preemptible. */
void cluster_run(struct cluster *c);
/* For `observe`: what `witan job show` gives as the expected start, or NEVER. For an element of an
 * array, it is that of the array's next element. */
uint64_t cluster_expected_start_us(struct cluster *c, uint32_t job);
bool cluster_start_is_estimate(struct cluster *c, uint32_t job);
/* Likewise, whether the answer of `witan why` contains the text. */
bool cluster_why_says(struct cluster *c, uint32_t job, const char *text);
/* The same, but returns false if the director is too busy to answer. */
bool cluster_try_why(struct cluster *c, uint32_t job, const char *text, bool *says);
