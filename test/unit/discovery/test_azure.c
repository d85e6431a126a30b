/* Azure's answers, as it gives them, and what follows from each. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "core/base/rng.h"
#include "discovery/azure.h"
#include "test/unit/discovery/cloudy.h"

#define METADATA "http://169.254.169.254/metadata/"
#define GROUP                                                                                      \
	"https://management.azure.com/subscriptions/8d10da13-8125-4ba9-a717-bf7490507b3d/"         \
	"resourceGroups/builds/providers/"
#define PLAIN GROUP "Microsoft.Network/networkInterfaces?api-version=2018-08-01"
#define SET(name)                                                                                  \
	GROUP "Microsoft.Compute/virtualMachineScaleSets/" name                                    \
	      "/networkInterfaces?api-version=2018-10-01"

static struct cloudy c;
static struct config config;
static struct azure_environment environment;

static int prepare(void **state)
{
	(void)state;
	config = (struct config){
		.azure_tags = "cluster=builds",
		.azure_scheduler_tag = "",
		.azure_scale_set = "",
		.azure_scheduler_scale_set = "",
		.azure_subscription = "8d10da13-8125-4ba9-a717-bf7490507b3d",
		.azure_resource_group = "builds",
		.azure_endpoint = "https://management.azure.com",
		.azure_metadata = "http://169.254.169.254",
	};
	environment = (struct azure_environment){
		.client_id = "",
		.federated_token_file = "",
		.tenant_id = "",
		.authority_host = "https://login.microsoftonline.com/",
	};
	return 0;
}

static int done(void **state)
{
	(void)state;
	cloudy_close(&c);
	return 0;
}

/* Up to the first question. */
static void begin(void)
{
	cloudy_open(&c, azure_open(&config, &environment), ROLE_SCHEDULER);
	assert_true(cloudy_wait(&c, 2 * SECOND));
}

static void answer(uint32_t status, const char *headers, const char *file)
{
	char path[64];

	snprintf(path, sizeof(path), "answers/azure/%s.json", file);
	cloudy_document(&c, status, headers, path);
}

static void asked(const char *url)
{
	assert_non_null(c.asked.method);
	assert_string_equal(c.asked.url, url);
}

/* Up to the first question for a list, with the token in hand. */
static void begin_list(void)
{
	begin();
	answer(200, "", "token");
	assert_non_null(c.asked.method);
}

static bool given(enum view view, uint8_t third, uint8_t last)
{
	return world_given(&c.w, view, addr_v4(10, 0, third, last, 8081));
}

/* ---- who and where ---- */

static void a_machine_without_an_identity_says_so(void **state)
{
	(void)state;
	begin();
	answer(400, "", "token-none");
	assert_true(cloudy_logged(&c, "this machine has no managed identity: assign one with the "
				      "role Reader (Identity not found)"));
	assert_true(cloudy_wait(&c, 61 * SECOND));
	answer(400, "", "token-several");
	assert_true(
		cloudy_logged(&c, "several managed identities: select one with --azure_client_id"));
	assert_true(cloudy_wait(&c, 61 * SECOND));
	cloudy_answer(&c, OK, 410, ""); /* it is being renewed */
	assert_true(cloudy_logged(&c, "http://169.254.169.254: HTTP 410"));
	assert_true(cloudy_wait(&c, 61 * SECOND));
	cloudy_answer(&c, ERR_TIMEOUT, 0, "no answer");
	assert_true(cloudy_logged(&c, "http://169.254.169.254: no answer"));
}

static void an_identity_of_a_pod_that_is_refused_says_why(void **state)
{
	(void)state;
	environment.federated_token_file = "/var/run/secrets/azure/tokens/azure-identity-token";
	environment.tenant_id = "contoso";
	environment.client_id = "5e29";
	begin();
	answer(401, "", "exchange-refused");
	assert_true(
		cloudy_logged(&c, "Azure rejected this pod's workload identity: AADSTS700213: No"));
	assert_false(cloudy_logged(&c, "Trace ID"));
}

static void an_identity_of_a_pod_without_its_tenant_is_not_asked_with(void **state)
{
	(void)state;
	environment.federated_token_file = "token";
	cloudy_open(&c, azure_open(&config, &environment), ROLE_WORKER);
	assert_false(cloudy_wait(&c, 2 * SECOND));
	assert_int_equal(c.questions, 0);
}

