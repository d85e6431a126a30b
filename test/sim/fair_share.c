/* Fair share in a saturated cluster. The owners differ in weight and job duration, and in
 * which resource they use most. No job has a timeout. */
#include <sys/param.h>

#include "test/sim/owners.h"
#include "test/sim/reservations.h"

#define SECOND_US        UINT64_C(1000000)
#define GIB              (UINT64_C(1) << 30)
#define SCHEDULERS       3u
#define WORKER_CORES     16u
#define WORKER_MEMORY    (64 * GIB)
#define OWNER_COUNT      10u
#define QUEUED_PER_OWNER 30u
#define WARM_UP_S        120u
#define NEWCOMERS        20u
#define HALF_LIFE_MS     600000u

static const struct {
	uint32_t weight, min_cores, max_cores, gib_per_core, max_s;
} profiles[OWNER_COUNT] = {
	{1, 1, 1, 1, 20},  {1, 1, 1, 2, 120}, {1, 1, 4, 2, 60}, {1, 2, 6, 3, 60}, {1, 4, 8, 1, 30},
	{1, 8, 16, 2, 60}, {1, 2, 16, 2, 60}, {1, 1, 2, 6, 60}, {2, 1, 4, 2, 60}, {3, 1, 12, 2, 60},
};

static struct {
	uint32_t count; /* the latest one's owner is OWNER_COUNT + count - 1 */
	uint32_t cores;
	uint32_t started;
	uint64_t longest_wait_us;
} newcomers;

static void submit_job(struct sim *s, uint32_t owner, uint32_t cores, uint32_t gib_per_core,
		       uint32_t max_s)
{
	load_one(s, 0, rng_between(&s->rng, 5000, max_s * UINT64_C(1000)), 0, ON_LOST_RESTART);
	load_last_spec(s)->exec_options.limits = (struct resource_limits){
		.cpu_percent = 100 * cores, .memory = GIB * cores * gib_per_core};
	owners_choose(s, owner);
}

static bool newcomer_is_waiting(const struct sim *s)
{
	return newcomers.count > 0 && owners_holdings(s, OWNER_COUNT + newcomers.count - 1).waiting;
}

static void observe_start(struct sim *s, const struct job *job)
{
	if (job->uid >= OWNER_FIRST_UID + OWNER_COUNT) {
		newcomers.started++;
		newcomers.longest_wait_us =
			MAX(newcomers.longest_wait_us, job->assigned_us - job->submitted_us);
		return;
	}
	if (!newcomer_is_waiting(s))
		return;
	const struct holdings held = owners_worker_holdings(s, job->worker);
	if (held.cpu_percent / 100 + newcomers.cores <= WORKER_CORES &&
	    held.memory + newcomers.cores * GIB <= WORKER_MEMORY)
		sim_break(s, "a newcomer's job starts at the next room that fits it",
			  "job %s took the room of one that needs %u cores", id_text(job->id).s,
			  newcomers.cores);
}

static void start_cluster(struct sim *s)
{
	reservations_open(s);
	owners_open(s, OWNER_COUNT, observe_start);
	for (uint32_t i = 0; i < s->hosts; i++) {
		s->host[i].config.slots = s->host[i].config.cpus = WORKER_CORES;
		s->host[i].config.memory = WORKER_MEMORY;
		s->host[i].config.in_process_worker = IN_PROCESS_NO;
		host_start(s, &s->host[i]);
	}
	load_begin(s, (struct load_wish){0});
	sim_run(s, s->now_us + 20 * SECOND_US);
	for (uint32_t owner = 0; owner <= OWNER_COUNT; owner++) {
		struct owner_limits limits = owner_limits_empty();

		if (owner < OWNER_COUNT) {
			limits.values[LIMIT_WEIGHT] = profiles[owner].weight;
		} else {
			limits.values[LIMIT_FAIR_SHARE] = 1;
			limits.values[LIMIT_HALF_LIFE] = HALF_LIFE_MS;
		}
		owners_set_limits(s, owner < OWNER_COUNT ? owner : OWNER_DEFAULT, &limits);
	}
	sim_run(s, s->now_us + SECOND_US);
}

