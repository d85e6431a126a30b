/* Walks directory trees into a tar archive. */
#include "net/files/create.h"

#include <archive.h>
#include <archive_entry.h>
#include <errno.h>
#include <fcntl.h>
#include <fnmatch.h>
#include <fts.h>
#include <glob.h>
#include <limits.h>
#include <stdlib.h>

#include "core/base/grow.h"
#include "core/base/must.h"
#include "core/base/text_file.h"
#include "core/base/text_value.h"
#include "net/files/report.h"

#define IGNORE_FILE      ".witanignore"
#define IGNORE_BYTES_MAX (1u << 20)
#define BLOCK_BYTES      (64 << 10)

struct creator {
	struct archive *archive;
	struct archive_entry *entry;
	/* Files may vanish or shrink, because a parallel step is still running. */
	bool tolerate_changes;
	bool incomplete;                         /* a result file could not be read */
	const struct unchanged_files *unchanged; /* NULL for an upload */
	bool adds_unchanged;                     /* only those files; otherwise only the rest */
	struct ignore_rule {
		char *pattern;
		bool directories_only, negated;
	} * ignored;
	size_t ignored_count, ignored_capacity;
};

/* Returns whether to continue: one unreadable result must not cost the others. */
static bool read_failed(struct creator *c, const char *path, int errnum)
{
	if (c->tolerate_changes && errnum == ENOENT)
		return true;
	report("cannot read %s: %s", path, strerror(errnum));
	c->incomplete = true;
	return c->tolerate_changes;
}

static bool write_failed(const struct creator *c)
{
	const int errnum = archive_errno(c->archive);

	return report("cannot pack the files: %s",
		      errnum > 0 ? strerror(errnum) : archive_error_string(c->archive));
}

static void add_ignored(struct creator *c, struct bytes untrimmed)
{
	struct bytes line = text_trim(untrimmed);

	if (line.len == 0 || line.data[0] == '#')
		return;
	/* A backslash keeps a trailing space. */
	if (line.data[line.len - 1] == '\\' &&
	    line.data + line.len < untrimmed.data + untrimmed.len)
		line.len++;
	const bool negated = line.data[0] == '!', directories_only = line.data[line.len - 1] == '/';

	line = bytes_of(line.data + negated, line.len - negated);
	while (line.len > 0 && line.data[line.len - 1] == '/')
		line.len--;
	const size_t skipped = line.len > 2 && !memcmp(line.data, "./", 2);
	char *pattern = strndup((const char *)line.data + skipped, line.len - skipped);

	must(pattern);
	GROW(c->ignored, c->ignored_capacity, c->ignored_count + 1, 16);
	c->ignored[c->ignored_count++] = (struct ignore_rule){pattern, directories_only, negated};
}

static bool load_ignored(struct creator *c)
{
	static char data[IGNORE_BYTES_MAX + 1];
	FILE *file = fopen(IGNORE_FILE, "re");
	struct buffer text;

	if (!file)
		return errno == ENOENT || read_failed(c, IGNORE_FILE, errno);
	const size_t len = fread(data, 1, sizeof(data), file);
	bool ok = !ferror(file) || read_failed(c, IGNORE_FILE, errno);

	fclose(file);
	if (len > IGNORE_BYTES_MAX)
		return report(IGNORE_FILE " is larger than %u MiB", IGNORE_BYTES_MAX >> 20);
	buffer_init(&text, 2 * sizeof(data));
	const char *problem = buffer_append(&text, bytes_of(data, len)) == OK
				      ? text_file_normalize(&text)
				      : "out of memory";

	if (problem)
		ok = report(IGNORE_FILE ": %s", problem);
	for (struct bytes rest = buffer_bytes(&text); ok && rest.len > 0;)
		add_ignored(c, bytes_split(rest, '\n', &rest));
	buffer_fini(&text);
	return ok;
}

static const char *next_component(const char *path)
{
	path = strchrnul(path, '/');
	return path + (*path == '/');
}

static bool component_matches(const char *pattern, const char *name)
{
	char wildcard[PATH_MAX], text[NAME_MAX + 1];

	snprintf(wildcard, sizeof(wildcard), "%.*s", (int)strcspn(pattern, "/"), pattern);
	snprintf(text, sizeof(text), "%.*s", (int)strcspn(name, "/"), name);
	return fnmatch(wildcard, text, 0) == 0;
}

