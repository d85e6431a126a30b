/* The getter of the worker columns, and the pages of its two views. */
#include "sched/director/rpc/worker_listing.h"

#include <stdio.h>
#include <string.h>
#include <sys/param.h>

#include "core/base/text.h"
#include "core/config/config.h"
#include "core/proto/status_values.h"
#include "sched/director/control/context.h"
#include "sched/director/control/reply.h"
#include "sched/director/control/workers/failing_workers.h"
#include "sched/director/control/workers/leases.h"
#include "sched/director/placement/admin_exec.h"
#include "sched/director/placement/window_fit.h"
#include "sched/director/rpc/job_kinds.h"
#include "sched/director/rpc/job_rows.h"
#include "sched/director/rpc/paging.h"
#include "sched/shared/api/worker_columns.h"

/* The WHY column. Stale jobs take precedence, because they need an operator's decision. */
static const char *worker_note(const struct director *d, const struct worker_entry *worker,
			       char reason[WORKER_ENTRY_REASON_MAX])
{
	char name[NAME_MAX_LEN + 1];
	uint32_t stale_count = 0;

	for (const struct job_entry *entry = worker_jobs_first(worker); entry;
	     entry = worker_jobs_next(entry))
		stale_count += job_entry_is_stale(entry);
	if (stale_count == 0) {
		if (!worker_entry_is_schedulable(&d->workers, worker) ||
		    !failing_workers_describe(d, worker, reason))
			worker_entry_status_reason(&d->workers, worker, reason);
		const struct window *window = window_find_obstacle(&d->workers, worker, NULL);

		if (window && reason[0] == '\0')
			snprintf(reason, WORKER_ENTRY_REASON_MAX, "maintenance window %s until %s",
				 window->name, text_time(window->record.end_us).s);
		return reason;
	}
	snprintf(reason, WORKER_ENTRY_REASON_MAX,
		 "came back after removal with %u stale job(s); run `witan node restore %.64s` or "
		 "`witan node discard`",
		 stale_count, worker_entry_name(worker, name));
	return reason;
}

/* A worker that gossip has forgotten counts as dead, unless it is known to have left. */
static const char *gossip_state(const struct worker_entry *worker)
{
	if (worker_entry_has_left(worker))
		return MEMBER_TEXT_LEFT;
	if (worker->has_node_info ? worker->member_state == MEMBER_DEAD
				  : !worker_entry_is_attached(worker))
		return MEMBER_TEXT_DEAD;
	return MEMBER_TEXT_ALIVE;
}

static struct resources reserved_on(const struct worker_entry *worker)
{
	const struct room all = room_of(&worker->capacity), *left = &worker->allocations.free;
	struct resources reserved = {.cpu_percent = (uint64_t)(all.cpu_percent - left->cpu_percent),
				     .memory = (uint64_t)(all.memory - left->memory),
				     .named = worker->capacity.named};

	if (worker->allocations.exclusive)
		reserved.cpu_percent = MAX(reserved.cpu_percent, worker->capacity.cpu_percent);
	for (uint32_t i = 0; i < reserved.named.count; i++)
		reserved.named.items[i].count = (uint32_t)(all.units[i] - left->units[i]);
	return reserved;
}

static struct listing_cell fraction_cell(struct buffer *scratch,
					 struct text_short (*format)(uint64_t), uint64_t reserved,
					 uint64_t total)
{
	return cell_if(total != 0,
		       cell_format(scratch, "%s/%s", format(reserved).s, format(total).s));
}

/* For example `gpu=1/2,licence=0/5`. */
static struct listing_cell resources_text_cell(struct buffer *scratch,
					       const struct resource_set *reserved,
					       const struct resource_set *total)
{
	struct listing_cell cell = cell_nil();

	for (uint32_t i = 0; i < total->count; i++)
		cell = cell_format(scratch, "%s%s=%u/%u", i ? "," : "", total->items[i].name,
				   reserved->items[i].count, total->items[i].count);
	return cell;
}

static struct listing_cell labels_cell(struct buffer *scratch, const char *labels)
{
	struct listing_cell list = cell_list();
	struct bytes label;

	while (config_next_item(&labels, &label))
		cell_list_add_text(scratch, &list, label);
	return list;
}

/* A worker that stopped with jobs running is expected back until its lease is over. */
static bool has_left_for_good(const struct director *d, const struct worker_entry *worker)
{
	return (worker_entry_has_left(worker) &&
		(worker_entry_job_count(worker) == 0 || worker->absence.since_us != 0)) ||
	       worker_table_is_replaced(&d->workers, worker);
}

/* The causes for which even a connected, enabled worker gets no new jobs for a while. */
static bool is_unready(const struct director *d, const struct worker_entry *worker)
{
	return (worker->has_node_info && worker->member_state != MEMBER_ALIVE) ||
	       (d->workers.schedulers_only && !worker->is_scheduler) || worker->backoff.shortage ||
	       worker->restarting || reboot_state_takes_no_jobs(worker->reboot.state);
}

