/* Google Cloud's answers, as it gives them, and what follows from each. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "core/base/rng.h"
#include "discovery/gcp.h"
#include "test/unit/discovery/cloudy.h"

#define METADATA "http://169.254.169.254/computeMetadata/v1/"
#define API      "https://compute.googleapis.com/compute/v1/projects/lab-7/"
#define GOOGLE   "Metadata-Flavor: Google"

static struct cloudy c;
static struct config config;

static int prepare(void **state)
{
	(void)state;
	config = (struct config){
		.gcp_labels = "cluster=builds",
		.gcp_scheduler_label = "",
		.gcp_project = "lab-7",
		.gcp_zones = "all",
		.gcp_endpoint = "https://compute.googleapis.com",
		.gcp_metadata = "http://169.254.169.254",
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
	cloudy_open(&c, gcp_open(&config), ROLE_SCHEDULER);
	assert_true(cloudy_wait(&c, 2 * SECOND));
}

static void answer(uint32_t status, const char *headers, const char *file)
{
	char path[64];

	snprintf(path, sizeof(path), "answers/gcp/%s", file);
	cloudy_document(&c, status, headers, path);
}

/* Up to the first question for a list, with the token in hand. */
static void begin_list(void)
{
	begin();
	assert_string_equal(c.asked.url, METADATA "instance/service-accounts/default/token");
	answer(200, GOOGLE, "token.json");
	assert_non_null(c.asked.method);
}

static bool asks(const char *part)
{
	return c.asked.method && strstr(c.asked.url, part);
}

static bool given(uint8_t third, uint8_t last)
{
	return world_given(&c.w, VIEW_ALL, addr_v4(10, third, 0, last, 8081));
}

/* ---- the metadata server ---- */

static void a_server_that_is_not_googles_is_refused(void **state)
{
	(void)state;
	SET_TEXT(config.gcp_project, "");
	begin();
	assert_string_equal(c.asked.url, METADATA "project/project-id");
	assert_string_equal(c.asked.headers, GOOGLE);
	assert_true(c.asked.no_proxy);
	cloudy_answer(&c, OK, 200, "0=<html>Welcome to our hotel");
	assert_null(c.asked.method);
	assert_true(cloudy_logged(&c, "the Metadata-Flavor header is missing"));
	assert_true(cloudy_wait(&c, 61 * SECOND));
	cloudy_answer(&c, OK, 404, "");
	assert_true(cloudy_logged(&c, "is this machine in Google Cloud?"));
}

static void a_token_of_a_stranger_is_not_used(void **state)
{
	(void)state;
	begin();
	answer(200, "Server: nginx", "token.json");
	assert_null(c.asked.method);
	assert_true(cloudy_logged(&c, "is not a Google metadata server"));
	assert_true(cloudy_wait(&c, 61 * SECOND));
	answer(302, "Location: https://hotel.example/", "../../test_gcp.c");
	assert_true(cloudy_logged(&c, "(HTTP 302) is not a Google metadata server"));
}

static void a_machine_without_a_service_account_says_so(void **state)
{
	(void)state;
	begin();
	cloudy_answer(&c, OK, 404, "2=Google");
	assert_true(cloudy_logged(&c, "this machine has no service account: give it one"));
}

static void a_metadata_server_in_trouble_is_tried_on(void **state)
{
	(void)state;
	begin();
	cloudy_answer(&c, OK, 503, "");
	assert_true(cloudy_logged(&c, "http://169.254.169.254: HTTP 503"));
	assert_true(cloudy_wait(&c, 61 * SECOND));
	cloudy_answer(&c, ERR_UNREACHABLE, 0, "no route");
	assert_true(cloudy_logged(&c, "http://169.254.169.254: no route"));
	assert_true(cloudy_wait(&c, 61 * SECOND));
	cloudy_answer(&c, OK, 200, "1=3599\n2=Google");
	assert_true(cloudy_logged(&c, "the response has missing or invalid fields"));
}