/* Two asterisks match any number of components, and at the end of the pattern at least one. */
static bool path_matches(const char *pattern, const char *name)
{
	const char *retry_pattern = NULL, *retry_name = name;

	while (*name) {
		const size_t len = strcspn(pattern, "/");

		if (len >= 2 && strspn(pattern, "*") == len) {
			pattern = retry_pattern = next_component(pattern);
			retry_name = name;
			if (!*pattern)
				return true;
		} else if (*pattern && component_matches(pattern, name)) {
			pattern = next_component(pattern);
			name = next_component(name);
		} else if (retry_pattern) {
			pattern = retry_pattern;
			name = retry_name = next_component(retry_name);
		} else {
			return false;
		}
	}
	return !*pattern;
}

/* As in git, the last matching rule decides. */
static bool is_ignored(const struct creator *c, const FTSENT *file, const char *name)
{
	if (strcmp(name, UNPACK_MARKER) == 0)
		return true;
	const bool is_directory =
		file->fts_info == FTS_D || file->fts_info == FTS_DP || file->fts_info == FTS_DNR;

	for (size_t i = c->ignored_count; file->fts_level > 0 && i-- > 0;) {
		const struct ignore_rule *rule = &c->ignored[i];

		if ((is_directory || !rule->directories_only) &&
		    path_matches(rule->pattern + (rule->pattern[0] == '/'),
				 strchr(rule->pattern, '/') ? name : file->fts_name))
			return !rule->negated;
	}
	return false;
}

static bool write_header(struct creator *c, const char *name, const struct stat *st,
			 const char *target)
{
	archive_entry_clear(c->entry);
	archive_entry_copy_pathname(c->entry, name);
	archive_entry_set_mode(c->entry, st->st_mode & (S_IFMT | 0777));
	archive_entry_set_size(c->entry, S_ISREG(st->st_mode) ? st->st_size : 0);
	archive_entry_set_mtime(c->entry, st->st_mtime > 0 ? st->st_mtime : 0, st->st_mtim.tv_nsec);
	if (target)
		archive_entry_copy_symlink(c->entry, target);
	return archive_write_header(c->archive, c->entry) >= ARCHIVE_WARN || write_failed(c);
}

static bool write_content(struct creator *c, int fd, const char *path, size_t left)
{
	static char data[4 * BLOCK_BYTES];

	while (left > 0) {
		const ssize_t n = read(fd, data, left < sizeof(data) ? left : sizeof(data));

		if (n < 0)
			return report("cannot read %s: %s", path, strerror(errno));
		if (n == 0)
			return c->tolerate_changes || report("%s shrank while it was read", path);
		if (archive_write_data(c->archive, data, (size_t)n) != n)
			return write_failed(c);
		left -= (size_t)n;
	}
	return true;
}

static bool add_regular(struct creator *c, const FTSENT *file, const char *name)
{
	const int fd = open(file->fts_path, O_RDONLY | O_NONBLOCK | O_CLOEXEC);

	if (fd < 0)
		return read_failed(c, file->fts_path, errno);
	const bool ok = write_header(c, name, file->fts_statp, NULL) &&
			write_content(c, fd, file->fts_path, (size_t)file->fts_statp->st_size);
	struct stat now;

	if (ok && fstat(fd, &now) == 0 &&
	    (now.st_size != file->fts_statp->st_size ||
	     memcmp(&now.st_mtim, &file->fts_statp->st_mtim, sizeof(now.st_mtim)) != 0))
		report("warning: %s changed while it was read; its copy may be inconsistent",
		       file->fts_path);
	close(fd);
	return ok;
}

static bool add_symlink(struct creator *c, const FTSENT *file, const char *name)
{
	char target[PATH_MAX + 1] = "";

	if (readlink(file->fts_path, target, PATH_MAX) < 0)
		return read_failed(c, file->fts_path, errno);
	return write_header(c, name, file->fts_statp, target);
}

static bool add_entry(struct creator *c, const FTSENT *file, const char *name)
{
	switch (file->fts_info) {
	case FTS_D:
		return name[0] == '\0' || write_header(c, name, file->fts_statp, NULL);
	case FTS_F:
		return add_regular(c, file, name);
	case FTS_SL:
	case FTS_SLNONE:
		return add_symlink(c, file, name);
	case FTS_DNR:
	case FTS_ERR:
	case FTS_NS:
		return read_failed(c, file->fts_path, file->fts_errno);
	case FTS_DEFAULT: /* sockets, pipes and devices are left out */
		report("%s is neither a file nor a directory, and is left out", file->fts_path);
		return file->fts_level > 0 || c->tolerate_changes;
	default:
		return true;
	}
}

/* How much of `path` is left out of the names in the archive. A path outside the current directory
 * keeps only its last component. */
