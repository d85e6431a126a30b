/* A session's helper accepts input only from the client whose key names the session. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <sys/socket.h>
#include <unistd.h>

#include <cmocka.h>
#include <sodium.h>

#include "core/proto/frame_types.h"
#include "net/session/agent_server.h"

#define SIGNAL_RECORD BYTES("\x08\0\0\0\0\x02\0\0\0\0\0\0\0")

enum change { UNCHANGED, OTHER_CLIENT, OTHER_HELPER, OTHER_DATA, OTHER_SEQUENCE, NO_TAG };

static void count_record(void *context, const struct record *record)
{
	(void)record;
	++*(int *)context;
}

static void write_request(int fd, const struct session_request *request)
{
	struct buffer body, frame;

	buffer_init(&body, FRAME_MAX);
	buffer_init(&frame, FRAME_MAX);
	assert_int_equal(session_request_encode(request, &body), OK);
	assert_int_equal(
		frame_encode(&(struct frame){FRAME_REQUEST, 0, buffer_bytes(&body)}, &frame), OK);
	assert_int_equal(write(fd, frame.data, frame.len), frame.len);
	buffer_fini(&body);
	buffer_fini(&frame);
}

/* Send one record to a new helper, and check that it is delivered only if it is unchanged. */
static void send_record(enum change change)
{
	struct session_request request = {.generation = 1,
					  .timeout_ms = SESSION_TIMEOUT_MIN_MS,
					  .segment.data = SIGNAL_RECORD};
	struct input_key client, other;
	struct agent_server server;
	struct channels channels;
	uint8_t tag[INPUT_TAG_SIZE];
	int ends[2], delivered = 0;

	input_key_init(&client);
	input_key_init(&other);
	channels_init(&channels,
		      (struct channels_owner){.context = &delivered, .handle = count_record});
	agent_server_init(&server, &channels, -1,
			  &(struct session_spec){.kind = SESSION_EXEC,
						 .id = session_id_of(client.public_key)});
	assert_int_equal(socketpair(AF_UNIX, SOCK_STREAM, 0, ends), 0);
	server.fd = ends[0];

	struct input_key *sender = change == OTHER_CLIENT ? &other : &client;
	const struct input_key *helper = change == OTHER_HELPER ? &other : &server.key;

	input_key_agree(sender, bytes_of(helper->public_key, SESSION_KEY_SIZE));
	memcpy(request.key, sender->public_key, sizeof(request.key));
	request.segment.sequence = change == OTHER_SEQUENCE;
	request.segment.data.len -= change == OTHER_DATA;
	input_key_tag(sender, &request.segment, tag);
	request.segment = (struct session_segment){
		.data = SIGNAL_RECORD, .auth = bytes_of(tag, change == NO_TAG ? 0 : sizeof(tag))};
	write_request(ends[1], &request);
	agent_server_read(&server);

	assert_int_equal(delivered, change == UNCHANGED);
	assert_int_equal(server.client, change == UNCHANGED ? CLIENT_PRESENT : CLIENT_INVALID);
	agent_server_fini(&server);
	channels_fini(&channels);
	close(ends[1]);
}

static void input_of_the_client_is_delivered(void **state)
{
	(void)state;
	send_record(UNCHANGED);
}

static void any_other_input_ends_the_session(void **state)
{
	(void)state;
	for (enum change change = OTHER_CLIENT; change <= NO_TAG; change++)
		send_record(change);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(input_of_the_client_is_delivered),
		cmocka_unit_test(any_other_input_ends_the_session),
	};

	return sodium_init() < 0 || cmocka_run_group_tests(tests, NULL, NULL);
}
