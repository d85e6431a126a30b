/* Table files and lists, and the commands that their rows give. */
#include <regex.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stdio.h>
#include <string.h>

#include <cmocka.h>

#include "core/base/bytes_ops.h"
#include "core/base/rng.h"
#include "core/base/text.h"
#include "net/table/table_file.h"

static struct input_table table;

static int end_test(void **state)
{
	(void)state;
	input_table_fini(&table);
	return 0;
}

static bool read_table(struct bytes text)
{
	AUTO_BUFFER content = BUFFER_INIT(LINES_SIZE_MAX);

	input_table_fini(&table);
	input_table_init(&table);
	buffer_must_append(&content, text);
	return table_file_read(&content, &table);
}

static void expect_bytes(struct bytes actual, struct bytes expected)
{
	if (!bytes_equal(actual, expected))
		fail_msg("`%.*s` is not `%.*s`", BYTES_ARG(actual), BYTES_ARG(expected));
}

static void expect_rows(const char *file, const char *rows)
{
	if (!read_table(bytes_str(file)))
		fail_msg("%s: %s", file, table.error);
	expect_bytes(buffer_bytes(&table.rows), bytes_str(rows));
}

static void expect_error(const char *file, const char *message)
{
	if (read_table(bytes_str(file)) || !strstr(table.error, message))
		fail_msg("%s: `%s` lacks `%s`", file, table.error, message);
}

static void spreadsheets_give_the_rows_of_a_clean_file(void **state)
{
	static const char *const files[] = {
		"a,b\n1,x y\n2,\n",
		("\xef\xbb\xbf"
		 "a,b\r\n1,x y\r\n2,"),
		"a;b\r1;x y\r2;\r",
		"sep=|\na|b\n1|x y\n2|\n",
		"\n\t\na\tb\t\n1\tx y\t\n\t\t\n2\t\t\n",
		",,,\n,a,,b\n,1,,x y\n,2,,\n,,,\n",
		"\"a\" , \"b\"\n  \n 1 , x y \n\"2\",\"\"\n",
		"{\"a\": 1, \"b\": \"x y\"}\n\n{\"b\": null, \"a\": \"2\"}",
	};

	(void)state;
	for (size_t i = 0; i < sizeof(files) / sizeof(*files); i++) {
		expect_rows(files[i], "1\tx y\t\n2\t\t\n");
		expect_bytes(buffer_bytes(&table.names), BYTES("\x92\xa1\x61\xa1\x62"));
		assert_int_equal(table.warnings.len, 0);
	}
	expect_rows("size\tname\n3.5\"\tdisk\n", "3.5\"\tdisk\t\n");
}

static void the_header_alone_gives_the_separator(void **state)
{
	(void)state;
	expect_rows("query\r\nSELECT 1;\r\na;b\tc\r\n", "SELECT 1;\t\na;b\\tc\t\n");
	expect_rows("\na,b\n1;2,3;4\n", "1;2\t3;4\t\n");
}

static void only_quotes_keep_the_spaces_around_a_cell(void **state)
{
	(void)state;
	expect_rows("a,b\n x ,\" y \"\n", "x\t y \t\n");
	expect_rows("a\tb\n x \ty\n", "x\ty\t\n");
}

static void json_values_keep_their_spelling(void **state)
{
	(void)state;
	expect_rows("{\"a\":1.10,\"b\" : 123456789012345678901 ,\"c\":[1, \"}\"],\"d\":true}",
		    "1.10\t123456789012345678901\t[1, \"}\"]\ttrue\t\n");
}

static void refusals_name_the_cause(void **state)
{
	(void)state;
	expect_error("Report,\na,b\n1,2\n", "line 2: column 2 has a value, but no name in line 1");
	expect_error("Report\na,b\n1,2\n", "no title above it");
	expect_error("1,a.dat\n2,b.dat\n", "`1` is a value, not a name");
	expect_error("a,b\n\"1\n\",2\n3\n", "line 4: it has 1 of the 2 cells");
	expect_error("a,b\n1,2\n\"3,4\n5,6\n", "line 3: a double quote is not closed");
	expect_error("a,b\n1,2\na,b\n", "line 3: it repeats the column names");
	expect_error("a,a,a-1\n1,2,3\n", "would both be $COLUMN_a_1");
	expect_error("a\nM\xfcller\n", "line 2 is not UTF-8");
	expect_error("PK\x03\x04", "workbook");
	expect_error("a,b\n", "no rows");
	expect_error("[\n {\"a\": 1}\n]", "JSON array");
	expect_error("# inputs\n{\"a\": 1, \"b\": 2}\n", "the first line is not an object");
	expect_error("{\"a\": 1}\n{\"b\": 1}\n", "line 2: the first line has no `b`");
	expect_error("{\"a\": 1, \"b\": 1}\n{\"b\": 1}\n", "line 2: `a` is missing");
}