static void project_and_zone_are_asked_for_once(void **state)
{
	(void)state;
	SET_TEXT(config.gcp_project, "");
	SET_TEXT(config.gcp_zones, "own");
	begin();
	cloudy_answer(&c, OK, 200, "0=lab-7\n2=Google");
	assert_string_equal(c.asked.url, METADATA "instance/zone");
	cloudy_answer(&c, OK, 200, "0=projects/418/zones/europe-west1-b\n2=Google");
	assert_string_equal(c.asked.url, METADATA "instance/service-accounts/default/token");
	answer(200, GOOGLE, "token.json");
	assert_true(asks(API "zones/europe-west1-b/instances?"));
	answer(200, "", "instances-none.json");
	assert_true(cloudy_wait(&c, 61 * SECOND));
	assert_true(asks(API "zones/europe-west1-b/instances?"));
}

/* ---- the token ---- */

static void a_token_is_used_until_a_minute_before_its_end(void **state)
{
	uint64_t until;

	(void)state;
	begin_list();
	until = c.w.now_us + 3539 * SECOND;
	assert_string_equal(c.asked.headers, "Authorization: Bearer ya29.c.c0ASRK0Gb");
	assert_false(c.asked.no_proxy);
	answer(200, "", "instances-none.json");
	while (cloudy_wait(&c, 61 * SECOND) && asks(API))
		answer(200, "", "instances-none.json");
	assert_true(asks("/token"));
	assert_true(c.w.now_us >= until - SECOND && c.w.now_us < until + 61 * SECOND);
}

static void a_token_that_would_be_more_than_one_header_is_none(void **state)
{
	(void)state;
	begin();
	answer(200, GOOGLE, "token-lines.json");
	assert_null(c.asked.method);
	assert_true(cloudy_logged(&c, "the response has missing or invalid fields"));
}

static void the_last_seconds_of_a_token_are_used_too(void **state)
{
	(void)state;
	begin();
	answer(200, GOOGLE, "token-last.json");
	assert_true(asks(API));
	assert_string_equal(c.asked.headers, "Authorization: Bearer ya29.c.old");
}

static void a_token_that_is_refused_is_renewed_once(void **state)
{
	(void)state;
	begin_list();
	answer(401, "", "401.json");
	assert_true(asks("/token"));
	answer(200, GOOGLE, "token.json");
	assert_true(cloudy_wait(&c, 2 * SECOND));
	assert_true(asks(API));
	answer(401, "", "401.json");
	assert_null(c.asked.method);
	assert_true(cloudy_logged(&c, "HTTP 401: Request had invalid authentication"));
}

/* ---- refusals of the API ---- */

static void each_refusal_names_what_mends_it(void **state)
{
	static const struct {
		uint32_t status;
		const char *file, *said;
	} refusals[] = {
		{403, "403-api.json",
		 "is not enabled in project lab-7: gcloud services enable compute.googleapis.com"},
		{403, "403-scope.json", "the access scopes of this machine lack compute.readonly"},
		{403, "403-role.json",
		 "may not list the machines of project lab-7: give it the role compute.viewer"},
		{404, "404-project.json", "HTTP 404: The resource 'projects/lab-7' was not found"},
		{500, "503.json", "HTTP 500: The service is currently unavailable."},
		{502, "../../test_gcp.c", "https://compute.googleapis.com: HTTP 502"},
	};

	(void)state;
	begin_list();
	for (size_t i = 0; i < sizeof(refusals) / sizeof(refusals[0]); i++) {
		answer(refusals[i].status, "", refusals[i].file);
		assert_true(cloudy_logged(&c, refusals[i].said));
		assert_true(cloudy_wait(&c, 61 * SECOND));
		assert_true(asks(API));
	}
	cloudy_answer(&c, ERR_UNREACHABLE, 0, "connection refused");
	assert_true(cloudy_logged(&c, "https://compute.googleapis.com: connection refused"));
}

