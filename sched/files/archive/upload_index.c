/* The cache file: a checksum, a header, and the three arrays in this machine's byte order. */
#include "sched/files/archive/upload_index.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <libgen.h>
#include <sodium.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/stat.h>
#include <time.h>
#include <unistd.h>

#include "core/base/grow.h"
#include "core/os/cache_directory.h"
#include "core/os/fd.h"
#include "sched/files/archive/chunker.h"
#include "sched/shared/proto/files/blob_parts.h"

/* Version 1 vouched for files that were mapped for writing, and had unchecked pack hashes.
 * Version 2 vouched for credentials, and its packs may hold them. */
#define CACHE_VERSION  0x77750003u
#define CACHE_SIZE_MAX (1u << 30)
#define CHECKSUM_SIZE  16u
/* Schedulers keep unused packs for a day, unless a service needs them. */
#define CACHE_EXPIRY_S (14 * 86400)

struct cache_header {
	uint32_t version, pack_count, chunk_count, file_count;
	struct id left_out;
};

uint32_t upload_index_add_pack(struct upload_index *index, const struct indexed_pack *pack)
{
	GROW(index->packs, index->pack_capacity, index->pack_count + 1, 64);
	index->packs[index->pack_count] = *pack;
	return index->pack_count++;
}

uint32_t upload_index_add_chunk(struct upload_index *index, const struct indexed_chunk *chunk)
{
	GROW(index->chunks, index->chunk_capacity, index->chunk_count + 1, 1024);
	index->chunks[index->chunk_count] = *chunk;
	return index->chunk_count++;
}

uint32_t upload_index_add_file(struct upload_index *index, const struct indexed_file *file)
{
	GROW(index->files, index->file_capacity, index->file_count + 1, 1024);
	index->files[index->file_count] = *file;
	return index->file_count++;
}

void upload_index_forget_versions(struct upload_index *index)
{
	for (uint32_t i = 0; i < index->file_count; i++)
		index->files[i].version = (struct file_version){0};
}

void upload_index_fini(struct upload_index *index)
{
	free(index->packs);
	free(index->chunks);
	free(index->files);
	*index = (struct upload_index){0};
}

void upload_index_path(char *const *paths, char out[PATH_MAX])
{
	crypto_generichash_state hash;
	struct stat directory = {0};
	struct id key;

	/* By inode, so that the directory can be renamed. */
	(void)stat(".", &directory);
	crypto_generichash_init(&hash, NULL, 0, sizeof(key.b));
	crypto_generichash_update(&hash,
				  (const uint8_t *)(uint64_t[]){directory.st_dev, directory.st_ino},
				  2 * sizeof(uint64_t));
	for (; *paths; paths++)
		crypto_generichash_update(&hash, (const uint8_t *)*paths, strlen(*paths) + 1);
	crypto_generichash_final(&hash, key.b, sizeof(key.b));
	key.b[0] ^= 1; /* the plain name may still hold a cache of packs without heads */
	const size_t len = cache_directory_find("uploads", out) ? strlen(out) : 0;

	if (len == 0 ||
	    snprintf(out + len, PATH_MAX - len, "/%s", id_text(key).s) >= (int)(PATH_MAX - len))
		out[0] = '\0';
}

static void *take_array(struct bytes *content, uint32_t count, size_t item_size)
{
	void *items = grow_resize(NULL, (size_t)count + 1, item_size);
	const size_t size = count * item_size;

	memcpy(items, content->data, size);
	*content = bytes_of(content->data + size, content->len - size);
	return items;
}

static bool is_consistent(const struct upload_index *index)
{
	for (uint32_t i = 0; i < index->chunk_count; i++)
		if (index->chunks[i].pack >= index->pack_count || index->chunks[i].len > CHUNK_MAX)
			return false;
	for (uint32_t i = 0; i < index->file_count; i++)
		if ((uint64_t)index->files[i].first_chunk + index->files[i].chunk_count >
		    index->chunk_count)
			return false;
	return index->pack_count <= BLOB_PARTS_MAX;
}

