/* Reads the index of another command's results directory. */
#include "cli/job/sweep/results_rows.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>

#include "cli/base/fail.h"
#include "cli/base/files.h"
#include "cli/job/sweep/finished_results.h"
#include "cli/job/sweep/metric_reader.h"
#include "core/base/bytes_ops.h"
#include "core/base/suggest.h"
#include "core/base/text.h"
#include "sched/shared/job/arrays/placeholder_check.h"
#include "sched/shared/proto/files/results_markers.h"

#define DIRECTORY_COLUMN "directory"
#define INPUT_PREFIX     "input_"

struct next_stage {
	const struct results_directory *d;
	const struct job_spec *spec;
	const struct columns *inputs;
	const struct metric_columns *metrics;
	struct bytes other_uses;
	uint32_t passed[COLUMNS_MAX], passed_count; /* the positions of the metrics that it uses */
	/* For each input: the metric of the same name if the job uses that name, or ID_MAP_NONE. */
	uint32_t namesakes[COLUMNS_MAX];
	bool has_namesakes;
	uint32_t aliased[COLUMNS_MAX], aliased_count; /* the inputs that it uses as input_NAME */
	char aliases[COLUMNS_MAX][sizeof(INPUT_PREFIX) + COLUMN_NAME_MAX];

	/* The rows that lack such a metric. */
	uint32_t lacking_count;
	char first_lacking[ELEMENT_NAME_MAX + 1];
	const char *first_lacked;
};

/* Columns identify a row, so a metric that the job does not use must not become one. */
static bool uses_metric(const void *context, struct bytes name)
{
	const struct next_stage *stage = context;
	const struct job_spec *spec = stage->spec;
	const struct columns only = {.names = {name}, .count = 1};

	if (column_name_problem(name))
		return false;
	return placeholder_names_column(spec, name) || columns_appear_in(&only, spec->env) ||
	       columns_appear_in(&only, spec->exec_options.files.download) ||
	       columns_appear_in(&only, bytes_str(spec->directory)) ||
	       columns_appear_in(&only, stage->other_uses);
}

static bool has_other_placeholder(const struct next_stage *stage, struct bytes text)
{
	for (struct bytes before, name; placeholder_next(&text, &before, &name);)
		if (!column_name_problem(name) && !bytes_equal(name, BYTES(DIRECTORY_COLUMN)) &&
		    columns_find(stage->inputs, name) == stage->inputs->count)
			return true;
	return false;
}

/* The inputs after an earlier stage's directory are its metrics, whose names a later one often has too. */
static bool uses_earlier_metric(const struct next_stage *stage)
{
	const struct columns *inputs = stage->inputs;

	for (uint32_t i = columns_find(inputs, BYTES(INPUT_PREFIX DIRECTORY_COLUMN)) + 1;
	     i < inputs->count; i++)
		if (uses_metric(stage, inputs->names[i]))
			return true;
	return false;
}

/* The names of lost metrics are unknown. The usual check refuses a variable that is no column's. */
static bool may_use_metrics(const struct next_stage *stage)
{
	const struct job_spec *spec = stage->spec;
	struct unpack u;

	for (uint32_t i = 0; i < job_spec_step_count(spec); i++)
		for (uint32_t left = unpack_init_array(&u, job_spec_step(spec, i).command);
		     left > 0; left--)
			if (has_other_placeholder(stage, unpack_text(&u, JOB_TEXT_MAX)))
				return true;
	return has_other_placeholder(stage, spec->env) ||
	       has_other_placeholder(stage, spec->exec_options.files.download) ||
	       has_other_placeholder(stage, bytes_str(spec->directory)) ||
	       has_other_placeholder(stage, stage->other_uses);
}

/* The position of the metric that has had to give way to this input, or ID_MAP_NONE. It has more
 * than one prefix if an input has taken that name too. */
static uint32_t find_namesake(const struct metric_columns *metrics, struct bytes input)
{
	for (uint32_t i = 0; i < metrics->count; i++) {
		struct bytes name = bytes_str(metrics->names[i]);

		while (bytes_strip_prefix(&name, BYTES(METRIC_CLASH_PREFIX)))
			if (bytes_equal(name, input))
				return i;
	}
	return ID_MAP_NONE;
}

