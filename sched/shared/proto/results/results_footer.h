/* The footer of a RESULTS_FILE or CHECKPOINT_FILE, which lets a reader check each block before it
 * uses it:
 *
 *     header, archive | a checksum for each block of those | checksum of the rest, time, patterns
 *
 * A checksum is a little-endian CRC-32C. It detects accidents only, since whoever can write the file
 * can also write its footer, and costs a tenth of BLAKE2b.
 *
 * The time is that of the save, in microseconds on the worker's wall clock.
 *
 * The patterns are the job's required download patterns, or `.` if it has none, and extend to the end
 * of the file. The footer is absent in older files.
 * A file counts as one of those only if it ends with the
 * archive's zero bytes, exactly where its header says, so damage cannot turn the checks off. */
#pragma once

#include "core/base/crc.h"
#include "sched/shared/proto/files/job_files.h"

#define RESULTS_BLOCK_SIZE (256u << 10)
#define CHECKSUM_SIZE      4u
#define RESULTS_TIME_SIZE  8u
/* From results_patterns_offset() to the end of the file. */
#define RESULTS_TRAILER_MAX (CHECKSUM_SIZE + RESULTS_TIME_SIZE + DOWNLOAD_TEXT_MAX)
/* The archive's last bytes, which are zeros. */
#define RESULTS_TAIL_SIZE 16u

/* Given the start of the file: whether its attempt was killed before it wrote the header. */
bool results_are_incomplete(struct bytes header);
/* Where the archive ends, given the same; 0 if the file is incomplete or the header invalid. */
uint64_t results_archive_end(struct bytes header);
/* Where the checksum of the time and the patterns is. */
uint64_t results_patterns_offset(uint64_t archive_end);
/* No complete file with that archive is longer. */
uint64_t results_file_size_max(uint64_t archive_end);
/* Whether `tail`, which is all of a file from RESULTS_TAIL_SIZE bytes before its archive's end, shows
 * that it never had a footer. */
bool results_footer_is_absent(struct bytes tail);
/* The patterns, given all of a file from results_patterns_offset(). Empty if they are damaged. */
struct bytes results_footer_patterns(struct bytes tail);
/* The time, given the same; 0 if it is damaged. */
uint64_t results_footer_time_us(struct bytes tail);

/* Checks a whole file that is read in order. */
struct results_checker {
	uint32_t computed, stored; /* the CRCs of the two lists of checksums */
	uint64_t archive_end, offset;
	bool ends_with_zeros;
};

void results_checker_init(struct results_checker *checker, uint64_t archive_end);
/* Every block but the last has RESULTS_BLOCK_SIZE bytes. */
void results_checker_add(struct results_checker *checker, struct bytes block);
/* After the last block: whether the file matches its footer, or never had one. */
bool results_checker_finish(const struct results_checker *checker);
