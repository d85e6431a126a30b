/* Copies a session's data to the command's pipe, and reports how much of it the command has read. */
#include "net/session/input_helper.h"

#include <fcntl.h>
#include <sys/ioctl.h>
#include <unistd.h>

#include "core/base/minmax.h"
#include "core/os/clock.h"
#include "core/proto/rpc.h"
#include "net/session/agent_server.h"

/* The kernel rounds this up to one page. Such a pipe is writable exactly when it is empty. */
#define EXACT_PIPE_SIZE 1
#define BULK_PIPE_SIZE  (256 << 10)
/* How long the end of a job waits for its client to learn how much it has read. */
#define LAST_REPORT_WAIT_US UINT64_C(2000000)

enum { PIPE_FD = STDOUT_FILENO, COMMAND_FD = STDIN_FILENO };

struct input_helper {
	struct channels channels;
	struct agent_server server;
	uint32_t reported; /* bytes, up to INPUT_EXACT_BYTES */
	bool command_exited;
};

static void ignore_record(void *context, const struct record *record)
{
	(void)context;
	(void)record;
}

/* NULL once the input has ended, or its readers have. */
static const struct channel *open_channel(const struct input_helper *h)
{
	const struct channel *channel = channels_find(&h->channels, CHANNEL_STDIO);

	return channel && channel->write_fd >= 0 ? channel : NULL;
}

static bool awaits_reader(const struct input_helper *h)
{
	return h->reported < INPUT_EXACT_BYTES && h->channels.written > h->reported &&
	       channels_have_written_all(&h->channels);
}

static uint64_t count_unread(void)
{
	int unread = 0;

	(void)ioctl(PIPE_FD, FIONREAD, &unread);
	return (uint64_t)unread;
}

static void report_consumed(struct input_helper *h)
{
	/* The job can write to its own input, so there may be more than we have written. */
	const uint64_t written = h->channels.written;
	const uint64_t consumed =
		min_u64(written - min_u64(count_unread(), written), INPUT_EXACT_BYTES);

	if (consumed <= h->reported)
		return;
	h->reported = (uint32_t)consumed;
	channels_send(&h->channels,
		      &(struct record){.type = RECORD_CONSUMED, .value = h->reported});
	if (h->reported == INPUT_EXACT_BYTES)
		(void)fcntl(PIPE_FD, F_SETPIPE_SZ, BULK_PIPE_SIZE);
}

static void wait_for_events(struct input_helper *h, int timeout_ms)
{
	const bool serves = h->server.client == CLIENT_PRESENT;
	const bool watches_pipe = open_channel(h) && !h->command_exited && awaits_reader(h);
	struct pollfd fds[] = {{.fd = serves ? h->server.fd : -1, .events = POLLIN},
			       {.fd = serves ? h->server.listen_fd : -1, .events = POLLIN},
			       {.fd = h->command_exited ? -1 : COMMAND_FD, .events = POLLIN},
			       {.fd = watches_pipe ? PIPE_FD : -1, .events = POLLOUT}};

	channels_wait(&h->channels, fds, sizeof(fds) / sizeof(*fds), timeout_ms);
	if (fds[0].revents)
		agent_server_read(&h->server);
	if (fds[1].revents)
		agent_server_accept(&h->server);
	/* The job can also enlarge the pipe, which is then writable although it is not empty. */
	if (fds[3].revents == POLLOUT && fcntl(PIPE_FD, F_SETPIPE_SZ, EXACT_PIPE_SIZE) < 0)
		(void)poll(NULL, 0, 1);
	if (fds[3].revents)
		report_consumed(h);
	h->command_exited |= fds[2].revents != 0 || (fds[3].revents & POLLERR);
}

static void copy_input(struct input_helper *h)
{
	while (open_channel(h) && !h->command_exited) {
		const int timeout_ms = agent_server_turn(&h->server);

		if (h->server.client == CLIENT_PRESENT) {
			wait_for_events(h, timeout_ms);
			continue;
		}
		/* A client that has sent everything is not needed any more. */
		if (!open_channel(h) || !open_channel(h)->end_received)
			return;
		channels_stop_reading(&h->channels);
		wait_for_events(h, -1);
	}
}

static bool has_unacknowledged_records(const struct input_helper *h)
{
	const struct session_stream *stream = &h->channels.stream;

	return stream->acked < stream->sealed ||
	       stream->out[stream->sealed % STREAM_SEGMENTS].len > 0;
}

/* The client exits as soon as the job has ended, and must have consumed its input by then. */
static void deliver_last_report(struct input_helper *h)
{
	const uint64_t deadline_us = clock_now_us() + LAST_REPORT_WAIT_US;

	report_consumed(h);
	while (h->reported > 0) {
		const uint64_t timeout_ms = (uint64_t)agent_server_turn(&h->server);
		const uint64_t now_us = clock_now_us();

		if (h->server.client != CLIENT_PRESENT || !has_unacknowledged_records(h) ||
		    now_us >= deadline_us)
			return;
		wait_for_events(h, (int)min_u64(timeout_ms, (deadline_us - now_us) / 1000 + 1));
	}
}

int input_helper_run(const struct session_spec *spec)
{
	static struct input_helper h;
	const int channel_fd = fcntl(PIPE_FD, F_DUPFD_CLOEXEC, 0);

	if (channel_fd < 0 || fcntl(PIPE_FD, F_SETFL, O_NONBLOCK) != 0 ||
	    fcntl(PIPE_FD, F_SETPIPE_SZ, EXACT_PIPE_SIZE) < 0)
		return EXIT_RUN_FAILED;
	channels_init(&h.channels, (struct channels_owner){.handle = ignore_record});
	channels_add(&h.channels, CHANNEL_STDIO, CHANNEL_FILES, -1, channel_fd);
	agent_server_init(&h.server, &h.channels, SESSION_LISTENER_FD, spec);
	copy_input(&h);

	const bool is_complete = !open_channel(&h) && h.channels.write_errno == 0;

	deliver_last_report(&h);
	agent_server_fini(&h.server);
	channels_fini(&h.channels);
	return is_complete ? EXIT_OK : EXIT_RUN_FAILED;
}
