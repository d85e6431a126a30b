/* The director's part in rolling reboots. */
#include "sched/director/control/workers/reboots.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#include "core/base/text.h"
#include "sched/director/control/context.h"
#include "sched/director/control/results/result_copies.h"
#include "sched/director/control/role/failover.h"
#include "sched/director/control/role/standbys.h"
#include "sched/director/control/txn.h"
#include "sched/director/control/workers/announce.h"
#include "sched/director/control/workers/drains.h"
#include "sched/director/control/workers/launch_tickets.h"
#include "sched/director/control/workers/worker_problems.h"
#include "sched/director/control/workers/worker_registry.h"
#include "sched/shared/api/reboots.h"
#include "sched/shared/proto/messages/reboot_protocol.h"

/* A reboot takes minutes, so polling is soon enough for everything that it waits for. */
#define POLL_US         UINT64_C(500000)
#define BLOCKED_AFTER_S 900u

struct reboots_state {
	uint64_t check_us; /* UINT64_MAX while no reboot is unfinished */
};

static bool is_self(const struct director *d, const struct worker_entry *worker)
{
	return id_equal(worker->id, d->config.self);
}

bool reboots_has_booted(const struct worker_entry *worker)
{
	return memcmp(worker->machine_boot, worker->reboot.machine_boot,
		      sizeof(worker->machine_boot)) != 0;
}

/* Only the reboot may end a job that has outlived SIGKILL. */
static uint32_t count_jobs(const struct worker_entry *worker)
{
	const uint32_t count = worker_entry_job_count(worker);

	return count - MIN(count, worker->samples.stuck_count) +
	       worker_entry_has_pinned_jobs(worker);
}

/* The job that needs it would be refused by one worker after another during the reboot, and fail. */
static bool has_uncopied_input(const struct director *d, const struct worker_entry *worker)
{
	return d->now_us < worker->sole_results.uncopied_until_us;
}

enum store_duty reboots_store_duty(const struct director *d, const struct worker_entry *worker)
{
	if (is_self(d, worker) && !standbys_first_ready(d))
		return DUTY_NEEDED;
	return d->config.store_duty ? d->config.store_duty(d->config.context, worker->id)
				    : DUTY_NONE;
}

/* Why a worker that has booted is not back yet, or NULL. Until its first health check has passed, it
 * attaches as unhealthy. */
static const char *health_problem(const struct director *d, const struct worker_entry *worker)
{
	const struct standby *standby = standbys_find(d, worker->id);

	if (!worker_entry_is_reconciled(worker))
		return "it is not connected";
	if (worker->unhealthy)
		return worker->self_test_detail ? worker->self_test_detail : "it is unhealthy";
	if (worker_entry_status(&d->workers, worker) == WORKER_STATUS_INCOMPATIBLE)
		return "its settings or its version are incompatible";
	if (worker->runs_jobs && worker->slots == 0)
		return "it offers no slots";
	if (standby && !(standby->reachable && standby->caught_up))
		return "its copy of the state is not up to date";
	return NULL;
}

static const char *describe_wait(const struct director *d, const struct worker_entry *worker)
{
	if (!worker_entry_is_reconciled(worker))
		return worker->reboot.state == REBOOT_RESTARTING ? "it is down"
								 : "it is not connected";
	if (count_jobs(worker) > 0)
		return "it has jobs";
	if (has_uncopied_input(d, worker))
		return "it has the only copy of a job's input: see `witan node results`";
	if (result_copies_may_read(d, worker))
		return "results are being copied to the schedulers";
	if (reboots_store_duty(d, worker) == DUTY_NEEDED)
		return "the store cannot spare it: see `witan director`";
	if (worker->reboot.state != REBOOT_RESTARTING)
		return "it waits for its turn";
	return is_self(d, worker) ? "it is still the director" : "its machine has not gone down";
}

