/* The history records a change of a member's zone or labels. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include <stdio.h>
#include <string.h>

#include "net/node/event_history.h"

static struct event_history history;

static int setup(void **state)
{
	(void)state;
	event_history_init(&history);
	return 0;
}

static int teardown(void **state)
{
	(void)state;
	event_history_fini(&history);
	return 0;
}

/* Returns the kind of the entry that this adds, or "" if it adds none. */
static const char *notify(enum member_state state, const char *zone, const char *labels)
{
	const uint64_t before = history.last_number;
	struct node_info info = {.id = {{1}}, .name = "w1"};
	const struct event event = {
		.kind = EVENT_NOTIFICATION,
		.now_us = before,
		.notification = {.kind = NOTIFY_MEMBER, .member = {.state = state, .info = &info}}};

	snprintf(info.zone, sizeof(info.zone), "%s", zone);
	snprintf(info.labels, sizeof(info.labels), "%s", labels);
	event_history_member_changed(&history, &event);
	return history.last_number > before ? history.entries[before].kind : "";
}

static void each_change_is_recorded_once(void **state)
{
	(void)state;
	assert_string_equal(notify(MEMBER_ALIVE, "a", "tier=web"), "joined");
	assert_string_equal(notify(MEMBER_ALIVE, "a", "tier=db"), "updated");
	assert_string_equal(history.entries[1].detail, "zone=\"a\" labels=\"tier=db\"");
	assert_string_equal(notify(MEMBER_ALIVE, "a", "tier=db"), "");
	assert_string_equal(notify(MEMBER_ALIVE, "b", "tier=db"), "updated");
	assert_string_equal(notify(MEMBER_DEAD, "b", "tier=db"), "failed");
	assert_string_equal(notify(MEMBER_ALIVE, "b", ""), "joined");
}

static void change_of_a_suspect_is_recorded_when_it_refutes(void **state)
{
	(void)state;
	notify(MEMBER_ALIVE, "", "tier=web");
	assert_string_equal(notify(MEMBER_SUSPECT, "", "tier=db"), "");
	assert_string_equal(notify(MEMBER_ALIVE, "", "tier=db"), "updated");
}

static void change_beyond_the_shortened_detail_is_recorded(void **state)
{
	char labels[LABELS_MAX_LEN + 1] = "";

	(void)state;
	memset(labels, 'a', LABELS_MAX_LEN);
	notify(MEMBER_ALIVE, "", labels);
	labels[LABELS_MAX_LEN - 1] = 'b';
	assert_string_equal(notify(MEMBER_ALIVE, "", labels), "updated");
	assert_string_equal(history.entries[1].detail + EVENT_HISTORY_DETAIL_MAX - 5, "a...");
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test_setup_teardown(each_change_is_recorded_once, setup, teardown),
		cmocka_unit_test_setup_teardown(change_of_a_suspect_is_recorded_when_it_refutes,
						setup, teardown),
		cmocka_unit_test_setup_teardown(change_beyond_the_shortened_detail_is_recorded,
						setup, teardown),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
