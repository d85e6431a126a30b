/* Lists the result files on a node. The node knows which it must keep. If it cannot be asked, the
 * director knows which jobs saved files there. */
#include "cli/cmd/node_results.h"

#include <stdio.h>

#include "cli/base/retry.h"
#include "cli/client/arguments.h"
#include "cli/format/listing_reader.h"
#include "core/base/minmax.h"
#include "core/os/clock.h"
#include "core/proto/node_columns.h"
#include "sched/shared/proto/resources.h"
#include "sched/shared/proto/results/held_results.h"
#include "sched/shared/proto/results/result_moves.h"

#define REQUEST_TIMEOUT_MS 5000
#define NAMED_JOBS_MAX     10u /* in a warning */
/* For a node to learn that it is draining. */
#define MOVE_START_US (2 * MOVE_REMINDER_US)
/* With --force, past the deadline: results that the last jobs saved usually move in this time. */
#define FORCED_WAIT_US UINT64_C(3000000)

#define REMEDIES                                                                                   \
	"Remove the cause, or have their owners fetch them or run `witan job delete-results`;\n"   \
	"an input stays until its dependents have ended. Neither command frees a checkpoint,\n"    \
	"which stays until its job has succeeded, or is cancelled or archived.\n"                  \
	"An array's output is free once `witan logs` has printed all of it.\n"                     \
	"An unfinished job must first run again, or be cancelled.\n"                               \
	"Then repeat this command"
#define DRAIN_ADVICE REMEDIES ".\nThe worker stays drained. With --force, this is only a warning."
#define STAY_ADVICE  ".\nThe node stays. With --force it leaves, and gives the files up."
#define LEAVE_ADVICE REMEDIES STAY_ADVICE
#define UPLOAD_ADVICE                                                                              \
	"Start another scheduler, or make room in its files_max. Then repeat this "                \
	"command" STAY_ADVICE
#define DOWN_ADVICE "The worker does not answer. Start it and repeat this command, or add --force."

static const struct held_results_request list_only = {0};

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

static int call_node(struct client *c, struct id node, struct held_results_request request,
		     struct held_results *out)
{
	return call(c, RPC_NODE_RESULTS, node, ARGUMENTS(held_results_request_encode, &request),
		    out);
}

static void print_jobs(const struct held_results *results)
{
	const size_t count = held_results_count(results);

	if (results->definitions[0] != '\0')
		fprintf(stderr, "  the uploads of %s\n", results->definitions);
	for (size_t i = 0; i < count && i < NAMED_JOBS_MAX; i++) {
		const struct id job = held_results_job(results, i);
		const uint32_t state = held_results_state(results, i);

		if (state & MOVE_OF_OUTPUT)
			fprintf(stderr, "  witan job show %s  # its unread output: %s\n",
				id_text(job).s, move_state_reason(state));
		else if (!id_is_none(job))
			fprintf(stderr, "  witan job %s %s%s%s\n",
				state == MOVE_SOLE_INPUT ? "show" : "fetch", id_text(job).s,
				results->is_moving ? "  # " : "",
				results->is_moving ? move_state_reason(state) : "");
	}
	if (count > NAMED_JOBS_MAX)
		fprintf(stderr, "  and %zu more; see `witan node results` while it runs\n",
			held_results_total(results) - NAMED_JOBS_MAX);
}

/* Returns EXIT_ERROR if there are any, unless `advice` is NULL: then it is only a warning. */
static int report_with_verb(const struct held_results *results, const char *verb,
			    const char *advice)
{
	const size_t count = held_results_count(results);
	const int code = advice ? EXIT_ERROR : EXIT_OK;

	if (count == 0)
		return EXIT_OK;
	fail(code, "%s%s %s the only copy of %zu %s%s%s", advice ? "" : "warning: ", results->name,
	     verb, held_results_total(results),
	     held_results_have_inputs(results) ? "needed file(s)" : "unfetched job result(s)",
	     results->bytes ? ", " : "",
	     results->bytes ? resources_memory_text(results->bytes).s : "");
	print_jobs(results);
	if (advice)
		fprintf(stderr, "%s\n", advice);
	return code;
}

static int report_results(const struct held_results *results, const char *advice)
{
	return report_with_verb(results, "holds", advice);
}

void node_results_check_removal(struct client *c, const struct worker_admin_request *removal,
				struct id *node)
{
	const struct bytes arguments = ARGUMENTS(worker_admin_request_encode, removal);
	struct held_results results;

