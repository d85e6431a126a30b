#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include <cmocka.h>

#include "core/proto/identity.h"
#include "gossip/member_log.h"

#define MS UINT64_C(1000)

static struct member_log v;
static struct member_table t;
static struct node_info_cache *cards;
static struct outbox *out;
static struct rng rng;
static struct id self;
static uint64_t now;

static struct node_info some_facts(uint32_t n)
{
	uint8_t seed[32] = {(uint8_t)(n + 1)};
	struct identity me;

	identity_from_seed(&me, seed);
	struct node_info f = {.id = me.id,
			      .boot = 1,
			      .roles = ROLE_WORKER,
			      .addr = addr_v4(10, 0, 0, (uint8_t)n, 8081)};
	memcpy(f.public_key, me.public_key, sizeof(f.public_key));
	snprintf(f.name, sizeof(f.name), "n%u", (unsigned)n);
	return f;
}

static void add(uint32_t n)
{
	struct node_info f = some_facts(n);

	member_table_add(&t, node_info_cache_intern(cards, &f), 0, n == 0, &rng, now);
	if (n > 0)
		member_log_joined(&v, &f, now);
}

static void open_log(uint32_t members_max, uint64_t saved)
{
	member_table_init(&t);
	cards = node_info_cache_open();
	out = outbox_open();
	rng_init(&rng, 1);
	now = 1000 * MS;
	member_log_init(&v, VIEW_ALL, members_max, saved, now);
	add(0);
	self = t.entries[0].info->id;
}

static void close_log(void)
{
	member_log_fini(&v);
	member_table_fini(&t, cards);
	node_info_cache_close(cards);
	outbox_close(out);
}

/* What is logged at `at`, the disk answering at once; NULL: nothing. */
static const char *logged(uint64_t at)
{
	now = at;
	outbox_clear(out);
	if (!member_log_begin_flush(&v, now))
		return NULL;
	while (!member_log_flush(&v, &t, self, now, out))
		;
	assert_int_equal(outbox_count(out), 1);
	return outbox_at(out, 0)->log.text;
}

static void begins(const char *text, const char *with)
{
	assert_non_null(text);
	if (strncmp(text, with, strlen(with)) != 0)
		fail_msg("begins otherwise: %s", text);
}

static void fails(uint32_t n, uint32_t before, uint32_t doubted)
{
	struct node_info f = some_facts(n);
	const struct member_failure failure = {.suspected_ms = 2345,
					       .accuser_count = 3,
					       .size_before = before,
					       .suspect_count = doubted,
					       .window_us = 1000 * MS};

	member_log_failure(&v, &f, &failure, now, out);
}

static void nothing_is_shown_before_the_disk_holds_it(void **state)
{
	(void)state;
	open_log(256, 0);
	assert_true(member_log_begin_flush(&v, now));
	assert_true(member_log_version_to_save(&v) == 1);
	add(1); /* while the disk is busy */
	assert_false(member_log_flush(&v, &t, self, now, out));
	assert_int_equal(outbox_count(out), 0);
	assert_true(member_log_version_to_save(&v) >= 2);
	assert_true(member_log_flush(&v, &t, self, now, out));
	assert_int_equal(outbox_count(out), 1);
	close_log();
}

static void a_storm_of_changes_can_not_keep_a_block_from_being_shown(void **state)
{
	struct node_info f = some_facts(9);
	uint32_t rounds = 0;
	(void)state;

	open_log(256, 0);
	assert_true(member_log_begin_flush(&v, now));
	do {
		for (int i = 0; i < 20; i++)
			member_log_restarted(&v, &f, now);
		assert_true(++rounds < 30);
	} while (!member_log_flush(&v, &t, self, now, out));
	close_log();
}

static void changes_that_come_together_are_shown_together(void **state)
{
	(void)state;
	open_log(256, 0);
	begins(logged(now), "all: started\nMembers {size:1, ver:1} [\n");
	uint64_t began = now;
	add(1);
	assert_null(logged(began + 50 * MS));
	add(2);
	assert_null(logged(began + 99 * MS));
	begins(logged(began + 100 * MS), "all: +2\nMembers {size:3, ver:3} [\n");
	assert_true(member_log_deadline_us(&v) == UINT64_MAX);
	close_log();
}

static void a_hundred_that_come_one_by_one_are_shown_in_a_few_blocks(void **state)
{
	uint32_t blocks = 0;
	(void)state;

	open_log(256, 0);
	logged(now);
	for (uint32_t n = 1; n < 100; n++) {
		add(n);
		for (uint32_t i = 0; i < 10; i++)
			blocks += logged(now + 10 * MS) != NULL;
	}
	assert_in_range(blocks, 3, 12);
	begins(logged(now + 900 * MS), "all: +"); /* it is calm: the rest */
	assert_non_null(strstr(outbox_at(out, 0)->log.text, "Members {size:100, ver:100} ["));
	now += 6000 * MS; /* one alone waits no longer than ever */
	fails(1, 100, 0);
	assert_null(logged(now + 99 * MS));
	begins(logged(now + 1 * MS), "all: 10.0.0.1 failed");
	close_log();
}

