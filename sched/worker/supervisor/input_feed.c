/* Writes stored input, or runs the helper that receives streamed input. */
#include "sched/worker/supervisor/input_feed.h"

#include <errno.h>
#include <fcntl.h>
#include <signal.h>
#include <stdlib.h>
#include <string.h>
#include <sys/ioctl.h>
#include <sys/socket.h>
#include <unistd.h>

#include "core/base/must.h"
#include "core/os/fd.h"
#include "core/os/process.h"
#include "sched/shared/proto/exec/session_argv.h"
#include "sched/worker/report/report.h"

#define LOST_CHECK_MS 100
/* More than the helper needs for its last report. The job can have stopped it. */
#define HELPER_EXIT_MS 3000

bool input_feed_open(struct input_feed *feed, const struct job_plan *plan,
		     stdin_reader *read_stored)
{
	int ends[2];

	*feed = (struct input_feed){.read_fd = -1,
				    .write_fd = -1,
				    .helper_fd = -1,
				    .read_stored = read_stored,
				    .session = plan->input_session};
	if (!read_stored && !feed->session)
		return true;
	/* Also for a stored file, which the job's user could not reopen as /dev/stdin. */
	if (pipe2(ends, O_CLOEXEC) != 0)
		return false;
	feed->state = read_stored ? INPUT_STORED : INPUT_STREAMED;
	feed->read_fd = ends[0];
	feed->write_fd = ends[1];
	if (feed->session) {
		(void)fcntl(SESSION_PROGRAM_FD, F_SETFD, FD_CLOEXEC);
		(void)fcntl(SESSION_LISTENER_FD, F_SETFD, FD_CLOEXEC);
	}
	return fcntl(feed->write_fd, F_SETFL, O_NONBLOCK) == 0;
}

static void start_helper(struct input_feed *feed)
{
	struct session_spec spec = {.kind = SESSION_INPUT};

	must_ok(id_parse(feed->session, &spec.id));
	const char **argv = session_argv(&spec, 0, (const char *const[]){"-", NULL});
	const struct process_options options = {.argv = (char *const *)argv,
						.fds = {{feed->write_fd, STDOUT_FILENO},
							{SESSION_PROGRAM_FD, SESSION_PROGRAM_FD},
							{SESSION_LISTENER_FD, SESSION_LISTENER_FD}},
						.fd_count = 3};

	feed->helper_fd = process_spawn_connected(options, &feed->helper);
	if (feed->helper_fd < 0) {
		report_hint("cannot start the receiver of standard input: %s",
			    strerror(-feed->helper_fd));
		feed->helper_fd = -1;
		feed->helper = 0;
		feed->state = INPUT_LOST;
	}
	free(argv);
	close(SESSION_PROGRAM_FD);
	close(SESSION_LISTENER_FD);
}

void input_feed_start(struct input_feed *feed)
{
	fd_close(feed->read_fd);
	feed->read_fd = -1;
	if (feed->state == INPUT_STREAMED)
		start_helper(feed);
}

static void end_input(struct input_feed *feed)
{
	close(feed->write_fd);
	feed->write_fd = -1;
	feed->state = INPUT_COMPLETE;
}

struct pollfd input_feed_events(const struct input_feed *feed, int *timeout_ms)
{
	const bool is_lost = feed->state == INPUT_LOST || feed->state == INPUT_MARKED;

	if (is_lost && (*timeout_ms < 0 || *timeout_ms > LOST_CHECK_MS))
		*timeout_ms = LOST_CHECK_MS;
	return (struct pollfd){.fd = feed->state == INPUT_STORED ? feed->write_fd : -1,
			       .events = POLLOUT};
}

void input_feed_note_exit(struct input_feed *feed, pid_t pid, int status)
{
	if (pid != feed->helper)
		return;
	feed->helper = 0;
	if (status == 0)
		end_input(feed);
	else
		feed->state = INPUT_LOST;
}

static bool write_stored(struct input_feed *feed)
{
	if (feed->unwritten.len == 0) {
		const void *data = NULL;
		const ssize_t len = feed->read_stored(&data);

		if (len == 0)
			end_input(feed);
		if (len <= 0)
			return len == 0;
		feed->unwritten = bytes_of(data, (size_t)len);
	}
	const ssize_t written = write(feed->write_fd, feed->unwritten.data, feed->unwritten.len);

	if (written >= 0)
		feed->unwritten = bytes_of(feed->unwritten.data + written,
					   feed->unwritten.len - (size_t)written);
	else if (errno == EPIPE)
		end_input(feed);
	else if (errno != EAGAIN)
		return report("cannot pass on the job's input: %s", strerror(errno));
	return true;
}

static bool is_empty(const struct input_feed *feed)
{
	int unread = 0;

	return ioctl(feed->write_fd, FIONREAD, &unread) == 0 && unread == 0;
}

static bool check_mark(const struct input_feed *feed)
{
	if (feed->state != INPUT_MARKED || !is_empty(feed))
		return true;
	return report(
		"the job reads standard input, but no more can come: its `witan run` has left, "
		"cannot be reached, or has given the reason; --stdin stores the input with the "
		"job");
}

static void leave_mark(struct input_feed *feed)
{
	if (write(feed->write_fd, "", 1) == 1)
		feed->state = INPUT_MARKED;
	else if (errno == EPIPE)
		end_input(feed);
}

bool input_feed_turn(struct input_feed *feed, short revents)
{
	if (feed->state == INPUT_STORED && revents)
		return write_stored(feed);
	if (feed->state == INPUT_LOST && is_empty(feed))
		leave_mark(feed);
	return check_mark(feed);
}

static void stop_helper(struct input_feed *feed)
{
	struct pollfd exit = {.fd = feed->helper_fd, .events = POLLIN};

	(void)shutdown(feed->helper_fd, SHUT_WR);
	const bool has_exited = poll(&exit, 1, HELPER_EXIT_MS) > 0;

	input_feed_note_exit(feed, feed->helper,
			     has_exited ? process_wait(feed->helper) : process_kill(feed->helper));
}

bool input_feed_finish(struct input_feed *feed)
{
	if (feed->helper != 0)
		stop_helper(feed);
	fd_close(feed->helper_fd);
	feed->helper_fd = -1;
	return check_mark(feed);
}
