/* Moves files between the directories of elements and the tree. */
#include "cli/job/sweep/results_tree.h"

#include <errno.h>
#include <fcntl.h>
#include <sodium.h>
#include <sys/stat.h>
#include <unistd.h>

#include "cli/base/fail.h"
#include "cli/job/sweep/owned_files.h"
#include "core/base/bytes_ops.h"
#include "core/base/id_map.h"
#include "core/base/text.h"
#include "core/os/directory.h"
#include "core/os/fd.h"
#include "sched/shared/proto/files/results_markers.h"

/* Paths are relative to the results directory. */
#define TREE              ".."
#define CLAIMED_NAMES_MAX (1u << 24)

static int fail_on(const struct results_directory *d, const char *verb, const char *name)
{
	return fail(EXIT_ERROR, "cannot %s %s in %s: %s", verb, name, d->label, strerror(errno));
}

/* --- Files --- */

/* For a file whose permissions forbid reading it. Moving it changes neither its size nor that time. */
static bool hash_size_and_time(int parent, const char *path, struct id *out)
{
	uint8_t encoded[3 * sizeof(uint64_t)];
	struct stat st;

	if (fstatat(parent, path, &st, AT_SYMLINK_NOFOLLOW) != 0)
		return false;
	put_u64(encoded, (uint64_t)st.st_size);
	put_u64(encoded + sizeof(uint64_t), (uint64_t)st.st_mtim.tv_sec);
	put_u64(encoded + 2 * sizeof(uint64_t), (uint64_t)st.st_mtim.tv_nsec);
	*out = results_values_hash(&(struct bytes){encoded, sizeof(encoded)}, 1);
	return true;
}

/* Of a file's content, or a link's target. Sets errno on failure. */
static bool hash_file(int parent, const char *path, struct id *out)
{
	static uint8_t chunk[1 << 16];
	crypto_generichash_state state;
	ssize_t len = readlinkat(parent, path, (char *)chunk, sizeof(chunk));

	if (len >= 0) {
		*out = results_values_hash(&(struct bytes){chunk, (size_t)len}, 1);
		return true;
	}
	AUTO_FD fd = openat(parent, path, O_RDONLY | O_NOFOLLOW | O_NONBLOCK | O_CLOEXEC);

	if (fd < 0)
		return errno == EACCES && hash_size_and_time(parent, path, out);
	crypto_generichash_init(&state, NULL, 0, sizeof(out->b));
	while ((len = TEMP_FAILURE_RETRY(read(fd, chunk, sizeof(chunk)))) > 0)
		crypto_generichash_update(&state, chunk, (size_t)len);
	crypto_generichash_final(&state, out->b, sizeof(out->b));
	return len == 0;
}

/* Follows no link. Returns -1 with errno set. */
static int open_parent(int base, const char *root, const char *name)
{
	struct results_path path = results_path(root, name);
	char *rest = path.s;
	int fd = directory_open(base, strsep(&rest, "/"));

	while (fd >= 0 && strchr(rest, '/')) {
		AUTO_FD parent = fd;

		fd = directory_open(parent, strsep(&rest, "/"));
	}
	return fd;
}

/* The same below `to_root`, but it creates the missing directories, with the permissions that they have
 * below `from_root`. */
static int create_parent(int base, const char *from_root, const char *to_root, const char *name)
{
	struct results_path path = results_path(to_root, name);
	char *rest = path.s;
	int model = directory_open(base, from_root);
	int fd = owned_open_directory(base, strsep(&rest, "/"));

	while (fd >= 0 && strchr(rest, '/')) {
		const char *component = strsep(&rest, "/");
		AUTO_FD parent = fd;
		AUTO_FD parent_model = model;

		model = directory_open(parent_model, component);
		fd = owned_open_directory_like(parent, component, model);
	}
	fd_close(model);
	return fd;
}