static void units_and_totals_run_only_in_quotes(void **state)
{
	(void)state;
	expect_error("a,b\n,kg\nx,1\ny,2\n", "line 2 is the only one without a number for `b`");
	expect_error("a;b\n;kg\nx;0,5\ny;2\n", "line 2 is the only one without a number for `b`");
	expect_rows("a,b\n,\"kg\"\nx,1\ny,2\n", "\tkg\t\nx\t1\t\ny\t2\t\n");
	expect_rows("a,b\nw,None\nx,1\ny,2\n", "w\tNone\t\nx\t1\t\ny\t2\t\n");
	expect_rows("a,b\n1,low\n2,1\n3,2\n", "1\tlow\t\n2\t1\t\n3\t2\t\n");
	expect_error("a,b\nx,1\nTotal,1\n", "line 3 looks like a total");
	expect_rows("a,b\nx,1\n\"Total\",1\n", "x\t1\t\nTotal\t1\t\n");
	expect_rows("op\nmean\nsum\n", "mean\t\nsum\t\n");
	expect_rows("op,n\nmin,8\nmax,8\nsum,8\n", "min\t8\t\nmax\t8\t\nsum\t8\t\n");
	expect_error("a,year,b\nx,2020,3.3\ny,2020,3.3\nsum,2020,6.7\n",
		     "line 4 looks like a total");
	expect_error("a;b\nx;0,5\ny;1,5\nTotal;2\n", "line 4 looks like a total");
}

static void lists_combine_with_the_last_changing_fastest(void **state)
{
	(void)state;
	expect_rows("a\nx\ny\n", "x\t\ny\t\n");
	assert_true(input_table_combine_list(&table, BYTES("b=1, k=2")));
	expect_bytes(buffer_bytes(&table.rows), BYTES("x\t1\t\nx\tk=2\t\ny\t1\t\ny\tk=2\t\n"));
	assert_int_equal(table.lines.count, 4);
	assert_false(input_table_combine_list(&table, BYTES("b=3")));
	assert_false(input_table_combine_list(&table, BYTES("c=1,,2")));
	assert_false(input_table_combine_list(&table, BYTES("c=\"1,2\"")));
	assert_false(input_table_combine_list(&table, BYTES("c=")));
}

/* The result borrows from `command` and the table. */
static struct job_spec spec_for(const char *const *argv, struct buffer *command)
{
	uint32_t count = 0;

	while (argv[count])
		count++;
	buffer_clear(command);
	assert_int_equal(string_array_encode(argv, count, command), OK);
	return (struct job_spec){.command = buffer_bytes(command)};
}

static bool is_accepted(const char *const *argv)
{
	AUTO_BUFFER command = BUFFER_INIT(JOB_SIZE_MAX);
	struct job_spec spec = spec_for(argv, &command);

	return input_table_attach(&table, &spec) && !job_spec_validate(&spec);
}

#define ARGV(...) ((const char *const[]){__VA_ARGS__, NULL})

