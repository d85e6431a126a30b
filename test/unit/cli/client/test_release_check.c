/* What a client sends to a local node of each release, and what its callers see. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

#include "cli/client/local.h"
#include "cli/job/follow/output_prefetch.h"
#include "core/os/fd.h"
#include "core/proto/frame_types.h"
#include "core/proto/listing.h"
#include "core/proto/release.h"

#define TIMEOUT_MS 1000
#define HANG_S     20

/* The test plays the node. It writes its responses in advance, because the client blocks. */
struct world {
	struct client client;
	int node_fd;
	uint64_t answered;
};

static int connect_world(void **state)
{
	static struct world w;
	int fds[2];

	assert_int_equal(socketpair(AF_UNIX, SOCK_STREAM, 0, fds), 0);
	w = (struct world){.client = {.fd = fds[0], .next_request_id = 1}, .node_fd = fds[1]};
	buffer_init(&w.client.in, FRAME_MAX);
	buffer_init(&w.client.out, FRAME_MAX);
	frame_reader_init(&w.client.frames);
	w.client.release.is_required = true;
	*state = &w;
	return 0;
}

static int close_world(void **state)
{
	struct world *w = *state;

	client_close(&w->client);
	close(w->node_fd);
	return 0;
}

/* Every response is a status with this version. */
static void answer(struct world *w, const char *version, uint32_t count)
{
	AUTO_BUFFER status = BUFFER_INIT(256), body = BUFFER_INIT(512), out = BUFFER_INIT(4096);
	struct listing_builder listing;

	listing_init(&listing, NULL, 256);
	listing_add_column(&listing, "version", false);
	listing_copy(&listing,
		     (struct listing_cell){.kind = CELL_TEXT, .text = bytes_str(version)});
	assert_int_equal(listing_encode(&listing, &status), OK);
	listing_fini(&listing);
	const struct rpc_response response = {.body = buffer_bytes(&status)};

	assert_int_equal(rpc_response_encode(&response, &body), OK);
	for (uint32_t i = 0; i < count; i++) {
		const struct frame frame = {FRAME_RESPONSE, ++w->answered, buffer_bytes(&body)};

		assert_int_equal(frame_encode(&frame, &out), OK);
	}
	assert_true(fd_write_all(w->node_fd, buffer_bytes(&out)));
}

static bool node_has_received(const struct world *w, enum rpc_method method)
{
	uint8_t data[4096];
	const ssize_t len = recv(w->node_fd, data, sizeof(data), MSG_DONTWAIT | MSG_PEEK);
	struct bytes unread = bytes_of(data, len > 0 ? (size_t)len : 0);
	struct frame_reader frames;
	struct rpc_request request;
	struct frame frame;
	bool found = false;

	frame_reader_init(&frames);
	while (frame_reader_next(&frames, &unread, &frame) == OK) {
		assert_int_equal(rpc_request_decode(frame.body, &request), OK);
		found = found || request.method == method;
	}
	frame_reader_fini(&frames);
	return found;
}

static int call(struct world *w, enum rpc_method method)
{
	return client_try(&w->client, method, id_none, RPC_NO_ARGUMENTS, TIMEOUT_MS, NULL);
}

static void read_is_sent_without_waiting_for_the_version(void **state)
{
	struct world *w = *state;

	assert_true(client_send(&w->client, RPC_JOBS, id_none, RPC_NO_ARGUMENTS) != 0);
	assert_true(client_flush(&w->client));
	assert_true(node_has_received(w, RPC_JOBS));
}

static void oldest_peer_gets_a_change(void **state)
{
	struct world *w = *state;

	answer(w, RELEASE_OLDEST_PEER, 2);
	assert_int_equal(call(w, RPC_SUBMIT), EXIT_OK);
	assert_true(client_flush(&w->client));
	assert_true(node_has_received(w, RPC_SUBMIT));
}

static void listing_of_an_older_node_becomes_an_error(void **state)
{
	struct world *w = *state;

	answer(w, "0.5.0", 2);
	assert_int_equal(call(w, RPC_JOBS), EXIT_ERROR);
	assert_non_null(strstr(w->client.error, "version 0.5.0"));
	assert_non_null(strstr(w->client.error, "systemctl stop"));
}

