/* Takes a row's list from the log, or from its files if an earlier release has stored it. */
#include "cli/job/sweep/metric_reader.h"

#include "cli/base/fail.h"
#include "cli/job/sweep/metric_log.h"
#include "cli/job/sweep/owned_files.h"
#include "cli/job/sweep/row_contents.h"
#include "cli/job/sweep/row_metrics.h"
#include "core/os/fd.h"

/* Such an entry may not list its contents. */
static int read_from_files(const struct results_directory *d, struct results_entry entry,
			   struct buffer *out)
{
	AUTO_BUFFER present = BUFFER_INIT(RESULTS_INDEX_MAX);

	if (entry.contents.len == 0 && name_exists_at(d->fd, entry.name)) {
		const int code = row_contents_list(d, entry.name, &present);

		if (code != EXIT_OK)
			return code;
		entry.contents = buffer_bytes(&present);
	}
	return row_metrics_read(d, &entry, &(struct row_download_paths){0}, out);
}

int metric_reader_read(struct metric_reader *reader, const struct results_entry *entry,
		       struct metric_list *out)
{
	*out = (struct metric_list){0};
	if (!entry->has_succeeded || entry->stored_attempt == 0)
		return EXIT_OK;
	const int code = entry->has_metrics ? metric_log_read(reader->d, &reader->log_fd,
							      entry->metrics, &reader->list)
					    : read_from_files(reader->d, *entry, &reader->list);

	if (code == EXIT_OK)
		out->rest = buffer_bytes(&reader->list);
	return code;
}

static uint32_t count_entries(struct bytes entries)
{
	uint32_t count = 0;

	for (struct results_entry entry; results_index_next(&entries, &entry);)
		count++;
	return count;
}

int metric_reader_open(struct metric_reader *reader, const struct results_directory *d,
		       struct bytes entries, const struct columns *inputs,
		       struct metric_filter filter)
{
	struct results_entry entry;
	struct metric_list list;
	int code = EXIT_OK;

	*reader = (struct metric_reader){.d = d, .log_fd = -1, .list = BUFFER_INIT(SIZE_MAX)};
	metric_columns_init(&reader->columns, count_entries(entries), filter);
	for (struct bytes rest = entries; code == EXIT_OK && results_index_next(&rest, &entry);) {
		code = metric_reader_read(reader, &entry, &list);
		metric_files_add_row(&reader->columns.files, list, entry.index);
	}
	for (struct bytes rest = entries; code == EXIT_OK && results_index_next(&rest, &entry);) {
		code = metric_reader_read(reader, &entry, &list);
		metric_columns_add_row(&reader->columns, list);
	}
	metric_columns_finish(&reader->columns, inputs);
	return code;
}

void metric_reader_close(struct metric_reader *reader)
{
	metric_columns_fini(&reader->columns);
	fd_close(reader->log_fd);
	buffer_fini(&reader->list);
}
