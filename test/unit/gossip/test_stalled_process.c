/* A member that does not answer gets more time while its host acknowledges TCP. */
#include "gossip/message.h"
#include "test/unit/gossip/world.h"

struct profile {
	bool is_fast;
	uint64_t tolerated_us; /* no stall of this length is reported */
	uint64_t reported_us;  /* all have reported a lasting one by then */
};

static const struct profile profiles[] = {
	{false, 8 * SECOND, 13 * SECOND},
	{true, 4 * SECOND, 6 * SECOND},
};
static const uint32_t sizes[] = {2, 3, 4, 5, 12, 40};

#define SIZE_COUNT (sizeof(sizes) / sizeof(sizes[0]))
#define CASE_COUNT (2 * SIZE_COUNT)
#define FOREVER    (3600 * SECOND)

static const struct profile *profile_of(uint32_t seed)
{
	return &profiles[seed / SIZE_COUNT % 2];
}

/* Consecutive seeds go through all sizes, profiles and views. */
static struct world *cluster(uint32_t seed)
{
	struct world *w = world_open(sizes[seed % SIZE_COUNT], seed);

	w->is_fast = profile_of(seed)->is_fast;
	w->view = seed / CASE_COUNT % 2 ? VIEW_SCHEDULERS : VIEW_ALL;
	for (uint32_t i = 0; i < w->count; i++) {
		w->node[i].facts.roles = ROLE_SCHEDULER;
		world_start(w, i);
		if (i > 0)
			world_join(w, i, 0);
		world_run(w, SECOND / 4);
	}
	world_run(w, 10 * SECOND + rng_below(&w->rng, SECOND));
	assert_true(world_agrees(w));
	return w;
}

static uint32_t report_count(const struct world *w)
{
	uint32_t count = 0;

	for (uint32_t i = 0; i < w->count; i++)
		count += w->node[i].failures + w->node[i].isolated;
	return count;
}

/* Stall all members from `first` on. Closes the world. */
static void expect_stall_is_tolerated(struct world *w, uint32_t first, uint32_t seed)
{
	for (uint32_t i = first; i < w->count; i++)
		world_stall(w, i, profile_of(seed)->tolerated_us);
	world_run(w, profile_of(seed)->tolerated_us + 10 * SECOND);
	if (report_count(w) != 0)
		fail_msg("seed %u: %u of %u members stalled, and %u reports followed", seed,
			 w->count - first, w->count, report_count(w));
	world_close(w);
}

static void stall_of_one_member_is_not_reported(void **state)
{
	(void)state;
	for (uint32_t seed = 0; seed < 4 * CASE_COUNT; seed++) {
		struct world *w = cluster(seed);

		expect_stall_is_tolerated(w, w->count - 1, seed);
	}
}

static void stall_of_several_members_is_not_reported(void **state)
{
	(void)state;
	for (uint32_t seed = 0; seed < 2 * CASE_COUNT; seed++) {
		struct world *w = cluster(seed);

		expect_stall_is_tolerated(w, (uint32_t)rng_between(&w->rng, 1, w->count - 1), seed);
	}
}

static void node_whose_peers_all_stall_is_not_isolated(void **state)
{
	(void)state;
	for (uint32_t seed = 0; seed < 2 * CASE_COUNT; seed++)
		expect_stall_is_tolerated(cluster(seed), 1, seed);
}

static void stall_is_not_reported_under_packet_loss(void **state)
{
	(void)state;
	for (uint32_t seed = 0; seed < 2 * CASE_COUNT; seed++) {
		struct world *w = cluster(seed);

		w->loss_permille = w->count > 3 ? 50 : 0; /* else one loss hides all evidence */
		expect_stall_is_tolerated(w, w->count - 1, seed);
	}
}

static bool only_first_member_sees_acks(struct world *w, uint32_t to, struct event *event)
{
	(void)w;
	return event->kind != EVENT_LINK_ACKED || to == 0;
}

/* Members of the previous release accuse without evidence. So do those whose check came too early. */
static void evidence_of_one_member_holds_back_the_others(void **state)
{
	(void)state;
	for (uint32_t seed = 0; seed < 4 * CASE_COUNT; seed++) {
		if (sizes[seed % SIZE_COUNT] > 3)
			continue; /* the first member might not probe in time */
		struct world *w = cluster(seed);

		w->forge = only_first_member_sees_acks;
		expect_stall_is_tolerated(w, w->count - 1, seed);
	}
}

