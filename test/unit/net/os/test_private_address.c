#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include <string.h>

#include "net/os/private_address.h"

static struct interface seen[8];
static uint32_t seen_count;
static struct cidr ranges[4];
static uint32_t range_count;
static const struct address_loss *lost;
static struct addr last_addr, route_source;
static bool keep_previous;
static char text[PRIVATE_ADDRESS_TEXT_MAX];

static int fresh(void **state)
{
	(void)state;
	memset(seen, 0, sizeof(seen));
	seen_count = range_count = 0;
	lost = NULL;
	last_addr = route_source = (struct addr){0};
	keep_previous = false;
	return 0;
}

static void see(const char *name, const char *ip, bool up, bool route)
{
	struct interface *i = &seen[seen_count++];

	strcpy(i->name, name);
	assert_int_equal(addr_parse(ip, 1, &i->addr), OK);
	i->up = up;
	i->default_route = route;
}

static void range(const char *cidr)
{
	assert_int_equal(cidr_parse(cidr, &ranges[range_count++]), OK);
}

static enum err pick(struct interface *out)
{
	struct private_address_input s = {.interfaces = seen,
					  .interface_count = seen_count,
					  .ranges = ranges,
					  .range_count = range_count,
					  .lost = lost,
					  .previous = last_addr,
					  .keep_previous = keep_previous,
					  .routed = route_source};

	return private_address_select(&s, out, text);
}

static void refused(enum err err, const char *sentence)
{
	struct interface out = {.addr.family = 77};

	assert_int_equal(pick(&out), err);
	assert_string_equal(text, sentence);
	assert_int_equal(out.addr.family, 77);
}

static void taken(const char *ip, const char *warning)
{
	struct interface out;

	assert_int_equal(pick(&out), OK);
	assert_string_equal(addr_ip_text(out.addr).s, ip);
	assert_int_equal(out.addr.port, 0);
	assert_string_equal(text, warning);
}

static void no_match_is_refused_and_lists_what_was_seen(void **state)
{
	(void)state;
	see("lo", "127.0.0.1", true, false);
	see("eth0", "192.168.1.5", true, true);
	see("eth1", "10.0.0.5", false, false);
	range("10.0.0.0/8");
	refused(ERR_NOT_FOUND,
		"no address matches private_ip_selector; this machine has: 192.168.1.5 (eth0), "
		"10.0.0.5 (eth1, "
		"down)");
}

static void several_private_ones_on_the_default_route_are_refused_with_the_flag(void **state)
{
	(void)state;
	see("eth0", "192.168.1.5", true, true);
	see("eth0", "fd00::5", true, true);
	see("eth1", "10.0.0.5", true, false);
	refused(ERR_REFUSED,
		"several private addresses on the default route's interface: 192.168.1.5 (eth0), "
		"fd00::5 (eth0): add --private_ip_selector=192.168.1.5/32");
}

static void several_private_ones_elsewhere_are_refused_with_the_flag(void **state)
{
	(void)state;
	see("eth0", "8.8.8.8", true, true);
	see("eth1", "10.0.0.5", true, false);
	see("eth2", "172.16.0.5", true, false);
	refused(ERR_REFUSED, "several private addresses: 10.0.0.5 (eth1), 172.16.0.5 (eth2): add "
			     "--private_ip_selector=10.0.0.5/32");
}

static void only_public_ones_are_refused_until_a_selector_names_one(void **state)
{
	(void)state;
	see("lo", "127.0.0.1", true, false);
	see("eth0", "2001:db8::5", true, true);
	refused(ERR_UNREACHABLE,
		"no private address, only public ones or ones that are down: 2001:db8::5 (eth0): "
		"add "
		"--private_ip_selector=2001:db8::5/128");
	range("2001:db8::/32");
	taken("2001:db8::5", "");
}

static void nothing_but_loopback_is_refused(void **state)
{
	(void)state;
	refused(ERR_NOT_FOUND,
		"no address but loopback: add --private_ip_selector=127.0.0.1/32 for a cluster on "
		"this machine alone");
	see("lo", "127.0.0.1", true, false);
	assert_int_equal(pick(&(struct interface){0}), ERR_NOT_FOUND);
	range("10.0.0.0/8");
	refused(ERR_NOT_FOUND,
		"no address matches private_ip_selector; this machine has: only loopback");
}

