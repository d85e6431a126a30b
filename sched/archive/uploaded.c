/* Compares a job's directory with its upload. */
#include "sched/archive/uploaded.h"

#include <ctype.h>
#include <dirent.h>
#include <limits.h>
#include <stdlib.h>
#include <sys/stat.h>

#include "core/base/bytes_ops.h"
#include "core/base/grow.h"
#include "sched/archive/digest.h"
#include "sched/archive/file_digest.h"
#include "sched/proto/files/job_inputs.h"
#include "sched/proto/files/path_pattern.h"
#include "sched/report/report.h"

/* The content has to be compared too: a fast job can rewrite a file within the same second. */
static bool has_same_status(const struct stat *uploaded, const char *name)
{
	struct stat st;

	return lstat(name, &st) == 0 &&
	       (S_ISLNK(st.st_mode) ||
		(!((st.st_mode ^ uploaded->st_mode) & S_IRWXU) && st.st_size == uploaded->st_size &&
		 st.st_mtime == uploaded->st_mtime));
}

/* Of entries with the same name, the last one counts. */
static void add_file(struct uploaded_files *files, const char *name, struct uploaded_file file)
{
	const struct id key = digest_name(name, strlen(name));

	(void)id_map_remove(&files->by_name, key);
	if (id_is_none(file.digest) || id_map_add(&files->by_name, key, files->count) != OK)
		return;
	GROW(files->items, files->capacity, files->count + 1, 16);
	files->items[files->count++] = file;
}

void uploaded_files_init(struct uploaded_files *files)
{
	*files = (struct uploaded_files){0};
	id_map_init(&files->by_name, FILE_NAMES_MAX);
}

void uploaded_files_compare_tree(struct uploaded_files *files, const struct tree *tree,
				 struct bytes patterns)
{
	struct manifest_entry entry;
	char name[PATH_MAX];
	struct unpack u;

	for (unpack_init(&u, tree->manifest);
	     !unpack_done(&u) && manifest_entry_decode(&u, &entry);) {
		const struct stat uploaded = {.st_mode = entry.mode,
					      .st_size = (off_t)entry.size,
					      .st_mtim = entry.mtime};

		if (S_ISLNK(entry.mode))
			entry.digest =
				digest_name((const char *)entry.target.data, entry.target.len);
		bytes_to_string(entry.name, name, sizeof(name));
		if (!download_patterns_match(patterns, name))
			continue;
		const bool is_unchanged =
			has_same_status(&uploaded, name) && path_has_digest(name, entry.digest);

		add_file(files, name, (struct uploaded_file){entry.digest, is_unchanged, false});
	}
}

static void add_entry(struct uploaded_files *files, const char *name, struct tar_reader *reader,
		      const struct tar_entry *entry, bool is_input)
{
	const struct stat uploaded = {.st_mode = entry->permissions,
				      .st_size = (off_t)entry->size,
				      .st_mtim = entry->mtime};
	const struct id digest = digest_entry(reader, entry);
	const bool is_unchanged =
		has_same_status(&uploaded, name) && id_equal(digest, digest_path(name));

	add_file(files, name, (struct uploaded_file){digest, is_unchanged, is_input});
}

bool uploaded_files_compare(struct uploaded_files *files, struct verified_file *archive,
			    struct bytes patterns)
{
	struct tar_reader *reader =
		tar_reader_open(verified_file_tar_source(archive, TAR_ANY_FORMAT_OR_GZIP));

	verified_file_seek(archive, 0);
	for (const struct tar_entry *entry; (entry = tar_reader_next(reader));) {
		const char *name = entry->name;

		while (!strncmp(name, "./", 2))
			name += 2;
		if (download_patterns_match(patterns, name))
			add_entry(files, name, reader, entry, false);
	}
	const char *why = tar_reader_error(reader);
	const bool ok = !why || report("cannot read the upload to compare the results: %s", why);

	tar_reader_close(reader);
	return ok;
}

void uploaded_files_compare_input(struct uploaded_files *files, const char *name,
				  struct tar_reader *reader, const struct tar_entry *entry)
{
	add_entry(files, name, reader, entry, true);
}

void uploaded_files_mark_changed(struct uploaded_files *files, const char *name)
{
	const uint32_t slot = id_map_find(&files->by_name, digest_name(name, strlen(name)));

	if (slot != ID_MAP_NONE)
		files->items[slot].unchanged = false;
}

/* If so, those that are saved create the directory again. */
static bool has_entries(const char *path)
{
	DIR *directory = opendir(path);
	uint32_t count = 0;

	if (!directory)
		return false;
	while (count <= 2 && readdir(directory)) /* two are `.` and `..` */
		count++;
	closedir(directory);
	return count > 2;
}

bool uploaded_files_is_input(const struct uploaded_files *files, const char *name,
			     bool is_directory)
{
	struct bytes rest = bytes_str(name);

	if (!files->has_inputs || !bytes_strip_prefix(&rest, BYTES(INPUTS_DIRECTORY)))
		return false;
	if (is_directory)
		return (rest.len == 0 || (rest.data[0] == '/' && isdigit(rest.data[1]))) &&
		       has_entries(name);
	const struct uploaded_file *file = uploaded_files_find(files, name);

	return file && file->is_input && file->unchanged;
}

const struct uploaded_file *uploaded_files_find(const struct uploaded_files *files,
						const char *name)
{
	const uint32_t slot = id_map_find(&files->by_name, digest_name(name, strlen(name)));

	return slot == ID_MAP_NONE ? NULL : &files->items[slot];
}

void uploaded_files_fini(struct uploaded_files *files)
{
	id_map_fini(&files->by_name);
	free(files->items);
}
