/* The client's loop for a session with a port. */
#include "cli/session/forward.h"

#include <netinet/tcp.h>
#include <stdio.h>
#include <unistd.h>

#include "cli/base/clock.h"
#include "cli/base/fail.h"
#include "cli/session/terminal.h"
#include "core/base/minmax.h"
#include "core/os/accept.h"
#include "core/os/fd.h"
#include "net/os/sockaddr.h"

#define REPEAT_MESSAGE_MS 10000
#define FD_RESERVE        32u
#define FLUSH_TIMEOUT_MS  2000 /* for what has arrived when the job ends */

struct forwarder {
	struct session_connection connection;
	uint32_t last_channel;
	struct record_text last_message;
	int64_t last_message_ms;
};

int forward_listen(uint16_t *port)
{
	union sockaddr_any address = {.v4 = {.sin_family = AF_INET,
					     .sin_port = htons(*port),
					     .sin_addr.s_addr = htonl(INADDR_LOOPBACK)}};
	const int fd = socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0), on = 1;
	socklen_t len = sizeof(address.v4);

	if (fd < 0)
		return -1;
	(void)setsockopt(fd, SOL_SOCKET, SO_REUSEADDR, &on, sizeof(on));
	(void)setsockopt(fd, IPPROTO_TCP, TCP_NODELAY, &on,
			 sizeof(on)); /* connections inherit it */
	if (bind(fd, &address.any, len) != 0 || listen(fd, SOMAXCONN) != 0 ||
	    getsockname(fd, &address.any, &len) != 0) {
		fd_close(fd);
		return -1;
	}
	*port = ntohs(address.v4.sin_port);
	return fd;
}

static void handle_record(void *context, const struct record *record)
{
	struct forwarder *f = context;
	const struct record_text message = record_text(record);

	if (record->type != RECORD_RESET || !message.s[0] ||
	    (strcmp(message.s, f->last_message.s) == 0 &&
	     monotonic_ms() - f->last_message_ms < REPEAT_MESSAGE_MS))
		return;
	f->last_message = message;
	f->last_message_ms = monotonic_ms();
	fprintf(stderr, "witan: %s\n", message.s);
}

/* Further connections wait in the listener's queue. */
static uint32_t connection_limit(void)
{
	const uint64_t files = fd_raise_limit();

	/* Fewer than the helper takes, because it may close a channel after we have. */
	return (uint32_t)min_u64(CHANNELS_MAX / 2,
				 (max_u64(files, FD_RESERVE + 2) - FD_RESERVE) / 2);
}

static void accept_connections(struct forwarder *f, int listen_fd, uint32_t limit)
{
	struct channels *channels = &f->connection.channels;
	int fd;

	while (channels->count < limit &&
	       (fd = accept_or_pause(listen_fd, SOCK_CLOEXEC | SOCK_NONBLOCK)) >= 0)
		if (channels_add_duplex(channels, ++f->last_channel, CHANNEL_SOCKET, fd))
			channels_send(channels, &(struct record){.type = RECORD_CONNECT,
								 .channel = f->last_channel});
}

/* Returns the signal that ended it, or 0. */
static int relay(struct forwarder *f, int listen_fd, int signal_fd)
{
	struct session_connection *s = &f->connection;
	const uint32_t limit = connection_limit();
	uint8_t signal_number, ended_by = 0;

	while (s->code == EXIT_OK && ended_by == 0) {
		struct pollfd fds[] = {
			{0}, {.fd = signal_fd, .events = POLLIN}, {.events = POLLIN}};

		channels_fill(&s->channels); /* this removes those that have ended */
		fds[2].fd =
			s->channels.count < limit && s->channels.control.len == 0 ? listen_fd : -1;
		session_connection_turn(s, fds, 3);
		if (fds[1].revents && read(signal_fd, &signal_number, 1) == 1 &&
		    session_signal_ends(signal_number))
			ended_by = signal_number;
		if (fds[2].revents)
			accept_connections(f, listen_fd, limit);
	}
	session_connection_close(s);
	for (const int64_t end_ms = monotonic_ms() + FLUSH_TIMEOUT_MS;
	     ended_by == 0 && !channels_have_written_all(&s->channels) && monotonic_ms() < end_ms;)
		channels_wait(&s->channels, &(struct pollfd){.fd = -1}, 1, FLUSH_TIMEOUT_MS);
	return ended_by;
}

int forward_run(struct client *c, const struct session_address *address, int listen_fd)
{
	struct forwarder f = {0};
	const int signal_fd = session_signals_catch();

	session_connection_init(&f.connection, c, address,
				(struct channels_owner){.context = &f, .handle = handle_record});
	const int signal_number = relay(&f, listen_fd, signal_fd);
	const uint32_t cut_count = channels_count_unfinished(&f.connection.channels);

	channels_fini(&f.connection.channels);
	session_signals_release();
	if (signal_number != 0)
		return 128 + signal_number;
	if (cut_count > 0)
		return fail(EXIT_RUN_FAILED, "%s; reset %u open %s, whose data may be incomplete",
			    c->error, cut_count, cut_count == 1 ? "connection" : "connections");
	if (!f.connection.job_ended)
		return fail(EXIT_RUN_FAILED, "%s", c->error);
	print_notice("%s", c->error);
	return EXIT_OK;
}
