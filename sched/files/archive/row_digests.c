/* Walks the paths as an upload does, and reads the files that the cache does not vouch for. */
#include "sched/files/archive/row_digests.h"

#include <fcntl.h>
#include <poll.h>
#include <sodium.h>
#include <string.h>
#include <unistd.h>

#include "core/base/bytes_ops.h"
#include "core/base/text.h"
#include "core/os/fd.h"
#include "core/proto/rpc.h"
#include "sched/files/archive/chunk_store.h"
#include "sched/files/archive/create.h"
#include "sched/files/archive/digest.h"
#include "sched/files/archive/manifest.h"
#include "sched/files/archive/row_list.h"
#include "sched/worker/os/credential_files.h"

/* An upload reads a file again unless its status is sure to show every change, but only for the rows
 * that run. Here that would be all rows, as on NFS. So above this size the status is trusted, as in git,
 * if it is older than the coarsest clock's tick. That misses only a store through an earlier mapping. */
#define TRUSTED_SIZE_MIN  (1u << 20)
#define TRUSTED_AGE_MIN_S 2

struct known_files {
	struct upload_index index; /* only its files are used */
	struct id_map by_key;
};

struct walk {
	crypto_generichash_state hash;
	bool has_unreadable;
	struct stat table;   /* zero if there is none */
	bool is_table_named; /* among the paths of this digest */
	struct change_detection changes;
	struct known_files cached, seen;
	struct upload_index next_cache;
	bool is_cache_outdated;
};

static const struct indexed_file *find_file(const struct known_files *known,
					    const struct file_version *version)
{
	const uint32_t number = id_map_find(&known->by_key, file_version_key(version));

	if (number == ID_MAP_NONE || version->inode == 0)
		return NULL;
	const struct indexed_file *file = &known->index.files[number];

	return memcmp(&file->version, version, sizeof(*version)) == 0 ? file : NULL;
}

static void load_cache(struct known_files *known, const char *path)
{
	upload_index_load(&known->index, path);
	for (uint32_t i = 0; i < known->index.file_count; i++)
		(void)!id_map_add(&known->by_key, file_version_key(&known->index.files[i].version),
				  i);
}

/* Ctrl-C does not reach this process. */
static void exit_if_cli_has_gone(void)
{
	if (poll(&(struct pollfd){.fd = STDIN_FILENO}, 1, 0) > 0)
		_exit(EXIT_ERROR);
}

/* Returns id_none if it cannot be read. */
static struct id read_digest(int fd, uint64_t size, bool *is_credential)
{
	static uint8_t block[256 << 10];
	crypto_generichash_state hash;
	struct id digest;
	ssize_t len;

	crypto_generichash_init(&hash, NULL, 0, sizeof(digest.b));
	while ((len = read(fd, block, sizeof(block))) > 0) {
		exit_if_cli_has_gone();
		if ((uint64_t)len == size)
			*is_credential = credential_content_matches(bytes_of(block, (size_t)len));
		crypto_generichash_update(&hash, block, (size_t)len);
	}
	crypto_generichash_final(&hash, digest.b, sizeof(digest.b));
	return len == 0 ? digest : id_none;
}

static bool has_version(int fd, const struct file_version *version)
{
	struct stat st;

	if (fstat(fd, &st) != 0)
		return false;
	const struct file_version now = file_version_of(&st);

	return memcmp(&now, version, sizeof(now)) == 0;
}

static bool is_trusted(const struct walk *walk, const struct file_version *version)
{
	const int64_t limit_s = walk->changes.scan_started.tv_sec - TRUSTED_AGE_MIN_S;

	return version->size >= TRUSTED_SIZE_MIN && version->mtime_s < limit_s &&
	       version->ctime_s < limit_s;
}

/* NFS caches a file's status until the file is opened. */
static bool is_still_current(const char *path, const struct file_version *version)
{
	if (version->size < TRUSTED_SIZE_MIN)
		return true;
	AUTO_FD fd = open(path, O_RDONLY | O_NONBLOCK | O_CLOEXEC);

	return fd >= 0 && has_version(fd, version);
}

static struct id read_file(struct walk *walk, const char *path, const struct file_version *version,
			   bool *is_credential)
{
	AUTO_FD fd = open(path, O_RDONLY | O_NONBLOCK | O_CLOEXEC);

	if (fd < 0)
		return id_none;
	const bool is_covered =
		is_trusted(walk, version) || change_detection_covers(&walk->changes, fd, version);
	const struct indexed_file file = {.version = *version,
					  .digest = read_digest(fd, version->size, is_credential)};

	if (is_covered && !*is_credential && !id_is_none(file.digest) && has_version(fd, version)) {
		upload_index_add_file(&walk->next_cache, &file);
		walk->is_cache_outdated = true;
	}
	return file.digest;
}

