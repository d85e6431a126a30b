/* Operations on byte slices. */
#include "core/base/bytes_ops.h"

#include <sys/param.h>

#include "core/base/must.h"

bool bytes_has_prefix(struct bytes text, struct bytes prefix)
{
	return text.len >= prefix.len && bytes_equal(bytes_of(text.data, prefix.len), prefix);
}

bool bytes_strip_prefix(struct bytes *text, struct bytes prefix)
{
	if (!bytes_has_prefix(*text, prefix))
		return false;
	*text = bytes_of(text->data + prefix.len, text->len - prefix.len);
	return true;
}

static bool is_one_of(uint8_t c, const char *characters)
{
	return c != '\0' && strchr(characters, c) != NULL;
}

struct bytes bytes_trim(struct bytes text, const char *characters)
{
	while (text.len > 0 && is_one_of(text.data[0], characters))
		text = bytes_of(text.data + 1, text.len - 1);
	while (text.len > 0 && is_one_of(text.data[text.len - 1], characters))
		text.len--;
	return text;
}

bool bytes_to_string(struct bytes text, char *out, size_t size)
{
	const size_t len = MIN(text.len, size - 1);

	if (len > 0)
		memcpy(out, text.data, len);
	out[len] = '\0';
	return len == text.len;
}

void buffer_must_append(struct buffer *b, struct bytes data)
{
	must_ok(buffer_append(b, data));
}

enum err buffer_fill(struct buffer *b, struct bytes *in, size_t len)
{
	const size_t taken = len > b->len ? MIN(len - b->len, in->len) : 0;
	const enum err err = buffer_append(b, bytes_of(in->data, taken));

	if (err)
		return err;
	*in = bytes_of(in->data + taken, in->len - taken);
	return b->len < len ? ERR_TRUNCATED : OK;
}
