/* The values that clients read from text. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "sched/shared/api/column_reader.h"
#include "sched/shared/api/job_columns.h"
#include "sched/shared/api/launcher_accounts.h"
#include "sched/shared/proto/exec/exec_options.h"

static void overview_gives_the_state_without_its_remark(void **state)
{
	struct listing_cell cell = {.kind = CELL_TEXT, .text = BYTES("executing (unknown)")};
	const struct table table = {.names = {bytes_str(job_columns[JOB_COLUMN_STATE_TEXT].name)},
				    .column_count = 1,
				    .row_count = 1,
				    .cells = &cell};

	(void)state;
	assert_true(bytes_equal(column_read(&table, 0, &job_columns[JOB_COLUMN_STATE]).text,
				BYTES("executing")));
	assert_int_equal(column_read(&table, 0, &job_columns[JOB_COLUMN_NUMBER]).kind, CELL_NIL);
}

static void accounts_are_read_as_they_are_written(void **state)
{
	static const uint32_t cases[] = {0, EXEC_CAP_ACCOUNTS, EXEC_CAP_ROOT,
					 EXEC_CAP_ACCOUNTS | EXEC_CAP_ROOT};

	(void)state;
	for (size_t i = 0; i < sizeof(cases) / sizeof(*cases); i++) {
		const struct launcher_accounts accounts =
			launcher_accounts_parse(bytes_str(exec_capabilities_accounts(cases[i])));

		assert_int_equal(accounts.submitter, (cases[i] & EXEC_CAP_ACCOUNTS) != 0);
		assert_int_equal(accounts.root, (cases[i] & EXEC_CAP_ROOT) != 0);
	}
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(overview_gives_the_state_without_its_remark),
		cmocka_unit_test(accounts_are_read_as_they_are_written),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
