/* Two-phase confirmation of recovery operations. */
#include "cli/cmd/recovery.h"

#include <stdio.h>
#include <string.h>

#include "cli/client/arguments.h"
#include "core/base/must.h"
#include "core/proto/node_rpc.h"

#define RECOVERY_TIMEOUT_MS 20000

/* Print the node's description, and store its digest in `request` for the next round. */
static int run_round(struct client *c, enum rpc_method method, struct recovery_request *request)
{
	struct recovery_response response;
	const struct bytes arguments = ARGUMENTS(recovery_request_encode, request);
	struct bytes body;

	int code = client_call(c, method, id_none, arguments, RECOVERY_TIMEOUT_MS, &body);
	if (code != EXIT_OK)
		return fail(code, "%s", c->error);
	if (recovery_response_decode(body, &response) != OK)
		return fail_bad_response();
	request->digest = response.digest;
	printf("%.*s\n", BYTES_ARG(response.text));
	fflush(stdout);
	return EXIT_OK;
}

/* Stricter than prompt_confirm(), because these operations can lose data. */
static bool read_yes(void)
{
	char line[16] = "";

	fputs("\nContinue? yes/no: ", stderr);
	return fgets(line, sizeof(line), stdin) && !strcmp(line, "yes\n");
}

int recovery_confirm(struct command_context *ctx, enum rpc_method method, bool force)
{
	struct recovery_request request = {.name_count = ctx->line->argument_count, .force = force};

	must(request.name_count <= STORE_REPLICAS_MAX);
	for (uint32_t i = 0; i < request.name_count; i++)
		snprintf(request.names[i], sizeof(request.names[i]), "%s", ctx->line->arguments[i]);
	int code = run_round(ctx->client, method, &request);
	if (code != EXIT_OK)
		return code;
	if (!option_is_set(ctx->line, "--yes") && !read_yes())
		return fail(EXIT_ERROR, "nothing was done");
	request.execute = true;
	return run_round(ctx->client, method, &request);
}
