#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <string.h>

#include <cmocka.h>

#include "core/base/must.h"
#include "sched/worker/spool.h"

static const uint8_t boot[16] = {1};
static const uint8_t later_boot[16] = {2};
static const struct attempt first = {.job = {{0xab}}, .step = 2, .number = 3};
static const char *const first_name = "ab000000-0000-0000-0000-000000000000.2.3";

/* A disk with one attempt in it, or less. */
struct shelf {
	struct buffer order, status, epoch;
	const char *name;
};

static enum err read(void *with, const char *file, struct buffer *out)
{
	struct shelf *s = with;
	struct buffer *from = strcmp(file, SPOOL_EPOCH_FILE) == 0 ? &s->epoch
			      : strstr(file, "/order") != NULL    ? &s->order
			      : strstr(file, "/status") != NULL   ? &s->status
								  : NULL;

	return from == NULL || from->len == 0 ? ERR_NOT_FOUND
					      : buffer_append(out, buffer_bytes(from));
}

static enum err list(void *with, const char *directory, void (*each)(void *with, const char *name),
		     void *to)
{
	struct shelf *s = with;

	must(strcmp(directory, "spool") == 0);
	if (s->name == NULL)
		return ERR_NOT_FOUND;
	each(to, "epoch");
	each(to, s->name);
	return OK;
}

static void order_bytes(struct buffer *out)
{
	struct assignment o = {.fence = {.store = {{5}}, .epoch = {1, 4}},
			       .attempt = first,
			       .command = BYTES("\x91\xa1x"),
			       .env = BYTES("\x90")};

	must(assignment_encode(&o, out) == OK);
}

static int set_up(void **state)
{
	static struct shelf s;
	struct spool_entry one = {.attempt = first, .accepted_us = 55};

	buffer_init(&s.order, 4096);
	buffer_init(&s.status, 4096);
	buffer_init(&s.epoch, 4096);
	buffer_init(&one.assignment, 4096);
	order_bytes(&one.assignment);
	must(spool_assignment_encode(&one, boot, &s.order) == OK);
	buffer_fini(&one.assignment);
	s.name = first_name;
	*state = &s;
	return 0;
}

static int tear_down(void **state)
{
	struct shelf *s = *state;

	buffer_fini(&s->order);
	buffer_fini(&s->status);
	buffer_fini(&s->epoch);
	return 0;
}

static enum err open_spool(struct spool *s, struct shelf *shelf, const uint8_t machine_boot[16],
			   char why[200])
{
	struct disk_reader disk = {.self = shelf, .read = read, .list = list};

	spool_init(s);
	return spool_load(s, &disk, machine_boot, why);
}

static void only_the_names_we_print_are_read(void **state)
{
	static const char *const bad[] = {"",
					  "epoch",
					  "ab000000-0000-0000-0000-000000000000",
					  "ab000000-0000-0000-0000-000000000000.2.0",
					  "ab000000-0000-0000-0000-000000000000.02.3",
					  "ab000000-0000-0000-0000-000000000000.2.3x",
					  "ab000000-0000-0000-0000-000000000000.-2.3",
					  "AB000000-0000-0000-0000-000000000000.2.3"};
	struct attempt a;

	(void)state;
	for (size_t i = 0; i < sizeof(bad) / sizeof(bad[0]); i++)
		assert_int_not_equal(spool_parse_name(bad[i], &a), OK);
	assert_int_equal(spool_parse_name(first_name, &a), OK);
	assert_true(attempt_equal(a, first));
	assert_string_equal(spool_path(first, "out").s,
			    "spool/ab000000-0000-0000-0000-000000000000.2.3/out");
}

static void an_order_of_a_later_version_is_a_sentence_and_not_forgotten(void **state)
{
	struct shelf *shelf = *state;
	struct spool s;
	char why[200] = "";

	shelf->order.data[1]++;
	assert_int_equal(open_spool(&s, shelf, boot, why), ERR_VERSION);
	assert_non_null(strstr(why, "cannot read spool/"));
	assert_non_null(strstr(why, "/order: "));
	spool_fini(&s);
}

static void of_what_the_power_tore_only_the_keeper_can_know(void **state)
{
	struct shelf *shelf = *state;
	struct spool s;
	char why[200] = "";

	while (shelf->order.len-- > 1) {
		assert_int_equal(open_spool(&s, shelf, boot, why), OK);
		assert_int_equal(s.entries[0]->state, SPOOL_ACCEPTED);
		assert_false(spool_entry_is_unstarted(s.entries[0]));
		assert_int_equal(s.entries[0]->accepted_us, 0);
		spool_fini(&s);
	}
}

