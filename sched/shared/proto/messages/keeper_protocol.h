/* The protocol between the agent and its keeper.
 *
 *   agent                          keeper
 *   LIST                      ->
 *                             <-   RUNNING or EXITED for each attempt, then LIST_END
 *                             <-   or UNREACHABLE, from the agent's own driver
 *   LEASE {expiry, terms}     ->
 *                             <-   TERMS_APPLIED, if they changed the extension
 *   SPAWN {attempt, command}  ->
 *                             <-   SPAWNED; or REFUSED: not started and not recorded;
 *                                  or EXITED with 126 or 127: it cannot be executed
 *                             <-   EXITED {code}: repeated in every LIST until acknowledged
 *   PARTS {attempt, count}    ->   after an early SPAWN, which is answered only after the last
 *   ACK                       ->
 *   KILL {attempt, force}     ->
 *   TIMEOUT {attempt, ms}     ->
 *                             <-   TIMEOUT_ANSWER, if it has a serial
 *   FOLLOW {attempt, sizes}   ->
 *                             <-   OUTPUT: it grew beyond those sizes; sent once per FOLLOW
 *   HOLD {attempt, reader}    ->
 *
 * A frame is a 4-byte little-endian length and a body. The body is a msgpack array that starts with
 * the message type. Unknown trailing fields are skipped; an unknown type is ERR_VERSION. */
#pragma once

#include "core/base/gpu_list.h"
#include <stdint.h>

#include "core/base/bytes.h"
#include "core/base/err.h"
#include "core/base/limits.h"
#include "sched/shared/proto/end_reason.h"
#include "sched/shared/proto/exec/output_hold.h"
#include "sched/shared/proto/exec/owner_cache.h"
#include "sched/shared/proto/messages/worker_protocol.h"

#define KEEPER_VERSION 2u
/* In PARTS: the upload is complete, and the command may start. */
#define KEEPER_ALL_PARTS UINT32_MAX

enum keeper_message_type {
	KEEPER_LIST = 1,
	KEEPER_LEASE = 2,
	KEEPER_SPAWN = 3,
	KEEPER_KILL = 4,
	KEEPER_ACK = 5,
	KEEPER_FOLLOW = 6,
	KEEPER_TIMEOUT = 7,
	KEEPER_PARTS = 8,
	KEEPER_HOLD = 9,
	KEEPER_RUNNING = 10,
	KEEPER_LIST_END = 11,
	KEEPER_SPAWNED = 12,
	KEEPER_REFUSED = 13,
	KEEPER_EXITED = 14,
	KEEPER_OUTPUT = 15,
	KEEPER_TERMS_APPLIED = 16,
	KEEPER_TIMEOUT_ANSWER = 17,
	KEEPER_SESSION_REFUSED = 20, /* answers a SPAWN that was to join a running attempt */
	KEEPER_UNREACHABLE = 21,     /* it may still run jobs, so no other keeper was started */
};

/* For the log entry of the attempt's end. The keeper returns it, because the agent may restart. */
struct job_label {
	char owner[NAME_MAX_LEN + 1], name[NAME_MAX_LEN + 1];
};

struct keeper_exit {
	int32_t code;   /* exit code, or 128 + signal */
	int32_t signal; /* 0: exited normally */
	uint64_t started_wall_us;
	uint64_t ended_wall_us;
	uint64_t out_size;
	uint64_t err_size;
	uint64_t stored_bytes; /* of those two, that take room on the disk */
	/* Borrowed: up to OUTPUT_TAIL_MAX bytes from the end of each stream, that its file lacks. */
	struct bytes lost_out_tail, lost_err_tail;
	const char *reason; /* "": the job ended on its own */
	enum end_reason end_reason;
	enum file_fault file_fault;
	bool setup_failed; /* its directory, devices or the like could not be prepared */
	struct bytes
		unpacked_directory; /* borrowed: where result files stay that were not packed */
	uint64_t cached_bytes;      /* not 0: the size of its workdir, which stays as cache */
	struct output_gaps gaps;
	struct job_label label;
	bool clean; /* no output, and no files left */
	/* Of the process and the descendants that it waited for. */
	uint64_t cpu_us;
	uint64_t peak_memory; /* resident bytes of the largest process */
};

