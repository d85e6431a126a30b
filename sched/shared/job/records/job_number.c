/* The permutation between job numbers and ids, and the record of the next number. */
#include "sched/shared/job/records/job_number.h"

#include "core/base/codec.h"
#include "core/base/text.h"
#include "sched/shared/job/records/state_key.h"

/* Each is the other's inverse modulo 2^32. */
#define MULTIPLIER         0x9e3779b1u
#define INVERSE_MULTIPLIER 0x0e8b2f51u
static_assert((uint32_t)(MULTIPLIER * INVERSE_MULTIPLIER) == 1, "not inverses");

CODEC(job_numbering, FIELD_U32(salt), FIELD_U32(next), FIELD_U64(generation),
      FIELDS_IF_SET(FIELD_U32(old_rules_end)), FIELDS_IF_SET(FIELD_U32(secrets_known_from)));

bool job_numbering_read(const struct kv *map, struct job_numbering *out)
{
	struct bytes value;

	return kv_get(map, state_key_prefix(STATE_NUMBERS), &value) == OK &&
	       job_numbering_decode(value, out) == OK;
}

/* Its own inverse. It spreads consecutive numbers over the leading digits of the id. */
static uint32_t fold(uint32_t x)
{
	return x ^ (x >> 16);
}

struct id job_number_into_id(uint32_t salt, uint32_t number, struct id id)
{
	put_u32(id.b, fold((number + salt) * MULTIPLIER));
	return id;
}

uint32_t job_number_from_id(uint32_t salt, struct id id)
{
	return fold(get_u32(id.b)) * INVERSE_MULTIPLIER - salt;
}

bool job_number_parse(const char *text, uint32_t *out)
{
	return text[0] == 'n' && text_to_u32(text + 1, out) == OK;
}