static void every_prefix_of_a_status_is_refused(void **state)
{
	struct shelf *shelf = *state;
	struct spool_entry one = {.attempt = first, .state = SPOOL_ENDED, .reason = "timeout"}, got;

	assert_int_equal(spool_status_encode(&one, &shelf->status), OK);
	memset(&got, 0, sizeof(got));
	buffer_init(&got.out_tail, OUTPUT_TAIL_MAX);
	buffer_init(&got.err_tail, OUTPUT_TAIL_MAX);
	for (size_t len = 0; len < shelf->status.len; len++)
		assert_int_not_equal(spool_status_decode(bytes_of(shelf->status.data, len), &got),
				     OK);
	assert_int_equal(spool_status_decode(buffer_bytes(&shelf->status), &got), OK);
	assert_string_equal(got.reason, "timeout");
}

static void an_order_without_a_status_is_taken_until_the_keeper_speaks(void **state)
{
	struct spool s;
	char why[200];

	assert_int_equal(open_spool(&s, *state, boot, why), OK);
	assert_int_equal(s.count, 1);
	assert_int_equal(s.entries[0]->state, SPOOL_ACCEPTED);
	assert_int_equal(s.entries[0]->accepted_us, 55);
	assert_false(spool_entry_is_unstarted(s.entries[0]));
	spool_fini(&s);
}

static void noop_survives_an_agent_restart(void **state)
{
	struct shelf *files = *state;
	struct spool_entry entry = {.attempt = first};
	struct assignment assignment = {.fence = {.store = {{5}}, .epoch = {1, 4}},
					.attempt = first,
					.noop = true,
					.command = BYTES("\x91\xa1x"),
					.env = BYTES("\x90")};
	struct spool spool;
	char error[200];

	buffer_init(&entry.assignment, 4096);
	buffer_clear(&files->order);
	assert_int_equal(assignment_encode(&assignment, &entry.assignment), OK);
	assert_int_equal(spool_assignment_encode(&entry, boot, &files->order), OK);
	buffer_fini(&entry.assignment);
	assert_int_equal(open_spool(&spool, files, boot, error), OK);
	assert_true(spool.entries[0]->noop);
	spool_fini(&spool);
}

static void on_another_boot_of_the_machine_it_is_lost(void **state)
{
	struct spool s;
	char why[200];

	assert_int_equal(open_spool(&s, *state, later_boot, why), OK);
	assert_int_equal(s.entries[0]->state, SPOOL_LOST);
	spool_fini(&s);
}

static void a_status_says_ended_or_kept_on_any_boot(void **state)
{
	struct shelf *shelf = *state;
	struct spool_entry one = {.attempt = first, .state = SPOOL_ENDED, .code = 7, .out_size = 9};
	struct spool s;
	char why[200];

	buffer_init(&one.out_tail, 64);
	assert_int_equal(buffer_append(&one.out_tail, BYTES("tail")), OK);
	assert_int_equal(spool_status_encode(&one, &shelf->status), OK);
	assert_int_equal(open_spool(&s, shelf, later_boot, why), OK);
	assert_int_equal(s.entries[0]->state, SPOOL_ENDED);
	assert_int_equal(s.entries[0]->code, 7);
	assert_true(bytes_equal(buffer_bytes(&s.entries[0]->out_tail), BYTES("tail")));
	spool_fini(&s);

	one.state = SPOOL_ACKED;
	buffer_clear(&shelf->status);
	assert_int_equal(spool_status_encode(&one, &shelf->status), OK);
	assert_int_equal(open_spool(&s, shelf, boot, why), OK);
	assert_int_equal(s.entries[0]->state, SPOOL_ACKED);
	spool_fini(&s);
	buffer_fini(&one.out_tail);
}

static void the_epoch_comes_back_and_its_absence_is_none(void **state)
{
	struct shelf *shelf = *state;
	struct fence f = {.store = {{5}}, .epoch = {2, 9}};
	struct spool s;
	char why[200];

	assert_int_equal(open_spool(&s, shelf, boot, why), OK);
	assert_true(id_is_none(s.highest_fence.store));
	spool_fini(&s);
	assert_int_equal(spool_epoch_encode(&f, &shelf->epoch), OK);
	assert_int_equal(open_spool(&s, shelf, boot, why), OK);
	assert_int_equal(epoch_cmp(s.highest_fence.epoch, f.epoch), 0);
	assert_true(id_equal(s.highest_fence.store, f.store));
	spool_fini(&s);
}

