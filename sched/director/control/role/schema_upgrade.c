/* The schema version of the replicated state, and its upgrade once all nodes support a newer
 * one. */
#include "sched/director/control/role/schema_upgrade.h"

#include <sys/param.h>

#include "core/base/minmax.h"
#include "sched/director/control/context.h"

/* How long a new director waits for live workers to attach and report their version. */
#define UPGRADE_WAIT_US UINT64_C(5000000)
/* An upgrade that takes longer than this no longer counts as under way. */
#define UPGRADE_MAX_US (2 * UPGRADE_WAIT_US)

struct schema_upgrade_state {
	struct schema_version version;
	uint64_t announced_us;      /* when the announced version last changed */
	uint64_t founding_until_us; /* 0 unless this director has begun a new cluster */
	bool notes_misses;          /* see schema_upgrade_note_misses() */
	bool has_missed_level;
};

/* Read the committed version from the map. The worker table must be initialized. */
static void schema_upgrade_init(struct director *d)
{
	schema_version_init(&d->schema_upgrade->version, d->config.schema_version);
	schema_upgrade_set_committed(d, schema_version_read(d->map));
}

bool schema_upgrade_reached(const struct director *d, uint32_t version)
{
	const bool is_reached = d->schema_upgrade->version.committed >= version;

	if (!is_reached && d->schema_upgrade->notes_misses)
		d->schema_upgrade->has_missed_level = true;
	return is_reached;
}

void schema_upgrade_set_committed(struct director *d, uint32_t version)
{
	d->schema_upgrade->version.committed = version;
	d->workers.schema_version = MAX(version, SCHEMA_OLDEST);
}

void schema_upgrade_set_announced(struct director *d, uint32_t version)
{
	if (version != d->schema_upgrade->version.announced)
		d->schema_upgrade->announced_us = d->now_us;
	d->schema_upgrade->version.announced = version;
}

static bool awaits_reports(const struct director *d)
{
	return d->now_us < d->serving_since_us + UPGRADE_WAIT_US;
}

bool schema_upgrade_is_under_way(const struct director *d)
{
	const struct schema_version *version = &d->schema_upgrade->version;
	const uint64_t since_us = max_u64(d->serving_since_us, d->schema_upgrade->announced_us);

	if (!d->serving || version->committed >= version->supported ||
	    d->now_us >= since_us + UPGRADE_MAX_US)
		return false;
	const bool schedulers_allow = version->announced == 0
					      ? awaits_reports(d)
					      : version->announced > version->committed;

	return schedulers_allow &&
	       worker_table_supports_schema(&d->workers, version->committed + 1, false);
}

enum level_verdict schema_upgrade_verdict(const struct director *d)
{
	const struct schema_version *version = &d->schema_upgrade->version;

	if (version->committed >= SCHEMA_OLDEST || kv_count(d->map) == 0 ||
	    version->announced >= SCHEMA_OLDEST)
		return LEVEL_SERVE;
	return version->announced == 0 ? LEVEL_WAIT : LEVEL_HELD_TOO_LOW;
}

/* Returns the committed version if there is no higher one to stage. */
static uint32_t next_version(const struct director *d)
{
	const struct schema_version *version = &d->schema_upgrade->version;
	uint32_t target = schema_version_upgrade_target(version);

	if (version->committed < SCHEMA_OLDEST && version->upgrade_token == 0)
		return SCHEMA_OLDEST;
	/* An older worker that attaches after the wait may get no jobs until it is upgraded. */
	while (target > version->committed &&
	       !worker_table_supports_schema(&d->workers, target, awaits_reports(d)))
		target--;
	return MAX(target, version->committed);
}

static struct staged_upgrade stage(struct director *d, uint32_t version)
{
	if (version <= d->schema_upgrade->version.committed)
		return (struct staged_upgrade){0};
	struct pending_batch *batch = pending_batches_current(&d->batches);

	pending_batch_put(&d->batches, batch, schema_version_key(),
			  ENCODE_RECORD(d, schema_version_encode, version));
	d->schema_upgrade->version.upgrade_token = batch->token;
	const bool is_founding =
		kv_count(d->map) == 0 || d->now_us < d->schema_upgrade->founding_until_us;

	return (struct staged_upgrade){
		.batch = batch, .version = version, .is_founding = is_founding};
}

struct staged_upgrade schema_upgrade_to_oldest(struct director *d)
{
	/* A new cluster starts at this version too, and rises once its nodes have reported theirs. */
	if (kv_count(d->map) == 0)
		d->schema_upgrade->founding_until_us = d->now_us + UPGRADE_MAX_US;
	return stage(d, SCHEMA_OLDEST);
}

struct staged_upgrade schema_upgrade_turn(struct director *d)
{
	return stage(d, next_version(d));
}

static void schema_upgrade_batch_done(struct director *d, uint64_t token)
{
	if (d->schema_upgrade->version.upgrade_token == token)
		d->schema_upgrade->version.upgrade_token = 0;
}

uint32_t schema_upgrade_committed(const struct director *d)
{
	return d->schema_upgrade->version.committed;
}

uint32_t schema_upgrade_supported(const struct director *d)
{
	return d->schema_upgrade->version.supported;
}

void schema_upgrade_note_misses(struct director *d, bool is_on)
{
	d->schema_upgrade->notes_misses = is_on;
	d->schema_upgrade->has_missed_level = false;
}

bool schema_upgrade_has_missed_level(const struct director *d)
{
	return d->schema_upgrade->has_missed_level;
}

const struct director_module schema_upgrade_module = {
	.state = MODULE_STATE(schema_upgrade),
	.open = schema_upgrade_init,
	.batch_done = schema_upgrade_batch_done,
};
