/* Parser state shared by the job_file*.c files. */
#pragma once

#include "core/config/ini.h"
#include "sched/shared/job/file/job_file.h"
#include "sched/shared/job/spec/attribute.h"

enum section_kind { SECTION_NONE, SECTION_JOB, SECTION_PARAMETER, SECTION_STEP };

#define KEYS_MAX (JOB_ATTRIBUTES_MAX + 32u)

/* A step being parsed. Its command is built last, because `shell` may follow `run`. */
struct step_draft {
	struct job_step step;
	struct buffer run; /* the `run` lines, joined by newlines */
	struct string_list constraints;
	uint32_t header_line, run_line;
	bool shell, has_shell;
	bool is_run_as_written;                 /* see job_file_is_as_written() */
	bool has_attribute[JOB_ATTRIBUTES_MAX]; /* by row of the attribute table */
};

struct job_file_parser {
	const struct job_file_options *options;
	struct job_file *out;
	char *error;
	struct bytes text;
	struct ini_entry ini;
	enum section_kind section;
	uint32_t job_line;            /* line of [job]; 0 until seen */
	uint32_t key_lines[KEYS_MAX]; /* line of each key in this section; 0 if unset */
	uint32_t error_line;          /* line to report; 0 for the current line */
	struct step_draft *drafts;    /* [0] is the job's own command */
	uint32_t draft_count;
	struct parameter *parameter;
	uint32_t default_line;     /* of that parameter's `default` */
	uint32_t placeholder_line; /* of the first value with {line}, or 0 */
	const char *placeholder_key;
	bool has_env;
	struct secret_list secret_names; /* without values */
	const char *key;                 /* the current key */
	struct buffer value;             /* the current value, expanded and NUL-terminated */
};

/* Store an error message, prefixed with file and line. Returns ERR_USAGE. */
enum err job_file_error(struct job_file_parser *parser, const char *format, ...)
	__attribute__((format(printf, 2, 3)));
/* Add one value of a compound attribute to the job. */
enum err job_file_add_item(struct job_file_parser *parser, const struct job_attribute *attribute,
			   const char *value);
/* Add a copy of `NAME=value` to the job's environment. */
enum err job_file_add_env(struct job_file_parser *parser, const char *value);
/* Parse the `name = value` line in parser->ini. */
enum err job_file_handle_key(struct job_file_parser *parser);
/* Build and validate the spec once the whole file is parsed. */
enum err job_file_build(struct job_file_parser *parser);

/* --- job_file_warnings.c --- */

/* Add a warning about `key` on `line`. It is dropped if there are too many. */
void job_file_warn(struct job_file_parser *parser, uint32_t line, const char *key,
		   const char *problem);
/* Whether the current key is below the comment `# as written`, which turns off the checks of its value. */
bool job_file_is_as_written(const struct job_file_parser *parser);
/* Check whether `text`, the current key's value with its quotes, probably means something else. A literal
 * value keeps its quotes and any comment. */
void job_file_check_value(struct job_file_parser *parser, struct bytes text, bool is_literal);
void job_file_check_command(struct job_file_parser *parser, const struct step_draft *draft);
/* For the encoded `command` of `draft`. */
void job_file_check_words(struct job_file_parser *parser, const struct step_draft *draft,
			  struct bytes command);
/* Call it once all keys are read. */
void job_file_check_placeholders(struct job_file_parser *parser);
void job_file_check_step_names(struct job_file_parser *parser);
