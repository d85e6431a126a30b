/* Request handler for the workers' current CPU and memory use. Workers measure it only while it is
 * asked for, so the first responses after a pause have no values. */
#include "sched/director/control/context.h"
#include "sched/director/control/reply.h"
#include "sched/director/control/workers/leases.h"
#include "sched/director/rpc/handlers.h"
#include "sched/director/rpc/paging.h"
#include "sched/shared/api/usage.h"

static struct listing_cell percent(const struct worker_entry *worker, uint32_t sample)
{
	return cell_if(worker_entry_is_attached(worker) && sample > 0,
		       cell_number((sample - 1 + 5) / 10));
}

static struct listing_cell load_cell(struct buffer *scratch, const void *row, uint32_t column)
{
	const struct worker_entry *worker = row;
	char name[NAME_MAX_LEN + 1];

	switch ((enum load_column)column) {
	case LOAD_ID:
		return cell_id(scratch, worker->id);
	case LOAD_NAME:
		return cell_text(scratch, worker_entry_name(worker, name));
	case LOAD_CPU:
		return percent(worker, worker->samples.cpu);
	case LOAD_MEMORY:
		return percent(worker, worker->samples.memory);
	}
	return cell_nil();
}

void rpc_list_worker_load(struct director *d, const struct rpc_request *request,
			  const struct reply_target *reply)
{
	struct listing_page page;

	if (!rpc_page_begin(d, &page, request, &load_view, reply))
		return;
	leases_request_load(d);
	for (uint32_t i = 0; i < d->workers.count && !listing_page_has_ended(&page); i++) {
		const struct worker_entry *worker = d->workers.entries[i];

		if (worker_entry_is_listed(worker) &&
		    listing_page_offer(&page, bytes_of(&worker->id, sizeof(worker->id))))
			listing_add_row(&page.listing, load_cell, worker);
	}
	reply_listing(d, reply, &page.listing);
}
