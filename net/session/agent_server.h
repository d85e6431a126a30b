/* The helper's side of RPC_SESSION_IO: accepts the agent, and answers the requests that it relays.
 *
 * A request waits until there is something to send. The oldest is answered first, so a keystroke
 * and its echo take one request and one response. */
#pragma once

#include "net/session/channels.h"
#include "net/session/input_key.h"
#include "net/transport/frame.h"

enum client_state {
	CLIENT_PRESENT, /* or expected */
	CLIENT_CLOSED,
	CLIENT_VANISHED,
	CLIENT_INVALID, /* it broke the protocol */
};

struct agent_server {
	struct channels *channels;
	struct session_spec spec;
	struct input_key key;
	struct id id; /* of that key */
	enum client_state client;
	int listen_fd;
	int fd; /* -1 while the agent is not connected */
	struct frame_reader frames;
	struct buffer response;
	uint64_t generation;
	uint64_t waiting[SESSION_WAITING_MAX]; /* request ids, oldest first */
	uint32_t waiting_count;
	uint64_t waiting_since_us; /* since when there has been one */
	uint64_t last_request_us;
	uint32_t timeout_ms;
};

void agent_server_init(struct agent_server *s, struct channels *channels, int listen_fd,
		       const struct session_spec *spec);
void agent_server_fini(struct agent_server *s);
void agent_server_accept(struct agent_server *s);
void agent_server_read(struct agent_server *s);
/* Send what is due, and check the client's timeout. Returns the milliseconds to the next turn. */
int agent_server_turn(struct agent_server *s);
