/* The files of a results directory. */
#include "cli/job/sweep/results_directory.h"

#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <unistd.h>

#include "cli/base/fail.h"
#include "cli/base/files.h"
#include "cli/base/shell_word.h"
#include "cli/job/sweep/backup_names.h"
#include "cli/job/sweep/metric_log.h"
#include "cli/job/sweep/metric_reader.h"
#include "cli/job/sweep/owned_files.h"
#include "cli/job/sweep/results_table.h"
#include "cli/job/sweep/results_tree.h"
#include "core/os/directory.h"
#include "core/os/fd.h"
#include "core/os/tree_removal.h"
#include "sched/shared/proto/files/results_markers.h"

#define TEMPORARY_FILE        ".witan-results.new"
#define SECOND_TEMPORARY_FILE ".witan-table.new"
#define TABLE_CHUNK_SIZE      (64u << 10)
#define OUTDATED_FILE         ".witan-outdated"
#define REPLACED_DIRECTORY    ".replaced"
#define RESUME_ADVICE         "add --resume to `witan run`, to run only the rows that it lacks"
#define NUMBERED_NAME_SIZE    (ELEMENT_NAME_MAX + 16u)

static int fail_on(const struct results_directory *d, const char *verb, const char *name)
{
	return fail(EXIT_ERROR, "cannot %s %s/%s: %s", verb, d->path, name, strerror(errno));
}

/* A file that gets its name only once it is complete and durable. */
struct replacement {
	const struct results_directory *d;
	const char *name, *temporary_name;
	int fd;
};

static int replacement_open(struct replacement *r)
{
	(void)unlinkat(r->d->fd, r->temporary_name, 0);
	r->fd = owned_create_file(r->d->fd, r->temporary_name);
	return r->fd >= 0 ? EXIT_OK : fail_on(r->d, "write", r->name);
}

static int replacement_write(const struct replacement *r, struct bytes content)
{
	return fd_write_all(r->fd, content) ? EXIT_OK : fail_on(r->d, "write", r->name);
}

static int replacement_commit(const struct replacement *r)
{
	const int parent = r->d->fd;

	if (fsync(r->fd) == 0 && renameat(parent, r->temporary_name, parent, r->name) == 0 &&
	    fsync(parent) == 0)
		return EXIT_OK;
	return fail_on(r->d, "write", r->name);
}

static void replacement_close(struct replacement *r)
{
	fd_close(r->fd);
	(void)unlinkat(r->d->fd, r->temporary_name, 0);
}

#define AUTO_REPLACEMENT __attribute__((cleanup(replacement_close))) struct replacement

static int replace_file(const struct results_directory *d, const char *name, struct bytes content)
{
	AUTO_REPLACEMENT file = {d, name, TEMPORARY_FILE, -1};
	int code = replacement_open(&file);

	if (code == EXIT_OK)
		code = replacement_write(&file, content);
	return code == EXIT_OK ? replacement_commit(&file) : code;
}

int results_directory_write_index(const struct results_directory *d, struct bytes entries)
{
	AUTO_BUFFER index = BUFFER_INIT(RESULTS_INDEX_MAX);

	if (results_index_add_header(&index, &d->header) != OK ||
	    buffer_append(&index, entries) != OK)
		return fail(EXIT_ERROR, "the table of results is too large");
	return replace_file(d, RESULTS_INDEX_FILE, buffer_bytes(&index));
}

/* An empty file needs no room. */
int results_directory_mark_outdated(const struct results_directory *d)
{
	AUTO_FD fd = owned_create_file(d->fd, OUTDATED_FILE);

	return fd >= 0 || errno == EEXIST ? EXIT_OK : fail_on(d, "create", OUTDATED_FILE);
}

int results_directory_clear_outdated(const struct results_directory *d)
{
	return unlinkat(d->fd, OUTDATED_FILE, 0) == 0 || errno == ENOENT
		       ? EXIT_OK
		       : fail_on(d, "delete", OUTDATED_FILE);
}

bool results_directory_is_outdated(const struct results_directory *d)
{
	return name_exists_at(d->fd, OUTDATED_FILE);
}

/* --- Opening --- */

/* Hidden files, such as those of a file manager, cannot collide with an element. */
static bool has_visible_files(int fd, const char *path)
{
	DIR *list = directory_list(fd, path);
	bool found = false;

	if (!list)
		return true;
	for (const struct dirent *entry; !found && (entry = readdir(list));)
		found = entry->d_name[0] != '.';
	closedir(list);
	return found;
}

