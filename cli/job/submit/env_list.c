/* Collects the --env options. */
#include "cli/job/submit/env_list.h"

#include <string.h>
#include <unistd.h>

#include "cli/base/fail.h"
#include "core/base/bytes_ops.h"
#include "sched/shared/job/spec/variables.h"

/* This process's NAME=VALUE entry, or NULL. */
static const char *find_inherited(const char *name)
{
	const size_t len = strlen(name);

	for (char **entry = environ; *entry; entry++)
		if (!strncmp(*entry, name, len) && (*entry)[len] == '=')
			return *entry;
	return NULL;
}

int env_list_add(struct job_builder *builder, const char *value)
{
	const size_t name_len = strcspn(value, "=");
	const char *entry = value[name_len] ? value : find_inherited(value);

	if (name_len == 0)
		return fail(EXIT_USAGE, "--env takes NAME=VALUE or NAME, not `%s`", value);
	if (!entry)
		return fail(EXIT_USAGE,
			    "--env: `%s` is not in the environment; export it, or give NAME=VALUE",
			    value);
	if (job_builder_add(builder, job_attribute_named("env"), entry).status != ITEM_ADDED)
		return fail(EXIT_USAGE, "--env can set at most %u variables", ARGV_MAX);
	return EXIT_OK;
}

void env_list_copied(const struct command_line *line, struct buffer *out)
{
	for (uint32_t i = 0; i < line->option_count; i++) {
		const struct option_use *use = &line->options[i];

		if (strcmp(use->option->name, "--env") != 0 || strchr(use->value, '='))
			continue;
		const char *entry = find_inherited(use->value);

		if (entry)
			buffer_must_append(out, bytes_of(entry, strlen(entry) + 1));
	}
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
