#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "core/config/config.h"
#include "discovery/configure.h"
#include "test/unit/discovery/cloudy.h"

static struct world w;

static int done(void **state)
{
	(void)state;
	world_close(&w);
	return 0;
}

static void a_node_alone_by_choice_asks_nobody_and_never_wakes(void **state)
{
	(void)state;
	world_open(&w, "", false, ROLE_WORKER);
	assert_int_equal(discovery_deadline_us(w.d), UINT64_MAX);
	world_step(&w, (struct event){.kind = EVENT_WAKE});
	world_beacon(&w, id_number(2), addr_v4(10, 0, 0, 2, 8081), ROLE_WORKER, true);
	assert_int_equal(outbox_count(w.out), 0);
}

static void events_of_others_are_passed_over(void **state)
{
	struct event e = {.kind = EVENT_NOTIFICATION};

	(void)state;
	world_open(&w, "10.0.0.2", true, ROLE_WORKER);
	e.notification.kind = NOTIFY_LEADER;
	world_step(&w, e);
	world_step(&w, (struct event){.kind = EVENT_SIGNAL});
	world_step(&w, (struct event){.kind = EVENT_RESOLVED});
	assert_int_equal(outbox_count(w.out), 0);
}

static void mechanisms_run_side_by_side(void **state)
{
	uint32_t beacons = 0, given = 0;

	(void)state;
	world_open(&w, "10.0.0.2", true, ROLE_WORKER);
	for (int i = 0; i < 20; i++) {
		world_wake(&w);
		beacons += world_count(&w, EFFECT_BEACON);
		given += world_count(&w, EFFECT_NOTIFY);
	}
	assert_true(beacons > 3);
	assert_true(given > 2);
}

static bool row_has(const char *mechanism, const char *target, const char *state_word)
{
	struct listing_builder s;
	struct listing_cursor r;
	struct buffer packed;
	struct listing_cell cell[8];
	bool found = false;

	buffer_init(&packed, 65536);
	discovery_list_status(w.d, w.now_us, &s);
	assert_int_equal(listing_encode(&s, &packed), OK);
	assert_int_equal(listing_cursor_init(buffer_bytes(&packed), &r), OK);
	assert_int_equal(r.column_count, 8);
	assert_int_equal(r.data_column_count, 2);
	for (uint32_t i = 0; i < r.row_count; i++) {
		for (size_t k = 0; k < 8; k++)
			assert_int_equal(listing_cursor_next(&r, &cell[k]), OK);
		assert_int_equal(cell[6].kind,
				 bytes_equal(cell[3].text, BYTES("never")) ? CELL_NIL : CELL_U64);
		assert_int_equal(cell[7].kind, CELL_U64);
		found = found || (bytes_equal(cell[0].text, bytes_str(mechanism)) &&
				  bytes_equal(cell[1].text, bytes_str(target)) &&
				  bytes_equal(cell[2].text, bytes_str(state_word)));
	}
	buffer_fini(&packed);
	listing_fini(&s);
	return found;
}

static void the_sheet_has_a_row_for_each_mechanism_and_seed(void **state)
{
	(void)state;
	world_open(&w, "10.0.0.2,10.0.0.1,b.example:7000", true, ROLE_WORKER);
	assert_true(row_has("multicast", "224.2.2.3:54327", "trying"));
	assert_true(row_has("static", "10.0.0.2:8081", "trying"));
	assert_true(row_has("static", "10.0.0.1:8081", "self"));
	assert_true(row_has("static", "b.example:7000", "trying"));
	world_joined(&w, addr_v4(10, 0, 0, 2, 8081), id_number(2));
	assert_true(row_has("static", "10.0.0.2:8081", "joined"));
	assert_true(row_has("multicast", "224.2.2.3:54327", "joined"));
}

