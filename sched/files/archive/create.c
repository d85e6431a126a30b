/* Walks directory trees into a tar archive. */
#include "sched/files/archive/create.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <fts.h>
#include <glob.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/stat.h>
#include <unistd.h>

#include "core/base/text.h"
#include "core/os/fd.h"
#include "sched/files/archive/digest.h"
#include "sched/files/archive/entry_writer.h"
#include "sched/files/archive/ignore.h"
#include "sched/files/archive/left_out.h"
#include "sched/files/archive/link_target.h"
#include "sched/files/archive/named_keys.h"
#include "sched/files/archive/results_writer.h"
#include "sched/files/archive/tar_writer.h"
#include "sched/files/archive/upload_check.h"
#include "sched/shared/proto/exec/here.h"
#include "sched/shared/proto/files/job_inputs.h"
#include "sched/shared/proto/files/path_pattern.h"
#include "sched/shared/proto/results/gaps_note.h"
#include "sched/worker/os/credential_files.h"
#include "sched/worker/report/report.h"

#define BLOCK_BYTES (64 << 10)
/* The depth of the directories above an upload path, which has depth 0. */
#define PARENT_LEVEL (-1)
/* Below a link's target. Each level takes a descriptor and stack space. */
#define LINKED_DEPTH_MAX 100u

struct creator {
	struct entry_writer out;
	const struct uploaded_files *uploaded; /* NULL for an upload */
	bool adds_unchanged;                   /* only those files; otherwise only the rest */
	enum link_copies link_copies;
	struct bytes link_patterns; /* all download patterns */
	const int *linked_fd;  /* if set, the current file is read from it, and not from its path */
	const char *filter;    /* a download pattern that names must match, or NULL */
	bool names_inputs;     /* the current pattern asks for them */
	bool skips_inputs;     /* unless they have changed, even if a pattern asks for them */
	struct bytes excluded; /* download patterns that names must not match */
	struct name_set *written; /* if set, it gets the files' names instead of the archive */
	struct name_set earlier;  /* what has been copied from earlier attempts */
	struct name_set dropped;  /* their files that this attempt's displace */
	void (*result_visitor)(void *context, const struct stat *st); /* instead of the archive */
	void (*name_visitor)(void *context, const char *name);        /* likewise */
	struct upload_check *check; /* if set, it gets the entries instead of the archive */
	upload_visitor *visitor;
	void *context;
	struct ignore_rules ignored;
	struct id_map named; /* digest_plain_name() of the names of an upload's paths */
};

/* Returns whether to continue. A mere listing reports nothing. */
static bool read_failed(struct creator *c, const char *path, int errnum)
{
	if (c->result_visitor || c->name_visitor || c->written)
		return true;
	return entry_writer_read_failed(&c->out, path, errnum);
}

static bool is_directory(const FTSENT *file)
{
	return file->fts_info == FTS_D || file->fts_info == FTS_DP || file->fts_info == FTS_DNR;
}

static bool is_ignored(const struct creator *c, const FTSENT *file, const char *name)
{
	if (strcmp(name, UNPACK_MARKER) == 0)
		return true;
	if (file->fts_level == 0)
		return false;
	if (is_directory(file) && text_has_prefix(file->fts_name, HERE_FOLDER_PREFIX))
		return true;
	return ignore_rules_match(&c->ignored, name, is_directory(file));
}

