/* The functions of worker_table.h that tell a worker's status, and whether it takes jobs. They change nothing. */
#include <stdio.h>
#include <string.h>
#include <sys/param.h>

#include "core/base/text.h"
#include "core/proto/release.h"
#include "sched/director/model/slot_limit.h"
#include "sched/director/model/worker_table.h"

bool worker_entry_is_live(const struct worker_entry *worker)
{
	return worker->has_node_info &&
	       (worker->member_state == MEMBER_ALIVE || worker->member_state == MEMBER_SUSPECT);
}

bool worker_entry_has_left(const struct worker_entry *worker)
{
	if (worker_entry_is_attached(worker))
		return false;
	return worker->has_node_info ? worker->member_state == MEMBER_LEFT : worker->absence.left;
}

bool worker_entry_is_reconciled(const struct worker_entry *worker)
{
	return worker->session == WORKER_SESSION_RECONCILED;
}

/* UPGRADE_FROM(0.6.0): its agent gives jobs to a keeper of any age. Delete this with the mask. */
bool worker_entry_has_outdated_keeper(const struct worker_entry *worker)
{
	return (worker->capabilities & EXEC_CAPS_ALWAYS) != EXEC_CAPS_ALWAYS;
}

bool worker_entry_is_too_old(const struct worker_entry *worker)
{
	return worker_entry_is_live(worker) && release_is_too_old(worker->version);
}

static bool is_outdated(const struct worker_table *table, const struct worker_entry *worker)
{
	return worker->schema_version < table->schema_version ||
	       worker_entry_has_outdated_keeper(worker);
}

enum worker_status worker_entry_status(const struct worker_table *table,
				       const struct worker_entry *worker)
{
	if (!worker_entry_is_attached(worker) || !worker->registered)
		return WORKER_STATUS_DISCONNECTED;
	if (worker->config_mismatch || is_outdated(table, worker))
		return WORKER_STATUS_INCOMPATIBLE;
	if (reboot_state_takes_no_jobs(worker->reboot.state) && !worker->unhealthy)
		return WORKER_STATUS_DRAINING;
	if (worker->unhealthy && !worker_entry_is_draining(worker))
		return WORKER_STATUS_UNHEALTHY;
	return worker->slots == 0 || worker_entry_is_draining(worker) ? WORKER_STATUS_DRAINING
								      : WORKER_STATUS_CONNECTED;
}

bool worker_entry_is_drained(const struct worker_entry *worker)
{
	return worker_entry_is_draining(worker) && worker_entry_job_count(worker) == 0 &&
	       !worker_entry_has_pinned_jobs(worker);
}

static void describe_reboot(const struct worker_reboot *reboot, char out[WORKER_ENTRY_REASON_MAX])
{
	const char *detail =
		reboot->state == REBOOT_FAILED ? reboot->failure : reboot->options.reason;

	snprintf(out, WORKER_ENTRY_REASON_MAX, "%s%s%s",
		 reboot->state == REBOOT_FAILED ? "reboot failed" : "reboot", detail[0] ? ": " : "",
		 detail);
}

#define NEEDS_UPGRADE   "its witan version is too old for this cluster: upgrade it"
#define OUTDATED_KEEPER "its keeper is outdated, and is replaced once its jobs have ended"

static const char *incompatibility(const struct worker_table *table,
				   const struct worker_entry *worker)
{
	if (worker->config_mismatch)
		return worker->config_mismatch;
	return worker->schema_version < table->schema_version ? NEEDS_UPGRADE : OUTDATED_KEEPER;
}

