/* Set-up for the tests of outage_grace and lease_extension. */
#pragma once

#include "test/unit/sched/director_trace.h"

#define GRACE_MS     (10 * LEASE_MS)
#define GRACE_US     (GRACE_MS * UINT64_C(1000))
#define EXTENSION_MS (30 * LEASE_MS)
#define EXTENSION_US (EXTENSION_MS * UINT64_C(1000))

/* Job 1 has just started on w1, whose keeper honours lease terms. */
static struct world *world_with_outage_settings(void **state)
{
	struct world *w = empty_world(state);

	for (int i = 0; i < DIRECTORS; i++) {
		w->director[i]->config.outage_grace_ms = GRACE_MS;
		w->director[i]->config.planned_outage_grace_ms = EXTENSION_MS;
	}
	connect_worker(w, "w1");
	submit_job(w, (struct wanted){.on_lost = ON_LOST_RESTART});
	advance(w, SECOND);
	trace.text[0] = '\0';
	return w;
}

/* w1 is disconnected. Job 1 is requeued no sooner than `us` from now, and within the margin. */
static void expect_loss_after(struct world *w, uint64_t us)
{
	advance(w, us);
	assert_null(strstr(trace.text, "job 1 requeued"));
	advance(w, us / 10 + 2 * (uint64_t)SECOND);
	assert_non_null(strstr(trace.text, "job 1 requeued"));
}
