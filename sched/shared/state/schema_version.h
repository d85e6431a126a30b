/* The schema version of the replicated state, which gates the records that may be written.
 *
 * During a rolling upgrade an older node must never receive data that it cannot read. Each node
 * announces the highest version it supports; the store's hello carries it. The director raises the
 * version once every voter, every scheduler and every connected worker supports the new one, and
 * uses its features only after that change is committed. A node that finds a higher version or an
 * unknown kind of row, at startup, in a batch or in a snapshot, stops with an error before it acts.
 *
 * A scheduler with the setting max_state_level announces no more than that. So it holds the version
 * like an older release would, whichever node is the director. While it is down, it does so only if
 * it still counts as a voter.
 *
 * The version is stored as [n] under the key `level`; no row means version 1. It never decreases,
 * so a downgrade needs an older copy of the state.
 *
 * A director never serves below SCHEMA_OLDEST. On older state, its first batch raises the version that
 * far, whichever nodes are absent. That rewrites no row: see sched/shared/old_data. So only features above
 * SCHEMA_OLDEST have a name here, and are gated. */
#pragma once

#include <stdint.h>

#include "core/base/bytes.h"
#include "core/base/err.h"
#include "sched/shared/state/kv.h"

#define SCHEMA_INITIAL 1u  /* of a state without the row */
#define SCHEMA_OLDEST  9u  /* the version that the previous release writes */
#define SCHEMA_LATEST  10u /* the highest that this build supports */
/* The first release that supports each version from SCHEMA_OLDEST on. */
#define SCHEMA_RELEASES         [SCHEMA_OLDEST] = RELEASE_OLDEST_PEER, [10] = "0.7.0"

#define SCHEMA_SHORTAGES        10u /* a job that is stopped for a shortage is queued again */
#define SCHEMA_OUTPUT_VERDICT   10u /* a job fails without its declared outputs; optional outputs */
#define SCHEMA_TERMS            10u /* results stay until they are fetched; terms in running time */
#define SCHEMA_HELD_CHECKPOINTS 10u /* a job continues from a checkpoint that only a worker has */
#define SCHEMA_STANDARD_INPUT   10u /* a job's standard input is streamed to it, or withheld */
#define SCHEMA_SPARE_COPIES     10u /* needed results get a copy that yields to uploads */
#define SCHEMA_OUTPUT_COPIES    10u /* output has copies on the schedulers */
#define SCHEMA_DIRECTORIES      10u /* packing jobs, and directories that stay as cache */
#define SCHEMA_POLICY           10u /* the store holds the cluster's policy */
#define SCHEMA_TOKEN_SPONSORS   10u /* a token names the user whose removal revokes it */
#define SCHEMA_SPARES           10u /* an invite for any role counts the machines that may schedule */
#define SCHEMA_ALWAYS           10u /* jobs with `always`, `lease` or `check`, and the record `fence` */
#define SCHEMA_HERE             10u /* jobs with `--here` */

/* The first release that supports `version`, which is at least SCHEMA_OLDEST. */
const char *schema_version_release(uint32_t version);

struct schema_version {
	uint32_t supported;     /* by this node */
	uint32_t committed;     /* in the replicated state */
	uint32_t announced;     /* supported by all relevant nodes; 0 until all have announced */
	uint64_t upgrade_token; /* of the pending batch that raises the version, or 0 */
};

/* A `supported` of 0 means SCHEMA_LATEST. */
void schema_version_init(struct schema_version *schema, uint32_t supported);
/* The version in `map`, or SCHEMA_INITIAL if it has none. An unreadable row counts as newer than
 * any version and gives UINT32_MAX, here and in schema_version_decode(). */
uint32_t schema_version_read(const struct kv *map);
uint32_t schema_version_decode(struct bytes row);
MUST_USE enum err schema_version_encode(uint32_t version, struct buffer *out);
struct bytes schema_version_key(void);
/* The version that a scheduler announces. A `supported` of 0 means SCHEMA_LATEST, and a `limit` of 0
 * means none. */
uint32_t schema_version_to_announce(uint32_t supported, uint32_t limit);
/* The version to upgrade to now, or 0 if there is none or an upgrade is pending. */
uint32_t schema_version_upgrade_target(const struct schema_version *schema);
/* Returns ERR_VERSION, with a message in `error`, if the state is newer than `supported`. */
MUST_USE enum err schema_version_check(uint32_t committed, uint32_t supported, char error[200]);
/* Write the error message for a row of an unknown kind. */
void schema_version_unknown_key_error(struct bytes key, char error[200]);
