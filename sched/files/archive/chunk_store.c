/* Deduplication, and the choice of the packs that are not worth using again. */
#include "sched/files/archive/chunk_store.h"

#include <errno.h>
#include <fcntl.h>
#include <sodium.h>
#include <stdlib.h>
#include <unistd.h>

#include "core/base/minmax.h"
#include "core/base/must.h"
#include "core/base/u32_order.h"
#include "sched/files/archive/chunker.h"
#include "sched/files/archive/file_digest.h"
#include "sched/files/archive/left_out.h"
#include "sched/files/archive/manifest.h"
#include "sched/shared/proto/files/blob_parts.h"
#include "sched/worker/os/credential_files.h"
#include "sched/worker/report/report.h"

#define KEYS_MAX (1u << 26)
/* Each edit adds small packs. Beyond this many, the smaller half is packed anew. */
#define SMALL_PACKS_MAX 128u
#define READ_BYTES      (4 * CHUNK_MAX)

struct file_version file_version_of(const struct stat *st)
{
	return (struct file_version){st->st_dev,
				     st->st_ino,
				     (uint64_t)st->st_size,
				     st->st_mtime,
				     st->st_ctime,
				     (uint32_t)st->st_mtim.tv_nsec,
				     (uint32_t)st->st_ctim.tv_nsec};
}

struct id file_version_key(const struct file_version *version)
{
	struct id key = {{0}};

	put_u64(key.b, version->inode);
	put_u64(key.b + 8, version->device);
	return key;
}

static struct id pack_key(const struct indexed_pack *pack)
{
	struct id key;

	memcpy(key.b, pack->hash, sizeof(key.b));
	return key;
}

static void query_packs(const struct chunk_store *s, bool *is_stored)
{
	const struct upload_index *index = &s->index;
	static struct blob_id ids[BLOB_PARTS_MAX];
	static uint8_t answer[BLOB_PARTS_MAX];
	struct blob_parts parts;
	AUTO_BUFFER list = BUFFER_INIT(BLOB_ROOT_SIZE_MAX);

	for (uint32_t i = 0; i < index->pack_count; i++) {
		ids[i] = (struct blob_id){.size = index->packs[i].size};
		memcpy(ids[i].hash, index->packs[i].hash, BLOB_HASH_SIZE);
	}
	if (blob_parts_encode(ids, index->pack_count, true, &list) != OK ||
	    blob_parts_decode(buffer_bytes(&list), &parts) != OK) {
		buffer_clear(&list);
		parts = (struct blob_parts){0};
		must_ok(blob_parts_encode(ids, 0, true, &list));
	}
	cli_send(PREPARE_QUERY, buffer_bytes(&list));
	cli_receive(answer, parts.count);
	for (uint32_t i = 0; i < index->pack_count; i++) {
		const uint32_t k =
			blob_parts_find(&parts, bytes_of(index->packs[i].hash, BLOB_HASH_SIZE));

		is_stored[i] = k < parts.count && answer[k];
	}
}

/* Bounds what successive edits accumulate: unused bytes, to as many as are used, and small packs. */
static void drop_wasteful_packs(const struct upload_index *index, uint32_t average_size,
				bool *is_reusable)
{
	uint32_t small_sizes[BLOB_PARTS_MAX] = {0}, small_count = 0;
	uint64_t raw_size = 0, live_size = 0;

	for (uint32_t i = 0; i < index->pack_count; i++) {
		raw_size += index->packs[i].raw_size;
		live_size += index->packs[i].live_size;
		if (index->packs[i].raw_size < average_size / 4)
			small_sizes[small_count++] = index->packs[i].live_size;
	}
	qsort(small_sizes, small_count, sizeof(*small_sizes), u32_order);
	for (uint32_t i = 0; i < index->pack_count; i++) {
		const struct indexed_pack *pack = &index->packs[i];

		if ((raw_size > live_size + live_size / 4 &&
		     pack->live_size < pack->raw_size / 2) ||
		    (small_count > SMALL_PACKS_MAX &&
		     pack->live_size <= small_sizes[small_count / 2]))
			is_reusable[i] = false;
	}
}

