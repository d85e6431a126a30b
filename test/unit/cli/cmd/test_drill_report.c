#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <string.h>

#include <cmocka.h>

#include "cli/cmd/drill_report.h"
#include "core/base/must.h"
#include "core/proto/listing.h"

struct line {
	const char *id, *state;
	uint64_t attempt;
	int code; /* -1: none */
};

static struct buffer sheet_of(const struct line *lines, size_t count)
{
	static const char *const names[] = {"ID",   "NAME",     "STATE", "ATTEMPT",
					    "CODE", "+UNKNOWN", NULL};
	struct listing_builder s;
	struct buffer b;

	listing_init(&s, names, 64u << 10);
	for (size_t i = 0; i < count; i++) {
		listing_text(&s, lines[i].id);
		listing_text(&s, "");
		listing_text(&s, lines[i].state);
		listing_u64(&s, lines[i].attempt);
		if (lines[i].code < 0)
			listing_nil(&s);
		else
			listing_u64(&s, (uint64_t)lines[i].code);
		listing_bool(&s, strstr(lines[i].state, "(unknown)") != NULL);
	}
	buffer_init(&b, 64u << 10);
	must(listing_encode(&s, &b) == OK);
	listing_fini(&s);
	return b;
}

/* What the later listing had no room for. */
static struct buffer elsewhere;

static struct bytes look(void *with, const char *id)
{
	(void)with;
	assert_string_equal(id, "a");
	return buffer_bytes(&elsewhere);
}

static struct drill_report tally(const struct line *before, size_t n, const struct line *after,
				 size_t m)
{
	struct buffer was = sheet_of(before, n), is = sheet_of(after, m);
	struct drill_report t =
		drill_report_build(buffer_bytes(&was), buffer_bytes(&is), look, NULL);

	buffer_fini(&was);
	buffer_fini(&is);
	return t;
}

static const struct line one[] = {{"a", "executing", 1, -1}};

static void what_is_no_listing_counts_nothing(void **state)
{
	struct drill_report t = drill_report_build(BYTES("\xff"), BYTES(""), look, NULL);

	(void)state;
	assert_int_equal(t.survived + t.lost + t.restarted + t.unknown, 0);
}

static void one_that_nobody_knows_any_more_is_lost(void **state)
{
	(void)state;
	assert_int_equal(tally(one, 1, NULL, 0).lost, 1);
}

static void one_that_a_full_listing_leaves_out_is_asked_for(void **state)
{
	(void)state;
	elsewhere = sheet_of(one, 1);
	struct drill_report t = tally(one, 1, NULL, 0);
	buffer_fini(&elsewhere);
	assert_int_equal(t.lost, 0);
	assert_int_equal(t.survived, 1);
}

static void one_that_was_given_up_is_lost_and_one_that_failed_by_itself_is_not(void **state)
{
	const struct line given_up[] = {{"a", "failed", 1, -1}}, failed[] = {{"a", "failed", 1, 3}};

	(void)state;
	assert_int_equal(tally(one, 1, given_up, 1).lost, 1);
	assert_int_equal(tally(one, 1, failed, 1).lost, 0);
	assert_int_equal(tally(one, 1, failed, 1).survived, 1);
}

static void one_that_begins_again_counts_twice(void **state)
{
	const struct line again[] = {{"a", "executing", 2, -1}},
			  queued[] = {{"a", "queued", 0, -1}},
			  first[] = {{"a", "executing", 1, -1}};

	(void)state;
	assert_int_equal(tally(one, 1, again, 1).restarted, 1);
	assert_int_equal(tally(one, 1, queued, 1).restarted, 1); /* it ran, and waits anew */
	assert_int_equal(tally(queued, 1, first, 1).restarted, 0);
}

static void one_whose_worker_is_not_back_is_not_yet_known(void **state)
{
	const struct line unknown[] = {{"a", "executing (unknown)", 1, -1}};

	(void)state;
	assert_int_equal(tally(one, 1, unknown, 1).unknown, 1);
	assert_int_equal(tally(unknown, 1, one, 1).survived, 1);
}

static void each_is_counted_once_whatever_the_order(void **state)
{
	const struct line before[] = {{"a", "executing", 1, -1},
				      {"b", "executing", 2, -1},
				      {"c", "queued", 0, -1},
				      {"d", "executing", 1, -1}},
			  after[] = {{"x", "executing", 1, -1},
				     {"d", "done", 1, 0},
				     {"c", "executing", 1, -1},
				     {"b", "executing", 2, -1},
				     {"a", "executing", 1, -1}};
	struct drill_report t = tally(before, 4, after, 5);

	(void)state;
	assert_int_equal(t.survived, 3);
	assert_int_equal(t.lost + t.restarted + t.unknown, 0);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(what_is_no_listing_counts_nothing),
		cmocka_unit_test(one_that_nobody_knows_any_more_is_lost),
		cmocka_unit_test(one_that_a_full_listing_leaves_out_is_asked_for),
		cmocka_unit_test(
			one_that_was_given_up_is_lost_and_one_that_failed_by_itself_is_not),
		cmocka_unit_test(one_that_begins_again_counts_twice),
		cmocka_unit_test(one_whose_worker_is_not_back_is_not_yet_known),
		cmocka_unit_test(each_is_counted_once_whatever_the_order),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
