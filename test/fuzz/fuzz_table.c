/* Table files, lists, commands with columns, and stored rows. */
#include "core/base/bytes_ops.h"
#include "core/base/must.h"
#include "net/table/table_file.h"
#include "test/fuzz/accepted.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

static struct job_spec example_spec(struct buffer *command)
{
	static const char *const argv[] = {"echo", "{a}", "{b}{b}/x.{b}", "${a}"};

	must_ok(string_array_encode(argv, 4, command));
	return (struct job_spec){.command = buffer_bytes(command)};
}

/* The director must accept and run every row that a client has accepted. */
static void check_rows(struct input_table *table)
{
	AUTO_BUFFER command = BUFFER_INIT(JOB_SIZE_MAX);
	struct job_spec spec = example_spec(&command);
	AUTO_ROW_STORAGE storage = {0};
	struct columns values;
	uint32_t count = 0;

	/* The table lacks a column of the command, or has a doubtful value. */
	if (!input_table_attach(table, &spec)) {
		buffer_clear(&table->doubts);
		buffer_clear(&command);
		must_ok(string_array_encode((const char *const[]){"true"}, 1, &command));
		spec = (struct job_spec){.command = buffer_bytes(&command)};
		must(input_table_attach(table, &spec));
	}
	must(!job_spec_validate(&spec));
	for (struct bytes rest = buffer_bytes(&table->rows); rest.len > 0; count++) {
		struct job_spec element = spec;

		must(!columns_apply_row(&element, bytes_split(rest, '\n', &rest), &storage));
		element.lines.count = 0;
		columns_of_element(&element, &values);
		must(values.count > 0);
	}
	must(count == table->lines.count);
}

static void check_file(struct bytes input)
{
	AUTO_BUFFER content = BUFFER_INIT(LINES_SIZE_MAX);
	struct input_table table;

	input_table_init(&table);
	must_ok(buffer_append(&content, input));
	const bool is_valid = table_file_read(&content, &table);

	must(is_valid == !table.error[0]);
	SOMETIMES(is_valid);
	if (is_valid)
		check_rows(&table);
	input_table_fini(&table);
}

static void check_stored_row(struct bytes input)
{
	static const char *const names[] = {"a", "b"};
	AUTO_BUFFER command = BUFFER_INIT(JOB_SIZE_MAX);
	AUTO_BUFFER columns = BUFFER_INIT(JOB_TEXT_MAX);
	struct job_spec spec = example_spec(&command);
	AUTO_ROW_STORAGE storage = {0};

	must_ok(string_array_encode(names, 2, &columns));
	spec.columns = buffer_bytes(&columns);
	(void)columns_apply_row(&spec, input, &storage);
}

/* The lines are an argument, the value of a variable, and a directory. */
static void check_command(struct bytes input)
{
	AUTO_BUFFER command = BUFFER_INIT(JOB_SIZE_MAX);
	AUTO_BUFFER env = BUFFER_INIT(JOB_SIZE_MAX);
	char argument[256], variable[256] = "A=";
	struct job_spec spec = {.directory = "/"};
	AUTO_ROW_STORAGE storage = {0};
	struct input_table table;

	if (!bytes_to_string(bytes_split(input, '\n', &input), argument, sizeof(argument)) ||
	    !bytes_to_string(bytes_split(input, '\n', &input), variable + 2,
			     sizeof(variable) - 2) ||
	    !bytes_to_string(bytes_before(input, '\n'), spec.directory + 1,
			     sizeof(spec.directory) - 1))
		return;
	must_ok(string_array_encode((const char *const[]){"echo", argument}, 2, &command));
	must_ok(string_array_encode((const char *const[]){variable}, 1, &env));
	spec.command = buffer_bytes(&command);
	spec.env = buffer_bytes(&env);
	input_table_init(&table);
	must(input_table_combine_list(&table, BYTES("a=x")));
	if (input_table_attach(&table, &spec))
		must(!job_spec_validate(&spec) &&
		     !columns_apply_row(&spec, BYTES("x\t"), &storage));
	input_table_fini(&table);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	const struct bytes input = bytes_of(data, size);
	struct input_table table;

	check_file(input);
	check_stored_row(input);
	check_command(input);
	input_table_init(&table);
	if (input_table_combine_list(&table, input))
		check_rows(&table);
	input_table_fini(&table);
	return 0;
}
