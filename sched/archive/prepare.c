/* Lists the files, stores their content, and then the manifest and the root. */
#include "sched/archive/prepare.h"

#include <errno.h>
#include <stdlib.h>
#include <unistd.h>

#include "core/base/grow.h"
#include "core/base/must.h"
#include "sched/archive/chunk_store.h"
#include "sched/archive/create.h"
#include "sched/archive/manifest.h"
#include "sched/proto/files/blob_parts.h"
#include "sched/report/report.h"

/* Up to this size, with a header for each entry, one archive is cheaper than several parts. */
#define SMALL_UPLOAD_MAX (128u << 10)
#define TAR_HEADER_BYTES 2048u
/* Above this, the parts may be too many. */
#define LARGE_UPLOAD_MIN (UINT64_C(96) << 30)

struct listed_entry {
	char *path;
	char *name; /* without empty or `.` components */
	mode_t mode;
	bool lacks_blocks; /* for its size */
	struct file_version version;
};

struct listing {
	struct listed_entry *entries;
	uint32_t count, capacity;
	uint64_t size; /* of the files */
	bool needs_archive;
	struct change_detection changes;
};

enum outcome { STORED, FAILED, TOO_LARGE };

static char *plain_name(const char *name)
{
	char *plain = must_malloc(strlen(name) + 1);
	size_t len = 0;

	for (struct bytes rest = bytes_str(name); rest.len > 0;) {
		const struct bytes part = bytes_split(rest, '/', &rest);

		if (part.len == 0 || bytes_equal(part, BYTES(".")))
			continue;
		if (len > 0)
			plain[len++] = '/';
		memcpy(plain + len, part.data, part.len);
		len += part.len;
	}
	plain[len] = '\0';
	return plain;
}

static bool is_special(mode_t mode)
{
	return !S_ISREG(mode) && !S_ISDIR(mode) && !S_ISLNK(mode);
}

static void list_entry(void *context, const char *path, const char *name, const struct stat *st)
{
	struct listing *listing = context;

	/* Packing reports what cannot be sent. */
	if (!st || listing->count == MANIFEST_ENTRIES_MAX || strlen(name) >= PATH_MAX)
		listing->needs_archive = true;
	if (listing->needs_archive || name[0] == '\0')
		return;
	GROW(listing->entries, listing->capacity, listing->count + 1, 256);
	listing->entries[listing->count] =
		(struct listed_entry){.path = must_strdup(path),
				      .name = plain_name(name),
				      .mode = st->st_mode,
				      .lacks_blocks = st->st_blocks < st->st_size / S_BLKSIZE,
				      .version = file_version_of(st)};
	listing->count++;
	listing->size += S_ISREG(st->st_mode) ? (uint64_t)st->st_size : 0;
}

/* `numbers` has the files' numbers in the index, in the order of the listing. */
static enum outcome encode_manifest(const struct listing *listing, const struct chunk_store *store,
				    const uint32_t *numbers, struct buffer *extents,
				    struct buffer *out)
{
	char target[PATH_MAX];
	struct pack p = pack_to(out);

	for (uint32_t i = 0; i < listing->count; i++) {
		const struct listed_entry *listed = &listing->entries[i];
		const struct file_version *version = &listed->version;
		struct manifest_entry entry = {
			.name = bytes_str(listed->name),
			.mode = listed->mode & (S_IFMT | 0777),
			.mtime = {version->mtime_s > 0 ? (time_t)version->mtime_s : 0,
				  (long)version->mtime_ns}};

		if (S_ISLNK(listed->mode)) {
			const ssize_t len = readlink(listed->path, target, sizeof(target) - 1);

			if (len <= 0) {
				report("cannot read %s: %s", listed->path, strerror(errno));
				return FAILED;
			}
			entry.target = bytes_of(target, (size_t)len);
		} else if (S_ISREG(listed->mode)) {
			if (chunk_store_extents(store, *numbers, extents) != OK)
				return TOO_LARGE;
			entry.size = version->size;
			entry.digest = store->index.files[*numbers++].digest;
			entry.extents = buffer_bytes(extents);
		}
		if (!is_special(listed->mode))
			manifest_entry_encode(&p, &entry);
	}
	return pack_end(&p) == OK && out->len > 0 ? STORED : TOO_LARGE;
}

/* The manifest is stored like a file, but in packs of its own: its times differ between copies of a
 * project. Returns its extents, and appends its number. */
static enum outcome store_entries(const struct listing *listing, struct chunk_store *store,
				  uint32_t *numbers, uint32_t *count, struct buffer *extents)
{
	AUTO_BUFFER manifest = BUFFER_INIT(MANIFEST_SIZE_MAX);

	for (uint32_t i = 0; i < listing->count; i++) {
		const struct listed_entry *entry = &listing->entries[i];

		if (S_ISREG(entry->mode) &&
		    !chunk_store_add_file(store, entry->path, &entry->version, entry->lacks_blocks,
					  &numbers[(*count)++]))
			return FAILED;
	}
	pack_writer_flush(&store->writer);
	enum outcome outcome = encode_manifest(listing, store, numbers, extents, &manifest);

	if (outcome == STORED) {
		numbers[*count] = chunk_store_add_bytes(store, buffer_bytes(&manifest));
		pack_writer_flush(&store->writer);
		if (chunk_store_extents(store, numbers[(*count)++], extents) != OK)
			outcome = TOO_LARGE;
	}
	return outcome;
}

