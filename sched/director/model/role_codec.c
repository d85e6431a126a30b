/* Codecs for the `role` and `held` records. */
#include "sched/director/model/role_codec.h"

#include "core/base/must.h"
#include "core/base/pack.h"

enum { ROLE_FIELDS = 10, HELD_FIELDS_MIN = 7, HELD_FIELDS = 8 };

const char *role_cause_name(enum role_cause cause)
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

enum err role_record_encode(const struct role_record *role, struct buffer *out)
{
	struct pack p;

	must(role->cause < ROLE_CAUSE_COUNT);
	pack_init(&p, out);
	pack_array(&p, ROLE_FIELDS);
	pack_id(&p, role->node);
	pack_u64(&p, role->epoch.generation);
	pack_u64(&p, role->epoch.term);
	pack_u64(&p, role->since_us);
	pack_u64(&p, role->cause);
	pack_id(&p, role->previous);
	pack_u64(&p, role->outage_ms);
	pack_bool(&p, role->by_operator);
	pack_str(&p, role->name);
	pack_str(&p, role->previous_name);
	return pack_err(&p);
}

enum err role_record_decode(struct bytes record, struct role_record *out)
{
	struct role_record role;
	struct unpack u;
	uint32_t n, cause;

	unpack_init(&u, record);
	n = unpack_array(&u, ROLE_FIELDS);
	role.node = unpack_id(&u);
	role.epoch.generation = unpack_u64(&u);
	role.epoch.term = unpack_u64(&u);
	role.since_us = unpack_u64(&u);
	cause = unpack_u32(&u);
	role.previous = unpack_id(&u);
	role.outage_ms = unpack_u64(&u);
	role.by_operator = unpack_bool(&u);
	unpack_str(&u, role.name, sizeof(role.name));
	unpack_str(&u, role.previous_name, sizeof(role.previous_name));
	if (cause >= ROLE_CAUSE_COUNT || id_is_none(role.node))
		unpack_fail(&u, ERR_MALFORMED);
	if (unpack_end(&u, n - ROLE_FIELDS) != OK)
		return unpack_err(&u);
	role.cause = (enum role_cause)cause;
	*out = role;
	return OK;
}

enum err held_record_encode(const struct held_record *held, struct buffer *out)
{
	struct pack p;

	pack_init(&p, out);
	pack_array(&p, held->scheduler_count > 0 ? HELD_FIELDS : HELD_FIELDS_MIN);
	pack_id(&p, held->node);
	pack_u64(&p, held->since_us);
	pack_u64(&p, held->expires_us);
	pack_bool(&p, held->is_voter);
	pack_str(&p, held->name);
	pack_bool(&p, held->by_operator);
	pack_u64(&p, held->boot);
	if (held->scheduler_count > 0)
		pack_array(&p, held->scheduler_count);
	for (uint32_t i = 0; i < held->scheduler_count; i++)
		pack_id(&p, held->schedulers[i]);
	return pack_err(&p);
}

enum err held_record_decode(struct bytes record, struct held_record *out)
{
	struct held_record held = {0};
	struct unpack u;
	uint32_t n;

	unpack_init(&u, record);
	n = unpack_array(&u, HELD_FIELDS_MIN);
	held.node = unpack_id(&u);
	held.since_us = unpack_u64(&u);
	held.expires_us = unpack_u64(&u);
	held.is_voter = unpack_bool(&u);
	unpack_str(&u, held.name, sizeof(held.name));
	held.by_operator = unpack_bool(&u);
	held.boot = unpack_u64(&u);
	if (n >= HELD_FIELDS)
		held.scheduler_count = unpack_array(&u, 0);
	if (id_is_none(held.node) || held.scheduler_count > STORE_REPLICAS_MAX)
		unpack_fail(&u, ERR_MALFORMED);
	for (uint32_t i = 0; i < held.scheduler_count && unpack_err(&u) == OK; i++)
		held.schedulers[i] = unpack_id(&u);
	if (unpack_end(&u, n > HELD_FIELDS ? n - HELD_FIELDS : 0) != OK)
		return unpack_err(&u);
	*out = held;
	return OK;
}
