/* Resolves escapes, and moves the columns of variables and the directory into the command. */
#include "sched/shared/job/arrays/table_command.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "core/base/bytes_ops.h"
#include "core/base/must.h"
#include "sched/shared/job/arrays/placeholder_check.h"

#define PIECE_VARIABLE "ENV_PIECE_"

struct word_list {
	struct buffer packed;
	uint32_t count;
};

struct rewriter {
	struct input_table *table;
	struct columns columns;
	bool uses_column;
	struct word_list prefix; /* the arguments of env, as the user wrote their values */
	/* Variables with both text and columns. The checks see them as they were written. */
	struct word_list joined;
	struct word_list joining; /* what follows `prefix` in their place */
	uint32_t piece_count;
};

static void add_word(struct word_list *list, struct bytes word)
{
	struct pack p = pack_to(&list->packed);

	pack_text(&p, word);
	must_ok(pack_end(&p));
	list->count++;
}

static void add_pair(struct word_list *list, const char *start, const char *value)
{
	AUTO_BUFFER word = BUFFER_INIT(SIZE_MAX);

	buffer_must_append(&word, bytes_str(start));
	buffer_must_append(&word, bytes_str(value));
	add_word(list, buffer_bytes(&word));
}

/* Appends the words of both lists as one array. */
static bool encode_words(const struct word_list *first, const struct word_list *second,
			 struct buffer *out)
{
	struct pack p = pack_message(out, first->count + second->count);

	if (first->count > 0)
		pack_raw(&p, buffer_bytes(&first->packed));
	if (second->count > 0)
		pack_raw(&p, buffer_bytes(&second->packed));
	return pack_end(&p) == OK;
}

/* --- Escapes --- */

static bool has_backslash(struct bytes before)
{
	return before.len > 0 && before.data[before.len - 1] == '\\';
}

/* Only in such a text is any word in braces refused. */
static bool is_plain_between_braces(struct bytes text)
{
	for (struct bytes before, name; placeholder_next(&text, &before, &name);) {
		if (has_backslash(before))
			before.len--;
		if (!placeholder_is_plain_text(before))
			return false;
	}
	return placeholder_is_plain_text(text);
}

/* {} and {1} are refused only in some commands, so a backslash stays before them. */
static bool may_be_refused(const struct rewriter *r, struct bytes name, bool is_plain)
{
	if (is_plain && placeholder_looks_like_name(name, &r->columns, true))
		return true;
	return placeholder_find_similar(name, &r->columns) < r->columns.count;
}

enum escape_form {
	ESCAPE_AS_TEXT,   /* {word} */
	ESCAPE_AS_FILLER, /* plain text, for the checks */
	ESCAPE_AS_PIECES, /* `{` and `word}`, with a NUL before, between and after them */
};

struct resolved {
	bool has_column, has_escape, has_escaped_column;
};

static void append_escape(struct buffer *out, struct bytes name, enum escape_form form)
{
	const struct bytes separator = bytes_of("", form == ESCAPE_AS_PIECES);
	const struct bytes parts[] = {separator, BYTES("{"), separator,
				      name,      BYTES("}"), separator};

	if (form == ESCAPE_AS_FILLER) {
		buffer_must_append(out, BYTES("_"));
		return;
	}
	for (size_t i = 0; i < sizeof(parts) / sizeof(*parts); i++)
		buffer_must_append(out, parts[i]);
}

/* Replaces the content of `out` by `text`, with its escapes in `form`, and long names shortened. */
static struct resolved resolve(const struct rewriter *r, struct bytes text, enum escape_form form,
			       struct buffer *out)
{
	const bool is_plain = is_plain_between_braces(text);
	struct resolved found = {0};

