/* Effects: the I/O that a core asks the drivers to perform, in the order it was requested.
 *
 * Disk effects name files relative to the data directory, such as "store/wal-1". Effects on one
 * file happen in order. Data that was not synced may be lost or torn by a power failure. A non-zero
 * token requests an EVENT_DISK on completion.
 *
 *   APPEND     Write `body` at `offset`. A missing file is created with `reserve` bytes
 *              preallocated; the unwritten part may or may not exist, and reads as zeros. It
 *              completes with OK if this and all earlier writes are in the file.
 *   SYNC       Make the earlier writes to the file durable.
 *   PUT        Replace the file atomically. Durable on completion.
 *   TRUNCATE   Shorten the file to `offset` bytes. Durable on completion.
 *   REMOVE     Remove a file, or a directory and its contents.
 *   CLEAR_DIR  Remove the contents of a directory, if it exists. Has no completion event.
 *   RENAME     Rename a file or directory to the unused name `to` in the same directory. Durable
 *              on completion. A missing source is an error only for an upload's temporary file.
 *
 * A lazy PUT or REMOVE completes without a sync. It survives a process crash, but after a machine
 * crash the file may hold the old data, the new data, part of it or nothing. A lazy REMOVE and
 * CLEAR_DIR in the spool may be overtaken by later effects.
 *
 * A lazy RENAME is not durable. A lazy APPEND creates its file only at offset 0, and the file may be
 * gone after a machine crash, even if it was synced, until it has been renamed. A lazy SYNC makes
 * nothing durable: it starts writing out a complete file, so that a later SYNC is short. */
#pragma once

#include <stdint.h>

#include "core/base/addr.h"
#include "core/base/bytes.h"
#include "core/machine/event.h"
#include "core/machine/log.h"
#include "core/machine/notification.h"
#include "core/proto/frame_types.h"
#include "core/proto/view.h"

enum effect_kind {
	/* --- From any core. Comments name the union members that are used. --- */
	EFFECT_DATAGRAM, /* send.view, to, body: one message, which the node encrypts */
	EFFECT_BEACON,   /* send.body: for the multicast groups; the node encrypts it */
	/* Leave and rejoin the multicast groups, because switches expire idle memberships. */
	EFFECT_MULTICAST_REJOIN,
	EFFECT_FRAME,      /* frame: send it to a peer, connecting if needed; may be lost */
	EFFECT_CLOSE_LINK, /* frame.peer, purpose */
	/* frame.peer, purpose: if the peer's host has acknowledged all bytes that were written to
	 * the link's connection, EVENT_LINK_ACKED follows; otherwise nothing does. The node passes
	 * it to its drivers with frame.peer.link set. */
	EFFECT_CHECK_LINK,
	EFFECT_APPEND, /* disk, as are the next six; see above */
	EFFECT_SYNC,
	EFFECT_PUT,
	EFFECT_TRUNCATE,
	EFFECT_REMOVE,
	EFFECT_CLEAR_DIR,
	EFFECT_RENAME,
	/* disk: read `len` bytes at `offset`; completes with EVENT_READ. Only this effect accepts
	 * an absolute path, outside the data directory. With `len` 0 it reports the free disk
	 * space, and the room that the file takes. */
	EFFECT_READ,
	EFFECT_VERIFY,  /* verify: check an Ed25519 signature */
	EFFECT_RESOLVE, /* resolve: DNS lookup; SRV if the name starts with '_' */
	EFFECT_FETCH,   /* fetch: a request to witan-fetch (core/proto/fetch.h) */
	/* send.body: a message to the keeper, which is started if needed; empty to disconnect */
	EFFECT_KEEPER,
	EFFECT_LOG,
	EFFECT_NOTIFY,
	EFFECT_READY, /* log.text: report readiness and this status to the supervisor */
	EFFECT_EXIT,  /* exit_code: stop the node */
	/* --- Only from the node to its drivers --- */
	EFFECT_PACKET, /* send.listener, to, body: an encrypted datagram */
	/* stream.conn (chosen by the node), and `to` or in `body` the name of a session's socket.
	 * Only a failure to connect to the latter is reported. */
	EFFECT_DIAL,
	EFFECT_OUTPUT, /* stream.conn, body */
	EFFECT_HANGUP, /* stream.conn: close after flushing */
	/* --- Only from the keeper to its drivers --- */
	EFFECT_SPAWN, /* spawn */
	EFFECT_KILL,  /* kill: signal a child's whole process tree */
	EFFECT_AGENT, /* send.body: a message to the agent */
};

