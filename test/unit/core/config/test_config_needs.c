/* A program that needs a few settings is stopped only by mistakes in those. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include <stdio.h>
#include <string.h>

#include "core/config/config.h"

static const enum setting_id needed[] = {SETTING_socket, SETTING_COUNT};
static struct config config;
static char error[CONFIG_ERROR_MAX];

static enum err parse(const char *text, bool is_later_file)
{
	const struct config_needs needs = {.settings = needed, .is_later_file = is_later_file};

	config_init(&config);
	return config_parse_needed(&config, "w.conf", bytes_str(text), needs, error);
}

static void other_mistakes_are_skipped_and_remembered(void **state)
{
	static const char *const mistakes[] = {
		"[jobs]\nhelth_check = x",
		"[jobs]\nlease_s = soon",
		"[jobs]\nlease_s 5",
		"[jbos]\nlease_s = 5",
		"[jobs\nlease_s = 5",
		"[node]\nlease_s = 5",
		"[jobs] x\n= 5",
		"slots = 1",
		"[node]\nslots=1\nslots=2",
	};
	char text[256], expected[CONFIG_ERROR_MAX];

	(void)state;
	for (size_t i = 0; i < sizeof(mistakes) / sizeof(*mistakes); i++) {
		snprintf(text, sizeof(text), "%s\nmore nonsense\n[client]\nsocket = /s\n",
			 mistakes[i]);
		config_init(&config);
		assert_int_equal(config_parse_file(&config, "w.conf", bytes_str(text), expected),
				 ERR_USAGE);

		assert_int_equal(parse(text, false), OK);
		assert_string_equal(config.socket, "/s");
		assert_int_equal(config_check(&config, error), ERR_USAGE);
		assert_string_equal(error, expected);
	}
}

/* Skipping one of these would send a command to another node. */
static void mistakes_in_a_needed_setting_fail(void **state)
{
	static const char *const mistakes[] = {
		"[client]\nsockt = /s\n",  "[client]\nsocket /s\n",
		"[clinet]\nsocket = /s\n", "[node]\n[client\nsocket = /s\n",
		"socket = /s\n",           "[client]\nsocket = /s\nsocket = /t\n",
	};

	(void)state;
	for (size_t i = 0; i < sizeof(mistakes) / sizeof(*mistakes); i++) {
		assert_int_equal(parse(mistakes[i], false), ERR_USAGE);
		assert_non_null(strstr(error, "w.conf:"));
	}
}

static void a_later_release_may_have_similar_names(void **state)
{
	(void)state;
	assert_int_equal(parse("[client]\nsockets = 2\n", false), ERR_USAGE);
	assert_int_equal(parse("[client]\nsockets = 2\n", true), OK);
	assert_int_equal(parse("[node]\nsocket = /s\n", true), ERR_USAGE);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(other_mistakes_are_skipped_and_remembered),
		cmocka_unit_test(mistakes_in_a_needed_setting_fail),
		cmocka_unit_test(a_later_release_may_have_similar_names),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