	if (call(c, RPC_WORKER_RESULTS, id_none, arguments, &results) != EXIT_OK)
		return;
	*node = results.worker;
	if (removal->force)
		(void)report_with_verb(
			&results, held_results_have_stored_files(&results) ? "may hold" : "holds",
			NULL);
}

/* Returns at once if the worker cannot be asked. Hooks have a timeout. */
static void wait_for_hooks(struct client *c, struct id worker)
{
	struct held_results results;
	struct retry retry = retry_forever(RETRY_REQUEST);

	while (call_node(c, worker, list_only, &results) == EXIT_OK && results.runs_hooks) {
		retry_report(&retry, "%s has no jobs; waiting for an epilog", results.name);
		(void)retry_wait(&retry);
	}
}

/* Poll until no move is under way, or until `end_us`. `results` has the last answer. */
static int wait_for_moves(struct client *c, struct id worker, uint64_t end_us,
			  struct held_results *results)
{
	struct held_results_request request = {.retry = end_us > 0, .with_output = true};
	struct retry polling = retry_forever(RETRY_REQUEST);
	uint64_t moving_us = clock_now_us();

	for (;; request.retry = false) {
		const int code = call_node(c, worker, request, results);
		const uint64_t now_us = clock_now_us();

		if (code != EXIT_OK || held_results_count(results) == 0 || now_us >= end_us)
			return code;
		if (results->is_moving)
			moving_us = now_us;
		if (results->is_moving ? !held_results_are_pending(results)
				       : now_us >= moving_us + MOVE_START_US)
			return EXIT_OK;
		(void)retry_wait(&polling);
	}
}

/* Without `must_be_empty`, it only warns. */
static int check_drain(struct client *c, const char *node, uint64_t end_us, bool must_be_empty)
{
	struct held_results results;
	int code = call_director(c, node, &results);
	struct id worker = code == EXIT_OK ? results.worker : id_none;

	if (code == EXIT_DENIED) /* in secure mode, a worker may drain and ask only itself */
		worker = node_results_local_id(c);
	if (!id_is_none(worker) && end_us > 0)
		wait_for_hooks(c, worker);
	if (!id_is_none(worker) && wait_for_moves(c, worker, end_us, &results) == EXIT_OK) {
		if (results.running > 0 && end_us == 0)
			print_warning("%u running job(s) will save result files on %s",
				      results.running, results.name);
		return report_results(&results, must_be_empty ? DRAIN_ADVICE : NULL);
	}
	if (code == EXIT_OK)
		code = call_director(c, node, &results);
	if (code == EXIT_OK)
		return report_results(&results, must_be_empty ? DOWN_ADVICE : NULL);
	if (!must_be_empty)
		return EXIT_OK;
	return fail(code, "%s has no jobs, but cannot check its results: %s", node, c->error);
}

void node_results_warn(struct client *c, const char *node)
{
	(void)check_drain(c, node, 0, false);
}

int node_results_wait(struct client *c, const char *node, uint64_t deadline_us, bool force)
{
	const uint64_t earliest_us = clock_now_us() + (force ? FORCED_WAIT_US : MOVE_WAIT_US);

	return check_drain(c, node, max_u64(deadline_us, earliest_us), !force);
}

struct id node_results_local_id(struct client *c)
{
	struct bytes status;

	if (client_call(c, RPC_STATUS, id_none, RPC_NO_ARGUMENTS, REQUEST_TIMEOUT_MS, &status) !=
	    EXIT_OK)
		return id_none;
	return row_id(status, 0, status_columns[STATUS_ID].name);
}

void node_results_warn_local(struct client *c, const char *consequence)
{
	const struct id node = node_results_local_id(c);
	struct held_results results;

	if (id_is_none(node) || call_node(c, node, list_only, &results) != EXIT_OK)
		return;
	(void)report_results(&results, NULL);
	if (results.running > 0)
		print_warning("%u running job(s) will save result files on %s", results.running,
			      results.name);
	if (held_results_count(&results) > 0 || results.running > 0)
		fprintf(stderr, "%s\n", consequence);
}

