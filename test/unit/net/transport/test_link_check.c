/* Which connection an EFFECT_CHECK_LINK reaches the driver for. */
#include "test/unit/net/link_world.h"

/* Returns the connection that the driver is asked about, or 0. */
static uint64_t checked_conn(struct side *side, struct id peer)
{
	const struct effect effect = {.kind = EFFECT_CHECK_LINK,
				      .frame = {.peer.id = peer, .purpose = PURPOSE_GOSSIP}};
	struct outbox *outbox = outbox_open();
	uint64_t conn = 0;

	links_check(side->links, &effect, outbox);
	if (outbox_count(outbox) > 0) {
		assert_true(id_equal(outbox_at(outbox, 0)->frame.peer.id, peer));
		conn = outbox_at(outbox, 0)->frame.peer.link;
	}
	outbox_close(outbox);
	return conn;
}

static void link_is_checked_from_its_connection_until_it_closes(void **state)
{
	struct world *w = *state;
	struct side *a = &w->side[0];
	const struct peer stalled = {.id = {{9}}, .addr = addr_v4(10, 0, 0, 99, 9)};
	const uint64_t conn = LINK_DIALLED | 1;

	assert_int_equal(checked_conn(a, stalled.id), 0);
	post(a, stalled, PURPOSE_GOSSIP, FRAME_GOSSIP, 0);
	pump(w);
	assert_int_equal(checked_conn(a, stalled.id), 0);
	raw(a, EVENT_DIALED, conn, OK, (struct bytes){0});
	assert_int_equal(checked_conn(a, stalled.id), conn);
	raw(a, EVENT_CLOSED, conn, ERR_CLOSED, (struct bytes){0});
	assert_int_equal(checked_conn(a, stalled.id), 0);
}

static void only_the_link_with_that_purpose_is_checked(void **state)
{
	struct world *w = *state;
	struct side *a = &w->side[0], *b = &w->side[1];

	join(w, a, b, PURPOSE_RPC);
	assert_int_equal(checked_conn(a, b->identity.id), 0);
	join(w, a, b, PURPOSE_GOSSIP);
	assert_int_equal(checked_conn(a, b->identity.id), LINK_DIALLED | 2);
}

int main(void)
{
#define T(name) cmocka_unit_test_setup_teardown(name, set_up, tear_down)
	const struct CMUnitTest tests[] = {
		T(link_is_checked_from_its_connection_until_it_closes),
		T(only_the_link_with_that_purpose_is_checked),
	};

	return sodium_init() < 0 ? 1 : cmocka_run_group_tests(tests, NULL, NULL);
}
