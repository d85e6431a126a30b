#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include <string.h>

#include "core/config/config.h"

static struct config c;
static char why[CONFIG_ERROR_MAX];

static int fresh(void **state)
{
	(void)state;
	config_init(&c);
	memset(why, 0, sizeof(why));
	return 0;
}

static void set(const char *name, const char *value)
{
	assert_int_equal(config_set(&c, name, value, ORIGIN_FLAG, why), OK);
}

static void refused(const char *sentence)
{
	assert_int_equal(config_check(&c, why), ERR_USAGE);
	assert_string_equal(why, sentence);
}

static void a_derived_port_above_65535_is_refused_by_name(void **state)
{
	(void)state;
	set("private_port", "64000");
	refused("--private_port: private_port = 64000 puts private_port + 2000 at 66000, above "
		"65535");
	config_init(&c);
	set("private_port", "63535");
	assert_int_equal(config_check(&c, why), OK);
	assert_int_equal(config_gossip_port(&c, VIEW_SCHEDULERS), 64535);
	assert_int_equal(config_gossip_port(&c, VIEW_ALL), 65535);
}

static void two_equal_ports_are_refused_with_both_names(void **state)
{
	(void)state;
	set("multicast_port", "10081");
	refused("--multicast_port: private_port + 2000 and multicast_port are both 10081");
	set("seeds", "a");
	set("discovery", "static");
	assert_int_equal(config_check(&c, why), OK);
}

static void a_mechanism_without_what_it_needs_is_refused(void **state)
{
	(void)state;
	set("discovery", "multicast,static");
	refused("--discovery: discovery = static needs seeds: --seeds=host[:port],...");
	config_init(&c);
	set("discovery", "dns");
	refused("--discovery: discovery = dns needs dns_names: --dns_names=name[:port],...");
	config_init(&c);
	set("discovery", "file");
	refused("--discovery: discovery = file needs discovery_file: --discovery_file=/PATH");
	set("discovery_file", "nodes");
	refused("--discovery_file: \"nodes\" is not an absolute path");
}

static void none_stands_alone_and_leaves_no_seed_unused(void **state)
{
	(void)state;
	set("discovery", "none,multicast");
	refused("--discovery: none cannot be combined with other mechanisms");
	config_init(&c);
	set("discovery", "none");
	assert_int_equal(config_check(&c, why), OK);
	assert_int_equal(config_parse_file(&c, "f", BYTES("[discovery]\nseeds = a\n"), why), OK);
	refused("--discovery: discovery = none conflicts with seeds (f:2); remove one of them");
}

static void what_a_mechanism_needs_implies_it(void **state)
{
	(void)state;
	assert_int_equal(config_discovery(&c), DISCOVER_MULTICAST);
	set("seeds", "a");
	assert_int_equal(config_discovery(&c), DISCOVER_MULTICAST | DISCOVER_STATIC);
	set("dns_names", "_witan._tcp.example.com,nodes.example.com.:9000");
	set("discovery_file", "/etc/witan/nodes");
	assert_int_equal(config_discovery(&c),
			 DISCOVER_MULTICAST | DISCOVER_STATIC | DISCOVER_DNS | DISCOVER_FILE);
	assert_int_equal(config_check(&c, why), OK);
}

/* The mechanism with a label, and one thing more. */
static void google(const char *name, const char *value)
{
	config_init(&c);
	set("discovery", "gcp");
	set("gcp_labels", "cluster=builds");
	set(name, value);
}

static void google_cloud_needs_a_label_and_zones_that_agree(void **state)
{
	(void)state;
	set("discovery", "gcp");
	refused("--discovery: discovery = gcp needs a label that identifies the cluster's "
		"machines: --gcp_labels=name=value");
	google("gcp_labels", "builds");
	refused("--gcp_labels: \"builds\" is not of the form name=value");
	google("gcp_scheduler_label", "boss");
	refused("--gcp_scheduler_label: \"boss\" is not of the form "
		"name=value");
	google("gcp_zones", "own,europe-west1-b");
	refused("--gcp_zones: own cannot be combined with other zones");
	google("gcp_endpoint", "compute.googleapis.com");
	refused("--gcp_endpoint: \"compute.googleapis.com\" is not of the form "
		"https://host[:port]");
	google("gcp_metadata", "http://127.0.0.1:8000/");
	refused("--gcp_metadata: \"http://127.0.0.1:8000/\" is not of the form "
		"https://host[:port]");
	google("gcp_zones", "europe-west1-b,europe-west1-c");
	assert_int_equal(config_check(&c, why), OK);
}

