/* The codec of FRAME_RESULT_CHECKS and FRAME_RESULT_STATES. */
#include "sched/shared/proto/results/result_checks.h"

#include <sodium.h>
#include <string.h>

#include "core/base/codec.h"
#include "sched/shared/proto/protocol_fields.h"

CODEC_TABLE(result_check, result_check,
	    FIELDS_ATTEMPT(attempt),
	    FIELD_ENUM(state, RESULT_STATE_COUNT),
	    FIELD_U32(owner),
	    FIELD_BOOL(is_input),
	    FIELDS_IF_SET(FIELD_BOOL(is_unpacked), FIELD_BOOL(unused)),
	    FIELDS_IF_SET(FIELD_BOOL(was_received)),
	    FIELDS_IF_SET(FIELD_BOOL(is_output)),
	    FIELDS_IF_SET(FIELD_BOOL(is_directory)));

CODEC(result_checks,
      FIELDS_FENCE(fence),
      FIELD_LIST(items, count, result_check),
      FIELDS_RESULT_ROOM(room),
      FIELD_U32(keep_s),
      FIELD_BOOL(is_answer),
      FIELD_ENUM(check_again, CHECK_SCOPE_COUNT),
      FIELDS_IF_SET(FIELD_BOOL(holds_nothing)),
      FIELDS_IF_SET(FIELDS_UNCOUNTED_RESULTS(room)),
      FIELDS_IF_SET(FIELDS_FREE_SPACE(room)));

uint32_t result_checks_hash_owner(const char *name)
{
	uint8_t hash[crypto_generichash_BYTES_MIN];

	crypto_generichash(hash, sizeof(hash), (const uint8_t *)name, strlen(name), NULL, 0);
	return get_u32(hash);
}
