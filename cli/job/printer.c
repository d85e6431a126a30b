#include "cli/job/printer.h"

#include <errno.h>
#include <stdio.h>
#include <string.h>

#include "core/base/must.h"
#include "core/base/text.h"

#define HEAD 13u

static const char *const stream_name[STREAMS] = {"stdout", "stderr"};

void printer_init(struct printer *p, bool timestamps, bool holds)
{
	*p = (struct printer){.timestamps = timestamps, .holds = holds};
	buffer_init(&p->held, PRINTER_HELD_MAX);
}

void printer_fini(struct printer *p)
{
	buffer_fini(&p->held);
}

/* --- going out --- */

static void print_time(FILE *to, uint64_t wall_us)
{
	struct text_short time = text_time(wall_us);

	if (wall_us == 0)
		fputs("-                        ",
		      to); /* a worker of an earlier version does not know */
	else
		fprintf(to, "%.*s.%03uZ ", (int)strlen(time.s) - 1, time.s,
			(unsigned)(wall_us / 1000 % 1000));
}

static void put(struct printer *p, uint32_t stream, uint64_t wall_us, struct bytes b)
{
	FILE *to = stream == STREAM_OUT ? stdout : stderr;

	errno = 0;
	while (p->timestamps && b.len > 0) {
		const uint8_t *end = memchr(b.at, '\n', b.len);
		size_t len = end == NULL ? b.len : (size_t)(end - b.at) + 1;

		if (!p->in_line[stream])
			print_time(to, wall_us);
		fwrite(b.at, 1, len, to);
		p->in_line[stream] = end == NULL;
		b = bytes_of(b.at + len, b.len - len);
	}
	if (b.len > 0)
		p->in_line[stream] = b.at[b.len - 1] != '\n';
	fwrite(b.at, 1, b.len, to);
	/* A program goes on with its stderr closed or full, but not when its reader went away. */
	if ((fflush(to) != 0 || ferror(to)) && (to == stdout || errno == EPIPE))
		p->broken = true;
}

/* The head seldom ends with its line. */
static void put_cut(struct printer *p, uint32_t stream, uint64_t bytes)
{
	bool in_line = p->in_line[STREAM_OUT] || p->in_line[STREAM_ERR];
	uint32_t shift = bytes >= 10u << 20 ? 20 : bytes >= 10u << 10 ? 10 : 0;

	fprintf(stderr, "%switan: … %llu %s of %s cut out here …\n", in_line ? "\n" : "",
		(unsigned long long)(bytes >> shift),
		shift == 20   ? "MiB"
		: shift == 10 ? "KiB"
			      : "bytes",
		stream_name[stream]);
}

/* --- held back --- */

static bool hold(struct printer *p, uint32_t stream, uint64_t wall_us, struct bytes b)
{
	uint8_t head[HEAD] = {(uint8_t)stream};

	must(b.len <= UINT32_MAX);
	put_u64(head + 1, wall_us);
	put_u32(head + 9, (uint32_t)b.len);
	return buffer_add(&p->held, bytes_of(head, sizeof(head))) == OK &&
	       buffer_add(&p->held, b) == OK;
}

static uint64_t newlines_of(struct bytes b)
{
	uint64_t count = 0;

	for (size_t i = 0; i < b.len; i++)
		count += b.at[i] == '\n';
	return count;
}

void printer_bytes(struct printer *p, uint32_t stream, uint64_t wall_us, struct bytes b)
{
	if (b.len == 0)
		return;
	if (!p->holds) {
		put(p, stream, wall_us, b);
		return;
	}
	p->newlines += newlines_of(b);
	p->whole_line = b.at[b.len - 1] == '\n';
	if (!hold(p, stream, wall_us, b)) { /* lines longer than anybody reads */
		printer_again(p);
		(void)!hold(p, stream, wall_us, b);
	}
}

/* Among what is held a cut is a piece without bytes, and its length stands for the time. */
void printer_cut(struct printer *p, uint32_t stream, uint64_t bytes)
{
	if (p->holds)
		(void)!hold(p, stream, bytes, (struct bytes){0});
	else
		put_cut(p, stream, bytes);
}

uint64_t printer_lines(const struct printer *p)
{
	uint64_t ends = p->newlines + (p->held.len > 0 && !p->whole_line);

	return ends > 0 ? ends - 1 : 0; /* the first may have begun before */
}

/* Without its first `skip` lines; what is left of `skip`. */
static struct bytes without(struct bytes b, uint64_t *skip)
{
	while (*skip > 0 && b.len > 0) {
		const uint8_t *end = memchr(b.at, '\n', b.len);
		size_t len = end == NULL ? b.len : (size_t)(end - b.at) + 1;

		b = bytes_of(b.at + len, b.len - len);
		*skip -= end != NULL;
	}
	return b;
}

void printer_release(struct printer *p, uint64_t lines)
{
	uint64_t all = p->newlines + (p->held.len > 0 && !p->whole_line);
	uint64_t skip = all > lines ? all - lines : 0;
	struct bytes left = buffer_bytes(&p->held);

	must(p->holds);
	p->holds = false;
	while (left.len >= HEAD) {
		uint32_t stream = left.at[0];
		uint64_t wall_us = get_u64(left.at + 1);
		uint32_t len = get_u32(left.at + 9);

		if (len > 0)
			put(p, stream, wall_us, without(bytes_of(left.at + HEAD, len), &skip));
		else if (skip == 0)
			put_cut(p, stream, wall_us);
		left = bytes_of(left.at + HEAD + len, left.len - HEAD - len);
	}
	buffer_fini(&p->held);
}

void printer_again(struct printer *p)
{
	buffer_clear(&p->held);
	p->newlines = 0;
	p->whole_line = false;
	p->holds = true;
}
