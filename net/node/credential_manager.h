/* The credential manager, which keeps this node's credentials current and saves them.
 *
 * The node sends RPC_CREDENTIALS when a scheduler notifies it, and to the director after each save.
 * Without a director it may have missed a rotation, so it polls schedulers over enrolment links.
 * After a restore it is the director that may have missed one, so it polls the discovered nodes that
 * are not members. A scheduler also adopts the bundles that it finds in the store or that other nodes offer.
 *
 * Invariants:
 *  1. A bundle takes effect at once, but is confirmed only when it is on disk. Its store keys
 *     wait too, so that a crash cannot leave data without its key.
 *  2. A new bundle covers the previous one, so no revocation or store key is forgotten.
 *  3. Only the director can introduce a CA, and only while the bundle is provisional. */
#pragma once

#include "core/machine/event.h"
#include "core/proto/credentials.h"

struct node;

struct credential_manager {
	uint8_t new_ca_secret[32], salt_seed[32]; /* see struct director_config */
	uint64_t record_digest;                   /* of the store's bundle, when last read */
	bool revoked;

	/* The file. */
	uint64_t save_us; /* UINT64_MAX if nothing has changed since the last write began */
	bool saving, save_failed;
	uint64_t saving_digest, saved_digest;
	struct keyring saved_keys; /* its store keys are the ones in the file */

	/* Polling. */
	uint64_t poll_us;
	uint32_t polls; /* since this node last had a director */
	uint32_t next_address;
	struct addr candidates[CREDENTIALS_CONTACTS_MAX]; /* from discovery */
	uint32_t candidate_count;
	struct addr referral; /* from a worker that was polled */
	struct addr caller;   /* a scheduler that has polled this worker */
	uint64_t store_generation;
	uint64_t offer_us; /* earliest time to offer our bundle again */

	/* A standby's notices of a revocation, for the nodes that the director cannot reach. */
	struct id last_notified;
	uint32_t notices_left;
	uint64_t notice_us;
};

/* Call once the node info is set. `random` must be secret. */
void credential_manager_init(struct node *n, const uint8_t random[32]);
void credential_manager_fini(struct node *n);
/* Handles EVENT_WAKE, EVENT_DISK, the responses to its requests, and notifications of members,
 * candidates and changes to the store. */
void credential_manager_step(struct node *n, const struct event *event);
uint64_t credential_manager_deadline_us(const struct node *n);
bool credential_manager_owns_response(const struct node *n, const struct event *event);

void credential_manager_handle_notice(struct node *n, const struct event *event);
/* A worker without a director includes `scheduler` in its next poll. */
void credential_manager_note_caller(struct node *n, struct addr scheduler);
/* On a scheduler, merge an encoded bundle into its own. One from another CA is ignored. */
void credential_manager_merge(struct node *n, struct bytes encoded);
