/* Node lifecycle: startup, leadership tracking and graceful shutdown. The state diagram is in
 * internal.h. */
#include "net/node/lifecycle.h"

#include <stdio.h>

#include "core/base/minmax.h"
#include "core/base/must.h"
#include "core/machine/log_event.h"
#include "core/machine/respond.h"
#include "gossip/swim.h"
#include "net/node/dispatch.h"
#include "net/node/in_process_worker.h"
#include "net/node/reload.h"
#include "net/node/role_change.h"
#include "sched/shared/api/role.h"
#include "sched/shared/api/workers.h"
#include "sched/store/embedded/embedded.h"
#include "sched/store/external/external.h"
#include "sched/store/store.h"
#include "sched/worker/own_leases.h"
#include "sched/worker/worker.h"

/* Time allowed for committing the hold on the director role and transferring leadership. */
#define HANDOVER_TIMEOUT_US UINT64_C(5000000)
/* Between a preferred scheduler's requests for the role. Gives the director's own worker time to
 * become idle. */
#define ROLE_REQUEST_INTERVAL_US UINT64_C(10000000)
/* A backstop: the store responds within VOTE_RELEASE_TIMEOUT_MS. */
#define RELEASE_VOTE_TIMEOUT_US (VOTE_RELEASE_TIMEOUT_MS * UINT64_C(1000) + 1000000)
/* Time allowed for the workers to attach to a new director, and to confirm their extensions. */
#define EXTENSION_TIMEOUT_US     UINT64_C(5000000)
#define STOP_REQUEST_INTERVAL_US UINT64_C(50000)
/* Time allowed for gossiping the leave messages. */
#define LEAVE_TIMEOUT_US UINT64_C(2000000)
#define SHUTDOWN_POLL_US UINT64_C(20000)
/* Time allowed for the director to grant a restart grace period. Without one the normal lease
 * applies. */
#define RESTART_GRANT_TIMEOUT_US UINT64_C(1000000)
/* Time allowed for the director to acknowledge the last job results. */
#define FINAL_REPORT_TIMEOUT_US UINT64_C(5000000)
#define DRAIN_POLL_US           UINT64_C(200000)
/* Further time for it to copy their checkpoints. */
#define CHECKPOINT_TIMEOUT_US UINT64_C(60000000)

/* For which a node takes no jobs after it has refused a leave with a notice. Its machine may be
 * about to end: a spot instance gets two minutes' notice. */
#define REFUSED_LEAVE_PAUSE_S 180u

/* Duration of a failover drill, in maximum election timeouts. */
#define DRILL_ELECTIONS 4u

/* Rate limit for self-restarts, which other nodes can trigger through gossip. */
#define SELF_RESTART_INTERVAL_US UINT64_C(60000000)

/* Another peer may remember a few more starts than the first that reports a newer boot. In secure
 * mode, its report would be too late to be believed. */
#define SKIPPED_BOOTS (UINT64_C(16) << 16)

enum { TOKEN_BOOT = 1, TOKEN_RESTART };

static void save_boot_number(struct node *n, uint64_t boot, uint64_t token)
{
	char text[32];
	int len = snprintf(text, sizeof(text), "%llu\n", (unsigned long long)boot);

	must(len > 0);
	n->lifecycle.can_overwrite_boot = (size_t)len == n->lifecycle.boot_file_len;
	if (n->lifecycle.overwrite_boot) {
		outbox_append(n->effects, "node/boot", 0, bytes_of(text, (size_t)len), 0);
		outbox_sync(n->effects, "node/boot", token);
	} else {
		outbox_put(n->effects, "node/boot", bytes_of(text, (size_t)len), token);
	}
}

static void enter_booting(struct node *n)
{
	save_boot_number(n, n->info.boot, TOKEN_BOOT);
	n->lifecycle.state = LIFECYCLE_BOOTING;
	n->lifecycle.wake_us = UINT64_MAX;
}

/* Peers know a higher boot number for this node, so they discard its messages as stale. All their
 * state about us is keyed by boot number, so the only remedy is to save theirs and restart above
 * it. */
static void handle_stale_boot(struct node *n, uint64_t boot)
{
	if (n->lifecycle.state != LIFECYCLE_RUNNING || n->now_us < n->lifecycle.restart_allowed_us)
		return;
	n->lifecycle.restart_allowed_us = UINT64_MAX;
	outbox_log(n->effects, LOG_LEVEL_WARN,
		   "stale boot number (data directory restored or cloned); restarting with a "
		   "higher one: boot=%llu theirs=%llu",
		   (unsigned long long)n->info.boot, (unsigned long long)boot);
	save_boot_number(n, boot + SKIPPED_BOOTS, TOKEN_RESTART);
}