static void the_private_one_on_the_default_route_is_taken(void **state)
{
	(void)state;
	see("lo", "127.0.0.1", true, false);
	see("docker0", "172.17.0.1", true, false);
	see("eth0", "8.8.4.4", true, true);
	see("eth0", "100.64.0.9", true, true);
	taken("100.64.0.9", "");
}

static void the_only_private_one_is_taken_wherever_it_is(void **state)
{
	(void)state;
	see("eth0", "8.8.4.4", true, true);
	see("eth1", "10.0.0.5", true, false);
	see("eth2", "10.1.0.5", false, false);
	taken("10.0.0.5", "");
}

static void the_first_match_in_interface_order_is_taken_with_a_warning(void **state)
{
	(void)state;
	see("eth0", "192.168.1.5", true, true);
	see("eth1", "10.2.0.5", true, false);
	see("eth2", "10.1.0.5", true, false);
	range("10.1.0.0/16");
	range("10.0.0.0/8");
	taken("10.2.0.5", "private_ip_selector matches several addresses: using 10.2.0.5 (eth1), "
			  "ignoring 10.1.0.5 (eth2)");
}

static void a_selector_may_name_loopback(void **state)
{
	(void)state;
	see("lo", "127.0.0.1", true, false);
	see("eth0", "10.0.0.5", true, true);
	range("127.0.0.0/8");
	taken("127.0.0.1", "");
}

static void a_list_too_long_for_its_text_is_cut_and_stays_a_text(void **state)
{
	static struct interface many[200];
	struct private_address_input s = {.interfaces = many, .interface_count = 200};
	struct interface out;

	(void)state;
	for (uint8_t i = 0; i < 200; i++) {
		strcpy(many[i].name, "ethernet0");
		many[i].addr = addr_v4(10, 0, 0, i, 0);
		many[i].up = true;
	}
	assert_int_equal(private_address_select(&s, &out, text), ERR_NOT_FOUND);
	assert_non_null(strstr(text, " and 194 more: " PRIVATE_ADDRESS_FIX));
}

static void container_networks_are_not_selected_automatically(void **state)
{
	(void)state;
	see("docker0", "172.17.0.1", true, false);
	see("br-0123456789ab", "172.18.0.1", true, false);
	see("virbr0", "192.168.122.1", true, false);
	assert_int_equal(pick(&(struct interface){0}), ERR_NOT_FOUND);
	see("eth0", "203.0.113.1", true, true);
	refused(ERR_UNREACHABLE,
		"no private address, only public ones or ones that are down: 203.0.113.1 (eth0): "
		"add --private_ip_selector=203.0.113.1/32");
	see("br-lan", "10.0.0.1", true, false);
	taken("10.0.0.1", "");
}

static void selector_uses_a_container_network_last(void **state)
{
	(void)state;
	range("10.0.0.0/8");
	see("cni0", "10.42.0.1", true, false);
	taken("10.42.0.1", "");
	see("wg0", "10.0.0.1", true, false);
	taken("10.0.0.1", "private_ip_selector matches several addresses: using 10.0.0.1 (wg0), "
			  "ignoring 10.42.0.1 (cni0)");
}

static void lost_address_is_not_replaced_from_another_network(void **state)
{
	static const struct interface previous = {.name = "eth0", .addr.family = ADDR_V4};

	(void)state;
	const struct address_loss loss = {.interface = previous};

	lost = &loss;
	see("eth1", "192.168.0.1", true, false);
	see("eth0", "fd00::1", true, true);
	see("cni0", "10.42.0.1", true, false);
	assert_int_equal(pick(&(struct interface){0}), ERR_NOT_FOUND);
	range("10.0.0.0/8");
	assert_int_equal(pick(&(struct interface){0}), ERR_NOT_FOUND);
	range_count = 0;
	see("eth0", "10.0.0.2", true, false);
	taken("10.0.0.2", "");
}

