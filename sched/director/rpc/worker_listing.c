/* The worker listing. */
#include "sched/director/rpc/worker_listing.h"

#include <stdio.h>
#include <string.h>

#include "core/proto/status_values.h"
#include "sched/api/columns.h"
#include "sched/director/control/context.h"
#include "sched/director/control/reply.h"
#include "sched/director/rpc/cells.h"
#include "sched/director/rpc/paging.h"
#include "sched/director/rpc/resource_cells.h"

/* The WHY column. Stale jobs take precedence, because they need an operator's decision. */
static const char *worker_note(const struct director *d, const struct worker_entry *worker,
			       char reason[WORKER_ENTRY_REASON_MAX])
{
	char name[NAME_MAX_LEN + 1];
	uint32_t stale_count = 0;

	for (const struct job_entry *entry = worker_jobs_first(worker); entry;
	     entry = worker_jobs_next(entry))
		stale_count += job_entry_is_stale(entry);
	if (stale_count == 0)
		return worker_entry_status_reason(&d->workers, worker, reason);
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
	if (worker->has_node_info ? worker->member_state == MEMBER_DEAD : !worker->attached)
		return MEMBER_TEXT_DEAD;
	return MEMBER_TEXT_ALIVE;
}

static void add_worker_data(const struct director *d, struct listing_builder *listing,
			    const struct worker_entry *worker, uint64_t lease_us)
{
	const enum worker_status status = worker_entry_status(&d->workers, worker);

	listing_text(listing, worker_status_name(status));
	listing_bool(listing, status == WORKER_STATUS_DRAINING && worker_entry_is_drained(worker));
	rpc_cell_slot_counts(listing, worker);
	if (worker->last_contact_us)
		listing_u64(listing, (d->now_us - worker->last_contact_us) / 1000);
	else
		listing_nil(listing);
	rpc_cell_optional_u64(listing, lease_us / 1000);
}

static void add_worker_row(const struct director *d, struct listing_builder *listing,
			   const struct worker_entry *worker)
{
	uint64_t expiry_us = worker_entry_lease_expiry_us(worker, d->config.lease_ms);
	uint64_t lease_us = worker->used_slots && expiry_us > d->now_us ? expiry_us - d->now_us : 0;
	char name[NAME_MAX_LEN + 1], reason[WORKER_ENTRY_REASON_MAX];

	listing_text(listing, id_text(worker->id).s);
	listing_text(listing, worker_entry_name(worker, name));
	if (worker->has_node_info)
		listing_text(listing, addr_text(worker->addr).s);
	else
		listing_nil(listing);
	rpc_cell_worker_state(d, listing, worker);
	rpc_cell_slots(listing, worker);
	listing_u64(listing, worker->used_slots);
	if (worker->last_contact_us)
		rpc_cell_duration(listing, worker->last_contact_us, d->now_us);
	else
		listing_nil(listing);
	listing_text(listing, worker->version);
	listing_text(listing, worker_note(d, worker, reason));
	listing_bool(listing, !worker->admin.disabled);
	if (lease_us)
		rpc_cell_duration(listing, 0, lease_us);
	else
		listing_nil(listing);
	listing_text(listing, gossip_state(worker));
	resource_cells_worker(d, listing, worker);
	add_worker_data(d, listing, worker, lease_us);
	resource_cells_worker_data(listing, worker);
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
		      const struct reply_target *reply, struct outbox *outbox)
{
	struct listing_page page;

	if (!rpc_page_begin(d, &page, request, worker_list_columns, reply, outbox))
		return;
	if (!page.has_query)
		page.row_limit = JOB_LISTING_ROWS_MAX;
	listing_add_data_columns(&page.listing, worker_data_columns);
	for (uint32_t i = 0; i < d->workers.count && !listing_page_has_ended(&page); i++) {
		const struct worker_entry *worker = d->workers.entries[i];

		if (worker_entry_is_listed(worker) && matches_query(d, &page.query, worker) &&
		    listing_page_offer(&page, bytes_of(&worker->id, sizeof(worker->id))))
			add_worker_row(d, &page.listing, worker);
	}
	reply_listing(d, reply, &page.listing, outbox);
}
