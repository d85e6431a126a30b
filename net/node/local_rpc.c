/* Handlers for the RPC methods that a node serves itself: status, membership, discovery, store
 * status and shutdown. */
#include "net/node/local_rpc.h"

#include "core/proto/https_status.h"
#include "core/proto/node_columns.h"
#include "core/proto/node_rpc.h"
#include "core/proto/release.h"
#include "discovery/discovery.h"
#include "gossip/swim.h"
#include "net/node/dispatch.h"
#include "net/node/file_transfer.h"
#include "net/node/health.h"
#include "net/node/lifecycle.h"
#include "net/node/node_listing.h"
#include "net/node/stats.h"
#include "sched/shared/proto/results/held_results.h"
#include "sched/store/external/external.h"
#include "sched/store/status_listing.h"
#include "sched/store/store.h"
#include "sched/worker/worker.h"

/* Frees `listing`. */
static void respond_with_listing(const struct event *event, struct listing_builder *listing,
				 struct outbox *outbox)
{
	/* Leave room for the envelope. */
	AUTO_BUFFER body = BUFFER_INIT(FRAME_MAX - NODE_RPC_SMALL_MAX);

	if (listing_encode(listing, &body) == OK)
		router_respond(event, EXIT_OK, buffer_bytes(&body), NULL, outbox);
	else
		router_respond_error(event, EXIT_ERROR, "the listing is too large for one response",
				     outbox);
	listing_fini(listing);
}

static void handle_status(struct node *n, const struct event *event,
			  const struct rpc_request *request)
{
	struct listing_builder listing;

	listing_init_view(&listing, &status_view, request, FRAME_MAX);
	node_listing_add_status(n, &listing);
	respond_with_listing(event, &listing, n->effects);
}

static void handle_members(struct node *n, const struct event *event,
			   const struct rpc_request *request)
{
	struct members_request args;
	struct listing_page page;

	if (members_request_decode(request->arguments, &args) != OK) {
		router_respond_error(event, EXIT_USAGE,
				     "unknown view; the views are: schedulers, all", n->effects);
		return;
	}
	if (!n->views[args.view]) {
		router_respond_error(event, EXIT_USAGE,
				     "this node cannot list the schedulers view; run this command "
				     "on a scheduler",
				     n->effects);
		return;
	}
	const char *error = listing_page_init(&page, request, &member_view);
	if (error) {
		router_respond_error(event, EXIT_USAGE, error, n->effects);
		return;
	}
	swim_list_members(n->views[args.view], n->now_us, &page);
	respond_with_listing(event, &page.listing, n->effects);
}

static void handle_udp_check(struct node *n, const struct event *event,
			     const struct rpc_request *request)
{
	struct udp_check_request args;

	if (udp_check_request_decode(request->arguments, &args) == OK &&
	    args.view == VIEW_SCHEDULERS && !n->views[VIEW_SCHEDULERS])
		router_respond_error(event, EXIT_USAGE,
				     "this node has no scheduler gossip port to check", n->effects);
	else
		udp_checks_start(&n->udp_checks, event, request, n->effects);
}

/* List the store's members, together with the state of the director role. */
static void handle_director_status(struct node *n, const struct event *event,
				   const struct rpc_request *request)
{
	const struct role_monitor *role = &n->lifecycle.role;
	struct store_role_columns columns = {.state = role_state_name(role->state), .held = ""};
	char held[ROLE_HELD_TEXT_MAX];
	struct store_description store;
	struct listing_builder listing;

	columns.condition = health_describe(node_health(n).cluster)->name;
	if (role_monitor_is_held_for_other(role))
		columns.held = role_held_text(&role->held, held);
	if (role->has_record) {
		columns.has_change = true;
		columns.since_us = role->record.since_us;
		columns.cause = role_record_cause(&role->record);
		columns.previous_name = role->record.previous_name;
		columns.outage_ms = role->record.outage_ms;
	}
	store_describe(n->store, n->now_us, &store);
	node_files_limit_tolerance(n, &store);
	listing_init_view(&listing, &director_view, request, FRAME_MAX);
	store_listing_add_rows(&store, &columns, &listing);
	respond_with_listing(event, &listing, n->effects);
}

/* Summarize the local store, for an operator who must choose between two stores or generations
 * after a split brain. */
static void handle_store_status(struct node *n, const struct event *event,
				const struct rpc_request *request)
{
	struct store_description store;
	struct listing_builder listing;

	store_describe(n->store, n->now_us, &store);
	if (n->external && external_problem(n->external)) {
		router_respond_error(event, EXIT_NO_DIRECTOR, external_problem(n->external),
				     n->effects);
		return;
	}
	if (!n->director || id_is_none(store.id)) {
		router_respond_error(event, EXIT_NO_DIRECTOR,
				     n->director ? "this scheduler has no store yet"
						 : "store status is available only on schedulers",
				     n->effects);
		return;
	}
	listing_init_view(&listing, &replica_view, request, FRAME_MAX);
	node_listing_add_replica(n, &store, &listing);
	respond_with_listing(event, &listing, n->effects);
}

