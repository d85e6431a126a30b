/* The bytes of an entry's headers are kept until they are understood. Entries do not depend on earlier
 * ones, so libarchive can start at any of them, with those bytes. */
#include "sched/files/archive/tar_reader.h"

#include <stdlib.h>

#include "core/base/bytes_ops.h"
#include "core/base/minmax.h"
#include "core/base/must.h"
#include "core/base/text.h"
#include "sched/files/archive/foreign_tar.h"

/* With the list of a sparse file's ranges, of which witan writes up to 420 KB. */
#define HEADERS_MAX (1u << 20)

struct tar_reader {
	struct tar_source source;
	struct bytes unread; /* of the source's last piece */
	uint64_t position;   /* of `unread` */
	const char *error;
	bool has_ended;

	struct buffer headers;
	struct tar_decoder decoder;
	uint64_t entry_end; /* the position after its padding */
	struct tar_ranges ranges;
	size_t next_range;
	struct tar_range left; /* of the current range */

	struct foreign_tar *foreign; /* NULL until it takes over */
	bool has_replayed;
};

struct tar_reader *tar_reader_open(struct tar_source source)
{
	struct tar_reader *r = must_calloc(1, sizeof(*r));

	r->source = source;
	buffer_init(&r->headers, HEADERS_MAX);
	return r;
}

void tar_reader_close(struct tar_reader *r)
{
	foreign_tar_close(r->foreign);
	buffer_fini(&r->headers);
	free(r->ranges.items);
	free(r);
}

const char *tar_reader_error(const struct tar_reader *r)
{
	return r->foreign ? foreign_tar_error(r->foreign) : r->error;
}

bool tar_reader_lacks_end_blocks(const struct tar_reader *r)
{
	if (r->foreign)
		return foreign_tar_lacks_end_blocks(r->foreign);
	return r->has_ended && r->position == r->entry_end;
}

const struct tar_ranges *tar_reader_ranges(const struct tar_reader *r)
{
	must(r->source.formats == TAR_OWN_FORMAT);
	return &r->ranges;
}

/* Returns false at the source's end, or after an error. */
static bool has_input(struct tar_reader *r)
{
	const void *data;

	if (r->unread.len > 0)
		return true;
	const ssize_t len = r->source.read(r->source.context, &data);

	if (len > 0)
		r->unread = bytes_of(data, (size_t)len);
	if (len < 0)
		r->error = TAR_UNREADABLE;
	return len > 0;
}

/* Between 1 and `len_max` bytes, or none after an error. */
static struct bytes take(struct tar_reader *r, uint64_t len_max)
{
	if (!has_input(r)) {
		r->error = r->error ? r->error : TAR_ENDED_EARLY;
		return (struct bytes){0};
	}
	const struct bytes taken =
		bytes_of(r->unread.data, (size_t)min_u64(r->unread.len, len_max));

	r->unread = bytes_of(r->unread.data + taken.len, r->unread.len - taken.len);
	r->position += taken.len;
	return taken;
}

static bool skip_until(struct tar_reader *r, uint64_t position)
{
	while (!r->error && r->position < position)
		(void)take(r, position - r->position);
	return !r->error;
}

/* Append the next `len` bytes to `headers`. */
static bool collect(struct tar_reader *r, size_t len)
{
	const size_t end = r->headers.len + len;

	if (end > HEADERS_MAX)
		return false;
	while (!r->error && r->headers.len < end)
		buffer_must_append(&r->headers, take(r, end - r->headers.len));
	return !r->error;
}

/* `cursor` is an offset in `headers`. */
static bool read_number_line(struct tar_reader *r, size_t *cursor, uint64_t *out)
{
	char digits[24];

	for (size_t len = 0; len < sizeof(digits); len++) {
		if (*cursor == r->headers.len && !collect(r, TAR_BLOCK_SIZE))
			return false;
		digits[len] = (char)r->headers.data[(*cursor)++];
		if (digits[len] == '\0')
			return false;
		if (digits[len] == '\n') {
			digits[len] = '\0';
			return text_to_u64(digits, out) == OK;
		}
	}
	return false;
}

/* tar_writer.c describes the list. */
static bool read_ranges(struct tar_reader *r, const struct tar_entry *entry)
{
	const size_t start = r->headers.len;
	uint64_t count, end = 0, data_size = 0;
	size_t cursor = start;

	if (!read_number_line(r, &cursor, &count) || count == 0)
		return false;
	for (uint64_t i = 0; i < count; i++) {
		uint64_t offset, len;

		if (!read_number_line(r, &cursor, &offset) || !read_number_line(r, &cursor, &len))
			return false;
		if (offset < end || offset > entry->size || len > entry->size - offset)
			return false;
		tar_ranges_add(&r->ranges, offset, len);
		end = offset + len;
		data_size += len;
	}
	return r->headers.len - start + data_size == entry->stored_size;
}