void chunk_store_init(struct chunk_store *s, struct upload_index *previous, uint64_t upload_size,
		      struct change_detection changes)
{
	const struct upload_index *index = &s->index;
	bool is_reusable[BLOB_PARTS_MAX];

	*s = (struct chunk_store){
		.index = *previous, .changes = changes, .has_previous = previous->pack_count > 0};
	*previous = (struct upload_index){0};
	id_map_init(&s->files_by_inode, KEYS_MAX);
	id_map_init(&s->chunks_by_digest, KEYS_MAX);
	pack_writer_init(&s->writer, &s->index, pack_average_size(upload_size));
	query_packs(s, is_reusable);
	drop_wasteful_packs(index, s->writer.average_size, is_reusable);
	for (uint32_t i = 0; i < index->file_count; i++) {
		const struct indexed_file *file = &index->files[i];
		bool is_whole = true;

		for (uint32_t k = file->first_chunk; k < file->first_chunk + file->chunk_count;
		     k++) {
			if (is_reusable[index->chunks[k].pack])
				(void)!id_map_add(&s->chunks_by_digest, index->chunks[k].digest, k);
			else
				is_whole = false;
		}
		if (is_whole && file->version.inode != 0)
			(void)!id_map_add(&s->files_by_inode, file_version_key(&file->version), i);
	}
}

static void add_chunk(struct chunk_store *s, struct bytes data, uint64_t file_offset,
		      bool of_large_file)
{
	const struct pack_segment segment = pack_segment_of(data);
	struct indexed_chunk chunk = {
		.digest = chunk_digest(&segment), .file_offset = file_offset, .len = segment.len};
	const uint32_t known = id_map_find(&s->chunks_by_digest, chunk.digest);

	if (known != ID_MAP_NONE) {
		chunk.pack = s->index.chunks[known].pack;
		chunk.pack_offset = s->index.chunks[known].pack_offset;
	} else {
		pack_writer_add(&s->writer, &chunk, &segment, data.data, of_large_file);
		(void)!id_map_add(&s->chunks_by_digest, chunk.digest, s->index.chunk_count);
	}
	upload_index_add_chunk(&s->index, &chunk);
}

/* Returns the bytes used. Unless `is_end`, it leaves those whose chunk may go on. */
static size_t add_chunks(struct chunk_store *s, struct bytes data, uint64_t file_offset,
			 bool is_end, bool of_large_file)
{
	size_t used = 0;

	while (data.len - used >= (is_end ? 1 : CHUNK_MAX)) {
		const size_t len = chunker_next(bytes_of(data.data + used, data.len - used));

		add_chunk(s, bytes_of(data.data + used, len), file_offset + used, of_large_file);
		used += len;
	}
	return used;
}

uint32_t chunk_store_add_bytes(struct chunk_store *s, struct bytes content)
{
	struct indexed_file file = {.first_chunk = s->index.chunk_count};

	add_chunks(s, content, 0, true, false);
	file.chunk_count = s->index.chunk_count - file.first_chunk;
	return upload_index_add_file(&s->index, &file);
}

struct file_reader {
	crypto_generichash_state hash; /* of the content, if `hashes_content` */
	bool hashes_content;
	bool is_named, is_credential;
	const char *path;
	int fd;
	uint64_t size;
	uint8_t *block; /* READ_BYTES */
};

static bool read_exactly(const struct file_reader *r, uint8_t *to, size_t len, uint64_t offset)
{
	for (size_t done = 0; done < len;) {
		const ssize_t n = pread(r->fd, to + done, len - done, (off_t)(offset + done));

		if (n < 0)
			return report("cannot read %s: %s", r->path, strerror(errno));
		if (n == 0)
			return report("%s shrank while it was read", r->path);
		done += (size_t)n;
	}
	return true;
}

static bool add_data(struct chunk_store *s, struct file_reader *r, uint64_t offset, uint64_t end)
{
	for (size_t kept = 0; offset < end;) {
		const size_t len = (size_t)min_u64(READ_BYTES - kept, end - offset);

		if (!read_exactly(r, r->block + kept, len, offset))
			return false;
		if (r->hashes_content)
			crypto_generichash_update(&r->hash, r->block + kept, len);
		const size_t used = add_chunks(s, bytes_of(r->block, kept + len), offset - kept,
					       offset + len == end, r->size > CHUNK_MAX);

		offset += len;
		kept = kept + len - used;
		memmove(r->block, r->block + used, kept);
	}
	return true;
}

