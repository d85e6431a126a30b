#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <string.h>

#include <cmocka.h>

#include "core/proto/listing.h"
#include "core/proto/rpc.h"
#include "net/node/query.h"

#define SECOND UINT64_C(1000000)

static const struct id a = {{1}}, b = {{2}}, stranger = {{3}};

struct world {
	struct queries queries;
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

	queries_fini(&w->queries);
	outbox_close(w->out);
	return 0;
}

static void ask(struct world *w, uint64_t time, uint64_t link)
{
	struct event e = {.kind = EVENT_FRAME};
	struct user_event n = {.lamport_time = time, .wait_ms = 1000};

	e.frame.peer.link = link;
	e.frame.purpose = PURPOSE_LOCAL;
	e.frame.request_id = time;
	struct query *q = queries_add(&w->queries, &e);
	assert_non_null(q);
	query_add_target(q, a, "a");
	query_add_target(q, b, "b");
	query_start(q, &n, SECOND);
}

static void response(struct world *w, uint64_t time, struct id from, const char *text)
{
	const struct query_response r = {
		.lamport_time = time, .from = from, .payload = bytes_str(text)};

	queries_handle_response(&w->queries, &r, SECOND + 500, w->out);
}

struct told {
	uint64_t asked;
	bool over;
	char rows[256]; /* "node answer," of each */
};

/* The oldest answer that was not looked at. */
static struct told told(struct world *w, size_t *at)
{
	const struct effect *e = outbox_at(w->out, (*at)++);
	struct told t = {0};
	struct listing_cursor rows;
	struct rpc_response answer;
	struct unpack u;
	struct listing_cell c;

	assert_int_equal(e->kind, EFFECT_FRAME);
	assert_int_equal(rpc_response_decode(e->frame.body, &answer), OK);
	assert_int_equal(answer.code, EXIT_OK);
	unpack_init(&u, answer.body);
	assert_int_equal(unpack_array(&u, 3), 3);
	t.asked = unpack_u64(&u);
	t.over = unpack_bool(&u);
	assert_int_equal(listing_cursor_init(unpack_bin(&u, FRAME_MAX), &rows), OK);
	for (uint32_t i = 0; listing_cursor_next(&rows, &c) == OK; i++)
		if (i % rows.column_count < 2) {
			strncat(t.rows, c.kind == CELL_NIL ? "-" : (const char *)c.text.data,
				c.kind == CELL_NIL ? 1 : c.text.len);
			strcat(t.rows, i % rows.column_count ? "," : " ");
		}
	return t;
}

static void each_node_counts_once_and_the_last_ends_it(void **state)
{
	struct world *w = *state;
	struct told t;
	size_t at = 0;

	ask(w, 7, 1);
	response(w, 7, a, "well");
	response(w, 7, a, "well");
	response(w, 7, stranger, "me, too");
	response(w, 8, b, "to another");
	assert_int_equal(outbox_count(w->out), 1);
	response(w, 7, b, "so-so");
	assert_int_equal(outbox_count(w->out), 3);

	t = told(w, &at);
	assert_int_equal(t.asked, 2);
	assert_false(t.over);
	assert_string_equal(t.rows, "a well,");
	t = told(w, &at);
	assert_string_equal(t.rows, "b so-so,");
	t = told(w, &at);
	assert_true(t.over);
	assert_string_equal(t.rows, "");
	assert_int_equal(queries_deadline_us(&w->queries), UINT64_MAX);
}

static void who_did_not_answer_is_named(void **state)
{
	struct world *w = *state;
	struct told t;
	size_t at = 1;

	ask(w, 7, 1);
	response(w, 7, b, "well");
	queries_turn(&w->queries, 2 * SECOND - 1, w->out);
	assert_int_equal(outbox_count(w->out), 1);
	assert_int_equal(queries_deadline_us(&w->queries), 2 * SECOND);
	queries_turn(&w->queries, 2 * SECOND, w->out);
	t = told(w, &at);
	assert_true(t.over);
	assert_string_equal(t.rows, "a -,");
	response(w, 7, a, "late");
	assert_int_equal(outbox_count(w->out), 2);
}

static void who_hung_up_is_told_no_more(void **state)
{
	struct world *w = *state;

	ask(w, 7, 1);
	ask(w, 8, 2);
	queries_client_closed(&w->queries, 1);
	response(w, 7, a, "well");
	assert_int_equal(outbox_count(w->out), 0);
	response(w, 8, a, "well");
	assert_int_equal(outbox_count(w->out), 1);
}

static void more_than_so_many_are_refused(void **state)
{
	struct world *w = *state;
	struct event e = {.kind = EVENT_FRAME};

	for (uint32_t i = 0; i < QUERIES_MAX; i++)
		ask(w, i + 1, 1);
	assert_null(queries_add(&w->queries, &e));
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test_setup_teardown(each_node_counts_once_and_the_last_ends_it,
						open_world, close_world),
		cmocka_unit_test_setup_teardown(who_did_not_answer_is_named, open_world,
						close_world),
		cmocka_unit_test_setup_teardown(who_hung_up_is_told_no_more, open_world,
						close_world),
		cmocka_unit_test_setup_teardown(more_than_so_many_are_refused, open_world,
						close_world),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
