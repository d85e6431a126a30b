#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "core/base/rng.h"
#include "discovery/kubernetes.h"
#include "test/unit/discovery/cloudy.h"

#define SERVER "https://10.96.0.1:443"
#define SLICES "/apis/discovery.k8s.io/v1/namespaces/lab/endpointslices?labelSelector="

/* A list's values, in the order of the document. */
#define STATUS(code, reason) "0=" code "\n1=" reason "\n"
#define MESSAGE(text)        "2=" text "\n"
#define RETRY(seconds)       "3=" seconds "\n"
#define PAGE(name)           "4=" name "\n"
#define VERSION(number)      "5=" number "\n"
#define SLICE(service)       "6=\n8=" service "-x7k2p\n7=" service "\n"
#define ITEM(name)           "6=\n8=" name "\n"
#define IP(ip)               "9=" ip "\n"
#define READY(ip)            "10=" ip "\n"
#define NOT_READY(ip)        "11=" ip "\n"
#define POD(ip)              "12=" ip "\n13=" ip "\n"

static struct cloudy c;
static struct config config;

static int fresh(void **state)
{
	(void)state;
	config = (struct config){
		.kubernetes_api = SERVER,
		.kubernetes_token_file = "/run/account/token",
		.kubernetes_ca_file = "/run/account/ca.crt",
		.kubernetes_namespace = "lab",
		.kubernetes_service = "all-pods",
		.kubernetes_scheduler_service = "scheduler-pods",
		.kubernetes_pods = "",
	};
	return 0;
}

static int done(void **state)
{
	(void)state;
	cloudy_close(&c);
	return 0;
}

/* Up to its first question, if there is one. */
static bool begin(void)
{
	cloudy_open(&c, kubernetes_open(&config, config.kubernetes_api), ROLE_SCHEDULER);
	return cloudy_wait(&c, 2 * SECOND);
}

static bool asks(const char *part)
{
	return c.asked.method && strstr(c.asked.url, part);
}

static bool given(enum view view, uint8_t last)
{
	return world_given(&c.w, view, addr_v4(10, 0, 0, last, 8081));
}

static void who_is_no_pod_is_told_what_to_give(void **state)
{
	(void)state;
	SET_TEXT(config.kubernetes_api, "");
	assert_false(begin());
	assert_true(cloudy_logged(&c, "KUBERNETES_SERVICE_HOST is not set); set kubernetes_api"));
}

static void without_the_namespace_nothing_is_asked(void **state)
{
	(void)state;
	SET_TEXT(config.kubernetes_namespace, "");
	assert_true(begin());
	assert_string_equal(c.asked.method, "READ");
	assert_string_equal(c.asked.file, "/run/account/namespace");
	cloudy_answer(&c, ERR_IO, 0, "/run/account/namespace can not be read");
	assert_true(cloudy_logged(&c, "kubernetes_namespace is not set and cannot be detected: "
				      "/run/account/namespace can not be read"));
	assert_true(cloudy_wait(&c, 5 * SECOND));
	cloudy_answer(&c, OK, 0, "");
	assert_true(cloudy_logged(&c, "the namespace file next to /run/account/token is invalid"));
	assert_true(cloudy_wait(&c, 9 * SECOND));
	cloudy_answer(&c, OK, 0, "0=lab");
	assert_true(asks(SERVER SLICES));
}

static void a_refusal_names_the_rule_that_is_missing(void **state)
{
	(void)state;
	begin();
	cloudy_answer(&c, OK, 403,
		      MESSAGE("endpointslices.discovery.k8s.io is forbidden: User "
			      "\"system:serviceaccount:lab:default\" cannot list resource"));
	assert_true(cloudy_logged(
		&c,
		"no permission to list endpointslices: kubectl -n lab create role "
		"witan-endpointslices --verb=list,watch --resource=endpointslices.discovery.k8s.io "
		"&& kubectl -n lab create rolebinding witan-endpointslices "
		"--role=witan-endpointslices --serviceaccount=lab:default"));
}

static void a_name_from_elsewhere_can_not_become_a_command(void **state)
{
	(void)state;
	begin();
	cloudy_answer(&c, OK, 403, MESSAGE("User \"bob$(reboot);reboot\" cannot list"));
	assert_true(cloudy_logged(&c, "--user=bob"));
	assert_false(cloudy_logged(&c, "reboot"));
	assert_true(cloudy_wait(&c, 20 * SECOND));
	cloudy_answer(&c, OK, 403, "");
	assert_true(cloudy_logged(&c, "--user=NAME"));
}

