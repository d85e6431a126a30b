/* Log entries about single members: their fields and their rate limit. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include <cmocka.h>

#include "gossip/member_log.h"

#define SECOND UINT64_C(1000000)

struct world {
	struct member_log log;
	struct member_table table;
	struct outbox *outbox;
	struct node_info info;
	uint64_t now_us;
};

/* Print the pending block. Returns the first entry, or NULL if nothing is pending. */
static const char *flush(struct world *w)
{
	outbox_clear(w->outbox);
	if (member_log_deadline_us(&w->log) == UINT64_MAX)
		return NULL;
	w->now_us = member_log_deadline_us(&w->log);
	assert_true(member_log_begin_flush(&w->log, w->now_us));
	assert_true(member_log_flush(&w->log, &w->table, id_none, w->now_us, w->outbox));
	return outbox_at(w->outbox, 0)->log.text;
}

static int setup(void **state)
{
	static struct world w;

	w = (struct world){.outbox = outbox_open(),
			   .info = {.name = "h3", .addr = addr_v4(10, 0, 0, 3, 8081)}};
	member_table_init(&w.table);
	member_log_init(&w.log, VIEW_ALL, 256, 0, 0);
	flush(&w);
	*state = &w;
	return 0;
}

static int teardown(void **state)
{
	struct world *w = *state;

	member_log_fini(&w->log);
	outbox_close(w->outbox);
	return 0;
}

/* Returns how many of `count` events were logged. */
static size_t log_events(struct world *w, enum log_event event, uint32_t count)
{
	outbox_clear(w->outbox);
	for (uint32_t i = 0; i < count; i++)
		member_log_event(&w->log, event, &w->info, w->now_us, w->outbox);
	return outbox_count(w->outbox);
}

static void a_name_cannot_add_a_field(void **state)
{
	struct world *w = *state;

	snprintf(w->info.name, sizeof(w->info.name), "%s", "a %s\nPRIORITY=0");
	assert_int_equal(log_events(w, LOG_EVENT_JOINED, 1), 1);
	assert_non_null(strstr(outbox_at(w->outbox, 0)->log.fields,
			       "\nWITAN_MEMBER=a %s\nWITAN_MEMBER_ADDRESS=10.0.0.3\n"));
	assert_null(strchr(outbox_at(w->outbox, 0)->log.text, '\n'));
}

static void joins_leave_room_for_other_changes(void **state)
{
	struct world *w = *state;

	assert_int_equal(log_events(w, LOG_EVENT_JOINED, MEMBERS_MAX), 3000);
	assert_int_equal(log_events(w, LOG_EVENT_LEFT, 1001), 1000);
	assert_string_equal(flush(w), "too many member changes to log each one: dropped=17001");
	assert_null(flush(w));
	w->now_us += 30 * SECOND;
	assert_int_equal(log_events(w, LOG_EVENT_JOINED, 1), 1);
}

static void a_failure_is_logged_beyond_the_limit(void **state)
{
	struct world *w = *state;

	assert_int_equal(log_events(w, LOG_EVENT_LEFT, 5000), 4000);
	outbox_clear(w->outbox);
	member_log_failure(&w->log, &w->info, &(struct member_failure){.size_before = 100},
			   w->now_us, w->outbox);
	assert_non_null(strstr(outbox_at(w->outbox, 0)->log.fields, "\nWITAN_MEMBER=h3\n"));
}

static void the_longest_labels_fit_the_field_and_the_log_queue(void **state)
{
	struct world *w = *state;
	const struct node_info unlabelled = w->info;

	memset(w->info.labels, 'x', LABELS_MAX_LEN);
	outbox_clear(w->outbox);
	for (uint32_t i = 0; i < 4000; i++)
		member_log_info_changed(&w->log, &unlabelled, &w->info, w->now_us, w->outbox);
	assert_non_null(strstr(outbox_at(w->outbox, 0)->log.fields, w->info.labels));
	assert_in_range(outbox_bytes(w->outbox), 0, LOG_QUEUE_MAX / 2);
	assert_non_null(strstr(flush(w), "dropped="));
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test_setup_teardown(a_name_cannot_add_a_field, setup, teardown),
		cmocka_unit_test_setup_teardown(joins_leave_room_for_other_changes, setup,
						teardown),
		cmocka_unit_test_setup_teardown(a_failure_is_logged_beyond_the_limit, setup,
						teardown),
		cmocka_unit_test_setup_teardown(the_longest_labels_fit_the_field_and_the_log_queue,
						setup, teardown),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
