/* The database record through which nodes find each other: the addresses of the schedulers and of a
 * few workers. Gossip supplies the other members, so its size does not depend on the cluster's.
 *
 *     contacts/HASH   encrypted [[node, address, roles, renewed_us], ...]
 *
 * HASH derives from the store key, so a node with another key cannot disturb the list by accident. */
#pragma once

#include "core/base/addr.h"
#include "core/proto/identity.h"

/* Together they stay below 1 KB with IPv4, which is one unit of DynamoDB capacity. */
#define CONTACT_SCHEDULERS_MAX 12u
#define CONTACT_WORKERS_MAX    6u
#define CONTACTS_MAX           (CONTACT_SCHEDULERS_MAX + CONTACT_WORKERS_MAX)
/* By the wall clock. A wrong one drops contacts early, and they then register again. */
#define CONTACT_RENEW_US  (UINT64_C(600) * 1000000)
#define CONTACT_EXPIRE_US (3 * CONTACT_RENEW_US)

struct contact {
	struct id node;
	struct addr addr;
	uint8_t roles;
	uint64_t renewed_us;
};

struct contact_list {
	uint32_t count;
	struct contact items[CONTACTS_MAX]; /* in order of registration or renewal */
};

struct contact_list_key {
	char s[32];
};

struct contact_list_key contact_list_key(const struct keyring *keyring);
void contact_list_seal(const struct contact_list *list, const struct keyring *keyring,
		       struct buffer *out);
/* Both leave `out` empty on failure. */
MUST_USE enum err contact_list_open(struct bytes record, const struct keyring *keyring,
				    struct contact_list *out);
MUST_USE enum err contact_list_decode(struct bytes plaintext, struct contact_list *out);

const struct contact *contact_list_find(const struct contact_list *list, struct id node);
/* These two return true if they changed the list. */
bool contact_list_remove(struct contact_list *list, struct id node);
/* Drop expired contacts, and add or renew `self`. Without space, a scheduler replaces the oldest
 * scheduler, and a worker stays out. */
bool contact_list_register(struct contact_list *list, const struct contact *self);