static enum tar_block read_header(struct tar_reader *r)
{
	if (!collect(r, TAR_BLOCK_SIZE))
		return TAR_BLOCK_UNKNOWN;
	const uint8_t *block = r->headers.data + r->headers.len - TAR_BLOCK_SIZE;
	const enum tar_block kind =
		tar_decode_header(&r->decoder, block, r->position - TAR_BLOCK_SIZE);

	return kind == TAR_BLOCK_END || tar_is_ustar_header(block) ? kind : TAR_BLOCK_UNKNOWN;
}

static enum tar_block read_headers(struct tar_reader *r)
{
	const struct tar_entry *entry = &r->decoder.entry;
	enum tar_block kind = read_header(r);

	if (kind == TAR_BLOCK_ATTRIBUTES) {
		const size_t size = (size_t)r->decoder.attributes_size;

		if (!collect(r, (size_t)tar_padded_size(size)) ||
		    !tar_decode_attributes(&r->decoder,
					   bytes_of(r->headers.data + TAR_BLOCK_SIZE, size)))
			return TAR_BLOCK_UNKNOWN;
		kind = read_header(r);
	}
	if (kind != TAR_BLOCK_ENTRY)
		return kind;
	r->entry_end = r->position + tar_padded_size(entry->stored_size);
	r->ranges.count = r->next_range = 0;
	r->left = (struct tar_range){.len = entry->is_sparse ? 0 : entry->size};
	return !entry->is_sparse || read_ranges(r, entry) ? kind : TAR_BLOCK_UNKNOWN;
}

/* The headers, and then the rest of the source. */
static ssize_t replay(void *context, const void **data)
{
	struct tar_reader *r = context;

	if (!r->has_replayed) {
		r->has_replayed = true;
		*data = r->headers.data;
		return (ssize_t)r->headers.len;
	}
	if (!has_input(r))
		return r->error ? -1 : 0;
	const struct bytes rest = take(r, r->unread.len);

	*data = rest.data;
	return (ssize_t)rest.len;
}

static const struct tar_entry *pass_to_libarchive(struct tar_reader *r)
{
	const uint64_t position = r->position - r->headers.len;
	/* A compressed archive can be shorter than a block. */
	const bool may_be_gzip =
		r->source.formats == TAR_ANY_FORMAT_OR_GZIP && position == 0 && r->headers.len > 0;

	if (r->error && !may_be_gzip)
		return NULL;
	if (r->source.formats == TAR_OWN_FORMAT) {
		r->error = TAR_DAMAGED;
		return NULL;
	}
	r->error = NULL;
	r->foreign = foreign_tar_open(
		(struct tar_source){replay, r,
				    may_be_gzip ? TAR_ANY_FORMAT_OR_GZIP : TAR_ANY_FORMAT},
		position);
	return foreign_tar_next(r->foreign);
}

const struct tar_entry *tar_reader_next(struct tar_reader *r)
{
	if (r->foreign)
		return foreign_tar_next(r->foreign);
	if (r->has_ended || !skip_until(r, r->entry_end))
		return NULL;
	r->left.len = r->ranges.count = 0;
	/* The empty blocks at the end are optional. */
	r->has_ended = r->position > 0 && !has_input(r);
	if (r->has_ended)
		return NULL;
	buffer_clear(&r->headers);
	const enum tar_block kind = read_headers(r);

	if (kind == TAR_BLOCK_ENTRY)
		return &r->decoder.entry;
	if (kind == TAR_BLOCK_UNKNOWN)
		return pass_to_libarchive(r);
	/* Whoever writes into a pipe must be able to finish the second empty block. */
	(void)collect(r, TAR_BLOCK_SIZE);
	r->error = NULL;
	r->has_ended = true;
	return NULL;
}

bool tar_reader_read(struct tar_reader *r, struct tar_piece *piece)
{
	if (r->foreign)
		return foreign_tar_read(r->foreign, piece);
	while (r->left.len == 0 && r->next_range < r->ranges.count)
		r->left = r->ranges.items[r->next_range++];
	if (r->error || r->left.len == 0)
		return false;
	*piece = (struct tar_piece){r->left.offset, take(r, r->left.len)};
	r->left.offset += piece->data.len;
	r->left.len -= piece->data.len;
	return !r->error;
}