static void azure_needs_tags_or_a_scale_set(void **state)
{
	(void)state;
	set("discovery", "azure");
	refused("--discovery: discovery = azure needs a tag that identifies the cluster's network "
		"interfaces: --azure_tags=name=value, or --azure_scale_set=NAME");
	set("azure_scale_set", "pool");
	assert_int_equal(config_check(&c, why), OK);
	set("azure_scheduler_tag", "tier=scheduler");
	refused("--discovery: discovery = azure cannot use both tags and a scale set; remove one "
		"of them");
	config_init(&c);
	set("discovery", "azure");
	set("azure_tags", "a=1,b=1,c=1,d=1,e=1,f=1,g=1,h=1,i=1,j=1,k=1,l=1,m=1,n=1,o=1,p=1,q=1");
	refused("--azure_tags: more than 16 items");
}

static void kubernetes_needs_to_know_who_the_others_are(void **state)
{
	(void)state;
	set("discovery", "kubernetes");
	refused("--discovery: discovery = kubernetes needs kubernetes_service, the headless "
		"service in front of all nodes");
	set("kubernetes_service", "all-pods");
	assert_int_equal(config_check(&c, why), OK);
	set("kubernetes_pods", "app=witan");
	refused("--kubernetes_pods: kubernetes_pods cannot be combined with a Kubernetes service; "
		"remove one of them");
	config_init(&c);
	set("discovery", "kubernetes");
	set("kubernetes_pods", "app=witan");
	assert_int_equal(config_check(&c, why), OK);
	set("kubernetes_api", "10.0.0.1:6443");
	refused("--kubernetes_api: \"10.0.0.1:6443\" is not of the form "
		"https://host[:port]");
}

static void exec_needs_a_program(void **state)
{
	(void)state;
	set("discovery", "exec");
	refused("--discovery: discovery = exec needs discovery_exec = /path/to/program");
	set("discovery_exec", "/bin/echo 10.0.0.1");
	assert_int_equal(config_check(&c, why), OK);
	assert_false(config_hands_over(&c));
}

static void where_nodes_are_made_anew_a_stopped_director_hands_its_role_over(void **state)
{
	(void)state;
	assert_false(config_hands_over(&c));
	set("discovery", "kubernetes");
	assert_true(config_hands_over(&c));
	set("discovery", "azure,static");
	assert_true(config_hands_over(&c));
	set("on_stop", "hold");
	assert_false(config_hands_over(&c));
	config_init(&c);
	set("on_stop", "hand-over");
	assert_true(config_hands_over(&c));
}

static void default_hold_depends_on_on_stop(void **state)
{
	(void)state;
	assert_int_equal(c.hold_timeout_s, 10);
	assert_int_equal(config_set(&c, "on_stop", "hold", ORIGIN_FILE, why), OK);
	assert_int_equal(c.hold_timeout_s, 900);
	set("on_stop", "auto");
	assert_int_equal(c.hold_timeout_s, 10);
}

static void explicit_hold_wins_in_either_order(void **state)
{
	(void)state;
	assert_int_equal(config_set(&c, "hold_timeout_s", "10", ORIGIN_FILE, why), OK);
	set("on_stop", "hold");
	assert_int_equal(c.hold_timeout_s, 10);
	config_init(&c);
	assert_int_equal(config_set(&c, "on_stop", "hold", ORIGIN_FILE, why), OK);
	assert_int_equal(config_set(&c, "hold_timeout_s", "0", ORIGIN_FILE, why), OK);
	assert_int_equal(c.hold_timeout_s, 0);
	set("on_stop", "auto");
	assert_int_equal(c.hold_timeout_s, 0);
}

