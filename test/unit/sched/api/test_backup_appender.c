/* The work that a backup does between two reads. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "sched/shared/api/backup_appender.h"

#define LINE_COUNT 100000u

static void long_list_without_reads_takes_many_turns(void **state)
{
	const struct backup_line line = {.place = BACKUP_ON_WORKER, .needed_by = BYTES("a job")};
	const uint8_t key[BACKUP_KEY_LEN] = {0};
	AUTO_BUFFER list = BUFFER_INIT(LINE_COUNT * 16);
	uint32_t counts[APPEND_MALFORMED + 1] = {0};

	(void)state;
	for (uint32_t i = 0; i < LINE_COUNT; i++)
		backup_line_append(&line, &list);
	struct backup_appender *appender =
		backup_appender_open(buffer_bytes(&list), key, BACKUP_TO_FILE);

	while (counts[APPEND_DONE] + counts[APPEND_MALFORMED] == 0)
		counts[backup_appender_next(appender)]++;
	backup_appender_close(appender);
	assert_int_equal(counts[APPEND_LEFT_OUT], LINE_COUNT);
	assert_true(counts[APPEND_AGAIN] >= LINE_COUNT / 10000);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(long_list_without_reads_takes_many_turns),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