static void a_torn_epoch_is_none_and_counted(void **state)
{
	struct shelf *shelf = *state;
	struct fence f = {.store = {{5}}, .epoch = {2, 9}};
	struct spool s;
	char why[200];

	assert_int_equal(spool_epoch_encode(&f, &shelf->epoch), OK);
	while (shelf->epoch.len-- > 1) {
		assert_int_equal(open_spool(&s, shelf, boot, why), OK);
		assert_true(id_is_none(s.highest_fence.store));
		assert_int_equal(s.torn_files, 1);
		spool_fini(&s);
	}
}

static void an_epoch_may_stand_before_the_rest_of_a_longer_one(void **state)
{
	struct shelf *shelf = *state;
	struct fence f = {.store = {{5}}, .epoch = {2, 9}};
	struct spool s;
	char why[200];

	assert_int_equal(spool_epoch_encode(&f, &shelf->epoch), OK);
	assert_int_equal(buffer_append(&shelf->epoch, BYTES("\x01")), OK);
	assert_int_equal(open_spool(&s, shelf, boot, why), OK);
	assert_int_equal(s.highest_fence.epoch.term, 9);
	assert_int_equal(s.torn_files, 0);
	spool_fini(&s);
}

static struct spool_entry *ended(struct spool *s, uint32_t step, uint64_t wall_us, uint64_t bytes)
{
	struct spool_entry *one =
		spool_add(s, (struct attempt){.job = {{1}}, .step = step, .number = 1});

	one->state = SPOOL_ACKED;
	one->ended_wall_us = wall_us;
	one->out_size = step;
	one->disk_bytes = bytes;
	return one;
}

static void beyond_a_number_only_the_output_of_the_oldest_remains(void **state)
{
	const struct attempt second = {.job = {{1}}, .step = 1, .number = 1};
	struct attempt gone;
	struct spool s;

	(void)state;
	spool_init(&s);
	ended(&s, 0, 1, 0)->state = SPOOL_ENDED; /* not yet told: it stays as it is */
	for (uint32_t i = 1; i <= SPOOL_FINISHED_MAX; i++)
		ended(&s, i, i, 1);
	assert_false(spool_evict_next(&s, 0, 0, UINT64_MAX, &gone));
	assert_int_equal(s.evictable.count, 0);
	ended(&s, SPOOL_FINISHED_MAX + 1, SPOOL_FINISHED_MAX + 1, 1)->state = SPOOL_LOST;
	assert_false(spool_evict_next(&s, 0, 0, UINT64_MAX, &gone));
	assert_int_equal(s.count, SPOOL_FINISHED_MAX + 1);
	assert_null(spool_find(&s, second));
	assert_int_equal(evictable_outputs_find(&s.evictable, second)->size[STREAM_OUT], 1);
	spool_fini(&s);
}

static void of_who_wrote_nothing_nothing_remains(void **state)
{
	struct attempt gone;
	struct spool s;

	(void)state;
	spool_init(&s);
	for (uint32_t i = 0; i <= SPOOL_FINISHED_MAX; i++) /* the first wrote nothing */
		ended(&s, i, i + 1, 1);
	assert_true(spool_evict_next(&s, 0, 0, UINT64_MAX, &gone));
	assert_int_equal(gone.step, 0);
	assert_false(spool_evict_next(&s, 0, 0, UINT64_MAX, &gone));
	assert_int_equal(s.evictable.count, 0);
	spool_fini(&s);
}

static void successes_are_evicted_before_failures_and_results(void **state)
{
	struct attempt gone;
	struct spool s;

	(void)state;
	spool_init(&s);
	ended(&s, 1, 1, 1)->code = 1;
	const struct attempt with_results = ended(&s, 2, 2, 2 * SPOOL_DIRECTORY_OVERHEAD)->attempt;

	for (uint32_t i = 3; i <= SPOOL_FINISHED_MAX + RETAINED_OUTPUTS_MAX + 1; i++) {
		assert_false(spool_evict_next(&s, 0, 0, UINT64_MAX, &gone));
		ended(&s, i, i, 1)->out_size = OUTPUT_TAIL_MAX;
	}
	assert_true(spool_evict_next(&s, 0, 0, UINT64_MAX, &gone)); /* by number */
	assert_int_equal(gone.step, 3);
	assert_true(spool_evict_next(&s, 0, 1, UINT64_MAX, &gone)); /* by size */
	assert_int_equal(gone.step, 4);
	assert_true(spool_evict_next(&s, 2, 0, UINT64_MAX, &gone)); /* by age */
	assert_int_equal(gone.step, 1);
	assert_non_null(spool_find_retained(&s, with_results));
	spool_fini(&s);
}

