/* Writes job output to this process's stdout and stderr. */
#include "cli/job/follow/printer.h"

#include <errno.h>
#include <stdio.h>
#include <string.h>

#include "cli/base/fail.h"
#include "cli/base/status_line.h"
#include "core/base/bytes_ops.h"
#include "core/base/limits.h"
#include "core/base/must.h"
#include "core/base/text.h"

#define RECORD_HEADER_LEN   13u
#define UNFINISHED_LINE_MAX (64u << 10)
#define GAP_RECORD          0x80u /* a flag in a record's stream */

void printer_init(struct printer *p, bool timestamps, bool buffering)
{
	*p = (struct printer){.timestamps = timestamps, .buffering = buffering};
	for (uint32_t i = 0; i < STREAM_COUNT; i++)
		buffer_init(&p->unfinished[i], UNFINISHED_LINE_MAX);
	buffer_init(&p->buffer, PRINTER_BUFFER_MAX);
}

void printer_fini(struct printer *p)
{
	for (uint32_t i = 0; i < STREAM_COUNT; i++) {
		if (p->unfinished[i].len > 0)
			printer_write(p, i, 0, BYTES("\n"));
		buffer_fini(&p->unfinished[i]);
	}
	/* The next label has to start a line. */
	for (uint32_t i = 0; p->label && i < STREAM_COUNT; i++)
		if (p->mid_line[i])
			printer_write(p, i, 0, BYTES("\n"));
	buffer_fini(&p->buffer);
}

/* --- writing --- */

static void print_time(FILE *out, uint64_t wall_us)
{
	struct text_short time = text_time(wall_us);

	if (wall_us == 0)
		fputs("-                        ", out);
	else
		fprintf(out, "%.*s.%03uZ ", (int)strlen(time.s) - 1, time.s,
			(unsigned)(wall_us / 1000 % 1000));
}

static void put(FILE *out, struct bytes data)
{
	status_line_before_write(out, data);
	fwrite(data.data, 1, data.len, out);
}

static void write_now(struct printer *p, uint32_t stream, uint64_t wall_us, struct bytes data)
{
	FILE *standard = stream == STREAM_OUT ? stdout : stderr;
	FILE *out = p->files[stream] ? p->files[stream] : standard;

	errno = 0;
	while ((p->timestamps || p->label) && data.len > 0) {
		const uint8_t *end = memchr(data.data, '\n', data.len);
		size_t len = end == NULL ? data.len : (size_t)(end - data.data) + 1;

		if (!p->mid_line[stream] && p->label)
			put(out, bytes_str(p->label));
		if (!p->mid_line[stream] && p->timestamps)
			print_time(out, wall_us);
		put(out, bytes_of(data.data, len));
		p->mid_line[stream] = end == NULL;
		data = bytes_of(data.data + len, data.len - len);
	}
	if (data.len > 0)
		p->mid_line[stream] = data.data[data.len - 1] != '\n';
	put(out, data);
	/* Like a local program, ignore a closed or full stderr, but stop on a broken pipe. */
	if ((fflush(out) == 0 && !ferror(out)) || (out == stderr && errno != EPIPE))
		return;
	if (!p->closed && errno != 0 && errno != EPIPE && errno != EINTR)
		fail(EXIT_ERROR, "%s: %s", stream == STREAM_OUT ? "stdout" : "stderr",
		     strerror(errno));
	p->closed = true;
}

static void write_data(struct printer *p, uint32_t stream, uint64_t wall_us, struct bytes data)
{
	struct buffer *unfinished = &p->unfinished[stream];

	if (!p->whole_lines || data.len == 0) {
		write_now(p, stream, wall_us, data);
		return;
	}
	const uint8_t *last = memrchr(data.data, '\n', data.len);
	size_t whole = last ? (size_t)(last - data.data) + 1 : 0;

	if (data.len - whole + (last ? 0 : unfinished->len) > UNFINISHED_LINE_MAX)
		whole = data.len;
	if (whole > 0 && unfinished->len > 0) {
		write_now(p, stream, wall_us, buffer_bytes(unfinished));
		buffer_clear(unfinished);
	}
	write_now(p, stream, wall_us, bytes_of(data.data, whole));
	buffer_must_append(unfinished, bytes_of(data.data + whole, data.len - whole));
}

/* A gap usually starts in the middle of a line. */
static void write_gap(struct printer *p, struct bytes notice)
{
	const bool mid_line = p->mid_line[STREAM_OUT] || p->mid_line[STREAM_ERR];
	FILE *out = p->notices ? p->notices : stderr;
	char text[RPC_ERROR_MAX + 1];

	p->has_gap = true;
	snprintf(text, sizeof(text), "%.*s", BYTES_ARG(notice));
	text_sanitize(text, true); /* it may quote a worker */
	status_line_before_write(out, BYTES("\n"));
	fprintf(out, "%switan: … %s …\n", mid_line ? "\n" : "", text);
	fflush(out);
}

