/* Formats command tables as roff. */
#include "cli/format/man_page.h"

#include <ctype.h>

#include "cli/base/options.h"
#include "cli/format/help.h"

/* Escape text so that it can be copied from the page into a shell. `Quoted` text becomes bold. */
static void print_escaped(const char *text, FILE *out)
{
	bool bold = false;

	for (const char *c = text; *c; c++) {
		if (*c == '.' && (c == text || c[-1] == '\n'))
			fputs("\\&", out);
		if (*c == '`') {
			bold = !bold;
			fputs(bold ? "\\fB" : "\\fR", out);
		} else if (*c == '\n') {
			fputs("\n.PP\n", out);
		} else if (*c == '-') {
			fputs("\\-", out);
		} else if (*c == '\\') {
			fputs("\\e", out);
		} else if (*c == '\'') {
			fputs("\\(aq", out);
		} else {
			putc(*c, out);
		}
	}
}

static void print_line(const char *prefix, const char *text, const char *suffix, FILE *out)
{
	fputs(prefix, out);
	print_escaped(text, out);
	fprintf(out, "%s\n", suffix);
}

static void print_option(const struct command_option *option, FILE *out)
{
	if (option->hidden)
		return;
	print_line(".TP\n.B ", help_option_label(option).s, "", out);
	print_line("", help_option_text(option).s, ".", out);
}

/* Whether `command` also has this option table, and it has three or more entries. */
static bool shares_long_table(const struct command *command, const struct command_option *table)
{
	for (size_t i = 0; command && command->options[i]; i++)
		if (command->options[i] == table)
			return table[1].name && table[2].name;
	return false;
}

/* `first` is the first command of the topic, or NULL if that is being printed. */
static void print_options(const struct command *command, const struct command *first, FILE *out)
{
	bool refers_to_first = false;

	for (size_t i = 0; command->options[i]; i++) {
		if (shares_long_table(first, command->options[i])) {
			refers_to_first = true;
			continue;
		}
		for (const struct command_option *option = command->options[i]; option->name;
		     option++)
			print_option(option, out);
	}
	if (refers_to_first)
		print_line(".PP\nAlso takes the options of \\fBwitan ", first->name, "\\fR.", out);
}

static void print_command(const struct command *root, const struct command *command,
			  const struct command *first, FILE *out)
{
	print_line(".SS ", help_synopsis(root, command).s, "", out);
	print_line("", command->summary, ".", out);
	if (command->alias)
		print_line("Alias: \\fBwitan ", command->alias, "\\fR.", out);
	if (command->description)
		print_line(".PP\n", command->description, "", out);
	for (size_t i = 0; command->arguments[i].name; i++) {
		print_line(".TP\n.I ", command->arguments[i].name, "", out);
		print_line("", command->arguments[i].help, ".", out);
	}
	print_options(command, first, out);
	if (command == root && help_settings_note(root))
		print_line(".PP\n", help_settings_note(root), "", out);
	if (!command->examples[0])
		return;
	fputs(".PP\n.EX\n", out);
	for (size_t i = 0; command->examples[i]; i++)
		print_line("$ ", command->examples[i], "", out);
	fputs(".EE\n", out);
}

static void print_topic(const struct command_topic *topic, FILE *out)
{
	fputs(".SH ", out);
	for (const char *c = topic->title; *c; c++)
		putc(toupper((unsigned char)*c), out);
	putc('\n', out);
	for (size_t i = 0; topic->commands[i]; i++) {
		const struct command *root = topic->commands[i];

		if (root->hidden)
			continue;
		print_command(root, root, i > 0 ? topic->commands[0] : NULL, out);
		for (const struct command *sub = root->subcommands; sub && sub->name; sub++)
			print_command(root, sub, NULL, out);
	}
}

void man_page_print(const struct command_topic *topics, FILE *out)
{
	fputs(".SH CONNECTION OPTIONS\nEvery command that talks to a node accepts these.\n", out);
	for (const struct command_option *option = connection_options; option->name; option++)
		print_option(option, out);
	for (const struct command_topic *topic = topics; topic->title; topic++)
		print_topic(topic, out);
}
