/* What is the same for every API, shown on the simplest there could be: one question, a list in pages. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include <stdlib.h>

#include "discovery/poller.h"
#include "test/unit/discovery/cloudy.h"

static struct cloudy c;
static uint32_t closed;

static struct fetch_request question(const char *url)
{
	static const char *const wants[] = {"worker",  "scheduler",    "next",
					    "missing", "@Retry-After", "bell"};
	struct fetch_request f = fetch_request_make("GET", url, 5000);

	f.format = FETCH_JSON;
	for (size_t i = 0; i < sizeof(wants) / sizeof(wants[0]); i++)
		fetch_request_add_path(&f, wants[i]);
	return f;
}

static void ask(struct poller *s, const char *url)
{
	struct fetch_request f = question(url);

	poller_request(s, &f);
}

static void village_begin(void *self, struct poller *s)
{
	(void)self;
	ask(s, "http://village/1");
}

static void village_answered(void *self, struct poller *s, struct fetch_response *f)
{
	struct fetch_request bell = question("http://village/bell");
	struct fetch_value v;
	bool more = false, rings = false;

	(void)self;
	if (f->status == 503 && poller_try_backoff(s)) {
		ask(s, "http://village/again");
		return;
	}
	if (f->err != OK || f->status != 200) {
		if (f->status == 429)
			poller_delay(s, 90000);
		while (fetch_response_next(f, &v))
			if (v.path_index == 4)
				poller_retry_after(s, v.text);
		poller_fail_response(s, "list", f);
		return;
	}
	while (fetch_response_next(f, &v)) {
		more = more || v.path_index == 2;
		rings = rings || v.path_index == 5;
		if (v.path_index == 3)
			poller_mark_incomplete(s, "%.*s", (int)v.text.len,
					       (const char *)v.text.data);
		if (v.path_index < 2)
			poller_add_address(s, v.text,
					   v.path_index == 0 ? ROLE_WORKER : ROLE_SCHEDULER);
	}
	if (more)
		ask(s, "http://village/2");
	else if (rings)
		poller_finish_and_watch(s, &bell);
	else
		poller_finish(s);
}

static void village_close(void *self)
{
	(void)self;
	closed++;
}

static const struct provider_ops village = {"village", village_begin, village_answered,
					    village_close};

static int fresh(void **state)
{
	(void)state;
	closed = 0;
	cloudy_open(&c, (struct discovery_provider){&village, NULL, "everybody"}, ROLE_SCHEDULER);
	return 0;
}

static int done(void **state)
{
	(void)state;
	cloudy_close(&c);
	assert_int_equal(closed, 1);
	return 0;
}

static uint32_t given(void)
{
	return world_count(&c.w, EFFECT_NOTIFY);
}

static void join(void)
{
	world_joined(&c.w, addr_v4(10, 0, 0, 2, 8081), id_number(2));
}

static void what_nobody_can_dial_and_what_we_are_is_not_given(void **state)
{
	(void)state;
	assert_true(cloudy_wait(&c, 2 * SECOND));
	cloudy_answer(&c, OK, 200,
		      "0=\n0=nonsense\n0=0.0.0.0\n0=10.0.0.1\n1=224.0.0.1\n1=::\n0=fd00::7");
	assert_int_equal(given(), 0);
}

static void a_failed_round_keeps_the_last_list_and_is_one_warning(void **state)
{
	(void)state;
	assert_true(cloudy_wait(&c, 2 * SECOND));
	cloudy_answer(&c, OK, 200, "0=10.0.0.7");
	assert_true(world_given(&c.w, VIEW_ALL, addr_v4(10, 0, 0, 7, 8081)));
	for (int round = 0; round < 5; round++) {
		assert_true(cloudy_wait(&c, 61 * SECOND));
		cloudy_answer(&c, ERR_UNREACHABLE, 0, "no route");
		assert_int_equal(cloudy_logged(&c, "village failed, retrying: list: no route"),
				 round == 0);
		assert_true(world_given(&c.w, VIEW_ALL, addr_v4(10, 0, 0, 7, 8081)));
	}
	assert_true(cloudy_wait(&c, 61 * SECOND));
	cloudy_answer(&c, OK, 500, "");
	assert_true(cloudy_logged(&c, "list: HTTP 500"));
	assert_true(cloudy_wait(&c, 61 * SECOND));
	cloudy_answer(&c, OK, 200, "0=10.0.0.8");
	assert_true(cloudy_logged(&c, "village answered again: addresses=1"));
	assert_false(world_given(&c.w, VIEW_ALL, addr_v4(10, 0, 0, 7, 8081)));
}

static void an_answer_that_never_comes_ends_the_round(void **state)
{
	uint64_t late;

	(void)state;
	assert_true(cloudy_wait(&c, 2 * SECOND));
	late = c.token;
	assert_true(cloudy_wait(&c, 15 * SECOND)); /* the next round's */
	c.token = late;
	cloudy_answer(&c, OK, 200, "0=10.0.0.7");
	assert_int_equal(given(), 0);
}

