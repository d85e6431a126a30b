/* Chooses the stored form of an idempotency key. */
#include "sched/director/rpc/key_scope.h"

#include "sched/auth/account_records.h"
#include "sched/auth/owner.h"
#include "sched/director/control/context.h"
#include "sched/job/idempotency.h"

static bool read_key(const struct director *d, const char *key, struct idempotency_record *out)
{
	const struct state_key state_key = state_key_idempotency(key);
	struct bytes value;

	return kv_get(d->map, state_key_bytes(&state_key), &value) == OK &&
	       idempotency_record_decode(value, out) == OK;
}

static const struct former_login *find_former_key(const struct director *d,
						  const struct account_record *account,
						  char key[JOB_KEY_MAX + 1])
{
	for (uint32_t i = 0; i < FORMER_LOGINS_MAX && account->former_logins[i].name[0]; i++) {
		struct idempotency_record record;
		char scoped[JOB_KEY_MAX + 1];

		memcpy(scoped, key, sizeof(scoped));
		idempotency_key_scope(scoped, account->former_logins[i].name);
		if (read_key(d, scoped, &record)) {
			memcpy(key, scoped, sizeof(scoped));
			return &account->former_logins[i];
		}
	}
	return NULL;
}

uint64_t key_scope_apply(const struct director *d, const struct submit_origin *origin,
			 char key[JOB_KEY_MAX + 1])
{
	const struct principal *caller = &origin->reply.caller;
	const uint64_t digest = origin->digest;
	const struct owner owner = owner_of_caller(d->map, caller);
	struct idempotency_record record;
	struct account_record account;
	uint64_t created_us;

	if (owner.login[0])
		idempotency_key_scope(key, owner.login);
	if (!owner.account[0] || owner.uid == 0)
		return digest;
	account_record_read(d->map, owner.account, &account);
	const struct former_login *former =
		origin->request.len > 0 ? find_former_key(d, &account, key) : NULL;

	if (former)
		return idempotency_digest(origin->request, former->uid);
	/* Local users without a known account share the plain keys. Generated ones are unique. */
	const bool is_plain = idempotency_key_time(key, &created_us) ||
			      pending_submits_has_key(&d->pending_submits, key) ||
			      (read_key(d, key, &record) && record.digest == digest);

	if (!is_plain)
		idempotency_key_scope(key, owner.key);
	return digest;
}