static void finish_self_restart(struct node *n, enum err err)
{
	if (err != OK) {
		outbox_log(n->effects, LOG_LEVEL_ERROR,
			   "cannot write the boot number to node/boot in the data directory: %s",
			   err_text(err));
		n->lifecycle.restart_allowed_us = n->now_us + SELF_RESTART_INTERVAL_US;
		return;
	}
	n->lifecycle.state = LIFECYCLE_STOPPED;
	outbox_exit(n->effects, EXIT_RESTART);
}

static const char *role_name(uint8_t roles)
{
	if (roles == (ROLE_SCHEDULER | ROLE_WORKER))
		return "scheduler,worker";
	return node_role_name(roles);
}

static void begin_finishing(struct node *n)
{
	lifecycle_shutdown(n, &(struct shutdown_options){.hand_over = true,
							 .drain = true,
							 .awaits_director = true,
							 .deadline_us = UINT64_MAX,
							 .hooks_deadline_us = UINT64_MAX});
}

static void enter_running(struct node *n, const struct event *event)
{
	const struct addr addr = n->info.addr;
	const uint16_t port_step = VIEW_PORT_STEP;

	n->lifecycle.state = LIFECYCLE_RUNNING;
	n->lifecycle.started_us = event->now_us;
	n->lifecycle.restart_allowed_us =
		n->lifecycle.self_restarted ? event->now_us + SELF_RESTART_INTERVAL_US : 0;
	n->lifecycle.leaderless_since_us = event->now_us;
	outbox_log_event(n->effects, LOG_LEVEL_INFO, LOG_EVENT_STARTED, log_subject_of(&n->info),
			 "started: version=%s role=%s name=%s id=%s", n->info.version,
			 n->views[VIEW_SCHEDULERS] ? "scheduler" : role_name(n->info.roles),
			 n->info.name, id_text(n->identity->id).s);
	outbox_log(n->effects, LOG_LEVEL_INFO, "listening: rpc=%s tcp", addr_text(addr).s);
	if (n->views[VIEW_SCHEDULERS])
		outbox_log(n->effects, LOG_LEVEL_INFO, "listening: schedulers=%s udp,tcp",
			   addr_text(addr_with_port(addr, (uint16_t)(addr.port + port_step))).s);
	outbox_log(n->effects, LOG_LEVEL_INFO, "listening: all=%s udp,tcp",
		   addr_text(addr_with_port(addr, (uint16_t)(addr.port + 2 * port_step))).s);
	outbox_ready(n->effects, "listening; looking for the cluster");
	node_dispatch_effects(n, COMPONENT_LIFECYCLE);
	node_notify_self_member(n);
	event_history_add(&n->history, event, "started", &n->info, "version=%s", n->info.version);
	reload_apply(n); /* the config may have changed during BOOTING */
	if (n->lifecycle.stop_requested)
		lifecycle_shutdown(n, &(struct shutdown_options){.deadline_us = UINT64_MAX});
	else if (n->lifecycle.is_finishing)
		begin_finishing(n);
}

static void handle_disk_result(struct node *n, const struct event *event)
{
	if (n->lifecycle.state == LIFECYCLE_RUNNING && event->disk.token == TOKEN_RESTART)
		finish_self_restart(n, event->disk.err);
	if (n->lifecycle.state != LIFECYCLE_BOOTING || event->disk.token != TOKEN_BOOT)
		return;
	/* Start even on a full disk: running jobs need their agent, and the agent can free space by
	 * deleting old output. */
	if (event->disk.err == ERR_NO_SPACE && n->lifecycle.can_overwrite_boot &&
	    !n->lifecycle.overwrite_boot) {
		n->lifecycle.overwrite_boot = true;
		enter_booting(n);
		return;
	}
	if (event->disk.err) {
		outbox_log(n->effects, LOG_LEVEL_ERROR,
			   "cannot write the boot number to node/boot in the data directory: %s",
			   err_text(event->disk.err));
		n->lifecycle.state = LIFECYCLE_STOPPED;
		outbox_exit(n->effects, EXIT_ERROR);
		return;
	}
	enter_running(n, event);
}

/* Called when we join another node, and also when another node joins us. */
static void mark_joined(struct node *n)
{
	if (n->lifecycle.joined)
		return;
	n->lifecycle.joined = true;
	outbox_log(n->effects, LOG_LEVEL_INFO, "joined %s: members=%u", n->keyring->cluster,
		   (unsigned)swim_size(n->views[VIEW_ALL]));
}

