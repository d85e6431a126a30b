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
	promised_set_disk_room(&f.spool, DISK_ROOM_ENOUGH);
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
	retained_outputs_add(
		&f->spool.promised,
		&(struct retained_output){.attempt = attempt, .bytes = bytes, .results = result});
	return attempt;
}

static void add_delivered_up_to(struct fixture *f, uint32_t count)
{
	while (f->count < count)
		add(f, 1, (struct stored_result){.owner = ALICE, .was_delivered = true});
}

static void read_range(struct fixture *f, struct attempt attempt, enum results_use use,
		       uint64_t offset, size_t len)
{
	const struct output_request request = {
		.attempt = attempt, .offset = {offset}, .use = use, .keeps_promise = 1};

	promised_handle_read(&f->spool, &request, len, 1, f->outbox);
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
	assert_string_equal(who_waits(f, SPOOL_MAX), "everybody");
	read_range(f, attempt, RESULTS_FETCH, 0, END);
	assert_string_equal(who_waits(f, SPOOL_MAX), "nobody");
	assert_int_equal(promised_state(&f->spool, attempt), RESULT_PROMISED);
	assert_false(spool_evict_next(&f->spool, 0, 1, UINT64_MAX, &evicted));
}

static void input_of_a_waiting_dependent_counts(void **state)
{
	struct fixture *f = *state;

	add(f, SPOOL_MAX * 8 / 10,
	    (struct stored_result){.owner = ALICE, .was_delivered = true, .is_input = true});
	assert_string_equal(who_waits(f, SPOOL_MAX), "one owner");
	assert_true(promised_room(&f->spool, SPOOL_MAX).admits_dependents);
}

static void short_disk_leaves_other_owners_their_room(void **state)
{
	struct fixture *f = *state;

	add(f, 5 * SPOOL_MAX, (struct stored_result){.owner = ALICE, .was_delivered = true});
	promised_set_disk_room(&f->spool, DISK_ROOM_SHORT);
	assert_string_equal(who_waits(f, SPOOL_MAX), "one owner");
	add(f, SPOOL_MAX / 10, (struct stored_result){.owner = BOB});
	assert_string_equal(who_waits(f, SPOOL_MAX), "one owner");
	add(f, SPOOL_MAX / 10, (struct stored_result){.owner = BOB});
	assert_string_equal(who_waits(f, SPOOL_MAX), "everybody");
}

static void number_of_delivered_results_has_its_own_limit(void **state)
{
	struct fixture *f = *state;

	add_delivered_up_to(f, SPOOL_DELIVERED_MAX - 1);
	assert_string_equal(who_waits(f, NO_LIMIT), "nobody");
	add_delivered_up_to(f, SPOOL_DELIVERED_MAX);
	assert_string_equal(who_waits(f, NO_LIMIT), "one owner");
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, set_up, tear_down)

int main(void)
{
	const struct CMUnitTest tests[] = {TEST(only_a_download_of_the_end_delivers),
					   TEST(input_of_a_waiting_dependent_counts),
					   TEST(short_disk_leaves_other_owners_their_room),
					   TEST(number_of_delivered_results_has_its_own_limit)};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
