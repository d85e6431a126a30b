/* Every name that a pattern selects starts with the pattern's prefix: its text up to the first wildcard,
 * with a slash after each complete component. Two patterns select no common file if neither prefix
 * starts with the other. */
#include "sched/shared/job/arrays/shared_downloads.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "core/base/bytes_ops.h"
#include "core/base/grow.h"
#include "core/base/text.h"
#include "sched/shared/job/arrays/row.h"
#include "sched/shared/job/arrays/row_paths.h"

#define PREFIXES_SIZE_MAX (128u << 20)
#define SHOWN_PREFIX_MAX  100u
#define SHARED            "the elements share one directory, so "
#define ADVICE            "or leave out `download` and read the files there"

struct prefix {
	uint32_t row, offset, len;
};

struct prefixes {
	struct prefix *items;
	size_t count, capacity;
	struct buffer text;
};

static bool shares_directory(const struct job_spec *spec)
{
	if (!spec->directory[0] || spec->array.step == 0)
		return false;
	return spec->lines.count > 1 || job_array_count(&spec->array) > 1;
}

const char *shared_downloads_check(const struct job_spec *spec, struct bytes patterns)
{
	struct columns columns;

	if (!shares_directory(spec))
		return NULL;
	struct bytes rest = patterns;

	columns_read(spec->columns, &columns);
	while (rest.len > 0)
		if (!row_path_has_column(&columns, bytes_split(rest, '\n', &rest)))
			return SHARED "they would download each other's files; put a sweep's "
				      "column in every path, as in out/{name}, " ADVICE;
	return NULL;
}

static enum err append_prefix(struct buffer *out, struct bytes pattern)
{
	enum err err = OK;

	while (pattern.len > 0 && err == OK) {
		const struct bytes component = bytes_split(pattern, '/', &pattern);

		if (component.len == 0 || bytes_equal(component, BYTES(".")))
			continue;
		for (size_t i = 0; i < component.len && err == OK; i++) {
			if (strchr("*?[", component.data[i]))
				return OK;
			if (component.data[i] == '\\' && i + 1 < component.len)
				i++;
			err = buffer_append(out, bytes_of(component.data + i, 1));
		}
		if (err == OK)
			err = buffer_append(out, BYTES("/"));
	}
	return err;
}

static bool add_row(struct prefixes *all, struct bytes patterns, uint32_t row)
{
	while (patterns.len > 0) {
		const size_t offset = all->text.len;

		if (append_prefix(&all->text, bytes_split(patterns, '\n', &patterns)) != OK ||
		    all->count == PREFIXES_SIZE_MAX / sizeof(*all->items))
			return false;
		GROW(all->items, all->capacity, all->count + 1, 64);
		all->items[all->count++] =
			(struct prefix){row, (uint32_t)offset, (uint32_t)(all->text.len - offset)};
	}
	return true;
}

/* Skips a row whose values make no path, because that cannot run. */
static bool collect(struct prefixes *all, const struct job_spec *spec, struct bytes rows)
{
	AUTO_BUFFER values = BUFFER_INIT(LINE_LENGTH_MAX);
	AUTO_BUFFER expanded = BUFFER_INIT(DOWNLOAD_TEXT_MAX);
	struct columns row;

	columns_read(spec->columns, &row);
	for (uint32_t number = 1; rows.len > 0; number++) {
		const struct bytes line = bytes_split(rows, '\n', &rows);

		buffer_clear(&expanded);
		if (!row_decode(line, row.values, row.count, &values) ||
		    row_paths_expand_downloads(spec->exec_options.files.download, &row, &expanded))
			continue;
		if (!add_row(all, buffer_bytes(&expanded), number))
			return false;
	}
	return true;
}

static struct bytes text_of(const struct prefixes *all, const struct prefix *prefix)
{
	return prefix->len ? bytes_of(all->text.data + prefix->offset, prefix->len) : BYTES("");
}

static int compare_prefixes(const void *a, const void *b, void *all)
{
	const struct prefix *x = a, *y = b;
	const int order = bytes_cmp(text_of(all, x), text_of(all, y));

	return order ? order : (x->row > y->row) - (x->row < y->row);
}

/* In sorted order, a prefix is followed by all those that start with it. */
static bool check_disjoint(struct prefixes *all, char *error, size_t error_size)
{
	if (all->count == 0)
		return true;
	qsort_r(all->items, all->count, sizeof(*all->items), compare_prefixes, all);
	const struct prefix *shortest = all->items;

	for (const struct prefix *next = shortest + 1; next < all->items + all->count; next++) {
		const struct bytes start = text_of(all, shortest), text = text_of(all, next);

		if (text.len < start.len || memcmp(text.data, start.data, start.len) != 0) {
			shortest = next;
		} else if (next->row != shortest->row) {
			snprintf(error, error_size,
				 SHARED
				 "rows %u and %u could download each other's files at "
				 "`./%.*s`; give each its own file or folder, with the "
				 "columns before any wildcard, as in out/{name}/*.txt, " ADVICE,
				 shortest->row, next->row,
				 BYTES_ARG(text_prefix(bytes_trim(text, "/"), SHOWN_PREFIX_MAX)));
			text_sanitize(error, false);
			return false;
		}
	}
	return true;
}

bool shared_downloads_check_rows(const struct job_spec *spec, struct bytes rows, char *error,
				 size_t error_size)
{
	const char *problem = shared_downloads_check(spec, spec->exec_options.files.download);

	if (problem) {
		snprintf(error, error_size, "%s", problem);
		return false;
	}
	if (!shares_directory(spec) || spec->exec_options.files.download.len == 0)
		return true;
	struct prefixes all = {.text = BUFFER_INIT(PREFIXES_SIZE_MAX)};
	bool ok = collect(&all, spec, rows);

	if (ok)
		ok = check_disjoint(&all, error, error_size);
	else
		snprintf(error, error_size,
			 SHARED "their download paths must be compared, but are too many; "
				"download one folder for each row, " ADVICE);
	free(all.items);
	buffer_fini(&all.text);
	return ok;
}
