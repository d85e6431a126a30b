/* Finds and reads the sources of an element's metrics. */
#include "cli/job/sweep/row_metrics.h"

#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <stdlib.h>
#include <sys/stat.h>
#include <unistd.h>

#include "cli/base/fail.h"
#include "cli/job/sweep/metrics.h"
#include "cli/job/sweep/owned_files.h"
#include "core/base/grow.h"
#include "core/os/fd.h"

/* More are a data set. This also limits the size of a row's list. */
#define JSON_FILES_MAX 64u

struct source_list {
	struct metrics_source *items;
	uint32_t count, capacity;
};

static void mention_data(const struct results_directory *d, const char *path, const char *reason)
{
	static bool has_mentioned;

	if (!has_mentioned)
		print_notice("%s/%s %s; further such rows are not named", d->path, path, reason);
	has_mentioned = true;
}

static int fail_to_read(const struct results_directory *d, const char *path)
{
	return fail(EXIT_ERROR, "cannot read %s/%s: %s", d->path, path, strerror(errno));
}

/* A link could lead to any file of this machine, and gives nothing. */
static int read_source(const struct results_directory *d, const char *directory,
		       struct metrics_source *source)
{
	/* The room beyond the limit shows that a source is too large. */
	AUTO_BUFFER text = BUFFER_INIT(2 * METRICS_SOURCE_MAX);
	const bool is_output = source->label.len == 0;
	char path[PATH_MAX + ELEMENT_NAME_MAX];
	struct stat st;

	snprintf(path, sizeof(path), "%s/%s", directory, source->name);
	if (d->is_tree && !is_output && !name_exists_at(d->fd, path)) /* it has been delivered */
		snprintf(path, sizeof(path), "../%s", source->name);
	AUTO_FD fd = openat(d->fd, path, O_RDONLY | O_NOFOLLOW | O_NONBLOCK | O_CLOEXEC);

	if (fd < 0 && errno == EACCES) { /* another download would have the same mode */
		mention_data(d, path, "has no metrics, as its permissions forbid reading it");
		return EXIT_OK;
	}
	if (fd < 0 && (errno == ELOOP || errno == ENOENT))
		return EXIT_OK;
	if (fd < 0 || fstat(fd, &st) != 0)
		return fail_to_read(d, path);
	if (!S_ISREG(st.st_mode))
		return EXIT_OK;
	if (is_output && st.st_size > METRICS_SOURCE_MAX &&
	    lseek(fd, -(off_t)(METRICS_SOURCE_MAX + 1), SEEK_END) < 0)
		return fail_to_read(d, path);
	if (!fd_read_all(fd, &text) && errno != EFBIG)
		return fail_to_read(d, path);
	const bool is_usable = is_output
				       ? metrics_read_output(buffer_bytes(&text), &source->metrics)
				       : metrics_read_object(buffer_bytes(&text), &source->metrics);

	if (!is_usable)
		mention_data(d, path,
			     is_output ? "has no metrics, as it is not one valid JSON object or "
					 "one line of at most 64 KiB"
				       : "has no metrics, as it is not one valid JSON object of at "
					 "most 64 KiB");
	return EXIT_OK;
}

static bool is_json_file(struct bytes name)
{
	const size_t len = strlen(METRIC_FILE_SUFFIX);

	return name.len > len && memcmp(name.data + name.len - len, METRIC_FILE_SUFFIX, len) == 0;
}

static int compare_sources(const void *left, const void *right)
{
	const struct metrics_source *a = left, *b = right;

	return strcmp(a->name, b->name);
}

static struct metrics_source *add_source(struct source_list *sources, const char *name)
{
	GROW(sources->items, sources->capacity, sources->count + 1, 4);
	sources->items[sources->count] =
		(struct metrics_source){name, BUFFER_INIT(SIZE_MAX), BUFFER_INIT(SIZE_MAX),
					BUFFER_INIT(SIZE_MAX), BUFFER_INIT(SIZE_MAX)};
	return &sources->items[sources->count++];
}

static void source_list_fini(struct source_list *sources)
{
	for (uint32_t i = 0; i < sources->count; i++) {
		buffer_fini(&sources->items[i].metrics);
		buffer_fini(&sources->items[i].label);
		buffer_fini(&sources->items[i].generic_label);
		buffer_fini(&sources->items[i].pattern);
	}
	free(sources->items);
}

static void add_if_json(struct source_list *sources, const char *name,
			const struct row_download_paths *downloads)
{
	if (is_json_file(bytes_str(name)))
		metric_label_of_file(downloads, bytes_str(name), add_source(sources, name));
}

static void add_files(struct source_list *sources, const struct results_entry *entry,
		      const struct row_download_paths *downloads)
{
	struct bytes tree_files = entry->tree_files;

	for (struct bytes rest = entry->contents; rest.len > 0;)
		add_if_json(sources, (const char *)bytes_split(rest, '\0', &rest).data, downloads);
	for (struct tree_file file; tree_files_next(&tree_files, &file);)
		add_if_json(sources, file.name, downloads);
	if (sources->count > 1)
		qsort(sources->items, sources->count, sizeof(*sources->items), compare_sources);
}

int row_metrics_read(const struct results_directory *d, const struct results_entry *entry,
		     const struct row_download_paths *downloads, struct buffer *out)
{
	const struct output_name output = element_output_name("stdout", entry->stdout_name);
	struct source_list sources = {0};
	uint32_t first_to_read = 0;
	int code = EXIT_OK;

	add_files(&sources, entry, downloads);
	if (sources.count > JSON_FILES_MAX) {
		mention_data(
			d, entry->name,
			"has more than 64 JSON files, so they count as data, and not as metrics");
		first_to_read = sources.count;
	}
	if (entry->stdout_name > 0 && !entry->is_cut)
		(void)add_source(&sources, output.s);
	for (uint32_t i = first_to_read; code == EXIT_OK && i < sources.count; i++)
		code = read_source(d, entry->name, &sources.items[i]);
	metrics_merge(sources.items, sources.count, out);
	source_list_fini(&sources);
	return code;
}