static void a_number_with_a_comma_is_refused_if_the_job_may_read_it(void **state)
{
	static const char *const refused[] = {"a;b\nx;0,5\n", "\"a\";\"b\"\n\"x\";-1.234,5\n",
					      "a,b\nx,\"0,5\"\n", "a\tb\nx\t1,234.5\n"};
	static const char *const accepted[] = {"a;b\nx;\"0,5\"\n", "a,\"b\"\nx,\"64,128\"\n",
					       "a;b\nx;1,2,3\n", "a;b\nx;0.1,0.2\n",
					       "{\"a\": 1, \"b\": \"0,5\"}"};

	(void)state;
	for (size_t i = 0; i < sizeof(refused) / sizeof(*refused); i++) {
		assert_true(read_table(bytes_str(refused[i])));
		assert_true(is_accepted(ARGV("fit", "{a}")));
		assert_false(is_accepted(ARGV("fit", "{b}")));
		assert_false(is_accepted(ARGV("sh", "-c", "fit $COLUMN_a $COLUMN_b")));
		assert_false(is_accepted(ARGV("./reads-the-variables")));
		assert_non_null(strstr(table.error, "line 2 of the table has"));
	}
	for (size_t i = 0; i < sizeof(accepted) / sizeof(*accepted); i++) {
		assert_true(read_table(bytes_str(accepted[i])));
		assert_true(is_accepted(ARGV("fit", "{b}")));
	}
}

static void numeric_names_need_a_job_that_names_a_column(void **state)
{
	(void)state;
	expect_rows("10,0.5\n20,0.7\n", "20\t0.7\t\n");
	assert_true(is_accepted(ARGV("fit", "{10}")));
	assert_false(is_accepted(ARGV("sh", "-c", "fit {1} {2}")));
	assert_non_null(strstr(table.error, "line 1 of the table would not run"));
	expect_rows("a.dat,0.5\nb.dat,0.7\n", "b.dat\t0.7\t\n");
	assert_false(is_accepted(ARGV("./reads-the-variables")));
	expect_rows("district,2018\nnorth,7\n", "north\t7\t\n");
	assert_true(is_accepted(ARGV("./reads-the-variables")));
	expect_rows("\"1\",\"2018\"\n20,7\n", "20\t7\t\n");
	assert_true(is_accepted(ARGV("./reads-the-variables")));
}

static void a_script_cannot_misspell_a_column(void **state)
{
	(void)state;
	expect_rows("alpha,HOME,n\n1,2,3\n", "1\t2\t3\t\n");
	assert_false(is_accepted(ARGV("sh", "-c", "echo {alpah}")));
	assert_non_null(strstr(table.error, "COLUMN_alpha"));
	assert_false(is_accepted(ARGV("python3", "-c", "fit({Alpha})")));
	assert_false(is_accepted(ARGV("sh", "-c", "echo \"$alpha\"")));
	assert_false(is_accepted(ARGV("sh", "-c", "echo $COLUMN_n ${alpha}")));
	assert_true(is_accepted(ARGV("sh", "-c", "echo \\{alpah} ${alpha-} $HOME")));
	assert_true(is_accepted(ARGV("sh", "-c", "for n in 1 2; do echo $n; done")));
	assert_true(is_accepted(ARGV("python3", "-c", "print(f'{alphas}')", "{alpha}")));
	assert_true(is_accepted(ARGV("sh", "-c", "awk '{next}'; echo {{alphas}} {m} %{alphas}")));
	assert_true(is_accepted(ARGV("jq", "--arg", "alpha", "1", ". + $alpha")));
}

static void a_script_keeps_the_names_of_other_languages(void **state)
{
	(void)state;
	expect_rows("stem,point,size\na,b,c\n", "a\tb\tc\t\n");
	assert_true(is_accepted(ARGV("python3", "-c", "for step in 1, 2: print(f'{step}')")));
	assert_true(is_accepted(ARGV("sh", "-c", "Rscript -e 'print(df$size)'")));
	assert_true(is_accepted(ARGV("sh", "-c", "Rscript -e \"print(df\\$size)\"")));
	assert_true(is_accepted(ARGV("sh", "-c", "awk '{print}' file")));
	assert_false(is_accepted(ARGV("sh", "-c", "echo \"it's $size\"")));
	assert_false(is_accepted(ARGV("sh", "-c", "echo 'a' \\' $size")));
	assert_false(is_accepted(ARGV("sh", "-c", "fit --step={step}")));
}

