/* Ring probing and eager gossip in a large view. */
#include "gossip/message.h"
#include "test/unit/gossip/world.h"

#define MEMBERS  48u
#define FAILURES 24u
#define STEP_US  (SECOND / 100)

/* Among the members below `failed`, which are still running. */
static uint32_t count_alive_opinions(struct world *w, uint32_t failed)
{
	uint32_t count = 0;

	for (uint32_t i = 0; i < failed; i++)
		count += world_state(w, i, failed) == MEMBER_ALIVE;
	return count;
}

/* Silence the last running member, and run until somebody suspects it. */
static uint64_t time_to_first_suspicion(struct world *w, uint32_t failed)
{
	const uint64_t started_us = w->now_us;

	world_kill(w, failed);
	while (count_alive_opinions(w, failed) == failed && w->now_us < started_us + 60 * SECOND)
		world_run(w, STEP_US);
	return w->now_us - started_us;
}

static struct world *idle_cluster(void)
{
	struct world *w = world_grown(MEMBERS, 1);

	world_run(w, 30 * SECOND);
	return w;
}

static void wait_until_idle(struct world *w)
{
	world_run(w, 40 * SECOND);
	assert_true(world_agrees(w));
}

/* Two probes in consecutive intervals are less than 2 s apart, and a probe fails after 0.5 s. */
static void every_member_is_probed_in_every_interval(void **state)
{
	struct world *w = idle_cluster();
	(void)state;

	for (uint32_t i = 1; i <= FAILURES; i++) {
		assert_in_range(time_to_first_suspicion(w, MEMBERS - i), 1, 26 * SECOND / 10);
		wait_until_idle(w);
	}
	world_close(w);
}

static void failures_are_detected_when_clocks_disagree(void **state)
{
	struct world *w = idle_cluster();
	(void)state;

	for (uint32_t i = 1; i <= FAILURES; i++) {
		for (uint32_t k = 0; k < MEMBERS; k++)
			w->node[k].wall_offset_us = rng_below(&w->rng, 86400 * SECOND);
		world_run(w, 3 * SECOND);
		assert_in_range(time_to_first_suspicion(w, MEMBERS - i), 1, 10 * SECOND);
		wait_until_idle(w);
	}
	world_close(w);
}

static void a_suspicion_spreads_without_waiting_for_the_gossip_timer(void **state)
{
	struct world *w = idle_cluster();
	(void)state;

	(void)time_to_first_suspicion(w, MEMBERS - 1);
	world_run(w, 2 * STEP_US);
	assert_in_range(count_alive_opinions(w, MEMBERS - 1), 0, MEMBERS / 4);
	world_close(w);
}

/* Only the suspicion would have told of the closed port, and a reported death only starts one. */
static void member_that_missed_a_suspicion_tries_the_port_itself(void **state)
{
	struct world *w = idle_cluster();
	const uint32_t failed = MEMBERS - 1;
	const struct member *member = swim_find(w->node[0].swim, w->node[failed].me.id);
	const struct member_update death = {.id = member->info->id,
					    .boot = member->boot,
					    .incarnation = member->incarnation,
					    .state = MEMBER_DEAD,
					    .info_digest = member->info->digest,
					    .accuser = w->node[1].me.id,
					    .accuser_count = 4};
	AUTO_BUFFER body = BUFFER_INIT(DATAGRAM_BODY_MAX);

	(void)state;
	assert_int_equal(message_encode_update(&body, &death), OK);
	w->refuse = true;
	world_kill(w, failed);
	world_tell(w, 0,
		   (struct event){.kind = EVENT_DATAGRAM,
				  .datagram = {.view = w->view,
					       .from = addr_with_port(world_addr(1), 10081),
					       .sender = w->node[1].me.id,
					       .boot = w->node[1].boot,
					       .body = buffer_bytes(&body)}});
	world_run(w, 6 * SECOND / 10);
	assert_int_equal(world_state(w, 0, failed), MEMBER_DEAD);
	world_close(w);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(every_member_is_probed_in_every_interval),
		cmocka_unit_test(failures_are_detected_when_clocks_disagree),
		cmocka_unit_test(a_suspicion_spreads_without_waiting_for_the_gossip_timer),
		cmocka_unit_test(member_that_missed_a_suspicion_tries_the_port_itself),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
