/* Chooses the stored form of an idempotency key. */
#include "sched/director/rpc/key_scope.h"

#include <endian.h>

#include "core/base/bytes_ops.h"
#include "sched/director/control/context.h"
#include "sched/director/control/txn.h"
#include "sched/shared/auth/account_records.h"
#include "sched/shared/auth/owner.h"
#include "sched/shared/job/spec/idempotency.h"

/* Between the delays of two requests that had the same `--at +DURATION`. */
#define DELAY_DIFFERENCE_MAX_US INT64_C(60000000)

static bool read_key(const struct director *d, const char *key, struct idempotency_record *out)
{
	struct bytes value;

	return state_find(d->map, state_key_idempotency(key), &value) &&
	       idempotency_record_decode(value, out) == OK;
}

/* The job that was submitted with a stored key, if that is still known. */
static bool read_job_of_key(const struct director *d, const char *key, struct job *out)
{
	struct idempotency_record record;

	if (!read_key(d, key, &record))
		return false;
	const struct job_entry *entry = job_index_find(&d->jobs, record.job);

	return entry && txn_read_job(d, entry, out) == OK;
}

/* Whether the caller stored this plain key before its account was known. */
static bool owns_plain_key(const struct director *d, const struct submit_origin *origin,
			   const char *key, const char *scoped_key)
{
	struct idempotency_record record;
	struct job job;

	if (read_key(d, key, &record) && record.digest == origin->digest)
		return true;
	/* Older records have the scoped key too, if the request differed from that of the plain one. */
	if (read_key(d, scoped_key, &record))
		return false;
	if (!read_job_of_key(d, key, &job))
		return false;
	const struct owner owner = OWNER_OF(d->map, &job);

	return owner_is_caller(&owner, &origin->reply.caller);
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

/* Replaces `key`. Returns the uid that the caller had when it first used the key. */
static uint32_t choose_key(const struct director *d, const struct submit_origin *origin,
			   char key[JOB_KEY_MAX + 1])
{
	const struct principal *caller = &origin->reply.caller;
	const struct owner owner = owner_of_caller(d->map, caller);
	struct account_record account;
	char scoped[JOB_KEY_MAX + 1];
	uint64_t created_us;

	if (owner.login[0])
		idempotency_key_scope(key, owner.login);
	if (!owner.account[0] || owner.uid == 0)
		return caller->uid;
	account_record_read(d->map, owner.account, &account);
	const struct former_login *former =
		origin->request.len > 0 ? find_former_key(d, &account, key) : NULL;

	if (former)
		return former->uid;
	memcpy(scoped, key, sizeof(scoped));
	idempotency_key_scope(scoped, owner.key);
	/* Local users without a known account share the plain keys. Generated ones are unique. */
	const bool is_plain = idempotency_key_time(key, &created_us) ||
			      pending_submits_has_key(&d->pending_submits, key) ||
			      owns_plain_key(d, origin, key, scoped);

	if (!is_plain)
		memcpy(key, scoped, sizeof(scoped));
	return caller->uid;
}

static bool has_same_delay(const struct director *d, const struct job *first,
			   uint64_t not_before_us)
{
	const uint64_t shift_us = not_before_us - first->spec.not_before_us;
	const int64_t difference_us = (int64_t)(shift_us - (d->wall_us - first->submitted_us));

	return first->spec.not_before_us != 0 && not_before_us > first->spec.not_before_us &&
	       difference_us > -DELAY_DIFFERENCE_MAX_US && difference_us < DELAY_DIFFERENCE_MAX_US;
}

/* The digest that the request would have with another start time. */
static uint64_t digest_with_start(struct bytes request, uint32_t uid, uint64_t given_us,
				  uint64_t other_us)
{
	const uint64_t given = htobe64(given_us), other = htobe64(other_us);
	AUTO_BUFFER copy = BUFFER_INIT(request.len);

	buffer_must_append(&copy, request);
	void *field = memmem(copy.data, copy.len, &given, sizeof(given));

	if (field)
		memcpy(field, &other, sizeof(other));
	return idempotency_digest(buffer_bytes(&copy), uid);
}

uint64_t key_scope_apply(const struct director *d, const struct submit_origin *origin,
			 uint64_t not_before_us, char key[JOB_KEY_MAX + 1])
{
	const uint32_t uid = choose_key(d, origin, key);
	struct job first;

	if (origin->request.len == 0)
		return origin->digest;
	/* A client turns `--at +10h` into a time, so each repetition of the command has a later one. */
	if (not_before_us != 0 && read_job_of_key(d, key, &first) &&
	    has_same_delay(d, &first, not_before_us))
		return digest_with_start(origin->request, uid, not_before_us,
					 first.spec.not_before_us);
	return uid == origin->reply.caller.uid ? origin->digest
					       : idempotency_digest(origin->request, uid);
}
