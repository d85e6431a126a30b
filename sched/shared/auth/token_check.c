/* Checks of named tokens, sessions and job tokens. */
#include "sched/shared/auth/token_check.h"

#include <sys/param.h>

#include "sched/shared/auth/account_records.h"
#include "sched/shared/auth/owner.h"
#include "sched/shared/job/records/codec.h"
#include "sched/shared/proto/exec/job_token.h"
#include "sched/shared/proto/exec/slurm_job.h"

/* Root has rights by its uid alone. With a service or --user, someone else controls the job. */
static bool may_act_for_owner(const struct job *job)
{
	struct secret secrets[SECRETS_MAX];

	if (secrets_list(job->spec.exec_options.secrets, secrets) == 0)
		return false; /* the key alone would do */
	return job->uid != 0 && !job->spec.service[0] && !job->spec.user[0] &&
	       slurm_invocation_parse(job->spec.command).role != SLURM_ROLE_NONE;
}

/* The job's submitter as of today, with no higher role than the key has. */
static enum token_status verify_job_token(const struct kv *map, const struct job_token *token,
					  uint64_t wall_us, struct principal *principal,
					  struct token_record *key)
{
	struct token_hash hash;
	struct job job;

	memcpy(hash.b, token->public_key, sizeof(hash.b));
	if (!token_record_read(map, &hash, key) || token_record_is_expired(key, wall_us))
		return TOKEN_JOB_KEY_UNKNOWN;
	if (!job_record_read(map, token->job, &job))
		return TOKEN_JOB_ENDED;
	if (!job_state_is_assigned(job.state) ||
	    !job_token_is_signed_for(token, job.attempt, job.spec.exec_options.secrets))
		return TOKEN_JOB_ENDED;
	if (!may_act_for_owner(&job))
		return TOKEN_JOB_EXCLUDED;
	const struct owner owner = OWNER_OF(map, &job);
	const enum access_role role = job.owner[0] ? login_role(map, job.owner) : ACCESS_OPERATOR;

	*principal = job.owner[0] ? login_principal(map, job.owner)
				  : record_author(map, job.uid, "", job.account);
	principal->role = MIN(MIN(role, key->role), ACCESS_OPERATOR);
	principal->is_job = true;
	if (principal->role == ACCESS_NONE || !owner_is_caller(&owner, principal))
		return TOKEN_JOB_OWNER_GONE;
	return TOKEN_VALID;
}

enum token_status token_verify(const struct kv *map, struct bytes token, uint64_t wall_us,
			       struct principal *principal, struct token_record *record)
{
	struct job_token job_token;
	struct user_record user;

	if (job_token_parse(token, &job_token))
		return verify_job_token(map, &job_token, wall_us, principal, record);
	if (!token_is_well_formed(token))
		return TOKEN_MALFORMED;
	struct token_hash hash = token_hash_of(token);
	if (!token_record_read(map, &hash, record))
		return TOKEN_UNKNOWN;
	if (token_record_is_expired(record, wall_us))
		return TOKEN_EXPIRED;
	*principal = login_principal(map, record->name);
	principal->role = record->role;
	if (!token_record_is_session(record))
		return TOKEN_VALID;
	if (!user_record_read(map, record->name, &user) || user.password_us != record->password_us)
		return TOKEN_UNKNOWN;
	principal->role = user.role;
	return TOKEN_VALID;
}

const char *token_status_error(enum token_status status)
{
	if (status == TOKEN_MALFORMED)
		return "the token is missing or malformed; log in, or use one from `witan token "
		       "create`";
	if (status == TOKEN_JOB_KEY_UNKNOWN)
		return "the job's token is not valid: its worker's job key is revoked, expired or "
		       "unknown";
	if (status == TOKEN_JOB_ENDED)
		return "the job's token is not valid: its attempt has ended";
	if (status == TOKEN_JOB_EXCLUDED)
		return "the job's token is not valid: jobs of root, of a service or with --user "
		       "get no rights";
	if (status == TOKEN_JOB_OWNER_GONE)
		return "the job's token is not valid: its owner's login is gone, or linked to "
		       "another account";
	if (status == TOKEN_EXPIRED)
		return "the token has expired; log in again, or create a new token";
	return "the token is unknown, revoked or expired; log in again, or create a new token";
}
