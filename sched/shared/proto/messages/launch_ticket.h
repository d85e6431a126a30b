/* A launch ticket: a scheduler's signed permission to start one process as a Unix account.
 *
 *     encoding  msgpack array of the fields | signature 64
 *     signed    "witan-launch-ticket-1", then the bytes before the signature
 *
 * The signing key is the cluster CA's, which only schedulers hold. The ticket names what it permits
 * by the hash of a description: see launch_description_encode(). */
#pragma once

#include "core/base/bytes.h"
#include "core/base/id.h"
#include "core/base/limits.h"

#define ROOT_ACCOUNT       "root"

#define LAUNCH_TICKET_MAX  320u /* encoded; the fields of today take at most 220 bytes */
#define LAUNCH_DIGEST_SIZE 32u
/* Covers the wait for a job's input, and the error of the two clocks. */
#define LAUNCH_TICKET_LIFETIME_S 900u

struct launch_ticket {
	struct id node;
	uint8_t machine_boot[16];       /* the kernel's boot id on that node */
	uint64_t issued_s, expires_s;   /* Unix time, by the director's clock */
	char account[NAME_MAX_LEN + 1]; /* "": the submitter has none */
	bool admin;                     /* an admin asked for this account by name */
	uint8_t digest[LAUNCH_DIGEST_SIZE];
};

void launch_digest(struct bytes description, uint8_t out[LAUNCH_DIGEST_SIZE]);
/* Append the signed ticket. `ca_key` must be the public key of the seed `ca_secret`. */
MUST_USE enum err launch_ticket_sign(const struct launch_ticket *ticket,
				     const uint8_t ca_secret[32], const uint8_t ca_key[32],
				     struct buffer *out);
/* ERR_AUTH unless the CA signed it. Nothing is decoded before that check. */
MUST_USE enum err launch_ticket_open(struct bytes encoded, const uint8_t ca_key[32],
				     struct launch_ticket *out);
