/* Request handlers for rolling reboots. */
#include "sched/shared/api/reboots.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "core/base/text.h"
#include "sched/director/control/context.h"
#include "sched/director/control/reply.h"
#include "sched/director/control/txn.h"
#include "sched/director/control/workers/announce.h"
#include "sched/director/control/workers/launch_tickets.h"
#include "sched/director/control/workers/reboots.h"
#include "sched/director/rpc/handlers.h"
#include "sched/director/rpc/paging.h"

#define NAMED_OBSTACLES_MAX 5u /* in a refusal */

static bool is_registered(const struct worker_entry *worker)
{
	return worker->registered;
}

static bool is_unfinished(const struct worker_entry *worker)
{
	return reboot_state_is_unfinished(worker->reboot.state);
}

/* After a reinstallation, a failed reboot belongs to the name's previous node. */
static struct worker_entry *find_worker(struct director *d, enum reboot_action action,
					const char *name, const struct reply_target *reply)
{
	struct worker_entry *worker = NULL;
	char reason[REASON_TEXT_MAX];
	uint32_t count = 0;

	if (name[0] != '\0' && action == REBOOT_ACTION_CANCEL)
		count = worker_table_match_name(&d->workers, name, is_unfinished, &worker);
	if (name[0] != '\0' && count == 0)
		count = worker_table_find_by_name(&d->workers, name, is_registered, &worker);
	if (count == 1)
		return worker;
	if (count == 0)
		snprintf(reason, sizeof(reason), "no worker is called %.64s: see `witan workers`",
			 name);
	else
		snprintf(reason, sizeof(reason),
			 "more than one worker is called %.64s: give its id", name);
	reply_refuse_as(d, reply, EXIT_USAGE, count ? RPC_ERROR_OTHER : RPC_ERROR_NOT_FOUND,
			reason);
	return NULL;
}

static bool is_among_all(const struct director *d, const struct worker_entry *worker,
			 enum reboot_action action)
{
	if (action == REBOOT_ACTION_START)
		return worker->registered && worker_entry_is_listed(worker) &&
		       !worker_table_is_replaced(&d->workers, worker);
	return is_unfinished(worker) && worker->reboot.state != REBOOT_RESTARTING;
}

/* `selected` has a flag for each index of the worker table. Returns false after a refusal. */
static bool select_workers(struct director *d, const struct reboot_request *args, bool *selected,
			   const struct reply_target *reply)
{
	struct unpack u;
	const uint32_t name_count = unpack_init_array(&u, args->nodes);

	for (uint32_t i = 0; name_count == 0 && i < d->workers.count; i++)
		selected[i] = is_among_all(d, d->workers.entries[i], args->action);
	for (uint32_t i = 0; i < name_count; i++) {
		const struct bytes text = unpack_text(&u, JOB_TEXT_MAX);
		char name[NAME_MAX_LEN + 2]; /* so that a longer text matches no name */

		snprintf(name, sizeof(name), "%.*s", BYTES_ARG(text));
		text_sanitize(name, false);
		const struct worker_entry *worker = find_worker(d, args->action, name, reply);

		if (!worker)
			return false;
		selected[worker_table_upper_bound(&d->workers, worker->id) - 1] = true;
	}
	return true;
}

static bool is_store_member_restarting(const struct director *d)
{
	for (uint32_t i = 0; i < d->workers.count; i++) {
		const struct worker_entry *worker = d->workers.entries[i];

		if (worker->reboot.state == REBOOT_RESTARTING &&
		    reboots_store_duty(d, worker) != DUTY_NONE)
			return true;
	}
	return false;
}

/* The other node's jobs and vote would go down with it. */
static bool shares_machine(const struct director *d, const struct worker_entry *worker)
{
	for (uint32_t i = 0; i < d->workers.count; i++) {
		const struct worker_entry *other = d->workers.entries[i];

		if (other != worker && worker_entry_is_attached(other) &&
		    memcmp(other->machine_boot, worker->machine_boot,
			   sizeof(worker->machine_boot)) == 0)
			return true;
	}
	return false;
}

/* Why the action cannot apply to the worker, or NULL. The store's need may be due to another reboot,
 * and then passes. */
static const char *find_obstacle(const struct director *d, const struct worker_entry *worker,
				 enum reboot_action action)
{
	if (worker->reboot.state == REBOOT_RESTARTING)
		return action == REBOOT_ACTION_CANCEL ? "is restarting already" : NULL;
	if (action != REBOOT_ACTION_START)
		return NULL;
	if (!worker_entry_is_reconciled(worker))
		return "is not connected";
	if (!(worker->capabilities & EXEC_CAP_REBOOT))
		return "has no reboot_command in effect: see `witan doctor` there";
	if (shares_machine(d, worker))
		return "shares its machine with another node: drain both, and reboot it yourself";
	if (reboots_store_duty(d, worker) == DUTY_NEEDED && !is_store_member_restarting(d))
		return "is needed for the quorum or as the director: see `witan director`";
	return NULL;
}