static void subscription_and_group_are_asked_for_once(void **state)
{
	(void)state;
	SET_TEXT(config.azure_subscription, "");
	SET_TEXT(config.azure_resource_group, "");
	begin();
	asked(METADATA "instance/compute?api-version=2021-02-01");
	assert_string_equal(c.asked.headers, "Metadata: true");
	assert_true(c.asked.no_proxy);
	answer(200, "", "place");
	asked(METADATA "identity/oauth2/token?api-version=2018-02-01"
		       "&resource=https%3A%2F%2Fmanagement.azure.com%2F");
	assert_true(c.asked.no_proxy);
	answer(200, "", "token");
	asked(PLAIN);
	assert_string_equal(c.asked.headers, "Authorization: Bearer eyJ0eXAi.c3");
	assert_false(c.asked.no_proxy);
	answer(200, "", "none");
	assert_true(cloudy_wait(&c, 61 * SECOND));
	asked(PLAIN);
}

static void what_is_set_is_not_taken_from_the_machine(void **state)
{
	(void)state;
	SET_TEXT(config.azure_subscription, "");
	SET_TEXT(config.azure_resource_group, "others");
	environment.client_id = "5e29 1";
	begin();
	answer(200, "", "place");
	assert_non_null(strstr(c.asked.url, "&client_id=5e29%201"));
	answer(200, "", "token");
	assert_non_null(strstr(c.asked.url, "/resourceGroups/others/"));
}

static void a_pod_exchanges_its_own_token(void **state)
{
	(void)state;
	environment.federated_token_file = "/var/run/secrets/azure/tokens/azure-identity-token";
	environment.tenant_id = "contoso";
	environment.client_id = "5e29";
	begin();
	asked("https://login.microsoftonline.com/contoso/oauth2/v2.0/token");
	assert_string_equal(c.asked.method, "POST");
	assert_string_equal(c.asked.file, environment.federated_token_file);
	assert_int_equal(c.asked.file_use, FETCH_FILE_IN_BODY);
	assert_false(c.asked.no_proxy);
	assert_true(bytes_equal(
		c.asked.body,
		BYTES("grant_type=client_credentials&client_id=5e29"
		      "&scope=https%3A%2F%2Fmanagement.azure.com%2F.default"
		      "&client_assertion_type=urn%3Aietf%3Aparams%3Aoauth%3Aclient-assertion-type"
		      "%3Ajwt-bearer&client_assertion=")));
	answer(200, "", "exchange");
	assert_true(cloudy_wait(&c, 2 * SECOND));
	assert_string_equal(c.asked.headers, "Authorization: Bearer eyJ0eXAi.pod");
}

/* ---- refusals of the Resource Manager ---- */

static void a_token_that_is_refused_is_renewed_once(void **state)
{
	(void)state;
	begin_list();
	answer(401, "", "401");
	assert_non_null(strstr(c.asked.url, "/oauth2/token?"));
	answer(200, "", "token");
	assert_true(cloudy_wait(&c, 2 * SECOND));
	asked(PLAIN);
	answer(401, "", "401");
	assert_null(c.asked.method);
	assert_true(cloudy_logged(&c, "HTTP 401: The access token expiry"));
}

static void each_refusal_names_what_mends_it(void **state)
{
	(void)state;
	begin_list();
	answer(403, "", "403");
	assert_true(cloudy_logged(&c, "may not read the network interfaces of resource group "
				      "builds: give it the role Reader there"));
	assert_true(cloudy_wait(&c, 61 * SECOND));
	answer(404, "", "404-group");
	assert_true(cloudy_logged(&c, "HTTP 404: Resource group 'builds' could not be found."));
	assert_true(cloudy_wait(&c, 61 * SECOND));
	cloudy_answer(&c, OK, 500, "");
	assert_true(cloudy_logged(&c, "https://management.azure.com: HTTP 500"));
	assert_true(cloudy_wait(&c, 61 * SECOND));
	cloudy_answer(&c, ERR_UNREACHABLE, 0, "connection refused");
	assert_true(cloudy_logged(&c, "https://management.azure.com: connection refused"));
}

static void a_busy_resource_manager_says_how_long_to_wait(void **state)
{
	(void)state;
	begin_list();
	answer(429, "Retry-After: 17", "429");
	assert_false(cloudy_wait(&c, 16 * SECOND));
	assert_true(cloudy_wait(&c, 2 * SECOND));
	asked(PLAIN);
}

