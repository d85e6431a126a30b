/* The reader of tar archives, with its handover to libarchive. Whatever it accepts as witan's format is
 * written again, and libarchive must find the same entries in that.
 *
 * The input is a tar archive. The checksums of its headers are made to match. */
#include <archive.h>
#include <archive_entry.h>
#include <string.h>

#include "core/base/minmax.h"
#include "core/base/must.h"
#include "sched/files/archive/tar_reader.h"
#include "test/fuzz/tar_checksums.h"

#define INPUT_MAX  (64u << 10)
#define OUTPUT_MAX (1u << 20)
/* Of what gzip expands. */
#define CONTENT_MAX (4u << 20)

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

struct source {
	struct bytes rest;
	size_t piece_len;
};

static ssize_t read_piece(void *context, const void **data)
{
	struct source *source = context;
	const size_t len = (size_t)min_u64(source->rest.len, source->piece_len);

	*data = source->rest.data;
	source->rest = bytes_of(source->rest.data + len, source->rest.len - len);
	return (ssize_t)len;
}

static bool append(void *output, struct bytes data)
{
	return buffer_append(output, data) == OK;
}

/* Does not depend on how the content is cut into pieces. */
static uint64_t weighted_sum(uint64_t offset, struct bytes data)
{
	uint64_t sum = 0;

	for (size_t i = 0; i < data.len; i++)
		sum += (offset + i + 1) * data.data[i];
	return sum;
}

static void read_any_format(struct source source)
{
	struct tar_reader *reader =
		tar_reader_open((struct tar_source){read_piece, &source, TAR_ANY_FORMAT_OR_GZIP});
	const struct tar_entry *entry;
	uint64_t total = 0;

	while (total < CONTENT_MAX && (entry = tar_reader_next(reader))) {
		struct tar_piece piece;

		must(entry->name[0] != '\0' && entry->permissions <= 0777);
		total += TAR_BLOCK_SIZE;
		for (uint64_t end = 0; total < CONTENT_MAX && tar_reader_read(reader, &piece);) {
			must(piece.offset >= end);
			end = piece.offset + piece.data.len;
			must(end <= entry->size);
			total += piece.data.len;
		}
	}
	tar_reader_close(reader);
}

static void check_header(struct archive_entry *header, const struct tar_entry *entry)
{
	static const mode_t types[] = {
		[TAR_FILE] = AE_IFREG, [TAR_DIRECTORY] = AE_IFDIR, [TAR_LINK] = AE_IFLNK};
	static struct tar_entry found;
	const char *target = archive_entry_symlink(header);

	must(tar_entry_set_name(&found, bytes_str(archive_entry_pathname(header))));
	must(strcmp(found.name, entry->name) == 0);
	must(archive_entry_mode(header) == (types[entry->kind] | entry->permissions));
	must((uint64_t)archive_entry_size(header) == entry->size);
	must(archive_entry_mtime(header) == entry->mtime.tv_sec);
	must(archive_entry_mtime_nsec(header) == entry->mtime.tv_nsec);
	must(archive_entry_xattr_count(header) ==
	     entry->was_uploaded + entry->overwrote + entry->is_earlier);
	must(entry->kind != TAR_LINK || strcmp(target ? target : "", entry->target) == 0);
}

static void check_with_libarchive(struct bytes archive, const struct tar_entry *entry, uint64_t sum)
{
	struct archive *in = archive_read_new();
	struct archive_entry *header;
	const void *data;
	la_int64_t offset;
	size_t len;
	int status;

	archive_read_support_format_tar(in);
	must(archive_read_open_memory(in, archive.data, archive.len) == ARCHIVE_OK);
	must(archive_read_next_header(in, &header) == ARCHIVE_OK);
	check_header(header, entry);
	while ((status = archive_read_data_block(in, &data, &len, &offset)) == ARCHIVE_OK)
		sum -= weighted_sum((uint64_t)offset, bytes_of(data, len));
	must(status == ARCHIVE_EOF && sum == 0);
	must(archive_read_next_header(in, &header) == ARCHIVE_EOF);
	archive_read_free(in);
}

static void rewrite_entry(struct tar_reader *reader, const struct tar_entry *entry)
{
	AUTO_BUFFER output = BUFFER_INIT(OUTPUT_MAX);
	struct tar_writer writer = {.write = append, .context = &output};
	struct tar_entry copy = *entry;
	struct tar_piece piece;
	uint64_t sum = 0;

	must(tar_writer_begin_entry(&writer, &copy, tar_reader_ranges(reader)));
	while (tar_reader_read(reader, &piece)) {
		must(tar_writer_write(&writer, piece.data));
		sum += weighted_sum(piece.offset, piece.data);
	}
	if (tar_reader_error(reader))
		return;
	must(tar_writer_finish(&writer));
	check_with_libarchive(buffer_bytes(&output), entry, sum);
}

static void rewrite_own_format(struct source source)
{
	struct tar_reader *reader =
		tar_reader_open((struct tar_source){read_piece, &source, TAR_OWN_FORMAT});

	for (const struct tar_entry *entry; (entry = tar_reader_next(reader));)
		rewrite_entry(reader, entry);
	tar_reader_close(reader);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	static uint8_t input[INPUT_MAX];

	if (size == 0 || size > INPUT_MAX)
		return 0;
	memcpy(input, data, size);
	correct_tar_checksums(input, 0, size);
	const struct source source = {bytes_of(input, size), 1 + (size_t)input[size - 1] * 37};

	rewrite_own_format(source);
	read_any_format(source);
	return 0;
}
