/* Secure mode in the simulated store: each node has only the keys of its role. */
#include "test/proof/world.h"

void world_grant_keys(struct world *w, uint32_t at)
{
	struct wnode *n = &w->node[at];

	if (n->credentials == NULL)
		n->credentials = calloc(1, sizeof(*n->credentials));
	must(n->credentials != NULL);
	if (w->authority == NULL)
		credentials_from_keyring(n->credentials, &w->keys);
	else
		credentials_issue(w->authority, w->authority->trust.certificate.key,
				  n->scheduler ? ROLE_SCHEDULER : ROLE_WORKER, n->credentials);
}

void world_grant_all_keys(struct world *w)
{
	for (uint32_t i = 0; i < w->count; i++)
		world_grant_keys(w, i);
}

void world_secure(struct world *w)
{
	static const uint8_t secret[32] = {8}, node_key[32] = {9};

	w->authority = calloc(1, sizeof(*w->authority));
	must(w->authority != NULL);
	const enum err err = credentials_create(w->authority, w->keys.cluster, secret, node_key, 1);

	must(err == OK);
	memcpy(w->authority->shared_store_key, w->keys.store_key, sizeof(w->keys.store_key));
	credentials_derive(w->authority);
	world_grant_all_keys(w);
}

void world_rotate_keys(struct world *w)
{
	struct trust_bundle *bundle = &w->authority->bundle;
	struct key_salt salt;

	rng_fill(&w->rng, salt.b, sizeof(salt.b));
	trust_bundle_rotate(bundle, salt, true);
	while (bundle->phase != ROTATION_STABLE)
		trust_bundle_advance(bundle);
	credentials_derive(w->authority);
}
