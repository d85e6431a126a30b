/* Looks at standard input with pread(), tee() or MSG_PEEK. */
#include "cli/session/input_source.h"

#include <errno.h>
#include <fcntl.h>
#include <poll.h>
#include <stdio.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <unistd.h>

#include "cli/job/submit/standard_input.h"
#include "core/base/minmax.h"
#include "core/os/fd.h"

static bool fail_with(struct input_source *source, const char *action, const char *cause)
{
	snprintf(source->error, sizeof(source->error), "cannot %s: %s", action, cause);
	return false;
}

static bool fail_to_read(struct input_source *source)
{
	return fail_with(source, "read standard input", strerror(errno));
}

bool input_source_open(struct input_source *source)
{
	struct stat st;

	*source = (struct input_source){
		.kind = INPUT_DEVICE, .start = lseek(STDIN_FILENO, 0, SEEK_CUR), .copy_fd = -1};
	if (fstat(STDIN_FILENO, &st) != 0)
		return fail_to_read(source);
	source->modified = st.st_mtim;
	if ((S_ISREG(st.st_mode) || S_ISBLK(st.st_mode)) && source->start >= 0)
		source->kind = INPUT_FILE;
	else if (S_ISSOCK(st.st_mode))
		source->kind = INPUT_SOCKET;
	else if (S_ISFIFO(st.st_mode))
		source->kind = INPUT_PIPE;
	return source->kind != INPUT_PIPE || pipe2(source->tee_fds, O_CLOEXEC) == 0 ||
	       fail_to_read(source);
}

bool input_source_may_block(const struct input_source *source, uint64_t offset)
{
	return source->kind != INPUT_FILE && offset == source->seen && !source->has_ended;
}

/* --- Consuming --- */

/* The data is there, unless another process has read it. */
static bool discard(struct input_source *source, uint64_t count)
{
	static uint8_t data[1 << 16];

	while (count > 0) {
		struct pollfd input = {.fd = STDIN_FILENO, .events = POLLIN};
		const ssize_t n = poll(&input, 1, 0) > 0
					  ? read(STDIN_FILENO, data, min_u64(count, sizeof(data)))
					  : 0;

		if (n < 0)
			return fail_to_read(source);
		if (n == 0)
			return fail_with(source, "pass on standard input",
					 "another process reads it too");
		count -= (uint64_t)n;
	}
	return true;
}

bool input_source_consume(struct input_source *source, uint64_t offset)
{
	const uint64_t before = source->consumed;

	source->consumed = max_u64(before, min_u64(offset, source->seen));
	if (source->consumed == before || source->kind == INPUT_DEVICE)
		return true;
	if (source->kind != INPUT_FILE)
		return discard(source, source->consumed - before);
	return lseek(STDIN_FILENO, source->start + (off_t)source->consumed, SEEK_SET) >= 0 ||
	       fail_to_read(source);
}

/* --- Reading new data --- */

static ssize_t look(struct input_source *source, uint8_t *data, size_t size)
{
	if (source->kind == INPUT_FILE)
		return pread(STDIN_FILENO, data, size, source->start + (off_t)source->seen);
	if (source->kind == INPUT_SOCKET)
		return recv(STDIN_FILENO, data, size, MSG_PEEK | MSG_DONTWAIT);
	if (source->kind == INPUT_DEVICE)
		return read(STDIN_FILENO, data, size);
	const ssize_t n = tee(STDIN_FILENO, source->tee_fds[1], size, SPLICE_F_NONBLOCK);

	/* A pipe in packet mode gives one packet for each read. */
	for (ssize_t done = 0, part = 0; done < n; done += part) {
		part = read(source->tee_fds[0], data + done, (size_t)(n - done));
		if (part < 0)
			return -1;
	}
	return n;
}

/* Only a later attempt needs the copy, so a failure counts only then. */
static void keep_copy(struct input_source *source, struct bytes data)
{
	if (source->kind == INPUT_FILE || source->copy_errno != 0)
		return;
	if (source->copy_fd < 0)
		source->copy_fd = standard_input_create_copy();
	if (source->seen + data.len > INPUT_COPY_MAX)
		errno = EFBIG;
	else if (source->copy_fd >= 0 && fd_write_all(source->copy_fd, data))
		return;
	source->copy_errno = errno;
	fd_close(source->copy_fd);
	source->copy_fd = -1;
}

static ssize_t read_new(struct input_source *source, uint8_t *data, size_t size)
{
	if (!input_source_consume(source, source->seen))
		return -1;
	const ssize_t n = look(source, data, size);

	if (n < 0 && errno == EAGAIN)
		return 0;
	if (n < 0) {
		fail_to_read(source);
		return -1;
	}
	source->has_ended = n == 0;
	if (n > 0)
		keep_copy(source, bytes_of(data, (size_t)n));
	source->seen += (uint64_t)n;
	return n;
}

/* --- Reading it again --- */

static bool is_unchanged(const struct input_source *source)
{
	struct stat st;

	return fstat(STDIN_FILENO, &st) == 0 && st.st_mtim.tv_sec == source->modified.tv_sec &&
	       st.st_mtim.tv_nsec == source->modified.tv_nsec;
}

/* Returns why it cannot, or NULL. */
static const char *read_again(struct input_source *source, uint64_t offset, uint8_t *data,
			      size_t size)
{
	const bool is_file = source->kind == INPUT_FILE;

	if (source->copy_errno == EFBIG)
		return "it was too large to keep a copy; redirect it from a file, or add --stdin";
	if (source->copy_errno != 0)
		return "no copy could be written; set TMPDIR to a directory with room";
	const ssize_t n = is_file ? pread(STDIN_FILENO, data, size, source->start + (off_t)offset)
				  : pread(source->copy_fd, data, size, (off_t)offset);

	if (n < 0)
		return strerror(errno);
	return (size_t)n < size || (is_file && !is_unchanged(source)) ? "the file has changed"
								      : NULL;
}

ssize_t input_source_read(struct input_source *source, uint64_t offset, uint8_t *data, size_t size)
{
	if (offset == source->seen)
		return source->has_ended ? 0 : read_new(source, data, size);
	size = min_u64(size, source->seen - offset);
	const char *cause = read_again(source, offset, data, size);

	if (!cause)
		return (ssize_t)size;
	fail_with(source, "send standard input again, for the job's next attempt or step", cause);
	return -1;
}
