/* Locking, eviction and garbage collection in the image cache. */
#include "sched/worker/image/cache.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <sodium.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <unistd.h>

#include "core/base/grow.h"
#include "core/os/disk_capacity.h"
#include "core/os/fd.h"
#include "core/os/tree_removal.h"
#include "sched/worker/image/files.h"
#include "sched/worker/report/report.h"

#define TRIM_DUE "over-quota"

struct cached_image {
	struct cache_key key;
	uint64_t size;
	struct timespec used;
};

struct cache_key cache_key(struct bytes text)
{
	uint8_t hash[crypto_hash_sha256_BYTES];
	struct cache_key key;

	crypto_hash_sha256(hash, text.data, text.len);
	sodium_bin2hex(key.s, sizeof(key.s), hash, sizeof(hash));
	return key;
}

struct cache_key cache_key_of(const char *format, ...)
{
	char subject[1024];
	va_list args;

	va_start(args, format);
	vsnprintf(subject, sizeof(subject), format, args);
	va_end(args);
	return cache_key(bytes_str(subject));
}

void cache_unset_variables(void)
{
	unsetenv(IMAGE_CACHE_VARIABLE);
	unsetenv(IMAGE_QUOTA_VARIABLE);
}

bool cache_open(struct cache *cache, const char *owner)
{
	const char *directory = getenv(IMAGE_CACHE_VARIABLE), *limit = getenv(IMAGE_QUOTA_VARIABLE);
	const uint64_t quota = limit ? strtoull(limit, NULL, 10) : 0;

	if (!directory)
		return report("cannot open the image cache: " IMAGE_CACHE_VARIABLE " is not set");
	const struct cache_key key = cache_key(bytes_str(owner));
	AUTO_FD parent = directory_open(AT_FDCWD, directory);
	struct disk_capacity disk;
	struct stat st;

	if (parent < 0 || fstat(parent, &st) != 0 || !disk_capacity_read(parent, &disk))
		return report("cannot open the image cache %s: %s", directory, strerror(errno));
	if (st.st_uid != geteuid() || (st.st_mode & (S_IRWXG | S_IRWXO)))
		return report("the image cache %s must belong to uid %u and have mode 700",
			      directory, geteuid());
	snprintf(cache->path, sizeof(cache->path), "%s/%s", directory, key.s);
	cache->quota = quota ? quota : disk.bytes.total / 10;
	cache->fd = mkdirat(parent, key.s, 0700) == 0 || errno == EEXIST
			    ? directory_open(parent, key.s)
			    : -1;
	return cache->fd >= 0 || report_errno("create the image cache in ", directory);
}

int cache_reopen(const struct cache *cache)
{
	const int fd = directory_open(AT_FDCWD, cache->path);
	struct stat before, now;

	if (fstat(fd, &now) == 0 && fstat(cache->fd, &before) == 0 && now.st_dev == before.st_dev &&
	    now.st_ino == before.st_ino)
		return fd;
	fd_close(fd);
	report("the image cache %s was replaced", cache->path);
	return -1;
}

/* --- Scratch space --- */

bool scratch_open(const struct cache *cache, const char *name, bool wait, struct scratch *out)
{
	snprintf(out->name, sizeof(out->name), SCRATCH_PREFIX "%s", name);
	do {
		if (mkdirat(cache->fd, out->name, 0700) != 0 && errno != EEXIST)
			return false;
		out->fd = directory_lock(cache->fd, out->name, LOCK_EX | (wait ? 0 : LOCK_NB));
	} while (out->fd < 0 && errno == ENOENT);
	if (out->fd < 0 || tree_empty(out->fd))
		return out->fd >= 0;
	fd_close(out->fd);
	return false;
}

static void remove_directory(const void *context, int parent, const char *name, int fd)
{
	(void)context;
	if (tree_empty(fd))
		(void)unlinkat(parent, name, AT_REMOVEDIR);
}

void scratch_remove(const struct cache *cache, const struct scratch *scratch)
{
	remove_directory(NULL, cache->fd, scratch->name, scratch->fd);
	close(scratch->fd);
}

void cache_sweep(const struct cache *cache)
{
	image_scratch_sweep(cache->fd, ".", remove_directory, NULL);
}

/* With the account's uid, because its other jobs can change the tree meanwhile. */
static void sweep_account(int parent, const char *name)
{
	const int fd = image_account_enter(parent, name);

	if (fd < 0)
		return;
	image_scratch_sweep_account(fd, ".", remove_directory, NULL);
	image_account_leave(fd);
}

