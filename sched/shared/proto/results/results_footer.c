/* The layout and the checks of a result archive's footer. */
#include "sched/shared/proto/results/results_footer.h"

#include <sodium.h>

#include "core/base/minmax.h"

bool results_are_incomplete(struct bytes header)
{
	return header.len < RESULTS_HEADER_SIZE || sodium_is_zero(header.data, RESULTS_HEADER_SIZE);
}

uint64_t results_archive_end(struct bytes header)
{
	const uint64_t size = results_archive_size(header);

	return size == 0 ? 0 : RESULTS_HEADER_SIZE + size;
}

uint64_t results_patterns_offset(uint64_t archive_end)
{
	const uint64_t block_count = (archive_end + RESULTS_BLOCK_SIZE - 1) / RESULTS_BLOCK_SIZE;

	return archive_end + block_count * CHECKSUM_SIZE;
}

uint64_t results_file_size_max(uint64_t archive_end)
{
	return results_patterns_offset(archive_end) + RESULTS_TRAILER_MAX;
}

bool results_footer_is_absent(struct bytes tail)
{
	return tail.len == RESULTS_TAIL_SIZE && sodium_is_zero(tail.data, tail.len);
}

struct bytes results_footer_patterns(struct bytes tail)
{
	if (tail.len <= CHECKSUM_SIZE + RESULTS_TIME_SIZE)
		return (struct bytes){0};
	const struct bytes checked = bytes_of(tail.data + CHECKSUM_SIZE, tail.len - CHECKSUM_SIZE);

	if (crc32c(0, checked) != get_u32(tail.data))
		return (struct bytes){0};
	return bytes_of(checked.data + RESULTS_TIME_SIZE, checked.len - RESULTS_TIME_SIZE);
}

uint64_t results_footer_time_us(struct bytes tail)
{
	return results_footer_patterns(tail).len > 0 ? get_u64(tail.data + CHECKSUM_SIZE) : 0;
}

void results_checker_init(struct results_checker *checker, uint64_t archive_end)
{
	*checker = (struct results_checker){.archive_end = archive_end, .ends_with_zeros = true};
}

/* The part of `block`, which is at the checker's offset, between two offsets of the file. */
static struct bytes part_between(const struct results_checker *checker, struct bytes block,
				 uint64_t from, uint64_t to)
{
	from = max_u64(from, checker->offset);
	to = min_u64(to, checker->offset + block.len);
	if (from >= to)
		return (struct bytes){0};
	return bytes_of(block.data + (from - checker->offset), (size_t)(to - from));
}

void results_checker_add(struct results_checker *checker, struct bytes block)
{
	const uint64_t end = checker->archive_end;
	const struct bytes content = part_between(checker, block, 0, end);
	const struct bytes last = part_between(checker, block, end - RESULTS_TAIL_SIZE, end);
	const struct bytes stored = part_between(checker, block, end, results_patterns_offset(end));
	uint8_t checksum[CHECKSUM_SIZE];

	put_u32(checksum, crc32c(0, content));
	if (content.len > 0)
		checker->computed = crc32c(checker->computed, bytes_of(checksum, sizeof(checksum)));
	checker->stored = crc32c(checker->stored, stored);
	if (last.len > 0 && !sodium_is_zero(last.data, last.len))
		checker->ends_with_zeros = false;
	checker->offset += block.len;
}

bool results_checker_finish(const struct results_checker *checker)
{
	if (checker->archive_end == 0)
		return false;
	if (checker->offset == checker->archive_end)
		return checker->ends_with_zeros;
	return checker->offset >= results_patterns_offset(checker->archive_end) &&
	       checker->computed == checker->stored;
}
