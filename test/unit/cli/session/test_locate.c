/* A session that is gone asks the director whether its attempt has ended. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <sys/socket.h>
#include <sys/wait.h>
#include <unistd.h>

#include <cmocka.h>

#include "cli/session/locate.h"
#include "core/proto/frame_types.h"

/* Each long poll sees one change, such as the end of another task. */
struct history {
	uint32_t change_count; /* before the job ends */
	uint32_t change_ms;    /* between changes */
	bool has_pause;        /* one long poll times out before the job ends */
};

/* Returns false once the client has closed the connection. */
static bool read_request(int fd, struct frame_reader *reader, struct frame *frame,
			 struct job_wait_request *out)
{
	struct rpc_request request;
	uint8_t byte;

	while (read(fd, &byte, 1) == 1) {
		struct bytes input = bytes_of(&byte, 1);

		if (frame_reader_next(reader, &input, frame) == OK)
			return rpc_request_decode(frame->body, &request) == OK &&
			       job_wait_request_decode(request.arguments, out) == OK;
	}
	return false;
}

static bool send_status(int fd, uint64_t request_id, const struct job_status *status)
{
	AUTO_BUFFER body = BUFFER_INIT(FRAME_MAX);
	AUTO_BUFFER response = BUFFER_INIT(FRAME_MAX);
	AUTO_BUFFER encoded = BUFFER_INIT(FRAME_MAX);

	if (job_status_encode(status, &body) != OK ||
	    rpc_response_encode(&(struct rpc_response){.body = buffer_bytes(&body)}, &response) !=
		    OK)
		return false;
	const struct frame frame = {FRAME_RESPONSE, request_id, buffer_bytes(&response)};

	return frame_encode(&frame, &encoded) == OK &&
	       write(fd, encoded.data, encoded.len) == (ssize_t)encoded.len;
}

static void advance(struct history *history, struct job_status *status)
{
	if (history->change_count > 0) {
		usleep(history->change_ms * 1000);
		history->change_count--;
		status->cursor++;
	} else if (history->has_pause) {
		history->has_pause = false;
	} else {
		status->state = JOB_DONE;
		status->cursor++;
	}
}

/* Like a director, it waits only for a client that knows the current status. */
static bool serve(int fd, struct history history)
{
	struct job_status status = {
		.state = JOB_EXECUTING, .worker = {{1}}, .attempt = 1, .cursor = 1};
	struct job_wait_request request;
	struct frame_reader reader;
	struct frame frame;
	bool ok = true;

	frame_reader_init(&reader);
	while (ok && read_request(fd, &reader, &frame, &request)) {
		if (request.cursor == status.cursor)
			advance(&history, &status);
		ok = send_status(fd, frame.request_id, &status);
	}
	frame_reader_fini(&reader);
	return ok;
}

static const char *find_end(struct history history)
{
	struct client client = {.next_request_id = 1};
	int pair[2], status;

	assert_int_equal(socketpair(AF_UNIX, SOCK_STREAM, 0, pair), 0);
	const pid_t director = fork();

	assert_true(director >= 0);
	if (director == 0) {
		close(pair[0]);
		_exit(serve(pair[1], history) ? 0 : 1);
	}
	close(pair[1]);
	client.fd = pair[0];
	buffer_init(&client.out, FRAME_MAX);
	buffer_init(&client.in, FRAME_MAX);
	frame_reader_init(&client.frames);
	const char *end = session_find_attempt_end(&client, (struct attempt){.number = 1}, true);

	client_close(&client);
	assert_int_equal(waitpid(director, &status, 0), director);
	assert_int_equal(status, 0);
	return end;
}

static void other_changes_of_the_job_do_not_end_the_wait(void **state)
{
	(void)state;
	assert_non_null(find_end((struct history){.change_count = 3}));
}

static void other_changes_of_the_job_do_not_prolong_the_wait(void **state)
{
	(void)state;
	assert_null(find_end((struct history){.change_count = 50, .change_ms = 100}));
}

static void a_poll_without_a_change_ends_the_wait(void **state)
{
	(void)state;
	assert_null(find_end((struct history){.change_count = 1, .has_pause = true}));
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(other_changes_of_the_job_do_not_end_the_wait),
		cmocka_unit_test(other_changes_of_the_job_do_not_prolong_the_wait),
		cmocka_unit_test(a_poll_without_a_change_ends_the_wait),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
