/* Request handler for the audit log. */
#include <stdlib.h>

#include "core/base/grow.h"
#include "sched/director/control/context.h"
#include "sched/director/control/reply.h"
#include "sched/director/model/audit.h"
#include "sched/director/rpc/handlers.h"
#include "sched/director/rpc/paging.h"
#include "sched/shared/api/audit.h"
#include "sched/shared/api/record_columns.h"

struct stored_record {
	uint64_t position;
	struct bytes value;
};

struct audit_row {
	uint64_t time_us;
	struct audit_record record;
};

static struct listing_cell audit_cell(struct buffer *scratch, const void *data, uint32_t column)
{
	const struct audit_row *row = data;

	switch ((enum audit_column)column) {
	case AUDIT_TIME:
		return cell_time(row->time_us);
	case AUDIT_PRINCIPAL:
		return cell_optional_text(scratch, row->record.owner);
	case AUDIT_UID:
		return cell_number(row->record.uid);
	case AUDIT_NODE:
		return cell_text(scratch, id_text(row->record.node).s);
	case AUDIT_ACTION:
		return cell_text(scratch, row->record.action);
	case AUDIT_DETAIL:
		return cell_text(scratch, row->record.text);
	}
	return cell_nil();
}

static void offer_record(const struct kv *map, struct listing_page *page,
			 const struct stored_record *stored)
{
	const uint64_t key = htobe64(~stored->position); /* newest first */
	struct audit_row row;

	if (audit_record_decode(stored->value, &row.record) != OK)
		return;
	row.time_us = audit_record_time_us(&row.record, stored->position);
	if (listing_query_matches_time(&page->query, row.time_us) &&
	    rpc_page_matches_owner(map, &page->query, row.record.uid, row.record.owner, "") &&
	    listing_page_offer(page, bytes_of(&key, sizeof(key))))
		listing_add_row(&page->listing, audit_cell, &row);
}

/* The map iterates only forwards. A full scan is cheap because eviction bounds the log. */
static void add_rows(const struct kv *map, struct listing_page *page)
{
	struct bytes value;
	struct stored_record *records = NULL;
	uint32_t count = 0, capacity = 0;

	for (uint64_t position = 0; state_log_next(map, STATE_AUDIT, &position, &value);) {
		GROW(records, capacity, count + 1, AUDIT_MAX);
		records[count++] = (struct stored_record){position, value};
	}
	while (count > 0 && !listing_page_has_ended(page))
		offer_record(map, page, &records[--count]);
	free(records);
}

void rpc_handle_audit(struct director *d, const struct rpc_request *request,
		      const struct reply_target *reply)
{
	struct listing_page page;
	struct audit_request args;

	if (!DECODE_OR_REFUSE(d, request, reply, audit_request_decode, &args))
		return;
	if (!rpc_page_begin(d, &page, request, &audit_view, reply))
		return;
	if (args.limit && args.limit < page.row_limit)
		page.row_limit = args.limit;
	add_rows(d->map, &page);
	reply_listing(d, reply, &page.listing);
}
