/* The buffer of `logs --tail`, when it is full. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "cli/job/follow/printer.h"

static void lines_are_recounted_after_older_output_is_dropped(void **state)
{
	struct printer p;

	(void)state;
	printer_init(&p, false, true);
	p.buffer.limit = 32;
	printer_write(&p, STREAM_OUT, 0, BYTES("dropped\n"));
	printer_write(&p, STREAM_OUT, 0, BYTES("cut\n1\n2\n3\n"));
	assert_int_equal(printer_buffered_lines(&p), 3);
	printer_fini(&p);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(lines_are_recounted_after_older_output_is_dropped),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