static void a_script_cannot_contain_a_column(void **state)
{
	(void)state;
	expect_rows("a\nx\n", "x\t\n");
	assert_false(is_accepted(ARGV("/bin/sh", "-euc", "echo {a}")));
	assert_false(is_accepted(ARGV("env", "bash", "-eo", "pipefail", "-c", "--", "x '{a}'")));
	assert_false(is_accepted(ARGV("python3.12", "-u", "-c", "print({a})")));
	assert_false(is_accepted(ARGV("bash", "-euo", "pipefail", "-c", "./{a}")));
	assert_false(is_accepted(ARGV("bash", "--login", "-c", "-x", "--", "./{a}")));
	assert_true(is_accepted(ARGV("bash", "-e", "fit.sh", "-c", "{a}")));
	assert_true(is_accepted(ARGV("bash", "--norc", "{a}")));
	assert_true(is_accepted(ARGV("sh", "-c", "echo \"$1\" ${a} {b}", "sh", "{a}")));
	assert_true(is_accepted(ARGV("python3", "fit.py", "-c", "{a}")));
	assert_true(is_accepted(ARGV("grep", "-c", "{a}")));
}

static void code_of_any_program_cannot_contain_a_column(void **state)
{
	(void)state;
	expect_rows("a,b c\nx,y\n", "x\ty\t\n");
	assert_false(is_accepted(ARGV("python3", "-W", "ignore", "-c", "print({a})")));
	assert_false(is_accepted(ARGV("python3", "-cimport os; print({a})")));
	assert_false(is_accepted(ARGV("bash", "-O", "extglob", "-c", "echo {a}")));
	assert_false(is_accepted(ARGV("bash", "-ceo", "pipefail", "echo {a}")));
	assert_false(is_accepted(ARGV("perl", "-I", "lib", "-E", "say {a}")));
	assert_false(is_accepted(ARGV("Rscript", "-e", "library(x)", "-e", "fit({a})")));
	assert_false(is_accepted(ARGV("node", "--eval", "f({a})")));
	assert_false(is_accepted(ARGV("julia", "-t", "4", "--eval=f({a})")));
	assert_false(is_accepted(ARGV("ssh", "host", "fit {a}")));
	assert_false(is_accepted(ARGV("su", "-c", "fit {a}")));
	assert_false(is_accepted(ARGV("awk", "{x={a}}")));
	assert_false(is_accepted(ARGV("sqlite3", "db", "select * from t where n={a}")));
	assert_false(is_accepted(ARGV("/bin/sh", "-euc", "./{a}")));
	assert_non_null(strstr(table.error, "\"$COLUMN_a\""));
	assert_false(is_accepted(ARGV("cp", "{a}_{typo}")));
	assert_non_null(strstr(table.error, "{typo} is not a column"));
	assert_true(is_accepted(ARGV("fit", "out/{a}.txt", "--x={b c}", "s3://é/{a}-{a}")));
	assert_true(is_accepted(ARGV("./fit.sh", "-c", "{a}")));
	assert_true(is_accepted(ARGV("python3", "-cprint(1)", "{a}")));
	assert_true(is_accepted(ARGV("python3", "-m", "fit", "-c", "{a}")));
	assert_true(is_accepted(ARGV("python3", "-c", "main()", "-c", "{a}")));
	assert_true(is_accepted(ARGV("perl", "-Mfeature=say", "{a}")));
	assert_true(is_accepted(ARGV("perl", "-ne", "print", "{a}")));
}

/* A shell reads $COLUMN_größe as $COLUMN_gr, followed by text. */
static void a_shell_gets_a_column_with_a_non_ascii_name_as_an_argument(void **state)
{
	const char *const *const refused[] = {
		ARGV("sh", "-c", "echo \"$COLUMN_größe\""), ARGV("bash", "-c", "x ${COLUMN_größe}"),
		ARGV("sh", "-c", "echo {größe}"), ARGV("echo", "size {größe}"),
		ARGV("cp", "{größe}_{typo}")};

	(void)state;
	expect_rows("a,größe\nx,y\n", "x\ty\t\n");
	for (size_t i = 0; i < sizeof(refused) / sizeof(*refused); i++) {
		assert_false(is_accepted(refused[i]));
		assert_non_null(strstr(table.error, "sh '{größe}'"));
	}
	assert_true(is_accepted(ARGV("sh", "-c", "echo \"$1\" $COLUMN_a", "sh", "{größe}")));
	assert_true(is_accepted(ARGV("printenv", "COLUMN_größe")));
}

