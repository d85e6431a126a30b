/* The codecs for RPC_BACKUP. */
#include "sched/shared/api/backup.h"

#include <stdio.h>

#include "core/base/bytes_ops.h"
#include "core/base/codec.h"
#include "core/base/limits.h"

CODEC(backup_request,
      FIELD_U64(session),
      FIELD_U64(offset),
      FIELDS_IF_SET(FIELD_BOOL(with_files)),
      FIELDS_IF_SET(FIELD_BOOL(lists_all)),
      FIELDS_IF_SET(FIELD_BOOL(refuses_gaps)));

CODEC(backup_response,
      FIELD_U64(session),
      FIELD_BOOL(is_last),
      FIELD_BIN(data, FRAME_MAX),
      FIELDS_IF_SET(FIELD_BOOL(needs_files)),
      FIELDS_IF_SET(FIELD_BIN(files, FRAME_MAX), FIELD_BIN(file_key, FRAME_MAX)),
      FIELDS_IF_SET(FIELD_BOOL(lists_all)));

void backup_line_append(const struct backup_line *line, struct buffer *list)
{
	if (line->place == BACKUP_SPARE)
		buffer_must_append(list, BYTES("?"));
	if (line->place == BACKUP_ON_WORKER)
		buffer_must_append(list, BYTES("-"));
	else
		buffer_must_append(list, bytes_str(blob_id_text(&line->id).s));
	buffer_must_append(list, BYTES(" "));
	buffer_must_append(list, line->needed_by);
	if (line->remedy.len > 0) {
		buffer_must_append(list, BYTES("\t"));
		buffer_must_append(list, line->remedy);
	}
	buffer_must_append(list, BYTES("\n"));
}

enum err backup_line_next(struct bytes *list, struct backup_line *out)
{
	const struct bytes line = bytes_split(*list, '\n', list);

	*out = (struct backup_line){.place = BACKUP_PINNED};
	struct bytes id = bytes_split(bytes_split(line, '\t', &out->remedy), ' ', &out->needed_by);

	if (bytes_equal(id, BYTES("-"))) {
		out->place = BACKUP_ON_WORKER;
		return OK;
	}
	if (id.len > 0 && id.data[0] == '?') {
		out->place = BACKUP_SPARE;
		id = bytes_of(id.data + 1, id.len - 1);
	}
	return blob_id_parse(id, &out->id) == OK && out->id.size > 0 ? OK : ERR_MALFORMED;
}

struct backup_gap_text backup_gap_text(const struct backup_line *line)
{
	const struct bytes remedy =
		line->remedy.len > 0
			? line->remedy
			: BYTES("the schedulers are still counting its copies, so repeat the "
				"backup in a few seconds to learn what to do");
	struct backup_gap_text text;

	snprintf(text.s, sizeof(text.s), "no running scheduler has an intact file for %.*s; %.*s",
		 BYTES_ARG(line->needed_by), BYTES_ARG(remedy));
	return text;
}
