/* Lists the result files on a node. The node knows which are unfetched. If it cannot be asked, the
 * director knows which jobs saved files there. */
#include "cli/cmd/node_results.h"

#include <poll.h>
#include <stdio.h>

#include "cli/client/arguments.h"
#include "cli/format/listing_reader.h"
#include "core/base/minmax.h"
#include "core/os/clock.h"
#include "core/proto/node_columns.h"
#include "sched/proto/held_results.h"
#include "sched/proto/resources.h"
#include "sched/proto/result_moves.h"

#define REQUEST_TIMEOUT_MS 5000
#define NAMED_JOBS_MAX     10u /* in a warning */
#define POLL_MS            100
/* For a node to learn that it is draining. An older one never moves results. */
#define MOVE_START_US UINT64_C(1000000)
/* Even past the deadline: results that the last jobs saved usually move in this time. */
#define MOVE_WAIT_MIN_US UINT64_C(3000000)

/* The result borrows from the client until its next request. */
static int call(struct client *c, enum rpc_method method, struct id node, struct bytes arguments,
		struct held_results *out)
{
	struct bytes body = {0};
	const int code = client_call(c, method, node, arguments, REQUEST_TIMEOUT_MS, &body);

	if (code != EXIT_OK || held_results_decode(body, out) == OK)
		return code;
	return client_fail(c, EXIT_ERROR, BAD_RESPONSE_MESSAGE);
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

	if (count > 0 && from_node)
		fail(EXIT_OK, "warning: %s holds the only copy of %zu unfetched job result(s), %s",
		     name, count, resources_memory_text(results->bytes).s);
	else if (count > 0)
		fail(EXIT_OK,
		     "warning: %zu job result(s) were saved on %s; any that were not fetched exist "
		     "only there",
		     count, name);
	for (size_t i = 0; i < count && i < NAMED_JOBS_MAX; i++) {
		const bool has_reason = i < results->move_states.len;

		fprintf(stderr, "  witan job fetch %s%s%s\n",
			id_text(held_results_job(results, i)).s, has_reason ? "  # " : "",
			has_reason ? move_state_reason(results->move_states.data[i]) : "");
	}
	if (count > NAMED_JOBS_MAX)
		fprintf(stderr, "  and %zu more%s\n", count - NAMED_JOBS_MAX,
			from_node ? "; see `witan node results` while it runs" : "");
	if (results->move_states.len > 0)
		fputs("  inputs and --replicate results stay until copied\n", stderr);
	if (results->running > 0 && !results->is_moving)
		fail(EXIT_OK, "warning: %u running job(s) will save result files only on %s",
		     results->running, name);
}

void node_results_warn(struct client *c, const char *node)
{
	struct held_results results;

	if (call_director(c, node, &results) != EXIT_OK)
		return;
	if (call_node(c, results.worker, false, &results) == EXIT_OK)
		print_warning(&results, true);
	else if (c->fd >= 0 && call_director(c, node, &results) == EXIT_OK)
		print_warning(&results, false);
}

struct id node_results_warn_removal(struct client *c, const struct worker_admin_request *removal)
{
	const struct bytes arguments = ARGUMENTS(worker_admin_request_encode, removal);
	struct held_results results;

	if (call(c, RPC_WORKER_RESULTS, id_none, arguments, &results) != EXIT_OK)
		return id_none;
	print_warning(&results, false);
	return results.worker;
}

void node_results_wait(struct client *c, const char *node, uint64_t deadline_us)
{
	struct held_results results;
	uint64_t moving_us = clock_now_us();

	if (call_director(c, node, &results) != EXIT_OK)
		return;
	const struct id worker = results.worker;
	const uint64_t end_us = max_u64(deadline_us, moving_us + MOVE_WAIT_MIN_US);

	while (call_node(c, worker, false, &results) == EXIT_OK &&
	       held_results_count(&results) > 0) {
		const uint64_t now_us = clock_now_us();
		const struct bytes states = results.move_states;

		if (results.is_moving)
			moving_us = now_us;
		if (results.is_moving &&
		    (states.len == 0 || !memchr(states.data, MOVE_PENDING, states.len)))
			return;
		if (now_us >= end_us || now_us >= moving_us + MOVE_START_US)
			return;
		(void)poll(NULL, 0, POLL_MS);
	}
}

/* id_none if the node does not answer. */
static struct id local_node(struct client *c)
{
	struct bytes status;

	if (client_call(c, RPC_STATUS, id_none, RPC_NO_ARGUMENTS, REQUEST_TIMEOUT_MS, &status) !=
	    EXIT_OK)
		return id_none;
	return row_id(status, 0, status_columns[STATUS_ID].name);
}

void node_results_warn_local(struct client *c)
{
	const struct id node = local_node(c);
	struct held_results results;

	if (id_is_none(node) || call_node(c, node, false, &results) != EXIT_OK)
		return;
	print_warning(&results, true);
	if (held_results_count(&results) > 0 || results.running > 0)
		fprintf(stderr, "The node first tries to move them to the schedulers; --wait and "
				"its log name those that it could not move.\n");
}

void node_results_follow_leave(struct client *c)
{
	const struct id node = local_node(c);
	struct held_results results;
	AUTO_BUFFER last = BUFFER_INIT(FRAME_MAX);

	for (; !id_is_none(node) && c->fd >= 0; (void)poll(NULL, 0, POLL_MS)) {
		if (call_node(c, node, false, &results) != EXIT_OK)
			continue;
		buffer_clear(&last);
		if (held_results_encode(&results, &last) != OK)
			break;
	}
	if (held_results_decode(buffer_bytes(&last), &results) == OK && results.is_moving)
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
