/* Builds a member filter from the command line. */
#include "cli/cmd/member_options.h"

#include "cli/base/fail.h"
#include "sched/shared/job/spec/certified_label.h"

#define CHOICES_MAX 16u

const struct command_option member_filter_options[] = {
	{.name = "--on",
	 .value = "LABEL=VALUE",
	 .help = "Select only members with this label",
	 .max_count = ARGV_MAX},
	{.name = "--state",
	 .value = "STATE",
	 .help = "Select members in these states, separated by commas",
	 .choices = member_filter_states,
	 .max_count = CHOICES_MAX},
	{.name = "--role",
	 .value = "ROLE",
	 .help = "Select members with these roles, separated by commas",
	 .choices = member_filter_roles,
	 .max_count = CHOICES_MAX},
	{0},
};

static uint8_t read_bits(const struct command_line *line, const char *option)
{
	uint8_t bits = 0;

	for (uint32_t i = 0; i < line->option_count; i++)
		if (strcmp(line->options[i].option->name, option) == 0)
			bits |= (uint8_t)option_choice_bits(&line->options[i]);
	return bits;
}

int member_options_parse(const struct command_line *line, struct member_filter *out)
{
	out->states = read_bits(line, "--state");
	out->roles = read_bits(line, "--role");
	out->selector_count = option_values(line, "--on", out->selectors);
	for (uint32_t i = 0; i < out->selector_count; i++) {
		if (is_certified_constraint(bytes_str(out->selectors[i])))
			return fail(EXIT_USAGE,
				    "--on: certified labels apply only to jobs and groups");
		if (!option_is_pair(out->selectors[i]))
			return fail(EXIT_USAGE, "--on takes LABEL=VALUE, not `%s`",
				    out->selectors[i]);
	}
	return EXIT_OK;
}