static void hash_hole(struct file_reader *r, uint64_t len)
{
	static uint8_t zeros[64 << 10];

	for (size_t n; len > 0; len -= n) {
		n = (size_t)min_u64(len, sizeof(zeros));
		crypto_generichash_update(&r->hash, zeros, n);
	}
}

/* The range of data that starts at or after `offset`. It is empty at the end of the file. */
static void find_data(const struct file_reader *r, uint64_t offset, uint64_t *start, uint64_t *end)
{
	const off_t data = lseek(r->fd, (off_t)offset, SEEK_DATA);

	if (data >= 0)
		*start = min_u64((uint64_t)data, r->size);
	else
		*start = errno == ENXIO ? r->size : offset;
	const off_t hole = lseek(r->fd, (off_t)*start, SEEK_HOLE);

	*end = hole > (off_t)*start ? min_u64((uint64_t)hole, r->size) : r->size;
}

/* Finds the holes, and computes the digest from the content. */
static bool add_hashed(struct chunk_store *s, struct file_reader *r, struct id *digest)
{
	r->hashes_content = true;
	crypto_generichash_init(&r->hash, NULL, 0, sizeof(digest->b));
	for (uint64_t offset = 0, start, end; offset < r->size; offset = end) {
		find_data(r, offset, &start, &end);
		hash_hole(r, start - offset);
		if (!add_data(s, r, start, end))
			return false;
	}
	crypto_generichash_final(&r->hash, digest->b, sizeof(digest->b));
	return true;
}

static_assert(CREDENTIAL_SIZE_MAX <= CHUNK_MAX, "only files of one chunk are examined");

static bool is_one_chunk(const struct file_reader *r)
{
	return r->size > 0 && r->size <= CHUNK_MAX;
}

static bool add_dense(struct chunk_store *s, struct file_reader *r, struct id *digest)
{
	const uint32_t first = s->index.chunk_count;

	if (is_one_chunk(r)) {
		if (!read_exactly(r, r->block, (size_t)r->size, 0))
			return false;
		const struct bytes content = bytes_of(r->block, (size_t)r->size);

		r->is_credential = credential_content_matches(content);
		if (r->is_credential && !r->is_named)
			return true;
		add_chunk(s, content, 0, false);
	} else if (!add_data(s, r, 0, r->size)) {
		return false;
	}
	*digest = file_digest_of_chunks(&s->index, first);
	return true;
}

/* Sets the digest, and the version if the next upload may rely on it. */
static bool read_file(struct chunk_store *s, struct file_reader *r,
		      const struct file_version *listed, bool lacks_blocks,
		      struct indexed_file *file)
{
	const bool shows_changes = change_detection_covers(&s->changes, r->fd, listed);
	struct stat st;

	/* A file system that compresses also uses fewer blocks. */
	const bool is_sparse = r->size > PACK_ALIGNMENT && lacks_blocks &&
			       lseek(r->fd, 0, SEEK_HOLE) < (off_t)r->size;

	if (!(is_sparse ? add_hashed(s, r, &file->digest) : add_dense(s, r, &file->digest)))
		return false;
	if (fstat(r->fd, &st) != 0)
		return report("cannot read %s: %s", r->path, strerror(errno));
	const struct file_version now = file_version_of(&st);

	if (now.size != listed->size || now.mtime_s != listed->mtime_s ||
	    now.mtime_ns != listed->mtime_ns)
		return report("%s changed while it was read; try again once it is complete, or "
			      "list it in .witanignore",
			      r->path);
	/* As in /proc. Only empty files are tried, which saves a call for each of the others. */
	if (now.size == 0 && pread(r->fd, r->block, 1, 0) > 0)
		return report("%s has content, but its size is 0; upload a copy of it", r->path);
	if (shows_changes && !r->is_credential && memcmp(&now, listed, sizeof(now)) == 0)
		file->version = now;
	return true;
}

