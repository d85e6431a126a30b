/* `witan node`: administer any worker through the director, or shut down the local node. */
#include <inttypes.h>
#include <signal.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "cli/base/clock.h"
#include "cli/base/prompt.h"
#include "cli/base/retry.h"
#include "cli/client/arguments.h"
#include "cli/client/failover.h"
#include "cli/cmd/commands.h"
#include "cli/cmd/common.h"
#include "cli/cmd/keys_common.h"
#include "cli/cmd/listing.h"
#include "cli/cmd/node_reboot.h"
#include "cli/cmd/node_results.h"
#include "core/base/text.h"
#include "core/os/clock.h"
#include "core/proto/node_rpc.h"
#include "sched/shared/api/reboots.h"
#include "sched/shared/api/workers.h"

#define REQUEST_TIMEOUT_MS 10000
#define REMOVE_WAIT_MS     4000

static int set_deadline(void *target, const char *value)
{
	uint64_t *deadline_ms = target;
	uint64_t us;

	if (text_to_duration(value, &us) != OK || us / 1000 > DRAIN_MAX_MS)
		return fail(EXIT_USAGE,
			    "--deadline takes a time up to 30d, like 90s, 10m or 2h, not `%s`",
			    value);
	*deadline_ms = us / 1000;
	return EXIT_OK;
}

static const char *interruption_notice;

static void report_interruption(int signal_number)
{
	(void)!write(STDERR_FILENO, interruption_notice, strlen(interruption_notice));
	(void)raise(signal_number);
}

/* Call once the node has accepted the request, which an interruption does not take back. */
static void explain_interruptions(const char *notice)
{
	static const int signals[] = {SIGINT, SIGTERM};
	const struct sigaction action = {.sa_handler = report_interruption,
					 .sa_flags = (int)SA_RESETHAND};
	struct sigaction previous;

	interruption_notice = notice;
	for (size_t i = 0; i < sizeof(signals) / sizeof(*signals); i++)
		if (sigaction(signals[i], NULL, &previous) == 0 && previous.sa_handler != SIG_IGN)
			(void)sigaction(signals[i], &action, NULL);
}

/* --- workers --- */

/* Leaves `out` unchanged if the worker no longer exists. On failure, c->error has the reason. */
static int call_worker_admin(struct client *c, const struct worker_admin_request *request,
			     struct worker_admin_response *out)
{
	const struct bytes arguments = ARGUMENTS(worker_admin_request_encode, request);
	struct bytes body = {0};

	int code = client_call(c, RPC_WORKER_ADMIN, id_none, arguments, REQUEST_TIMEOUT_MS, &body);
	if (code != EXIT_OK || body.len == 0 || worker_admin_response_decode(body, out) == OK)
		return code;
	return client_fail(c, EXIT_ERROR, BAD_RESPONSE_MESSAGE);
}

/* Keeps polling across a change of director or a restart of the local agent. */
static int wait_until_drained(struct client *c, struct worker_admin_request *request,
			      struct worker_admin_response *worker)
{
	struct retry retry = retry_forever(RETRY_PROGRESS);

	request->action = WORKER_ACTION_QUERY;
	while (worker->draining && worker->job_count > 0 && retry_wait(&retry)) {
		int code = call_worker_admin(c, request, worker);
		if (code == EXIT_OK || code == EXIT_NO_DIRECTOR || code == EXIT_TIMEOUT)
			continue;
		if (c->fd >= 0 || !client_reconnect(c, REQUEST_TIMEOUT_MS))
			return fail(code, "%s", c->error);
	}
	if (!worker->draining)
		return fail(EXIT_ERROR, "%s is no longer draining: it has been enabled again",
			    worker->name);
	return EXIT_OK;
}

/* Even with --no-wait a removal is repeated briefly, because a director that loses its quorum first
 * steps down, and then has to sync the pending removal. */
