/* The declarative description of a command. One such table, kept beside the command's code, drives
 * parsing (options.h), `witan help`, the man page and bash completion. Run `make cli-docs` after
 * changing one. */
#pragma once

#include <stddef.h>
#include <stdint.h>

#define COMMAND_ARGUMENTS_MAX     2u
#define COMMAND_OPTION_TABLES_MAX 4u
#define COMMAND_EXAMPLES_MAX      5u

#define UNLIMITED                 UINT32_MAX

/* What a value names, for completion. */
enum value_kind {
	VALUE_TEXT,
	VALUE_FILE, /* as an argument, it may also be `-` */
	VALUE_JOB,
	VALUE_ACTIVE_JOB,
	VALUE_MEMBER,
	VALUE_WORKER,
	VALUE_GROUP,
	VALUE_SERVICE,
	VALUE_CALENDAR,
	VALUE_QUERY,
};

/* Option tables end with an entry whose name is NULL. */
struct command_option {
	const char *name;  /* "--output" */
	const char *alias; /* "-o", or NULL */
	const char *value; /* placeholder in the help; NULL for a flag without a value */
	const char *help;
	const char *const *choices; /* the valid values, NULL-terminated; NULL for any */
	/* Optional; see options_apply(). Prints any error and returns the exit code. */
	int (*set)(void *target, const char *value);
	size_t max_len; /* of the value; 0 for no limit */
	/* If not 0, the option collects up to this many values. Otherwise the last one wins. */
	uint32_t max_count;
	enum value_kind kind;
	bool required;
	bool global; /* recognized anywhere before `--`, even ahead of the subcommand */
	bool hidden; /* accepted, but not documented */
};

/* A positional argument. */
struct command_argument {
	const char *name;
	const char *help;
	size_t max_len;     /* 0 for no limit */
	uint32_t max_count; /* if not 0, the last argument may repeat up to this many times */
	enum value_kind kind;
	bool optional;
	bool verbatim;        /* takes the next word even if it starts with `-` */
	bool skips_bad_names; /* of jobs: the command runs with the other words, and then fails */
};

/* How a command uses the node configuration. */
enum settings_mode {
	SETTINGS_CLIENT,   /* only to find the socket; `--name` is then a job's, not the node's */
	SETTINGS_NODE,     /* every setting is accepted as a flag */
	SETTINGS_SETUP,    /* the same, and the --config file need not exist yet */
	SETTINGS_AGENT,    /* like SETTINGS_NODE, but the system's file is not read */
	SETTINGS_DEV,      /* like SETTINGS_SETUP, but the system's file is not read */
	SETTINGS_DIAGNOSE, /* like SETTINGS_NODE, but the command runs even if loading fails */
	SETTINGS_NONE,     /* not loaded; the command gets its arguments unparsed */
};

/* How a command relates to remote clusters (cli/client/target.h). */
enum command_scope {
	SCOPE_DEFAULT, /* works remotely if it is SETTINGS_CLIENT */
	SCOPE_LOCAL,   /* refused while a remote cluster is selected in any way */
	SCOPE_LOGIN,   /* manages saved logins, and never uses a local node */
};

struct command_context; /* cli/cmd/common.h */

/* The fixed-size arrays end with a zero entry. */
struct command {
	const char *name;
	const char *alias;       /* of top-level commands only; a subcommand uses `same_as` */
	const char *summary;     /* one line that starts with a verb, without a period */
	const char *description; /* sentences; '\n' separates paragraphs */
	struct command_argument arguments[COMMAND_ARGUMENTS_MAX + 1];
	const struct command_option *options[COMMAND_OPTION_TABLES_MAX + 1];
	const char *examples[COMMAND_EXAMPLES_MAX + 1]; /* shell command lines */

	/* Returns the exit code. NULL if a subcommand is required. */
	int (*run)(struct command_context *ctx);
	/* Optional. Returns the word to parse in place of argv[i], for an option with two meanings. */
	char *(*respell)(char *const *argv, int i);
	int action; /* tells apart subcommands that share `run` */
	enum command_scope scope;
	bool takes_job_command; /* the words after `--` are a job's command, not arguments */

	/* Top-level commands only. */
	bool hidden;
	bool lists_settings; /* the help includes every setting */
	enum settings_mode settings;
	const char *role;                  /* if not NULL, overrides the `role` setting */
	const struct command *subcommands; /* ends with a NULL name */

	/* Subcommands only: makes this one another name for a top-level command. */
	const struct command *same_as;
};

/* A heading of `witan help`. An array of topics ends with a NULL title. */
struct command_topic {
	const char *title;
	const struct command *const *commands; /* NULL-terminated */
};

struct command_text {
	char s[128];
};

/* These return NULL if there is no such command. */
const struct command *command_find(const struct command_topic *topics, const char *name);
const struct command *command_find_subcommand(const struct command *parent, const char *name);

/* The index-th option across all of the command's tables, or NULL after the last. */
const struct command_option *command_option_at(const struct command *command, size_t index);

/* `job show`. For a top-level command, `root` and `command` are the same. */
struct command_text command_path(const struct command *root, const struct command *command);
/* `table, wide or json` */
struct command_text command_choices(const struct command_option *option);
