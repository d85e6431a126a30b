/* BLAKE2b digests. */
#include "sched/archive/digest.h"

#include <archive_entry.h>
#include <fcntl.h>
#include <limits.h>
#include <sodium.h>
#include <string.h>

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

/* Reads `fd` if `archive` is NULL. */
static struct id digest_content(struct archive *archive, int fd)
{
	crypto_generichash_state hash;
	struct id digest;
	ssize_t n;

	crypto_generichash_init(&hash, NULL, 0, sizeof(digest.b));
	while ((n = archive ? archive_read_data(archive, block, sizeof(block))
			    : read(fd, block, sizeof(block))) > 0)
		crypto_generichash_update(&hash, block, (size_t)n);
	crypto_generichash_final(&hash, digest.b, sizeof(digest.b));
	return n == 0 ? digest : id_none;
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

	return fd < 0 ? id_none : digest_content(NULL, fd);
}

struct id digest_entry(struct archive *archive, struct archive_entry *entry)
{
	const char *target = archive_entry_symlink(entry);

	if (target)
		return digest_name(target, strlen(target));
	return archive_entry_filetype(entry) == AE_IFREG ? digest_content(archive, -1) : id_none;
}
