/* Escaping and splitting of rows. */
#include "sched/shared/job/arrays/row.h"

#include <string.h>

static const char special[] = {'\t', '\n', '\\'}, escaped[] = {'t', 'n', '\\'};

enum err row_append_value(struct buffer *text, struct bytes value)
{
	enum err err = OK;

	for (size_t i = 0; i < value.len && err == OK; i++) {
		const char *found = memchr(special, value.data[i], sizeof(special));

		if (found) {
			const char pair[] = {'\\', escaped[found - special]};

			err = buffer_append(text, bytes_of(pair, sizeof(pair)));
		} else {
			err = buffer_append(text, bytes_of(value.data + i, 1));
		}
	}
	return err == OK ? buffer_append(text, BYTES("\t")) : err;
}

/* `out` has space for `text`. */
static bool unescape(struct bytes text, uint8_t *out, struct bytes *value)
{
	size_t len = 0;

	for (size_t i = 0; i < text.len; i++) {
		if (text.data[i] != '\\') {
			out[len++] = text.data[i];
			continue;
		}
		i++;
		const char *found =
			i < text.len ? memchr(escaped, text.data[i], sizeof(escaped)) : NULL;

		if (!found)
			return false;
		out[len++] = (uint8_t)special[found - escaped];
	}
	*value = bytes_of(out, len);
	return true;
}

bool row_decode(struct bytes line, struct bytes *values, uint32_t count, struct buffer *storage)
{
	if (line.len == 0 || line.data[line.len - 1] != '\t' || memchr(line.data, 0, line.len))
		return false;
	buffer_clear(storage);
	uint8_t *space = buffer_reserve(storage, line.len);

	for (uint32_t i = 0; i < count; i++) {
		if (!space || line.len == 0 ||
		    !unescape(bytes_split(line, '\t', &line), space, &values[i]))
			return false;
		space += values[i].len;
	}
	return line.len == 0;
}