/* An input that shares its name with a metric can also be named as input_NAME. */
static bool add_aliases(struct next_stage *stage, struct columns *header, struct input_table *table)
{
	for (uint32_t i = 0; i < stage->inputs->count; i++) {
		const struct bytes name = stage->inputs->names[i];
		const uint32_t namesake = find_namesake(stage->metrics, name);

		stage->namesakes[i] = uses_metric(stage, name) ? namesake : ID_MAP_NONE;
		stage->has_namesakes |= stage->namesakes[i] != ID_MAP_NONE;
		snprintf(stage->aliases[i], sizeof(stage->aliases[i]), INPUT_PREFIX "%.*s",
			 BYTES_ARG(name));
		const struct bytes alias = bytes_str(stage->aliases[i]);

		if (namesake == ID_MAP_NONE || !uses_metric(stage, alias))
			continue;
		if (header->count == COLUMNS_MAX)
			return input_table_fail(table, "more than the limit of %u columns",
						COLUMNS_MAX);
		stage->aliased[stage->aliased_count++] = i;
		header->names[header->count++] = alias;
	}
	return true;
}

static bool add_header(struct next_stage *stage, struct input_table *table)
{
	struct columns header = *stage->inputs;

	if (header.count == COLUMNS_MAX)
		return input_table_fail(table, "more than the limit of %u columns", COLUMNS_MAX);
	header.names[header.count++] = BYTES(DIRECTORY_COLUMN);
	for (uint32_t i = 0; i < stage->metrics->count; i++) {
		const struct bytes name = bytes_str(stage->metrics->names[i]);

		if (!uses_metric(stage, name))
			continue;
		const uint32_t other = columns_find_variable(&header, name);

		if (other < header.count)
			return input_table_fail(
				table,
				"the metrics {%.*s} and {%.*s} have the same variable; "
				"use only one of them, by its placeholder",
				BYTES_ARG(input_table_excerpt(header.names[other])),
				BYTES_ARG(input_table_excerpt(name)));
		if (header.count == COLUMNS_MAX)
			return input_table_fail(table, "more than the limit of %u columns",
						COLUMNS_MAX);
		stage->passed[stage->passed_count++] = i;
		header.names[header.count++] = name;
	}
	return add_aliases(stage, &header, table) && input_table_add_header(table, &header);
}

/* Of LABEL:KEY. A name without a colon is all key. */
static struct bytes split_label(struct bytes name, struct bytes *key)
{
	*key = name;
	return memchr(name.data, ':', name.len) ? bytes_split(name, ':', key) : BYTES("");
}

/* `first` may be NULL. */
static const char *closer_name(struct bytes name, const char *first, const char *second)
{
	char word[128];

	if (!first)
		return second;
	snprintf(word, sizeof(word), "%.*s", BYTES_ARG(name));
	const char *closest = suggest_closest(word, (const char *const[]){first, second, NULL});

	return closest ? closest : first;
}

static bool is_column(const struct next_stage *stage, struct bytes name)
{
	for (uint32_t i = 0; i < stage->metrics->count; i++)
		if (bytes_equal(bytes_str(stage->metrics->names[i]), name))
			return true;
	return columns_find(stage->inputs, name) < stage->inputs->count;
}

/* A metric with the same label or key as LABEL:KEY, or NULL. */
static const char *find_meant_metric(const struct metric_columns *metrics, struct bytes name)
{
	struct bytes key, other_key;
	const struct bytes label = split_label(name, &key);
	const char *meant = NULL;

	for (uint32_t i = 0; i < metrics->count; i++) {
		const struct bytes other = bytes_str(metrics->names[i]);

		if (bytes_equal(split_label(other, &other_key), label) ||
		    bytes_equal(other_key, key))
			meant = closer_name(name, meant, metrics->names[i]);
	}
	return meant;
}

/* Whether it has no syntax other than the braces of placeholders. */
static bool is_plain_word(struct bytes word)
{
	for (struct bytes before, name; placeholder_next(&word, &before, &name);)
		if (!placeholder_is_plain_text(before) || !placeholder_is_plain_text(name))
			return false;
	return placeholder_is_plain_text(word);
}

static bool check_label(const struct next_stage *stage, struct bytes name,
			struct input_table *table)
{
	struct bytes key;
	const struct bytes label = split_label(name, &key);

	if (label.len == 0 || bytes_has_prefix(key, BYTES("."))) /* jq's path, or Python's format */
		return true;
	if (is_column(stage, name))
		return true;
	const char *meant = find_meant_metric(stage->metrics, name);