/* Never replaces a file. Sets errno on failure. */
static bool move_file(int base, const char *from_root, const char *to_root, const char *name)
{
	AUTO_FD from = open_parent(base, from_root, name);
	AUTO_FD to = from >= 0 ? create_parent(base, from_root, to_root, name) : -1;
	const char *last = basename(name);

	if (to < 0)
		return false;
	if (renameat2(from, last, to, last, RENAME_NOREPLACE) == 0)
		return true;
	/* NFS lacks that flag. A command that was killed there may have made the link already. */
	if (errno == EINVAL && linkat(from, last, to, last, 0) == 0)
		return unlinkat(from, last, 0) == 0;
	if (errno != EEXIST || !is_same_file_at(from, last, to, last))
		return false;
	return unlinkat(from, last, 0) == 0;
}

static bool is_place_taken(int error)
{
	return error == EEXIST || error == ENOTDIR || error == ELOOP;
}

static void remove_empty_parents(int base, const char *root, const char *name)
{
	struct results_path path = results_path(root, name);

	for (char *slash; (slash = strrchr(path.s, '/'));) {
		*slash = '\0';
		if (strcmp(path.s, TREE) == 0 || unlinkat(base, path.s, AT_REMOVEDIR) != 0)
			return;
	}
}

/* --- Empty directories, which several rows may share --- */

static bool is_directory(const struct tree_file *file)
{
	return id_is_none(file->hash);
}

static bool is_empty_directory(int parent, const char *path)
{
	DIR *list = directory_list(parent, path);
	const struct dirent *entry;

	if (!list)
		return false;
	do
		entry = readdir(list);
	while (entry && (strcmp(entry->d_name, ".") == 0 || strcmp(entry->d_name, "..") == 0));
	closedir(list);
	return !entry;
}

/* Sets errno on failure. */
static bool move_directory_to_tree(int base, const char *root, const char *name)
{
	AUTO_FD directory = create_parent(base, root, TREE, results_path(name, "entry").s);

	if (directory < 0)
		return false;
	return unlinkat(base, results_path(root, name).s, AT_REMOVEDIR) == 0 || errno == ENOENT;
}

/* It stays if anything has been put into it. */
static void remove_directory_from_tree(int base, const char *name)
{
	AUTO_FD parent = open_parent(base, TREE, name);

	if (parent >= 0 && unlinkat(parent, basename(name), AT_REMOVEDIR) == 0)
		remove_empty_parents(base, TREE, name);
}

/* --- Recording --- */

/* The number of the stream that has this file, or NULL. */
static uint32_t *find_output(struct results_entry *entry, const char *name)
{
	if (element_output_has_name(name, "stdout", entry->stdout_name))
		return &entry->stdout_name;
	return element_output_has_name(name, "stderr", entry->stderr_name) ? &entry->stderr_name
									   : NULL;
}

int results_tree_record(const struct results_directory *d, struct results_entry *entry,
			struct buffer *contents, struct buffer *tree_files)
{
	AUTO_BUFFER outputs = BUFFER_INIT(SIZE_MAX);

	buffer_clear(tree_files);
	for (struct bytes rest = entry->contents; rest.len > 0;) {
		const char *name = (const char *)bytes_split(rest, '\0', &rest).data;
		const struct results_path path = results_path(entry->name, name);
		uint32_t *output = find_output(entry, name);
		struct tree_file file = {.name = name};
		struct stat st;

		if (fstatat(d->fd, path.s, &st, AT_SYMLINK_NOFOLLOW) != 0)
			return fail_on(d, "read", name);
		if (S_ISDIR(st.st_mode) && !is_empty_directory(d->fd, path.s))
			continue;
		if (output && st.st_size == 0 && unlinkat(d->fd, path.s, 0) == 0)
			*output = 0;
		else if (output)
			buffer_must_append(&outputs, bytes_of(name, strlen(name) + 1));
		else if (!S_ISDIR(st.st_mode) && !hash_file(d->fd, path.s, &file.hash))
			return fail_on(d, "read", name);
		else if (tree_files_add(tree_files, &file) != OK)
			return fail(EXIT_ERROR, "the table of results is too large");
	}
	buffer_clear(contents);
	buffer_must_append(contents, buffer_bytes(&outputs));
	entry->contents = buffer_bytes(contents);
	entry->tree_files = buffer_bytes(tree_files);
	return EXIT_OK;
}

