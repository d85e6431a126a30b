/* The agent's copy of the latest lease terms. */
#include "sched/worker/held_terms.h"

#include "core/base/must.h"

void held_terms_init(struct held_terms *held)
{
	*held = (struct held_terms){0};
	buffer_init(&held->graces, ATTEMPT_GRACES_BYTES);
}

void held_terms_fini(struct held_terms *held)
{
	buffer_fini(&held->graces);
}

static bool is_same_director(const struct held_terms *held, struct fence fence)
{
	return id_equal(held->fence.store, fence.store) &&
	       epoch_cmp(held->fence.epoch, fence.epoch) == 0;
}

bool held_terms_update(struct held_terms *held, const struct lease_grant *grant)
{
	const uint64_t serial = grant->terms.extension_serial;

	if (grant->sent_us < held->sent_us)
		return false;
	if (serial != 0 && (!is_same_director(held, grant->fence) || serial > held->serial)) {
		held->fence = grant->fence;
		held->serial = serial;
		held->serial_sent_us = grant->sent_us;
		held->is_confirmed = false;
	}
	if (serial != 0 && serial < held->serial)
		return false;
	buffer_clear(&held->graces);
	must_ok(buffer_append(&held->graces,
			      grant->terms.graces)); /* the decoder has the same limit */
	held->terms = grant->terms;
	held->terms.graces = buffer_bytes(&held->graces);
	held->sent_us = grant->sent_us;
	return serial != 0 || held->graces.len > 0;
}

bool held_terms_confirm(struct held_terms *held, uint64_t sent_us)
{
	if (held->is_confirmed || held->serial == 0 || sent_us < held->serial_sent_us)
		return false;
	held->is_confirmed = true;
	return true;
}

uint64_t held_terms_confirmed_serial(const struct held_terms *held, struct fence fence)
{
	return held->is_confirmed && is_same_director(held, fence) ? held->serial : 0;
}
