#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "cli/doctor/port_check.h"

static struct ways all_good(void)
{
	return (struct ways){
		.here = addr_v4(10, 0, 0, 1, 10081),
		.there = addr_v4(10, 0, 0, 2, 10082),
		.known = true,
		.to = true,
		.from = true,
	};
}

static void each_way_that_is_blocked_is_named_with_the_port_to_open(void **state)
{
	struct ways w = all_good();
	struct reach_text t;

	(void)state;
	w.to = false;
	assert_true(ways_fault(&w, 0, &t));
	assert_string_equal(t.what, "udp from 10.0.0.1 to 10.0.0.2:10082 is blocked");
	assert_string_equal(t.fix, "There: sudo ufw allow 10082/udp, or sudo firewall-cmd "
				   "--add-port=10082/udp");
	assert_false(ways_fault(&w, 1, &t));
	w.to = true;
	w.from = false;
	assert_true(ways_fault(&w, 0, &t));
	assert_string_equal(t.what, "udp from 10.0.0.2 to 10.0.0.1:10081 is blocked");
	assert_string_equal(t.fix, "Here: sudo ufw allow 10081/udp, or sudo firewall-cmd "
				   "--add-port=10081/udp");
	assert_false(ways_fault(&w, 1, &t));
}

static void several_faults_come_one_by_one(void **state)
{
	struct ways w = all_good();
	struct reach_text t;

	(void)state;
	w.tcp = REACH_SILENT;
	w.to = w.from = false;
	assert_true(ways_fault(&w, 0, &t));
	assert_string_equal(t.fix, "There: sudo ufw allow 10082/tcp, or sudo firewall-cmd "
				   "--add-port=10082/tcp");
	assert_true(ways_fault(&w, 1, &t));
	assert_string_equal(t.what, "udp from 10.0.0.1 to 10.0.0.2:10082 is blocked");
	assert_true(ways_fault(&w, 2, &t));
	assert_string_equal(t.what, "udp from 10.0.0.2 to 10.0.0.1:10081 is blocked");
	assert_false(ways_fault(&w, 3, &t));
}

static void what_is_good_or_not_known_is_no_fault(void **state)
{
	struct ways w = all_good();
	struct reach_text t;

	(void)state;
	assert_false(ways_fault(&w, 0, &t));
	w.known = w.to = w.from = false;
	assert_false(ways_fault(&w, 0, &t));
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(each_way_that_is_blocked_is_named_with_the_port_to_open),
		cmocka_unit_test(several_faults_come_one_by_one),
		cmocka_unit_test(what_is_good_or_not_known_is_no_fault),
	};
	return cmocka_run_group_tests(tests, NULL, NULL);
}
