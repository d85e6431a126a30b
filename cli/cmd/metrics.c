/* `witan metrics`: the local node's metrics. */
#include <stdio.h>

#include "cli/cmd/commands.h"
#include "cli/cmd/common.h"

static int run_metrics(struct command_context *ctx)
{
	struct bytes body;
	int code = client_call_or_fail(ctx->client, RPC_METRICS, RPC_NO_ARGUMENTS, &body);

	if (code == EXIT_OK)
		fwrite(body.data, 1, body.len, stdout);
	return code;
}

const struct command metrics_command = {
	.name = "metrics",
	.summary = "Print the local node's metrics in Prometheus format",
	.examples = {"witan metrics"},
	.run = run_metrics,
};
