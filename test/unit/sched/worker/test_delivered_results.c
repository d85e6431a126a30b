/* Delivered results do not count towards the quota while the disk has room. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "sched/worker/unfetched.h"

#define END       5000u
#define SPOOL_MAX UINT64_C(1000000)
#define NO_LIMIT  UINT64_C(0)
#define PLENTY    (UINT64_C(1) << 40)

enum owner { ALICE = 1, BOB };

struct fixture {
	struct spool spool;
	struct outbox *outbox;
	uint32_t count;
};

static int set_up(void **state)
{
	static struct fixture f;

	f = (struct fixture){.outbox = outbox_open()};
	spool_init(&f.spool);
	*state = &f;
	return 0;
}

static int tear_down(void **state)
{
	struct fixture *f = *state;

	spool_fini(&f->spool);
	outbox_close(f->outbox);
	return 0;
}

static struct attempt add(struct fixture *f, uint64_t bytes, struct stored_result result)
{
	const struct attempt attempt = {.job = {{1}}, .number = ++f->count};

	result.end = END;
	result.state = RESULT_PROMISED;
	promised_outputs_add(
		&f->spool.promised,
		&(struct retained_output){.attempt = attempt, .bytes = bytes, .results = result});
	return attempt;
}

static void deliver(struct fixture *f, enum owner owner, uint64_t bytes)
{
	promised_mark_delivered(&f->spool, add(f, bytes, (struct stored_result){.owner = owner}),
				f->outbox);
}

static void measure_disk(struct fixture *f, uint64_t free_bytes)
{
	promised_exempt_delivered(&f->spool, free_bytes, SPOOL_MAX, f->outbox);
}

static void read_range(struct fixture *f, struct attempt attempt, enum results_use use,
		       uint64_t offset, size_t len)
{
	const struct output_request request = {
		.attempt = attempt, .offset = {offset}, .use = use, .keeps_promise = 1};

	promised_handle_read(&f->spool, &request, len, f->outbox);
}

static const char *who_waits(const struct fixture *f, uint64_t spool_max)
{
	const struct result_room room = promised_room(&f->spool, spool_max);

	if (room.is_full)
		return "everybody";
	return result_room_blocks_jobs(room) ? "one owner" : "nobody";
}

static void only_a_download_of_the_end_delivers(void **state)
{
	struct fixture *f = *state;
	const struct attempt attempt = add(f, SPOOL_MAX, (struct stored_result){.owner = ALICE});
	struct attempt evicted;

	read_range(f, attempt, RESULTS_FETCH, 0, END - 1);
	read_range(f, attempt, RESULTS_FETCH, END + 1024, 16);
	read_range(f, attempt, RESULTS_COPY, 0, END);
	measure_disk(f, PLENTY);
	assert_string_equal(who_waits(f, SPOOL_MAX), "everybody");
	read_range(f, attempt, RESULTS_FETCH, 0, END);
	measure_disk(f, PLENTY);
	assert_string_equal(who_waits(f, SPOOL_MAX), "nobody");
	assert_int_equal(promised_state(&f->spool, attempt), RESULT_PROMISED);
	assert_false(spool_evict_next(&f->spool, 0, 1, UINT64_MAX, &evicted));
}

static void exempt_result_stays_so_as_an_input(void **state)
{
	struct fixture *f = *state;

	add(f, 5 * SPOOL_MAX,
	    (struct stored_result){.owner = ALICE, .delivery = DELIVERY_EXEMPT, .is_input = true});
	assert_string_equal(who_waits(f, SPOOL_MAX), "nobody");
}

static void exempt_results_never_exceed_the_free_space(void **state)
{
	struct fixture *f = *state;

	deliver(f, ALICE, 5 * SPOOL_MAX);
	deliver(f, ALICE, SPOOL_MAX * 8 / 10);
	measure_disk(f, 5 * SPOOL_MAX);
	assert_string_equal(who_waits(f, SPOOL_MAX), "one owner");
	assert_int_equal(promised_room(&f->spool, SPOOL_MAX).exempt.bytes, 5 * SPOOL_MAX);
	measure_disk(f, 6 * SPOOL_MAX);
	assert_string_equal(who_waits(f, SPOOL_MAX), "nobody");
}

static void exemption_needs_room_for_a_full_spool(void **state)
{
	struct fixture *f = *state;

	deliver(f, ALICE, SPOOL_MAX * 8 / 10);
	measure_disk(f, SPOOL_MAX - 1);
	assert_string_equal(who_waits(f, SPOOL_MAX), "one owner");
	measure_disk(f, SPOOL_MAX);
	assert_string_equal(who_waits(f, SPOOL_MAX), "nobody");
}

static void small_results_leave_inodes(void **state)
{
	struct fixture *f = *state;

	while (f->count < PROMISED_PER_OWNER_MAX + 100)
		deliver(f, ALICE, 1);
	measure_disk(f, 100 * (128 << 10));
	assert_string_equal(who_waits(f, NO_LIMIT), "one owner");
	measure_disk(f, 101 * (128 << 10));
	assert_string_equal(who_waits(f, NO_LIMIT), "nobody");
}

static void short_disk_leaves_the_whole_quota(void **state)
{
	struct fixture *f = *state;

	deliver(f, ALICE, 5 * SPOOL_MAX);
	deliver(f, BOB, 5 * SPOOL_MAX);
	measure_disk(f, PLENTY);
	deliver(f, BOB, SPOOL_MAX / 2);
	measure_disk(f, 1);
	assert_string_equal(who_waits(f, SPOOL_MAX), "nobody");
	deliver(f, ALICE, SPOOL_MAX / 2);
	measure_disk(f, 1);
	assert_string_equal(who_waits(f, SPOOL_MAX), "everybody");
}

static void number_of_exempt_results_has_its_own_limit(void **state)
{
	struct fixture *f = *state;

	while (f->count < SPOOL_EXEMPT_MAX - 1)
		add(f, 1, (struct stored_result){.owner = ALICE, .delivery = DELIVERY_EXEMPT});
	while (f->count < SPOOL_EXEMPT_MAX + PROMISED_PER_OWNER_MAX - 1)
		deliver(f, ALICE, 1);
	measure_disk(f, PLENTY);
	assert_string_equal(who_waits(f, NO_LIMIT), "nobody");
	deliver(f, ALICE, 1);
	measure_disk(f, PLENTY);
	assert_string_equal(who_waits(f, NO_LIMIT), "one owner");
}

static uint32_t count_visited_for_each_job(const struct fixture *f)
{
	uint32_t count = 0;

	for (struct promised_cursor held = {.skips_dormant = true};
	     promised_next(&f->spool, &held);)
		count++;
	return count;
}

static void exempt_results_are_not_visited_until_they_change(void **state)
{
	struct fixture *f = *state;
	const struct output_request by_old_client = {.attempt = {.job = {{1}}, .number = 2},
						     .use = RESULTS_FETCH};

	add(f, 10, (struct stored_result){.owner = BOB});
	for (int i = 0; i < 3; i++)
		deliver(f, ALICE, 100);
	measure_disk(f, PLENTY);
	assert_int_equal(count_visited_for_each_job(f), 1);
	promised_handle_read(&f->spool, &by_old_client, END, f->outbox);
	assert_int_equal(count_visited_for_each_job(f), 2);
	assert_int_equal(promised_usage(&f->spool).count, 4);
	assert_int_equal(promised_usage(&f->spool).bytes, 310);
}

static void deleted_result_leaves_its_room_to_another(void **state)
{
	struct fixture *f = *state;
	const struct attempt first =
		add(f, 5 * SPOOL_MAX,
		    (struct stored_result){.owner = ALICE, .delivery = DELIVERY_EXEMPT});

	deliver(f, ALICE, SPOOL_MAX);
	measure_disk(f, 5 * SPOOL_MAX);
	assert_string_equal(who_waits(f, SPOOL_MAX), "everybody");
	promised_set_state(&f->spool, first, RESULT_NONE, f->outbox);
	measure_disk(f, 5 * SPOOL_MAX);
	assert_string_equal(who_waits(f, SPOOL_MAX), "nobody");
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, set_up, tear_down)

int main(void)
{
	const struct CMUnitTest tests[] = {TEST(only_a_download_of_the_end_delivers),
					   TEST(exempt_result_stays_so_as_an_input),
					   TEST(exempt_results_never_exceed_the_free_space),
					   TEST(exemption_needs_room_for_a_full_spool),
					   TEST(exempt_results_are_not_visited_until_they_change),
					   TEST(deleted_result_leaves_its_room_to_another),
					   TEST(small_results_leave_inodes),
					   TEST(short_disk_leaves_the_whole_quota),
					   TEST(number_of_exempt_results_has_its_own_limit)};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
