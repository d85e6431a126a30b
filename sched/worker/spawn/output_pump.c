/* Moves job output from pipes to files. */
#include "sched/worker/spawn/output_pump.h"

#include <errno.h>
#include <fcntl.h>
#include <poll.h>
#include <stdint.h>
#include <stdio.h>
#include <string.h>
#include <sys/eventfd.h>
#include <sys/inotify.h>
#include <sys/ioctl.h>
#include <sys/stat.h>
#include <unistd.h>

#include "core/base/bytes_ops.h"
#include "core/base/minmax.h"
#include "core/base/must.h"
#include "core/os/fd.h"

#define SPLICE_MAX         (1u << 20)  /* bytes per call */
#define THREAD_STACK_SIZE  (64u << 10) /* the thread only makes system calls */
#define DISK_FULL_RETRY_MS 100
#define DISK_FULL_RETRIES  600u /* one minute; after that, output is discarded */
/* A file is checked for its removal after so many bytes, and at this interval while its writer waits. */
#define REMOVAL_CHECK_BYTES (4u << 20)
#define REMOVAL_CHECK_MS    1000

/* A new child copies the keeper's descriptors up to the highest that it needs (exec_child.c). Those
 * of running pumps move above this number, which leaves the low ones to launches. */
#define RUNNING_FD_MIN 256

enum transfer_result { TRANSFER_PROGRESS, TRANSFER_DRAINED, TRANSFER_EOF, TRANSFER_DISK_FULL };

static void close_all(int fds[STREAM_COUNT])
{
	for (uint32_t i = 0; i < STREAM_COUNT; i++) {
		fd_close(fds[i]);
		fds[i] = -1;
	}
}

/* The keeper may lack the permission for this once the pipe belongs to the job's user. */
static void watch_end_mark(struct output_pump *p)
{
	char path[32];

	snprintf(path, sizeof(path), "/proc/self/fd/%d", p->pipe_fds[STREAM_OUT]);
	p->mark_wd = inotify_add_watch(p->inotify_fd, path, IN_ATTRIB);
}

static void close_pipes(struct output_pump *p)
{
	if (p->mark_wd > 0)
		inotify_rm_watch(p->inotify_fd, p->mark_wd);
	p->mark_wd = 0;
	close_all(p->pipe_fds);
}

bool output_pump_open(struct output_pump *p, const char *const paths[STREAM_COUNT], uid_t uid,
		      int inotify_fd, int write_fds[STREAM_COUNT])
{
	*p = (struct output_pump){.paths = {paths[0], paths[1]},
				  .pipe_fds = {-1, -1},
				  .file_fds = {-1, -1},
				  .wake_fd = -1,
				  .allowed_size = {UINT64_MAX, UINT64_MAX},
				  .inotify_fd = inotify_fd};
	write_fds[STREAM_OUT] = write_fds[STREAM_ERR] = -1;
	for (uint32_t i = 0; i < STREAM_COUNT; i++) {
		int ends[2];

		if (pipe2(ends, O_CLOEXEC) != 0)
			goto fail;
		p->pipe_fds[i] = ends[0];
		write_fds[i] = ends[1];
		if (i == STREAM_OUT && inotify_fd >= 0)
			watch_end_mark(p);
		if (uid != geteuid() && fchown(ends[1], uid, (gid_t)-1) != 0)
			goto fail;
	}
	return true;
fail:
	close_all(write_fds);
	close_pipes(p);
	return false;
}

static bool open_file(struct output_pump *p, uint32_t stream)
{
	if (p->file_fds[stream] >= 0)
		return true;
	p->file_fds[stream] =
		open(p->paths[stream], O_WRONLY | O_CREAT | O_CLOEXEC | O_NOFOLLOW, 0640);
	if (p->file_fds[stream] >= 0)
		(void)lseek(p->file_fds[stream], 0, SEEK_END);
	return p->file_fds[stream] >= 0;
}

/* Send the rest of the stream to /dev/null so that the job does not block forever. If errno is
 * ENOENT, the directory was removed on purpose and the output does not count as lost. */
static enum transfer_result discard_stream(struct output_pump *p, uint32_t stream)
{
	const bool removed = errno == ENOENT;
	int null_fd = open("/dev/null", O_WRONLY | O_CLOEXEC);

	if (null_fd < 0)
		return TRANSFER_DISK_FULL;
	fd_close(p->file_fds[stream]);
	p->file_fds[stream] = null_fd;
	p->is_discarding[stream] = !removed;
	return TRANSFER_PROGRESS;
}

/* No limit can reach a file that has lost its name. It would grow without end, or block its writer. */
static void discard_if_removed(struct output_pump *p, uint32_t stream)
{
	struct stat opened, named;

	p->unchecked_bytes[stream] = 0;
	if (fstat(p->file_fds[stream], &opened) != 0 || !S_ISREG(opened.st_mode))
		return;
	if (stat(p->paths[stream], &named) == 0 ? named.st_ino == opened.st_ino : errno != ENOENT)
		return;
	errno = ENOENT;
	(void)discard_stream(p, stream);
}

