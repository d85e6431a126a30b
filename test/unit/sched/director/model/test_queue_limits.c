/* The fair queue with many owners, limits and fair share, compared with a search of every job. */
#include "test/unit/sched/crew_world.h"

#include "core/base/rng.h"
#include "sched/director/model/fair_queue.h"

enum { OWNERS = 40, JOBS = 400, SIZES = 4 };

struct test_job {
	struct queue_node node; /* must be first */
	struct job_flow *flow;
	uint32_t owner, size;
	bool running;
};

struct model {
	struct worker_table workers;
	struct fair_queue queue;
	struct test_job jobs[JOBS];
	uint64_t running_limit[OWNERS], cpu_limit[OWNERS], gpu_limit[OWNERS];
	struct rng rng;
};

static const struct resource_set one_gpu = {1, {{"gpu", 1, 0}}};
static const struct job_size sizes[SIZES] = {
	{0}, {.cpu_percent = 100}, {.cpu_percent = 300}, {.cpu_percent = 100, .named = &one_gpu}};

static void draw_limits(struct model *m, uint32_t owner)
{
	struct owner_entry *entry = owner_table_add(&m->queue.owners, text_size(owner).s);
	struct owner_limits limits = owner_limits_empty();

	limits.values[LIMIT_RUNNING] = m->running_limit[owner] = rng_below(&m->rng, 10);
	limits.values[LIMIT_CPU] = m->cpu_limit[owner] = 100 * rng_below(&m->rng, 12);
	limits.values[LIMIT_WEIGHT] = rng_between(&m->rng, 1, 3);
	m->gpu_limit[owner] = rng_below(&m->rng, 2) ? rng_below(&m->rng, 2) : UINT64_MAX;
	if (m->gpu_limit[owner] != UINT64_MAX)
		assert_null(owner_limits_set_resource(&limits, "gpu", m->gpu_limit[owner]));
	if (owner_table_set_limits(&m->queue.owners, entry, &limits))
		fair_queue_reorder(&m->queue, entry);
}

static bool fits(const struct model *m, const struct test_job *job)
{
	uint64_t running = 0, cpu = 0, gpus = 0;

	for (const struct test_job *other = m->jobs; other < m->jobs + JOBS; other++) {
		if (other->owner != job->owner || !(other->running || other == job))
			continue;
		running++;
		cpu += (uint64_t)sizes[other->size].cpu_percent;
		gpus += sizes[other->size].named != NULL;
	}
	return running <= m->running_limit[job->owner] &&
	       (!sizes[job->size].cpu_percent || cpu <= m->cpu_limit[job->owner]) &&
	       (!sizes[job->size].named || gpus <= m->gpu_limit[job->owner]);
}

static bool goes_before(const struct test_job *a, const struct test_job *b)
{
	const struct submitter *x = a->flow->submitter, *y = b->flow->submitter;
	const float x_rank = (float)x->owner->share.rank, y_rank = (float)y->owner->share.rank;

	if (x->level != y->level)
		return x->level > y->level;
	if (x_rank < y_rank || x_rank > y_rank)
		return x_rank < y_rank;
	return x != y ? x->round < y->round : a->node.stamp < b->node.stamp;
}

static const struct test_job *search_all(const struct model *m)
{
	const struct test_job *best = NULL;

	for (const struct test_job *job = m->jobs; job < m->jobs + JOBS; job++)
		if (job->node.linked && !job->flow->job_class->blocked &&
		    (!best || goes_before(job, best)) && fits(m, job))
			best = job;
	return best;
}

static void submit_or_end(struct model *m, struct test_job *job, uint64_t stamp)
{
	if (!job->flow) {
		job->owner = (uint32_t)rng_below(&m->rng, OWNERS);
		job->size = (uint32_t)rng_below(&m->rng, SIZES);
		job->flow =
			fair_queue_ref_flow(&m->queue, "", (struct bytes){0}, 0, &sizes[job->size],
					    text_size(job->owner).s, rng_below(&m->rng, 8) == 0);
		fair_queue_add(&m->queue, job->flow, &job->node, stamp);
		return;
	}
	if (job->running)
		fair_queue_remove_running(&m->queue, job->flow, &job->flow->job_class->size);
	else
		fair_queue_remove(&m->queue, job->flow, &job->node);
	fair_queue_unref_flow(&m->queue, job->flow);
	*job = (struct test_job){0};
}

static void start_or_block(struct model *m, struct test_job *job)
{
	struct job_class *job_class = job->flow->job_class;

	if (rng_below(&m->rng, 4) != 0) {
		fair_queue_block(&m->queue, job_class, &(struct class_block){.wait_mask = 1});
		assert_in_range(job_class->active_count, 1, 8);
		return;
	}
	fair_queue_mark_served(&m->queue, job->flow);
	fair_queue_remove(&m->queue, job->flow, &job->node);
	fair_queue_add_running(&m->queue, job->flow, &job->flow->job_class->size);
	job->running = true;
}

static void walk(double half_life_s)
{
	static struct model m;
	uint32_t with_overflow = 0;

	memset(&m, 0, sizeof(m));
	rng_init(&m.rng, 1);
	worker_table_init(&m.workers, no_fingerprint);
	fair_queue_init(&m.queue, &m.workers);
	m.queue.owners.share = (struct fair_share){.half_life_s = half_life_s,
						   .scale = 1,
						   .capacity = {.slots = 50, .cpu_percent = 5000}};
	for (uint32_t owner = 0; owner < OWNERS; owner++)
		draw_limits(&m, owner);
	for (uint64_t step = 1; step <= 20000; step++) {
		fair_share_advance(&m.queue.owners.share, step * 10000);
		submit_or_end(&m, &m.jobs[rng_below(&m.rng, JOBS)], step);
		if (rng_below(&m.rng, 50) == 0)
			draw_limits(&m, (uint32_t)rng_below(&m.rng, OWNERS));
		if (rng_below(&m.rng, 10) == 0)
			fair_queue_unblock_all(&m.queue);
		struct test_job *first = (void *)fair_queue_first(&m.queue);
		assert_ptr_equal(first, search_all(&m));
		with_overflow += m.queue.open_classes.root != NULL;
		if (first)
			start_or_block(&m, first);
	}
	assert_true(with_overflow > 100);
	fair_queue_fini(&m.queue);
	worker_table_fini(&m.workers);
}

static void first_job_is_the_best_within_limits_in_turns(void **state)
{
	(void)state;
	walk(0);
}

static void first_job_is_the_best_within_limits_by_rank(void **state)
{
	(void)state;
	walk(60);
}

static void use_halves_with_each_half_life(void **state)
{
	struct fair_share share = {.half_life_s = 1000, .scale = 1, .capacity = {.slots = 4}};
	struct share_account account = {0};

	(void)state;
	fair_share_charge(&share, &account, &(struct resource_total){.slots = 1}, 1);
	fair_share_advance(&share, 1000000);
	fair_share_charge(&share, &account, &(struct resource_total){0}, 1);
	assert_float_equal(fair_share_use_s(&share, &account), 0.25, 0.001);
	fair_share_advance(&share, 2001000000);
	assert_float_equal(fair_share_use_s(&share, &account), 0.0625, 0.001);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(first_job_is_the_best_within_limits_in_turns),
		cmocka_unit_test(first_job_is_the_best_within_limits_by_rank),
		cmocka_unit_test(use_halves_with_each_half_life),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