static int fail_damaged(const struct results_directory *d)
{
	return fail(EXIT_ERROR,
		    "%s/" RESULTS_INDEX_FILE
		    " is damaged, or from a later version; give --results a new "
		    "directory",
		    d->path);
}

static int read_index(struct results_directory *d)
{
	buffer_clear(&d->content);
	if (!file_read_at(d->fd, RESULTS_INDEX_FILE, &d->content))
		return fail_on(d, "read", RESULTS_INDEX_FILE);
	return results_index_read(buffer_bytes(&d->content), &d->header, &d->entries)
		       ? EXIT_OK
		       : fail_damaged(d);
}

static bool is_from_0_5(const struct results_entry *entry)
{
	return entry->line.len > 0 && entry->exact_line.len == 0;
}

static int complete_entries(struct results_directory *d)
{
	AUTO_BUFFER exact_line = BUFFER_INIT(SIZE_MAX);
	AUTO_TABLE_INPUTS names = {0};
	struct results_entry entry;
	bool is_needed = false;

	if (d->header.line.len > 0 && !results_table_read_header(d->header.line, &names))
		return fail_damaged(d);
	for (struct bytes rest = d->entries; results_index_next(&rest, &entry);)
		is_needed = is_needed || is_from_0_5(&entry);
	if (!is_needed)
		return EXIT_OK;
	buffer_clear(&d->completed);
	for (struct bytes rest = d->entries; results_index_next(&rest, &entry);) {
		if (is_from_0_5(&entry) &&
		    !results_table_complete_entry(&entry, &names.columns, &exact_line))
			return fail_damaged(d);
		if (results_index_add_entry(&d->completed, &entry) != OK)
			return fail(EXIT_ERROR, "the table of results is too large");
	}
	d->entries = buffer_bytes(&d->completed);
	return EXIT_OK;
}

int results_directory_reload(struct results_directory *d)
{
	const int code = read_index(d);

	return code == EXIT_OK ? complete_entries(d) : code;
}

bool results_directory_is_empty(const struct results_directory *d)
{
	return !has_visible_files(d->fd, ".") && !(d->is_tree && has_visible_files(d->fd, ".."));
}

static int check_writable(const struct results_directory *d)
{
	return faccessat(d->fd, ".", W_OK, AT_EACCESS) == 0 ? EXIT_OK : fail_on(d, "write to", "");
}

/* Not every network file system can lock. */
static bool try_to_lock(const struct results_directory *d)
{
	return flock(d->fd, LOCK_EX | LOCK_NB) == 0 || errno != EWOULDBLOCK;
}

static int check_names(const struct results_directory *d, const char *named_by)
{
	if (!named_by || strcmp(named_by, d->header.named_by) == 0)
		return EXIT_OK;
	return fail(EXIT_USAGE,
		    "the directories in %s are named by %s; leave out --results-by, or give "
		    "--results a new directory",
		    d->path, d->header.named_by[0] ? d->header.named_by : "index");
}

static int refuse_foreign_files(const struct results_directory *d)
{
	return fail(EXIT_USAGE, "%s is not empty; give --results a new directory", d->path);
}

static int refuse_other_job(const struct results_directory *d)
{
	if (id_is_none(d->header.job))
		return fail(EXIT_USAGE,
			    "%s holds the results of a sweep; give --results a new directory, "
			    "or " RESUME_ADVICE,
			    d->path);
	return fail(
		EXIT_USAGE,
		"%s holds the results of job %.8s; give --results a new directory, or repair that "
		"job with `witan job rerun --results %s`, or " RESUME_ADVICE,
		d->path, id_text(d->header.job).s, shell_word(d->path).s);
}

/* `witan run` records its job before that has any results. Otherwise this leaves the content empty. */
static bool has_unused_index(struct results_directory *d, struct id job)
{
	if (!id_is_none(job) && file_read_at(d->fd, RESULTS_INDEX_FILE, &d->content) &&
	    results_index_read(buffer_bytes(&d->content), &d->header, &d->entries) &&
	    id_equal(d->header.job, job) && d->header.settings != 0 && !d->header.has_exact_table)
		return true;
	buffer_clear(&d->content);
	d->header = (struct results_header){0};
	d->entries = BYTES("");
	return false;
}

