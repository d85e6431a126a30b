/* The spool: the worker's record of its attempts, in memory and on disk.
 *
 *   spool/epoch                  highest epoch seen
 *   spool/holds                  readers' holds on output (output_holds.h)
 *   spool/directories            the workdirs that stay as cache (cached_directories.h)
 *   spool/JOB.STEP.NUMBER/
 *       order                    assignment, accept time and boot id, while waiting to start
 *       out, err                 job output, written by the keeper
 *       out.index                output timestamps (sched/shared/proto/exec/output_index.h)
 *       out.files                result files (sched/shared/proto/files/job_files.h)
 *       released                 the result files may be evicted (needed_results.h)
 *       delivered                a client or dependent has read all of them
 *       work/                    private workdir, if the attempt has one
 *       unpacked/                what that was, if its files could not be packed, or as cache
 *       status                   result, once acknowledged or after a second without that
 *   spool/tmp-KEY/               temporary directory (sched/shared/proto/exec/job_tmpdir.h)
 *   spool/JOB.RUN/               workdir shared by a job's steps (workdir_table.h)
 *   spool/isolated.JOB.RUN       a step ran isolated in that workdir
 *
 * This module defines the table, paths and formats, and loads the files at startup. The worker
 * drives the state changes and writes the files through effects.
 *
 * Assignments and statuses are normally not synced. They only have to survive the agent, and the
 * page cache does. If the machine crashes, its attempts die too, which the new boot id proves
 * whatever the disk holds. A result that is not acknowledged within a second is synced, because it
 * may stand for hours of work that finished during a partition. */
#pragma once

#include <stdint.h>

#include <sys/queue.h>

#include "core/base/bytes.h"
#include "core/base/limits.h"
#include "core/machine/disk.h"
#include "sched/shared/proto/exec/spool_path.h"
#include "sched/shared/proto/files/part_order.h"
#include "sched/shared/proto/messages/keeper_protocol.h"
#include "sched/shared/proto/messages/worker_protocol.h"
#include "sched/shared/proto/results/held_results.h"
#include "sched/shared/proto/results/save_failure.h"
#include "sched/worker/cached_directories.h"
#include "sched/worker/evictable_output.h"
#include "sched/worker/outage_deadline.h"
#include "sched/worker/retained_output.h"

#define SPOOL_EPOCH_FILE    "spool/epoch"
#define SPOOL_CACHE_FILE    "released"
#define SPOOL_RECEIVED_FILE "delivered"
/* Disk usage of an attempt without output: its directory, assignment and status. */
#define SPOOL_DIRECTORY_OVERHEAD (UINT64_C(16) << 10)
/* A power failure can leave every retained attempt without its status, so all must fit. The
 * director's quotas keep those with needed results far below JOBS_MAX. */
#define SPOOL_ENTRIES_MAX                                                                          \
	(KEEPER_ATTEMPTS_MAX + 2u * SPOOL_FINISHED_MAX + RETAINED_OUTPUTS_MAX +                    \
	 LARGE_OUTPUTS_MAX + JOBS_MAX)
/* A full worker of 1,024 slots has about five entries in each. */
#define SPOOL_BUCKETS 256u

/* Attempt states. Code compares them by order, and spool.c has the transitions. An assignment
 * normally enters at ACCEPTED. After an agent restart, unfinished attempts are ACCEPTED until the
 * keeper's inventory arrives. */
enum spool_state {
	SPOOL_NEW,      /* only until the caller of spool_add() has decided */
	SPOOL_WRITING,  /* waiting for the assignment to be written */
	SPOOL_ACCEPTED, /* not started */
	SPOOL_STARTING, /* SPAWN was sent */
	SPOOL_RUNNING,
	SPOOL_SAVING,  /* the command has ended by itself, but not its supervisor */
	SPOOL_CLOSING, /* exited; reading the output tails */
	SPOOL_ENDED,   /* the result awaits acknowledgement */
	SPOOL_ACKED,   /* only its output is still needed */
	SPOOL_LOST,    /* may have run, has stopped, and has no usable result */
	SPOOL_REFUSED, /* will never start; kept in memory until acknowledged */
};

