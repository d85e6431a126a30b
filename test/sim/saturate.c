/* A saturated cluster with a mix of job sizes, from one core to a whole worker. No job has a
 * timeout, so the scheduler does not know how long any will run. */
#include <sys/param.h>

#include "test/sim/reservations.h"

#define SECOND_US         UINT64_C(1000000)
#define WORKER_CORES      16u
#define QUEUED_PER_WORKER 25u
#define WARM_UP_S         60u
#define TARGET_PERCENT    90

static void submit_job(struct sim *s)
{
	static const uint32_t sizes[] = {1, 1, 1, 1, 1, 1, 2,  2,
					 2, 3, 4, 4, 6, 8, 12, WORKER_CORES};
	const uint32_t cores = sizes[rng_below(&s->rng, sizeof(sizes) / sizeof(*sizes))];

	load_one(s, 1, rng_between(&s->rng, 5000, 60000), 0, ON_LOST_RESTART);
	load_last_spec(s)->exec_options.limits =
		(struct resource_limits){.cpu_percent = 100 * cores,
					 .memory = cores * rng_between(&s->rng, 512, 4096) << 20};
}

/* Includes the jobs that are still waiting. */
static double longest_wait_s(const struct sim *s)
{
	uint64_t longest_us = 0;
	struct job job;
	struct id id;

	for (uint32_t i = 0; i < load_offered(s); i++)
		if (load_job(s, i, &id) && truth_job(s, id, &job)) {
			const uint64_t end_us =
				job.attempt ? job.assigned_us : host_wall_us(s, &s->host[0]);

			longest_us = MAX(longest_us, end_us - job.submitted_us);
		}
	return (double)longest_us / SECOND_US;
}

bool saturate_run(uint64_t seed, uint32_t workers, uint64_t seconds)
{
	struct sim *s = sim_open(seed, workers + 1, 1);
	uint64_t reserved = 0;

	reservations_open(s);
	for (uint32_t i = 0; i < s->hosts; i++) {
		s->host[i].config.slots = s->host[i].config.cpus = WORKER_CORES;
		s->host[i].config.memory = UINT64_C(4) * WORKER_CORES << 30;
		s->host[i].config.in_process_worker = IN_PROCESS_NO;
		host_start(s, &s->host[i]);
	}
	load_begin(s, (struct load_wish){0});
	bool good = sim_run(s, s->now_us + 20 * SECOND_US);
	for (uint64_t second = 0; good && second < WARM_UP_S + seconds; second++) {
		while (load_offered(s) < household_started(s) + QUEUED_PER_WORKER * workers)
			submit_job(s);
		good = sim_run(s, s->now_us + SECOND_US);
		reserved += second >= WARM_UP_S ? reservations_cpu_percent(s) : 0;
	}
	const double percent = (double)reserved / (double)(seconds * workers * WORKER_CORES);
	if (s->broken)
		printf("%s: %s\n", s->broken, s->broken_text);
	printf("figure placement.%u.cpu_allocation %.1f percent\n", workers, percent);
	printf("figure placement.%u.longest_wait %.0f s\n", workers, longest_wait_s(s));
	sim_close(s);
	return good && percent >= TARGET_PERCENT;
}