/* Logs only this node's own leadership. The worker logs the director that it attaches to. */
static void handle_leader_change(struct node *n, const struct event *event)
{
	struct lifecycle *lifecycle = &n->lifecycle;
	bool was_director = lifecycle->is_director;

	lifecycle->epoch = event->notification.leader.epoch;
	if (!id_is_none(event->notification.leader.node_id)) {
		lifecycle->lost_leader = id_none;
	} else if (!id_is_none(lifecycle->leader)) {
		lifecycle->lost_leader = lifecycle->leader;
		lifecycle->leaderless_since_us = n->now_us;
	}
	lifecycle->leader = event->notification.leader.node_id;
	lifecycle->is_director =
		event->notification.leader.is_self && event->notification.leader.serving;
	if (!was_director)
		lifecycle->director_since_us = n->now_us;
	if (lifecycle->is_director && !was_director)
		outbox_log_event(n->effects, LOG_LEVEL_INFO, LOG_EVENT_DIRECTOR,
				 log_subject_of(&n->info), "director is %s: epoch=%llu self=yes",
				 n->info.name, (unsigned long long)lifecycle->epoch.term);
	else if (was_director && !lifecycle->is_director)
		outbox_log_event(n->effects, LOG_LEVEL_WARN, LOG_EVENT_STEPPED_DOWN,
				 log_subject_of(&n->info), "no longer the director: epoch=%llu",
				 (unsigned long long)lifecycle->epoch.term);
}

static void handle_member_change(struct node *n, const struct event *event)
{
	event_history_member_changed(&n->history, event);
	in_process_worker_update(n);
	if (event->notification.member.state == MEMBER_ALIVE &&
	    !id_equal(event->notification.member.info->id, n->identity->id))
		mark_joined(n);
}

/* Send a request of the node's own to the director. The response is ignored. */
static void send_request(const struct peer *director, uint8_t method, struct bytes arguments,
			 struct outbox *outbox)
{
	const struct rpc_request request = {.method = method, .hops = 1, .arguments = arguments};

	outbox_send_request(outbox, director, PURPOSE_RPC, 0, &request);
}

/* --- shutdown --- */

static bool changes_role(const struct node *n)
{
	return n->lifecycle.shutdown.keeps_process && !n->lifecycle.stopped_by_command;
}

static void enter_stopped(struct node *n)
{
	n->lifecycle.state = LIFECYCLE_STOPPED;
	n->lifecycle.wake_us = UINT64_MAX;
	outbox_log(n->effects, LOG_LEVEL_INFO, "stopped: after_s=%llu",
		   (unsigned long long)((n->now_us - n->lifecycle.started_us) / 1000000));
	if (changes_role(n))
		outbox_exit(n->effects, n->director ? EXIT_RESTART : EXIT_PROMOTED);
	else
		outbox_exit(n->effects, EXIT_OK);
}

/* A node that changes its role stays in the view `all`, because it is back before anyone misses it. */
static void enter_leaving(struct node *n)
{
	if (changes_role(n) && !node_is_in_scheduler_view(n)) {
		enter_stopped(n);
		return;
	}
	n->lifecycle.state = LIFECYCLE_LEAVING;
	n->lifecycle.phase_deadline_us = n->now_us + LEAVE_TIMEOUT_US;
	if (n->worker)
		worker_prepare_exit(n->worker);
	node_dispatch_effects(n, COMPONENT_LIFECYCLE);
	if (!changes_role(n)) {
		swim_prepare_leave(n->views[VIEW_ALL], !n->lifecycle.stopped_by_command);
		swim_leave(n->views[VIEW_ALL], n->now_us, n->effects);
		node_dispatch_effects(n, COMPONENT_SWIM_ALL);
	}
	if (node_is_in_scheduler_view(n)) {
		swim_leave(n->views[VIEW_SCHEDULERS], n->now_us, n->effects);
		node_dispatch_effects(n, COMPONENT_SWIM_SCHEDULERS);
	}
}

/* The store decides what becomes of the vote. A node that only stops normally keeps it. */
static void enter_releasing_vote(struct node *n)
{
	struct notification notification = {.kind = NOTIFY_RELEASE_VOTE,
					    .vote_release.leaving = n->lifecycle.shutdown.leave};

	n->lifecycle.state = LIFECYCLE_RELEASING_VOTE;
	n->lifecycle.phase_deadline_us = n->now_us + RELEASE_VOTE_TIMEOUT_US;
	outbox_notify(n->effects, &notification);
}

static void leave_extending_leases(struct node *n)
{
	if (n->external)
		enter_releasing_vote(n);
	else
		enter_leaving(n);
}

static void enter_extending_leases(struct node *n)
{
	n->lifecycle.state = LIFECYCLE_EXTENDING_LEASES;
	n->lifecycle.phase_deadline_us = n->now_us + EXTENSION_TIMEOUT_US;
	if (!planned_stop_is_needed(n))
		leave_extending_leases(n);
}

static void poll_extension(struct node *n)
{
	if (n->now_us >= n->lifecycle.phase_deadline_us) {
		outbox_log(n->effects, LOG_LEVEL_WARN,
			   "timed out waiting for the director to extend the leases; if this stop "
			   "loses the quorum, some running jobs survive only as after a crash");
		leave_extending_leases(n);
	} else if (n->now_us >= n->lifecycle.next_stop_request_us) {
		n->lifecycle.next_stop_request_us = n->now_us + STOP_REQUEST_INTERVAL_US;
		planned_stop_send_request(n);
	}
}