static void member_keeps_its_address_beside_a_floating_one(void **state)
{
	(void)state;
	see("eth0", "10.0.0.100", true, true);
	see("eth0", "10.0.0.2", true, true);
	route_source = seen[0].addr;
	last_addr = seen[1].addr;
	keep_previous = true;
	taken("10.0.0.2", "");
	range("10.0.0.0/8");
	taken("10.0.0.2", "");
}

static void selector_overrides_the_previous_address_and_the_route(void **state)
{
	(void)state;
	see("eth0", "10.0.0.2", true, true);
	see("wg0", "10.8.0.2", true, false);
	last_addr = route_source = seen[0].addr;
	keep_previous = true;
	range("10.8.0.0/24");
	taken("10.8.0.2", "");
}

static void node_that_stayed_alone_follows_the_route_to_its_seed(void **state)
{
	(void)state;
	see("eth0", "192.168.1.5", true, true);
	see("tailscale0", "100.64.0.2", true, false);
	last_addr = seen[0].addr;
	route_source = seen[1].addr;
	taken("100.64.0.2", "");
}

static void previous_address_decides_between_equals(void **state)
{
	(void)state;
	see("eth0", "10.0.0.100", true, true);
	see("eth0", "10.0.0.2", true, true);
	last_addr = seen[1].addr;
	taken("10.0.0.2", "");
}

static void public_and_loopback_addresses_always_need_a_selector(void **state)
{
	(void)state;
	see("lo", "127.0.0.1", true, false);
	see("eth0", "203.0.113.5", true, true);
	see("eth1", "10.0.0.2", true, false);
	last_addr = seen[0].addr;
	route_source = seen[1].addr;
	keep_previous = true;
	taken("10.0.0.2", "");
}

static void nat_of_a_vm_is_used_last(void **state)
{
	(void)state;
	see("eth0", "10.0.2.15", true, true);
	see("eth0", "fd00::15", true, true);
	seen[0].vm_nat = seen[1].vm_nat = true;
	taken("10.0.2.15", "");
	see("eth1", "192.168.56.11", true, false);
	taken("192.168.56.11", "");
	see("eth2", "192.168.57.11", true, false);
	taken("10.0.2.15",
	      "using this VM's NAT address, which other machines cannot reach, because "
	      "there are several others: 192.168.56.11 (eth1), 192.168.57.11 (eth2): "
	      "add --private_ip_selector=192.168.56.11/32");
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test_setup(no_match_is_refused_and_lists_what_was_seen, fresh),
		cmocka_unit_test_setup(
			several_private_ones_on_the_default_route_are_refused_with_the_flag, fresh),
		cmocka_unit_test_setup(several_private_ones_elsewhere_are_refused_with_the_flag,
				       fresh),
		cmocka_unit_test_setup(only_public_ones_are_refused_until_a_selector_names_one,
				       fresh),
		cmocka_unit_test_setup(nothing_but_loopback_is_refused, fresh),
		cmocka_unit_test_setup(the_private_one_on_the_default_route_is_taken, fresh),
		cmocka_unit_test_setup(the_only_private_one_is_taken_wherever_it_is, fresh),
		cmocka_unit_test_setup(the_first_match_in_interface_order_is_taken_with_a_warning,
				       fresh),
		cmocka_unit_test_setup(a_selector_may_name_loopback, fresh),
		cmocka_unit_test_setup(a_list_too_long_for_its_text_is_cut_and_stays_a_text, fresh),
		cmocka_unit_test_setup(container_networks_are_not_selected_automatically, fresh),
		cmocka_unit_test_setup(selector_uses_a_container_network_last, fresh),
		cmocka_unit_test_setup(lost_address_is_not_replaced_from_another_network, fresh),
		cmocka_unit_test_setup(member_keeps_its_address_beside_a_floating_one, fresh),
		cmocka_unit_test_setup(selector_overrides_the_previous_address_and_the_route,
				       fresh),
		cmocka_unit_test_setup(node_that_stayed_alone_follows_the_route_to_its_seed, fresh),
		cmocka_unit_test_setup(previous_address_decides_between_equals, fresh),
		cmocka_unit_test_setup(public_and_loopback_addresses_always_need_a_selector, fresh),
		cmocka_unit_test_setup(nat_of_a_vm_is_used_last, fresh),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
