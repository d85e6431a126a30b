/* Copying and flow control for the channels of a session. */
#include "net/session/channels.h"

#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <linux/sockios.h>
#include <stdlib.h>
#include <sys/ioctl.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <unistd.h>

#include "core/base/minmax.h"
#include "core/base/must.h"

/* Both sides assume the first window. It doubles while the reader keeps up. */
#define WINDOW_FIRST   (64u << 10)
#define WINDOW_MAX     (4u << 20)
#define WINDOW_SUM_MAX (32u << 20) /* no window grows beyond this total */
#define READ_MIN       4096u       /* start a new segment rather than read less */
#define CONTROL_MAX    (1u << 20)
#define DRAIN_MAX      (256u << 10) /* more than a terminal buffers */

void channels_init(struct channels *c, struct channels_owner owner)
{
	*c = (struct channels){.owner = owner};
	TAILQ_INIT(&c->list);
	session_stream_init(&c->stream);
	buffer_init(&c->control, CONTROL_MAX);
}

static bool is_connection(const struct channel *channel)
{
	return channel->kind == CHANNEL_SOCKET || channel->kind == CHANNEL_CONNECTING;
}

/* An orderly close would pass truncated data off as complete. So a connection is set to reset until
 * all its data has been written, which also holds if this process is killed. */
static void set_reset_on_close(int fd, bool resets)
{
	const struct linger linger = {.l_onoff = resets};

	(void)setsockopt(fd, SOL_SOCKET, SO_LINGER, &linger, sizeof(linger));
}

static void close_fd(const struct channel *channel, int *fd)
{
	if (*fd < 0)
		return;
	if (channel->reset)
		set_reset_on_close(*fd, true);
	close(*fd);
	*fd = -1;
}

static void remove_channel(struct channels *c, struct channel *channel)
{
	close_fd(channel, &channel->read_fd);
	close_fd(channel, &channel->write_fd);
	buffer_fini(&channel->unwritten);
	TAILQ_REMOVE(&c->list, channel, link);
	c->count--;
	c->window_sum -= channel->window;
	free(channel);
}

void channels_fini(struct channels *c)
{
	for (struct channel *channel = TAILQ_FIRST(&c->list), *next; channel; channel = next) {
		next = TAILQ_NEXT(channel, link);
		remove_channel(c, channel);
	}
	session_stream_fini(&c->stream);
	buffer_fini(&c->control);
}

static bool is_blocking_pipe(int fd)
{
	struct stat st;

	return !(fcntl(fd, F_GETFL) & O_NONBLOCK) && fstat(fd, &st) == 0 && S_ISFIFO(st.st_mode);
}

struct channel *channels_add(struct channels *c, uint32_t id, enum channel_kind kind, int read_fd,
			     int write_fd)
{
	struct channel *channel = must_malloc(sizeof(*channel));

	must(c->count < CHANNELS_MAX);
	*channel = (struct channel){.id = id,
				    .kind = kind,
				    .read_fd = read_fd,
				    .write_fd = write_fd,
				    .write_blocks = is_blocking_pipe(write_fd),
				    .credit = WINDOW_FIRST,
				    .window = WINDOW_FIRST,
				    .granted = WINDOW_FIRST};
	if (is_connection(channel))
		set_reset_on_close(write_fd, true);
	buffer_init(&channel->unwritten, 2 * (size_t)WINDOW_MAX);
	TAILQ_INSERT_HEAD(&c->list, channel, link);
	c->count++;
	c->window_sum += channel->window;
	return channel;
}

struct channel *channels_add_duplex(struct channels *c, uint32_t id, enum channel_kind kind, int fd)
{
	const int copy = fcntl(fd, F_DUPFD_CLOEXEC, 0);

	if (copy >= 0)
		return channels_add(c, id, kind, fd, copy);
	close(fd);
	return NULL;
}

struct channel *channels_find(const struct channels *c, uint32_t id)
{
	struct channel *channel = TAILQ_FIRST(&c->list);

	while (channel && channel->id != id)
		channel = TAILQ_NEXT(channel, link);
	return channel;
}

static size_t unwritten_len(const struct channel *channel)
{
	return channel->unwritten.len - channel->unwritten_start;
}

bool channels_have_read_all(const struct channels *c)
{
	const struct channel *channel = TAILQ_FIRST(&c->list);

	while (channel && channel->read_fd < 0)
		channel = TAILQ_NEXT(channel, link);
	return channel == NULL;
}

bool channels_have_written_all(const struct channels *c)
{
	const struct channel *channel = TAILQ_FIRST(&c->list);

	while (channel && (channel->write_fd < 0 || unwritten_len(channel) == 0))
		channel = TAILQ_NEXT(channel, link);
	return channel == NULL;
}

