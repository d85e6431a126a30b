/* Who reads output here: questions (sched/proto/output_protocol.h), answered when bytes came, the attempt ended, or the asker's patience
 * did.
 *
 *   DUE --its turn--> READING --all read--> (answered)
 *    ^                   | nothing yet
 *    +---more, or time---+--> WAITING
 *
 * Readers are served in turn, FOLLOW_READS_MAX at one time: a hundred of them take no longer of a turn than four. While one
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

enum follower_state { FOLLOWER_FREE, FOLLOWER_DUE, FOLLOWER_READING, FOLLOWER_WAITING };

/* In the order in which they are read: what is cut out was said before it went, so that is looked at last. */
enum { READ_INDEX, READ_OUT, READ_ERR, READ_HEAD, READS };

struct follower {
	enum follower_state state;
	struct peer peer;
	enum purpose purpose;
	uint64_t request;
	struct output_ask ask;
	uint64_t at[STREAMS]; /* read from here: as asked, or behind a cut */
	uint64_t ends_us;
	uint64_t next_us; /* WAITING */
	uint64_t token[READS];
	struct buffer got[READS];
	bool missing;           /* a file of output was not there */
	bool final;             /* the attempt had ended before the read, */
	struct index_entry end; /* then, with so much */
	uint32_t vain; /* looks that found nothing though the keeper said that there is more */
};

#define CROWDED_MAX 64u /* streams; of more it is not known, and who overfills one loses it */

struct follow {
	struct follower at[FOLLOWERS_MAX];
	uint32_t used;
	uint32_t reading;
	uint32_t turn;                 /* who was served last */
	uint64_t crowded[CROWDED_MAX]; /* 0: free */
	uint64_t *token;               /* the worker's counter */
	bool keeper_tells;             /* it says when there is more */
};

/* `f` is zeroed. */
void follow_init(struct follow *f, uint64_t *token);
void follow_fini(struct follow *f);
/* FRAME_CALL with CALL_OUTPUT; whatever is wrong with it is answered. */
void follow_call(struct follow *f, const struct event *e, struct outbox *o);
/* True when the READ was ours. */
bool follow_read(struct follow *f, const struct event *e, struct outbox *o);
void follow_link_down(struct follow *f, const struct peer *peer);
/* Much waits to be written to the stream; or not any more. */
void follow_crowded(struct follow *f, uint64_t link, bool crowded);
/* An attempt wrote more, or ended: whoever waits for it looks at once. */
void follow_more(struct follow *f, struct attempt a);
/* Reads what is due. */
void follow_turn(struct follow *f, uint64_t now_us, struct spool *s, struct outbox *o);
uint64_t follow_deadline_us(const struct follow *f);

#endif
