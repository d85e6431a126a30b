/* Codecs of RPC_PART_SOURCE, and the tickets that it grants. */
#include "sched/shared/api/part_sources.h"

#include <sodium.h>

#include "core/base/bytes_ops.h"
#include "core/base/codec.h"

#define TIME_LIMIT_MAX_US (UINT64_C(1) << 48)

CODEC_ADAPTERS(blob_id, struct blob_id, blob_id_encode(p, value), *value = blob_id_decode(u));

static enum err check_states(const struct part_report *report)
{
	for (size_t i = 0; i < report->states.len; i++)
		if (report->states.data[i] >= PART_STATE_COUNT)
			return ERR_MALFORMED;
	return report->root.parts_size > 0 ? OK : ERR_MALFORMED;
}

CODEC_CHECKED(part_report, check_states, FIELD_ID(job), FIELD_CUSTOM(root, blob_id),
	      FIELD_BIN(states, BLOB_PARTS_MAX), FIELD_BOOL(has_room), FIELD_FIXED(key));

CODEC(part_source, FIELD_ENUM(advice, PART_ADVICE_COUNT), FIELD_U32_IN(part, 0, BLOB_PARTS_MAX - 1),
      FIELD_ID(worker), FIELD_ID(ticket), FIELD_U64_IN(time_limit_us, 0, TIME_LIMIT_MAX_US));

struct id part_ticket(const uint8_t key[TICKET_KEY_SIZE], struct id reader,
		      const struct blob_id *blob)
{
	uint8_t numbers[3 * sizeof(uint64_t)];
	crypto_generichash_state state;
	struct id ticket;

	put_u64(numbers, blob->uid);
	put_u64(numbers + sizeof(uint64_t), blob->size);
	put_u64(numbers + 2 * sizeof(uint64_t), blob->parts_size);
	crypto_generichash_init(&state, key, TICKET_KEY_SIZE, sizeof(ticket.b));
	crypto_generichash_update(&state, reader.b, sizeof(reader.b));
	crypto_generichash_update(&state, blob->hash, sizeof(blob->hash));
	crypto_generichash_update(&state, numbers, sizeof(numbers));
	crypto_generichash_final(&state, ticket.b, sizeof(ticket.b));
	return ticket;
}
