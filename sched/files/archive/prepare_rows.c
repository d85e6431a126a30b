/* Stores the files of all rows as one upload, and selects each row's parts of it
 * (sched/shared/proto/files/part_selection.h).
 *
 * A pack is the least that a worker can fetch. So packs end between rows, as often as the limit on a
 * root's parts allows. Each group has its own piece of a manifest. */
#include <stdlib.h>

#include "core/base/grow.h"
#include "core/base/minmax.h"
#include "core/base/must.h"
#include "core/base/text.h"
#include "sched/files/archive/left_out.h"
#include "sched/files/archive/manifest.h"
#include "sched/files/archive/named_keys.h"
#include "sched/files/archive/row_listing.h"
#include "sched/shared/proto/files/part_selection.h"
#include "sched/worker/report/report.h"

/* A smaller pack would cost more in requests and syncs than it saves. */
#define ROW_PACK_MIN (64u << 10)
/* An end closes up to two packs, and large files have packs of their own. */
#define FILE_PACK_ENDS_MAX     (BLOB_PARTS_MAX / 4)
#define MANIFEST_PACK_ENDS_MAX (BLOB_PARTS_MAX / 16)
#define MANIFEST_ENTRY_BYTES   128u /* an estimate */

struct row_upload {
	const struct row_listing *listing;
	struct chunk_store store;
	uint32_t *numbers; /* in the index, of all that is stored */
	uint32_t count;
	uint32_t *manifests; /* the number of each group's */
	uint64_t shared_manifest_size;
	struct blob_parts parts; /* of the whole root */
};

static void end_packs_from(struct pack_writer *writer, uint64_t size)
{
	if ((uint64_t)writer->raw.raw_size + writer->mixed.raw_size >= size)
		pack_writer_flush(writer);
}

/* Some file systems repeat inode numbers, or have none. */
static bool is_same_file(const struct file_version *a, const struct file_version *b)
{
	return a->inode != 0 && memcmp(a, b, sizeof(*a)) == 0;
}

/* Several rows may have the same file, which is read once. */
static bool store_group(struct row_upload *u, struct entry_group group, struct id_map *stored)
{
	for (uint32_t i = 0; i < group.count; i++) {
		struct listed_entry *entry = &group.entries[i];
		const struct id key = file_version_key(&entry->version);
		const uint32_t first = id_map_find(stored, key);

		if (!S_ISREG(entry->mode))
			continue;
		if (first != ID_MAP_NONE &&
		    entry->is_named == u->listing->all.entries[first].is_named &&
		    is_same_file(&entry->version, &u->listing->all.entries[first].version)) {
			entry->number = u->listing->all.entries[first].number;
			continue;
		}
		if (!listed_entry_store(entry, &u->store))
			return false;
		(void)!id_map_add(stored, key, (uint32_t)(entry - u->listing->all.entries));
		if (entry->number != FILE_LEFT_OUT)
			u->numbers[u->count++] = entry->number;
	}
	return true;
}

static bool store_files(struct row_upload *u)
{
	const uint64_t pack_size = max_u64(ROW_PACK_MIN, u->listing->size / FILE_PACK_ENDS_MAX);
	struct id_map stored;
	bool ok = true;

	id_map_init(&stored, MANIFEST_ENTRIES_MAX);
	for (uint32_t group = 0; ok && group < u->listing->group_count; group++) {
		ok = store_group(u, row_listing_group(u->listing, group), &stored);
		end_packs_from(&u->store.writer, group == 0 ? 0 : pack_size);
	}
	id_map_fini(&stored);
	pack_writer_flush(&u->store.writer);
	return ok;
}

/* A manifest cannot be empty, so a row without any file gets an empty directory. */
static void add_placeholder(struct buffer *manifest)
{
	struct pack p = pack_to(manifest);

	manifest_entry_encode(&p, &(struct manifest_entry){.name = BYTES(".witan-empty"),
							   .mode = S_IFDIR | 0700});
	must_ok(pack_end(&p));
}

