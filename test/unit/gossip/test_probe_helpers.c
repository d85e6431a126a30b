/* Which members a node asks to probe a target that it cannot reach itself. */
#include "gossip/message.h"
#include "test/unit/gossip/world.h"

#define MEMBERS 16u
#define HELPERS 3u

enum { PROBER, TARGET, BRIDGE, OTHER_BRIDGE };

static uint32_t bridge;
static uint32_t requests[MEMBERS], last_seq[MEMBERS];

/* Count the prober's requests, and deliver only those to `bridge`. */
static bool filter_requests(struct world *w, uint32_t to, struct event *event)
{
	struct swim_message message;

	if (event->kind != EVENT_DATAGRAM ||
	    !id_equal(event->datagram.sender, w->node[PROBER].me.id))
		return true;
	struct bytes body = event->datagram.body;

	while (message_next(&body, &message)) {
		if (message.type != MESSAGE_PING_REQ)
			continue;
		assert_false(id_equal(message.probe.target, w->node[to].me.id));
		assert_int_not_equal(message.probe.seq, last_seq[to]);
		last_seq[to] = message.probe.seq;
		requests[to]++;
		return to == bridge;
	}
	return true;
}

static void prove_helper(struct world *w, uint32_t helper)
{
	bridge = helper;
	requests[helper] = 0;
	for (uint32_t second = 0; second < 600 && requests[helper] == 0; second++)
		world_run(w, SECOND);
	assert_int_not_equal(requests[helper], 0);
	world_run(w, 10 * SECOND);
}

static struct world *world_with_proven_helper(void)
{
	struct world *w = world_grown(MEMBERS, 1);

	memset(last_seq, 0, sizeof(last_seq));
	w->forge = filter_requests;
	world_cut(w, PROBER, TARGET, true);
	prove_helper(w, BRIDGE);
	return w;
}

/* Run for a while, and return the number of indirect probes in that time. */
static uint32_t count_probes(struct world *w)
{
	uint32_t total = 0;

	memset(requests, 0, sizeof(requests));
	world_run(w, 600 * SECOND);
	for (uint32_t i = 0; i < MEMBERS; i++)
		total += requests[i];
	assert_true(total >= 10 * HELPERS);
	return total / HELPERS;
}

static void expect_in_every_probe(struct world *w, uint32_t helper)
{
	const uint32_t probes = count_probes(w);

	assert_int_equal(requests[helper], probes);
}

static void helper_that_reached_the_target_is_asked_again(void **state)
{
	struct world *w = world_with_proven_helper();

	(void)state;
	expect_in_every_probe(w, BRIDGE);
	world_close(w);
}

static void later_success_replaces_the_helper(void **state)
{
	struct world *w = world_with_proven_helper();

	(void)state;
	prove_helper(w, OTHER_BRIDGE);
	expect_in_every_probe(w, OTHER_BRIDGE);
	assert_true(requests[BRIDGE] < requests[OTHER_BRIDGE] / 2);
	world_close(w);
}

/* The helper still receives datagrams, so filter_requests() would see such a request. */
static void helper_is_not_asked_to_probe_itself(void **state)
{
	struct world *w = world_with_proven_helper();

	(void)state;
	world_cut(w, PROBER, TARGET, false);
	world_cut(w, BRIDGE, PROBER, true);
	prove_helper(w, OTHER_BRIDGE);
	expect_in_every_probe(w, OTHER_BRIDGE);
	world_close(w);
}

/* Member `from` pings member `to` outside its own probes. */
static void hear(struct world *w, uint32_t to, uint32_t from)
{
	const struct swim_probe_message ping = {.seq = UINT32_MAX, .target = w->node[to].me.id};
	AUTO_BUFFER body = BUFFER_INIT(DATAGRAM_BODY_MAX);

	assert_int_equal(message_encode_probe(&body, MESSAGE_PING, &ping), OK);
	world_tell(w, to,
		   (struct event){.kind = EVENT_DATAGRAM,
				  .datagram = {.view = w->view,
					       .from = addr_with_port(world_addr(from), 10081),
					       .sender = w->node[from].me.id,
					       .boot = w->node[from].boot,
					       .body = buffer_bytes(&body)}});
}

static void expect_ack_through_bridge(uint32_t heard_before, uint32_t heard_after, uint64_t seed)
{
	struct world *w = world_grown(MEMBERS, seed);
	const struct event refusal = {.kind = EVENT_LINK,
				      .link = {.peer.id = w->node[TARGET].me.id,
					       .purpose = PURPOSE_RPC,
					       .broken = true,
					       .refused = true}};

	for (uint32_t i = 0; i < MEMBERS; i++)
		world_cut(w, PROBER, i, i != BRIDGE);
	hear(w, PROBER, heard_before);
	world_tell(w, PROBER, refusal); /* starts the probe */
	world_tell(w, PROBER, refusal);
	hear(w, PROBER, heard_after);
	for (uint32_t step = 0; step < 1000; step++) {
		world_run(w, 1000);
		assert_int_equal(world_state(w, PROBER, TARGET), MEMBER_ALIVE);
	}
	world_close(w);
}

/* The prober reaches only one of the members that it heard before and after a refusal. */
static void ack_of_either_heard_helper_counts(void **state)
{
	(void)state;
	for (uint64_t seed = 1; seed <= 5; seed++) {
		expect_ack_through_bridge(BRIDGE, OTHER_BRIDGE, seed);
		expect_ack_through_bridge(OTHER_BRIDGE, BRIDGE, seed);
	}
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(helper_that_reached_the_target_is_asked_again),
		cmocka_unit_test(later_success_replaces_the_helper),
		cmocka_unit_test(helper_is_not_asked_to_probe_itself),
		cmocka_unit_test(ack_of_either_heard_helper_counts),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
