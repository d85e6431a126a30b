/* Words the groups of a plan. */
#include "cli/job/sweep/resume_report.h"

#include <stdio.h>
#include <string.h>
#include <strings.h>
#include <unistd.h>

#include "cli/base/fail.h"
#include "cli/base/prompt.h"
#include "core/base/text.h"

#define QUESTIONS_MAX 3u

const char *const earlier_rows_choices[] = {"keep", "repeat", NULL};

static const char *const run_reasons[RUN_REASON_COUNT] = {
	[RUN_NEW] = "with new or corrected values",
	[RUN_OTHER_INPUT] = "whose input has changed",
	[RUN_OTHER_VERSION] = "from an earlier version",
	[RUN_UNFINISHED] = "that failed or did not finish",
	[RUN_INCOMPLETE] = "whose result is incomplete or was deleted",
};

static const char *const differences[ORIGIN_MATCH_COUNT] = {
	[ORIGIN_OTHER_COMMAND] = "came from another command",
	[ORIGIN_OTHER_SHARED] = "came from shared files that have changed since",
	[ORIGIN_OTHER_SECRETS] = "came from other secrets, or from another user or machine",
	[ORIGIN_LOST_INPUT] = "came from an input that can no longer be read",
	[ORIGIN_OTHER_NAMED] = "named a file that has changed since",
	[ORIGIN_UNKNOWN] = "came from a command and files that were not recorded",
};

struct name_list {
	char s[ROW_GROUP_NAMES_MAX * (ELEMENT_NAME_MAX + sizeof(", ")) + sizeof(" and more")];
};

static struct name_list list_names(const struct row_group *rows)
{
	struct name_list list = {""};

	for (uint32_t i = 0; i < rows->count && i < ROW_GROUP_NAMES_MAX; i++)
		text_append(list.s, sizeof(list.s), "%s%s", i > 0 ? ", " : "", rows->names[i]);
	if (rows->count > ROW_GROUP_NAMES_MAX)
		text_append(list.s, sizeof(list.s), " and more");
	text_sanitize(list.s, false);
	return list;
}

static const char *plural(uint32_t count)
{
	return count == 1 ? "" : "s";
}

static bool parse_choice(const char *word, enum earlier_rows *out)
{
	const size_t len = strlen(word);

	if (len > 0 && strncasecmp(word, "keep", len) == 0)
		*out = EARLIER_ROWS_KEEP;
	else if (len > 0 && strncasecmp(word, "repeat", len) == 0)
		*out = EARLIER_ROWS_REPEAT;
	else
		return false;
	return true;
}

int resume_read_choice(const struct command_line *line, enum earlier_rows *out)
{
	const char *word = option_value(line, "--earlier-rows");

	*out = EARLIER_ROWS_UNDECIDED;
	if (word && !option_is_set(line, "--resume"))
		return fail(EXIT_USAGE, "--earlier-rows requires --resume");
	if (word)
		(void)parse_choice(word, out);
	return EXIT_OK;
}

int resume_ask(const struct sweep_plan *plan, const char *directory, enum earlier_rows *out)
{
	char reply[64];

	for (enum origin_match i = ORIGIN_OTHER_COMMAND; i < ORIGIN_MATCH_COUNT; i++) {
		const struct row_group *rows = &plan->kept[i];

		if (rows->count > 0)
			print_notice("%u row%s in %s %s: %s", rows->count, plural(rows->count),
				     directory, differences[i], list_names(rows).s);
	}
	if (!isatty(STDIN_FILENO) || !isatty(STDERR_FILENO))
		return fail(EXIT_USAGE,
			    "nothing was submitted; add `--earlier-rows repeat` to run those rows "
			    "again, or `--earlier-rows keep` to keep their results");
	for (uint32_t i = 0; i < QUESTIONS_MAX; i++) {
		const int code =
			prompt_line("Keep their results, or repeat those rows? (keep/repeat)",
				    reply, sizeof(reply));

		if (code != EXIT_OK || parse_choice(reply, out))
			return code;
	}
	return fail(EXIT_USAGE, "nothing was submitted; answer `keep` or `repeat`");
}

static void report_assumed(const struct sweep_plan *plan)
{
	const struct row_group *assumed = &plan->kept[ORIGIN_ASSUMED];

	if (assumed->count > 0)
		print_notice(
			"an earlier witan did not record all that %u row%s came from, so changes "
			"count "
			"from now on; `--earlier-rows repeat` runs them again: %s",
			assumed->count, plural(assumed->count), list_names(assumed).s);
}

void resume_report(const struct sweep_plan *plan, const struct results_directory *d, bool is_first)
{
	print_notice("keeping %u row%s in %s, and running %u", plan->kept_count,
		     plural(plan->kept_count), d->label, plan->run_count);
	for (enum run_reason i = 0; i < RUN_REASON_COUNT && !is_first; i++) {
		const struct row_group *rows = &plan->running[i];

		if (rows->count > 0)
			print_notice("running %u row%s %s: %s", rows->count, plural(rows->count),
				     run_reasons[i], list_names(rows).s);
	}
	if (plan->removed.count > 0)
		print_notice(
			"moving the result%s of %u corrected or deleted row%s to %s/.replaced: %s",
			plural(plan->removed.count), plan->removed.count,
			plural(plan->removed.count), d->path, list_names(&plan->removed).s);
	report_assumed(plan);
}