/* What the agent knows about the attempt's place in the keeper's table. */
enum custody {
	CUSTODY_UNKNOWN,  /* until the keeper's next inventory; a keeper may have started it */
	CUSTODY_AGENT,    /* no keeper can have started it */
	CUSTODY_KEEPER,   /* the keeper holds it, or was sent SPAWN */
	CUSTODY_RELEASED, /* it may have run, but the keeper no longer holds it */
};

enum kill_state {
	KILL_NONE,
	KILL_WANTED,
	KILL_SENT, /* to the current keeper */
};

/* A later request replaces an earlier one only if it is more urgent. */
enum kill_urgency {
	KILL_AFTER_SAVING, /* a command that has ended may first save its files */
	KILL_AFTER_GRACE,  /* a cancel or an abort */
	KILL_AT_ONCE,
};

/* See early_start.c. The attempt is STARTING in the three states in the middle, or has started. */
enum early_state {
	EARLY_UNTRIED,
	EARLY_UNPACKING,
	EARLY_WITHDRAWING, /* the keeper is about to refuse it */
	EARLY_COMPLETING,  /* the last part was sent, so the command may have started */
	EARLY_OVER,        /* it starts once its input is here */
};

enum spawn_kind {
	SPAWN_UNKNOWN, /* not by this agent, or not yet */
	SPAWN_PLAIN,
	SPAWN_ISOLATED,
};

struct spool_entry {
	SLIST_ENTRY(spool_entry) bucket_link;
	/* Scans of the table read these, so they are adjacent. */
	struct attempt attempt;
	enum spool_state state;  /* see spool_entry_move() */
	enum custody custody;    /* see spool_entry_move_custody() */
	enum kill_state kill;    /* see spool_entry_move_kill() */
	uint64_t next_report_us; /* UINT64_MAX: not scheduled */
	uint64_t status_due_us;  /* when to write the status; UINT64_MAX: no write is needed */
	/* Assignment */
	struct epoch epoch;       /* for WITAN_EPOCH; follows the director until the start */
	uint64_t accepted_us;     /* CLOCK_BOOTTIME */
	struct buffer assignment; /* encoded, without secrets; freed at the end */
	struct buffer secrets;    /* in memory only; freed at the start */
	uint32_t owner;           /* a hash of the name; 0 if it is unknown */
	struct job_label label;
	struct own_lease own_lease;
	bool restart_on_lost;   /* LOST: refuse a resent assignment, to get a new attempt */
	bool noop;              /* needs no process */
	bool ignores_full_disk; /* it is a later step of a job, or an admin's exec */
	/* Result */
	int32_t code;
	int32_t signal;
	uint64_t started_wall_us;
	uint64_t ended_wall_us;
	uint64_t out_size;
	uint64_t err_size;
	uint64_t dropped_bytes; /* CLOSING: of those two, that take no room on the disk */
	struct resource_usage usage;
	uint64_t disk_bytes; /* estimated */
	struct stored_result results;
	bool is_output_needed; /* see needed_output.h */
	struct output_move output_move;
	enum file_fault file_fault; /* CLOSING: as the keeper has reported it */
	enum end_reason end_reason; /* see spool_entry_set_reason() */
	enum save_failure save_failure;
	struct owned_gaps gaps;    /* until acknowledged */
	uint64_t gaps_token;       /* UPGRADE_FROM(0.6.0): delete this; see gaps_note.h. */
	uint64_t checkpoint_bytes; /* of a complete CHECKPOINT_FILE; part of `disk_bytes` */
	struct buffer out_tail;
	struct buffer err_tail;
	struct buffer unpacked_directory; /* WORKER:PATH; until acknowledged */
	char reason[128];
	/* Runtime state */
	struct outage_deadline outage;
	bool may_be_resent;      /* a director may still repeat its assignment to this agent */
	bool assignment_written; /* or the write is in flight */
	bool owns_workdir;       /* has a private `work` directory */
	bool has_tmpdir;         /* the keeper or the launcher was asked for one */
	bool knows_cache;        /* this agent has started it, and has set `cache_serial` */
	uint32_t cache_serial;   /* of the owner's cache that it uses; 0: none */
	enum spawn_kind spawned_as;
	bool clean;         /* ended and left no files */
	uint64_t ending_us; /* when its command ended, or it was told to stop; 0 before that */
	bool is_stuck;      /* it has outlived SIGKILL */
	bool is_unmeasured; /* LOST: see lost_output.h */
	bool setup_failed;  /* CLOSING: as the keeper has reported it */
	enum kill_urgency kill_urgency;
	enum end_reason kill_end_reason;
	char first_refusal[128]; /* by the keeper */
	char kill_reason[64];
	uint64_t timeout_ms;     /* replaces the assignment's, unless it is 0 */
	uint64_t timeout_serial; /* of the change that awaits an answer; 0: none */
	uint64_t write_token;    /* of the write in flight; 0: none */
	uint64_t out_token;      /* of the reads in flight: of its tails, or if LOST, its sizes */
	uint64_t err_token;
	uint64_t results_token;    /* of the read of their size */
	uint64_t checkpoint_token; /* likewise */
	struct job_files input;    /* what has to be in the cache before the start */
	bool has_input;
	enum early_state early;
	struct part_progress parts; /* of its upload */
	uint32_t passed_parts;
	uint64_t input_deadline_us; /* when to give up, while fetching it fails; else 0 */
	uint32_t most_ready_parts;  /* so far, of its upload */
	uint64_t next_spawn_us;     /* ACCEPTED: earliest retry */
	uint32_t refusals;          /* by the keeper */
};

