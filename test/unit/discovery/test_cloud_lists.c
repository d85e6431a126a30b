/* Lists from the cloud APIs that are too large, empty, or lack a zone. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdlib.h>

#include <cmocka.h>

#include "discovery/configure.h"
#include "test/unit/discovery/cloudy.h"

#define GOOGLE "Metadata-Flavor: Google"

static struct cloudy c;
static struct config config;
static struct addr self;

static const char *get_env(const char *name)
{
	if (strcmp(name, "AWS_ACCESS_KEY_ID") == 0 || strcmp(name, "AWS_SECRET_ACCESS_KEY") == 0)
		return "key";
	return NULL;
}

static int setup(void **state)
{
	(void)state;
	self = addr_v4(10, 0, 0, 1, 8081);
	config_init(&config);
	SET_TEXT(config.aws_region, "us-east-1");
	SET_TEXT(config.aws_tags, "cluster=a");
	SET_TEXT(config.gcp_project, "lab-7");
	SET_TEXT(config.gcp_labels, "cluster=a");
	SET_TEXT(config.gcp_zones, "all");
	SET_TEXT(config.azure_subscription, "8d10da13-8125-4ba9-a717-bf7490507b3d");
	SET_TEXT(config.azure_resource_group, "builds");
	SET_TEXT(config.azure_scale_set, "pool");
	SET_TEXT(config.kubernetes_api, "https://api.test");
	SET_TEXT(config.kubernetes_namespace, "builds");
	SET_TEXT(config.kubernetes_pods, "app=witan");
	return 0;
}

static int teardown(void **state)
{
	(void)state;
	cloudy_close(&c);
	return 0;
}

static void await_request(void)
{
	assert_true(c.asked.method || cloudy_wait(&c, 61 * SECOND));
}

static void answer(uint32_t status, const char *file)
{
	await_request();
	cloudy_document(&c, status, GOOGLE, file);
}

/* Returns once the provider has credentials. */
static void start(uint32_t mechanism)
{
	config.discovery = mechanism;
	struct discovery_config configured =
		discovery_configure(&config, get_env, id_number(1), self, 1);

	memset(&c, 0, sizeof(c));
	buffer_init(&c.texts, 2 * (size_t)FETCH_REQUEST_MAX);
	world_prepare(&c.w, "", false, ROLE_SCHEDULER);
	c.w.config.self = self;
	c.w.config.providers[c.w.config.provider_count++] = configured.providers[0];
	world_begin(&c.w);
	if (mechanism == DISCOVER_GCP)
		answer(200, "answers/gcp/token.json");
	if (mechanism == DISCOVER_AZURE)
		answer(200, "answers/azure/token.json");
}

static unsigned long requested_size(const char *parameter)
{
	char text[1024];

	await_request();
	snprintf(text, sizeof(text), "%s %.*s", c.asked.url, BYTES_ARG(c.asked.body));
	const char *found = strstr(text, parameter);

	assert_non_null(found);
	return strtoul(found + strlen(parameter), NULL, 10);
}

static void expect_halving(const char *parameter, unsigned long largest)
{
	for (unsigned long size = largest; size > 5; size /= 2) {
		assert_int_equal(requested_size(parameter), size);
		cloudy_answer(&c, ERR_TOO_BIG, 0, "too large");
		assert_false(cloudy_logged(&c, "failed"));
	}
	for (int tries = 0; !cloudy_logged(&c, "too large"); tries++) {
		assert_true(tries < 8);
		assert_int_equal(requested_size(parameter), 5);
		cloudy_answer(&c, ERR_TOO_BIG, 0, "too large");
	}
	assert_int_equal(requested_size(parameter), 5);
}

static void large_ec2_page_is_halved(void **state)
{
	(void)state;
	start(DISCOVER_AWS);
	expect_halving("MaxResults=", 1000);
}

static void large_google_page_is_halved(void **state)
{
	(void)state;
	start(DISCOVER_GCP);
	expect_halving("maxResults=", 500);
}

static void large_kubernetes_page_is_halved(void **state)
{
	(void)state;
	start(DISCOVER_KUBERNETES);
	expect_halving("limit=", 100);
}

static void closed_google_zone_is_skipped(void **state)
{
	(void)state;
	SET_TEXT(config.gcp_zones, "us-east1-a,us-east1-b");
	start(DISCOVER_GCP);
	answer(403, "answers/gcp/403-location.json");
	answer(200, "answers/gcp/instances-labels.json");
	assert_true(cloudy_logged(&c, "gcp returned an incomplete list"));
	assert_true(cloudy_logged(&c, "'locations/us-east1-a' (or it may not exist)"));
}

static void scope_advice_keeps_other_scopes(void **state)
{
	(void)state;
	start(DISCOVER_GCP);
	answer(403, "answers/gcp/403-scope.json");
	assert_true(cloudy_logged(&c, "--scopes=default,compute-ro"));
	assert_true(cloudy_logged(&c, "if they are not the default"));
}

static void external_ipv6_address_is_found(void **state)
{
	(void)state;
	SET_TEXT(config.gcp_zones, "us-east1-b");
	assert_int_equal(addr_parse("2001:db8::1", 8081, &self), OK);
	start(DISCOVER_GCP);
	answer(200, "answers/gcp/instances-ipv6.json");
	assert_true(cloudy_logged(&c, "gcp answered: addresses=2"));
}

/* A scheduler, and a set of workers in which no list finds a VM. */
static void poll_without_workers(uint32_t set_status, const char *set)
{
	SET_TEXT(config.azure_scheduler_scale_set, "heads");
	start(DISCOVER_AZURE);
	answer(200, "answers/azure/interfaces-last.json");
	answer(404, "answers/azure/404-set.json");
	answer(200, "answers/azure/none.json");
	answer(200, "answers/azure/none.json");
	await_request();
	assert_non_null(strstr(c.asked.url, "/virtualMachineScaleSets/pool?api-version="));
	answer(set_status, set);
	assert_true(cloudy_logged(&c, "addresses=1"));
}

static void empty_scale_set_is_no_failure(void **state)
{
	(void)state;
	poll_without_workers(200, "answers/azure/scale-set.json");
	assert_true(cloudy_logged(&c, "azure answered"));

	answer(200, "answers/azure/interfaces-last.json");
	await_request();
	assert_non_null(strstr(c.asked.url, "/pool/networkInterfaces?"));
}

static void missing_worker_set_keeps_schedulers(void **state)
{
	(void)state;
	poll_without_workers(404, "answers/azure/404-set.json");
	assert_true(cloudy_logged(&c, "missing=\"resource group builds has no scale set pool\""));
}

static void unreadable_worker_set_keeps_schedulers(void **state)
{
	(void)state;
	poll_without_workers(403, "answers/azure/403.json");
	assert_true(cloudy_logged(&c, "scale set pool is empty or missing"));
}

int main(void)
{
#define TEST(name) cmocka_unit_test_setup_teardown(name, setup, teardown)
	const struct CMUnitTest tests[] = {
		TEST(large_ec2_page_is_halved),
		TEST(large_google_page_is_halved),
		TEST(large_kubernetes_page_is_halved),
		TEST(closed_google_zone_is_skipped),
		TEST(scope_advice_keeps_other_scopes),
		TEST(external_ipv6_address_is_found),
		TEST(empty_scale_set_is_no_failure),
		TEST(missing_worker_set_keeps_schedulers),
		TEST(unreadable_worker_set_keeps_schedulers),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