static bool has_unsent_data(int socket_fd)
{
	int len = 0;

	return ioctl(socket_fd, SIOCOUTQNSD, &len) == 0 && len > 0;
}

/* A reset discards what the kernel holds for a slow reader. */
static bool has_delivered_all(const struct channel *channel)
{
	if (!channel->end_received || unwritten_len(channel) > 0)
		return false;
	return !channel->ends_with_session || !has_unsent_data(channel->write_fd);
}

uint32_t channels_count_unfinished(const struct channels *c)
{
	const struct channel *channel;
	uint32_t count = 0;

	TAILQ_FOREACH (channel, &c->list, link) {
		if (channel->write_fd >= 0 && !has_delivered_all(channel))
			count++;
	}
	return count;
}

void channels_send(struct channels *c, const struct record *record)
{
	uint8_t *space = buffer_reserve(&c->control, RECORD_HEADER_LEN + record->data.len);

	must(record->data.len <= RECORD_TEXT_MAX);
	c->overflowed |= space == NULL;
	if (space == NULL)
		return;
	record_encode_header(record, space);
	if (record->data.len > 0)
		memcpy(space + RECORD_HEADER_LEN, record->data.data, record->data.len);
	c->control.len += RECORD_HEADER_LEN + record->data.len;
}

static void send_for(struct channels *c, const struct channel *channel, enum record_type type,
		     uint32_t value)
{
	channels_send(
		c, &(struct record){.type = (uint8_t)type, .channel = channel->id, .value = value});
}

static void reset_channel(struct channels *c, struct channel *channel, enum reset_cause cause,
			  const char *message)
{
	channel->reset = true;
	close_fd(channel, &channel->read_fd);
	close_fd(channel, &channel->write_fd);
	channels_send(c, &(struct record){.type = RECORD_RESET,
					  .channel = channel->id,
					  .value = cause,
					  .data = bytes_str(message)});
}

void channels_reset(struct channels *c, struct channel *channel, const char *message)
{
	reset_channel(c, channel, RESET_BY_CONNECTION, message);
}

static bool is_idle_connection(const struct channel *channel)
{
	uint8_t byte;

	if (channel->kind != CHANNEL_SOCKET || channel->read_fd < 0 || unwritten_len(channel) > 0)
		return false;
	return recv(channel->read_fd, &byte, 1, MSG_PEEK | MSG_DONTWAIT) < 0 && errno == EAGAIN;
}

void channels_reset_idle(struct channels *c)
{
	struct channel *channel;

	TAILQ_FOREACH (channel, &c->list, link) {
		if (is_idle_connection(channel))
			reset_channel(c, channel, RESET_BY_SESSION_END, "");
	}
}

/* --- Writing --- */

static void fail_write(struct channels *c, struct channel *channel)
{
	if (c->write_errno == 0 && (channel->kind == CHANNEL_TERMINAL ||
				    (channel->kind == CHANNEL_FILES && errno != EPIPE)))
		c->write_errno = errno;
	/* The write has consumed the error, so the read will see an orderly end. */
	channel->reset |= errno == ECONNRESET;
	close_fd(channel, &channel->write_fd);
	buffer_fini(&channel->unwritten);
	channel->unwritten_start = 0;
	send_for(c, channel, RECORD_STOP, 0);
}

/* Returns the number of bytes written. A failure ends this direction. */
static size_t write_some(struct channels *c, struct channel *channel, struct bytes data)
{
	if (channel->write_blocks) {
		if (poll(&(struct pollfd){.fd = channel->write_fd, .events = POLLOUT}, 1, 0) <= 0)
			return 0;
		data.len = min_u64(data.len, PIPE_BUF);
	}
	ssize_t n = send(channel->write_fd, data.data, data.len, MSG_DONTWAIT | MSG_NOSIGNAL);

	if (n < 0 && errno == ENOTSOCK)
		n = write(channel->write_fd, data.data, data.len);
	if (n < 0 && errno != EAGAIN && errno != EINTR)
		fail_write(c, channel);
	if (n <= 0)
		return 0;
	c->written += (size_t)n;
	return (size_t)n;
}

static void grant_credit(struct channels *c, struct channel *channel)
{
	const uint32_t used = channel->granted + (uint32_t)unwritten_len(channel);

	if (channel->window - used < channel->window / 8)
		return;
	if (unwritten_len(channel) == 0 && channel->window < WINDOW_MAX &&
	    c->window_sum < WINDOW_SUM_MAX && channel->kind != CHANNEL_TERMINAL &&
	    channel->kind != CHANNEL_PTY) {
		c->window_sum += channel->window;
		channel->window *= 2;
	}
	send_for(c, channel, RECORD_CREDIT, channel->window - used);
	channel->granted += channel->window - used;
}

