/* The settings of the external stores. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>

#include <cmocka.h>

#include "core/config/database_config.h"

#define ETCD "store = etcd\netcd_hosts = "

static struct config config;
static char error[CONFIG_ERROR_MAX];

static enum err check(const char *role, const char *settings)
{
	char text[256];

	snprintf(text, sizeof(text), "[node]\nrole = %s\n[store]\n%s\n", role, settings);
	config_init(&config);
	assert_int_equal(config_parse_file(&config, "test.conf", bytes_str(text), error), OK);
	return config_check(&config, error);
}

static void invalid_settings_are_named(void **state)
{
	static const char *const cases[][2] = {
		{"store = etcd", "needs etcd_hosts"},
		{ETCD "a b:0", "\"b:0\" is not host:port"},
		{ETCD "ftp://a", "is not host:port"},
		{ETCD "http://a/v3", "is not host:port"},
		{ETCD "https://ci:hidden@a", "cannot contain credentials"},
		{ETCD "a\netcd_password = hidden", "needs etcd_user"},
		{ETCD "a\netcd_cert_file = /c", "etcd_key_file"},
		{ETCD "a\netcd_ca_file = ca", "absolute path"},
		{"store = dynamodb\ndynamodb_table = a\"b", "not a table name"},
		{"store = dynamodb\ndynamodb_endpoint = host", "https://host"},
		{"[discovery]\ndiscovery = store", "needs store = etcd"},
	};

	(void)state;
	for (size_t i = 0; i < sizeof(cases) / sizeof(cases[0]); i++) {
		assert_int_equal(check("scheduler", cases[i][0]), ERR_USAGE);
		assert_non_null(strstr(error, cases[i][1]));
		assert_null(strstr(error, "hidden"));
	}
}

static void workers_need_no_database_settings(void **state)
{
	uint8_t worker[16], scheduler[16];

	(void)state;
	assert_int_equal(check("worker", "store = etcd"), OK);
	assert_int_equal(check("worker", "store = etcd\n[discovery]\ndiscovery = store"),
			 ERR_USAGE);
	assert_int_equal(check("worker", ""), OK);
	config_fingerprint(&config, worker);
	assert_int_equal(check("scheduler", ETCD "a"), OK);
	config_fingerprint(&config, scheduler);
	assert_memory_equal(worker, scheduler, sizeof(worker));
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(invalid_settings_are_named),
		cmocka_unit_test(workers_need_no_database_settings),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
