/* Queue and runner for the `event_handler` program. */
#include "net/node/event_handler.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "core/base/bytes_ops.h"
#include "core/base/grow.h"
#include "core/base/must.h"
#include "core/proto/fetch.h"
#include "core/proto/rpc.h"

/* A tenth of a query's timeout is reserved for delivering the response. */
#define RESPONSE_MARGIN_DIVISOR 10u

void event_handlers_drop(struct event_handlers *h, uint32_t index)
{
	must(index < h->count);
	h->running -= h->runs[index].token != 0;
	REMOVE_AT(h->runs, h->count, index);
}

void event_handlers_fini(struct event_handlers *h)
{
	free(h->runs);
	*h = (struct event_handlers){0};
}

/* The times of different senders say little: the clock of a new node starts at zero. */
static bool goes_before(const struct user_event *event, const struct event_handler_run *run)
{
	return run->token == 0 && id_equal(event->origin, run->user_event.origin) &&
	       event->boot == run->user_event.boot &&
	       event->lamport_time < run->user_event.lamport_time;
}

struct event_handler_run event_handler_run_make(const struct user_event *user_event,
						const char *origin_name, uint64_t now_us)
{
	uint64_t timeout_ms =
		user_event_is_query(user_event)
			? user_event->wait_ms - user_event->wait_ms / RESPONSE_MARGIN_DIVISOR
			: UINT32_MAX;
	struct event_handler_run run = {.user_event = *user_event,
					.deadline_us = now_us + timeout_ms * 1000};

	bytes_to_string(user_event->name, run.name, sizeof(run.name));
	bytes_to_string(user_event->payload, run.payload, sizeof(run.payload));
	snprintf(run.origin_name, sizeof(run.origin_name), "%s", origin_name);
	return run;
}

bool event_handlers_enqueue(struct event_handlers *h, const struct event_handler_run *run)
{
	uint32_t index = 0;

	if (h->count == EVENT_HANDLERS_QUEUE_MAX)
		return false;
	while (index < h->count && !goes_before(&run->user_event, &h->runs[index]))
		index++;
	h->runs = grow_resize(h->runs, h->count + 1, sizeof(*h->runs));
	INSERT_AT(h->runs, h->count, index, *run);
	return true;
}

/* --- starting runs --- */

static void start_run(struct event_handler_run *run, const char *program, const char *node_name,
		      uint64_t now_us, struct outbox *outbox)
{
	const struct user_event *user_event = &run->user_event;
	uint64_t timeout_ms = (run->deadline_us - now_us) / 1000 + 1;
	char env[1024];
	AUTO_BUFFER encoded = BUFFER_INIT(FETCH_REQUEST_MAX);

	if (timeout_ms > EVENT_HANDLER_TIMEOUT_MS && !user_event_is_query(user_event))
		timeout_ms = EVENT_HANDLER_TIMEOUT_MS;
	int len =
		snprintf(env, sizeof(env),
			 "%s=%s\nWITAN_FROM=%s\nWITAN_FROM_ID=%s\nWITAN_FROM_UID=%u\n"
			 "WITAN_TIME=%llu\nWITAN_NODE_NAME=%s\n",
			 user_event_is_query(user_event) ? "WITAN_QUERY" : "WITAN_EVENT", run->name,
			 run->origin_name, id_text(user_event->origin).s, user_event->uid,
			 (unsigned long long)user_event->lamport_time, node_name);
	must(len > 0 && (size_t)len < sizeof(env));
	struct fetch_request request = fetch_request_make("HANDLE", program, (uint32_t)timeout_ms);
	request.headers = env;
	request.body = bytes_str(run->payload);
	fetch_request_add_path(&request, "line");
	must_ok(fetch_request_encode(&request, &encoded));
	outbox_fetch(outbox, run->token, buffer_bytes(&encoded));
}

static bool must_wait(const struct event_handlers *h, const struct event_handler_run *run)
{
	for (uint32_t i = 0; i < h->count; i++)
		if (h->runs[i].token != 0 && !user_event_is_query(&h->runs[i].user_event) &&
		    strcmp(h->runs[i].name, run->name) == 0)
			return !user_event_is_query(&run->user_event);
	return false;
}

void event_handlers_turn(struct event_handlers *h, const char *program, const char *node_name,
			 uint64_t now_us, struct outbox *outbox)
{
	for (uint32_t i = 0; i < h->count && h->running < EVENT_HANDLERS_RUNNING_MAX;) {
		struct event_handler_run *run = &h->runs[i];

		if (run->token == 0 && (now_us >= run->deadline_us || program[0] == '\0')) {
			event_handlers_drop(h, i);
			continue;
		}
		if (run->token == 0 && !must_wait(h, run)) {
			run->token = ++h->last_token;
			h->running++;
			start_run(run, program, node_name, now_us, outbox);
		}
		i++;
	}
}

/* --- results --- */

static void append_line(struct event_handler_result *out, struct bytes line)
{
	const size_t len = strlen(out->text), space = sizeof(out->text) - len;
	const int needed =
		snprintf(out->text + len, space, "%s%.*s", len > 0 ? "\n" : "", BYTES_ARG(line));

	if (line.len > 0 && (size_t)needed >= space)
		out->truncated = true;
}

static void decode_result(struct bytes body, struct event_handler_result *out)
{
	struct fetch_value line;
	struct fetch_response response;

	if (fetch_response_decode(body, &response) != OK)
		response = (struct fetch_response){
			.err = ERR_MALFORMED,
			.error = BYTES("cannot decode the response of witan-fetch; check that its "
				       "version matches witan")};
	if (response.err != OK) {
		out->code = response.err == ERR_TIMEOUT ? EXIT_TIMEOUT : EXIT_RUN_FAILED;
		snprintf(out->text, sizeof(out->text), "event_handler: %.*s",
			 BYTES_ARG(response.error));
		return;
	}
	out->code = (uint8_t)(response.status > UINT8_MAX ? UINT8_MAX : response.status);
	while (fetch_response_next(&response, &line))
		append_line(out, line.text);
}

bool event_handlers_take_result(struct event_handlers *h, const struct event *event,
				struct event_handler_result *out)
{
	uint32_t i = 0;

	must(event->kind == EVENT_FETCHED);
	while (i < h->count && (h->runs[i].token == 0 || h->runs[i].token != event->fetched.token))
		i++;
	if (i == h->count)
		return false;
	*out = (struct event_handler_result){.run = h->runs[i]};
	event_handlers_drop(h, i);
	decode_result(event->fetched.body, out);
	return true;
}