static enum outcome send_root(const struct pack_writer *writer, const struct upload_index *index,
			      struct bytes manifest_extents, uint64_t size_max)
{
	struct blob_id *ids = grow_resize(NULL, index->pack_count + 1, sizeof(*ids));
	uint64_t size = 0;
	AUTO_BUFFER root = BUFFER_INIT(BLOB_ROOT_SIZE_MAX - 1);

	for (uint32_t i = 0; i < index->pack_count; i++) {
		ids[i] = (struct blob_id){.size = index->packs[i].size};
		memcpy(ids[i].hash, index->packs[i].hash, BLOB_HASH_SIZE);
		size += ids[i].size;
	}
	bool fits = pack_writer_encode_list(writer, ids, index->pack_count, &root) == OK &&
		    buffer_append(&root, manifest_extents) == OK && size + root.len <= size_max;

	/* The list is sorted now, and extents name a pack by the start of its hash. */
	for (uint32_t i = 1; fits && i < index->pack_count; i++)
		fits = memcmp(ids[i - 1].hash, ids[i].hash, PACK_KEY_SIZE) != 0;
	if (fits)
		cli_send(PREPARE_ROOT, buffer_bytes(&root));
	free(ids);
	return fits ? STORED : TOO_LARGE;
}

/* `index` is that of the previous upload. It becomes this one's, or empty after a failure. */
static enum outcome store_upload(const struct listing *listing,
				 const struct prepare_options *options, struct upload_index *index)
{
	uint32_t *numbers = grow_resize(NULL, listing->count + 1, sizeof(*numbers)), count = 0;
	struct chunk_store store;
	AUTO_BUFFER extents = BUFFER_INIT(MANIFEST_SIZE_MAX);

	chunk_store_init(&store, index, options->format, listing->size, listing->changes);
	enum outcome outcome = store_entries(listing, &store, numbers, &count, &extents);

	if (outcome == STORED) {
		chunk_store_select(&store, numbers, count, index);
		outcome =
			send_root(&store.writer, index, buffer_bytes(&extents), options->size_max);
	}
	if (outcome != STORED)
		upload_index_fini(index);
	chunk_store_fini(&store);
	free(numbers);
	return outcome;
}

static bool send_listed(const struct listing *listing, char *const *paths,
			const struct prepare_options *options)
{
	struct upload_index index;
	char cache[PATH_MAX];

	upload_index_path(paths, options->format, cache);
	upload_index_load(&index, cache);
	if (options->rereads)
		upload_index_forget_versions(&index);
	const bool had_cache = index.pack_count > 0;

	/* New packs differ from those of version 0.4.0, so only its cache can give the same id. */
	if (options->is_legacy && cache[0] && !had_cache) {
		upload_index_fini(&index);
		return false;
	}
	enum outcome outcome = store_upload(listing, options, &index);

	/* New packs hold nothing that is unused. */
	if (outcome == TOO_LARGE && had_cache)
		outcome = store_upload(listing, options, &index);
	if (outcome == TOO_LARGE)
		cli_send(PREPARE_ARCHIVE, BYTES(""));
	if (outcome == STORED)
		upload_index_save(&index, cache);
	/* In a retry too, because an earlier try has rarely come this far. */
	for (uint32_t i = 0; outcome == STORED && i < listing->count; i++)
		if (is_special(listing->entries[i].mode))
			report(LEFT_OUT_FORMAT, listing->entries[i].path);
	upload_index_fini(&index);
	return outcome != FAILED;
}

bool prepare_upload(char *const *paths, const struct prepare_options *options)
{
	struct listing listing = {0};
	struct upload_check check;

	change_detection_init(&listing.changes);
	upload_check_init(&check, options->size_max);
	check.is_quiet = options->is_retry;
	bool ok = check_upload(paths, &check, list_entry, &listing);
	/* In an archive, the last entry with a name replaces the others. */
	const bool needs_archive = listing.needs_archive || check.has_repeated_name ||
				   listing.size >= LARGE_UPLOAD_MIN;

	upload_check_fini(&check);
	if (ok && needs_archive) {
		cli_send(PREPARE_ARCHIVE, BYTES(""));
	} else if (ok &&
		   listing.size + (uint64_t)listing.count * TAR_HEADER_BYTES <= SMALL_UPLOAD_MAX) {
		cli_send(PREPARE_SMALL, BYTES(""));
		ok = options->is_legacy ? create_legacy_upload(STDIN_FILENO, paths)
					: create_upload(STDIN_FILENO, paths);
	} else if (ok) {
		ok = send_listed(&listing, paths, options);
	}
	for (uint32_t i = 0; i < listing.count; i++) {
		free(listing.entries[i].path);
		free(listing.entries[i].name);
	}
	free(listing.entries);
	return ok;
}
