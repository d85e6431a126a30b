/* Line-based editing of the configuration file. */
#include "cli/setup/config_edit.h"

#include <stdio.h>
#include <string.h>

#include "core/base/must.h"
#include "core/base/text_value.h"

/* True if the text before the first `end` is `name`, whatever its case and blanks. */
static bool starts_with_name(struct bytes text, char end, const char *name)
{
	const uint8_t *found = memchr(text.data, end, text.len);

	if (!found)
		return false;
	text = text_trim(bytes_of(text.data, (size_t)(found - text.data)));
	return text.len == strlen(name) && !strncasecmp((const char *)text.data, name, text.len);
}

static bool is_section(struct bytes line, const char *section)
{
	return starts_with_name(bytes_of(line.data + 1, line.len - 1), ']', section);
}

/* Matches `key = ...`, even if it is commented out. */
static bool is_key(struct bytes line, const char *key)
{
	size_t i = 0;

	while (i < line.len && (line.data[i] == '#' || line.data[i] == ';' || line.data[i] == ' '))
		i++;
	return starts_with_name(bytes_of(line.data + i, line.len - i), '=', key);
}

/* The comment after the value of a setting that is in effect, with its marker. It may be empty. */
static struct bytes comment_of(struct bytes line)
{
	const struct bytes text = text_trim(line);
	struct bytes value;

	if (text.data[0] == '#' || text.data[0] == ';')
		return BYTES("");
	(void)bytes_split(text, '=', &value);
	value = text_trim(value);
	const size_t len = text_strip_comment(value, ";#").len;

	return text_trim(bytes_of(value.data + len, value.len - len));
}

/* The comment gets the marker `;`, which is allowed after any value. */
static enum err add_setting(struct buffer *out, const char *key, const char *value,
			    struct bytes comment)
{
	char line[4096];
	int len = snprintf(line, sizeof(line), "%s = %s%s", key, value, comment.len ? " ;" : "");

	must(len > 0);
	if ((size_t)len >= sizeof(line))
		return ERR_TOO_BIG;
	enum err err = buffer_append(out, bytes_of(line, (size_t)len));

	if (!err && comment.len > 0)
		err = buffer_append(out, bytes_of(comment.data + 1, comment.len - 1));
	return err ? err : buffer_append(out, BYTES("\n"));
}

static enum err add_line(struct buffer *out, struct bytes line)
{
	enum err err = buffer_append(out, line);

	return err ? err : buffer_append(out, BYTES("\n"));
}

/* Insert before the blank line that separates this section from the next. */
static enum err add_at_section_end(struct buffer *out, const char *key, const char *value)
{
	bool ends_with_blank = out->len > 1 && !memcmp(out->data + out->len - 2, "\n\n", 2);

	out->len -= ends_with_blank;
	enum err err = add_setting(out, key, value, BYTES(""));
	return err || !ends_with_blank ? err : buffer_append(out, BYTES("\n"));
}

enum err config_edit_set(struct buffer *text, const char *section, const char *key,
			 const char *value)
{
	struct bytes remaining = buffer_bytes(text);
	bool in_section = false, done = false;
	char header[128];
	enum err err = OK;
	struct buffer out = BUFFER_INIT(text->limit);

	while (!err && remaining.len > 0) {
		const struct bytes line = bytes_split(remaining, '\n', &remaining);

		if (in_section && !done && line.len && line.data[0] == '[') {
			err = add_at_section_end(&out, key, value);
			done = true;
		}
		if (line.len && line.data[0] == '[')
			in_section = is_section(line, section);
		if (!err && in_section && is_key(line, key)) {
			if (!done)
				err = add_setting(&out, key, value, comment_of(line));
			done = true;
		} else if (!err) {
			err = add_line(&out, line);
		}
	}
	if (!err && !done && !in_section) {
		int len =
			snprintf(header, sizeof(header), "%s[%s]\n", out.len ? "\n" : "", section);
		must(len > 0);
		err = buffer_append(&out, bytes_of(header, (size_t)len));
	}
	if (!err && !done)
		err = add_setting(&out, key, value, BYTES(""));
	if (err) {
		buffer_fini(&out);
		return err;
	}
	buffer_fini(text);
	*text = out;
	return OK;
}
