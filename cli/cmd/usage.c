/* `witan usage`: totals by owner, worker and day. */
#include "sched/shared/api/usage.h"

#include <stdio.h>
#include <time.h>

#include "cli/client/arguments.h"
#include "cli/cmd/commands.h"
#include "cli/cmd/common.h"
#include "cli/cmd/listing.h"
#include "cli/job/submit/parse_time.h"
#include "core/base/text.h"
#include "sched/shared/job/arrays/array.h"

#define DAY_US UINT64_C(86400000000)

/* Leaves `out_us` unchanged if the option is not given. */
static int parse_day(const struct command_line *line, const char *option, uint64_t *out_us)
{
	const char *value = option_value(line, option);
	const uint64_t now_us = (uint64_t)time(NULL) * 1000000;
	char midnight[64];
	uint64_t age_us;

	if (!value || parse_day_name(value, now_us, DAY_UTC, out_us))
		return EXIT_OK;
	snprintf(midnight, sizeof(midnight), "%sT00:00:00Z", value);
	if (text_to_duration(value, &age_us) == OK)
		*out_us = age_us < now_us ? (now_us - age_us) / DAY_US * DAY_US : 0;
	else if (parse_start_time(midnight, now_us, out_us) != OK)
		return fail(EXIT_USAGE, "%s: `%s` is not a day like 2026-12-24, or an age like 7d",
			    option, value);
	if (*out_us == 0)
		*out_us = 1; /* 0 would mean no bound */
	return EXIT_OK;
}

static int parse_grouping(const struct command_line *line, uint32_t *by)
{
	if (!option_is_set(line, "--by") && !option_is_set(line, "--array"))
		*by = USAGE_BY_OWNER;
	for (uint32_t i = 0; i < line->option_count; i++) {
		const struct option_use *use = &line->options[i];

		if (strcmp(use->option->name, "--by") == 0 && !usage_grouping_parse(use->value, by))
			return fail(EXIT_USAGE, "--by: `%s` is not " USAGE_BY_RULE, use->value);
	}
	return EXIT_OK;
}

static int run_usage(struct command_context *ctx)
{
	struct usage_request request = {0};
	struct pages pages = {.method = RPC_USAGE};
	struct listing_query *query = &pages.query;
	int code = command_parse_query(ctx, &pages);

	if (code == EXIT_OK)
		code = parse_grouping(ctx->line, &request.by);
	if (code == EXIT_OK)
		code = parse_day(ctx->line, "--since", &query->since_us);
	if (code == EXIT_OK)
		code = parse_day(ctx->line, "--until", &query->until_us);
	if (code != EXIT_OK)
		return code;
	if (query->until_us && query->until_us <= query->since_us)
		return fail(EXIT_USAGE,
			    "the period is empty: --until is the first day to leave out");
	option_copy(ctx->line, "--owner", request.owner, sizeof(request.owner));
	option_copy(ctx->line, "--worker", query->worker, sizeof(query->worker));
	option_copy(ctx->line, "--array", query->array, sizeof(query->array));
	pages.arguments = ARGUMENTS(usage_request_encode, &request);
	return command_show_pages(ctx, &pages, 0);
}

static const struct command_option options[] = {
	{.name = "--by",
	 .value = "GROUPS",
	 .help = "One row for each day, owner or worker, or a combination such as owner,day; total "
		 "for a single row (default: owner)",
	 .max_count = 3},
	{.name = "--since",
	 .value = "DAY",
	 .help = "Count from this day on, in UTC: 2026-12-01, today, yesterday, or 7d (ago)"},
	{.name = "--until", .value = "DAY", .help = "Count only the days before this one"},
	{.name = "--owner",
	 .value = "OWNER",
	 .help = "Count only the jobs of this user, token, account or uid",
	 .max_len = OWNER_KEY_MAX},
	{.name = "--worker",
	 .value = "NAME",
	 .help = "Count only the attempts on this worker",
	 .max_len = NAME_MAX_LEN,
	 .kind = VALUE_WORKER},
	{.name = "--array",
	 .value = "ID",
	 .help = "Show the total of this array's elements",
	 .max_len = NAME_MAX_LEN,
	 .kind = VALUE_JOB},
	{0},
};

const struct command usage_command = {
	.name = "usage",
	.summary = "Show the jobs, waiting time and resource hours of each owner, worker or day",
	.description = "An attempt is counted when it ends, and the totals remain after its job is "
		       "deleted. H stands for hours. Used memory is each attempt's peak for its "
		       "whole duration. The use of GPUs is not measured.",
	.options = {options, limit_options, output_options},
	.examples = {"witan usage", "witan usage --by worker --since 7d",
		     "witan usage --by owner,day --since 2026-12-01 --until 2027-01-01 -o csv"},
	.run = run_usage,
};
