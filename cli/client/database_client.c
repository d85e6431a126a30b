/* Drives a database adapter and witan-fetch on a private event loop. */
#include "cli/client/database_client.h"

#include <signal.h>
#include <sodium.h>
#include <stdio.h>
#include <stdlib.h>

#include "cli/base/fail.h"
#include "core/base/must.h"
#include "core/os/clock.h"
#include "core/os/process.h"
#include "net/node/database_open.h"
#include "net/uv/fetch.h"

#define DEFAULT_TIMEOUT_MS 10000u

struct database_client {
	uv_loop_t loop;
	uv_timer_t timer;
	struct fetcher *fetcher;
	struct outbox *outbox;
	struct database *database;
	struct metrics metrics;
	bool done;
	/* The latest result, and the copies that it points to. */
	struct database_result result;
	struct database_record records[DATABASE_PAGE_MAX];
	char message[DATABASE_MESSAGE_MAX];
	uint8_t data[FETCH_MESSAGE_MAX];
	size_t data_len;
};

static struct bytes keep(struct database_client *client, struct bytes from)
{
	uint8_t *to = client->data + client->data_len;

	must(from.len <= sizeof(client->data) - client->data_len);
	memcpy(to, from.data, from.len);
	client->data_len += from.len;
	return bytes_of(to, from.len);
}

static void on_result(void *context, const struct database_result *result, struct outbox *outbox)
{
	struct database_client *client = context;

	(void)outbox;
	client->data_len = 0;
	for (uint32_t i = 0; i < result->record_count; i++) {
		client->records[i].key = keep(client, result->records[i].key);
		client->records[i].value = keep(client, result->records[i].value);
	}
	snprintf(client->message, sizeof(client->message), "%s", result->message);
	client->result = *result;
	client->result.records = client->records;
	client->result.message = client->message;
	client->done = true;
}

static void on_event(void *context, const struct event *event)
{
	struct database_client *client = context;
	struct event stamped = *event;

	stamped.now_us = clock_now_us();
	stamped.wall_us = clock_wall_us();
	client->database->ops->step(client->database, &stamped, client->outbox);
	uv_stop(&client->loop);
}

static void on_timer(uv_timer_t *timer)
{
	struct database_client *client = timer->data;

	client->database->ops->turn(client->database, clock_now_us(), clock_wall_us(),
				    client->outbox);
	uv_stop(&client->loop);
}

static struct database_result wait_for_result(struct database_client *client)
{
	/* A helper that has died must fail the request, not end the command. */
	void (*const previous)(int) = signal(SIGPIPE, SIG_IGN);

	for (client->done = false; !client->done;) {
		for (size_t i = 0; i < outbox_count(client->outbox); i++)
			fetcher_submit(client->fetcher, outbox_at(client->outbox, i));
		outbox_clear(client->outbox);

		const uint64_t due_us = client->database->ops->deadline_us(client->database);
		const uint64_t now_us = clock_now_us();

		uv_update_time(&client->loop);
		uv_timer_start(&client->timer, on_timer,
			       due_us > now_us ? (due_us - now_us) / 1000 + 1 : 0, 0);
		uv_run(&client->loop, UV_RUN_DEFAULT);
	}
	signal(SIGPIPE, previous);
	return client->result;
}

struct database_result database_client_call(struct database_client *client,
					    const struct database_request *request)
{
	struct database_request timed = *request;

	if (timed.timeout_ms == 0)
		timed.timeout_ms = DEFAULT_TIMEOUT_MS;
	client->database->ops->submit(client->database, &timed, clock_now_us(), clock_wall_us(),
				      client->outbox);
	return wait_for_result(client);
}

struct database_result database_client_command(struct database_client *client,
					       const struct adapter_command *command)
{
	adapter_submit_command(client->database, command, DEFAULT_TIMEOUT_MS, clock_now_us(),
			       clock_wall_us(), client->outbox);
	return wait_for_result(client);
}

int database_client_report(const struct database_result *result)
{
	const enum database_status status = result->status;

	if (status == DATABASE_OK)
		return EXIT_OK;
	if (status == DATABASE_CREDENTIALS || status == DATABASE_PERMISSION)
		return fail(EXIT_DENIED, "%s", result->message);
	if (status == DATABASE_TLS || status == DATABASE_NO_TABLE || status == DATABASE_TOO_BIG)
		return fail(EXIT_CONFIG, "%s", result->message);
	return fail(EXIT_UNAVAILABLE, "%s", result->message);
}

struct database_client *database_client_open(const struct config *config, const char *cluster_id)
{
	struct database_client *client = must_calloc(1, sizeof(*client));

	const int rc = uv_loop_init(&client->loop);
	must(rc == 0);
	uv_timer_init(&client->loop, &client->timer);
	client->timer.data = client;
	client->outbox = outbox_open();
	client->fetcher =
		fetcher_open(&client->loop, NULL, FETCHER_IDLE_MS,
			     (struct event_sink){client, on_event, on_event, &client->metrics});
	client->database = database_open(config, cluster_id, process_getenv, randombytes_random());
	client->database->on_result = on_result;
	client->database->context = client;
	return client;
}

void database_client_close(struct database_client *client)
{
	fetcher_close(client->fetcher);
	uv_close((uv_handle_t *)&client->timer, NULL);
	uv_run(&client->loop, UV_RUN_DEFAULT);
	uv_loop_close(&client->loop);
	client->database->ops->close(client->database);
	outbox_close(client->outbox);
	free(client);
}

const struct database *database_client_database(const struct database_client *client)
{
	return client->database;
}