static void reload_of_on_stop_changes_the_hold(void **state)
{
	struct config updated;
	struct config_changes changes;

	(void)state;
	config_init(&updated);
	assert_int_equal(config_set(&updated, "on_stop", "hold", ORIGIN_FILE, why), OK);
	config_reload(&c, &updated, &changes);
	assert_string_equal(changes.need_restart, "");
	assert_int_equal(c.hold_timeout_s, 900);
}

static void a_group_that_is_none_is_refused(void **state)
{
	(void)state;
	set("multicast_group", "10.0.0.1");
	refused("--multicast_group: \"10.0.0.1\" is not a multicast address "
		"(224.0.0.0/4, ff00::/8)");
	config_init(&c);
	set("multicast_group", "ff15::1,224.0.0.300");
	refused("--multicast_group: \"224.0.0.300\" is not a multicast address "
		"(224.0.0.0/4, ff00::/8)");
	config_init(&c);
	set("multicast_group", "ff15::1,224.1.2.3");
	set("multicast_interfaces", "a,b,c,d,e,f,g,h");
	assert_int_equal(config_check(&c, why), OK);
	set("multicast_interfaces", "i");
	refused("--multicast_group: multicast: 2 groups on 9 interfaces: the limits are 4 groups "
		"and 16 group-interface pairs");
}

static void beacons_go_to_the_groups_given_else_to_that_of_the_own_family(void **state)
{
	struct addr group[MULTICAST_GROUPS_MAX], six = {.family = ADDR_V6, .ip = {0xfd, [15] = 1}};

	(void)state;
	assert_int_equal(config_multicast_groups(&c, addr_v4(10, 0, 0, 1, 8081), group), 1);
	assert_string_equal(addr_text(group[0]).s, "224.2.2.3:54327");
	assert_int_equal(config_multicast_groups(&c, six, group), 1);
	assert_string_equal(addr_text(group[0]).s, "[ff15::7769:7461:6e]:54327");
	set("multicast_group", "ff15::1,224.1.2.3");
	set("multicast_port", "7");
	assert_int_equal(config_multicast_groups(&c, six, group), 2);
	assert_string_equal(addr_text(group[0]).s, "[ff15::1]:7");
	assert_string_equal(addr_text(group[1]).s, "224.1.2.3:7");
}

static void aws_needs_a_tag_or_a_service_and_names_that_are_some(void **state)
{
	(void)state;
	set("discovery", "aws");
	refused("--discovery: discovery = aws needs a tag that identifies the cluster's instances: "
		"--aws_tags=name=value, or in ECS --aws_service=NAME");
	set("aws_tags", "cluster=a,role");
	refused("--aws_tags: \"role\" is not of the form name=value");
	config_init(&c);
	set("discovery", "aws");
	set("aws_tags", "cluster=a,Name=b c*");
	assert_int_equal(config_check(&c, why), OK);
	set("aws_scheduler_service", "schedulers");
	refused("--discovery: discovery = aws cannot use both EC2 tags and an ECS service; remove "
		"one of them");
	config_init(&c);
	set("discovery", "aws");
	set("aws_service", "workers\",\"a\":\"b");
	refused("--aws_service: \"workers\",\"a\":\"b\" is not a valid ECS name");
	config_init(&c);
	set("discovery", "aws");
	set("aws_service", "workers");
	set("aws_cluster", "arn:aws:ecs:eu-central-1:123456789012:cluster/default");
	assert_int_equal(config_check(&c, why), OK);
	set("aws_metadata", "169.254.169.254");
	refused("--aws_metadata: \"169.254.169.254\" is not of the form "
		"https://host[:port]");
}

static void times_that_contradict_each_other_are_refused(void **state)
{
	(void)state;
	set("probe_timeout_ms", "1000");
	refused("--probe_timeout_ms: probe_timeout_ms = 1000 is not below probe_every_ms = 1000");
	config_init(&c);
	assert_int_equal(config_parse_file(&c, "f", BYTES("[jobs]\nlease_s = 19\n"), why), OK);
	refused("f:2: kill_after_s = 10 is more than half of lease_s = 19");
	config_init(&c);
	assert_int_equal(config_parse_file(&c, "f", BYTES("[jobs]\nkill_after_s = 31\n"), why), OK);
	refused("f:2: kill_after_s = 31 is more than half of lease_s = 60, the default; set "
		"lease_s "
		"here too, even if the cluster's is longer");
	config_init(&c);
	assert_int_equal(config_set(&c, "heartbeat_ms", "101", ORIGIN_ENVIRONMENT, why), OK);
	refused("WITAN_HEARTBEAT_MS: election_ms = 300 is less than three times heartbeat_ms = "
		"101");
}