	if (meant)
		return input_table_fail(table, "no row has `%.*s`; did you mean {%.80s}?",
					BYTES_ARG(input_table_excerpt(name)), meant);
	if (metric_files_have_label(&stage->metrics->files, label))
		return input_table_fail(table,
					"no row has the metric `%.*s`; if its file is too large "
					"for metrics, read that in {" DIRECTORY_COLUMN "}",
					BYTES_ARG(input_table_excerpt(name)));
	return true;
}

/* The usual check for unknown columns leaves names with a colon to the program. */
static bool check_labels(const struct next_stage *stage, struct bytes words,
			 struct input_table *table)
{
	struct unpack u;

	for (uint32_t left = words.len > 0 ? unpack_init_array(&u, words) : 0; left > 0; left--) {
		struct bytes rest = unpack_text(&u, JOB_TEXT_MAX), before, name;

		if (!is_plain_word(rest))
			continue;
		while (placeholder_next(&rest, &before, &name))
			if (!check_label(stage, name, table))
				return false;
	}
	return true;
}

static void note_lacking(struct next_stage *stage, const struct results_entry *entry,
			 uint32_t metric)
{
	if (stage->lacking_count++ > 0)
		return;
	memcpy(stage->first_lacking, entry->name, sizeof(stage->first_lacking));
	stage->first_lacked = stage->metrics->names[metric];
}

static int report_lacking(const struct next_stage *stage)
{
	const char *path = stage->d->path;

	if (stage->lacking_count == 0)
		return EXIT_OK;
	if (finished_results_are_waived(stage->d)) {
		print_warning("leaving out %u row(s) of %s that lack a metric, such as %s, "
			      "which has no `%s`",
			      stage->lacking_count, path, stage->first_lacking,
			      stage->first_lacked);
		return EXIT_OK;
	}
	return fail(EXIT_USAGE,
		    "%u row(s) of %s lack a metric that the job uses, such as %s, which has no "
		    "`%s`; to leave them out, delete %s/" RESULTS_IGNORE_FILE,
		    stage->lacking_count, path, stage->first_lacking, stage->first_lacked, path);
}

static bool find_value(const struct next_stage *stage, struct metric_list list, uint32_t column,
		       struct bytes *out)
{
	struct metric metric;

	for (uint32_t position; metric_columns_next(stage->metrics, &list, &metric, &position);) {
		*out = metric.text;
		if (position == column)
			return metric.kind != METRIC_NULL;
	}
	return false;
}

/* A program that repeats its parameters may print 0.00001 as 1e-05. */
static bool is_same_value(struct bytes a, struct bytes b)
{
	char texts[2][64], *ends[2];

	if (bytes_equal(a, b))
		return true;
	if (a.len == 0 || b.len == 0 || !bytes_to_string(a, texts[0], sizeof(texts[0])) ||
	    !bytes_to_string(b, texts[1], sizeof(texts[1])))
		return false;
	const bool are_equal = strtold(texts[0], &ends[0]) == strtold(texts[1], &ends[1]);

	return are_equal && *ends[0] == '\0' && *ends[1] == '\0';
}

/* The third stage of a pipeline has `value` both from the first and from the second. */
static bool check_namesakes(const struct next_stage *stage, const struct results_entry *entry,
			    const struct bytes *inputs, struct metric_list metrics,
			    struct input_table *table)
{
	for (uint32_t i = 0; i < stage->inputs->count; i++) {
		const uint32_t namesake = stage->namesakes[i];
		struct bytes value;

		if (namesake == ID_MAP_NONE || !find_value(stage, metrics, namesake, &value) ||
		    is_same_value(value, inputs[i]))
			continue;
		return input_table_fail(table,
					"`%.*s` is both an input and a different result of row %u; "
					"write %s for the result, or %s for the input",
					BYTES_ARG(stage->inputs->names[i]), entry->index,
					stage->metrics->names[namesake], stage->aliases[i]);
	}
	return true;
}

static bool add_row(struct next_stage *stage, const struct results_entry *entry,
		    struct metric_list metrics, struct input_table *table)
{
	AUTO_TABLE_INPUTS row = {0};
	const struct results_path in_place = results_path(stage->d->path, entry->name);
	struct bytes *values = row.columns.values;

