/* JSON strings, for programs that do not link a JSON library. */
#include "core/base/json_escape.h"

#include <stdio.h>

#include "core/base/text.h"

struct bytes json_escape_next(struct json_escaper *escaper)
{
	const struct bytes text = escaper->rest;
	uint32_t c;
	const size_t len = text_decode_utf8(text, &c), consumed = len > 0 ? len : 1;

	escaper->rest = bytes_of(text.data + consumed, text.len - consumed);
	if (len == 0)
		return BYTES("\\ufffd");
	if (c == '"')
		return BYTES("\\\"");
	if (c == '\\')
		return BYTES("\\\\");
	if (c == '\n' && escaper->short_newline)
		return BYTES("\\n");
	if (c >= ' ')
		return bytes_of(text.data, len);
	snprintf(escaper->sequence, sizeof(escaper->sequence), "\\u%04x", c);
	return bytes_str(escaper->sequence);
}

enum err json_append_string(struct buffer *out, struct bytes text)
{
	struct json_escaper escaper = {.rest = text, .short_newline = true};
	enum err err = buffer_append(out, BYTES("\""));

	while (err == OK && escaper.rest.len > 0)
		err = buffer_append(out, json_escape_next(&escaper));
	return err == OK ? buffer_append(out, BYTES("\"")) : err;
}
