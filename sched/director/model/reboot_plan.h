/* The rules of a rolling reboot, as a function from the workers' conditions to their next states.
 *
 *  1. A worker is done once its machine has booted since the request, and it is healthy.
 *  2. One that fails to restart stops all that have not begun to. Those return to service.
 *  3. A worker leaves service only while fewer than its `parallel` are draining or restarting.
 *  4. Only an idle worker restarts. The one with the fewest jobs goes next, and one that is idle
 *     takes the turn of one that is still draining.
 *  5. Members of the store restart one at a time, and only while the store can spare them.
 *  6. A worker with the only copy of a job's input stays in service, since that job may need to
 *     run there. */
#pragma once

#include "sched/shared/job/records/worker_reboot.h"

/* What the store needs of a node. */
enum store_duty {
	DUTY_NONE,   /* it has no replica */
	DUTY_SPARE,  /* the others keep the quorum, and a director */
	DUTY_NEEDED, /* they would not */
};

struct reboot_candidate {
	enum reboot_state state; /* unfinished; reboot_plan() changes it by one step */
	uint32_t parallel;
	uint32_t job_count; /* copying its results counts as one */
	enum store_duty duty;
	bool when_idle;
	bool is_connected;
	bool is_absent; /* for longer than its lease */
	bool has_uncopied_input;
	bool has_booted;
	bool is_healthy;
	bool has_failed; /* its launcher says so, or its time is up */
	bool is_director;
};

void reboot_plan(struct reboot_candidate *workers, uint32_t count);