/* A credential that is named too comes with the walk of its own path. */
static bool leaves_out_credential(const struct creator *c, const FTSENT *file, const char *name)
{
	const char *path = file->fts_path;

	if (!c->out.leaves_out_credentials || file->fts_level == 0 ||
	    (file->fts_info != FTS_F && file->fts_info != FTS_D))
		return false;
	const bool is_named = c->named.count > 0 &&
			      id_map_find(&c->named, digest_plain_name(name)) != ID_MAP_NONE;

	if (!credential_path_matches(path, file->fts_statp->st_mode))
		return is_named && credential_file_matches(path);
	if (!is_named)
		left_out_add(path);
	return true;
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

static bool has_hidden_component(const char *path)
{
	return path[0] == '.' || strstr(path, "/.");
}

/* Wildcards match no leading dot. */
static bool may_enter(const char *pattern, const char *directory)
{
	return !has_hidden_component(directory) || has_hidden_component(pattern);
}

static bool is_unreadable(const FTSENT *file)
{
	return file->fts_info == FTS_DNR || file->fts_info == FTS_ERR || file->fts_info == FTS_NS;
}

static bool is_wanted_result(const struct creator *c, const FTSENT *file, const char *name)
{
	const struct uploaded_file *uploaded = uploaded_files_find(c->uploaded, name);

	if (download_patterns_match(c->excluded, name))
		return false;
	/* An earlier attempt's entry must not hide that this one's is missing. */
	if (!is_unreadable(file) && name_set_excludes(&c->earlier, name, is_directory(file)))
		return false;
	if (!c->names_inputs && uploaded_files_is_input(c->uploaded, name, file->fts_info == FTS_D))
		return false;
	const bool is_unchanged = uploaded && uploaded->unchanged && !uploaded->is_input;

	/* An unreadable directory may contain matches. */
	return is_unchanged == c->adds_unchanged &&
	       (!c->filter || (file->fts_info == FTS_DNR && may_enter(c->filter, name)) ||
		(name[0] && download_pattern_matches(c->filter, name)));
}

static bool add_entry(struct creator *c, const FTSENT *file, const char *name)
{
	if (c->linked_fd)
		return entry_writer_add_open(&c->out, file, name, *c->linked_fd);
	return entry_writer_add(&c->out, file, name);
}

static bool visit(struct creator *c, const FTSENT *file, const char *name)
{
	const int kind = file->fts_info;

	if (c->result_visitor) {
		if (kind == FTS_F && (!c->filter || download_pattern_matches(c->filter, name)))
			c->result_visitor(c->context, file->fts_statp);
		return true;
	}
	if (c->name_visitor) {
		if ((kind == FTS_F || kind == FTS_D || kind == FTS_SL || kind == FTS_SLNONE) &&
		    (!c->filter || download_pattern_matches(c->filter, name)))
			c->name_visitor(c->context, name);
		return true;
	}
	if (c->written) {
		/* A directory alone replaces nothing, because it may have come with the upload. */
		if (kind != FTS_F && kind != FTS_SL && kind != FTS_SLNONE)
			return true;
		if (uploaded_files_is_unwritten(c->uploaded, name))
			return true;
		return !is_wanted_result(c, file, name) || name_set_add(c->written, name, false);
	}
	if (c->uploaded)
		return !is_wanted_result(c, file, name) || add_entry(c, file, name);
	if (kind == FTS_D &&
	    !ignore_rules_load(&c->ignored, file->fts_path, strlen(name), file->fts_level))
		return false;
	if (!c->check)
		return add_entry(c, file, name);
	if (kind != FTS_DP)
		c->visitor(c->context, file->fts_path, name,
			   is_unreadable(file) || kind == FTS_DC ||
					   (kind == FTS_DEFAULT && file->fts_level == 0)
				   ? NULL
				   : file->fts_statp,
			   file->fts_level == 0);
	/* Packing reports the other kinds. */
	return (kind != FTS_D && kind != FTS_F && kind != FTS_SL && kind != FTS_SLNONE) ||
	       upload_check_add(c->check, file->fts_path, name, file->fts_statp);
}

/* --- The targets of links --- */

static bool visit_link(struct creator *c, const FTSENT *link, const char *name,
		       bool may_be_directory);
static bool visit_linked(struct creator *c, int fd, char *name, uint32_t depth);

static bool visit_linked_entry(struct creator *c, int directory_fd, const char *base, char *name,
			       uint32_t depth)
{
	struct stat st;

	if (fstatat(directory_fd, base, &st, AT_SYMLINK_NOFOLLOW) != 0)
		return read_failed(c, name, errno);
	if (S_ISLNK(st.st_mode))
		return visit_link(c,
				  &(FTSENT){.fts_info = FTS_SL, .fts_path = name, .fts_statp = &st},
				  name, false);
	if (!S_ISREG(st.st_mode) && !S_ISDIR(st.st_mode))
		return true;
	AUTO_FD fd = openat(directory_fd, base,
			    O_RDONLY | O_NOFOLLOW | O_NONBLOCK | O_NOCTTY | O_CLOEXEC);

	return fd < 0 ? read_failed(c, name, errno) : visit_linked(c, fd, name, depth);
}

static bool visit_linked_directory(struct creator *c, int fd, const char *name, uint32_t depth)
{
	struct dirent **entries;
	char path[PATH_MAX];
	bool ok = true;

	if (depth == LINKED_DEPTH_MAX)
		return read_failed(c, name, ENAMETOOLONG);
	const int count = scandirat(fd, ".", &entries, NULL, alphasort);

	if (count < 0)
		return read_failed(c, name, errno);
	for (int i = 0; ok && i < count; i++) {
		const char *base = entries[i]->d_name;

		if (strcmp(base, ".") == 0 || strcmp(base, "..") == 0)
			continue;
		ok = snprintf(path, sizeof(path), "%s/%s", name, base) < PATH_MAX
			     ? visit_linked_entry(c, fd, base, path, depth + 1)
			     : read_failed(c, name, ENAMETOOLONG);
	}
	for (int i = 0; i < count; i++)
		free(entries[i]);
	free(entries);
	return ok;
}

/* Visit an open file or directory as if it had the `name`. */
static bool visit_linked(struct creator *c, int fd, char *name, uint32_t depth)
{
	struct stat st;

	if (fstat(fd, &st) != 0)
		return read_failed(c, name, errno);
	if (!S_ISREG(st.st_mode) && !S_ISDIR(st.st_mode))
		return true;
	const FTSENT file = {.fts_info = S_ISDIR(st.st_mode) ? FTS_D : FTS_F,
			     .fts_path = name,
			     .fts_statp = &st};

	c->linked_fd = &fd;
	const bool ok = visit(c, &file, name);

	c->linked_fd = NULL;
	return ok && (file.fts_info == FTS_F || visit_linked_directory(c, fd, name, depth));
}

/* Whether the link still leads to its target after a download. */
static bool is_target_in_results(const struct creator *c, const struct link_target *target,
				 bool is_directory)
{
	const char *name = target->written_name;

	return name[0] != '\0' && download_patterns_match(c->link_patterns, name) &&
	       !(c->uploaded && uploaded_files_is_input(c->uploaded, name, is_directory));
}

/* An uploaded link also exists where the results go, and a directory cannot replace it there. */
static bool was_uploaded(const struct creator *c, const char *name)
{
	return c->uploaded && uploaded_files_find(c->uploaded, name);
}

/* Directories are copied only for the outermost link, which rules out cycles. */
static bool visit_link(struct creator *c, const FTSENT *link, const char *name,
		       bool may_be_directory)
{
	struct link_target target;
	char path[PATH_MAX];
	struct stat st;

	if (!link_target_find(link->fts_path, &target) || target.contains_link ||
	    lstat(target.name, &st) != 0)
		return visit(c, link, name);
	const bool is_directory = S_ISDIR(st.st_mode);
	const bool is_copyable =
		is_directory ? may_be_directory && !was_uploaded(c, name) : S_ISREG(st.st_mode);

	if (!is_copyable || is_target_in_results(c, &target, is_directory))
		return visit(c, link, name);
	AUTO_FD fd = link_target_open(&target);

	if (fd < 0)
		return read_failed(c, link->fts_path, errno);
	snprintf(path, sizeof(path), "%s", name);
	return visit_linked(c, fd, path, 0);
}

static bool may_copy_target(const struct creator *c, const FTSENT *file, const char *name)
{
	return file->fts_info == FTS_SL && c->link_copies != COPY_NO_LINKS &&
	       (!c->filter || download_pattern_matches(c->filter, name));
}

/* --- Walking --- */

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

		ignore_rules_drop(&c->ignored, file->fts_level);
		if (is_ignored(c, file, name) || leaves_out_credential(c, file, name))
			fts_set(walk, file, FTS_SKIP);
		else if (may_copy_target(c, file, name))
			ok = visit_link(c, file, name, c->link_copies == COPY_LINKED_TREES);
		else
			ok = visit(c, file, name);
	}
	fts_close(walk);
	return ok;
}