const char *reboots_describe(const struct director *d, const struct worker_entry *worker,
			     char out[REBOOT_DETAIL_MAX])
{
	const struct worker_reboot *reboot = &worker->reboot;
	const char *problem = health_problem(d, worker);

	out[0] = '\0';
	if (reboot->state == REBOOT_FAILED)
		snprintf(out, REBOOT_DETAIL_MAX, "%s", reboot->failure);
	else if (reboot->state == REBOOT_STOPPED)
		snprintf(out, REBOOT_DETAIL_MAX, "another worker has failed to reboot");
	else if (reboot_state_is_active(reboot->state) && !reboots_has_booted(worker))
		snprintf(out, REBOOT_DETAIL_MAX, "%s", describe_wait(d, worker));
	else if (reboot_state_is_active(reboot->state) && problem)
		snprintf(out, REBOOT_DETAIL_MAX, "it has booted, but: %s", problem);
	return out;
}

/* Jobs may take any time, and so may the workers before it. A restart has its own timeout. */
static bool is_blocked(const struct director *d, const struct worker_entry *worker)
{
	if (!reboot_state_is_active(worker->reboot.state) ||
	    worker->reboot.state == REBOOT_RESTARTING || !worker_entry_is_reconciled(worker) ||
	    count_jobs(worker) > 0)
		return false;
	if (reboots_has_booted(worker))
		return health_problem(d, worker) != NULL;
	return has_uncopied_input(d, worker) || result_copies_may_read(d, worker) ||
	       reboots_store_duty(d, worker) == DUTY_NEEDED;
}

static void list_blocked(const struct director *d, const struct worker_entry *worker,
			 struct problem_list *list)
{
	char detail[REBOOT_DETAIL_MAX], text[PROBLEM_TEXT_MAX];

	snprintf(text, sizeof(text), "its reboot waits: %.128s",
		 reboots_describe(d, worker, detail));
	worker_problems_add(list, PROBLEM_OVERDUE, worker, text)->after_s = BLOCKED_AFTER_S;
}

void reboots_list_problems(const struct director *d, struct problem_list *list)
{
	uint32_t stopped_count = 0;
	uint64_t stopped_us = 0;

	for (uint32_t i = 0; i < d->workers.count; i++) {
		const struct worker_entry *worker = d->workers.entries[i];
		const struct worker_reboot *reboot = &worker->reboot;

		if (reboot->state == REBOOT_FAILED)
			worker_problems_add(list, PROBLEM_REBOOT_FAILED, worker, reboot->failure)
				->since_us = reboot->since_us;
		if (is_blocked(d, worker))
			list_blocked(d, worker, list);
		if (reboot->state == REBOOT_STOPPED && stopped_count++ == 0)
			stopped_us = reboot->since_us;
	}
	if (stopped_count > 0)
		problem_add(list, PROBLEM_REBOOTS_STOPPED, PROBLEM_SUBJECT_CLUSTER,
			    "%u worker(s) were not rebooted, because another has failed to",
			    stopped_count)
			->since_us = stopped_us;
}

/* A new director gives every worker one lease to find it. */
static bool is_overdue(const struct director *d, const struct worker_reboot *reboot)
{
	return d->wall_us >= reboot->since_us + reboot->options.timeout_s * SECOND_US &&
	       d->now_us >= d->serving_since_us + d->config.lease_ms * UINT64_C(1000);
}

static struct reboot_candidate observe(const struct director *d, const struct worker_entry *worker)
{
	const struct worker_reboot *reboot = &worker->reboot;

	return (struct reboot_candidate){
		.state = reboot->state,
		.parallel = reboot->options.parallel,
		.job_count = count_jobs(worker) + result_copies_may_read(d, worker),
		.duty = reboots_store_duty(d, worker),
		.when_idle = reboot->options.when_idle,
		.is_connected = worker_entry_is_reconciled(worker),
		.is_absent = worker->absence.since_us != 0,
		.has_uncopied_input = has_uncopied_input(d, worker),
		.has_booted = reboots_has_booted(worker),
		.is_healthy = health_problem(d, worker) == NULL,
		.has_failed = reboot->failure[0] != '\0' || is_overdue(d, reboot),
		.is_director = is_self(d, worker),
	};
}

