#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "net/rpc/remote_protocol.h"

static struct learned_addresses list;

static void expect_list(const char *expected)
{
	char text[LEARNED_LIST_SIZE];

	assert_string_equal(learned_addresses_format(&list, text), expected);
}

static void only_ip_addresses_with_ports_are_learned(void **state)
{
	(void)state;
	learned_addresses_parse(" 10.0.0.1:1,host:2,10.0.0.3,@10.0.0.4:4,a/b@10.0.0.5:5,,"
				"S.example@[fd00::6]:6,10.0.0.1:1,[fe80::7%2]:7\r\n",
				&list);
	expect_list("10.0.0.1:1,s.example@[fd00::6]:6");
}

static void the_latest_four_former_schedulers_stay_behind_the_present_ones(void **state)
{
	(void)state;
	learned_addresses_parse("10.0.0.1:1,10.0.0.2:1,10.0.0.3:1", &list);
	assert_true(learned_addresses_update(&list, "10.0.0.4:1,10.0.0.5:1,10.0.0.2:1"));
	expect_list("10.0.0.4:1,10.0.0.5:1,10.0.0.2:1,10.0.0.1:1,10.0.0.3:1");
	assert_true(learned_addresses_update(&list, "10.0.0.6:1"));
	expect_list("10.0.0.6:1,10.0.0.4:1,10.0.0.5:1,10.0.0.2:1,10.0.0.1:1");
	assert_false(learned_addresses_update(&list, "10.0.0.6:1"));
	assert_false(learned_addresses_update(&list, "nonsense"));
	assert_int_equal(list.count, 5);
}

static void learned_addresses_reach_the_https_client_only_while_it_follows(void **state)
{
	static struct remote_config sent = {.preferred = "10.0.0.2:1"}, received;
	AUTO_BUFFER body = BUFFER_INIT(FRAME_MAX);

	(void)state;
	assert_null(remote_addresses_parse("balancer", &sent.addresses));
	learned_addresses_parse("10.0.0.2:1", &sent.learned);
	for (int follows = 1; follows >= 0; follows--) {
		sent.follows = follows;
		buffer_clear(&body);
		assert_int_equal(remote_config_encode(&sent, &body), OK);
		assert_int_equal(remote_config_decode(buffer_bytes(&body), &received), OK);
		assert_int_equal(received.follows, follows);
		assert_int_equal(received.learned.count, follows);
		assert_string_equal(received.preferred, follows ? sent.preferred : "");
	}
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(only_ip_addresses_with_ports_are_learned),
		cmocka_unit_test(the_latest_four_former_schedulers_stay_behind_the_present_ones),
		cmocka_unit_test(learned_addresses_reach_the_https_client_only_while_it_follows),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