static void who_rests_is_known_and_can_be_woken(void **state)
{
	const struct attempt oldest = {.job = {{1}}, .step = 1, .number = 1};
	struct spool s;

	(void)state;
	spool_init(&s);
	ended(&s, 1, 10, 5);
	ended(&s, 2, 20, 6)->state = SPOOL_ENDED;
	ended(&s, 3, 30, 7);
	spool_park_idle(&s);
	assert_int_equal(s.idle_count, 2);
	assert_int_equal(s.entries[2]->attempt.step, 2);
	struct spool_entry *one = spool_find(&s, oldest);
	spool_unpark(&s, one);
	assert_int_equal(s.idle_count, 1);
	assert_ptr_equal(s.entries[1], one);
	assert_int_equal(spool_retained_bytes(&s), 12);
	spool_park_idle(&s);
	spool_remove(&s, one);
	assert_int_equal(s.idle_count, 1);
	assert_int_equal(spool_retained_bytes(&s), 7);
	spool_fini(&s);
}

static void the_oldest_output_goes_when_there_is_too_much(void **state)
{
	struct attempt gone;
	struct spool s;

	(void)state;
	spool_init(&s);
	ended(&s, 1, 10, 500);
	ended(&s, 2, 20, 500);
	assert_false(spool_evict_next(&s, 0, 1000, UINT64_MAX, &gone));
	ended(&s, 3, 30, 500);
	assert_true(spool_evict_next(&s, 0, 1000, UINT64_MAX, &gone));
	assert_int_equal(gone.step, 1);
	assert_false(spool_evict_next(&s, 0, 1000, UINT64_MAX, &gone));
	assert_int_equal(spool_retained_bytes(&s), 1000);
	spool_fini(&s);
}

static void what_is_not_written_yet_does_not_go(void **state)
{
	struct attempt gone;
	struct spool s;

	(void)state;
	spool_init(&s);
	ended(&s, 1, 10, 500)->write_token = 5;   /* its status is on its way */
	ended(&s, 2, 0, 500)->state = SPOOL_LOST; /* and nobody knows since when this is over */
	assert_false(spool_evict_next(&s, 100, 1, UINT64_MAX, &gone));
	spool_fini(&s);
}

static void output_goes_when_it_is_too_old(void **state)
{
	struct attempt gone;
	struct spool s;

	(void)state;
	spool_init(&s);
	ended(&s, 1, 10, 0);
	ended(&s, 2, 20, 0);
	assert_false(spool_evict_next(&s, 10, 0, UINT64_MAX, &gone));
	assert_true(spool_evict_next(&s, 20, 0, UINT64_MAX, &gone));
	assert_int_equal(gone.step, 1);
	assert_false(spool_evict_next(&s, 20, 0, UINT64_MAX, &gone));
	spool_fini(&s);
}

#define WITH_SHELF(test) cmocka_unit_test_setup_teardown(test, set_up, tear_down)

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test_setup_teardown(noop_survives_an_agent_restart, set_up, tear_down),
		cmocka_unit_test(only_the_names_we_print_are_read),
		WITH_SHELF(an_order_of_a_later_version_is_a_sentence_and_not_forgotten),
		WITH_SHELF(of_what_the_power_tore_only_the_keeper_can_know),
		WITH_SHELF(every_prefix_of_a_status_is_refused),
		WITH_SHELF(an_order_without_a_status_is_taken_until_the_keeper_speaks),
		WITH_SHELF(on_another_boot_of_the_machine_it_is_lost),
		WITH_SHELF(a_status_says_ended_or_kept_on_any_boot),
		WITH_SHELF(the_epoch_comes_back_and_its_absence_is_none),
		WITH_SHELF(a_torn_epoch_is_none_and_counted),
		WITH_SHELF(an_epoch_may_stand_before_the_rest_of_a_longer_one),
		cmocka_unit_test(beyond_a_number_only_the_output_of_the_oldest_remains),
		cmocka_unit_test(of_who_wrote_nothing_nothing_remains),
		cmocka_unit_test(successes_are_evicted_before_failures_and_results),
		cmocka_unit_test(who_rests_is_known_and_can_be_woken),
		cmocka_unit_test(the_oldest_output_goes_when_there_is_too_much),
		cmocka_unit_test(what_is_not_written_yet_does_not_go),
		cmocka_unit_test(output_goes_when_it_is_too_old),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