/* Locks the directory. Leaves the content empty if the directory has no job yet. */
static int read_for_job(struct results_directory *d, struct id job, const char *named_by)
{
	int code = check_writable(d);

	if (code != EXIT_OK)
		return code;
	if (!try_to_lock(d))
		return fail(EXIT_ERROR,
			    "another witan command is writing to %s; try again after it, or let "
			    "`witan run --resume` wait for it",
			    d->path);
	if (results_directory_is_empty(d))
		return has_unused_index(d, job) ? check_names(d, named_by) : EXIT_OK;
	if (!name_exists_at(d->fd, RESULTS_INDEX_FILE))
		return refuse_foreign_files(d);
	code = read_index(d);
	if (code != EXIT_OK)
		return code;
	if (id_is_none(job) || !id_equal(d->header.job, job))
		return refuse_other_job(d);
	return check_names(d, named_by);
}

static void open_path(struct results_directory *d, const char *path)
{
	*d = (struct results_directory){.path = path,
					.fd = open(path, O_RDONLY | O_DIRECTORY | O_CLOEXEC),
					.content = BUFFER_INIT(RESULTS_INDEX_MAX),
					.completed = BUFFER_INIT(RESULTS_INDEX_MAX)};
	if (d->fd < 0)
		return;
	d->is_tree = is_same_file_at(d->fd, ".", d->fd, "../" RESULTS_TREE_STATE);
	const char *state = d->is_tree ? strstr(path, "/" RESULTS_TREE_STATE) : NULL;

	snprintf(d->label, sizeof(d->label), "%.*s", state ? (int)(state - path) : PATH_MAX - 1,
		 path);
}

static int fail_to_create(const char *path)
{
	return fail(EXIT_ERROR, "cannot use `%s` for the results: %s", path, strerror(errno));
}

/* Whether the nearest parent that exists is writable. */
static bool can_create(const char *path)
{
	char parent[PATH_MAX];

	snprintf(parent, sizeof(parent), "%s%s", path[0] == '/' ? "" : "./", path);
	for (char *slash; path[0] && (slash = strrchr(parent, '/'));) {
		*slash = '\0';
		if (faccessat(AT_FDCWD, parent[0] ? parent : "/", W_OK, AT_EACCESS) == 0)
			return true;
		if (errno != ENOENT)
			break;
	}
	return false;
}

int results_directory_check(const char *path, struct id job, const char *named_by)
{
	struct results_directory d;
	int code = EXIT_OK;

	open_path(&d, path);
	if (d.fd >= 0)
		code = read_for_job(&d, job, named_by);
	else if (errno != ENOENT || !can_create(path))
		code = fail_to_create(path);
	results_directory_close(&d);
	return code;
}

int results_directory_check_tree(const char *tree)
{
	AUTO_FD fd = open(tree, O_RDONLY | O_DIRECTORY | O_CLOEXEC);

	if (fd < 0)
		return errno == ENOENT ? EXIT_OK : fail_to_create(tree);
	if (has_visible_files(fd, ".") &&
	    !name_exists_at(fd, RESULTS_TREE_STATE "/" RESULTS_INDEX_FILE))
		return fail(EXIT_USAGE, "%s is not empty; give --to a new directory", tree);
	return EXIT_OK;
}

int results_directory_read(struct results_directory *d, const char *path)
{
	open_path(d, path);
	if (d->fd < 0)
		return fail_on(d, "open", "");
	d->is_being_written = flock(d->fd, LOCK_SH | LOCK_NB) != 0 && errno == EWOULDBLOCK;
	const int code = results_directory_reload(d);

	(void)flock(d->fd, LOCK_UN);
	return code;
}

int results_directory_find_job(const char *path, struct id *out)
{
	struct results_directory d;

	open_path(&d, path);
	int code = name_exists_at(d.fd, RESULTS_INDEX_FILE)
			   ? read_index(&d)
			   : fail(EXIT_USAGE, "%s holds no job's results; give the job's ID", path);

	if (code == EXIT_OK && id_is_none(d.header.job))
		code = fail(EXIT_USAGE, "%s has no job to run again; " RESUME_ADVICE, path);
	*out = d.header.job;
	results_directory_close(&d);
	return code;
}

