/* Makes the entries of elements from their details. */
#include "cli/job/sweep/gathered_rows.h"

#include <stdlib.h>

#include "cli/job/sweep/element_values.h"
#include "core/base/grow.h"

void gathered_rows_init(struct gathered_rows *rows, struct results_directory *directory,
			struct id job)
{
	struct results_entry entry;

	*rows = (struct gathered_rows){.directory = directory,
				       .unvisited = directory->entries,
				       .header_line = BUFFER_INIT(SIZE_MAX),
				       .shared_storage = BUFFER_INIT(SHARED_FILES_RECORD_MAX)};
	rows->shared_files = shared_files_load(job, &rows->shared_storage);
	element_names_init(&rows->names);
	element_names_reserve_tables(&rows->names);
	for (struct bytes rest = directory->entries; results_index_next(&rest, &entry);)
		(void)element_names_reserve(&rows->names, entry.name);
}

void gathered_rows_fini(struct gathered_rows *rows)
{
	for (struct gathered_row *row = rows->items; row < rows->items + rows->count; row++) {
		result_lines_fini(&row->lines);
		buffer_fini(&row->storage.contents);
		buffer_fini(&row->storage.tree_files);
		buffer_fini(&row->storage.download_paths);
	}
	free(rows->items);
	if (rows->header_line.len > 0)
		rows->directory->header.line = BYTES("");
	buffer_fini(&rows->header_line);
	buffer_fini(&rows->shared_storage);
	table_inputs_fini(&rows->input_names);
	element_names_fini(&rows->names);
}

void gathered_rows_add(struct gathered_rows *rows, const struct job_array *range)
{
	const uint32_t index =
		rows->count == 0 ? range->first
				 : job_array_next(range, rows->items[rows->count - 1].entry.index);
	struct gathered_row row = {.entry.index = index,
				   .storage = {BUFFER_INIT(RESULTS_INDEX_MAX),
					       BUFFER_INIT(RESULTS_INDEX_MAX),
					       BUFFER_INIT(RESULTS_INDEX_MAX)}};
	struct results_entry entry;

	for (struct bytes rest = rows->unvisited;
	     results_index_next(&rest, &entry) && entry.index <= index;) {
		rows->unvisited = rest;
		if (entry.index == index)
			row.entry = entry;
	}
	result_lines_init(&row.lines);
	GROW(rows->items, rows->capacity, rows->count + 1, 64);
	rows->items[rows->count++] = row;
}

void gathered_rows_choose_name(struct gathered_rows *rows, const struct job_detail *detail,
			       struct results_entry *entry)
{
	const char *named_by = rows->directory->header.named_by;
	struct columns inputs;

	element_values_read(&detail->table, 0, &inputs);
	const uint32_t column = columns_find(&inputs, bytes_str(named_by));
	const bool has_value = named_by[0] && column < inputs.count;

	element_names_choose_by(&rows->names, has_value,
				has_value ? inputs.values[column] : BYTES(""), entry->index,
				entry->name);
}

/* Gives `inputs` the names that the tables have for them. */
static void name_inputs(struct gathered_rows *rows, struct columns *inputs)
{
	struct results_header *header = &rows->directory->header;

	if (header->line.len == 0) {
		results_table_header(inputs, &rows->header_line);
		header->line = buffer_bytes(&rows->header_line);
	}
	if (!rows->has_input_names)
		rows->has_input_names = results_table_read_header(header->line, &rows->input_names);
	for (uint32_t i = 0; i < inputs->count && i < rows->input_names.columns.count; i++)
		inputs->names[i] = rows->input_names.columns.names[i];
}

void gathered_rows_name_inputs(struct gathered_rows *rows, const struct job_detail *job)
{
	struct listing_cell list = job_detail_cell(job, JOB_COLUMN_COLUMNS), name;
	struct columns inputs = {0};

	while (inputs.count < COLUMNS_MAX && listing_list_next(&list, &name))
		inputs.names[inputs.count++] = name.text;
	if (inputs.count > 0)
		name_inputs(rows, &inputs);
}

void gathered_rows_record_origin(const struct gathered_rows *rows, const struct job_detail *detail,
				 struct results_entry *entry)
{
	const struct result_origin *origin = &rows->directory->header.origin;
	const uint64_t rerun_shared = shared_files_of_rerun(
		&rows->shared_files, job_detail_cell(detail, JOB_COLUMN_ASSIGNED).number);

	entry->origin.command = origin->command;
	entry->origin.secrets = origin->secrets;
	entry->origin.shared = rerun_shared != 0 ? rerun_shared : origin->shared;
	if (entry->origin.file_times == 0) /* otherwise the row has files of its own */
		entry->origin.file_times = origin->file_times;
}

void gathered_rows_write(struct gathered_rows *rows, const struct job_detail *detail,
			 struct gathered_row *row)
{
	struct results_entry *entry = &row->entry;
	struct columns inputs;

	element_values_read(&detail->table, 0, &inputs);
	name_inputs(rows, &inputs);
	entry->has_succeeded = row->has_succeeded =
		job_detail_cell(detail, JOB_COLUMN_SUCCEEDED).number;
	entry->values = results_values_hash(inputs.values, inputs.count);
	entry->is_forgotten = false;
	row->attempt = (uint32_t)job_detail_cell(detail, JOB_COLUMN_ATTEMPT).number;
	results_table_row(&detail->table, entry, &inputs, row->gap, &row->lines);
	entry->line = buffer_bytes(&row->lines.csv);
	entry->exact_line = buffer_bytes(&row->lines.json);
	row->is_cancelled = job_detail_state(&detail->table) == JOB_CANCELLED;
	rows->needs_save = true;
}

void gathered_rows_forget(struct gathered_rows *rows, struct results_entry *entry)
{
	if (entry->line.len > 0 || entry->is_forgotten)
		return;
	if (!entry->name[0])
		element_names_choose_by(&rows->names, rows->directory->header.named_by[0] != '\0',
					BYTES(""), entry->index, entry->name);
	entry->is_forgotten = true;
	rows->needs_save = true;
}

enum err gathered_rows_merge(const struct gathered_rows *rows, struct buffer *out)
{
	struct bytes rest = rows->directory->entries;
	struct results_entry earlier;
	bool has_earlier = results_index_next(&rest, &earlier);
	enum err err = OK;

	for (uint32_t i = 0; i < rows->count && err == OK; i++) {
		const struct results_entry *entry = &rows->items[i].entry;

		while (err == OK && has_earlier && earlier.index <= entry->index) {
			if (earlier.index < entry->index)
				err = results_index_add_entry(out, &earlier);
			has_earlier = results_index_next(&rest, &earlier);
		}
		if (err == OK && entry->name[0])
			err = results_index_add_entry(out, entry);
	}
	if (err == OK && has_earlier)
		err = results_index_add_entry(out, &earlier);
	return err == OK ? buffer_append(out, rest) : err;
}