static void creator_init(struct creator *c, struct tar_writer archive)
{
	*c = (struct creator){.out = {.archive = archive, .dropped = &c->dropped}};
	name_set_init(&c->earlier);
	name_set_init(&c->dropped);
}

static bool creator_finish(struct creator *c, bool ok)
{
	ok = ok && tar_writer_finish(&c->out.archive);
	free(c->out.ranges.items);
	name_set_fini(&c->earlier);
	name_set_fini(&c->dropped);
	return ok;
}

/* The rules of the directories between the current one and `path`. */
static bool load_parent_rules(struct creator *c, const char *path)
{
	const char *name = skip_dot_slash(path);
	char directory[PATH_MAX];
	bool ok = true;

	if (hidden_prefix_len(path) > 0)
		return true;
	for (size_t len = 1; ok && len < strlen(name); len++) {
		if (name[len] != '/')
			continue;
		snprintf(directory, sizeof(directory), "%.*s", (int)len, name);
		ok = ignore_rules_load(&c->ignored, directory, len, PARENT_LEVEL);
	}
	return ok;
}

static void add_named(struct creator *c, const char *path)
{
	const char *name = skip_dot_slash(path + hidden_prefix_len(path));

	if (name[0])
		(void)!id_map_add(&c->named, digest_plain_name(name), 0);
}

