#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include <stdio.h>
#include <string.h>

#include "core/proto/node_columns.h"
#include "net/node/event_history.h"

static struct event_history c;

static int begin(void **state)
{
	(void)state;
	event_history_init(&c);
	return 0;
}

static int end(void **state)
{
	(void)state;
	event_history_fini(&c);
	return 0;
}

static void told(uint8_t who, uint64_t now_us, enum member_state state)
{
	struct node_info f = {.id = {{who}}, .addr = addr_v4(10, 0, 0, who, 8081)};
	struct event e = {.kind = EVENT_NOTIFICATION, .now_us = now_us, .wall_us = now_us};

	snprintf(f.name, sizeof(f.name), "h%u", who);
	e.notification.kind = NOTIFY_MEMBER;
	e.notification.member.state = state;
	e.notification.member.info = &f;
	event_history_member_changed(&c, &e);
}

/* "what name" of each entry above `after`. */
static void reads(uint64_t after, const char *wanted)
{
	struct listing_builder s;
	struct buffer packed;
	struct listing_cursor r;
	struct listing_cell cell[8];
	char said[512] = "";

	buffer_init(&packed, FRAME_MAX);
	listing_init_view(&s, &history_view, NULL, FRAME_MAX);
	event_history_list(&c, &(struct node_info){0}, after, &s);
	assert_int_equal(listing_encode(&s, &packed), OK);
	assert_int_equal(listing_cursor_init(buffer_bytes(&packed), &r), OK);
	for (uint32_t row = 0; row < r.row_count; row++) {
		for (int i = 0; i < 8; i++)
			assert_int_equal(listing_cursor_next(&r, &cell[i]), OK);
		assert_int_equal(cell[0].number, c.last_number - r.row_count + row + 1);
		snprintf(said + strlen(said), sizeof(said) - strlen(said), "%.*s %.*s, ",
			 (int)cell[2].text.len, (const char *)cell[2].text.data,
			 (int)cell[3].text.len, (const char *)cell[3].text.data);
	}
	assert_string_equal(said, wanted);
	listing_fini(&s);
	buffer_fini(&packed);
}

static void a_doubt_that_ends_and_new_labels_are_no_events(void **state)
{
	(void)state;
	told(2, 1, MEMBER_ALIVE);
	told(2, 2, MEMBER_SUSPECT);
	told(2, 3, MEMBER_ALIVE);
	told(2, 4, MEMBER_ALIVE);
	reads(0, "joined h2, ");
}

static void who_was_not_here_can_not_go(void **state)
{
	(void)state;
	told(2, 1, MEMBER_DEAD);
	told(3, 1, MEMBER_LEFT);
	reads(0, "");
}

static void one_life_after_the_other_is_a_restart(void **state)
{
	(void)state;
	told(2, 1, MEMBER_ALIVE);
	told(2, 2, MEMBER_DEAD);
	told(2, 2, MEMBER_ALIVE);
	told(2, 3, MEMBER_DEAD);
	told(2, 9, MEMBER_ALIVE);
	told(2, 9, MEMBER_LEFT);
	reads(0, "joined h2, restarted h2, failed h2, joined h2, left h2, ");
	reads(4, "left h2, ");
	reads(5, "");
	reads(UINT64_MAX, "");
}

static void only_the_newest_are_kept(void **state)
{
	struct event e = {.now_us = 1};

	(void)state;
	for (uint32_t i = 0; i < 3 * EVENT_HISTORY_MAX; i++)
		event_history_add(&c, &e, "state", NULL, "%u", i);
	assert_int_equal(c.capacity, EVENT_HISTORY_MAX);
	told(2, 1, MEMBER_ALIVE);
	reads(3 * EVENT_HISTORY_MAX - 1, "state , joined h2, ");
	struct listing_builder s;
	listing_init_view(&s, &history_view, NULL, FRAME_MAX);
	event_history_list(&c, &(struct node_info){0}, 0, &s);
	assert_int_equal(s.row_count, EVENT_HISTORY_MAX);
	listing_fini(&s);
}

#define alone(test) cmocka_unit_test_setup_teardown(test, begin, end)

int main(void)
{
	const struct CMUnitTest tests[] = {
		alone(who_was_not_here_can_not_go),
		alone(a_doubt_that_ends_and_new_labels_are_no_events),
		alone(one_life_after_the_other_is_a_restart),
		alone(only_the_newest_are_kept),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
