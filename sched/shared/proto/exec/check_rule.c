/* Counts the failures of a health check, and keeps its last line. */
#include "sched/shared/proto/exec/check_rule.h"

bool check_tally_add(struct check_tally *tally, bool has_passed, uint64_t began_ms)
{
	if (has_passed)
		*tally = (struct check_tally){.has_passed = true};
	else if (tally->has_passed || began_ms >= CHECK_STARTUP_MS)
		tally->failures++;
	return tally->failures >= CHECK_FAILURES_MAX;
}

static void add_byte(struct check_line *line, char byte)
{
	if (byte == '\n' || byte == '\r') {
		line->is_open = false;
		return;
	}
	const bool is_blank = byte == ' ' || byte == '\t' || byte == '\0';

	if (!line->is_open && is_blank)
		return;
	if (!line->is_open)
		line->len = 0;
	line->is_open = true;
	if (line->len < CHECK_LINE_MAX)
		line->text[line->len++] = is_blank ? ' ' : byte;
	line->text[line->len] = '\0';
}

void check_line_feed(struct check_line *line, struct bytes output)
{
	for (size_t i = 0; i < output.len; i++)
		add_byte(line, (char)output.data[i]);
}
