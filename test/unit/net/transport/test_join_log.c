#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <string.h>

#include <cmocka.h>

#include "net/transport/join_log.h"

#define SECOND UINT64_C(1000000)

struct world {
	struct join_log log;
	struct outbox *outbox;
};

static int set_up(void **state)
{
	static struct world w;

	w = (struct world){.log.config.enabled = true, .outbox = outbox_open()};
	*state = &w;
	return 0;
}

static int tear_down(void **state)
{
	outbox_close(((struct world *)*state)->outbox);
	return 0;
}

/* Returns the line that the failure logs, or "". */
static const char *fail_at(struct world *w, uint64_t second, enum connect_result result)
{
	outbox_clear(w->outbox);
	join_log_failure(&w->log, second * SECOND, addr_v4(10, 0, 0, 1, 8081), result, w->outbox);
	return outbox_count(w->outbox) > 0 ? outbox_at(w->outbox, 0)->log.text : "";
}

static void lasting_cause_is_logged_once(void **state)
{
	assert_string_equal(fail_at(*state, 1, CONNECT_REFUSED), "");
	assert_non_null(strstr(fail_at(*state, 4, CONNECT_REFUSED), "connection refused"));
	assert_string_equal(fail_at(*state, 60, CONNECT_REFUSED), "");
}

static void one_dropped_handshake_is_not_called_a_wrong_key(void **state)
{
	(void)fail_at(*state, 1, CONNECT_REFUSED);
	assert_string_equal(fail_at(*state, 10, CONNECT_HANDSHAKE_REJECTED), "");
	assert_string_equal(fail_at(*state, 20, CONNECT_HANDSHAKE_TIMEOUT), "");
	assert_non_null(strstr(fail_at(*state, 30, CONNECT_HANDSHAKE_REJECTED), "another key"));
}

static void member_logs_nothing(void **state)
{
	struct world *w = *state;

	(void)fail_at(w, 1, CONNECT_REFUSED);
	w->log.has_peer = true;
	assert_string_equal(fail_at(w, 60, CONNECT_REFUSED), "");
}

static void latest_cause_is_kept_until_the_node_has_a_peer(void **state)
{
	struct world *w = *state;
	const struct addr seed = addr_v4(10, 0, 0, 1, 8081);

	(void)fail_at(w, 1, CONNECT_REFUSED);
	(void)fail_at(w, 2, CONNECT_TIMEOUT);
	assert_int_equal(join_log_last_failure(&w->log, seed), CONNECT_TIMEOUT);
	(void)fail_at(w, 3, CONNECT_REFUSED);
	assert_int_equal(join_log_last_failure(&w->log, seed), CONNECT_REFUSED);
	assert_int_equal(join_log_last_failure(&w->log, addr_v4(10, 0, 0, 2, 8081)), CONNECT_OK);
	w->log.has_peer = true;
	assert_int_equal(join_log_last_failure(&w->log, seed), CONNECT_OK);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test_setup_teardown(lasting_cause_is_logged_once, set_up, tear_down),
		cmocka_unit_test_setup_teardown(one_dropped_handshake_is_not_called_a_wrong_key,
						set_up, tear_down),
		cmocka_unit_test_setup_teardown(member_logs_nothing, set_up, tear_down),
		cmocka_unit_test_setup_teardown(latest_cause_is_kept_until_the_node_has_a_peer,
						set_up, tear_down),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
