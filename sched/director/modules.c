/* The table of the control modules, and the orders in which they are called. */
#include "sched/director/modules.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "core/base/minmax.h"
#include "sched/director/control/access/access_records.h"
#include "sched/director/control/access/key_rotation.h"
#include "sched/director/control/arrays/array_readers.h"
#include "sched/director/control/arrays/arrays.h"
#include "sched/director/control/arrays/line_records.h"
#include "sched/director/control/context.h"
#include "sched/director/control/jobs/accounting.h"
#include "sched/director/control/jobs/admission.h"
#include "sched/director/control/jobs/always_jobs.h"
#include "sched/director/control/jobs/deferred_actions.h"
#include "sched/director/control/jobs/dependencies.h"
#include "sched/director/control/jobs/event_log.h"
#include "sched/director/control/jobs/fences.h"
#include "sched/director/control/jobs/job_attempts.h"
#include "sched/director/control/jobs/job_events.h"
#include "sched/director/control/jobs/job_numbers.h"
#include "sched/director/control/jobs/job_timers.h"
#include "sched/director/control/jobs/job_watch.h"
#include "sched/director/control/jobs/retention.h"
#include "sched/director/control/jobs/timeout_changes.h"
#include "sched/director/control/limits/limit_records.h"
#include "sched/director/control/limits/share_records.h"
#include "sched/director/control/queue/assign.h"
#include "sched/director/control/queue/gangs.h"
#include "sched/director/control/queue/given_back.h"
#include "sched/director/control/queue/given_back_checks.h"
#include "sched/director/control/queue/pinned_jobs.h"
#include "sched/director/control/queue/reservations.h"
#include "sched/director/control/queue/retry_waits.h"
#include "sched/director/control/queue/shortage_waits.h"
#include "sched/director/control/queue/wait_reason.h"
#include "sched/director/control/reply_lists.h"
#include "sched/director/control/results/copy_records.h"
#include "sched/director/control/results/inputs.h"
#include "sched/director/control/results/output_moves.h"
#include "sched/director/control/results/packing_pauses.h"
#include "sched/director/control/results/result_copies.h"
#include "sched/director/control/results/result_quota.h"
#include "sched/director/control/results/result_retention.h"
#include "sched/director/control/results/spare_copies.h"
#include "sched/director/control/role/backup.h"
#include "sched/director/control/role/failover.h"
#include "sched/director/control/role/read_fence.h"
#include "sched/director/control/role/running_time.h"
#include "sched/director/control/role/schema_upgrade.h"
#include "sched/director/control/role/stamp_rewind.h"
#include "sched/director/control/role/standbys.h"
#include "sched/director/control/role/stored_policy.h"
#include "sched/director/control/role/wall_clock.h"
#include "sched/director/control/services/calendar_runner.h"
#include "sched/director/control/txn.h"
#include "sched/director/control/workers/announce.h"
#include "sched/director/control/workers/attach.h"
#include "sched/director/control/workers/drains.h"
#include "sched/director/control/workers/failing_workers.h"
#include "sched/director/control/workers/group_records.h"
#include "sched/director/control/workers/launch_tickets.h"
#include "sched/director/control/workers/lease_extension.h"
#include "sched/director/control/workers/lease_history.h"
#include "sched/director/control/workers/leases.h"
#include "sched/director/control/workers/liveness.h"
#include "sched/director/control/workers/outage_grace.h"
#include "sched/director/control/workers/reboots.h"
#include "sched/director/control/workers/reports.h"
#include "sched/director/control/workers/scheduler_records.h"
#include "sched/director/control/workers/slot_limits.h"
#include "sched/director/control/workers/windows.h"
#include "sched/director/control/workers/worker_admin.h"
#include "sched/director/control/workers/worker_expiry.h"
#include "sched/director/control/workers/worker_registry.h"
#include "sched/director/rpc/job_set.h"

/* --- Turns that need several modules --- */