static bool wait_briefly(const struct client *c, int code, struct retry *retry)
{
	return code == EXIT_NO_DIRECTOR && c->fd >= 0 && retry_wait(retry);
}

/* The node is named by its id once a director has resolved it: after a lost answer, the name could
 * mean the node's replacement. A removal does not wait for that, as it may be recorded without a
 * quorum. */
static int request_removal(struct client *c, struct worker_admin_request request,
			   struct worker_admin_response *response)
{
	const bool waits = c->wait == WAIT_ALWAYS;
	struct retry brief = retry_pausing_for(RETRY_REQUEST, REMOVE_WAIT_MS);
	bool repeats = true, may_be_applied = false;
	struct id node = id_none;
	int code = EXIT_OK;

	c->wait = WAIT_IN_CALLER;
	failover_use_key(c, RPC_WORKER_ADMIN);
	while (repeats) {
		const int64_t started_ms = monotonic_ms();

		if (id_is_none(node))
			node_results_check_removal(c, &request, &node);
		if (!id_is_none(node))
			snprintf(request.node, sizeof(request.node), "%s", id_text(node).s);
		code = call_worker_admin(c, &request, response);
		if (!client_is_retryable(code) || !c->was_connected)
			break;
		may_be_applied = may_be_applied || c->outcome_unknown;
		repeats = waits ? failover_wait(c, started_ms) : wait_briefly(c, code, &brief);
	}
	if (code == EXIT_USAGE && c->error_kind == RPC_ERROR_NOT_FOUND && !id_is_none(node))
		return EXIT_OK; /* a try whose answer was lost has removed it */
	if (code != EXIT_OK && may_be_applied && !strstr(c->error, CLIENT_OUTCOME_UNKNOWN))
		client_append_error(c, CLIENT_OUTCOME_UNKNOWN);
	return code;
}

static int remove_node(struct client *c, const struct worker_admin_request *request)
{
	struct worker_admin_response response = {0};
	const int code = request_removal(c, *request, &response);

	if (code == EXIT_NO_DIRECTOR)
		return fail(code,
			    "%s\nA removal needs a director: start the stopped schedulers, and try "
			    "again.",
			    c->error);
	const bool is_unknown = code == EXIT_USAGE && c->error_kind == RPC_ERROR_NOT_FOUND;

	if (is_unknown && text_has_prefix(request->node, UNLISTED_MEMBER_PREFIX))
		return fail(code,
			    "%s\nGive the whole id of a dead member-only node. With --force, the "
			    "removal is sent even if no member is known to list it.",
			    c->error);
	if (is_unknown)
		return fail(code,
			    "%s\nFor a dead member-only node that only other nodes list, give its "
			    "whole id as member:ID.",
			    c->error);
	if (code != EXIT_OK)
		return fail(code, "%s", c->error);
	if (request->powered_off && !response.removal_is_pending)
		print_warning("if %s had jobs, they count as lost now, and may restart elsewhere. "
			      "If it is not powered off, two attempts of them run at once.",
			      request->node);
	if (request->force && text_has_prefix(request->node, UNLISTED_MEMBER_PREFIX))
		print_warning("the removal was sent without checking the id; see whether "
			      "`witan members` on the other nodes still lists it");
	/* The documented migration procedure relies on the exit code 0. */
	if (response.removal_is_pending)
		print_warning(
			"the removal of %s is pending, because there is no quorum. The last "
			"director has recorded that all stopped schedulers give up their votes.\n"
			"To migrate, stop it and run `witan store migrate` there; do not start the "
			"others with `store = embedded`, because they can still elect a director.\n"
			"Otherwise nothing is scheduled until a majority runs again. Then repeat "
			"this "
			"command.",
			request->node);
	return EXIT_OK;
}