/* --- Delivering --- */

static bool is_waiting(const struct results_directory *d, const struct results_entry *entry,
		       const char *name)
{
	return name_exists_at(d->fd, results_path(entry->name, name).s);
}

/* Deletes the row's file if the tree has its content already, as after `job fetch --to`. Keeps errno. */
static bool drop_if_delivered(const struct results_directory *d, const struct results_entry *entry,
			      const struct tree_file *file)
{
	const int error = errno;
	const char *last = basename(file->name);
	AUTO_FD parent = open_parent(d->fd, TREE, file->name);
	struct stat st;
	struct id hash;
	const bool is_delivered = parent >= 0 &&
				  fstatat(parent, last, &st, AT_SYMLINK_NOFOLLOW) == 0 &&
				  (S_ISREG(st.st_mode) || S_ISLNK(st.st_mode)) &&
				  hash_file(parent, last, &hash) && id_equal(hash, file->hash);

	errno = error;
	return is_delivered && unlinkat(d->fd, results_path(entry->name, file->name).s, 0) == 0;
}

/* Sets errno on failure. */
static bool move_to_tree(const struct results_directory *d, const struct results_entry *entry,
			 const struct tree_file *file)
{
	if (is_directory(file))
		return move_directory_to_tree(d->fd, entry->name, file->name);
	return move_file(d->fd, entry->name, TREE, file->name) ||
	       (errno == EEXIST && drop_if_delivered(d, entry, file));
}

static int deliver_file(struct results_directory *d, const struct results_entry *entry,
			const struct tree_file *file)
{
	const char *name = file->name;
	const bool is_reserved = text_has_prefix(name, RESULTS_TREE_STATE);

	if (!is_reserved && move_to_tree(d, entry, file)) {
		remove_empty_parents(d->fd, entry->name, name);
		return EXIT_OK;
	}
	if (!is_reserved && !is_place_taken(errno))
		return fail_on(d, "store", name);
	if (d->waiting_count++ == 0)
		snprintf(d->first_waiting, sizeof(d->first_waiting), "%s/%s", entry->name, name);
	return EXIT_OK;
}

static struct id key_of(const char *name)
{
	const struct bytes text = bytes_str(name);

	return results_values_hash(&text, 1);
}

/* Returns false, and notes it in `d`, if an earlier row has the name. */
static bool claim_name(struct results_directory *d, struct id_map *rows_by_name, const char *name,
		       uint32_t row)
{
	const struct id key = key_of(name);

	if (id_map_add(rows_by_name, key, row) != ERR_EXISTS)
		return true;
	if (!d->shared_file[0]) {
		snprintf(d->shared_file, sizeof(d->shared_file), "%s", name);
		d->sharing_rows[0] = id_map_find(rows_by_name, key);
		d->sharing_rows[1] = row;
	}
	return false;
}

int results_tree_deliver(struct results_directory *d, struct bytes entries)
{
	struct results_entry entry;
	struct tree_file file;
	struct id_map rows_by_name;
	int code = EXIT_OK;

	d->waiting_count = 0;
	d->shared_file[0] = '\0';
	id_map_init(&rows_by_name, CLAIMED_NAMES_MAX);
	while (code == EXIT_OK && results_index_next(&entries, &entry)) {
		if (!results_entry_is_complete(&entry))
			continue;
		const bool has_directory = name_exists_at(d->fd, entry.name);

		while (code == EXIT_OK && tree_files_next(&entry.tree_files, &file)) {
			const bool waits = has_directory && is_waiting(d, &entry, file.name);
			/* A directory may have left the tree with another row that had it too. */
			const bool is_due =
				is_directory(&file)
					? waits || !name_exists_at(d->fd,
								   results_path(TREE, file.name).s)
					: claim_name(d, &rows_by_name, file.name, entry.index) &&
						  waits;

			if (is_due)
				code = deliver_file(d, &entry, &file);
		}
	}
	id_map_fini(&rows_by_name);
	return code;
}