	if (!results_table_read_inputs(entry->line, &row) ||
	    row.columns.count != stage->inputs->count)
		return input_table_fail(table, "the record of %s is damaged", entry->name);
	if (!check_namesakes(stage, entry, values, metrics, table))
		return false;
	values[row.columns.count++] =
		bytes_str(stage->spec->directory[0] ? in_place.s : entry->name);
	for (uint32_t i = 0; i < stage->passed_count; i++) {
		if (!find_value(stage, metrics, stage->passed[i], &values[row.columns.count++])) {
			note_lacking(stage, entry, stage->passed[i]);
			return true;
		}
	}
	for (uint32_t i = 0; i < stage->aliased_count; i++)
		values[row.columns.count++] = values[stage->aliased[i]];
	return input_table_add_row(table, values, row.columns.count);
}

static int fill_table(struct next_stage *stage, struct metric_reader *reader,
		      struct input_table *table)
{
	const struct results_directory *d = stage->d;
	struct results_entry entry;
	bool is_valid = add_header(stage, table) && check_labels(stage, stage->spec->env, table);

	for (uint32_t i = 0; is_valid && i < job_spec_step_count(stage->spec); i++)
		is_valid = check_labels(stage, job_spec_step(stage->spec, i).command, table);
	for (struct bytes rest = d->entries; is_valid && results_index_next(&rest, &entry);) {
		struct metric_list metrics = {0};

		if (!finished_results_include(d, &entry))
			continue;
		const int code = stage->passed_count > 0 || stage->has_namesakes
					 ? metric_reader_read(reader, &entry, &metrics)
					 : EXIT_OK;

		if (code != EXIT_OK)
			return code;
		is_valid = add_row(stage, &entry, metrics, table);
	}
	return is_valid ? EXIT_OK : fail(EXIT_USAGE, "%s: %s", d->path, table->error);
}

static int add_rows(const struct results_directory *d, const struct job_spec *spec,
		    struct bytes other_uses, struct input_table *table)
{
	AUTO_TABLE_INPUTS inputs = {0};
	struct metric_reader reader;
	struct next_stage stage = {.d = d,
				   .spec = spec,
				   .inputs = &inputs.columns,
				   .metrics = &reader.columns,
				   .other_uses = other_uses};

	(void)results_table_read_header(d->header.line, &inputs);
	int code = metric_reader_open(&reader, d, d->entries, &inputs.columns,
				      (struct metric_filter){uses_metric, &stage});

	if (code == EXIT_OK && (may_use_metrics(&stage) || uses_earlier_metric(&stage)))
		code = metric_reader_check_complete(&reader);
	if (code == EXIT_OK)
		code = fill_table(&stage, &reader, table);
	if (code == EXIT_OK && (stage.passed_count > 0 || stage.has_namesakes))
		code = metric_reader_check_complete(&reader);
	if (code == EXIT_OK)
		code = report_lacking(&stage);
	metric_reader_close(&reader);
	if (code != EXIT_OK)
		return code;
	return table->lines.count > 0 ? EXIT_OK
				      : fail(EXIT_USAGE, "no row in %s has a result", d->path);
}

int results_rows_read(const char *path, const struct job_spec *spec, struct bytes other_uses,
		      struct input_table *table, char upload[PATH_MAX])
{
	const bool is_uploaded = !spec->directory[0];
	struct results_directory d;

	if (!file_exists(results_path(path, RESULTS_INDEX_FILE).s))
		return fail(
			EXIT_USAGE,
			"%s is neither a table nor a directory of --results; for its files, use "
			"--each-file",
			path);
	/* From an absolute path, the directory arrives under its name alone. */
	if (is_uploaded && !realpath(path, upload))
		return fail(EXIT_USAGE, "cannot read %s: %s", path, strerror(errno));
	if (is_uploaded)
		text_append(upload, PATH_MAX, "/{" DIRECTORY_COLUMN "}");
	int code = results_directory_read(&d, path);

	if (code == EXIT_OK && d.is_tree)
		code = fail(EXIT_USAGE,
			    "the rows of --to have no directories; for the files in %s, use "
			    "--each-file, and for the table, --upload %s/" RESULTS_EXACT_TABLE,
			    d.label, path);
	if (code == EXIT_OK)
		code = finished_results_check(&d);
	if (code == EXIT_OK)
		code = add_rows(&d, spec, other_uses, table);
	results_directory_close(&d);
	return code;
}
