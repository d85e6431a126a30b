/* An invite is the token that `witan join` takes: a prefix, the base58 of a payload and its
 * checksum, and an optional `@address,...`.
 *
 *     wi1-   [cluster id, cluster key]            shared-key mode
 *     wi2-   [cluster id, CA key, secret, roles]  secure mode
 *
 * The CA's public key authenticates the cluster to the joiner. The secret is worth only what the
 * director's record of it allows (sched/shared/auth/invite_record.h); `roles` repeats that record, so that
 * the joiner can choose a role before it asks. */
#pragma once

#include "core/proto/identity.h"
#include "core/proto/node_info.h"

#define INVITE_TEXT_MAX     512u
#define INVITE_SECRET_LEN   16u
#define INVITE_ID_LEN       12u
#define INVITE_DEFAULT_PORT 8081u
#define INVITE_ANY_ROLE     (ROLE_SCHEDULER | ROLE_WORKER)
/* The invite that `witan init` prints lasts this long after the cluster's first start. */
#define INVITE_FIRST_TTL_S 3600u
/* New machines become schedulers until there are this many, enough to survive the loss of one. */
#define SCHEDULERS_WANTED 3u
/* An invite for any role gives a scheduler's keys to this many machines: five with the founder. */
#define INVITE_SCHEDULERS_MAX 4u

struct invite {
	/* Shared-key mode encodes only the first key. Secure mode has the enrolment keyring. */
	struct keyring ring;
	char address[INVITE_TEXT_MAX]; /* `host[:port],...`, or "" */
	bool is_secure;                /* the remaining fields are set */
	uint8_t ca_key[32];
	uint8_t secret[INVITE_SECRET_LEN];
	uint8_t roles; /* one enum node_role, or INVITE_ANY_ROLE; a worker's admits a member too */
};

struct invite_hash {
	uint8_t b[32];
};

/* The public name of an invite: the start of its hash, in hex. */
struct invite_id {
	char s[INVITE_ID_LEN + 1];
};

/* Write the invite as a string. ERR_TOO_BIG if the address does not fit. */
MUST_USE enum err invite_format(const struct invite *invite, char out[INVITE_TEXT_MAX]);
/* Returns ERR_MALFORMED for other text or a bad checksum, and ERR_VERSION for a newer format. */
MUST_USE enum err invite_parse(const char *text, struct invite *out);
/* The last step of invite_parse(). The caller has set `is_secure`. */
MUST_USE enum err invite_decode_payload(struct bytes payload, struct invite *invite);

/* Append to the addresses. Three always fit the text form. */
void invite_add_address(struct invite *invite, struct addr addr);

/* Start a secure invite, without a secret or an address. `cluster` must be a valid id. */
void invite_init_secure(struct invite *invite, const char *cluster, const uint8_t ca_key[32],
			uint8_t roles);
/* The secret of a new cluster's first invite, which is printed before there is a director. */
void invite_first_secret(const struct identity *ca, uint8_t secret[INVITE_SECRET_LEN]);
struct invite_hash invite_hash_of(const uint8_t secret[INVITE_SECRET_LEN]);
struct invite_id invite_id_of(const struct invite_hash *hash);

/* The role's name or "any"; NULL for other values. */
const char *invite_roles_name(uint8_t roles);
/* NULL if an invite for `roles` admits a node with `node_roles`, otherwise an error message. */
const char *invite_check_role(uint8_t roles, uint8_t node_roles);
