#include "net/fetch/request.h"

#include <errno.h>
#include <fcntl.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>
#include <unistd.h>

#include "core/base/must.h"
#include "core/base/text.h"

uint64_t clock_ms(void)
{
	struct timespec t;

	clock_gettime(CLOCK_MONOTONIC, &t);
	return (uint64_t)t.tv_sec * 1000 + (uint64_t)t.tv_nsec / 1000000;
}

struct question *question_open(uint64_t token, struct bytes packed)
{
	struct question *q = calloc(1, sizeof(*q));

	must(q != NULL);
	q->token = token;
	buffer_init(&q->packed, FETCH_ASK_MAX);
	buffer_init(&q->texts, 2 * FETCH_ASK_MAX);
	buffer_init(&q->headers, FETCH_ASK_MAX);
	buffer_init(&q->body, FETCH_BODY_MAX);
	if (buffer_add(&q->packed, packed) != OK ||
	    fetch_get(buffer_bytes(&q->packed), &q->texts, &q->asked) != OK) {
		question_close(q);
		return NULL;
	}
	q->end_ms = clock_ms() + q->asked.max_ms;
	return q;
}

void question_close(struct question *q)
{
	must(q->http == NULL);
	must(q->command == NULL);
	buffer_fini(&q->packed);
	buffer_fini(&q->texts);
	buffer_fini(&q->headers);
	buffer_fini(&q->body);
	free(q);
}

uint32_t question_left_ms(const struct question *q)
{
	uint64_t now = clock_ms();

	return q->end_ms > now ? (uint32_t)(q->end_ms - now) : 0;
}

void question_answered(struct question *q, uint32_t status)
{
	must(!q->ended);
	q->ended = true;
	q->status = status;
}

void question_failed(struct question *q, enum err err, const char *format, ...)
{
	va_list list;

	must(err != OK);
	if (q->ended)
		return;
	q->ended = true;
	q->err = err;
	va_start(list, format);
	vsnprintf(q->why, sizeof(q->why), format, list);
	va_end(list);
	text_clean(q->why, false);
}

static bool is_space(uint8_t c)
{
	return c == ' ' || (c >= '\t' && c <= '\r');
}

bool question_read_file(struct question *q, struct buffer *out)
{
	int fd = open(q->asked.file, O_RDONLY | O_CLOEXEC | O_NONBLOCK);
	uint8_t text[FETCH_VALUE_MAX + 1];
	ssize_t got = fd < 0 ? -1 : read(fd, text, sizeof(text));
	size_t from = 0, to = got > 0 ? (size_t)got : 0;

	if (got < 0)
		question_failed(q, ERR_IO, "%s can not be read: %s", q->asked.file,
				strerror(errno));
	if (fd >= 0)
		close(fd);
	while (from < to && is_space(text[from]))
		from++;
	while (to > from && is_space(text[to - 1]))
		to--;
	if (got >= 0 && from == to)
		question_failed(q, ERR_NOT_FOUND, "%s is empty", q->asked.file);
	if (got > (ssize_t)FETCH_VALUE_MAX ||
	    buffer_add(out, bytes_of(text + from, to - from)) != OK)
		question_failed(q, ERR_TOO_BIG, "%s is larger than a token can be", q->asked.file);
	return !q->ended;
}
