/* The standard AWS environment variables, from the settings to the first requests. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "discovery/configure.h"
#include "test/unit/discovery/cloudy.h"

#define REGION       "AWS_REGION=us-east-1"
#define GOVCLOUD     "AWS_REGION=us-gov-west-1"
#define KEY          "AWS_ACCESS_KEY_ID=AKIDEXAMPLE", "AWS_SECRET_ACCESS_KEY=secret"
#define WEB_IDENTITY "AWS_ROLE_ARN=arn:aws:iam::1:role/r", "AWS_WEB_IDENTITY_TOKEN_FILE=token"
#define DUAL_STACK   "AWS_USE_DUALSTACK_ENDPOINT=True"
#define FIPS         "AWS_USE_FIPS_ENDPOINT=true"
#define URLS         "AWS_ENDPOINT_URL=https://any.test", "AWS_ENDPOINT_URL_STS=https://sts.test/"
#define START(...)   start((const char *const[]){__VA_ARGS__, NULL})

static struct cloudy c;
static struct config config;
static const char *const *variables;

static const char *get_env(const char *name)
{
	size_t len = strlen(name);

	for (const char *const *v = variables; *v; v++)
		if (strncmp(*v, name, len) == 0 && (*v)[len] == '=')
			return *v + len + 1;
	return NULL;
}

/* Restart discovery with this environment. Returns the first request's URL, or "". */
static const char *start(const char *const *environment)
{
	variables = environment;
	struct discovery_config configured =
		discovery_configure(&config, get_env, id_number(1), addr_v4(10, 0, 0, 1, 8081), 1);
	variables = NULL;
	if (c.w.d)
		cloudy_close(&c);
	cloudy_open(&c, configured.providers[0], ROLE_SCHEDULER);
	return cloudy_wait(&c, 2 * SECOND) ? c.asked.url : "";
}

static int setup(void **state)
{
	(void)state;
	memset(&c, 0, sizeof(c));
	config_init(&config);
	config.discovery = DISCOVER_AWS;
	strcpy(config.aws_tags, "cluster=a");
	strcpy(config.aws_metadata, "http://imds.test");
	return 0;
}

static int teardown(void **state)
{
	(void)state;
	cloudy_close(&c);
	return 0;
}

/* The expected URLs are those that botocore 1.43 resolves. */
static void dual_stack_and_fips_select_the_host(void **state)
{
	(void)state;
	assert_string_equal(START(KEY, REGION, DUAL_STACK), "https://ec2.us-east-1.api.aws/");
	assert_string_equal(START(KEY, REGION, FIPS), "https://ec2-fips.us-east-1.amazonaws.com/");
	assert_string_equal(START(KEY, "AWS_REGION=cn-north-1", DUAL_STACK),
			    "https://ec2.cn-north-1.api.amazonwebservices.com.cn/");
	assert_string_equal(START(KEY, GOVCLOUD, FIPS), "https://ec2.us-gov-west-1.amazonaws.com/");
	assert_string_equal(START(WEB_IDENTITY, GOVCLOUD, FIPS, DUAL_STACK),
			    "https://sts-fips.us-gov-west-1.api.aws/");
	strcpy(config.aws_service, "nodes");
	assert_string_equal(START(KEY, GOVCLOUD, FIPS),
			    "https://ecs-fips.us-gov-west-1.amazonaws.com/");
}

static void each_service_can_have_its_own_url(void **state)
{
	(void)state;
	assert_string_equal(START(KEY, REGION, URLS), "https://any.test/");
	assert_string_equal(START(WEB_IDENTITY, REGION, URLS), "https://sts.test/");
	assert_string_equal(START(KEY, REGION, URLS, "AWS_IGNORE_CONFIGURED_ENDPOINT_URLS=true"),
			    "https://ec2.us-east-1.amazonaws.com/");
	assert_string_equal(START(WEB_IDENTITY, REGION, "AWS_ENDPOINT_URL_EC2=https://ec2.test"),
			    "https://sts.us-east-1.amazonaws.com/");
	strcpy(config.aws_endpoint, "https://setting.test");
	assert_string_equal(START(WEB_IDENTITY, REGION, URLS), "https://setting.test/");
}

