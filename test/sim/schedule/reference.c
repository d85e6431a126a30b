/* First come, first served, and EASY backfilling (Lifka, The ANL/IBM SP Scheduling System). */
#include "test/sim/schedule/reference.h"

#include <stdlib.h>
#include <sys/param.h>

#include "core/base/must.h"

struct machine {
	struct workload_job **running; /* by the end of their limit */
	uint32_t running_count, free_nodes;
	uint64_t now_us;
};

static uint64_t limit_end_us(const struct workload_job *job)
{
	return job->start_us + job->limit_us;
}

static void start(struct machine *m, struct workload_job *job)
{
	uint32_t at = m->running_count++;

	job->start_us = m->now_us;
	m->free_nodes -= job->nodes;
	for (; at > 0 && limit_end_us(m->running[at - 1]) > limit_end_us(job); at--)
		m->running[at] = m->running[at - 1];
	m->running[at] = job;
}

/* Move to the next end of a job, or to `until_us` if that is earlier. */
static void advance(struct machine *m, uint64_t until_us)
{
	uint32_t kept = 0;

	m->now_us = until_us;
	for (uint32_t i = 0; i < m->running_count; i++)
		m->now_us = MIN(m->now_us, m->running[i]->start_us + m->running[i]->run_us);
	for (uint32_t i = 0; i < m->running_count; i++) {
		struct workload_job *job = m->running[i];

		if (job->start_us + job->run_us > m->now_us)
			m->running[kept++] = job;
		else
			m->free_nodes += job->nodes;
	}
	m->running_count = kept;
}

static void backfill(struct machine *m, struct workload_job *first, const struct workload_job *end)
{
	uint32_t spare = m->free_nodes;
	uint64_t reserved_us = 0;

	for (uint32_t i = 0; i < m->running_count && spare < first->nodes; i++) {
		spare += m->running[i]->nodes;
		reserved_us = limit_end_us(m->running[i]);
	}
	spare -= first->nodes;
	for (struct workload_job *job = first + 1; job < end; job++) {
		if (job->start_us != NEVER || job->nodes > m->free_nodes)
			continue;
		if (m->now_us + job->limit_us <= reserved_us) {
			start(m, job);
		} else if (job->nodes <= spare) {
			spare -= job->nodes;
			start(m, job);
		}
	}
}

void reference_run(struct workload *workload, enum reference_policy policy)
{
	struct machine m = {.running = calloc(workload->workers, sizeof(struct workload_job *)),
			    .free_nodes = workload->workers};
	struct workload_job *first = workload->jobs, *next = first, *end = first + workload->count;

	must(m.running);
	for (struct workload_job *job = first; job < end; job++)
		job->start_us = NEVER;
	while (first < end) {
		advance(&m, next < end ? next->submit_us : NEVER);
		while (next < end && next->submit_us <= m.now_us)
			next++;
		for (; first < next; first++) {
			if (first->start_us != NEVER)
				continue;
			if (first->nodes > m.free_nodes)
				break;
			start(&m, first);
		}
		if (first < next && policy == REFERENCE_EASY)
			backfill(&m, first, next);
	}
	free(m.running);
}
