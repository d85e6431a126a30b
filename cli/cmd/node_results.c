/* Lists the result files on a node. The node knows which are unfetched. If it cannot be asked, the
 * director knows which jobs saved files there. */
#include "cli/cmd/node_results.h"

#include <stdio.h>

#include "cli/client/arguments.h"
#include "cli/format/listing_reader.h"
#include "core/base/text.h"
#include "core/proto/node_columns.h"
#include "sched/api/workers.h"
#include "sched/proto/held_results.h"

#define REQUEST_TIMEOUT_MS 5000
#define NAMED_JOBS_MAX     10u /* in a warning */

/* The result borrows from the client until its next request. */
static int call(struct client *c, enum rpc_method method, struct id node, struct bytes arguments,
		struct held_results *out)
{
	struct bytes body = {0};
	const int code = client_call(c, method, node, arguments, REQUEST_TIMEOUT_MS, &body);

	if (code != EXIT_OK || held_results_decode(body, out) == OK)
		return code;
	snprintf(c->error, sizeof(c->error), BAD_RESPONSE_MESSAGE);
	return EXIT_ERROR;
}

static int call_director(struct client *c, const char *node, struct held_results *out)
{
	struct worker_admin_request request = {.action = WORKER_ACTION_QUERY};

	snprintf(request.node, sizeof(request.node), "%s", node);
	return call(c, RPC_WORKER_RESULTS, id_none,
		    ARGUMENTS(worker_admin_request_encode, &request), out);
}

static int call_node(struct client *c, struct id node, bool release, struct held_results *out)
{
	return call(c, RPC_NODE_RESULTS, node, ARGUMENTS(held_results_request_encode, release),
		    out);
}

static void print_warning(const struct held_results *results, bool from_node)
{
	const size_t count = held_results_count(results);
	const char *name = results->name;

	if (count > 0) {
		if (from_node)
			fail(EXIT_OK,
			     "warning: %s holds the only copy of %zu unfetched job result(s), %s",
			     name, count, text_size(results->bytes).s);
		else
			fail(EXIT_OK,
			     "warning: %zu job result(s) were saved on %s; any that were not "
			     "fetched exist only there",
			     count, name);
		for (size_t i = 0; i < count && i < NAMED_JOBS_MAX; i++)
			fprintf(stderr, "  witan job fetch %s\n",
				id_text(held_results_job(results, i)).s);
	}
	if (count > NAMED_JOBS_MAX)
		fprintf(stderr, "  and %zu more%s\n", count - NAMED_JOBS_MAX,
			from_node ? ", which `witan node results NODE` lists" : "");
	if (results->running > 0)
		fail(EXIT_OK, "warning: %u running job(s) will save result files only on %s",
		     results->running, name);
}

void node_results_warn(struct client *c, const char *node, bool ask_node)
{
	struct held_results results;

	if (call_director(c, node, &results) != EXIT_OK)
		return;
	if (!ask_node)
		print_warning(&results, false);
	else if (call_node(c, results.worker, false, &results) == EXIT_OK)
		print_warning(&results, true);
	else if (c->fd >= 0 && call_director(c, node, &results) == EXIT_OK)
		print_warning(&results, false);
}

void node_results_warn_local(struct client *c)
{
	struct held_results results;
	struct bytes status;

	if (client_call(c, RPC_STATUS, id_none, RPC_NO_ARGUMENTS, REQUEST_TIMEOUT_MS, &status) ==
		    EXIT_OK &&
	    call_node(c, row_id(status, 0, status_columns[STATUS_ID].name), false, &results) ==
		    EXIT_OK)
		print_warning(&results, true);
}

static int release_all(struct client *c, struct held_results *results)
{
	int code = EXIT_OK;

	/* Ends when a request makes no progress, because jobs may keep saving new results. */
	for (size_t before = SIZE_MAX; code == EXIT_OK && held_results_count(results) < before;) {
		before = held_results_count(results);
		code = call_node(c, results->worker, true, results);
	}
	return code;
}

int node_results_run(struct command_context *ctx)
{
	const char *node = ctx->line->arguments[0];
	struct client *c = ctx->client;
	struct held_results results;

	if (!node[0])
		return fail(EXIT_USAGE, "NODE is empty; `witan workers` lists the workers");
	int code = call_director(c, node, &results);

	if (code == EXIT_OK)
		code = call_node(c, results.worker, false, &results);
	for (size_t i = 0; code == EXIT_OK && i < held_results_count(&results); i++)
		puts(id_text(held_results_job(&results, i)).s);
	if (code == EXIT_OK && option_is_set(ctx->line, "--release"))
		code = release_all(c, &results);
	return code == EXIT_OK ? code
			       : fail(code, "cannot get the results on %s: %s", node, c->error);
}
