#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>
#include <string.h>

#include "core/config/host_spec.h"

static struct host_spec t;

static void what_nobody_can_be_asked_by_is_refused(void **state)
{
	static const char *const bad[] = {
		"",
		":80",
		"b:",
		"b:0",
		"b:65536",
		"b c",
		"b:80:90",
		"fd00::g",
		"10.0.0.256",
		"10.0.0.",
		"http://b",
		"[fd00::1",
		"10.0.0.300:1",
		"_witan._tcp.example.com:8081",
	};
	char longest[CONFIG_HOST_MAX + 2];

	(void)state;
	for (size_t i = 0; i < sizeof(bad) / sizeof(bad[0]); i++)
		assert_int_equal(host_spec_parse(bad[i], 8081, &t), ERR_MALFORMED);
	memset(longest, 'a', sizeof(longest));
	longest[CONFIG_HOST_MAX + 1] = '\0';
	assert_int_equal(host_spec_parse(longest, 8081, &t), ERR_MALFORMED);
	longest[CONFIG_HOST_MAX] = '\0';
	assert_int_equal(host_spec_parse(longest, 8081, &t), OK);
}

static void is_read_as(const char *text, const char *name, uint16_t port, const char *printed)
{
	assert_int_equal(host_spec_parse(text, 8081, &t), OK);
	assert_string_equal(t.name, name);
	assert_int_equal(t.port, port);
	assert_string_equal(host_spec_text(&t).s, printed);
}

static void addresses_names_and_services_are_told_apart(void **state)
{
	(void)state;
	is_read_as("10.0.0.1", "", 8081, "10.0.0.1:8081");
	is_read_as("[fd00::1]:7000", "", 7000, "[fd00::1]:7000");
	is_read_as("node-b", "node-b", 8081, "node-b:8081");
	is_read_as("nodes.example.com.:7000", "nodes.example.com.", 7000,
		   "nodes.example.com.:7000");
	is_read_as("_witan._tcp.example.com", "_witan._tcp.example.com", 0,
		   "_witan._tcp.example.com");
	assert_true(host_spec_is_srv(&t));
}

static void the_same_target_is_the_same_port_too(void **state)
{
	struct host_spec other;

	(void)state;
	assert_int_equal(host_spec_parse("b:7000", 8081, &t), OK);
	assert_int_equal(host_spec_parse("b", 7000, &other), OK);
	assert_true(host_spec_equal(&t, &other));
	assert_int_equal(host_spec_parse("b", 7001, &other), OK);
	assert_false(host_spec_equal(&t, &other));
	assert_int_equal(host_spec_parse("10.0.0.1", 7000, &t), OK);
	assert_int_equal(host_spec_parse("10.0.0.2", 7000, &other), OK);
	assert_false(host_spec_equal(&t, &other));
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(what_nobody_can_be_asked_by_is_refused),
		cmocka_unit_test(addresses_names_and_services_are_told_apart),
		cmocka_unit_test(the_same_target_is_the_same_port_too),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
