/* The client's end of a session: keeps requests outstanding at the helper, and repeats what may have
 * been lost, through a new connection if necessary. */
#pragma once

#include "cli/base/options.h"
#include "cli/session/locate.h"
#include "net/session/channels.h"

#define DISCONNECT_TIMEOUT_OPTION                                                                  \
	{                                                                                          \
		.name = "--disconnect-timeout", .value = "DURATION",                               \
		.help = "End the session after this long without a connection (default: 2m)"       \
	}

struct session_connection {
	struct client *client;
	struct session_address address;
	struct channels channels;
	const char *newline; /* for messages on stderr */
	bool is_quiet;       /* print no such messages */
	uint64_t generation;
	uint64_t first_request_id; /* of this generation */
	uint32_t outstanding;
	uint32_t wanted; /* outstanding requests; more than one while much data arrives */
	int64_t last_progress_ms;
	int64_t failing_since_ms; /* 0 while it works */
	int64_t retry_ms;
	int64_t next_job_check_ms;
	bool reported_loss;
	/* Not EXIT_OK once the session is over. The client's `error` says why. */
	int code;
	bool job_ended;
};

/* Read DISCONNECT_TIMEOUT_OPTION. The caller creates the key. Prints any error and returns the exit code. */
MUST_USE int session_address_init(struct session_address *address, const struct command_line *line);
/* Whether the helper is ready: EXIT_OK, or an exit code with the client's `error` set. `may_appear`
 * then tells whether to try again. Completes the address's key. */
MUST_USE int session_probe(struct client *c, struct session_address *address, bool *may_appear);

void session_connection_init(struct session_connection *s, struct client *c,
			     const struct session_address *address, struct channels_owner owner);
/* Tell the helper that we are leaving, if it can be reached. The caller closes the channels. */
void session_connection_close(struct session_connection *s);
/* Exchange data, and wait for more or for `own`, whose first entry is reserved. */
void session_connection_turn(struct session_connection *s, struct pollfd *own, uint32_t own_count);
