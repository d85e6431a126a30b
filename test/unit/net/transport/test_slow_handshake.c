/* Links to a peer whose host accepts connections while its process is busy. */
#include "test/unit/net/link_world.h"

static uint64_t connect_to_busy_peer(struct side *side, enum link_purpose purpose)
{
	post(side, at_addr(addr_v4(10, 0, 0, 99, 9)), purpose, FRAME_REQUEST, 1);
	const uint64_t conn = outbox_at(side->outbox, 0)->stream.conn;

	raw(side, EVENT_DIALED, conn, OK, (struct bytes){0});
	outbox_clear(side->outbox);
	return conn;
}

static uint64_t seconds_until_hangup(struct world *w, enum link_purpose purpose)
{
	const uint64_t started_us = w->now_us;

	w->side[0].hangups = 0;
	connect_to_busy_peer(&w->side[0], purpose);
	w->now_us = links_deadline_us(w->side[0].links);
	wake(w);
	assert_int_equal(w->side[0].hangups, 1);
	return (w->now_us - started_us) / SECOND;
}

static void requests_wait_longer_only_during_a_backoff(void **state)
{
	struct world *w = *state;

	assert_int_equal(seconds_until_hangup(w, PURPOSE_GOSSIP), 30);
	assert_int_equal(seconds_until_hangup(w, PURPOSE_RPC), 3);
	links_back_off(w->side[0].links, true);
	assert_int_equal(seconds_until_hangup(w, PURPOSE_RPC), 30);
	assert_int_equal(seconds_until_hangup(w, PURPOSE_STORE), 3);
}

static void hangup_is_not_a_refusal(void **state)
{
	struct world *w = *state;
	struct side *side = &w->side[0];

	raw(side, EVENT_CLOSED, connect_to_busy_peer(side, PURPOSE_GOSSIP), OK, (struct bytes){0});
	assert_true(side->seen[0].broken);
	assert_false(side->seen[0].refused);
	post(side, at_addr(addr_v4(10, 0, 0, 99, 1)), PURPOSE_GOSSIP, FRAME_REQUEST, 1);
	pump(w);
	assert_true(side->seen[1].refused);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test_setup_teardown(requests_wait_longer_only_during_a_backoff, set_up,
						tear_down),
		cmocka_unit_test_setup_teardown(hangup_is_not_a_refusal, set_up, tear_down),
	};

	return sodium_init() < 0 ? 1 : cmocka_run_group_tests(tests, NULL, NULL);
}
