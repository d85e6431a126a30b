/* Tracks the attempts that the committed state assigns to each worker. */
#include "test/sim/reservations.h"

#include <stdlib.h>
#include <string.h>

#include "core/base/grow.h"
#include "core/base/must.h"
#include "sched/shared/job/parallel_steps.h"

#define GIB           (UINT64_C(1) << 30)
#define INVARIANT     "8: no worker is over-reserved"
#define HOST_GPUS     "gpu:0-1,gpu:5"
#define HOST_GPU_MASK UINT64_C(0x23)

struct reservation {
	struct id job, worker;
	struct resource_limits limits;
	uint32_t gpu_count;
	uint64_t gpus;
};

struct reservations {
	struct reservation *items;
	uint32_t count, capacity;
	struct rng rng;
};

void reservations_open(struct sim *s)
{
	s->reservations = calloc(1, sizeof(*s->reservations));
	must(s->reservations);
	rng_init(&s->reservations->rng, s->seed + 2);
}

void reservations_close(struct sim *s)
{
	if (s->reservations)
		free(s->reservations->items);
	free(s->reservations);
}

/* Memory is the same everywhere: an oversized job would otherwise wait for a larger host that the
 * faults have removed for good. */
void reservations_vary(struct sim *s)
{
	reservations_open(s);
	for (uint32_t i = 0; i < s->hosts; i++) {
		struct config *config = &s->host[i].config;

		config->cpus = 4 + i % 3;
		config->memory = 8 * GIB;
		snprintf(config->resources, sizeof(config->resources), HOST_GPUS);
	}
}

void reservations_draw_size(struct sim *s, struct job_spec *spec)
{
	struct resource_limits *limits = &spec->exec_options.limits;
	struct rng *rng = s->reservations ? &s->reservations->rng : NULL;

	if (!rng || rng_below(rng, 2))
		return;
	limits->cpu_percent = 50 * (uint32_t)rng_below(rng, 7);
	limits->memory = GIB * (rng_below(rng, 32) ? rng_below(rng, 6) : 9);
	if (rng_below(rng, 3) == 0)
		snprintf(spec->resources, sizeof(spec->resources), "gpu=%u",
			 1 + (unsigned)rng_below(rng, 2));
}

static void check_worker(struct sim *s, struct id worker)
{
	const struct host *host = host_of_id(s, worker);
	uint64_t cpu_percent = 0, memory = 0, free_gpus = HOST_GPU_MASK;
	uint32_t count = 0;

	for (uint32_t i = 0; host && i < s->reservations->count; i++) {
		const struct reservation *item = &s->reservations->items[i];

		if (!id_equal(item->worker, worker) || truth_may_have_vacated(s, item->job))
			continue;
		if ((item->gpus & ~free_gpus) ||
		    (uint32_t)__builtin_popcountll(item->gpus) != item->gpu_count)
			sim_break(s, INVARIANT, "job %s needs %u GPUs on host %u, and has [%s]",
				  id_text(item->job).s, item->gpu_count, host->index,
				  device_list_text(item->gpus).s);
		free_gpus &= ~item->gpus;
		cpu_percent += item->limits.cpu_percent;
		memory += item->limits.memory;
		count++;
	}
	if (count > 1 &&
	    (cpu_percent > UINT64_C(100) * host->config.cpus || memory > host->config.memory))
		sim_break(s, INVARIANT, "%u attempts have %s CPU and %s on host %u", count,
			  resources_cpu_text(cpu_percent).s, text_size(memory).s, host->index);
}

void reservations_record(struct sim *s, const struct job *job)
{
	struct reservations *all = s->reservations;

	if (!all)
		return;
	struct parallel_step steps[STEPS_MAX] = {
		{.state = job->state, .worker = job->worker, .devices = job->devices}};
	const uint32_t step_count = job->parallel_steps.len ? parallel_steps_list(job, steps) : 1;
	const char *gpus = strchr(job->spec.resources, '=');
	for (uint32_t i = all->count; i-- > 0;)
		if (id_equal(all->items[i].job, job->id))
			all->items[i] = all->items[--all->count];
	for (uint32_t i = 0; i < step_count; i++) {
		if (!job_state_is_assigned(steps[i].state))
			continue;
		GROW(all->items, all->capacity, all->count + 1, 64);
		all->items[all->count++] = (struct reservation){
			.job = job->id,
			.worker = steps[i].worker,
			.limits = {.cpu_percent = job_spec_cpu_percent(&job->spec),
				   .memory = job->spec.exec_options.limits.memory},
			.gpu_count = gpus ? (uint32_t)strtoul(gpus + 1, NULL, 10) : 0,
			.gpus = steps[i].devices.masks[0]};
		check_worker(s, steps[i].worker);
	}
}

uint64_t reservations_cpu_percent(const struct sim *s)
{
	uint64_t sum = 0;

	for (uint32_t i = 0; i < s->reservations->count; i++)
		sum += s->reservations->items[i].limits.cpu_percent;
	return sum;
}

const struct config *reservations_whole_worker(struct sim *s, const struct job *job,
					       struct id worker)
{
	const struct host *host = s->reservations ? host_of_id(s, worker) : NULL;

	if (!host)
		return NULL;
	const bool is_oversize = job->spec.exec_options.limits.memory > host->config.memory;

	return job->spec.exclusive || is_oversize ? &host->config : NULL;
}
