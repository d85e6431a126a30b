/* Small files, and walks over directory trees. */
#include "sched/worker/image/files.h"

#include <errno.h>
#include <fcntl.h>
#include <sodium.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "core/os/fd.h"
#include "core/os/tree_usage.h"

struct fd_path fd_path(int fd, const char *name)
{
	struct fd_path path;

	snprintf(path.s, sizeof(path.s), "/proc/self/fd/%d%s%s", fd, name[0] ? "/" : "", name);
	return path;
}

bool file_replace_at(int directory, const char *name, struct bytes content)
{
	(void)unlinkat(directory, name, 0);
	AUTO_FD fd = openat(directory, name, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0644);

	return fd >= 0 && fd_write_all(fd, content);
}

bool file_digest(int fd, char digest[IMAGE_DIGEST_LEN + 1])
{
	static uint8_t block[1u << 18];
	const size_t prefix_len = strlen(IMAGE_DIGEST_PREFIX);
	uint8_t hash[crypto_hash_sha256_BYTES];
	crypto_hash_sha256_state state;
	ssize_t len;

	crypto_hash_sha256_init(&state);
	while ((len = read(fd, block, sizeof(block))) > 0)
		crypto_hash_sha256_update(&state, block, (size_t)len);
	crypto_hash_sha256_final(&state, hash);
	memcpy(digest, IMAGE_DIGEST_PREFIX, prefix_len + 1);
	sodium_bin2hex(digest + prefix_len, IMAGE_DIGEST_LEN + 1 - prefix_len, hash, sizeof(hash));
	return len == 0;
}

uint64_t tree_size(int directory)
{
	struct tree_usage usage = {0};

	tree_usage_add(AT_FDCWD, fd_path(directory, ".").s, &usage);
	return usage.bytes;
}