/* The same goes for a proxy that acknowledges on behalf of a dead host. */
static void lasting_stall_is_reported_by_all(void **state)
{
	(void)state;
	for (uint32_t seed = 0; seed < 2 * CASE_COUNT; seed++) {
		struct world *w = cluster(seed);

		world_stall(w, 1, FOREVER);
		world_run(w, profile_of(seed)->reported_us);
		for (uint32_t i = 0; i < w->count; i++)
			if (i != 1)
				assert_int_equal(world_state(w, i, 1), MEMBER_DEAD);
		world_close(w);
	}
}

static void kill_during_a_stall_is_reported_at_once(void **state)
{
	(void)state;
	for (uint32_t seed = 0; seed < CASE_COUNT; seed++) {
		struct world *w = cluster(seed);
		const uint64_t stall_us = profile_of(seed)->tolerated_us / 2;

		w->refuse = true;
		world_stall(w, 1, stall_us);
		world_run(w, stall_us - 1);
		world_break(w, 1);
		assert_in_range(world_settle(w, FOREVER), 0, stall_us / 2000);
		world_close(w);
	}
}

static uint64_t ms_until_silence_is_known(struct world *w)
{
	world_kill(w, 1);
	const uint64_t ms = world_settle(w, FOREVER);

	world_close(w);
	return ms;
}

static void earlier_stall_does_not_delay_a_silent_host(void **state)
{
	(void)state;
	for (uint32_t seed = 0; seed < CASE_COUNT; seed++) {
		struct world *w = cluster(seed);
		const uint64_t tolerated_us = profile_of(seed)->tolerated_us;

		world_stall(w, 1, tolerated_us);
		world_run(w, tolerated_us + 60 * SECOND);
		assert_in_range(ms_until_silence_is_known(w), 0, tolerated_us / 1000 * 3 / 4);
	}
}

/* The dial ends as if a proxy had accepted the connection and closed it. */
static bool accept_and_close(struct world *w, uint32_t to, struct event *event)
{
	(void)w;
	(void)to;
	if (event->kind == EVENT_LINK)
		event->link.refused = false;
	return true;
}

static void proxy_that_closes_the_connection_delays_nothing(void **state)
{
	(void)state;
	for (uint32_t seed = 0; seed < CASE_COUNT; seed++) {
		struct world *plain = cluster(seed), *proxied = cluster(seed);

		plain->refuse = proxied->refuse = true;
		plain->forge = proxied->forge = accept_and_close;
		proxied->node[1].acks_until_us = proxied->now_us + FOREVER;
		assert_int_equal(ms_until_silence_is_known(proxied),
				 ms_until_silence_is_known(plain));
	}
}

static void stall_is_a_trailing_field_of_the_update(void **state)
{
	struct member_update update = {.id = {{1}}, .state = MEMBER_SUSPECT, .accuser = {{2}}};
	AUTO_BUFFER plain = BUFFER_INIT(256);
	AUTO_BUFFER stalled = BUFFER_INIT(256);
	const size_t header_len = 2; /* the type, and the length of the array */
	struct swim_message message;

	(void)state;
	assert_int_equal(message_encode_update(&plain, &update), OK);
	update.stalled = true;
	assert_int_equal(message_encode_update(&stalled, &update), OK);
	assert_int_equal(stalled.len, plain.len + 1);
	assert_memory_equal(stalled.data + header_len, plain.data + header_len,
			    plain.len - header_len);

	struct bytes body = buffer_bytes(&stalled);

	assert_int_equal(message_validate(body), OK);
	assert_true(message_next(&body, &message));
	assert_true(message.update.stalled);
	body = buffer_bytes(&plain);
	assert_true(message_next(&body, &message));
	assert_false(message.update.stalled);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(stall_of_one_member_is_not_reported),
		cmocka_unit_test(stall_of_several_members_is_not_reported),
		cmocka_unit_test(node_whose_peers_all_stall_is_not_isolated),
		cmocka_unit_test(stall_is_not_reported_under_packet_loss),
		cmocka_unit_test(evidence_of_one_member_holds_back_the_others),
		cmocka_unit_test(lasting_stall_is_reported_by_all),
		cmocka_unit_test(kill_during_a_stall_is_reported_at_once),
		cmocka_unit_test(earlier_stall_does_not_delay_a_silent_host),
		cmocka_unit_test(proxy_that_closes_the_connection_delays_nothing),
		cmocka_unit_test(stall_is_a_trailing_field_of_the_update),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
