/* A survey asks an API, question by question, for the addresses of the other nodes, round after round.
 *
 *                       its time has come (survey_wake)
 *   SURVEY_WAITING --------------------------------------> SURVEY_ASKING ----+ the cloud's next question (survey_ask)
 *        ^                                                    |     ^        |
 *        +-- the list is whole (survey_end), or the round ----+     +--------+
 *            is given up (survey_fail, or no answer in time)
 *
 * What to ask and how to read it is the cloud's (cloud.h). What is the same for all stands here: a fleet that starts
 * together spreads its questions, a node asks an API at most once in two seconds, a failed round keeps the last good
 * list, and it is one warning, then silence until something else is wrong. While this node is alone, what is known is
 * tried again every second or so without asking anybody, and where the API can say that its list has changed (a bell),
 * the next round comes sooner. After a join rounds go on slowly for ever, so that islands which formed apart find each
 * other: the more slowly, the longer the list is, for all on it share the API's quota.
 *
 * A list may name ten thousand machines: a few, drawn at random, are remembered, and of them a few are given at a time. */
#ifndef DISCOVERY_POLLER_H
#define DISCOVERY_POLLER_H

#include "core/base/limits.h"
#include "core/base/rng.h"
#include "core/proto/fetch.h"
#include "discovery/discovery.h"
#include "discovery/provider.h"

#define SURVEY_KEPT_MAX  32u  /* of each kind, of one list */
#define SURVEY_GIVEN_MAX 3u   /* of each kind, in one try */
#define SURVEY_ASKED_MAX 256u /* questions of one round: pages of a list that has no end */

enum survey_state { SURVEY_WAITING, SURVEY_ASKING };

/* A fair choice of a list of any length. */
struct sample {
	uint32_t seen;
	uint32_t count;
	struct addr addr[SURVEY_KEPT_MAX];
};

/* Those that are, or may be, schedulers are remembered apart: among thousands of workers they would get lost. */
enum survey_kind { SURVEY_SCHEDULERS, SURVEY_WORKERS, SURVEY_KINDS };

struct survey {
	const struct discovery_config *config;
	struct cloud cloud;
	struct rng rng;
	enum survey_state state;
	bool joined;       /* with anybody, by whatever mechanism */
	uint32_t wait_ms;  /* longest wait before the next round */
	uint32_t least_ms; /* what the API asked us to wait */
	uint32_t busy;     /* times that it had no time for the question asked last */
	uint64_t due_us;   /* WAITING: next round; ASKING: no answer is waited for after this */
	uint64_t give_us;  /* what is known is given again */
	uint64_t asked_us; /* the API itself, last */
	uint64_t hold_us;  /* a question waits until then; UINT64_MAX: none does */
	struct buffer held;
	uint64_t token,
		first_token;  /* of the question under way; all of ours lie above the first */
	uint64_t bell;        /* WAITING: the token of what is listened to; 0: nothing is */
	bool deaf;            /* the API does not let us listen */
	uint32_t asked;       /* questions of this round */
	uint64_t answered_us; /* last whole list */
	struct sample known[SURVEY_KINDS], fresh[SURVEY_KINDS];
	/* The last round failed, or its list was not whole; "": neither. */
	char why[FETCH_WHY_MAX];
	char lack[FETCH_WHY_MAX]; /* what the newest list is without */
	/* lent for the step */
	struct outbox *outbox;
	uint64_t now_us, wall_us;
};

/* Owns the cloud from now on. `number` tells this node's surveys apart. */
void survey_init(struct survey *s, const struct discovery_config *config, struct cloud cloud,
		 uint32_t number, uint64_t now_us);
void survey_fini(struct survey *s);
void survey_wake(struct survey *s, const struct event *event, struct outbox *outbox);
/* False: the answer to somebody else's question. */
bool survey_fetched(struct survey *s, const struct event *event, struct outbox *outbox);
void survey_joined(struct survey *s, uint64_t now_us);
uint64_t survey_deadline_us(const struct survey *s);
void survey_sheet(const struct survey *s, uint64_t now_us, struct sheet *sheet);

/* ---- what a cloud says, from its begin and answered, one of ask, end and fail as the last ---- */

/* The next question: asked at once when it is `direct`, else when the API may be asked again. */
void survey_ask(struct survey *s, const struct fetch *question);
/* An address, without a port or with one, and what it may be (enum role, or-ed); the list goes on. Our own may be among
 * them. Who is found as a worker and as a scheduler is a scheduler. False: it is no address, and passed over. */
bool survey_found(struct survey *s, struct bytes ip, uint8_t roles);
/* The list will end without a part of it, named for the operator: what came is used, what is missing said once. */
void survey_lack(struct survey *s, const char *format, ...) __attribute__((format(printf, 2, 3)));
/* The list has ended. */
void survey_end(struct survey *s);
/* The same, where the API can be listened to: an answer to `bell` with any value in it says that the list has changed.
 * Its max_ms is set here. */
void survey_end_until(struct survey *s, struct fetch *bell);
/* The round is given up: a sentence for the operator that says what to mend where he can mend it. */
void survey_fail(struct survey *s, const char *format, ...) __attribute__((format(printf, 2, 3)));
/* The same for an answer that is none: "WHAT: can not be reached …", "WHAT: HTTP 503". */
void survey_fail_fetched(struct survey *s, const char *what, const struct fetched *f);
/* The API wants to be left alone for so long: the next question waits, or the next round. */
void survey_pause(struct survey *s, uint32_t ms);
/* The same as a header Retry-After says it. A date is passed over: the survey's own back-off will do. */
void survey_retry_after(struct survey *s, struct bytes seconds);
/* The API had no time for the question asked last. True: ask the same again, it will wait a while, each time about twice
 * as long; false: that was too often, give the round up. */
bool survey_busy(struct survey *s);

#endif
