/* The director refuses a page at its first bad id. So the listing is read before it is printed, and
 * after a refusal it is read again with only the good ids. */
#include "cli/cmd/jobs_by_id.h"

#include <stdlib.h>
#include <string.h>

#include "cli/client/arguments.h"
#include "cli/client/item_list.h"
#include "cli/cmd/listing.h"
#include "core/base/must.h"

struct selection {
	struct command_context *ctx;
	struct job_list_request request;
	struct pages pages; /* before the first page */
	struct buffer ids;  /* for `request` */
	int *codes;         /* for each id: that of its refusal, or EXIT_OK */
};

/* Makes the request for the ids that have not been refused. Prints any error and returns the exit code. */
static int encode_request(struct selection *s)
{
	const struct command_line *line = s->ctx->line;

	buffer_clear(&s->ids);
	for (uint32_t i = 0; i < line->argument_count; i++) {
		const char *id = line->arguments[i];

		if (!id[0] || strchr(id, ','))
			return fail(EXIT_USAGE, "`%.64s` is not a job id", id);
		if (s->codes[i] != EXIT_OK)
			continue;
		if ((s->ids.len > 0 && buffer_append(&s->ids, BYTES(",")) != OK) ||
		    buffer_append(&s->ids, bytes_str(id)) != OK)
			return fail(EXIT_USAGE, "too many ids: together they can have %u KiB",
				    JOB_LIST_JOBS_SIZE_MAX / 1024);
	}
	s->request.jobs = buffer_bytes(&s->ids);
	s->pages.arguments = ARGUMENTS(job_list_request_encode, &s->request);
	return EXIT_OK;
}

/* An ambiguous id is a usage error. */
static bool may_be_bad_id(int code, enum rpc_error_kind kind)
{
	return code != EXIT_OK && (kind == RPC_ERROR_NOT_FOUND ||
				   (code == EXIT_USAGE && kind != RPC_ERROR_UNSUPPORTED));
}

static enum err encode_lookup(void *context, uint32_t item, struct buffer *arguments)
{
	const struct selection *s = context;

	return job_request_encode(s->ctx->line->arguments[item], arguments);
}

static bool handle_lookup(void *context, uint32_t item, const struct rpc_response *response)
{
	const struct selection *s = context;
	const struct command_line *line = s->ctx->line;

	if (!may_be_bad_id(response->code, response->kind))
		return true;
	s->codes[item] = response->code;
	if (line->argument_count > 1)
		fail(response->code, "%s: %.*s", line->arguments[item], BYTES_ARG(response->error));
	else
		fail(response->code, "%.*s", BYTES_ARG(response->error));
	return true;
}

static void drop_bad_ids(struct selection *s)
{
	const struct pipeline lookups = {.method = RPC_JOB,
					 .item_count = s->ctx->line->argument_count,
					 .context = s,
					 .encode = encode_lookup,
					 .handle = handle_lookup};

	item_list_call(&lookups, s->ctx->client);
	(void)encode_request(s); /* it has succeeded with more ids */
}

static int show_good_ids(struct selection *s)
{
	struct client *c = s->ctx->client;
	struct pages read = s->pages;
	struct bytes listing;
	int code = pages_read_all(&read, c, &listing);

	if (may_be_bad_id(code, c->error_kind)) {
		drop_bad_ids(s);
		if (s->ids.len == 0) /* which would select all jobs */
			return EXIT_OK;
		read = s->pages;
		code = pages_read_all(&read, c, &listing);
	}
	if (option_is_set(s->ctx->line, "--watch")) /* it outlasts some failures */
		return command_show_pages(s->ctx, &s->pages, 0);
	if (code != EXIT_OK)
		return fail(code, "%s", c->error);
	return command_show_read_pages(s->ctx, &read, listing);
}

int jobs_by_id_show(struct command_context *ctx, struct job_list_request request,
		    struct pages pages)
{
	const uint32_t count = ctx->line->argument_count;
	struct selection s = {.ctx = ctx,
			      .request = request,
			      .pages = pages,
			      .ids = BUFFER_INIT(JOB_LIST_JOBS_SIZE_MAX),
			      .codes = must_calloc(count, sizeof(int))};

	s.pages.needs_job_selections = true;
	int code = encode_request(&s);

	if (code == EXIT_OK)
		code = show_good_ids(&s);
	for (uint32_t i = 0; i < count && code == EXIT_OK; i++)
		code = s.codes[i];
	buffer_fini(&s.ids);
	free(s.codes);
	return code;
}