/* Releasing the vote can save the embedded store's quorum, but ends an external store's term. So
 * the leases are extended after that in the first case, and before it in the second. */
static void leave_handing_over(struct node *n)
{
	if (n->external)
		enter_extending_leases(n);
	else
		enter_releasing_vote(n);
}

static void leave_releasing_vote(struct node *n)
{
	if (n->external)
		enter_leaving(n);
	else
		enter_extending_leases(n);
}

/* The director as the worker knows it, or for a scheduler without one, as the store does. */
static bool find_director(const struct node *n, struct peer *out)
{
	const struct node_info *info = swim_node_info(n->views[VIEW_ALL], n->lifecycle.leader);

	if (n->worker)
		return worker_director(n->worker, out);
	if (info)
		*out = (struct peer){.id = info->id, .addr = info->addr};
	return n->director && info;
}

/* Ask the director to remove this leaving node. Best effort: if the request is lost, an operator
 * has to remove it. */
static void deregister(struct node *n)
{
	struct worker_admin_request request = {.action = WORKER_ACTION_LEAVE};
	struct peer director;

	if (!find_director(n, &director) || (n->worker && worker_running_count(n->worker) > 0))
		return;
	if (n->worker)
		worker_leave(n->worker);
	snprintf(request.node, sizeof(request.node), "%s", id_text(n->identity->id).s);
	send_request(&director, RPC_WORKER_ADMIN,
		     OUTBOX_ENCODE(n->effects, worker_admin_request_encode, &request), n->effects);
}

static void enter_handing_over(struct node *n)
{
	struct notification notification = {.kind = NOTIFY_STOP};

	n->lifecycle.state = LIFECYCLE_HANDING_OVER;
	n->lifecycle.phase_deadline_us = n->now_us + HANDOVER_TIMEOUT_US;
	n->lifecycle.wake_us = n->now_us + SHUTDOWN_POLL_US;
	if (n->lifecycle.shutdown.leave)
		deregister(n);
	notification.stop.hand_over = n->lifecycle.shutdown.hand_over ||
				      n->lifecycle.shutdown.leave || config_hands_over(n->config);
	notification.stop.hold_s = n->config->hold_timeout_s;
	if (n->director)
		outbox_notify(n->effects, &notification);
	else
		leave_handing_over(n);
}

/* For jobs that are told to end now. One that is stuck, or whose keeper hangs, must not hold up the stop. */
static uint64_t last_report_deadline_us(const struct node *n)
{
	return n->now_us + n->policy.current.kill_after_s * UINT64_C(1000000) +
	       FINAL_REPORT_TIMEOUT_US;
}

/* The worker stops first, so that there is still a director to receive its reports. It gets no new
 * jobs from here on. */
static void enter_stopping_worker(struct node *n)
{
	const struct shutdown_options *options = &n->lifecycle.shutdown;
	uint32_t running = worker_running_count(n->worker);

	n->lifecycle.state = LIFECYCLE_STOPPING_WORKER;
	n->lifecycle.wake_us = n->now_us;
	n->lifecycle.phase_deadline_us = options->leave || (options->drain && running > 0)
						 ? UINT64_MAX
						 : n->now_us + RESTART_GRANT_TIMEOUT_US;
	node_dispatch_effects(n, COMPONENT_LIFECYCLE);
	if (options->leave)
		worker_move_results(n->worker, n->now_us);
	if (options->moves_always && !options->drain) {
		own_leases_stop_always(n->worker);
		if (own_leases_count_always(n->worker) > 0)
			n->lifecycle.phase_deadline_us = last_report_deadline_us(n);
	}
	if (options->drain)
		worker_set_accepting(n->worker, n->now_us, false, n->effects);
	else
		worker_prepare_restart(n->worker, n->now_us, n->effects);
	node_dispatch_effects(n, COMPONENT_WORKER);
	if (options->drain && running > 0)
		outbox_log(n->effects, LOG_LEVEL_INFO,
			   "draining: will stop after the last job: running=%u", running);
}

static bool is_saving_checkpoint(const struct node *n)
{
	return n->lifecycle.shutdown.drain && worker_pending_checkpoints(n->worker) > 0 &&
	       n->now_us < n->lifecycle.phase_deadline_us + CHECKPOINT_TIMEOUT_US;
}

/* A node that leaves has no next start, so it waits past its deadline. Hooks have a timeout. */
static bool awaits_hooks(const struct node *n)
{
	const struct shutdown_options *options = &n->lifecycle.shutdown;

	return (options->leave || n->now_us < options->hooks_deadline_us) &&
	       hooks_are_running(n->worker);
}