struct worker_row {
	const struct director *d;
	const struct worker_entry *worker; /* NULL for a row with only the answer */
	struct resources reserved;
	/* Candidates only. */
	const char *answer;
	const struct group_member *member;
	char rejection[PLACEMENT_REASON_MAX];
	bool is_next, fits, is_unable, is_admin_exec;
};

static uint64_t lease_left_us(const struct director *d, const struct worker_entry *worker)
{
	const uint64_t expiry_us = leases_last_expiry_us(d, worker);

	return expiry_us > d->now_us ? expiry_us - d->now_us : 0;
}

static struct listing_cell worker_cell(struct buffer *scratch, const void *data, uint32_t column)
{
	const struct worker_row *row = data;
	const struct director *d = row->d;
	const struct worker_entry *worker = row->worker;

	if (!worker)
		return cell_if(column == CANDIDATE_ANSWER, cell_text(scratch, row->answer));
	const struct resources *reserved = &row->reserved, *total = &worker->capacity;
	const enum worker_status status = worker_entry_status(&d->workers, worker);
	const bool drained = status == WORKER_STATUS_DRAINING && worker_entry_is_drained(worker);
	const uint32_t slots_used = worker->used_slots - worker->preassigned;
	const char *certified = worker->certified_labels ? worker->certified_labels : "";
	char name[NAME_MAX_LEN + 1], reason[WORKER_ENTRY_REASON_MAX];

	switch ((enum worker_column)column) {
	case WORKER_ID:
	case CANDIDATE_ID:
		return cell_text(scratch, id_text(worker->id).s);
	case WORKER_NAME:
	case CANDIDATE_NAME:
		return cell_text(scratch, worker_entry_name(worker, name));
	case WORKER_ADDRESS:
		return cell_if(worker->has_node_info,
			       cell_text(scratch, addr_text(worker->addr).s));
	case WORKER_STATE_TEXT:
		return cell_format(scratch, "%s%s",
				   drained ? WORKER_TEXT_DRAINED : worker_status_name(status),
				   worker_entry_is_disabled(worker) ? WORKER_TEXT_DISABLED : "");
	case WORKER_STATUS:
		return cell_text(scratch, worker_status_name(status));
	case WORKER_ENABLED:
		return cell_bool(!worker_entry_is_disabled(worker));
	case WORKER_DRAINED:
		return cell_bool(drained);
	case WORKER_SLOTS_TEXT:
		return cell_format(scratch, "%u/%u", slots_used, worker->slots);
	case WORKER_SLOTS_USED:
	case CANDIDATE_SLOTS_USED:
		return cell_number(slots_used);
	case WORKER_SLOTS_TOTAL:
	case CANDIDATE_SLOTS_TOTAL:
		return cell_number(worker->slots);
	case WORKER_JOBS:
		return cell_number(worker_entry_job_count(worker));
	case WORKER_CPU_TEXT:
		return fraction_cell(scratch, resources_cpu_text, reserved->cpu_percent,
				     total->cpu_percent);
	case WORKER_MEMORY_TEXT:
		return fraction_cell(scratch, resources_memory_text, reserved->memory,
				     total->memory);
	case WORKER_RESOURCES_TEXT:
		return resources_text_cell(scratch, &reserved->named, &total->named);
	case WORKER_KINDS_TEXT:
	case WORKER_KINDS:
		return job_kinds_cell(scratch, d, worker, column == WORKER_KINDS);
	case WORKER_CPU_RESERVED:
		return cell_number(reserved->cpu_percent);
	case WORKER_CPU_TOTAL:
		return cell_optional_number(total->cpu_percent);
	case WORKER_MEMORY_RESERVED:
		return cell_number(reserved->memory);
	case WORKER_MEMORY_TOTAL:
		return cell_optional_number(total->memory);
	case WORKER_RESOURCES_RESERVED:
		return job_rows_resources(scratch, reserved->named);
	case WORKER_RESOURCES_TOTAL:
		return job_rows_resources(scratch, total->named);
	case WORKER_LAST_CONTACT:
		return cell_if(worker->last_contact_us != 0,
			       cell_duration(worker->last_contact_us, d->now_us));
	case WORKER_LAST_CONTACT_MS:
		return cell_if(worker->last_contact_us != 0,
			       cell_number((d->now_us - worker->last_contact_us) / 1000));
	case WORKER_LEASE:
		return cell_if(lease_left_us(d, worker) != 0,
			       cell_duration(0, lease_left_us(d, worker)));
	case WORKER_LEASE_MS:
		return cell_optional_number(lease_left_us(d, worker) / 1000);
	case WORKER_VERSION:
		return cell_text(scratch, worker->version);
	case WORKER_REASON:
		return cell_text(scratch, worker_note(d, worker, reason));
	case WORKER_GOSSIP_STATE:
		return cell_text(scratch, gossip_state(worker));
	case WORKER_CERTIFIED_TEXT:
		return cell_optional_text(scratch, certified);
	case WORKER_CERTIFIED:
		return labels_cell(scratch, certified);
	case WORKER_RUNS_AS:
		return cell_optional_text(scratch,
					  exec_capabilities_accounts(worker->capabilities));
	case WORKER_IS_UNREADY:
		return cell_bool(is_unready(d, worker));
	case CANDIDATE_ANSWER:
		return cell_text(scratch, row->answer);
	case CANDIDATE_VERDICT:
		return cell_text(scratch, row->is_next ? "next" : row->rejection[0] ? "no" : "yes");
	case CANDIDATE_REASON:
		return cell_text(scratch, row->rejection);
	case CANDIDATE_FITS:
		return cell_bool(row->fits);
	case CANDIDATE_TAKES_ADMIN_EXEC:
		return cell_bool(row->is_admin_exec && admin_exec_slots(&d->workers, worker) > 0);
	case CANDIDATE_IS_UNABLE:
		return cell_bool(row->is_unable);
	case CANDIDATE_HAS_LEFT:
		return cell_bool(has_left_for_good(d, worker));
	case CANDIDATE_LOAD_TEXT:
		return cell_format(scratch, "%u%%",
				   worker_entry_load(worker, worker->used_slots) / 10);
	case CANDIDATE_LOAD:
		return cell_number(worker_entry_load(worker, worker->used_slots) / 10);
	case CANDIDATE_PRIORITY:
		return row->member ? cell_number(row->member->priority) : cell_nil();
	}
	return cell_nil();
}

