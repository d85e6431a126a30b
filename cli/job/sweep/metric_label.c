/* Matches a path with the text before a pattern's first wildcard, and with that after its last. */
#include "cli/job/sweep/metric_label.h"

#include <ctype.h>
#include <string.h>

#include "core/base/bytes_ops.h"

#define SEPARATORS    "/._-"
#define GAP           bytes_of("", 1) /* marks where something is left out; no path has a NUL */
#define DEFAULT_LABEL "json"          /* if nothing is left of the path */

static bool take_text(struct bytes *path, struct bytes text, struct buffer *kept)
{
	buffer_must_append(kept, text);
	return bytes_strip_prefix(path, text);
}

/* Consumes what `pattern`, which has no wildcards, gives for the row. Appends that, with the column's name between
 * two gaps in place of each value. */
static bool take_expanded(struct bytes *path, struct bytes pattern, const struct columns *row,
			  struct buffer *kept)
{
	for (struct bytes before, name; placeholder_next(&pattern, &before, &name);) {
		const uint32_t column = columns_find(row, name);

		if (column == row->count || !take_text(path, before, kept))
			return false;
		struct bytes value = row->values[column];

		buffer_must_append(kept, GAP);
		buffer_must_append(kept, name);
		buffer_must_append(kept, GAP);
		if (bytes_equal(value, BYTES(".")) && bytes_strip_prefix(&pattern, BYTES("/"))) {
			buffer_must_append(kept, BYTES("/"));
			continue;
		}
		(void)bytes_strip_prefix(&value, BYTES("./"));
		if (!bytes_strip_prefix(path, value))
			return false;
	}
	return take_text(path, pattern, kept);
}

/* A pattern may also name a directory above the file. */
static bool take_to_end(struct bytes path, struct bytes pattern, const struct columns *row,
			struct buffer *kept)
{
	if (!take_expanded(&path, pattern, row, kept) || (path.len > 0 && path.data[0] != '/'))
		return false;
	buffer_must_append(kept, path);
	return true;
}

static bool remove_values(struct bytes path, struct bytes pattern, const struct columns *row,
			  struct buffer *kept)
{
	size_t head_len = pattern.len, tail_start = 0;

	for (size_t i = 0; i < pattern.len; i++) {
		if (!strchr("*?[]", pattern.data[i]))
			continue;
		if (tail_start == 0)
			head_len = i;
		tail_start = i + 1;
	}
	buffer_clear(kept);
	if (tail_start == 0)
		return take_to_end(path, pattern, row, kept);
	if (!take_expanded(&path, bytes_of(pattern.data, head_len), row, kept))
		return false;
	const struct bytes tail = bytes_of(pattern.data + tail_start, pattern.len - tail_start);
	const size_t kept_len = kept->len;

	for (size_t i = 0; i <= path.len; i++) {
		kept->len = kept_len;
		buffer_must_append(kept, bytes_of(path.data, i));
		if (take_to_end(bytes_of(path.data + i, path.len - i), tail, row, kept))
			return true;
	}
	return false;
}

/* A gap takes the separators on both sides with it. Between two words, the first of them stays. */
static void write_label(struct bytes text, struct buffer *out)
{
	struct bytes separator = BYTES("");

	buffer_clear(out);
	for (bool is_first = true; text.len > 0; is_first = false) {
		const bool has_gap_after = memchr(text.data, '\0', text.len);
		const struct bytes part = bytes_split(text, '\0', &text);
		size_t start = 0, end = part.len;

		while (!is_first && start < end && strchr(SEPARATORS, part.data[start]))
			start++;
		while (has_gap_after && start < end && strchr(SEPARATORS, part.data[end - 1]))
			end--;
		if (separator.len == 0 && start > 0)
			separator = bytes_of(part.data, 1);
		if (start == end)
			continue;
		if (out->len > 0)
			buffer_must_append(out, separator);
		buffer_must_append(out, bytes_of(part.data + start, end - start));
		separator = bytes_of(part.data + end, end < part.len ? 1 : 0);
	}
	if (out->len == 0)
		buffer_must_append(out, BYTES(DEFAULT_LABEL));
}