/* The transition must be legal. */
void spool_entry_move(struct spool_entry *entry, enum spool_state next);
void spool_entry_move_custody(struct spool_entry *entry, enum custody next);
void spool_entry_move_kill(struct spool_entry *entry, enum kill_state next);
/* Have the attempt killed, unless that is already under way with the same urgency or more. */
void spool_entry_request_kill(struct spool_entry *entry, enum kill_urgency urgency,
			      enum end_reason reason, const char *text);
/* Set why the attempt ended or was refused. `text` is NULL for the reason's own. */
void spool_entry_set_reason(struct spool_entry *entry, enum end_reason reason, const char *text);

/* Does nothing for an empty path. */
void spool_entry_set_unpacked(struct spool_entry *entry, const char *worker, struct bytes path);
void spool_entry_set_label(struct spool_entry *entry, const struct assignment *assignment);

static inline bool spool_entry_is_unstarted(const struct spool_entry *entry)
{
	return entry->custody == CUSTODY_AGENT;
}

/* Whether the attempt is waiting to start or running. */
static inline bool spool_entry_uses_slot(const struct spool_entry *entry)
{
	return entry->state <= SPOOL_SAVING;
}

/* Whether the attempt has processes. */
static inline bool spool_entry_is_running(const struct spool_entry *entry)
{
	return entry->state == SPOOL_RUNNING || entry->state == SPOOL_SAVING;
}

static inline bool spool_entry_is_stuck(const struct spool_entry *entry)
{
	return entry->is_stuck && spool_entry_is_running(entry);
}

static inline bool spool_entry_is_being_measured(const struct spool_entry *entry)
{
	return entry->is_unmeasured || entry->results_token != 0 || entry->out_token != 0 ||
	       entry->err_token != 0;
}

/* Whether the attempt belongs in the inventory that is sent to the director. */
static inline bool spool_entry_is_held(const struct spool_entry *entry)
{
	return entry->state <= SPOOL_ENDED;
}

struct spool {
	/* Idle entries first, oldest first; then the active ones in arrival order. */
	struct spool_entry **entries;
	/* ACKED or LOST with nothing left to do; per-turn loops skip them */
	uint32_t idle_count;
	uint64_t idle_bytes; /* their disk usage */
	uint32_t count;
	uint32_t capacity;
	SLIST_HEAD(spool_bucket, spool_entry) buckets[SPOOL_BUCKETS]; /* the entries, by attempt */
	/* Older attempts that have left the table. */
	struct evictable_outputs evictable;
	struct cached_directories directories;
	struct retained_outputs needed;
	bool has_unmeasured;        /* an entry may be `is_unmeasured` */
	bool is_loading;            /* `needed` is not sorted yet */
	bool results_changed;       /* one has changed its state; cleared by result_checks.c */
	struct fence highest_fence; /* the value on disk */
	uint32_t torn_files;        /* damaged files found at startup */
	struct buffer scratch;
};

