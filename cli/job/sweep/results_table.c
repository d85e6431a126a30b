/* Formats the tables of results, and reads their lines. */
#include "cli/job/sweep/results_table.h"

#include <stdlib.h>

#include "cli/format/csv.h"
#include "core/base/bytes_ops.h"
#include "core/base/json_output.h"
#include "core/base/must.h"
#include "sched/shared/api/column_reader.h"
#include "sched/shared/api/job_columns.h"
#include "sched/shared/job/job.h"

enum own_column {
	OWN_INDEX,
	OWN_DIRECTORY,
	/* The inputs come here. */
	OWN_STATE,
	OWN_EXIT_CODE,
	OWN_REASON,
	OWN_WORKER,
	OWN_ATTEMPT,
	OWN_STARTED,
	OWN_ENDED,
	OWN_SECONDS,
	OWN_MISSING,
	OWN_COUNT,
};

#define INPUTS_POSITION ((uint32_t)OWN_STATE)
#define CELLS_MAX       (OWN_COUNT + COLUMNS_MAX)
/* It is not in the lines of the index, so that those of all releases have the same columns. */
#define INPUT_PREFIX   "input_"
#define VERSION_COLUMN "sweep_version"

static const char *const own_names[OWN_COUNT] = {"index",    "directory", "state",   "exit_code",
						 "reason",   "worker",    "attempt", "started_at",
						 "ended_at", "seconds",   "missing"};

static const char *const missing_words[GAP_COUNT] = {
	[GAP_NEVER_SAVED] = "not-saved",   [GAP_CANCELLED] = "not-saved",
	[GAP_REMOVED] = "removed",         [GAP_OUTPUT_REMOVED] = "removed",
	[GAP_FORGOTTEN] = "removed",       [GAP_UNREACHABLE] = "unreachable",
	[GAP_WORKER_GONE] = "unreachable", [GAP_HELD_BACK] = "not-stored",
	[GAP_OTHER] = "not-stored",        [GAP_CUT] = "cut",
};

static struct listing_cell text_cell(struct bytes text)
{
	return (struct listing_cell){.kind = CELL_TEXT, .text = text};
}

void result_lines_init(struct result_lines *lines)
{
	*lines = (struct result_lines){BUFFER_INIT(SIZE_MAX), BUFFER_INIT(SIZE_MAX)};
}

void result_lines_fini(struct result_lines *lines)
{
	buffer_fini(&lines->csv);
	buffer_fini(&lines->json);
}

void table_inputs_fini(struct table_inputs *inputs)
{
	buffer_fini(&inputs->storage);
}

static uint32_t position_of(enum own_column column, uint32_t input_count)
{
	return column < INPUTS_POSITION ? column : column + input_count;
}

/* --- Lines --- */

static void write_csv(const struct listing_cell own[OWN_COUNT], const struct bytes *inputs,
		      uint32_t input_count, bool is_header, struct buffer *out)
{
	struct listing_cell cells[CELLS_MAX];
	char *text = NULL;
	size_t len = 0;
	FILE *stream = open_memstream(&text, &len);

	must(stream);
	for (enum own_column i = 0; i < OWN_COUNT; i++)
		cells[position_of(i, input_count)] = own[i];
	for (uint32_t i = 0; i < input_count; i++)
		cells[INPUTS_POSITION + i] = text_cell(inputs[i]);
	csv_write_row(stream, cells, OWN_COUNT + input_count, is_header);
	const int closed = fclose(stream);

	must(closed == 0);
	buffer_clear(out);
	buffer_must_append(out, bytes_of(text, len));
	free(text);
}

static bool is_numeric(enum own_column column, struct bytes text)
{
	char copy[32], *end;

	if (column != OWN_INDEX && column != OWN_EXIT_CODE && column != OWN_ATTEMPT &&
	    column != OWN_SECONDS)
		return false;
	if (!bytes_to_string(text, copy, sizeof(copy)) || strspn(copy, "-.0123456789") < text.len)
		return false;
	(void)strtod(copy, &end);
	return *end == '\0';
}

static void add_own_member(json_t *row, enum own_column column, struct bytes text)
{
	if (text.len == 0)
		json_add_member(row, own_names[column], json_null());
	else if (is_numeric(column, text))
		json_add_member(row, own_names[column], json_from_digits(text));
	else
		json_add_member(row, own_names[column], json_from_bytes(text));
}