static void describe_status(const struct worker_table *table, const struct worker_entry *worker,
			    char out[WORKER_ENTRY_REASON_MAX])
{
	enum worker_status status = worker_entry_status(table, worker);

	out[0] = '\0';
	if (status == WORKER_STATUS_INCOMPATIBLE)
		snprintf(out, WORKER_ENTRY_REASON_MAX, "%s", incompatibility(table, worker));
	else if (status == WORKER_STATUS_DISCONNECTED && worker_entry_is_too_old(worker))
		snprintf(out, WORKER_ENTRY_REASON_MAX, "it runs %s, which is refused: upgrade it",
			 worker->version);
	else if (status == WORKER_STATUS_DISCONNECTED && worker->keeper_problem &&
		 worker_entry_is_live(worker))
		snprintf(out, WORKER_ENTRY_REASON_MAX, "%s", worker->keeper_problem);
	else if (reboot_state_takes_no_jobs(worker->reboot.state))
		describe_reboot(&worker->reboot, out);
	else if (worker_entry_is_draining(worker) && !worker_entry_is_drained(worker) &&
		 worker->admin.drain_deadline_us)
		snprintf(out, WORKER_ENTRY_REASON_MAX, "draining until %s",
			 text_time(worker->admin.drain_deadline_us).s);
	else if (status == WORKER_STATUS_DISCONNECTED && worker->restarting)
		snprintf(out, WORKER_ENTRY_REASON_MAX, "its agent was stopped or is restarting");
	else if (status == WORKER_STATUS_DISCONNECTED && worker_entry_job_count(worker) > 0)
		snprintf(out, WORKER_ENTRY_REASON_MAX,
			 "the state of its jobs is unknown until it reconnects");
	else if (worker_entry_has_left(worker))
		snprintf(out, WORKER_ENTRY_REASON_MAX, "it was shut down");
	else if (status == WORKER_STATUS_CONNECTED && worker->has_node_info &&
		 worker->member_state != MEMBER_ALIVE)
		snprintf(out, WORKER_ENTRY_REASON_MAX,
			 "not responding to gossip: no new jobs until it does");
	else if (table->schedulers_only && !worker->is_scheduler)
		snprintf(out, WORKER_ENTRY_REASON_MAX, SCHEDULERS_ONLY_REASON);
	else if (worker->backoff.shortage)
		snprintf(out, WORKER_ENTRY_REASON_MAX, "%s", worker->backoff.shortage);
	else if (status == WORKER_STATUS_CONNECTED && worker->slot_limit)
		snprintf(out, WORKER_ENTRY_REASON_MAX,
			 "after a shortage of memory or disk, some jobs get only %u "
			 "of its %u slots",
			 worker->slot_limit->slots, worker->slots);
	else if (status != WORKER_STATUS_DISCONNECTED && worker->self_test_detail)
		snprintf(out, WORKER_ENTRY_REASON_MAX, "%s", worker->self_test_detail);
	if (worker->is_gpu_only)
		text_append(out, WORKER_ENTRY_REASON_MAX, "%s" GPU_ONLY_REASON, out[0] ? "; " : "");
}

const char *worker_entry_status_reason(const struct worker_table *table,
				       const struct worker_entry *worker,
				       char out[WORKER_ENTRY_REASON_MAX])
{
	const char *given = worker->admin.reason;
	char status[WORKER_ENTRY_REASON_MAX];

	describe_status(table, worker, status);
	const int len = snprintf(out, WORKER_ENTRY_REASON_MAX, "%s%s", given,
				 given[0] && status[0] ? "; " : "");

	snprintf(out + len, WORKER_ENTRY_REASON_MAX - (size_t)len, "%s", status);
	text_sanitize(out, false); /* it may have been cut within a character */
	return out;
}

const char *worker_entry_reject_detail(const struct worker_entry *worker)
{
	if (worker->admin.reason[0] != '\0')
		return worker->admin.reason;
	if (reboot_state_takes_no_jobs(worker->reboot.state))
		return "for a reboot";
	return worker_entry_is_attached(worker) && worker->unhealthy ? worker->self_test_detail
								     : NULL;
}

bool worker_entry_is_listed(const struct worker_entry *worker)
{
	/* An operator has to see the admin state in order to undo it. */
	bool has_admin_state = worker_entry_is_disabled(worker) || worker_entry_is_draining(worker);
	const bool is_away = worker->is_working_scheduler && worker->role_is_held &&
			     !worker_entry_is_attached(worker);

	return (worker->registered || worker_entry_is_attached(worker)) &&
	       (!worker->is_scheduler || worker->slots > 0 || worker_entry_job_count(worker) > 0 ||
		worker->unhealthy || has_admin_state || is_away);
}