	buffer_clear(out);
	for (struct bytes before, name; placeholder_next(&text, &before, &name);) {
		const uint32_t column =
			columns_find(&r->columns, bytes_str(column_name_of(name, 0).s));
		const bool is_column = column < r->columns.count;
		const bool is_escaped =
			has_backslash(before) && (is_column || may_be_refused(r, name, is_plain));

		if (is_escaped)
			before.len--;
		buffer_must_append(out, before);
		if (is_escaped) {
			append_escape(out, name, form);
			found.has_escape = true;
			found.has_escaped_column = found.has_escaped_column || is_column;
		} else {
			append_escape(out, is_column ? r->columns.names[column] : name,
				      ESCAPE_AS_TEXT);
			found.has_column = found.has_column || is_column;
		}
	}
	buffer_must_append(out, text);
	return found;
}

/* --- Commands --- */

/* The words of a command, and the script that joins them if some are pieces of one argument. */
struct command_draft {
	struct word_list words;
	struct buffer script;
	bool has_pieces;
};

static void add_argument(const struct rewriter *r, struct bytes argument, bool is_for_checks,
			 struct command_draft *draft)
{
	AUTO_BUFFER text = BUFFER_INIT(SIZE_MAX);
	const struct resolved found =
		resolve(r, argument, is_for_checks ? ESCAPE_AS_FILLER : ESCAPE_AS_TEXT, &text);

	if (!is_for_checks &&
	    (found.has_escaped_column || (found.has_escape && found.has_column))) {
		(void)resolve(r, argument, ESCAPE_AS_PIECES, &text);
		draft->has_pieces = true;
	}
	struct bytes rest = buffer_bytes(&text);

	buffer_must_append(&draft->script, BYTES(" "));
	do {
		char reference[sizeof("\"${4294967295}\"")];

		add_word(&draft->words, bytes_split(rest, '\0', &rest));
		snprintf(reference, sizeof(reference), "\"${%u}\"", draft->words.count);
		buffer_must_append(&draft->script, bytes_str(reference));
	} while (rest.len > 0);
}

static void add_arguments(const struct rewriter *r, const struct word_list *list,
			  bool is_for_checks, struct command_draft *draft)
{
	struct unpack u = unpack_of(buffer_bytes(&list->packed));

	for (uint32_t left = list->count; left > 0; left--)
		add_argument(r, unpack_text(&u, JOB_SIZE_MAX), is_for_checks, draft);
}

/* env would take a program with = in its name for a variable. */
static bool can_follow_env(const struct rewriter *r, struct bytes command)
{
	struct unpack u;

	if (unpack_init_array(&u, command) == 0)
		return false;
	const struct bytes program = unpack_text(&u, JOB_TEXT_MAX);

	return program.len > 0 && !memchr(program.data, '=', program.len) &&
	       !columns_appear_in(&r->columns, program);
}

/* Appends the encoded command to `out`. */
static bool rewrite_command(const struct rewriter *r, const struct job_spec *spec,
			    struct bytes command, bool is_for_checks, struct buffer *out)
{
	struct command_draft draft = {.words.packed = BUFFER_INIT(SIZE_MAX),
				      .script = BUFFER_INIT(SIZE_MAX)};
	struct word_list shell = {.packed = BUFFER_INIT(SIZE_MAX)};
	const char *problem = NULL;
	struct unpack u;

