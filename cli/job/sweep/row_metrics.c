/* Finds and reads the sources of an element's metrics. */
#include "cli/job/sweep/row_metrics.h"

#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <stdlib.h>
#include <sys/stat.h>

#include "cli/base/fail.h"
#include "cli/job/sweep/metrics.h"
#include "core/os/fd.h"

#define JSON_FILES_MAX 64u

static void warn_once(const struct results_directory *d, const char *path,
		      enum metrics_outcome outcome)
{
	static const char *const problems[METRICS_OUTCOME_COUNT] = {
		[METRICS_INVALID] = "gives no columns, as it is not one valid JSON object in UTF-8",
		[METRICS_REPEATED_KEY] = "gives no columns, as two of its values have one name",
		[METRICS_TOO_LARGE] = "gives no columns, as it exceeds 64 KiB or 64 JSON files",
		[METRICS_LONG_VALUE] = "has a value of more than 4 KiB, which the tables leave out",
		[METRICS_NO_ROOM] = "gives no columns, as its metrics exceed 16 KiB"};
	static bool has_warned[METRICS_OUTCOME_COUNT];

	if (outcome == METRICS_READ || has_warned[outcome])
		return;
	has_warned[outcome] = true;
	fail(EXIT_OK, "warning: %s/%s %s; further such rows are not named", d->path, path,
	     problems[outcome]);
}

/* A link could lead to any file of this machine, and gives nothing. */
static void read_source(const struct results_directory *d, const char *directory,
			struct metrics_source *source)
{
	/* One byte more shows that a file is too large. */
	static char text[METRICS_SOURCE_MAX + 1];
	char path[PATH_MAX + ELEMENT_NAME_MAX];

	snprintf(path, sizeof(path), "%s/%s", directory, source->name);
	buffer_init(&source->metrics, SIZE_MAX);
	const int fd = openat(d->fd, path, O_RDONLY | O_NOFOLLOW | O_NONBLOCK | O_CLOEXEC);
	FILE *file = fd >= 0 ? fdopen(fd, "r") : NULL;

	if (!file) {
		if (errno != ELOOP && errno != ENOENT)
			fail(EXIT_OK, "warning: cannot read %s/%s: %s", d->path, path,
			     strerror(errno));
		fd_close(fd);
		return;
	}
	const bool is_output = source->label.len == 0;

	if (is_output) /* this fails if it is shorter */
		(void)fseek(file, -(long)sizeof(text), SEEK_END);
	const struct bytes content = bytes_of(text, fread(text, 1, sizeof(text), file));

	if (!ferror(file))
		warn_once(d, path,
			  is_output ? metrics_read_output(content, &source->metrics)
				    : metrics_read_object(content, &source->metrics));
	fclose(file);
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

/* Returns how many there are, or 0 if they are too many. */
static uint32_t find_files(const struct results_directory *d, const struct results_entry *entry,
			   struct metrics_source *out)
{
	uint32_t count = 0;

	for (struct bytes rest = entry->contents; rest.len > 0;) {
		const struct bytes name = bytes_split(rest, '\0', &rest);

		if (!is_json_file(name))
			continue;
		if (count == JSON_FILES_MAX) {
			warn_once(d, entry->name, METRICS_TOO_LARGE);
			return 0;
		}
		out[count++] = (struct metrics_source){.name = (const char *)name.data};
	}
	qsort(out, count, sizeof(*out), compare_sources);
	return count;
}

void row_metrics_read(struct results_directory *d, struct results_entry *entry,
		      const struct row_download_paths *downloads, struct buffer *storage)
{
	const struct output_name output = element_output_name("stdout", entry->stdout_name);
	struct metrics_source sources[JSON_FILES_MAX + 1];
	uint32_t count = find_files(d, entry, sources);

	for (uint32_t i = 0; i < count; i++) {
		buffer_init(&sources[i].label, SIZE_MAX);
		buffer_init(&sources[i].generic_label, SIZE_MAX);
		metric_label_of_file(downloads, bytes_str(sources[i].name), &sources[i].label,
				     &sources[i].generic_label);
	}
	if (entry->stdout_name > 0 && !entry->is_cut)
		sources[count++] = (struct metrics_source){.name = output.s};
	for (uint32_t i = 0; i < count; i++)
		read_source(d, entry->name, &sources[i]);
	warn_once(d, entry->name, metrics_merge(sources, count, storage));
	for (uint32_t i = 0; i < count; i++) {
		buffer_fini(&sources[i].metrics);
		buffer_fini(&sources[i].label);
		buffer_fini(&sources[i].generic_label);
	}
	entry->metrics = buffer_bytes(storage);
	if (storage->len > 0 && d->metrics_size + storage->len > METRICS_TOTAL_SIZE_MAX) {
		buffer_fini(storage);
		entry->metrics = METRICS_LEFT_OUT;
	}
	d->metrics_size += entry->metrics.len;
	entry->has_metrics = true;
}