static void after_write(struct channels *c, struct channel *channel)
{
	if (channel->write_fd < 0 || channel->kind == CHANNEL_CONNECTING)
		return;
	if (!channel->end_received)
		grant_credit(c, channel);
	if (!has_delivered_all(channel))
		return;
	if (channel->kind == CHANNEL_SOCKET && !channel->reset) {
		set_reset_on_close(channel->write_fd, false);
		(void)shutdown(channel->write_fd, SHUT_WR);
	}
	if (channel->kind == CHANNEL_PTY)
		(void)!write(channel->write_fd, "\4\4", 2); /* the first may only end a line */
	close_fd(channel, &channel->write_fd);
}

static void flush_channel(struct channels *c, struct channel *channel)
{
	if (channel->kind == CHANNEL_CONNECTING)
		c->owner.connected(c->owner.context, channel);
	if (channel->write_fd >= 0 && unwritten_len(channel) > 0) {
		const size_t written =
			write_some(c, channel,
				   bytes_of(channel->unwritten.data + channel->unwritten_start,
					    unwritten_len(channel)));

		channel->unwritten_start += written;
	}
	if (unwritten_len(channel) == 0) {
		buffer_fini(&channel->unwritten);
		channel->unwritten_start = 0;
	} else if (channel->unwritten_start >= unwritten_len(channel)) {
		buffer_consume(&channel->unwritten, channel->unwritten_start);
		channel->unwritten_start = 0;
	}
	after_write(c, channel);
}

static bool receive_data(struct channels *c, struct channel *channel, struct bytes data)
{
	size_t written = 0;

	if (data.len > channel->granted || channel->end_received)
		return false;
	channel->granted -= (uint32_t)data.len;
	if (channel->write_fd >= 0 && unwritten_len(channel) == 0 &&
	    channel->kind != CHANNEL_CONNECTING)
		written = write_some(c, channel, data);
	return channel->write_fd < 0 || written == data.len ||
	       buffer_append(&channel->unwritten,
			     bytes_of(data.data + written, data.len - written)) == OK;
}

static bool receive_record(struct channels *c, const struct record *record)
{
	struct channel *channel =
		record->type <= RECORD_RESET ? channels_find(c, record->channel) : NULL;

	c->close_is_tagged |= record->type == RECORD_CLOSE_IS_TAGGED;
	if (record->type >= RECORD_RESET)
		c->owner.handle(c->owner.context, record);
	if (channel == NULL)
		return true;
	if (record->type == RECORD_DATA && !receive_data(c, channel, record->data))
		return false;
	if (record->type == RECORD_CREDIT)
		channel->credit =
			(uint32_t)min_u64((uint64_t)channel->credit + record->value, UINT32_MAX);
	if (record->type == RECORD_RESET) {
		channel->reset = true;
		channel->ends_with_session = record->value == RESET_BY_SESSION_END;
	}
	channel->end_received |= record->type == RECORD_END || record->type == RECORD_RESET;
	if (record->type == RECORD_STOP || record->type == RECORD_RESET)
		close_fd(channel, &channel->read_fd);
	after_write(c, channel);
	return true;
}

static bool deliver_records(void *context, struct bytes data)
{
	struct channels *c = context;
	struct record record;

	while (data.len > 0)
		if (!record_decode(&data, &record) || !receive_record(c, &record))
			return false;
	return !c->overflowed;
}

bool channels_receive(struct channels *c, const struct session_segment *segment)
{
	return session_stream_receive(&c->stream, segment, deliver_records, c);
}

/* --- Reading --- */

void channel_drain(struct channel *channel)
{
	channel->drain_left = DRAIN_MAX;
}

void channels_stop_reading(struct channels *c)
{
	c->stopped = true;
}

/* Returns whether none is left. */
static bool flush_control(struct channels *c)
{
	struct bytes rest = buffer_bytes(&c->control);
	struct record record;

	for (struct bytes next = rest; record_decode(&next, &record); rest = next) {
		struct buffer *segment = session_stream_space(&c->stream, rest.len - next.len);

		if (segment == NULL)
			break;
		must_ok(buffer_append(segment, bytes_of(rest.data, rest.len - next.len)));
	}
	buffer_consume(&c->control, c->control.len - rest.len);
	return rest.len == 0;
}

/* Reading such a terminal returns 0, as if Ctrl-D had been typed. */
static bool is_hung_up(int fd)
{
	return !isatty(fd) && errno == EIO;
}

