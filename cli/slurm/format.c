/* Parses and prints formats. */
#include "cli/slurm/format.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>
#include <sys/param.h>

#include "core/base/text.h"

#define WIDTH_MAX     4096
#define NAMED_WIDTH   20
#define UNKNOWN_FIELD "the field `%s` is unknown or not supported; see witan-slurm(1)"

static const char *add_column(struct slurm_format *format, struct slurm_column column)
{
	if (format->count == SLURM_COLUMNS_MAX)
		return "the format has too many fields";
	format->columns[format->count++] = column;
	return NULL;
}

/* `.10` aligns right, and `10` left. */
static int read_width(const char **text)
{
	const bool is_right = **text == '.';
	const size_t len = strspn(*text += is_right, "0123456789");
	const int width = len ? (int)MIN(strtoul(*text, NULL, 10), WIDTH_MAX) : 0;

	*text += len;
	return is_right ? width : -width;
}

const char *slurm_format_parse_letters(const struct slurm_field *fields, const char *text,
				       struct slurm_format *out)
{
	const char *error = NULL;

	out->prefix = slurm_copy(bytes_of(text, strcspn(text, "%")));
	for (text = strchr(text, '%'); !error && text; text = strchr(text, '%')) {
		const struct slurm_field *field = fields;

		text++;
		const int width = read_width(&text);

		while (field->name && field->letter != *text)
			field++;
		if (!field->name || !*text || !strncmp(text, "all", 3))
			return slurm_printf(UNKNOWN_FIELD,
					    slurm_printf("%%%.*s", field->name ? 3 : 1, text));
		text++;
		error = add_column(
			out, (struct slurm_column){field, width,
						   slurm_copy(bytes_of(text, strcspn(text, "%")))});
	}
	return error;
}

/* The exact name, or else the first that it abbreviates. */
static const struct slurm_field *find_name(const struct slurm_field *fields, const char *name,
					   size_t len)
{
	const struct slurm_field *found = NULL;

	for (; len > 0 && fields->name; fields++)
		if (strncasecmp(fields->name, name, len) == 0 &&
		    (!found || (!fields->name[len] && found->name[len])))
			found = fields;
	return found;
}

const char *slurm_format_parse_names(const struct slurm_field *fields, const char *text,
				     struct slurm_format *out)
{
	const struct words items = words_split(text, ",");
	const char *error = NULL;

	for (uint32_t i = 0; !error && i < items.count; i++) {
		const size_t len = strcspn(items.items[i], ":");
		const char *rest = items.items[i] + len;
		struct slurm_column column = {find_name(fields, items.items[i], len), -NAMED_WIDTH,
					      ""};

		if (*rest++ == ':') {
			column.width = read_width(&rest);
			column.suffix = rest;
		}
		error = column.field ? add_column(out, column)
				     : slurm_printf(UNKNOWN_FIELD, items.items[i]);
	}
	return error;
}

const char *slurm_format_parse_report(const struct slurm_field *fields, const char *text,
				      struct slurm_format *out)
{
	const struct words items = words_split(text, ", ");
	const char *error = NULL;

	out->marks_cuts = true;
	for (uint32_t i = 0; !error && i < items.count; i++) {
		const size_t len = strcspn(items.items[i], "%");
		const struct slurm_field *field = find_name(fields, items.items[i], len);
		const long width =
			items.items[i][len] ? strtol(items.items[i] + len + 1, NULL, 10) : 0;

		if (!field)
			return slurm_printf(UNKNOWN_FIELD, items.items[i]);
		error = add_column(out, (struct slurm_column){
						field,
						width ? (int)MAX(MIN(width, WIDTH_MAX), -WIDTH_MAX)
						      : field->width,
						" "});
	}
	return error;
}

void slurm_format_delimit(struct slurm_format *format, const char *delimiter, bool also_last)
{
	for (uint32_t i = 0; i < format->count; i++) {
		format->columns[i].width = 0;
		format->columns[i].suffix = also_last || i + 1 < format->count ? delimiter : "";
	}
}

void slurm_format_print(const struct slurm_format *format, const char *const *cells)
{
	fputs(format->prefix ? format->prefix : "", stdout);
	for (uint32_t i = 0; i < format->count; i++) {
		const struct slurm_column *column = &format->columns[i];
		const char *title =
			column->field->title ? column->field->title : column->field->name;
		char *text = slurm_printf("%s", cells ? cells[i] : title);
		const size_t width = (size_t)abs(column->width);

		if (width > 0 && strlen(text) > width) {
			text[width] = '\0';
			if (format->marks_cuts && cells)
				text[width - 1] = '+';
		}
		text_sanitize(text, false);
		printf("%*s%s", column->width, text, column->suffix);
	}
	putchar('\n');
}

void slurm_format_print_rule(const struct slurm_format *format)
{
	for (uint32_t i = 0; i < format->count; i++) {
		for (int left = abs(format->columns[i].width); left > 0; left--)
			putchar('-');
		putchar(' ');
	}
	putchar('\n');
}
