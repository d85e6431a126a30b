/* Collects the entries of an upload, and encodes them. */
#include "sched/files/archive/upload_listing.h"

#include <errno.h>
#include <stdlib.h>
#include <unistd.h>

#include "core/base/grow.h"
#include "core/base/must.h"
#include "sched/files/archive/create.h"
#include "sched/files/archive/manifest.h"
#include "sched/worker/report/report.h"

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

void upload_listing_add(void *context, const char *path, const char *name, const struct stat *st,
			bool is_named)
{
	struct upload_listing *listing = context;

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
				      .is_named = is_named,
				      .version = file_version_of(st)};
	listing->count++;
	listing->size += S_ISREG(st->st_mode) ? (uint64_t)st->st_size : 0;
}

void upload_listing_remove_last(struct upload_listing *listing)
{
	struct listed_entry *last = &listing->entries[--listing->count];

	listing->size -= S_ISREG(last->mode) ? last->version.size : 0;
	free(last->path);
	free(last->name);
}

void upload_listing_report_special(const struct upload_listing *listing)
{
	for (uint32_t i = 0; i < listing->count; i++)
		if (is_special(listing->entries[i].mode))
			report(LEFT_OUT_FORMAT, listing->entries[i].path);
}

void upload_listing_fini(struct upload_listing *listing)
{
	while (listing->count > 0)
		upload_listing_remove_last(listing);
	free(listing->entries);
}

bool listed_entry_store(struct listed_entry *entry, struct chunk_store *store)
{
	return chunk_store_add_file(store, entry->path, &entry->version, entry->lacks_blocks,
				    entry->is_named, &entry->number);
}

enum store_outcome listed_entries_encode(const struct listed_entry *entries, uint32_t count,
					 const struct chunk_store *store, struct buffer *out)
{
	AUTO_BUFFER extents = BUFFER_INIT(MANIFEST_SIZE_MAX);
	char target[PATH_MAX];
	struct pack p = pack_to(out);

	for (uint32_t i = 0; i < count; i++) {
		const struct listed_entry *listed = &entries[i];
		const struct file_version *version = &listed->version;
		struct manifest_entry entry = {
			.name = bytes_str(listed->name),
			.mode = listed->mode & (S_IFMT | 0777),
			.mtime = {version->mtime_s > 0 ? (time_t)version->mtime_s : 0,
				  (long)version->mtime_ns}};

		if (listed->number == FILE_LEFT_OUT)
			continue;
		if (S_ISLNK(listed->mode)) {
			const ssize_t len = readlink(listed->path, target, sizeof(target) - 1);

			if (len <= 0) {
				report("cannot read %s: %s", listed->path, strerror(errno));
				return UPLOAD_FAILED;
			}
			entry.target = bytes_of(target, (size_t)len);
		} else if (S_ISREG(listed->mode)) {
			if (chunk_store_extents(store, listed->number, &extents) != OK)
				return UPLOAD_TOO_LARGE;
			entry.size = version->size;
			entry.digest = store->index.files[listed->number].digest;
			entry.extents = buffer_bytes(&extents);
		}
		if (!is_special(listed->mode))
			manifest_entry_encode(&p, &entry);
	}
	return pack_end(&p) == OK ? UPLOAD_STORED : UPLOAD_TOO_LARGE;
}

enum store_outcome upload_root_encode(const struct upload_index *index,
				      struct bytes manifest_extents, uint64_t size_max,
				      struct buffer *out)
{
	struct blob_id *ids = grow_resize(NULL, index->pack_count + 1, sizeof(*ids));
	uint64_t size = 0;

	for (uint32_t i = 0; i < index->pack_count; i++) {
		ids[i] = (struct blob_id){.size = index->packs[i].size};
		memcpy(ids[i].hash, index->packs[i].hash, BLOB_HASH_SIZE);
		size += ids[i].size;
	}
	bool fits = blob_parts_encode(ids, index->pack_count, true, out) == OK &&
		    buffer_append(out, manifest_extents) == OK && size + out->len <= size_max;

	/* The list is sorted now, and extents name a pack by the start of its hash. */
	for (uint32_t i = 1; fits && i < index->pack_count; i++)
		fits = memcmp(ids[i - 1].hash, ids[i].hash, PACK_KEY_SIZE) != 0;
	free(ids);
	return fits ? UPLOAD_STORED : UPLOAD_TOO_LARGE;
}