bool chunk_store_add_file(struct chunk_store *s, const char *path,
			  const struct file_version *version, bool lacks_blocks, bool is_named,
			  uint32_t *number)
{
	static uint8_t block[READ_BYTES];
	struct indexed_file file = {.first_chunk = s->index.chunk_count};

	*number = id_map_find(&s->files_by_inode, file_version_key(version));
	if (*number != ID_MAP_NONE &&
	    memcmp(&s->index.files[*number].version, version, sizeof(*version)) == 0)
		return true;
	struct file_reader r = {.path = path,
				.fd = open(path, O_RDONLY | O_NONBLOCK | O_CLOEXEC),
				.size = version->size,
				.is_named = is_named,
				.block = block};

	if (r.fd < 0)
		return report("cannot read %s: %s", path, strerror(errno));
	const bool ok = read_file(s, &r, version, lacks_blocks, &file);

	close(r.fd);
	if (!ok)
		return false;
	if (r.is_credential && !is_named) {
		left_out_add(path);
		*number = FILE_LEFT_OUT;
		return true;
	}
	file.chunk_count = s->index.chunk_count - file.first_chunk;
	*number = upload_index_add_file(&s->index, &file);
	return true;
}

enum err chunk_store_extents(const struct chunk_store *s, uint32_t number, struct buffer *out)
{
	const struct indexed_file *file = &s->index.files[number];

	buffer_clear(out);
	for (uint32_t i = 0; i < file->chunk_count; i++) {
		const struct indexed_chunk *chunk = &s->index.chunks[file->first_chunk + i];
		struct extent extent = {.pack_offset = chunk->pack_offset,
					.len = chunk->len,
					.file_offset = chunk->file_offset};

		memcpy(extent.pack, s->index.packs[chunk->pack].hash, PACK_KEY_SIZE);
		if (extents_append(out, &extent) != OK)
			return ERR_FULL;
	}
	return OK;
}

/* A pack that was dropped can have been built again, so packs are told apart by their hash. */
static uint32_t select_pack(const struct indexed_pack *pack, struct id_map *selected,
			    struct upload_index *out)
{
	const uint32_t number = id_map_find(selected, pack_key(pack));

	if (number != ID_MAP_NONE)
		return number;
	must_ok(id_map_add(selected, pack_key(pack), out->pack_count));
	upload_index_add_pack(out, pack);
	out->packs[out->pack_count - 1].live_size = 0;
	return out->pack_count - 1;
}

void chunk_store_select(const struct chunk_store *s, const uint32_t *numbers, size_t count,
			struct upload_index *out)
{
	struct id_map packs, counted;

	*out = (struct upload_index){.left_out = left_out_digest()};
	id_map_init(&packs, KEYS_MAX);
	id_map_init(&counted, KEYS_MAX);
	for (size_t i = 0; i < count; i++) {
		struct indexed_file file = s->index.files[numbers[i]];
		const uint32_t first = file.first_chunk;

		file.first_chunk = out->chunk_count;
		upload_index_add_file(out, &file);
		for (uint32_t k = first; k < first + file.chunk_count; k++) {
			struct indexed_chunk chunk = s->index.chunks[k];

			chunk.pack = select_pack(&s->index.packs[chunk.pack], &packs, out);
			if (id_map_add(&counted, chunk.digest, 0) == OK)
				out->packs[chunk.pack].live_size += chunk.len;
			upload_index_add_chunk(out, &chunk);
		}
	}
	id_map_fini(&packs);
	id_map_fini(&counted);
}

bool chunk_store_may_leak(const struct chunk_store *s, const struct upload_index *selected)
{
	if (!s->has_previous || id_is_none(selected->left_out) ||
	    id_equal(selected->left_out, s->index.left_out))
		return false;
	for (uint32_t i = 0; i < selected->pack_count; i++)
		if (selected->packs[i].live_size < selected->packs[i].raw_size)
			return true;
	return false;
}

void chunk_store_fini(struct chunk_store *s)
{
	pack_writer_fini(&s->writer);
	id_map_fini(&s->files_by_inode);
	id_map_fini(&s->chunks_by_digest);
	upload_index_fini(&s->index);
}