static uint32_t draw_cores(struct sim *s, uint32_t owner, bool own_sizes)
{
	/* As in saturate.c. */
	static const uint32_t sizes[] = {1, 1, 1, 1, 1, 1, 2,  2,
					 2, 3, 4, 4, 6, 8, 12, WORKER_CORES};

	if (!own_sizes)
		return sizes[rng_below(&s->rng, sizeof(sizes) / sizeof(*sizes))];
	return (uint32_t)rng_between(&s->rng, profiles[owner].min_cores, profiles[owner].max_cores);
}

static void fill_queue(struct sim *s, bool own_sizes)
{
	if (load_accepted(s) < load_offered(s))
		return;
	for (uint32_t owner = 0; owner < OWNER_COUNT; owner++)
		for (uint32_t i = owners_holdings(s, owner).waiting; i < QUEUED_PER_OWNER; i++)
			submit_job(s, owner, draw_cores(s, owner, own_sizes),
				   profiles[owner].gib_per_core, profiles[owner].max_s);
}

/* In workers. */
static double dominant_share(struct holdings held)
{
	const double cpu = (double)held.cpu_percent / (100 * WORKER_CORES);
	const double memory = (double)held.memory / (double)WORKER_MEMORY;

	return MAX(cpu, memory);
}

/* The largest relative difference between an owner's part of the use and of the weights. */
static double largest_error(const double use[OWNER_COUNT])
{
	double total_use = 0, total_weight = 0, largest = 0;

	for (uint32_t i = 0; i < OWNER_COUNT; i++) {
		total_use += use[i];
		total_weight += profiles[i].weight;
	}
	printf("use as a percentage of share:");
	for (uint32_t i = 0; i < OWNER_COUNT; i++) {
		const double ratio = use[i] / total_use / (profiles[i].weight / total_weight);
		const double error = ratio > 1 ? ratio - 1 : 1 - ratio;

		printf(" %.1f", 100 * ratio);
		largest = MAX(largest, error);
	}
	printf("\n");
	return largest;
}

bool fair_share_run(uint64_t seed, uint32_t workers, uint64_t seconds, bool own_sizes)
{
	struct sim *s = sim_open(seed, workers + SCHEDULERS, SCHEDULERS);
	double use[OWNER_COUNT] = {0};
	uint64_t reserved = 0;
	bool good = true;

	start_cluster(s);
	for (uint64_t second = 0; good && second < WARM_UP_S + seconds; second++) {
		fill_queue(s, own_sizes);
		if (newcomers.count == newcomers.started && newcomers.count < NEWCOMERS &&
		    second >= WARM_UP_S + newcomers.count * seconds / (NEWCOMERS + 2)) {
			newcomers.cores = 1u << newcomers.count % 5;
			submit_job(s, OWNER_COUNT + newcomers.count++, newcomers.cores, 1, 20);
		}
		if (second == WARM_UP_S + seconds / 2)
			host_kill(s, check_director(s));
		good = sim_run(s, s->now_us + SECOND_US);
		for (uint32_t i = 0; second >= WARM_UP_S && i < OWNER_COUNT; i++)
			use[i] += dominant_share(owners_holdings(s, i));
		reserved += second >= WARM_UP_S ? reservations_cpu_percent(s) : 0;
	}
	const double percent = (double)reserved / (double)(seconds * workers * WORKER_CORES);
	const double error = largest_error(use);

	if (s->broken)
		printf("%s: %s\n", s->broken, s->broken_text);
	printf("figure fair_share.%u.largest_error %.1f percent\n", workers, 100 * error);
	printf("figure fair_share.%u.cpu_allocation %.1f percent\n", workers, percent);
	printf("figure fair_share.%u.longest_newcomer_wait %.0f s\n", workers,
	       (double)newcomers.longest_wait_us / SECOND_US);
	sim_close(s);
	return good && error <= 0.1 && percent >= 90 && newcomers.started == NEWCOMERS;
}
