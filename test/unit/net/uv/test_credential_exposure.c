/* What a node asks its keeper to keep jobs from, for each source of credentials. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include <cmocka.h>

#include "core/proto/node_info.h"
#include "net/uv/credential_exposure.h"

#define FULL_URI   "AWS_CONTAINER_CREDENTIALS_FULL_URI="
#define ANY_80     "0.0.0.0:80 [::]:80 "
#define INSTANCE   "169.254.169.254:80 " ANY_80 "[fd00:ec2::254]:80 "

#define GUARD(...) guard_text((const char *const[]){__VA_ARGS__ __VA_OPT__(, ) NULL})

static struct config config;
static const char *const *variables;

static const char *get_env(const char *name)
{
	const size_t len = strlen(name);

	for (const char *const *entry = variables; *entry != NULL; entry++)
		if (strncmp(*entry, name, len) == 0 && (*entry)[len] == '=')
			return *entry + len + 1;
	return NULL;
}

/* The endpoints and then the remedy, as the keeper decodes them. */
static const char *guard_text(const char *const *environment)
{
	static char text[1024];
	struct credential_guard sent, received;
	AUTO_BUFFER body = BUFFER_INIT(1024);
	size_t len = 0;

	variables = environment;
	if (!credential_exposure_find(&config, get_env, &sent))
		return "none";
	assert_int_equal(credential_guard_encode(&sent, &body), OK);
	assert_int_equal(credential_guard_decode(buffer_bytes(&body), &received), OK);
	for (uint32_t i = 0; i < received.endpoint_count; i++)
		len += (size_t)snprintf(text + len, sizeof(text) - len, "%s ",
					addr_text(received.endpoints[i].addr).s);
	snprintf(text + len, sizeof(text) - len, "%s", received.remedy);
	return text;
}

static int use_dynamodb(void **state)
{
	(void)state;
	config_init(&config);
	config.store = CONFIG_STORE_DYNAMODB;
	config.role = ROLE_SCHEDULER;
	return 0;
}

static void only_a_node_that_uses_dynamodb_has_a_guard(void **state)
{
	(void)state;
	assert_string_equal(GUARD(), INSTANCE);
	config.role = ROLE_WORKER;
	assert_string_equal(GUARD(), "none");
	config.discovery = DISCOVER_STORE;
	assert_string_equal(GUARD(), INSTANCE);
	config.store = CONFIG_STORE_ETCD;
	assert_string_equal(GUARD(), "none");
}

static void a_node_without_a_role_or_isolation_has_none(void **state)
{
	(void)state;
	assert_string_equal(GUARD("AWS_ACCESS_KEY_ID=key", FULL_URI "http://localhost"), "none");
	assert_string_equal(GUARD("AWS_EC2_METADATA_DISABLED=true"), "none");
	config.job_isolation = ISOLATION_NO;
	assert_string_equal(GUARD(), "none");
}

static void another_metadata_url_is_denied_beside_the_usual_ones(void **state)
{
	(void)state;
	strcpy(config.aws_metadata, "http://[fd00:ec2::254]");
	assert_string_equal(GUARD(), "[fd00:ec2::254]:80 " ANY_80 "169.254.169.254:80 ");
	strcpy(config.aws_metadata, "http://localhost:81/");
	assert_string_equal(GUARD(), "127.0.0.1:81 0.0.0.0:81 [::]:81 [::1]:81 169.254.169.254:80 "
				     "[fd00:ec2::254]:80 " ANY_80);
}

static void a_container_endpoint_is_denied_at_each_of_its_addresses(void **state)
{
	(void)state;
	assert_string_equal(GUARD("AWS_CONTAINER_CREDENTIALS_RELATIVE_URI=/v2/1"),
			    "169.254.170.2:80 " ANY_80);
	assert_string_equal(GUARD(FULL_URI "http://[fd00:ec2::23]/v1"),
			    "[fd00:ec2::23]:80 " ANY_80 "169.254.170.23:80 ");
	assert_string_equal(GUARD(FULL_URI "https://10.0.0.1?a"),
			    "10.0.0.1:443 0.0.0.0:443 [::]:443 ");
}

static void a_host_name_cannot_be_denied(void **state)
{
	(void)state;
	assert_string_equal(GUARD(FULL_URI "https://localhost.test/v1"),
			    "give AWS_CONTAINER_CREDENTIALS_FULL_URI an IP address");
}

static void a_token_file_must_not_be_readable_by_all(void **state)
{
	char folder[] = "/tmp/witan-token-XXXXXX", variable[128];

	(void)state;
	assert_non_null(mkdtemp(folder));
	snprintf(variable, sizeof(variable), "AWS_WEB_IDENTITY_TOKEN_FILE=%s/token", folder);
	const char *path = strchr(variable, '=') + 1;

	assert_int_equal(mknod(path, S_IFREG, 0), 0);
	assert_int_equal(chmod(path, 0644), 0);
	assert_string_equal(GUARD("AWS_ROLE_ARN=role", variable), "none");
	assert_int_equal(chmod(folder, 0711), 0);
	assert_string_equal(GUARD("AWS_ROLE_ARN=role", variable),
			    "run chmod o-r on AWS_WEB_IDENTITY_TOKEN_FILE");
	assert_int_equal(chmod(path, 0640), 0);
	assert_string_equal(GUARD("AWS_ROLE_ARN=role", variable), "none");
	unlink(path);
	rmdir(folder);
}

#define TEST(name) cmocka_unit_test_setup(name, use_dynamodb)

int main(void)
{
	const struct CMUnitTest tests[] = {
		TEST(only_a_node_that_uses_dynamodb_has_a_guard),
		TEST(a_node_without_a_role_or_isolation_has_none),
		TEST(another_metadata_url_is_denied_beside_the_usual_ones),
		TEST(a_container_endpoint_is_denied_at_each_of_its_addresses),
		TEST(a_host_name_cannot_be_denied),
		TEST(a_token_file_must_not_be_readable_by_all),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
