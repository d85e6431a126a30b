/* Digits alone name the one job that they can mean, or are refused: the rule of job_lookup.h, on
 * random histories. */
#include "core/base/text.h"
#include "sched/director/control/context.h"
#include "sched/director/control/jobs/admission.h"
#include "sched/shared/job/records/state_key.h"
#include "test/unit/sched/director_plan.h"

enum { SEEDS = 6, SUBMISSIONS = 70, ELEMENTS = 2, NUMBERS_MAX = SUBMISSIONS * (1 + ELEMENTS) };
enum { SHORT_ID = 8 };

/* Every job that has had a number, at that index. */
struct history {
	struct world *world;
	struct id ids[NUMBERS_MAX + 1];
	struct id arrays[NUMBERS_MAX + 1]; /* of the elements */
	uint32_t last;
};

enum outcome { BY_NUMBER, BY_PREFIX, AMBIGUOUS, NUMBER_GONE, OTHER_REFUSAL, OUTCOME_COUNT };

static bool has_record(const struct history *h, struct id id)
{
	struct bytes record;

	return state_find(h->world->kv, state_key_job(id), &record);
}

static void add_job(struct history *h, struct job_array range)
{
	const struct submit_request request = {
		.spec = {.command = BYTES("\x91\xa4true"), .array = range}};
	struct buffer body = BUFFER_INIT(FRAME_MAX);
	const enum err err = submit_request_encode(&request, &body);
	const struct id id = submitted_id(h->world, ask(h->world, RPC_SUBMIT, 0, err, &body));

	h->ids[++h->last] = id;
	for (uint32_t index = 1; index <= range.last; index++) {
		h->ids[++h->last] = job_array_element_id(id, index);
		h->arrays[h->last] = id;
	}
}

/* The first job is an array that runs, so that some elements have records. */
static void make_history(struct history *h, uint64_t seed)
{
	const struct job_array array = {.first = 1, .last = ELEMENTS, .step = 1};
	struct rng rng;

	rng_init(&rng, seed);
	*h = (struct history){.world = upgraded()};
	struct director *d = h->world->director[h->world->leader];

	d->config.seed = seed;
	admission_module.start(d);
	world_connect(h->world, 0);
	add_job(h, array);
	const uint32_t submissions = 1 + (uint32_t)((seed - 1) * (SUBMISSIONS - 1) / (SEEDS - 1));

	for (uint32_t i = 1; i < submissions; i++) {
		const uint32_t number = h->last + 1;

		add_job(h, rng_next(&rng) % 8 == 0 ? array : (struct job_array){0});
		if (rng_next(&rng) % 4 != 0)
			assert_int_equal(
				answer_of(h->world, cancel(h->world, h->ids[number]))->code,
				EXIT_OK);
	}
	world_pass(h->world, SECOND);
}

/* Returns id_none, and the error in `reason`, if the director refuses. */
static struct id resolve(struct history *h, const char *text, const char **reason)
{
	struct job_wait_request request = {0};
	struct buffer body = BUFFER_INIT(FRAME_MAX);
	struct job_status status;

	snprintf(request.prefix, sizeof(request.prefix), "%s", text);
	const enum err err = job_wait_request_encode(&request, &body);
	const struct heard_answer *answer =
		answer_of(h->world, ask(h->world, RPC_JOB_WAIT, 0, err, &body));

	assert_true(answer->came);
	*reason = answer->why;
	if (answer->code != EXIT_OK)
		return id_none;
	assert_int_equal(job_status_decode(bytes_of(answer->body, answer->len), &status), OK);
	return status.job;
}

static void expect_job(struct history *h, const char *text, struct id expected)
{
	const char *reason;
	const struct id found = resolve(h, text, &reason);

	if (!id_equal(found, expected))
		fail_msg("%s is %s, not %s: %s", text, id_text(found).s, id_text(expected).s,
			 reason);
}

/* Count the jobs, other than number `except`, whose id starts with `text`. */
static uint32_t count_prefixed(const struct history *h, const char *text, uint32_t except,
			       struct id *lowest)
{
	uint32_t count = 0;

