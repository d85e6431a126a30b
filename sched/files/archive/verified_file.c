/* The blocks are compared by Poly1305, under a random key. Neither the key nor any tag leaves this
 * process, so nobody can make a different block with the same tag. */
#include "sched/files/archive/verified_file.h"

#include <errno.h>
#include <sodium.h>
#include <stdlib.h>
#include <sys/stat.h>
#include <unistd.h>

#include "core/base/grow.h"
#include "core/base/minmax.h"
#include "core/base/must.h"
#include "sched/worker/report/report.h"

#define BLOCK_BYTES (256u << 10)

struct block_tag {
	uint8_t b[crypto_onetimeauth_BYTES];
};

struct verified_file {
	int fd;
	struct blob_id id;
	const char *what;
	uint64_t offset;
	uint8_t key[crypto_onetimeauth_KEYBYTES];
	struct block_tag *tags;
	size_t tag_count, tag_capacity;
	uint8_t data[BLOCK_BYTES];
};

static bool report_mismatch(const struct verified_file *file)
{
	return report_damage(file->what, file->id.hash);
}

/* Returns the block's length, or -1. */
static ssize_t read_block(struct verified_file *file, uint64_t start)
{
	const size_t len = (size_t)min_u64(BLOCK_BYTES, file->id.size - start);
	const ssize_t n = pread(file->fd, file->data, len, (off_t)start);

	if (n == (ssize_t)len)
		return n;
	if (n < 0 && errno != EIO)
		report("cannot read the job's %s: %s", file->what, strerror(errno));
	else
		report_mismatch(file);
	return -1;
}

static bool hash_blocks(struct verified_file *file, uint8_t hash[BLOB_HASH_SIZE])
{
	crypto_generichash_state state;

	crypto_generichash_init(&state, NULL, 0, BLOB_HASH_SIZE);
	for (uint64_t start = 0; start < file->id.size; start += BLOCK_BYTES) {
		const ssize_t len = read_block(file, start);

		if (len < 0)
			return false;
		GROW(file->tags, file->tag_capacity, file->tag_count + 1, 16);
		crypto_onetimeauth(file->tags[file->tag_count++].b, file->data, (size_t)len,
				   file->key);
		crypto_generichash_update(&state, file->data, (size_t)len);
	}
	crypto_generichash_final(&state, hash, BLOB_HASH_SIZE);
	return true;
}

static bool check_content(struct verified_file *file)
{
	uint8_t hash[BLOB_HASH_SIZE];
	struct stat st;

	if (file->id.size == 0) {
		if (fstat(file->fd, &st) != 0)
			return report("cannot read the job's %s: %s", file->what, strerror(errno));
		file->id.size = (uint64_t)st.st_size;
		return hash_blocks(file, file->id.hash);
	}
	if (!hash_blocks(file, hash))
		return false;
	return memcmp(hash, file->id.hash, sizeof(hash)) == 0 || report_mismatch(file);
}

struct verified_file *verified_file_open(int fd, const struct blob_id *id, const char *what)
{
	struct verified_file *file = must_calloc(1, sizeof(*file));

	file->fd = fd;
	file->id = *id;
	file->what = what;
	crypto_onetimeauth_keygen(file->key);
	if (check_content(file))
		return file;
	verified_file_close(file);
	return NULL;
}

void verified_file_close(struct verified_file *file)
{
	if (!file)
		return;
	free(file->tags);
	free(file);
}

void verified_file_seek(struct verified_file *file, uint64_t offset)
{
	file->offset = offset;
}

ssize_t verified_file_read(struct verified_file *file, const void **data)
{
	const size_t skipped = (size_t)(file->offset % BLOCK_BYTES);

	if (file->offset >= file->id.size)
		return 0;
	const struct block_tag *tag = &file->tags[file->offset / BLOCK_BYTES];
	const ssize_t len = read_block(file, file->offset - skipped);

	if (len < 0)
		return -1;
	if (crypto_onetimeauth_verify(tag->b, file->data, (size_t)len, file->key) != 0) {
		report_mismatch(file);
		return -1;
	}
	*data = file->data + skipped;
	file->offset += (size_t)len - skipped;
	return len - (ssize_t)skipped;
}

static ssize_t read_for_tar(void *file, const void **data)
{
	return verified_file_read(file, data);
}

struct tar_source verified_file_tar_source(struct verified_file *file, enum tar_formats formats)
{
	return (struct tar_source){read_for_tar, file, formats};
}
