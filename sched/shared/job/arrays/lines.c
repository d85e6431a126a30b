/* Preparing, splitting and encoding lists of lines. */
#include "sched/shared/job/arrays/lines.h"

#include <sodium.h>
#include <stdio.h>
#include <string.h>

#include "core/base/codec.h"
#include "core/base/limits.h"
#include "core/base/must.h"
#include "core/base/text_file.h"
#include "core/base/text_value.h"

void job_lines_encode(struct pack *p, const struct job_lines *lines)
{
	pack_array(p, 2);
	pack_id(p, lines->hash);
	pack_u64(p, lines->count);
}

struct job_lines job_lines_decode(struct unpack *u)
{
	struct job_lines lines;

	if (unpack_array(u, 2) != 2)
		unpack_fail(u, ERR_VERSION);
	lines.hash = unpack_id(u);
	lines.count = unpack_u32(u);
	return lines;
}

static bool remove_blank_lines(struct buffer *text, uint32_t *count, char error[LINES_ERROR_MAX])
{
	struct bytes rest = buffer_bytes(text);

	text->len = 0;
	for (uint32_t number = 1; rest.len > 0; number++) {
		const struct bytes line = bytes_split(rest, '\n', &rest);

		if (line.len > LINE_LENGTH_MAX) {
			snprintf(error, LINES_ERROR_MAX,
				 "line %u is longer than the limit of %u KiB", number,
				 LINE_LENGTH_MAX >> 10);
			return false;
		}
		if (text_trim(line).len == 0)
			continue;
		memmove(text->data + text->len, line.data, line.len + 1);
		text->len += line.len + 1;
		++*count;
	}
	if (*count == 0)
		snprintf(error, LINES_ERROR_MAX, "there are no lines, so nothing would run");
	return *count > 0;
}

bool lines_prepare(struct buffer *text, struct job_lines *out, char error[LINES_ERROR_MAX])
{
	const char *problem = text_file_normalize(text);

	*out = (struct job_lines){0};
	if (problem) {
		snprintf(error, LINES_ERROR_MAX, "%s", problem);
		return false;
	}
	if (text->len > LINES_SIZE_MAX || buffer_append(text, BYTES("\n")) != OK) {
		snprintf(error, LINES_ERROR_MAX, "larger than the limit of %u MiB",
			 LINES_SIZE_MAX >> 20);
		return false;
	}
	if (!remove_blank_lines(text, &out->count, error))
		return false;
	crypto_generichash(out->hash.b, sizeof(out->hash.b), text->data, text->len, NULL, 0);
	return true;
}

struct lines_part lines_take(struct lines_part *rest, size_t max_bytes)
{
	struct lines_part part = *rest;

	must(rest->text.len > 0);
	part.text.len = 0;
	while (rest->text.len > 0) {
		struct bytes after;
		const size_t len = bytes_split(rest->text, '\n', &after).len + 1;

		if (part.text.len > 0 && part.text.len + len > max_bytes)
			break;
		part.text.len += len;
		rest->text = after;
		rest->first++;
	}
	return part;
}

bool lines_text_is_valid(struct bytes text)
{
	if (text.len == 0 || text.data[text.len - 1] != '\n' || memchr(text.data, 0, text.len))
		return false;
	while (text.len > 0)
		if (bytes_split(text, '\n', &text).len > LINE_LENGTH_MAX)
			return false;
	return true;
}

static enum err check_part(const struct lines_part *part)
{
	if (part->first == 0 || part->first > LINES_SIZE_MAX || !lines_text_is_valid(part->text))
		return ERR_MALFORMED;
	return OK;
}

CODEC_CHECKED(lines_part, check_part, FIELD_ID(hash), FIELD_U32(first), FIELD_BIN(text, LINES_PART_MAX));

struct id lines_storage_id(struct id hash, uint32_t uid, const char *owner)
{
	char name[NAME_MAX_LEN + 16];
	struct id id;

	snprintf(name, sizeof(name), "%u/%s", uid, owner);
	crypto_generichash(id.b, sizeof(id.b), (const uint8_t *)name, strlen(name), hash.b,
			   sizeof(hash.b));
	return id;
}

CODEC(lines_record, FIELD_U32(first), FIELD_U64(expires_us), FIELD_BIN(text, LINE_LENGTH_MAX + 1));
