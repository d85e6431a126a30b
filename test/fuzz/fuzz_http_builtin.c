/* Credentials, the built-in HTTP handlers, and the messages between the agent and witan-http.
 *
 * The input is lines: the path, Authorization, Cookie, the body, and then the body of every RPC
 * response. Each request must get exactly one response, and JSON must be valid. */
#include <stdlib.h>

#include "core/base/must.h"
#include "net/http/base/credentials.h"
#include "net/http/base/proxy_header.h"
#include "net/http/base/relay_header.h"
#include "net/http/builtin/builtin.h"
#include "net/http/builtin/site.h"
#include "test/fuzz/accepted.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

static struct {
	exchange_rpc_fn *rpc_done;
	exchange_fn *work_done;
	uint32_t tag, responses;
} pending;

static void rpc(struct exchange *x, const struct rpc_request *request, uint32_t tag,
		exchange_rpc_fn *done)
{
	(void)x, (void)request;
	pending.rpc_done = done;
	pending.tag = tag;
}

static void privileged_rpc(struct exchange *x, enum rpc_method method, struct bytes arguments,
			   exchange_rpc_fn *done)
{
	(void)arguments;
	/* No password is ever verified here, so no session may be created. */
	must(method == RPC_STATUS || method == RPC_LOGIN_BEGIN);
	rpc(x, NULL, 0, done);
}

static void after(struct exchange *x, uint32_t delay_ms, exchange_fn *done)
{
	(void)x, (void)delay_ms, (void)done;
}

static bool offload(struct exchange *x, void (*work)(void *state), exchange_fn *done)
{
	(void)x, (void)work;
	pending.work_done = done;
	return true;
}

static void check_one_line(const char *text)
{
	must(!strpbrk(text, "\r\n"));
}

static void add_header(struct exchange *x, const char *name, const char *value)
{
	(void)x, (void)name;
	check_one_line(value);
}

static void respond(struct exchange *x, unsigned status, const char *type, struct bytes body)
{
	(void)x;
	pending.responses++;
	if (!type || strcmp(type, "application/json") != 0)
		return;
	json_t *value = json_loadb((const char *)body.data, body.len, 0, NULL);

	must(value && (status >= 400) == (json_object_get(value, "error") != NULL));
	json_decref(value);
}

static bool stream_begin(struct exchange *x, const char *type)
{
	respond(x, 200, type, BYTES(""));
	return true;
}

static void stream_write(struct exchange *x, struct bytes data, exchange_fn *drained)
{
	(void)x, (void)data, (void)drained;
}

static void stream_end(struct exchange *x, bool complete)
{
	(void)x, (void)complete;
}

static exchange_fn *find_handler(const char *path)
{
	return strcmp(path, "/v1/login") == 0    ? builtin_login
	       : strcmp(path, "/v1/logout") == 0 ? builtin_logout
	       : strcmp(path, "/v1/rpc") == 0    ? builtin_rpc
	       : strcmp(path, "/readyz") == 0    ? builtin_readyz
						 : builtin_asset;
}

static void run(struct exchange *x, struct bytes rpc_body)
{
	memset(&pending, 0, sizeof pending);
	if (credentials_extract(x, x->site->cookie_name))
		find_handler(x->path)(x);
	for (exchange_rpc_fn *done; (done = pending.rpc_done);) {
		pending.rpc_done = NULL;
		done(x, pending.tag, &(struct rpc_response){.body = rpc_body});
	}
	if (pending.work_done)
		pending.work_done(x);
	must(pending.responses == 1);
	exchange_fini(x);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	static const struct exchange_ops ops = {
		.rpc = rpc,
		.after = after,
		.offload = offload,
		.add_header = add_header,
		.respond = respond,
		.stream_begin = stream_begin,
		.stream_write = stream_write,
		.stream_end = stream_end,
	};
	static const struct asset assets[] = {{.path = "index.html", .etag = "\"1\""}, {0}};
	static struct site site = {.assets = assets,
				   .cookie_name = "session",
				   .privileged_rpc = privileged_rpc,
				   .warn = check_one_line};
	struct bytes rest = bytes_of(data, size);
	char *lines[3];

	if (size > 0 && proxy_header_len(rest) == size)
		(void)proxy_header_client(rest, (struct addr){0});
	SOMETIMES(https_settings_decode(rest, &(struct https_settings){0}) == OK);
	SOMETIMES(https_status_decode(rest, &(struct https_status){0}) == OK);
	SOMETIMES(https_status_request_decode(rest, &(struct https_status_request){0}) == OK);
	SOMETIMES(https_schedulers_decode(rest, &(struct https_schedulers){0}) == OK);
	SOMETIMES(https_relay_record_decode(rest, &(struct https_relay_record){0}) == OK);
	if (size > 0 && relay_header_len(rest) == size)
		SOMETIMES(relay_header_decode(rest, &(struct relay_challenge){0},
					      (uint8_t[HTTPS_RELAY_KEY_SIZE]){1},
					      &(struct relay_introduction){0}) == OK);
	for (int i = 0; i < 3; i++) {
		struct bytes line = bytes_split(rest, '\n', &rest);

		lines[i] = strndup(line.len ? (const char *)line.data : "", line.len);
	}
	const struct http_field headers[] = {
		{"Authorization", lines[1]}, {"Cookie", lines[2]}, {CSRF_HEADER, "1"}};
	struct exchange x = {
		.ops = &ops,
		.site = &site,
		.method = "POST",
		.path = lines[0],
		.client = "::1",
		.headers = headers,
		.header_count = size % 2 ? 2 : 3,
		.body = bytes_split(rest, '\n', &rest),
	};

	memset(&site.limiter, 0, sizeof site.limiter);
	run(&x, rest);
	for (int i = 0; i < 3; i++)
		free(lines[i]);
	return 0;
}
