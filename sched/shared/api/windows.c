/* The codecs, the checks and the columns of maintenance windows. */
#include "sched/shared/api/windows.h"

#include <string.h>

#include "core/base/codec.h"
#include "core/base/minmax.h"
#include "core/base/text.h"

const struct column window_columns[] = {WINDOW_COLUMNS(COLUMN_ENTRY)};
const struct column_view window_view = {VIEW_OF(window_columns)};
const struct column window_job_columns[] = {WINDOW_JOB_COLUMNS(COLUMN_ENTRY)};
const struct column_view window_job_view = {VIEW_OF(window_job_columns)};

static void pack_names(struct pack *p, struct bytes names)
{
	if (names.len > 0)
		pack_raw(p, names);
	else
		pack_array(p, 0);
}

static struct bytes unpack_names(struct unpack *u)
{
	return unpack_strings(u, 0, UINT32_MAX);
}

CODEC_VALUE_TYPE(names, struct bytes, pack_names, unpack_names);

/* Returns NULL or an error message. */
static const char *check_workers(struct bytes names)
{
	struct unpack u;
	const uint32_t count = unpack_init_array(&u, names);

	if (count > WINDOW_WORKERS_MAX || names.len > WINDOW_WORKERS_SIZE_MAX)
		return "a window can name 4096 workers, in 128 KiB: select all, or add several "
		       "windows";
	for (uint32_t i = 0; i < count; i++)
		if (unpack_text(&u, NAME_MAX_LEN).len == 0 || unpack_err(&u) != OK)
			return "the name of a worker has 1 to 64 bytes";
	return NULL;
}

static enum err check_record(const struct window_record *record)
{
	if (record->start_us >= record->end_us || check_workers(record->workers))
		return ERR_MALFORMED;
	return OK;
}

CODEC_CHECKED(window_record, check_record,
	      FIELD_U64(start_us),
	      FIELD_U64(end_us),
	      FIELD_CUSTOM(workers, names),
	      FIELD_STR(reason));

CODEC(window_request,
      FIELD_ENUM(action, WINDOW_ACTION_COUNT),
      FIELD_STR(name),
      FIELD_U32_IN(fields, 0, WINDOW_FIELDS_ALL),
      FIELD_U64(start_us),
      FIELD_U64(end_us),
      FIELD_U64(length_us),
      FIELD_CUSTOM(workers, names),
      FIELD_STR(reason));

CODEC(window_name,
      FIELD_STR(name));

static const char *check_fields(const struct window_request *request)
{
	const uint32_t ends = request->fields & (WINDOW_FIELD_END | WINDOW_FIELD_LENGTH);

	if (ends == (WINDOW_FIELD_END | WINDOW_FIELD_LENGTH))
		return "give the window's end or its length, but not both";
	if (request->action != WINDOW_ACTION_ADD)
		return request->fields ? NULL : "give something to change";
	if (!(request->fields & WINDOW_FIELD_START) || !ends)
		return "a new window needs a start, and an end or a length";
	if (!(request->fields & WINDOW_FIELD_WORKERS))
		return "a new window needs the names of workers, or all";
	return NULL;
}

static const char *apply_times(const struct window_request *request, uint64_t wall_us,
			       struct window_record *record)
{
	uint64_t length_us = record->end_us - record->start_us;

	if (request->fields & WINDOW_FIELD_START)
		record->start_us = (request->start_us ? request->start_us : wall_us) / 1000 * 1000;
	if (record->start_us > wall_us + WINDOW_LENGTH_MAX_US)
		return "the window must start within 1000 days";
	if (request->fields & WINDOW_FIELD_LENGTH)
		length_us = request->length_us;
	if (request->fields & WINDOW_FIELD_END)
		length_us = max_u64(request->end_us, record->start_us) - record->start_us;
	if (length_us > WINDOW_LENGTH_MAX_US)
		return "the window can last at most 1000 days";
	record->end_us = record->start_us + length_us / 1000 * 1000;
	if (record->end_us == record->start_us)
		return "the window must end after it starts";
	return record->end_us > wall_us ? NULL : "the window would be over already";
}

const char *window_request_apply(const struct window_request *request, uint64_t wall_us,
				 struct window_record *record)
{
	const char *error = check_fields(request);

	if (error)
		return error;
	if (request->fields & WINDOW_FIELD_WORKERS)
		record->workers = request->workers;
	if (request->fields & WINDOW_FIELD_REASON) {
		memcpy(record->reason, request->reason, sizeof(record->reason));
		text_sanitize(record->reason, false);
	}
	error = check_workers(record->workers);
	return error ? error : apply_times(request, wall_us, record);
}
