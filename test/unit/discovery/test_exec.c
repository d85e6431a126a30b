#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "discovery/exec.h"
#include "test/unit/discovery/cloudy.h"

static struct cloudy c;

static int fresh(void **state)
{
	(void)state;
	cloudy_open(&c, exec_provider_open("/bin/peers --all"), ROLE_SCHEDULER);
	return !cloudy_wait(&c, 2 * SECOND);
}

static int done(void **state)
{
	(void)state;
	cloudy_close(&c);
	return 0;
}

static void a_program_that_fails_leaves_the_last_list(void **state)
{
	(void)state;
	cloudy_answer(&c, OK, 0, "0=10.0.0.7");
	assert_true(cloudy_wait(&c, 5 * SECOND));
	cloudy_answer(&c, ERR_REFUSED, 0, "ended with code 3: no such table");
	assert_true(cloudy_logged(
		&c, "exec failed, retrying: /bin/peers --all: ended with code 3: no such table"));
	assert_true(world_given(&c.w, VIEW_ALL, addr_v4(10, 0, 0, 7, 8081)));
}

static void a_line_that_is_no_address_is_named_once_and_the_rest_used(void **state)
{
	(void)state;
	cloudy_answer(&c, OK, 0, "0=node-a\n0=node-b\n0=10.0.0.7\n0=10.0.0.1");
	assert_true(
		cloudy_logged(&c, "addresses=1 missing=\"\\\"node-a\\\" is not an IP address\""));
	assert_true(world_given(&c.w, VIEW_ALL, addr_v4(10, 0, 0, 7, 8081)));
}

static void each_line_is_a_node_with_a_port_or_without(void **state)
{
	(void)state;
	assert_string_equal(c.asked.method, "RUN");
	assert_string_equal(c.asked.url, "/bin/peers --all");
	cloudy_answer(&c, OK, 0, "0=10.0.0.7\n0=10.0.0.8:9000");
	assert_true(cloudy_logged(&c, "exec answered: addresses=2 target=\"/bin/peers --all\""));
	assert_true(world_given(&c.w, VIEW_SCHEDULERS, addr_v4(10, 0, 0, 7, 8081)));
	assert_true(world_given(&c.w, VIEW_SCHEDULERS, addr_v4(10, 0, 0, 8, 9000)));
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test_setup_teardown(a_program_that_fails_leaves_the_last_list, fresh,
						done),
		cmocka_unit_test_setup_teardown(
			a_line_that_is_no_address_is_named_once_and_the_rest_used, fresh, done),
		cmocka_unit_test_setup_teardown(each_line_is_a_node_with_a_port_or_without, fresh,
						done),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
