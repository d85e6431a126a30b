/* Members behind NAT, which receive only from the peers that they have recently sent to. */
#include "test/unit/gossip/world.h"

static uint32_t suspicions, events;

static void count_notifications(struct world *w, uint32_t at, const struct notification *n)
{
	suspicions += n->kind == NOTIFY_MEMBER && n->member.state == MEMBER_SUSPECT;
	events += n->kind == NOTIFY_USER_EVENT && w->node[at].nat_until_us != NULL;
}

/* The last `hidden` members are each behind a router of their own. */
static struct world *world_with_nat(uint32_t count, uint32_t hidden, uint64_t seed)
{
	struct world *w = world_open(count, seed);

	w->told = count_notifications;
	for (uint32_t i = 0; i < count; i++) {
		if (i >= count - hidden)
			world_put_behind_nat(w, i);
		world_start(w, i);
		if (i > 0)
			world_join(w, i, 0);
		world_run(w, SECOND / 4);
	}
	world_run(w, 20 * SECOND);
	suspicions = events = 0;
	return w;
}

static void expect_failures(const struct world *w, uint32_t count)
{
	for (uint32_t i = 0; i < w->count; i++)
		if (w->node[i].swim != NULL)
			assert_int_equal(w->node[i].failures, count);
}

static void small_view_suspects_nobody(void **state)
{
	(void)state;
	for (uint32_t count = 2; count <= 12; count++)
		for (uint32_t hidden = 1; hidden <= 3 && hidden < count; hidden++) {
			struct world *w = world_with_nat(count, hidden, count);

			world_run(w, 300 * SECOND);
			expect_failures(w, 0);
			assert_int_equal(suspicions, 0);
			world_close(w);
		}
}

static void only_failed_members_are_reported(void **state)
{
	(void)state;
	for (uint64_t seed = 1; seed <= 60; seed++) {
		struct world *w = world_with_nat(4, 1, seed);

		w->refuse = seed % 2;
		world_run(w, rng_below(&w->rng, 10 * SECOND));
		world_break(w, (uint32_t)(seed % 3));
		world_run(w, 30 * SECOND);
		expect_failures(w, 1);
		world_kill(w, 3);
		world_run(w, 8 * SECOND);
		expect_failures(w, 2);
		world_close(w);
	}
}

/* Most members have not heard from it for longer than its router remembers. */
static void large_view_reports_no_failure(void **state)
{
	struct world *w = world_with_nat(200, 2, 1);

	(void)state;
	world_run(w, 300 * SECOND);
	expect_failures(w, 0);
	world_close(w);
}

static void user_events_arrive(void **state)
{
	struct world *w = world_with_nat(4, 1, 1);
	struct user_event event = {.name = BYTES("deploy")};

	(void)state;
	assert_int_equal(swim_send_user_event(w->node[1].swim, &event, w->now_us, w->out), OK);
	world_carry(w, 1);
	world_run(w, SECOND);
	assert_int_equal(events, 1);
	world_close(w);
}

static bool change_one_source(struct world *w, uint32_t to, struct event *event)
{
	(void)to;
	if (event->kind == EVENT_DATAGRAM) {
		event->datagram.from.ip[1] = NAT_NETWORK;
		w->forge = NULL;
	}
	return true;
}

static uint64_t count_datagrams(bool has_wrong_source)
{
	struct world *w = world_with_nat(3, 0, 1);

	w->forge = has_wrong_source ? change_one_source : NULL;
	world_run(w, 120 * SECOND);
	const uint64_t count = w->datagrams;

	world_close(w);
	return count;
}

/* Somebody on the path can resend a datagram from any address. */
static void wrong_source_attracts_few_datagrams(void **state)
{
	(void)state;
	assert_in_range(count_datagrams(true), 1, count_datagrams(false) + 10);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(small_view_suspects_nobody),
		cmocka_unit_test(only_failed_members_are_reported),
		cmocka_unit_test(large_view_reports_no_failure),
		cmocka_unit_test(user_events_arrive),
		cmocka_unit_test(wrong_source_attracts_few_datagrams),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
