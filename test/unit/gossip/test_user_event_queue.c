#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "gossip/message.h"
#include "gossip/query_responses.h"
#include "gossip/user_event_queue.h"

#define SECOND UINT64_C(1000000)
#define NOW    (1000 * SECOND)

static struct user_event_queue n;

static int set_up(void **state)
{
	(void)state;
	user_event_queue_init(&n, NOW - 60 * SECOND);
	return 0;
}

static int tear_down(void **state)
{
	(void)state;
	user_event_queue_fini(&n);
	return 0;
}

static struct user_event from(uint8_t who, uint64_t time)
{
	return (struct user_event){.origin = {{who}},
				   .boot = 1,
				   .lamport_time = time,
				   .name = BYTES("deploy"),
				   .payload = BYTES("1.4")};
}

static void one_is_heard_once(void **state)
{
	struct user_event a = from(1, 7), restarted = from(1, 7), other = from(2, 7);
	(void)state;

	restarted.boot = 2;
	assert_true(user_event_queue_receive(&n, &a, NOW));
	assert_false(user_event_queue_receive(&n, &a, NOW));
	assert_false(user_event_queue_receive(&n, &a, NOW + 19 * SECOND));
	assert_true(user_event_queue_receive(&n, &restarted, NOW));
	assert_true(user_event_queue_receive(&n, &other, NOW));
}

static void what_is_older_than_we_is_not_heard(void **state)
{
	struct user_event a = from(1, 7);
	(void)state;

	user_event_queue_init(&n, NOW);
	a.age_ms = 500;
	assert_false(user_event_queue_receive(
		&n, &a, NOW + SECOND)); /* may have been heard before a restart */
	assert_true(user_event_queue_receive(&n, &a, NOW + 2 * SECOND));

	struct user_event question = from(1, 8);
	question.wait_ms = 5000;
	question.age_ms = 500;
	assert_true(user_event_queue_receive(&n, &question, NOW + SECOND));
}

static void none_outlives_its_time(void **state)
{
	struct user_event a = from(1, 7);
	(void)state;

	a.age_ms = USER_EVENT_TTL_MS;
	assert_false(user_event_queue_receive(&n, &a, NOW));
	a.age_ms = 0;
	assert_true(user_event_queue_receive(&n, &a, NOW));
	user_event_queue_retire(&n, 100, NOW + 19 * SECOND);
	assert_int_equal(user_event_queue_min_transmits(&n), 0);
	user_event_queue_retire(&n, 100, NOW + 20 * SECOND);
	assert_int_equal(user_event_queue_min_transmits(&n), UINT32_MAX);
}

static void what_is_said_is_later_than_all_that_was_heard(void **state)
{
	struct user_event a = from(1, 41), ours = from(9, 0);
	(void)state;

	assert_true(user_event_queue_receive(&n, &a, NOW));
	assert_int_equal(user_event_queue_originate(&n, &ours, NOW), OK);
	assert_int_equal(ours.lamport_time, 42);
	assert_false(user_event_queue_receive(&n, &ours, NOW)); /* it comes back */
}

static void who_floods_is_stopped_at_home_and_has_room_elsewhere(void **state)
{
	struct user_event_queue there;
	uint32_t said = 0;
	struct user_event a = from(1, 0);
	(void)state;

	user_event_queue_init(&there, 0);
	for (uint32_t i = 0; i < 3 * USER_EVENTS_MAX; i++)
		if (user_event_queue_originate(&n, &a, NOW) == OK) {
			said++;
			assert_true(user_event_queue_receive(&there, &a, NOW));
		}
	assert_int_equal(said, USER_EVENTS_PER_SENDER_MAX / 2);
	assert_int_equal(user_event_queue_originate(&n, &a, NOW + 20 * SECOND), OK);
	user_event_queue_fini(&there);
}

static void memory_is_bounded_whoever_sends(void **state)
{
	uint32_t heard = 0;
	(void)state;

	for (uint32_t i = 0; i < 100 * USER_EVENTS_MAX; i++) {
		struct user_event a = from((uint8_t)(1 + i % 200), i);

		heard += user_event_queue_receive(&n, &a, NOW);
	}
	assert_int_equal(heard, USER_EVENTS_MAX);
	assert_int_equal(n.capacity, USER_EVENTS_MAX);

	struct user_event later = from(1, 1u << 30);
	assert_true(user_event_queue_receive(&n, &later, NOW + 30 * SECOND));
	assert_int_equal(n.count, USER_EVENTS_MAX);
}

static void the_one_told_least_goes_first(void **state)
{
	struct user_event a = from(1, 1), b = from(1, 2);
	struct buffer packet;
	struct swim_message m;
	(void)state;

	buffer_init(&packet, 60); /* room for one */
	assert_true(user_event_queue_receive(&n, &a, NOW));
	user_event_queue_fill(&n, 8, &packet, NOW);
	assert_true(user_event_queue_receive(&n, &b, NOW));
	buffer_clear(&packet);
	user_event_queue_fill(&n, 8, &packet, NOW + 1500000);

	struct bytes body = buffer_bytes(&packet);
	assert_int_equal(message_validate(body), OK);
	assert_true(message_next(&body, &m));
	assert_int_equal(m.type, MESSAGE_USER_EVENT);
	assert_int_equal(m.user_event.lamport_time, 2);
	assert_int_equal(m.user_event.age_ms, 1500);
	assert_false(message_next(&body, &m));
	buffer_fini(&packet);
}

