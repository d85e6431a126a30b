/* The client's end of a session for standard input. net/session/README.md has the protocol.
 *
 * It is a process with its own connection, so that input flows while the output's reader stalls. */
#include "cli/session/input_sender.h"

#include <errno.h>
#include <fcntl.h>
#include <signal.h>
#include <string.h>
#include <unistd.h>

#include "cli/base/fail.h"
#include "cli/session/connection.h"
#include "cli/session/input_source.h"
#include "core/os/fd.h"
#include "core/os/process.h"
#include "net/session/input_helper.h"

#define CHUNK_MAX (256u << 10)

/* The input's way to one attempt. The session's channel reads what is written to `channel_fd`. */
struct transfer {
	struct session_connection connection;
	struct input_source *source;
	int channel_fd; /* -1 after the end of the input */
	struct bytes unwritten;
	uint64_t offset;   /* of the next read */
	uint64_t consumed; /* by the job, as last reported */
	bool has_failed;   /* the source has the error */
};

static void handle_record(void *context, const struct record *record)
{
	struct transfer *t = context;

	if (record->type != RECORD_CONSUMED)
		return;
	t->consumed = record->value;
	t->has_failed |= !input_source_consume(t->source, t->consumed);
}

/* Reading on consumes what was read before, so at first it waits until the job has read that. */
static bool wants_data(const struct transfer *t)
{
	return t->channel_fd >= 0 && t->unwritten.len == 0 &&
	       (t->consumed >= t->offset || t->consumed >= INPUT_EXACT_BYTES);
}

static void read_source(struct transfer *t)
{
	static uint8_t data[CHUNK_MAX];
	const size_t size = t->consumed < INPUT_EXACT_BYTES ? INPUT_EXACT_BYTES : sizeof(data);
	const ssize_t n = input_source_read(t->source, t->offset, data, size);

	if (n < 0) {
		t->has_failed = true;
	} else if (n > 0) {
		t->unwritten = bytes_of(data, (size_t)n);
		t->offset += (uint64_t)n;
	} else if (t->source->has_ended) {
		close(t->channel_fd);
		t->channel_fd = -1;
	}
}

static void write_channel(struct transfer *t)
{
	const ssize_t n = write(t->channel_fd, t->unwritten.data, t->unwritten.len);

	if (n > 0) {
		t->unwritten = bytes_of(t->unwritten.data + n, t->unwritten.len - (size_t)n);
	} else if (errno == EPIPE) { /* the job has closed its input */
		close(t->channel_fd);
		t->channel_fd = -1;
		t->unwritten.len = 0;
	}
}

/* The source is asked first, because poll() reports data that has only been looked at. */
static void transfer_turn(struct transfer *t)
{
	struct pollfd fds[] = {{0}, {.fd = -1, .events = POLLIN}, {.fd = -1, .events = POLLOUT}};

	if (wants_data(t) && !input_source_may_block(t->source, t->offset))
		read_source(t);
	if (wants_data(t) && input_source_may_block(t->source, t->offset)) {
		t->has_failed |= !input_source_consume(t->source, t->offset);
		fds[1].fd = STDIN_FILENO;
	}
	if (t->has_failed)
		return;
	if (t->unwritten.len > 0)
		fds[2].fd = t->channel_fd;
	session_connection_turn(&t->connection, fds, sizeof(fds) / sizeof(*fds));
	if (fds[1].revents)
		read_source(t);
	if (t->unwritten.len > 0)
		write_channel(t);
}

/* Returns when the attempt's helper is gone, or cannot be served. */
static void serve_attempt(struct client *c, const struct session_address *address,
			  struct input_source *source)
{
	struct transfer t = {.source = source};
	int ends[2];

