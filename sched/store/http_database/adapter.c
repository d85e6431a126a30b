/* Implements database.h over a protocol's requests and responses. */
#include "sched/store/http_database/adapter.h"

#include <stdio.h>

#include "core/base/bytes_ops.h"
#include "core/base/minmax.h"
#include "core/base/must.h"
#include "core/base/text.h"

/* An attempt with less time than this would only replace the real cause with a timeout. */
#define ATTEMPT_MIN_MS 100u

/* ---- results ---- */

static void deliver(struct adapter *adapter, struct adapter_call *call,
		    struct database_result result)
{
	result.message = call->message;
	call->state = ADAPTER_CALL_FREE;
	url_fini(&call->body);
	adapter->database.on_result(adapter->database.context, &result, adapter->outbox);
}

void adapter_fail(struct adapter *adapter, struct adapter_call *call, enum database_status status,
		  const char *cause)
{
	const size_t size = sizeof(call->message);

	call->state = ADAPTER_CALL_FAILED;
	call->status = status;
	if (snprintf(call->message, size, "%s: %s", adapter->subject, cause) >= (int)size)
		memcpy(call->message + size - 4, "...", 4);
	text_sanitize(call->message, false);
}

void adapter_fail_queued(struct adapter *adapter, enum database_status status, const char *cause)
{
	if (adapter->call.state == ADAPTER_CALL_QUEUED)
		adapter_fail(adapter, &adapter->call, status, cause);
}

static struct bytes find_line(const struct fetch_response *response, struct bytes start)
{
	struct fetch_response rest = *response;
	struct fetch_value line;

	while (fetch_response_next(&rest, &line))
		if (bytes_strip_prefix(&line.text, start))
			return line.text;
	return BYTES("");
}

static struct bytes find_value(const struct adapter_call *call, struct fetch_response response,
			       uint32_t index)
{
	const char *const *paths = call->command->paths;
	uint32_t first = index, earlier = 0;
	struct fetch_value value;

	for (uint32_t i = index; i-- > 0;) {
		if (strcmp(paths[i], paths[index]) == 0) {
			first = i;
			earlier++;
		}
	}
	while (fetch_response_next(&response, &value))
		if (value.path_index == call->command_path_index + first && earlier-- == 0)
			return value.text;
	return BYTES("");
}

static void read_command_values(const struct adapter_call *call,
				const struct fetch_response *response, struct page *page)
{
	for (uint32_t i = 0; call->command->paths[i]; i++) {
		struct database_record *record = &page->records[page->count++];

		record->key = bytes_str(call->command->paths[i]);
		record->value = call->command->body ? find_value(call, *response, i)
						    : find_line(response, record->key);
	}
}

void adapter_succeed(struct adapter *adapter, struct adapter_call *call,
		     const struct fetch_response *response)
{
	struct page page = {0};
	bool valid = true;

	if (call->command)
		read_command_values(call, response, &page);
	else if (call->operation == DATABASE_GET || call->operation == DATABASE_LIST)
		valid = page_decode(&page, &call->query, &adapter->format, response);
	if (valid)
		deliver(adapter, call,
			(struct database_result){.records = page.records,
						 .record_count = page.count,
						 .more = page.more});
	else
		adapter_fail(adapter, call, DATABASE_UNAVAILABLE,
			     "the response has invalid records; check that only witan writes this "
			     "cluster's keys");
	page_fini(&page);
}

bool adapter_retry(struct adapter *adapter, struct adapter_call *call, uint32_t retries_max,
		   uint32_t delay_ms)
{
	const uint64_t due_us = adapter->now_us + delay_ms * 1000ull;

	if (call->retries >= retries_max || due_us + ATTEMPT_MIN_MS * 1000ull > call->deadline_us)
		return false;
	call->retries++;
	call->state = ADAPTER_CALL_QUEUED;
	call->due_us = due_us;
	return true;
}