static bool is_ready(const struct worker_entry *worker)
{
	return worker_entry_is_reconciled(worker) && !worker->backoff.is_active &&
	       !worker->restarting && !worker->pending_writes &&
	       worker->reboot.state != REBOOT_RESTARTING &&
	       (!worker->has_node_info || worker->member_state == MEMBER_ALIVE);
}

bool worker_entry_takes_new_jobs(const struct worker_table *table,
				 const struct worker_entry *worker)
{
	const enum worker_status status = worker_entry_status(table, worker);

	if (worker_entry_is_disabled(worker))
		return false;
	if (status != WORKER_STATUS_UNHEALTHY)
		return status == WORKER_STATUS_CONNECTED;
	return worker->slots > 0 && (worker->capabilities & EXEC_CAP_HOOKS) &&
	       !reboot_state_takes_no_jobs(worker->reboot.state);
}

bool worker_entry_is_schedulable(const struct worker_table *table,
				 const struct worker_entry *worker)
{
	return worker_entry_takes_new_jobs(table, worker) && is_ready(worker);
}

bool worker_entry_has_free_slot(const struct worker_table *table, const struct worker_entry *worker)
{
	return worker->used_slots < worker->slots && worker_entry_is_schedulable(table, worker);
}

bool worker_entry_is_full(const struct worker_table *table, const struct worker_entry *worker)
{
	return worker_entry_takes_new_jobs(table, worker) && worker->used_slots >= worker->slots;
}

bool worker_entry_can_preassign(const struct worker_table *table, const struct worker_entry *worker)
{
	uint32_t max = worker->slots < PREASSIGNED_MAX ? worker->slots : PREASSIGNED_MAX;

	return worker->short_attempts >= worker->slots &&
	       worker->used_slots < worker->slots + max &&
	       worker_entry_is_schedulable(table, worker);
}

uint32_t worker_entry_pinned_slots(const struct worker_table *table,
				   const struct worker_entry *worker)
{
	const enum worker_status status = worker_entry_status(table, worker);

	if (!is_ready(worker))
		return 0;
	/* A settings mismatch is tolerated here; an outdated worker or keeper is not. */
	if (status == WORKER_STATUS_INCOMPATIBLE)
		return is_outdated(table, worker) ? 0 : worker->slots;
	if (status == WORKER_STATUS_UNHEALTHY)
		return worker->finishing_slots;
	if (status == WORKER_STATUS_DRAINING)
		return 1;
	return status == WORKER_STATUS_CONNECTED ? worker->slots : 0;
}

const char *worker_entry_reject_reason(const struct worker_table *table,
				       const struct worker_entry *worker)
{
	enum worker_status status = worker_entry_status(table, worker);

	if (worker_entry_has_free_slot(table, worker))
		return NULL;
	if (status == WORKER_STATUS_INCOMPATIBLE && worker->config_mismatch)
		return table->incompatible_reason;
	if (status == WORKER_STATUS_INCOMPATIBLE)
		return worker->schema_version < table->schema_version
			       ? "incompatible (" NEEDS_UPGRADE ")"
			       : "incompatible (" OUTDATED_KEEPER ")";
	if (status == WORKER_STATUS_UNHEALTHY && worker->self_test_detail &&
	    strstr(worker->self_test_detail, SELF_TEST_NO_ACCOUNTS))
		return "unhealthy: " SELF_TEST_NO_ACCOUNTS;
	if (status != WORKER_STATUS_CONNECTED)
		return worker_status_name(status);
	if (worker_entry_is_disabled(worker))
		return "disabled";
	if (worker_entry_is_full(table, worker))
		return "full";
	if (worker->restarting)
		return "restarting";
	if (worker->backoff.shortage)
		return worker->backoff.shortage;
	return worker->backoff.is_active ? "backing off after rejecting a job" : "not responding";
}
