/* The client's loop for a session with a command. */
#include "cli/session/attach.h"

#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/stat.h>
#include <unistd.h>

#include "cli/base/fail.h"
#include "cli/session/terminal.h"
#include "core/base/minmax.h"

/* Enter, `~` and `.` end the session, as in ssh. */
enum escape_state { IN_LINE, AT_LINE_START, AFTER_TILDE };

struct attachment {
	struct session_connection connection;
	bool with_terminal;
	enum escape_state escape;
	bool interrupted; /* the command has been sent a signal that should end it */
	int leave_signal; /* not 0 once we are leaving */
	bool exited;
	int exit_code;
	struct record_text error;
};

static void handle_record(void *context, const struct record *record)
{
	struct attachment *a = context;

	if (record->type != RECORD_EXIT)
		return;
	a->exited = true;
	a->exit_code = (int)min_u64(record->value, UINT8_MAX);
	a->error = record_text(record);
}

/* The `~` is sent at once, so that typing it needs no escape of its own. */
static size_t find_escape(void *context, uint8_t *data, size_t len)
{
	struct attachment *a = context;

	for (size_t i = 0; i < len; i++) {
		if (a->escape == AFTER_TILDE && data[i] == '.' && i + 1 == len) {
			a->leave_signal = SIGHUP;
			return i;
		}
		if (data[i] == '~' && a->escape == AT_LINE_START)
			a->escape = AFTER_TILDE;
		else
			a->escape = data[i] == '\r' ? AT_LINE_START : IN_LINE;
	}
	return len;
}

/* O_NONBLOCK on an inherited descriptor would affect the other processes that have it, so pipes and
 * terminals are opened again. If that is not permitted, writing is slower. */
static int open_output(int fd)
{
	char path[32];
	struct stat st;
	int own = -1;

	snprintf(path, sizeof(path), "/proc/self/fd/%d", fd);
	if (fstat(fd, &st) == 0 && (fcntl(fd, F_GETFL) & O_ACCMODE) != O_RDONLY &&
	    (S_ISFIFO(st.st_mode) || (isatty(fd) && ptsname(fd) == NULL)))
		own = open(path, O_WRONLY | O_NONBLOCK | O_NOCTTY | O_CLOEXEC);
	return own >= 0 ? own : fcntl(fd, F_DUPFD_CLOEXEC, 0);
}

static int open_input(void)
{
	int own = -1;

	/* A closed standard input is empty. main() has occupied it with a descriptor for writing. */
	if ((fcntl(STDIN_FILENO, F_GETFL) & O_ACCMODE) == O_WRONLY)
		return open("/dev/null", O_RDONLY | O_CLOEXEC);
	/* Another program, such as a pager or the shell while we are stopped, may take what poll()
	 * has announced. A blocking read would then stall the session until the next key. */
	if (isatty(STDIN_FILENO) && ptsname(STDIN_FILENO) == NULL)
		own = open("/proc/self/fd/0", O_RDONLY | O_NONBLOCK | O_NOCTTY | O_CLOEXEC);
	return own >= 0 ? own : fcntl(STDIN_FILENO, F_DUPFD_CLOEXEC, 0);
}

static bool start_command(struct attachment *a)
{
	struct channels *channels = &a->connection.channels;
	const char *term = getenv("TERM");
	const int input = open_input(), output = open_output(STDOUT_FILENO);
	struct record start = {.type = RECORD_START};

	channels_add(channels, CHANNEL_STDIO, a->with_terminal ? CHANNEL_TERMINAL : CHANNEL_FILES,
		     input, output);
	if (input < 0 || output < 0)
		return false;
	if (!a->with_terminal) {
		channels_send(channels, &start);
		return channels_add(channels, CHANNEL_STDERR, CHANNEL_FILES, -1,
				    open_output(STDERR_FILENO))
			       ->write_fd >= 0;
	}
	start.value = terminal_size();
	start.data = bytes_str(term && strlen(term) < RECORD_TEXT_MAX ? term : "dumb");
	channels_send(channels, &start);
	if (terminal_enter_raw_mode()) {
		channels->owner.filter = find_escape;
		a->connection.newline = "\r\n";
	}
	return true;
}

static void handle_signal(struct attachment *a, int signal_number)
{
	struct record record = {.type = RECORD_SIGNAL, .value = (uint32_t)signal_number};

	if (signal_number == SIGWINCH || signal_number == SIGCONT) {
		if (!a->with_terminal)
			return;
		record = (struct record){.type = RECORD_RESIZE, .value = terminal_size()};
	} else if (session_signal_ends(signal_number)) {
		if (a->with_terminal || a->interrupted || a->exited ||
		    a->connection.failing_since_ms != 0)
			a->leave_signal = signal_number;
		a->interrupted = true;
	}
	channels_send(&a->connection.channels, &record);
}

static void handle_signals(struct attachment *a, const struct pollfd *signals)
{
	uint8_t signal_number;

	while (signals->revents && read(signals->fd, &signal_number, 1) == 1)
		handle_signal(a, signal_number);
}

static void relay(struct attachment *a, int signal_fd)
{
	struct session_connection *s = &a->connection;
	struct pollfd fds[] = {{0}, {.fd = signal_fd, .events = POLLIN}};

	while (s->code == EXIT_OK && !a->exited && !a->leave_signal && !s->channels.write_errno &&
	       !s->channels.read_errno) {
		session_connection_turn(s, fds, 2);
		handle_signals(a, &fds[1]);
	}
	if (a->with_terminal && s->channels.read_errno == EIO && !a->leave_signal)
		a->leave_signal = SIGHUP; /* the window was closed, and the signal is on its way */
	session_connection_close(s);
	while (!a->leave_signal && !channels_have_written_all(&s->channels)) {
		channels_wait(&s->channels, &fds[1], 1, -1);
		a->interrupted = true; /* nobody is left to pass a signal to */
		handle_signals(a, &fds[1]);
	}
}

static enum attach_end report_end(const struct attachment *a, int *exit_code)
{
	const struct session_connection *s = &a->connection;

	if (a->leave_signal) {
		*exit_code = 128 + a->leave_signal;
		return ATTACH_LEFT;
	}
	*exit_code = EXIT_RUN_FAILED;
	if (s->channels.write_errno) {
		fail(*exit_code, "cannot write the output: %s", strerror(s->channels.write_errno));
	} else if (s->channels.read_errno) {
		fail(*exit_code, "cannot read standard input: %s",
		     strerror(s->channels.read_errno));
	} else if (a->error.s[0]) {
		fail(*exit_code, "%s", a->error.s);
	} else if (a->exited) {
		*exit_code = a->exit_code;
		return ATTACH_EXITED;
	} else if (s->job_ended) {
		return ATTACH_JOB_ENDED;
	} else {
		fail(*exit_code, "%s", s->client->error);
	}
	return ATTACH_FAILED;
}

enum attach_end session_attach(struct client *c, const struct session_address *address,
			       bool with_terminal, int *exit_code)
{
	struct attachment a = {.with_terminal = with_terminal, .escape = AT_LINE_START};
	const int signal_fd = session_signals_catch();

	session_connection_init(&a.connection, c, address,
				(struct channels_owner){.context = &a, .handle = handle_record});
	if (signal_fd < 0 || !start_command(&a))
		a.connection.channels.write_errno = errno;
	relay(&a, signal_fd);
	channels_fini(&a.connection.channels);
	terminal_restore();
	session_signals_release();
	return report_end(&a, exit_code);
}
