/* Request handler for backups. */
#include "sched/director/control/role/backup.h"
#include "sched/director/control/access/authorize.h"
#include "sched/director/control/context.h"
#include "sched/director/control/reply.h"
#include "sched/director/rpc/handlers.h"

void rpc_handle_backup(struct director *d, const struct rpc_request *request,
		       const struct reply_target *reply)
{
	const char *denial = authorize_backup(&reply->caller, d->config.uid);
	struct backup_request args;

	if (backup_request_decode(request->arguments, &args) != OK) {
		reply_refuse(d, reply, EXIT_USAGE, ERROR_MALFORMED_REQUEST);
	} else if (denial) {
		reply_refuse(d, reply, EXIT_DENIED, denial);
	} else if (args.session != 0) {
		if (!backup_continue(d, &args, reply))
			reply_refuse(d, reply, EXIT_NO_DIRECTOR,
				     "the backup timed out or the director changed; try again");
	} else if (backup_begin(d, &args, reply)) {
		txn_audit(d, pending_batches_current(&d->batches), reply, "store backup",
			  args.with_files ? "with files" : "");
	} else {
		reply_refuse(d, reply, EXIT_NO_DIRECTOR,
			     "too many backups are in progress; try again in a minute");
	}
}
