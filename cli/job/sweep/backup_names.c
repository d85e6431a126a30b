/* Renames in an order in which `x` and `x~` are never in each other's way. A name that has no room for
 * another character is split, so that HEADTAIL becomes HEAD.witan-split/TAIL~. */
#include "cli/job/sweep/backup_names.h"

#include <errno.h>
#include <fcntl.h>
#include <fts.h>
#include <string.h>
#include <unistd.h>

#include "cli/base/fail.h"
#include "cli/job/sweep/owned_files.h"
#include "core/base/text.h"
#include "core/os/directory.h"
#include "core/os/fd.h"

#define SUFFIX       "~"
#define SPLIT_SUFFIX ".witan-split"

/* It has room for what is added to any path that the kernel accepts. */
struct new_path {
	char s[PATH_MAX + sizeof(SPLIT_SUFFIX "/" SUFFIX)];
};

static bool has_suffix(const FTSENT *file, const char *suffix)
{
	return file->fts_namelen >= strlen(suffix) &&
	       strcmp(file->fts_name + file->fts_namelen - strlen(suffix), suffix) == 0;
}

/* The directories of split names count as the longest. */
static int longer_first(const FTSENT **a, const FTSENT **b)
{
	const bool a_is_split = strstr((*a)->fts_name, SPLIT_SUFFIX) != NULL;
	const bool b_is_split = strstr((*b)->fts_name, SPLIT_SUFFIX) != NULL;

	if (a_is_split != b_is_split)
		return a_is_split ? -1 : 1;
	return (*b)->fts_namelen - (*a)->fts_namelen;
}

static int shorter_first(const FTSENT **a, const FTSENT **b)
{
	return longer_first(b, a);
}

static bool is_output(const FTSENT *file, const struct results_entry *entry)
{
	return entry && file->fts_level == 1 &&
	       (element_output_has_name(file->fts_name, "stdout", entry->stdout_name) ||
		element_output_has_name(file->fts_name, "stderr", entry->stderr_name));
}

/* Never replaces a file. This and the next two set errno on failure. */
static bool move_to(const FTSENT *file, const struct new_path *path)
{
	if (!name_exists_at(AT_FDCWD, path->s))
		return rename(file->fts_path, path->s) == 0;
	errno = EEXIST;
	return false;
}

static bool split_name(const FTSENT *file)
{
	const struct bytes head = text_prefix(bytes_str(file->fts_name), file->fts_namelen / 2u);
	const int parent_len = file->fts_pathlen - file->fts_namelen;
	struct new_path path = {""};

	text_append(path.s, sizeof(path.s), "%.*s", parent_len, file->fts_path);
	AUTO_FD parent = directory_open(AT_FDCWD, path.s);

	text_append(path.s, sizeof(path.s), "%.*s" SPLIT_SUFFIX, BYTES_ARG(head));
	AUTO_FD split = parent >= 0 ? owned_open_directory(parent, path.s + parent_len) : -1;

	if (split < 0)
		return false;
	text_append(path.s, sizeof(path.s), "/%s" SUFFIX, file->fts_name + head.len);
	return move_to(file, &path);
}

static bool add_suffix(const FTSENT *file)
{
	struct new_path path = {""};

	text_append(path.s, sizeof(path.s), "%s" SUFFIX, file->fts_path);
	if (move_to(file, &path))
		return true;
	return errno == ENAMETOOLONG && strlen(path.s) < PATH_MAX && split_name(file);
}

static bool remove_suffix(const FTSENT *file)
{
	size_t kept_len = (size_t)file->fts_pathlen - file->fts_namelen;
	struct new_path path = {""};

	if (file->fts_info == FTS_DP && has_suffix(file, SPLIT_SUFFIX))
		return rmdir(file->fts_path) == 0;
	if (!has_suffix(file, SUFFIX))
		return true;
	if (file->fts_level > 1 && has_suffix(file->fts_parent, SPLIT_SUFFIX))
		kept_len -= strlen(SPLIT_SUFFIX "/");
	text_append(path.s, sizeof(path.s), "%.*s%.*s", (int)kept_len, file->fts_path,
		    file->fts_namelen - (int)strlen(SUFFIX), file->fts_name);
	return move_to(file, &path);
}

static int rename_all(const struct results_directory *d, const char *directory,
		      const struct results_entry *entry, bool adds)
{
	if (!d->is_tree)
		return EXIT_OK;
	struct results_path root = results_path(d->path, directory);
	FTS *walk = fts_open((char *[]){root.s, NULL}, FTS_PHYSICAL | FTS_NOCHDIR | FTS_NOSTAT,
			     adds ? longer_first : shorter_first);
	int code = EXIT_OK;

	if (!walk)
		return fail(EXIT_ERROR, "cannot list %s: %s", root.s, strerror(errno));
	for (const FTSENT *file; (file = fts_read(walk));) {
		if (file->fts_info == FTS_DNR)
			code = fail(EXIT_ERROR, "cannot list %s: %s", file->fts_path,
				    strerror(file->fts_errno));
		else if (file->fts_level == FTS_ROOTLEVEL || file->fts_info == FTS_D ||
			 is_output(file, entry))
			continue;
		else if (!(adds ? add_suffix(file) : remove_suffix(file)))
			code = fail(EXIT_ERROR, "cannot rename %s: %s", file->fts_path,
				    strerror(errno));
	}
	fts_close(walk);
	return code;
}

int backup_names_add(const struct results_directory *d, const char *directory,
		     const struct results_entry *entry)
{
	return rename_all(d, directory, entry, true);
}

void backup_names_remove(const struct results_directory *d, const char *directory)
{
	(void)rename_all(d, directory, NULL, false);
}
