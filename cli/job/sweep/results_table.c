/* Formats the table of results. */
#include "cli/job/sweep/results_table.h"

#include <stdlib.h>

#include "cli/format/csv.h"
#include "core/base/bytes_ops.h"
#include "core/base/must.h"
#include "sched/api/column_reader.h"
#include "sched/api/job_columns.h"

#define INPUTS_POSITION 2u
#define OWN_COUNT       11u

static const char *const own_names[OWN_COUNT] = {"index",    "directory", "state",   "exit_code",
						 "reason",   "worker",    "attempt", "started_at",
						 "ended_at", "seconds",   "missing"};

static const char *const missing_words[GAP_COUNT] = {
	[GAP_NEVER_SAVED] = "not-saved",   [GAP_CANCELLED] = "not-saved",
	[GAP_REMOVED] = "removed",         [GAP_FORGOTTEN] = "removed",
	[GAP_UNREACHABLE] = "unreachable", [GAP_WORKER_GONE] = "unreachable",
	[GAP_HELD_BACK] = "not-stored",    [GAP_OTHER] = "not-stored",
};

static struct listing_cell text_cell(struct bytes text)
{
	return (struct listing_cell){.kind = CELL_TEXT, .text = text};
}

static void write_line(const struct listing_cell own[OWN_COUNT], const struct bytes *inputs,
		       uint32_t input_count, bool is_header, struct buffer *out)
{
	struct listing_cell cells[OWN_COUNT + COLUMNS_MAX];
	char *text = NULL;
	size_t len = 0;
	FILE *stream = open_memstream(&text, &len);

	must(stream);
	for (uint32_t i = 0; i < OWN_COUNT; i++)
		cells[i < INPUTS_POSITION ? i : i + input_count] = own[i];
	for (uint32_t i = 0; i < input_count; i++)
		cells[INPUTS_POSITION + i] = text_cell(inputs[i]);
	csv_write_row(stream, cells, OWN_COUNT + input_count, is_header);
	const int closed = fclose(stream);

	must(closed == 0);
	buffer_clear(out);
	buffer_must_append(out, bytes_of(text, len));
	free(text);
}

static bool is_own_name(struct bytes name)
{
	for (uint32_t i = 0; i < OWN_COUNT; i++)
		if (bytes_equal(name, bytes_str(own_names[i])))
			return true;
	return false;
}

/* The caller frees the result. */
static char *rename_input(const struct columns *inputs, struct bytes name)
{
	char *renamed = must_calloc(name.len + (COLUMNS_MAX + 1) * sizeof("input_"), 1);
	char *end = renamed;

	do {
		end = stpcpy(end, "input_");
		*(char *)mempcpy(end, name.data, name.len) = '\0';
	} while (columns_find(inputs, bytes_str(renamed)) < inputs->count);
	return renamed;
}

void results_table_header(const struct columns *inputs, struct buffer *out)
{
	struct listing_cell own[OWN_COUNT];
	struct bytes names[COLUMNS_MAX];
	char *renamed[COLUMNS_MAX] = {0};

	for (uint32_t i = 0; i < OWN_COUNT; i++)
		own[i] = text_cell(bytes_str(own_names[i]));
	for (uint32_t i = 0; i < inputs->count; i++) {
		if (is_own_name(inputs->names[i]))
			renamed[i] = rename_input(inputs, inputs->names[i]);
		names[i] = renamed[i] ? bytes_str(renamed[i]) : inputs->names[i];
	}
	write_line(own, names, inputs->count, true, out);
	for (uint32_t i = 0; i < inputs->count; i++)
		free(renamed[i]);
}

static struct listing_cell read_cell(const struct table *job, enum job_column column)
{
	return column_read(job, 0, &job_columns[column]);
}

/* The two times may be from different clocks. */
static struct listing_cell seconds_between(struct listing_cell start, struct listing_cell end)
{
	if (start.kind != CELL_TIME || end.kind != CELL_TIME)
		return (struct listing_cell){0};
	const uint64_t elapsed_us = end.number > start.number ? end.number - start.number : 0;

	return (struct listing_cell){.kind = CELL_DECIMAL, .number = elapsed_us / 1000 * 1000};
}

static struct listing_cell missing_cell(enum results_gap gap)
{
	if (gap == GAP_NONE)
		return (struct listing_cell){0};
	return text_cell(bytes_str(missing_words[gap]));
}

void results_table_row(const struct table *job, uint32_t index, const char *directory,
		       const struct columns *inputs, enum results_gap gap, struct buffer *out)
{
	const struct listing_cell started = read_cell(job, JOB_COLUMN_STARTED);
	const struct listing_cell ended = read_cell(job, JOB_COLUMN_ENDED);
	const struct listing_cell reason = read_cell(job, JOB_COLUMN_REASON);
	const struct listing_cell failure = read_cell(job, JOB_COLUMN_FAILURE);
	const struct listing_cell own[OWN_COUNT] = {{.kind = CELL_U64, .number = index},
						    text_cell(bytes_str(directory)),
						    read_cell(job, JOB_COLUMN_STATE),
						    read_cell(job, JOB_COLUMN_EXIT_CODE),
						    failure.kind == CELL_NIL ? reason : failure,
						    read_cell(job, JOB_COLUMN_WORKER),
						    read_cell(job, JOB_COLUMN_ATTEMPT),
						    started,
						    ended,
						    seconds_between(started, ended),
						    missing_cell(gap)};

	write_line(own, inputs->values, inputs->count, false, out);
}
