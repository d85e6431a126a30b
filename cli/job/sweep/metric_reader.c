/* Takes a row's list from the log, or from its files if the log lacks it. */
#include "cli/job/sweep/metric_reader.h"

#include "cli/base/fail.h"
#include "cli/job/sweep/metric_log.h"
#include "cli/job/sweep/owned_files.h"
#include "cli/job/sweep/row_contents.h"
#include "cli/job/sweep/row_metrics.h"
#include "core/os/fd.h"

/* The result borrows from `row`. */
static struct row_download_paths download_paths_of(const struct metric_reader *reader,
						   const struct results_entry *entry,
						   struct table_inputs *row)
{
	struct row_download_paths downloads = {0};

	if (entry->download_paths.len == 0 || !results_table_read_inputs(entry->line, row) ||
	    row->columns.count != reader->inputs->count)
		return downloads;
	downloads.patterns = entry->download_paths;
	downloads.row = row->columns;
	for (uint32_t i = 0; i < downloads.row.count; i++)
		downloads.row.names[i] = results_table_guess_input(reader->inputs->names[i]);
	return downloads;
}

/* The entry of an earlier release may not list its contents. */
static int read_from_files(struct metric_reader *reader, struct results_entry entry)
{
	const struct results_directory *d = reader->d;
	AUTO_TABLE_INPUTS row = {0};
	const struct row_download_paths downloads = download_paths_of(reader, &entry, &row);
	AUTO_BUFFER present = BUFFER_INIT(RESULTS_INDEX_MAX);

	if (!entry.has_metrics && entry.contents.len == 0 && name_exists_at(d->fd, entry.name)) {
		const int code = row_contents_list(d, entry.name, &present);

		if (code != EXIT_OK)
			return code;
		entry.contents = buffer_bytes(&present);
	}
	return row_metrics_read(d, &entry, &downloads, &reader->list);
}

/* The files stand in for the log only if they give the list that it had. */
static int read_list(struct metric_reader *reader, const struct results_entry *entry)
{
	if (entry->has_metrics &&
	    metric_log_read(reader->d, &reader->log_fd, entry->metrics, &reader->list))
		return EXIT_OK;
	const int code = read_from_files(reader, *entry);

	if (code != EXIT_OK || !entry->has_metrics ||
	    metric_log_is_same_list(entry->metrics, buffer_bytes(&reader->list)))
		return code;
	buffer_clear(&reader->list);
	if (!reader->first_lost[0])
		memcpy(reader->first_lost, entry->name, sizeof(reader->first_lost));
	return EXIT_OK;
}

int metric_reader_check_complete(const struct metric_reader *reader)
{
	if (!reader->first_lost[0])
		return EXIT_OK;
	return fail(EXIT_ERROR,
		    "%s/" METRIC_LOG_FILE
		    " is missing or damaged, and the files of row %s no longer give its "
		    "metrics; restore that file, or move the row's files away and run it again "
		    "with --resume",
		    reader->d->path, reader->first_lost);
}

int metric_reader_read(struct metric_reader *reader, const struct results_entry *entry,
		       struct metric_list *out)
{
	*out = (struct metric_list){0};
	if (!entry->has_succeeded || entry->stored_attempt == 0)
		return EXIT_OK;
	const int code = read_list(reader, entry);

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

	*reader = (struct metric_reader){
		.d = d, .inputs = inputs, .log_fd = -1, .list = BUFFER_INIT(SIZE_MAX)};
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
