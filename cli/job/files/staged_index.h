/* The index of a download's staged archives (download_stage.h). Its file is a series of records, of
 * which a later one replaces an earlier one for the same step. */
#pragma once

#include "sched/shared/job/records/result_sources.h"

#define STAGED_ARCHIVES_MAX 4000000u
#define STAGED_RECORD_MAX   128u

struct staged_archive {
	uint32_t index; /* of its element */
	uint32_t step, attempt_number;
	uint64_t receipt; /* tells the element's ends apart */
	bool succeeded, job_has_failed;
	uint32_t job_end_reason;
	uint64_t offset, size; /* of its entries in the file of archives */
	uint64_t changed_size; /* of the first of those; the rest are as they were uploaded */
	bool lacks_unchanged;  /* that rest was left out */
	uint32_t
		checksum; /* CRC-32C of its entries, and then of this record with a checksum of 0 */
};

/* All zero is empty. */
struct staged_index {
	struct staged_archive *archives; /* by index, and then by step */
	uint32_t count, capacity;
	uint64_t archives_end; /* of all that it has listed, or may have */
};

MUST_USE enum err staged_archive_encode(const struct staged_archive *archive, struct buffer *out);
MUST_USE enum err staged_archive_decode(struct bytes body, struct staged_archive *out);

/* Adds the file's records up to the first that is damaged, and returns their size. */
size_t staged_index_read(struct staged_index *index, struct bytes records);
/* The index must have room. Drops the archives of the element's earlier end. */
void staged_index_add(struct staged_index *index, const struct staged_archive *archive);
/* The position of the first archive whose element has at least this index. */
uint32_t staged_index_seek(const struct staged_index *index, uint32_t element_index);
/* NULL unless it has that very attempt. */
const struct staged_archive *staged_index_find(const struct staged_index *index,
					       const struct result_source *source);
void staged_index_fini(struct staged_index *index);
