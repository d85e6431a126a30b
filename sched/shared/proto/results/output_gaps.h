/* What one attempt's archive lacks. Its supervisor finds that out while it packs the results. The
 * director judges the whole job from it (sched/shared/job/output_verdict.h).
 *
 * A set of download patterns is a bitmap, in which the lowest bit of the first byte stands for the
 * job's first pattern. Trailing zeros are left out. */
#pragma once

#include "core/base/bytes.h"
#include "sched/shared/proto/files/job_files.h"

/* For patterns of `text_len` bytes in all. Each has at least one character and a newline. */
#define PATTERN_SET_SIZE(text_len) (((text_len) + 15u) / 16u)
#define PATTERN_SET_SIZE_MAX       PATTERN_SET_SIZE(DOWNLOAD_TEXT_MAX)

/* A set that can change. All zero if it is empty. */
struct pattern_set {
	uint32_t size; /* the later bytes are zero */
	uint8_t bitmap[PATTERN_SET_SIZE_MAX];
};

void pattern_set_assign(struct pattern_set *set, struct bytes bitmap);
void pattern_set_add(struct pattern_set *set, uint32_t index);
void pattern_set_intersect(struct pattern_set *set, struct bytes bitmap);
struct bytes pattern_set_bitmap(const struct pattern_set *set);
bool pattern_bitmap_has(struct bytes bitmap, uint32_t index);

/* All zero if nothing is lacking, or if nobody has reported. The bitmaps are borrowed. */
struct output_gaps {
	struct bytes missing; /* the required patterns that match nothing */
	bool is_incomplete;   /* a file may be cut or inconsistent, or was dropped */
	bool is_measured;     /* `unwritten` is known */
	struct bytes
		unwritten; /* like `missing`, but only what this attempt has written is a match */
};

/* Whether a required path is missing or unwritten. */
static inline bool output_gaps_have_path(struct output_gaps gaps)
{
	return gaps.missing.len > 0 || gaps.unwritten.len > 0;
}

#define FIELDS_OUTPUT_GAPS(member)                                                                 \
	FIELD_BIN(member.missing, PATTERN_SET_SIZE_MAX), FIELD_BOOL(member.is_incomplete)
#define FIELDS_OUTPUT_WRITES(member)                                                               \
	FIELD_BOOL(member.is_measured), FIELD_BIN(member.unwritten, PATTERN_SET_SIZE_MAX)

/* Gaps with their own copy of the bitmaps. It begins as all zero, and may be moved. */
struct owned_gaps {
	struct output_gaps value;
	uint8_t *storage;
};

/* `value` may borrow from `owned`. */
void owned_gaps_assign(struct owned_gaps *owned, struct output_gaps value);
/* Leaves it all zero. */
void owned_gaps_fini(struct owned_gaps *owned);
