/* `witan query`: send a query over gossip and print the responses as they arrive. */
#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "cli/base/command.h"
#include "cli/client/local.h"
#include "cli/cmd/event_args.h"
#include "core/base/text.h"

#define AGENT_GRACE_MS   5000 /* beyond the query timeout; then the local node is hung */
#define SILENT_NAMES_MAX 20u  /* unresponsive nodes named in the summary */

struct query_results {
	enum output_format format;
	uint64_t expected;
	uint32_t answered, failed, silent;
	char silent_names[SILENT_NAMES_MAX * (NAME_MAX_LEN + 2)];
	bool done;
};

/* Prefix each line of the payload with the node name and response time. */
static void print_lines(const char *name, const struct table *table, uint32_t row)
{
	uint64_t elapsed_us = table_cell(table, row, 4)->number,
		 code = table_cell(table, row, 2)->number;
	struct bytes text = table_cell(table, row, 1)->text;
	char line[QUERY_RESPONSE_SIZE_MAX + 1], suffix[64] = "";

	if (code != 0)
		snprintf(suffix, sizeof(suffix), "  (exit %" PRIu64 ")", code);
	else if (table_cell(table, row, 3)->number)
		snprintf(suffix, sizeof(suffix), "  (there was more)");
	do {
		struct bytes raw_line = bytes_split(text, '\n', &text);

		snprintf(line, sizeof(line), "%.*s", (int)raw_line.len,
			 (const char *)raw_line.data);
		text_sanitize(line, false);
		printf("%-16s %7.1f ms%s%s%s\n", name, (double)elapsed_us / 1000,
		       line[0] ? "  " : "", line, text.len == 0 ? suffix : "");
	} while (text.len > 0);
}

static void handle_row(struct query_results *results, const struct table *table, uint32_t row)
{
	char name[NAME_MAX_LEN + 1];

	table_cell_text(table_cell(table, row, 0), name, sizeof(name));
	if (results->format == FORMAT_JSON) {
		fputs(results->answered + results->silent ? ",\n " : "[", stdout);
		render_json_row(table, row);
	}
	if (table_cell(table, row, 2)->kind == CELL_NIL) {
		size_t len = strlen(results->silent_names);

		if (results->silent++ < SILENT_NAMES_MAX)
			snprintf(results->silent_names + len, sizeof(results->silent_names) - len,
				 "%s%s", len ? ", " : "", name);
		return;
	}
	results->answered++;
	results->failed += table_cell(table, row, 2)->number != 0;
	if (results->format == FORMAT_TABLE)
		print_lines(name, table, row);
}

static int handle_batch(struct query_results *results, struct bytes body)
{
	struct unpack u;
	struct table table;

	unpack_init(&u, body);
	uint32_t n = unpack_array(&u, 3);
	results->expected = unpack_u64(&u);
	results->done = unpack_bool(&u);
	struct bytes listing = unpack_bin(&u, FRAME_MAX);
	unpack_skip(&u, n - 3);
	if (unpack_err(&u) != OK || table_decode(listing, &table) != OK)
		return fail_bad_response();
	if (table.column_count < 6) {
		table_fini(&table);
		return fail_bad_response();
	}
	for (uint32_t row = 0; row < table.row_count; row++)
		handle_row(results, &table, row);
	if (results->format == FORMAT_JSONL)
		render_table(&table, results->format, false);
	(void)fflush(stdout);
	table_fini(&table);
	return EXIT_OK;
}

/* Every addressed node without a response counts as silent, even if it was not listed. */
static int print_summary(const struct query_results *results)
{
	uint64_t silent = results->expected - results->answered;

	if (results->format == FORMAT_JSON)
		puts(results->answered + results->silent ? "]" : "[]");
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
					 : fail(EXIT_TIMEOUT, "this node itself does not answer");
		if (response.code != EXIT_OK)
			return fail(response.code, "%.*s", (int)response.error.len,
				    (const char *)response.error.data);
		int code = handle_batch(results, response.body);
		if (code != EXIT_OK)
			return code;
	}
	return print_summary(results);
}

static int ask(struct client *c, int count, char **rest, enum output_format format)
{
	struct query_results results = {.format = format};
	struct buffer arguments;
	struct event_args t;

	if (format == FORMAT_WIDE || format == FORMAT_NAME)
		return fail(EXIT_USAGE, "`witan query` takes -o json or jsonl");
	int code = event_args_read(&t, true, count, rest);
	if (code != EXIT_OK)
		return code;
	buffer_init(&arguments, FRAME_MAX);
	event_args_encode(&t, &arguments);
	bool sent = client_send(c, RPC_USER_EVENT, id_none, buffer_bytes(&arguments)) != 0;
	buffer_fini(&arguments);
	return sent ? collect_responses(c, &results, (int)t.event.wait_ms + AGENT_GRACE_MS)
		    : fail(EXIT_UNAVAILABLE, "%s", c->error);
}

int query_command(int argc, char **argv)
{
	return client_act(argc, argv, ask);
}