/* Deselects the workers with an obstacle. Returns false after a refusal. */
static bool check_workers(struct director *d, const struct reboot_request *args, bool *selected,
			  const struct reply_target *reply)
{
	char text[RPC_ERROR_MAX] = "", name[NAME_MAX_LEN + 1];
	uint32_t obstacle_count = 0, count = 0;

	for (uint32_t i = 0; i < d->workers.count; i++) {
		const struct worker_entry *worker = d->workers.entries[i];

		if (!selected[i])
			continue;
		if (worker->pending_writes > 0 || announce_awaits_worker(d, worker)) {
			reply_refuse(d, reply, EXIT_NO_DIRECTOR,
				     "the state of a worker is changing; try again");
			return false;
		}
		const char *obstacle = find_obstacle(d, worker, args->action);

		selected[i] = obstacle == NULL;
		count += selected[i];
		if (obstacle && ++obstacle_count <= NAMED_OBSTACLES_MAX)
			text_append(text, sizeof(text), "%s%s %s", text[0] ? "; " : "",
				    worker_entry_name(worker, name), obstacle);
	}
	if (obstacle_count > NAMED_OBSTACLES_MAX)
		text_append(text, sizeof(text), "; and %u more",
			    obstacle_count - NAMED_OBSTACLES_MAX);
	if (count == 0 && obstacle_count == 0 && args->action == REBOOT_ACTION_START)
		text_append(text, sizeof(text), "there are no workers");
	else if (obstacle_count == 0 || (args->skips && count > 0))
		return true;
	reply_conflict(d, reply, text);
	return false;
}

/* Returns whether the worker has changed. */
static bool apply(struct director *d, struct worker_entry *worker,
		  const struct reboot_request *args, const struct principal *caller)
{
	if (args->action == REBOOT_ACTION_START) {
		reboots_start(d, worker, args, caller);
	} else if (args->action == REBOOT_ACTION_RESUME && worker->reboot.state == REBOOT_STOPPED) {
		reboots_resume(d, worker, args);
	} else if (args->action == REBOOT_ACTION_CANCEL && is_unfinished(worker)) {
		reboots_stage(d, worker, REBOOT_CANCELLED);
	} else {
		return false;
	}
	return true;
}

static void stage_request(struct director *d, const struct reboot_request *args,
			  const bool *selected, const struct reply_target *reply)
{
	static const char *const actions[] = {"reboot", "cancel reboot", "resume reboot"};
	char names[AUDIT_TEXT_MAX] = "", text[AUDIT_TEXT_MAX], name[NAME_MAX_LEN + 1];
	uint32_t count = 0;

	for (uint32_t i = 0; i < d->workers.count; i++) {
		struct worker_entry *worker = d->workers.entries[i];

		if (selected[i] && apply(d, worker, args, &reply->caller)) {
			text_append_item(names, sizeof(names), ",",
					 worker_entry_name(worker, name));
			count++;
		}
	}
	if (count == 0 && args->action == REBOOT_ACTION_RESUME) {
		reply_conflict(d, reply, "no such reboot is stopped: see `witan node reboots`");
		return;
	}
	struct pending_batch *batch = pending_batches_current(&d->batches);

	snprintf(text, sizeof(text), "workers=%u %.100s%s%s", count, names,
		 args->options.reason[0] ? " reason=" : "", args->options.reason);
	text_sanitize(text, false); /* it may have been cut within a character */
	if (count > 0)
		txn_audit(d, batch, reply, actions[args->action], text);
	reply_ok_on_commit(batch, reply);
}

void rpc_handle_reboot(struct director *d, const struct rpc_request *request,
		       const struct reply_target *reply)
{
	struct reboot_request args;

	if (!DECODE_OR_REFUSE(d, request, reply, reboot_request_decode, &args))
		return;
	if (!launch_tickets_are_possible(d)) {
		reply_conflict(d, reply,
			       "reboots need secure mode, in which only schedulers can sign them: "
			       "see `witan secure`");
		return;
	}
	bool *selected = must_calloc(d->workers.count + 1, sizeof(*selected));

	text_sanitize(args.options.reason, false);
	if (select_workers(d, &args, selected, reply) && check_workers(d, &args, selected, reply))
		stage_request(d, &args, selected, reply);
	free(selected);
}

/* --- The listing --- */

struct reboot_row {
	const struct director *d;
	const struct worker_entry *worker;
};

static struct listing_cell reboot_cell(struct buffer *scratch, const void *data, uint32_t column)
{
	const struct reboot_row *row = data;
	const struct worker_reboot *reboot = &row->worker->reboot;
	char text[REBOOT_DETAIL_MAX];

	switch ((enum reboot_column)column) {
	case REBOOT_COLUMN_NAME:
		return cell_text(scratch, worker_entry_name(row->worker, text));
	case REBOOT_COLUMN_ID:
		return cell_id(scratch, row->worker->id);
	case REBOOT_COLUMN_STATE:
		return cell_text(scratch, reboot_state_names[reboot->state]);
	case REBOOT_COLUMN_SINCE:
		return cell_time(reboot->since_us);
	case REBOOT_COLUMN_REASON:
		return cell_optional_text(scratch, reboot->options.reason);
	case REBOOT_COLUMN_DETAIL:
		return cell_optional_text(scratch, reboots_describe(row->d, row->worker, text));
	case REBOOT_COLUMN_REQUEST:
		return cell_id(scratch, reboot->request);
	}
	return cell_nil();
}

void rpc_list_reboots(struct director *d, const struct rpc_request *request,
		      const struct reply_target *reply)
{
	struct listing_page page;

	if (!rpc_page_begin(d, &page, request, &reboot_view, reply))
		return;
	for (uint32_t i = 0; i < d->workers.count; i++) {
		const struct worker_entry *worker = d->workers.entries[i];

		if (worker->reboot.state != REBOOT_NONE &&
		    listing_page_offer(&page, bytes_of(worker->id.b, sizeof(worker->id.b))))
			listing_add_row(&page.listing, reboot_cell,
					&(struct reboot_row){d, worker});
	}
	reply_listing(d, reply, &page.listing);
}