bool cache_sweep_accounts(const char *path, bool is_disk_low)
{
	/* It may be a link to another disk, but the node's user must not redirect root. */
	DIR *accounts = geteuid() == 0 ? directory_list(AT_FDCWD, path) : opendir(path);

	if (!accounts)
		return report("cannot open %s: %s", path, strerror(errno));
	for (const struct dirent *entry; (entry = readdir(accounts));)
		if (entry->d_name[0] != '.')
			sweep_account(dirfd(accounts), entry->d_name);
	image_caches_trim(&(struct image_caches){.accounts_fd = dirfd(accounts),
						 .subdirectory = ".",
						 .acts_as_accounts = true,
						 .is_disk_low = is_disk_low,
						 .remove = remove_directory});
	closedir(accounts);
	return true;
}

/* --- Images --- */

int cache_use(const struct cache *cache, const char *key)
{
	const int fd = directory_lock(cache->fd, key, LOCK_SH);

	if (fd >= 0)
		(void)futimens(fd, NULL);
	return fd;
}

uint64_t cache_entry_size(int fd)
{
	char text[24];

	read_file_string(fd_path(fd, IMAGE_SIZE_FILE).s, text, sizeof(text));
	return strtoull(text, NULL, 10);
}

bool cache_entry_set_size(int fd, uint64_t size)
{
	char text[24];

	snprintf(text, sizeof(text), "%" PRIu64, size);
	return file_replace_at(fd, IMAGE_SIZE_FILE, bytes_str(text));
}

static bool evict(const struct cache *cache, const char *key)
{
	return image_entry_evict(cache->fd, key, remove_directory, NULL);
}

int cache_add(const struct cache *cache, const struct scratch *scratch, const char *name,
	      const char *key, uint64_t size)
{
	const int fd = directory_lock(scratch->fd, name, LOCK_SH);

	if (fd < 0)
		return -1;
	(void)evict(cache, key); /* an image that has lost a layer */
	/* After a power failure, the name must not vouch for content that was lost. */
	const bool is_synced = cache_entry_set_size(fd, size) && syncfs(fd) == 0;

	if (is_synced && renameat(scratch->fd, name, cache->fd, key) == 0)
		return fd;
	fd_close(fd);
	return errno == ENOTEMPTY || errno == EEXIST ? cache_use(cache, key) : -1;
}

static int compare_last_use(const void *a, const void *b)
{
	const struct timespec *x = &((const struct cached_image *)a)->used,
			      *y = &((const struct cached_image *)b)->used;

	return x->tv_sec != y->tv_sec ? (x->tv_sec > y->tv_sec) - (x->tv_sec < y->tv_sec)
				      : (x->tv_nsec > y->tv_nsec) - (x->tv_nsec < y->tv_nsec);
}

static bool describe_image(const struct cache *cache, const char *name, struct cached_image *out)
{
	struct stat st;

	if (strlen(name) != sizeof(out->key.s) - 1 || fstatat(cache->fd, name, &st, 0) != 0)
		return false;
	AUTO_FD fd = directory_open(cache->fd, name);

	memcpy(out->key.s, name, sizeof(out->key.s));
	out->size = cache_entry_size(fd);
	out->used = st.st_mtim;
	return true;
}

uint32_t cache_trim(const struct cache *cache, uint64_t limit)
{
	DIR *directory = opendir(fd_path(cache->fd, "").s);
	struct cached_image *images = NULL;
	uint32_t count = 0, capacity = 0, evicted = 0;
	uint64_t total = 0;

	if (!directory)
		return 0;
	for (const struct dirent *entry; (entry = readdir(directory));) {
		GROW(images, capacity, count + 1, 16);
		if (describe_image(cache, entry->d_name, &images[count]))
			total += images[count++].size;
	}
	closedir(directory);
	if (count > 1)
		qsort(images, count, sizeof(*images), compare_last_use);
	for (uint32_t i = 0; i < count && total > limit; i++)
		if (evict(cache, images[i].key.s)) {
			total -= images[i].size;
			evicted++;
		}
	free(images);
	if (total > cache->quota)
		(void)file_replace_at(cache->fd, TRIM_DUE, BYTES(""));
	else if (unlinkat(cache->fd, TRIM_DUE, 0) == 0) /* it may be newer than the total */
		evicted += cache_trim(cache, cache->quota);
	return evicted;
}

void cache_trim_if_due(const struct cache *cache)
{
	if (faccessat(cache->fd, TRIM_DUE, F_OK, 0) == 0)
		(void)cache_trim(cache, cache->quota);
}
