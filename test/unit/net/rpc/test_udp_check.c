#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "core/base/must.h"
#include "core/base/pack.h"
#include "core/proto/node_rpc.h"
#include "net/rpc/udp_check.h"

static const struct id friend = {{7}}, stranger = {{8}};

struct world {
	struct udp_checks knocks;
	struct outbox *out;
	uint64_t now_us;
};

static int open_world(void **state)
{
	static struct world w;

	w = (struct world){.out = outbox_open(), .now_us = 1000000};
	*state = &w;
	return w.out == NULL;
}

static int close_world(void **state)
{
	struct world *w = *state;

	outbox_close(w->out);
	udp_checks_fini(&w->knocks);
	return 0;
}

static void ask(struct world *w, struct bytes arguments, enum link_purpose purpose,
		uint64_t request)
{
	struct event e = {.kind = EVENT_FRAME, .now_us = w->now_us};
	struct rpc_request call = {.method = RPC_UDP_CHECK, .arguments = arguments};

	e.frame.peer = (struct peer){.addr = addr_v4(10, 0, 0, 5, 40000), .link = 3};
	e.frame.purpose = purpose;
	e.frame.request_id = request;
	udp_checks_start(&w->knocks, &e, &call, w->out);
}

static void ask_for(struct world *w, struct id who, enum link_purpose purpose, uint64_t request)
{
	const struct udp_check_request args = {VIEW_ALL, who, addr_v4(10, 0, 0, 99, 10081)};
	struct buffer b;

	buffer_init(&b, 128);
	must(udp_check_request_encode(&args, &b) == OK);
	ask(w, buffer_bytes(&b), purpose, request);
	buffer_fini(&b);
}

/* The answer under way to `request`: its exit code, or -1; `heard` as it says. */
static int answered(struct world *w, uint64_t request, bool *heard)
{
	struct rpc_response a;

	for (size_t i = 0; i < outbox_count(w->out); i++) {
		const struct effect *e = outbox_at(w->out, i);
		if (e->kind != EFFECT_FRAME || e->frame.request_id != request)
			continue;
		assert_int_equal(rpc_response_decode(e->frame.body, &a), OK);
		if (a.code == EXIT_OK) {
			struct udp_check_response response;

			assert_int_equal(udp_check_response_decode(a.body, &response), OK);
			*heard = response.received;
		}
		return a.code;
	}
	return -1;
}

static uint32_t sent_to(struct world *w, struct addr to)
{
	uint32_t count = 0;

	for (size_t i = 0; i < outbox_count(w->out); i++) {
		const struct effect *e = outbox_at(w->out, i);
		if (e->kind == EFFECT_DATAGRAM && addr_equal(e->send.to, to)) {
			assert_int_equal(e->send.body.len, 0);
			count++;
		}
	}
	return count;
}

static void run_until_idle(struct world *w)
{
	for (uint64_t at; (at = udp_checks_deadline_us(&w->knocks)) != UINT64_MAX;) {
		w->now_us = at;
		udp_checks_turn(&w->knocks, at, w->out);
	}
}

static void what_is_no_request_is_refused(void **state)
{
	struct world *w = *state;
	bool heard;

	ask(w, BYTES("\x90"), PURPOSE_LOCAL, 1);
	assert_int_equal(answered(w, 1, &heard), EXIT_USAGE);
	ask(w, BYTES("\x93\x01\xc4\x10\7\0\0\0\0\0\0\0\0\0\0\0\0\0\0\0\xc4\0"), PURPOSE_LOCAL, 2);
	assert_int_equal(answered(w, 2, &heard), EXIT_USAGE);
	assert_int_equal(udp_checks_deadline_us(&w->knocks), UINT64_MAX);
}

static void too_many_at_one_time_are_refused(void **state)
{
	struct world *w = *state;
	bool heard;

	for (uint32_t i = 0; i < UDP_CHECKS_MAX; i++)
		ask_for(w, friend, PURPOSE_LOCAL, i + 1);
	assert_int_equal(outbox_count(w->out), 0);
	ask_for(w, friend, PURPOSE_LOCAL, 99);
	assert_int_equal(answered(w, 99, &heard), EXIT_ERROR);
	run_until_idle(w);
	outbox_clear(w->out);
	ask_for(w, friend, PURPOSE_LOCAL, 100);
	assert_int_equal(answered(w, 100, &heard), -1);
}

static void who_calls_from_elsewhere_is_knocked_at_where_he_calls_from(void **state)
{
	struct world *w = *state;

	ask_for(w, friend, PURPOSE_RPC, 1);
	run_until_idle(w);
	assert_int_equal(sent_to(w, addr_v4(10, 0, 0, 99, 10081)), 0);
	assert_in_range(sent_to(w, addr_v4(10, 0, 0, 5, 10081)), 3, 10);
}

static void silence_is_answered_in_the_end(void **state)
{
	struct world *w = *state;
	bool heard = true;

	ask_for(w, friend, PURPOSE_LOCAL, 1);
	udp_checks_receive(&w->knocks, VIEW_ALL, stranger, w->out);
	udp_checks_receive(&w->knocks, VIEW_SCHEDULERS, friend, w->out);
	assert_int_equal(answered(w, 1, &heard), -1);
	run_until_idle(w);
	assert_int_equal(w->now_us, 1000000 + UDP_CHECK_DURATION_MS * 1000);
	assert_int_equal(answered(w, 1, &heard), EXIT_OK);
	assert_false(heard);
}

static void a_knock_is_answered_at_once_and_ours_go_on(void **state)
{
	struct world *w = *state;
	bool heard = false;

	ask_for(w, friend, PURPOSE_LOCAL, 1);
	udp_checks_receive(&w->knocks, VIEW_ALL, friend, w->out);
	assert_int_equal(answered(w, 1, &heard), EXIT_OK);
	assert_true(heard);
	outbox_clear(w->out);
	udp_checks_receive(&w->knocks, VIEW_ALL, friend, w->out);
	run_until_idle(w);
	assert_int_equal(answered(w, 1, &heard), -1);
	assert_in_range(sent_to(w, addr_v4(10, 0, 0, 99, 10081)), 3, 10);
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, open_world, close_world)

int main(void)
{
	const struct CMUnitTest tests[] = {
		TEST(what_is_no_request_is_refused),
		TEST(too_many_at_one_time_are_refused),
		TEST(who_calls_from_elsewhere_is_knocked_at_where_he_calls_from),
		TEST(silence_is_answered_in_the_end),
		TEST(a_knock_is_answered_at_once_and_ours_go_on),
	};
	return cmocka_run_group_tests(tests, NULL, NULL);
}
