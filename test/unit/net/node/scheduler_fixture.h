/* A whole scheduler node that directs a cluster of one, with a client on its local socket. Disk
 * writes succeed at once, and no other effect is executed. */
#pragma once

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>
#include <sodium.h>
#include <stdio.h>

#include "core/proto/listing.h"
#include "core/proto/rpc.h"
#include "net/node/node.h"
#include "net/transport/frame.h"
#include "sched/shared/api/access.h"

#define SECOND_US     UINT64_C(1000000)
#define EPOCH_US      (1800000000 * SECOND_US)
#define RESPONSES_MAX 64u /* pipelined */

enum { ROOT_UID = 0, NODE_UID = 900, USER_UID = 1000 };

/* A local user, or a token that arrives through witan-http's connection. */
struct caller {
	uint32_t uid;
	bool has_token;
	char token[TOKEN_TEXT_LEN + 1];
};

static const struct caller root = {.uid = ROOT_UID}, helper = {.uid = NODE_UID},
			   local_user = {.uid = USER_UID};

static struct {
	struct config config;
	struct identity identity;
	struct keyring keyring;
	struct outbox *outbox;
	struct node *node;
	uint64_t now_us, wall_offset_us, request_id;
	struct buffer arguments; /* of the next request, which clears them */
	struct buffer responses[RESPONSES_MAX];
	struct frame_reader reader;
} f;

static inline enum err read_founder(void *self, const char *file, struct buffer *out)
{
	(void)self;
	(void)out;
	return strcmp(file, "founder") == 0 ? OK : ERR_NOT_FOUND;
}

static inline enum err list_nothing(void *self, const char *directory,
				    void (*visit)(void *context, const char *name), void *context)
{
	(void)self;
	(void)directory;
	(void)visit;
	(void)context;
	return OK;
}

static inline void step(struct event event)
{
	event.now_us = f.now_us;
	event.wall_us = f.now_us + f.wall_offset_us;
	node_step(f.node, &event, f.outbox);
}

static inline void execute(struct effect effect)
{
	struct frame frame;

	assert_int_not_equal(effect.kind, EFFECT_EXIT);
	if ((effect.kind == EFFECT_PUT || effect.kind == EFFECT_SYNC) && effect.disk.token)
		step((struct event){.kind = EVENT_DISK, .disk.token = effect.disk.token});
	if (effect.kind == EFFECT_READ)
		step((struct event){.kind = EVENT_READ,
				    .read = {.token = effect.disk.token, .err = ERR_NOT_FOUND}});
	while (effect.kind == EFFECT_OUTPUT &&
	       frame_reader_next(&f.reader, &effect.stream.body, &frame) == OK)
		assert_int_equal(
			buffer_append(&f.responses[frame.request_id % RESPONSES_MAX], frame.body),
			OK);
}

static inline void run_for(uint64_t duration_us)
{
	for (const uint64_t end_us = f.now_us + duration_us; f.now_us < end_us; f.now_us += 10000) {
		step((struct event){.kind = EVENT_WAKE});
		node_turn(f.node, f.now_us, f.now_us + f.wall_offset_us, f.outbox);
		for (size_t i = 0; i < outbox_count(f.outbox); i++)
			execute(*outbox_at(f.outbox, i));
		outbox_clear(f.outbox);
	}
}

static inline int start_scheduler(void **state)
{
	(void)state;
	const uint8_t seed[32] = {1};
	const uint32_t uids[] = {root.uid, helper.uid, local_user.uid};
	const struct disk_reader disk = {.read = read_founder, .list = list_nothing};
	const struct node_options options = {
		.config = &f.config,
		.identity = &f.identity,
		.keyring = &f.keyring,
		.disk = &disk,
		.uid = NODE_UID,
		.now_us = SECOND_US,
		.root = "/data",
		.addr = addr_v4(127, 0, 0, 1, 8081),
	};
	char error[200];

	assert_true(sodium_init() >= 0);
	config_init(&f.config);
	f.config.role = ROLE_SCHEDULER;
	f.config.discovery = DISCOVER_NONE;
	f.config.in_process_worker = IN_PROCESS_NO;
	strcpy(f.config.name, "s1");
	identity_from_seed(&f.identity, seed);
	assert_int_equal(keyring_init(&f.keyring, "test", seed), OK);
	assert_int_equal(node_open(&options, &f.node, error), OK);
	f.outbox = outbox_open();
	f.now_us = SECOND_US;
	f.wall_offset_us = EPOCH_US;
	frame_reader_init(&f.reader);
	buffer_init(&f.arguments, FRAME_MAX);
	for (size_t i = 0; i < RESPONSES_MAX; i++)
		buffer_init(&f.responses[i], FRAME_MAX);
	run_for(10 * SECOND_US);
	for (size_t i = 0; i < 3; i++)
		step((struct event){.kind = EVENT_ACCEPTED,
				    .stream = {.conn = uids[i] + 1,
					       .listener = LISTENER_LOCAL,
					       .uid = uids[i]}});
	return 0;
}

