#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <string.h>

#include <cmocka.h>

#include "core/proto/fetch.h"
#include "core/proto/rpc.h"
#include "net/node/event_handler.h"

#define NOW UINT64_C(1000000000)

struct world {
	struct event_handlers handlers;
	struct outbox *out;
};

static int open_world(void **state)
{
	static struct world w;

	w = (struct world){.out = outbox_open()};
	*state = &w;
	return 0;
}

static int close_world(void **state)
{
	struct world *w = *state;

	event_handlers_fini(&w->handlers);
	outbox_close(w->out);
	return 0;
}

static void add(struct world *w, const char *name, uint32_t wait_ms)
{
	const struct user_event n = {.origin = {{1}},
				     .uid = 1000,
				     .wait_ms = wait_ms,
				     .name = bytes_str(name),
				     .payload = BYTES("1.4")};
	const struct event_handler_run run = event_handler_run_make(&n, "h1", NOW);

	assert_true(event_handlers_enqueue(&w->handlers, &run));
}

static void turn(struct world *w, uint64_t now_us)
{
	event_handlers_turn(&w->handlers, "/etc/on-event -v", "h2", now_us, w->out);
}

static uint64_t begun(struct world *w, size_t at, struct fetch_request *f)
{
	static uint8_t room[8192];
	struct buffer texts = {.data = room, .capacity = sizeof(room), .limit = sizeof(room)};
	const struct effect *e = outbox_at(w->out, at);

	assert_int_equal(e->kind, EFFECT_FETCH);
	assert_int_equal(fetch_request_decode(e->fetch.body, &texts, f), OK);
	return e->fetch.token;
}

static bool ended(struct world *w, uint64_t token, uint32_t status, const char *line,
		  struct event_handler_result *out)
{
	struct event e = {.kind = EVENT_FETCHED};
	struct buffer values, body;
	struct pack p;

	buffer_init(&values, 65536);
	buffer_init(&body, 65536);
	pack_init(&p, &values);
	fetch_value_encode(&p, 0, bytes_str(line));
	fetch_value_encode(&p, 0, BYTES("end"));
	assert_int_equal(fetch_response_encode(&(struct fetch_response){.status = status}, 2,
					       buffer_bytes(&values), &body),
			 OK);
	e.fetched.token = token;
	e.fetched.body = buffer_bytes(&body);
	bool is = event_handlers_take_result(&w->handlers, &e, out);
	buffer_fini(&values);
	buffer_fini(&body);
	return is;
}

static void it_is_told_what_happened_and_where(void **state)
{
	struct world *w = *state;
	struct fetch_request f;

	add(w, "deploy", 0);
	turn(w, NOW);
	begun(w, 0, &f);
	assert_string_equal(f.method, "HANDLE");
	assert_string_equal(f.url, "/etc/on-event -v");
	assert_non_null(strstr(f.headers, "WITAN_EVENT=deploy\n"));
	assert_non_null(strstr(f.headers, "WITAN_FROM=h1\n"));
	assert_non_null(strstr(f.headers, "WITAN_FROM_UID=1000\n"));
	assert_non_null(strstr(f.headers, "WITAN_NODE_NAME=h2\n"));
	assert_true(bytes_equal(f.body, BYTES("1.4")));
	assert_int_equal(f.timeout_ms, EVENT_HANDLER_TIMEOUT_MS);
}

static void only_some_run_at_one_time_and_in_order(void **state)
{
	struct world *w = *state;
	struct event_handler_result h;
	struct fetch_request f;

	for (uint32_t i = 0; i < EVENT_HANDLERS_RUNNING_MAX; i++)
		add(w, "first", 5000);
	add(w, "second", 0);
	turn(w, NOW);
	assert_int_equal(outbox_count(w->out), EVENT_HANDLERS_RUNNING_MAX);
	uint64_t token = begun(w, 1, &f);
	assert_false(ended(w, 4711, 0, "of another", &h));
	assert_true(ended(w, token, 3, "no disk", &h));
	assert_int_equal(h.code, 3);
	assert_string_equal(h.text, "no disk\nend");
	assert_false(h.truncated);
	turn(w, NOW);
	begun(w, EVENT_HANDLERS_RUNNING_MAX, &f);
	assert_non_null(strstr(f.headers, "WITAN_EVENT=second\n"));
}

static void a_long_answer_is_cut(void **state)
{
	struct world *w = *state;
	char line[2 * QUERY_RESPONSE_SIZE_MAX];
	struct event_handler_result h;
	struct fetch_request f;

	memset(line, 'x', sizeof(line));
	line[sizeof(line) - 1] = '\0';
	add(w, "disk", 5000);
	turn(w, NOW);
	assert_true(ended(w, begun(w, 0, &f), 0, line, &h));
	assert_true(h.truncated);
	assert_int_equal(strlen(h.text), QUERY_RESPONSE_SIZE_MAX);
}

static void who_does_not_end_leaves_time_to_say_so(void **state)
{
	struct world *w = *state;
	struct event e = {.kind = EVENT_FETCHED};
	struct event_handler_result h;
	struct buffer body;
	struct fetch_request f;

	add(w, "disk", 5000);
	turn(w, NOW);
	e.fetched.token = begun(w, 0, &f);
	assert_in_range(f.timeout_ms, 4000, 4600);
	buffer_init(&body, 1024);
	assert_int_equal(
		fetch_response_encode(
			&(struct fetch_response){.err = ERR_TIMEOUT,
						 .error = BYTES("did not end within 4500 ms")},
			0, BYTES(""), &body),
		OK);
	e.fetched.body = buffer_bytes(&body);
	assert_true(event_handlers_take_result(&w->handlers, &e, &h));
	assert_int_equal(h.code, EXIT_TIMEOUT);
	assert_string_equal(h.text, "event_handler: did not end within 4500 ms");
	buffer_fini(&body);
}

static void what_nobody_waits_for_any_more_is_not_begun(void **state)
{
	struct world *w = *state;

	add(w, "disk", 5000);
	turn(w, NOW + 5000000);
	assert_int_equal(outbox_count(w->out), 0);
	assert_int_equal(w->handlers.count, 0);
}

static void too_many_are_refused(void **state)
{
	struct world *w = *state;
	const struct event_handler_run run = {.name = "deploy"};

	for (uint32_t i = 0; i < EVENT_HANDLERS_QUEUE_MAX; i++)
		add(w, "deploy", 0);
	assert_false(event_handlers_enqueue(&w->handlers, &run));
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test_setup_teardown(it_is_told_what_happened_and_where, open_world,
						close_world),
		cmocka_unit_test_setup_teardown(only_some_run_at_one_time_and_in_order, open_world,
						close_world),
		cmocka_unit_test_setup_teardown(a_long_answer_is_cut, open_world, close_world),
		cmocka_unit_test_setup_teardown(who_does_not_end_leaves_time_to_say_so, open_world,
						close_world),
		cmocka_unit_test_setup_teardown(what_nobody_waits_for_any_more_is_not_begun,
						open_world, close_world),
		cmocka_unit_test_setup_teardown(too_many_are_refused, open_world, close_world),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