/* The rule as a regular expression, which shares no code with the check. */
static void a_column_shares_its_argument_only_with_plain_text(void **state)
{
	static const char *const pieces[] = {"{a}", "{a}", "{b c}", "{z}", "{", "}", "$", "a", "/"};
	regex_t has_column, is_plain;
	unsigned refused = 0, replaced = 0;
	struct rng rng;

	(void)state;
	assert_int_equal(regcomp(&has_column, "(^|[^$])[{](a|b c)[}]", REG_EXTENDED), 0);
	assert_int_equal(
		regcomp(&is_plain, "^([{](a|b c)[}]|[A-Za-z0-9_./=:,+@%-])*$", REG_EXTENDED), 0);
	expect_rows("a,b c\nx,y\n", "x\ty\t\n");
	rng_init(&rng, 1);
	for (int round = 0; round < 20000; round++) {
		char argument[64] = "";

		for (uint64_t left = rng_below(&rng, 6); left > 0; left--) {
			const char any[] = {(char)(1 + rng_below(&rng, 127)), '\0'};
			const uint64_t choice = rng_below(&rng, 14);

			text_append(argument, sizeof(argument), "%s",
				    choice < sizeof(pieces) / sizeof(*pieces) ? pieces[choice]
									      : any);
		}
		const bool is_replaced = regexec(&has_column, argument, 0, NULL, 0) == 0;
		const bool is_allowed =
			!is_replaced || regexec(&is_plain, argument, 0, NULL, 0) == 0;
		AUTO_BUFFER command = BUFFER_INIT(JOB_SIZE_MAX);
		struct job_spec spec = spec_for(ARGV("program", argument), &command);

		if (strstr(argument, "\\{")) /* the lab recognized-mistakes has the escapes */
			continue;
		const bool is_attached = input_table_attach(&table, &spec);
		const bool is_misspelt = !is_replaced && strchr(argument, '{') && !is_attached &&
					 strstr(table.error, "is not a column");

		/* The client and the director agree, but only the client looks for misspelt names. */
		if ((is_attached || is_misspelt) != is_allowed ||
		    !job_spec_validate(&spec) != is_allowed)
			fail_msg("`%s` should be %s", argument,
				 is_allowed ? "accepted" : "refused");
		const bool is_script_accepted = is_accepted(ARGV("sh", "-c", argument));
		const bool lacks_prefix = !is_script_accepted &&
					  (strstr(argument, "$a") || strstr(argument, "${a}")) &&
					  strstr(table.error, "$a is not set");

		assert_int_equal(is_script_accepted, !is_replaced && !is_misspelt && !lacks_prefix);
		refused += !is_allowed;
		replaced += is_allowed && is_replaced;
	}
	assert_true(refused > 1000 && replaced > 1000);
	regfree(&has_column);
	regfree(&is_plain);
}

static void the_entrypoint_of_an_image_can_take_a_script(void **state)
{
	AUTO_BUFFER command = BUFFER_INIT(JOB_SIZE_MAX);
	struct job_spec spec = spec_for(ARGV("-c", "./{a}"), &command);

	(void)state;
	expect_rows("a\nx\n", "x\t\n");
	spec.exec_options.image = (struct job_image){.reference = "debian", .entrypoint = "grep"};
	assert_true(input_table_attach(&table, &spec));
	assert_null(job_spec_validate(&spec));
	spec.exec_options.image =
		(struct job_image){.reference = "debian", .entrypoint = "/bin/sh"};
	assert_non_null(job_spec_validate(&spec));
}

static void a_row_that_cannot_run_is_refused_at_submission(void **state)
{
	AUTO_BUFFER file = BUFFER_INIT(LINES_SIZE_MAX);

	(void)state;
	buffer_must_append(&file, BYTES("a\nx\n"));
	for (int i = 0; i < 15000; i++)
		buffer_must_append(&file, BYTES("y"));
	assert_true(read_table(buffer_bytes(&file)));
	assert_true(is_accepted(ARGV("echo", "{a}{a}{a}{a}")));
	assert_false(is_accepted(ARGV("echo", "{a}{a}{a}{a}{a}")));
	assert_non_null(strstr(table.error, "row 2"));
}

