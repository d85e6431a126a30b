/* The cluster's policy as a subset of the settings, and as text. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>

#include <cmocka.h>

#include "core/config/policy.h"
#include "core/config/policy_file.h"

static struct config config;
static char error[CONFIG_ERROR_MAX];

static struct policy parsed(const char *text)
{
	struct policy policy;

	assert_int_equal(policy_parse(bytes_str(text), &policy), OK);
	return policy;
}

static void expect_text(struct policy policy, const char *text)
{
	assert_string_equal(policy_format(&policy).s, text);
}

static int reset(void **state)
{
	(void)state;
	config_init(&config);
	return 0;
}

static void defaults_are_not_given(void **state)
{
	(void)state;
	assert_int_equal(config_set(&config, "lease_s", "1m", ORIGIN_FILE, error), OK);
	assert_int_equal(config_set(&config, "share_uploads", "no", ORIGIN_FLAG, error), OK);
	assert_int_equal(config_set(&config, "slots", "3", ORIGIN_FLAG, error), OK);
	expect_text(policy_of_config(&config, ORIGIN_FILE), "lease_s=60 share_uploads=no");
	expect_text(policy_of_config(&config, ORIGIN_FLAG), "share_uploads=no");
}

static void a_default_that_is_written_down_is_given_after_a_reload(void **state)
{
	static struct config edited;
	struct config_changes changes;

	(void)state;
	config_init(&edited);
	assert_int_equal(config_set(&edited, "lease_s", "60", ORIGIN_FILE, error), OK);
	config_reload(&config, &edited, &changes);
	expect_text(policy_of_config(&config, ORIGIN_FILE), "lease_s=60");
}

/* Stores have these names. */
static void a_new_store_gets_every_value(void **state)
{
	const struct policy own = policy_of_config(&config, ORIGIN_FILE);
	const char *text = "public_port=8080 witnesses=any lease_s=60 kill_after_s=10 "
			   "restart_grace_s=90 outage_grace_s=900 planned_outage_grace_s=3600 "
			   "long_running_after_s=86400 max_lost_attempts=5 worker_expiry_s=86400 "
			   "history_jobs=10000 history_failed_jobs=10000 history_keep_s=604800 "
			   "share_uploads=yes distributed_execution=yes";

	(void)state;
	expect_text(policy_to_found(&own), text);
	expect_text(parsed(text), text);
}

static void only_a_chosen_port_of_zero_turns_https_off(void **state)
{
	(void)state;
	config.public_port = 0;
	struct policy own = policy_of_config(&config, ORIGIN_FILE);
	struct policy first = policy_to_found(&own);

	assert_false(policy_has(&first, SETTING_public_port));
	assert_int_equal(config_set(&config, "public_port", "0", ORIGIN_FLAG, error), OK);
	own = policy_of_config(&config, ORIGIN_FILE);
	first = policy_to_found(&own);
	assert_true(policy_has(&first, SETTING_public_port));
}

static void the_largest_policy_fits_its_text(void **state)
{
	(void)state;
	for (enum setting_id id = 0; id < SETTING_COUNT; id++) {
		const struct setting *setting = config_setting(id);

		if (policy_includes(id) && setting->type == TYPE_NUMBER)
			*(uint32_t *)((char *)&config + setting->offset) = (uint32_t)setting->max;
	}
	memset(config.witnesses, 'a', sizeof(config.witnesses) - 1);
	const struct policy policy = policy_of_config(&config, ORIGIN_DEFAULT);

	assert_non_null(strstr(policy_format(&policy).s, " distributed_execution=yes"));
}

static void merging_and_subtracting(void **state)
{
	const struct policy before = parsed("witnesses=none lease_s=20 history_jobs=100");
	const struct policy after = parsed("witnesses=none lease_s=30 share_uploads=no");

	(void)state;
	expect_text(policy_subtract(&after, &before), "lease_s=30 share_uploads=no");
	expect_text(policy_merge(&before, &after),
		    "witnesses=none lease_s=30 history_jobs=100 share_uploads=no");
}

static void other_text_is_refused(void **state)
{
	static const char *const texts[] = {
		"slots=3",      "lease_s=0",       "lease_s",         "witnesses=w1",
		"unheard_of=1", "share_uploads=2", "history_jobs=99", "lease_s=5 slots=3"};
	struct policy policy;

	(void)state;
	for (size_t i = 0; i < sizeof(texts) / sizeof(*texts); i++) {
		assert_int_equal(policy_parse(bytes_str(texts[i]), &policy), ERR_MALFORMED);
		assert_true(policy_is_empty(&policy));
	}
}

static void a_reload_refuses_a_witness_that_is_no_node_id(void **state)
{
	(void)state;
	assert_int_equal(config_set(&config, "witnesses", "w1", ORIGIN_FLAG, error), OK);
	assert_int_equal(config_check(&config, error), ERR_USAGE);
	assert_non_null(strstr(error, "\"w1\" is not a node id"));
}

/* Start a node with the settings `text`, and return its edits. */
static struct policy start_with(struct policy_file *file, const char *text, bool is_scheduler)
{
	const struct policy own = parsed(text);

	file->settled = policy_file_settled(file, &own, is_scheduler);
	file->was_scheduler = is_scheduler;
	assert_int_equal(policy_file_parse(bytes_str(policy_file_format(file).s), file), OK);
	return policy_subtract(&own, &file->settled);
}

static void a_value_that_returns_after_a_promotion_is_no_edit(void **state)
{
	struct policy_file file = {0};

	(void)state;
	expect_text(start_with(&file, "history_jobs=500", false), "");
	expect_text(start_with(&file, "", false), "");
	expect_text(start_with(&file, "lease_s=30", true), "");
	expect_text(start_with(&file, "history_jobs=500 lease_s=40", true), "lease_s=40");
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test_setup(defaults_are_not_given, reset),
		cmocka_unit_test_setup(a_default_that_is_written_down_is_given_after_a_reload,
				       reset),
		cmocka_unit_test_setup(a_new_store_gets_every_value, reset),
		cmocka_unit_test_setup(only_a_chosen_port_of_zero_turns_https_off, reset),
		cmocka_unit_test_setup(the_largest_policy_fits_its_text, reset),
		cmocka_unit_test(merging_and_subtracting),
		cmocka_unit_test(a_value_that_returns_after_a_promotion_is_no_edit),
		cmocka_unit_test(other_text_is_refused),
		cmocka_unit_test_setup(a_reload_refuses_a_witness_that_is_no_node_id, reset),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
