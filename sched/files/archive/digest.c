/* BLAKE2b digests. */
#include "sched/files/archive/digest.h"

#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <sodium.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "core/base/minmax.h"
#include "core/os/fd.h"

static uint8_t block[64 << 10];

struct id digest_name(const char *name, size_t len)
{
	/* The key keeps a link apart from a file that contains its target. */
	static const uint8_t key[crypto_generichash_KEYBYTES_MIN] = {0};
	struct id digest;

	crypto_generichash(digest.b, sizeof(digest.b), (const uint8_t *)name, len, key,
			   sizeof(key));
	return digest;
}

struct id digest_plain_name(const char *name)
{
	const uint8_t is_absolute = name[0] == '/';
	crypto_generichash_state hash;
	struct id digest;

	crypto_generichash_init(&hash, NULL, 0, sizeof(digest.b));
	crypto_generichash_update(&hash, &is_absolute, sizeof(is_absolute));
	for (struct bytes rest = bytes_str(name); rest.len > 0;) {
		const struct bytes part = bytes_split(rest, '/', &rest);

		if (part.len == 0 || bytes_equal(part, BYTES(".")))
			continue;
		crypto_generichash_update(&hash, part.data, part.len);
		crypto_generichash_update(&hash, (const uint8_t *)"/", 1);
	}
	crypto_generichash_final(&hash, digest.b, sizeof(digest.b));
	return digest;
}

static struct id digest_content(int fd)
{
	crypto_generichash_state hash;
	struct id digest;
	ssize_t n;

	crypto_generichash_init(&hash, NULL, 0, sizeof(digest.b));
	while ((n = read(fd, block, sizeof(block))) > 0)
		crypto_generichash_update(&hash, block, (size_t)n);
	crypto_generichash_final(&hash, digest.b, sizeof(digest.b));
	return n == 0 ? digest : id_none;
}

/* Blocks of zeros are left out, because merely reading a hole through a mapping can fill it. */
struct id digest_data_blocks(int fd)
{
	crypto_generichash_state hash;
	struct id digest;

	crypto_generichash_init(&hash, NULL, 0, sizeof(digest.b));
	for (off_t offset = 0;; offset += (off_t)sizeof(block)) {
		const off_t data = lseek(fd, offset, SEEK_DATA);

		if (data < 0 && errno == ENXIO)
			break;
		if (data > offset)
			offset = data - data % (off_t)sizeof(block);
		const ssize_t len = pread(fd, block, sizeof(block), offset);

		if (len < 0)
			return id_none;
		if (len == 0)
			break;
		if (block[0] == 0 && memcmp(block, block + 1, (size_t)len - 1) == 0)
			continue;
		crypto_generichash_update(&hash, (const uint8_t *)&offset, sizeof(offset));
		crypto_generichash_update(&hash, block, (size_t)len);
	}
	crypto_generichash_final(&hash, digest.b, sizeof(digest.b));
	return digest;
}

struct id digest_path(const char *path)
{
	char target[PATH_MAX];
	const ssize_t len = readlink(path, target, sizeof(target));
	struct stat st;

	if (len >= 0)
		return digest_name(target, (size_t)len);
	if (lstat(path, &st) != 0 || !S_ISREG(st.st_mode))
		return id_none;
	AUTO_FD fd = open(path, O_RDONLY | O_NOFOLLOW | O_NONBLOCK | O_CLOEXEC);

	return fd < 0 ? id_none : digest_content(fd);
}

static void hash_zeros(crypto_generichash_state *hash, uint64_t len)
{
	static const uint8_t zeros[4096];

	for (; len > 0; len -= min_u64(len, sizeof(zeros)))
		crypto_generichash_update(hash, zeros, min_u64(len, sizeof(zeros)));
}

struct id digest_entry(struct tar_reader *reader, const struct tar_entry *entry)
{
	crypto_generichash_state hash;
	struct tar_piece piece;
	struct id digest;
	uint64_t end = 0;

	if (entry->kind == TAR_LINK)
		return digest_name(entry->target, strlen(entry->target));
	if (entry->kind != TAR_FILE)
		return id_none;
	crypto_generichash_init(&hash, NULL, 0, sizeof(digest.b));
	while (tar_reader_read(reader, &piece)) {
		hash_zeros(&hash, piece.offset - end);
		crypto_generichash_update(&hash, piece.data.data, piece.data.len);
		end = piece.offset + piece.data.len;
	}
	if (tar_reader_error(reader))
		return id_none;
	hash_zeros(&hash, entry->size - end);
	crypto_generichash_final(&hash, digest.b, sizeof(digest.b));
	return digest;
}
