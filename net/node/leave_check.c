/* Keeps a node that leaves until its files are safe, or makes it stay. */
#include "net/node/leave_check.h"

#include <stdio.h>
#include <string.h>

#include "core/base/bytes_ops.h"
#include "core/base/must.h"
#include "core/base/text.h"
#include "core/machine/respond.h"
#include "core/proto/node_rpc.h"
#include "core/proto/release.h"
#include "gossip/swim.h"
#include "net/node/internal.h"
#include "net/node/own_files.h"
#include "sched/files/transfer/transfer.h"
#include "sched/shared/api/workers.h"
#include "sched/shared/proto/results/held_results.h"
#include "sched/shared/proto/results/result_moves.h"
#include "sched/worker/worker.h"

#define REQUEST_INTERVAL_US UINT64_C(300000)
#define CLIENT_WAIT_US      UINT64_C(5000000)
#define LOGGED_JOBS_MAX     1000u

void leave_check_begin(struct node *n, uint64_t deadline_us)
{
	buffer_fini(&n->leave_check.results);
	n->leave_check =
		(struct leave_check){.deadline_us = deadline_us, .results = BUFFER_INIT(FRAME_MAX)};
}

static bool worker_has_results(const struct node *n)
{
	return n->worker && worker_holds_results(n->worker);
}

/* The keeper lets a job save its results for longer than a drain waits for it to exit. */
static bool worker_is_saving(const struct node *n)
{
	return n->worker && worker_will_save_results(n->worker);
}

static uint32_t count_pending_checkpoints(const struct node *n)
{
	return n->worker ? worker_pending_checkpoints(n->worker) : 0;
}

static bool is_moving_cache(const struct node *n)
{
	return n->worker && worker_is_moving_cache(n->worker, n->now_us);
}

static bool may_keep_copies(const struct node *n)
{
	return n->director && transfer_may_hold_pinned_files(n->transfer);
}

bool leave_check_is_needed(const struct node *n)
{
	return worker_has_results(n) || count_pending_checkpoints(n) > 0 || may_keep_copies(n);
}

bool leave_check_has_withdrawn(const struct node *n)
{
	return n->lifecycle.shutdown.leave &&
	       (n->leave_check.round != 0 || n->lifecycle.state > LIFECYCLE_STOPPING_WORKER);
}

/* Has no jobs if the director has not answered. */
static struct held_results kept_results(const struct node *n)
{
	struct held_results results;

	if (held_results_decode(buffer_bytes(&n->leave_check.results), &results) == OK)
		return results;
	results = (struct held_results){.worker = n->identity->id};
	memcpy(results.name, n->info.name, sizeof(results.name));
	return results;
}

static void log_results(struct node *n, const struct held_results *results)
{
	const size_t count = held_results_count(results);

	for (size_t i = 0; i < count && i < LOGGED_JOBS_MAX; i++)
		if (!id_is_none(held_results_job(results, i)))
			outbox_log(n->effects, LOG_LEVEL_WARN,
				   "result files were not moved: job=%s why=\"%s\"",
				   id_text(held_results_job(results, i)).s,
				   move_state_reason(held_results_state(results, i)));
	if (results->definitions[0] != '\0')
		outbox_log(n->effects, LOG_LEVEL_WARN, "uploads were not moved: of=\"%s\"",
			   results->definitions);
	if (count > LOGGED_JOBS_MAX)
		outbox_log(n->effects, LOG_LEVEL_WARN,
			   "further result files were not moved: jobs=%zu",
			   held_results_total(results) - LOGGED_JOBS_MAX);
}

static const char *describe_obstacle(const struct held_results *results)
{
	if (held_results_count(results) > 0)
		return "this node has the only copy of needed files";
	if (results->running > 0)
		return "jobs are still saving their results";
	return "no director confirms that other schedulers have this node's files";
}

static enum leave_verdict stop_waiting(struct node *n)
{
	const struct held_results results = kept_results(n);

	log_results(n, &results);
	if (n->lifecycle.shutdown.force)
		return LEAVE_GO;
	outbox_log(n->effects, LOG_LEVEL_WARN,
		   "not leaving: %s; `witan node leave --force` gives them up",
		   describe_obstacle(&results));
	return LEAVE_STAY;
}

/* The node has waited for them already, before its first poll. */
static enum leave_verdict stop_for_checkpoints(struct node *n)
{
	struct held_results results = {.worker = n->identity->id,
				       .running = count_pending_checkpoints(n)};

