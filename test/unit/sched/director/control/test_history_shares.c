/* A full history drops the oldest of the owner who has the most in it, on random input. */
#include "core/base/rng.h"
#include "test/unit/sched/director_talk.h"

#define TRUE_ARGV BYTES("\x91\xa4true")

enum { SEEDS = 12, ENDS = 90, OWNERS_MAX = 60, HISTORY = 20 };

/* The jobs or elements that have ended, oldest first. */
struct model {
	struct {
		struct id id;
		uint32_t owner;
		bool is_gone;
	} ends[ENDS];
	uint32_t count;
	uint32_t held[OWNERS_MAX];
};

static struct world *open_world(struct director_config config)
{
	struct world *w = world_open(1000);

	config.self = world_id(0xd1);
	config.boot = 1;
	config.lease_ms = LEASE_MS;
	director_close(w->director[1]);
	w->director[1] = director_open(&config, w->kv);
	w->level = SCHEMA_LATEST;
	w->silent = true;
	world_lead(w, 1);
	world_connect(w, 0);
	return w;
}

static struct id submit_as(struct world *w, uint32_t owner, struct job_spec spec)
{
	struct buffer b = BUFFER_INIT(JOB_SIZE_MAX);

	if (spec.command.len == 0)
		spec.command = TRUE_ARGV;
	const enum err err = submit_request_encode(&(struct submit_request){.spec = spec}, &b);

	return submitted_id(w, ask(w, RPC_SUBMIT, 1000 + owner, err, &b));
}

static struct job_array array_of(uint32_t count)
{
	return (struct job_array){.first = 1, .last = count, .step = 1, .max_parallel = 1};
}

static bool has_record(const struct world *w, struct id id)
{
	struct job job;

	return job_record_read(w->kv, id, &job);
}

static void check_loss(struct model *m, uint32_t lost)
{
	const uint32_t owner = m->ends[lost].owner;

	assert_true(lost + 1 < m->count); /* its client is still waiting for the latest */
	for (uint32_t other = 0; other < OWNERS_MAX; other++)
		assert_true(m->held[other] <= m->held[owner]);
	for (uint32_t i = 0; i < lost; i++)
		assert_true(m->ends[i].owner != owner || m->ends[i].is_gone);
	m->ends[lost].is_gone = true;
	m->held[owner]--;
}

static void end_and_check(struct world *w, struct model *m, struct id id, uint32_t owner,
			  int32_t code)
{
	uint32_t kept = 0;

	end_job(w, 0, id, code);
	world_pass(w, 1000);
	m->ends[m->count].id = id;
	m->ends[m->count++].owner = owner;
	m->held[owner]++;
	for (uint32_t i = 0; i < m->count; i++) {
		if (has_record(w, m->ends[i].id))
			kept++;
		else if (!m->ends[i].is_gone)
			check_loss(m, i);
	}
	assert_int_equal(kept, m->count < HISTORY ? m->count : HISTORY);
}

/* Low numbers are more frequent. The later seeds have more owners than the history has places. */
static uint32_t random_owner(struct rng *rng, uint64_t seed)
{
	return (uint32_t)rng_below(rng, rng_between(rng, 1, 1 + (seed - 1) * OWNERS_MAX / SEEDS));
}

static void maybe_restart(struct world *w, struct rng *rng)
{
	if (rng_below(rng, 10) > 0)
		return;
	world_lead(w, 1);
	world_connect(w, 0);
}

static void the_owner_with_the_most_jobs_loses_their_oldest(void **state)
{
	(void)state;
	for (uint64_t seed = 1; seed <= SEEDS; seed++) {
		struct world *w = open_world((struct director_config){.history_max = HISTORY});
		struct model m = {0};
		struct rng rng;

		rng_init(&rng, seed);
		while (m.count < ENDS) {
			const uint32_t owner = random_owner(&rng, seed);

			end_and_check(w, &m, submit_as(w, owner, (struct job_spec){0}), owner,
				      seed % 2 == 0);
			maybe_restart(w, &rng);
		}
		world_close(w);
	}
}

static void the_owner_with_the_most_elements_loses_their_oldest(void **state)
{
	(void)state;
	for (uint64_t seed = 1; seed <= SEEDS; seed++) {
		struct world *w = open_world((struct director_config){.elements_max = HISTORY});
		struct model m = {0};
		struct rng rng;

		rng_init(&rng, seed);
		while (m.count < ENDS) {
			const uint32_t owner = random_owner(&rng, seed);
			const uint32_t count =
				1 + (uint32_t)rng_below(&rng, (ENDS - m.count) / 3 + 1);
			const struct id array =
				submit_as(w, owner, (struct job_spec){.array = array_of(count)});

			for (uint32_t i = 1; i <= count; i++)
				end_and_check(w, &m, job_array_element_id(array, i), owner,
					      seed % 2 == 0);
			maybe_restart(w, &rng);
		}
		world_close(w);
	}
}

/* Returns the first element. */
static struct id fail_array(struct world *w, uint32_t owner, struct job_spec spec)
{
	const struct id array = submit_as(w, owner, spec);

	for (uint32_t i = 1; i <= spec.array.last; i++)
		end_job(w, 0, job_array_element_id(array, i), 1);
	world_pass(w, 1000);
	return job_array_element_id(array, 1);
}

static void large_elements_displace_only_their_owners(void **state)
{
	struct world *w = open_world((struct director_config){.state_max = 1 << 20});
	AUTO_BUFFER command = BUFFER_INIT(JOB_TEXT_MAX);
	char word[8000] = {0};

	(void)state;
	memset(word, 'x', sizeof(word) - 1);
	assert_int_equal(string_array_encode((const char *[]){"true", word}, 2, &command), OK);
	struct job_spec spec = {.command = buffer_bytes(&command), .array = array_of(2)};
	const struct id of_few = fail_array(w, 0, spec);

	spec.array = array_of(60);
	assert_false(has_record(w, fail_array(w, 1, spec)));
	assert_true(has_record(w, of_few));
	world_close(w);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(the_owner_with_the_most_jobs_loses_their_oldest),
		cmocka_unit_test(the_owner_with_the_most_elements_loses_their_oldest),
		cmocka_unit_test(large_elements_displace_only_their_owners),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
