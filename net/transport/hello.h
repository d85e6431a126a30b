/* The hello message, in which each side of a channel describes itself. As the payload of a
 * handshake message it is encrypted and bound to the sender's key.
 *
 *     [key bin 32, certificate bin, cluster text, version min, version max, store id,
 *      generation, term, boot, purpose, roles, port, wants relay, director id, director address,
 *      source address, name]
 *
 * The certificate is empty in shared-key mode. The last five fields are left out if unset. */
#pragma once

#include <stdint.h>

#include "core/base/addr.h"
#include "core/base/bytes.h"
#include "core/base/err.h"
#include "core/base/id.h"
#include "core/base/limits.h"
#include "core/proto/certificate.h"

struct hello {
	uint8_t key[32];                /* Ed25519 public key */
	struct certificate certificate; /* may be absent; the decoder does not verify it */
	char cluster[CLUSTER_ID_MAX_LEN + 1];
	uint8_t version_min;
	uint8_t version_max;
	struct id store; /* none until the sender has a store */
	/* The sender's highest known epoch. `generation` holds the generation tag
	 * (sched/store/raft/generation.h). */
	struct epoch epoch;
	uint64_t boot;
	uint8_t purpose; /* enum link_purpose; 0 from the responder */
	uint8_t roles;   /* ROLE_* bits, as claimed by the sender */
	uint16_t port;   /* the sender's RPC port */
	struct id id;    /* derived from `key`; not encoded */

	/* See link_relay.c. */
	bool wants_relay;   /* from the initiator */
	struct id director; /* from the responder: where it would relay to, or none */
	struct addr director_addr;

	struct addr source; /* from the responder: where the connection came from, or none */
	char name[NAME_MAX_LEN + 1]; /* for the log; empty from clients */
};

MUST_USE enum err hello_encode(const struct hello *hello, struct buffer *out);
/* Checks the format only. The channel verifies that the key belongs to the peer. */
MUST_USE enum err hello_decode(struct bytes encoded, struct hello *out);
