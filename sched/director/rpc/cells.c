/* Listing cells that several request handlers share. */
#include "sched/director/rpc/cells.h"

#include "core/base/must.h"
#include "core/base/text.h"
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

void rpc_cell_slot_counts(struct listing_builder *listing, const struct worker_entry *worker)
{
	listing_u64(listing, worker->used_slots - worker->preassigned);
	listing_u64(listing, worker->slots);
}

void rpc_cell_time(struct listing_builder *listing, uint64_t wall_us)
{
	if (wall_us)
		listing_text(listing, text_time(wall_us).s);
	else
		listing_nil(listing);
}

void rpc_cell_id(struct listing_builder *listing, struct id id)
{
	if (!id_is_none(id))
		listing_text(listing, id_text(id).s);
	else
		listing_nil(listing);
}

void rpc_cell_optional_u64(struct listing_builder *listing, uint64_t value)
{
	if (value)
		listing_u64(listing, value);
	else
		listing_nil(listing);
}

void rpc_cell_optional_text(struct listing_builder *listing, const char *text)
{
	if (text[0])
		listing_text(listing, text);
	else
		listing_nil(listing);
}

void rpc_cell_strings(struct listing_builder *listing, struct bytes strings)
{
	struct unpack u;

	unpack_init(&u, strings);
	uint32_t count = strings.len ? unpack_array(&u, 0) : 0;
	listing_list(listing, count);
	for (uint32_t i = 0; i < count; i++)
		listing_bytes(listing, unpack_text(&u, JOB_TEXT_MAX));
}

void rpc_cell_joined(struct listing_builder *listing, struct bytes strings)
{
	struct buffer text;

	buffer_init(&text, FRAME_MAX);
	rpc_text_append_strings(&text, " ", strings);
	listing_bytes(listing, buffer_bytes(&text));
	buffer_fini(&text);
}

/* A cell is made from one record, which is far smaller than the buffer's limit. */
void rpc_text_append(struct buffer *text, const char *separator, struct bytes item)
{
	enum err err = text->len ? buffer_append(text, bytes_str(separator)) : OK;

	if (err == OK)
		err = buffer_append(text, item);
	must(err == OK);
}

void rpc_text_append_strings(struct buffer *text, const char *separator, struct bytes strings)
{
	struct unpack u;

	unpack_init(&u, strings);
	for (uint32_t count = strings.len ? unpack_array(&u, 0) : 0; count > 0; count--)
		rpc_text_append(text, separator, unpack_text(&u, JOB_TEXT_MAX));
}