static int run_worker_action(struct command_context *ctx)
{
	const struct command_line *line = ctx->line;
	const enum worker_action action = (enum worker_action)line->command->action;
	struct worker_admin_request request = {.action = action,
					       .has_deadline = option_is_set(line, "--deadline")};
	struct worker_admin_response worker = {0};
	int code = options_apply(line, &request.deadline_ms);

	if (code != EXIT_OK)
		return code;
	snprintf(request.node, sizeof(request.node), "%s", line->arguments[0]);
	if (!request.node[0])
		return fail(EXIT_USAGE, "NODE is empty; `witan workers` lists the workers");
	option_copy(line, "--reason", request.reason, sizeof(request.reason));
	request.powered_off = option_is_set(line, "--powered-off");
	const bool force = option_is_set(line, "--force");

	if (action == WORKER_ACTION_REMOVE) {
		request.force = force;
		return remove_node(ctx->client, &request);
	}
	const uint64_t deadline_us =
		request.has_deadline ? clock_now_us() + request.deadline_ms * 1000 : UINT64_MAX;

	code = call_worker_admin(ctx->client, &request, &worker);
	if (code == EXIT_OK && worker.name[0] == '\0' && worker_action_sets_admin_state(action)) {
		request.action = WORKER_ACTION_QUERY;
		code = call_worker_admin(ctx->client, &request, &worker);
		if (code != EXIT_OK && ctx->client->error_kind == RPC_ERROR_NOT_FOUND)
			return EXIT_OK; /* the name of a removed worker: there is nothing to wait for */
	}
	if (code != EXIT_OK)
		return fail(code, "%s", ctx->client->error);
	if (action == WORKER_ACTION_ENABLE && worker.is_rebooting)
		print_warning("%s takes no jobs until it has rebooted: see `witan node reboots`, "
			      "and `witan node reboot --cancel`",
			      request.node);
	if (option_is_set(line, "--wait")) {
		explain_interruptions(
			"witan: interrupted, but the drain goes on; `witan node enable` ends it\n");
		code = wait_until_drained(ctx->client, &request, &worker);
	}
	if (code == EXIT_OK && action == WORKER_ACTION_DRAIN) {
		if (option_is_set(line, "--wait"))
			return node_results_wait(ctx->client, request.node, deadline_us, force);
		node_results_warn(ctx->client, request.node);
	}
	return code;
}

static int run_drains(struct command_context *ctx)
{
	return command_show_pages(ctx, &(struct pages){.method = RPC_DRAINS}, 0);
}

/* --- the local node --- */

/* The socket closes when the node exits. */
static void wait_for_exit(struct client *c)
{
	struct rpc_response response;
	uint64_t request_id;

	while (c->fd >= 0)
		(void)client_receive(c, REQUEST_TIMEOUT_MS, &request_id, &response);
}

static const char *describe_consequence(enum rpc_method method, bool force)
{
	if (method == RPC_STOP)
		return "They stay in its data directory, and can be fetched when it runs again. If "
		       "it will not,\nstart it once more and run `witan node leave`.";
	if (force)
		return "The node first tries to move them to the schedulers; --wait and its log "
		       "name "
		       "those that it could not move.";
	return "The node first moves them to the schedulers, and stays if it cannot.";
}