static void append_random_cell(struct rng *rng, char value[64], struct buffer *file)
{
	static const char *const pieces[] = {"{a}", "{b}", "\"",   ",", ";", "\t", "\n", " ",
					     "\\",  "\\n", "$(x)", "'", "=", "é",  "*"};

	value[0] = '\0';
	buffer_must_append(file, BYTES("\""));
	for (uint64_t left = rng_below(rng, 8); left > 0; left--) {
		const char *piece = pieces[rng_below(rng, sizeof(pieces) / sizeof(*pieces))];

		snprintf(value + strlen(value), 64 - strlen(value), "%s", piece);
		buffer_must_append(file, *piece == '"' ? BYTES("\"\"") : bytes_str(piece));
	}
	buffer_must_append(file, BYTES("\""));
}

static void any_value_reaches_its_argument_and_variable_unchanged(void **state)
{
	AUTO_BUFFER file = BUFFER_INIT(LINES_SIZE_MAX);
	AUTO_BUFFER command = BUFFER_INIT(JOB_SIZE_MAX);
	AUTO_BUFFER expected = BUFFER_INIT(JOB_SIZE_MAX);
	AUTO_ROW_STORAGE storage = {0};
	char a[64], b[64], joined[160];
	struct columns values;
	struct rng rng;

	(void)state;
	rng_init(&rng, 1);
	for (int round = 0; round < 2000; round++) {
		const struct bytes delimiter = bytes_of(&",;\t"[round % 3], 1);

		buffer_clear(&file);
		buffer_must_append(&file, BYTES("a"));
		buffer_must_append(&file, delimiter);
		buffer_must_append(&file, BYTES("b"));
		buffer_must_append(&file, delimiter);
		buffer_must_append(&file, BYTES("n\n"));
		append_random_cell(&rng, a, &file);
		buffer_must_append(&file, delimiter);
		append_random_cell(&rng, b, &file);
		buffer_must_append(&file, delimiter);
		buffer_must_append(&file, BYTES("1\n"));
		assert_true(read_table(buffer_bytes(&file)));
		struct job_spec spec = spec_for(ARGV("x", "{a}", "{b}/{a}", "{c}${a}"), &command);

		assert_true(input_table_attach(&table, &spec));
		assert_null(columns_apply_row(&spec, bytes_before(buffer_bytes(&table.rows), '\n'),
					      &storage));
		snprintf(joined, sizeof(joined), "%s/%s", b, a);
		expect_bytes(spec.command,
			     spec_for(ARGV("x", a, joined, "{c}${a}"), &expected).command);
		spec.lines.count = 0;
		columns_of_element(&spec, &values);
		assert_int_equal(values.count, 3);
		expect_bytes(values.values[0], bytes_str(a));
		expect_bytes(values.values[1], bytes_str(b));
	}
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(spreadsheets_give_the_rows_of_a_clean_file),
		cmocka_unit_test(the_header_alone_gives_the_separator),
		cmocka_unit_test(only_quotes_keep_the_spaces_around_a_cell),
		cmocka_unit_test(json_values_keep_their_spelling),
		cmocka_unit_test(refusals_name_the_cause),
		cmocka_unit_test(units_and_totals_run_only_in_quotes),
		cmocka_unit_test(a_number_with_a_comma_is_refused_if_the_job_may_read_it),
		cmocka_unit_test(numeric_names_need_a_job_that_names_a_column),
		cmocka_unit_test(a_script_cannot_misspell_a_column),
		cmocka_unit_test(a_script_keeps_the_names_of_other_languages),
		cmocka_unit_test(lists_combine_with_the_last_changing_fastest),
		cmocka_unit_test(a_script_cannot_contain_a_column),
		cmocka_unit_test(a_shell_gets_a_column_with_a_non_ascii_name_as_an_argument),
		cmocka_unit_test(code_of_any_program_cannot_contain_a_column),
		cmocka_unit_test(a_column_shares_its_argument_only_with_plain_text),
		cmocka_unit_test(the_entrypoint_of_an_image_can_take_a_script),
		cmocka_unit_test(a_row_that_cannot_run_is_refused_at_submission),
		cmocka_unit_test(any_value_reaches_its_argument_and_variable_unchanged),
	};

	return cmocka_run_group_tests(tests, NULL, end_test);
}
