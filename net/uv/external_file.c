/* File reads on the blocking pool. */
#include "net/uv/external_file.h"

#include <errno.h>
#include <fcntl.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "core/base/must.h"

struct read_task {
	struct blocking_task task;
	const struct event_sink *sink;
	uint64_t token, offset;
	enum err err;
	uint32_t capacity, len;
	uint8_t *data;
	char path[];
};

static enum err read_err(int errnum)
{
	if (errnum == ENOENT || errnum == ENOTDIR)
		return ERR_NOT_FOUND;
	return errnum == EACCES || errnum == EPERM ? ERR_DENIED : ERR_IO;
}

static void read_file(struct blocking_task *task)
{
	struct read_task *request = (struct read_task *)task;
	/* O_NONBLOCK keeps open() from blocking on a FIFO. */
	int fd = open(request->path, O_RDONLY | O_CLOEXEC | O_NONBLOCK);
	struct stat st;
	ssize_t n = 1;

	if (fd < 0) {
		request->err = read_err(errno);
		return;
	}
	if (fstat(fd, &st) < 0 || !S_ISREG(st.st_mode))
		request->err = ERR_REFUSED;
	while (request->err == OK && request->len < request->capacity && n != 0) {
		n = pread(fd, request->data + request->len, request->capacity - request->len,
			  (off_t)(request->offset + request->len));
		if (n > 0)
			request->len += (uint32_t)n;
		else if (n < 0 && errno != EINTR)
			request->err = read_err(errno);
	}
	close(fd);
}

static void read_done(struct blocking_task *task, bool cancelled)
{
	struct read_task *request = (struct read_task *)task;
	struct event event = {.kind = EVENT_READ};

	if (!cancelled) {
		event.read.token = request->token;
		event.read.err = request->err;
		if (request->err == OK)
			event.read.body = bytes_of(request->data, request->len);
		sink_emit(request->sink, &event);
	}
	free(request->data);
	free(request);
}

void external_file_read(struct blocking_pool *pool, const struct event_sink *sink,
			const struct effect *effect)
{
	size_t len = strlen(effect->disk.file) + 1;
	struct read_task *request = must_calloc(1, sizeof *request + len);

	must(effect->kind == EFFECT_READ);
	must(effect->disk.file[0] == '/');
	request->task = (struct blocking_task){.run = read_file, .done = read_done};
	request->sink = sink;
	request->token = effect->disk.token;
	request->offset = effect->disk.offset;
	request->capacity = effect->disk.len;
	request->data = must_malloc(request->capacity);
	memcpy(request->path, effect->disk.file, len);
	blocking_pool_submit(pool, &request->task);
}
