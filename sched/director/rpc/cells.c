/* Listing cells that several request handlers share. */
#include "sched/director/rpc/cells.h"

#include "sched/api/cells.h"
#include "sched/director/control/context.h"

void rpc_cell_duration(struct listing_builder *listing, uint64_t from_us, uint64_t to_us)
{
	uint64_t total_s = to_us > from_us ? (to_us - from_us) / 1000000 : 0;
	unsigned long long days = total_s / 86400, hours = total_s / 3600, minutes = total_s / 60,
			   seconds = total_s;

	if (days)
		listing_format(listing, "%llud %lluh", days, hours % 24);
	else if (hours)
		listing_format(listing, "%lluh %llum", hours, minutes % 60);
	else if (minutes)
		listing_format(listing, "%llum %llus", minutes, seconds % 60);
	else
		listing_format(listing, "%llus", seconds);
}

void rpc_cell_worker_state(const struct director *d, struct listing_builder *listing,
			   const struct worker_entry *worker)
{
	struct worker_state_cell cell = {.status = worker_entry_status(&d->workers, worker),
					 .drained = worker_entry_is_drained(worker),
					 .disabled = worker->admin.disabled};

	listing_text(listing, worker_state_cell_format(cell).s);
}

void rpc_cell_slots(struct listing_builder *listing, const struct worker_entry *worker)
{
	struct slots_cell cell = {.used = worker->used_slots - worker->preassigned,
				  .total = worker->slots};

	listing_text(listing, slots_cell_format(cell).s);
}