void spool_init(struct spool *s);
void spool_fini(struct spool *s);
/* Load the spool at startup. An attempt without a status is ACCEPTED until the keeper reports on
 * it, or LOST if its assignment predates this boot of the machine. Torn files count as missing.
 * Other failures, such as ERR_IO or ERR_VERSION, are returned with a message in `error`. */
MUST_USE enum err spool_load(struct spool *s, const struct disk_reader *disk,
			     const uint8_t machine_boot[16], char error[200]);

/* The number of entries that use a slot, and the number that are held. */
uint32_t spool_used_slots(const struct spool *s);
uint32_t spool_held_count(const struct spool *s);
bool spool_has_running(const struct spool *s);
uint32_t spool_stuck_count(const struct spool *s);
/* Returns NULL if the attempt is not in the table. The entry is valid until it is removed. */
struct spool_entry *spool_find(struct spool *s, struct attempt attempt);
/* Add an entry for an unknown attempt. The spool owns it. Returns NULL at SPOOL_ENTRIES_MAX. */
struct spool_entry *spool_add(struct spool *s, struct attempt attempt);
void spool_remove(struct spool *s, struct spool_entry *entry);
/* Move entries that have nothing left to do into the idle prefix. */
void spool_park_idle(struct spool *s);
/* Make an idle entry active again. */
void spool_unpark(struct spool *s, struct spool_entry *entry);
/* Estimated disk usage of all finished attempts, with their cached directories. */
uint64_t spool_retained_bytes(const struct spool *s);
const struct retained_output *spool_find_retained(const struct spool *s, struct attempt attempt);
/* Forget the next attempt that is due for eviction and return it in `out`; the caller deletes its
 * files. False if there is none.
 *
 * Finished entries beyond SPOOL_FINISHED_MAX leave the table, or are evicted if they have no output.
 * Output is evicted if it ended before `cutoff_wall_us`. If the total exceeds `bytes_max`
 * (0: unlimited), or there are too many records, the owner who has the most loses some. Needed
 * results count towards the total, but not for their owner, and are not evicted. Output that a reader
 * holds, or that is needed, neither counts nor is evicted.
 *
 * Entries that ended at or after `fresh_wall_us` stay for their clients if they would fit without the
 * older output. The total can therefore reach twice `bytes_max`. */
bool spool_evict_next(struct spool *s, uint64_t cutoff_wall_us, uint64_t bytes_max,
		      uint64_t fresh_wall_us, struct attempt *out);
/* When the oldest output that spool_evict_next() can return has ended; UINT64_MAX if there is none. */
uint64_t spool_oldest_end_us(const struct spool *s);

/* Parse the directory name JOB.STEP.NUMBER. Anything else is ERR_MALFORMED. */
MUST_USE enum err spool_parse_name(const char *name, struct attempt *out);

/* File codecs. Encoders append to `out`. */
MUST_USE enum err spool_assignment_encode(const struct spool_entry *entry,
					  const uint8_t machine_boot[16], struct buffer *out);
MUST_USE enum err spool_assignment_decode(struct bytes file, const uint8_t machine_boot[16],
					  struct spool_entry *entry, bool *same_boot);
MUST_USE enum err spool_status_encode(const struct spool_entry *entry, struct buffer *out);
MUST_USE enum err spool_status_decode(struct bytes file, struct spool_entry *entry);
MUST_USE enum err spool_epoch_encode(const struct fence *fence, struct buffer *out);
MUST_USE enum err spool_epoch_decode(struct bytes file, struct fence *out);

/* Whether the attempt has saved a checkpoint, or has failed to. */
static inline bool spool_entry_tried_checkpoint(const struct spool_entry *entry)
{
	return entry->checkpoint_bytes > 0 || entry->save_failure != SAVE_FAILURE_NONE;
}