/* From the text of the cells, so that an older record gives the same. */
static void write_json(const struct bytes *cells, const struct columns *names, bool has_inputs,
		       struct buffer *out)
{
	json_t *row = json_object();

	for (enum own_column i = 0; i < INPUTS_POSITION; i++)
		add_own_member(row, i, cells[i]);
	for (uint32_t i = 0; i < names->count; i++)
		json_add_member_bytes(row, names->names[i],
				      has_inputs ? json_from_bytes(cells[INPUTS_POSITION + i])
						 : json_null());
	for (enum own_column i = INPUTS_POSITION; i < OWN_COUNT; i++)
		add_own_member(row, i, cells[position_of(i, names->count)]);
	buffer_clear(out);
	must_ok(json_write(out, row));
	buffer_must_append(out, BYTES("\n"));
}

static void write_lines(const struct listing_cell own[OWN_COUNT], const struct columns *inputs,
			bool has_inputs, struct result_lines *out)
{
	AUTO_BUFFER storage = BUFFER_INIT(SIZE_MAX);
	struct bytes cells[CELLS_MAX];

	write_csv(own, inputs->values, inputs->count, false, &out->csv);
	const uint32_t count = csv_read_row(buffer_bytes(&out->csv), cells, CELLS_MAX, &storage);

	must(count == OWN_COUNT + inputs->count);
	write_json(cells, inputs, has_inputs, &out->json);
}

/* --- The header --- */

bool results_table_is_own_name(struct bytes name)
{
	for (uint32_t i = 0; i < OWN_COUNT; i++)
		if (bytes_equal(name, bytes_str(own_names[i])))
			return true;
	return bytes_equal(name, BYTES(VERSION_COLUMN));
}

/* The caller frees the result. */
static char *rename_input(const struct columns *inputs, struct bytes name)
{
	char *renamed = must_calloc(name.len + (COLUMNS_MAX + 1) * sizeof(INPUT_PREFIX), 1);
	char *end = renamed;

	do {
		end = stpcpy(end, INPUT_PREFIX);
		*(char *)mempcpy(end, name.data, name.len) = '\0';
	} while (columns_find(inputs, bytes_str(renamed)) < inputs->count);
	return renamed;
}

struct bytes results_table_guess_input(struct bytes name)
{
	struct bytes rest = name;

	return bytes_strip_prefix(&rest, BYTES(INPUT_PREFIX)) && results_table_is_own_name(rest)
		       ? rest
		       : name;
}

void results_table_header(const struct columns *inputs, struct buffer *out)
{
	struct listing_cell own[OWN_COUNT];
	struct bytes names[COLUMNS_MAX];
	char *renamed[COLUMNS_MAX] = {0};

	for (uint32_t i = 0; i < OWN_COUNT; i++)
		own[i] = text_cell(bytes_str(own_names[i]));
	for (uint32_t i = 0; i < inputs->count; i++) {
		if (results_table_is_own_name(inputs->names[i]))
			renamed[i] = rename_input(inputs, inputs->names[i]);
		names[i] = renamed[i] ? bytes_str(renamed[i]) : inputs->names[i];
	}
	write_csv(own, names, inputs->count, true, out);
	for (uint32_t i = 0; i < inputs->count; i++)
		free(renamed[i]);
}

bool results_table_read_inputs(struct bytes line, struct table_inputs *out)
{
	struct bytes cells[CELLS_MAX];

	buffer_init(&out->storage, SIZE_MAX);
	const uint32_t count = csv_read_row(line, cells, CELLS_MAX, &out->storage);

	if (count < OWN_COUNT || count > CELLS_MAX)
		return false;
	out->columns.count = count - OWN_COUNT;
	memcpy(out->columns.values, cells + INPUTS_POSITION, out->columns.count * sizeof(*cells));
	return true;
}

bool results_table_read_header(struct bytes header, struct table_inputs *out)
{
	if (!results_table_read_inputs(header, out))
		return false;
	memcpy(out->columns.names, out->columns.values, sizeof(out->columns.names));
	return true;
}

/* --- Rows --- */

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
	return gap == GAP_NONE ? (struct listing_cell){0}
			       : text_cell(bytes_str(missing_words[gap]));
}