static void record_timeout(const struct director *d, struct worker_entry *worker)
{
	struct worker_reboot *reboot = &worker->reboot;
	char detail[REBOOT_DETAIL_MAX];

	snprintf(reboot->failure, sizeof(reboot->failure), "not back after %.16s: %.90s",
		 text_duration(reboot->options.timeout_s * SECOND_US).s,
		 reboots_describe(d, worker, detail));
	text_sanitize(reboot->failure, false); /* it may have been cut within a character */
}

void reboots_stage(struct director *d, struct worker_entry *worker, enum reboot_state next)
{
	struct worker_reboot *reboot = &worker->reboot;
	char name[NAME_MAX_LEN + 1];

	if (next == REBOOT_FAILED && reboot->failure[0] == '\0')
		record_timeout(d, worker);
	worker_reboot_move(reboot, next, txn_time(d));
	worker_registry_update(d, worker, ON_COMMIT_WORKER_UPDATED);
	if (next == REBOOT_FAILED)
		outbox_log(d->outbox, LOG_LEVEL_WARN, "reboot has failed: name=%s why=\"%s\"",
			   worker_entry_name(worker, name), reboot->failure);
	else if (next == REBOOT_RESTARTING || next == REBOOT_DONE)
		outbox_log(d->outbox, LOG_LEVEL_INFO, "reboot: name=%s state=%s",
			   worker_entry_name(worker, name), reboot_state_names[next]);
}

/* A reboot that is under way keeps its place, and takes the new options. If its machine has booted
 * already, it needs another boot, and so an order with another serial. */
void reboots_start(struct director *d, struct worker_entry *worker,
		   const struct reboot_request *args, const struct principal *caller)
{
	struct worker_reboot *reboot = &worker->reboot;
	const bool restarts_again =
		reboot->state == REBOOT_RESTARTING && reboots_has_booted(worker);

	reboot->request = args->id;
	reboot->options = args->options;
	reboot->requested_us = d->wall_us;
	reboot->author_uid = caller->uid;
	memcpy(reboot->author_name, principal_is_local(caller) ? caller->account : caller->name,
	       sizeof(reboot->author_name));
	memcpy(reboot->machine_boot, worker->machine_boot, sizeof(reboot->machine_boot));
	if (restarts_again)
		reboots_stage(d, worker, REBOOT_RESTARTING);
	else if (reboot_state_is_active(reboot->state))
		worker_registry_update(d, worker, ON_COMMIT_WORKER_UPDATED);
	else
		reboots_stage(d, worker, REBOOT_QUEUED);
}

void reboots_resume(struct director *d, struct worker_entry *worker,
		    const struct reboot_request *args)
{
	worker->reboot.request = args->id;
	reboots_stage(d, worker, REBOOT_QUEUED);
}

void reboots_cancel_if_failed(struct director *d, struct worker_entry *worker)
{
	if (worker->reboot.state == REBOOT_FAILED)
		worker_reboot_move(&worker->reboot, REBOOT_CANCELLED, txn_time(d));
}

static void attribute_to_request(const struct director *d, const struct worker_reboot *reboot,
				 struct worker_admin_state *admin)
{
	admin->author =
		(struct worker_admin_author){.time_us = d->wall_us, .uid = reboot->author_uid};
	memcpy(admin->author.name, reboot->author_name, sizeof(admin->author.name));
	if (reboot->options.reason[0] != '\0')
		snprintf(admin->reason, sizeof(admin->reason), "%s", reboot->options.reason);
}

/* The request's author did not know of a later drain, so that stays, with its reason. */
static void finish(struct director *d, struct worker_entry *worker)
{
	const struct worker_reboot *reboot = &worker->reboot;
	struct worker_admin_state *admin = &worker->admin;
	const bool has_later_drain = admin->author.time_us > reboot->requested_us;

	if (reboot->options.then == REBOOT_THEN_ENABLE && !has_later_drain) {
		worker_admin_enable(admin);
		drains_enable_predecessors(d, worker, pending_batches_current(&d->batches));
	} else if (reboot->options.then == REBOOT_THEN_DISABLE) {
		worker_admin_disable(admin);
		if (!has_later_drain)
			attribute_to_request(d, reboot, admin);
	}
	reboots_stage(d, worker, REBOOT_DONE);
}

