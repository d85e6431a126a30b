/* What the agent and its keeper say to each other, and its bytes.
 *
 *   agent                              keeper
 *   LIST                        ->
 *                               <-     HOLDS | EXITED for each attempt, then WHOLE
 *   LEASE {ends at}             ->
 *   SPAWN {attempt, command}    ->
 *                               <-     SPAWNED, or REFUSED when nothing was started (and is forgotten), or at once
 *                                      EXITED with 126 or 127 when it could not be executed
 *                               <-     EXITED {code}: kept, and told again to the next agent, until
 *   ACK                         ->
 *   KILL {attempt, force}       ->
 *   FOLLOW {attempt, sizes}     ->                     somebody reads its output and has so much of it
 *                               <-     WROTE           there is more: said once, then asked for again
 *
 * On the socket a word is framed: length 4 (little-endian), body. A body is one msgpack array that begins with the word;
 * unknown trailing fields are skipped, an unknown word is ERR_VERSION. */
#ifndef SCHED_PROTO_KEEPER_PROTOCOL_H
#define SCHED_PROTO_KEEPER_PROTOCOL_H

#include <stdbool.h>
#include <stdint.h>

#include "core/base/bytes.h"
#include "core/base/err.h"
#include "core/base/limits.h"
#include "sched/proto/worker_protocol.h"

#define KEEPER_VERSION 2u /* 2: FOLLOW and WROTE; makes the place for output itself */

/* Reasons of an end that is not the job's own doing: it counts as lost, and its on_lost decides. */
#define KEEPER_WHY_LEASE   "lease"
#define KEEPER_WHY_STOPPED "the worker's machine or keeper was stopped"

/* Why what goes on is refused: where is what the steps before it made? */
#define KEEPER_WHY_DIRECTORY "the directory of its steps is not here any more"

enum keeper_message_type {
	KEEPER_LIST = 1,
	KEEPER_LEASE = 2,
	KEEPER_SPAWN = 3,
	KEEPER_KILL = 4,
	KEEPER_ACK = 5,
	KEEPER_FOLLOW = 6,
	KEEPER_RUNNING = 10,
	KEEPER_LIST_END = 11,
	KEEPER_SPAWNED = 12,
	KEEPER_REFUSED = 13,
	KEEPER_EXITED = 14,
	KEEPER_OUTPUT = 15,
};

struct keeper_message {
	enum keeper_message_type type;
	struct attempt attempt; /* all but LIST, LEASE, WHOLE */
	union {
		struct {
			uint64_t expires_us; /* CLOCK_BOOTTIME */
			uint32_t lease_ms;
		} lease;
		struct {
			enum on_lost on_lost;
			uint32_t kill_after_ms;
			uint64_t timeout_ms; /* 0: none */
			uint64_t max_output; /* of each stream; 0: all is kept */
			struct bytes
				argv; /* msgpack array of text, checked: at least one, ARGV_MAX at most */
			struct bytes env;
			const char *directory; /* absolute; these four terminated, borrowed */
			const char *user;      /* "": the keeper's choice */
			const char *out_path;
			const char *err_path;
			bool create_workdir;  /* the directory is to be made */
			bool require_workdir; /* but must be there: an earlier step worked in it */
			struct exec_options options;
		} spawn;
		struct {
			bool force; /* SIGKILL at once */
			const char *reason;
		} kill;
		struct {
			int32_t pid;
		} running; /* SPAWNED, too */
		struct {
			uint32_t version;
			uint64_t started_us; /* CLOCK_BOOTTIME at the keeper's start */
			uint64_t lease_expires_us;
			uint32_t count; /* of HOLDS and EXITED just told */
			int32_t pid;    /* the keeper's own */
			uint32_t
				capabilities; /* a set (sched/proto/exec_options.h); none: a keeper that knows no terms */
			struct self_test self_test;
		} list_end;
		struct {
			uint64_t out_size;
			uint64_t err_size;
		} follow;
		struct {
			const char *reason;
		} refused;
		struct {
			int32_t code;   /* exit code, or 128 + signal */
			int32_t signal; /* 0: ended by itself */
			uint64_t started_wall_us;
			uint64_t ended_wall_us;
			uint64_t out_size;
			uint64_t err_size;
			const char *reason; /* "": by itself */
			bool clean;         /* it wrote nothing, and nothing of it is on the disk */
		} exited;
	};
	char text[4][KEEPER_TEXT_MAX]; /* get only: what the pointers above point to */
};

MUST_USE enum err keeper_message_encode(const struct keeper_message *message, struct buffer *out);
MUST_USE enum err keeper_message_decode(struct bytes body,
					struct keeper_message *out); /* borrows argv, env */

/* The stream's framing. keeper_frame_decode: ERR_TRUNCATED when more bytes are needed; `used` is what to skip. */
MUST_USE enum err keeper_frame_encode(struct bytes body, struct buffer *out);
MUST_USE enum err keeper_frame_decode(struct bytes in, struct bytes *body, size_t *consumed);

#endif
