/* Sizes are often near the end of a block, where the footer moves to the next. */
#include "test/sim/result_files.h"

#include "core/base/minmax.h"

#define BLOCKS_MAX 3u
#define TRAILER    1024u
#define PATTERNS   "f\n"

struct bytes result_file_generate(struct rng *rng)
{
	const size_t block_end = rng_between(rng, 1, BLOCKS_MAX) * RESULTS_BLOCK_SIZE;
	const size_t end =
		block_end - (rng_below(rng, 2) ? rng_below(rng, 8) * CHECKSUM_SIZE
					       : rng_below(rng, RESULTS_BLOCK_SIZE - 2048));

	return result_file_of_size(rng, end);
}

struct bytes result_file_of_size(struct rng *rng, size_t end)
{
	static uint8_t content[(BLOCKS_MAX + 1) * RESULTS_BLOCK_SIZE];
	size_t len = end;

	rng_fill(rng, content, end - TRAILER);
	memset(content + end - TRAILER, 0, TRAILER);
	put_u64(content, end - RESULTS_HEADER_SIZE);
	put_u64(content + RESULTS_CHANGED_OFFSET, end - RESULTS_HEADER_SIZE - TRAILER);
	if (rng_below(rng, 4) == 0)
		return bytes_of(content, end);
	for (size_t at = 0; at < end; at += RESULTS_BLOCK_SIZE, len += CHECKSUM_SIZE)
		put_u32(content + len,
			crc32c(0, bytes_of(content + at, min_u64(end - at, RESULTS_BLOCK_SIZE))));
	put_u32(content + len, crc32c(0, BYTES(PATTERNS)));
	memcpy(content + len + CHECKSUM_SIZE, PATTERNS, sizeof(PATTERNS));
	return bytes_of(content, len + CHECKSUM_SIZE + strlen(PATTERNS));
}
