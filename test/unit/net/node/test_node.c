/* Drives a whole worker node through its raw events. No effect is executed. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>
#include <sodium.h>
#include <string.h>

#include "core/base/pack.h"
#include "core/proto/rpc.h"
#include "net/node/node.h"
#include "net/transport/frame.h"

#define CLIENT_CONN 1u
#define CLIENT_UID  1000u /* encodes two bytes longer than uid 0 */
#define NOW_US      1000000u

struct fixture {
	struct config config;
	struct identity identity;
	struct keyring keyring;
	struct outbox *outbox;
	struct node *node;
};

static enum err read_nothing(void *self, const char *file, struct buffer *out)
{
	(void)self;
	(void)file;
	(void)out;
	return ERR_NOT_FOUND;
}

static enum err list_nothing(void *self, const char *directory,
			     void (*visit)(void *context, const char *name), void *context)
{
	(void)self;
	(void)directory;
	(void)visit;
	(void)context;
	return OK;
}

static void step(struct fixture *f, struct event event)
{
	event.now_us = NOW_US;
	outbox_clear(f->outbox);
	node_step(f->node, &event, f->outbox);
}

static const struct effect *find_effect(const struct fixture *f, enum effect_kind kind)
{
	size_t i = 0;

	while (i < outbox_count(f->outbox) && outbox_at(f->outbox, i)->kind != kind)
		i++;
	assert_true(i < outbox_count(f->outbox));
	return outbox_at(f->outbox, i);
}

/* Boot a worker and connect a local client. */
static int setup(void **state)
{
	static struct fixture f;
	const uint8_t seed[32] = {1};
	const struct disk_reader disk = {.read = read_nothing, .list = list_nothing};
	const struct node_options options = {
		.config = &f.config,
		.identity = &f.identity,
		.keyring = &f.keyring,
		.disk = &disk,
		.now_us = NOW_US,
		.root = "/data",
		.addr = addr_v4(127, 0, 0, 1, 8081),
	};
	char error[200];

	config_init(&f.config);
	f.config.role = ROLE_WORKER;
	f.config.discovery = DISCOVER_NONE;
	strcpy(f.config.name, "worker");
	identity_from_seed(&f.identity, seed);
	assert_int_equal(keyring_init(&f.keyring, "test", seed), OK);
	assert_int_equal(node_open(&options, &f.node, error), OK);
	f.outbox = outbox_open();

	step(&f, (struct event){.kind = EVENT_WAKE});
	uint64_t boot_token = find_effect(&f, EFFECT_PUT)->disk.token;
	step(&f, (struct event){.kind = EVENT_DISK, .disk.token = boot_token});
	step(&f, (struct event){.kind = EVENT_ACCEPTED,
				.stream = {.conn = CLIENT_CONN,
					   .listener = LISTENER_LOCAL,
					   .uid = CLIENT_UID}});
	*state = &f;
	return 0;
}

static int teardown(void **state)
{
	struct fixture *f = *state;

	node_close(f->node);
	outbox_close(f->outbox);
	return 0;
}

/* Send the encoded request `body`. The response is valid until the next step. */
static struct rpc_response call(struct fixture *f, struct bytes body)
{
	const struct frame frame = {.type = FRAME_REQUEST, .body = body};
	struct rpc_response response;
	struct buffer wire;

	buffer_init(&wire, FRAME_HEADER_LEN + FRAME_MAX);
	assert_int_equal(frame_encode(&frame, &wire), OK);
	step(f, (struct event){.kind = EVENT_INPUT,
			       .stream = {.conn = CLIENT_CONN, .body = buffer_bytes(&wire)}});
	buffer_fini(&wire);

	struct bytes output = find_effect(f, EFFECT_OUTPUT)->stream.body;
	output = bytes_of(output.data + FRAME_HEADER_LEN, output.len - FRAME_HEADER_LEN);
	assert_int_equal(rpc_response_decode(output, &response), OK);
	return response;
}

/* Replace `out` with a request for this node that claims uid 0 and has `padding` argument bytes. */
static void encode_request(const struct fixture *f, uint8_t method, struct buffer *out,
			   size_t padding)
{
	static uint8_t zeros[FRAME_MAX];
	struct rpc_request request = {.method = method, .node = f->identity.id};
	struct buffer arguments;
	struct pack p;

	buffer_init(&arguments, FRAME_MAX);
	pack_init(&p, &arguments);
	pack_array(&p, 1);
	pack_bin(&p, bytes_of(zeros, padding));
	assert_int_equal(pack_end(&p), OK);
	request.arguments = buffer_bytes(&arguments);
	buffer_clear(out);
	assert_int_equal(rpc_request_encode(&request, out), OK);
	buffer_fini(&arguments);
}

static void request_too_large_with_real_uid_is_refused(void **state)
{
	struct fixture *f = *state;
	struct buffer body;

	buffer_init(&body, FRAME_MAX);
	encode_request(f, RPC_OUTPUT, &body, FRAME_MAX / 2);
	size_t overhead = body.len - FRAME_MAX / 2;
	encode_request(f, RPC_OUTPUT, &body, FRAME_MAX - overhead);
	assert_int_equal(body.len, FRAME_MAX);

	struct rpc_response response = call(f, buffer_bytes(&body));
	assert_int_equal(response.code, EXIT_USAGE);
	assert_true(bytes_equal(response.error, BYTES("the request is too large")));

	encode_request(f, RPC_STATUS, &body, 0);
	assert_int_equal(call(f, buffer_bytes(&body)).code, EXIT_OK);
	buffer_fini(&body);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test_setup_teardown(request_too_large_with_real_uid_is_refused, setup,
						teardown),
	};

	if (sodium_init() < 0)
		return 1;
	return cmocka_run_group_tests(tests, NULL, NULL);
}
