/* The list of attempts in a lease's terms. */
#include "sched/shared/proto/messages/lease_terms.h"

#include <string.h>

enum { STEP_OFFSET = 16, NUMBER_OFFSET = 20, GRACE_OFFSET = 24 };

enum err attempt_graces_append(struct buffer *graces, const struct attempt_grace *grace)
{
	uint8_t item[ATTEMPT_GRACE_SIZE];

	memcpy(item, grace->attempt.job.b, sizeof(grace->attempt.job.b));
	put_u32(item + STEP_OFFSET, grace->attempt.step);
	put_u32(item + NUMBER_OFFSET, grace->attempt.number);
	put_u32(item + GRACE_OFFSET, grace->grace_ms);
	return buffer_append(graces, bytes_of(item, sizeof(item)));
}

bool attempt_graces_next(struct bytes *graces, struct attempt_grace *out)
{
	if (graces->len < ATTEMPT_GRACE_SIZE)
		return false;
	memcpy(out->attempt.job.b, graces->data, sizeof(out->attempt.job.b));
	out->attempt.step = get_u32(graces->data + STEP_OFFSET);
	out->attempt.number = get_u32(graces->data + NUMBER_OFFSET);
	out->grace_ms = get_u32(graces->data + GRACE_OFFSET);
	*graces = bytes_of(graces->data + ATTEMPT_GRACE_SIZE, graces->len - ATTEMPT_GRACE_SIZE);
	return true;
}
