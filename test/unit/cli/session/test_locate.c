/* A session that is gone asks the director whether its attempt has ended. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <sys/socket.h>
#include <unistd.h>

#include <cmocka.h>

#include "cli/session/locate.h"
#include "core/proto/frame_types.h"

static void queue_status(int fd, uint64_t request_id, enum job_state state, uint64_t cursor)
{
	const struct job_status status = {
		.state = state, .worker = {{1}}, .attempt = 1, .cursor = cursor};
	AUTO_BUFFER body = BUFFER_INIT(FRAME_MAX);
	AUTO_BUFFER response = BUFFER_INIT(FRAME_MAX);
	AUTO_BUFFER encoded = BUFFER_INIT(FRAME_MAX);

	assert_int_equal(job_status_encode(&status, &body), OK);
	assert_int_equal(
		rpc_response_encode(&(struct rpc_response){.body = buffer_bytes(&body)}, &response),
		OK);
	const struct frame frame = {FRAME_RESPONSE, request_id, buffer_bytes(&response)};

	assert_int_equal(frame_encode(&frame, &encoded), OK);
	assert_int_equal(write(fd, encoded.data, encoded.len), encoded.len);
}

/* The director answers with each cursor while the job runs, and then with its end. */
static const char *find_end_after(const uint64_t *cursors, uint32_t count)
{
	struct client client = {.next_request_id = 1};
	int pair[2];

	assert_int_equal(socketpair(AF_UNIX, SOCK_STREAM, 0, pair), 0);
	client.fd = pair[0];
	buffer_init(&client.out, FRAME_MAX);
	buffer_init(&client.in, FRAME_MAX);
	frame_reader_init(&client.frames);
	for (uint32_t i = 0; i < count; i++)
		queue_status(pair[1], i + 1, JOB_EXECUTING, cursors[i]);
	queue_status(pair[1], count + 1, JOB_DONE, 100);
	const char *end = session_find_attempt_end(&client, (struct attempt){.number = 1}, true);

	client_close(&client);
	close(pair[1]);
	return end;
}

static void other_changes_of_the_job_do_not_end_the_wait(void **state)
{
	(void)state;
	assert_non_null(find_end_after((const uint64_t[]){11, 12, 13}, 3));
}

static void a_poll_without_a_change_ends_the_wait(void **state)
{
	(void)state;
	assert_null(find_end_after((const uint64_t[]){11, 12, 12}, 3));
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(other_changes_of_the_job_do_not_end_the_wait),
		cmocka_unit_test(a_poll_without_a_change_ends_the_wait),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