enum database_status adapter_transport_error(const struct fetch_response *response,
					     char cause[FETCH_ERROR_MAX])
{
	/* Our timer races with the helper's. One text for both keeps the reported cause stable. */
	if (response->err == ERR_TIMEOUT) {
		snprintf(cause, FETCH_ERROR_MAX, "the request timed out");
		return DATABASE_TIMEOUT;
	}
	snprintf(cause, FETCH_ERROR_MAX, "%.*s", BYTES_ARG(response->error));
	if (response->tls_failed)
		return DATABASE_TLS;
	return response->status == 0 ? DATABASE_NETWORK : DATABASE_UNAVAILABLE;
}

/* ---- sending ---- */

/* Returns the fetch token, or 0 if the request is too large. */
static uint64_t emit_fetch(struct adapter *adapter, const struct fetch_request *request)
{
	struct fetch_request marked = *request;
	AUTO_BUFFER encoded = BUFFER_INIT(FETCH_MESSAGE_MAX);
	uint64_t token = 0;

	marked.database = true;
	if (fetch_request_encode(&marked, &encoded) == OK) {
		token = ++adapter->last_fetch_token;
		outbox_fetch(adapter->outbox, token, buffer_bytes(&encoded));
	}
	return token;
}

void adapter_send(struct adapter *adapter, struct adapter_call *call, struct fetch_request *request)
{
	call->command_path_index = request->path_count;
	for (uint32_t i = 0; call->command && call->command->paths[i]; i++)
		fetch_request_add_path(request, call->command->paths[i]);
	call->state = ADAPTER_CALL_SENT;
	call->due_us = adapter->now_us + request->timeout_ms * 1000ull;
	call->fetch_token = call->body.overflowed ? 0 : emit_fetch(adapter, request);
	if (call->fetch_token == 0)
		adapter_fail(adapter, call, DATABASE_TOO_BIG, "the request is too large");
}

void adapter_send_login(struct adapter *adapter, const struct fetch_request *request)
{
	must(adapter->login_token == 0);
	adapter->login_deadline_us = adapter->now_us + request->timeout_ms * 1000ull;
	adapter->login_token = emit_fetch(adapter, request);
	if (adapter->login_token == 0)
		adapter_fail_queued(adapter, DATABASE_CREDENTIALS,
				    "the login request is too large");
}

static void send_if_due(struct adapter *adapter, struct adapter_call *call)
{
	if (call->state != ADAPTER_CALL_QUEUED || call->due_us > adapter->now_us)
		return;
	if (adapter->now_us + 1000 > call->deadline_us) {
		adapter_fail(adapter, call, DATABASE_TIMEOUT,
			     adapter->login_token ? "authentication timed out"
						  : "the request timed out");
		return;
	}
	call->due_us = 0;
	if (!adapter->protocol->authenticate(adapter))
		return;
	const bool is_text = call->command && !call->command->body;
	struct fetch_request request =
		fetch_request_make(is_text ? "GET" : "POST", "",
				   (uint32_t)((call->deadline_us - adapter->now_us) / 1000));

	request.format = is_text ? FETCH_TEXT : FETCH_JSON;
	request.body = buffer_bytes(&call->body.text);
	adapter->protocol->send(adapter, call, &request);
}

/* ---- events ---- */

static struct adapter *begin_step(struct database *database, uint64_t now_us, uint64_t wall_us,
				  struct outbox *outbox)
{
	struct adapter *adapter = (struct adapter *)database;

	adapter->now_us = now_us;
	adapter->wall_us = wall_us;
	adapter->outbox = outbox;
	return adapter;
}

static void end_step(struct adapter *adapter)
{
	struct adapter_call *call = &adapter->call;

	send_if_due(adapter, call);
	if (call->state == ADAPTER_CALL_FAILED)
		deliver(adapter, call, (struct database_result){.status = call->status});
}

static struct adapter_call *begin_call(struct adapter *adapter, uint32_t timeout_ms)
{
	must(adapter->call.state == ADAPTER_CALL_FREE);
	adapter->call =
		(struct adapter_call){.state = ADAPTER_CALL_QUEUED,
				      .deadline_us = adapter->now_us + timeout_ms * 1000ull};
	buffer_init(&adapter->call.body.text, FETCH_MESSAGE_MAX);
	return &adapter->call;
}

