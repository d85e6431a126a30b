/* Formats command tables as data for bash completion. */
#include "cli/format/completion.h"

#include "cli/base/options.h"
#include "core/config/config.h"

/* The script expands these at completion time. */
static const char *const kind_names[] = {
	[VALUE_TEXT] = "@text",         [VALUE_FILE] = "@file",
	[VALUE_JOB] = "@job",           [VALUE_ACTIVE_JOB] = "@active-job",
	[VALUE_MEMBER] = "@member",     [VALUE_WORKER] = "@worker",
	[VALUE_GROUP] = "@group",       [VALUE_SERVICE] = "@service",
	[VALUE_CALENDAR] = "@calendar", [VALUE_QUERY] = "@query",
};

static void print_spelling(const struct command_option *option, const char *spelling, FILE *out)
{
	fprintf(out, "\t\toptions[%s]='", spelling);
	for (size_t i = 0; option->choices && option->choices[i]; i++)
		fprintf(out, "%s%s", i ? " " : "", option->choices[i]);
	if (option->value && !option->choices)
		fputs(kind_names[option->kind], out);
	fputs("'\n", out);
}

static void print_option(const struct command_option *option, FILE *out)
{
	if (option->hidden)
		return;
	print_spelling(option, option->name, out);
	if (option->alias)
		print_spelling(option, option->alias, out);
}

static void print_settings(FILE *out)
{
	for (enum setting_id id = 0; id < SETTING_COUNT; id++) {
		const struct setting *setting = config_setting(id);
		char name[64];
		const struct command_option option = {.name = name,
						      .value = setting->type == TYPE_FLAG ? NULL
											  : "VALUE",
						      .choices = setting->choices};

		if (setting->flags & IGNORED)
			continue;
		snprintf(name, sizeof(name), "--%s", setting->name);
		print_option(&option, out);
	}
}

static void print_command(const struct command *root, const struct command *command, FILE *out)
{
	const struct command_option *option;

	fprintf(out, "\t'%s')\n", command_path(root, command).s);
	if (command->same_as)
		fprintf(out, "\t\t_witan_describe %s\n", command->same_as->name);
	if (command == root && root->settings != SETTINGS_NONE)
		fprintf(out, "\t\t_witan_describe %s\n",
			root->settings == SETTINGS_CLIENT ? "@connection" : "@settings");
	if (command->subcommands) {
		fputs("\t\tsubcommands='", out);
		for (size_t i = 0; command->subcommands[i].name; i++)
			fprintf(out, "%s%s", i ? " " : "", command->subcommands[i].name);
		fputs("'\n", out);
	}
	for (const struct command_argument *argument = command->arguments; argument->name;
	     argument++)
		fprintf(out, argument->max_count ? "\t\trepeated=%s\n" : "\t\targuments+=(%s)\n",
			kind_names[argument->kind]);
	for (size_t i = 0; (option = command_option_at(command, i)); i++)
		print_option(option, out);
	fputs("\t\t;;\n", out);
	if (command->alias)
		fprintf(out, "\t'%s') path=%s && _witan_describe %s ;;\n", command->alias,
			command->name, command->name);
}

static void print_command_names(const struct command_topic *topics, FILE *out)
{
	for (const struct command_topic *topic = topics; topic->title; topic++) {
		fputs("\t\tsubcommands+='", out);
		for (size_t i = 0; topic->commands[i]; i++)
			if (!topic->commands[i]->hidden)
				fprintf(out, " %s", topic->commands[i]->name);
		fputs("'\n", out);
	}
}

void completion_print(const struct command_topic *topics, FILE *out)
{
	fputs("_witan_describe() {\n\tcase $1 in\n\t'')\n", out);
	print_command_names(topics, out);
	fputs("\t\t;;\n\t@connection)\n", out);
	for (const struct command_option *option = connection_options; option->name; option++)
		print_option(option, out);
	fputs("\t\t;;\n\t@settings)\n", out);
	print_settings(out);
	fputs("\t\t_witan_describe @connection\n\t\t;;\n", out);
	for (const struct command_topic *topic = topics; topic->title; topic++)
		for (size_t i = 0; topic->commands[i]; i++) {
			const struct command *root = topic->commands[i];

			print_command(root, root, out);
			for (const struct command *sub = root->subcommands; sub && sub->name; sub++)
				print_command(root, sub, out);
		}
	fputs("\tesac\n}\n", out);
}