static inline int stop_scheduler(void **state)
{
	(void)state;
	node_close(f.node);
	outbox_close(f.outbox);
	frame_reader_fini(&f.reader);
	buffer_fini(&f.arguments);
	for (size_t i = 0; i < RESPONSES_MAX; i++)
		buffer_fini(&f.responses[i]);
	return 0;
}

#define SCHEDULER_TEST(name) cmocka_unit_test_setup_teardown(name, start_scheduler, stop_scheduler)

/* Every request claims to be root's, which the node must ignore. */
static inline uint64_t send_request(const struct caller *caller, uint8_t method)
{
	const struct rpc_request request = {.method = method,
					    .node = f.identity.id,
					    .uid = ROOT_UID,
					    .arguments = buffer_bytes(&f.arguments),
					    .has_token = caller->has_token,
					    .token = bytes_str(caller->token)};
	struct frame frame = {.type = FRAME_REQUEST, .request_id = ++f.request_id};
	struct buffer body, wire;

	buffer_init(&body, FRAME_MAX);
	buffer_init(&wire, FRAME_MAX);
	assert_int_equal(rpc_request_encode(&request, &body), OK);
	frame.body = buffer_bytes(&body);
	assert_int_equal(frame_encode(&frame, &wire), OK);
	buffer_clear(&f.responses[f.request_id % RESPONSES_MAX]);
	step((struct event){.kind = EVENT_INPUT,
			    .stream = {.conn = caller->uid + 1, .body = buffer_bytes(&wire)}});
	buffer_clear(&f.arguments);
	buffer_fini(&body);
	buffer_fini(&wire);
	return f.request_id;
}

static inline struct rpc_response await(uint64_t request_id)
{
	const struct buffer *encoded = &f.responses[request_id % RESPONSES_MAX];
	struct rpc_response response;

	for (int i = 0; i < 1000 && encoded->len == 0; i++)
		run_for(1);
	assert_int_equal(rpc_response_decode(buffer_bytes(encoded), &response), OK);
	return response;
}

static inline struct rpc_response call(const struct caller *caller, uint8_t method)
{
	return await(send_request(caller, method));
}

#define assert_ok(response)           assert_int_equal((response).code, EXIT_OK)
#define assert_refused(response, why) assert_int_equal((response).kind, RPC_ERROR_##why)

static inline uint64_t send_access(const struct caller *caller, uint8_t method,
				   struct access_request request)
{
	assert_int_equal(access_request_encode(&request, &f.arguments), OK);
	return send_request(caller, method);
}

/* Generate a token, and put its hash in `request`. */
static inline struct caller new_caller(struct access_request *request)
{
	struct caller caller = {.uid = NODE_UID, .has_token = true};
	uint8_t random[TOKEN_RANDOM_SIZE];

	randombytes_buf(random, sizeof(random));
	request->token = token_generate(random, caller.token);
	return caller;
}

static inline struct caller create_token(const char *name, enum access_role role)
{
	struct access_request request = {.role = role};
	const struct caller caller = new_caller(&request);

	snprintf(request.name, sizeof(request.name), "%s", name);
	assert_ok(await(send_access(&root, RPC_TOKEN_CREATE, request)));
	return caller;
}

/* How often `text` occurs in a successful response. */
static inline uint32_t occurrences(struct rpc_response response, const char *text)
{
	uint32_t count = 0;

	assert_ok(response);
	for (size_t i = 0; i + strlen(text) <= response.body.len; i++)
		count += memcmp(response.body.data + i, text, strlen(text)) == 0;
	return count;
}