/* Several rows may have the same file, which is read once. A credential is never remembered, so
 * `is_credential` is set each time. */
static struct id digest_file(struct walk *walk, const char *path, const struct stat *st,
			     bool *is_credential)
{
	struct indexed_file file = {.version = file_version_of(st)};
	const struct indexed_file *seen = find_file(&walk->seen, &file.version);
	const struct indexed_file *cached = find_file(&walk->cached, &file.version);

	if (seen)
		return seen->digest;
	if (cached && !is_still_current(path, &file.version))
		cached = NULL;
	if (cached)
		upload_index_add_file(&walk->next_cache, cached);
	file.digest = cached ? cached->digest : read_file(walk, path, &file.version, is_credential);
	if (!*is_credential && id_map_add(&walk->seen.by_key, file_version_key(&file.version),
					  walk->seen.index.file_count) == OK)
		upload_index_add_file(&walk->seen.index, &file);
	return file.digest;
}

static bool is_table(const struct walk *walk, const struct stat *st)
{
	return st->st_dev == walk->table.st_dev && st->st_ino == walk->table.st_ino;
}

static bool names_table(const struct walk *walk, char *const *paths)
{
	struct stat st;

	for (; *paths; paths++)
		if (stat(*paths, &st) == 0 && is_table(walk, &st))
			return true;
	return false;
}

/* Directories are left out, because that of the results may be among them. */
static void add_entry(void *context, const char *path, const char *name, const struct stat *st,
		      bool is_named)
{
	struct walk *walk = context;
	bool is_credential = false;

	if (!st) {
		walk->has_unreadable = true;
		return;
	}
	if ((is_table(walk, st) && !walk->is_table_named) ||
	    (!S_ISREG(st->st_mode) && !S_ISLNK(st->st_mode)))
		return;
	const struct id digest = S_ISREG(st->st_mode) ? digest_file(walk, path, st, &is_credential)
						      : digest_path(path);
	const uint8_t is_executable = (st->st_mode & S_IXUSR) != 0;

	if (is_credential && !is_named)
		return;
	walk->has_unreadable = walk->has_unreadable || id_is_none(digest);
	crypto_generichash_update(&walk->hash, (const uint8_t *)name, strlen(name) + 1);
	crypto_generichash_update(&walk->hash, &is_executable, sizeof(is_executable));
	crypto_generichash_update(&walk->hash, digest.b, sizeof(digest.b));
}

static bool add_digest(struct walk *walk, char *const *paths, struct buffer *answer)
{
	uint8_t digest[crypto_generichash_BYTES_MIN];
	struct upload_check check;

	crypto_generichash_init(&walk->hash, NULL, 0, sizeof(digest));
	walk->has_unreadable = false;
	walk->is_table_named = names_table(walk, paths);
	upload_check_init(&check, UINT64_MAX);
	check.is_quiet = true;
	const bool ok = !paths[0] || check_upload(paths, &check, add_entry, walk);

	upload_check_fini(&check);
	crypto_generichash_final(&walk->hash, digest, sizeof(digest));
	put_u64(digest, walk->has_unreadable ? DIGEST_UNREADABLE : get_u64(digest) | 1);
	buffer_must_append(answer, bytes_of(digest, sizeof(uint64_t)));
	return ok;
}

static void walk_fini(struct walk *walk)
{
	upload_index_fini(&walk->cached.index);
	upload_index_fini(&walk->seen.index);
	upload_index_fini(&walk->next_cache);
	id_map_fini(&walk->cached.by_key);
	id_map_fini(&walk->seen.by_key);
}

bool row_digests_answer(char *const *shared, const char *table, bool rereads)
{
	AUTO_BUFFER answer = BUFFER_INIT(SIZE_MAX);
	struct walk walk = {0};
	struct row_list rows;
	char cache[PATH_MAX];

	row_list_receive(&rows);
	(void)stat(table, &walk.table);
	change_detection_init(&walk.changes);
	id_map_init(&walk.cached.by_key, MANIFEST_ENTRIES_MAX);
	id_map_init(&walk.seen.by_key, MANIFEST_ENTRIES_MAX);
	upload_index_path(shared, cache);
	if (cache[0])
		text_append(cache, sizeof(cache), ".digests");
	if (!rereads)
		load_cache(&walk.cached, cache);
	bool ok = add_digest(&walk, shared, &answer);

	while (ok && row_list_next(&rows))
		ok = add_digest(&walk, rows.paths, &answer);
	if (ok && walk.is_cache_outdated)
		upload_index_save(&walk.next_cache, cache);
	row_list_fini(&rows);
	walk_fini(&walk);
	return ok && fd_write_all(STDIN_FILENO, buffer_bytes(&answer));
}