/* How to start a child process. The outbox owns the strings. */
struct spawn_request {
	uint64_t token;
	const char *const *argv; /* NULL-terminated */
	const char *const *env;
	const char *directory;   /* working directory, absolute */
	const char *user;        /* "" to keep the current user */
	const char *stdout_path; /* absolute; created if needed, and appended to */
	const char *stderr_path;
	const char *cgroup;  /* "" for none */
	uint64_t max_output; /* bytes per stream, kept as head and tail; 0: no limit */
	bool output_is_log;  /* keep only the tail, and wait for no reader */
	uint64_t spool_max;  /* for the output of all children; 0: no limit */
	/* CLOCK_BOOTTIME after which the child must not start; UINT64_MAX for no deadline */
	uint64_t start_deadline_us;
	bool runs_once;       /* it would not be queued again after a shortage */
	bool create_workdir;  /* the directory is managed by witan and created for the child */
	bool require_workdir; /* it must exist already, as an earlier step used it */
	uint64_t tmpdir_key;  /* create this one (sched/shared/proto/exec/job_tmpdir.h); 0: none */
	char cache_name[48];  /* likewise (sched/shared/proto/exec/owner_cache.h); "": none */

	/* Run under the uid that is reserved for this job owner; "": not isolated. */
	char isolated_owner[NAME_MAX_LEN + 1];

	/* Limits for the whole process tree; 0 means none. */
	uint64_t memory; /* bytes */
	uint32_t cpu_percent;
	uint32_t processes;
	uint64_t denied_gpus; /* see sched/worker/spawn/device_filter.h */
	/* A msgpack array [name, value, ...]. The values become open files, from fd 3. */
	struct bytes secrets;
	struct bytes files; /* an encoded struct job_files; empty if the job has none */
	bool saves_results; /* it has download paths */
	bool only_packs; /* a fresh packer for an attempt that has ended; see sched/worker/supervisor */
	bool yields_memory; /* the kernel's OOM killer is to take it before other jobs */
	bool is_early;      /* the parts of the upload are passed later */
	bool is_wrapped;    /* `argv` executes IMAGE_HELPER_PATH */
	bool has_image, uses_image_cache;
	bool withholds_input; /* reading standard input fails, instead of finding it empty */
	bool reads_deadline;  /* see core/os/deadline_notice.h */

	struct id job;
	uint32_t step, attempt;
	/* For the helper of a session (sched/shared/proto/messages/session_protocol.h); otherwise zero. */
	struct id session;
	bool joins_attempt; /* whose cgroups and workdir exist already; it has no output files */
	bool only_signals;  /* so the job's directory may be gone */
	struct bytes here;  /* see struct exec_options */
	/* If not empty, witan-launcher starts the job, and ignores argv, env and secrets. */
	struct bytes launch_order;
};

struct effect {
	enum effect_kind kind;
	/* Set by the outbox if a FRAME, APPEND, PUT or OUTPUT has a body in an allocation of its own.
	 * Whoever executes the effect may take that, with outbox_adopt() or outbox_keep(). */
	struct buffer *storage;
	union {
		struct {
			enum view view;
			enum listener_kind listener;
			struct addr to;
			struct bytes body;
		} send;
		struct {
			struct peer peer;
			enum link_purpose purpose;
			uint8_t type;
			uint64_t request_id;
			struct bytes body;
		} frame;
		struct {
			const char *file;
			uint64_t offset;
			uint64_t token;
			struct bytes body;
			uint32_t reserve;
			uint32_t len;   /* READ */
			bool lazy;      /* see above */
			const char *to; /* RENAME */
		} disk;
		struct {
			uint64_t token;
			uint8_t key[32];
			uint8_t signature[64];
			struct bytes body; /* the signed bytes */
		} verify;
		struct {
			uint64_t token;
			const char *name;
			uint16_t port; /* set on the results, except those of SRV records */
		} resolve;
		struct {
			uint64_t token;
			struct bytes body;
		} fetch;
		struct {
			enum log_level level;
			const char *text;   /* one entry, possibly of several lines */
			const char *fields; /* journal fields, "NAME=value\n...", or "" */
		} log;
		struct notification notification;
		int exit_code;
		struct {
			uint64_t conn;
			struct addr to;
			struct bytes body;
		} stream;
		struct spawn_request spawn;
		struct {
			int32_t pid;
			int signal;
			const char *cgroup;
		} kill;
	};
};