void results_table_row(const struct table *job, const struct results_entry *entry,
		       const struct columns *inputs, enum results_gap gap, struct result_lines *out)
{
	const struct listing_cell started = read_cell(job, JOB_COLUMN_STARTED);
	const struct listing_cell ended = read_cell(job, JOB_COLUMN_ENDED);
	const struct listing_cell reason = read_cell(job, JOB_COLUMN_REASON);
	const struct listing_cell failure = read_cell(job, JOB_COLUMN_FAILURE);
	const struct listing_cell attempt = read_cell(job, JOB_COLUMN_ATTEMPT);
	/* Without the director's verdict, the state does not show that a file is missing. */
	const bool lacks_verdict = gap == GAP_NONE && entry->has_succeeded && entry->lacks_path;
	const struct listing_cell own[OWN_COUNT] = {
		[OWN_INDEX] = {.kind = CELL_U64, .number = entry->index},
		[OWN_DIRECTORY] = text_cell(bytes_str(attempt.number > 0 ? entry->name : "")),
		[OWN_STATE] = read_cell(job, JOB_COLUMN_STATE),
		[OWN_EXIT_CODE] = read_cell(job, JOB_COLUMN_EXIT_CODE),
		[OWN_REASON] = failure.kind == CELL_NIL ? reason : failure,
		[OWN_WORKER] = read_cell(job, JOB_COLUMN_WORKER),
		[OWN_ATTEMPT] = attempt,
		[OWN_STARTED] = started,
		[OWN_ENDED] = ended,
		[OWN_SECONDS] = seconds_between(started, ended),
		[OWN_MISSING] = missing_cell(lacks_verdict ? GAP_NEVER_SAVED : gap)};

	write_lines(own, inputs, true, out);
}

void results_table_forgotten_row(uint32_t index, const struct columns *names,
				 struct result_lines *out)
{
	const struct listing_cell own[OWN_COUNT] = {
		[OWN_INDEX] = {.kind = CELL_U64, .number = index},
		[OWN_MISSING] = missing_cell(GAP_FORGOTTEN)};
	struct columns inputs = *names;

	memset(inputs.values, 0, sizeof(inputs.values));
	write_lines(own, &inputs, false, out);
}

bool results_table_complete_entry(struct results_entry *entry, const struct columns *names,
				  struct buffer *exact_line)
{
	AUTO_BUFFER storage = BUFFER_INIT(SIZE_MAX);
	struct bytes cells[CELLS_MAX];

	if (csv_read_row(entry->line, cells, CELLS_MAX, &storage) != OWN_COUNT + names->count)
		return false;
	const struct bytes state = cells[position_of(OWN_STATE, names->count)];
	const struct bytes exit_code = cells[position_of(OWN_EXIT_CODE, names->count)];

	entry->has_succeeded = bytes_equal(exit_code, BYTES("0")) &&
			       (bytes_equal(state, bytes_str(job_state_name(JOB_DONE))) ||
				bytes_equal(state, bytes_str(job_state_name(JOB_EXECUTED))));
	entry->values = results_values_hash(cells + INPUTS_POSITION, names->count);
	write_json(cells, names, true, exact_line);
	entry->exact_line = buffer_bytes(exact_line);
	return true;
}

/* --- The version --- */

static enum err append_extended(struct buffer *out, struct bytes line, const char *old_end,
				const char *new_end)
{
	const size_t cut = strlen(old_end);
	const enum err err =
		buffer_append(out, bytes_of(line.data, line.len > cut ? line.len - cut : 0));

	return err == OK ? buffer_append(out, bytes_str(new_end)) : err;
}

enum err results_table_append_header(struct result_lines *tables, struct bytes header)
{
	return append_extended(&tables->csv, header, "\r\n", ",\"" VERSION_COLUMN "\"\r\n");
}

/* The stored line is extended and not parsed, because Jansson would change its numbers' digits. */
static enum err append_json_row(struct buffer *out, struct bytes line, const char *version)
{
	AUTO_BUFFER end = BUFFER_INIT(SIZE_MAX);

	must_ok(json_write(&end, json_pack("{s:s?}", VERSION_COLUMN, version[0] ? version : NULL)));
	end.data[0] = ','; /* in place of the opening brace */
	buffer_must_append(&end, BYTES("\n\0"));
	return append_extended(out, line, "}\n", (const char *)end.data);
}

enum err results_table_append_row(struct result_lines *tables, const struct results_entry *entry)
{
	const struct version_text version = result_origin_version(&entry->origin);
	char csv[64] = ",\r\n";

	if (version.s[0])
		snprintf(csv, sizeof(csv), ",\"%s\"\r\n", version.s);
	const enum err err = append_extended(&tables->csv, entry->line, "\r\n", csv);

	return err == OK ? append_json_row(&tables->json, entry->exact_line, version.s) : err;
}