static void a_token_that_is_not_accepted_is_named(void **state)
{
	(void)state;
	begin();
	assert_string_equal(c.asked.file, "/run/account/token");
	assert_int_equal(c.asked.file_use, FETCH_FILE_IN_HEADER);
	cloudy_answer(&c, OK, 401, MESSAGE("Unauthorized"));
	assert_true(cloudy_logged(&c, SERVER " does not accept the token in /run/account/token: it "
					     "has expired, or is meant for another audience"));
}

static void any_other_refusal_is_told_in_the_servers_words(void **state)
{
	(void)state;
	begin();
	cloudy_answer(&c, OK, 400, MESSAGE("unable to parse requirement"));
	assert_true(cloudy_logged(&c, SERVER ": HTTP 400 unable to parse requirement"));
}

static void a_service_that_is_not_there_is_named_and_the_rest_used(void **state)
{
	(void)state;
	begin();
	cloudy_answer(&c, OK, 200, VERSION("7") SLICE("all-pods") IP("10.0.0.7"));
	assert_true(cloudy_logged(
		&c, "missing=\"no endpoints for service scheduler-pods in namespace lab\""));
	assert_true(given(VIEW_ALL, 7));
	while (!asks("limit="))
		assert_true(cloudy_wait(&c, 5 * SECOND));
	cloudy_answer(&c, OK, 200, VERSION("7"));
	assert_true(cloudy_logged(&c, "missing=\"no endpoints for service all-pods in namespace "
				      "lab; no endpoints for service "
				      "scheduler-pods in namespace lab\""));
}

static void a_service_may_have_no_address_yet(void **state)
{
	(void)state;
	begin();
	cloudy_answer(&c, OK, 200, VERSION("7") SLICE("all-pods") SLICE("scheduler-pods"));
	assert_true(cloudy_logged(&c, "kubernetes answered: addresses=0"));
}

static void schedulers_are_told_from_workers_by_their_service(void **state)
{
	(void)state;
	begin();
	assert_true(asks(SERVER SLICES "kubernetes.io%2Fservice-name%20in%20%28all-pods%2C"
				       "scheduler-pods%29&limit=50"));
	cloudy_answer(&c, OK, 200,
		      VERSION("7") SLICE("all-pods") IP("10.0.0.7") IP("10.0.0.8") SLICE("all-pods")
			      IP("fd00::7") SLICE("scheduler-pods") IP("10.0.0.8"));
	assert_true(cloudy_logged(&c, "kubernetes answered: addresses=2 target=\"all-pods,"
				      "scheduler-pods\""));
	assert_true(given(VIEW_ALL, 7));
	assert_false(given(VIEW_SCHEDULERS, 7));
	assert_true(given(VIEW_SCHEDULERS, 8));
}

static void with_one_service_anybody_may_be_a_scheduler(void **state)
{
	(void)state;
	SET_TEXT(config.kubernetes_scheduler_service, "");
	begin();
	cloudy_answer(&c, OK, 200, VERSION("7") SLICE("all-pods") IP("10.0.0.7"));
	assert_true(given(VIEW_SCHEDULERS, 7));
}

static void a_slice_made_by_hand_may_be_anybodys(void **state)
{
	(void)state;
	begin();
	cloudy_answer(&c, OK, 200, VERSION("7") ITEM("by-hand") IP("10.0.0.7"));
	assert_true(given(VIEW_SCHEDULERS, 7));
	assert_false(cloudy_logged(&c, "no endpoints for service"));
}

static void an_older_server_is_asked_for_what_it_has(void **state)
{
	(void)state;
	begin();
	cloudy_answer(&c, OK, 404, "");
	assert_true(cloudy_wait(&c, 2 * SECOND));
	assert_true(asks("/apis/discovery.k8s.io/v1beta1/namespaces/lab/endpointslices?"));
	cloudy_answer(&c, OK, 404, "");
	assert_true(cloudy_wait(&c, 2 * SECOND));
	assert_true(asks("/api/v1/namespaces/lab/endpoints?limit=50"));
	cloudy_answer(&c, OK, 200,
		      VERSION("7") ITEM("all-pods") READY("10.0.0.7") NOT_READY("10.0.0.8")
			      ITEM("database") READY("10.0.0.9") ITEM("scheduler-pods")
				      NOT_READY("10.0.0.8"));
	assert_true(cloudy_logged(&c, "kubernetes answered: addresses=2"));
	assert_true(given(VIEW_SCHEDULERS, 8));
	assert_true(cloudy_wait(&c, 5 * SECOND));
	assert_true(asks(SLICES)); /* it may be upgraded any time */
}