/* --- buffering for --tail --- */

static bool buffer_record(struct printer *p, uint32_t stream, uint64_t wall_us, struct bytes data)
{
	uint8_t header[RECORD_HEADER_LEN] = {(uint8_t)stream};

	must(data.len <= UINT32_MAX);
	put_u64(header + 1, wall_us);
	put_u32(header + 9, (uint32_t)data.len);
	return buffer_append(&p->buffer, bytes_of(header, sizeof(header))) == OK &&
	       buffer_append(&p->buffer, data) == OK;
}

static uint64_t count_newlines(struct bytes data)
{
	uint64_t count = 0;

	for (size_t i = 0; i < data.len; i++)
		count += data.data[i] == '\n';
	return count;
}

void printer_write(struct printer *p, uint32_t stream, uint64_t wall_us, struct bytes data)
{
	if (data.len == 0)
		return;
	if (!p->buffering) {
		write_data(p, stream, wall_us, data);
		return;
	}
	if (!buffer_record(p, stream, wall_us, data)) { /* full: drop the older output */
		printer_restart(p);
		p->has_overflowed = true;
		(void)!buffer_record(p, stream, wall_us, data);
	}
	p->newlines += count_newlines(data);
	p->ends_with_newline = data.data[data.len - 1] == '\n';
}

void printer_gap(struct printer *p, uint32_t stream, const char *notice)
{
	if (!p->buffering || !buffer_record(p, GAP_RECORD | stream, 0, bytes_str(notice)))
		write_gap(p, bytes_str(notice));
}

uint64_t printer_buffered_lines(const struct printer *p)
{
	uint64_t lines = p->newlines + (p->buffer.len > 0 && !p->ends_with_newline);

	return lines > 0 ? lines - 1 : 0; /* the first line may be incomplete */
}

/* Drop up to *skip lines from the front of `data`, decrementing *skip for each. */
static struct bytes skip_lines(struct bytes data, uint64_t *skip)
{
	while (*skip > 0 && data.len > 0) {
		const uint8_t *end = memchr(data.data, '\n', data.len);
		size_t len = end == NULL ? data.len : (size_t)(end - data.data) + 1;

		data = bytes_of(data.data + len, data.len - len);
		*skip -= end != NULL;
	}
	return data;
}

/* The notices of the gaps that began before the printed lines, and have not ended. */
struct open_gaps {
	struct bytes notices[STREAM_COUNT];
};

/* A gap's place in the order is where it begins. The other stream's data can lie within it. */
static void flush_data(struct printer *p, uint32_t stream, uint64_t wall_us, struct bytes data,
		       uint64_t *skip, struct open_gaps *gaps)
{
	if (*skip > 0)
		gaps->notices[stream] = (struct bytes){0};
	data = skip_lines(data, skip);
	for (uint32_t i = 0; i < STREAM_COUNT && data.len > 0; i++) {
		if (gaps->notices[i].len > 0)
			write_gap(p, gaps->notices[i]);
		gaps->notices[i] = (struct bytes){0};
	}
	write_data(p, stream, wall_us, data);
}

void printer_flush_tail(struct printer *p, uint64_t lines)
{
	uint64_t total = p->newlines + (p->buffer.len > 0 && !p->ends_with_newline);
	uint64_t skip = total > lines ? total - lines : 0;
	struct bytes records = buffer_bytes(&p->buffer);
	struct open_gaps gaps = {0};

	must(p->buffering);
	p->buffering = false;
	while (records.len >= RECORD_HEADER_LEN) {
		const bool is_gap = records.data[0] & GAP_RECORD;
		uint32_t stream = records.data[0] & ~GAP_RECORD;
		uint64_t wall_us = get_u64(records.data + 1);
		uint32_t len = get_u32(records.data + 9);
		const struct bytes data = bytes_of(records.data + RECORD_HEADER_LEN, len);

		if (!is_gap)
			flush_data(p, stream, wall_us, data, &skip, &gaps);
		else if (skip == 0)
			write_gap(p, data);
		else if (stream < STREAM_COUNT)
			gaps.notices[stream] = data;
		records = bytes_of(records.data + RECORD_HEADER_LEN + len,
				   records.len - RECORD_HEADER_LEN - len);
	}
	buffer_fini(&p->buffer);
}

void printer_restart(struct printer *p)
{
	buffer_clear(&p->buffer);
	p->newlines = 0;
	p->ends_with_newline = false;
	p->has_overflowed = false;
	p->buffering = true;
}
