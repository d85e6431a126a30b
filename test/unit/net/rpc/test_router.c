/* Where a call goes, and what its caller hears when it goes nowhere. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <string.h>

#include <cmocka.h>

#include "core/base/must.h"
#include "core/proto/frame_types.h"
#include "net/rpc/router.h"

#define SECOND UINT64_C(1000000)

struct world {
	struct router *api;
	struct outbox *outbox;
	struct router_view map;
	uint64_t now_us;
};

static struct id node(uint8_t n)
{
	return (struct id){{n}};
}

static struct peer peer(uint8_t n)
{
	return (struct peer){.id = node(n), .addr = addr_v4(10, 0, 0, n, 8081)};
}

static int set_up(void **state)
{
	static struct world w;

	w = (struct world){.api = router_open(1), .outbox = outbox_open(), .now_us = SECOND};
	w.map.self = node(1);
	w.map.is_scheduler = true;
	*state = &w;
	return 0;
}

static int tear_down(void **state)
{
	struct world *w = *state;

	router_close(w->api);
	outbox_close(w->outbox);
	return 0;
}

static enum router_target route(struct world *w, const struct rpc_request *call)
{
	struct event e = {.kind = EVENT_FRAME, .now_us = w->now_us};

	e.frame.peer = (struct peer){.link = 9};
	e.frame.purpose = PURPOSE_LOCAL;
	e.frame.type = FRAME_REQUEST;
	e.frame.request_id = 7;
	outbox_clear(w->outbox);
	return router_route(w->api, &e, call, &w->map, w->outbox);
}

/* One asks for the jobs, after so many hops. The frame that this brought, and to whom. */
static const struct effect *ask(struct world *w, uint8_t hops)
{
	const struct rpc_request call = {.method = RPC_JOBS, .hops = hops};

	assert_int_equal(route(w, &call), ROUTER_HANDLED);
	assert_int_equal(outbox_count(w->outbox), 1);
	return outbox_at(w->outbox, 0);
}

static void assert_refused(const struct effect *e, const char *why)
{
	struct rpc_response a;

	assert_int_equal(e->frame.type, FRAME_RESPONSE);
	assert_int_equal(e->frame.request_id, 7);
	assert_int_equal(rpc_response_decode(e->frame.body, &a), OK);
	assert_int_equal(a.code, EXIT_NO_DIRECTOR);
	assert_int_equal(a.error.len, strlen(why));
	assert_memory_equal(a.error.data, why, a.error.len);
}

static void assert_passed_on(const struct effect *e, uint8_t to, uint8_t hops)
{
	struct rpc_request c;

	assert_int_equal(e->frame.type, FRAME_REQUEST);
	assert_true(id_equal(e->frame.peer.id, node(to)));
	assert_int_equal(rpc_request_decode(e->frame.body, &c), OK);
	assert_int_equal(c.hops, hops);
}

static void link_is(struct world *w, uint8_t n, enum link_purpose purpose, bool up)
{
	struct event e = {.kind = EVENT_LINK, .now_us = w->now_us};

	e.link.peer = peer(n);
	e.link.purpose = purpose;
	e.link.up = up;
	router_step(w->api, &e, w->outbox);
}

static void who_knows_neither_director_nor_anybody_says_that_there_is_none(void **state)
{
	assert_refused(ask(*state, 0), "no director now");
}

static void a_call_does_not_go_round_for_ever(void **state)
{
	struct world *w = *state;

	w->map.relay = peer(2);
	assert_refused(ask(w, RPC_HOPS_MAX), "no director now");
}

static void who_knows_why_nobody_directs_says_it(void **state)
{
	struct world *w = *state;

	w->map.no_director_reason = "no quorum";
	assert_refused(ask(w, 0), "no quorum");
	w->map.relay = peer(2);
	assert_passed_on(ask(w, 0), 2, 1);
	link_is(w, 2, PURPOSE_RPC, false);
	assert_refused(outbox_at(w->outbox, outbox_count(w->outbox) - 1), "no quorum");
}

static void who_knows_no_director_asks_through_another(void **state)
{
	struct world *w = *state;

	w->map.relay = peer(2);
	assert_passed_on(ask(w, 0), 2, 1);
	w->map.director = peer(3);
	assert_passed_on(ask(w, 1), 3, 2);
}

static void a_scheduler_answers_for_another_unless_that_is_named(void **state)
{
	struct world *w = *state;
	struct rpc_request call = {.method = RPC_DIRECTOR_STATUS};

	w->map.director = w->map.named_node = peer(3);
	assert_int_equal(route(w, &call), ROUTER_LOCAL);
	call.node = node(1);
	assert_int_equal(route(w, &call), ROUTER_LOCAL);
	call.node = node(3);
	assert_int_equal(route(w, &call), ROUTER_HANDLED);
	assert_passed_on(outbox_at(w->outbox, 0), 3, 1);
}