static void an_api_that_wants_a_pause_gets_it(void **state)
{
	(void)state;
	assert_true(cloudy_wait(&c, 2 * SECOND));
	cloudy_answer(&c, OK, 429, "");
	assert_false(cloudy_wait(&c, 89 * SECOND));
	assert_true(cloudy_wait(&c, 2 * SECOND));
}

static void a_busy_api_is_asked_the_same_ever_more_slowly_and_then_no_more(void **state)
{
	uint64_t last, wait = 0;

	(void)state;
	assert_true(cloudy_wait(&c, 2 * SECOND));
	last = c.w.now_us;
	cloudy_answer(&c, OK, 503, "");
	for (int again = 1; again <= 6; again++) {
		assert_true(cloudy_wait(&c, 65 * SECOND));
		assert_string_equal(c.asked.url, "http://village/again");
		wait = c.w.now_us - last;
		assert_true(wait >= (SECOND << (again - 1)));
		last = c.w.now_us;
		cloudy_answer(&c, OK, 503, "");
		assert_int_equal(cloudy_logged(&c, "list: HTTP 503"), again == 6);
	}
	assert_true(wait >= 32 * SECOND);
	assert_true(cloudy_wait(&c, 61 * SECOND));
	assert_string_equal(c.asked.url, "http://village/1");
}

static void a_header_says_how_long_the_pause_is(void **state)
{
	(void)state;
	assert_true(cloudy_wait(&c, 2 * SECOND));
	cloudy_answer(&c, OK, 500, "4=120");
	assert_false(cloudy_wait(&c, 119 * SECOND));
	assert_true(cloudy_wait(&c, 2 * SECOND));
	cloudy_answer(&c, OK, 500, "4=9999999"); /* nobody waits for months */
	assert_false(cloudy_wait(&c, 599 * SECOND));
	assert_true(cloudy_wait(&c, 2 * SECOND));
	cloudy_answer(&c, OK, 500, "4=Wed, 21 Oct 2026 07:28:00 GMT");
	assert_true(cloudy_wait(&c, 61 * SECOND));
}

static void a_list_without_an_end_is_given_up(void **state)
{
	uint32_t before = 0;

	(void)state;
	for (; !cloudy_logged(&c, "village failed, retrying: the list has too many pages");
	     before++) {
		assert_true(before <= POLLER_REQUESTS_MAX);
		assert_true(cloudy_wait(&c, 2 * SECOND));
		cloudy_answer(&c, OK, 200, "2=page");
	}
	assert_int_equal(before, POLLER_REQUESTS_MAX);
}

