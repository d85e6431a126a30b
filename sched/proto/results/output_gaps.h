/* What one attempt's archive lacks. Its supervisor finds that out while it packs the results. The
 * director judges the whole job from it (sched/job/output_verdict.h). */
#pragma once

#include <stdbool.h>
#include <stdint.h>

/* The last bit stands for this download pattern and all later ones. */
#define OUTPUT_GAPS_SHARED_INDEX 63u

/* All zero if nothing is lacking, or if nobody has reported. */
struct output_gaps {
	uint64_t missing;   /* output_gaps_bit() of each required pattern that matches nothing */
	bool is_incomplete; /* a file may be cut or inconsistent, or was dropped */
	bool is_measured;   /* `unwritten` is known */
	uint64_t unwritten; /* like `missing`, but only what this attempt has written is a match */
};

#define FIELDS_OUTPUT_GAPS(member)   FIELD_U64(member.missing), FIELD_BOOL(member.is_incomplete)
#define FIELDS_OUTPUT_WRITES(member) FIELD_BOOL(member.is_measured), FIELD_U64(member.unwritten)

static inline uint64_t output_gaps_bit(uint32_t pattern_index)
{
	if (pattern_index > OUTPUT_GAPS_SHARED_INDEX)
		pattern_index = OUTPUT_GAPS_SHARED_INDEX;
	return UINT64_C(1) << pattern_index;
}