static void end_input(struct channels *c, struct channel *channel, int errnum)
{
	const bool is_local = channel->kind == CHANNEL_FILES || channel->kind == CHANNEL_TERMINAL;

	if (is_connection(channel) && (errnum != 0 || channel->reset)) {
		channels_reset(c, channel, "");
		return;
	}
	if (is_local && errnum == 0 && is_hung_up(channel->read_fd))
		errnum = EIO;
	close_fd(channel, &channel->read_fd);
	/* After a failure the data is incomplete, so the peer must not see its end. */
	if (!is_local || errnum == 0)
		send_for(c, channel, RECORD_END, 0);
	else if (c->read_errno == 0)
		c->read_errno = errnum;
}

static bool may_read(const struct channel *channel)
{
	return channel->read_fd >= 0 && channel->credit > 0 && channel->kind != CHANNEL_CONNECTING;
}

static void read_channel(struct channels *c, struct channel *channel, struct buffer *segment)
{
	const size_t max_len =
		min_u64(channel->credit, SESSION_SEGMENT_MAX - segment->len - RECORD_HEADER_LEN);
	uint8_t *space = buffer_reserve(segment, RECORD_HEADER_LEN + max_len);

	must(space != NULL);
	uint8_t *data = space + RECORD_HEADER_LEN;
	const ssize_t n = read(channel->read_fd, data, max_len);
	const int errnum = n < 0 ? errno : 0;

	channel->readable = false;
	if (errnum == EINTR || (errnum == EAGAIN && channel->drain_left == 0))
		return;
	if (n <= 0) {
		end_input(c, channel, errnum);
		return;
	}
	const size_t len =
		c->owner.filter ? c->owner.filter(c->owner.context, data, (size_t)n) : (size_t)n;

	record_encode_header(&(struct record){.type = RECORD_DATA,
					      .channel = channel->id,
					      .data = bytes_of(data, len)},
			     space);
	segment->len += RECORD_HEADER_LEN + len;
	channel->credit -= (uint32_t)len;
	if (channel->drain_left > len)
		channel->drain_left -= (uint32_t)len;
	else if (channel->drain_left > 0)
		end_input(c, channel, 0);
}

void channels_fill(struct channels *c)
{
	/* Each channel that has had its turn moves to the end. */
	for (uint32_t left = c->count; left > 0 && flush_control(c); left--) {
		struct channel *channel = TAILQ_FIRST(&c->list);

		if (may_read(channel) && (channel->readable || channel->drain_left > 0)) {
			struct buffer *segment =
				session_stream_space(&c->stream, RECORD_HEADER_LEN + READ_MIN);

			if (segment == NULL)
				break;
			read_channel(c, channel, segment);
		}
		TAILQ_REMOVE(&c->list, channel, link);
		TAILQ_INSERT_TAIL(&c->list, channel, link);
		if (channel->read_fd < 0 && channel->write_fd < 0)
			remove_channel(c, channel);
	}
	(void)flush_control(c);
}

void channels_wait(struct channels *c, struct pollfd *own, uint32_t own_count, int timeout_ms)
{
	static struct pollfd fds[CHANNELS_OWN_FDS_MAX + 2 * CHANNELS_MAX];
	static struct channel *owners[CHANNELS_OWN_FDS_MAX + 2 * CHANNELS_MAX];
	const bool has_room = !c->stopped && session_stream_is_writable(&c->stream);
	struct channel *channel;
	uint32_t count = own_count;

	must(own_count <= CHANNELS_OWN_FDS_MAX);
	memcpy(fds, own, own_count * sizeof(*own));
	if (has_room && c->control.len > 0)
		timeout_ms = 0;
	TAILQ_FOREACH (channel, &c->list, link) {
		if (has_room && may_read(channel)) {
			timeout_ms = channel->drain_left > 0 ? 0 : timeout_ms;
			owners[count] = channel;
			fds[count++] = (struct pollfd){.fd = channel->read_fd, .events = POLLIN};
		}
		if (channel->write_fd >= 0 &&
		    (unwritten_len(channel) > 0 || channel->kind == CHANNEL_CONNECTING)) {
			owners[count] = channel;
			fds[count++] = (struct pollfd){.fd = channel->write_fd, .events = POLLOUT};
		}
	}
	const bool any = poll(fds, count, timeout_ms) > 0;

	for (uint32_t i = 0; i < own_count; i++)
		own[i].revents = (short)(any ? fds[i].revents : 0);
	for (uint32_t i = own_count; any && i < count; i++) {
		if (fds[i].revents && fds[i].events == POLLIN)
			owners[i]->readable = true;
		else if (fds[i].revents)
			flush_channel(c, owners[i]);
	}
}