/* If `warning` is not NULL, the user has to confirm it. */
static int shut_down(struct command_context *ctx, enum rpc_method method, const char *warning)
{
	struct client *c = ctx->client;
	struct stop_request request = {.hand_over = option_is_set(ctx->line, "--hand-over"),
				       .has_deadline = option_is_set(ctx->line, "--deadline"),
				       .force = option_is_set(ctx->line, "--force"),
				       .follows_leave = method == RPC_LEAVE};
	const bool waits = option_is_set(ctx->line, "--wait");
	struct stop_response response = {0};
	struct bytes body = {0};
	int code = options_apply(ctx->line, &request.deadline_ms);

	if (code == EXIT_OK && method != RPC_ABORT) {
		struct client probe;

		if (client_open(&probe, ctx->config) == EXIT_OK)
			node_results_warn_local(&probe,
						describe_consequence(method, request.force));
		client_close(&probe);
	}
	if (code == EXIT_OK && warning && !option_is_set(ctx->line, "--yes"))
		code = prompt_confirm(warning);
	if (code == EXIT_OK)
		code = command_connect(ctx);
	if (code != EXIT_OK)
		return code;

	const struct id node = method == RPC_LEAVE ? node_results_local_id(c) : id_none;
	const struct bytes arguments = ARGUMENTS(stop_request_encode, &request);
	code = client_call(c, method, id_none, arguments, REQUEST_TIMEOUT_MS, &body);
	if (method == RPC_ABORT && c->fd < 0)
		return EXIT_OK; /* the node exits without responding */
	if (code != EXIT_OK)
		return fail(code, "%s", c->error);

	explain_interruptions(method == RPC_LEAVE
				      ? "witan: interrupted, but the leave goes on; the node's log "
					"tells whether it leaves or stays\n"
				      : "witan: interrupted, but the node still stops\n");
	const bool has_jobs =
		stop_response_decode(body, &response) == OK && response.running_jobs > 0;

	if (response.kept_jobs > 0)
		print_warning("this agent is a scheduler, so its %" PRIu64
			      " job(s) go on, and only its "
			      "next start reports them. To wait for jobs, add --deadline, such as "
			      "--deadline=1d",
			      response.kept_jobs);
	if (method == RPC_LEAVE && (waits || (!has_jobs && !request.force)))
		code = node_results_follow_leave(c, node, request.force);
	if (code != EXIT_OK && request.deadline_ms > 0 && c->fd >= 0)
		fputs("After a leave with --deadline, it may take no new jobs for a few minutes; "
		      "a restart of its agent ends that pause.\n",
		      stderr);
	if (code != EXIT_OK)
		return code;
	if (waits)
		wait_for_exit(c);
	else if (has_jobs)
		printf("the node stops after its last job: %" PRIu64 " running\n",
		       response.running_jobs);
	return EXIT_OK;
}

static int run_stop(struct command_context *ctx)
{
	return shut_down(ctx, RPC_STOP, NULL);
}

static int run_leave(struct command_context *ctx)
{
	return shut_down(
		ctx, RPC_LEAVE,
		"The local node will give up its vote, leave the cluster permanently and stop.");
}

static int run_abort(struct command_context *ctx)
{
	return shut_down(ctx, RPC_ABORT,
			 "The local node will exit immediately, as with kill -9, without notifying "
			 "its peers.");
}

/* --- command table --- */

static const struct command_option deadline_options[] = {
	{.name = "--deadline",
	 .value = "DURATION",
	 .help = "Terminate jobs that are still running after this time, such as 10m; their "
		 "--on-lost policy then applies",
	 .set = set_deadline},
	{0},
};

static const struct command_option reason_options[] = {
	{.name = "--reason",
	 .value = "TEXT",
	 .help = "Show this in `witan workers` until the worker is enabled again",
	 .max_len = WORKER_ADMIN_REASON_MAX},
	{0},
};

static const struct command_option drain_options[] = {
	{.name = "--wait",
	 .help = "Wait until the worker has no jobs or epilogs left, and has moved its results"},
	{.name = "--force", .help = "With --wait, succeed even if results are left on the worker"},
	{0},
};

static const struct command_option remove_options[] = {
	{.name = "--powered-off",
	 .help = "Give up a worker's jobs at once, even if its results keep it listed; if it still "
		 "runs them, they run twice"},
	{.name = "--force",
	 .help = "Give up the results that only this node has, and accept a removal that cannot be "
		 "confirmed"},
	{0},
};

static const struct command_option shutdown_options[] = {
	{.name = "--wait", .help = "Wait until the node has exited"},
	{0},
};

static const struct command_option leave_options[] = {
	{.name = "--force", .help = "Leave even if this node has the only copy of needed files"},
	{0},
};