	if (pipe2(ends, O_CLOEXEC | O_NONBLOCK) != 0) {
		fail(EXIT_ERROR, "cannot pass on standard input: %s", strerror(errno));
		return;
	}
	(void)fcntl(ends[1], F_SETPIPE_SZ, CHUNK_MAX);
	t.channel_fd = ends[1];
	session_connection_init(&t.connection, c, address,
				(struct channels_owner){.context = &t, .handle = handle_record});
	t.connection.is_quiet = true; /* the follower of the output reports outages */
	channels_add(&t.connection.channels, CHANNEL_STDIO, CHANNEL_FILES, ends[0], -1);
	while (t.connection.code == EXIT_OK && !t.has_failed)
		transfer_turn(&t);
	if (t.has_failed)
		fail(EXIT_ERROR, "%s", source->error);
	/* In this order, so that the channel cannot take the pipe's end for that of the input. */
	session_connection_close(&t.connection);
	channels_fini(&t.connection.channels);
	fd_close(t.channel_fd);
}

/* Whether the job's current attempt has a helper other than `address` names. That is then set. */
static bool find_new_helper(struct client *c, const struct job_status *status,
			    struct session_address *address)
{
	struct session_address found = *address;
	bool may_appear;

	found.helper = id_none;
	found.key.agreed = false;
	if (!session_locate_step(status, status->step, &found) ||
	    session_probe(c, &found, &may_appear) != EXIT_OK ||
	    id_equal(found.helper, address->helper))
		return false;
	*address = found;
	return true;
}

/* Returns once the job can use no more input. The parent reports whatever keeps the job from ending. */
static void serve_job(struct client *c, struct id job, struct session_address *address,
		      struct input_source *source)
{
	struct retry retry = retry_forever(RETRY_IMMINENT);
	struct attempt served = {0};
	uint64_t cursor = 0;

	for (;;) {
		struct session_address current = *address;
		struct job_status status;

		if (session_read_status(c, id_text(job).s, cursor, &status) != EXIT_OK) {
			(void)retry_wait(&retry);
			continue;
		}
		if (job_state_is_ended(status.state) || status.input_is_withheld)
			return;
		cursor = status.cursor;
		if (!session_locate_step(&status, status.step, &current) ||
		    attempt_equal(current.attempt, served)) {
			retry = retry_forever(RETRY_IMMINENT);
			continue;
		}
		cursor = 0;
		if (!find_new_helper(c, &status, address)) {
			(void)retry_wait(&retry);
			continue;
		}
		serve_attempt(c, address, source);
		served = address->attempt;
	}
}

[[noreturn]] static void run_sender(const struct client *parent, const struct config *config,
				    struct id job, struct session_address address)
{
	struct client c = {.fd = -1, .next_request_id = 1, .remote = parent->remote};
	struct input_source source;

	process_become_helper("witan-input");
	/* The parent decides what a signal means, and its end ends this process. */
	signal(SIGINT, SIG_IGN);
	signal(SIGTERM, SIG_IGN);
	signal(SIGHUP, SIG_IGN);
	signal(SIGXFSZ, SIG_IGN); /* `ulimit -f` only ends the copy of the input */
	if (dup2(STDERR_FILENO, STDOUT_FILENO) < 0) /* its reader must see the parent close it */
		_exit(EXIT_ERROR);
	if (!input_source_open(&source))
		_exit(fail(EXIT_ERROR, "%s", source.error));
	if (client_connect(&c, config) != EXIT_OK)
		client_close(&c); /* each request for the status tries again */
	serve_job(&c, job, &address, &source);
	_exit(EXIT_OK);
}

pid_t input_sender_start(const struct client *c, const struct config *config, struct id job,
			 const struct session_address *address)
{
	const pid_t pid = process_fork((struct fork_options){.death_signal = SIGKILL});

	if (pid < 0) {
		fail(EXIT_ERROR, "cannot start a process to pass on standard input: %s",
		     strerror(errno));
		return 0;
	}
	if (pid > 0)
		return pid;
	run_sender(c, config, job, *address);
}

void input_sender_stop(pid_t sender)
{
	if (sender != 0)
		(void)process_kill(sender);
}
