/* The worker's own record of its attempts, in memory and on disk.
 *
 *     spool/epoch                          the highest epoch obeyed
 *     spool/JOB.STEP.NUMBER/order          until it begins, of one that had to wait: as it came, when, on which boot of the machine
 *                          /out  /err      written by the child itself
 *                          /out.index      when it wrote what (sched/proto/output_index.h)
 *                          /work           its directory, when it was to have a fresh one
 *                          /status         how it ended, once that was acknowledged, or nobody took it for a second
 *          /JOB.RUN                        a directory that a job's steps share (sched/worker/workdir_table.h)
 *
 * The spool knows names, bytes and which attempts there are; what is done with them is the worker's business. Files are
 * written through effects by the worker; they are read here once, at start.
 *
 * Nobody waits for the disk: an order and a status have only to outlive the agent, and what the kernel has does. When the
 * machine dies its attempts die with it, and its next boot id says so, whatever the disk holds. Only a result that no
 * director has committed within a second is synced: work of hours that ended while its worker was cut off. */
#ifndef SCHED_SPOOL_H
#define SCHED_SPOOL_H

#include <stdbool.h>
#include <stdint.h>

#include "core/base/bytes.h"
#include "core/base/limits.h"
#include "core/machine/disk.h"
#include "sched/proto/worker_protocol.h"
#include "sched/worker/retained_output.h"

#define SPOOL_EPOCH_FILE "spool/epoch"
/* The power may leave all output that was kept without the status that says so. */
#define SPOOL_ENTRIES_MAX (KEEPER_ATTEMPTS_MAX + 2u * SPOOL_RETAINED_MAX + RETAINED_OUTPUTS_MAX)

/*   (order) --> WRITING --synced--> TAKEN --SPAWN--> STARTING --SPAWNED--> RUNNING --EXITED--> CLOSING
 *                  |                  ^ |                |                    |                  | status synced
 *                  | not written      | | ended before   | REFUSED            | its keeper       v
 *                  v                  | | it began       v                    v is gone        ENDED --REPORTED--> KEPT
 *               REFUSED               | +----> CLOSING   TAKEN               LOST
 *                                     + agent restarted, its keeper never had it */
enum spool_state {
	SPOOL_WRITING,  /* the order is on its way to the disk */
	SPOOL_ACCEPTED, /* on the disk, not started */
	SPOOL_STARTING, /* the keeper was asked */
	SPOOL_RUNNING,
	SPOOL_CLOSING, /* ended: its tails are read, its status is written */
	SPOOL_ENDED,   /* its status is on the disk, not yet acknowledged */
	SPOOL_ACKED,   /* acknowledged: only its output is kept */
	SPOOL_LOST, /* was started, and nobody knows what became of it but that it runs no more */
	SPOOL_REFUSED, /* never started, never will be; in memory until that is acknowledged */
};

struct spool_entry {
	struct attempt attempt;
	enum spool_state state;
	struct epoch epoch;       /* of the order; until it begins, of whom we show it */
	uint64_t accepted_us;     /* CLOCK_BOOTTIME when it was taken */
	struct buffer assignment; /* packed, until it ended; without its secrets */
	struct buffer secrets;    /* never on the disk: gone with the agent, or when it has begun */
	/* how it ended */
	int32_t code;
	int32_t signal;
	uint64_t started_wall_us;
	uint64_t ended_wall_us;
	uint64_t out_size;
	uint64_t err_size;
	uint64_t disk_bytes; /* of both on the disk, at most */
	struct buffer out_tail;
	struct buffer err_tail;
	char reason[128];
	/* the worker's, in memory only */
	bool restart_on_lost; /* LOST, and asked for again: refused, so that another attempt begins */
	bool lost; /* it ended by the lease or the keeper's end: LOST when that is on the disk */
	bool unstarted;          /* no keeper can have started it */
	bool assigned_this_boot; /* in this life: a director that never heard of it orders it again */
	bool loss_settled;       /* LOST: none will, any more */
	uint64_t loss_reported_us; /* LOST: since when a director knows that it is not here */
	bool in_keeper;            /* its keeper has it, or was asked to */
	bool assignment_written;   /* its order was written, or is on its way */
	bool noop;                 /* nothing is started for it */
	bool listed;               /* its keeper has just told of it */
	bool owns_workdir;         /* has a directory of its own beneath the spool */
	bool clean;                /* it ended, and nothing of it is on the disk */
	bool kill_requested;       /* the director wants its end */
	bool kill_force;
	bool kill_sent; /* and the keeper knows */
	char kill_reason[64];
	uint64_t write_token; /* of its PUT under way; 0: none */
	uint64_t out_token;   /* of the READ of a tail under way */
	uint64_t err_token;
	uint64_t next_report_us; /* when its report is due again; UINT64_MAX: not */
	uint64_t next_spawn_us;  /* TAKEN: not before */
	uint32_t refusals;       /* by the keeper */
	uint64_t
		status_due_us; /* ended: when its status is to be synced; UINT64_MAX: it is written */
};

