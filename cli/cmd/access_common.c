/* Building and sending the requests of `witan user` and `witan token`. */
#include "cli/cmd/access_common.h"

#include "cli/client/arguments.h"

const struct command_option access_role_options[] = {
	{.name = "--role",
	 .value = "ROLE",
	 .help = "Role to grant",
	 .choices = (const char *const[]){"viewer", "operator", "admin", NULL},
	 .required = true},
	{0},
};

int access_prepare(const struct command_context *ctx, const char *role, struct access_request *out)
{
	const char *name = ctx->line->arguments[0];

	*out = (struct access_request){.role = role ? access_role_parse(role) : ACCESS_NONE};
	if (!principal_name_is_valid(name))
		return fail(EXIT_USAGE, "invalid name `%.80s`: " PRINCIPAL_NAME_RULE, name);
	if (role && out->role == ACCESS_NONE)
		return fail(EXIT_USAGE, "unknown role `%.80s`; use viewer, operator or admin",
			    role);
	memcpy(out->name, name, strlen(name) + 1);
	return EXIT_OK;
}

int access_call(struct command_context *ctx, enum rpc_method method,
		const struct access_request *request)
{
	return access_call_encoded(ctx, method, ARGUMENTS(access_request_encode, request));
}

int access_call_encoded(struct command_context *ctx, enum rpc_method method, struct bytes arguments)
{
	const int code =
		client_call(ctx->client, method, id_none, arguments, FORWARD_TIMEOUT_MS, NULL);

	return code == EXIT_OK ? code : fail(code, "%s", ctx->client->error);
}
