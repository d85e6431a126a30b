/* The layout and the checks of a result archive's footer. */
#include "sched/proto/results_footer.h"

#include "core/base/minmax.h"

/* Stored format. The first digits of pi: the key is arbitrary, but its first half must not be 0. */
static const uint8_t checksum_key[crypto_onetimeauth_KEYBYTES] = {
	0x24, 0x3f, 0x6a, 0x88, 0x85, 0xa3, 0x08, 0xd3, 0x13, 0x19, 0x8a,
	0x2e, 0x03, 0x70, 0x73, 0x44, 0xa4, 0x09, 0x38, 0x22, 0x29, 0x9f,
	0x31, 0xd0, 0x08, 0x2e, 0xfa, 0x98, 0xec, 0x4e, 0x6c, 0x89};

void checksum_begin(crypto_onetimeauth_state *state)
{
	crypto_onetimeauth_init(state, checksum_key);
}

struct checksum checksum_of(struct bytes data)
{
	struct checksum sum;

	crypto_onetimeauth(sum.b, data.data, data.len, checksum_key);
	return sum;
}

bool checksum_matches(struct checksum sum, const uint8_t stored[CHECKSUM_SIZE])
{
	return memcmp(sum.b, stored, CHECKSUM_SIZE) == 0;
}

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
	return results_patterns_offset(archive_end) + CHECKSUM_SIZE + DOWNLOAD_TEXT_MAX;
}

bool results_footer_is_absent(struct bytes tail)
{
	return tail.len == CHECKSUM_SIZE && sodium_is_zero(tail.data, tail.len);
}

struct bytes results_footer_patterns(struct bytes tail)
{
	if (tail.len <= CHECKSUM_SIZE)
		return (struct bytes){0};
	const struct bytes patterns = bytes_of(tail.data + CHECKSUM_SIZE, tail.len - CHECKSUM_SIZE);

	return checksum_matches(checksum_of(patterns), tail.data) ? patterns : (struct bytes){0};
}

void results_checker_init(struct results_checker *checker, uint64_t archive_end)
{
	*checker = (struct results_checker){.archive_end = archive_end, .ends_with_zeros = true};
	checksum_begin(&checker->computed);
	checksum_begin(&checker->stored);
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
	const struct bytes last = part_between(checker, block, end - CHECKSUM_SIZE, end);
	const struct bytes stored = part_between(checker, block, end, results_patterns_offset(end));

	if (content.len > 0)
		crypto_onetimeauth_update(&checker->computed, checksum_of(content).b,
					  CHECKSUM_SIZE);
	if (last.len > 0 && !sodium_is_zero(last.data, last.len))
		checker->ends_with_zeros = false;
	if (stored.len > 0)
		crypto_onetimeauth_update(&checker->stored, stored.data, stored.len);
	checker->offset += block.len;
}

bool results_checker_finish(struct results_checker *checker)
{
	struct checksum computed, stored;

	if (checker->archive_end == 0)
		return false;
	if (checker->offset == checker->archive_end)
		return checker->ends_with_zeros;
	crypto_onetimeauth_final(&checker->computed, computed.b);
	crypto_onetimeauth_final(&checker->stored, stored.b);
	return checksum_matches(computed, stored.b);
}