static void submit(struct database *database, const struct database_request *request,
		   uint64_t now_us, uint64_t wall_us, struct outbox *outbox)
{
	struct adapter *adapter = begin_step(database, now_us, wall_us, outbox);
	struct adapter_call *call = begin_call(adapter, request->timeout_ms);

	must(request->change_count <= DATABASE_CHANGES_MAX);
	call->operation = request->operation;
	call->query = page_query_make(request);
	adapter->protocol->encode(adapter, request, call);
	send_if_due(adapter, call);
}

void adapter_submit_command(struct database *database, const struct adapter_command *command,
			    uint32_t timeout_ms, uint64_t now_us, uint64_t wall_us,
			    struct outbox *outbox)
{
	struct adapter *adapter = begin_step(database, now_us, wall_us, outbox);
	struct adapter_call *call = begin_call(adapter, timeout_ms);

	call->command = command;
	call->action = command->action;
	url_add(&call->body, command->body ? command->body : "");
	send_if_due(adapter, call);
}

static void end_login(struct adapter *adapter, struct fetch_response *response)
{
	adapter->login_token = 0;
	adapter->protocol->handle_login(adapter, response);
}

static void step(struct database *database, const struct event *event, struct outbox *outbox)
{
	struct adapter *adapter = begin_step(database, event->now_us, event->wall_us, outbox);
	struct fetch_response response;

	must(event->kind == EVENT_FETCHED);
	if (fetch_response_decode(event->fetched.body, &response) != OK)
		response = (struct fetch_response){
			.err = ERR_MALFORMED,
			.error = BYTES("cannot decode the response of witan-fetch")};
	if (adapter->login_token != 0 && adapter->login_token == event->fetched.token)
		end_login(adapter, &response);
	if (adapter->call.state == ADAPTER_CALL_SENT &&
	    adapter->call.fetch_token == event->fetched.token)
		adapter->protocol->handle_response(adapter, &adapter->call, &response);
	end_step(adapter);
}

static void turn(struct database *database, uint64_t now_us, uint64_t wall_us,
		 struct outbox *outbox)
{
	struct adapter *adapter = begin_step(database, now_us, wall_us, outbox);
	struct fetch_response timeout = {.err = ERR_TIMEOUT, .error = BYTES("timed out")};

	if (adapter->login_token != 0 && now_us >= adapter->login_deadline_us)
		end_login(adapter, &timeout);
	if (adapter->call.state == ADAPTER_CALL_SENT && now_us >= adapter->call.due_us)
		adapter->protocol->handle_response(adapter, &adapter->call, &timeout);
	end_step(adapter);
}

static uint64_t deadline_us(const struct database *database)
{
	const struct adapter *adapter = (const struct adapter *)database;
	const struct adapter_call *call = &adapter->call;
	const uint64_t login_us = adapter->login_token ? adapter->login_deadline_us : UINT64_MAX;

	if (call->state == ADAPTER_CALL_FREE)
		return login_us;
	if (call->state == ADAPTER_CALL_FAILED)
		return min_u64(login_us, adapter->now_us);
	/* `due_us` is 0 while the call waits for a login. */
	return min_u64(login_us, call->due_us != 0 ? call->due_us : call->deadline_us);
}

static void close_adapter(struct database *database)
{
	struct adapter *adapter = (struct adapter *)database;

	url_fini(&adapter->call.body);
	adapter->protocol->close(adapter);
}

void adapter_init(struct adapter *adapter, const struct adapter_protocol *protocol,
		  const char *name, uint64_t seed)
{
	static const struct database_ops ops = {close_adapter, submit, step, turn, deadline_us};

	adapter->database.ops = &ops;
	adapter->database.name = name;
	adapter->protocol = protocol;
	rng_init(&adapter->rng, seed);
	/* A late response to an earlier adapter of this node must not match our tokens. */
	adapter->last_fetch_token = rng_below(&adapter->rng, 1ull << 47);
}