static const struct director_module confirmed_timeouts_module = {
	.turn = job_set_commit_confirmed,
	.deadline_us = timeout_changes_deadline_us,
};

static void end_commit_backoff(struct director *d)
{
	if (txn_expire_backoff(d))
		announce_to_all(d); /* the rollback may have detached workers */
}

/* The waits during which nothing is scheduled: after a failed commit, and for a larger batch. */
static const struct director_module commit_pauses_module = {
	.turn = end_commit_backoff,
	.deadline_us = txn_deadline_us,
};

/* Adds what commits together with a rise of the level. A rise that the store rejects is staged again,
 * and comes here again. */
static void complete_upgrade(struct director *d, struct staged_upgrade upgrade)
{
	char text[AUDIT_TEXT_MAX];

	if (!upgrade.batch || upgrade.is_founding)
		return;
	job_numbers_migrate(d, upgrade.batch);
	lease_history_migrate(d, upgrade.batch);
	snprintf(text, sizeof(text), "state level %u to %u", schema_upgrade_committed(d),
		 upgrade.version);
	txn_audit(d, upgrade.batch, &(struct reply_target){0}, "upgrade", text);
}

static void upgrade_schema(struct director *d)
{
	complete_upgrade(d, schema_upgrade_turn(d));
}

static const struct director_module audited_upgrade_module = {.turn = upgrade_schema};

static const struct director_module stored_pauses_module = {.turn = failing_workers_store};

static void start_requested_fence(struct director *d)
{
	uint64_t token = read_fence_start(d);

	if (token == 0)
		return;
	leases_fence_started(d, token);
	backup_fence_started(d, token);
}

static const struct director_module shared_fence_module = {.turn = start_requested_fence};

/* --- The table --- */

/* When a module takes its turn. Its deadline counts only then, or the node would spin on it. */
enum turn_condition {
	TURN_NEVER,
	TURN_ALWAYS,
	TURN_SERVING,
	TURN_SCHEDULING, /* serving, and decisions can be proposed in the same turn */
};

#define NO_RANK 0

/* The rows are in the order of a turn, which is also that of `batch_done`. A module with neither a turn
 * nor a deadline has TURN_NEVER.
 *
 * Modules load, start and stop by ascending rank. Each that does has a rank of its own, and the others
 * have NO_RANK. The policy, workers, groups and windows load first. Then txn loads the jobs, which all later
 * ranks may read. */
