/* A gzip file is a series of members, each of which ends with its checksum (RFC 1952). */
#include "sched/files/archive/gzip_reader.h"

#define ZLIB_CONST
#include <dlfcn.h>
#include <stdio.h>
#include <stdlib.h>
#include <zlib.h>

#include "core/base/bytes_ops.h"
#include "core/base/must.h"

#define MAGIC             "\x1f\x8b\x08"
#define GZIP_FRAMING      16 /* added to zlib's window bits */
#define PIECE_BYTES       (64u << 10)

#define ZLIB_FUNCTIONS(X) X(inflate) X(inflateEnd) X(inflateInit2_) X(inflateReset)

static struct {
#define X(name) typeof(name) *name;
	ZLIB_FUNCTIONS(X)
#undef X
} zlib;

struct gzip_reader {
	struct tar_source source;
	z_stream stream;
	bool has_ended;
	char error[128]; /* empty if there is none */
	uint8_t piece[PIECE_BYTES];
};

bool gzip_reader_load(void *library)
{
#define X(name)                                                                                    \
	zlib.name = __extension__(typeof(zlib.name)) dlsym(library, #name);                        \
	if (!zlib.name)                                                                            \
		return false;
	ZLIB_FUNCTIONS(X)
#undef X
	return true;
}

static void fail(struct gzip_reader *r, const char *why)
{
	if (!r->error[0])
		snprintf(r->error, sizeof(r->error),
			 "the gzip data is damaged (%s); upload an intact archive", why);
}

struct gzip_reader *gzip_reader_open(struct tar_source source, struct bytes start)
{
	if (!bytes_has_prefix(start, BYTES(MAGIC)))
		return NULL;
	struct gzip_reader *r = must_calloc(1, sizeof(*r));

	r->source = source;
	r->stream.next_in = start.data;
	r->stream.avail_in = (uInt)start.len;
	must(zlib.inflateInit2_(&r->stream, MAX_WBITS + GZIP_FRAMING, ZLIB_VERSION,
				sizeof(r->stream)) == Z_OK);
	return r;
}

void gzip_reader_close(struct gzip_reader *r)
{
	zlib.inflateEnd(&r->stream);
	free(r);
}

const char *gzip_reader_error(const struct gzip_reader *r)
{
	return r->error[0] ? r->error : NULL;
}

/* Returns false at the source's end, or after an error. */
static bool has_input(struct gzip_reader *r)
{
	const void *data;

	if (r->stream.avail_in > 0)
		return true;
	const ssize_t len = r->source.read(r->source.context, &data);

	if (len < 0)
		snprintf(r->error, sizeof(r->error), TAR_UNREADABLE);
	if (len <= 0)
		return false;
	r->stream.next_in = data;
	r->stream.avail_in = (uInt)len;
	return true;
}

static void inflate_some(struct gzip_reader *r)
{
	if (!has_input(r)) {
		fail(r, "it ends early");
		return;
	}
	const int status = zlib.inflate(&r->stream, Z_NO_FLUSH);

	if (status == Z_STREAM_END) {
		r->has_ended = !has_input(r) || r->stream.next_in[0] != MAGIC[0];
		zlib.inflateReset(&r->stream);
	} else if (status == Z_MEM_ERROR) {
		snprintf(r->error, sizeof(r->error), "out of memory");
	} else if (status != Z_OK) {
		fail(r, r->stream.msg ? r->stream.msg : "invalid data");
	}
}

static ssize_t read_content(void *context, const void **data)
{
	struct gzip_reader *r = context;

	r->stream.next_out = r->piece;
	r->stream.avail_out = PIECE_BYTES;
	while (!r->error[0] && !r->has_ended && r->stream.avail_out > 0)
		inflate_some(r);
	*data = r->piece;
	return r->error[0] ? -1 : r->stream.next_out - r->piece;
}

struct tar_source gzip_reader_content(struct gzip_reader *r)
{
	return (struct tar_source){read_content, r, r->source.formats};
}

bool gzip_reader_finish(struct gzip_reader *r, bool allows_garbage)
{
	const void *unused;

	while (!r->error[0] && !r->has_ended)
		(void)read_content(r, &unused);
	while (!allows_garbage && !r->error[0] && has_input(r)) {
		if (r->stream.next_in[0] != 0)
			fail(r, "trailing garbage");
		r->stream.next_in++;
		r->stream.avail_in--;
	}
	return !r->error[0];
}
