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
 *     version  adds
 *        1     the base records, and the role, held and audit rows, which the earliest
 *              version skips
 *        2     the optional fields of a job spec (sched/job/spec/spec.h) and the steps in a job
 *              record; worker groups and their round-robin position; services; the calendar;
 *              a worker's admin state (disabled, draining, restarting)
 *        3     parallel steps, with their state at the end of the job record; job
 *              dependencies; job arrays
 *        4     users and tokens; the owner of jobs, services, calendar entries and audit
 *              records
 *        5     secure mode: keys, invites and revocations; resources and files; job
 *              kinds, index lists, input lines, and jobs above 64 KiB
 *        6     jobs on a terminal;
 *              certified labels: of invites, of nodes, and in constraints; container images;
 *              incremental uploads;
 *              checkpoints, and results that a drain has moved;
 *              job numbers, requeue, multi-node and exclusive jobs, unenforced CPU, output files;
 *              owners' limits and their recent use;
 *              manual runs of calendar entries;
 *              the accounts of owners, links of logins, and the users of login nodes; usage totals, and
 *              the attempt history of jobs;
 *              inputs of jobs, copies of results, and `max_failures`
 *        7     copies of results and checkpoints include their footer; damaged checkpoints;
 *              the grace record, and lease extensions in worker records;
 *              the log of job events, a job's mail settings, and failures of calendar entries;
 *              arrays of multi-node jobs, and `warn_before` with an image or for only some steps;
 *              preemptible jobs, the group policy pack-gpus, and further kinds of dependency;
 *              the user and pull policy of an image, and tasks that wait for each other's pull
 *        8     confirmed and deleted results, and steps that saved none; the records and removals of schedulers;
 *              interim results, the limit that a checkpoint has met, and why one was not packed;
 *              an array's reader; the warning of a request that may be repeated;
 *              reboots in worker records; maintenance windows;
 *              records of array elements that wait for their turn;
 *              the job attributes `exec`, `layouts` and `columns`;
 *              the drains of removed workers, a drain's
 *              user and time, and an admin's `exec`;
 *              pauses of failing workers, services' failures, and the keys of changes other than
 *              submissions
 *        9     why a job ended, and its state before it was archived; the record `served`;
 *              result files that stay unpacked; the limit `default-memory`; columns in
 *              upload and download paths; sweeps that await gathering; reruns with limits */
#pragma once

#include <stdint.h>

#include "core/base/bytes.h"
#include "core/base/err.h"
#include "sched/state/kv.h"

/* A new version changes only these two: the highest that this build supports, and the first release
 * that supports each. */
#define SCHEMA_LATEST 9u
#define SCHEMA_RELEASES                                                                            \
	[1] = "0.1.0", [2] = "0.1.0", [3] = "0.1.0", [4] = "0.2.0", [5] = "0.2.0", [6] = "0.3.0",  \
	[7] = "0.4.0", [8] = "0.5.0", [9] = "0.6.0"

/* The version that the previous release writes. A director raises older state to it before it serves. */
#define SCHEMA_OLDEST 9u

/* The version that each feature needs. */
#define SCHEMA_INITIAL        1u
#define SCHEMA_STEPS          2u
#define SCHEMA_ADMIN_STATE    2u
#define SCHEMA_PARALLEL_STEPS 3u
#define SCHEMA_MANUAL_RUNS    6u
#define SCHEMA_ARRAYS         3u
#define SCHEMA_UPLOAD_PARTS   6u
#define SCHEMA_ACCESS         4u
#define SCHEMA_SECURE         5u
#define SCHEMA_WORKLOADS      5u
#define SCHEMA_NUMBERS        6u
#define SCHEMA_BATCH_OPTIONS  6u
#define SCHEMA_USAGE          6u
#define SCHEMA_SESSIONS       6u
#define SCHEMA_CERTIFIED      6u
#define SCHEMA_IMAGES         6u
#define SCHEMA_PIPELINES      6u
#define SCHEMA_CHECKPOINTS    6u
#define SCHEMA_ACCOUNTS       6u
#define SCHEMA_AUDIT_TIME     7u
#define SCHEMA_CHECKSUMS      7u
#define SCHEMA_OUTAGE_GRACE   7u
#define SCHEMA_WORKER_REASONS 7u
#define SCHEMA_NOTIFICATIONS  7u
#define SCHEMA_SUPERVISION    7u
#define SCHEMA_COMBINATIONS   7u
#define SCHEMA_IMAGE_OPTIONS  7u
#define SCHEMA_PLANNING       7u
#define SCHEMA_MOVE_RETRIES   7u
#define SCHEMA_LAYOUTS        8u
#define SCHEMA_RETENTION      8u
#define SCHEMA_REMOVALS       8u
#define SCHEMA_STREAKS        8u
#define SCHEMA_EXEC           8u
#define SCHEMA_REBOOTS        8u
#define SCHEMA_PAUSES         8u
#define SCHEMA_DRAINS         8u
#define SCHEMA_CHANGE_KEYS    8u
#define SCHEMA_REAL_ENDS      8u
#define SCHEMA_ELEMENTS       8u
#define SCHEMA_TABLES         8u
#define SCHEMA_PACK_HEADS     8u
#define SCHEMA_PORT_SHIFTS    8u
#define SCHEMA_END_REASONS    9u
#define SCHEMA_SERVED         9u
#define SCHEMA_UNPACKED_FILES 9u
#define SCHEMA_DEFAULT_MEMORY 9u
#define SCHEMA_ROW_FILES      9u
#define SCHEMA_UNGATHERED     9u
/* A multi-node job that must not run twice can have a restart pending while its tasks end. */
#define SCHEMA_UNSTARTED_TASKS 8u

/* The first release that supports `version`, such as "0.4.0". */
const char *schema_version_release(uint32_t version);
/* The version that a worker needs to run the jobs of a cluster at `version`. */
uint32_t schema_version_for_workers(uint32_t version);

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
