/* RPC_DRAINS: the workers that are drained or disabled, and the drains of removed workers. */
#include <stdlib.h>
#include <string.h>

#include "core/base/grow.h"
#include "sched/director/control/context.h"
#include "sched/director/control/reply.h"
#include "sched/director/control/workers/drains.h"
#include "sched/director/rpc/handlers.h"
#include "sched/director/rpc/paging.h"
#include "sched/shared/api/drain_columns.h"

/* A whole id would not fit into a cursor. */
#define ID_BYTES_IN_KEY 8u

/* Of several rows with one name, the first stands for those that are not connected. */
enum machine_state { MACHINE_CONNECTED, MACHINE_DISCONNECTED, MACHINE_REMOVED };

static const char *const machine_names[] = {"connected", "disconnected", "removed"};

struct drain_row {
	char name[NAME_MAX_LEN + 1];
	enum machine_state machine;
	const struct worker_entry *worker; /* NULL if it was removed */
	struct worker_admin_state admin;
};

struct drain_rows {
	struct drain_row *items;
	uint32_t count, capacity;
};

static const char *state_text(const struct drain_row *row)
{
	if (!worker_admin_is_draining(&row->admin))
		return "disabled";
	return !row->worker || worker_entry_is_drained(row->worker) ? "drained" : "draining";
}

static struct listing_cell user_cell(struct buffer *scratch,
				     const struct worker_admin_author *author)
{
	if (author->time_us == 0)
		return cell_nil();
	if (author->is_worker)
		return cell_text(scratch, "(worker)");
	if (author->uid == 0 && author->name[0] == '\0')
		return cell_text(scratch, "root");
	return cell_text(scratch, principal_text(author->uid, author->name).s);
}

static struct listing_cell drain_cell(struct buffer *scratch, const void *data, uint32_t column)
{
	const struct drain_row *row = data;
	const struct worker_admin_author *author = &row->admin.author;

	switch ((enum drain_column)column) {
	case DRAIN_NAME:
		return cell_text(scratch, row->name);
	case DRAIN_STATE:
		return cell_text(scratch, state_text(row));
	case DRAIN_MACHINE:
		return cell_text(scratch, machine_names[row->machine]);
	case DRAIN_USER:
		return user_cell(scratch, author);
	case DRAIN_SINCE:
		return cell_if(author->time_us != 0, cell_time(author->time_us));
	case DRAIN_REASON:
		return cell_optional_text(scratch, row->admin.reason);
	case DRAIN_ID:
		return row->worker ? cell_text(scratch, id_text(row->worker->id).s) : cell_nil();
	case DRAIN_UID:
		return cell_if(author->time_us != 0 && !author->is_worker,
			       cell_number(author->uid));
	}
	return cell_nil();
}

static void add_row(struct drain_rows *rows, const struct drain_row *row)
{
	GROW(rows->items, rows->capacity, rows->count + 1, 16);
	rows->items[rows->count++] = *row;
}

static int compare_rows(const void *left, const void *right)
{
	const struct drain_row *a = left, *b = right;
	const int order = strcmp(a->name, b->name);

	if (order != 0)
		return order;
	if (a->machine != b->machine)
		return (int)a->machine - (int)b->machine;
	if (a->machine == MACHINE_CONNECTED)
		return id_cmp(a->worker->id, b->worker->id);
	return (a->admin.author.time_us < b->admin.author.time_us) -
	       (a->admin.author.time_us > b->admin.author.time_us);
}

static struct drain_rows collect_rows(const struct director *d)
{
	struct drain_rows rows = {0};
	struct drain_row row = {.machine = MACHINE_REMOVED};

	for (struct bytes key = {0}; drains_next(d, &key, row.name, &row.admin);)
		add_row(&rows, &row);
	for (uint32_t i = 0; i < d->workers.count; i++) {
		row.worker = d->workers.entries[i];
		if (!row.worker->registered || row.worker->admin.mode == WORKER_ADMIN_ENABLED)
			continue;
		worker_entry_name(row.worker, row.name);
		row.machine = worker_entry_is_attached(row.worker) ? MACHINE_CONNECTED
								   : MACHINE_DISCONNECTED;
		row.admin = row.worker->admin;
		add_row(&rows, &row);
	}
	if (rows.count > 1)
		qsort(rows.items, rows.count, sizeof(*rows.items), compare_rows);
	return rows;
}

static void offer_row(struct listing_page *page, const struct drain_row *row)
{
	const struct id id = row->machine == MACHINE_CONNECTED ? row->worker->id : id_none;
	const size_t name_size = strlen(row->name) + 1;
	uint8_t key[sizeof(row->name) + ID_BYTES_IN_KEY];

	static_assert(sizeof(key) <= LISTING_KEY_MAX, "the key fits a cursor");
	memcpy(key, row->name, name_size);
	memcpy(key + name_size, id.b, ID_BYTES_IN_KEY);
	if (listing_page_offer(page, bytes_of(key, name_size + ID_BYTES_IN_KEY)))
		listing_add_row(&page->listing, drain_cell, row);
}

void rpc_list_drains(struct director *d, const struct rpc_request *request,
		     const struct reply_target *reply)
{
	struct listing_page page;

	if (!rpc_page_begin(d, &page, request, &drain_view, reply))
		return;
	const struct drain_rows rows = collect_rows(d);

	for (uint32_t i = 0; i < rows.count && !listing_page_has_ended(&page); i++) {
		const struct drain_row *row = &rows.items[i];

		if (i == 0 || row->machine == MACHINE_CONNECTED ||
		    strcmp(row->name, row[-1].name) != 0)
			offer_row(&page, row);
	}
	free(rows.items);
	reply_listing(d, reply, &page.listing);
}