	memcpy(results.name, n->info.name, sizeof(results.name));
	outbox_log(n->effects, LOG_LEVEL_WARN, "checkpoints were not stored: jobs=%u",
		   results.running);
	buffer_clear(&n->leave_check.results);
	must_ok(held_results_encode(&results, &n->leave_check.results));
	return stop_waiting(n);
}

struct sole_inputs {
	struct buffer jobs, states;
	char definitions[HELD_DEFINITIONS_TEXT_MAX];
};

/* Only the director knows whether a pinned copy of results is still needed. */
static void add_sole_input(void *context, const struct file_user *user, bool is_pending)
{
	struct sole_inputs *inputs = context;
	const uint8_t state = MOVE_SOLE_INPUT;

	(void)is_pending; /* the time for that is over */
	if (user->kind == STATE_RESULT_COPY || inputs->states.len == HELD_RESULTS_MAX)
		return;
	buffer_must_append(&inputs->jobs, bytes_of(&user->job, sizeof(user->job)));
	buffer_must_append(&inputs->states, bytes_of(&state, sizeof(state)));
	if (id_is_none(user->job))
		text_append(inputs->definitions, sizeof(inputs->definitions), "%s%s %s",
			    inputs->definitions[0] != '\0' ? ", " : "",
			    user->kind == STATE_SERVICE ? "service" : "calendar entry", user->name);
}

/* The director's consent may predate the loss of another holder, and an old one ignores uploads. */
static enum leave_verdict check_own_inputs(struct node *n)
{
	struct sole_inputs inputs = {.jobs = BUFFER_INIT(HELD_RESULTS_MAX * sizeof(struct id)),
				     .states = BUFFER_INIT(HELD_RESULTS_MAX)};
	const struct sole_file_search search = {
		.node = n->identity->id, .visit = add_sole_input, .context = &inputs};
	const bool is_complete = transfer_find_sole_files(n->transfer, &search, n->now_us);
	struct held_results results = {.worker = n->identity->id,
				       .jobs = buffer_bytes(&inputs.jobs),
				       .is_moving = true,
				       .move_states = buffer_bytes(&inputs.states)};
	const bool has_any = inputs.states.len > 0;

	memcpy(results.name, n->info.name, sizeof(results.name));
	memcpy(results.definitions, inputs.definitions, sizeof(results.definitions));
	if (has_any) {
		buffer_clear(&n->leave_check.results);
		must_ok(held_results_encode(&results, &n->leave_check.results));
	}
	buffer_fini(&inputs.jobs);
	buffer_fini(&inputs.states);
	return has_any || !is_complete ? stop_waiting(n) : LEAVE_GO;
}

static void ask_director(struct node *n)
{
	const struct node_info *info = swim_node_info(n->views[VIEW_ALL], n->lifecycle.leader);
	struct worker_admin_request args = {.action = WORKER_ACTION_LEAVE,
					    .leave_round = n->leave_check.round};

	if (!info || n->now_us < n->leave_check.next_request_us)
		return;
	n->leave_check.next_request_us = n->now_us + REQUEST_INTERVAL_US;
	snprintf(args.node, sizeof(args.node), "%s", id_text(n->identity->id).s);
	const struct rpc_request request = {
		.method = RPC_WORKER_RESULTS,
		.hops = 1,
		.arguments = OUTBOX_ENCODE(n->effects, worker_admin_request_encode, &args)};

	outbox_send_request(n->effects, &(struct peer){.id = info->id, .addr = info->addr},
			    PURPOSE_RPC, LEAVE_CHECK_REQUEST_ID, &request);
}

/* UPGRADE_FROM(0.6.0): delete this. Its director lists single copies, wherever they are. */
static bool has_old_director(const struct node *n)
{
	const struct node_info *info = swim_node_info(n->views[VIEW_ALL], n->lifecycle.leader);

	return info &&
	       strncmp(info->version, RELEASE_OLDEST_PEER, strlen(RELEASE_OLDEST_PEER)) == 0;
}

/* Corrects the director's last answer by this node's own ledger. */
static void review_verdict(struct node *n, enum own_files own)
{
	struct leave_check *check = &n->leave_check;
	const bool has_lost_holder = own == OWN_FILES_SOLE && !check->had_sole_files;

	check->had_sole_files = own == OWN_FILES_SOLE;
	if (check->verdict == LEAVE_GO && has_lost_holder)
		check->verdict = LEAVE_WAIT;
	if (check->verdict != LEAVE_STAY || own == OWN_FILES_SOLE || !has_old_director(n))
		return;
	check->verdict = own == OWN_FILES_SAFE ? LEAVE_GO : LEAVE_WAIT;
	buffer_clear(&check->results);
}