static void a_log_that_goes_nowhere_is_refused(void **state)
{
	(void)state;
	set("log", "jurnal");
	refused("--log: unknown value \"jurnal\": did you mean \"journal\"?");
	config_init(&c);
	set("log", "file:log.txt");
	refused("--log: \"log.txt\" is not an absolute path");
	config_init(&c);
	set("log", "file:/var/log/witan");
	assert_int_equal(config_check(&c, why), OK);
}

static void labels_paths_and_voters_are_checked(void **state)
{
	(void)state;
	set("labels", "disk=ssd zone=eu");
	refused("--labels: a comma is missing in \"disk=ssd zone=eu\"");
	config_init(&c);
	set("labels", "disk=ssd,gpu");
	refused("--labels: \"gpu\" is not of the form name=value");
	config_init(&c);
	set("data_dir", "state");
	refused("--data_dir: \"state\" is not an absolute path");
	config_init(&c);
	set("voters", "4");
	refused("--voters: voters = 4: an even number adds no fault tolerance; use 1, 3 or 5");
}

static void an_interface_whose_name_none_can_have_is_refused(void **state)
{
	(void)state;
	set("multicast_interfaces", "eth0,abcdefghijklmno");
	assert_int_equal(config_check(&c, why), OK);
	set("multicast_interfaces", "abcdefghijklmnop");
	refused("--multicast_interfaces: \"abcdefghijklmnop\" is too long for an interface name");
}

static void what_others_are_told_is_the_advertised_address_with_our_port(void **state)
{
	struct addr self = addr_v4(10, 0, 0, 1, 8081);

	(void)state;
	assert_true(addr_equal(config_advertised(&c, self), self));
	set("advertise_ip", "192.0.2.7");
	assert_true(addr_equal(config_advertised(&c, self), addr_v4(192, 0, 2, 7, 8081)));
}

static void a_data_directory_too_deep_for_its_socket_is_refused(void **state)
{
	char dir[120] = "/";

	(void)state;
	memset(dir + 1, 'd', 100);
	set("data_dir", dir);
	assert_int_equal(config_check(&c, why), ERR_USAGE);
	assert_non_null(strstr(why, "too long for the local socket"));
	set("socket", "/run/s");
	assert_int_equal(config_check(&c, why), OK);
	config_init(&c);
	dir[100] = '\0';
	set("data_dir", dir);
	assert_int_equal(config_check(&c, why), OK);

	char path[CONFIG_SOCKET_MAX + 1];

	config_socket(&c, path);
	assert_int_equal(strlen(path), 100 + strlen("/socket"));
}

static void paths_follow_the_role(void **state)
{
	char dir[CONFIG_PATH_MAX + 1], path[CONFIG_SOCKET_MAX + 1];

	(void)state;
	config_data_dir(&c, dir);
	config_socket(&c, path);
	assert_string_equal(dir, "/var/lib/witan/worker");
	assert_string_equal(path, "/run/witan/worker.sock");
	set("role", "scheduler,worker");
	config_data_dir(&c, dir);
	assert_string_equal(dir, "/var/lib/witan/scheduler");
	set("data_dir", "/tmp/a");
	config_socket(&c, path);
	assert_string_equal(path, "/tmp/a/socket");
}

static void the_fingerprint_sees_what_must_be_the_same_and_nothing_else(void **state)
{
	uint8_t first[16], second[16];

	(void)state;
	config_fingerprint(&c, first);
	set("name", "other");
	set("slots", "3");
	set("lease_s", "61"); /* workers get it from the director */
	config_fingerprint(&c, second);
	assert_memory_equal(first, second, 16);
	set("replace_after_s", "61");
	config_fingerprint(&c, second);
	assert_memory_not_equal(first, second, 16);
}

