/* Frame encoder and incremental frame reader. */
#include "net/transport/frame.h"

#include <string.h>

#include "core/base/bytes_ops.h"
#include "core/base/minmax.h"
#include "core/base/must.h"

#define RETAINED_CAPACITY (16u << 10) /* A read buffer larger than this is freed after use. */
#define LENGTH_FIELD_LEN  4u

static void write_header(const struct frame *frame, uint8_t header[FRAME_HEADER_LEN])
{
	put_u32(header, (uint32_t)frame->body.len);
	header[4] = frame->type;
	put_u64(header + 5, frame->request_id);
}

void frame_encode_header(const struct frame *frame, uint8_t header[FRAME_HEADER_LEN])
{
	must(frame->body.len <= FRAME_MAX);
	write_header(frame, header);
}

enum err frame_encode(const struct frame *frame, struct buffer *out)
{
	return frame->body.len > FRAME_MAX ? ERR_TOO_BIG : frame_encode_large(frame, out);
}

enum err frame_encode_large(const struct frame *frame, struct buffer *out)
{
	uint8_t *pos = buffer_reserve(out, FRAME_HEADER_LEN + frame->body.len);
	if (pos == NULL)
		return ERR_FULL;
	write_header(frame, pos);
	if (frame->body.len > 0)
		memcpy(pos + FRAME_HEADER_LEN, frame->body.data, frame->body.len);
	out->len += FRAME_HEADER_LEN + frame->body.len;
	return OK;
}

void frame_reader_init(struct frame_reader *reader)
{
	frame_reader_init_limit(reader, FRAME_MAX);
}

void frame_reader_init_limit(struct frame_reader *reader, size_t body_max)
{
	*reader = (struct frame_reader){0};
	buffer_init(&reader->buffered, FRAME_HEADER_LEN + body_max);
}

void frame_reader_fini(struct frame_reader *reader)
{
	buffer_fini(&reader->buffered);
}

static void parse_frame(const uint8_t *pos, struct frame *out)
{
	*out = (struct frame){.type = pos[4], .request_id = get_u64(pos + 5)};
	out->body = bytes_of(pos + FRAME_HEADER_LEN, get_u32(pos));
}

static void reset_buffer(struct frame_reader *reader)
{
	reader->delivered = false;
	if (reader->buffered.capacity > RETAINED_CAPACITY)
		buffer_fini(&reader->buffered);
	else
		buffer_clear(&reader->buffered);
}

/* Fast path: return a complete frame at the front of `in` without copying it. */
static enum err read_in_place(struct frame_reader *reader, struct bytes *in, struct frame *out)
{
	must(reader->buffered.len == 0);

	if (in->len < LENGTH_FIELD_LEN)
		return ERR_TRUNCATED;
	uint32_t len = get_u32(in->data);
	if (len > reader->buffered.limit - FRAME_HEADER_LEN)
		return reader->err = ERR_TOO_BIG;
	if (in->len < FRAME_HEADER_LEN + len)
		return ERR_TRUNCATED;
	parse_frame(in->data, out);
	*in = bytes_of(in->data + FRAME_HEADER_LEN + len, in->len - FRAME_HEADER_LEN - len);
	return OK;
}

size_t frame_reader_missing(const struct frame_reader *reader)
{
	const struct buffer *partial = &reader->buffered;

	if (partial->len < LENGTH_FIELD_LEN)
		return 0;
	return FRAME_HEADER_LEN + get_u32(partial->data) - partial->len;
}

/* Growing a buffer copies it. The declared length is believed as far as the sender has shown that
 * it sends such frames. */
static void reserve_ahead(struct frame_reader *reader, size_t frame_len)
{
	const size_t expected_len = (size_t)min_u64(frame_len, reader->largest_len);

	if (expected_len > reader->buffered.len)
		(void)buffer_reserve(&reader->buffered, expected_len - reader->buffered.len);
}

static enum err deliver_buffered(struct frame_reader *reader, struct frame *out)
{
	parse_frame(reader->buffered.data, out);
	reader->delivered = true;
	reader->largest_len = (size_t)max_u64(reader->largest_len, reader->buffered.len);
	return OK;
}

enum err frame_reader_next(struct frame_reader *reader, struct bytes *in, struct frame *out)
{
	enum err err;

	if (reader->delivered)
		reset_buffer(reader);
	if (reader->err)
		return reader->err;
	if (reader->buffered.len >= FRAME_HEADER_LEN && frame_reader_missing(reader) == 0)
		return deliver_buffered(reader, out); /* the caller has completed it */
	if (in->len == 0)
		return ERR_TRUNCATED;

	if (reader->buffered.len == 0 && (err = read_in_place(reader, in, out)) != ERR_TRUNCATED)
		return err;

	if ((err = buffer_fill(&reader->buffered, in, LENGTH_FIELD_LEN)))
		goto incomplete;
	uint32_t len = get_u32(reader->buffered.data);
	if (len > reader->buffered.limit - FRAME_HEADER_LEN)
		return reader->err = ERR_TOO_BIG;
	reserve_ahead(reader, FRAME_HEADER_LEN + len);
	if ((err = buffer_fill(&reader->buffered, in, FRAME_HEADER_LEN + len)))
		goto incomplete;
	return deliver_buffered(reader, out);
incomplete:
	if (err != ERR_TRUNCATED)
		reader->err = err;
	return err;
}
