/* Exact texts and round trips of structured listing cells. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <string.h>

#include <cmocka.h>

#include "sched/api/cells.h"
#include "sched/api/role.h"

static void worker_states_round_trip(void **state)
{
	static const struct {
		const char *text;
		struct worker_state_cell cell;
	} cases[] = {
		{"disconnected", {WORKER_STATUS_DISCONNECTED, false, false}},
		{"connected", {WORKER_STATUS_CONNECTED, false, false}},
		{"connected, disabled", {WORKER_STATUS_CONNECTED, false, true}},
		{"incompatible", {WORKER_STATUS_INCOMPATIBLE, false, false}},
		{"unhealthy", {WORKER_STATUS_UNHEALTHY, false, false}},
		{"draining", {WORKER_STATUS_DRAINING, false, false}},
		{"drained", {WORKER_STATUS_DRAINING, true, false}},
		{"drained, disabled", {WORKER_STATUS_DRAINING, true, true}},
	};
	struct worker_state_cell parsed;

	(void)state;
	for (size_t i = 0; i < sizeof(cases) / sizeof(*cases); i++) {
		assert_string_equal(worker_state_cell_format(cases[i].cell).s, cases[i].text);
		assert_true(worker_state_cell_parse(cases[i].text, &parsed));
		assert_int_equal(parsed.status, cases[i].cell.status);
		assert_int_equal(parsed.drained, cases[i].cell.drained);
		assert_int_equal(parsed.disabled, cases[i].cell.disabled);
	}
}

static void disconnected_takes_precedence_over_drained(void **state)
{
	struct worker_state_cell cell = {.status = WORKER_STATUS_DISCONNECTED, .drained = true};

	(void)state;
	assert_string_equal(worker_state_cell_format(cell).s, "disconnected");
}

static void slots_round_trip(void **state)
{
	struct slots_cell parsed;

	(void)state;
	assert_true(slots_cell_parse("3/4294967295", &parsed));
	assert_int_equal(parsed.used, 3);
	assert_int_equal(parsed.total, UINT32_MAX);
	assert_string_equal(slots_cell_format(parsed).s, "3/4294967295");
}

static void job_states_round_trip(void **state)
{
	struct job_state_cell cell = {JOB_EXECUTING, true}, parsed;

	(void)state;
	assert_string_equal(job_state_cell_format(cell).s, "executing (unknown)");
	for (cell.state = 0; cell.state < JOB_STATE_COUNT; cell.state++)
		for (int unknown = 0; unknown < 2; unknown++) {
			cell.unknown = unknown;
			assert_true(job_state_cell_parse(job_state_cell_format(cell).s, &parsed));
			assert_int_equal(parsed.state, cell.state);
			assert_int_equal(parsed.unknown, cell.unknown);
		}
}

static void array_ranges_round_trip(void **state)
{
	struct job_array range = {.first = 0, .last = 30, .step = 10}, parsed;

	(void)state;
	assert_string_equal(array_cell_format(&range, "a: b").s, "0-30:10: a: b");
	assert_true(array_cell_parse("0-30:10: a: b", &parsed));
	assert_memory_equal(&parsed, &range, sizeof(range));
	assert_true(array_cell_parse("1-5: 2 wait, 3 run, 0 done, 0 failed", &parsed));
	assert_string_equal(array_cell_format(&parsed, "").s, "1-5: ");
}

static void role_states_round_trip(void **state)
{
	enum role_state parsed;

	(void)state;
	for (enum role_state role = 0; role < ROLE_STATE_COUNT; role++) {
		assert_true(role_state_parse(role_state_name(role), &parsed));
		assert_int_equal(parsed, role);
	}
	assert_false(role_state_parse("-", &parsed));
}

static void unrecognized_text_is_rejected(void **state)
{
	char overlong[CELL_STRING_MAX + 3] = "";
	const char *const texts[] = {"",   "-",  ", disabled", " (unknown)", "connected, new",
				     "1/", "/1", "1/2/3",      "5-1: x",     overlong};
	struct worker_state_cell worker;
	struct job_state_cell job;
	struct slots_cell slots;
	struct job_array range;

	(void)state;
	memset(overlong, '0', sizeof(overlong) - 1);
	overlong[CELL_STRING_MAX] = '/';
	for (size_t i = 0; i < sizeof(texts) / sizeof(*texts); i++) {
		assert_false(worker_state_cell_parse(texts[i], &worker));
		assert_false(job_state_cell_parse(texts[i], &job));
		assert_false(slots_cell_parse(texts[i], &slots));
		assert_false(array_cell_parse(texts[i], &range));
	}
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(worker_states_round_trip),
		cmocka_unit_test(disconnected_takes_precedence_over_drained),
		cmocka_unit_test(slots_round_trip),
		cmocka_unit_test(job_states_round_trip),
		cmocka_unit_test(array_ranges_round_trip),
		cmocka_unit_test(role_states_round_trip),
		cmocka_unit_test(unrecognized_text_is_rejected),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
