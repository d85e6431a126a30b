#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include <errno.h>
#include <string.h>

#include "net/os/multicast_socket.h"

static struct config c;
static struct multicast_group g[MULTICAST_SOCKETS_MAX];

static const struct interface seen[] = {
	{.name = "lo", .addr = {.family = ADDR_V4, .ip = {127, 0, 0, 1}}},
	{.name = "eth0", .addr = {.family = ADDR_V4, .ip = {10, 0, 0, 1}}},
	{.name = "eth0", .addr = {.family = ADDR_V6, .ip = {0xfd, [15] = 1}}},
	{.name = "eth1", .addr = {.family = ADDR_V4, .ip = {10, 1, 0, 1}}},
};

static int fresh(void **state)
{
	(void)state;
	config_init(&c);
	return 0;
}

static void set(const char *name, const char *value)
{
	char why[CONFIG_ERROR_MAX];

	assert_int_equal(config_set(&c, name, value, ORIGIN_FLAG, why), OK);
}

static uint32_t choose(struct addr ours)
{
	return multicast_groups_select(&c, ours, seen, 4, g);
}

static void an_address_that_no_interface_has_chooses_none(void **state)
{
	(void)state;
	assert_int_equal(choose(addr_v4(10, 0, 0, 9, 8081)), 0);
}

static void an_interface_that_is_not_there_can_not_be_joined(void **state)
{
	int fd = -1;

	(void)state;
	set("multicast_interfaces", "nosuch0");
	assert_int_equal(choose(addr_v4(10, 0, 0, 1, 8081)), 1);
	assert_int_equal(multicast_socket_open(&g[0], 1, &fd), ENODEV);
	assert_int_equal(fd, -1);
}

static void without_a_wish_it_is_the_interface_of_the_private_address(void **state)
{
	(void)state;
	assert_int_equal(choose(addr_v4(10, 1, 0, 1, 8081)), 1);
	assert_string_equal(g[0].interface, "eth1");
	assert_true(addr_equal(g[0].source, addr_v4(10, 1, 0, 1, 0)));
	assert_int_equal(choose(seen[2].addr), 1);
	assert_string_equal(g[0].interface, "eth0");
	assert_int_equal(g[0].addr.family, ADDR_V6);
	assert_true(addr_is_none(g[0].source));
}

static void every_127_address_is_that_of_lo(void **state)
{
	(void)state;
	assert_int_equal(choose(addr_v4(127, 0, 0, 7, 8081)), 1);
	assert_string_equal(g[0].interface, "lo");
}

static void several_groups_go_to_several_interfaces(void **state)
{
	(void)state;
	set("multicast_interfaces", "eth0,eth1");
	set("multicast_group", "224.2.2.3,ff15::1");
	assert_int_equal(choose(addr_v4(10, 0, 0, 1, 8081)), 4);
	for (int i = 0; i < 4; i++) {
		assert_string_equal(g[i].interface, i % 2 ? "eth1" : "eth0");
		assert_int_equal(g[i].addr.family, i < 2 ? ADDR_V4 : ADDR_V6);
		assert_int_equal(addr_is_none(g[i].source), i != 0);
	}
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test_setup(an_address_that_no_interface_has_chooses_none, fresh),
		cmocka_unit_test_setup(an_interface_that_is_not_there_can_not_be_joined, fresh),
		cmocka_unit_test_setup(without_a_wish_it_is_the_interface_of_the_private_address,
				       fresh),
		cmocka_unit_test_setup(every_127_address_is_that_of_lo, fresh),
		cmocka_unit_test_setup(several_groups_go_to_several_interfaces, fresh),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