static int write_ignore_file(const struct results_directory *d)
{
	const char *ignore_file = d->is_tree ? "../" RESULTS_IGNORE_FILE : RESULTS_IGNORE_FILE;

	return name_exists_at(d->fd, ignore_file)
		       ? EXIT_OK
		       : replace_file(d, ignore_file, BYTES(RESULTS_IGNORE_TEXT));
}

static int claim(struct results_directory *d, const char *named_by)
{
	snprintf(d->header.named_by, sizeof(d->header.named_by), "%s", named_by ? named_by : "");
	metric_log_delete_if_unused(d, BYTES(""));
	const int code = results_directory_clear_outdated(d);

	return code == EXIT_OK ? write_ignore_file(d) : code;
}

static int open_or_create(struct results_directory *d, const char *path)
{
	open_path(d, path);
	if (d->fd < 0 && errno == ENOENT && directory_create(path, 0777) == OK) {
		open_path(d, path);
		AUTO_FD parent = d->fd >= 0 ? directory_open(d->fd, "..") : -1;

		if (parent >= 0)
			owned_give_to_owner(d->fd, parent);
	}
	if (d->fd < 0)
		return fail_to_create(path);
	if (!pending_syncs_enter(&d->unsynced, d->fd))
		return fail_on(d, "open", "");
	/* Even if the directory exists, because a command that was killed may have created it. */
	pending_syncs_add_with_ancestors(&d->unsynced, d->fd);
	return EXIT_OK;
}

int results_directory_open(struct results_directory *d, const char *path, struct id job,
			   const char *named_by)
{
	int code = open_or_create(d, path);

	if (code == EXIT_OK)
		code = read_for_job(d, job, named_by);
	if (code != EXIT_OK || d->content.len > 0)
		return code == EXIT_OK ? complete_entries(d) : code;
	d->header.job = job;
	d->header.origin.command = ORIGIN_UNRECORDED;
	code = claim(d, named_by);
	return code == EXIT_OK ? results_directory_write_index(d, d->entries) : code;
}

void results_directory_record_job(const char *path, struct id job, const char *named_by,
				  const struct results_start *start)
{
	struct results_directory d;

	if (open_or_create(&d, path) == EXIT_OK && try_to_lock(&d) &&
	    results_directory_is_empty(&d)) {
		d.header = (struct results_header){.job = job,
						   .origin = start->origin,
						   .secrets_key_id = start->secrets_key_id,
						   .settings = start->settings};
		if (claim(&d, named_by) == EXIT_OK)
			(void)results_directory_write_index(&d, start->entries);
	}
	results_directory_close(&d);
}

int results_directory_open_any(struct results_directory *d, const char *path, const char *named_by)
{
	int code = open_or_create(d, path);

	if (code == EXIT_OK)
		code = check_writable(d);
	if (code != EXIT_OK)
		return code;
	if (!try_to_lock(d)) {
		print_notice("waiting for another witan command, which is writing to %s", path);
		if (TEMP_FAILURE_RETRY(flock(d->fd, LOCK_EX)) != 0)
			return fail_on(d, "lock", "");
	}
	if (!name_exists_at(d->fd, RESULTS_INDEX_FILE))
		return has_visible_files(d->fd, ".") ? refuse_foreign_files(d) : claim(d, named_by);
	code = results_directory_reload(d);
	if (code == EXIT_OK && d->is_tree) /* its deletion has accepted only the earlier results */
		code = write_ignore_file(d);
	return code == EXIT_OK && !results_directory_is_empty(d) ? check_names(d, named_by) : code;
}

void results_directory_close(struct results_directory *d)
{
	pending_syncs_fini(&d->unsynced);
	fd_close(d->fd);
	buffer_fini(&d->content);
	buffer_fini(&d->completed);
}

/* --- Elements --- */

bool results_directory_has(const struct results_directory *d, const char *name)
{
	return name_exists_at(d->fd, name);
}

static int move_to_replaced(struct results_directory *d, const char *name, uint32_t *number)
{
	AUTO_FD replaced = owned_open_directory(d->fd, REPLACED_DIRECTORY);
	char kept[NUMBERED_NAME_SIZE];

	if (replaced < 0)
		return fail_on(d, "create", REPLACED_DIRECTORY);
	pending_syncs_add(&d->unsynced, replaced, ".");
	do
		snprintf(kept, sizeof(kept), "%s.%u", name, ++*number);
	while (name_exists_at(replaced, kept));
	/* This comes first, so that wherever the command stops, nothing there has a result's name. */
	const int code = backup_names_add(d, name, NULL);

	if (code != EXIT_OK)
		return code;
	return renameat(d->fd, name, replaced, kept) == 0 ? EXIT_OK : fail_on(d, "move", name);
}

