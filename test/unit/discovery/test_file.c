#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include <stdio.h>

#include "discovery/file.h"
#include "test/unit/discovery/world.h"

static struct world w;

static int start(void **state)
{
	(void)state;
	world_prepare(&w, "", false, ROLE_WORKER);
	w.config.file = "/etc/witan/nodes";
	world_begin(&w);
	return 0;
}

static int done(void **state)
{
	(void)state;
	world_close(&w);
	return 0;
}

/* Goes on until the file is to be read; then that is its text. What is given meanwhile is counted. */
static uint32_t look(enum err err, struct bytes text, struct addr wanted)
{
	struct event e = {.kind = EVENT_READ};
	uint32_t given = 0;

	do {
		world_wake(&w);
		given += world_given(&w, VIEW_ALL, wanted);
	} while (world_count(&w, EFFECT_READ) == 0);
	for (size_t i = 0; i < outbox_count(w.out); i++)
		if (outbox_at(w.out, i)->kind == EFFECT_READ)
			e.read.token = outbox_at(w.out, i)->disk.token;
	e.read.err = err;
	e.read.body = text;
	world_step(&w, e);
	return given;
}

static const struct addr one = {.family = ADDR_V4, .ip = {10, 0, 0, 2}, .port = 8081};
static const struct addr two = {.family = ADDR_V4, .ip = {10, 0, 0, 3}, .port = 7000};

static void what_it_lists_is_given_and_a_change_within_two_seconds(void **state)
{
	uint64_t changed;

	(void)state;
	(void)look(OK, BYTES("# ours\n10.0.0.2\n"), one);
	assert_int_equal(look(OK, BYTES("10.0.0.2"), one) > 0, 1);
	changed = w.now_us;
	(void)look(OK, BYTES("\n  10.0.0.3:7000 # new\r\n"), one);
	assert_true(w.now_us - changed <= 2 * SECOND);
	assert_true(look(OK, BYTES("10.0.0.3:7000"), two) > 0);
	assert_int_equal(look(OK, BYTES("10.0.0.3:7000"), one), 0);
}

static void a_bad_file_keeps_the_last_good_list_and_is_told_once(void **state)
{
	static const struct {
		enum err err;
		const char *text, *why;
	} bad[] = {
		{OK, "10.0.0.2\n10.0.0.", "error=\"line 2 is not host or host:port\""},
		{OK, "# nobody\n", "error=\"the file lists no hosts\""},
		{ERR_NOT_FOUND, "", "error=\"not found\""},
	};

	for (size_t i = 0; i < sizeof(bad) / sizeof(bad[0]); i++) {
		(void)look(OK, BYTES("10.0.0.2"), one);
		/* It may be half written. */
		(void)look(bad[i].err, bytes_str(bad[i].text), one);
		assert_int_equal(outbox_count(w.out), 0);
		(void)look(bad[i].err, bytes_str(bad[i].text), one);
		assert_int_equal(world_count(&w, EFFECT_LOG), 1);
		assert_non_null(strstr(outbox_at(w.out, 0)->log.text, bad[i].why));
		for (int k = 0; k < 20; k++) {
			(void)look(bad[i].err, bytes_str(bad[i].text), one);
			assert_int_equal(outbox_count(w.out), 0);
		}
		(void)look(OK, BYTES("10.0.0.2"), one);
		assert_int_equal(world_count(&w, EFFECT_LOG), 1);
		assert_non_null(strstr(outbox_at(w.out, 0)->log.text, "is valid again"));
		world_close(&w);
		(void)start(state);
	}
}

static void a_file_system_that_hangs_is_told_of_and_not_asked_again(void **state)
{
	struct event e = {.kind = EVENT_READ};

	(void)state;
	(void)look(OK, BYTES("10.0.0.2"), one);
	while (world_count(&w, EFFECT_READ) == 0)
		world_wake(&w);
	e.read.token = outbox_at(w.out, 0)->disk.token;
	world_joined(&w, one, id_number(2)); /* nobody is missed */
	uint32_t said = 0, given = 0;
	for (int i = 0; i < 100; i++) {
		world_wake(&w);
		assert_int_equal(world_count(&w, EFFECT_READ), 0);
		said += world_count(&w, EFFECT_LOG);
		given += world_given(&w, VIEW_ALL, one);
	}
	assert_int_equal(said, 1);
	assert_true(given > 0);
	e.read.body = BYTES("10.0.0.2");
	world_step(&w, e);
	assert_int_equal(world_count(&w, EFFECT_LOG), 1);
	assert_true(look(OK, BYTES("10.0.0.2"), one) < 2);
}