static void answered(struct world *w, uint8_t n, uint64_t request)
{
	struct event e = {.kind = EVENT_FRAME, .now_us = w->now_us};

	e.frame.peer = peer(n);
	e.frame.purpose = PURPOSE_RPC;
	e.frame.type = FRAME_RESPONSE;
	e.frame.request_id = request;
	outbox_clear(w->outbox);
	router_step(w->api, &e, w->outbox);
}

/* A director may still hold a call of the node that was killed, and answer it to the one that started since. */
static void an_answer_to_an_earlier_life_is_nobodys(void **state)
{
	struct world *w = *state;
	uint64_t before, now;

	w->map.director = peer(3);
	before = ask(w, 0)->frame.request_id;
	router_close(w->api);
	w->api = router_open(2);
	now = ask(w, 0)->frame.request_id;
	answered(w, 3, before);
	assert_int_equal(outbox_count(w->outbox), 0);
	answered(w, 3, now);
	assert_int_equal(outbox_count(w->outbox), 1);
	assert_int_equal(outbox_at(w->outbox, 0)->frame.request_id, 7);
}

static void whoever_waits_for_a_node_that_goes_hears_of_it_once(void **state)
{
	struct world *w = *state;

	w->map.director = peer(3);
	ask(w, 0);
	outbox_clear(w->outbox);
	link_is(w, 2, PURPOSE_RPC, false);
	assert_int_equal(outbox_count(w->outbox), 0);
	link_is(w, 3, PURPOSE_RPC, false);
	link_is(w, 3, PURPOSE_RPC, false);
	assert_int_equal(outbox_count(w->outbox), 1);
	assert_refused(outbox_at(w->outbox, 0), "cannot reach the director");
}

static void who_waits_for_a_director_that_has_a_successor_is_told_to_ask_again(void **state)
{
	struct world *w = *state;
	struct event wake = {.kind = EVENT_WAKE, .now_us = 2 * SECOND};

	w->map.director = peer(3);
	ask(w, 0);
	outbox_clear(w->outbox);
	router_director_replaced(w->api, node(2), w->now_us);
	assert_true(router_deadline_us(w->api) > 30 * SECOND);
	router_director_replaced(w->api, node(3), w->now_us);
	assert_int_equal(router_deadline_us(w->api), wake.now_us);
	router_step(w->api, &wake, w->outbox);
	assert_int_equal(outbox_count(w->outbox), 1);
	assert_refused(outbox_at(w->outbox, 0),
		       "the director changed during the request; try again");
}

static void who_could_not_be_reached_is_away_until_it_is_heard_or_for_a_while(void **state)
{
	struct world *w = *state;

	assert_false(router_is_unreachable(w->api, node(2), w->now_us));
	link_is(w, 2, PURPOSE_RPC, false);
	link_is(w, 3, PURPOSE_BULK, false);
	assert_true(router_is_unreachable(w->api, node(2), w->now_us));
	link_is(w, 2, PURPOSE_RPC, true);
	assert_false(router_is_unreachable(w->api, node(2), w->now_us));
	assert_true(router_is_unreachable(w->api, node(3), w->now_us));
	assert_false(router_is_unreachable(w->api, node(3), w->now_us + 10 * SECOND));
}

static void of_many_that_are_away_the_latest_are_known(void **state)
{
	struct world *w = *state;

	for (uint8_t n = 10; n < 100; n++, w->now_us++)
		link_is(w, n, PURPOSE_RPC, false);
	assert_false(router_is_unreachable(w->api, node(10), w->now_us));
	for (uint8_t n = 90; n < 100; n++)
		assert_true(router_is_unreachable(w->api, node(n), w->now_us));
}

/* Hold a request of local client 9. Returns the question, or the refusal. */
static const struct effect *hold(struct world *w)
{
	const struct event request = {.kind = EVENT_FRAME,
				      .frame = {.peer.link = 9,
						.purpose = PURPOSE_LOCAL,
						.type = FRAME_REQUEST,
						.request_id = 7,
						.body = BYTES("held")}};

	outbox_clear(w->outbox);
	router_hold(w->api, &request, &(struct rpc_request){.method = RPC_AUTHORIZE}, &w->map,
		    w->outbox);
	return outbox_at(w->outbox, 0);
}

