/* The record of the cluster's copy of one result archive, under the key `copy/` + job + step. The
 * copy is a blob of the job's owner on the schedulers, and holds the whole RESULTS_FILE. With
 * ATTEMPT_OUTPUT in the step, it holds the attempt's output (sched/shared/proto/exec/output_archive.h). */
#pragma once

#include "sched/shared/job/records/state_key.h"
#include "sched/shared/proto/messages/worker_protocol.h"
#include "sched/shared/proto/results/result_moves.h"

/* Stored format. From best to worst, apart from the first. */
enum copy_state {
	COPY_PENDING,     /* there is no record yet */
	COPY_REPLICATED,  /* synced on two schedulers */
	COPY_SINGLE,      /* synced on one scheduler */
	COPY_NO_QUOTA,    /* hashed, but only on its worker */
	COPY_DISK_FAILED, /* likewise */
	COPY_UNREACHABLE, /* no node that may have it answers */
	COPY_LOST,
	COPY_DAMAGED,
	COPY_STATE_COUNT,
};

struct result_copy {
	struct attempt attempt;
	struct id worker;
	struct blob_id blob; /* none until the archive has been read; then it never changes */
	enum copy_state state;
	bool needed; /* otherwise schedulers may evict the blob, and `state` is out of date */
	/* It has released no original. Without `needed`, it is evicted only after the cache. */
	bool is_spare;
	uint64_t expires_us; /* of output that is cache: when its worker would delete it, or 0 */
};

struct state_key result_copy_key(struct attempt attempt);
MUST_USE enum err result_copy_encode(const struct result_copy *copy, struct buffer *out);
MUST_USE enum err result_copy_decode(struct bytes record, struct result_copy *out);
/* Returns false unless there is a record for exactly this attempt. */
bool result_copy_find(const struct kv *map, struct attempt attempt, struct result_copy *out);
/* Whether output that any step of the job printed on this worker has been copied. */
bool result_copy_has_output(const struct kv *map, struct id job, struct id worker);
/* Whether a scheduler has a copy that it must keep. */
bool result_copy_is_kept(const struct kv *map, struct attempt attempt);

static inline bool copy_state_is_stored(enum copy_state state)
{
	return state == COPY_REPLICATED || state == COPY_SINGLE;
}

/* Whether there is no copy yet, but one can still be made. */
bool copy_state_is_outstanding(enum copy_state state);
/* Whether the schedulers must keep the blob. */
bool result_copy_is_pinned(const struct result_copy *copy);
/* For the worker, if it were to leave now. */
enum move_state move_state_of_copy(const struct result_copy *copy, struct id director);
/* For users: why the state is not COPY_REPLICATED. */
const char *copy_state_reason(enum copy_state state);

/* Why a task runs. One that is under way when an audit begins is outdated, and is repeated. */
enum copy_origin { COPY_ORIGIN_REQUEST, COPY_ORIGIN_AUDIT, COPY_ORIGIN_OUTDATED };

/* See sched/director/control/results/spare_copies.h. */
enum spare_action {
	SPARE_NONE,
	SPARE_MAKE,  /* store it on a scheduler that is not its worker */
	SPARE_PIN,   /* like any copy */
	SPARE_UNPIN, /* only check that the worker has the original; COPY_SINGLE if so */
};

/* What the director asks of the transfer core: to bring a copy into the best state it can reach. */
struct copy_task {
	struct result_copy copy; /* as recorded, or COPY_PENDING */
	uint32_t uid;            /* of the job */
	bool worker_removed;     /* it is not expected back */
	bool is_scheduler_down;  /* one that may return with the copy */
	bool waits_for_room;     /* the first try for a checkpoint, or for interim results */
	bool was_admitted;       /* no limit refuses it: it was released only while its job ran */
	bool is_suspect;         /* hash the original again, even if there is no room for it */
	/* UPGRADE_FROM(0.6.0): delete this; it is true only below SCHEMA_HELD_CHECKPOINTS. */
	bool skips_hash;         /* of a checkpoint that does not fit */
	struct blob_id replaced; /* the previous checkpoint, if this is one */
	uint64_t owner_limit;    /* on the bytes that its owner stores; UINT64_MAX for none */
	/* When a job or a user began to wait for it, or 0. No refusal rests on usage from before. */
	uint64_t awaited_since_us;
	/* Of all pinned copies. */
	uint64_t pinned_bytes;
	uint32_t pinned_count;
	bool is_release_pending;        /* some of them, or a checkpoint, may no longer be needed */
	enum spare_action spare_action; /* the director has checked the room for these */
	enum copy_origin origin;        /* only for the director */
};

struct copy_outcome {
	enum copy_state state; /* COPY_PENDING until the task has ended */
	struct blob_id blob;
	bool may_improve;         /* try again soon */
	bool exceeds_owner_limit; /* the cause of COPY_NO_QUOTA; otherwise that is files_max */
	bool reads_worker;        /* the worker has been asked for the archive */
};