	for (uint32_t number = 1; number <= h->last; number++) {
		const struct id id = h->ids[number];

		if (number == except || !id_is_none(h->arrays[number]) || !has_record(h, id) ||
		    !text_has_prefix(id_text(id).s, text))
			continue;
		if (count++ == 0 || id_cmp(id, *lowest) < 0)
			*lowest = id;
	}
	return count;
}

static enum outcome check_digits(struct history *h, uint32_t number)
{
	const bool was_given = number >= 1 && number <= h->last;
	char text[16], explicit[16];
	struct id other = id_none;
	const char *reason;

	snprintf(text, sizeof(text), "%u", number);
	snprintf(explicit, sizeof(explicit), "n%u", number);
	const uint32_t others = count_prefixed(h, text, number, &other);

	if (was_given && others == 0 && has_record(h, h->ids[number])) {
		expect_job(h, text, h->ids[number]);
		return BY_NUMBER;
	}
	if (!was_given && others == 1) {
		expect_job(h, text, other);
		return BY_PREFIX;
	}
	assert_true(id_is_none(resolve(h, text, &reason)));
	if (!was_given || others == 0)
		return OTHER_REFUSAL;
	const struct id holder = id_is_none(h->arrays[number]) ? h->ids[number] : h->arrays[number];

	assert_non_null(strstr(reason, id_text(other).s));
	if (!has_record(h, holder))
		return NUMBER_GONE;
	assert_non_null(strstr(reason, explicit));
	assert_non_null(memmem(reason, strlen(reason), id_text(holder).s, SHORT_ID));
	return AMBIGUOUS;
}

static void digits_never_name_one_of_two_jobs(void **state)
{
	uint32_t seen[OUTCOME_COUNT] = {0};
	struct history h;

	(void)state;
	for (uint64_t seed = 1; seed <= SEEDS; seed++) {
		make_history(&h, seed);
		for (uint32_t number = 0; number < 1000; number++)
			seen[check_digits(&h, number)]++;
		world_fail_over(h.world);
		for (uint32_t number = 0; number < 100; number++)
			seen[check_digits(&h, number)]++;
		world_close(h.world);
	}
	for (enum outcome outcome = 0; outcome < OUTCOME_COUNT; outcome++)
		assert_int_not_equal(seen[outcome], 0);
}

static void short_ids_and_explicit_numbers_always_resolve(void **state)
{
	uint32_t all_digits = 0, elements = 0;
	char text[JOB_REF_LEN + 1];
	struct history h;

	(void)state;
	for (uint64_t seed = 1; seed <= SEEDS; seed++) {
		make_history(&h, seed);
		for (uint32_t number = 1; number <= h.last; number++) {
			if (!has_record(&h, h.ids[number]))
				continue;
			snprintf(text, sizeof(text), "n%u", number);
			expect_job(&h, text, h.ids[number]);
			snprintf(text, sizeof(text), "%08u", number); /* no id starts like this */
			expect_job(&h, text, h.ids[number]);
			snprintf(text, sizeof(text), "%.8s", id_text(h.ids[number]).s);
			expect_job(&h, text, h.ids[number]);
			all_digits += strspn(text, "0123456789") == SHORT_ID;
			elements += !id_is_none(h.arrays[number]);
		}
		world_close(h.world);
	}
	assert_int_not_equal(all_digits, 0);
	assert_int_not_equal(elements, 0);
}

static void array_of_an_element_follows_the_same_rule(void **state)
{
	uint32_t refused = 0;
	struct history h;
	struct id other;

	(void)state;
	for (uint64_t seed = 1; seed <= SEEDS; seed++) {
		make_history(&h, seed);
		const bool is_ambiguous = count_prefixed(&h, "1", 1, &other) > 0;

		expect_job(&h, "1.2", is_ambiguous ? id_none : h.ids[3]);
		expect_job(&h, "n1.2", h.ids[3]);
		refused += is_ambiguous;
		world_close(h.world);
	}
	assert_in_range(refused, 1, SEEDS - 1);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(digits_never_name_one_of_two_jobs),
		cmocka_unit_test(short_ids_and_explicit_numbers_always_resolve),
		cmocka_unit_test(array_of_an_element_follows_the_same_rule),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