	buffer_must_append(&draft.script, BYTES("exec"));
	add_arguments(r, &r->prefix, is_for_checks, &draft);
	add_arguments(r, is_for_checks ? &r->joined : &r->joining, is_for_checks, &draft);
	for (uint32_t left = unpack_init_array(&u, command); left > 0; left--)
		add_argument(r, unpack_text(&u, JOB_TEXT_MAX), is_for_checks, &draft);
	if (draft.has_pieces) {
		add_word(&shell, BYTES("/bin/sh"));
		add_word(&shell, BYTES("-c"));
		add_word(&shell, buffer_bytes(&draft.script));
		add_word(&shell, BYTES("sh"));
	}
	if (draft.has_pieces && spec->exec_options.image.reference[0])
		problem = "with an image, an argument that has or escapes a column cannot have "
			  "`\\{`; "
			  "rename the column, or put the whole argument in a column";
	else if (r->prefix.count > 0 && !can_follow_env(r, command))
		problem = "with a column in `env` or `directory`, the program's name cannot have a "
			  "column or `=`; start it with `sh -c`";
	else if (draft.words.count + shell.count > JOB_ARGUMENTS_MAX ||
		 (draft.has_pieces && draft.script.len > JOB_TEXT_MAX) ||
		 !encode_words(&shell, &draft.words, out))
		problem = ERROR_JOB_TOO_LARGE;
	buffer_fini(&draft.words.packed);
	buffer_fini(&draft.script);
	buffer_fini(&shell.packed);
	return !problem || input_table_fail(r->table, "%s", problem);
}

/* `spec` then borrows from `out`, which is empty. */
static bool rewrite_commands(const struct rewriter *r, struct job_spec *spec, bool is_for_checks,
			     struct buffer *out)
{
	if (spec->steps.len == 0) {
		if (!rewrite_command(r, spec, spec->command, is_for_checks, out))
			return false;
		spec->command = buffer_bytes(out);
		return true;
	}
	/* The tasks of a multi-node job share one step. */
	const uint32_t count = job_spec_is_gang(spec) ? 1 : job_spec_step_count(spec);
	struct job_step *steps = must_calloc(count, sizeof(*steps));
	AUTO_BUFFER commands = BUFFER_INIT(JOB_SIZE_MAX);
	bool ok = true;

	for (uint32_t i = 0; i < count && ok; i++) {
		const size_t start = commands.len;

		steps[i] = job_spec_step(spec, i);
		ok = rewrite_command(r, spec, steps[i].command, is_for_checks, &commands);
		steps[i].command.len = commands.len - start;
	}
	/* The buffer no longer moves. */
	for (size_t i = 0, offset = 0; i < count && ok; i++) {
		steps[i].command.data = commands.data + offset;
		offset += steps[i].command.len;
	}
	if (ok && job_steps_encode(steps, count, out) != OK)
		ok = input_table_fail(r->table, ERROR_JOB_TOO_LARGE);
	if (ok)
		spec->steps = buffer_bytes(out);
	free(steps);
	return ok;
}

/* --- The directory and the variables --- */

static bool is_relative(const char *path)
{
	return path[0] && path[0] != '/';
}

/* The job starts in the last directory that all rows share. */
static bool move_directory(struct rewriter *r, struct job_spec *spec)
{
	AUTO_BUFFER text = BUFFER_INIT(SIZE_MAX);
	char *directory = spec->directory;

	if (directory[0] != '/') /* job_spec_validate() refuses a relative one */
		return true;
	if (spec->inherited_env.len > 0) /* --here found the directory, so its braces are text */
		return true;
	const struct resolved found = resolve(r, bytes_str(directory), ESCAPE_AS_FILLER, &text);

	if (!placeholder_check_names(r->table, buffer_bytes(&text), &r->columns, true))
		return false;
	if (!found.has_column) {
		(void)resolve(r, bytes_str(directory), ESCAPE_AS_TEXT, &text);
		snprintf(directory, sizeof(spec->directory), "%.*s",
			 BYTES_ARG(buffer_bytes(&text)));
		return true;
	}
	if (is_relative(spec->stdout_path) || is_relative(spec->stderr_path))
		return input_table_fail(r->table, "with a column in `directory`, the output files "
						  "need absolute paths");
	if (spec->exec_options.files.download.len > 0)
		return input_table_fail(r->table, ERROR_DOWNLOAD_FROM_ROW_DIRECTORY);
	add_word(&r->prefix, BYTES(ENV_PROGRAM));
	add_pair(&r->prefix, "--chdir=", directory);
	add_word(&r->prefix, BYTES("--"));
	add_pair(&r->prefix, "PWD=", directory);
	*strchr(directory, '{') = '\0';
	strrchr(directory, '/')[1] = '\0';
	return true;
}

