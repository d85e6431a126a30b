/* Parses and prints formats. */
#include "cli/slurm/listings/format.h"

#include <ctype.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>
#include <sys/param.h>
#include <time.h>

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

static const struct slurm_field *find_letter(const struct slurm_field *fields, char letter)
{
	for (; letter && fields->name; fields++)
		if (fields->letter == letter)
			return fields;
	return NULL;
}

const char *slurm_format_parse_letters(const struct slurm_field *fields, const char *text,
				       struct slurm_format *out)
{
	const char *error = NULL;

	out->prefix = slurm_copy(bytes_of(text, strcspn(text, "%")));
	for (text = strchr(text, '%'); !error && text; text = strchr(text, '%')) {
		text++;
		const int width = read_width(&text);
		const struct slurm_field *field = find_letter(fields, *text);

		if (!field || !strncmp(text, "all", 3))
			return slurm_printf(UNKNOWN_FIELD,
					    slurm_printf("%%%.*s", field ? 3 : 1, text));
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
	return found && !found->is_refused ? found : NULL;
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
			const bool is_negative = rest[0] == '-' && isdigit((unsigned char)rest[1]);

			rest += is_negative;
			const int width = read_width(&rest);

			/* A negative width gives the whole value and a space. */
			column.width = is_negative ? 0 : width;
			column.suffix = is_negative ? slurm_printf(" %s", rest) : rest;
		}
		error = column.field ? add_column(out, column)
				     : slurm_printf(UNKNOWN_FIELD, items.items[i]);
	}
	return error;
}

const char *slurm_format_parse(const struct slurm_field *fields, const char *letters,
			       const char *names, const char *default_letters,
			       struct slurm_format *out)
{
	if (letters && names)
		return "--format and --Format exclude each other";
	if (names)
		return slurm_format_parse_names(fields, names, out);
	return slurm_format_parse_letters(fields, letters ? letters : default_letters, out);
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

const char *slurm_format_parse_order(const struct slurm_field *fields, const char *text,
				     struct slurm_order *out)
{
	while (*(text += strspn(text, ","))) {
		const bool is_descending = *text == '-';

		if (*text == '-' || *text == '+')
			text++;
		const struct slurm_field *field = find_letter(fields, *text);

		if (!field)
			return slurm_printf("--sort takes letters of --format, such as `P,-t`, and "
					    "not `%.1s`",
					    text);
		if (out->count == SLURM_ORDER_KEYS_MAX)
			return "--sort has too many fields";
		out->keys[out->count].field = field;
		out->keys[out->count++].is_descending = is_descending;
		text++;
	}
	return NULL;
}

void slurm_format_delimit(struct slurm_format *format, const char *delimiter, bool also_last)
{
	for (uint32_t i = 0; i < format->count; i++) {
		format->columns[i].width = 0;
		format->columns[i].suffix = also_last || i + 1 < format->count ? delimiter : "";
	}
}

/* Without printf(), which is slow for the million cells of a long listing. */
static void print_aligned(const char *text, int width)
{
	const size_t len = strlen(text);

	if (width < 0)
		fputs_unlocked(text, stdout);
	for (size_t filled = len; filled < (size_t)abs(width); filled++)
		putchar_unlocked(' ');
	if (width >= 0)
		fputs_unlocked(text, stdout);
}

void slurm_format_print(const struct slurm_format *format, const char *const *cells)
{
	fputs(format->prefix ? format->prefix : "", stdout);
	for (uint32_t i = 0; i < format->count; i++) {
		const struct slurm_column *column = &format->columns[i];
		const char *title =
			column->field->title ? column->field->title : column->field->name;
		char *text = slurm_copy(bytes_str(cells ? cells[i] : title));
		const size_t width = (size_t)abs(column->width);
		const bool is_whole = cells && column->field->may_overflow && column->width > 0;

		if (width > 0 && !is_whole && strlen(text) > width) {
			text[width] = '\0';
			if (format->marks_cuts && cells)
				text[width - 1] = '+';
		}
		text_sanitize(text, false);
		print_aligned(text, column->width);
		fputs_unlocked(column->suffix, stdout);
	}
	putchar('\n');
}

void slurm_format_print_header(const struct slurm_format *format, bool with_time)
{
	const time_t now = time(NULL);

	if (with_time)
		fputs(ctime_r(&now, (char[32]){0}), stdout);
	slurm_format_print(format, NULL);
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
