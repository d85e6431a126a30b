/* Only its client can close a session, unless that client is too old to tag the request. */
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

struct session {
	struct input_key client;
	struct agent_server server;
	struct channels channels;
	int agent_fd;
	uint8_t data_tag[INPUT_TAG_SIZE]; /* of the first segment, which the agent has seen */
};

static void ignore_record(void *context, const struct record *record)
{
	(void)context;
	(void)record;
}

static void send_request(struct session *s, struct session_request request)
{
	struct buffer body, frame;

	request.timeout_ms = SESSION_TIMEOUT_MIN_MS;
	memcpy(request.key, s->client.public_key, sizeof(request.key));
	buffer_init(&body, FRAME_MAX);
	buffer_init(&frame, FRAME_MAX);
	assert_int_equal(session_request_encode(&request, &body), OK);
	assert_int_equal(
		frame_encode(&(struct frame){FRAME_REQUEST, 0, buffer_bytes(&body)}, &frame), OK);
	assert_int_equal(write(s->agent_fd, frame.data, frame.len), frame.len);
	agent_server_read(&s->server);
	buffer_fini(&body);
	buffer_fini(&frame);
}

/* Open a session, and send it the first segment. */
static void session_init(struct session *s, enum record_type first)
{
	uint8_t record[RECORD_HEADER_LEN] = {0};
	struct session_segment segment = {.data = bytes_of(record, sizeof(record))};
	int ends[2];

	input_key_init(&s->client);
	channels_init(&s->channels, (struct channels_owner){.handle = ignore_record});
	agent_server_init(&s->server, &s->channels, -1,
			  &(struct session_spec){.kind = SESSION_EXEC,
						 .id = session_id_of(s->client.public_key)});
	assert_int_equal(socketpair(AF_UNIX, SOCK_STREAM, 0, ends), 0);
	s->server.fd = ends[0];
	s->agent_fd = ends[1];
	input_key_agree(&s->client, bytes_of(s->server.key.public_key, SESSION_KEY_SIZE));
	record_encode_header(&(struct record){.type = (uint8_t)first}, record);
	input_key_tag(&s->client, &segment, s->data_tag);
	segment.auth = bytes_of(s->data_tag, sizeof(s->data_tag));
	send_request(s, (struct session_request){.generation = 1, .segment = segment});
}

static void session_fini(struct session *s)
{
	agent_server_fini(&s->server);
	channels_fini(&s->channels);
	close(s->agent_fd);
}

static bool closes(struct session *s, struct bytes tag)
{
	send_request(s, (struct session_request){.close = true, .segment.auth = tag});
	assert_int_not_equal(s->server.client, CLIENT_INVALID);
	return s->server.client == CLIENT_CLOSED;
}

static void only_the_clients_tag_closes(void **state)
{
	static struct session s, other;
	uint8_t tag[INPUT_TAG_SIZE];

	(void)state;
	session_init(&s, RECORD_CLOSE_IS_TAGGED);
	session_init(&other, RECORD_CLOSE_IS_TAGGED);
	assert_false(closes(&s, (struct bytes){0}));
	assert_false(closes(&s, bytes_of(s.data_tag, sizeof(s.data_tag))));
	input_key_tag_close(&other.client, tag);
	assert_false(closes(&s, bytes_of(tag, sizeof(tag))));
	input_key_tag_close(&s.client, tag);
	assert_true(closes(&s, bytes_of(tag, sizeof(tag))));
	session_fini(&s);
	session_fini(&other);
}

static void a_client_of_an_earlier_release_needs_no_tag(void **state)
{
	static struct session s;

	(void)state;
	session_init(&s, RECORD_START);
	assert_true(closes(&s, (struct bytes){0}));
	session_fini(&s);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(only_the_clients_tag_closes),
		cmocka_unit_test(a_client_of_an_earlier_release_needs_no_tag),
	};

	return sodium_init() < 0 || cmocka_run_group_tests(tests, NULL, NULL);
}