static void the_token_does_not_follow_a_list_elsewhere(void **state)
{
	(void)state;
	begin_list();
	answer(200, "", "interfaces-elsewhere");
	assert_null(c.asked.method);
	assert_true(cloudy_logged(&c,
				  "not following a nextLink outside the configured endpoint and "
				  "subscription: https://management.azure.com.evil.example/"));
	for (int i = 0; i < 4; i++) {
		static const char *const links[] = {
			"3=http://management.azure.com/subscriptions/",
			"3=https://management.azure.com/subscriptions/another/resourceGroups/",
			"3=https://management.azure.com/subscriptions/"
			"8d10da13-8125-4ba9-a717-bf7490507b3d/../other",
			"3=https://management.azure.com/subscriptions/"
			"8d10da13-8125-4ba9-a717-bf7490507b3d/a b"};

		assert_true(cloudy_wait(&c, 61 * SECOND));
		asked(PLAIN);
		cloudy_answer(&c, OK, 200, links[i]);
		assert_true(cloudy_logged(&c, "not following"));
	}
}

/* ---- the list ---- */

static void interfaces_of_machines_are_told_by_their_tags(void **state)
{
	(void)state;
	SET_TEXT(config.azure_scheduler_tag, "tier=scheduler");
	begin_list();
	answer(200, "", "interfaces");
	assert_true(cloudy_wait(&c, 2 * SECOND));
	asked("https://management.azure.com:443/subscriptions/8d10da13-8125-4ba9-a717-bf7490507b3d/"
	      "resourcegroups/builds/providers/Microsoft.Network/networkInterfaces"
	      "?api-version=2018-08-01&$skiptoken=aHR0cHM6");
	assert_string_equal(c.asked.headers, "Authorization: Bearer eyJ0eXAi.c3");
	answer(200, "", "interfaces-last");
	assert_true(cloudy_logged(&c, "azure answered: addresses=3 target=\"cluster=builds in "
				      "builds\""));
	assert_true(given(VIEW_SCHEDULERS, 0, 4));
	assert_true(given(VIEW_ALL, 0, 5));
	assert_false(given(VIEW_SCHEDULERS, 0, 5));
	assert_true(given(VIEW_ALL, 0, 9));
}

static void several_tags_must_all_be_borne(void **state)
{
	(void)state;
	SET_TEXT(config.azure_tags, "cluster=builds,tier=worker");
	begin_list();
	answer(200, "", "interfaces-last");
	assert_true(cloudy_logged(&c,
				  "addresses=0 missing=\"no network interface matches azure_tags; "
				  "interfaces do not inherit the tags of their VM\""));
	assert_true(cloudy_wait(&c, 61 * SECOND));
	answer(200, "", "interfaces");
	assert_true(cloudy_wait(&c, 2 * SECOND));
	answer(200, "", "none");
	assert_true(given(VIEW_SCHEDULERS, 0, 5));
	assert_false(given(VIEW_ALL, 0, 4));
}

static void schedulers_may_be_a_scale_set_of_their_own(void **state)
{
	(void)state;
	SET_TEXT(config.azure_tags, "");
	SET_TEXT(config.azure_scale_set, "pool");
	SET_TEXT(config.azure_scheduler_scale_set, "heads");
	begin_list();
	asked(SET("heads"));
	answer(200, "", "interfaces-last");
	assert_true(cloudy_wait(&c, 2 * SECOND));
	asked(SET("pool"));
	answer(200, "", "interfaces-flexible");
	assert_true(cloudy_logged(&c, "azure answered: addresses=6 target=\"scale set pool in "
				      "builds\""));
	assert_true(given(VIEW_SCHEDULERS, 0, 9));
	assert_false(given(VIEW_SCHEDULERS, 1, 4));
}

/* Answer the request for a Flexible scale set's VMs, and wait for the next request. */
static void answer_vm_list(uint32_t status, const char *file)
{
	assert_true(cloudy_wait(&c, 61 * SECOND));
	assert_non_null(strstr(c.asked.url, GROUP "Microsoft.Compute/virtualMachines?"));
	answer(status, "", file);
	assert_true(cloudy_wait(&c, 2 * SECOND));
}

