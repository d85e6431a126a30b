/* Poll scheduling, rate limiting and address sampling for API providers. */
#include "discovery/poller.h"

#include <stdarg.h>
#include <stdio.h>
#include <string.h>
#include <sys/param.h>

#include "core/base/backoff.h"
#include "core/base/bytes_ops.h"
#include "core/base/minmax.h"
#include "core/base/must.h"
#include "core/base/text.h"
#include "core/proto/node_info.h"
#include "core/proto/status_values.h"
#include "discovery/candidate.h"
#include "discovery/status.h"

/* All nodes share the API's quota. */
#define REQUEST_SPACING_US 2000000u
/* Range of the delay before known addresses are emitted again while alone. */
#define EMIT_MIN_MS           500u
#define EMIT_MAX_MS           1500u
#define BACKOFF_INITIAL_MS    4000u
#define BACKOFF_ALONE_MAX_MS  30000u
#define BACKOFF_FAILED_MAX_MS 60000u
/* After a join, the whole cluster polls about once a second. */
#define INTERVAL_PER_NODE_MS 1000u
#define INTERVAL_MAX_MS      3600000u /* cap on the interval that results */
#define RETRIES_MAX          6u       /* per throttled request */
#define PAGE_SIZE_MIN        5u       /* EC2 refuses less */
#define PAGE_HALVINGS_MAX    8u       /* enough to get there from 1,000 */
#define RETRY_INITIAL_MS     2000u
#define RETRY_AFTER_MAX_MS   600000u  /* cap on a delay that the API requests */
#define GRACE_US             5000000u /* added to a request's own timeout */
#define WATCH_MIN_US         1000000u /* a shorter watch is not worth a request */
#define TOKEN_SHIFT          32

void poller_init(struct poller *poller, const struct discovery_config *config,
		 struct discovery_provider provider, uint32_t index, uint64_t now_us)
{
	*poller = (struct poller){
		.config = config, .provider = provider, .backoff_ms = BACKOFF_INITIAL_MS};
	rng_init(&poller->rng, config->rng_seed + index);
	buffer_init(&poller->queued_request, FETCH_REQUEST_MAX);
	poller->token = (uint64_t)(index + 1) << TOKEN_SHIFT;
	/* Add jitter for nodes that start together. */
	poller->due_us = now_us + rng_below(&poller->rng, REQUEST_SPACING_US);
	poller->next_emit_us = poller->send_due_us = UINT64_MAX;
}

void poller_fini(struct poller *poller)
{
	poller->provider.ops->close(poller->provider.context);
	buffer_fini(&poller->queued_request);
}

/* ---- address samples ---- */

/* Returns sample->count if `addr` is absent. */
static uint32_t sample_find(const struct addr_sample *sample, struct addr addr)
{
	uint32_t i = 0;

	while (i < sample->count && !addr_equal(sample->addrs[i], addr))
		i++;
	return i;
}

static void sample_add(struct addr_sample *sample, struct rng *rng, struct addr addr)
{
	uint64_t index = sample->count;

	if (sample_find(sample, addr) < sample->count)
		return;
	sample->seen++;
	if (sample->count < POLLER_SAMPLE_MAX)
		sample->count++;
	else
		index = rng_below(rng, sample->seen);
	if (index < POLLER_SAMPLE_MAX)
		sample->addrs[index] = addr;
}

static void sample_drop(struct addr_sample *sample, struct addr addr)
{
	uint32_t index = sample_find(sample, addr);

	if (index == sample->count)
		return;
	sample->seen--;
	sample->addrs[index] = sample->addrs[--sample->count];
}

static void emit_candidates(struct poller *poller)
{
	static const uint8_t roles[POLLER_KIND_COUNT] = {ROLE_SCHEDULER, ROLE_WORKER};

	for (int kind = 0; kind < POLLER_KIND_COUNT; kind++) {
		const struct addr_sample *sample = &poller->known[kind];
		uint32_t from =
			sample->count > 1 ? (uint32_t)rng_below(&poller->rng, sample->count) : 0;

		for (uint32_t i = 0; i < sample->count && i < POLLER_EMIT_MAX; i++)
			candidate_emit(poller->config, sample->addrs[(from + i) % sample->count],
				       roles[kind], poller->outbox);
	}
	poller->next_emit_us = UINT64_MAX;
	if (!poller->joined &&
	    poller->known[POLLER_SCHEDULERS].count + poller->known[POLLER_WORKERS].count > 0)
		poller->next_emit_us =
			poller->now_us + rng_between(&poller->rng, EMIT_MIN_MS, EMIT_MAX_MS) * 1000;
}

