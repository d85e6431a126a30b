/* Codecs for the `role` and `held` records. */
#include "sched/director/model/role_codec.h"

#include "core/base/codec.h"
#include "core/base/must.h"

static const char *role_cause_name(enum role_cause cause)
{
	static const char *const names[ROLE_CAUSE_COUNT] = {
		[ROLE_CAUSE_FOUNDED] = "founded",
		[ROLE_CAUSE_FAILED_OVER] = "failed-over",
		[ROLE_CAUSE_SWITCHED_OVER] = "switched-over",
		[ROLE_CAUSE_RETURNED] = "returned",
	};

	must(cause < ROLE_CAUSE_COUNT);
	return names[cause];
}

const char *role_record_cause(const struct role_record *role)
{
	return role->recovery[0] ? role->recovery : role_cause_name(role->cause);
}

static enum err check_role(const struct role_record *role)
{
	return id_is_none(role->node) ? ERR_MALFORMED : OK;
}

CODEC_TABLE(role_record, role_record,
	    FIELD_ID(node),
	    FIELD_U64(epoch.generation),
	    FIELD_U64(epoch.term),
	    FIELD_U64(since_us),
	    FIELD_ENUM(cause, ROLE_CAUSE_COUNT),
	    FIELD_ID(previous),
	    FIELD_U64(outage_ms),
	    FIELD_BOOL(by_operator),
	    FIELD_STR(name),
	    FIELD_STR(previous_name),
	    FIELDS_IF_SET(FIELD_STR(recovery)));
CODEC_DECODER(role_record, role_record, check_role);

enum err role_record_encode(const struct role_record *role, struct buffer *out)
{
	must(role->cause < ROLE_CAUSE_COUNT);
	return codec_encode(role_record_table(), role, out);
}

static bool has_schedulers(const void *record)
{
	return ((const struct held_record *)record)->scheduler_count > 0;
}

static void pack_schedulers(struct pack *p, const struct held_record *held)
{
	pack_array(p, held->scheduler_count);
	for (uint32_t i = 0; i < held->scheduler_count; i++)
		pack_id(p, held->schedulers[i]);
}

static void unpack_schedulers(struct unpack *u, struct held_record *held)
{
	held->scheduler_count = unpack_array(u, 0);
	if (held->scheduler_count > STORE_REPLICAS_MAX)
		unpack_fail(u, ERR_MALFORMED);
	for (uint32_t i = 0; i < held->scheduler_count && unpack_err(u) == OK; i++)
		held->schedulers[i] = unpack_id(u);
}

static enum err check_held(const struct held_record *held)
{
	return id_is_none(held->node) ? ERR_MALFORMED : OK;
}

CODEC_TYPE(schedulers, struct held_record, pack_schedulers, unpack_schedulers);

CODEC_CHECKED(held_record, check_held,
	      FIELD_ID(node),
	      FIELD_U64(since_us),
	      FIELD_U64(expires_us),
	      FIELD_BOOL(is_voter),
	      FIELD_STR(name),
	      FIELD_BOOL(by_operator),
	      FIELD_U64(boot),
	      FIELDS_IF(has_schedulers, FIELD_OF_MESSAGE(schedulers)));
