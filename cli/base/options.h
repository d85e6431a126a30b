/* Parses a command line against a command table (command.h).
 *
 * A value is written `--name VALUE` or `--name=VALUE`; a short option's choice may also be
 * attached, as in `-ojson`. Options and arguments may be mixed, and `--` ends the options. Unlike
 * with getopt_long(), abbreviations are rejected, so adding an option never breaks a script. */
#pragma once

#include "cli/base/command.h"

/* One occurrence of an option. */
struct option_use {
	const struct command_option *option;
	const char *value; /* "" for a flag */
	uint32_t arguments_before;
};

/* A parsed command line. Its strings are borrowed from argv. */
struct command_line {
	const struct command *root;    /* the top-level command */
	const struct command *command; /* the subcommand, or else `root` */
	char *const *words;            /* all that were parsed */
	int word_count;
	struct option_use *options;
	uint32_t option_count;
	const char **arguments; /* NULL-terminated */
	uint32_t argument_count;
	char *const *job_argv; /* for takes_job_command; NULL if there is no `--` */
	uint32_t job_argc;
	bool wants_help; /* if set, the rest is incomplete and unchecked */
};

#define SERVICE_PREFIX "service:"
#define LABEL_HINT     "to choose workers by label, use --on"
#define NO_WAIT_OPTION                                                                             \
	{                                                                                          \
		.name = "--no-wait",                                                               \
		.help = "Fail at once if there is no director, instead of waiting for one",        \
		.global = true                                                                     \
	}

/* The options of every SETTINGS_CLIENT command. target_take_flags() and settings_load() remove those
 * that take a value before parsing. */
extern const struct command_option connection_options[];
/* The connection option with a value that `word` is, or NULL. Sets *value like option_matches(). */
const struct command_option *connection_option_find(const char *word, const char **value);

/* Rewrite `--name -value` as `--name=-value`, as in `run --name --address`, because global options
 * are removed in passes that do not know the command's own. The new words are never freed.
 * This also applies the command's `respell`. */
void options_attach_values(const struct command_topic *topics, int *argc, char **argv);
/* Parse the words that follow the command's name and check them against the table. Prints any
 * error and returns the exit code. Call options_fini() in either case. */
int options_parse(const struct command *root, int argc, char *const *argv,
		  struct command_line *line);
/* The same, but ignoring everything except the global options of `root`. */
int options_parse_global(const struct command *root, int argc, char *const *argv,
			 struct command_line *line);
void options_fini(struct command_line *line);

/* Call the `set` function of each option that has one, in command-line order. Stops at the first
 * failure and returns its exit code. */
int options_apply(const struct command_line *line, void *target);

/* Options are looked up by their full name, such as "--output". */

/* The last occurrence, or NULL. */
const struct option_use *option_find(const struct command_line *line, const char *name);
bool option_is_set(const struct command_line *line, const char *name);
/* The last value, or NULL. */
const char *option_value(const struct command_line *line, const char *name);
/* Copy the last value, or "", to `out`. `size` must exceed the option's max_len. */
void option_copy(const struct command_line *line, const char *name, char *out, size_t size);
/* Store all values in `out`, which must hold the option's max_count, and return their number. */
uint32_t option_values(const struct command_line *line, const char *name, const char **out);
/* The index of the last value in the option's choices; 0 if the option is absent. */
uint32_t option_choice(const struct command_line *line, const char *name);
/* A bit for each choice in the value, or 0 if one is invalid. A repeatable option takes `a,b`. */
uint32_t option_choice_bits(const struct option_use *use);

/* Whether `word` is this option. *value is set to the value within `word`, or to NULL. */
bool option_matches(const struct command_option *option, const char *word, const char **value);
/* The option of the command that `word` is, or NULL. Sets *value like option_matches(). */
const struct command_option *option_lookup(const struct command_line *line, const char *word,
					   const char **value);
/* Whether the command has an option of this name, given or not. */
bool option_is_known(const struct command_line *line, const char *name);
bool option_is_help(const char *word);
/* Whether `value` has the form NAME=VALUE, with a name that is not empty. */
bool option_is_pair(const char *value);
/* Whether `word` can be a JOB argument: FILE.job, `-` or service:NAME. */
bool option_is_job_source(const char *word);
