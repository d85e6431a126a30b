/* Walks the shared paths, and those of each row. */
#include "sched/files/archive/row_listing.h"

#include <errno.h>
#include <stdlib.h>
#include <unistd.h>

#include "core/base/grow.h"
#include "core/base/text.h"
#include "sched/files/archive/create.h"
#include "sched/files/archive/digest.h"
#include "sched/files/archive/left_out.h"
#include "sched/files/archive/manifest.h"
#include "sched/files/archive/row_list.h"
#include "sched/worker/os/credential_files.h"
#include "sched/worker/report/report.h"

struct walk {
	struct row_listing *listing;
	struct id_map shared_names, own_names; /* to positions in the listing */
	struct id_map inodes;
	bool has_failed;
};

static bool is_same_entry(const struct listed_entry *a, const struct listed_entry *b)
{
	return (S_ISDIR(a->mode) && S_ISDIR(b->mode)) ||
	       (a->version.device == b->version.device && a->version.inode == b->version.inode);
}

/* The listing still has the keys that a shared directory will leave out. A row that names one needs an
 * entry of its own. */
static bool replaces_left_out(const struct listed_entry *entry, const struct listed_entry *other)
{
	return entry->is_named && !other->is_named && S_ISREG(other->mode) &&
	       credential_file_matches(other->path);
}

/* Returns false if the last entry's name is taken. */
static bool claim_name(struct walk *walk)
{
	struct upload_listing *all = &walk->listing->all;
	const struct listed_entry *entry = &all->entries[all->count - 1];
	const struct id key = digest_name(entry->name, strlen(entry->name));
	struct id_map *names =
		walk->listing->group_count == 0 ? &walk->shared_names : &walk->own_names;
	uint32_t other = id_map_find(&walk->own_names, key);

	if (other == ID_MAP_NONE)
		other = id_map_find(&walk->shared_names, key);
	if (other == ID_MAP_NONE || replaces_left_out(entry, &all->entries[other]))
		return id_map_add(names, key, all->count - 1) == OK;
	if (is_same_entry(entry, &all->entries[other]))
		return false;
	walk->has_failed = true;
	if (S_ISLNK(all->entries[other].mode))
		return report("cannot upload %s both as a link and as the file that it leads to; "
			      "list it in "
			      ".witanignore, which does not apply to a row's own path",
			      entry->name);
	return report("cannot upload both %s and %s as %s; rename one", all->entries[other].path,
		      entry->path, entry->name);
}

static void report_unusable(const char *path)
{
	if (access(path, R_OK) != 0)
		report("cannot read %s: %s", path, strerror(errno));
	else
		report("cannot upload %s: it is neither a file nor a directory that can be listed",
		       path);
}

static void add_entry(void *context, const char *path, const char *name, const struct stat *st,
		      bool is_named)
{
	struct walk *walk = context;
	struct upload_listing *all = &walk->listing->all;
	const uint32_t count_before = all->count;

	if (walk->has_failed)
		return;
	upload_listing_add(all, path, name, st, is_named);
	walk->has_failed = all->needs_archive;
	if (!st)
		report_unusable(path);
	else if (all->needs_archive)
		report("cannot upload: the rows have more than %u files, or a name is too long",
		       MANIFEST_ENTRIES_MAX);
	if (!st || all->count == count_before)
		return;
	if (!claim_name(walk))
		upload_listing_remove_last(all);
	else if (S_ISREG(st->st_mode) &&
		 id_map_add(&walk->inodes, file_version_key(&all->entries[count_before].version),
			    0) == OK)
		walk->listing->size += (uint64_t)st->st_size;
}

static bool add_group(struct walk *walk, char *const *paths, const struct prepare_options *options)
{
	struct row_listing *listing = walk->listing;
	struct upload_check check;

	upload_check_init(&check, options->size_max);
	/* A row's link may lead to a shared file, which its own check does not know. */
	check.is_quiet = options->is_retry || listing->group_count > 0;
	const bool ok = !paths[0] || check_upload(paths, &check, add_entry, walk);

	upload_check_fini(&check);
	id_map_fini(&walk->own_names);
	id_map_init(&walk->own_names, MANIFEST_ENTRIES_MAX);
	GROW(listing->group_ends, listing->group_capacity, listing->group_count + 1, 64);
	listing->group_ends[listing->group_count++] = listing->all.count;
	if (!ok || walk->has_failed)
		return false;
	return listing->size <= options->size_max ||
	       report("cannot upload: the files of all rows exceed the scheduler's files_max of "
		      "%s; "
		      "run some rows at a time with --array, or raise the setting",
		      text_size(options->size_max).s);
}

bool row_listing_build(struct row_listing *listing, char *const *shared,
		       const struct prepare_options *options)
{
	struct walk walk = {.listing = listing};
	struct row_list rows;

	row_list_receive(&rows);
	change_detection_init(&listing->all.changes);
	id_map_init(&walk.shared_names, MANIFEST_ENTRIES_MAX);
	id_map_init(&walk.own_names, MANIFEST_ENTRIES_MAX);
	id_map_init(&walk.inodes, MANIFEST_ENTRIES_MAX);
	for (char *const *path = shared; *path; path++)
		left_out_exempt(*path);
	bool ok = add_group(&walk, shared, options);

	while (ok && row_list_next(&rows))
		ok = add_group(&walk, rows.paths, options);
	id_map_fini(&walk.shared_names);
	id_map_fini(&walk.own_names);
	id_map_fini(&walk.inodes);
	row_list_fini(&rows);
	return ok;
}

struct entry_group row_listing_group(const struct row_listing *listing, uint32_t group)
{
	const uint32_t start = group > 0 ? listing->group_ends[group - 1] : 0;
	const uint32_t count = listing->group_ends[group] - start;

	return (struct entry_group){count > 0 ? listing->all.entries + start : NULL, count};
}

void row_listing_fini(struct row_listing *listing)
{
	upload_listing_fini(&listing->all);
	free(listing->group_ends);
}
