/* Every setting that accepts 0 or an empty value keeps it, and says what it means.
 * test/lab/jobs/references checks the effect of those whose 0 is a time. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <string.h>

#include <cmocka.h>

#include "core/config/config.h"

static struct config config;
static char error[CONFIG_ERROR_MAX];

static bool is_numeric(const struct setting *setting)
{
	return setting->type == TYPE_NUMBER || setting->type == TYPE_SIZE;
}

static bool accepts_zero(const struct setting *setting)
{
	const bool is_text = setting->type == TYPE_TEXT || setting->type == TYPE_LIST;

	return setting->min == 0 && (is_numeric(setting) || is_text);
}

static void help_says_what_zero_means(void **state)
{
	(void)state;
	for (enum setting_id id = 0; id < SETTING_COUNT; id++) {
		const struct setting *setting = config_setting(id);

		if (accepts_zero(setting) && setting->default_value[0] &&
		    !strstr(setting->help, is_numeric(setting) ? "; 0: " : "; empty: "))
			fail_msg("the help of %s does not explain 0 or an empty value",
				 setting->name);
	}
}

static void zero_overrides_every_lower_source(void **state)
{
	char value[64];

	(void)state;
	for (enum setting_id id = 0; id < SETTING_COUNT; id++) {
		const struct setting *setting = config_setting(id);
		const char *zero = is_numeric(setting) ? "0" : "";

		for (enum config_origin origin = ORIGIN_FILE;
		     accepts_zero(setting) && origin <= ORIGIN_FLAG; origin++) {
			config_init(&config);
			if (origin > ORIGIN_FILE)
				assert_int_equal(
					config_set(&config, setting->name, "7", origin - 1, error),
					OK);
			assert_int_equal(config_set(&config, setting->name, zero, origin, error),
					 OK);
			assert_int_equal(config_get(&config, setting->name, value, sizeof(value)),
					 OK);
			assert_string_equal(value, zero);
			assert_int_equal(config.origin[id], origin);
		}
	}
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(help_says_what_zero_means),
		cmocka_unit_test(zero_overrides_every_lower_source),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
