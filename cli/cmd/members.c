/* `witan members`: the local node's gossip membership. */
#include "cli/client/arguments.h"
#include "cli/cmd/commands.h"
#include "cli/cmd/listing.h"
#include "cli/cmd/member_options.h"
#include "core/proto/node_rpc.h"

static const char *const view_names[] = {"all", "schedulers", NULL};
static const enum view views[] = {VIEW_ALL, VIEW_SCHEDULERS};

static int run_members(struct command_context *ctx)
{
	const struct members_request request = {.view = views[option_choice(ctx->line, "--view")]};
	const bool to_log = option_is_set(ctx->line, "--log");
	struct member_filter filter;
	struct bytes body;
	int code = member_options_parse(ctx->line, &filter);

	if (code != EXIT_OK)
		return code;
	if (to_log && (filter.selector_count || filter.states || filter.roles))
		return fail(EXIT_USAGE, "--log writes all members, and takes no filter");
	if (to_log && option_is_set(ctx->line, "--watch"))
		return fail(EXIT_USAGE, "--log and --watch cannot be combined");
	const struct bytes arguments = ARGUMENTS(members_request_encode, &request);
	struct pages pages = {
		.method = RPC_MEMBERS, .arguments = arguments, .member_filter = &filter};
	return to_log ? client_call_or_fail(ctx->client, RPC_MEMBERS_LOG, arguments, &body)
		      : command_show_pages(ctx, &pages, 0);
}

static const struct command_option options[] = {
	{.name = "--view",
	 .value = "VIEW",
	 .help = "Gossip view to list (default: all)",
	 .choices = view_names},
	{.name = "--log",
	 .help = "Write the member lists to the node's log instead of printing them"},
	{0},
};

const struct command members_command = {
	.name = "members",
	.summary = "List the cluster members that the local node knows",
	.description = "Membership comes from gossip, so this works without a director.",
	.options = {member_filter_options, options, watch_options, output_options},
	.examples = {"witan members", "witan members --on tier=web --state alive",
		     "witan members --view schedulers -o json"},
	.run = run_members,
};
