/* Who reads output here: questions (sched/proto/output_protocol.h), answered when bytes came, the attempt ended, or the asker's patience
 * did.
 *
 *   DUE --its turn--> READING --all read--> (answered)
 *    ^                   | nothing yet
 *    +---more, or time---+--> WAITING
 *
 * Readers are served in turn, OUTPUT_READS_MAX at one time: a hundred of them take no longer of a turn than four. While one
 * waits, the keeper says when there is more; a keeper of an earlier version does not, and the files are looked at.
 *
 * All who ask through one node share its stream. While that is crowded they wait, and whoever came by another is served. */
#ifndef SCHED_WORKER_OUTPUT_SERVER_H
#define SCHED_WORKER_OUTPUT_SERVER_H

#include <stdbool.h>
#include <stdint.h>

#include "core/base/limits.h"
#include "core/machine/event.h"
#include "core/machine/outbox.h"
#include "sched/proto/output_protocol.h"
#include "sched/worker/spool.h"

enum output_reader_state { READER_FREE, READER_DUE, READER_READING, READER_WAITING };

/* In the order in which they are read: what is cut out was said before it went, so that is looked at last. */
enum { READ_INDEX, READ_OUT, READ_ERR, READ_HEADER, READ_COUNT };

struct output_reader {
	enum output_reader_state state;
	struct peer peer;
	enum link_purpose purpose;
	uint64_t request_id;
	struct output_request request;
	uint64_t offset[STREAM_COUNT]; /* read from here: as asked, or behind a cut */
	uint64_t deadline_us;
	uint64_t next_poll_us; /* WAITING */
	uint64_t tokens[READ_COUNT];
	struct buffer buffers[READ_COUNT];
	bool file_missing;                     /* a file of output was not there */
	bool ended;                            /* the attempt had ended before the read, */
	struct output_index_entry final_entry; /* then, with so much */
	uint32_t
		empty_wakeups; /* looks that found nothing though the keeper said that there is more */
};

#define CONGESTED_LINKS_MAX                                                                        \
	64u /* streams; of more it is not known, and who overfills one loses it */

struct output_server {
	struct output_reader readers[OUTPUT_REQUESTS_MAX];
	uint32_t reader_count;
	uint32_t reading_count;
	uint32_t last_served;                          /* who was served last */
	uint64_t congested_links[CONGESTED_LINKS_MAX]; /* 0: free */
	uint64_t *last_token;                          /* the worker's counter */
	bool keeper_notifies;                          /* it says when there is more */
};

/* `f` is zeroed. */
void output_server_init(struct output_server *server, uint64_t *last_token);
void output_server_fini(struct output_server *server);
/* FRAME_REQUEST with RPC_OUTPUT; whatever is wrong with it is answered. */
void output_server_handle_request(struct output_server *server, const struct event *event,
				  struct outbox *outbox);
/* True when the READ was ours. */
bool output_server_handle_read(struct output_server *server, const struct event *event,
			       struct outbox *outbox);
void output_server_link_down(struct output_server *server, const struct peer *peer);
/* Much waits to be written to the stream; or not any more. */
void output_server_set_congested(struct output_server *server, uint64_t link, bool congested);
/* An attempt wrote more, or ended: whoever waits for it looks at once. */
void output_server_notify(struct output_server *server, struct attempt a);
/* Reads what is due. */
void output_server_turn(struct output_server *server, uint64_t now_us, struct spool *spool,
			struct outbox *outbox);
uint64_t output_server_deadline_us(const struct output_server *server);

#endif
