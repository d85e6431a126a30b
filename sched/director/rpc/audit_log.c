/* Request handler for the audit log. */
#include "sched/director/rpc/audit_log.h"

#include "sched/api/audit.h"
#include "sched/director/control/context.h"
#include "sched/director/control/reply.h"
#include "sched/director/model/audit.h"

void rpc_handle_audit(struct director *d, const struct rpc_request *request,
		      const struct reply_target *reply, struct outbox *outbox)
{
	struct listing_builder listing;
	struct audit_request args;

	if (audit_request_decode(request->arguments, &args) != OK) {
		reply_refuse(d, reply, EXIT_USAGE, ERROR_MALFORMED_REQUEST, outbox);
		return;
	}
	listing_init(&listing, audit_columns, FRAME_MAX / 2);
	audit_write_listing(d->map, args.limit, &listing);
	if (!reply_try_listing(d, reply, &listing, outbox))
		reply_refuse(d, reply, EXIT_ERROR, "the listing is too large; request fewer rows",
			     outbox);
}