static void a_name_that_stands_for_nodes_is_asked_for_beside_the_seeds(void **state)
{
	struct event e = {.kind = EVENT_RESOLVED};
	struct addr one = addr_v4(10, 0, 0, 2, 7000);
	uint64_t token[2] = {0};

	(void)state;
	world_prepare(&w, "seed", false, ROLE_WORKER);
	w.config.dns_names = "_witan._tcp.example.com";
	world_begin(&w);
	assert_true(row_has("dns", "_witan._tcp.example.com", "trying"));
	for (int i = 0; i < 2; i++) {
		world_wake(&w);
		assert_int_equal(world_count(&w, EFFECT_RESOLVE), 1);
		bool seed = strcmp(outbox_at(w.out, 0)->resolve.name, "seed") == 0;
		token[seed] = outbox_at(w.out, 0)->resolve.token;
	}
	assert_true(token[0] != token[1]);
	e.resolved.token = token[0];
	e.resolved.addrs = &one;
	e.resolved.count = 1;
	world_step(&w, e);
	assert_true(world_given(&w, VIEW_ALL, one));
	world_joined(&w, one, id_number(2));
	assert_true(row_has("dns", "_witan._tcp.example.com", "joined"));
	assert_true(row_has("static", "seed:8081", "resolving"));
}

static void another_list_keeps_what_is_known_of_who_stays_in_it(void **state)
{
	struct discovery_config lists = {.seeds = "10.0.0.3,10.0.0.2", .poll_interval_ms = 60000};

	(void)state;
	world_open(&w, "10.0.0.2,10.0.0.4", false, ROLE_WORKER);
	world_joined(&w, addr_v4(10, 0, 0, 2, 8081), id_number(2));
	discovery_reload(w.d, &lists, w.now_us);
	assert_true(row_has("static", "10.0.0.2:8081", "joined"));
	assert_true(row_has("static", "10.0.0.3:8081", "trying"));
	assert_false(row_has("static", "10.0.0.4:8081", "trying"));
	lists.seeds = NULL;
	discovery_reload(w.d, &lists, w.now_us);
	assert_int_equal(discovery_deadline_us(w.d), UINT64_MAX);
}

static const char *nothing(const char *name)
{
	(void)name;
	return NULL;
}

static void the_settings_become_what_discovery_is_given(void **state)
{
	struct discovery_config d;
	struct config c;
	char why[CONFIG_ERROR_MAX];

	(void)state;
	config_init(&c);
	d = discovery_configure(&c, nothing, id_number(1), addr_v4(10, 0, 0, 1, 8081), 5);
	assert_true(d.multicast);
	assert_null(d.seeds);
	assert_null(d.dns_names);
	assert_null(d.file);
	assert_int_equal(d.group_count, 1);
	assert_int_equal(config_set(&c, "seeds", "a,b", ORIGIN_FLAG, why), OK);
	assert_int_equal(config_set(&c, "role", "scheduler", ORIGIN_FLAG, why), OK);
	d = discovery_configure(&c, nothing, id_number(1), addr_v4(10, 0, 0, 1, 8081), 5);
	assert_string_equal(d.seeds, "a,b");
	assert_int_equal(d.roles, ROLE_SCHEDULER);
	assert_int_equal(d.default_port, 8081);
	assert_int_equal(d.provider_count, 0);
}

static void a_mechanism_that_asks_an_api_is_opened_when_it_is_wanted(void **state)
{
	struct discovery_config d;
	struct config c;
	char why[CONFIG_ERROR_MAX];

	(void)state;
	config_init(&c);
	assert_int_equal(config_set(&c, "discovery", "gcp", ORIGIN_FLAG, why), OK);
	assert_int_equal(config_set(&c, "gcp_labels", "cluster=builds", ORIGIN_FLAG, why), OK);
	d = discovery_configure(&c, nothing, id_number(1), addr_v4(10, 0, 0, 1, 8081), 5);
	assert_false(d.multicast);
	assert_int_equal(d.provider_count, 1);
	assert_string_equal(d.providers[0].ops->name, "gcp");
	assert_string_equal(d.providers[0].target, "cluster=builds in this project, zones: all");
	d.providers[0].ops->close(d.providers[0].context);
}

