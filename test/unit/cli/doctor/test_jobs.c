#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <string.h>

#include <cmocka.h>

#include "cli/doctor/internal.h"

static const struct id self = {{1}}, other = {{2}};

static uint32_t failures_for(struct id id, const char *worker_state, const char *gossip)
{
	static const char *const columns[] = {"NAME", "STATE", "WHY", "+ID", "+GOSSIP", NULL};
	struct doctor d = {.id = self};
	struct listing_builder listing;
	struct buffer encoded;

	listing_init(&listing, columns, FRAME_MAX);
	listing_text(&listing, "w1");
	listing_text(&listing, worker_state);
	listing_text(&listing, "cannot join cgroup");
	listing_text(&listing, id_text(id).s);
	listing_text(&listing, gossip);
	buffer_init(&encoded, FRAME_MAX);
	assert_int_equal(listing_encode(&listing, &encoded), OK);
	findings_init(&d.findings, FORMAT_TABLE);
	doctor_check_workers(&d, buffer_bytes(&encoded));
	findings_finish(&d.findings);
	buffer_fini(&encoded);
	listing_fini(&listing);
	return d.findings.failure_count;
}

static uint32_t failures_for_worker(struct id id, const char *worker_state)
{
	return failures_for(id, worker_state, "alive");
}

static void only_unplanned_absence_is_reported(void **state)
{
	(void)state;
	assert_int_equal(failures_for(other, "connected", "dead"), 1);
	assert_int_equal(failures_for(other, "disconnected", "dead"), 1);
	assert_int_equal(failures_for(self, "disconnected", "alive"), 1);
	assert_int_equal(failures_for(other, "disconnected", "left"), 0);
	assert_int_equal(failures_for(other, "disconnected, disabled", "dead"), 0);
}

static void incompatible_worker_is_reported(void **state)
{
	(void)state;
	assert_int_equal(failures_for_worker(self, "incompatible"), 1);
}

static void unhealthy_worker_is_reported_even_if_disabled(void **state)
{
	(void)state;
	assert_int_equal(failures_for_worker(other, "unhealthy"), 1);
	assert_int_equal(failures_for_worker(other, "unhealthy, disabled"), 1);
}

static void other_states_are_not_reported(void **state)
{
	(void)state;
	assert_int_equal(failures_for_worker(other, "connected, disabled"), 0);
	assert_int_equal(failures_for_worker(other, "a future state"), 0);
}

static void local_worker_is_left_to_the_self_test_check(void **state)
{
	(void)state;
	assert_int_equal(failures_for_worker(self, "unhealthy"), 0);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(unhealthy_worker_is_reported_even_if_disabled),
		cmocka_unit_test(only_unplanned_absence_is_reported),
		cmocka_unit_test(incompatible_worker_is_reported),
		cmocka_unit_test(other_states_are_not_reported),
		cmocka_unit_test(local_worker_is_left_to_the_self_test_check),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
