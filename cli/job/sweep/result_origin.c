/* Compares and names origins. */
#include "cli/job/sweep/result_origin.h"

#include <stdio.h>

#include "cli/job/sweep/results_index.h"

static uint64_t hash_version_with(const struct result_origin *origin, uint64_t own)
{
	uint8_t encoded[3 * sizeof(uint64_t)];

	put_u64(encoded, origin->command);
	put_u64(encoded + sizeof(uint64_t), origin->shared ^ origin->secrets);
	put_u64(encoded + 2 * sizeof(uint64_t), own);
	return get_u64(results_values_hash(&(struct bytes){encoded, sizeof(encoded)}, 1).b) | 1;
}

uint64_t result_origin_hash(const struct result_origin *origin)
{
	return hash_version_with(origin, origin->own ^ origin->named);
}

struct version_text result_origin_version(const struct result_origin *origin)
{
	struct version_text text = {""};

	if (origin->command != ORIGIN_UNRECORDED && origin->command != 0 && origin->shared != 0)
		snprintf(text.s, sizeof(text.s), "v%08x",
			 (uint32_t)(hash_version_with(origin, 0) >> 32));
	return text;
}

static bool has_other_input(const struct result_origin *earlier, const struct result_origin *now,
			    struct origin_coverage coverage)
{
	if (now->own == ORIGIN_UNREADABLE)
		return false;
	if (earlier->shared != 0 || earlier->own != 0)
		return earlier->own != now->own;
	return now->own != 0 && !coverage.has_shared_uploads && earlier->file_times != 0 &&
	       earlier->file_times != now->file_times;
}

enum origin_match result_origin_compare(const struct result_origin *earlier, bool was_kept,
					const struct result_origin *now,
					struct origin_coverage coverage)
{
	const enum origin_match unrecorded = was_kept ? ORIGIN_UNKNOWN : ORIGIN_ASSUMED;

	if (has_other_input(earlier, now, coverage))
		return ORIGIN_OTHER_INPUT;
	if (earlier->command == ORIGIN_UNRECORDED)
		return ORIGIN_UNKNOWN;
	if (earlier->command == 0)
		return unrecorded;
	if (earlier->command != now->command)
		return ORIGIN_OTHER_COMMAND;
	if (earlier->shared != 0 && earlier->shared != now->shared)
		return ORIGIN_OTHER_SHARED;
	if (earlier->shared != 0 && earlier->secrets != now->secrets)
		return ORIGIN_OTHER_SECRETS;
	if (now->own == ORIGIN_UNREADABLE && earlier->own != ORIGIN_UNREADABLE)
		return ORIGIN_LOST_INPUT;
	if (earlier->shared != 0)
		return earlier->named == now->named ? ORIGIN_SAME : ORIGIN_OTHER_NAMED;
	if (earlier->file_times == 0)
		return ORIGIN_UNKNOWN;
	if (earlier->file_times != now->file_times)
		return ORIGIN_OTHER_SHARED;
	return coverage.has_files_in_place || now->secrets != 0 ? unrecorded : ORIGIN_SAME;
}