void upload_index_decode(struct upload_index *index, struct bytes content)
{
	struct cache_header header;

	*index = (struct upload_index){0};
	if (content.len < sizeof(header))
		return;
	memcpy(&header, content.data, sizeof(header));
	content = bytes_of(content.data + sizeof(header), content.len - sizeof(header));
	if (header.version != CACHE_VERSION ||
	    content.len != (uint64_t)header.pack_count * sizeof(*index->packs) +
				   (uint64_t)header.chunk_count * sizeof(*index->chunks) +
				   (uint64_t)header.file_count * sizeof(*index->files))
		return;
	index->packs = take_array(&content, header.pack_count, sizeof(*index->packs));
	index->chunks = take_array(&content, header.chunk_count, sizeof(*index->chunks));
	index->files = take_array(&content, header.file_count, sizeof(*index->files));
	index->pack_count = index->pack_capacity = header.pack_count;
	index->chunk_count = index->chunk_capacity = header.chunk_count;
	index->file_count = index->file_capacity = header.file_count;
	index->left_out = header.left_out;
	if (!is_consistent(index))
		upload_index_fini(index);
}

void upload_index_load(struct upload_index *index, const char *path)
{
	uint8_t checksum[CHECKSUM_SIZE];
	AUTO_BUFFER file = BUFFER_INIT(CACHE_SIZE_MAX);

	*index = (struct upload_index){0};
	if (file_read_at(AT_FDCWD, path, &file) && file.len > CHECKSUM_SIZE) {
		const struct bytes content =
			bytes_of(file.data + CHECKSUM_SIZE, file.len - CHECKSUM_SIZE);

		crypto_generichash(checksum, sizeof(checksum), content.data, content.len, NULL, 0);
		if (memcmp(checksum, file.data, sizeof(checksum)) == 0)
			upload_index_decode(index, content);
	}
}

static void remove_expired(const char *path)
{
	char copy[PATH_MAX];
	struct stat st;

	snprintf(copy, sizeof(copy), "%s", path);
	DIR *directory = opendir(dirname(copy));

	if (!directory)
		return;
	for (const struct dirent *entry; (entry = readdir(directory));)
		if (fstatat(dirfd(directory), entry->d_name, &st, AT_SYMLINK_NOFOLLOW) == 0 &&
		    S_ISREG(st.st_mode) && st.st_mtime + CACHE_EXPIRY_S < time(NULL))
			(void)unlinkat(dirfd(directory), entry->d_name, 0);
	closedir(directory);
}

static bool write_cache(int fd, const struct upload_index *index)
{
	const struct cache_header header = {CACHE_VERSION, index->pack_count, index->chunk_count,
					    index->file_count, index->left_out};
	uint8_t checksum[CHECKSUM_SIZE] = {0};
	const struct bytes pieces[] = {
		bytes_of(checksum, sizeof(checksum)), bytes_of(&header, sizeof(header)),
		bytes_of(index->packs, index->pack_count * sizeof(*index->packs)),
		bytes_of(index->chunks, index->chunk_count * sizeof(*index->chunks)),
		bytes_of(index->files, index->file_count * sizeof(*index->files))};
	const size_t count = sizeof(pieces) / sizeof(*pieces);
	crypto_generichash_state hash;

	crypto_generichash_init(&hash, NULL, 0, sizeof(checksum));
	for (size_t i = 1; i < count; i++)
		crypto_generichash_update(&hash, pieces[i].data, pieces[i].len);
	crypto_generichash_final(&hash, checksum, sizeof(checksum));
	for (size_t i = 0; i < count; i++)
		if (!fd_write_all(fd, pieces[i]))
			return false;
	return true;
}

void upload_index_save(const struct upload_index *index, const char *path)
{
	char temporary[PATH_MAX + 8];

	snprintf(temporary, sizeof(temporary), "%s.XXXXXX", path);
	const int fd = path[0] ? mkostemp(temporary, O_CLOEXEC) : -1;

	if (fd < 0)
		return;
	/* With the old file gone, ext4 does not flush the new one for the rename. */
	const bool written = write_cache(fd, index);
	const bool is_new = written && unlink(path) != 0 && errno == ENOENT;

	if (close(fd) != 0 || !written || rename(temporary, path) != 0)
		(void)unlink(temporary);
	if (is_new)
		remove_expired(path);
}