static void pods_are_found_by_their_labels(void **state)
{
	(void)state;
	SET_TEXT(config.kubernetes_service, "");
	SET_TEXT(config.kubernetes_scheduler_service, "");
	SET_TEXT(config.kubernetes_pods, "app=witan,tier!=test");
	begin();
	assert_true(asks("/api/v1/namespaces/lab/pods?labelSelector=app%3Dwitan%2Ctier%21%3Dtest&"
			 "fieldSelector=status.phase%21%3DSucceeded%2Cstatus.phase%21%3DFailed&"
			 "limit=100"));
	cloudy_answer(&c, OK, 200, VERSION("7") ITEM("a") POD("10.0.0.7") ITEM("b"));
	assert_true(cloudy_logged(&c, "kubernetes answered: addresses=1"));
	assert_true(given(VIEW_SCHEDULERS, 7));
}

static void an_expired_list_goes_on_where_the_server_says_or_begins_anew(void **state)
{
	static const struct {
		uint32_t status;
		const char *values, *next;
	} forms[] = {
		{410, "", "limit=50"},
		{410, PAGE("b"), "continue=b"},
		{200, STATUS("410", "Gone"), "limit=50"},
		{200, STATUS("", "Expired"), "limit=50"},
	};

	for (size_t i = 0; i < sizeof(forms) / sizeof(forms[0]); i++) {
		const char *tail;

		begin();
		cloudy_answer(&c, OK, 200, PAGE("a/=") SLICE("all-pods") IP("10.0.0.7"));
		assert_true(cloudy_wait(&c, 2 * SECOND));
		assert_true(asks("&limit=50&continue=a%2F%3D"));
		cloudy_answer(&c, OK, forms[i].status, forms[i].values);
		assert_true(cloudy_wait(&c, 2 * SECOND));
		tail = strstr(c.asked.url, forms[i].next);
		assert_non_null(tail);
		assert_string_equal(tail, forms[i].next);
		(void)!done(state);
	}
	begin();
}

static void a_busy_server_is_asked_the_same_when_it_wants(void **state)
{
	(void)state;
	begin();
	cloudy_answer(&c, OK, 200, PAGE("a") SLICE("all-pods") IP("10.0.0.7"));
	assert_true(cloudy_wait(&c, 2 * SECOND));
	cloudy_answer(&c, OK, 429, RETRY("9") MESSAGE("too many requests"));
	assert_false(cloudy_wait(&c, 8 * SECOND));
	assert_true(cloudy_wait(&c, 2 * SECOND));
	assert_true(asks("continue=a"));
}

/* The list is asked for until there is time to listen between two rounds. */
static void listen(void)
{
	while (!asks("watch=1")) {
		if (c.asked.method)
			cloudy_answer(&c, OK, 200,
				      VERSION("7") SLICE("all-pods") SLICE("scheduler-pods"));
		else
			assert_true(cloudy_wait(&c, 31 * SECOND));
	}
}

static void who_is_alone_listens_from_the_lists_version_on(void **state)
{
	(void)state;
	begin();
	listen();
	assert_true(asks(SLICES));
	assert_true(asks("&watch=1&resourceVersion=7"));
	assert_true(c.asked.first_line_only);
	assert_string_equal(c.asked.paths[0], "type");
	cloudy_answer(&c, OK, 200, "0=ERROR"); /* expired: the list begins anew, too */
	assert_true(cloudy_wait(&c, 8 * SECOND));
	assert_true(asks("limit=50"));
}

/* Answers out of all that an API server and its impostors could say, in any order. */
static void whatever_is_answered_the_next_question_comes(void **state)
{
	static const char *const texts[] = {
		"",   "410", "Expired", "all-pods", "scheduler-pods", "10.0.0.7",
		"::", "600", "User \"", "User \"a", "/../../secrets", "\x01\xff",
	};
	struct rng rng;

	(void)state;
	rng_init(&rng, 7);
	for (int life = 0; life < 100; life++) {
		SET_TEXT(config.kubernetes_namespace, life % 3 ? "lab" : "");
		SET_TEXT(config.kubernetes_scheduler_service, life % 2 ? "scheduler-pods" : "");
		begin();
		cloudy_babble(&c, &rng, 60, texts, sizeof(texts) / sizeof(texts[0]));
		(void)!done(state);
	}
	begin();
}

/* ---- documents as the API server gives them ---- */

static bool found(enum view view, const char *ip)
{
	struct addr a;

	assert_int_equal(addr_parse(ip, 8081, &a), OK);
	return world_given(&c.w, view, a);
}

static void slices_of_both_families_are_read(void **state)
{
	(void)state;
	begin();
	cloudy_document(&c, 200, "", "answers/kubernetes-slices.json");
	assert_true(cloudy_logged(&c, "kubernetes answered: addresses=2"));
	assert_true(found(VIEW_SCHEDULERS, "10.244.1.17"));
	assert_true(found(VIEW_ALL, "10.244.2.9"));
	assert_false(found(VIEW_SCHEDULERS, "10.244.2.9"));
}

