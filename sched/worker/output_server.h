/* The output server handles long-poll reads of job output (sched/shared/proto/messages/output_protocol.h). It
 * responds when data is available, the attempt has ended, or the request's wait time is over.
 *
 *   DUE --scheduled--> READING --reads complete--> (response)
 *    ^                    | no data
 *    |                    v
 *    +--output, timer-- WAITING
 *
 * Readers are served in order, at most OUTPUT_READS_MAX at a time, which bounds the work per
 * turn. The keeper wakes waiting readers; with a version 1 keeper the files are polled.
 *
 * Readers behind one node share its connection. While that is congested they are PAUSED, and
 * readers on other connections are served. */
#pragma once

#include <stdint.h>
#include <sys/queue.h>

#include "core/base/request_table.h"
#include "core/machine/event.h"
#include "core/machine/outbox.h"
#include "sched/worker/output_export.h"
#include "sched/worker/spool.h"

enum output_reader_state {
	READER_DUE,
	READER_PAUSED,
	READER_READING,
	READER_WAITING,
	READER_STATE_COUNT
};

/* Each output_part is read, and then the index's header. A gap is recorded there before the data is
 * removed, so reading it last reveals any hole in the data just read. */
enum { READ_HEADER = OUTPUT_PART_COUNT, READ_COUNT };

struct output_reader {
	enum output_reader_state state;
	TAILQ_ENTRY(output_reader) queue;
	uint32_t slot;
	struct peer peer;
	enum link_purpose purpose;
	uint64_t request_id;
	struct output_reply reply;
	struct output_index_header header;
	struct output_export export; /* for ATTEMPT_OUTPUT */
	uint64_t deadline_us;
	uint64_t tokens[READ_COUNT];
	bool empty;           /* the attempt is still starting, or has left no files */
	bool running;         /* the keeper had started it before the reads began */
	bool notified;        /* during the reads */
	bool has_told_keeper; /* of the request's hold */
	/* notifications that yielded no data */
	uint32_t empty_wakeups;
};

/* Further links get no backpressure, and are closed if their send buffer overflows. */
#define CONGESTED_LINKS_MAX 64u

struct output_server {
	struct request_table readers; /* by job; a WAITING reader's deadline is its next poll */
	TAILQ_HEAD(, output_reader) queues[READER_STATE_COUNT];
	uint32_t reading_count;
	uint64_t congested_links[CONGESTED_LINKS_MAX]; /* 0: unused */
	uint64_t *last_token;                          /* shared with the worker */
	struct spool *spool;     /* borrowed: that of the turn that started the reads */
	block_coder *compress;   /* may be NULL */
	bool keeper_notifies;    /* a keeper that takes FOLLOW is connected */
	bool keeper_takes_holds; /* likewise for HOLD */
};

void output_server_init(struct output_server *server, uint64_t *last_token);
void output_server_fini(struct output_server *server);
/* Queue an RPC_OUTPUT request. A malformed or excess request gets an error response. */
void output_server_handle_request(struct output_server *server, const struct event *event,
				  struct outbox *outbox);
/* Returns false if the read belongs to no reader, and not to lost_output.h either. */
bool output_server_handle_read(struct output_server *server, const struct event *event,
			       struct outbox *outbox);
void output_server_link_down(struct output_server *server, const struct peer *peer);
/* Pause or resume the readers on a connection. */
void output_server_set_congested(struct output_server *server, uint64_t link, bool congested);
/* Wake the readers of an attempt that has produced output or ended. */
void output_server_notify(struct output_server *server, struct attempt attempt);
/* Start the reads that are due. */
void output_server_turn(struct output_server *server, uint64_t now_us, struct spool *spool,
			struct outbox *outbox);
uint64_t output_server_deadline_us(const struct output_server *server);