struct keeper_message {
	enum keeper_message_type type;
	struct attempt attempt; /* in the messages about one attempt */
	union {
		struct {
			/* LIST: no attempt depends on an earlier keeper, so the driver may start a new
			 * one without proof of that one's exit. */
			bool may_replace;
			bool wants_status; /* see keeper_status.h */
		};
		const char *problem; /* UNREACHABLE: the cause and its remedy */
		struct output_hold hold;
		uint32_t part_count; /* PARTS: how many have arrived (part_order.h) */
		struct {
			uint64_t expires_us; /* CLOCK_BOOTTIME */
			uint32_t lease_ms;
			uint64_t terms_from_us; /* CLOCK_BOOTTIME; all that TERMS_APPLIED has */
			struct lease_terms terms;
		} lease;
		struct {
			enum on_lost on_lost;
			uint32_t kill_after_ms;
			uint64_t timeout_ms; /* 0: none */
			uint64_t max_output; /* bytes per stream; 0: unlimited */
			/* msgpack array of at least one string */
			struct bytes argv;
			struct bytes env;
			const char *directory; /* Borrowed strings. The three paths are absolute. */
			const char *user;      /* "": the keeper's default */
			const char *out_path;
			const char *err_path;
			bool create_workdir;  /* create `directory` if necessary */
			bool require_workdir; /* refuse if it is missing: an earlier step used it */
			struct exec_options options;
			/* Run under this owner's own uid; "": not isolated. It
			 * requires a passed `isolation_test`. */
			char isolated_owner[NAME_MAX_LEN + 1];
			/* An encoded struct launch_order, if the launcher starts the job. It then
			 * replaces argv, env and the secrets. */
			struct bytes launch_order;
			uint64_t denied_gpus; /* a mask */
			/* After a cancel or timeout. Unlike kill_after_ms, it does not bring
			 * forward the SIGTERM of an expiring lease. */
			uint32_t min_grace_ms;
			/* The job's supervisors still assume the timeout of its assignment. */
			bool is_timeout_changed;
			uint64_t first_timeout_ms;
			uint64_t tmpdir_key; /* see job_tmpdir.h; 0: none. */
			bool is_early;       /* the upload's parts follow */
			struct job_label label;
			/* UPGRADE_FROM(0.6.0): at its level, a stopped job is not queued again. */
			bool fails_in_shortage;
			uint64_t
				spool_max; /* for the output of all running attempts; 0: unlimited */
			struct own_lease own_lease;
			struct owner_cache_name cache;
		} spawn;
		struct {
			bool force; /* SIGKILL at once */
			const char *reason;
			enum end_reason end_reason;
		} kill;
		struct {
			uint64_t timeout_ms;     /* TIMEOUT: replaces that of the SPAWN */
			uint64_t timeout_serial; /* see struct timeout_change */
			bool is_too_late;        /* TIMEOUT_ANSWER */
		};
		struct {
			int32_t pid;
			uint64_t started_wall_us; /* may be 0 from an outdated keeper */
			bool command_ended;       /* SPAWNED is repeated when this becomes true */
			/* RUNNING: when the lease's end brings SIGTERM; UINT64_MAX: never; 0: not said */
			uint64_t lease_stop_us;
			bool is_stuck; /* it has outlived SIGKILL; SPAWNED is repeated for this too */
			struct own_lease own_lease;
			struct job_label label; /* RUNNING: that of the SPAWN */
		} running;                      /* also for SPAWNED */
		struct {
			uint32_t version;
			uint64_t started_us; /* CLOCK_BOOTTIME at the keeper's start */
			uint64_t lease_expires_us;
			uint32_t count; /* attempts listed */
			int32_t pid;    /* the keeper's own */
			/* EXEC_CAP_* bits */
			uint32_t capabilities;
			struct self_test self_test;
			/* Whether it can isolate jobs. */
			struct self_test isolation_test;
			struct self_test launcher_test; /* likewise, whether the launcher works */
			struct closed_gpus closed_gpus;
			char release[VERSION_MAX_LEN + 1]; /* may be "" from an outdated keeper */
			/* UPGRADE_FROM(0.6.0): only its agent reads starts_early. */
			bool starts_early;
			bool sends_status; /* see keeper_status.h */
			/* UPGRADE_FROM(0.6.0): its keeper ignores spool_max, and knows no HOLD. */
			bool holds_output;
		} list_end;
		struct {
			uint64_t out_size;
			uint64_t err_size;
		} follow;
		struct {
			const char *reason;
			enum end_reason end_reason;
			struct id session; /* SESSION_REFUSED, which has no attempt */
		} refused;
		struct keeper_exit exited;
	};
	char text[4][KEEPER_TEXT_MAX]; /* backs the string pointers after decoding */
};

MUST_USE enum err keeper_message_encode(const struct keeper_message *message, struct buffer *out);
/* argv, env and secrets borrow from `body`. Strings point into `out`. */
MUST_USE enum err keeper_message_decode(struct bytes body, struct keeper_message *out);

/* Stream framing. Decoding returns ERR_TRUNCATED until a whole frame is available; then `body`
 * borrows from `in`, and `consumed` is the frame's total size. */
MUST_USE enum err keeper_frame_encode(struct bytes body, struct buffer *out);
MUST_USE enum err keeper_frame_decode(struct bytes in, struct bytes *body, size_t *consumed);
