#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "cli/doctor/port_check.h"

static struct port_check all_good(void)
{
	return (struct port_check){
		.local_addr = addr_v4(10, 0, 0, 1, 10081),
		.peer_addr = addr_v4(10, 0, 0, 2, 10082),
		.udp_checked = true,
		.udp_outbound_ok = true,
		.udp_inbound_ok = true,
	};
}

static void each_way_that_is_blocked_is_named_with_the_port_to_open(void **state)
{
	struct port_check w = all_good();
	struct connect_hint t;

	(void)state;
	w.udp_outbound_ok = false;
	assert_true(port_check_failure(&w, 0, &t));
	assert_string_equal(t.problem, "udp from 10.0.0.1 to 10.0.0.2:10082 is blocked");
	assert_string_equal(t.fix, "There: sudo ufw allow 10082/udp, or sudo firewall-cmd "
				   "--add-port=10082/udp");
	assert_false(port_check_failure(&w, 1, &t));
	w.udp_outbound_ok = true;
	w.udp_inbound_ok = false;
	assert_true(port_check_failure(&w, 0, &t));
	assert_string_equal(t.problem, "udp from 10.0.0.2 to 10.0.0.1:10081 is blocked");
	assert_string_equal(t.fix, "Here: sudo ufw allow 10081/udp, or sudo firewall-cmd "
				   "--add-port=10081/udp");
	assert_false(port_check_failure(&w, 1, &t));
}

static void several_faults_come_one_by_one(void **state)
{
	struct port_check w = all_good();
	struct connect_hint t;

	(void)state;
	w.tcp = CONNECT_TIMEOUT;
	w.udp_outbound_ok = w.udp_inbound_ok = false;
	assert_true(port_check_failure(&w, 0, &t));
	assert_string_equal(t.fix, "There: sudo ufw allow 10082/tcp, or sudo firewall-cmd "
				   "--add-port=10082/tcp");
	assert_true(port_check_failure(&w, 1, &t));
	assert_string_equal(t.problem, "udp from 10.0.0.1 to 10.0.0.2:10082 is blocked");
	assert_true(port_check_failure(&w, 2, &t));
	assert_string_equal(t.problem, "udp from 10.0.0.2 to 10.0.0.1:10081 is blocked");
	assert_false(port_check_failure(&w, 3, &t));
}

static void what_is_good_or_not_known_is_no_fault(void **state)
{
	struct port_check w = all_good();
	struct connect_hint t;

	(void)state;
	assert_false(port_check_failure(&w, 0, &t));
	w.udp_checked = w.udp_outbound_ok = w.udp_inbound_ok = false;
	assert_false(port_check_failure(&w, 0, &t));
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