static const struct row {
	const struct director_module *module;
	enum turn_condition condition;
	uint16_t rank;
} rows[] = {
	{&backup_module, TURN_ALWAYS, 130},
	{&running_time_module, TURN_SERVING, 10},
	{&liveness_module, TURN_SERVING, NO_RANK},
	{&lease_extension_module, TURN_SERVING, NO_RANK},
	{&worker_admin_module, TURN_SERVING, 230},
	{&reboots_module, TURN_SERVING, 30},
	{&job_watch_module, TURN_SERVING, 170},
	{&job_attempts_module, TURN_SERVING, 90},
	{&failing_workers_module, TURN_SERVING, 250},
	{&slot_limits_module, TURN_SERVING, 255},
	{&retry_waits_module, TURN_SERVING, NO_RANK},
	{&confirmed_timeouts_module, TURN_SERVING, NO_RANK},
	{&deferred_actions_module, TURN_NEVER, 140},
	{&announce_module, TURN_SERVING, 290},
	{&key_rotation_module, TURN_SERVING, NO_RANK},
	{&failover_module, TURN_ALWAYS, 260},
	{&commit_pauses_module, TURN_SERVING, NO_RANK},
	{&result_copies_module, TURN_ALWAYS, 200},
	{&spare_copies_module, TURN_SERVING, 205},
	{&output_moves_module, TURN_SERVING, 206},

	/* New jobs are accepted last, so that one record can both accept and assign them. */
	{&retention_module, TURN_SCHEDULING, NO_RANK},
	{&event_log_module, TURN_SCHEDULING, 190},
	{&accounting_module, TURN_SCHEDULING, 70},
	{&access_records_module, TURN_SCHEDULING, NO_RANK},
	{&audited_upgrade_module, TURN_SCHEDULING, NO_RANK},
	{&stored_policy_module, TURN_SCHEDULING, 2},
	/* After access_records, whose staged changes it reads. */
	{&limit_records_module, TURN_SCHEDULING, 240},
	{&share_records_module, TURN_SCHEDULING, 280},
	{&stored_running_time_module, TURN_SCHEDULING, NO_RANK},
	{&stored_pauses_module, TURN_SCHEDULING, NO_RANK},
	{&job_timers_module, TURN_SCHEDULING, 80},
	{&shortage_waits_module, TURN_SCHEDULING, 85},
	{&packing_pauses_module, TURN_SCHEDULING, NO_RANK},
	{&pinned_jobs_module, TURN_SCHEDULING, NO_RANK},
	{&dependencies_module, TURN_SCHEDULING, NO_RANK},
	{&inputs_module, TURN_SCHEDULING, NO_RANK},
	{&array_readers_module, TURN_SCHEDULING, 5},
	{&arrays_module, TURN_SCHEDULING, NO_RANK},
	{&calendar_runner_module, TURN_SCHEDULING, 270},
	{&windows_module, TURN_SCHEDULING, 50},
	{&given_back_checks_module, TURN_SCHEDULING, NO_RANK},
	{&gangs_module, TURN_SCHEDULING, NO_RANK},
	{&always_jobs_module, TURN_SCHEDULING, NO_RANK},
	/* After all that changes what can start, and where. */
	{&assign_module, TURN_SCHEDULING, 160},
	{&admission_module, TURN_SCHEDULING, 120},
	{&txn_module, TURN_SCHEDULING, 60},

	{&shared_fence_module, TURN_SERVING, NO_RANK},
	/* Its work is done at the start of every call to the director. */
	{&stamp_rewind_module, TURN_SERVING, NO_RANK},

	{&schema_upgrade_module, TURN_NEVER, NO_RANK},
	{&worker_registry_module, TURN_NEVER, 20},
	{&group_records_module, TURN_NEVER, 40},
	{&given_back_module, TURN_NEVER, 100},
	{&reports_module, TURN_NEVER, 110},
	{&timeout_changes_module, TURN_NEVER, 150},
	{&job_numbers_module, TURN_NEVER, 180},
	{&attach_module, TURN_NEVER, 210},
	{&leases_module, TURN_NEVER, 220},
	{&lease_history_module, TURN_NEVER, 225},
	{&read_fence_module, TURN_NEVER, 300},
	{&wait_reason_module, TURN_NEVER, 310},
	{&reply_lists_module, TURN_NEVER, NO_RANK},
	{&line_records_module, TURN_NEVER, NO_RANK},
	{&job_events_module, TURN_NEVER, NO_RANK},
	{&reservations_module, TURN_NEVER, NO_RANK},
	{&copy_records_module, TURN_NEVER, 201},
	{&result_quota_module, TURN_NEVER, 320},
	{&result_retention_module, TURN_NEVER, NO_RANK},
	{&stamps_module, TURN_NEVER, NO_RANK},
	{&wall_clock_module, TURN_NEVER, NO_RANK},
	{&standbys_module, TURN_NEVER, NO_RANK},
	{&drains_module, TURN_NEVER, NO_RANK},
	{&fences_module, TURN_NEVER, NO_RANK},
	{&launch_tickets_module, TURN_NEVER, NO_RANK},
	{&outage_grace_module, TURN_NEVER, NO_RANK},
	{&scheduler_records_module, TURN_NEVER, NO_RANK},
	{&worker_expiry_module, TURN_NEVER, NO_RANK},
};

#define ROW_COUNT (sizeof(rows) / sizeof(*rows))

/* --- Opening, starting and stopping --- */

static void *state_pointer_address(struct director *d, const struct director_module *module)
{
	return (char *)d + module->state.offset;
}

