/* The first step of every handler that returns a paged listing. */
#include "sched/director/rpc/paging.h"

#include "sched/director/control/reply.h"

bool rpc_page_begin(struct director *d, struct listing_page *page,
		    const struct rpc_request *request, const struct column_view *view,
		    const struct reply_target *reply, struct outbox *outbox)
{
	const char *error = listing_page_init(page, request, view);

	if (error)
		reply_refuse(d, reply, EXIT_USAGE, error, outbox);
	return !error;
}