static void what_is_too_much_for_the_api_is_asked_again_later(void **state)
{
	static const struct {
		uint32_t status;
		const char *file, *said;
	} busy[] = {{403, "403-rate.json", "HTTP 403: Quota exceeded"},
		    {429, "403-rate.json", "HTTP 429: Quota exceeded"},
		    {503, "503.json", "HTTP 503: The service is currently unavailable."}};

	(void)state;
	begin_list();
	answer(200, "", "instances.json"); /* and there is another page */
	for (size_t i = 0; i < sizeof(busy) / sizeof(busy[0]); i++) {
		uint32_t times = 0;

		for (; !cloudy_logged(&c, busy[i].said); times++) {
			assert_true(cloudy_wait(&c, 65 * SECOND));
			answer(busy[i].status, "", busy[i].file);
		}
		assert_true(times > 1 && times < 10);
	}
	assert_true(cloudy_wait(&c, 61 * SECOND));
	answer(429, "Retry-After: 300", "403-rate.json");
	assert_false(cloudy_wait(&c, 299 * SECOND));
	assert_true(cloudy_wait(&c, 2 * SECOND));
}

/* ---- the list ---- */

static void machines_that_run_or_are_about_to_are_given(void **state)
{
	(void)state;
	SET_TEXT(config.gcp_zones, "europe-west1-b");
	begin_list();
	assert_string_equal(c.asked.url,
			    API "zones/europe-west1-b/instances?fields=nextPageToken,items(status,"
				"networkInterfaces(networkIP,ipv6Address,"
				"ipv6AccessConfigs/externalIpv6))&maxResults=500"
				"&filter=(labels.cluster%3D%22builds%22)");
	answer(200, "", "instances.json");
	assert_true(cloudy_wait(&c, 2 * SECOND));
	assert_true(asks("&pageToken=CiYKAV8SIQgB%2B%2F%3D%26x"));
	answer(503, "", "503.json"); /* the page is not lost */
	assert_true(cloudy_wait(&c, 3 * SECOND));
	assert_true(asks("&pageToken=CiYKAV8SIQgB%2B%2F%3D%26x"));
	answer(200, "", "instances-none.json");
	assert_true(cloudy_logged(&c, "gcp answered: addresses=3 "
				      "target=\"cluster=builds in lab-7, zones: europe-west1-b\""));
	assert_true(given(132, 2));
	assert_false(given(132, 3));
	assert_true(given(132, 4));
}

static void several_labels_must_all_be_borne(void **state)
{
	(void)state;
	SET_TEXT(config.gcp_labels, "cluster=builds,env=a b\"");
	begin_list();
	assert_true(asks("&filter=(labels.cluster%3D%22builds%22)%20"
			 "(labels.env%3D%22a%20b%22%22)"));
}

static void labels_that_nobody_bears_are_said_to_be_so(void **state)
{
	(void)state;
	begin_list();
	answer(200, "", "instances-none.json");
	assert_true(cloudy_logged(
		&c, "addresses=0 missing=\"no running instance matches gcp_labels\""));
}

static void schedulers_are_told_by_a_label_of_their_own(void **state)
{
	(void)state;
	SET_TEXT(config.gcp_scheduler_label, "tier=scheduler");
	SET_TEXT(config.gcp_zones, "europe-west1-b");
	begin_list();
	assert_true(asks("/externalIpv6),labels)"));
	answer(200, "", "instances-labels.json");
	assert_true(given(132, 2));
	assert_true(given(132, 3));
	assert_true(given(132, 4));
	assert_true(world_given(&c.w, VIEW_SCHEDULERS, addr_v4(10, 132, 0, 2, 8081)));
	assert_false(world_given(&c.w, VIEW_SCHEDULERS, addr_v4(10, 132, 0, 3, 8081)));
	assert_false(world_given(&c.w, VIEW_SCHEDULERS, addr_v4(10, 132, 0, 4, 8081)));
}

static void all_zones_are_asked_for_at_once(void **state)
{
	(void)state;
	begin_list();
	assert_true(asks(API "aggregated/instances?returnPartialSuccess=true&fields="));
	answer(200, "", "aggregated.json");
	assert_true(cloudy_logged(&c, "gcp answered: addresses=2"));
	assert_true(given(132, 2));
	assert_true(given(132, 3));
}