/* Emit candidates, using the unfinished poll's results for any kind that has no known addresses. */
static void emit_partial(struct poller *poller)
{
	for (int kind = 0; kind < POLLER_KIND_COUNT; kind++)
		if (poller->known[kind].count == 0)
			poller->known[kind] = poller->incoming[kind];
	emit_candidates(poller);
}

/* ---- ending a poll ---- */

/* The interval grows with the number of listed nodes. A poll by any one of them is enough to merge
 * separate clusters. */
static uint32_t joined_interval_ms(const struct poller *poller)
{
	uint64_t scaled_ms =
		INTERVAL_PER_NODE_MS * ((uint64_t)poller->known[POLLER_SCHEDULERS].seen +
					poller->known[POLLER_WORKERS].seen);

	scaled_ms = MIN(scaled_ms, INTERVAL_MAX_MS);
	return scaled_ms > poller->config->poll_interval_ms ? (uint32_t)scaled_ms
							    : poller->config->poll_interval_ms;
}

/* Wait between half and all of the backoff, or longer if the API asked. Then double the backoff. */
static void schedule_poll(struct poller *poller, uint32_t max_ms)
{
	uint64_t ms = backoff_jitter(&poller->rng, poller->backoff_ms);

	must(poller->state == POLLER_POLLING);
	ms = MAX(ms, poller->retry_after_ms);
	poller->state = POLLER_WAITING;
	poller->send_due_us = UINT64_MAX;
	poller->due_us = poller->now_us + ms * 1000;
	poller->backoff_ms = backoff_next(poller->backoff_ms, 0, max_ms);
	poller->retry_after_ms = 0;
}

static void log_result(struct poller *poller)
{
	uint32_t seen =
		poller->incoming[POLLER_SCHEDULERS].seen + poller->incoming[POLLER_WORKERS].seen;
	const char *name = poller->provider.ops->name;

	if (poller->missing[0] && strcmp(poller->missing, poller->error) != 0)
		outbox_log(poller->outbox, LOG_LEVEL_WARN,
			   "%s returned an incomplete list, using it anyway: addresses=%u "
			   "missing=\"%s\"",
			   name, seen, poller->missing);
	else if (poller->error[0] && !poller->missing[0])
		outbox_log(poller->outbox, LOG_LEVEL_INFO, "%s answered again: addresses=%u", name,
			   seen);
	else if (poller->last_response_us == 0)
		outbox_log(poller->outbox, LOG_LEVEL_INFO,
			   "%s answered: addresses=%u target=\"%s\"", name, seen,
			   poller->provider.target);
}

void poller_finish(struct poller *poller)
{
	log_result(poller);
	/* An incomplete list may lack a whole kind. Keep the previous addresses in that case. */
	for (int kind = 0; kind < POLLER_KIND_COUNT; kind++)
		if (!poller->missing[0] || poller->incoming[kind].count > 0)
			poller->known[kind] = poller->incoming[kind];
	if (poller->error[0] && !poller->missing[0])
		poller->backoff_ms = BACKOFF_INITIAL_MS;
	memcpy(poller->error, poller->missing, sizeof(poller->error));
	poller->last_response_us = poller->now_us;
	if (poller->joined)
		poller->backoff_ms = joined_interval_ms(poller);
	schedule_poll(poller, poller->joined ? joined_interval_ms(poller) : BACKOFF_ALONE_MAX_MS);
	emit_candidates(poller);
}

void poller_mark_incomplete(struct poller *poller, const char *format, ...)
{
	char detail[FETCH_ERROR_MAX];
	va_list args;

	va_start(args, format);
	vsnprintf(detail, sizeof(detail), format, args);
	va_end(args);
	detail[strcspn(detail, "\r\n")] = '\0';
	/* Every page may report the same problem. */
	if (!strstr(poller->missing, detail))
		text_append_item(poller->missing, sizeof(poller->missing), "; ", detail);
}

void poller_fail(struct poller *poller, const char *format, ...)
{
	char error[FETCH_ERROR_MAX];
	va_list args;

	va_start(args, format);
	vsnprintf(error, sizeof(error), format, args);
	va_end(args);
	/* Keep only the first line. APIs append trace ids on further lines. */
	error[strcspn(error, "\r\n")] = '\0';
	if (strcmp(error, poller->error) != 0)
		outbox_log(poller->outbox, LOG_LEVEL_WARN, "%s failed, retrying: %s",
			   poller->provider.ops->name, error);
	memcpy(poller->error, error, sizeof(error));
	poller->missing[0] = '\0';
	schedule_poll(poller, poller->joined && joined_interval_ms(poller) > BACKOFF_FAILED_MAX_MS
				      ? joined_interval_ms(poller)
				      : BACKOFF_FAILED_MAX_MS);
	emit_partial(poller);
}