static size_t hidden_prefix_len(const char *path)
{
	bool outside = path[0] == '/';
	size_t len = 0;

	for (struct bytes rest = bytes_str(path); rest.len > 0;) {
		const size_t start = strlen(path) - rest.len;
		const struct bytes part = bytes_split(rest, '/', &rest);
		const bool is_parent = bytes_equal(part, BYTES(".."));

		outside = outside || is_parent;
		if (outside && part.len > 0)
			len = is_parent ? start + part.len : start;
	}
	return len;
}

static const char *skip_dot_slash(const char *name)
{
	while (name[0] == '/' || (name[0] == '.' && (name[1] == '/' || name[1] == '\0')))
		name++;
	return name;
}

static int compare_names(const FTSENT **a, const FTSENT **b)
{
	return strcmp((*a)->fts_name, (*b)->fts_name);
}

/* `path` itself is followed if it is a symbolic link; those below it are not. */
static bool add_tree(struct creator *c, char *path)
{
	const size_t hidden = hidden_prefix_len(path);
	FTS *walk = fts_open((char *[]){path, NULL}, FTS_PHYSICAL | FTS_COMFOLLOW | FTS_NOCHDIR,
			     compare_names);
	bool ok = true;

	if (!walk)
		return read_failed(c, path, errno);
	while (ok) {
		FTSENT *file = fts_read(walk);

		if (!file) {
			ok = errno == 0 || read_failed(c, path, errno);
			break;
		}
		const char *name = skip_dot_slash(file->fts_path + hidden);

		if (is_ignored(c, file, name))
			fts_set(walk, file, FTS_SKIP);
		else if (!c->unchanged ||
			 unchanged_files_contain(c->unchanged, name) == c->adds_unchanged)
			ok = add_entry(c, file, name);
	}
	fts_close(walk);
	return ok;
}

static bool creator_init(struct creator *c, int fd)
{
	*c = (struct creator){.archive = archive_write_new(), .entry = archive_entry_new()};
	must(c->archive && c->entry);
	archive_write_set_format_pax(c->archive);
	archive_write_set_format_option(c->archive, "pax", "hdrcharset", "BINARY");
	archive_write_set_bytes_per_block(c->archive, BLOCK_BYTES);
	archive_write_set_bytes_in_last_block(c->archive, 1);
	return archive_write_open_fd(c->archive, fd) == ARCHIVE_OK || write_failed(c);
}

static bool creator_finish(struct creator *c, bool ok)
{
	if (archive_write_close(c->archive) != ARCHIVE_OK && ok)
		ok = write_failed(c);
	archive_write_free(c->archive);
	archive_entry_free(c->entry);
	for (size_t i = 0; i < c->ignored_count; i++)
		free(c->ignored[i].pattern);
	free(c->ignored);
	return ok;
}

bool create_upload(int fd, char *const *paths)
{
	struct creator c;
	bool ok = creator_init(&c, fd) && load_ignored(&c);

	for (; ok && *paths; paths++)
		ok = add_tree(&c, *paths);
	return creator_finish(&c, ok);
}

static bool add_matches(struct creator *c, struct bytes pattern)
{
	char text[PATH_MAX];
	glob_t found = {0};

	snprintf(text, sizeof(text), "%.*s", (int)pattern.len, (const char *)pattern.data);
	bool ok = glob(text, GLOB_NOCHECK, NULL, &found) == 0 || read_failed(c, text, ENOMEM);

	for (size_t i = 0; ok && i < found.gl_pathc; i++) {
		char *path = found.gl_pathv[i];

		/* `.*` also matches `.` and `..`. */
		if (hidden_prefix_len(path) == 0 &&
		    (strcmp(basename(path), ".") != 0 || strcmp(text, ".") == 0))
			ok = add_tree(c, path);
	}
	globfree(&found);
	return ok;
}

static bool add_results(struct creator *c, struct bytes patterns)
{
	while (patterns.len > 0)
		if (!add_matches(c, bytes_split(patterns, '\n', &patterns)))
			return false;
	return archive_write_finish_entry(c->archive) >= ARCHIVE_WARN || write_failed(c);
}

bool create_results(int fd, struct bytes patterns, const struct unchanged_files *unchanged,
		    uint64_t *changed_size, bool *complete)
{
	struct creator c;
	bool ok = creator_init(&c, fd);

	c.tolerate_changes = true;
	c.unchanged = unchanged;
	ok = ok && add_results(&c, patterns);
	*changed_size = (uint64_t)archive_filter_bytes(c.archive, 0);
	c.adds_unchanged = true;
	ok = ok && (unchanged->count == 0 || add_results(&c, patterns));
	*complete = !c.incomplete;
	return creator_finish(&c, ok);
}
