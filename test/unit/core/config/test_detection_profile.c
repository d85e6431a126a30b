/* failure_detection selects the defaults of the gossip timings. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "core/config/config.h"

static struct config config;
static char error[CONFIG_ERROR_MAX];

static int reset(void **state)
{
	(void)state;
	config_init(&config);
	return 0;
}

static void set(const char *name, const char *value, enum config_origin origin)
{
	assert_int_equal(config_set(&config, name, value, origin, error), OK);
}

static void expect_timings(uint32_t probe_ms, uint32_t timeout_ms, uint32_t gossip_ms)
{
	assert_int_equal(config_check(&config, error), OK);
	assert_int_equal(config.probe_every_ms, probe_ms);
	assert_int_equal(config.probe_timeout_ms, timeout_ms);
	assert_int_equal(config.gossip_every_ms, gossip_ms);
}

static void profile_with_the_highest_precedence_sets_the_timings(void **state)
{
	(void)state;
	expect_timings(1000, 500, 200);
	set("failure_detection", "fast", ORIGIN_ENVIRONMENT);
	expect_timings(250, 125, 50);
	set("failure_detection", "default", ORIGIN_FILE);
	expect_timings(250, 125, 50);
	set("failure_detection", "default", ORIGIN_FLAG);
	expect_timings(1000, 500, 200);
}

static void explicit_timings_win_in_any_order(void **state)
{
	(void)state;
	set("probe_every_ms", "1000", ORIGIN_FILE);
	set("failure_detection", "fast", ORIGIN_FLAG);
	set("gossip_every_ms", "80", ORIGIN_FILE);
	expect_timings(1000, 125, 80);
}

static void nodes_may_differ_in_profile_but_not_in_explicit_timings(void **state)
{
	char text[SHARED_SETTINGS_MAX], default_text[SHARED_SETTINGS_MAX];
	uint8_t hash[16], default_hash[16];

	(void)state;
	config_format_shared(&config, default_text);
	config_fingerprint(&config, default_hash);
	set("failure_detection", "fast", ORIGIN_FILE);
	set("tolerated_pause_ms", "2000", ORIGIN_FILE);
	config_format_shared(&config, text);
	config_fingerprint(&config, hash);
	assert_string_equal(text, default_text);
	assert_memory_equal(hash, default_hash, sizeof(hash));

	set("probe_every_ms", "250", ORIGIN_FILE);
	config_fingerprint(&config, hash);
	assert_memory_not_equal(hash, default_hash, sizeof(hash));
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test_setup(profile_with_the_highest_precedence_sets_the_timings, reset),
		cmocka_unit_test_setup(explicit_timings_win_in_any_order, reset),
		cmocka_unit_test_setup(nodes_may_differ_in_profile_but_not_in_explicit_timings,
				       reset),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
