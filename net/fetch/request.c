/* Lifecycle of a fetch task, and reading of token files. */
#include "net/fetch/request.h"

#include <errno.h>
#include <fcntl.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "core/base/bytes_ops.h"
#include "core/base/must.h"
#include "core/base/text.h"
#include "core/os/clock.h"

static uint64_t clock_ms(void)
{
	return clock_read_us(CLOCK_MONOTONIC) / 1000;
}

struct fetch_task *fetch_task_open(uint64_t token, struct bytes encoded)
{
	struct fetch_task *task = must_calloc(1, sizeof(*task));

	task->token = token;
	buffer_init(&task->encoded, FETCH_MESSAGE_MAX);
	buffer_init(&task->strings, 2 * FETCH_MESSAGE_MAX);
	buffer_init(&task->headers, FETCH_REQUEST_MAX);
	buffer_init(&task->body, FETCH_BODY_MAX);
	if (buffer_append(&task->encoded, encoded) != OK ||
	    fetch_request_decode(buffer_bytes(&task->encoded), &task->strings, &task->request) !=
		    OK) {
		fetch_task_close(task);
		return NULL;
	}
	task->deadline_ms = clock_ms() + task->request.timeout_ms;
	return task;
}

void fetch_task_close(struct fetch_task *task)
{
	must(task->http == NULL);
	must(task->command == NULL);
	buffer_fini(&task->encoded);
	buffer_fini(&task->strings);
	buffer_fini(&task->headers);
	buffer_fini(&task->body);
	free(task);
}

uint32_t fetch_task_remaining_ms(const struct fetch_task *task)
{
	uint64_t now = clock_ms();

	return task->deadline_ms > now ? (uint32_t)(task->deadline_ms - now) : 0;
}

void fetch_task_complete(struct fetch_task *task, uint32_t status)
{
	must(!task->done);
	task->done = true;
	task->status = status;
}

void fetch_task_fail(struct fetch_task *task, enum err err, const char *format, ...)
{
	va_list args;

	must(err != OK);
	if (task->done)
		return;
	task->done = true;
	task->err = err;
	va_start(args, format);
	vsnprintf(task->error, sizeof(task->error), format, args);
	va_end(args);
	text_sanitize(task->error, false);
}

bool fetch_task_read_file(struct fetch_task *task, struct buffer *out)
{
	int fd = open(task->request.file, O_RDONLY | O_CLOEXEC | O_NONBLOCK);
	uint8_t text[FETCH_VALUE_MAX + 1];
	ssize_t n = fd < 0 ? -1 : read(fd, text, sizeof(text));
	const struct bytes token = bytes_trim(bytes_of(text, n > 0 ? (size_t)n : 0), " \t\n\v\f\r");

	if (n < 0)
		fetch_task_fail(task, ERR_IO, "cannot read %s: %s", task->request.file,
				strerror(errno));
	if (fd >= 0)
		close(fd);
	if (n >= 0 && token.len == 0)
		fetch_task_fail(task, ERR_NOT_FOUND, "%s is empty", task->request.file);
	if (n > (ssize_t)FETCH_VALUE_MAX || buffer_append(out, token) != OK)
		fetch_task_fail(task, ERR_TOO_BIG, "%s is too large for a token",
				task->request.file);
	return !task->done;
}
