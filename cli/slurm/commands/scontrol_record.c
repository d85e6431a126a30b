/* A record is some lines of KEY=VALUE, or one with --oneliner. */
#include "cli/slurm/commands/scontrol_record.h"

#include <stdio.h>

#include "core/base/text.h"

const char *scontrol_line_separator(bool one_line)
{
	return one_line ? " " : "\n   ";
}

void scontrol_print_record(const struct words *lines, bool one_line)
{
	for (uint32_t i = 0; i < lines->count; i++) {
		char *line = slurm_printf("%s", lines->items[i]);

		text_sanitize(line, false);
		printf("%s%s", i ? scontrol_line_separator(one_line) : "", line);
	}
	fputs(one_line ? "\n" : "\n\n", stdout);
}