int results_tree_report(const struct results_directory *d)
{
	if (d->shared_file[0])
		return fail(EXIT_ERROR,
			    "rows %u and %u of %s/" RESULTS_TABLE
			    " have both made `%s`, and %s has room for only one; "
			    "give their outputs different names, or leave out one of the rows",
			    d->sharing_rows[0], d->sharing_rows[1], d->path, d->shared_file,
			    d->label);
	if (d->waiting_count == 0)
		return EXIT_OK;
	return fail(
		EXIT_ERROR,
		"%u result file(s) were not put in place, because a file of yours or of another "
		"row is in the way, as for %s%s; move that away and repeat this command, or keep "
		"it and delete the new one, %s/%s",
		d->waiting_count, d->label, strchr(d->first_waiting, '/'), d->path,
		d->first_waiting);
}

/* --- Withdrawing --- */

int results_tree_withdraw(const struct results_directory *d, const struct results_entry *entry)
{
	struct tree_file file;
	struct id hash;

	for (struct bytes rest = entry->tree_files; tree_files_next(&rest, &file);) {
		const struct results_path path = results_path(TREE, file.name);
		const bool is_linked = is_same_file_at(d->fd, path.s, d->fd,
						       results_path(entry->name, file.name).s);

		if ((is_waiting(d, entry, file.name) && !is_linked) ||
		    !name_exists_at(d->fd, path.s))
			continue;
		if (is_directory(&file)) {
			remove_directory_from_tree(d->fd, file.name);
			continue;
		}
		const bool is_unchanged =
			hash_file(d->fd, path.s, &hash) && id_equal(hash, file.hash);

		if (is_unchanged && move_file(d->fd, TREE, entry->name, file.name))
			remove_empty_parents(d->fd, TREE, file.name);
		else if (is_unchanged && !is_place_taken(errno))
			return fail_on(d, "move", file.name);
		else
			print_warning("%s/%s is outdated, but stays, as you have changed it",
				      d->label, file.name);
	}
	return EXIT_OK;
}

bool results_tree_list_delivered(const struct results_directory *d, struct bytes entries,
				 struct id_map *out)
{
	bool has_any = false;

	for (struct results_entry entry; results_index_next(&entries, &entry);)
		for (struct tree_file file; tree_files_next(&entry.tree_files, &file);)
			if (!is_directory(&file) && !is_waiting(d, &entry, file.name))
				has_any |= id_map_add(out, key_of(file.name), entry.index) == OK;
	return has_any;
}

bool results_tree_relies_on(const struct results_directory *d, const struct results_entry *entry,
			    const struct id_map *files)
{
	struct tree_file file;

	for (struct bytes rest = entry->tree_files; tree_files_next(&rest, &file);) {
		const uint32_t row = id_map_find(files, key_of(file.name));

		if (row != ID_MAP_NONE && row != entry->index && !is_waiting(d, entry, file.name))
			return true;
	}
	return false;
}

enum tree_state results_tree_state(const struct results_directory *d,
				   const struct results_entry *entry)
{
	enum tree_state state = TREE_DELIVERED;
	struct tree_file file;

	for (struct bytes rest = entry->tree_files; tree_files_next(&rest, &file);) {
		if (is_waiting(d, entry, file.name))
			state = TREE_WAITING;
		else if (!name_exists_at(d->fd, results_path(TREE, file.name).s))
			return TREE_DELETED;
	}
	return state;
}