static bool awaits_report(const struct node *n)
{
	const uint64_t outage_us = n->policy.current.planned_outage_grace_s * UINT64_C(1000000);

	return n->lifecycle.shutdown.awaits_director && worker_held_count(n->worker) > 0 &&
	       n->now_us < n->lifecycle.phase_deadline_us + outage_us;
}

/* Returns true until their ends are reported, or the time for that is over. */
static bool poll_always_jobs(struct node *n)
{
	const struct shutdown_options *options = &n->lifecycle.shutdown;

	if (options->drain || !options->moves_always)
		return false;
	if (own_leases_count_always(n->worker) == 0)
		n->lifecycle.phase_deadline_us = min_u64(n->lifecycle.phase_deadline_us,
							 n->now_us + FINAL_REPORT_TIMEOUT_US);
	return own_leases_count_held_always(n->worker) > 0 &&
	       n->now_us < n->lifecycle.phase_deadline_us;
}

static void pause_after_leave(struct node *n)
{
	n->lifecycle.accept_jobs_us = n->now_us + REFUSED_LEAVE_PAUSE_S * UINT64_C(1000000);
	outbox_log(n->effects, LOG_LEVEL_WARN,
		   "pausing new jobs, because the leave had a deadline and the machine may end; a "
		   "restart of the agent ends the pause: for_s=%u",
		   REFUSED_LEAVE_PAUSE_S);
	node_dispatch_effects(n, COMPONENT_LIFECYCLE);
}

static void accept_jobs(struct node *n)
{
	n->lifecycle.accept_jobs_us = 0;
	node_dispatch_effects(n, COMPONENT_LIFECYCLE);
	worker_set_accepting(n->worker, n->now_us, true, n->effects);
	node_dispatch_effects(n, COMPONENT_WORKER);
}

static void cancel_leave(struct node *n)
{
	const bool has_notice = n->lifecycle.shutdown.has_notice;

	n->lifecycle.state = LIFECYCLE_RUNNING;
	n->lifecycle.wake_us = UINT64_MAX;
	n->lifecycle.shutdown = (struct shutdown_options){0};
	n->lifecycle.stopped_by_command = false;
	if (!n->worker)
		return;
	node_dispatch_effects(n, COMPONENT_LIFECYCLE);
	worker_cancel_leave(n->worker, n->now_us);
	if (has_notice)
		pause_after_leave(n);
	if (n->now_us >= n->lifecycle.accept_jobs_us)
		accept_jobs(n);
	in_process_worker_update(n);
}

static void poll_leave_check(struct node *n)
{
	const enum leave_verdict verdict =
		n->lifecycle.shutdown.leave ? leave_check_poll(n) : LEAVE_GO;

	switch (verdict) {
	case LEAVE_WAIT:
		n->lifecycle.wake_us = n->now_us + SHUTDOWN_POLL_US;
		break;
	case LEAVE_GO:
		enter_handing_over(n);
		break;
	case LEAVE_STAY:
		cancel_leave(n);
		break;
	}
}

/* At the drain deadline, stop the remaining jobs and allow time for them to exit. Results that
 * cannot be reported in time stay in the spool for the next start. */
static void poll_worker_shutdown(struct node *n)
{
	struct shutdown_options *options = &n->lifecycle.shutdown;
	bool worker_done =
		options->drain ? worker_can_stop(n->worker) : worker_can_restart(n->worker);
	bool has_jobs = worker_running_count(n->worker) > 0;
	const bool may_take_long = options->drain && (has_jobs || options->awaits_director);

	n->lifecycle.wake_us = n->now_us + (may_take_long ? DRAIN_POLL_US : SHUTDOWN_POLL_US);
	if (poll_always_jobs(n))
		return;
	if (options->drain && has_jobs && n->now_us >= options->deadline_us) {
		options->deadline_us = UINT64_MAX;
		n->lifecycle.phase_deadline_us = last_report_deadline_us(n);
		node_dispatch_effects(n, COMPONENT_LIFECYCLE);
		if (options->leave)
			worker_stop_jobs_to_leave(n->worker, n->now_us, n->effects);
		else
			worker_stop_jobs(n->worker, n->now_us, n->effects);
		node_dispatch_effects(n, COMPONENT_WORKER);
	} else if (worker_done || n->now_us >= n->lifecycle.phase_deadline_us) {
		if (!is_saving_checkpoint(n) && !awaits_hooks(n) && !awaits_report(n))
			poll_leave_check(n);
	} else if (!has_jobs && n->lifecycle.phase_deadline_us == UINT64_MAX) {
		n->lifecycle.phase_deadline_us = n->now_us + FINAL_REPORT_TIMEOUT_US;
	}
}

