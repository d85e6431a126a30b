/* Codecs of the RPCs that move the inputs of jobs. */
#include "sched/shared/api/inputs.h"

#include "core/base/codec.h"

static enum err check_page(const struct input_page *page)
{
	struct input_entry entry;
	enum err err = page->entries.len % INPUT_ENTRY_SIZE == 0 ? OK : ERR_MALFORMED;

	for (size_t at = 0; err == OK && at < page->entries.len; at += INPUT_ENTRY_SIZE)
		err = input_entry_decode(page->entries.data + at, &entry);
	return err;
}

CODEC(input_request,
      FIELD_ID(job),
      FIELD_U32(cursor.input),
      FIELD_U32(cursor.index),
      FIELD_BIN(entry, INPUT_ENTRY_SIZE),
      FIELD_U64_IN(offset, 0, BLOB_SIZE_MAX),
      FIELD_BOOL(was_damaged));

CODEC_CHECKED(input_page, check_page,
	      FIELD_BIN(entries, (INPUT_PAGE_ENTRIES + STEPS_MAX) * (size_t)INPUT_ENTRY_SIZE),
	      FIELD_U32(next.input),
	      FIELD_U32(next.index));