static void machines_of_a_flexible_scale_set_are_told_by_their_names(void **state)
{
	(void)state;
	SET_TEXT(config.azure_tags, "");
	SET_TEXT(config.azure_scale_set, "pool");
	begin_list();
	asked(SET("pool"));
	answer(404, "", "404-set");
	answer_vm_list(200, "none");
	asked(PLAIN);
	answer(200, "", "interfaces-flexible");
	assert_true(cloudy_logged(&c, "azure answered: addresses=2"));
	assert_true(given(VIEW_SCHEDULERS, 1, 4));
	assert_true(given(VIEW_SCHEDULERS, 1, 5));
	answer_vm_list(200, "none");
	asked(PLAIN);
	answer(200, "", "none");
	assert_true(cloudy_wait(&c, 2 * SECOND));
	answer(404, "", "404-set");
	assert_true(cloudy_logged(&c, "resource group builds has no scale set pool"));
	assert_true(cloudy_wait(&c, 61 * SECOND));
	asked(SET("pool"));
}

static void whatever_is_answered_the_next_question_comes(void **state)
{
	static const char *const texts[] = {
		"",
		"86399",
		"1",
		"eyJ0eXAi",
		"8d10da13-8125-4ba9-a717-bf7490507b3d",
		"builds",
		"/subscriptions/1/virtualMachines/pool_1a2b3c4d",
		"pool_1a2b3c4d",
		"10.0.0.7",
		"https://management.azure.com/subscriptions/8d10da13-8125-4ba9-a717-bf7490507b3d/1",
		"https://management.azure.com",
		"AuthorizationFailed",
		"Multiple",
		"600",
		"\x01\xff",
	};
	struct rng rng;

	(void)state;
	rng_init(&rng, 7);
	for (int life = 0; life < 300; life++) {
		if (life > 0)
			cloudy_close(&c);
		SET_TEXT(config.azure_subscription,
			 life % 2 ? "" : "8d10da13-8125-4ba9-a717-bf7490507b3d");
		SET_TEXT(config.azure_tags, life % 3 ? "cluster=builds,tier=" : "");
		SET_TEXT(config.azure_scale_set, life % 3 ? "" : "pool");
		SET_TEXT(config.azure_scheduler_scale_set, life % 6 ? "" : "heads");
		SET_TEXT(config.azure_scheduler_tag, life % 3 == 1 ? "cluster=1" : "");
		begin();
		cloudy_babble(&c, &rng, 60, texts, sizeof(texts) / sizeof(texts[0]));
	}
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, prepare, done)

static void tag_names_ignore_case_but_values_do_not(void **state)
{
	(void)state;
	begin_list();
	answer(200, "", "interfaces-case");
	assert_true(given(VIEW_ALL, 1, 4));
	assert_false(given(VIEW_ALL, 1, 5));
}

static void poll_flexible_set(uint32_t vm_list_status, const char *vm_list)
{
	SET_TEXT(config.azure_tags, "");
	SET_TEXT(config.azure_scale_set, "pool");
	begin_list();
	answer(404, "", "404-set");
	answer_vm_list(vm_list_status, vm_list);
	asked(PLAIN);
	answer(200, "", "interfaces-flexible");
}

static void vm_attached_to_flexible_set_is_found(void **state)
{
	(void)state;
	poll_flexible_set(200, "scale-set-vms");
	assert_true(cloudy_logged(&c, "azure answered: addresses=3"));
}

static void forbidden_vm_list_falls_back_to_generated_names(void **state)
{
	(void)state;
	poll_flexible_set(403, "403");
	assert_true(cloudy_logged(&c, "addresses=2 missing=\"cannot list the VMs"));
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		TEST(a_machine_without_an_identity_says_so),
		TEST(an_identity_of_a_pod_that_is_refused_says_why),
		TEST(an_identity_of_a_pod_without_its_tenant_is_not_asked_with),
		TEST(subscription_and_group_are_asked_for_once),
		TEST(what_is_set_is_not_taken_from_the_machine),
		TEST(a_pod_exchanges_its_own_token),
		TEST(a_token_that_is_refused_is_renewed_once),
		TEST(each_refusal_names_what_mends_it),
		TEST(a_busy_resource_manager_says_how_long_to_wait),
		TEST(the_token_does_not_follow_a_list_elsewhere),
		TEST(interfaces_of_machines_are_told_by_their_tags),
		TEST(several_tags_must_all_be_borne),
		TEST(schedulers_may_be_a_scale_set_of_their_own),
		TEST(machines_of_a_flexible_scale_set_are_told_by_their_names),
		TEST(whatever_is_answered_the_next_question_comes),
		TEST(tag_names_ignore_case_but_values_do_not),
		TEST(vm_attached_to_flexible_set_is_found),
		TEST(forbidden_vm_list_falls_back_to_generated_names),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
