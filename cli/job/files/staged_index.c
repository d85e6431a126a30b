/* Encodes, sorts and finds staged archives. */
#include "cli/job/files/staged_index.h"

#include <stdlib.h>

#include "core/base/codec.h"
#include "core/base/grow.h"
#include "core/base/minmax.h"
#include "core/base/must.h"

CODEC(staged_archive,
      FIELD_U32(index),
      FIELD_U32(step),
      FIELD_U32(attempt_number),
      FIELD_U64(receipt),
      FIELD_BOOL(succeeded),
      FIELD_BOOL(job_has_failed),
      FIELD_U32(job_end_reason),
      FIELD_U64(offset),
      FIELD_U64(size),
      FIELD_U64(changed_size),
      FIELD_BOOL(lacks_unchanged),
      FIELD_U32(checksum));

static bool is_plausible(const struct staged_archive *archive)
{
	return archive->index <= ARRAY_INDEX_MAX && archive->step < STEPS_MAX &&
	       archive->changed_size <= archive->size && archive->size <= INT64_MAX &&
	       archive->offset <= INT64_MAX - archive->size;
}

size_t staged_index_read(struct staged_index *index, struct bytes records)
{
	struct unpack u = unpack_of(records);
	size_t size = 0;

	while (size < records.len && index->count < STAGED_ARCHIVES_MAX) {
		const struct bytes record = unpack_raw(&u, STAGED_RECORD_MAX);
		struct staged_archive archive;

		if (unpack_err(&u) != OK || staged_archive_decode(record, &archive) != OK ||
		    !is_plausible(&archive))
			break;
		staged_index_add(index, &archive);
		size += record.len;
	}
	return size;
}

uint32_t staged_index_seek(const struct staged_index *index, uint32_t element_index)
{
	uint32_t i;

	LOWER_BOUND(i, 0, index->count, index->archives[i].index < element_index);
	return i;
}

void staged_index_add(struct staged_index *index, const struct staged_archive *archive)
{
	uint32_t i = staged_index_seek(index, archive->index);
	uint32_t place = i;

	must(index->count < STAGED_ARCHIVES_MAX);
	while (i < index->count && index->archives[i].index == archive->index) {
		const struct staged_archive *other = &index->archives[i];

		if (other->receipt != archive->receipt || other->step == archive->step) {
			REMOVE_AT(index->archives, index->count, i);
			continue;
		}
		place += other->step < archive->step;
		i++;
	}
	GROW(index->archives, index->capacity, index->count + 1, 64);
	INSERT_AT(index->archives, index->count, place, *archive);
	index->archives_end = max_u64(index->archives_end, archive->offset + archive->size);
}

const struct staged_archive *staged_index_find(const struct staged_index *index,
					       const struct result_source *source)
{
	for (uint32_t i = staged_index_seek(index, source->index);
	     i < index->count && index->archives[i].index == source->index; i++) {
		const struct staged_archive *archive = &index->archives[i];

		if (archive->step == source->attempt.step &&
		    archive->attempt_number == source->attempt.number)
			return archive;
	}
	return NULL;
}

void staged_index_fini(struct staged_index *index)
{
	free(index->archives);
	*index = (struct staged_index){0};
}
