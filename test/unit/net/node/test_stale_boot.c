/* A node with a restored data directory learns that its peers remember a later boot. */
#include <stdlib.h>

#include "net/node/internal.h"
#include "net/node/lifecycle.h"
#include "test/unit/net/node/scheduler_fixture.h"

#define ONE_START (UINT64_C(1) << 16) /* the lower bits of a boot number are random */

static void report_boot(uint64_t boot)
{
	const struct event event = {
		.kind = EVENT_NOTIFICATION,
		.now_us = f.now_us,
		.notification = {.kind = NOTIFY_STALE_BOOT, .stale_boot.boot = boot},
	};

	outbox_clear(f.node->effects);
	lifecycle_step(f.node, &event);
}

static size_t find_effect(enum effect_kind kind)
{
	size_t i = 0;

	while (i < outbox_count(f.node->effects) && outbox_at(f.node->effects, i)->kind != kind)
		i++;
	return i;
}

static bool has_effect(enum effect_kind kind)
{
	return find_effect(kind) < outbox_count(f.node->effects);
}

static const struct effect *expect_effect(enum effect_kind kind)
{
	assert_true(has_effect(kind));
	return outbox_at(f.node->effects, find_effect(kind));
}

static uint64_t saved_boot(void)
{
	const struct effect *put = expect_effect(EFFECT_PUT);
	char text[32] = "";

	assert_string_equal(put->disk.file, "node/boot");
	assert_in_range(put->disk.body.len, 1, sizeof(text) - 1);
	memcpy(text, put->disk.body.data, put->disk.body.len);
	return strtoull(text, NULL, 10);
}

static void finish_write(enum err err)
{
	const struct event event = {
		.kind = EVENT_DISK,
		.now_us = f.now_us,
		.disk = {.token = expect_effect(EFFECT_PUT)->disk.token, .err = err},
	};

	outbox_clear(f.node->effects);
	lifecycle_step(f.node, &event);
}

/* The first peer to report may have missed starts that another peer remembers. */
static void restart_skips_sixteen_starts_beyond_the_report(void **state)
{
	const uint64_t reported = f.node->info.boot + 3 * ONE_START;

	(void)state;
	report_boot(reported);
	assert_int_equal(saved_boot(), reported + 16 * ONE_START);
	assert_false(has_effect(EFFECT_EXIT));
	finish_write(OK);
	assert_true(has_effect(EFFECT_EXIT));
}

static void failed_write_postpones_the_restart_by_a_minute(void **state)
{
	const uint64_t reported = f.node->info.boot + ONE_START;

	(void)state;
	report_boot(reported);
	finish_write(ERR_NO_SPACE);
	assert_false(has_effect(EFFECT_EXIT));
	run_for(59 * SECOND_US);
	report_boot(reported);
	assert_false(has_effect(EFFECT_PUT));
	run_for(2 * SECOND_US);
	report_boot(reported);
	assert_int_equal(saved_boot(), reported + 16 * ONE_START);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		SCHEDULER_TEST(restart_skips_sixteen_starts_beyond_the_report),
		SCHEDULER_TEST(failed_write_postpones_the_restart_by_a_minute),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