int results_directory_set_aside(struct results_directory *d, const char *name, uint32_t *number)
{
	*number = 0;
	if (!pending_syncs_enter(&d->unsynced, d->fd))
		return fail_on(d, "open", "");
	pending_syncs_add(&d->unsynced, d->fd, ".");
	return name_exists_at(d->fd, name) ? move_to_replaced(d, name, number) : EXIT_OK;
}

void results_directory_put_back(struct results_directory *d, const char *name, uint32_t replaced)
{
	char kept[sizeof(REPLACED_DIRECTORY) + NUMBERED_NAME_SIZE];

	snprintf(kept, sizeof(kept), REPLACED_DIRECTORY "/%s.%u", name, replaced);
	if (replaced > 0 && name_exists_at(d->fd, kept) && tree_remove(d->fd, name) &&
	    renameat(d->fd, kept, d->fd, name) == 0)
		backup_names_remove(d, name);
}

int results_directory_add(struct results_directory *d, const char *name, uint32_t *replaced)
{
	const int code = results_directory_set_aside(d, name, replaced);

	if (code != EXIT_OK)
		return code;
	AUTO_FD fd = owned_open_directory(d->fd, name);

	return fd >= 0 ? EXIT_OK : fail_on(d, "create", name);
}

int results_directory_open_output(const struct results_directory *d, const char *name,
				  const char *stream, uint32_t number)
{
	AUTO_FD directory = directory_open(d->fd, name);
	const struct output_name file = element_output_name(stream, number);

	return directory < 0
		       ? -1
		       : openat(directory, file.s, O_RDONLY | O_NOFOLLOW | O_NONBLOCK | O_CLOEXEC);
}

int results_directory_create_output(const struct results_directory *d, const char *name,
				    const char *stream, uint32_t *number, FILE **out)
{
	AUTO_FD directory = directory_open(d->fd, name);
	struct output_name file;

	if (directory < 0)
		return fail_on(d, "open", name);
	*number = 0;
	do
		file = element_output_name(stream, ++*number);
	while (name_exists_at(directory, file.s));
	const int fd = owned_create_file(directory, file.s);

	*out = fd >= 0 ? fdopen(fd, "w") : NULL;
	if (*out)
		return EXIT_OK;
	fd_close(fd);
	return fail_on(d, "write to", name);
}

void results_directory_finish(struct results_directory *d, const char *name)
{
	pending_syncs_add_tree(&d->unsynced, d->fd, name);
}

/* --- Saving --- */

/* Empties `lines`. */
static int write_lines(struct result_lines *lines, const struct replacement *csv,
		       const struct replacement *json)
{
	int code = replacement_write(csv, buffer_bytes(&lines->csv));

	if (code == EXIT_OK)
		code = replacement_write(json, buffer_bytes(&lines->json));
	buffer_clear(&lines->csv);
	buffer_clear(&lines->json);
	return code;
}

static int add_row(struct metric_reader *metrics, struct results_entry entry,
		   const struct columns *inputs, struct result_lines *lines)
{
	AUTO_RESULT_LINES forgotten;
	struct metric_list list;

	result_lines_init(&forgotten);
	if (entry.is_forgotten) {
		results_table_forgotten_row(entry.index, inputs, &forgotten);
		entry.line = buffer_bytes(&forgotten.csv);
		entry.exact_line = buffer_bytes(&forgotten.json);
	}
	if (entry.line.len == 0)
		return EXIT_OK;
	if (results_table_append_row(lines, &entry) != OK)
		return fail(EXIT_ERROR, "out of memory");
	const int code = metric_reader_read(metrics, &entry, &list);

	metric_columns_extend_row(&metrics->columns, list, lines);
	return code;
}