struct spool {
	struct spool_entry **
		entries; /* who rests, oldest first; then the others in the order in which they came */
	uint32_t
		idle_count; /* KEPT and LOST for which nothing is left to do: no turn looks at them */
	uint64_t idle_bytes; /* of their output */
	uint32_t count;
	uint32_t capacity;
	struct retained_outputs retained; /* of which only the output is kept */
	struct fence highest_fence;       /* of the disk */
	uint32_t torn_files;              /* files that made no sense at the start */
	struct buffer scratch;
};

void spool_init(struct spool *s);
void spool_fini(struct spool *s);
/* What earlier lives left. An attempt without a status is TAKEN until the keeper says what it knows of it; but one whose order
 * is of another boot of the machine is LOST. What is torn is as if it were not there. ERR_IO or ERR_VERSION with a sentence in
 * `why`. */
MUST_USE enum err spool_load(struct spool *s, const struct disk_reader *disk,
			     const uint8_t machine_boot[16], char error[200]);

struct spool_entry *spool_find(struct spool *s, struct attempt a);
/* NULL when there are SPOOL_ENTRIES_MAX. */
struct spool_entry *spool_add(struct spool *s, struct attempt a);
void spool_remove(struct spool *s, struct spool_entry *entry);
/* Lets rest who may. */
void spool_park_idle(struct spool *s);
/* Something is to be done for `one` again. */
void spool_unpark(struct spool *s, struct spool_entry *entry);
/* Of all that is only kept, about. */
uint64_t spool_retained_bytes(const struct spool *s);
/* What is next to go, and is forgotten here; its files are the caller's to drop. Of those that are only kept (KEPT, LOST)
 * beyond SPOOL_RETAINED_MAX the output remains, if they wrote any; the oldest output goes when there is too much, or when it
 * ended before `since_wall_us`. */
bool spool_evict_next(struct spool *s, uint64_t cutoff_wall_us, uint64_t bytes_max,
		      struct attempt *out);

/* "spool/JOB.STEP.NUMBER/name"; an empty name: the directory. */
struct spool_path {
	char s[FILE_NAME_MAX + 1];
};
struct spool_path spool_path(struct attempt a, const char *name);
/* Of a directory's name beneath spool/. */
MUST_USE enum err spool_parse_name(const char *name, struct attempt *out);

/* The files' bytes, appended. */
MUST_USE enum err spool_assignment_encode(const struct spool_entry *entry,
					  const uint8_t machine_boot[16], struct buffer *out);
MUST_USE enum err spool_assignment_decode(struct bytes file, const uint8_t machine_boot[16],
					  struct spool_entry *entry, bool *same_boot);
MUST_USE enum err spool_status_encode(const struct spool_entry *entry, struct buffer *out);
MUST_USE enum err spool_status_decode(struct bytes file, struct spool_entry *entry);
MUST_USE enum err spool_epoch_encode(const struct fence *fence, struct buffer *out);
MUST_USE enum err spool_epoch_decode(struct bytes file, struct fence *out);

#endif
