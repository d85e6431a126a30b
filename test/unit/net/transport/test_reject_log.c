#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <string.h>

#include <cmocka.h>

#include "net/transport/channel.h"
#include "net/transport/reject_log.h"

#define MINUTE UINT64_C(60000000)

struct world {
	struct reject_log strangers;
	struct outbox *outbox;
};

static int set_up(void **state)
{
	static struct world w;

	reject_log_init(&w.strangers);
	w.outbox = outbox_open();
	*state = &w;
	return 0;
}

static int tear_down(void **state)
{
	outbox_close(((struct world *)*state)->outbox);
	return 0;
}

static bool met(struct world *w, uint64_t now_us, uint8_t last, enum err why)
{
	return reject_log_report(&w->strangers, now_us, addr_v4(10, 0, 0, last, last), why,
				 w->outbox);
}

static void a_datagram_that_does_not_open_says_nothing_of_its_sender(void **state)
{
	assert_false(met(*state, 5, 1, ERR_AUTH));
	assert_false(met(*state, 5, 1, ERR_REPLAYED));
	assert_false(met(*state, 5, 1, ERR_TRUNCATED));
	assert_int_equal(outbox_count(((struct world *)*state)->outbox), 0);
}

static void one_stranger_has_one_line_until_it_is_silent_for_an_hour(void **state)
{
	struct world *w = *state;

	assert_true(met(w, 5, 7, ERR_WRONG_CLUSTER));
	assert_false(met(w, UINT64_C(59) * MINUTE, 7, ERR_WRONG_CLUSTER));
	assert_false(met(w, UINT64_C(118) * MINUTE, 7, ERR_WRONG_CLUSTER));
	assert_true(met(w, UINT64_C(178) * MINUTE, 7, ERR_WRONG_CLUSTER));
	assert_true(met(w, UINT64_C(178) * MINUTE, 8, ERR_WRONG_KEY));
	assert_int_equal(outbox_count(w->outbox), 3);
	assert_string_equal(outbox_at(w->outbox, 0)->log.text,
			    "10.0.0.7 belongs to another cluster");
	assert_string_equal(outbox_at(w->outbox, 2)->log.text,
			    "10.0.0.8 is of our cluster with another key: join it again");
	assert_int_equal(outbox_at(w->outbox, 0)->log.level, LOG_LEVEL_WARN);
}

static void a_node_warns_of_beacons_once_it_has_lost_its_peers(void **state)
{
	struct world *w = *state;
	const struct addr from = addr_v4(10, 0, 0, 7, 1);

	reject_log_set_has_peers(&w->strangers, true);
	assert_false(reject_log_beacon(&w->strangers, 5, from, ERR_WRONG_KEY, w->outbox));
	reject_log_set_has_peers(&w->strangers, false);
	assert_true(reject_log_beacon(&w->strangers, 6, from, ERR_WRONG_KEY, w->outbox));
	assert_int_equal(outbox_at(w->outbox, 0)->log.level, LOG_LEVEL_WARN);
}

static void a_large_neighbour_does_not_hide_nodes_that_try_to_join(void **state)
{
	struct world *w = *state;
	const struct addr from = addr_v4(10, 0, 1, 7, 1);
	const struct hello hello = {.version_min = 2, .version_max = 3};
	const struct channel_self self = {.version_min = 1, .version_max = 1};

	reject_log_set_has_peers(&w->strangers, true);
	for (uint8_t i = 1; i <= 2 * REJECT_LOG_MAX; i++)
		assert_false(met(w, 5, i, i % 2 ? ERR_WRONG_CLUSTER : ERR_VERSION));
	reject_log_report(&w->strangers, 6, from, ERR_WRONG_KEY, w->outbox);
	reject_log_version_mismatch(&w->strangers, 6, from, &hello, &self, w->outbox);
	reject_log_untrusted(&w->strangers, 6, from, log_subject_named(id_none, "h3"),
			     TRUST_BAD_CERTIFICATE, w->outbox);
	assert_int_equal(outbox_count(w->outbox), 3);
	assert_non_null(strstr(outbox_at(w->outbox, 2)->log.fields, "\nWITAN_MEMBER=h3\n"));
	for (size_t i = 0; i < 3; i++)
		assert_int_equal(outbox_at(w->outbox, i)->log.level, LOG_LEVEL_WARN);
}

static void another_port_is_the_same_stranger(void **state)
{
	struct world *w = *state;
	struct addr from = addr_v4(10, 0, 0, 7, 1);

	assert_true(reject_log_report(&w->strangers, 5, from, ERR_WRONG_CLUSTER, w->outbox));
	from.port = 2;
	assert_false(reject_log_report(&w->strangers, 5, from, ERR_WRONG_CLUSTER, w->outbox));
}

static void made_up_addresses_do_not_fill_the_log(void **state)
{
	struct world *w = *state;
	unsigned lines = 0;

	for (unsigned i = 0; i < 10000; i++) {
		struct addr from = addr_v4(1, 2, (uint8_t)(i >> 8), (uint8_t)i, 1);
		lines += reject_log_report(&w->strangers, MINUTE + i, from, ERR_WRONG_CLUSTER,
					   w->outbox);
	}
	assert_int_equal(lines, REJECT_LOG_MAX);
	assert_int_equal(outbox_count(w->outbox), REJECT_LOG_MAX);
}

int main(void)
{
#define T(name) cmocka_unit_test_setup_teardown(name, set_up, tear_down)
	const struct CMUnitTest tests[] = {
		T(a_datagram_that_does_not_open_says_nothing_of_its_sender),
		T(one_stranger_has_one_line_until_it_is_silent_for_an_hour),
		T(a_node_warns_of_beacons_once_it_has_lost_its_peers),
		T(a_large_neighbour_does_not_hide_nodes_that_try_to_join),
		T(another_port_is_the_same_stranger),
		T(made_up_addresses_do_not_fill_the_log),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
