/* The named columns of an array over a table (`--each-row`, `--each`), and what a row does to its
 * element.
 *
 * The spec holds the names, and the rows are a stored list of lines (sched/shared/job/arrays/lines.h). A row
 * sets the variable COLUMN_name for each column, and replaces {name} in each argument. Values are
 * never split or searched for further names. The prefix is not WITAN_, because released workers
 * drop such variables. */
#pragma once

#include "sched/shared/job/spec/spec.h"

#define COLUMNS_MAX            256u
#define COLUMN_NAME_MAX        128u
#define COLUMN_VARIABLE_PREFIX "COLUMN_"
/* That of paths, addresses and options. */
#define PLACEHOLDER_PUNCTUATION "_-./=:,+@%"

/* Borrows. `values` is used only for a row. */
struct columns {
	struct bytes names[COLUMNS_MAX], values[COLUMNS_MAX];
	uint32_t count;
};

struct column_variable {
	char s[sizeof(COLUMN_VARIABLE_PREFIX) + COLUMN_NAME_MAX];
};

struct column_name {
	char s[COLUMN_NAME_MAX + 1];
};

/* The name of a column whose table calls it `name`. One that is too long is cut, and ends with a hash
 * of the whole. `occurrence` is 0, or else counts from 1 among the columns with that variable. */
struct column_name column_name_of(struct bytes name, uint32_t occurrence);
bool column_names_have_same_variable(struct bytes a, struct bytes b);
/* Returns NULL, or why a column cannot have this name. */
const char *column_name_problem(struct bytes name);
/* ASCII characters other than letters and digits become `_`. */
struct column_variable column_variable(struct bytes name);
/* The position of the column that has the same variable as `name`, or the count. */
uint32_t columns_find_variable(const struct columns *columns, struct bytes name);
/* Whether `name` is the variable of a column. */
bool columns_have_variable(const struct columns *columns, struct bytes name);

/* Validate and consume job_spec.columns. Returns its bytes, borrowed. */
struct bytes columns_decode(struct unpack *u);
/* Read the names from an encoded array that is valid or empty. */
void columns_read(struct bytes encoded, struct columns *out);
/* The names and values of an element. The count is 0 for any other job. */
void columns_of_element(const struct job_spec *spec, struct columns *out);

/* Find the next {TEXT} in `rest`, and consume it. `before` receives what precedes it. ${TEXT}
 * belongs to shells and job files, and is passed over. */
bool placeholder_next(struct bytes *rest, struct bytes *before, struct bytes *name);
/* The position of the column with this name, or the count. */
uint32_t columns_find(const struct columns *columns, struct bytes name);
/* Whether `text` has the placeholder of a column. */
bool columns_appear_in(const struct columns *columns, struct bytes text);

/* Whether `text` has only letters, digits and PLACEHOLDER_PUNCTUATION. */
bool placeholder_is_plain_text(struct bytes text);

/* Follows the options of sh or bash up to its first operand. */
struct shell_options {
	bool is_open, has_c, awaits_value;
};

/* `entrypoint` is that of the job's image, or "". */
struct shell_options shell_options_begin(const char *entrypoint);
/* Call it for each word of a command. True for the words from after -c to the script, which is code
 * even if it is a single word. */
bool shell_options_is_script(struct shell_options *shell, struct bytes word);

struct misplaced_column {
	struct bytes argument, name;
	bool is_script; /* of `sh -c` */
};

/* A column's placeholder may share its argument only with other columns and with plain text, and
 * is never in the script of `sh -c`. Nearly all code needs spaces, quotes or brackets, so this
 * keeps values out of it without knowing the program. Finds the first argument of the encoded
 * `command` that breaks the rule. `entrypoint` is that of the job's image, or "". */
bool columns_find_misplaced(const struct columns *columns, const char *entrypoint,
			    struct bytes command, struct misplaced_column *out);

/* Returns NULL, or why a job with the encoded `env` cannot have these columns. */
const char *columns_check(const struct columns *columns, struct bytes env);

/* Owns what an element's spec borrows. Starts zeroed. */
struct row_storage {
	struct buffer command, env, download, row_files;
};

void row_storage_fini(struct row_storage *storage);
#define AUTO_ROW_STORAGE __attribute__((cleanup(row_storage_fini))) struct row_storage

/* Give a copy of an array's spec the command, variables and files of the row in `line`. Returns NULL, or
 * why the element cannot run; the spec is then unchanged. */
const char *columns_apply_row(struct job_spec *spec, struct bytes line,
			      struct row_storage *storage);