static enum store_outcome store_manifests(struct row_upload *u)
{
	AUTO_BUFFER manifest = BUFFER_INIT(MANIFEST_SIZE_MAX / 2);
	const uint64_t pack_size =
		max_u64(ROW_PACK_MIN, (uint64_t)u->listing->all.count * MANIFEST_ENTRY_BYTES /
					      MANIFEST_PACK_ENDS_MAX);

	for (uint32_t i = 0; i < u->listing->group_count; i++) {
		const struct entry_group group = row_listing_group(u->listing, i);

		buffer_clear(&manifest);
		const enum store_outcome outcome =
			listed_entries_encode(group.entries, group.count, &u->store, &manifest);

		if (outcome != UPLOAD_STORED)
			return outcome;
		if (i == 0)
			u->shared_manifest_size = manifest.len;
		else if (u->shared_manifest_size + manifest.len == 0)
			add_placeholder(&manifest);
		u->manifests[i] = chunk_store_add_bytes(&u->store, buffer_bytes(&manifest));
		u->numbers[u->count++] = u->manifests[i];
		end_packs_from(&u->store.writer, pack_size);
	}
	pack_writer_flush(&u->store.writer);
	return UPLOAD_STORED;
}

/* --- Selections --- */

static void mark_parts(const struct row_upload *u, uint32_t number, bool *is_used)
{
	const struct upload_index *index = &u->store.index;
	const struct indexed_file *file = &index->files[number];

	for (uint32_t i = 0; i < file->chunk_count; i++) {
		const struct indexed_pack *pack =
			&index->packs[index->chunks[file->first_chunk + i].pack];
		const uint32_t part =
			blob_parts_find(&u->parts, bytes_of(pack->hash, BLOB_HASH_SIZE));

		must(part < u->parts.count);
		is_used[part] = true;
	}
}

/* A row's piece of the manifest follows the shared one. */
static enum err locate_manifest(const struct row_upload *u, uint32_t group, struct buffer *out)
{
	AUTO_BUFFER extents = BUFFER_INIT(BLOB_ROOT_SIZE_MAX);
	enum err err = chunk_store_extents(&u->store, u->manifests[group], &extents);

	for (size_t i = 0; err == OK && i < extents.len / EXTENT_SIZE; i++) {
		struct extent extent = extents_at(buffer_bytes(&extents), i);

		extent.file_offset += group > 0 ? u->shared_manifest_size : 0;
		err = extents_append(out, &extent);
	}
	return err;
}

static enum err select_group(const struct row_upload *u, uint32_t number, struct buffer *out)
{
	const struct entry_group group = row_listing_group(u->listing, number);
	AUTO_BUFFER extents = BUFFER_INIT(BLOB_ROOT_SIZE_MAX);
	bool is_used[BLOB_PARTS_MAX] = {false};
	const enum err err = locate_manifest(u, number, &extents);

	mark_parts(u, u->manifests[number], is_used);
	for (uint32_t i = 0; i < group.count; i++)
		if (S_ISREG(group.entries[i].mode) && group.entries[i].number != FILE_LEFT_OUT)
			mark_parts(u, group.entries[i].number, is_used);
	return err == OK
		       ? part_selection_encode(is_used, u->parts.count, buffer_bytes(&extents), out)
		       : err;
}

static enum err append_record(struct buffer *out, struct bytes record)
{
	uint8_t length[sizeof(uint32_t)];

	put_u32(length, (uint32_t)record.len);
	const enum err err = buffer_append(out, bytes_of(length, sizeof(length)));

	return err == OK ? buffer_append(out, record) : err;
}

static enum err append_row(const struct row_upload *u, uint32_t group, struct bytes shared,
			   struct buffer *out)
{
	AUTO_BUFFER own = BUFFER_INIT(BLOB_ROOT_SIZE_MAX);
	AUTO_BUFFER root = BUFFER_INIT(BLOB_ROOT_SIZE_MAX - 1);
	AUTO_BUFFER record = BUFFER_INIT(BLOB_ROOT_SIZE_MAX);
	enum err err = select_group(u, group, &own);

	if (err == OK)
		err = part_selection_build_root(&u->parts, shared, buffer_bytes(&own), &root);
	if (err != OK)
		return err;
	const struct row_selection selection = {part_selection_root_id(buffer_bytes(&root), 0),
						buffer_bytes(&own)};