/* It had slept in a machine, or somebody recorded it: its age says nothing. */
static void an_event_of_an_earlier_life_is_known(void **state)
{
	struct user_event a = from(1, 7), question = from(1, 8), later = from(1, 9);
	struct user_event_queue next;
	struct buffer saved;
	(void)state;

	question.wait_ms = 5000;
	assert_true(user_event_queue_receive(&n, &a, NOW));
	assert_true(user_event_queue_receive(&n, &question, NOW));
	buffer_init(&saved, 1024);
	assert_int_equal(user_event_queue_save(&n, &saved), OK);
	user_event_queue_init(&next, NOW);
	assert_int_equal(user_event_queue_load(&next, buffer_bytes(&saved)), OK);
	assert_int_equal(next.count, 1);
	assert_false(user_event_queue_receive(&next, &a, NOW + 5 * SECOND));
	assert_true(user_event_queue_receive(&next, &later, NOW + 5 * SECOND));
	user_event_queue_fini(&next);

	user_event_queue_init(&next, NOW);
	assert_int_equal(user_event_queue_load(&next, BYTES("\x91\x93")), ERR_MALFORMED);
	assert_int_equal(next.count, 0);
	user_event_queue_fini(&next);
	buffer_fini(&saved);
}

/* --- answers --- */

static void an_answer_is_sent_until_it_arrived(void **state)
{
	struct query_response is = {
		.origin = {{1}}, .boot = 2, .lamport_time = 3, .payload = BYTES("well")};
	struct query_responses r = {0};
	uint32_t sent = 0, direct = 0;
	struct rng rng;
	(void)state;

	rng_init(&rng, 1);
	assert_true(query_responses_add(&r, &is, 10, 5 * SECOND, &rng, NOW));
	for (uint64_t at = NOW; query_responses_deadline_us(&r) < NOW + 3 * SECOND;) {
		const struct query_response *next;
		bool straight;

		at = query_responses_deadline_us(&r);
		while ((next = query_responses_next_due(&r, at, &straight)) != NULL) {
			assert_true(bytes_equal(next->payload, is.payload));
			sent++;
			direct += straight;
		}
	}
	assert_int_equal(sent, 4);
	assert_int_equal(direct, 2);
	query_responses_ack(&r, is.origin, 2, 4);
	assert_int_equal(r.count, 1);
	query_responses_ack(&r, is.origin, 2, 3);
	assert_int_equal(query_responses_deadline_us(&r), UINT64_MAX);
	query_responses_fini(&r);
}

static void nobody_is_told_who_waits_no_more(void **state)
{
	struct query_response is = {.origin = {{1}}, .payload = BYTES("well")};
	struct query_responses r = {0};
	struct rng rng;
	bool direct;
	(void)state;

	rng_init(&rng, 1);
	assert_true(query_responses_add(&r, &is, 10, SECOND, &rng, NOW));
	assert_null(query_responses_next_due(&r, NOW + SECOND, &direct));
	assert_int_equal(r.count, 0);
	for (uint32_t i = 0; i < QUERY_RESPONSES_MAX; i++)
		assert_true(query_responses_add(&r, &is, 10, SECOND, &rng, NOW));
	assert_false(query_responses_add(&r, &is, 10, SECOND, &rng, NOW));
	query_responses_fini(&r);
}

/* Ten thousand that answer at one time would be a flood. */
static void answers_of_many_come_one_after_the_other(void **state)
{
	struct query_response is = {.origin = {{1}}, .payload = BYTES("well")};
	struct rng rng;
	uint32_t early = 0;
	(void)state;

	rng_init(&rng, 1);
	for (uint32_t i = 0; i < 10000; i++) {
		struct query_responses r = {0};

		assert_true(query_responses_add(&r, &is, 10000, 20 * SECOND, &rng, NOW));
		early += query_responses_deadline_us(&r) < NOW + SECOND / 4;
		query_responses_fini(&r);
	}
	assert_in_range(early, 800, 1200);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test_setup_teardown(one_is_heard_once, set_up, tear_down),
		cmocka_unit_test_setup_teardown(what_is_older_than_we_is_not_heard, set_up,
						tear_down),
		cmocka_unit_test_setup_teardown(none_outlives_its_time, set_up, tear_down),
		cmocka_unit_test_setup_teardown(what_is_said_is_later_than_all_that_was_heard,
						set_up, tear_down),
		cmocka_unit_test_setup_teardown(
			who_floods_is_stopped_at_home_and_has_room_elsewhere, set_up, tear_down),
		cmocka_unit_test_setup_teardown(memory_is_bounded_whoever_sends, set_up, tear_down),
		cmocka_unit_test_setup_teardown(the_one_told_least_goes_first, set_up, tear_down),
		cmocka_unit_test_setup_teardown(an_event_of_an_earlier_life_is_known, set_up,
						tear_down),
		cmocka_unit_test(an_answer_is_sent_until_it_arrived),
		cmocka_unit_test(nobody_is_told_who_waits_no_more),
		cmocka_unit_test(answers_of_many_come_one_after_the_other),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