/* `rest` has `count` entries. */
static bool sets_variable(struct unpack rest, uint32_t count, struct bytes name)
{
	for (; count > 0; count--)
		if (bytes_equal(bytes_before(unpack_text(&rest, JOB_TEXT_MAX), '='), name))
			return true;
	return false;
}

static bool is_one_column(const struct rewriter *r, struct bytes text)
{
	struct bytes before, name;

	return placeholder_next(&text, &before, &name) && before.len == 0 && text.len == 0 &&
	       columns_find(&r->columns, name) < r->columns.count;
}

/* Gives `text` a variable in `list`, and appends a reference to that. */
static void add_piece(struct rewriter *r, struct bytes text, struct word_list *list,
		      struct buffer *references)
{
	char piece[sizeof("${" PIECE_VARIABLE "4294967295}")];
	AUTO_BUFFER entry = BUFFER_INIT(SIZE_MAX);

	if (text.len == 0)
		return;
	snprintf(piece, sizeof(piece), PIECE_VARIABLE "%u=", ++r->piece_count);
	buffer_must_append(&entry, bytes_str(piece));
	buffer_must_append(&entry, text);
	add_word(list, buffer_bytes(&entry));
	snprintf(piece, sizeof(piece), "${" PIECE_VARIABLE "%u}", r->piece_count);
	buffer_must_append(references, bytes_str(piece));
}

/* Listings show a command, but not the values of variables, which may have a password. So the text
 * around the columns stays in the environment. */
static void split_variable(struct rewriter *r, struct bytes entry, struct word_list *kept,
			   struct buffer *references)
{
	AUTO_BUFFER text = BUFFER_INIT(SIZE_MAX);

	(void)resolve(r, entry, ESCAPE_AS_PIECES, &text);
	buffer_must_append(references, BYTES(" "));
	for (struct bytes parts = buffer_bytes(&text); parts.len > 0;) {
		struct bytes rest = bytes_split(parts, '\0', &parts);

		for (struct bytes before, name; placeholder_next(&rest, &before, &name);) {
			const bool is_column = columns_find(&r->columns, name) < r->columns.count;

			add_piece(r, before, kept, references);
			add_piece(r, bytes_of(name.data - 1, name.len + 2),
				  is_column ? &r->joining : kept, references);
		}
		add_piece(r, rest, kept, references);
	}
}

/* env -S neither splits nor interprets the value of ${NAME}. */
static bool join_pieces(struct rewriter *r, struct bytes references)
{
	AUTO_BUFFER word = BUFFER_INIT(SIZE_MAX);

	for (uint32_t i = 1; i <= r->piece_count; i++) {
		char option[sizeof("-u" PIECE_VARIABLE "4294967295 ")];

		snprintf(option, sizeof(option), "-u" PIECE_VARIABLE "%u ", i);
		buffer_must_append(&word, bytes_str(option));
	}
	buffer_must_append(&word, BYTES("--"));
	buffer_must_append(&word, references);
	add_word(&r->joining, BYTES(ENV_PROGRAM));
	add_word(&r->joining, BYTES("-S"));
	add_word(&r->joining, buffer_bytes(&word));
	return word.len <= JOB_TEXT_MAX || input_table_fail(r->table, ERROR_JOB_TOO_LARGE);
}

static bool is_copied(const struct rewriter *r, struct bytes entry)
{
	for (struct bytes rest = r->table->copied_variables; rest.len > 0;)
		if (bytes_equal(bytes_split(rest, '\0', &rest), entry))
			return true;
	return false;
}

