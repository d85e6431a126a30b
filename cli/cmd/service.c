/* `witan service`: job files stored in the cluster under a name. */
#include <string.h>

#include "cli/cmd/commands.h"
#include "cli/cmd/common.h"
#include "cli/job/files/file_options.h"
#include "cli/job/submit/level_check.h"
#include "cli/job/submit/source.h"
#include "core/base/text.h"
#include "sched/shared/api/services.h"
#include "sched/shared/job/file/service.h"

/* Call `method` for the service that the first argument names. `file` is NULL except for a put. */
static int call_service(struct command_context *ctx, enum rpc_method method, const char *file,
			struct bytes *body)
{
	const char *name = ctx->line->arguments[0];
	struct service_request request = {0};
	AUTO_BUFFER text = BUFFER_INIT(JOB_TEXT_MAX);
	AUTO_BUFFER arguments = BUFFER_INIT(FRAME_MAX);
	int code = command_check_name(name);

	if (code != EXIT_OK)
		return code;
	memcpy(request.name, name, strlen(name) + 1);
	if (file)
		code = source_read_text(&(struct job_source){.file = file}, &text);
	if (file && code == EXIT_OK)
		code = file_options_store_uploads(ctx->line, ctx->client, file, &text);
	request.text = buffer_bytes(&text);
	if (code == EXIT_OK && service_request_encode(&request, &arguments) != OK)
		code = fail(EXIT_USAGE, "the job file is not valid text, or is too long");
	if (code == EXIT_OK)
		code = level_check_call_or_fail(ctx->client, method, buffer_bytes(&arguments),
						request.text, body);
	return code;
}

static void print_record(const char *name, const struct service_record *service,
			 enum output_format format)
{
	const struct text_short updated = text_time(service->updated_us);
	struct listing_cell cells[] = {{.kind = CELL_TEXT, .text = bytes_str(name)},
				       {.kind = CELL_TEXT, .text = bytes_str(updated.s)},
				       {.kind = CELL_U64, .number = service->uid},
				       {.kind = CELL_TEXT, .text = service->text}};
	const struct table table = {
		.names = {BYTES("NAME"), BYTES("PUT"), BYTES("UID"), BYTES("FILE")},
		.column_count = 4,
		.row_count = 1,
		.cells = cells};

	render_table(&table, format, true);
}

static int run_show(struct command_context *ctx)
{
	struct service_record service;
	struct bytes body;
	int code = call_service(ctx, RPC_SERVICE, NULL, &body);

	if (code != EXIT_OK)
		return code;
	if (service_record_decode(body, &service) != OK)
		return fail_bad_response();
	if (output_format_is_table(ctx->format))
		render_text(service.text);
	else
		print_record(ctx->line->arguments[0], &service, ctx->format);
	return EXIT_OK;
}

static int run_put(struct command_context *ctx)
{
	return call_service(ctx, RPC_SERVICE_PUT, ctx->line->arguments[1], NULL);
}

static int run_remove(struct command_context *ctx)
{
	return call_service(ctx, RPC_SERVICE_REMOVE, NULL, NULL);
}

static const struct command_option put_options[] = {REREAD_OPTION, {0}};

static const struct command subcommands[] = {
	{
		.name = "put",
		.summary = "Create or replace a service",
		.description = "The job file is validated first. It cannot refer to secrets.",
		.arguments = {{.name = "NAME",
			       .help = "Name of the service",
			       .kind = VALUE_SERVICE},
			      {.name = "FILE",
			       .help = "Job file, or - for stdin",
			       .kind = VALUE_FILE,
			       .verbatim = true}},
		.options = {put_options},
		.examples = {"printf '[job]\\nrun = hostname\\n' | witan service put hello -",
			     "witan run service:hello"},
		.run = run_put,
	},
	{
		.name = "list",
		.summary = "List the services (the default)",
		.options = {output_options},
		.examples = {"witan service list"},
		.run = command_run_listing,
		.action = RPC_SERVICES,
	},
	{
		.name = "show",
		.summary = "Print a service's job file",
		.arguments = {{.name = "NAME",
			       .help = "Name of the service",
			       .kind = VALUE_SERVICE}},
		.options = {output_options},
		.examples = {"witan service show hello"},
		.run = run_show,
	},
	{
		.name = "remove",
		.summary = "Remove a service",
		.description = "Refused while a calendar entry uses the service.",
		.arguments = {{.name = "NAME",
			       .help = "Name of the service",
			       .kind = VALUE_SERVICE}},
		.examples = {"witan service remove hello"},
		.run = run_remove,
	},
	{0},
};

const struct command service_command = {
	.name = "service",
	.summary = "Manage job files stored in the cluster",
	.description = "A service is a named job file. Run it with `witan run service:NAME`.",
	.options = {output_options},
	.examples = {"witan service list"},
	.subcommands = subcommands,
	.run = command_run_listing,
	.action = RPC_SERVICES,
};