void lifecycle_shutdown(struct node *n, const struct shutdown_options *options)
{
	struct peer director;

	/* A signal, a stop or a forced leave ends the wait for a successor. */
	if (n->lifecycle.state > LIFECYCLE_STOPPING_WORKER && (!options->leave || options->force))
		n->lifecycle.shutdown.force = true;
	if (n->lifecycle.state != LIFECYCLE_RUNNING &&
	    n->lifecycle.state != LIFECYCLE_STOPPING_WORKER)
		return;
	n->lifecycle.shutdown = *options;
	outbox_log_event(n->effects, LOG_LEVEL_INFO, LOG_EVENT_STOPPING, log_subject_of(&n->info),
			 "%s: role=%s", options->leave ? "leaving" : "stopping",
			 role_name(n->info.roles));
	/* Jobs that cannot outlive the agent are ended now, while it can still report that. */
	if (n->lifecycle.exit_ends_jobs && !options->keeps_process && !options->drain &&
	    !options->leave) {
		n->lifecycle.shutdown.drain = true;
		n->lifecycle.shutdown.deadline_us = n->now_us;
	}
	/* Always drain when leaving, or when there are no jobs to keep across a restart. */
	n->lifecycle.shutdown.drain |=
		options->leave || (n->worker && worker_running_count(n->worker) == 0);
	if (options->leave && n->worker) /* a drain's copies may have been lost since */
		worker_retry_moves(n->worker, n->now_us);
	const bool checks_results = options->leave && leave_check_is_needed(n);

	if (options->leave)
		leave_check_begin(n, options->deadline_us);
	if (n->worker &&
	    (checks_results || options->awaits_director || worker_running_count(n->worker) > 0 ||
	     awaits_hooks(n) || worker_director(n->worker, &director))) {
		enter_stopping_worker(n);
	} else if (checks_results) {
		n->lifecycle.state = LIFECYCLE_STOPPING_WORKER;
		n->lifecycle.wake_us = n->now_us;
	} else {
		enter_handing_over(n);
	}
}

static bool has_left_all_views(const struct node *n)
{
	return (changes_role(n) || swim_has_left(n->views[VIEW_ALL])) &&
	       (!node_is_in_scheduler_view(n) || swim_has_left(n->views[VIEW_SCHEDULERS]));
}

/* Move to the next shutdown state if the current one has finished or timed out. */
static void advance_shutdown(struct node *n)
{
	bool timed_out = n->now_us >= n->lifecycle.phase_deadline_us;

	if (n->lifecycle.state == LIFECYCLE_STOPPING_WORKER) {
		if (n->worker)
			poll_worker_shutdown(n);
		else
			poll_leave_check(n);
		return;
	}
	if (n->lifecycle.state == LIFECYCLE_HANDING_OVER && timed_out) {
		outbox_log(n->effects, LOG_LEVEL_WARN,
			   "timed out holding or transferring the director role; a new director "
			   "will be elected");
		leave_handing_over(n);
	} else if (n->lifecycle.state == LIFECYCLE_RELEASING_VOTE && timed_out) {
		leave_releasing_vote(n);
	} else if (n->lifecycle.state == LIFECYCLE_EXTENDING_LEASES) {
		poll_extension(n);
	} else if (n->lifecycle.state == LIFECYCLE_LEAVING &&
		   (timed_out || has_left_all_views(n))) {
		enter_stopped(n);
		return;
	}
	if (n->lifecycle.state >= LIFECYCLE_HANDING_OVER && n->lifecycle.state <= LIFECYCLE_LEAVING)
		n->lifecycle.wake_us = n->now_us + SHUTDOWN_POLL_US;
}

/* While a majority of the voters runs, a release fails only because some cannot write, as with a full
 * disk. If this node went then, the others might never have a quorum again. */
static bool awaits_successor(const struct node *n)
{
	return n->embedded && n->lifecycle.shutdown.leave && !n->lifecycle.shutdown.force &&
	       n->now_us < n->leave_check.deadline_us && embedded_should_retry_leave(n->embedded);
}

static void retry_vote_release(struct node *n)
{
	if (!n->lifecycle.has_logged_vote_wait)
		outbox_log(n->effects, LOG_LEVEL_WARN,
			   "not leaving yet: the other voters cannot commit this node's removal; "
			   "free or repair the disk of each that `witan director` lists as "
			   "unhealthy, or risk the quorum with `witan node leave --force`");
	n->lifecycle.has_logged_vote_wait = true;
	enter_releasing_vote(n);
}

