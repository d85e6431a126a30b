/* The routes on which the director reads result archives from a worker. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdlib.h>

#include <cmocka.h>

#include "sched/files/transfer/internal.h"
#include "sched/shared/proto/messages/output_protocol.h"

enum node { NO_NODE, FIRST_STANDBY, SECOND_STANDBY, WORKER };

struct world {
	struct transfer transfer;
	struct outbox *outbox;
	struct copy_task task;
	struct kv *map;
	uint64_t now_us;
};

static bool locate(const void *context, struct id node, struct peer *out)
{
	(void)context;
	*out = (struct peer){.id = node};
	return true;
}

static enum copy_state want_copy(struct world *w)
{
	outbox_clear(w->outbox);
	return transfer_want_copy(&w->transfer, &w->task, w->now_us, w->outbox).state;
}

static void expect_read_from(struct world *w, enum node node)
{
	assert_int_equal(want_copy(w), COPY_PENDING);
	assert_in_range(outbox_count(w->outbox), 1, node == WORKER ? FETCH_WINDOW : 1);
	assert_int_equal(outbox_at(w->outbox, 0)->frame.peer.id.b[0], node);
}

static void time_out(struct world *w)
{
	w->now_us += PEER_TIMEOUT_US;
}

static void send_chunk(struct world *w, enum node node, struct bytes data)
{
	const struct output_chunk chunk = {.body[STREAM_OUT] = data};
	AUTO_BUFFER body = BUFFER_INIT(FRAME_MAX);

	assert_int_equal(output_chunk_encode(&chunk, &body), OK);
	const struct rpc_response response = {.body = buffer_bytes(&body)};
	const struct event event = {
		.kind = EVENT_FRAME,
		.frame = {.peer.id = {{(uint8_t)node}},
			  .request_id = w->transfer.last_serial,
			  .body = OUTBOX_ENCODE(w->outbox, rpc_response_encode, &response)}};

	result_pulls_step(&w->transfer, &event);
}

/* The archive's hash is known and it has no room, so one byte ends the pull. */
static void answer_from(struct world *w, enum node node)
{
	send_chunk(w, node, BYTES("x"));
	assert_int_equal(want_copy(w), COPY_NO_QUOTA);
	w->task.copy.attempt.number++;
}

static int with_one_forwarded_pull(void **state)
{
	static struct world world;
	struct world *w = &world;

	*w = (struct world){.transfer.config.locate = locate,
			    .task.copy = {.worker = {{WORKER}}, .blob.size = 100}};
	w->outbox = outbox_open();
	w->transfer.config.map = w->map = kv_open(FRAME_MAX);
	for (uint32_t node = FIRST_STANDBY; node <= SECOND_STANDBY; node++) {
		const struct node_info info = {.id = {{(uint8_t)node}}, .roles = ROLE_SCHEDULER};

		schedulers_handle_member(
			&w->transfer,
			&(struct notification){.member = {VIEW_ALL, MEMBER_ALIVE, &info}});
	}
	expect_read_from(w, WORKER);
	time_out(w);
	expect_read_from(w, FIRST_STANDBY);
	time_out(w);
	expect_read_from(w, SECOND_STANDBY);
	answer_from(w, SECOND_STANDBY);
	*state = w;
	return 0;
}

static int free_world(void **state)
{
	struct world *w = *state;

	result_pulls_fini(&w->transfer);
	free(w->transfer.schedulers);
	kv_close(w->map);
	outbox_close(w->outbox);
	return 0;
}

static void forwarder_is_reused_until_it_expires(void **state)
{
	struct world *w = *state;

	w->now_us += 29 * SECOND_US;
	expect_read_from(w, SECOND_STANDBY);
	answer_from(w, SECOND_STANDBY);
	w->now_us += SECOND_US;
	expect_read_from(w, WORKER);
}

static void every_route_is_tried_after_the_cached_one(void **state)
{
	static const enum node routes[] = {SECOND_STANDBY, WORKER, FIRST_STANDBY, SECOND_STANDBY};
	struct world *w = *state;

	for (size_t i = 0; i < sizeof(routes) / sizeof(*routes); i++) {
		expect_read_from(w, routes[i]);
		time_out(w);
	}
	assert_int_equal(want_copy(w), COPY_UNREACHABLE);
}

static void failed_forwarder_is_forgotten(void **state)
{
	struct world *w = *state;

	expect_read_from(w, SECOND_STANDBY);
	time_out(w);
	expect_read_from(w, WORKER);
	answer_from(w, WORKER);
	expect_read_from(w, WORKER);
}

static void every_route_is_tried_again_after_progress(void **state)
{
	static const enum node routes[] = {WORKER, FIRST_STANDBY, SECOND_STANDBY};
	static uint8_t block[FILE_CHUNK_MAX];
	struct world *w = *state;

	put_u64(block, 8 * sizeof(block));
	w->task.copy.blob.size = 0;
	expect_read_from(w, SECOND_STANDBY);
	for (int round = 0; round < 2; round++) {
		send_chunk(w, SECOND_STANDBY, bytes_of(block, sizeof(block)));
		expect_read_from(w, SECOND_STANDBY);
		for (size_t i = 0; i < sizeof(routes) / sizeof(*routes); i++) {
			time_out(w);
			expect_read_from(w, routes[i]);
		}
	}
}

static void other_worker_with_the_same_hash_is_read_directly(void **state)
{
	struct world *w = *state;

	w->task.copy.worker.b[1] = 1;
	expect_read_from(w, WORKER);
}

#define ROUTE_TEST(name) cmocka_unit_test_setup_teardown(name, with_one_forwarded_pull, free_world)

int main(void)
{
	const struct CMUnitTest tests[] = {
		ROUTE_TEST(forwarder_is_reused_until_it_expires),
		ROUTE_TEST(every_route_is_tried_after_the_cached_one),
		ROUTE_TEST(failed_forwarder_is_forgotten),
		ROUTE_TEST(every_route_is_tried_again_after_progress),
		ROUTE_TEST(other_worker_with_the_same_hash_is_read_directly),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
