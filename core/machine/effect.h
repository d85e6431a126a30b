/* What a core asks of the doors. Effects are carried out in the order they were put.
 *
 * Disk: files are named beneath the data directory ("store/wal-1", "spool/…/order"). Effects on one file happen in
 * order; what was not SYNCed may be lost or torn when the power goes. PUT is atomic: the file holds all of the new
 * bytes or all of the old, and is synced when its token comes back. A token of 0 wants no answer.
 * A lazy PUT or DROP is done when the kernel has it: it outlives our own death at once, the machine's some time later; after that
 * the file may hold the old bytes, the new, some of them, or none. A lazy DROP, and EMPTY, may come after what was asked later.
 *   APPEND  write `body` at offset `at`; a missing file is made with `reserve` bytes set aside (what was not
 *           written of them may or may not be there, and reads as zeros)
 *   CUT     shorten to `at` bytes, synced.    DROP  remove the file, or a directory with all in it.
 *   EMPTY   remove all in a directory, which stays; a missing one is fine; never answered.
 *   MOVE    give the file, or the directory, the name `to` beside it, which nothing has yet; synced. A missing one is fine. */
#ifndef CORE_MACHINE_EFFECT_H
#define CORE_MACHINE_EFFECT_H

#include <stdbool.h>
#include <stdint.h>

#include "core/base/addr.h"
#include "core/base/bytes.h"
#include "core/machine/event.h"
#include "core/machine/log.h"
#include "core/machine/notification.h"
#include "core/proto/frame_types.h"
#include "core/proto/view.h"

enum effect_kind {
	/* from every core */
	EFFECT_DATAGRAM, /* send.view, send.to, send.body: one message, sealed by the node */
	EFFECT_BEACON,   /* send.body to the multicast groups, sealed by the node */
	EFFECT_MULTICAST_REJOIN, /* leave the multicast groups and join them again: a switch forgets the silent */
	EFFECT_FRAME, /* post: a frame to a peer; opens the stream when there is none; may be lost */
	EFFECT_CLOSE_LINK, /* post.peer, post.purpose: close that stream */
	EFFECT_APPEND,     /* disk */
	EFFECT_SYNC,
	EFFECT_PUT,
	EFFECT_TRUNCATE,
	EFFECT_REMOVE,
	EFFECT_CLEAR_DIR,
	EFFECT_RENAME,
	EFFECT_READ,   /* disk: `len` bytes of `file` from `at`; answered by EVENT_READ. An absolute
			   path lies outside of the data directory and is only ever read. No `len`: only how
			   much room the disk has left is wanted */
	EFFECT_VERIFY, /* verify */
	EFFECT_RESOLVE, /* resolve.name; one that begins with '_' is a service's (SRV) */
	EFFECT_FETCH,   /* fetch: a question to an HTTP API (core/proto/fetch.h) */
	EFFECT_KEEPER, /* send.body to our keeper, which is started when there is none; empty: let go of it */
	EFFECT_LOG,
	EFFECT_NOTIFY,
	EFFECT_READY, /* the ports listen: tell the supervisor; log.text is the status line */
	EFFECT_EXIT,  /* the node is done: code */
	/* raw, from the node to the doors only */
	EFFECT_PACKET, /* send.door, send.to, send.body: sealed */
	EFFECT_DIAL,   /* stream.conn (chosen by the node), stream.to */
	EFFECT_OUTPUT, /* stream.conn, stream.body */
	EFFECT_HANGUP, /* stream.conn: close after what was written has gone out */
	/* raw, from the keeper to its doors only */
	EFFECT_SPAWN, /* spawn */
	EFFECT_KILL,  /* kill: signal to a child's whole tree */
	EFFECT_AGENT, /* send.body to the agent */
};

/* How a child is to be started. Strings are borrowed from the outbox. */
struct spawn_request {
	uint64_t token;
	const char *const *argv; /* NULL-terminated */
	const char *const *env;
	const char *directory;   /* absolute */
	const char *user;        /* "" : as we are */
	const char *stdout_path; /* absolute; created, appended to */
	const char *stderr_path;
	const char *cgroup;  /* "" : none */
	uint64_t max_output; /* of each stream: above it the middle is cut out; 0: none */
	uint64_t
		start_deadline_us; /* CLOCK_BOOTTIME: begun by then, or never; UINT64_MAX: whenever */
	bool create_directory;     /* the directory is to be made for it */
	bool require_directory;    /* but must be there already, for an earlier step worked in it */
	uint64_t memory;           /* what it may use, with all that it starts; 0: no limit */
	uint32_t cpu_percent;
	uint32_t processes;
	struct bytes
		secrets; /* msgpack array: name, bytes, …; each an open file from descriptor 3 on */
};

struct effect {
	enum effect_kind kind;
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
			bool lazy;      /* PUT, DROP */
			const char *to; /* MOVE */
		} disk;
		struct {
			uint64_t token;
			uint8_t key[32];
			uint8_t signature[64];
			struct bytes body; /* what was signed */
		} verify;
		struct {
			uint64_t token;
			const char *name;
			uint16_t port; /* for the addresses answered, but a service's */
		} resolve;
		struct {
			uint64_t token;
			struct bytes body;
		} fetch;
		struct {
			enum log_level level;
			const char *text;   /* one entry; may hold many lines (the member block) */
			const char *fields; /* "NAME=value\n…", or "" */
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

#endif
