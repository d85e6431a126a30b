#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include <stdio.h>
#include <string.h>
#include <sys/wait.h>
#include <unistd.h>

#include "core/base/must.h"
#include "core/proto/listing.h"
#include "net/uv/discovery_check.h"

static struct config config;
static struct keyring ring;

static int begin(void **state)
{
	static const uint8_t secret[32] = {5};

	(void)state;
	config_init(&config);
	return keyring_init(&ring, "blue", secret) != OK;
}

static void set(const char *name, const char *value)
{
	char why[CONFIG_ERROR_MAX];

	must(config_set(&config, name, value, ORIGIN_FLAG, why) == OK);
}

static struct discovery_check_result look_from(uint16_t port, uint32_t wait_ms)
{
	struct discovery_check_options start = {.config = &config,
						.keyring = &ring,
						.addr = addr_v4(127, 0, 0, 1, port),
						.wait_ms = wait_ms};
	struct discovery_check_result look;

	assert_int_equal(discovery_check_run(&start, &look), OK);
	assert_false(look.thread_stuck);
	return look;
}

static void seeds_are_found_and_we_are_not(void **state)
{
	struct listing_cursor r;

	(void)state;
	set("discovery", "static");
	set("seeds", "127.0.0.1:8081,127.0.0.2:8082");
	struct discovery_check_result look = look_from(8081, 500);
	assert_int_equal(look.candidate_count, 1);
	assert_true(addr_equal(look.candidates[0], addr_v4(127, 0, 0, 2, 8082)));
	assert_int_equal(listing_cursor_init(buffer_bytes(&look.listing), &r), OK);
	assert_int_equal(r.row_count, 2);
	buffer_fini(&look.listing);
}

static void a_program_that_is_not_there_is_what_the_node_would_complain_of(void **state)
{
	(void)state;
	set("discovery", "exec");
	set("discovery_exec", "/no/such/program");
	struct discovery_check_result look = look_from(8081, 10000);
	assert_int_equal(look.candidate_count, 0);
	assert_non_null(strstr(look.warning, "exec failed"));
	buffer_fini(&look.listing);
}

/* On a port of this test's own, so that nobody else's beacons are heard. */
static void two_that_look_at_one_time_hear_each_other(void **state)
{
	char port[8];
	int status = 0;

	(void)state;
	snprintf(port, sizeof(port), "%d", 20000 + getpid() % 20000);
	set("discovery", "multicast");
	set("multicast_port", port);
	pid_t other = fork();
	if (other == 0) {
		struct discovery_check_result theirs = look_from(8082, 5000);
		_exit(theirs.candidate_count == 1 && theirs.candidates[0].port == 8081 ? 0 : 1);
	}
	struct discovery_check_result ours = look_from(8081, 5000);
	assert_int_equal(ours.candidate_count, 1);
	assert_true(addr_equal(ours.candidates[0], addr_v4(127, 0, 0, 1, 8082)));
	buffer_fini(&ours.listing);
	assert_int_equal(waitpid(other, &status, 0), other);
	assert_int_equal(status, 0);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test_setup(seeds_are_found_and_we_are_not, begin),
		cmocka_unit_test_setup(
			a_program_that_is_not_there_is_what_the_node_would_complain_of, begin),
		cmocka_unit_test_setup(two_that_look_at_one_time_hear_each_other, begin),
	};
	return cmocka_run_group_tests(tests, NULL, NULL);
}