static bool is_named_in_full(const struct row_download_paths *downloads, struct bytes path)
{
	AUTO_BUFFER kept = BUFFER_INIT(SIZE_MAX);

	for (struct bytes rest = downloads->patterns; rest.len > 0;) {
		struct bytes unmatched = path;

		if (take_expanded(&unmatched, bytes_split(rest, ' ', &rest), &downloads->row,
				  &kept) &&
		    unmatched.len == 0)
			return true;
	}
	return false;
}

static bool has_letter_at(struct bytes text, size_t position)
{
	return position < text.len && (isalpha(text.data[position]) || text.data[position] >= 0x80);
}

/* The length of the row's longest value that begins at `start` and is no part of a longer word; or 0. */
static size_t measure_value(struct bytes label, size_t start, const struct columns *row)
{
	const struct bytes rest = bytes_of(label.data + start, label.len - start);
	size_t len = 0;

	for (const struct bytes *value = row->values; value < row->values + row->count; value++) {
		if (value->len <= len || !bytes_has_prefix(rest, *value))
			continue;
		const bool continues_word =
			start > 0 && has_letter_at(label, start - 1) && has_letter_at(rest, 0);
		const bool is_continued =
			has_letter_at(rest, value->len - 1) && has_letter_at(rest, value->len);

		if (!continues_word && !is_continued && bytes_trim(*value, SEPARATORS).len > 0)
			len = value->len;
	}
	return len;
}

static void write_generic_label(struct bytes label, const struct columns *row, struct buffer *out)
{
	AUTO_BUFFER kept = BUFFER_INIT(SIZE_MAX);

	for (size_t i = 0; i < label.len;) {
		const size_t value_len = measure_value(label, i, row);
		const bool stays = value_len == 0 && !isdigit(label.data[i]);

		buffer_must_append(&kept, stays ? bytes_of(label.data + i, 1) : GAP);
		i += value_len > 0 ? value_len : 1;
	}
	write_label(buffer_bytes(&kept), out);
}

/* `text` is as take_expanded() appends it. */
static void write_label_and_pattern(struct bytes text, struct metrics_source *out)
{
	AUTO_BUFFER without_columns = BUFFER_INIT(SIZE_MAX);

	buffer_clear(&out->pattern);
	while (text.len > 0) {
		const struct bytes part = bytes_split(text, '\0', &text);
		const struct bytes column = bytes_split(text, '\0', &text);

		buffer_must_append(&without_columns, part);
		buffer_must_append(&out->pattern, part);
		if (column.len == 0)
			continue;
		buffer_must_append(&without_columns, GAP);
		buffer_must_append(&out->pattern, BYTES("{"));
		buffer_must_append(&out->pattern, column);
		buffer_must_append(&out->pattern, BYTES("}"));
	}
	write_label(buffer_bytes(&without_columns), &out->label);
}

void metric_label_of_file(const struct row_download_paths *downloads, struct bytes path,
			  struct metrics_source *out)
{
	AUTO_BUFFER kept = BUFFER_INIT(SIZE_MAX);
	const size_t suffix_len = strlen(METRIC_FILE_SUFFIX);
	struct bytes text = path;

	for (struct bytes rest = downloads->patterns; rest.len > 0;) {
		const struct bytes pattern = bytes_split(rest, ' ', &rest);

		if (columns_appear_in(&downloads->row, pattern) &&
		    remove_values(path, pattern, &downloads->row, &kept)) {
			text = buffer_bytes(&kept);
			break;
		}
	}
	if (text.len >= suffix_len &&
	    memcmp(text.data + text.len - suffix_len, METRIC_FILE_SUFFIX, suffix_len) == 0)
		text.len -= suffix_len;
	write_label_and_pattern(text, out);
	buffer_clear(&out->generic_label);
	if (!is_named_in_full(downloads, path))
		write_generic_label(buffer_bytes(&out->label), &downloads->row,
				    &out->generic_label);
}
