/* Node info: a member's signed description of itself. A record is immutable and is cached by
 * content. The member signs a new one at every boot and whenever an attribute changes.
 *
 * The member signs with its own Ed25519 key, from which its id is derived, and the signature covers
 * the cluster id. A record therefore cannot be forged for another node or replayed in another
 * cluster.
 *
 *     encoding  [id, public_key, boot, revision, addr, roles, machine_hash, name, zone, labels,
 *                version, fingerprint, certificate if there is one, signature]
 *     signed    "witan-facts-1", the cluster id as msgpack text, the fields before the signature
 *
 * Any other number of fields is ERR_VERSION, because signed fields cannot be skipped.
 *
 * ROLE_MEMBER is encoded as ROLE_WORKER, with "+member" after the version. */
#pragma once

#include <stdint.h>

#include "core/base/addr.h"
#include "core/base/bytes.h"
#include "core/base/err.h"
#include "core/base/id.h"
#include "core/base/limits.h"
#include "core/proto/certificate.h"

enum node_role {
	ROLE_SCHEDULER = 1,
	ROLE_WORKER = 2,
	ROLE_MEMBER = 4, /* takes part in gossip only; a node with this role has no other */
};

/* The highest of `roles`: "scheduler", "worker" or "member". */
const char *node_role_name(uint32_t roles);
/* Whether a scheduler has become a worker, or the reverse. An agent does that by a restart. */
bool node_roles_are_swapped(uint32_t before, uint32_t after);

struct node_info {
	struct id id;
	uint8_t public_key[32];
	uint64_t boot;            /* persistent counter that increases with every start */
	uint64_t revision;        /* increases when the attributes change within one boot */
	struct addr addr;         /* the private address and private_port */
	uint8_t roles;            /* mask of enum node_role */
	uint8_t machine_hash[16]; /* of the machine id, for spreading voters over machines */
	char name[NAME_MAX_LEN + 1];
	char zone[NAME_MAX_LEN + 1];
	char labels[LABELS_MAX_LEN + 1];
	char version[VERSION_MAX_LEN + 1];
	uint8_t fingerprint[16]; /* see config_fingerprint() */
	/* Absent in shared-key mode. It proves the roles only: a renewal does not replace it. */
	struct certificate certificate;
	uint8_t signature[64];
};

/* True for a scheduler, and for a worker with a scheduler's certificate, which is a spare. */
bool node_info_may_schedule(const struct node_info *info);
/* Fill in info->signature. `secret` is the libsodium secret key for info->public_key. Fails with
 * ERR_MALFORMED if other nodes would reject the record. */
MUST_USE enum err node_info_sign(struct node_info *info, const uint8_t secret[64],
				 struct bytes cluster);
MUST_USE enum err node_info_encode(const struct node_info *info, struct buffer *out);
/* Validates the format, the limits, the absence of control characters, and that the id matches the
 * key (ERR_AUTH). Does not verify the signature. */
MUST_USE enum err node_info_decode(struct bytes encoded, struct node_info *out);
/* Append the bytes that the signature covers, for an EFFECT_VERIFY. */
MUST_USE enum err node_info_signed_bytes(const struct node_info *info, struct bytes cluster,
					 struct buffer *out);
/* A 64-bit hash of the signed fields. */
uint64_t node_info_digest(const struct node_info *info);
