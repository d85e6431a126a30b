/* Digests that derive from those of chunks. */
#include "sched/files/archive/file_digest.h"

#include <fcntl.h>
#include <sodium.h>
#include <sys/stat.h>
#include <unistd.h>

#include "core/os/fd.h"
#include "sched/files/archive/chunker.h"
#include "sched/files/archive/digest.h"

struct id chunk_digest(const struct pack_segment *chunk)
{
	struct id digest;

	memcpy(digest.b, chunk->hash, sizeof(digest.b));
	return digest;
}

/* The personalization keeps a file apart from one that contains the digests of its chunks. */
static void begin_list(crypto_generichash_state *list)
{
	static const uint8_t personal[crypto_generichash_blake2b_PERSONALBYTES] = "witan chunks";

	crypto_generichash_blake2b_init_salt_personal(list, NULL, 0, sizeof(struct id), NULL,
						      personal);
}

static struct id end_list(crypto_generichash_state *list)
{
	struct id digest;

	crypto_generichash_final(list, digest.b, sizeof(digest.b));
	return digest;
}

struct id file_digest_of_chunks(const struct upload_index *index, uint32_t first_chunk)
{
	crypto_generichash_state list;

	begin_list(&list);
	for (uint32_t i = first_chunk; i < index->chunk_count; i++)
		crypto_generichash_update(&list, index->chunks[i].digest.b, sizeof(struct id));
	return end_list(&list);
}

/* Cuts the file as chunk_store.c does. Returns id_none if it cannot be read. */
static struct id digest_chunks(int fd, uint64_t size)
{
	static uint8_t block[4 * CHUNK_MAX];
	crypto_generichash_state list;
	struct bytes unused = bytes_of(block, 0);

	begin_list(&list);
	for (uint64_t unread = size; unread > 0 || unused.len > 0;) {
		if (unread > 0 && unused.len < CHUNK_MAX) {
			memmove(block, unused.data, unused.len);
			const ssize_t n = read(fd, block + unused.len, sizeof(block) - unused.len);

			if (n <= 0 || (uint64_t)n > unread)
				return id_none;
			unread -= (uint64_t)n;
			unused = bytes_of(block, unused.len + (size_t)n);
			continue;
		}
		const size_t len = size <= CHUNK_MAX ? unused.len : chunker_next(unused);
		const struct pack_segment chunk = pack_segment_of(bytes_of(unused.data, len));
		const struct id digest = chunk_digest(&chunk);

		crypto_generichash_update(&list, digest.b, sizeof(digest.b));
		unused = bytes_of(unused.data + len, unused.len - len);
	}
	return end_list(&list);
}

bool path_has_digest(const char *path, struct id digest)
{
	struct stat st;

	if (id_is_none(digest) || lstat(path, &st) != 0)
		return false;
	AUTO_FD fd = S_ISREG(st.st_mode)
			     ? open(path, O_RDONLY | O_NOFOLLOW | O_NONBLOCK | O_CLOEXEC)
			     : -1;

	if (fd >= 0 && id_equal(digest, digest_chunks(fd, (uint64_t)st.st_size)))
		return true;
	return id_equal(digest, digest_path(path));
}