static void a_zone_that_does_not_answer_is_named_once(void **state)
{
	(void)state;
	begin_list();
	for (int i = 0; i < 3; i++) {
		answer(200, "", "aggregated-part.json");
		assert_int_equal(cloudy_logged(&c, "missing=\"UNREACHABLE: The scope "
						   "'zones/europe-west1-c' is not reachable.\""),
				 i == 0);
		assert_true(given(132, 2));
		assert_true(cloudy_wait(&c, 61 * SECOND));
	}
	answer(200, "", "aggregated.json");
	assert_true(cloudy_logged(&c, "gcp answered again: addresses=2"));
}

static void of_several_zones_one_may_be_none(void **state)
{
	(void)state;
	SET_TEXT(config.gcp_zones, "europe-west1-x,europe-west1-b");
	begin_list();
	assert_true(asks("zones/europe-west1-x/"));
	answer(404, "", "404-zone.json");
	assert_true(cloudy_wait(&c, 2 * SECOND));
	assert_true(asks("zones/europe-west1-b/"));
	answer(200, "", "instances-labels.json");
	assert_true(cloudy_logged(&c, "addresses=3 missing=\"europe-west1-x: "));
	assert_true(given(132, 2));
}

static void whatever_is_answered_the_next_question_comes(void **state)
{
	static const char *const texts[] = {
		"",
		"Google",
		"3599",
		"1",
		"ya29.token",
		"lab-7",
		"projects/418/zones/",
		"RUNNING",
		"10.0.0.7",
		"UNREACHABLE",
		"rateLimitExceeded",
		"forbidden",
		"600",
		"\x01\xff",
	};
	struct rng rng;

	(void)state;
	rng_init(&rng, 7);
	for (int life = 0; life < 300; life++) {
		if (life > 0)
			cloudy_close(&c);
		SET_TEXT(config.gcp_project, life % 2 ? "" : "lab-7");
		SET_TEXT(config.gcp_zones, life % 3 == 0 ? "all" : life % 3 == 1 ? "own" : "a,b,c");
		SET_TEXT(config.gcp_scheduler_label, life % 5 ? "" : "tier=scheduler");
		begin();
		cloudy_babble(&c, &rng, 60, texts, sizeof(texts) / sizeof(texts[0]));
	}
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, prepare, done)

static void unknown_zone_does_not_hide_later_zones(void **state)
{
	(void)state;
	SET_TEXT(config.gcp_zones, "nowhere,europe-west1-b");
	begin_list();
	answer(400, "", "400-zone.json");
	assert_true(cloudy_wait(&c, 2 * SECOND));
	assert_true(asks("zones/europe-west1-b/"));
	answer(200, "", "instances-labels.json");
	assert_true(cloudy_logged(&c, "addresses=3 missing=\"nowhere: "));
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		TEST(a_server_that_is_not_googles_is_refused),
		TEST(a_token_of_a_stranger_is_not_used),
		TEST(a_machine_without_a_service_account_says_so),
		TEST(a_metadata_server_in_trouble_is_tried_on),
		TEST(project_and_zone_are_asked_for_once),
		TEST(a_token_is_used_until_a_minute_before_its_end),
		TEST(a_token_that_would_be_more_than_one_header_is_none),
		TEST(the_last_seconds_of_a_token_are_used_too),
		TEST(a_token_that_is_refused_is_renewed_once),
		TEST(each_refusal_names_what_mends_it),
		TEST(what_is_too_much_for_the_api_is_asked_again_later),
		TEST(machines_that_run_or_are_about_to_are_given),
		TEST(several_labels_must_all_be_borne),
		TEST(labels_that_nobody_bears_are_said_to_be_so),
		TEST(schedulers_are_told_by_a_label_of_their_own),
		TEST(all_zones_are_asked_for_at_once),
		TEST(a_zone_that_does_not_answer_is_named_once),
		TEST(of_several_zones_one_may_be_none),
		TEST(whatever_is_answered_the_next_question_comes),
		TEST(unknown_zone_does_not_hide_later_zones),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