static void older_node_gets_no_change(void **state)
{
	struct world *w = *state;

	answer(w, "0.5.0", 2);
	assert_int_equal(call(w, RPC_SUBMIT), EXIT_ERROR);
	assert_true(client_flush(&w->client));
	assert_false(node_has_received(w, RPC_SUBMIT));
}

static void older_node_can_be_inspected_and_stopped(void **state)
{
	struct world *w = *state;

	answer(w, "0.5.0", 3);
	assert_int_equal(call(w, RPC_STATUS), EXIT_OK);
	assert_int_equal(call(w, RPC_STOP), EXIT_OK);
	assert_true(client_flush(&w->client));
	assert_true(node_has_received(w, RPC_STOP));
}

static void prefetched_response_survives_the_wait_for_the_version(void **state)
{
	struct world *w = *state;
	const struct id worker = {{1}};
	const struct rpc_request request = {
		.method = RPC_OUTPUT, .node = worker, .arguments = RPC_NO_ARGUMENTS};
	struct rpc_response response = {.body = BYTES("early")};
	uint64_t received = 0;

	prefetched_add(&w->client.prefetched, &request, &response);
	const uint64_t claimed = client_send(&w->client, RPC_OUTPUT, worker, RPC_NO_ARGUMENTS);

	w->answered = claimed;
	answer(w, RELEASE_OLDEST_PEER, 1);
	assert_true(client_send(&w->client, RPC_OUTPUT, worker, RPC_NO_ARGUMENTS) != 0);
	assert_true(client_receive(&w->client, 0, &received, &response));
	assert_int_equal(received, claimed);
	prefetched_clear(&w->client.prefetched);
}

/* Takes the whole timeout of the check. */
static void follower_gives_up_on_a_node_that_tells_no_version(void **state)
{
	struct world *w = *state;
	const struct job_status status = {.job = {{1}},
					  .state = JOB_DONE,
					  .worker = {{2}},
					  .attempt = 1,
					  .step_count = 1,
					  .out_size = OUTPUT_CHUNK_MAX};
	const struct follow_options options = {.job = status.job, .step = ""};
	const struct rpc_request request = {
		.method = RPC_JOB_WAIT, .arguments = output_prefetch_status_arguments(status.job)};
	AUTO_BUFFER body = BUFFER_INIT(FRAME_MAX);
	struct follow_result result;

	assert_int_equal(job_status_encode(&status, &body), OK);
	prefetched_add(&w->client.prefetched, &request,
		       &(struct rpc_response){.body = buffer_bytes(&body)});
	alarm(HANG_S);
	assert_int_equal(follow_job(&w->client, &options, &result), EXIT_UNAVAILABLE);
	alarm(0);
	assert_non_null(strstr(w->client.error, "no answer"));
	prefetched_clear(&w->client.prefetched);
}

static void prefetch_asks_for_no_more_than_the_node_can_queue(void **state)
{
	struct world *w = *state;
	struct prefetch *prefetch = prefetch_open(&w->client);
	volatile sig_atomic_t ends_wait = 1;

	w->client.release.is_required = false;
	w->client.interrupted = &ends_wait;
	for (uint32_t i = 0; i < CLIENT_WINDOW; i++)
		prefetch_add(prefetch,
			     (struct prefetch_request){.method = RPC_OUTPUT,
						       .node = {{1}},
						       .arguments = RPC_NO_ARGUMENTS,
						       .data_size_max = OUTPUT_CHUNK_MAX});
	prefetch_run(prefetch);
	prefetch_close(prefetch);
	const uint64_t sent_count = w->client.next_request_id - 1;

	assert_in_range(sent_count * OUTPUT_CHUNK_MAX, 1, CHANNEL_QUEUE_MAX - 1);
}

#define world_test(name) cmocka_unit_test_setup_teardown(name, connect_world, close_world)

int main(void)
{
	const struct CMUnitTest tests[] = {
		world_test(read_is_sent_without_waiting_for_the_version),
		world_test(oldest_peer_gets_a_change),
		world_test(listing_of_an_older_node_becomes_an_error),
		world_test(older_node_gets_no_change),
		world_test(older_node_can_be_inspected_and_stopped),
		world_test(prefetched_response_survives_the_wait_for_the_version),
		world_test(follower_gives_up_on_a_node_that_tells_no_version),
		world_test(prefetch_asks_for_no_more_than_the_node_can_queue),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
