/* Compares a job's directory with its upload. */
#include "sched/files/archive/uploaded.h"

#include <ctype.h>
#include <dirent.h>
#include <limits.h>
#include <stdlib.h>
#include <sys/stat.h>

#include "core/base/bytes_ops.h"
#include "core/base/grow.h"
#include "sched/files/archive/digest.h"
#include "sched/files/archive/file_digest.h"
#include "sched/files/archive/link_target.h"
#include "sched/shared/proto/files/job_inputs.h"
#include "sched/shared/proto/files/path_pattern.h"
#include "sched/worker/report/report.h"

/* The content has to be compared too: a fast job can rewrite a file within the same second. */
static bool has_same_size_and_mtime(const struct stat *uploaded, const struct stat *now)
{
	return S_ISLNK(now->st_mode) ||
	       (now->st_size == uploaded->st_size && now->st_mtime == uploaded->st_mtime);
}

static bool has_same_mode(const struct stat *uploaded, const struct stat *now)
{
	return S_ISLNK(now->st_mode) || !((now->st_mode ^ uploaded->st_mode) & S_IRWXU);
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

static struct uploaded_file *find_file(const struct uploaded_files *files, const char *name)
{
	const uint32_t slot = id_map_find(&files->by_name, digest_name(name, strlen(name)));

	return slot == ID_MAP_NONE ? NULL : &files->items[slot];
}

void uploaded_files_init(struct uploaded_files *files)
{
	*files = (struct uploaded_files){0};
	id_map_init(&files->by_name, FILE_NAMES_MAX);
}

/* The entries of an upload that are compared. A first pass takes those that match the patterns. A job
 * can write through a link among them, so a second pass takes the files that those lead to. */
struct selection {
	struct bytes patterns;
	bool is_second_pass;
	struct id_map targets; /* a set of digest_name() */
	struct buffer links;   /* the name of each, and that of its target, NUL-terminated */
};

static void selection_init(struct selection *s, struct bytes patterns)
{
	*s = (struct selection){.patterns = patterns, .links = BUFFER_INIT(SIZE_MAX)};
	id_map_init(&s->targets, FILE_NAMES_MAX);
}

static bool is_selected(const struct selection *s, const char *name)
{
	if (!s->is_second_pass)
		return download_patterns_match(s->patterns, name);
	return id_map_find(&s->targets, digest_name(name, strlen(name))) != ID_MAP_NONE;
}

/* A target that is downloaded under the name that the link has for it shows its own changes. */
static void select_target(struct selection *s, const char *link)
{
	struct link_target target;
	struct stat st;

	if (s->is_second_pass || !link_target_find(link, &target) || lstat(target.name, &st) != 0 ||
	    !S_ISREG(st.st_mode))
		return;
	if (target.written_name[0] && download_patterns_match(s->patterns, target.written_name))
		return;
	(void)!id_map_add(&s->targets, digest_name(target.name, strlen(target.name)), 0);
	buffer_must_append(&s->links, bytes_of(link, strlen(link) + 1));
	buffer_must_append(&s->links, bytes_of(target.name, strlen(target.name) + 1));
}

/* A link has changed if its target has. Releases the selection. */
static void selection_finish(struct selection *s, struct uploaded_files *files)
{
	for (struct bytes rest = buffer_bytes(&s->links); rest.len > 0;) {
		const char *link = (const char *)bytes_split(rest, '\0', &rest).data;
		const char *name = (const char *)bytes_split(rest, '\0', &rest).data;
		const struct uploaded_file *target = uploaded_files_find(files, name);
		struct uploaded_file *file = find_file(files, link);

		if (file) {
			file->unchanged &= target && target->unchanged;
			file->is_unwritten &= target && target->is_unwritten;
		}
	}
	id_map_fini(&s->targets);
	buffer_fini(&s->links);
}

static void compare_tree(struct uploaded_files *files, const struct tree *tree,
			 struct selection *selection)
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
		if (!is_selected(selection, name))
			continue;
		if (S_ISLNK(entry.mode))
			select_target(selection, name);
		struct uploaded_file file = {.digest = entry.digest};
		struct stat now;

		file.is_unwritten = lstat(name, &now) == 0 &&
				    has_same_size_and_mtime(&uploaded, &now) &&
				    path_has_digest(name, entry.digest);
		file.unchanged = file.is_unwritten && has_same_mode(&uploaded, &now);
		add_file(files, name, file);
	}
}

void uploaded_files_compare_tree(struct uploaded_files *files, const struct tree *tree,
				 struct bytes patterns)
{
	struct selection selection;

	selection_init(&selection, patterns);
	compare_tree(files, tree, &selection);
	selection.is_second_pass = true;
	if (selection.links.len > 0)
		compare_tree(files, tree, &selection);
	selection_finish(&selection, files);
}

static void add_entry(struct uploaded_files *files, const char *name, struct tar_reader *reader,
		      const struct tar_entry *entry, bool is_input)
{
	const struct stat uploaded = {.st_mode = entry->permissions,
				      .st_size = (off_t)entry->size,
				      .st_mtim = entry->mtime};
	struct uploaded_file file = {.digest = digest_entry(reader, entry), .is_input = is_input};
	struct stat now;

	file.is_unwritten = lstat(name, &now) == 0 && has_same_size_and_mtime(&uploaded, &now) &&
			    id_equal(file.digest, digest_path(name));
	file.unchanged = file.is_unwritten && has_same_mode(&uploaded, &now);
	add_file(files, name, file);
}

static bool compare_archive(struct uploaded_files *files, struct verified_file *archive,
			    struct selection *selection)
{
	struct tar_reader *reader =
		tar_reader_open(verified_file_tar_source(archive, TAR_ANY_FORMAT_OR_GZIP));

	verified_file_seek(archive, 0);
	for (const struct tar_entry *entry; (entry = tar_reader_next(reader));) {
		const char *name = entry->name;

		while (!strncmp(name, "./", 2))
			name += 2;
		if (!is_selected(selection, name))
			continue;
		if (entry->kind == TAR_LINK)
			select_target(selection, name);
		add_entry(files, name, reader, entry, false);
	}
	const char *why = tar_reader_error(reader);
	const bool ok = !why || report("cannot read the upload to compare the results: %s", why);

	tar_reader_close(reader);
	return ok;
}

bool uploaded_files_compare(struct uploaded_files *files, struct verified_file *archive,
			    struct bytes patterns)
{
	struct selection selection;

	selection_init(&selection, patterns);
	bool ok = compare_archive(files, archive, &selection);

	selection.is_second_pass = true;
	if (ok && selection.links.len > 0)
		ok = compare_archive(files, archive, &selection);
	selection_finish(&selection, files);
	return ok;
}

void uploaded_files_compare_input(struct uploaded_files *files, const char *name,
				  struct tar_reader *reader, const struct tar_entry *entry)
{
	add_entry(files, name, reader, entry, true);
}

void uploaded_files_mark_changed(struct uploaded_files *files, const char *name)
{
	struct uploaded_file *file = find_file(files, name);

	if (file)
		file->unchanged = file->is_unwritten = false;
}

bool uploaded_files_is_unwritten(const struct uploaded_files *files, const char *name)
{
	const struct uploaded_file *file = find_file(files, name);

	return file && file->is_unwritten;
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
	return find_file(files, name);
}

void uploaded_files_fini(struct uploaded_files *files)
{
	id_map_fini(&files->by_name);
	free(files->items);
}