static void what_a_list_lacks_is_said_once_and_the_rest_used(void **state)
{
	(void)state;
	assert_true(cloudy_wait(&c, 2 * SECOND));
	cloudy_answer(&c, OK, 200, "0=10.0.0.7\n1=10.0.0.8");
	for (int round = 0; round < 3; round++) {
		assert_true(cloudy_wait(&c, 61 * SECOND));
		cloudy_answer(&c, OK, 200, "0=10.0.0.9\n3=zone a\n3=zone b\n3=zone a");
		assert_int_equal(
			cloudy_logged(&c, "village returned an incomplete list, using it anyway: "
					  "addresses=1 missing=\"zone a; zone b\""),
			round == 0);
		assert_true(world_given(&c.w, VIEW_ALL, addr_v4(10, 0, 0, 9, 8081)));
		assert_false(world_given(&c.w, VIEW_ALL, addr_v4(10, 0, 0, 7, 8081)));
		/* Schedulers may all be in what is missing. */
		assert_true(world_given(&c.w, VIEW_SCHEDULERS, addr_v4(10, 0, 0, 8, 8081)));
	}
	assert_true(cloudy_wait(&c, 61 * SECOND));
	cloudy_answer(&c, OK, 200, "0=10.0.0.9");
	assert_true(cloudy_logged(&c, "village answered again: addresses=1"));
	assert_false(world_given(&c.w, VIEW_ALL, addr_v4(10, 0, 0, 8, 8081)));
}

static void pages_are_asked_for_two_seconds_apart(void **state)
{
	uint64_t first;

	(void)state;
	assert_true(cloudy_wait(&c, 2 * SECOND));
	first = c.w.now_us;
	cloudy_answer(&c, OK, 200, "0=10.0.0.7\n2=page");
	assert_null(c.asked.method);
	assert_true(cloudy_wait(&c, 2 * SECOND));
	assert_string_equal(c.asked.url, "http://village/2");
	assert_true(c.w.now_us >= first + 2 * SECOND);
	cloudy_answer(&c, OK, 200, "1=10.0.0.8");
	assert_true(world_given(&c.w, VIEW_ALL, addr_v4(10, 0, 0, 7, 8081)));
	assert_false(world_given(&c.w, VIEW_SCHEDULERS, addr_v4(10, 0, 0, 7, 8081)));
	assert_true(world_given(&c.w, VIEW_SCHEDULERS, addr_v4(10, 0, 0, 8, 8081)));
}

static void a_recorded_document_is_read_as_the_question_wants_it(void **state)
{
	(void)state;
	assert_true(cloudy_wait(&c, 2 * SECOND));
	cloudy_document(&c, 200, "", "answers/village.json");
	assert_true(world_given(&c.w, VIEW_SCHEDULERS, addr_v4(10, 0, 0, 8, 8081)));
	assert_false(world_given(&c.w, VIEW_SCHEDULERS, addr_v4(10, 0, 0, 7, 8081)));
	assert_true(world_given(&c.w, VIEW_ALL, addr_v4(10, 0, 0, 7, 8081)));
}

static void the_one_scheduler_of_ten_thousand_is_given_every_time(void **state)
{
	char *list = calloc(1, 32 * 10000), *at = list;

	(void)state;
	assert_non_null(list);
	for (int i = 0; i < 10000; i++)
		at += sprintf(at, "%d=10.1.%d.%d\n", i == 5000, i / 250, i % 250 + 1);
	assert_true(cloudy_wait(&c, 2 * SECOND));
	cloudy_answer(&c, OK, 200, list);
	free(list);
	for (int i = 0; i < 2; i++) { /* the answer, and once before the next round */
		assert_true(world_given(&c.w, VIEW_ALL, addr_v4(10, 1, 20, 1, 8081)));
		assert_true(given() <= 2 * POLLER_EMIT_MAX + 1);
		world_wake(&c.w);
	}
}