static bool add_upload(struct creator *c, char *const *paths)
{
	bool ok = ignore_rules_load(&c->ignored, ".", 0, PARENT_LEVEL - 1);

	c->out.leaves_out_credentials = true;
	id_map_init(&c->named, FILE_NAMES_MAX);
	/* One path cannot lie below itself. */
	for (size_t i = 0; paths[i] && paths[1]; i++)
		add_named(c, paths[i]);
	for (; ok && *paths; paths++) {
		named_keys_check(*paths);
		ok = load_parent_rules(c, *paths) && add_tree(c, *paths);
		ignore_rules_drop(&c->ignored, PARENT_LEVEL);
	}
	ignore_rules_fini(&c->ignored);
	id_map_fini(&c->named);
	return ok;
}

static bool report_write_error(void)
{
	return report("cannot pack the files: %s", strerror(errno));
}

static bool write_stream(void *stream, struct bytes data)
{
	return fwrite(data.data, 1, data.len, stream) == data.len || report_write_error();
}

bool create_upload(int fd, char *const *paths)
{
	static char buffer[BLOCK_BYTES];
	FILE *stream = fdopen(fd, "w");
	struct creator c;

	if (!stream)
		return report_write_error();
	setvbuf(stream, buffer, _IOFBF, sizeof(buffer));
	creator_init(&c, (struct tar_writer){.write = write_stream, .context = stream});
	const bool ok = creator_finish(&c, add_upload(&c, paths));

	if (ok) {
		left_out_report();
		named_keys_report();
	}
	return fclose(stream) == 0 ? ok : ok && report_write_error();
}

bool check_upload(char *const *paths, struct upload_check *check, upload_visitor *visitor,
		  void *context)
{
	const bool ok = add_upload(
		&(struct creator){.check = check, .visitor = visitor, .context = context}, paths);

	if (ok)
		upload_check_links(check);
	return ok;
}

/* glob() passes no context to these, and would skip what it may not search. */
static struct creator *globbing;

static void *glob_opendir(const char *path)
{
	DIR *directory = opendir(path);

	if (!directory && errno == EACCES)
		(void)read_failed(globbing, path, EACCES);
	return directory;
}

static int glob_lstat(const char *path, struct stat *st)
{
	const int result = lstat(path, st);

	if (result != 0 && errno == EACCES)
		(void)read_failed(globbing, path, EACCES);
	return result;
}

static struct dirent *glob_readdir(void *directory)
{
	return readdir(directory);
}

static void glob_closedir(void *directory)
{
	closedir(directory);
}

/* A download path is followed through links. Outside the job's directory, a confined command meant its
 * own files, and must not get the worker's. */
static bool add_match(struct creator *c, char *path)
{
	struct link_target target;

	if (!c->out.is_confined || access(path, F_OK) != 0 || link_target_find(path, &target))
		return add_tree(c, path);
	if (!c->written)
		entry_writer_refuse_outside(&c->out);
	return true;
}

/* glob() expands a pattern up to its first `**`, and the walk filters what is below. */
static bool add_matches(struct creator *c, struct bytes pattern)
{
	char whole[PATH_MAX], text[PATH_MAX] = ".";
	glob_t found = {.gl_opendir = glob_opendir,
			.gl_readdir = glob_readdir,
			.gl_closedir = glob_closedir,
			.gl_lstat = glob_lstat,
			.gl_stat = stat};

	snprintf(whole, sizeof(whole), "%.*s", BYTES_ARG(pattern));
	const char *recursive = pattern_find_recursive(whole);

	if (recursive != whole)
		snprintf(text, sizeof(text), "%.*s",
			 (int)(recursive ? (size_t)(recursive - whole - 1) : pattern.len), whole);
	c->out.pattern = whole;
	c->out.has_refused_pattern = false;
	c->filter = recursive ? whole : NULL;
	c->names_inputs = !c->skips_inputs && job_inputs_named_by(pattern);
	globbing = c;
	bool ok = glob(text, GLOB_NOCHECK | GLOB_ALTDIRFUNC, NULL, &found) == 0 ||
		  read_failed(c, text, ENOMEM);

	for (size_t i = 0; ok && i < found.gl_pathc; i++) {
		char *path = found.gl_pathv[i];

		/* `.*` also matches `.` and `..`. */
		if (hidden_prefix_len(path) == 0 &&
		    (strcmp(basename(path), ".") != 0 || strcmp(text, ".") == 0))
			ok = add_match(c, path);
	}
	c->filter = NULL;
	c->out.pattern = NULL;
	globbing = NULL;
	globfree(&found);
	return ok;
}

