/* `witan query`: send a query over gossip and print the responses as they arrive. */
#include <inttypes.h>
#include <stdio.h>

#include "cli/cmd/commands.h"
#include "cli/cmd/common.h"
#include "cli/cmd/event_args.h"
#include "cli/format/render_json.h"
#include "core/base/text.h"
#include "core/proto/node_columns.h"
#include "core/proto/node_rpc.h"

#define AGENT_GRACE_MS   5000 /* beyond the query timeout; then the local node is hung */
#define SILENT_NAMES_MAX 20u  /* unresponsive nodes named in the summary */

struct query_results {
	enum output_format format;
	uint64_t expected;
	uint32_t answered, failed, silent;
	char silent_names[SILENT_NAMES_MAX * (NAME_MAX_LEN + 2)];
	bool done;
};

static struct listing_cell read_cell(const struct table *table, uint32_t row, enum query_column id)
{
	return column_read(table, row, &query_columns[id]);
}

/* Prefix each line of the payload with the node name and response time. */
static void print_lines(const char *name, const struct table *table, uint32_t row)
{
	uint64_t elapsed_us = read_cell(table, row, QUERY_ELAPSED_US).number,
		 code = read_cell(table, row, QUERY_CODE).number;
	struct bytes text = read_cell(table, row, QUERY_PAYLOAD).text;
	char line[QUERY_RESPONSE_SIZE_MAX + 1], suffix[64] = "";

	if (code != 0)
		snprintf(suffix, sizeof(suffix), "  (exit %" PRIu64 ")", code);
	else if (read_cell(table, row, QUERY_TRUNCATED).number)
		snprintf(suffix, sizeof(suffix), "  (truncated)");
	do {
		struct bytes raw_line = bytes_split(text, '\n', &text);

		snprintf(line, sizeof(line), "%.*s", BYTES_ARG(raw_line));
		text_sanitize(line, false);
		printf("%-16s %7.1f ms%s%s%s\n", name, (double)elapsed_us / 1000,
		       line[0] ? "  " : "", line, text.len == 0 ? suffix : "");
	} while (text.len > 0);
}

static void handle_row(struct query_results *results, const struct table *table, uint32_t row)
{
	char name[NAME_MAX_LEN + 1];

	table_text(table, row, query_columns[QUERY_NODE].name, name, sizeof(name));
	if (results->format == FORMAT_JSON) {
		render_json_begin_item(results->answered + results->silent);
		render_json_value(render_json_row(table, row), stdout);
	}
	if (read_cell(table, row, QUERY_CODE).kind == CELL_NIL) {
		if (results->silent++ < SILENT_NAMES_MAX)
			text_append_item(results->silent_names, sizeof(results->silent_names), ", ",
					 name);
		return;
	}
	results->answered++;
	results->failed += read_cell(table, row, QUERY_CODE).number != 0;
	if (results->format == FORMAT_TABLE)
		print_lines(name, table, row);
}

static int handle_batch(struct query_results *results, struct bytes body)
{
	struct query_progress progress;
	AUTO_TABLE table = {0};

	if (query_progress_decode(body, &progress) != OK ||
	    table_decode(progress.listing, &table) != OK)
		return fail_bad_response();
	results->expected = progress.node_count;
	results->done = progress.is_last;
	for (uint32_t row = 0; row < table.row_count; row++)
		handle_row(results, &table, row);
	if (results->format == FORMAT_JSONL)
		render_table(&table, results->format, false);
	(void)fflush(stdout);
	return EXIT_OK;
}

/* Every addressed node without a response counts as silent, even if it was not listed. */
static int print_summary(const struct query_results *results)
{
	uint64_t silent = results->expected - results->answered;

	if (results->format == FORMAT_JSON)
		render_json_end_array(results->answered + results->silent);
	if (results->format == FORMAT_TABLE) {
		fprintf(stderr, "%" PRIu32 " of %" PRIu64 " answered", results->answered,
			results->expected);
		if (results->failed > 0)
			fprintf(stderr, ", %" PRIu32 " of them failed", results->failed);
		if (silent > 0)
			fprintf(stderr, "; silent: %s%s", results->silent_names,
				silent > SILENT_NAMES_MAX ? " and others" : "");
		fputc('\n', stderr);
	}
	return silent > 0 ? EXIT_TIMEOUT : results->failed > 0 ? EXIT_ERROR : EXIT_OK;
}

static int collect_responses(struct client *c, struct query_results *results, int timeout_ms)
{
	uint64_t request_id;
	struct rpc_response response;

	while (!results->done) {
		if (!client_receive(c, timeout_ms, &request_id, &response))
			return c->fd < 0 ? fail(EXIT_UNAVAILABLE, "%s", c->error)
					 : fail(EXIT_TIMEOUT, "the local node does not respond");
		if (response.code != EXIT_OK)
			return fail(response.code, "%.*s", BYTES_ARG(response.error));
		int code = handle_batch(results, response.body);
		if (code != EXIT_OK)
			return code;
	}
	return print_summary(results);
}

static int run_query(struct command_context *ctx)
{
	struct client *c = ctx->client;
	struct query_results results = {.format = ctx->format};
	struct event_args args;
	int code = event_args_read(&args, true, ctx->line);

	if (code != EXIT_OK)
		return code;
	if (!client_send(c, RPC_USER_EVENT, id_none, event_args_encode(&args)))
		return fail(c->error_code, "%s", c->error);
	return collect_responses(c, &results, (int)args.event.wait_ms + AGENT_GRACE_MS);
}

const struct command query_command = {
	.name = "query",
	.summary = "Query all nodes and print their responses",
	.description = "Uses gossip, so it works without a director. Responses are printed as they "
		       "arrive. Exits with 124 if a node did not respond, otherwise with 1 if one "
		       "reported a failure, otherwise with 0.",
	.arguments = {{.name = "NAME",
		       .help = "ping, version, load or view, which are built in; any other name "
			       "goes to each node's event_handler",
		       .kind = VALUE_QUERY},
		      {.name = "TEXT",
		       .help = "Payload, passed to the event_handler on stdin; put -- before text "
			       "that starts with a dash",
		       .optional = true,
		       .max_count = UNLIMITED}},
	.options = {query_options, json_output_options},
	.examples = {"witan query ping", "witan query version --timeout 2s -o json"},
	.run = run_query,
};