static bool move_variables(struct rewriter *r, struct job_spec *spec, struct word_list *kept)
{
	AUTO_BUFFER text = BUFFER_INIT(SIZE_MAX);
	AUTO_BUFFER references = BUFFER_INIT(SIZE_MAX);
	struct unpack u;

	for (uint32_t left = unpack_init_array(&u, spec->env); left > 0; left--) {
		const struct bytes entry = unpack_text(&u, JOB_TEXT_MAX);

		if (is_copied(r, entry)) {
			add_word(kept, entry);
			continue;
		}
		const struct resolved found = resolve(r, entry, ESCAPE_AS_FILLER, &text);

		if (!placeholder_check_names(r->table, buffer_bytes(&text), &r->columns, true))
			return false;
		if (!found.has_column) {
			(void)resolve(r, entry, ESCAPE_AS_TEXT, &text);
			add_word(kept, buffer_bytes(&text));
		} else if (!sets_variable(u, left - 1, bytes_before(entry, '='))) {
			if (r->prefix.count == 0) {
				add_word(&r->prefix, BYTES(ENV_PROGRAM));
				add_word(&r->prefix, BYTES("--"));
			}
			struct bytes value;

			(void)bytes_split(entry, '=', &value);
			if (is_one_column(r, value)) {
				add_word(&r->prefix, entry);
			} else {
				add_word(&r->joined, entry);
				split_variable(r, entry, kept, &references);
			}
		}
	}
	if (r->joined.count > 0 && !join_pieces(r, buffer_bytes(&references)))
		return false;
	if (spec->env.len == 0)
		return true;
	if (!encode_words(kept, &(struct word_list){0}, &r->table->job.env))
		return input_table_fail(r->table, ERROR_JOB_TOO_LARGE);
	spec->env = buffer_bytes(&r->table->job.env);
	return true;
}

static bool check_attributes(const struct rewriter *r, const struct job_spec *spec)
{
	if (r->prefix.count > 0 && spec->exec_options.image.reference[0])
		return input_table_fail(
			r->table, "with an image, `env` and `directory` cannot have a column; "
				  "start the command with `env NAME={COLUMN}`");
	if (columns_appear_in(&r->columns, bytes_str(spec->stdout_path)) ||
	    columns_appear_in(&r->columns, bytes_str(spec->stderr_path)))
		return input_table_fail(r->table,
					"a column is not replaced in the path of an output "
					"file; write %%i for the index");
	return true;
}

static bool check_commands(const struct rewriter *r, const struct job_spec *spec)
{
	AUTO_BUFFER commands = BUFFER_INIT(JOB_SIZE_MAX);
	struct job_spec checked = *spec;

	return rewrite_commands(r, &checked, true, &commands) &&
	       placeholder_check_command(r->table, &checked, r->uses_column);
}

bool table_command_prepare(struct input_table *table, struct job_spec *spec)
{
	struct rewriter r = {.table = table,
			     .prefix.packed = BUFFER_INIT(SIZE_MAX),
			     .joined.packed = BUFFER_INIT(SIZE_MAX),
			     .joining.packed = BUFFER_INIT(SIZE_MAX)};
	struct word_list variables = {.packed = BUFFER_INIT(SIZE_MAX)};

	row_storage_fini(&table->job);
	table->job = (struct row_storage){.command = BUFFER_INIT(JOB_SIZE_MAX),
					  .env = BUFFER_INIT(JOB_SIZE_MAX)};
	columns_read(spec->columns, &r.columns);
	bool ok = move_directory(&r, spec) && move_variables(&r, spec, &variables);

	r.uses_column = r.prefix.count > 0 || placeholder_is_in_command(spec, &r.columns);
	ok = ok && check_attributes(&r, spec) && check_commands(&r, spec) &&
	     rewrite_commands(&r, spec, false, &table->job.command);
	buffer_fini(&r.prefix.packed);
	buffer_fini(&r.joined.packed);
	buffer_fini(&r.joining.packed);
	buffer_fini(&variables.packed);
	return ok;
}