/* `len` is at most OUTPUT_TAIL_MAX. */
static void add_lost_bytes(struct output_pump *p, uint32_t stream, const uint8_t *bytes, size_t len)
{
	p->lost_bytes[stream] += len;
	if (p->lost_tail == NULL)
		return;
	uint8_t *tail = p->lost_tail[stream];

	memmove(tail, tail + len, OUTPUT_TAIL_MAX - len);
	memcpy(tail + OUTPUT_TAIL_MAX - len, bytes, len);
}

void output_pump_copy_lost_tail(const struct output_pump *p, uint32_t stream, struct buffer *out)
{
	const size_t len = (size_t)min_u64(p->lost_bytes[stream], OUTPUT_TAIL_MAX);

	buffer_fini(out);
	buffer_init(out, OUTPUT_TAIL_MAX);
	buffer_must_append(out, bytes_of(p->lost_tail[stream] + OUTPUT_TAIL_MAX - len, len));
}

/* For file systems without splice, and for a stream whose file has failed. Returns what splice would. */
static ssize_t copy_bytes(struct output_pump *p, uint32_t stream, size_t budget)
{
	const int from = p->pipe_fds[stream];
	struct pollfd readable = {.fd = from, .events = POLLIN};
	uint8_t bytes[OUTPUT_TAIL_MAX];

	if (poll(&readable, 1, 0) == 0) {
		errno = EAGAIN;
		return -1;
	}
	ssize_t len = read(from, bytes, budget < sizeof(bytes) ? budget : sizeof(bytes));
	if (len <= 0)
		return len;
	if (p->is_discarding[stream]) {
		add_lost_bytes(p, stream, bytes, (size_t)len);
		return len;
	}
	const ssize_t written = write(p->file_fds[stream], bytes, (size_t)len);
	const size_t stored = written > 0 ? (size_t)written : 0;

	if (written == len)
		return len;
	add_lost_bytes(p, stream, bytes + stored, (size_t)len - stored);
	errno = EIO;
	return -1;
}

/* Move up to `*budget` bytes from the pipe to the file, and subtract the amount moved. */
static enum transfer_result transfer(struct output_pump *p, uint32_t stream, size_t *budget)
{
	ssize_t len = -1;

	if (!p->is_discarding[stream] && open_file(p, stream))
		len = splice(p->pipe_fds[stream], NULL, p->file_fds[stream], NULL, *budget,
			     SPLICE_F_NONBLOCK);
	if (p->is_discarding[stream] || (len < 0 && errno == EINVAL))
		len = copy_bytes(p, stream, *budget);
	*budget -= len > 0 ? (size_t)len : 0;
	p->unchecked_bytes[stream] += len > 0 ? (uint64_t)len : 0;
	if (len >= 0)
		return len > 0 ? TRANSFER_PROGRESS : TRANSFER_EOF;
	if (errno == EAGAIN || errno == EINTR)
		return TRANSFER_DRAINED;
	return errno == ENOSPC || errno == EDQUOT ? TRANSFER_DISK_FULL : discard_stream(p, stream);
}

/* The bytes that the stream may add to its file in the next transfer. */
static size_t stream_budget(const struct output_pump *p, uint32_t stream)
{
	const uint64_t allowed = atomic_load(&p->allowed_size[stream]);

	if (allowed == UINT64_MAX)
		return SPLICE_MAX;
	const off_t size = lseek(p->file_fds[stream], 0, SEEK_CUR);

	if (size < 0)
		return SPLICE_MAX;
	return (size_t)min_u64(allowed - min_u64(allowed, (uint64_t)size), SPLICE_MAX);
}

/* Wait until a stream that may grow has data, and return its budget; that of any other stream is 0. */
static void wait_for_data(struct output_pump *p, const bool is_open[STREAM_COUNT],
			  size_t budget[STREAM_COUNT])
{
	struct pollfd fds[STREAM_COUNT + 1] = {
		[STREAM_COUNT] = {.fd = p->wake_fd, .events = POLLIN}};
	int timeout_ms = -1;
	eventfd_t count;

	for (uint32_t i = 0; i < STREAM_COUNT; i++) {
		if (output_pump_is_waiting(p, i) || p->unchecked_bytes[i] >= REMOVAL_CHECK_BYTES)
			discard_if_removed(p, i);
		budget[i] = is_open[i] ? stream_budget(p, i) : 0;
		atomic_store(&p->is_waiting[i], is_open[i] && budget[i] == 0);
		if (output_pump_is_waiting(p, i))
			timeout_ms = REMOVAL_CHECK_MS;
		fds[i] = (struct pollfd){.fd = budget[i] > 0 ? p->pipe_fds[i] : -1,
					 .events = POLLIN};
	}
	(void)poll(fds, STREAM_COUNT + 1, timeout_ms);
	if (fds[STREAM_COUNT].revents != 0)
		(void)eventfd_read(p->wake_fd, &count);
	for (uint32_t i = 0; i < STREAM_COUNT; i++)
		if (fds[i].revents == 0)
			budget[i] = 0;
}

