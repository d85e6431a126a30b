/* Member filters, on a listing with only the columns that released nodes send. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include <stdio.h>
#include <string.h>

#include "sched/shared/api/member_filter.h"

static const char *const columns[] = {"id",    "name",    "roles",    "zone",
				      "state", "+labels", "+version", NULL};
static const char *const members[][6] = {
	{"s1", "scheduler", "a", "alive", "", "0.3.0"},
	{"s2", "scheduler,worker", "b", "suspect", "tier=db", "0.3.0"},
	{"w1", "worker", "a", "alive", "tier=web,disk=ssd", "0.3.0"},
	{"w2", "worker", "", "dead", "tier=web", "0.3.0"},
	{"m1", "member", "b", "left", "tier=webmail", "0.3.0"},
	{"m2", "member", "", "left", "tier=db", "0.3.0+deb1+member"},
};

static void expect_names(const struct member_filter *filter, const char *expected)
{
	struct listing_builder listing;
	struct buffer encoded;
	struct table table;
	char names[64] = "";

	listing_init(&listing, columns, FRAME_MAX);
	for (size_t row = 0; row < sizeof(members) / sizeof(*members); row++) {
		listing_text(&listing, id_text((struct id){{1, (uint8_t)row}}).s);
		for (size_t i = 0; i < 6; i++)
			listing_text(&listing, members[row][i]);
	}
	buffer_init(&encoded, FRAME_MAX);
	assert_int_equal(listing_encode(&listing, &encoded), OK);
	assert_int_equal(table_decode(buffer_bytes(&encoded), &table), OK);
	member_filter_apply(filter, &table);
	for (uint32_t row = 0; row < table.row_count; row++) {
		const struct bytes name = table_get(&table, row, "name").text;

		snprintf(names + strlen(names), sizeof(names) - strlen(names), "%s%.*s",
			 row ? " " : "", (int)name.len, (const char *)name.data);
	}
	assert_string_equal(names, expected);
	table_fini(&table);
	buffer_fini(&encoded);
	listing_fini(&listing);
}

static void expect_selected(const char *selector, const char *expected)
{
	expect_names(&(struct member_filter){.selectors = {selector}, .selector_count = 1},
		     expected);
}

static uint8_t role(const char *name)
{
	return member_filter_bit(member_filter_roles, bytes_str(name));
}

static void empty_filter_selects_all(void **state)
{
	(void)state;
	expect_names(&(struct member_filter){0}, "s1 s2 w1 w2 m1 m2");
}

static void selectors_mean_the_same_as_for_jobs(void **state)
{
	char by_id[64];

	(void)state;
	expect_selected("tier=web", "w1 w2");
	expect_selected("tier!=web", "s1 s2 m1 m2");
	expect_selected("zone=a", "s1 w1");
	expect_selected("role=scheduler", "s1 s2");
	expect_selected("role=member", "m1 m2");
	expect_selected("node=m1", "m1");
	expect_selected("rack=1", "");
	snprintf(by_id, sizeof(by_id), "node=%s", id_text((struct id){{1, 2}}).s);
	expect_selected(by_id, "w1");
}

static void any_role_or_state_is_enough(void **state)
{
	(void)state;
	expect_names(&(struct member_filter){.roles = role("worker")}, "s2 w1 w2");
	expect_names(&(struct member_filter){.roles = role("scheduler") | role("member")},
		     "s1 s2 m1 m2");
	const uint8_t live = member_filter_bit(member_filter_states, BYTES("alive")) |
			     member_filter_bit(member_filter_states, BYTES("suspect"));

	expect_names(&(struct member_filter){.states = live}, "s1 s2 w1");
}

static void all_parts_must_match(void **state)
{
	struct member_filter filter = {.selectors = {"tier!=db", "disk!=ssd"}, .selector_count = 2};

	(void)state;
	expect_names(&filter, "s1 w2 m1");
	filter.roles = role("worker") | role("member");
	expect_names(&filter, "w2 m1");
	filter.states = member_filter_bit(member_filter_states, BYTES("left"));
	expect_names(&filter, "m1");
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(empty_filter_selects_all),
		cmocka_unit_test(selectors_mean_the_same_as_for_jobs),
		cmocka_unit_test(any_role_or_state_is_enough),
		cmocka_unit_test(all_parts_must_match),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