static void the_block_is_of_exactly_this_form(void **state)
{
	char expected[1024];
	(void)state;

	open_log(256, 0);
	logged(now);
	add(1);
	const char *text = logged(now + 100 * MS);
	snprintf(expected, sizeof(expected),
		 "all: 10.0.0.1 joined (worker n1)\n"
		 "Members {size:2, ver:2} [\n"
		 "        Member [10.0.0.0]:10081 - %s this\n"
		 "        Member [10.0.0.1]:10081 - %s\n"
		 "]",
		 id_text(self).s, id_text(some_facts(1).id).s);
	assert_string_equal(text, expected);
	assert_non_null(strstr(outbox_at(out, 0)->log.fields,
			       "WITAN_VIEW=all\nWITAN_SIZE=2\nWITAN_VERSION=2\n"
			       "WITAN_CHANGE=10.0.0.1 joined (worker n1)\n"));
	close_log();
}

static void a_name_can_not_break_the_line(void **state)
{
	struct node_info f = some_facts(1);
	(void)state;

	open_log(256, 0);
	logged(now);
	snprintf(f.name, sizeof(f.name), "x\n\033[31mMembers {");
	member_log_joined(&v, &f, now);
	const char *text = logged(now + 100 * MS);
	assert_null(strchr(text, '\033'));
	begins(strchr(text, '\n') + 1, "Members {size:");
	close_log();
}

static void a_larger_version_is_shown_once_more_after_a_quiet_second(void **state)
{
	(void)state;
	open_log(256, 4);
	assert_non_null(strstr(logged(now), "ver:5}"));
	uint64_t began = now;
	member_log_adopt_version(&v, 3, now); /* smaller: nothing */
	assert_true(member_log_deadline_us(&v) == UINT64_MAX);
	member_log_adopt_version(&v, 9, now);
	assert_null(logged(began + 999 * MS));
	const char *text = logged(began + 1000 * MS);
	begins(text, "all: version agreed\nMembers {size:1, ver:9} [\n");
	close_log();
}

static void above_the_limit_only_changes_are_listed(void **state)
{
	(void)state;
	open_log(3, 0);
	logged(now);
	for (uint32_t n = 1; n < 6; n++)
		add(n);
	uint64_t began = now;
	const char *text = logged(began + 100 * MS);
	begins(text, "all: +5\nMembers {size:6, ver:6} [\n");
	assert_non_null(strstr(text, "only changes are listed"));
	assert_null(strstr(text, " this"));
	assert_true(member_log_deadline_us(&v) == UINT64_MAX);
	close_log();
}

static uint32_t lines(const char *begin)
{
	uint32_t count = 0;

	for (size_t i = 0; i < outbox_count(out); i++)
		count += strncmp(outbox_at(out, i)->log.text, begin, strlen(begin)) == 0;
	return count;
}

static void one_of_many_that_fails_is_named_with_time_and_accusers(void **state)
{
	(void)state;
	open_log(256, 0);
	logged(now);
	fails(1, 10, 0);
	assert_int_equal(lines("member failed: id="), 1);
	assert_non_null(strstr(outbox_at(out, 1)->log.text, " after_ms=2345 accusers=3"));
	begins(logged(now + 100 * MS), "all: 10.0.0.1 failed after 2.3 s, accused by 3\n");
	close_log();
}

static void who_loses_most_of_its_view_at_once_says_isolated_once(void **state)
{
	(void)state;
	open_log(256, 0);
	logged(now);
	outbox_clear(out);
	fails(1, 6, 0);
	fails(2, 5, 0);
	assert_int_equal(lines("isolated"), 0); /* two are not three */
	fails(3, 4, 2);                         /* three gone and two doubted, of six */
	fails(4, 3, 1);
	assert_int_equal(lines("isolated"), 1);
	assert_int_equal(lines("member failed"), 2);
	now += 5000 * MS; /* much later: another story */
	fails(5, 9, 0);
	assert_int_equal(lines("member failed"), 3);
	close_log();
}

static void losses_count_anew_once_the_view_has_grown(void **state)
{
	(void)state;
	open_log(256, 0);
	logged(now);
	outbox_clear(out);
	fails(1, 2, 0);
	fails(2, 6, 4);
	assert_int_equal(lines("isolated: view=all lost=5 of=6;"), 1);
	close_log();
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(nothing_is_shown_before_the_disk_holds_it),
		cmocka_unit_test(a_storm_of_changes_can_not_keep_a_block_from_being_shown),
		cmocka_unit_test(changes_that_come_together_are_shown_together),
		cmocka_unit_test(a_hundred_that_come_one_by_one_are_shown_in_a_few_blocks),
		cmocka_unit_test(the_block_is_of_exactly_this_form),
		cmocka_unit_test(a_name_can_not_break_the_line),
		cmocka_unit_test(a_larger_version_is_shown_once_more_after_a_quiet_second),
		cmocka_unit_test(above_the_limit_only_changes_are_listed),
		cmocka_unit_test(one_of_many_that_fails_is_named_with_time_and_accusers),
		cmocka_unit_test(who_loses_most_of_its_view_at_once_says_isolated_once),
		cmocka_unit_test(losses_count_anew_once_the_view_has_grown),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
