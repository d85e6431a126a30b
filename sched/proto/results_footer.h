/* The footer of a RESULTS_FILE or CHECKPOINT_FILE, which lets a reader check each block before it
 * uses it:
 *
 *     header, archive | a checksum for each block of those | checksum of the patterns, patterns
 *
 * The patterns are the job's download patterns, and extend to the end of the file. Versions up to
 * 0.3.0 neither write nor read the footer. A file counts as one of theirs only if it ends with the
 * archive's zero bytes, exactly where its header says, so damage cannot turn the checks off. */
#ifndef SCHED_PROTO_RESULTS_FOOTER_H
#define SCHED_PROTO_RESULTS_FOOTER_H

#include <sodium.h>

#include "sched/proto/job_files.h"

#define RESULTS_BLOCK_SIZE (256u << 10)
#define CHECKSUM_SIZE      16u

/* Poly1305 with a fixed key, which is several times as fast as BLAKE2b. It detects accidents only:
 * whoever can write the file can also write its footer. */
struct checksum {
	uint8_t b[CHECKSUM_SIZE];
};

void checksum_begin(crypto_onetimeauth_state *state);
struct checksum checksum_of(struct bytes data);
bool checksum_matches(struct checksum sum, const uint8_t stored[CHECKSUM_SIZE]);

/* Given the start of the file: whether its attempt was killed before it wrote the header. */
bool results_are_incomplete(struct bytes header);
/* Where the archive ends, given the same; 0 if the file is incomplete or the header invalid. */
uint64_t results_archive_end(struct bytes header);
/* Where the checksum of the patterns is. */
uint64_t results_patterns_offset(uint64_t archive_end);
/* No complete file with that archive is longer. */
uint64_t results_file_size_max(uint64_t archive_end);
/* Whether `tail`, which is all of a file from CHECKSUM_SIZE bytes before its archive's end, shows
 * that it never had a footer. */
bool results_footer_is_absent(struct bytes tail);
/* The patterns, given all of a file from results_patterns_offset(). Empty if they are damaged. */
struct bytes results_footer_patterns(struct bytes tail);

/* Checks a whole file that is read in order. */
struct results_checker {
	crypto_onetimeauth_state computed, stored; /* of the two lists of checksums */
	uint64_t archive_end, offset;
	bool ends_with_zeros;
};

void results_checker_init(struct results_checker *checker, uint64_t archive_end);
/* Every block but the last has RESULTS_BLOCK_SIZE bytes. */
void results_checker_add(struct results_checker *checker, struct bytes block);
/* After the last block: whether the file matches its footer, or never had one. */
bool results_checker_finish(struct results_checker *checker);

#endif
