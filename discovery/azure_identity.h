/* Who this machine is at Azure: where it stands, from its metadata service, and the token of its identity, from there too;
 * in a pod with a workload identity that is given in exchange for the pod's own.
 *
 *   AZURE_INSTANCE_METADATA --> AZURE_TOKEN      what is known already is not asked again */
#ifndef DISCOVERY_AZURE_IDENTITY_H
#define DISCOVERY_AZURE_IDENTITY_H

#include "core/base/limits.h"
#include "discovery/access_token.h"
#include "discovery/azure.h"
#include "discovery/poller.h"
#include "discovery/url.h"

enum azure_identity_step { AZURE_INSTANCE_METADATA, AZURE_TOKEN };

struct azure_identity {
	const struct azure_config *config;
	enum azure_identity_step step; /* asked last */
	char subscription[CLOUD_NAME_MAX + 1],
		resource_group[CLOUD_NAME_MAX + 1]; /* "": not known yet */
	struct access_token token;
	struct url_builder url, body;
};

/* Borrows `config`. */
void azure_identity_init(struct azure_identity *a, const struct azure_config *config);
void azure_identity_fini(struct azure_identity *a);
/* True: all is known. False: a question was asked, and its answer belongs here; or the round has ended. */
bool azure_identity_resolve(struct azure_identity *a, struct poller *poller);
/* False: the round has ended. */
bool azure_identity_handle_response(struct azure_identity *a, struct poller *poller,
				    struct fetch_response *response);

#endif
