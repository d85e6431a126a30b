/* Lists the files, stores their content, and then the manifest and the root. */
#include "sched/files/archive/prepare.h"

#include <stdlib.h>
#include <unistd.h>

#include "core/base/grow.h"
#include "sched/files/archive/create.h"
#include "sched/files/archive/left_out.h"
#include "sched/files/archive/manifest.h"
#include "sched/files/archive/named_keys.h"
#include "sched/files/archive/upload_listing.h"

/* Up to this size, with a header for each entry, one archive is cheaper than several parts. */
#define SMALL_UPLOAD_MAX (128u << 10)
#define TAR_HEADER_BYTES 2048u
/* Above this, the parts may be too many. */
#define LARGE_UPLOAD_MIN (UINT64_C(96) << 30)

/* The manifest is stored like a file, but in packs of its own: its times differ between copies of a
 * project. Returns its extents, and appends its number. */
static enum store_outcome store_entries(struct upload_listing *listing, struct chunk_store *store,
					uint32_t *numbers, uint32_t *count, struct buffer *extents)
{
	AUTO_BUFFER manifest = BUFFER_INIT(MANIFEST_SIZE_MAX);

	for (uint32_t i = 0; i < listing->count; i++) {
		struct listed_entry *entry = &listing->entries[i];

		if (!S_ISREG(entry->mode))
			continue;
		if (!listed_entry_store(entry, store))
			return UPLOAD_FAILED;
		if (entry->number != FILE_LEFT_OUT)
			numbers[(*count)++] = entry->number;
	}
	pack_writer_flush(&store->writer);
	enum store_outcome outcome =
		listed_entries_encode(listing->entries, listing->count, store, &manifest);

	if (outcome == UPLOAD_STORED && manifest.len == 0)
		outcome = UPLOAD_TOO_LARGE; /* an archive can be empty */
	if (outcome == UPLOAD_STORED) {
		numbers[*count] = chunk_store_add_bytes(store, buffer_bytes(&manifest));
		pack_writer_flush(&store->writer);
		if (chunk_store_extents(store, numbers[(*count)++], extents) != OK)
			outcome = UPLOAD_TOO_LARGE;
	}
	return outcome;
}

/* `index` is that of the previous upload. It becomes this one's, or empty after a failure. */
static enum store_outcome store_upload(struct upload_listing *listing,
				       const struct prepare_options *options,
				       struct upload_index *index)
{
	uint32_t *numbers = grow_resize(NULL, listing->count + 1, sizeof(*numbers)), count = 0;
	struct chunk_store store;
	AUTO_BUFFER extents = BUFFER_INIT(MANIFEST_SIZE_MAX);
	AUTO_BUFFER root = BUFFER_INIT(BLOB_ROOT_SIZE_MAX - 1);

	chunk_store_init(&store, index, listing->size, listing->changes);
	enum store_outcome outcome = store_entries(listing, &store, numbers, &count, &extents);

	if (outcome == UPLOAD_STORED) {
		chunk_store_select(&store, numbers, count, index);
		outcome = chunk_store_may_leak(&store, index)
				  ? UPLOAD_NEEDS_NEW_PACKS
				  : upload_root_encode(index, buffer_bytes(&extents),
						       options->size_max, &root);
	}
	if (outcome == UPLOAD_STORED)
		cli_send(PREPARE_ROOT, buffer_bytes(&root));
	if (outcome != UPLOAD_STORED)
		upload_index_fini(index);
	chunk_store_fini(&store);
	free(numbers);
	return outcome;
}

static bool send_listed(struct upload_listing *listing, char *const *paths,
			const struct prepare_options *options)
{
	struct upload_index index;
	char cache[PATH_MAX];

	upload_index_path(paths, cache);
	upload_index_load(&index, cache);
	if (options->rereads)
		upload_index_forget_versions(&index);
	const bool had_cache = index.pack_count > 0;

	enum store_outcome outcome = store_upload(listing, options, &index);

	/* New packs hold nothing that is unused. */
	if (outcome == UPLOAD_NEEDS_NEW_PACKS || (outcome == UPLOAD_TOO_LARGE && had_cache))
		outcome = store_upload(listing, options, &index);
	if (outcome == UPLOAD_TOO_LARGE)
		cli_send(PREPARE_ARCHIVE, BYTES(""));
	if (outcome == UPLOAD_STORED)
		upload_index_save(&index, cache);
	/* In a retry too, because an earlier try has rarely come this far. */
	if (outcome == UPLOAD_STORED) {
		upload_listing_report_special(listing);
		left_out_report();
		named_keys_report();
	}
	upload_index_fini(&index);
	return outcome != UPLOAD_FAILED;
}

bool prepare_upload(char *const *paths, const struct prepare_options *options)
{
	struct upload_listing listing = {0};
	struct upload_check check;

	change_detection_init(&listing.changes);
	upload_check_init(&check, options->size_max);
	check.is_quiet = options->is_retry;
	bool ok = check_upload(paths, &check, upload_listing_add, &listing);
	/* In an archive, the last entry with a name replaces the others. */
	const bool needs_archive = listing.needs_archive || check.has_repeated_name ||
				   listing.size >= LARGE_UPLOAD_MIN;

	upload_check_fini(&check);
	if (ok && needs_archive) {
		cli_send(PREPARE_ARCHIVE, BYTES(""));
	} else if (ok &&
		   listing.size + (uint64_t)listing.count * TAR_HEADER_BYTES <= SMALL_UPLOAD_MAX) {
		cli_send(PREPARE_SMALL, BYTES(""));
		ok = create_upload(STDIN_FILENO, paths);
	} else if (ok) {
		ok = send_listed(&listing, paths, options);
	}
	upload_listing_fini(&listing);
	return ok;
}
