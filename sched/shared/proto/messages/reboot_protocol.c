/* Codecs for the messages of a reboot. */
#include "sched/shared/proto/messages/reboot_protocol.h"

#include <inttypes.h>
#include <stdio.h>

#include "core/base/codec.h"
#include "sched/shared/proto/protocol_fields.h"

static enum err check_type(const struct reboot_message *message)
{
	if (message->type != KEEPER_REBOOT && message->type != KEEPER_REBOOT_FAILED)
		return ERR_MALFORMED;
	return OK;
}

CODEC_CHECKED(reboot_message, check_type,
	      FIELD_U32(type),
	      FIELD_U64(serial),
	      FIELD_BIN(ticket, LAUNCH_TICKET_MAX),
	      FIELD_STR(failure));

CODEC(reboot_frame, FIELDS_FENCE(fence), FIELD_RECORD(message, reboot_message));

/* The descriptions of jobs are msgpack arrays, which never start with a letter. */
void reboot_digest(uint64_t serial, uint8_t out[LAUNCH_DIGEST_SIZE])
{
	char description[32];

	snprintf(description, sizeof(description), "reboot %" PRIu64, serial);
	launch_digest(bytes_str(description), out);
}
