/* The first step of every handler that returns a paged listing. */
#ifndef SCHED_DIRECTOR_RPC_PAGING_H
#define SCHED_DIRECTOR_RPC_PAGING_H

#include "core/machine/outbox.h"
#include "core/proto/listing_page.h"
#include "sched/director/model/pending_batch.h"

struct director;

/* Initialize `page`, or refuse the request and return false. reply_listing() frees the page. */
bool rpc_page_begin(struct director *d, struct listing_page *page,
		    const struct rpc_request *request, const struct column_view *view,
		    const struct reply_target *reply, struct outbox *outbox);

#endif
