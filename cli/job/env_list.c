/* Collects the --env options. */
#include "cli/job/env_list.h"

#include <string.h>
#include <unistd.h>

#include "cli/base/fail.h"
#include "sched/job/variables.h"

struct env_list {
	const char *entries[ARGV_MAX];
	uint32_t count;
};

/* This process's NAME=VALUE entry, or NULL. */
static const char *find_inherited(const char *name)
{
	const size_t len = strlen(name);

	for (char **entry = environ; *entry; entry++)
		if (!strncmp(*entry, name, len) && (*entry)[len] == '=')
			return *entry;
	return NULL;
}

static int add_variable(struct env_list *list, const char *value)
{
	const size_t name_len = strcspn(value, "=");
	const char *entry = value[name_len] ? value : find_inherited(value);

	if (name_len == 0)
		return fail(EXIT_USAGE, "--env takes NAME=VALUE or NAME, not `%s`", value);
	if (!entry)
		return fail(EXIT_USAGE,
			    "--env: `%s` is not in the environment; export it, or give NAME=VALUE",
			    value);
	for (uint32_t i = 0; i < list->count; i++)
		if (strncmp(list->entries[i], entry, name_len + 1) == 0)
			list->entries[i] = list->entries[--list->count];
	if (list->count == ARGV_MAX)
		return fail(EXIT_USAGE, "--env can set at most %u variables", ARGV_MAX);
	list->entries[list->count++] = entry;
	return EXIT_OK;
}

int env_list_encode(const struct command_line *line, struct buffer *out)
{
	struct env_list list = {.count = 0};
	int code = EXIT_OK;

	for (uint32_t i = 0; i < line->option_count && code == EXIT_OK; i++)
		if (!strcmp(line->options[i].option->name, "--env"))
			code = add_variable(&list, line->options[i].value);
	if (code == EXIT_OK && string_array_encode(list.entries, list.count, out) != OK)
		return fail(EXIT_USAGE, ERROR_JOB_TOO_LARGE);
	return code;
}

int env_list_check(const struct job_spec *spec)
{
	AUTO_BUFFER text = {0};
	const int code = job_variables_check(spec, &text) ? EXIT_OK : EXIT_USAGE;

	for (struct bytes rest = buffer_bytes(&text); rest.len > 0;) {
		const struct bytes line = bytes_split(rest, '\n', &rest);

		fail(code, "%s%.*s", code == EXIT_OK ? "warning: " : "", BYTES_ARG(line));
	}
	return code;
}
