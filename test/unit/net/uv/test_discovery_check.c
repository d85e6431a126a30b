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
	return keyring_make(&ring, "blue", secret) != OK;
}

static void set(const char *name, const char *value)
{
	char why[CONFIG_WHY_MAX];

	must(config_set(&config, name, value, ORIGIN_FLAG, why) == OK);
}

static struct look look_from(uint16_t port, uint32_t wait_ms)
{
	struct look_start start = {.config = &config,
				   .keyring = &ring,
				   .addr = addr_v4(127, 0, 0, 1, port),
				   .wait_ms = wait_ms};
	struct look look;

	assert_int_equal(look_around(&start, &look), OK);
	assert_false(look.hangs);
	return look;
}

static void seeds_are_found_and_we_are_not(void **state)
{
	struct sheet_reader r;

	(void)state;
	set("discovery", "static");
	set("seeds", "127.0.0.1:8081,127.0.0.2:8082");
	struct look look = look_from(8081, 500);
	assert_int_equal(look.count, 1);
	assert_true(addr_same(look.found[0], addr_v4(127, 0, 0, 2, 8082)));
	assert_int_equal(sheet_open(buffer_bytes(&look.sheet), &r), OK);
	assert_int_equal(r.rows, 2);
	buffer_fini(&look.sheet);
}

static void a_program_that_is_not_there_is_what_the_node_would_complain_of(void **state)
{
	(void)state;
	set("discovery", "exec");
	set("discovery_exec", "/no/such/program");
	struct look look = look_from(8081, 10000);
	assert_int_equal(look.count, 0);
	assert_non_null(strstr(look.said, "exec failed"));
	buffer_fini(&look.sheet);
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
		struct look theirs = look_from(8082, 5000);
		_exit(theirs.count == 1 && theirs.found[0].port == 8081 ? 0 : 1);
	}
	struct look ours = look_from(8081, 5000);
	assert_int_equal(ours.count, 1);
	assert_true(addr_same(ours.found[0], addr_v4(127, 0, 0, 1, 8082)));
	buffer_fini(&ours.sheet);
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