static void send_order(struct director *d, const struct worker_entry *worker)
{
	struct reboot_frame frame = {
		.fence = d->fence,
		.message = {.type = KEEPER_REBOOT, .serial = worker->reboot.since_us}};
	uint8_t ticket[LAUNCH_TICKET_MAX];

	frame.message.ticket = launch_tickets_sign_reboot(d, worker, frame.message.serial, ticket);
	outbox_frame(d->outbox, &worker->peer, PURPOSE_RPC, FRAME_REBOOT, 0,
		     ENCODE_BODY(d, reboot_frame_encode, &frame));
}

/* The director would hold its role while it is down, so its successor sends the order. */
static void restart(struct director *d, const struct worker_entry *worker,
		    const struct reboot_candidate *now)
{
	if (!now->is_connected || now->has_booted || now->job_count > 0 ||
	    now->has_uncopied_input || now->duty == DUTY_NEEDED || !launch_tickets_are_possible(d))
		return;
	if (now->is_director)
		failover_hand_over(d, standbys_first_ready(d)->node);
	else
		send_order(d, worker);
}

/* A failure is staged last: a director that finds it must also find the workers that it stopped. */
static void advance(struct director *d, struct worker_entry **workers, uint32_t count)
{
	struct reboot_candidate *plan = must_calloc(count, sizeof(*plan));

	for (uint32_t i = 0; i < count; i++)
		plan[i] = observe(d, workers[i]);
	reboot_plan(plan, count);
	for (uint32_t i = 0; i < count; i++) {
		const enum reboot_state state = workers[i]->reboot.state, next = plan[i].state;

		if (state == REBOOT_RESTARTING && next == state)
			restart(d, workers[i], &plan[i]);
		else if (next == REBOOT_DONE)
			finish(d, workers[i]);
		else if (next != state && next != REBOOT_FAILED)
			reboots_stage(d, workers[i], next);
	}
	for (uint32_t i = 0; i < count; i++)
		if (plan[i].state != workers[i]->reboot.state)
			reboots_stage(d, workers[i], REBOOT_FAILED);
	free(plan);
}

static bool may_advance(const struct director *d)
{
	return txn_has_capacity(d) && !failover_in_progress(d) && failover_may_assign(d) &&
	       !announce_awaits_any_worker(d);
}

/* Decides only on committed states. */
static void reboots_turn(struct director *d)
{
	if (d->now_us < d->reboots->check_us)
		return;
	struct worker_entry **workers =
		must_calloc(d->workers.count + 1, sizeof(struct worker_entry *));
	uint32_t count = 0;
	bool is_committed = true;

	for (uint32_t i = 0; i < d->workers.count; i++) {
		struct worker_entry *worker = d->workers.entries[i];

		if (worker->reboot.state != REBOOT_NONE && worker->pending_writes > 0)
			is_committed = false;
		if (reboot_state_is_unfinished(worker->reboot.state))
			workers[count++] = worker;
	}
	d->reboots->check_us = count > 0 || !is_committed ? d->now_us + POLL_US : UINT64_MAX;
	if (count > 0 && is_committed && may_advance(d))
		advance(d, workers, count);
	free(workers);
}

void reboots_wake(struct director *d)
{
	if (d->reboots->check_us == UINT64_MAX)
		d->reboots->check_us = d->now_us;
}

static uint64_t reboots_deadline_us(const struct director *d)
{
	return d->reboots->check_us;
}

/* If the text is lost before the next turn, the worker repeats it for the next order. */
void reboots_handle_failure(struct director *d, const struct event *event)
{
	struct worker_entry *worker = worker_table_find(&d->workers, event->frame.peer.id);
	struct reboot_frame frame;

	if (!worker || worker->reboot.state != REBOOT_RESTARTING ||
	    reboot_frame_decode(event->frame.body, &frame) != OK ||
	    frame.message.serial != worker->reboot.since_us)
		return;
	memcpy(worker->reboot.failure, frame.message.failure, sizeof(worker->reboot.failure));
	text_sanitize(worker->reboot.failure, false);
}

const struct director_module reboots_module = {
	.state = MODULE_STATE(reboots),
	.load = reboots_wake,
	.turn = reboots_turn,
	.deadline_us = reboots_deadline_us,
};