/* Two hundred nodes that start in one instant, each for itself; the API names the others, none is up yet. */
static void a_fleet_spares_the_api(void **state)
{
	uint32_t most = 0, second[10] = {0};

	(void)state;
	for (uint64_t seed = 1; seed <= 200; seed++) {
		uint64_t last = 0, began;

		cloudy_close(&c);
		closed = 0;
		memset(&c, 0, sizeof(c));
		buffer_init(&c.texts, 2 * FETCH_REQUEST_MAX);
		world_prepare(&c.w, "", false, ROLE_WORKER);
		c.w.config.rng_seed = seed;
		c.w.config.providers[c.w.config.provider_count++] =
			(struct discovery_provider){&village, NULL, "everybody"};
		world_begin(&c.w);
		began = c.w.now_us;
		while (c.w.now_us < began + 10 * SECOND && cloudy_wait(&c, 10 * SECOND)) {
			assert_true(last == 0 || c.w.now_us - last >= 2 * SECOND);
			last = c.w.now_us;
			if (last - began < 10 * SECOND)
				second[(last - began) / SECOND]++;
			cloudy_answer(&c, OK, 200, "0=10.0.0.7\n1=10.0.0.8");
		}
	}
	for (int i = 0; i < 10; i++)
		most = second[i] > most ? second[i] : most;
	assert_true(most <= 120);
}

static void after_a_join_the_api_is_asked_slowly_for_ever(void **state)
{
	uint32_t before;

	(void)state;
	assert_true(cloudy_wait(&c, 2 * SECOND));
	cloudy_answer(&c, OK, 200, "0=10.0.0.2");
	join();
	before = c.questions;
	for (int i = 0; i < 20; i++) {
		assert_true(cloudy_wait(&c, 61 * SECOND));
		cloudy_answer(&c, OK, 200, "0=10.0.0.2");
		assert_true(given() > 0); /* islands find each other */
	}
	assert_int_equal(c.questions - before, 20);
	assert_false(cloudy_wait(&c, 29 * SECOND));
}

static void a_large_fleet_asks_more_rarely_each(void **state)
{
	char list[16 * 600], *at = list;

	(void)state;
	for (int i = 0; i < 600; i++)
		at += sprintf(at, "0=10.1.%d.%d\n", i / 250, i % 250 + 1);
	assert_true(cloudy_wait(&c, 2 * SECOND));
	cloudy_answer(&c, OK, 200, list);
	join();
	for (int i = 0; i < 5; i++) {
		assert_false(cloudy_wait(&c, 299 * SECOND));
		assert_true(cloudy_wait(&c, 302 * SECOND));
		cloudy_answer(&c, OK, 200, list);
	}
}

static void a_scheduler_that_is_listed_among_all_is_counted_once(void **state)
{
	(void)state;
	assert_true(cloudy_wait(&c, 2 * SECOND));
	cloudy_answer(&c, OK, 200, "0=10.0.0.9\n1=10.0.0.8\n0=10.0.0.7\n0=10.0.0.8\n1=10.0.0.9");
	assert_true(cloudy_logged(&c, "village answered: addresses=3"));
	assert_true(world_given(&c.w, VIEW_SCHEDULERS, addr_v4(10, 0, 0, 9, 8081)));
}

/* Long enough alone that there is time to listen between two rounds; the bell has been asked for. */
static void listen(void)
{
	for (int round = 0; round < 4; round++) {
		while (!c.asked.method || strcmp(c.asked.url, "http://village/1") != 0)
			assert_true(cloudy_wait(&c, 31 * SECOND));
		cloudy_answer(&c, OK, 200, "5=");
	}
	assert_true(cloudy_wait(&c, 3 * SECOND));
	assert_string_equal(c.asked.url, "http://village/bell");
	assert_true(c.asked.timeout_ms >= 12000);
}

static void a_bell_brings_the_next_round_sooner(void **state)
{
	static const struct {
		uint32_t status;
		const char *values;
		bool sooner;
	} answers[] = {{200, "0=", true}, {410, "", true}, {200, "", false}, {500, "0=", false}};

	for (size_t i = 0; i < sizeof(answers) / sizeof(answers[0]); i++) {
		listen();
		cloudy_answer(&c, OK, answers[i].status, answers[i].values);
		assert_int_equal(given(), 0);
		assert_int_equal(cloudy_wait(&c, 8 * SECOND), answers[i].sooner);
		(void)!done(state);
		(void)!fresh(state);
	}
}

