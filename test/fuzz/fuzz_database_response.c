/* Both database adapters, with any response documents. Each line of the input answers one attempt:
 * its first byte selects the HTTP status. Every request must get exactly one valid result. */
#include "core/base/must.h"
#include "net/fetch/reader.h"
#include "net/node/database_open.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

static const char *get_env(const char *name)
{
	return strstr(name, "ACCESS_KEY") || strstr(name, "REGION") ? "x-1" : NULL;
}

static void on_result(void *count, const struct database_result *result, struct outbox *outbox)
{
	(void)outbox;
	++*(uint32_t *)count;
	must((result->status == DATABASE_OK) == (result->message[0] == '\0'));
	must(!strchr(result->message, '\n') && result->record_count <= 2);
	for (uint32_t i = 0; i < result->record_count; i++)
		must(result->records[i].key.len > 0 && result->records[i].value.len > 0);
}

static void respond(struct database *database, struct bytes line, uint64_t now_us,
		    struct outbox *outbox)
{
	const struct effect *effect = outbox_at(outbox, outbox_count(outbox) - 1);
	struct event event = {.kind = EVENT_FETCHED, .now_us = now_us};
	struct fetch_request request;
	struct buffer strings, body;

	buffer_init(&strings, FETCH_MESSAGE_MAX);
	buffer_init(&body, FETCH_MESSAGE_MAX);
	must(fetch_request_decode(effect->fetch.body, &strings, &request) == OK);
	reader_build_response(&request, line.data[0] % 8u * 100, BYTES(""),
			      bytes_of(line.data + 1, line.len - 1), &body);
	event.fetched.token = effect->fetch.token;
	event.fetched.body = buffer_bytes(&body);
	database->ops->step(database, &event, outbox);
	buffer_fini(&strings);
	buffer_fini(&body);
}

static void run(const struct config *config, struct bytes input)
{
	const struct database_request request = {.operation = DATABASE_LIST,
						 .timeout_ms = 2000,
						 .key = BYTES("a"),
						 .last_key = BYTES("z"),
						 .limit = 2};
	struct database *database = database_open(config, "c", get_env, 1);
	struct outbox *outbox = outbox_open();
	uint32_t results = 0;
	uint64_t now_us = 0;

	database->on_result = on_result;
	database->context = &results;
	database->ops->submit(database, &request, now_us, 0, outbox);
	while (results == 0) {
		const struct bytes line = bytes_split(input, '\n', &input);

		if (line.len > 0) {
			respond(database, line, now_us, outbox);
			continue;
		}
		now_us = database->ops->deadline_us(database);
		must(now_us <= request.timeout_ms * 1000ull);
		database->ops->turn(database, now_us, 0, outbox);
	}
	must(results == 1);
	database->ops->close(database);
	outbox_close(outbox);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	static struct config config = {
		.etcd_hosts = "a,b", .etcd_user = "ci", .dynamodb_table = "witan"};

	for (config.store = CONFIG_STORE_ETCD; config.store <= CONFIG_STORE_DYNAMODB;
	     config.store++)
		run(&config, bytes_of(data, size));
	return 0;
}