	err = row_selection_encode(&selection, &record);
	return err == OK ? append_record(out, buffer_bytes(&record)) : err;
}

static enum store_outcome send_selections(struct row_upload *u, struct bytes root)
{
	AUTO_BUFFER shared = BUFFER_INIT(BLOB_ROOT_SIZE_MAX);
	AUTO_BUFFER message = BUFFER_INIT(PREPARE_MESSAGE_MAX);

	must_ok(blob_parts_decode(root, &u->parts));
	enum err err = select_group(u, 0, &shared);

	if (err == OK)
		err = append_record(&message, buffer_bytes(&shared));
	for (uint32_t group = 1; err == OK && group < u->listing->group_count; group++)
		err = append_row(u, group, buffer_bytes(&shared), &message);
	if (err != OK)
		return UPLOAD_TOO_LARGE;
	cli_send(PREPARE_SELECTIONS, buffer_bytes(&message));
	return UPLOAD_STORED;
}

/* --- The upload --- */

/* `index` is that of the previous upload. It becomes this one's, or empty after a failure. */
static enum store_outcome store_upload(const struct row_listing *listing, uint64_t size_max,
				       struct upload_index *index)
{
	AUTO_BUFFER root = BUFFER_INIT(BLOB_ROOT_SIZE_MAX - 1);
	struct row_upload u = {
		.listing = listing,
		.numbers = grow_resize(NULL, (size_t)listing->all.count + listing->group_count,
				       sizeof(uint32_t)),
		.manifests = grow_resize(NULL, listing->group_count, sizeof(uint32_t))};

	chunk_store_init(&u.store, index, listing->size, listing->all.changes);
	enum store_outcome outcome = store_files(&u) ? store_manifests(&u) : UPLOAD_FAILED;

	if (outcome == UPLOAD_STORED) {
		chunk_store_select(&u.store, u.numbers, u.count, index);
		outcome = chunk_store_may_leak(&u.store, index)
				  ? UPLOAD_NEEDS_NEW_PACKS
				  : upload_root_encode(index, BYTES(""), size_max, &root);
	}
	if (outcome == UPLOAD_STORED)
		outcome = send_selections(&u, buffer_bytes(&root));
	if (outcome == UPLOAD_STORED)
		cli_send(PREPARE_ROOT, buffer_bytes(&root));
	else
		upload_index_fini(index);
	chunk_store_fini(&u.store);
	free(u.numbers);
	free(u.manifests);
	return outcome;
}

/* Its packs end elsewhere than those of an ordinary upload, so it has a cache of its own. */
static void find_cache(char *const *shared, char out[PATH_MAX])
{
	upload_index_path(shared, out);
	if (out[0])
		text_append(out, PATH_MAX, ".rows");
}

static bool send_listed(const struct row_listing *listing, char *const *shared,
			const struct prepare_options *options)
{
	struct upload_index index;
	char cache[PATH_MAX];

	find_cache(shared, cache);
	upload_index_load(&index, cache);
	if (options->rereads)
		upload_index_forget_versions(&index);
	const bool had_cache = index.pack_count > 0;
	enum store_outcome outcome = store_upload(listing, options->size_max, &index);

	if (outcome == UPLOAD_NEEDS_NEW_PACKS || (outcome == UPLOAD_TOO_LARGE && had_cache))
		outcome = store_upload(listing, options->size_max, &index);
	if (outcome == UPLOAD_TOO_LARGE)
		report("cannot upload: the files of all rows are too many or too large for one "
		       "job; "
		       "run some rows at a time with --array");
	if (outcome == UPLOAD_STORED) {
		upload_index_save(&index, cache);
		upload_listing_report_special(&listing->all);
		left_out_report();
		named_keys_report();
	}
	upload_index_fini(&index);
	return outcome == UPLOAD_STORED;
}

bool prepare_rows(char *const *shared, const struct prepare_options *options)
{
	struct row_listing listing = {0};
	const bool ok = row_listing_build(&listing, shared, options) &&
			send_listed(&listing, shared, options);

	row_listing_fini(&listing);
	return ok;
}
