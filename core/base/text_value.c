/* Trimming, unquoting and splitting of values that people write. */
#include "core/base/text_value.h"

#include "core/base/bytes_ops.h"

#define COUNT(list) (sizeof(list) / sizeof((list)[0]))

/* The last two come from text that was copied from a web page. */
static const char *const blanks[] = {" ", "\t", "\u00a0", "\u200b"};
static const struct {
	const char *open, *close;
} quotes[] = {{"\"", "\""}, {"'", "'"}, {"\u201c", "\u201d"}, {"\u2018", "\u2019"}};

static struct bytes skip(struct bytes text, size_t len)
{
	return len ? bytes_of(text.data + len, text.len - len) : text;
}

static size_t leading_blank_len(struct bytes text)
{
	for (size_t i = 0; i < COUNT(blanks); i++)
		if (bytes_has_prefix(text, bytes_str(blanks[i])))
			return strlen(blanks[i]);
	return 0;
}

static size_t trailing_blank_len(struct bytes text)
{
	for (size_t i = 0; i < COUNT(blanks); i++) {
		size_t len = strlen(blanks[i]);

		if (text.len >= len &&
		    bytes_has_prefix(skip(text, text.len - len), bytes_str(blanks[i])))
			return len;
	}
	return 0;
}

struct bytes text_trim(struct bytes text)
{
	size_t len;

	while ((len = leading_blank_len(text)) > 0)
		text = skip(text, len);
	while ((len = trailing_blank_len(text)) > 0)
		text.len -= len;
	return text;
}

/* The length, with its quotes, of the quoted string that begins `text`, or 0. */
static size_t quoted_len(struct bytes text, struct bytes *content)
{
	for (size_t i = 0; i < COUNT(quotes); i++) {
		if (!bytes_has_prefix(text, bytes_str(quotes[i].open)))
			continue;
		const size_t quote_len = strlen(quotes[i].open);
		const struct bytes rest = skip(text, quote_len);
		const uint8_t *end = memmem(rest.data, rest.len, quotes[i].close, quote_len);

		if (!end)
			return 0;
		*content = bytes_of(rest.data, (size_t)(end - rest.data));
		return content->len + 2 * quote_len;
	}
	return 0;
}

struct bytes text_unquote(struct bytes text)
{
	struct bytes content = text;

	return quoted_len(text, &content) == text.len ? content : text;
}

struct bytes text_plain(struct bytes text)
{
	/* Selectors call this during placement, where almost all text is plain. */
	if (text.len > 0 && text.data[0] > '\'' && text.data[0] < 0x80 &&
	    text.data[text.len - 1] > ' ' && text.data[text.len - 1] < 0x80)
		return text;
	return text_trim(text_unquote(text_trim(text)));
}

bool text_is_quoted(struct bytes text)
{
	return text_unquote(text).len != text.len;
}

struct bytes text_strip_comment(struct bytes text, const char *markers)
{
	struct bytes content;

	for (size_t i = quoted_len(text, &content); i < text.len; i++) {
		const struct bytes before = bytes_of(text.data, i);

		if (text.data[i] && strchr(markers, text.data[i]) &&
		    (i == 0 || trailing_blank_len(before) > 0))
			return text_trim(before);
	}
	return text;
}

bool text_list_next(struct bytes *rest, enum text_list_separator separator, struct bytes *item)
{
	const struct bytes text = text_trim(*rest);
	size_t len = 0;

	if (text.len == 0)
		return false;
	while (len < text.len && text.data[len] != ',' &&
	       (separator == LIST_COMMAS || leading_blank_len(skip(text, len)) == 0))
		len++;
	*item = text_plain(bytes_of(text.data, len));
	*rest = text_trim(skip(text, len));
	if (bytes_has_prefix(*rest, bytes_str(",")))
		*rest = skip(*rest, 1);
	return true;
}
