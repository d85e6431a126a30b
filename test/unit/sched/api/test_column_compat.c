/* Typed values from the display text of older nodes. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "core/proto/node_columns.h"
#include "sched/api/column_compat.h"
#include "sched/api/column_reader.h"
#include "sched/api/worker_columns.h"
#include "sched/proto/exec/exec_options.h"

/* Read `column` from a listing that has only the column `name`. */
static struct listing_cell derive(const struct column *column, const char *name,
				  struct listing_cell cell)
{
	const struct table table = {
		.names = {bytes_str(name)}, .column_count = 1, .row_count = 1, .cells = &cell};

	return column_read(&table, 0, column);
}

static struct listing_cell text(const char *value)
{
	return (struct listing_cell){.kind = CELL_TEXT, .text = bytes_str(value)};
}

static void assert_cell(struct listing_cell cell, enum listing_cell_kind kind, uint64_t number)
{
	assert_int_equal(cell.kind, kind);
	assert_int_equal(cell.number, number);
}

static void worker_state_gives_status_and_flags(void **state)
{
	static const struct {
		const char *text, *status;
		bool enabled, drained;
	} cases[] = {
		{"connected", "connected", true, false},
		{"disconnected, disabled", "disconnected", false, false},
		{"draining", "draining", true, false},
		{"drained", "draining", true, true},
		{"drained, disabled", "draining", false, true},
	};

	(void)state;
	for (size_t i = 0; i < sizeof(cases) / sizeof(*cases); i++) {
		const struct listing_cell cell = text(cases[i].text);

		assert_true(bytes_equal(derive(&worker_columns[WORKER_STATUS], "STATE", cell).text,
					bytes_str(cases[i].status)));
		assert_cell(derive(&worker_columns[WORKER_ENABLED], "STATE", cell), CELL_BOOL,
			    cases[i].enabled);
		assert_cell(derive(&worker_columns[WORKER_DRAINED], "STATE", cell), CELL_BOOL,
			    cases[i].drained);
	}
	assert_cell(derive(&worker_columns[WORKER_ENABLED], "STATE", cell_nil()), CELL_NIL, 0);
}

static void pairs_give_two_numbers(void **state)
{
	static const char *const malformed[] = {"", "3", "3/", "/8", "a/8", "3/8/1", "-3/8"};

	(void)state;
	assert_cell(derive(&worker_columns[WORKER_SLOTS_USED], "SLOTS", text("3/8")), CELL_U64, 3);
	assert_cell(derive(&worker_columns[CANDIDATE_SLOTS_TOTAL], "SLOTS", text("3/8")), CELL_U64,
		    8);
	assert_cell(derive(&director_columns[DIRECTOR_GENERATION], "EPOCH", text("2.17")), CELL_U64,
		    2);
	assert_cell(derive(&director_columns[DIRECTOR_TERM], "EPOCH", text("2.17")), CELL_U64, 17);
	for (size_t i = 0; i < sizeof(malformed) / sizeof(*malformed); i++)
		assert_cell(derive(&worker_columns[WORKER_SLOTS_USED], "SLOTS", text(malformed[i])),
			    CELL_NIL, 0);
}

static void kinds_give_a_list(void **state)
{
	struct listing_cell list = derive(&worker_columns[WORKER_KINDS], "KINDS", text("a=1,b=20")),
			    item;

	(void)state;
	assert_true(listing_list_next(&list, &item) && bytes_equal(item.text, BYTES("a=1")));
	assert_true(listing_list_next(&list, &item) && bytes_equal(item.text, BYTES("b=20")));
	assert_false(listing_list_next(&list, &item));
}

static void numbers_give_times_and_durations(void **state)
{
	(void)state;
	assert_cell(derive(&status_columns[STATUS_UPTIME], "uptime_s", cell_number(5)),
		    CELL_DURATION, 5000000);
	assert_cell(derive(&status_columns[STATUS_CLOCK], "clock_ms", cell_number(5)), CELL_TIME,
		    5000);
	assert_cell(derive(&member_columns[MEMBER_STATE_AGE], "since_s", cell_number(0)),
		    CELL_DURATION, 0);
}

static void accounts_are_read_as_they_are_written(void **state)
{
	static const uint32_t cases[] = {0, EXEC_CAP_ACCOUNTS, EXEC_CAP_ROOT,
					 EXEC_CAP_ACCOUNTS | EXEC_CAP_ROOT};

	(void)state;
	for (size_t i = 0; i < sizeof(cases) / sizeof(*cases); i++) {
		const struct launcher_accounts accounts =
			column_compat_accounts(bytes_str(exec_capabilities_accounts(cases[i])));

		assert_int_equal(accounts.submitter, (cases[i] & EXEC_CAP_ACCOUNTS) != 0);
		assert_int_equal(accounts.root, (cases[i] & EXEC_CAP_ROOT) != 0);
	}
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(worker_state_gives_status_and_flags),
		cmocka_unit_test(pairs_give_two_numbers),
		cmocka_unit_test(kinds_give_a_list),
		cmocka_unit_test(numbers_give_times_and_durations),
		cmocka_unit_test(accounts_are_read_as_they_are_written),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
