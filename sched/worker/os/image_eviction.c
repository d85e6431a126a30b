/* Lists the entries of all owners, and evicts the oldest. Owners can change their caches meanwhile,
 * and state any size, so nothing here blocks or depends on what it reads. */
#include "sched/worker/os/image_eviction.h"

#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <unistd.h>

#include "core/base/grow.h"
#include "core/base/minmax.h"
#include "core/os/directory.h"
#include "core/os/disk_capacity.h"
#include "core/os/fd.h"

#define ENTRIES_MAX      65536u /* further ones are neither counted nor evicted */
#define ACCOUNT_NAME_MAX 15u    /* it is a uid */

struct entry {
	char account[ACCOUNT_NAME_MAX + 1];
	char owner[IMAGE_KEY_LEN + 1];
	char key[IMAGE_KEY_LEN + 1];
	uint64_t size;
	struct timespec used;
};

struct listing {
	dev_t disk;
	uint64_t disk_used_bytes;
	struct entry *entries;
	uint32_t count, capacity;
	uint64_t bytes;
};

bool image_entry_evict(int cache_fd, const char *key, scratch_remover *remove, const void *context)
{
	AUTO_FD fd = directory_lock(cache_fd, key, LOCK_EX | LOCK_NB);
	char name[128];

	if (fd < 0)
		return false;
	snprintf(name, sizeof(name), SCRATCH_PREFIX "evicted-%d-%s", (int)getpid(), key);
	if (renameat(cache_fd, key, cache_fd, name) != 0)
		return false;
	remove(context, cache_fd, name, fd);
	return true;
}

/* --- Accounts --- */

static int open_account(const struct image_caches *caches, const char *account)
{
	if (caches->acts_as_accounts)
		return image_account_enter(caches->accounts_fd, account);
	return directory_open(caches->accounts_fd, account);
}

static void close_account(const struct image_caches *caches, int fd)
{
	if (caches->acts_as_accounts)
		image_account_leave(fd);
	else
		close(fd);
}

/* --- Listing --- */

/* The name of the next owner or entry, or NULL. */
static const char *next_key(DIR *directory)
{
	for (const struct dirent *item; (item = readdir(directory));)
		if (strlen(item->d_name) == IMAGE_KEY_LEN)
			return item->d_name;
	return NULL;
}

static uint64_t read_size(int entry_fd)
{
	char text[24] = "";
	struct stat st;

	if (fstatat(entry_fd, IMAGE_SIZE_FILE, &st, AT_SYMLINK_NOFOLLOW) != 0 ||
	    !S_ISREG(st.st_mode))
		return 0;
	AUTO_FD fd =
		openat(entry_fd, IMAGE_SIZE_FILE, O_RDONLY | O_NOFOLLOW | O_NONBLOCK | O_CLOEXEC);

	if (fd < 0 || read(fd, text, sizeof(text) - 1) < 0)
		return 0;
	return strtoull(text, NULL, 10);
}

static void list_entry(struct listing *listing, int cache_fd, struct entry entry)
{
	AUTO_FD fd = directory_open(cache_fd, entry.key);
	struct stat st;

	if (fd < 0 || fstat(fd, &st) != 0 || st.st_dev != listing->disk)
		return;
	entry.size = min_u64(read_size(fd), listing->disk_used_bytes);
	entry.used = st.st_mtim;
	GROW(listing->entries, listing->capacity, listing->count + 1, 64);
	listing->entries[listing->count++] = entry;
	listing->bytes += entry.size;
}

static void list_owner(struct listing *listing, int owners_fd, struct entry entry)
{
	DIR *cache = directory_list(owners_fd, entry.owner);

	if (!cache)
		return;
	for (const char *key; listing->count < ENTRIES_MAX && (key = next_key(cache));) {
		memcpy(entry.key, key, sizeof(entry.key));
		list_entry(listing, dirfd(cache), entry);
	}
	closedir(cache);
}

static void list_account(struct listing *listing, const struct image_caches *caches,
			 const char *account)
{
	const int fd = open_account(caches, account);
	struct entry entry = {0};

	if (fd < 0)
		return;
	DIR *owners = directory_list(fd, caches->subdirectory);

	memcpy(entry.account, account, strlen(account));
	for (const char *owner; owners && (owner = next_key(owners));) {
		memcpy(entry.owner, owner, sizeof(entry.owner));
		list_owner(listing, dirfd(owners), entry);
	}
	if (owners)
		closedir(owners);
	close_account(caches, fd);
}

static void list_accounts(struct listing *listing, const struct image_caches *caches)
{
	DIR *accounts = directory_list(caches->accounts_fd, ".");

	if (!accounts)
		return;
	for (const struct dirent *item; (item = readdir(accounts));)
		if (item->d_name[0] != '.' && strlen(item->d_name) <= ACCOUNT_NAME_MAX)
			list_account(listing, caches, item->d_name);
	closedir(accounts);
}

/* --- Evicting --- */

static int compare_last_use(const void *a, const void *b)
{
	const struct timespec *x = &((const struct entry *)a)->used;
	const struct timespec *y = &((const struct entry *)b)->used;

	if (x->tv_sec != y->tv_sec)
		return x->tv_sec < y->tv_sec ? -1 : 1;
	return (x->tv_nsec > y->tv_nsec) - (x->tv_nsec < y->tv_nsec);
}

static bool share_cache(const struct entry *a, const struct entry *b)
{
	return strcmp(a->account, b->account) == 0 && strcmp(a->owner, b->owner) == 0;
}

static bool evict(const struct image_caches *caches, const struct entry *entry)
{
	const int account_fd = open_account(caches, entry->account);

	if (account_fd < 0)
		return false;
	AUTO_FD owners_fd = directory_open(account_fd, caches->subdirectory);
	AUTO_FD cache_fd = directory_open(owners_fd, entry->owner);
	const bool is_evicted =
		image_entry_evict(cache_fd, entry->key, caches->remove, caches->context);

	close_account(caches, account_fd);
	return is_evicted;
}

static void evict_oldest(const struct image_caches *caches, struct listing *listing,
			 uint64_t free_bytes)
{
	qsort(listing->entries, listing->count, sizeof(*listing->entries), compare_last_use);
	const struct entry *latest = &listing->entries[listing->count - 1];

	for (uint32_t i = 0; i < listing->count && listing->bytes > free_bytes; i++) {
		const struct entry *entry = &listing->entries[i];

		if ((share_cache(entry, latest) && !caches->is_disk_low) || !evict(caches, entry))
			continue;
		listing->bytes -= entry->size;
		free_bytes += entry->size;
	}
}

void image_caches_trim(const struct image_caches *caches)
{
	struct disk_capacity disk;
	struct stat st;

	if (!disk_capacity_read(caches->accounts_fd, &disk) || fstat(caches->accounts_fd, &st) != 0)
		return;
	const uint64_t free_bytes = disk.bytes.free;
	const uint64_t used_bytes = disk.bytes.total - min_u64(free_bytes, disk.bytes.total);
	struct listing listing = {.disk = st.st_dev, .disk_used_bytes = used_bytes};

	if (used_bytes <= free_bytes)
		return;
	list_accounts(&listing, caches);
	if (listing.count > 0)
		evict_oldest(caches, &listing, free_bytes);
	free(listing.entries);
}
