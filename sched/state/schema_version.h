/* The level of the state: how new the things are that may stand in it.
 *
 * Programs of two versions may live in one cluster while it is upgraded, and an older one must never be given what it can
 * not read. So each says the highest level it knows (the store's hello carries it); the director raises the state's level,
 * one row in the map, when every voter, every scheduler and every worker that is there has announced at least that; and nothing of a
 * level is written before its row is committed. Who meets a higher level than it knows, or a kind of row it does not know, stops
 * with that sentence before it acts: at the start, by a batch, or by a snapshot.
 *
 * The row is `level`: [n]. No row: level 1. It never falls: to go back, an older program needs an older state.
 *
 *     level   since                      what may be written from then on
 *       1     the first version          what is there today; the rows role, held and audit, which the first version skips
 *       2     steps                      jobs with what stands behind the first fields of a task (sched/job/spec.h), and the
 *                                        steps behind the first fields of a job's record; groups of workers, and whose
 *                                        turn it is in each; services and the calendar; what a worker's row says of
 *                                        its duty: disabled, draining, restarting
 *       3     blocks                     steps that run beside each other, and where each of them stands behind all
 *                                        else in the job's record; jobs that wait for others, and arrays */
#ifndef SCHED_STATE_SCHEMA_VERSION_H
#define SCHED_STATE_SCHEMA_VERSION_H

#include <stdint.h>

#include "core/base/bytes.h"
#include "core/base/err.h"
#include "sched/state/kv.h"

#define SCHEMA_LATEST         3u /* what this program knows, and writes once it is the state's */
#define SCHEMA_INITIAL        1u
#define SCHEMA_STEPS          2u
#define SCHEMA_GROUPS         2u
#define SCHEMA_SERVICES       2u
#define SCHEMA_ADMIN_STATE    2u
#define SCHEMA_PARALLEL_STEPS 3u
#define SCHEMA_ARRAYS         3u

struct schema_version {
	uint32_t supported;     /* by this program */
	uint32_t committed;     /* the row's */
	uint32_t announced;     /* by everyone that counts; 0: not by everyone yet */
	uint64_t upgrade_token; /* of the batch that raises it; 0: none */
};

/* `known` 0: SCHEMA_LATEST. */
void schema_version_init(struct schema_version *schema, uint32_t supported);
/* Of the row, or SCHEMA_INITIAL without one. UINT32_MAX: it can not be read, so it is newer than all we know. */
uint32_t schema_version_read(const struct kv *map);
uint32_t schema_version_decode(struct bytes row);
MUST_USE enum err schema_version_encode(uint32_t version, struct buffer *out);
struct bytes schema_version_key(void);
/* What the state is to be raised to now; 0: it stays. */
uint32_t schema_version_upgrade_target(const struct schema_version *schema);
/* ERR_VERSION, and the sentence in `why`, when the state is newer than what is known. */
MUST_USE enum err schema_version_check(uint32_t committed, uint32_t supported, char error[200]);
/* The sentence for a row of an unknown kind. */
void schema_version_unknown_key_error(struct bytes key, char error[200]);

#endif