void poller_fail_response(struct poller *poller, const char *subject,
			  const struct fetch_response *response)
{
	if (response->err == OK)
		poller_fail(poller, "%s: HTTP %u", subject, response->status);
	else if (response->error.len > 0)
		poller_fail(poller, "%s: %.*s", subject, BYTES_ARG(response->error));
	else
		poller_fail(poller, "%s: %s", subject, err_text(response->err));
}

void poller_delay(struct poller *poller, uint32_t ms)
{
	ms = MIN(ms, RETRY_AFTER_MAX_MS);
	poller->retry_after_ms = MAX(poller->retry_after_ms, ms);
}

bool poller_try_backoff(struct poller *poller)
{
	if (poller->retries == RETRIES_MAX)
		return false;
	poller_delay(poller, (uint32_t)backoff_jitter(&poller->rng, RETRY_INITIAL_MS)
				     << poller->retries);
	poller->retries++;
	return true;
}

uint32_t poller_page_size(const struct poller *poller, uint32_t largest)
{
	return MAX(largest >> poller->page_halvings, PAGE_SIZE_MIN);
}

bool poller_try_smaller_page(struct poller *poller, const struct fetch_response *response)
{
	if (response->err != ERR_TOO_BIG || poller->page_halvings == PAGE_HALVINGS_MAX)
		return false;
	poller->page_halvings++;
	return true;
}

void poller_retry_after(struct poller *poller, struct bytes seconds)
{
	char text[8];
	uint32_t value;

	if (seconds.len == 0 || !bytes_to_string(seconds, text, sizeof(text)))
		return;
	if (text_to_u32(text, &value) == OK)
		poller_delay(poller,
			     value > RETRY_AFTER_MAX_MS / 1000 ? RETRY_AFTER_MAX_MS : value * 1000);
}

/* ---- requests ---- */

static void send_queued(struct poller *poller)
{
	poller->send_due_us = UINT64_MAX;
	outbox_fetch(poller->outbox, poller->token, buffer_bytes(&poller->queued_request));
	buffer_clear(&poller->queued_request);
}

void poller_request(struct poller *poller, const struct fetch_request *request)
{
	must(poller->state == POLLER_POLLING);
	must(poller->queued_request.len == 0);

	if (poller->request_count++ >= POLLER_REQUESTS_MAX) {
		poller_fail(poller, "the list has too many pages");
		return;
	}
	poller->token++;
	if (fetch_request_encode(request, &poller->queued_request) != OK) {
		poller_fail(poller, "the request is larger than %u bytes", FETCH_REQUEST_MAX);
		return;
	}
	poller->send_due_us = poller->now_us;
	if (!request->no_proxy) {
		if (poller->retry_after_ms == 0)
			poller->retries = 0; /* the previous request was not throttled */
		poller->send_due_us += poller->retry_after_ms * 1000ull;
		poller->retry_after_ms = 0;
		if (poller->last_request_us > 0 &&
		    poller->send_due_us < poller->last_request_us + REQUEST_SPACING_US)
			poller->send_due_us = poller->last_request_us + REQUEST_SPACING_US;
		poller->last_request_us = poller->send_due_us;
	}
	poller->due_us = poller->send_due_us + request->timeout_ms * 1000ull + GRACE_US;
	if (poller->send_due_us <= poller->now_us)
		send_queued(poller);
	else if (!poller->joined)
		emit_partial(poller); /* start joining while the next page waits */
}

/* ---- watch ---- */

void poller_finish_and_watch(struct poller *poller, struct fetch_request *watch)
{
	uint64_t start_us = poller->last_request_us + REQUEST_SPACING_US;

	poller_finish(poller);
	start_us = max_u64(start_us, poller->now_us);
	if (poller->joined || poller->watch_forbidden || start_us + WATCH_MIN_US > poller->due_us)
		return;
	watch->timeout_ms = (uint32_t)((poller->due_us - start_us) / 1000);
	if (fetch_request_encode(watch, &poller->queued_request) != OK)
		return;
	poller->watch_token = ++poller->token;
	poller->send_due_us = poller->last_request_us = start_us;
}

/* Bring the next poll forward if the list changed. All unjoined nodes see the same change, so add
 * jitter that grows with the backoff. */
static void handle_watch_response(struct poller *poller, const struct fetch_response *response)
{
	uint64_t poll_us = poller->now_us + rng_below(&poller->rng, poller->backoff_ms * 250ull);
	bool changed =
		response->status == 410 || (response->status == 200 && response->value_count > 0);

	poller->watch_token = 0;
	poller->watch_forbidden = response->err == OK && response->status == 403;
	if (response->err == OK && changed && poll_us < poller->due_us)
		poller->due_us = poll_us;
}

