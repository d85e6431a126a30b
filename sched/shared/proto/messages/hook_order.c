/* Codecs for the descriptions and orders of hooks. */
#include "sched/shared/proto/messages/hook_order.h"

#include "core/base/bytes_ops.h"
#include "sched/shared/proto/protocol_fields.h"

/* The first field of the description. That of a launch is an id. */
#define PURPOSE "hooks"

static void unpack_purpose(struct unpack *u)
{
	if (!bytes_equal(unpack_text(u, NAME_MAX_LEN), BYTES(PURPOSE)))
		unpack_fail(u, ERR_MALFORMED);
}

CODEC_ADAPTERS(purpose, struct hook_job, ((void)value, pack_str(p, PURPOSE)),
	       ((void)value, unpack_purpose(u)));
CODEC_TYPE(resource_set, struct resource_set, resource_set_encode, resource_set_decode);

CODEC(hook_job,
      FIELD_OF_MESSAGE(purpose),
      FIELDS_ATTEMPT(attempt),
      FIELD_U64(number),
      FIELD_STR(owner),
      FIELD_STR(account),
      FIELD_CUSTOM(resources, resource_set),
      FIELDS_IF_SET(FIELD_U64(wait_due_us)));

CODEC(hook_order,
      FIELD_BIN(job, HOOK_JOB_MAX),
      FIELD_BIN(ticket, LAUNCH_TICKET_MAX),
      FIELD_STR(node_name),
      FIELD_BOOL(expects_command));