static void warn_of_uncopied_output(const struct held_results *results)
{
	const struct uncopied_output *uncopied = &results->uncopied;

	if (uncopied->count > 0)
		print_warning("the output of %u job(s), such as %.8s, stays on %s, and "
			      "`witan logs` prints only its end: %s",
			      uncopied->count, id_text(uncopied->job).s, results->name,
			      move_state_reason(uncopied->state));
}

static int report_stay(const struct held_results *results)
{
	if (held_results_have_inputs(results))
		return report_results(results, UPLOAD_ADVICE);
	if (held_results_count(results) > 0)
		return report_results(results, LEAVE_ADVICE);
	if (results->running > 0)
		return fail(EXIT_ERROR,
			    "%s has not left: %u job(s) are still saving their results; see `witan "
			    "jobs`. Repeat this command when they have ended, or add --force",
			    results->name, results->running);
	return fail(EXIT_ERROR,
		    "%s has not left: it was told to stop instead, or no director confirmed that "
		    "other schedulers have its files. See its log, and try again or add --force",
		    results->name);
}

int node_results_follow_leave(struct client *c, struct id node, bool force)
{
	const struct held_results_request request = {.of_leave = true};
	struct held_results results = {0};
	AUTO_BUFFER last = BUFFER_INIT(FRAME_MAX);
	struct retry retry = retry_forever(RETRY_IMMINENT);

	for (; !id_is_none(node) && c->fd >= 0; (void)retry_wait(&retry)) {
		const int code = call_node(c, node, request, &results);

		if (code != EXIT_OK && code != EXIT_TIMEOUT)
			break;
		if (code != EXIT_OK)
			continue;
		if (results.leave == LEAVE_STATE_STAYED)
			return report_stay(&results);
		if (results.leave == LEAVE_STATE_GOING) {
			warn_of_uncopied_output(&results);
			return report_results(&results, NULL);
		}
		buffer_clear(&last);
		if (held_results_encode(&results, &last) != OK)
			break;
	}
	if (held_results_decode(buffer_bytes(&last), &results) != OK)
		return EXIT_OK; /* it had nothing to wait for */
	if (results.leave == LEAVE_STATE_WAITING)
		return fail(EXIT_ERROR, "%s exited before it had left; see its log", results.name);
	return report_results(&results,
			      force ? NULL : "The node has left. Start it to fetch them.");
}

static int release_all(struct client *c, struct held_results *results)
{
	int code = EXIT_OK;

	/* Ends when a request makes no progress, because jobs may keep saving new results. */
	for (size_t before = SIZE_MAX; code == EXIT_OK && held_results_total(results) < before;) {
		before = held_results_total(results);
		code = call_node(c, results->worker, (struct held_results_request){.release = true},
				 results);
	}
	return code;
}

static void print_ids(const struct held_results *results)
{
	for (size_t i = 0; i < held_results_count(results); i++)
		puts(id_text(held_results_job(results, i)).s);
}

/* The director's records are less exact than the worker's own list. */
static void print_recorded_ids(struct client *c, const char *node)
{
	struct held_results results;

	if (call_director(c, node, &results) != EXIT_OK || held_results_count(&results) == 0)
		return;
	print_notice("the director's records name these jobs with results there:");
	print_ids(&results);
}

int node_results_run(struct command_context *ctx)
{
	const char *node = ctx->line->arguments[0];
	struct client *c = ctx->client;
	struct held_results results;

	if (!node[0])
		return fail(EXIT_USAGE, "NODE is empty; `witan workers` lists the workers");
	int code = call_director(c, node, &results);
	bool is_unreachable = false;

	if (code == EXIT_OK) {
		code = call_node(c, results.worker, list_only, &results);
		is_unreachable = code != EXIT_OK && code != EXIT_DENIED;
	}
	/* Only an admin may ask the worker. The director lists an operator's own results. */
	if (code == EXIT_DENIED && !option_is_set(ctx->line, "--release"))
		code = call_director(c, node, &results);
	if (code == EXIT_OK)
		print_ids(&results);
	if (code == EXIT_OK && results.unlisted > 0)
		print_warning("these are the oldest %zu of %zu results on %s; `witan jobs "
			      "--results` lists more",
			      held_results_count(&results), held_results_total(&results), node);
	if (code == EXIT_OK && option_is_set(ctx->line, "--release"))
		code = release_all(c, &results);
	if (code == EXIT_OK)
		return code;
	fail(code, "cannot get the results on %s: %s", node, c->error);
	if (is_unreachable)
		print_recorded_ids(c, node);
	return code;
}
