/* `witan director`: status and transfer of the director role, and recovery from quorum loss. */
#include <inttypes.h>
#include <stdio.h>

#include "cli/client/arguments.h"
#include "cli/cmd/commands.h"
#include "cli/cmd/common.h"
#include "cli/cmd/listing.h"
#include "cli/cmd/recovery.h"
#include "core/base/bytes_ops.h"
#include "core/proto/node_columns.h"
#include "sched/shared/api/role.h"

#define SWITCH_OVER_TIMEOUT_MS 50000 /* longer than a node waits for a forwarded request */
#define DETAILS_TIMEOUT_MS     2000

/* Any scheduler can respond, but only the director knows the replication lag. So query the
 * director as well, and fall back to the first response. */
static int run_director(struct command_context *ctx)
{
	AUTO_BUFFER first = BUFFER_INIT(FRAME_MAX);
	struct bytes body;
	int code = client_call_or_fail(ctx->client, RPC_DIRECTOR_STATUS, RPC_NO_ARGUMENTS, &body);

	if (code != EXIT_OK)
		return code;
	buffer_must_append(&first, body);
	const struct id director = row_id(body, 0, director_columns[DIRECTOR_ID].name);
	if (id_is_none(director) ||
	    client_call(ctx->client, RPC_DIRECTOR_STATUS, director, RPC_NO_ARGUMENTS,
			DETAILS_TIMEOUT_MS, &body) != EXIT_OK)
		body = buffer_bytes(&first);
	return command_print_listing(
		ctx, (struct printed_listing){RPC_DIRECTOR_STATUS, body,
					      .header_columns = DIRECTOR_SHARED_COLUMNS});
}

static int run_switch_over(struct command_context *ctx)
{
	struct switchover_request request = {.wait = option_is_set(ctx->line, "--wait"),
					     .force = option_is_set(ctx->line, "--force")};
	struct role_change change;
	struct bytes body;
	int code;

	if (request.wait && request.force)
		return fail(EXIT_USAGE, "--wait and --force cannot be combined");
	option_copy(ctx->line, "--to", request.to, sizeof(request.to));
	const struct bytes arguments = ARGUMENTS(switchover_request_encode, &request);
	/* With --wait, a timeout means that the director is still waiting for jobs. */
	do
		code = client_call(ctx->client, RPC_SWITCH_OVER, id_none, arguments,
				   SWITCH_OVER_TIMEOUT_MS, &body);
	while (code == EXIT_TIMEOUT && request.wait);
	if (code != EXIT_OK)
		return fail(code, "%s", ctx->client->error);
	if (switchover_response_decode(body, &change) != OK)
		return fail_bad_response();
	printf("role moved %s -> %s in %" PRIu64 " ms\n", change.from, change.to, change.took_ms);
	return EXIT_OK;
}

static int run_confirm_loss(struct command_context *ctx)
{
	return recovery_confirm(ctx, RPC_CONFIRM_LOSS, option_is_set(ctx->line, "--force"));
}

static const struct command_option switch_over_options[] = {
	{.name = "--to",
	 .value = "NODE",
	 .help = "The new director, by name or id prefix (default: an up-to-date standby)",
	 .kind = VALUE_MEMBER,
	 .max_len = NAME_MAX_LEN},
	{.name = "--wait", .help = "First wait for the jobs on the director's own worker to end"},
	{.name = "--force", .help = "Switch even while such jobs are running; they continue"},
	{0},
};

static const struct command_option confirm_loss_options[] = {
	{.name = "--force", .help = "Continue even if that drops jobs which a running node has"},
	{0},
};

static const struct command subcommands[] = {
	{
		.name = "switch-over",
		.summary = "Transfer the director role to a standby",
		.description = "The old director becomes a standby. Refused, with the reason, if "
			       "no standby is up to date, or if jobs are running on the director's "
			       "own worker and neither --wait nor --force is given.",
		.options = {switch_over_options},
		.examples = {"witan director switch-over --wait"},
		.run = run_switch_over,
	},
	{
		.name = "confirm-loss",
		.summary = "Recover after permanently losing a majority of the voters",
		.description = "Run this on a surviving scheduler and name every voter that does "
			       "not respond. It shows what may be lost, asks for confirmation, and "
			       "continues without those voters. If they are in fact running in "
			       "another partition, the jobs that they accept there are dropped.",
		.arguments = {{.name = "NODE",
			       .help = "A lost voter; see `witan director`",
			       .kind = VALUE_MEMBER,
			       .max_len = NAME_MAX_LEN,
			       .max_count = STORE_REPLICAS_MAX}},
		.options = {confirm_loss_options, yes_options},
		.examples = {"witan director confirm-loss s2 w1"},
		.run = run_confirm_loss,
	},
	{0},
};

const struct command director_command = {
	.name = "director",
	.summary = "Show the director and voters, or transfer the role",
	.description = "The director is the active scheduler. Without a subcommand, shows which "
		       "node it is and since when, the voters and their replication state, and how "
		       "many failures the cluster tolerates.",
	.options = {output_options},
	.examples = {"witan director"},
	.subcommands = subcommands,
	.run = run_director,
};