static void only_the_director_releases_a_held_request(void **state)
{
	struct world *w = *state;
	struct event answer = {.kind = EVENT_FRAME,
			       .frame = {.peer = peer(3),
					 .type = FRAME_RESPONSE,
					 .body = BYTES("\x93\x00\xc4\x00\xa0")}};
	struct released_request released;

	assert_refused(hold(w), "no director now");
	w->map.director = peer(2);
	answer.frame.request_id = hold(w)->frame.request_id;
	assert_false(router_release(w->api, &answer, &released));
	answer.frame.peer = peer(2);
	assert_true(router_release(w->api, &answer, &released));
	assert_int_equal(released.event.frame.peer.link, 9);
	assert_int_equal(released.event.frame.request_id, 7);
	assert_true(bytes_equal(released.event.frame.body, BYTES("held")));
	buffer_fini(&released.body);
	assert_false(router_release(w->api, &answer, &released));
}

static void held_requests_leave_room_for_forwarding(void **state)
{
	struct world *w = *state;
	struct rpc_response response;
	uint32_t unknown_outcomes = 0;

	w->map.director = peer(2);
	while (hold(w)->frame.type == FRAME_REQUEST)
		continue;
	assert_passed_on(ask(w, 0), 2, 1);
	outbox_clear(w->outbox);
	link_is(w, 2, PURPOSE_RPC, false);
	for (size_t i = 0; i < outbox_count(w->outbox); i++) {
		assert_int_equal(
			rpc_response_decode(outbox_at(w->outbox, i)->frame.body, &response), OK);
		unknown_outcomes += response.kind == RPC_ERROR_OUTCOME_UNKNOWN;
	}
	assert_int_equal(unknown_outcomes, 1);
	assert_passed_on(hold(w), 2, 1);
}

static void metrics_come_from_the_named_node(void **state)
{
	struct world *w = *state;
	struct rpc_request request = {.method = RPC_METRICS};

	w->map.named_node = peer(3);
	assert_int_equal(route(w, &request), ROUTER_LOCAL);
	request.node = node(3);
	assert_int_equal(route(w, &request), ROUTER_HANDLED);
	assert_passed_on(outbox_at(w->outbox, 0), 3, 1);
}

static void request_for_named_node_tries_each_route_once(void **state)
{
	const struct rpc_request request = {.method = RPC_OUTPUT, .node = node(2)};
	struct world *w = *state;

	w->map.named_node = peer(2);
	w->map.named_relay = peer(3);
	route(w, &request);
	link_is(w, 2, PURPOSE_BULK, false);
	link_is(w, 2, PURPOSE_RPC, false);
	link_is(w, 3, PURPOSE_BULK, false);
	assert_int_equal(outbox_count(w->outbox), 3);
	assert_passed_on(outbox_at(w->outbox, 0), 2, 1);
	assert_passed_on(outbox_at(w->outbox, 1), 3, 1);
	assert_refused(outbox_at(w->outbox, 2), "cannot reach the node that handles this request");
}

static void relay_is_used_until_a_probe_connects(void **state)
{
	const struct rpc_request request = {.method = RPC_OUTPUT, .node = node(2)};
	struct world *w = *state;

	w->map.named_node = peer(2);
	w->map.named_relay = peer(3);
	link_is(w, 2, PURPOSE_BULK, false);
	route(w, &request);
	assert_passed_on(outbox_at(w->outbox, 0), 3, 1);
	assert_passed_on(outbox_at(w->outbox, 1), 2, 1);
	route(w, &request);
	assert_int_equal(outbox_count(w->outbox), 1);
	/* An older relay would answer with its own metrics. */
	route(w, &(struct rpc_request){.method = RPC_METRICS, .node = node(2)});
	assert_passed_on(outbox_at(w->outbox, 0), 2, 1);
	link_is(w, 2, PURPOSE_BULK, true);
	route(w, &request);
	assert_passed_on(outbox_at(w->outbox, 0), 2, 1);
}

int main(void)
{
#define T(name) cmocka_unit_test_setup_teardown(name, set_up, tear_down)
	const struct CMUnitTest tests[] = {
		cmocka_unit_test_setup_teardown(only_the_director_releases_a_held_request, set_up,
						tear_down),
		cmocka_unit_test_setup_teardown(held_requests_leave_room_for_forwarding, set_up,
						tear_down),
		cmocka_unit_test_setup_teardown(metrics_come_from_the_named_node, set_up,
						tear_down),
		T(who_knows_neither_director_nor_anybody_says_that_there_is_none),
		T(request_for_named_node_tries_each_route_once),
		T(relay_is_used_until_a_probe_connects),
		T(a_call_does_not_go_round_for_ever),
		T(who_knows_why_nobody_directs_says_it),
		T(who_knows_no_director_asks_through_another),
		T(a_scheduler_answers_for_another_unless_that_is_named),
		T(an_answer_to_an_earlier_life_is_nobodys),
		T(whoever_waits_for_a_node_that_goes_hears_of_it_once),
		T(who_waits_for_a_director_that_has_a_successor_is_told_to_ask_again),
		T(who_could_not_be_reached_is_away_until_it_is_heard_or_for_a_while),
		T(of_many_that_are_away_the_latest_are_known),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