static void token_paths_may_be_relative(void **state)
{
	(void)state;
	assert_string_not_equal(START(WEB_IDENTITY, REGION), "");
	assert_string_equal(c.asked.file, "token");
	START(REGION, "AWS_CONTAINER_CREDENTIALS_FULL_URI=https://agent.test",
	      "AWS_CONTAINER_AUTHORIZATION_TOKEN_FILE=pod/token");
	assert_string_equal(c.asked.file, "pod/token");
}

static void ca_bundle_applies_to_apis_but_not_to_metadata(void **state)
{
	(void)state;
	START(KEY, REGION, "AWS_CA_BUNDLE=/ca.pem");
	assert_string_equal(c.asked.ca_file, "/ca.pem");
	START(WEB_IDENTITY, REGION, "AWS_CA_BUNDLE=/ca.pem");
	assert_string_equal(c.asked.ca_file, "/ca.pem");
	START(REGION, "AWS_CONTAINER_CREDENTIALS_FULL_URI=https://agent.test",
	      "AWS_CA_BUNDLE=/ca.pem");
	assert_string_equal(c.asked.ca_file, "");
}

static bool body_has(const char *text)
{
	return memmem(c.asked.body.data, c.asked.body.len, text, strlen(text));
}

static void role_session_can_be_named(void **state)
{
	(void)state;
	START(WEB_IDENTITY, REGION);
	assert_true(body_has("&RoleSessionName=witan&"));
	START(WEB_IDENTITY, REGION, "AWS_ROLE_SESSION_NAME=ops+a@b");
	assert_true(body_has("&RoleSessionName=ops%2Ba%40b&"));
}

static void disabled_metadata_is_never_requested(void **state)
{
	(void)state;
	assert_string_equal(START(REGION, "AWS_EC2_METADATA_DISABLED=true"), "");
	assert_true(cloudy_logged(&c, "no credentials, and AWS_EC2_METADATA_DISABLED"));
	assert_string_equal(START(KEY, "AWS_EC2_METADATA_DISABLED=true"), "");
	assert_true(cloudy_logged(&c, "set aws_region"));
	assert_string_not_equal(START(REGION, "AWS_EC2_METADATA_DISABLED=false"), "");
}

static void ignored_profile_warns_once(void **state)
{
	(void)state;
	START(REGION, "AWS_PROFILE=builds");
	assert_false(cloudy_logged(&c, "AWS_PROFILE"));
	cloudy_answer(&c, OK, 500, "");
	assert_true(cloudy_logged(&c, "AWS_PROFILE"));
	assert_true(cloudy_wait(&c, 10 * SECOND));
	cloudy_answer(&c, OK, 500, "");
	assert_false(cloudy_logged(&c, "AWS_PROFILE"));
}

static void metadata_without_tokens_is_explained(void **state)
{
	(void)state;
	START(REGION);
	cloudy_answer(&c, OK, 404, "");
	assert_true(cloudy_logged(&c, "does not support IMDSv2"));
}

static void return_instance_credentials(const char *values)
{
	START(REGION);
	cloudy_answer(&c, OK, 200, "0=token");
	cloudy_answer(&c, OK, 200, "0=witan");
	cloudy_answer(&c, OK, 200, values);
}

static void long_session_token_is_sent(void **state)
{
	static char values[FETCH_VALUE_MAX + 64] = "4=Success\n0=ASIA1\n1=secret\n2=";

	(void)state;
	memset(values + strlen(values), 'x', FETCH_VALUE_MAX);
	return_instance_credentials(values);
	assert_non_null(c.asked.method);
	assert_true(strlen(c.asked.headers) > FETCH_VALUE_MAX);
}

static void invalid_credentials_are_not_called_a_success(void **state)
{
	(void)state;
	return_instance_credentials("4=Success\n0=ASIA1");
	assert_true(cloudy_logged(&c, "role witan: the response has missing or invalid fields"));
}

int main(void)
{
#define TEST(name) cmocka_unit_test_setup_teardown(name, setup, teardown)
	const struct CMUnitTest tests[] = {
		TEST(dual_stack_and_fips_select_the_host),
		TEST(each_service_can_have_its_own_url),
		TEST(token_paths_may_be_relative),
		TEST(ca_bundle_applies_to_apis_but_not_to_metadata),
		TEST(role_session_can_be_named),
		TEST(disabled_metadata_is_never_requested),
		TEST(ignored_profile_warns_once),
		TEST(metadata_without_tokens_is_explained),
		TEST(long_session_token_is_sent),
		TEST(invalid_credentials_are_not_called_a_success),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