static const char *amazon(const char *name)
{
	return strcmp(name, "AWS_DEFAULT_REGION") == 0 ? "eu-west-1" : NULL;
}

static void a_region_is_the_settings_or_else_the_environments(void **state)
{
	static const char *const targets[] = {"cluster=a in eu-west-1", "cluster=a in us-east-1"};
	struct discovery_config d;
	struct config c;
	char why[CONFIG_ERROR_MAX];

	(void)state;
	config_init(&c);
	assert_int_equal(config_set(&c, "discovery", "aws", ORIGIN_FLAG, why), OK);
	assert_int_equal(config_set(&c, "aws_tags", "cluster=a", ORIGIN_FLAG, why), OK);
	for (int i = 0; i < 2; i++) {
		d = discovery_configure(&c, amazon, id_number(1), addr_v4(10, 0, 0, 1, 8081), 5);
		assert_int_equal(d.provider_count, 1);
		assert_string_equal(d.providers[0].ops->name, "aws");
		assert_string_equal(d.providers[0].target, targets[i]);
		d.providers[0].ops->close(d.providers[0].context);
		assert_int_equal(config_set(&c, "aws_region", "us-east-1", ORIGIN_FLAG, why),
				 i == 0 ? OK : ERR_USAGE);
	}
}

static const char *pod(const char *name)
{
	if (strcmp(name, "KUBERNETES_SERVICE_HOST") == 0)
		return "fd00::1";
	return strcmp(name, "KUBERNETES_SERVICE_PORT") == 0 ? "443" : NULL;
}

static void a_pod_is_told_where_its_api_server_is(void **state)
{
	struct cloudy cloud = {0};
	struct config c;
	char why[CONFIG_ERROR_MAX];

	(void)state;
	config_init(&c);
	assert_int_equal(config_set(&c, "discovery", "kubernetes", ORIGIN_FLAG, why), OK);
	assert_int_equal(config_set(&c, "kubernetes_service", "all-pods", ORIGIN_FLAG, why), OK);
	assert_int_equal(config_set(&c, "kubernetes_namespace", "lab", ORIGIN_FLAG, why), OK);
	buffer_init(&cloud.texts, 2 * FETCH_REQUEST_MAX);
	cloud.w.now_us = SECOND;
	cloud.w.config = discovery_configure(&c, pod, id_number(1), addr_v4(10, 0, 0, 1, 8081), 5);
	world_begin(&cloud.w);
	assert_true(cloudy_wait(&cloud, 2 * SECOND));
	assert_ptr_equal(strstr(cloud.asked.url, "https://[fd00::1]:443/apis/"), cloud.asked.url);
	assert_string_equal(cloud.asked.file,
			    "/var/run/secrets/kubernetes.io/serviceaccount/token");
	assert_string_equal(cloud.asked.ca_file,
			    "/var/run/secrets/kubernetes.io/serviceaccount/ca.crt");
	cloudy_close(&cloud);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test_teardown(a_node_alone_by_choice_asks_nobody_and_never_wakes, done),
		cmocka_unit_test_teardown(events_of_others_are_passed_over, done),
		cmocka_unit_test_teardown(mechanisms_run_side_by_side, done),
		cmocka_unit_test_teardown(the_sheet_has_a_row_for_each_mechanism_and_seed, done),
		cmocka_unit_test_teardown(
			a_name_that_stands_for_nodes_is_asked_for_beside_the_seeds, done),
		cmocka_unit_test_teardown(another_list_keeps_what_is_known_of_who_stays_in_it,
					  done),
		cmocka_unit_test(the_settings_become_what_discovery_is_given),
		cmocka_unit_test(a_region_is_the_settings_or_else_the_environments),
		cmocka_unit_test(a_mechanism_that_asks_an_api_is_opened_when_it_is_wanted),
		cmocka_unit_test(a_pod_is_told_where_its_api_server_is),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