static const struct command_option stop_options[] = {
	{.name = "--hand-over",
	 .help = "If this node is the director, let a standby take over at once"},
	{0},
};

static const struct command_option results_options[] = {
	{.name = "--release", .help = "Let the worker delete them when it needs the space"},
	{0},
};

static const struct command_option revoke_options[] = {
	{.name = "--force", .help = "Revoke it even if the store then loses its quorum"},
	{0},
};

#define WORKER_ARGUMENT                                                                            \
	{                                                                                          \
		.name = "NODE", .help = "Worker name or id prefix; see `witan workers`",           \
		.kind = VALUE_WORKER, .max_len = NAME_MAX_LEN                                      \
	}

static const struct command subcommands[] = {
	{
		.name = "drain",
		.summary = "Empty a worker for maintenance",
		.description = "The worker gets no new jobs. Running jobs continue until they end "
			       "or the deadline passes. "
			       "The drain stays with the machine's name until `witan node enable`, "
			       "also if "
			       "it is removed or reinstalled. Unfetched result files move to the "
			       "schedulers; --wait fails and names those that have not.",
		.arguments = {WORKER_ARGUMENT},
		.options = {deadline_options, reason_options, drain_options},
		.examples = {"witan node drain w1 --deadline 10m --wait"},
		.run = run_worker_action,
		.action = WORKER_ACTION_DRAIN,
	},
	{
		.name = "disable",
		.summary = "Stop assigning jobs to a worker",
		.description = "Running jobs continue. The worker stays disabled until `witan node "
			       "enable`.",
		.arguments = {WORKER_ARGUMENT},
		.options = {reason_options},
		.examples = {"witan node disable w1 --reason 'fan is broken'"},
		.run = run_worker_action,
		.action = WORKER_ACTION_DISABLE,
	},
	{
		.name = "enable",
		.summary = "Assign jobs to a disabled or drained worker again",
		.description = "Also ends the pauses that follow when an owner's jobs fail there. "
			       "The machine may be absent or removed.",
		.arguments = {WORKER_ARGUMENT},
		.examples = {"witan node enable w1"},
		.run = run_worker_action,
		.action = WORKER_ACTION_ENABLE,
	},
	{
		.name = "drains",
		.summary = "List the drained and disabled machines, with user, time and reason",
		.description =
			"Includes those that were removed. A node that joins under such a name "
			"gets no jobs until `witan node enable`.",
		.options = {output_options},
		.examples = {"witan node drains"},
		.run = run_drains,
	},
	{
		.name = "reboot",
		.summary = "Reboot workers as they become idle, a few at a time",
		.description = "Each is drained, runs its reboot_command, and returns to service "
			       "once it has "
			       "booted and is healthy. The first that does not stops the others. "
			       "The director "
			       "goes on without this command. Needs secure mode.",
		.arguments = {{.name = "NODE",
			       .help = "Worker name or id prefix; see `witan workers`",
			       .kind = VALUE_WORKER,
			       .max_len = NAME_MAX_LEN,
			       .max_count = REBOOT_NODES_MAX,
			       .optional = true}},
		.options = {node_reboot_options, json_output_options},
		.examples = {"witan node reboot --all --parallel 2 --wait",
			     "witan node reboot w1 w2 --cancel"},
		.run = node_reboot_run,
	},
	{
		.name = "reboots",
		.summary = "Show the latest reboot of each worker",
		.options = {node_reboots_options, output_options},
		.examples = {"witan node reboots"},
		.run = node_reboots_run,
	},
	{
		.name = "remove",
		.summary = "Forget a node that will not return",
		.description =
			"A member-only node must be dead or have left. If the node is a "
			"voter, its vote moves at once. "
			"Refused while it is connected, has the only copy of a needed file, or the "
			"lease of its jobs has not expired. If it does return with jobs still "
			"running, decide "
			"about them with `witan node restore` or `witan node discard`.",
		.arguments = {{.name = "NODE",
			       .help = "Node name or id prefix; see `witan members`",
			       .kind = VALUE_WORKER,
			       .max_len = NAME_MAX_LEN}},
		.options = {remove_options},
		.examples = {"witan node remove w1", "witan node remove w1 --powered-off",
			     "witan node remove member:0b3c5f7e-2a41-8d06-9c1f-5e8a7d4b6c20"},
		.run = run_worker_action,
		.action = WORKER_ACTION_REMOVE,
	},
	{
		.name = "results",
		.summary = "List the jobs whose result files wait on a worker",
		.description =
			"Prints the id of each job whose files its owner has not confirmed or "
			"deleted, oldest first. The worker has the only copy, and they count "
			"towards its quota. An operator sees only their own jobs.",
		.arguments = {WORKER_ARGUMENT},
		.options = {results_options},
		.examples = {"witan node results w1"},
		.run = node_results_run,
	},
	{
		.name = "revoke",
		.summary = "Shut a node out of a secure cluster permanently",
		.description =
			"Every node closes its connections to it, and the cluster key is replaced. "
			"Its running jobs are lost when their lease expires. Waits until all "
			"online nodes have confirmed. Asks for confirmation.",
		.arguments = {{.name = "NODE",
			       .help = "Node name or id prefix; see `witan keys`",
			       .kind = VALUE_MEMBER,
			       .max_len = NAME_MAX_LEN}},
		.options = {revoke_options, keys_wait_options, yes_options},
		.examples = {"witan node revoke w1 --yes"},
		.run = keys_run_revoke,
	},
	{
		.name = "restore",
		.summary = "Accept the jobs that a removed worker returned with",
		.description = "They continue, and their results count.",
		.arguments = {WORKER_ARGUMENT},
		.examples = {"witan node restore w1"},
		.run = run_worker_action,
		.action = WORKER_ACTION_RESTORE,
	},
	{
		.name = "discard",
		.summary = "Reject the jobs that a removed worker returned with",
		.description = "They are treated as lost, and their results do not count.",
		.arguments = {WORKER_ARGUMENT},
		.examples = {"witan node discard w1"},
		.run = run_worker_action,
		.action = WORKER_ACTION_DISCARD,
	},
	{
		.name = "stop",
		.summary = "Stop the local node gracefully",
		.description =
			"A worker exits after its last job, or at the deadline.\n"
			"Stopping the director pauses scheduling: the role is held for it until it "
			"returns or hold_timeout_s passes (10 s by default). "
			"Use --hand-over or the on_stop setting to avoid that.",
		.options = {deadline_options, shutdown_options, stop_options},
		.examples = {"witan node stop --hand-over --deadline 10m --wait"},
		.scope = SCOPE_LOCAL,
		.run = run_stop,
	},
	{
		.name = "leave",
		.summary = "Remove the local node from the cluster permanently",
		.description = "The node moves its unfetched result files to the schedulers, gives "
			       "up the director role and its vote, is removed from "
			       "the worker list, and stops. It stays if it has the only copy of a "
			       "needed file. Asks for confirmation.",
		.options = {deadline_options, shutdown_options, leave_options, yes_options},
		.examples = {"witan node leave --yes --wait"},
		.scope = SCOPE_LOCAL,
		.run = run_leave,
	},
	{
		.name = "abort",
		.summary = "Kill the local node immediately",
		.description = "The agent exits as with kill -9, without notifying its peers. Asks "
			       "for confirmation.",
		.options = {yes_options},
		.examples = {"witan node abort --yes"},
		.scope = SCOPE_LOCAL,
		.run = run_abort,
	},
	{0},
};

const struct command node_command = {
	.name = "node",
	.summary = "Drain, disable, remove or revoke a node; stop the local node",
	.examples = {"witan node drain w1 --wait", "witan node enable w1"},
	.subcommands = subcommands,
};