static bool add_results(struct creator *c, struct bytes patterns)
{
	while (patterns.len > 0)
		if (!add_matches(c, bytes_split(patterns, '\n', &patterns)))
			return false;
	return tar_writer_finish_entry(&c->out.archive);
}

static bool add_earlier_results(struct creator *c, const struct result_sources *sources)
{
	struct name_set written;

	if (!sources->earlier.file)
		return true;
	name_set_init(&written);
	c->written = &written;
	const bool is_listed = add_results(c, sources->patterns);

	c->written = NULL;
	const bool ok =
		is_listed && earlier_results_copy(&sources->earlier, sources->patterns, &written,
						  &c->out.archive, &c->earlier, &c->dropped);

	name_set_fini(&written);
	return ok;
}

static bool add_changed_results(struct creator *c, const struct result_sources *sources)
{
	c->out.tolerate_changes = true;
	c->out.uploaded = sources->uploaded;
	c->uploaded = sources->uploaded;
	c->link_copies = sources->link_copies;
	c->link_patterns = sources->patterns;
	c->out.is_confined = sources->is_confined;
	return add_earlier_results(c, sources) && add_results(c, sources->patterns);
}

static void add_to_check(void *check, const struct tar_entry *entry)
{
	output_check_add(check, entry);
}

struct output_gaps results_summary_gaps(const struct results_summary *summary)
{
	return (struct output_gaps){.missing = pattern_set_bitmap(&summary->missing),
				    .is_incomplete = summary->is_incomplete,
				    .is_measured = true,
				    .unwritten = pattern_set_bitmap(&summary->unwritten)};
}

bool create_results(struct results_writer *writer, const struct result_sources *sources,
		    struct results_summary *out)
{
	uint8_t note[GAPS_NOTE_SIZE];
	struct output_check check;
	struct creator c;

	*out = (struct results_summary){0};
	output_check_init(&check, sources->required, sources->evidence, sources->uploaded);
	creator_init(&c, (struct tar_writer){.write = results_writer_append,
					     .context = writer,
					     .on_entry = add_to_check,
					     .entry_context = &check});
	bool ok = add_changed_results(&c, sources);

	if (ok) {
		out->changed_size = c.out.archive.position;
		c.adds_unchanged = true;
		ok = c.uploaded->count == 0 || add_results(&c, sources->patterns);
	}
	output_check_report(&check);
	out->has_unreadable = c.out.incomplete;
	out->missing = unmatched_patterns_set(&check.missing);
	out->unwritten = unmatched_patterns_set(&check.unwritten);
	out->is_incomplete = sources->has_unfinished_files || c.out.has_changing_file ||
			     sources->earlier.is_incomplete;
	if (sources->notes_gaps)
		c.out.archive.end_note = gaps_note_encode(results_summary_gaps(out), note);
	output_check_fini(&check);
	return creator_finish(&c, ok);
}

bool create_changed_results(struct results_writer *writer, const struct result_sources *sources,
			    struct bytes excluded)
{
	struct creator c;

	creator_init(&c, (struct tar_writer){.write = results_writer_append, .context = writer});
	c.excluded = excluded;
	c.skips_inputs = true;
	const bool ok = add_changed_results(&c, sources);

	return creator_finish(&c, ok) && !c.out.incomplete;
}

void list_results(struct bytes patterns, void (*visitor)(void *context, const struct stat *st),
		  void *context)
{
	list_packed_results(patterns, COPY_LINKED_TREES, visitor, context);
}

void list_packed_results(struct bytes patterns, enum link_copies link_copies,
			 void (*visitor)(void *context, const struct stat *st), void *context)
{
	struct creator c = {.result_visitor = visitor,
			    .link_copies = link_copies,
			    .link_patterns = patterns,
			    .context = context};

	while (patterns.len > 0)
		(void)add_matches(&c, bytes_split(patterns, '\n', &patterns));
}

void list_result_names(struct bytes patterns, enum link_copies link_copies,
		       void (*visitor)(void *context, const char *name), void *context)
{
	struct creator c = {
		.name_visitor = visitor, .link_copies = link_copies, .context = context};

	while (patterns.len > 0)
		(void)add_matches(&c, bytes_split(patterns, '\n', &patterns));
}