static void handle_vote_released(struct node *n, const struct event *event)
{
	bool is_self = id_is_none(event->notification.vote_release.node) ||
		       id_equal(event->notification.vote_release.node, n->identity->id);

	if (n->lifecycle.state != LIFECYCLE_RELEASING_VOTE || !is_self)
		return;
	if (event->notification.vote_release.result == VOTE_RELEASE_FAILED && awaits_successor(n)) {
		retry_vote_release(n);
		return;
	}
	if (event->notification.vote_release.result == VOTE_RELEASE_DONE)
		outbox_log(n->effects, LOG_LEVEL_INFO,
			   "vote given up: this node no longer counts towards the quorum");
	else if (event->notification.vote_release.result == VOTE_RELEASE_FAILED &&
		 n->lifecycle.shutdown.leave)
		outbox_log(n->effects, LOG_LEVEL_WARN,
			   "leaving while still a voter: timed out transferring the vote; keep the "
			   "data directory until `witan director` shows that the other nodes have "
			   "a quorum");
	leave_releasing_vote(n);
}

/* Mute the store long enough for its peers to notice and to hold more than one election. */
static void mute_store(struct node *n)
{
	uint64_t election_max_us = store_status(n->store).election_timeout_us;

	n->lifecycle.store_muted_until_us = n->now_us + DRILL_ELECTIONS * election_max_us;
	if (n->external)
		external_abstain(n->external, n->lifecycle.store_muted_until_us);
	outbox_log(n->effects, LOG_LEVEL_WARN,
		   "drill: dropping store traffic to force a failover: for_ms=%llu",
		   (unsigned long long)(DRILL_ELECTIONS * election_max_us / 1000));
}

static void handle_signal(struct node *n, const struct event *event)
{
	switch (event->signal) {
	case SIGNAL_STOP:
		lifecycle_shutdown(n, &(struct shutdown_options){.deadline_us = UINT64_MAX});
		break;
	case SIGNAL_RELOAD:
		reload_apply(n);
		break;
	case SIGNAL_RESTART:
		/* No peer is reachable, so there is nothing to hand over. Jobs keep running. */
		if (n->lifecycle.state == LIFECYCLE_RUNNING ||
		    (n->lifecycle.state == LIFECYCLE_STOPPING_WORKER &&
		     n->lifecycle.shutdown.awaits_director)) {
			n->lifecycle.state = LIFECYCLE_STOPPED;
			outbox_exit(n->effects, EXIT_RESTART);
		}
		break;
	case SIGNAL_LOG_MEMBERS:
		swim_log_members(n->views[VIEW_ALL], n->now_us, n->effects);
		if (node_is_in_scheduler_view(n))
			swim_log_members(n->views[VIEW_SCHEDULERS], n->now_us, n->effects);
		break;
	}
}

void lifecycle_step(struct node *n, const struct event *event)
{
	if (n->lifecycle.state < LIFECYCLE_RUNNING && event->kind == EVENT_SIGNAL)
		n->lifecycle.stop_requested = event->signal == SIGNAL_STOP;
	if (n->lifecycle.state == LIFECYCLE_NEW) {
		enter_booting(n);
		return;
	}
	if (event->kind == EVENT_DISK) {
		handle_disk_result(n, event);
	} else if (event->kind == EVENT_SIGNAL) {
		handle_signal(n, event);
	} else if (event->kind == EVENT_FRAME) { /* FRAME_STOP_READY */
		if (n->lifecycle.state == LIFECYCLE_EXTENDING_LEASES)
			leave_extending_leases(n);
	} else if (event->kind == EVENT_NOTIFICATION) {
		if (event->notification.kind == NOTIFY_JOINED &&
		    event->notification.candidate.view == VIEW_ALL)
			mark_joined(n);
		else if (event->notification.kind == NOTIFY_LEADER)
			handle_leader_change(n, event);
		else if (event->notification.kind == NOTIFY_MEMBER &&
			 event->notification.member.view == VIEW_ALL)
			handle_member_change(n, event);
		else if (event->notification.kind == NOTIFY_STOPPED &&
			 n->lifecycle.state == LIFECYCLE_HANDING_OVER)
			leave_handing_over(n);
		else if (event->notification.kind == NOTIFY_VOTE_RELEASED)
			handle_vote_released(n, event);
		else if (event->notification.kind == NOTIFY_MUTE)
			mute_store(n);
		else if (event->notification.kind == NOTIFY_STALE_BOOT)
			handle_stale_boot(n, event->notification.stale_boot.boot);
	}
	reload_turn(n);
	advance_shutdown(n);
}

/* --- director role --- */

static bool wants_director_role(const struct node *n)
{
	enum role_state state = n->lifecycle.role.state;

	return n->config->preferred && n->lifecycle.state == LIFECYCLE_RUNNING &&
	       !n->lifecycle.is_director && !id_is_none(n->lifecycle.leader) &&
	       (state == ROLE_COUPLED || state == ROLE_SWITCHED_OVER || state == ROLE_FAILED_OVER);
}

/* Ask the director to switch over to this preferred scheduler. It refuses while an operator's
 * choice is in force. */
