/* Conversion of text files to UTF-8 with LF line endings. */
#include "core/base/text_file.h"

#include <errno.h>
#include <iconv.h>

/* `text` begins with a byte order mark, from which iconv takes the byte order. */
static const char *convert_utf16(struct buffer *text, struct buffer *out)
{
	iconv_t converter = iconv_open("UTF-8", "UTF-16");
	char *input = (char *)text->data;
	size_t input_left = text->len;
	const char *problem = NULL;

	if ((intptr_t)converter == -1)
		return "the C library cannot load its converter for UTF-16; save the file as UTF-8";
	while (input_left > 0 && !problem) {
		char chunk[4096], *output = chunk;
		size_t room = sizeof(chunk);
		const size_t result = iconv(converter, &input, &input_left, &output, &room);

		if (result == (size_t)-1 && errno != E2BIG)
			problem = "the file is not valid UTF-16; save it as UTF-8";
		else if (buffer_append(out, bytes_of(chunk, sizeof(chunk) - room)) != OK)
			problem = "the file is too long when converted to UTF-8";
	}
	iconv_close(converter);
	return problem;
}

static void normalize_line_endings(struct buffer *text)
{
	const bool has_lf = memchr(text->data, '\n', text->len) != NULL;
	size_t len = 0;

	for (size_t i = 0; i < text->len; i++) {
		const uint8_t c = text->data[i];

		while (c == '\n' && len > 0 && text->data[len - 1] == '\r')
			len--;
		text->data[len++] = c == '\r' && (!has_lf || i + 1 == text->len) ? '\n' : c;
	}
	text->len = len;
}

static const char *normalize(struct buffer *text)
{
	if (text->len >= 2 && (get_u16(text->data) == 0xfeff || get_u16(text->data) == 0xfffe)) {
		struct buffer utf8 = BUFFER_INIT(text->limit);

		const char *problem = convert_utf16(text, &utf8);

		buffer_fini(text);
		*text = utf8;
		if (problem)
			return problem;
	}
	if (text->len >= 3 && memcmp(text->data, "\xef\xbb\xbf", 3) == 0)
		buffer_consume(text, 3);
	if (text->len > 0)
		normalize_line_endings(text);
	return NULL;
}

const char *text_file_normalize(struct buffer *text)
{
	const char *problem = normalize(text);

	if (!problem && text->len > 0 && memchr(text->data, '\0', text->len))
		return "found a NUL byte: this is not a text file";
	return problem;
}

const char *text_file_copy(struct bytes content, struct buffer *out)
{
	buffer_init(out, 2 * content.len + 1);
	return buffer_append(out, content) == OK ? normalize(out) : "out of memory";
}
