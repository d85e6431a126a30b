/* Transitions between standby and active director, which start and stop the control modules. */
#include "sched/director/leadership.h"

#include "core/base/must.h"
#include "core/proto/release.h"
#include "core/proto/rpc.h"
#include "sched/director/commit.h"
#include "sched/director/control/context.h"
#include "sched/director/control/role/failover.h"
#include "sched/director/control/role/schema_upgrade.h"
#include "sched/director/modules.h"

static void start_serving(struct director *d, const struct notification *notification)
{
	must(!d->serving);
	must(pending_batches_is_empty(&d->batches));
	d->serving = true;
	d->fence = (struct fence){.store = notification->leader.store,
				  .epoch = notification->leader.epoch};
	d->serving_since_us = d->now_us;
	modules_start(d);
	fair_queue_reconsider(&d->jobs.fair_queue);
	outbox_log(d->outbox, LOG_LEVEL_INFO, "director began to act: epoch=%llu jobs=%u queued=%u",
		   (unsigned long long)d->fence.epoch.term, d->jobs.active.count,
		   d->jobs.queued_count);
}

void leadership_stop(struct director *d, const char *reason)
{
	if (!d->serving)
		return;
	commit_roll_back_all(d);
	modules_stop(d);
	for (uint32_t i = 0; i < d->workers.count; i++)
		worker_entry_detach(d->workers.entries[i]);
	d->serving = false;
	outbox_log(d->outbox, LOG_LEVEL_INFO, "director stopped acting: epoch=%llu why=\"%s\"",
		   (unsigned long long)d->fence.epoch.term, reason);
}

void leadership_exit(struct director *d, const char *reason)
{
	outbox_log(d->outbox, LOG_LEVEL_ERROR, "%s", reason);
	leadership_stop(d, "the state is unsupported");
	d->state_unsupported = true;
	outbox_exit(d->outbox, EXIT_CONFIG);
}

void leadership_handle_change(struct director *d, const struct notification *notification)
{
	bool should_serve = notification->leader.is_self && notification->leader.serving;

	schema_upgrade_set_announced(d, notification->leader.schema_version);
	failover_set_split_brain(d,
				 notification->leader.is_self && notification->leader.split_brain);
	if (d->serving && should_serve &&
	    epoch_cmp(d->fence.epoch, notification->leader.epoch) == 0)
		return;
	leadership_stop(d, should_serve ? "the epoch changed" : "no longer the leader");
	failover_handle_leader(d, notification);
	if (!should_serve)
		return;
	switch (schema_upgrade_verdict(d)) {
	case LEVEL_SERVE:
		start_serving(d, notification);
		break;
	case LEVEL_WAIT: /* the store notifies again when it knows their versions */
		break;
	case LEVEL_HELD_TOO_LOW:
		leadership_exit(d,
				"not directing: a running voter is older than " RELEASE_OLDEST_PEER
				", or its max_state_level holds the level; " UPGRADE_REMEDY);
		break;
	}
}
