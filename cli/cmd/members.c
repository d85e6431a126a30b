/* `witan members`: the local node's gossip membership. */
#include "cli/base/clock.h"
#include "cli/client/member_count.h"
#include "cli/cmd/commands.h"
#include "cli/cmd/listing.h"
#include "cli/cmd/member_options.h"
#include "core/base/must.h"
#include "core/base/text.h"
#include "core/proto/node_rpc.h"
#include "core/proto/status_values.h"

static const char *const view_names[] = {"all", "schedulers", NULL};
static const enum view views[] = {VIEW_ALL, VIEW_SCHEDULERS};

static int wait_and_print(struct command_context *ctx, const struct pages *pages)
{
	const char *count_text = option_value(ctx->line, "--count");
	const char *timeout = option_value(ctx->line, "--timeout");
	uint32_t count = 1;
	uint64_t timeout_us = 0;
	struct bytes listing;

	if (count_text && (text_to_u32(count_text, &count) != OK || count == 0))
		return fail(EXIT_USAGE, "--count takes a number from 1, not `%s`", count_text);
	if (timeout && text_to_duration(timeout, &timeout_us) != OK)
		return fail(EXIT_USAGE, "--timeout takes a time like 30s, not `%s`", timeout);
	const int64_t deadline_ms =
		timeout ? monotonic_ms() + (int64_t)(timeout_us / 1000) : INT64_MAX;
	const int code =
		member_count_wait(ctx->client, ctx->config, pages, count, deadline_ms, &listing);

	return code == EXIT_OK ? render_listing(listing, ctx->format, false) : code;
}

static int check_combination(const struct command_line *line, const struct member_filter *filter)
{
	const bool to_log = option_is_set(line, "--log"), waits = option_is_set(line, "--wait");

	if (to_log + waits + option_is_set(line, "--watch") > 1)
		return fail(EXIT_USAGE, "--log, --wait and --watch cannot be combined");
	if (to_log && (filter->selector_count || filter->states || filter->roles))
		return fail(EXIT_USAGE, "--log writes all members, and takes no filter");
	if (!waits && (option_is_set(line, "--count") || option_is_set(line, "--timeout")))
		return fail(EXIT_USAGE, "--count and --timeout need --wait");
	return EXIT_OK;
}

static int show_members(struct command_context *ctx, struct bytes arguments)
{
	struct member_filter filter;
	struct pages pages = {
		.method = RPC_MEMBERS, .arguments = arguments, .member_filter = &filter};
	struct bytes body;
	int code = member_options_parse(ctx->line, &filter);

	if (code == EXIT_OK)
		code = check_combination(ctx->line, &filter);
	if (code != EXIT_OK)
		return code;
	if (option_is_set(ctx->line, "--log"))
		return client_call_or_fail(ctx->client, RPC_MEMBERS_LOG, arguments, &body);
	if (!option_is_set(ctx->line, "--wait"))
		return command_show_pages(ctx, &pages, 0);
	if (!filter.states)
		filter.states = member_filter_bit(member_filter_states, BYTES(MEMBER_TEXT_ALIVE));
	return wait_and_print(ctx, &pages);
}

/* The arguments have their own buffer, because other requests are sent while --wait needs them. */
static int run_members(struct command_context *ctx)
{
	const struct members_request request = {.view = views[option_choice(ctx->line, "--view")]};
	struct buffer arguments;

	buffer_init(&arguments, NODE_RPC_SMALL_MAX);
	enum err err = members_request_encode(&request, &arguments);
	must(err == OK);
	const int code = show_members(ctx, buffer_bytes(&arguments));
	buffer_fini(&arguments);
	return code;
}

static const struct command_option options[] = {
	{.name = "--view",
	 .value = "VIEW",
	 .help = "Gossip view to list (default: all)",
	 .choices = view_names},
	{.name = "--wait", .help = "First wait until the node runs, and knows enough members"},
	{.name = "--count", .value = "N", .help = "Wait for at least N members (default: 1)"},
	{.name = "--timeout",
	 .value = "DURATION",
	 .help = "Stop waiting after this time, and exit with 124 (default: no limit)"},
	{.name = "--log",
	 .help = "Write the member lists to the node's log instead of printing them"},
	{0},
};

const struct command members_command = {
	.name = "members",
	.summary = "List the cluster members that the local node knows",
	.description = "Membership comes from gossip, so this works without a director.\n"
		       "A member must match every --on, and any --state and --role. With --wait, "
		       "the default state is alive.",
	.options = {member_filter_options, options, watch_options, output_options},
	.examples = {"witan members", "witan members --on tier=web --state alive",
		     "witan members --role scheduler --wait --count 3 --timeout 2m",
		     "witan members --view schedulers -o json"},
	.run = run_members,
};
