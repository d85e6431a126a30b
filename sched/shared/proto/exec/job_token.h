/* Job tokens, with which the Slurm commands in a job act for its owner.
 *
 * A job key is an Ed25519 seed that an admin installs on workers. The cluster has its public key in
 * place of the hash of a named token, and nobody has the private key of a real hash. Whoever starts
 * an attempt signs it, with the job's secrets: those are random, and known only to the job's workers. */
#pragma once

#include "core/base/bytes.h"
#include "core/base/id.h"

/* One line: the key in hex, the schedulers' addresses, and their CA's fingerprint if it is witan's. */
#define JOB_KEY_FILE     "/etc/witan/job.key"
#define JOB_KEY_FILE_MAX 4096u
#define JOB_KEY_SIZE     32u
/* For witan-slurm: that line, with the token in place of the key, or else why the file is unusable. */
#define JOB_LOGIN_VARIABLE "WITAN_JOB_LOGIN"
#define JOB_TOKEN_PREFIX   "witanjob_"

/* Its text is the prefix, and these bytes in hex. */
struct job_token {
	struct id job;
	uint8_t public_key[32], signature[64];
};

struct job_token_text {
	char s[sizeof(JOB_TOKEN_PREFIX) + 2 * sizeof(struct job_token)];
};

struct job_token_text job_token_sign(const uint8_t key[JOB_KEY_SIZE], struct id job,
				     uint32_t attempt, struct bytes secrets);
bool is_job_token(struct bytes text); /* by its prefix */
bool job_token_parse(struct bytes text, struct job_token *out);
bool job_token_is_signed_for(const struct job_token *token, uint32_t attempt, struct bytes secrets);
