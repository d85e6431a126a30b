/* Polls an API for the addresses of other nodes. One poll is a sequence of requests, which a
 * provider (provider.h) builds and interprets.
 *
 *                         due (poller_wake)
 *    POLLER_WAITING ---------------------------> POLLER_POLLING ---+
 *          ^                                        |      ^       | poller_request
 *          +-- poller_finish, poller_fail, timeout -+      +-------+
 *
 * Polls are jittered, and API requests are at least two seconds apart. A failed poll keeps the last
 * good list, and logs a warning only if the error has changed.
 *
 * While the node is alone, known addresses are emitted about once a second without polling, and a
 * watch can trigger an early poll. After a join, polls continue so that separate clusters merge.
 * Their interval grows with the list, because all nodes share the API's quota.
 *
 * A list may have ten thousand entries. Only a random sample is kept, and only a few of those are
 * emitted at a time. */
#pragma once

#include "core/base/limits.h"
#include "core/base/rng.h"
#include "core/proto/fetch.h"
#include "discovery/discovery.h"
#include "discovery/provider.h"

#define POLLER_SAMPLE_MAX   32u  /* addresses kept per kind */
#define POLLER_EMIT_MAX     3u   /* addresses emitted at a time per kind */
#define POLLER_REQUESTS_MAX 256u /* per poll; stops endless pagination */

enum poller_state { POLLER_WAITING, POLLER_POLLING };

/* A reservoir sample of `count` out of `seen` addresses. */
struct addr_sample {
	uint32_t seen;
	uint32_t count;
	struct addr addrs[POLLER_SAMPLE_MAX];
};

/* Possible schedulers are sampled separately, so that thousands of workers cannot displace them. */
enum poller_kind { POLLER_SCHEDULERS, POLLER_WORKERS, POLLER_KIND_COUNT };

struct poller {
	const struct discovery_config *config;
	struct discovery_provider provider;
	struct rng rng;
	enum poller_state state;
	bool joined;              /* through any mechanism */
	uint32_t backoff_ms;      /* maximum delay before the next poll */
	uint32_t retry_after_ms;  /* minimum delay before the next request or poll */
	uint32_t retries;         /* retries of the current request */
	uint64_t due_us;          /* WAITING: next poll; POLLING: response deadline */
	uint64_t next_emit_us;    /* when to emit the known addresses again */
	uint64_t last_request_us; /* send time of the latest rate-limited request */
	uint64_t send_due_us;     /* when to send queued_request; UINT64_MAX if there is none */
	struct buffer queued_request;
	uint64_t token;            /* of the latest request; the upper 32 bits name the poller */
	uint64_t watch_token;      /* WAITING: the active watch; 0 if there is none */
	bool watch_forbidden;      /* a watch got HTTP 403 */
	uint32_t page_halvings;    /* how often a page was too large, since the node started */
	uint32_t request_count;    /* in this poll */
	uint64_t last_response_us; /* end of the last successful poll */
	struct addr_sample known[POLLER_KIND_COUNT], incoming[POLLER_KIND_COUNT];
	/* Why the last poll failed or was incomplete; "" otherwise. */
	char error[FETCH_ERROR_MAX];
	char missing[FETCH_ERROR_MAX]; /* why the current list is incomplete */
	/* Valid only during a step. */
	struct outbox *outbox;
	uint64_t now_us, wall_us;
};

/* Takes ownership of `provider`. `index` must be unique among the node's pollers. */
void poller_init(struct poller *poller, const struct discovery_config *config,
		 struct discovery_provider provider, uint32_t index, uint64_t now_us);
void poller_fini(struct poller *poller);
void poller_wake(struct poller *poller, const struct event *event, struct outbox *outbox);
/* Ignores a response that belongs to another poller. */
void poller_handle_fetched(struct poller *poller, const struct event *event, struct outbox *outbox);
void poller_joined(struct poller *poller, uint64_t now_us);
uint64_t poller_deadline_us(const struct poller *poller);
void poller_list_status(const struct poller *poller, uint64_t now_us,
			struct listing_builder *listing);

/* ---- for providers: each callback must end by sending a request, finishing or failing ---- */

/* Copy and send the next request. Local requests (no_proxy) go out at once; others wait for the
 * rate limit. Fails the poll if the request is too large or there have been too many. */
void poller_request(struct poller *poller, const struct fetch_request *request);
/* Report an IP address, with an optional port, and its possible roles (enum node_role). This node's
 * own address is ignored. An address reported with both roles counts as a scheduler. Returns false
 * if `ip` does not parse. */
bool poller_add_address(struct poller *poller, struct bytes ip, uint8_t roles);
/* Record that part of the list is missing. The rest is used, and the message is logged once. */
void poller_mark_incomplete(struct poller *poller, const char *format, ...)
	__attribute__((format(printf, 2, 3)));
/* End the poll successfully and emit candidates. */
void poller_finish(struct poller *poller);
/* Like poller_finish, but while the node is alone also send `watch`, whose timeout is set here. Any
 * value in its response means that the list has changed. */
void poller_finish_and_watch(struct poller *poller, struct fetch_request *watch);
/* Abort the poll with a message for the operator, which should include the remedy if there is
 * one. */
void poller_fail(struct poller *poller, const char *format, ...)
	__attribute__((format(printf, 2, 3)));
/* Abort the poll with "SUBJECT: ERROR" or "SUBJECT: HTTP STATUS". */
void poller_fail_response(struct poller *poller, const char *subject,
			  const struct fetch_response *response);
/* Delay the next API request or poll by at least `ms`, up to ten minutes. */
void poller_delay(struct poller *poller, uint32_t ms);
/* Apply a Retry-After header. The date form is ignored in favour of the normal backoff. */
void poller_retry_after(struct poller *poller, struct bytes seconds);
/* Call when a request was throttled. If true, send it again; it is delayed with exponential
 * backoff. If false, the retries are exhausted and the caller should fail the poll. */
bool poller_try_backoff(struct poller *poller);
/* The number of items to ask for in a page: `largest`, unless pages have been too large. */
uint32_t poller_page_size(const struct poller *poller, uint32_t largest);
/* If true, `response` was too large and the page size has been halved: request the page again. */
bool poller_try_smaller_page(struct poller *poller, const struct fetch_response *response);