static void *pump_thread(void *arg)
{
	struct output_pump *p = arg;
	struct pollfd wake = {.fd = p->wake_fd, .events = POLLIN};
	bool is_open[STREAM_COUNT] = {true, true}; /* until all writers have closed the pipe */
	uint32_t retries = 0;

	while (!atomic_load(&p->is_stopping)) {
		size_t budget[STREAM_COUNT];
		bool full = false;

		wait_for_data(p, is_open, budget);
		for (uint32_t i = 0; i < STREAM_COUNT; i++) {
			enum transfer_result result =
				budget[i] > 0 ? transfer(p, i, &budget[i]) : TRANSFER_DRAINED;

			if (result == TRANSFER_DISK_FULL && retries >= DISK_FULL_RETRIES)
				result = discard_stream(p, i);
			full = full || result == TRANSFER_DISK_FULL;
			if (result == TRANSFER_EOF)
				is_open[i] = false;
		}
		retries = full ? retries + 1 : 0;
		if (full && !atomic_load(&p->is_stopping))
			(void)poll(&wake, 1, DISK_FULL_RETRY_MS);
	}
	return NULL;
}

static void wake_thread(struct output_pump *p)
{
	const int err = eventfd_write(p->wake_fd, 1);

	must(err == 0);
}

void output_pump_allow(struct output_pump *p, uint32_t stream, uint64_t size)
{
	if (atomic_exchange(&p->allowed_size[stream], size) != size && p->running)
		wake_thread(p);
}

/* Keeps the descriptor where it is if there is no room. */
static void move_above_launches(int *fd)
{
	const int moved =
		*fd >= 0 && *fd < RUNNING_FD_MIN ? fcntl(*fd, F_DUPFD_CLOEXEC, RUNNING_FD_MIN) : -1;

	if (moved < 0)
		return;
	close(*fd);
	*fd = moved;
}

bool output_pump_start(struct output_pump *p)
{
	pthread_attr_t attr;

	if (p->running)
		return true;
	for (uint32_t i = 0; i < STREAM_COUNT; i++)
		(void)open_file(p, i); /* inotify needs the files; transfer() retries on failure */
	p->wake_fd = eventfd(0, EFD_CLOEXEC);
	if (p->wake_fd < 0)
		return false;
	for (uint32_t i = 0; i < STREAM_COUNT; i++) {
		move_above_launches(&p->pipe_fds[i]);
		move_above_launches(&p->file_fds[i]);
	}
	move_above_launches(&p->wake_fd);
	pthread_attr_init(&attr);
	(void)pthread_attr_setstacksize(&attr, THREAD_STACK_SIZE);
	p->running = pthread_create(&p->thread, &attr, pump_thread, p) == 0;
	pthread_attr_destroy(&attr);
	if (!p->running)
		close(p->wake_fd);
	return p->running;
}

bool output_pump_is_empty(const struct output_pump *p)
{
	struct pollfd fds[STREAM_COUNT] = {{.fd = p->pipe_fds[STREAM_OUT], .events = POLLIN},
					   {.fd = p->pipe_fds[STREAM_ERR], .events = POLLIN}};

	return poll(fds, STREAM_COUNT, 0) == 0 || !((fds[0].revents | fds[1].revents) & POLLIN);
}

/* Move only the bytes that are in the pipe now: an orphan of the job could keep writing forever. */
static void drain_pipe(struct output_pump *p, uint32_t stream)
{
	enum transfer_result result = TRANSFER_PROGRESS;
	int pending = 0;
	int err = ioctl(p->pipe_fds[stream], FIONREAD, &pending);

	must(err == 0);
	size_t left = (size_t)pending;

	while (left > 0 && result == TRANSFER_PROGRESS) {
		result = transfer(p, stream, &left);
		if (result == TRANSFER_DISK_FULL) {
			p->is_discarding[stream] = true;
			result = TRANSFER_PROGRESS;
		}
	}
}

bool output_pump_close(struct output_pump *p)
{
	if (p->running) {
		atomic_store(&p->is_stopping, true);
		wake_thread(p);
		const int err = pthread_join(p->thread, NULL);
		must(err == 0);
		close(p->wake_fd);
		p->running = false;
	}
	for (uint32_t i = 0; i < STREAM_COUNT && p->pipe_fds[i] >= 0; i++)
		drain_pipe(p, i);
	const bool has_files = p->file_fds[STREAM_OUT] >= 0 || p->file_fds[STREAM_ERR] >= 0;
	close_pipes(p);
	close_all(p->file_fds);
	return has_files;
}
