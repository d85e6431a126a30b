/* Doctor's report on a large cluster that is down. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <unistd.h>

#include <cmocka.h>

#include "cli/doctor/findings.h"
#include "core/proto/rpc.h"

#define WORKERS 10000

static int lines_printed(enum output_format format)
{
	FILE *out = tmpfile();
	const int saved = dup(STDOUT_FILENO);
	struct findings findings;
	char line[FINDING_MAX];
	int lines = 0;

	dup2(fileno(out), STDOUT_FILENO);
	findings_init(&findings, format);
	for (int i = 0; i < WORKERS; i++)
		finding_failed(&findings, "worker", "start it", "%0120d", i);
	const int code = findings_finish(&findings);

	fflush(stdout);
	dup2(saved, STDOUT_FILENO);
	close(saved);
	assert_int_equal(code, EXIT_ERROR);
	rewind(out);
	while (fgets(line, sizeof(line), out))
		lines++;
	fclose(out);
	return lines;
}

static void every_dead_worker_is_reported(void **state)
{
	(void)state;
	assert_int_equal(lines_printed(FORMAT_TABLE), WORKERS);
	assert_int_equal(lines_printed(FORMAT_JSONL), WORKERS);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(every_dead_worker_is_reported),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