static void a_reload_takes_what_it_may_and_names_the_rest(void **state)
{
	struct config again;
	struct config_changes news;

	(void)state;
	config_init(&again);
	assert_int_equal(config_set(&again, "log_level", "debug", ORIGIN_FILE, why), OK);
	config_reload(&c, &again, &news);
	assert_string_equal(news.applied, "log_level");
	assert_string_equal(news.need_restart, "");
	assert_int_equal(c.log_level, again.log_level);
	assert_int_equal(c.origin[SETTING_log_level], ORIGIN_FILE);
	assert_int_equal(config_set(&again, "zone", "z", ORIGIN_FILE, why), OK);
	assert_int_equal(config_set(&again, "voters", "5", ORIGIN_FILE, why), OK);
	assert_int_equal(config_set(&again, "name", "n", ORIGIN_FILE, why), OK);
	config_reload(&c, &again, &news);
	assert_string_equal(news.applied, "zone");
	assert_string_equal(news.need_restart, "name voters");
	assert_string_equal(c.zone, "z");
	assert_int_equal(c.voters, 3);
}

static void a_value_that_reads_the_same_has_not_changed(void **state)
{
	struct config again;
	struct config_changes news;

	(void)state;
	config_init(&again);
	assert_int_equal(config_set(&again, "name", "a-long-name", ORIGIN_FILE, why), OK);
	assert_int_equal(config_set(&again, "name", "b", ORIGIN_FLAG, why), OK);
	set("name", "b");
	config_reload(&c, &again, &news);
	assert_string_equal(news.applied, "");
	assert_string_equal(news.need_restart, "");
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test_setup(a_derived_port_above_65535_is_refused_by_name, fresh),
		cmocka_unit_test_setup(two_equal_ports_are_refused_with_both_names, fresh),
		cmocka_unit_test_setup(a_mechanism_without_what_it_needs_is_refused, fresh),
		cmocka_unit_test_setup(none_stands_alone_and_leaves_no_seed_unused, fresh),
		cmocka_unit_test_setup(what_a_mechanism_needs_implies_it, fresh),
		cmocka_unit_test_setup(
			beacons_go_to_the_groups_given_else_to_that_of_the_own_family, fresh),
		cmocka_unit_test_setup(google_cloud_needs_a_label_and_zones_that_agree, fresh),
		cmocka_unit_test_setup(azure_needs_tags_or_a_scale_set, fresh),
		cmocka_unit_test_setup(exec_needs_a_program, fresh),
		cmocka_unit_test_setup(kubernetes_needs_to_know_who_the_others_are, fresh),
		cmocka_unit_test_setup(
			where_nodes_are_made_anew_a_stopped_director_hands_its_role_over, fresh),
		cmocka_unit_test_setup(default_hold_depends_on_on_stop, fresh),
		cmocka_unit_test_setup(explicit_hold_wins_in_either_order, fresh),
		cmocka_unit_test_setup(reload_of_on_stop_changes_the_hold, fresh),
		cmocka_unit_test_setup(a_group_that_is_none_is_refused, fresh),
		cmocka_unit_test_setup(aws_needs_a_tag_or_a_service_and_names_that_are_some, fresh),
		cmocka_unit_test_setup(times_that_contradict_each_other_are_refused, fresh),
		cmocka_unit_test_setup(a_log_that_goes_nowhere_is_refused, fresh),
		cmocka_unit_test_setup(labels_paths_and_voters_are_checked, fresh),
		cmocka_unit_test_setup(an_interface_whose_name_none_can_have_is_refused, fresh),
		cmocka_unit_test_setup(what_others_are_told_is_the_advertised_address_with_our_port,
				       fresh),
		cmocka_unit_test_setup(a_data_directory_too_deep_for_its_socket_is_refused, fresh),
		cmocka_unit_test_setup(paths_follow_the_role, fresh),
		cmocka_unit_test_setup(the_fingerprint_sees_what_must_be_the_same_and_nothing_else,
				       fresh),
		cmocka_unit_test_setup(a_reload_takes_what_it_may_and_names_the_rest, fresh),
		cmocka_unit_test_setup(a_value_that_reads_the_same_has_not_changed, fresh),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