static void handle_coordinate(struct node *n, const struct event *event)
{
	const struct bytes body = OUTBOX_ENCODE(n->effects, coordinate_response_encode,
						swim_coordinate(n->views[VIEW_ALL]));

	router_respond(event, EXIT_OK, body, NULL, n->effects);
}

static void handle_https_status(struct node *n, const struct event *event)
{
	struct https_status status = n->https ? *n->https : (struct https_status){0};

	if (!node_is_in_scheduler_view(n))
		status.relay_key_id = 0; /* it may be about to restart as a worker */
	router_respond(event, EXIT_OK, OUTBOX_ENCODE(n->effects, https_status_encode, &status),
		       NULL, n->effects);
}

static void handle_discovery(struct node *n, const struct event *event)
{
	struct listing_builder listing;

	discovery_list_status(n->discovery, n->now_us, &listing);
	respond_with_listing(event, &listing, n->effects);
}

static void handle_events(struct node *n, const struct event *event,
			  const struct rpc_request *request)
{
	struct events_request args;
	struct listing_builder listing;

	if (events_request_decode(request->arguments, &args) != OK) {
		router_respond_unreadable(event, n->effects);
		return;
	}
	listing_init_view(&listing, &history_view, request, FRAME_MAX);
	event_history_list(&n->history, &n->info, args.after, &listing);
	respond_with_listing(event, &listing, n->effects);
}

static void handle_metrics(struct node *n, const struct event *event)
{
	AUTO_BUFFER text = BUFFER_INIT(FRAME_MAX);

	if (node_stats_print(n, &text) == OK)
		router_respond(event, EXIT_OK, buffer_bytes(&text), NULL, n->effects);
	else
		router_respond_error(event, EXIT_ERROR,
				     "the metrics are too large for one response", n->effects);
}

static void handle_members_log(struct node *n, const struct event *event)
{
	struct event signal_event = node_make_event(n, EVENT_SIGNAL);

	router_respond(event, EXIT_OK, (struct bytes){0}, NULL, n->effects);
	node_dispatch_effects(n, COMPONENT_RPC);
	signal_event.signal = SIGNAL_LOG_MEMBERS;
	lifecycle_step(n, &signal_event);
	node_dispatch_effects(n, COMPONENT_LIFECYCLE);
}

/* Confirm-loss and retire are accepted only from the local socket. */
static void handle_recovery(struct node *n, const struct event *event)
{
	if (event->frame.purpose != PURPOSE_LOCAL) {
		router_respond_error(event, EXIT_DENIED, LOCAL_ONLY_ERROR, n->effects);
		return;
	}
	store_step(n->store, event, n->effects);
	node_dispatch_effects(n, COMPONENT_STORE);
}

/* Respond with the number of jobs that the shutdown waits for. */
static void respond_with_job_count(struct node *n, const struct event *event,
				   const struct shutdown_options *options)
{
	const bool keeps_jobs = n->is_agent && !options->drain && !options->leave;
	const struct stop_response response = {
		.running_jobs = options->drain && n->worker ? worker_running_count(n->worker) : 0,
		.kept_jobs = keeps_jobs ? lifecycle_unfinished_jobs(n).staying : 0,
	};

	router_respond(event, EXIT_OK, OUTBOX_ENCODE(n->effects, stop_response_encode, &response),
		       NULL, n->effects);
	node_dispatch_effects(n, COMPONENT_RPC);
}

static bool is_last_replica(const struct node *n)
{
	struct store_description store;

	store_describe(n->store, n->now_us, &store);
	return store.is_last_replica;
}

/* Acknowledge the request, then begin the shutdown. */
static void handle_shutdown(struct node *n, const struct event *event,
			    const struct rpc_request *request)
{
	struct shutdown_options options = {.leave = request->method == RPC_LEAVE,
					   .deadline_us = UINT64_MAX};
	struct stop_request args;

	if (stop_request_decode(request->arguments, &args) != OK) {
		router_respond_unreadable(event, n->effects);
		return;
	}
	if (options.leave && !args.follows_leave) { /* it would report success if the node stays */
		router_respond_error(event, EXIT_USAGE, ERROR_OLD_CLIENT, n->effects);
		return;
	}
	if (options.leave && n->director && is_last_replica(n)) {
		router_respond_error(
			event, EXIT_ERROR,
			"cannot leave: no other reachable scheduler holds the cluster's state; "
			"start another scheduler first, or stop this one with `witan node stop`",
			n->effects);
		return;
	}
	/* A scheduler should restart quickly, so it leaves its jobs running unless the request has
	 * a drain deadline. Those with `always` move, because it may not come back. */
	options.drain =
		args.has_deadline || !n->views[VIEW_SCHEDULERS] || n->lifecycle.is_finishing;
	options.moves_always = true;
	options.awaits_director = n->lifecycle.is_finishing && !args.has_deadline && !options.leave;
	options.hand_over = args.hand_over;
	options.force = args.force;
	options.has_notice = args.has_deadline && args.deadline_ms > 0;
	if (args.deadline_ms > DRAIN_MAX_MS)
		args.deadline_ms = DRAIN_MAX_MS;
	if (args.has_deadline)
		options.deadline_us = n->now_us + args.deadline_ms * 1000;
	if (options.drain)
		options.hooks_deadline_us = options.deadline_us;
	respond_with_job_count(n, event, &options);
	n->lifecycle.stopped_by_command = true;
	lifecycle_shutdown(n, &options);
	node_dispatch_effects(n, COMPONENT_LIFECYCLE);
}

