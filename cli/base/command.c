/* Lookups in command tables. */
#include "cli/base/command.h"

#include <stdio.h>
#include <string.h>

#include "core/base/text.h"

const struct command *command_find(const struct command_topic *topics, const char *name)
{
	for (const struct command_topic *topic = topics; topic->title; topic++)
		for (size_t i = 0; topic->commands[i]; i++) {
			const struct command *command = topic->commands[i];

			if (!strcmp(command->name, name) ||
			    (command->alias && !strcmp(command->alias, name)))
				return command;
		}
	return NULL;
}

const struct command *command_find_subcommand(const struct command *parent, const char *name)
{
	for (const struct command *sub = parent->subcommands; sub && sub->name; sub++)
		if (!strcmp(sub->name, name))
			return sub;
	return NULL;
}

const struct command_option *command_option_at(const struct command *command, size_t index)
{
	for (size_t i = 0; command->options[i]; i++)
		for (const struct command_option *option = command->options[i]; option->name;
		     option++)
			if (index-- == 0)
				return option;
	return NULL;
}

struct command_text command_path(const struct command *root, const struct command *command)
{
	struct command_text text;

	if (root == command)
		snprintf(text.s, sizeof(text.s), "%s", root->name);
	else
		snprintf(text.s, sizeof(text.s), "%s %s", root->name, command->name);
	return text;
}

struct command_text command_choices(const struct command_option *option)
{
	struct command_text text = {""};

	for (size_t i = 0; option->choices[i]; i++) {
		const char *separator = option->choices[i + 1] ? ", " : " or ";

		text_append_item(text.s, sizeof(text.s), separator, option->choices[i]);
	}
	return text;
}
