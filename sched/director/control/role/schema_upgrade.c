/* The schema version of the replicated state, and its upgrade once all nodes support a newer
 * one. */
#include "sched/director/control/role/schema_upgrade.h"

#include "sched/director/control/context.h"

/* How long a new director waits for live workers to attach and report their version. */
#define UPGRADE_WAIT_US UINT64_C(5000000)

void schema_upgrade_init(struct director *d)
{
	schema_version_init(&d->schema_upgrade.version, d->config.schema_version);
	schema_upgrade_set_committed(d, schema_version_read(d->map));
}

bool schema_upgrade_reached(const struct director *d, uint32_t version)
{
	return d->schema_upgrade.version.committed >= version;
}

void schema_upgrade_set_committed(struct director *d, uint32_t version)
{
	d->schema_upgrade.version.committed = version;
	d->workers.schema_version = schema_version_for_workers(version);
}

void schema_upgrade_set_announced(struct director *d, uint32_t version)
{
	d->schema_upgrade.version.announced = version;
}

static bool awaits_reports(const struct director *d)
{
	return d->now_us < d->serving_since_us + UPGRADE_WAIT_US;
}

bool schema_upgrade_is_under_way(const struct director *d)
{
	const struct schema_version *version = &d->schema_upgrade.version;

	if (!d->serving || version->committed >= version->supported)
		return false;
	const bool schedulers_allow = version->announced == 0
					      ? awaits_reports(d)
					      : version->announced > version->committed;

	return schedulers_allow &&
	       worker_table_supports_schema(&d->workers, version->committed + 1, false);
}

void schema_upgrade_turn(struct director *d)
{
	uint32_t target = schema_version_upgrade_target(&d->schema_upgrade.version);

	/* An older worker that attaches after the wait may get no jobs until it is upgraded. */
	while (!schema_upgrade_reached(d, target) &&
	       !worker_table_supports_schema(&d->workers, target, awaits_reports(d)))
		target--;
	if (schema_upgrade_reached(d, target))
		return;
	struct pending_batch *batch = pending_batches_current(&d->batches);
	pending_batch_put(&d->batches, batch, schema_version_key(),
			  ENCODE_RECORD(d, schema_version_encode, target));
	d->schema_upgrade.version.upgrade_token = batch->token;
}

void schema_upgrade_batch_done(struct director *d, uint64_t token)
{
	if (d->schema_upgrade.version.upgrade_token == token)
		d->schema_upgrade.version.upgrade_token = 0;
}
