#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "cli/doctor/findings.h"
#include "core/base/must.h"
#include "core/proto/rpc.h"

/* What `with` prints on stdout, and its exit code. */
static int printed(int (*with)(enum output_format form), enum output_format form, char *out,
		   size_t size)
{
	int ends[2], was = dup(STDOUT_FILENO);

	fflush(stdout);
	assert_int_equal(pipe(ends), 0); /* it holds more than is printed here */
	dup2(ends[1], STDOUT_FILENO);
	int code = with(form);
	fflush(stdout);
	dup2(was, STDOUT_FILENO);
	close(was);
	close(ends[1]);
	ssize_t n = read(ends[0], out, size - 1);
	close(ends[0]);
	out[n > 0 ? n : 0] = '\0';
	return code;
}

static int one_is_bad(enum output_format form)
{
	struct findings f;

	findings_init(&f, form);
	finding_ok(&f, "keys", "cluster %s", "blue");
	finding_failed(&f, "node", "start it", "it does not run");
	finding_skipped(&f, "director", "nobody to ask");
	return findings_finish(&f);
}

static int none_is_bad(enum output_format form)
{
	struct findings f;

	findings_init(&f, form);
	finding_ok(&f, "keys", "cluster %s", "blue");
	finding_skipped(&f, "director", "nobody to ask");
	return findings_finish(&f);
}

static int a_name_drives_the_terminal(enum output_format form)
{
	struct findings f;

	findings_init(&f, form);
	finding_failed(&f, "h\033[2J", "\033c", "\033]0;x\007");
	return findings_finish(&f);
}

static void one_bad_line_is_exit_code_1_and_has_its_fix(void **state)
{
	char out[1024];

	(void)state;
	assert_int_equal(printed(one_is_bad, FORMAT_TABLE, out, sizeof(out)), EXIT_ERROR);
	assert_string_equal(out, "keys                        ok: cluster blue\n"
				 "node                        it does not run           start it\n"
				 "director                    not checked: nobody to ask\n");
}

static void what_could_not_be_checked_is_no_fault(void **state)
{
	char out[1024];

	(void)state;
	assert_int_equal(printed(none_is_bad, FORMAT_TABLE, out, sizeof(out)), EXIT_OK);
}

static void programs_read_true_false_and_null(void **state)
{
	char out[1024];

	(void)state;
	assert_int_equal(printed(one_is_bad, FORMAT_JSONL, out, sizeof(out)), EXIT_ERROR);
	assert_non_null(strstr(out, "\"check\":\"keys\",\"ok\":true,"));
	assert_non_null(strstr(out, "\"check\":\"node\",\"ok\":false,\"state\":\"it does not run\","
				    "\"fix\":\"start it\""));
	assert_non_null(strstr(out, "\"check\":\"director\",\"ok\":null,"));
}

static void what_comes_from_elsewhere_can_not_drive_a_terminal(void **state)
{
	char out[1024];

	(void)state;
	(void)printed(a_name_drives_the_terminal, FORMAT_TABLE, out, sizeof(out));
	assert_null(strchr(out, '\033'));
	assert_null(strchr(out, '\007'));
}

static void a_sentence_is_cut_before_what_helps(void **state)
{
	char two[] = "/etc/x: permission denied: run as root", none[] = "a:b";

	(void)state;
	assert_string_equal(finding_split_fix(two, "run as"), "run as root");
	assert_string_equal(two, "/etc/x: permission denied");
	assert_string_equal(finding_split_fix(none, "run as"), "");
	assert_string_equal(none, "a:b");
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(one_bad_line_is_exit_code_1_and_has_its_fix),
		cmocka_unit_test(what_could_not_be_checked_is_no_fault),
		cmocka_unit_test(programs_read_true_false_and_null),
		cmocka_unit_test(what_comes_from_elsewhere_can_not_drive_a_terminal),
		cmocka_unit_test(a_sentence_is_cut_before_what_helps),
	};
	return cmocka_run_group_tests(tests, NULL, NULL);
}