static int fill_tables(const struct results_directory *d, struct bytes entries,
		       const struct replacement *csv, const struct replacement *json)
{
	AUTO_TABLE_INPUTS names = {0};
	AUTO_BUFFER plain_header = BUFFER_INIT(SIZE_MAX);
	AUTO_RESULT_LINES lines;
	struct metric_reader metrics;
	struct bytes header = d->header.line;

	result_lines_init(&lines);
	if (!results_table_read_header(header, &names)) {
		/* No element was left to tell whether there are inputs. */
		results_table_header(&names.columns, &plain_header);
		header = buffer_bytes(&plain_header);
	}
	if (results_table_append_header(&lines, header) != OK)
		return fail(EXIT_ERROR, "out of memory");
	int code =
		metric_reader_open(&metrics, d, entries, &names.columns, (struct metric_filter){0});

	metric_columns_extend_header(&metrics.columns, &lines);
	for (struct results_entry entry; code == EXIT_OK && results_index_next(&entries, &entry);) {
		code = add_row(&metrics, entry, &names.columns, &lines);
		if (code == EXIT_OK && lines.csv.len + lines.json.len >= TABLE_CHUNK_SIZE)
			code = write_lines(&lines, csv, json);
	}
	if (code == EXIT_OK)
		code = metric_reader_check_complete(&metrics);
	metric_reader_close(&metrics);
	return code == EXIT_OK ? write_lines(&lines, csv, json) : code;
}

static int check_exact_table(const struct results_directory *d)
{
	struct stat st;

	if (fstatat(d->fd, RESULTS_EXACT_TABLE, &st, AT_SYMLINK_NOFOLLOW) != 0 ||
	    !S_ISDIR(st.st_mode))
		return EXIT_OK;
	return fail(EXIT_ERROR,
		    "cannot write %s/" RESULTS_EXACT_TABLE
		    ", which is a directory; move it away or, if it is a row's, give "
		    "--results a new directory",
		    d->path);
}

int results_directory_check_tables(const struct results_directory *d, struct bytes entries)
{
	AUTO_TABLE_INPUTS names = {0};
	struct metric_reader metrics;

	(void)results_table_read_header(d->header.line, &names);
	int code =
		metric_reader_open(&metrics, d, entries, &names.columns, (struct metric_filter){0});

	if (code == EXIT_OK)
		code = metric_reader_check_complete(&metrics);
	metric_reader_close(&metrics);
	return code == EXIT_OK ? check_exact_table(d) : code;
}

/* In an older results directory, a user's file or an element's directory could have that name. */
static int claim_exact_table(struct results_directory *d)
{
	if (d->header.has_exact_table)
		return EXIT_OK;
	const int code = check_exact_table(d);

	if (code != EXIT_OK)
		return code;
	d->header.has_exact_table = true;
	if (!name_exists_at(d->fd, RESULTS_EXACT_TABLE))
		return EXIT_OK;
	print_warning("moving the earlier %s/" RESULTS_EXACT_TABLE " to " REPLACED_DIRECTORY,
		      d->path);
	return results_directory_set_aside(d, RESULTS_EXACT_TABLE, &(uint32_t){0});
}

int results_directory_sync(struct results_directory *d)
{
	if (d->has_unsynced_metrics) {
		if (!pending_syncs_enter(&d->unsynced, d->fd))
			return fail_on(d, "open", "");
		pending_syncs_add(&d->unsynced, d->fd, METRIC_LOG_FILE);
		d->has_unsynced_metrics = false;
	}
	return pending_syncs_flush(&d->unsynced) ? EXIT_OK : fail_on(d, "sync", "");
}

int results_directory_write_tables(const struct results_directory *d, struct bytes entries)
{
	AUTO_REPLACEMENT csv = {d, RESULTS_TABLE, TEMPORARY_FILE, -1};
	AUTO_REPLACEMENT json = {d, RESULTS_EXACT_TABLE, SECOND_TEMPORARY_FILE, -1};
	int code = replacement_open(&csv);

	if (code == EXIT_OK)
		code = replacement_open(&json);
	if (code == EXIT_OK)
		code = fill_tables(d, entries, &csv, &json);
	if (code == EXIT_OK && d->header.has_exact_table)
		code = replacement_commit(&json);
	return code == EXIT_OK ? replacement_commit(&csv) : code;
}

int results_directory_save(struct results_directory *d, struct bytes entries)
{
	int code = claim_exact_table(d);

	if (code == EXIT_OK)
		code = results_directory_sync(d);
	if (code == EXIT_OK)
		code = results_directory_write_index(d, entries);
	if (code != EXIT_OK)
		return code;
	metric_log_delete_if_unused(d, entries);
	code = results_directory_write_tables(d, entries);
	return code == EXIT_OK && d->is_tree ? results_tree_deliver(d, entries) : code;
}
