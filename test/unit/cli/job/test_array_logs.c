/* `witan logs` of an array, against a director whose commits the test holds back. */
#include <pthread.h>
#include <sys/socket.h>
#include <unistd.h>

#include "cli/job/follow/array_follow.h"
#include "test/unit/sched/director_trace.h"

struct logs_command {
	struct client client;
	struct id array;
	struct array_logs result;
	int code;
};

static void *run_logs(void *context)
{
	struct logs_command *command = context;
	const struct follow_options options = {.job = command->array, .step = ""};

	command->code = follow_array_logs(&command->client, &options, NULL, &command->result);
	client_close(&command->client);
	return NULL;
}

static struct rpc_response ask_director(struct world *w, struct bytes request)
{
	const struct peer client = {.id = world_id(0xcc), .link = 900};
	struct heard_answer *answer = answer_of(w, ++w->request);
	struct buffer body;

	buffer_init(&body, FRAME_MAX);
	assert_int_equal(buffer_append(&body, request), OK);
	*answer = (struct heard_answer){0};
	world_frame(w, w->leader, &client, FRAME_REQUEST, w->request, &body);
	buffer_fini(&body);
	world_pump(w);
	assert_true(answer->came);
	return (struct rpc_response){.code = answer->code,
				     .body = bytes_of(answer->body, answer->len),
				     .error = bytes_str(answer->why)};
}

static void respond(int fd, uint64_t request_id, struct rpc_response response)
{
	struct buffer body, encoded;

	buffer_init(&body, FRAME_MAX);
	buffer_init(&encoded, FRAME_MAX);
	assert_int_equal(rpc_response_encode(&response, &body), OK);
	const struct frame frame = {FRAME_RESPONSE, request_id, buffer_bytes(&body)};

	assert_int_equal(frame_encode(&frame, &encoded), OK);
	assert_int_equal(write(fd, encoded.data, encoded.len), encoded.len);
	buffer_fini(&body);
	buffer_fini(&encoded);
}

static void serve_until_closed(struct world *w, int fd)
{
	struct frame_reader reader;
	uint8_t data[1024];
	ssize_t len;

	frame_reader_init(&reader);
	while ((len = read(fd, data, sizeof(data))) > 0) {
		struct bytes unread = bytes_of(data, (size_t)len);
		struct frame frame;

		while (frame_reader_next(&reader, &unread, &frame) == OK)
			respond(fd, frame.request_id, ask_director(w, frame.body));
	}
	frame_reader_fini(&reader);
}

static struct logs_command read_logs(struct world *w, struct id array)
{
	struct logs_command command = {.array = array, .client.next_request_id = 1};
	pthread_t thread;
	int pair[2];

	assert_int_equal(socketpair(AF_UNIX, SOCK_STREAM, 0, pair), 0);
	command.client.fd = pair[0];
	buffer_init(&command.client.out, FRAME_MAX);
	buffer_init(&command.client.in, FRAME_MAX);
	frame_reader_init(&command.client.frames);
	assert_int_equal(pthread_create(&thread, NULL, run_logs, &command), 0);
	serve_until_closed(w, pair[1]);
	assert_int_equal(pthread_join(thread, NULL), 0);
	close(pair[1]);
	return command;
}

/* Returns the number of elements whose output `logs` reports as lost. */
static uint32_t count_lost(struct world *w, struct id array)
{
	const struct logs_command command = read_logs(w, array);

	assert_int_equal(command.code, EXIT_OK);
	return command.result.lost;
}

static struct id submit_spec(struct world *w, const struct job_spec *spec)
{
	struct submit_request request = {.spec = *spec};
	struct buffer body;

	request.spec.command = BYTES("\x91\xa4true");
	buffer_init(&body, FRAME_MAX);
	return submitted_id(w,
			    ask(w, RPC_SUBMIT, 0, submit_request_encode(&request, &body), &body));
}

static void last_elements_are_not_lost_while_their_start_is_committed(void **state)
{
	struct world *w = empty_world(state);

	w->worker[0].slots = 2;
	w->worker[0].capacity.cpu_percent = 200;
	connect_worker(w, "w1");
	const struct id earlier = submit_spec(w, &(struct job_spec){.exclusive = true});
	const struct id array =
		submit_spec(w, &(struct job_spec){.array = {.first = 1, .last = 2, .step = 1}});

	w->store = STORE_SLOW;
	end_job(w, 0, earlier, 0);
	assert_int_equal(w->director[w->leader]->workers.groups[0]->active_jobs, 2);
	const uint32_t lost = count_lost(w, array);

	world_release(w, STORE_GOOD);
	assert_int_equal(lost, 0);
}

static void response_without_indexes_is_explained(void **state)
{
	struct world *w = empty_world(state);
	const struct logs_command command = read_logs(w, submit_spec(w, &(struct job_spec){0}));

	assert_int_equal(command.code, EXIT_ERROR);
	assert_non_null(strstr(command.client.error, "cannot decode the response"));
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		trace_test(last_elements_are_not_lost_while_their_start_is_committed),
		trace_test(response_without_indexes_is_explained),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