static void handle_results(struct node *n, const struct event *event,
			   const struct rpc_request *request)
{
	AUTO_BUFFER body = BUFFER_INIT(FRAME_MAX - NODE_RPC_SMALL_MAX);
	struct held_results_request args;

	if (held_results_request_decode(request->arguments, &args) != OK) {
		router_respond_unreadable(event, n->effects);
		return;
	}
	if (args.of_leave) {
		leave_check_encode_results(n, &body);
		router_respond(event, EXIT_OK, buffer_bytes(&body), NULL, n->effects);
		return;
	}
	if (!n->worker) {
		router_respond_error(event, EXIT_UNAVAILABLE, "no jobs run on that node",
				     n->effects);
		return;
	}
	if (args.retry)
		worker_retry_moves(n->worker, n->now_us);
	if (args.release) {
		node_dispatch_effects(n, COMPONENT_RPC);
		worker_release_results(n->worker, n->effects);
		node_dispatch_effects(n, COMPONENT_WORKER);
	}
	if (args.with_output)
		worker_encode_results(n->worker, &body);
	else
		worker_encode_archives(n->worker, &body);
	router_respond(event, EXIT_OK, buffer_bytes(&body), NULL, n->effects);
}

void local_rpc_handle(struct node *n, const struct event *event, const struct rpc_request *request)
{
	switch (request->method) {
	case RPC_STATUS:
		handle_status(n, event, request);
		break;
	case RPC_MEMBERS:
		handle_members(n, event, request);
		break;
	case RPC_MEMBERS_WAIT:
		member_wait_handle_request(n, event, request);
		break;
	case RPC_MEMBERS_LOG:
		handle_members_log(n, event);
		break;
	case RPC_METRICS:
		handle_metrics(n, event);
		break;
	case RPC_STOP:
	case RPC_LEAVE:
	case RPC_ABORT:
		/* Only a client of the local socket may stop the node. */
		if (event->frame.purpose != PURPOSE_LOCAL)
			router_respond_error(event, EXIT_DENIED, LOCAL_ONLY_ERROR, n->effects);
		else if (request->method == RPC_ABORT)
			outbox_exit(n->effects, EXIT_ABORTED);
		else
			handle_shutdown(n, event, request);
		break;
	case RPC_PROBLEMS:
	case RPC_NODE_PROBLEMS:
		node_problems_handle_request(n, event, request);
		break;
	case RPC_HTTPS_STATUS:
		https_directory_note_request(n, event, request->arguments);
		handle_https_status(n, event);
		break;
	case RPC_POLICY:
		node_policy_handle_request(n, event);
		break;
	case RPC_ENROL_INFO:
		enrolment_handle_info(n, event);
		break;
	case RPC_INVITE_TEMPLATE:
		enrolment_handle_template(n, event);
		break;
	case RPC_DISCOVERY:
		handle_discovery(n, event);
		break;
	case RPC_UDP_CHECK:
		handle_udp_check(n, event, request);
		break;
	case RPC_EVENTS:
		handle_events(n, event, request);
		break;
	case RPC_USER_EVENT:
		user_events_handle_request(n, event, request);
		break;
	case RPC_EVENT_TAKE:
	case RPC_EVENT_DONE:
		user_events_handle_watcher(n, event, request);
		break;
	case RPC_LABELS:
	case RPC_LABELS_CHANGE:
		live_labels_handle_request(n, event, request);
		break;
	case RPC_CONFIRM_LOSS:
	case RPC_RETIRE:
		handle_recovery(n, event);
		break;
	case RPC_DIRECTOR_STATUS:
		handle_director_status(n, event, request);
		break;
	case RPC_STORE_STATUS:
		handle_store_status(n, event, request);
		break;
	case RPC_NODE_RESULTS:
		handle_results(n, event, request);
		break;
	case RPC_COORDINATE:
		handle_coordinate(n, event);
		break;
	default:
		router_respond_error(event, EXIT_USAGE, "this node does not serve that request",
				     n->effects);
		break;
	}
}