static void cancel_watch(struct poller *poller)
{
	poller->watch_token = 0;
	poller->send_due_us = UINT64_MAX;
	buffer_clear(&poller->queued_request);
}

/* ---- results ---- */

bool poller_add_address(struct poller *poller, struct bytes ip, uint8_t roles)
{
	enum poller_kind kind = roles & ROLE_SCHEDULER ? POLLER_SCHEDULERS : POLLER_WORKERS;
	char text[ADDR_TEXT_LEN];
	struct addr addr;

	if (ip.len == 0 || !bytes_to_string(ip, text, sizeof(text)))
		return false;
	if (addr_parse(text, poller->config->default_port, &addr) != OK)
		return false;
	/* Skip unusable addresses. A dual-stack host is reached through this node's address
	 * family. */
	if (!candidate_is_dialable(addr) || candidate_is_self(poller->config, addr) ||
	    addr.family != poller->config->self.family)
		return true;
	if (kind == POLLER_SCHEDULERS)
		sample_drop(&poller->incoming[POLLER_WORKERS], addr);
	else if (sample_find(&poller->incoming[POLLER_SCHEDULERS], addr) <
		 poller->incoming[POLLER_SCHEDULERS].count)
		return true;
	sample_add(&poller->incoming[kind], &poller->rng, addr);
	return true;
}

/* ---- events ---- */

static void begin_step(struct poller *poller, const struct event *event, struct outbox *outbox)
{
	poller->outbox = outbox;
	poller->now_us = event->now_us;
	poller->wall_us = event->wall_us;
}

void poller_wake(struct poller *poller, const struct event *event, struct outbox *outbox)
{
	begin_step(poller, event, outbox);
	if (poller->now_us >= poller->next_emit_us)
		emit_candidates(poller);
	if (poller->now_us >= poller->send_due_us)
		send_queued(poller);
	if (poller->now_us < poller->due_us)
		return;
	if (poller->state == POLLER_POLLING) {
		buffer_clear(&poller->queued_request);
		poller_fail(poller, "the request timed out");
		return;
	}
	cancel_watch(poller);
	poller->state = POLLER_POLLING;
	poller->retries = 0;
	poller->request_count = 0;
	poller->missing[0] = '\0';
	memset(poller->incoming, 0, sizeof(poller->incoming));
	poller->provider.ops->begin_poll(poller->provider.context, poller);
}

void poller_handle_fetched(struct poller *poller, const struct event *event, struct outbox *outbox)
{
	struct fetch_response response;

	must(event->kind == EVENT_FETCHED);
	if (event->fetched.token != poller->token ||
	    (poller->state == POLLER_WAITING && poller->watch_token == 0))
		return; /* another poller's request, or an abandoned one */
	begin_step(poller, event, outbox);
	enum err err = fetch_response_decode(event->fetched.body, &response);
	if (poller->state == POLLER_WAITING)
		handle_watch_response(poller,
				      err == OK ? &response : &(struct fetch_response){.err = err});
	else if (err != OK)
		poller_fail(poller, "witan-fetch: %s", err_text(err));
	else
		poller->provider.ops->handle_response(poller->provider.context, poller, &response);
}

void poller_joined(struct poller *poller, uint64_t now_us)
{
	if (poller->joined)
		return;
	poller->joined = true;
	poller->next_emit_us = UINT64_MAX;
	if (poller->state == POLLER_WAITING)
		cancel_watch(poller);
	/* After a successful poll, switch to the slow interval. After a failed one, keep the retry
	 * time. */
	if (poller->state == POLLER_WAITING && poller->error[0] == '\0' &&
	    poller->last_response_us > 0)
		poller->due_us =
			now_us + 1000 * backoff_jitter(&poller->rng, joined_interval_ms(poller));
}

uint64_t poller_deadline_us(const struct poller *poller)
{
	uint64_t earliest_us = min_u64(poller->due_us, poller->next_emit_us);

	return min_u64(earliest_us, poller->send_due_us);
}

void poller_list_status(const struct poller *poller, uint64_t now_us,
			struct listing_builder *listing)
{
	const char *target = poller->provider.target;
	const char *state = poller->state == POLLER_POLLING ? DISCOVERY_TEXT_ASKING : "waiting";

	if (poller->state == POLLER_WAITING && poller->error[0])
		state = poller->missing[0] ? "in part" : "failed";
	else if (poller->state == POLLER_WAITING && poller->joined)
		state = "joined";
	discovery_status_add(listing,
			     (struct discovery_status){poller->provider.ops->name, target, state,
						       poller->last_response_us, poller->due_us,
						       poller->error},
			     now_us);
}
