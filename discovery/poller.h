/* A survey asks an API, question by question, for the addresses of the other nodes, round after round.
 *
 *                       its time has come (poller_wake)
 *   POLLER_WAITING --------------------------------------> POLLER_POLLING ----+ the cloud's next question (poller_request)
 *        ^                                                    |     ^        |
 *        +-- the list is whole (poller_finish), or the round ----+     +--------+
 *            is given up (poller_fail, or no answer in time)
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

#define POLLER_SAMPLE_MAX   32u  /* of each kind, of one list */
#define POLLER_EMIT_MAX     3u   /* of each kind, in one try */
#define POLLER_REQUESTS_MAX 256u /* questions of one round: pages of a list that has no end */

enum poller_state { POLLER_WAITING, POLLER_POLLING };

/* A fair choice of a list of any length. */
struct addr_sample {
	uint32_t seen;
	uint32_t count;
	struct addr addrs[POLLER_SAMPLE_MAX];
};

/* Those that are, or may be, schedulers are remembered apart: among thousands of workers they would get lost. */
enum poller_kind { POLLER_SCHEDULERS, POLLER_WORKERS, POLLER_KIND_COUNT };

struct poller {
	const struct discovery_config *config;
	struct discovery_provider provider;
	struct rng rng;
	enum poller_state state;
	bool joined;             /* with anybody, by whatever mechanism */
	uint32_t backoff_ms;     /* longest wait before the next round */
	uint32_t retry_after_ms; /* what the API asked us to wait */
	uint32_t retries;        /* times that it had no time for the question asked last */
	uint64_t due_us;       /* WAITING: next round; ASKING: no answer is waited for after this */
	uint64_t next_emit_us; /* what is known is given again */
	uint64_t last_request_us; /* the API itself, last */
	uint64_t send_due_us;     /* a question waits until then; UINT64_MAX: none does */
	struct buffer queued_request;
	uint64_t token,
		first_token;       /* of the question under way; all of ours lie above the first */
	uint64_t watch_token;      /* WAITING: the token of what is listened to; 0: nothing is */
	bool watch_forbidden;      /* the API does not let us listen */
	uint32_t request_count;    /* questions of this round */
	uint64_t last_response_us; /* last whole list */
	struct addr_sample known[POLLER_KIND_COUNT], incoming[POLLER_KIND_COUNT];
	/* The last round failed, or its list was not whole; "": neither. */
	char error[FETCH_ERROR_MAX];
	char missing[FETCH_ERROR_MAX]; /* what the newest list is without */
	/* lent for the step */
	struct outbox *outbox;
	uint64_t now_us, wall_us;
};

/* Owns the cloud from now on. `number` tells this node's surveys apart. */
void poller_init(struct poller *poller, const struct discovery_config *config,
		 struct discovery_provider provider, uint32_t index, uint64_t now_us);
void poller_fini(struct poller *poller);
void poller_wake(struct poller *poller, const struct event *event, struct outbox *outbox);
/* False: the answer to somebody else's question. */
bool poller_handle_fetched(struct poller *poller, const struct event *event, struct outbox *outbox);
void poller_joined(struct poller *poller, uint64_t now_us);
uint64_t poller_deadline_us(const struct poller *poller);
void poller_list_status(const struct poller *poller, uint64_t now_us,
			struct listing_builder *listing);

/* ---- what a cloud says, from its begin and answered, one of ask, end and fail as the last ---- */

/* The next question: asked at once when it is `direct`, else when the API may be asked again. */
void poller_request(struct poller *poller, const struct fetch_request *request);
/* An address, without a port or with one, and what it may be (enum role, or-ed); the list goes on. Our own may be among
 * them. Who is found as a worker and as a scheduler is a scheduler. False: it is no address, and passed over. */
bool poller_add_address(struct poller *poller, struct bytes ip, uint8_t roles);
/* The list will end without a part of it, named for the operator: what came is used, what is missing said once. */
void poller_mark_incomplete(struct poller *poller, const char *format, ...)
	__attribute__((format(printf, 2, 3)));
/* The list has ended. */
void poller_finish(struct poller *poller);
/* The same, where the API can be listened to: an answer to `bell` with any value in it says that the list has changed.
 * Its max_ms is set here. */
void poller_finish_and_watch(struct poller *poller, struct fetch_request *watch);
/* The round is given up: a sentence for the operator that says what to mend where he can mend it. */
void poller_fail(struct poller *poller, const char *format, ...)
	__attribute__((format(printf, 2, 3)));
/* The same for an answer that is none: "WHAT: can not be reached …", "WHAT: HTTP 503". */
void poller_fail_response(struct poller *poller, const char *subject,
			  const struct fetch_response *response);
/* The API wants to be left alone for so long: the next question waits, or the next round. */
void poller_delay(struct poller *poller, uint32_t ms);
/* The same as a header Retry-After says it. A date is passed over: the survey's own back-off will do. */
void poller_retry_after(struct poller *poller, struct bytes seconds);
/* The API had no time for the question asked last. True: ask the same again, it will wait a while, each time about twice
 * as long; false: that was too often, give the round up. */
bool poller_try_backoff(struct poller *poller);

#endif