static void a_list_may_be_null(void **state)
{
	(void)state;
	begin();
	cloudy_document(&c, 200, "", "answers/kubernetes-none.json");
	assert_true(cloudy_logged(
		&c, "missing=\"no endpoints for service all-pods in namespace lab; no"));
}

static void endpoints_are_read(void **state)
{
	(void)state;
	begin();
	for (int i = 0; i < 2; i++) {
		cloudy_answer(&c, OK, 404, "");
		assert_true(cloudy_wait(&c, 2 * SECOND));
	}
	cloudy_document(&c, 200, "Warning: 299 - \"v1 Endpoints is deprecated\"",
			"answers/kubernetes-endpoints.json");
	assert_true(cloudy_logged(&c, "kubernetes answered: addresses=2"));
	assert_true(found(VIEW_ALL, "10.244.1.17"));
}

static void pods_are_read_page_by_page(void **state)
{
	(void)state;
	SET_TEXT(config.kubernetes_service, "");
	SET_TEXT(config.kubernetes_scheduler_service, "");
	SET_TEXT(config.kubernetes_pods, "app=witan");
	begin();
	cloudy_document(&c, 200, "", "answers/kubernetes-pods.json");
	assert_true(found(VIEW_SCHEDULERS, "10.244.2.9"));
	assert_true(cloudy_wait(&c, 2 * SECOND));
	assert_true(asks("&continue=eyJ2IjoibWV0YS5rOHMuaW8vdjEiLCJydiI6MTg0NDY3"));
	cloudy_document(&c, 410, "", "answers/kubernetes-expired.json");
	assert_true(cloudy_wait(&c, 2 * SECOND));
	assert_true(asks("&continue=eyJ2IjoibWV0YS5rOHMuaW8vdjEiLCJydiI6LTEsInN0YXJ0IjoiYiJ9"));
	cloudy_document(&c, 403, "", "answers/kubernetes-forbidden.json");
	assert_true(cloudy_logged(&c, "--resource=pods && kubectl -n lab create rolebinding "
				      "witan-pods --role=witan-pods "
				      "--serviceaccount=lab:default"));
}

static void an_event_of_a_watch_is_read(void **state)
{
	(void)state;
	begin();
	listen();
	cloudy_document(&c, 200, "", "answers/kubernetes-changed.json");
	assert_true(cloudy_wait(&c, 8 * SECOND));
}

static void slices_supply_the_port_and_the_service(void **state)
{
	(void)state;
	begin();
	cloudy_document(&c, 200, "", "answers/kubernetes-ports.json");
	assert_true(cloudy_logged(&c, "kubernetes answered: addresses=5"));
	assert_true(world_given(&c.w, VIEW_SCHEDULERS, addr_v4(10, 0, 0, 7, 7000)));
	assert_true(world_given(&c.w, VIEW_ALL, addr_v4(10, 0, 0, 8, 7001)));
	assert_true(given(VIEW_SCHEDULERS, 7));
	assert_false(given(VIEW_SCHEDULERS, 8));
	assert_true(given(VIEW_ALL, 9));
}

int main(void)
{
	const struct CMUnitTest tests[] = {
#define X(name) cmocka_unit_test_setup_teardown(name, fresh, done)
		X(who_is_no_pod_is_told_what_to_give),
		X(without_the_namespace_nothing_is_asked),
		X(a_refusal_names_the_rule_that_is_missing),
		X(a_name_from_elsewhere_can_not_become_a_command),
		X(a_token_that_is_not_accepted_is_named),
		X(any_other_refusal_is_told_in_the_servers_words),
		X(a_service_that_is_not_there_is_named_and_the_rest_used),
		X(a_service_may_have_no_address_yet),
		X(schedulers_are_told_from_workers_by_their_service),
		X(with_one_service_anybody_may_be_a_scheduler),
		X(a_slice_made_by_hand_may_be_anybodys),
		X(an_older_server_is_asked_for_what_it_has),
		X(pods_are_found_by_their_labels),
		X(an_expired_list_goes_on_where_the_server_says_or_begins_anew),
		X(a_busy_server_is_asked_the_same_when_it_wants),
		X(who_is_alone_listens_from_the_lists_version_on),
		X(whatever_is_answered_the_next_question_comes),
		X(slices_of_both_families_are_read),
		X(a_list_may_be_null),
		X(endpoints_are_read),
		X(pods_are_read_page_by_page),
		X(an_event_of_a_watch_is_read),
		X(slices_supply_the_port_and_the_service),
#undef X
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