/* Pass NULL for the first. Returns NULL after the last. */
static const struct row *next_by_rank(const struct row *previous)
{
	const uint16_t after = previous ? previous->rank : NO_RANK;
	const struct row *next = NULL;

	for (const struct row *row = rows; row < rows + ROW_COUNT; row++) {
		must(row == previous || row->rank == NO_RANK || row->rank != after);
		if (row->rank > after && (!next || row->rank < next->rank))
			next = row;
	}
	return next;
}

static void check_row(const struct row *row)
{
	const struct director_module *module = row->module;

	must((row->rank != NO_RANK) == (module->load || module->start || module->stop));
	must((row->condition != TURN_NEVER) == (module->turn || module->deadline_us));
}

void modules_open(struct director *d)
{
	for (const struct row *row = rows; row < rows + ROW_COUNT; row++) {
		check_row(row);
		if (row->module->state.size == 0)
			continue;
		void *state = must_calloc(1, row->module->state.size);

		memcpy(state_pointer_address(d, row->module), &state, sizeof(state));
	}
	for (const struct row *row = rows; row < rows + ROW_COUNT; row++)
		if (row->module->open)
			row->module->open(d);
}

void modules_close(struct director *d)
{
	for (const struct row *row = rows; row < rows + ROW_COUNT; row++)
		if (row->module->close)
			row->module->close(d);
	for (const struct row *row = rows; row < rows + ROW_COUNT; row++) {
		void *state;

		if (row->module->state.size == 0)
			continue;
		memcpy(&state, state_pointer_address(d, row->module), sizeof(state));
		free(state);
	}
}

void modules_load(struct director *d)
{
	for (const struct row *row = next_by_rank(NULL); row; row = next_by_rank(row))
		if (row->module->load)
			row->module->load(d);
}

void modules_start(struct director *d)
{
	const struct staged_upgrade upgrade = schema_upgrade_to_oldest(d);

	for (const struct row *row = next_by_rank(NULL); row; row = next_by_rank(row))
		if (row->module->start)
			row->module->start(d);
	complete_upgrade(d, upgrade);
}

void modules_stop(struct director *d)
{
	for (const struct row *row = next_by_rank(NULL); row; row = next_by_rank(row))
		if (row->module->stop)
			row->module->stop(d);
}

/* --- Turns --- */

static bool is_met(const struct director *d, enum turn_condition condition)
{
	switch (condition) {
	case TURN_ALWAYS:
		return true;
	case TURN_SERVING:
		return d->serving;
	case TURN_SCHEDULING:
		return d->serving && txn_may_flush(d) && failover_may_commit(d);
	case TURN_NEVER:
		break;
	}
	return false;
}

/* The next row whose condition is met; NULL starts and ends the search. Adjacent rows with one
 * condition are taken together or not at all, because what the first of them stage can end the condition. */
static const struct row *next_to_turn(const struct director *d, const struct row *previous)
{
	const struct row *row = previous ? previous + 1 : rows;

	while (row < rows + ROW_COUNT) {
		const bool begins_group = row == rows || row->condition != row[-1].condition;

		if (begins_group ? is_met(d, row->condition) : row - 1 == previous)
			return row;
		row++;
	}
	return NULL;
}

void modules_turn(struct director *d)
{
	for (const struct row *row = next_to_turn(d, NULL); row; row = next_to_turn(d, row))
		if (row->module->turn)
			row->module->turn(d);
}

uint64_t modules_deadline_us(const struct director *d)
{
	uint64_t deadline_us = UINT64_MAX;

	for (const struct row *row = next_to_turn(d, NULL); row; row = next_to_turn(d, row))
		if (row->module->deadline_us)
			deadline_us = min_u64(deadline_us, row->module->deadline_us(d));
	return deadline_us;
}

void modules_batch_done(struct director *d, uint64_t token)
{
	for (const struct row *row = rows; row < rows + ROW_COUNT; row++)
		if (row->module->batch_done)
			row->module->batch_done(d, token);
}
