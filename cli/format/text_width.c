/* Widths come from wcwidth() in the locale C.UTF-8, whatever the user's locale is. libunistring would add
 * about 180 KiB to the resident memory of every agent. */
#include "cli/format/text_width.h"

#include <locale.h>
#include <wchar.h>

#include "core/base/text.h"

/* Returns the length of the first character. Invalid and unprintable ones take a column, as the
 * replacement character does. */
static size_t measure_character(struct bytes text, uint32_t *width)
{
	static locale_t utf8;
	uint32_t code_point;
	const size_t len = text_decode_utf8(text, &code_point);

	/* ASCII does not need the locale's file. */
	if (len <= 1) {
		*width = 1;
		return 1;
	}
	if (!utf8)
		utf8 = newlocale(LC_CTYPE_MASK, "C.UTF-8", (locale_t)0);
	const locale_t previous = uselocale(utf8);
	const int columns = wcwidth((wchar_t)code_point);

	uselocale(previous);
	*width = columns < 0 ? 1 : (uint32_t)columns;
	return len;
}

static struct bytes after(struct bytes text, size_t len)
{
	return bytes_of(text.data + len, text.len - len);
}

uint32_t text_width(struct bytes text)
{
	uint32_t total = 0, width;

	while (text.len > 0) {
		text = after(text, measure_character(text, &width));
		total += width;
	}
	return total;
}

struct bytes text_fit(struct bytes text, uint32_t width)
{
	size_t len = 0;

	while (len < text.len) {
		uint32_t next_width;
		const size_t next_len = measure_character(after(text, len), &next_width);

		if (next_width > width)
			break;
		width -= next_width;
		len += next_len;
	}
	return bytes_of(text.data, len);
}

/* A command in advice should stay on one line, so that it can be copied. It is in backticks, or is the last clause.
 * Returns the position of a space, or 0. */
static size_t find_break(struct bytes text, size_t len_max, uint32_t width)
{
	size_t any = 0, unquoted = 0, clause = 0;
	bool is_quoted = false;

	for (size_t i = 1; i <= len_max && i < text.len; i++) {
		is_quoted = is_quoted != (text.data[i - 1] == '`');
		if (text.data[i] != ' ')
			continue;
		any = i;
		if (!is_quoted)
			unquoted = i;
		if (!is_quoted && (text.data[i - 1] == ':' || text.data[i - 1] == ';'))
			clause = i;
	}
	if (clause > len_max / 2 && text_width(after(text, clause + 1)) <= width)
		return clause;
	return unquoted > 0 ? unquoted : any;
}

struct bytes text_take_line(struct bytes *text, uint32_t width)
{
	struct bytes line = text_fit(*text, width);
	const size_t space = line.len < text->len ? find_break(*text, line.len, width) : 0;
	uint32_t ignored;

	if (space > 0)
		line.len = space;
	else if (line.len == 0)
		line.len = measure_character(*text, &ignored);
	*text = after(*text, space > 0 ? space + 1 : line.len);
	return line;
}
