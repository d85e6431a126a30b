/* The text of `witan help`, generated from the command tables. */
#pragma once

#include <stdio.h>

#include "cli/base/command.h"

/* List all commands by topic. */
void help_print_overview(const struct command_topic *topics, FILE *out);
/* Describe one command. For a top-level command, `root` and `command` are the same. */
void help_print_command(const struct command *root, const struct command *command, FILE *out);

/* Fragments that the man page shares. */

struct help_text {
	char s[512];
};

/* `witan job skip ID [STEP]` */
struct help_text help_synopsis(const struct command *root, const struct command *command);
/* `-o, --output FORMAT` */
struct help_text help_option_label(const struct command_option *option);
/* The option's help, followed by its choices and whether it can be repeated. */
struct help_text help_option_text(const struct command_option *option);
/* A sentence on settings as flags, or NULL if the command does not accept them. */
const char *help_settings_note(const struct command *root);