static void who_may_not_listen_asks_for_no_bell_again(void **state)
{
	(void)state;
	listen();
	cloudy_answer(&c, OK, 403, "");
	for (int round = 0; round < 5; round++) {
		assert_true(cloudy_wait(&c, 31 * SECOND));
		assert_string_equal(c.asked.url, "http://village/1");
		cloudy_answer(&c, OK, 200, "5=");
	}
}

static void a_bell_is_nothing_to_wait_for(void **state)
{
	uint64_t bell;

	(void)state;
	listen();
	bell = c.token;
	assert_true(cloudy_wait(&c, 31 * SECOND));
	assert_string_equal(c.asked.url, "http://village/1");
	cloudy_answer(&c, OK, 200, "");
	c.token = bell;
	cloudy_answer(&c, OK, 200, "0=10.0.0.7"); /* too late */
	assert_false(cloudy_wait(&c, 14 * SECOND));
}

static void after_a_join_nobody_listens(void **state)
{
	uint64_t bell;

	(void)state;
	listen();
	bell = c.token;
	join();
	c.token = bell;
	cloudy_answer(&c, OK, 200, "0=");
	assert_false(cloudy_wait(&c, 29 * SECOND));
	assert_true(cloudy_wait(&c, 31 * SECOND));
	cloudy_answer(&c, OK, 200, "5=");
	assert_false(cloudy_wait(&c, 29 * SECOND));
}

static void what_is_found_is_tried_before_the_last_page_has_come(void **state)
{
	(void)state;
	assert_true(cloudy_wait(&c, 2 * SECOND));
	cloudy_answer(&c, OK, 200, "0=10.0.0.7\n2=page");
	assert_true(world_given(&c.w, VIEW_ALL, addr_v4(10, 0, 0, 7, 8081)));
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test_setup_teardown(what_nobody_can_dial_and_what_we_are_is_not_given,
						fresh, done),
		cmocka_unit_test_setup_teardown(
			a_failed_round_keeps_the_last_list_and_is_one_warning, fresh, done),
		cmocka_unit_test_setup_teardown(an_answer_that_never_comes_ends_the_round, fresh,
						done),
		cmocka_unit_test_setup_teardown(an_api_that_wants_a_pause_gets_it, fresh, done),
		cmocka_unit_test_setup_teardown(
			a_busy_api_is_asked_the_same_ever_more_slowly_and_then_no_more, fresh,
			done),
		cmocka_unit_test_setup_teardown(a_large_fleet_asks_more_rarely_each, fresh, done),
		cmocka_unit_test_setup_teardown(
			a_scheduler_that_is_listed_among_all_is_counted_once, fresh, done),
		cmocka_unit_test_setup_teardown(a_header_says_how_long_the_pause_is, fresh, done),
		cmocka_unit_test_setup_teardown(a_list_without_an_end_is_given_up, fresh, done),
		cmocka_unit_test_setup_teardown(what_a_list_lacks_is_said_once_and_the_rest_used,
						fresh, done),
		cmocka_unit_test_setup_teardown(pages_are_asked_for_two_seconds_apart, fresh, done),
		cmocka_unit_test_setup_teardown(
			a_recorded_document_is_read_as_the_question_wants_it, fresh, done),
		cmocka_unit_test_setup_teardown(
			the_one_scheduler_of_ten_thousand_is_given_every_time, fresh, done),
		cmocka_unit_test_setup_teardown(a_fleet_spares_the_api, fresh, done),
		cmocka_unit_test_setup_teardown(a_bell_brings_the_next_round_sooner, fresh, done),
		cmocka_unit_test_setup_teardown(who_may_not_listen_asks_for_no_bell_again, fresh,
						done),
		cmocka_unit_test_setup_teardown(a_bell_is_nothing_to_wait_for, fresh, done),
		cmocka_unit_test_setup_teardown(after_a_join_nobody_listens, fresh, done),
		cmocka_unit_test_setup_teardown(
			what_is_found_is_tried_before_the_last_page_has_come, fresh, done),
		cmocka_unit_test_setup_teardown(after_a_join_the_api_is_asked_slowly_for_ever,
						fresh, done),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
