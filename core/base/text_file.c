/* Conversion of text files to UTF-8 with LF line endings. iconv is not used, because it loads its
 * UTF-16 converter from a file that small container images lack. */
#include "core/base/text_file.h"

static enum err append_utf8(struct buffer *out, uint32_t code_point)
{
	static const uint8_t lead[] = {0, 0, 0xc0, 0xe0, 0xf0};
	const size_t len = code_point < 0x80      ? 1
			   : code_point < 0x800   ? 2
			   : code_point < 0x10000 ? 3
						  : 4;
	uint8_t encoded[4];

	for (size_t i = len - 1; i > 0; i--, code_point >>= 6)
		encoded[i] = (uint8_t)(0x80 | (code_point & 0x3f));
	encoded[0] = (uint8_t)(lead[len] | code_point);
	return buffer_append(out, bytes_of(encoded, len));
}

/* `text` begins with a byte order mark. */
static uint32_t utf16_unit(struct bytes text, size_t offset)
{
	const uint16_t unit = get_u16(text.data + offset);

	return text.data[0] == 0xff ? unit : __builtin_bswap16(unit);
}

static const char *decode_utf16(struct bytes text, struct buffer *out)
{
	static const char invalid[] = "the file is not valid UTF-16; save it as UTF-8";

	if (text.len % 2 != 0)
		return invalid;
	for (size_t i = 2; i < text.len; i += 2) {
		uint32_t code_point = utf16_unit(text, i);

		if (code_point >= 0xd800 && code_point <= 0xdfff) {
			i += 2;
			const uint32_t low = i < text.len ? utf16_unit(text, i) : 0;

			if (code_point > 0xdbff || low < 0xdc00 || low > 0xdfff)
				return invalid;
			code_point = 0x10000 + ((code_point - 0xd800) << 10) + (low - 0xdc00);
		}
		if (append_utf8(out, code_point) != OK)
			return "the file is too long when converted to UTF-8";
	}
	return NULL;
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

		const char *problem = decode_utf16(buffer_bytes(text), &utf8);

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
