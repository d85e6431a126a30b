/* Walks an element's directory, and looks up the names that it had. */
#include "cli/job/sweep/row_contents.h"

#include <errno.h>
#include <fts.h>
#include <limits.h>

#include "cli/base/fail.h"
#include "cli/job/sweep/owned_files.h"
#include "cli/job/sweep/results_tree.h"
#include "core/base/bytes_ops.h"

/* Returns 0, or the error's number. */
static int add_names(FTS *walk, size_t root_len, struct buffer *out)
{
	for (const FTSENT *file; (file = fts_read(walk));) {
		if (file->fts_info == FTS_DNR || file->fts_info == FTS_ERR)
			return file->fts_errno;
		if (file->fts_level == FTS_ROOTLEVEL || file->fts_info == FTS_DP)
			continue;
		const char *name = file->fts_path + root_len + 1;

		if (buffer_append(out, bytes_of(name, strlen(name) + 1)) != OK)
			return ENOMEM;
	}
	return errno;
}

int row_contents_list(const struct results_directory *d, const char *name, struct buffer *out)
{
	char root[PATH_MAX + ELEMENT_NAME_MAX];

	snprintf(root, sizeof(root), "%s/%s", d->path, name);
	buffer_clear(out);
	FTS *walk = fts_open((char *[]){root, NULL}, FTS_PHYSICAL | FTS_NOCHDIR | FTS_NOSTAT, NULL);
	const int error = walk ? add_names(walk, strlen(root), out) : errno;

	if (walk)
		fts_close(walk);
	return error == 0 ? EXIT_OK : fail(EXIT_ERROR, "cannot list %s: %s", root, strerror(error));
}

bool row_contents_exist(const struct results_directory *d, const struct results_entry *entry)
{
	char path[PATH_MAX + ELEMENT_NAME_MAX];

	for (struct bytes rest = entry->contents; rest.len > 0;) {
		const struct bytes name = bytes_split(rest, '\0', &rest);

		snprintf(path, sizeof(path), "%s/%.*s", entry->name, BYTES_ARG(name));
		if (!name_exists_at(d->fd, path))
			return false;
	}
	if (entry->tree_files.len > 0)
		return results_tree_state(d, entry) != TREE_DELETED;
	return name_exists_at(d->fd, entry->name);
}