static enum leave_verdict decide(struct node *n)
{
	struct leave_check *check = &n->leave_check;
	const bool force = n->lifecycle.shutdown.force;
	const bool is_saving = worker_is_saving(n);

	if (check->drained_us == 0 && is_saving)
		outbox_log(n->effects, LOG_LEVEL_INFO, "waiting for jobs that save results");
	if (check->drained_us == 0)
		check->drained_us = n->now_us;
	const bool is_late = n->now_us >= check->deadline_us &&
			     (force || n->now_us >= check->drained_us + MOVE_WAIT_US);

	if (is_saving || worker_has_results(n)) {
		if (!is_late && (is_saving || worker_is_moving_results(n->worker, n->now_us)))
			return LEAVE_WAIT;
		buffer_clear(&check->results);
		worker_encode_results(n->worker, &check->results);
		return stop_waiting(n);
	}
	if (count_pending_checkpoints(n) > 0)
		return stop_for_checkpoints(n);
	if (check->round == 0 && !is_late && is_moving_cache(n))
		return LEAVE_WAIT;
	if (check->round == 0) {
		check->round = n->wall_us; /* so that it differs after a restart */
		check->withdrawn_us = check->answered_us = n->now_us;
	}
	if (!may_keep_copies(n)) {
		buffer_clear(&check->results);
		return LEAVE_GO;
	}
	/* The director's answer leaves out the inputs of failed jobs, which are only offered. */
	const enum own_files own = node_files_check_own(n, check->withdrawn_us);
	const bool is_unanswered = n->now_us >= check->answered_us + MOVE_WAIT_US;

	review_verdict(n, own);
	if (check->verdict == LEAVE_GO && (own != OWN_FILES_PENDING || is_late))
		return check_own_inputs(n);
	if (check->verdict == LEAVE_STAY ||
	    (check->verdict == LEAVE_WAIT && (is_late || is_unanswered)))
		return stop_waiting(n);
	ask_director(n); /* also after its consent, because another holder may fail meanwhile */
	return LEAVE_WAIT;
}

static void note_uncopied_output(struct node *n)
{
	struct uncopied_output *uncopied = &n->leave_check.uncopied;

	if (n->worker)
		*uncopied = worker_find_uncopied_output(n->worker);
	if (uncopied->count > 0)
		outbox_log(n->effects, LOG_LEVEL_WARN,
			   "output was not copied: attempts=%u job=%s why=\"%s\"", uncopied->count,
			   id_text(uncopied->job).s, move_state_reason(uncopied->state));
}

enum leave_verdict leave_check_poll(struct node *n)
{
	struct leave_check *check = &n->leave_check;
	const enum leave_verdict verdict = check->is_going ? LEAVE_GO : decide(n);

	if (verdict == LEAVE_GO && !check->is_going)
		note_uncopied_output(n);
	check->is_going = verdict == LEAVE_GO;
	return check->is_going && n->now_us < check->client_until_us ? LEAVE_WAIT : verdict;
}

bool leave_check_take_response(struct node *n, const struct event *event)
{
	struct leave_check *check = &n->leave_check;
	struct rpc_response response;
	struct held_results results;

	if (event->frame.request_id != LEAVE_CHECK_REQUEST_ID)
		return false;
	if (n->lifecycle.state != LIFECYCLE_STOPPING_WORKER || check->round == 0 ||
	    check->is_going || !id_equal(event->frame.peer.id, n->lifecycle.leader) ||
	    rpc_response_decode(event->frame.body, &response) != OK || response.code != EXIT_OK ||
	    held_results_decode(response.body, &results) != OK)
		return true;
	check->answered_us = n->now_us;
	buffer_clear(&check->results);
	must_ok(held_results_encode(&results, &check->results));
	if (held_results_count(&results) == 0)
		check->verdict = LEAVE_GO;
	else
		check->verdict = held_results_are_pending(&results) ? LEAVE_WAIT : LEAVE_STAY;
	return true;
}

void leave_check_encode_results(struct node *n, struct buffer *out)
{
	struct held_results results = kept_results(n);

	if (n->lifecycle.state == LIFECYCLE_RUNNING || !n->lifecycle.shutdown.leave)
		results.leave = LEAVE_STATE_STAYED;
	else if (n->lifecycle.state == LIFECYCLE_STOPPING_WORKER && !n->leave_check.is_going)
		results.leave = LEAVE_STATE_WAITING;
	else
		results.leave = LEAVE_STATE_GOING;
	results.uncopied = n->leave_check.uncopied;
	n->leave_check.client_until_us =
		results.leave == LEAVE_STATE_WAITING ? n->now_us + CLIENT_WAIT_US : 0;
	must_ok(held_results_encode(&results, out));
}