static void request_director_role(struct node *n)
{
	const struct node_info *info = swim_node_info(n->views[VIEW_ALL], n->lifecycle.leader);
	struct switchover_request request = {.wait = true, .preferred = true};

	if (info == NULL)
		return;
	struct peer to = {.id = info->id, .addr = info->addr};
	snprintf(request.to, sizeof(request.to), "%s", id_text(n->identity->id).s);
	send_request(&to, RPC_SWITCH_OVER,
		     OUTBOX_ENCODE(n->effects, switchover_request_encode, &request), n->effects);
	outbox_log_event(n->effects, LOG_LEVEL_INFO, LOG_EVENT_OTHER, log_subject_of(info),
			 "director role requested: from=%s why=\"preferred\"", info->name);
}

static void record_role_state(struct node *n)
{
	struct event event = node_make_event(n, EVENT_WAKE);
	enum role_state state = n->lifecycle.role.state;

	if (state == n->lifecycle.recorded_role_state)
		return;
	event_history_add(&n->history, &event, "state", NULL, "from=%s to=%s",
			  role_state_name(n->lifecycle.recorded_role_state),
			  role_state_name(state));
	n->lifecycle.recorded_role_state = state;
}

void lifecycle_turn(struct node *n)
{
	reload_detect_keeper_limits(n);
	if (n->lifecycle.state == LIFECYCLE_RUNNING && n->lifecycle.accept_jobs_us != 0 &&
	    n->now_us >= n->lifecycle.accept_jobs_us)
		accept_jobs(n);
	if (n->worker && n->lifecycle.state == LIFECYCLE_RUNNING && worker_has_idled(n->worker)) {
		outbox_log(n->effects, LOG_LEVEL_INFO, "idle for longer than idle_leave_s");
		n->lifecycle.stopped_by_command = true;
		lifecycle_shutdown(
			n, &(struct shutdown_options){.leave = true, .deadline_us = UINT64_MAX});
	}
	if (n->lifecycle.state == LIFECYCLE_RUNNING && n->lifecycle.is_finishing)
		begin_finishing(n); /* a leave was refused */
	if (n->lifecycle.state == LIFECYCLE_RUNNING && role_change_is_due(n))
		lifecycle_shutdown(n, &(struct shutdown_options){.hand_over = true,
								 .keeps_process = true,
								 .deadline_us = UINT64_MAX});
	if (!n->director)
		return;
	if (n->external)
		external_observe_gossip(n->external, swim_size(n->views[VIEW_ALL]),
					n->metrics->values[METRIC_PACKETS_RECEIVED]);
	if (n->external && n->worker)
		external_observe_term(n->external, worker_epoch(n->worker).term);

	const struct store_status status = store_status(n->store);
	struct store_description store;

	if (status.state == STORE_NO_QUORUM)
		store_describe(n->store, n->now_us, &store);
	const struct role_observation observed = {
		.now_us = n->now_us,
		.store = status.state,
		.epoch = n->lifecycle.epoch,
		.director = n->lifecycle.leader,
		.position = status.stats.applied,
		.map = store_map(n->store),
		.reason = status.reason,
		.missing = status.state == STORE_NO_QUORUM ? &store.missing : NULL,
	};
	role_monitor_turn(&n->lifecycle.role, &observed, n->effects);
	record_role_state(n);
	if (!wants_director_role(n)) {
		n->lifecycle.next_role_request_us = UINT64_MAX;
	} else if (n->lifecycle.next_role_request_us == UINT64_MAX) {
		/* Let the cluster settle before the first request. */
		n->lifecycle.next_role_request_us = n->now_us + ROLE_REQUEST_INTERVAL_US;
	} else if (n->lifecycle.next_role_request_us <= n->now_us) {
		n->lifecycle.next_role_request_us = n->now_us + ROLE_REQUEST_INTERVAL_US;
		request_director_role(n);
	}
}

uint64_t lifecycle_deadline_us(const struct node *n)
{
	uint64_t earliest_us = n->lifecycle.wake_us;

	if (n->lifecycle.state == LIFECYCLE_RUNNING)
		earliest_us = min_u64(earliest_us, n->lifecycle.next_info_update_us);
	if (n->lifecycle.state == LIFECYCLE_RUNNING && n->lifecycle.accept_jobs_us != 0)
		earliest_us = min_u64(earliest_us, n->lifecycle.accept_jobs_us);
	if (!n->director)
		return earliest_us;
	earliest_us = min_u64(earliest_us, role_monitor_deadline_us(&n->lifecycle.role));
	return min_u64(earliest_us, n->lifecycle.next_role_request_us);
}

struct unfinished_jobs lifecycle_unfinished_jobs(const struct node *n)
{
	if (!n->worker || n->lifecycle.exit_ends_jobs)
		return (struct unfinished_jobs){0};
	const uint32_t moving = own_leases_count_held_always(n->worker);

	return (struct unfinished_jobs){.staying = worker_held_count(n->worker) - moving,
					.moving = moving};
}