/* The name of a replaced worker refers to its successor. */
static bool matches_query(const struct director *d, const struct listing_query *query,
			  const struct worker_entry *worker)
{
	char name[NAME_MAX_LEN + 1];

	return listing_query_matches_worker(query, worker->id, worker_entry_name(worker, name)) &&
	       !(strcmp(query->worker, name) == 0 && worker_table_is_replaced(&d->workers, worker));
}

void rpc_list_workers(struct director *d, const struct rpc_request *request,
		      const struct reply_target *reply)
{
	struct listing_page page;

	if (!rpc_page_begin(d, &page, request, &worker_view, reply))
		return;
	if (!page.has_query)
		page.row_limit = JOB_LISTING_ROWS_MAX;
	for (uint32_t i = 0; i < d->workers.count && !listing_page_has_ended(&page); i++) {
		const struct worker_entry *worker = d->workers.entries[i];

		if (worker_entry_is_listed(worker) && matches_query(d, &page.query, worker) &&
		    listing_page_offer(&page, bytes_of(&worker->id, sizeof(worker->id))))
			listing_add_row(&page.listing, worker_cell,
					&(struct worker_row){.d = d,
							     .worker = worker,
							     .reserved = reserved_on(worker)});
	}
	reply_listing(d, reply, &page.listing);
}

void rpc_list_candidates(struct director *d, const struct rpc_request *request,
			 const struct placement_requirements *requirements,
			 const struct worker_entry *next, const char *summary,
			 const struct reply_target *reply)
{
	struct listing_page page;

	if (!rpc_page_begin(d, &page, request, &candidate_view, reply))
		return;
	/* The first page of a plan has no query, but needs a cursor. */
	page.listing.paged = true;
	if (!page.has_query)
		page.row_limit = JOB_LISTING_ROWS_MAX;
	/* Two passes over the table: the workers that `witan exec` selects, then the rest. */
	for (uint32_t i = 0; i < 2 * d->workers.count && !listing_page_has_ended(&page); i++) {
		const struct worker_entry *worker = d->workers.entries[i % d->workers.count];
		enum placement_reject rejection =
			placement_check(&d->workers, worker, requirements);
		/* An avoided worker meets the requirements, and `witan exec` must reach it. */
		bool fits = rejection == PLACEMENT_OK || rejection >= PLACEMENT_AVOIDED;
		const bool is_unable = rejection == PLACEMENT_CANNOT_ISOLATE ||
				       rejection == PLACEMENT_MISSING_CAPABILITY;
		const bool is_selected = fits || is_unable;
		uint8_t key[1 + sizeof(worker->id)] = {!is_selected};

		memcpy(key + 1, &worker->id, sizeof(worker->id));
		if (!worker_entry_is_listed(worker) || is_selected != (i < d->workers.count) ||
		    !listing_page_offer(&page, bytes_of(key, sizeof(key))))
			continue;
		struct worker_row row = {.d = d,
					 .worker = worker,
					 .reserved = reserved_on(worker),
					 .answer = summary,
					 .member = worker_group_find_member(
						 &d->workers, requirements->group, worker),
					 .is_next = worker == next,
					 .fits = fits,
					 .is_unable = is_unable,
					 .is_admin_exec = requirements->need.size.is_admin_exec};

		placement_reject_reason(&d->workers, worker, requirements, row.rejection);
		listing_add_row(&page.listing, worker_cell, &row);
	}
	if (page.listing.row_count == 0 && !page.query.cursor[0])
		listing_add_row(&page.listing, worker_cell,
				&(struct worker_row){.answer = summary});
	reply_listing(d, reply, &page.listing);
}