static void a_target_that_stays_keeps_what_is_known_of_it(void **state)
{
	(void)state;
	(void)look(OK, BYTES("10.0.0.2\n"), one);
	(void)look(OK, BYTES("10.0.0.2\n"), one);
	world_joined(&w, one, id_number(2));
	for (int i = 0; i < 8; i++)
		assert_int_equal(look(OK, BYTES("10.0.0.4\n10.0.0.2\n"), one), 0);
}

static void what_was_being_read_of_the_file_before_is_not_taken(void **state)
{
	struct discovery_config lists = {.file = "/etc/witan/others", .poll_interval_ms = 60000};
	struct event e = {.kind = EVENT_READ, .read.body = BYTES("10.0.0.3:7000")};
	uint32_t given = 0;

	(void)state;
	(void)look(OK, BYTES("10.0.0.2"), one);
	while (world_count(&w, EFFECT_READ) == 0)
		world_wake(&w);
	e.read.token = outbox_at(w.out, 0)->disk.token;
	discovery_reload(w.d, &lists, w.now_us);
	world_step(&w, e);
	while (world_count(&w, EFFECT_READ) == 0) {
		world_wake(&w);
		given += world_given(&w, VIEW_ALL, two);
	}
	assert_int_equal(given, 0);
	assert_string_equal(outbox_at(w.out, 0)->disk.file, "/etc/witan/others");
	lists.file = NULL;
	discovery_reload(w.d, &lists, w.now_us);
	assert_int_equal(discovery_deadline_us(w.d), UINT64_MAX);
}

static void of_a_long_list_each_node_draws_its_own(void **state)
{
	static char text[SEED_FILE_SIZE_MAX];
	struct host_spec mine[SEEDS_MAX], again[SEEDS_MAX], theirs[SEEDS_MAX];
	uint32_t count, line, both = 0;
	size_t len = 0;

	(void)state;
	for (int i = 0; i < 2000; i++)
		len += (size_t)snprintf(text + len, sizeof(text) - len, "node-%d\n", i);
	assert_int_equal(seed_file_parse(bytes_of(text, len), 8081, 1, mine, &count, &line), OK);
	assert_int_equal(count, SEEDS_MAX);
	assert_int_equal(seed_file_parse(bytes_of(text, len), 8081, 1, again, &count, &line), OK);
	assert_int_equal(seed_file_parse(bytes_of(text, len), 8081, 2, theirs, &count, &line), OK);
	for (uint32_t i = 0; i < SEEDS_MAX; i++) {
		assert_true(host_spec_equal(&mine[i], &again[i]));
		for (uint32_t k = 0; k < SEEDS_MAX; k++)
			both += host_spec_equal(&mine[i], &theirs[k]);
	}
	assert_true(both < SEEDS_MAX / 4);
}

static void a_line_that_no_name_can_be_is_refused_by_its_number(void **state)
{
	struct host_spec list[SEEDS_MAX];
	uint32_t count, line = 0;
	char text[CONFIG_HOST_MAX + 8];

	(void)state;
	memset(text, 'a', sizeof(text));
	text[0] = '\n';
	assert_int_equal(seed_file_parse(bytes_of(text, sizeof(text)), 1, 1, list, &count, &line),
			 ERR_MALFORMED);
	assert_int_equal(line, 2);
	assert_int_equal(seed_file_parse(BYTES("a\nb\n\nc\0d\n"), 1, 1, list, &count, &line),
			 ERR_MALFORMED);
	assert_int_equal(line, 4);
	assert_int_equal(seed_file_parse(BYTES(""), 1, 1, list, &count, &line), ERR_NOT_FOUND);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test_setup_teardown(
			what_it_lists_is_given_and_a_change_within_two_seconds, start, done),
		cmocka_unit_test_setup_teardown(
			a_bad_file_keeps_the_last_good_list_and_is_told_once, start, done),
		cmocka_unit_test_setup_teardown(
			a_file_system_that_hangs_is_told_of_and_not_asked_again, start, done),
		cmocka_unit_test_setup_teardown(a_target_that_stays_keeps_what_is_known_of_it,
						start, done),
		cmocka_unit_test_setup_teardown(what_was_being_read_of_the_file_before_is_not_taken,
						start, done),
		cmocka_unit_test(of_a_long_list_each_node_draws_its_own),
		cmocka_unit_test(a_line_that_no_name_can_be_is_refused_by_its_number),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
